package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file turns a step into a change of the values, for a user of the chart, who cannot run the program directly.

// A chartJob is a pod of the Helm chart.
type chartJob struct {
	upgrade string   // the helm command, without its values
	attempt int      // the chart's value
	words   []string // the Job's command
	dir     string   // state.dir
	claims  string   // as in [workspace.Request]
	proving func()   // if not nil, is called repeatedly during the proof of a cutover

	// directory holds the release's migrations. It is empty with a chart that has only one.
	directory string
	// name is the migration's key under "migrations", or topLevel. It is empty for a command on the whole directory.
	name string
}

const (
	// topLevel is the name of the migration that the values describe outside "migrations".
	topLevel = "migration"
	// namePlaceholder stands for a person's name in a hint.
	namePlaceholder = "NAME"
)

// of returns the Job as it words the hints for another migration of the release.
func (j *chartJob) of(name string) *chartJob {
	if name == j.name {
		return j
	}
	return &chartJob{upgrade: j.upgrade, directory: j.directory, name: name, dir: filepath.Join(j.directory, name, "state")}
}

// request returns the request for a command that changes something, without its run.
func (j *chartJob) request(c stepCommand) workspace.Request {
	return workspace.Request{Dir: j.dir, Claims: j.claims, Action: c.action(), Attempt: j.attempt}
}

// isEntry reports whether the hints change the values file, instead of using --set.
func (j *chartJob) isEntry() bool { return j.directory != "" && j.name != topLevel }

// values says where the user has described the migration.
func (j *chartJob) values() string {
	return either(j.isEntry() && j.name != "", "migrations."+j.name+" in ", "") + "the values file"
}

// command returns the helm command that makes a Job run the program with the arguments.
func (j *chartJob) command(args hint.Step) string {
	settings := j.settings(args)
	if !j.isEntry() {
		values := strings.Join(settings, "\x00")
		values = strings.NewReplacer(`\`, `\\`, ",", `\,`, "\x00", ",").Replace(values)
		if rest := strings.ReplaceAll(values, "=", ""); escape.Argument(rest) != rest {
			values = escape.Argument(values)
		}
		return j.upgrade + " --reuse-values --set " + values
	}
	for i, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		settings[i] = key + ": " + either(key == "step" || key == "approve", strconv.Quote(value), value)
	}
	under := either(j.name == "" || settings[0] == "follow: true", "at the top level", "under migrations."+j.name)
	return fmt.Sprintf("%s (first set {%s} %s)", j.upgrade, strings.Join(settings, ", "), under)
}

// settings returns the values that make a Job run the program with the arguments, as KEY=VALUE.
func (j *chartJob) settings(args hint.Step) []string {
	c, _ := parseStep(args) // a placeholder need not be a valid value
	own, _ := parseStep(j.words)
	attempt := 0 // unchanged
	if c.changes() {
		if last, _ := j.request(c).LastAttempt(); last > 0 { // the Job reports a file that cannot be read
			attempt = last + 1
		}
	} else if keepsDraft := c.isDryRun() && !own.changes(); keepsDraft || c.action() == own.action() { // the same values would create no new Job
		attempt = j.attempt + 1
	}
	if i := slices.Index(args, "--by"); i >= 0 && i+1 < len(args) { // each decision names its own person
		args = slices.Delete(slices.Clone(args), i, i+2)
	}
	if c.flags["approve"]+c.flags["digest"]+c.flags["flink-stopped"]+c.flags["acknowledge-duplicates"] != "" && c.changes() {
		args = append(slices.Clone(args), "--by", namePlaceholder)
	}
	settings, counter := []string{"step=" + joinWords(args)}, "attempt="
	// A chart without a directory has only step for an update or a repeated approval, and runs the approval beside a rollback.
	hasDirectory := j.directory != ""
	needsStep := !hasDirectory && (c.name == "update" || c.changes() && attempt > 0)
	keepsApproval := hasDirectory && c.name == "rollback"
	switch {
	case c.isApproval() && !needsStep:
		settings, counter = []string{"approve=" + c.flags["approve"], "by=" + namePlaceholder}, "approveAttempt="
		if own.changes() { // the halt must not stay in the release's values
			settings = append(settings, "step=")
		}
	case c.name == "watch" && c.flags["follow"] == "true":
		return []string{"follow=true"}
	case c.isDryRun() && !needsStep:
		settings = []string{"step=", "approve="}
	case c.changes() && !keepsApproval:
		settings = append(settings, "approve=")
	}
	if attempt > 0 {
		settings = append(settings, counter+strconv.Itoa(attempt))
	}
	return settings
}
