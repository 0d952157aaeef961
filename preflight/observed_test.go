package preflight_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestEachCheckThatPassesSaysWhatItExamined(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.question.Acceptances = []offsetmap.Acceptance{{Check: "target/retention", Scope: "orders", By: "ann", Reason: "asked"}}
	r := l.whole()
	saw := map[string][]string{}
	for _, one := range r.Results {
		saw[one.Check] = one.Saw
		if one.State == preflight.Passed && len(one.Saw) == 0 {
			t.Errorf("%s has passed, and does not say what it looked at", one.Check)
		}
		if text := strings.Join(one.Saw, " "); strings.Contains(text, password) || strings.Contains(text, "%!") {
			t.Errorf("%s: %s", one.Check, text)
		}
	}
	for id, want := range map[string]string{
		"attest/copy-only":           "copyOnly: true, attested by ann",
		"config/errors-tolerance":    `errors.tolerance is "none"`,
		"config/check-crcs":          "source.consumer.check.crcs is not set",
		"config/key-without-effect":  "22 keys of the connector's config",
		"source/offset-expired":      "3 positions compared with 3 source partitions",
		"target/partition-count":     "cluster target-1: 2 topics of the migration with 3 partitions",
		"connector/state":            "connector mm2: 22 settings, STOPPED with 0 tasks",
		"connector/checkpoint":       "0 other connectors of the same workers",
		"offsets/rewind":             "0 stored offsets of connector mm2, 3 positions",
		"plan/acceptance-incomplete": "1 waiver",
		"worker/producer-cluster":    "worker 4.3.1 of cluster target-1, plugin 4.3.1, its producer writes to target-1",
		"worker/views-differ":        "1 worker, each sent the same requests",
		"flink/splits-finished":      ": 4 operators, 0 warnings; attested to have ended as stopped-with-savepoint",
	} {
		if !slices.ContainsFunc(saw[id], func(s string) bool { return strings.Contains(s, want) }) {
			t.Errorf("%s saw %q, want %q", id, saw[id], want)
		}
	}
}

// Nothing is examined that was not configured, or that only a plan has.
func TestWhatIsNotThereHasNotPassed(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	r := l.whole()
	for _, id := range []string{"source/group-active", "source/group-ahead", "source/topic-recreated", "source/log-truncated", "plan/check-invalid", "plan/acceptance-unused", "attest/checkpointing", "connector/other-config"} {
		if got := result(t, r, id); got.State != preflight.NotAsked {
			t.Errorf("%s: %+v", id, got)
		}
	}
}
