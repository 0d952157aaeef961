package flinkstate_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate"
)

// Each fixture's kind matches what the job that made it requested.
func TestFixtureKindIsWhatTheJobRequested(t *testing.T) {
	kinds := map[string]flinkstate.SnapshotKind{
		"checkpoint":                  flinkstate.KindCheckpoint,
		"savepoint":                   flinkstate.KindSavepoint,
		"stop-with-savepoint":         flinkstate.KindStopWithSavepoint,
		"stop-with-savepoint (drain)": flinkstate.KindStopWithDrain,
	}
	seen := map[flinkstate.SnapshotKind]int{}
	for _, e := range fixtures(t) {
		snap, err := e.read()
		if errors.Is(err, flinkstate.ErrNoPosition) || errors.Is(err, flinkstate.ErrUnsupported) {
			continue
		}
		if err != nil {
			t.Fatalf("%s: %v", e.Name, err)
		}
		want := flinkstate.KindUnknown
		if e.MetadataVersion >= 4 {
			if want = kinds[e.Kind]; want == "" {
				t.Fatalf("%s: the kind %q is not known to the test", e.Name, e.Kind)
			}
		}
		seen[want]++
		if snap.Kind != want {
			t.Errorf("%s: kind %q (%s), want %q", e.Name, snap.Kind, snap.KindReason, want)
		}
		if unknown := snap.Kind == flinkstate.KindUnknown; unknown != (snap.KindReason != "") {
			t.Errorf("%s: kind %q with the reason %q", e.Name, snap.Kind, snap.KindReason)
		}
		if snap.Kind.Stopped() != (e.MetadataVersion >= 4 && strings.HasPrefix(e.Kind, "stop-")) {
			t.Errorf("%s: Stopped says %v of a %s", e.Name, snap.Kind.Stopped(), e.Kind)
		}
	}
	for _, k := range append([]flinkstate.SnapshotKind{flinkstate.KindUnknown}, kinds["checkpoint"], kinds["savepoint"], kinds["stop-with-savepoint"], kinds["stop-with-savepoint (drain)"]) {
		if seen[k] == 0 {
			t.Errorf("no fixture is a %s", k)
		}
	}
}

// The kind comes from the field that Flink itself uses. Names elsewhere in the stream are
// ignored, and an unknown kind is never mapped to a similar one.
func TestKindComesOnlyFromItsField(t *testing.T) {
	stop := properties(t)
	change := func(from, to string) []byte {
		t.Helper()
		if len(from) != len(to) || bytes.Count(stop, []byte(from)) != 1 {
			t.Fatalf("%q cannot become %q", from, to)
		}
		return bytes.Replace(stop, []byte(from), []byte(to), 1)
	}
	resize := func(from, to string) []byte {
		t.Helper()
		if bytes.Count(stop, put(from)) != 1 {
			t.Fatalf("%q is there %d times", from, bytes.Count(stop, put(from)))
		}
		return bytes.Replace(stop, put(from), put(to), 1)
	}
	const pkg = "org.apache.flink.runtime.checkpoint."
	for _, tt := range []struct {
		name       string
		properties []byte
		want       flinkstate.SnapshotKind
		reason     string
	}{
		{"as Flink wrote it", stop, flinkstate.KindStopWithSavepoint, ""},
		{"a name that says otherwise", resize("Suspend Savepoint", "Savepoint"), flinkstate.KindStopWithSavepoint, ""},
		{"a field beside it that says otherwise", resize("CANONICAL", "TERMINATE"), flinkstate.KindStopWithSavepoint, ""},
		{"another action", resize("SUSPEND", "NONE"), flinkstate.KindSavepoint, ""},
		{"an action of the future", change("\x07SUSPEND", "\x07RESTART"), flinkstate.KindUnknown, `"RESTART"`},
		{"an action of another class", change("SavepointType$PostCheckpointAction\x00", "SavepointType$PostCheckpointOption\x00"), flinkstate.KindUnknown, "has no post-checkpoint action"},
		{"no action", change("postCheckpointAction", "postCheckpointOption"), flinkstate.KindUnknown, "has no post-checkpoint action"},
		{"another checkpoint type", change(pkg+"SavepointType\xa0", pkg+"Snapshotter__\xa0"), flinkstate.KindUnknown, pkg + "Snapshotter__"},
		{"no checkpoint type", change("checkpointType", "checkpointKind"), flinkstate.KindUnknown, "no field checkpointType"},
		{"another class", change(pkg+"CheckpointProperties", pkg+"CheckpointProper_ies"), flinkstate.KindUnknown, "CheckpointProper_ies"},
		{"no object", []byte("\xac\xed\x00\x05\x70"), flinkstate.KindUnknown, "not in a known format"},
		{"a form that is not followed", []byte("\xac\xed\x00\x05\x77\x07SUSPEND"), flinkstate.KindUnknown, "not in a known format"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
			j.properties = tt.properties
			snap := read(t, j)
			if snap.Kind != tt.want {
				t.Errorf("kind %q (%s), want %q", snap.Kind, snap.KindReason, tt.want)
			}
			if !strings.Contains(snap.KindReason, tt.reason) || (tt.reason == "") != (snap.KindReason == "") {
				t.Errorf("the reason is %q, want one with %q", snap.KindReason, tt.reason)
			}
		})
	}
}

