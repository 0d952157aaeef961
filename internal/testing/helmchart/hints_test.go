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

// A hint is a change of the values that a Job or the status has named.
type hint struct {
	settings string // as YAML
	entry    string // the key under migrations that gets them; empty for the top level
}

var (
	hintForm     = regexp.MustCompile(`[Ss]et (\{.*?\}) (?:under migrations\.([\w-]+)|at the top level)`)
	stepSetting  = regexp.MustCompile(`step: "([^"]*)`)
	alternatives = regexp.MustCompile(`\|[\w|-]+`)
)

func hintsOf(log string) (hints []hint) {
	for _, m := range hintForm.FindAllStringSubmatch(log, -1) {
		hints = append(hints, hint{settings: m[1], entry: m[2]})
	}
	return hints
}

// kind is "approve", "follow", "draft", or the step with its first flag, such as "rollback --form".
func (h hint) kind() string {
	step := stepSetting.FindStringSubmatch(h.settings)
	switch {
	case strings.Contains(h.settings, `approve: "sha256:`):
		return "approve"
	case step == nil:
		return h.settings[1:strings.Index(h.settings, ":")]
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

// collect records the hints of a log. A hint that a user of the chart cannot follow fails the test.
func (b *hintBook) collect(t *testing.T, log string) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	for line := range strings.Lines(log) {
		if isReleased := strings.Contains(line, "helm upgrade"); isReleased {
			continue
		}
		hints := hintsOf(line)
		isAdvice := strings.HasPrefix(line, "next:") || strings.HasPrefix(line, "hint:")
		if isAdvice && len(hints) == 0 && !strings.HasPrefix(line, "next: start the Flink job from savepoint /") {
			t.Errorf("this hint names no value to set: %s", line)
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

// take makes the edit of the log's last hint of a kind. It fills in the placeholders as a
// user would, takes the first of any alternatives, and replaces the pairs of old and new texts.
func (r *release) take(log, kind string, oldnew ...string) {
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
	if h.entry != "" {
		settings = "migrations: {" + h.entry + ": " + settings + "}"
	}
	r.t.Log("values.yaml gets " + settings)
	r.edit("%s", settings)
}

// follow does what a hint says.
func (r *release) follow(log, kind string, oldnew ...string) jobs {
	r.t.Helper()
	r.take(log, kind, oldnew...)
	return r.apply(r.sync)
}
