//go:build kubernetes && linux

package helmchart

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// A hint is a command that a Job has printed.
type hint struct {
	command  string // without "(first set ...)"
	settings string // the YAML to set first, or the argument of --set
	isEdit   bool
	entry    string // the key under migrations that gets the YAML; empty for the top level
}

var (
	hintForm = regexp.MustCompile(`(helm upgrade \S+ \S+ -n \S+(?: -f \S+)*)` +
		`(?: \(first set (\{.*?\}) (?:under migrations\.([\w-]+)|at the top level)\)| --reuse-values --set ('[^']*'|\S*[^\s,]))`)
	approval     = regexp.MustCompile(`approve(=|: ")sha256:`)
	stepSetting  = regexp.MustCompile(`step(?:=|: ")([^,"']*)`)
	alternatives = regexp.MustCompile(`\|[\w|-]+`)
)

func hintsOf(log string) (hints []hint) {
	for _, m := range hintForm.FindAllStringSubmatch(log, -1) {
		hints = append(hints, hint{command: m[1], settings: m[2] + m[4], isEdit: m[2] != "", entry: m[3]})
	}
	return hints
}

// kind is "approve", "follow", "draft", or the step with its first flag, such as "rollback --form".
func (h hint) kind() string {
	step := stepSetting.FindStringSubmatch(h.settings)
	switch {
	case approval.MatchString(h.settings):
		return "approve"
	case step == nil:
		return strings.Trim(h.settings[:strings.IndexAny(h.settings, "=:")], "{'")
	case step[1] == "":
		return "draft"
	}
	words := strings.Fields(step[1])
	if i := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "--") }); i > 0 {
		return words[0] + " " + words[i]
	}
	return words[0]
}

// hintBook has the kinds of hints that any Job has printed, and those that a scenario has followed.
type hintBook struct {
	mu       sync.Mutex
	printed  map[string]string // an example of each kind
	followed map[string]bool
}

// collect records the hints of a log. A hint that a user of the chart cannot run fails the test.
func (b *hintBook) collect(t *testing.T, log string) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	for line := range strings.Lines(log) {
		hints := hintsOf(line)
		isAdvice := strings.HasPrefix(line, "next:") || strings.HasPrefix(line, "hint:")
		lacksCommand := isAdvice && len(hints) == 0
		if lacksCommand || len(hints) != strings.Count(line, "helm upgrade") {
			t.Errorf("this hint has no command that can be run: %s", line)
		}
		for _, h := range hints {
			b.printed[h.kind()] = line
		}
	}
}

func (b *hintBook) requireAllFollowed(t *testing.T) {
	for kind, example := range b.printed {
		if !b.followed[kind] {
			t.Errorf("no scenario has followed a hint like this: %s", example)
		}
	}
	t.Logf("the kinds of hints that were followed: %q", slices.Sorted(maps.Keys(b.followed)))
}

// take makes the edit of the log's last hint of a kind, and returns the command that applies it. It fills in the placeholders as a
// user would, takes the first of any alternatives, and replaces the pairs of old and new texts.
func (r *release) take(log, kind string, oldnew ...string) (command string) {
	r.t.Helper()
	hints := slices.DeleteFunc(hintsOf(log), func(h hint) bool { return h.kind() != kind })
	if len(hints) == 0 {
		r.t.Fatalf("there is no hint of the kind %q in:\n%s", kind, log)
	}
	r.hints.mu.Lock()
	r.hints.followed[kind] = true
	r.hints.mu.Unlock()
	h := hints[len(hints)-1]
	settings := strings.NewReplacer(append(oldnew, "NAME", "li", "TEXT", "flink-list-is-empty")...).Replace(h.settings)
	settings = alternatives.ReplaceAllString(settings, "")
	if !h.isEdit {
		return h.command + " --reuse-values --set " + settings
	}
	if h.entry != "" {
		settings = "migrations: {" + h.entry + ": " + settings + "}"
	}
	r.t.Log("values.yaml gets " + settings)
	r.edit("%s", settings)
	if r.sync != "" {
		return r.sync
	}
	return h.command
}

// follow does what a hint says.
func (r *release) follow(log, kind string, oldnew ...string) jobs {
	r.t.Helper()
	return r.apply(r.take(log, kind, oldnew...))
}