// A file from an older Flink reports that its kind is unknown.
func TestKindOfOldMetadataIsUnknownWithItsVersion(t *testing.T) {
	for _, version := range []int{2, 3} {
		j := oneSource(t, nil, reader(split("orders", 0, 5, noStop)))
		j.version = version
		snap := read(t, j)
		if want := "metadata version " + string(rune('0'+version)); snap.Kind != flinkstate.KindUnknown || !strings.Contains(snap.KindReason, want) {
			t.Errorf("version %d: kind %q, reason %q", version, snap.Kind, snap.KindReason)
		}
	}
}

func TestSelector(t *testing.T) {
	snap, err := fixture(t, "flink-1.20-other-source").read()
	if err != nil {
		t.Fatal(err)
	}
	var skipped string
	for _, o := range snap.Operators {
		if strings.Contains(o.Skipped, "another type of source") {
			skipped = o.ID
		}
	}
	for selector, want := range map[string]string{
		"": testSource, "source-0": testSource, testSource: testSource, strings.ToUpper(testSource): testSource, "3019": testSource,
		"301": "", "source": "", "nonesuch": "", skipped: "",
	} {
		src, err := snap.Source(selector)
		var s *flinkstate.SelectorError
		switch {
		case want != "" && (err != nil || src.OperatorID != want):
			t.Errorf("%q: got %s, %v", selector, src.OperatorID, err)
		case want == "" && (!errors.Is(err, flinkstate.ErrSelector) || !errors.As(err, &s)):
			t.Errorf("%q: got %s, %v; want an ErrSelector", selector, src.OperatorID, err)
		case want == "" && !strings.Contains(err.Error(), testSource):
			t.Errorf("%q: the error does not list the choices: %v", selector, err)
		}
		if selector == skipped && !strings.Contains(err.Error(), "splits of another type of source") {
			t.Errorf("the error does not say why %s is none: %v", selector, err)
		}
	}

	snap, err = fixture(t, "flink-2.2-three-sources").read()
	if err != nil {
		t.Fatal(err)
	}
	if len(snap.Sources) != 3 {
		t.Fatalf("%d sources, want 3", len(snap.Sources))
	}
	for _, s := range snap.Sources {
		for _, selector := range []string{s.UID, s.Name, s.OperatorID, s.OperatorID[:8]} {
			if got, err := snap.Source(selector); err != nil || got.OperatorID != s.OperatorID {
				t.Errorf("%q: got %s, %v; want %s", selector, got.OperatorID, err, s.OperatorID)
			}
		}
		if _, err := snap.Source(""); err == nil || !strings.Contains(err.Error(), s.UID) {
			t.Errorf("the error does not list uid %s: %v", s.UID, err)
		}
	}

	one := jobOp{id: "ab000000000000000000000000000000", uid: "a", name: "kafka", parallelism: 1, subtasks: []jobSubtask{{managed: reader(split("x", 0, 1, noStop))}}}
	two := one
	two.id, two.uid = "ab000000000000000000000000000001", "b"
	snap = read(t, job{version: 6, operators: []jobOp{two, one}, properties: properties(t)})
	for _, selector := range []string{"kafka", "ab00"} {
		if _, err := snap.Source(selector); !errors.Is(err, flinkstate.ErrSelector) || !strings.Contains(err.Error(), "matches 2 sources") {
			t.Errorf("%q: got %v, want an ErrSelector for two", selector, err)
		}
	}
	if got, err := snap.Source("b"); err != nil || got.OperatorID != two.id {
		t.Errorf("uid b: got %s, %v", got.OperatorID, err)
	}
}

