package chart

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/workspace"
)

const (
	// topLevel is the name of the migration that the values describe outside "migrations".
	topLevel = "migration"
	// namePlaceholder stands for a person's name in a hint.
	namePlaceholder = "NAME"
)

// Hints turns a step into a change of the values, for a user of the chart, who cannot run the program directly.
type Hints struct {
	pod  *Pod
	name string
}

// Hints returns the hints for a migration of the release. The empty name stands for all of them.
func (p *Pod) Hints(name string) Hints { return Hints{p, name} }

// Name returns the name of the pod's migration. It is empty for a command on all migrations.
func (p *Pod) Name() string { return p.name }

// Words returns the command that the pod runs.
func (p *Pod) Words() []string { return p.words }

// IsWatched reports whether the release's watching process covers the migration unless it is turned off.
func (h Hints) IsWatched() bool { return h.pod.applies || h.isEntry() }

func (h Hints) isEntry() bool { return h.pod.directory != "" && h.name != topLevel && h.name != "" }

// Values says where the user has described the migration.
func (h Hints) Values() string {
	if h.isEntry() {
		return "migrations." + h.name + " in the values file"
	}
	return "the values file"
}

// Command names the values that make a Job run the program with the arguments.
func (h Hints) Command(args hint.Step) string {
	settings := h.settings(args)
	where := "at the top level of the values"
	if h.isEntry() && settings[0] != follows {
		where = "under migrations." + h.name
	}
	return fmt.Sprintf("set {%s} %s", strings.Join(settings, ", "), where)
}

const follows = "follow: true"

// request returns the request for a command that changes something, without its run.
func (p *Pod) request(name string, c Command) workspace.Request {
	r := workspace.Request{Dir: p.dirOf(name), Action: c.action(), Attempt: p.Attempt}
	if name == p.name {
		r.Claims = p.Claims
	}
	return r
}

// settings returns those values as YAML.
func (h Hints) settings(args hint.Step) []string {
	p := h.pod
	c, _ := p.Program.Parse(args) // a placeholder need not be a valid value
	isOwn := h.name == p.name
	// A chart without a directory has only step for an update or a repeated approval, and runs the approval beside a rollback.
	hasDirectory := p.directory != ""
	own, _ := p.Program.Parse(p.words)
	isOwnCommand := isOwn && c.action() == own.action()
	if isOwnCommand && p.isRollbackValue() {
		return []string{"attempt: " + strconv.Itoa(p.Attempt+1)}
	}
	attempt := h.nextAttempt(c, isOwnCommand)
	needsStep := c.Name == "update" && p.applies || !hasDirectory && (c.Name == "update" || c.changes() && attempt > 0)

	var settings []string
	counter := "attempt"
	switch {
	case c.Name == "watch" && c.Flags["follow"] == "true":
		return []string{follows}
	case c.isApproval() && !needsStep:
		settings = []string{"approve: " + strconv.Quote(c.Flags["approve"]), "by: " + namePlaceholder}
		if isOwn && p.asked.changes() { // the halt must not stay in the release's values
			settings = append(settings, `step: ""`)
		}
		counter = "approveAttempt"
		if p.objects != nil && p.isPaused() { // the chart lets a repeated approval start on a full node
			attempt = max(attempt, 2)
		}
	case c.isDraft() && !needsStep:
		settings = []string{`step: ""`, `approve: ""`}
	default:
		settings = []string{"step: " + strconv.Quote(joinWords(withoutPerson(args, c)))}
		keepsApproval := hasDirectory && c.Name == "rollback" || p.applies && c.Name == "update"
		if c.changes() && !keepsApproval {
			settings = append(settings, `approve: ""`)
		}
	}
	if p.entry(h.name).Rollback && (c.changes() || c.isDryRun()) {
		settings = append(settings, "rollback: null")
	}
	if attempt > 0 {
		settings = append(settings, counter+": "+strconv.Itoa(attempt))
	}
	return settings
}

// nextAttempt returns the attempt with which a command runs, or 0 if the values need not change it.
func (h Hints) nextAttempt(c Command, isOwnCommand bool) int {
	p := h.pod
	if c.changes() && c.Name == "update" && p.applies && p.name == "" { // the watching process cannot see the volume, which records the attempts
		return max(1, p.entry(h.name).Attempt) + 1
	}
	if c.changes() {
		last, _ := p.request(h.name, c).LastAttempt() // the Job reports a file that cannot be read
		if isOwnCommand && p.objects != nil {         // its Job exists, even if that has claimed nothing
			last = max(last, p.Attempt)
		}
		if last == 0 {
			return 0
		}
		return last + 1
	}
	// The same values would name a Job that has run. It may still exist, if the deployment tool does not prune.
	hasRun := isOwnCommand || c.isDraft() && (p.objects != nil || !p.asked.changes())
	switch {
	case !hasRun:
		return 0
	case p.objects != nil:
		return max(1, p.entry(h.name).Attempt) + 1
	default:
		return p.Attempt + 1
	}
}

// withoutPerson leaves the name in a command to be filled in, because each decision names its own person.
func withoutPerson(args []string, c Command) []string {
	args = slices.Clone(args)
	if i := slices.Index(args, "--by"); i >= 0 && i+1 < len(args) {
		args = slices.Delete(args, i, i+2)
	}
	if c.namesPerson() {
		args = append(args, "--by", namePlaceholder)
	}
	return args
}
