package preflight

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

func keysOf(t *testing.T, version string) mm2config.DefinedKeys {
	t.Helper()
	c := &Case{}
	d, err := c.definedKeys()
	if err != nil {
		t.Fatal(err)
	}
	if version != "" {
		if d.Version, err = connectrest.ParseVersion(version); err != nil {
			t.Fatal(err)
		}
	}
	return d
}

// A suggested key must be one that a client reads in that version.
func TestWhatIsSuggestedIsRead(t *testing.T) {
	for _, version := range []string{"3.6.2", "4.3.1"} {
		d := keysOf(t, version)
		for _, unknown := range []string{"topisc", "source.consumer.auto.offset.rset", "consumer.isolation.levle", "producer.override.akcs", "source.cluster.x", "target.cluster.x"} {
			all := candidates(d, unknown)
			if len(all) == 0 {
				t.Errorf("%s: nothing could be meant by %s", version, unknown)
			}
			for _, key := range all {
				if why := whyIgnored(key); why != "" {
					t.Errorf("%s, in the place of %s: %s %s", version, unknown, key, why)
				}
				if p, name, prefixed := mm2config.ClientSetting(key); prefixed && !d.Has(key) && !d.ClientHas(p.Of, name) {
					t.Errorf("%s, in the place of %s: no client has %s", version, unknown, key)
				}
			}
		}
	}
}

func TestAKeyThatItsVersionHasIsNotReportedMissing(t *testing.T) {
	for _, c := range []struct {
		version, key string
		gone         bool
	}{
		{"4.3.1", "topics", false},
		{"4.3.1", "emit.offset-syncs.enabled", false},
		{"3.6.2", "emit.offset-syncs.enabled", true},
		{"4.3.1", "topics.blacklist", true},
		{"", "topics", false},
		{"", "topics.blacklist", false},
	} {
		if got := keysOf(t, c.version).MissingInVersion(c.key); got != c.gone {
			t.Errorf("%q: %s is gone: %v, want %v", c.version, c.key, got, c.gone)
		}
	}
}

func TestConnectorsTasksAreAtLeastOneAndAtMostThePartitions(t *testing.T) {
	c := &Case{measured: measuredPartitions(3)}
	for value, want := range map[string]int{
		"1": 1, "2": 2, "3": 3, "4": 3, "0": 1, "-5": 1, "many": 1, "99999999999999999999": 1, "${env:TASKS}": 1,
	} {
		if got := c.tasks(mm2config.Settings{Config: connectrest.Config{"tasks.max": value}}); got != want {
			t.Errorf("tasks.max %s: %d, want %d", value, got, want)
		}
	}
	if got := c.tasks(mm2config.Settings{}); got != 1 {
		t.Errorf("tasks.max not set: %d, want 1", got)
	}
	if got := (&Case{}).tasks(mm2config.Settings{Config: connectrest.Config{"tasks.max": "5"}}); got != 1 {
		t.Errorf("no partition: %d, want 1", got)
	}
}