// A selector must match exactly one source. An ambiguous selector is refused, and the selected
// source is the one that the user named.
func TestSelectorsThatCouldMeanTwo(t *testing.T) {
	source := func(id, uid, name string) jobOp {
		return jobOp{id: id, uid: uid, name: name, parallelism: 1, subtasks: []jobSubtask{{managed: reader(split("x", 0, 1, noStop))}}}
	}
	other := func(id, uid, name string) jobOp { return jobOp{id: id, uid: uid, name: name, parallelism: 1} }
	const (
		a = "abcd0000000000000000000000000001"
		b = "abcd0000000000000000000000000002"
		c = "c0de0000000000000000000000000003"
	)
	snap := read(t, job{version: 6, properties: properties(t), operators: []jobOp{
		source(a, "orders", "Source: A"), source(b, "payments", "orders"), source(c, "abcd", "Source: C"),
		other("0dd00000000000000000000000000004", "Source: C", "Map"), other("fade0000000000000000000000000005", "", "sink"),
	}})
	for selector, want := range map[string]string{
		"payments": b, "Source: A": a, "C0DE": c, "c0de0000": c, strings.ToUpper(a): a, a[:31] + "1": a,
		"abcd": c, // its uid; as the start of an id it would be two others
	} {
		if got, err := snap.Source(selector); err != nil || got.OperatorID != want {
			t.Errorf("%q: got %s, %v; want %s", selector, got.OperatorID, err, want)
		}
	}
	for selector, why := range map[string]string{
		"":           "3 sources and none was selected",
		"orders":     "matches 2 sources",          // a uid, and another's name
		"ABCD":       "matches 2 sources",          // a prefix of two ids; uids are case-sensitive
		"Source: C":  "which has no source splits", // the uid of an operator that is not a source
		"fade":       "which has no source splits",
		"sink":       "which has no source splits",
		"Orders":     "matches no source",
		" orders":    "matches no source",
		"c0d":        "matches no source",
		"c0de1":      "matches no source",
		a + "0":      "matches no source",
		"%":          "matches no source",
		"\x1b[2Jx\n": `"\x1b[2Jx\n" matches no source`,
	} {
		got, err := snap.Source(selector)
		if !errors.Is(err, flinkstate.ErrSelector) || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: got %s, %v; want an ErrSelector that says %q", selector, got.OperatorID, err, why)
			continue
		}
		for _, choice := range []string{a + ` uid "orders" name "Source: A"`, b + ` uid "payments" name "orders"`, c + ` uid "abcd" name "Source: C"`} {
			if !strings.Contains(err.Error(), choice) {
				t.Errorf("%q: the error does not offer %s: %v", selector, choice, err)
			}
		}
	}
}
