package lint

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

func keysOf(t *testing.T, version string) mm2config.DefinedKeys {
	t.Helper()
	v, err := connectrest.ParseVersion(version)
	if err != nil && version != "" {
		t.Fatal(err)
	}
	return mm2config.KeysOf(v)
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

// A dot in quoted text or in a character class is not a wildcard.
func TestWhatIsQuotedInARegexIsLeftOut(t *testing.T) {
	for entry, want := range map[string]string{
		"a.b": "a.b", `a\.b`: "ab", `\Qa.b\Ec.`: "c.", `\Qa.b`: "", `x\Qa.b`: "x", `a\Q\Eb`: "ab", "[a.]b": "b", `[\]]b`: "b", `a\\Qb`: "aQb", `a\`: "a", "[a": "",
	} {
		if got := literalParts.ReplaceAllString(entry, ""); got != want {
			t.Errorf("%q: %q, want %q", entry, got, want)
		}
	}
}

func TestQuotedDotsEscapesOnlyDotsThatMatchOneCharacter(t *testing.T) {
	for entry, want := range map[string]string{
		"a.b.": `a\.b\.`, "a..*": `a\..*`, "a.+.?.{2}": "a.+.?.{2}", `a\.b`: `a\.b`, `a\\.b`: `a\\\.b`,
		`\Qa.b\E.`: `\Qa.b\E\.`, `[\].].`: `[\].]\.`, `[\Q]\E.].`: `[\Q]\E.]\.`, "[a.": "[a.",
	} {
		if got := quotedDots(entry); got != want {
			t.Errorf("%q: %q, want %q", entry, got, want)
		}
	}
}
