package migration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// memoryJournal is a journal in memory.
type memoryJournal []journal.Entry

func (k *memoryJournal) Append(_ context.Context, e journal.Entry) error {
	*k = append(*k, e)
	return nil
}
func (k *memoryJournal) Read(context.Context) ([]journal.Entry, error) { return *k, nil }
func journalOf(performed ...string) *memoryJournal {
	out := &memoryJournal{}
	for i, a := range performed {
		part := []string{3: "", 4: "mm2"} // plan, act, phase, savepoint, connector
		copy(part, strings.Split(a, " "))
		*out = append(*out, journal.Entry{
			At: time.Unix(int64(i), 0), Plan: part[0], Act: part[1], Phase: journal.Phase(part[2]), Savepoint: part[3], Connector: part[4], Group: "g",
		})
	}
	return out
}

// The journal distinguishes a finished rollback from one that another run has superseded.
func TestTheJournalKnowsWhetherARollbackStillApplies(t *testing.T) {
	for _, c := range []struct {
		name      string
		performed []string
		done      bool
		returned  string
	}{
		{name: "begun", performed: []string{"a plan done", "a resume begin", "a resume done", "a rollback begin"}},
		{name: "failed", performed: []string{"a rollback begin", "a rollback failed"}},
		{name: "done", performed: []string{"a resume begin", "a resume done", "a rollback begin", "a rollback done"}, done: true},
		{name: "begun again", performed: []string{"a rollback done", "a rollback begin"}},
		{name: "another was planned", performed: []string{"a rollback done", "b plan done"}, done: true},
		{name: "another was resumed", performed: []string{"a rollback done", "b resume begin"}},
		{name: "another was resumed and is back", performed: []string{"a rollback done", "b resume begin", "b resume done", "b rollback begin", "b rollback done"}},
		{name: "another was returned to Flink before the plan", performed: []string{"b plan done s1", "b commit-boundary begin s1", "b commit-boundary done s1", "a plan done s2"}},
		{name: "the savepoint was returned to Flink by another connector", performed: []string{"b plan done s1 other", "a plan done s1", "b commit-boundary begin s1 other"}, returned: "b"},
		{name: "another savepoint was returned to Flink by another connector", performed: []string{"b plan done s1 other", "b commit-boundary begin s1 other", "a plan done s2"}},
		{name: "another was returned to Flink while the plan was made", performed: []string{"b plan done s1", "b commit-boundary begin s1", "b commit-boundary done s1", "a plan done s1"}, returned: "b"},
		{name: "the plan is from a savepoint that was planned from before", performed: []string{"c plan done s0", "b plan done s1", "b commit-boundary begin s1", "a plan done s0"}, returned: "b"},
		{name: "handing back failed while the plan was made", performed: []string{"b plan done s1", "b commit-boundary begin s1", "b commit-boundary failed s1", "a plan done s1"}},
		{name: "an older failback counts when a later one failed", performed: []string{"b commit-boundary begin s1", "c commit-boundary begin s2", "c commit-boundary failed s2", "a plan done s1"}, returned: "b"},
		{name: "from which savepoint another was returned to Flink is not told", performed: []string{"b commit-boundary begin", "b commit-boundary done", "a plan done s2"}, returned: "b"},
		{name: "from which savepoint the plan was made is not told", performed: []string{"b commit-boundary begin s1", "b commit-boundary done s1", "a plan done"}, returned: "b"},
		{name: "another was returned to Flink", performed: []string{"a plan done", "b commit-boundary begin", "b commit-boundary done"}, returned: "b"},
		{name: "another may have been returned to Flink", performed: []string{"a plan done", "b commit-boundary begin", "b commit-boundary unknown"}, returned: "b"},
		{name: "the tool was killed during the failback", performed: []string{"a plan done", "b commit-boundary begin"}, returned: "b"},
		{name: "handing back failed", performed: []string{"a plan done", "b commit-boundary begin", "b commit-boundary failed"}},
		{name: "its own", performed: []string{"a plan done", "a commit-boundary begin", "a commit-boundary done"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := &Migration{connector: "mm2", journalStore: journalOf(c.performed...)}
			fact := m.readJournal(t.Context()).History("a")
			h, known := fact.Get()
			if want := (engine.History{RollbackDone: c.done, OtherReturned: c.returned}); !known || h.RollbackDone != want.RollbackDone || h.OtherReturned != want.OtherReturned {
				t.Errorf("%+v, want done %v, returned %q", h, c.done, c.returned)
			}
		})
	}
}

// The expiry counts from just before the last commit that was read back, and never from a
// commit that may not have arrived.
func TestSinceWhenTheGroupHoldsTheRollbackOffsets(t *testing.T) {
	for _, c := range []struct {
		performed []string
		want      int64
	}{
		{[]string{"a rollback done"}, -1},
		{[]string{"a rollback done", "a commit-boundary begin"}, -1},
		{[]string{"a rollback done", "a commit-boundary begin", "a commit-boundary unknown"}, -1},
		{[]string{"a rollback done", "a commit-boundary begin", "a commit-boundary done"}, 1},
		{[]string{"b commit-boundary begin", "b commit-boundary done"}, -1},
		{[]string{"a commit-boundary begin", "a commit-boundary done", "a rollback done", "a commit-boundary begin", "a commit-boundary done"}, 3},
	} {
		m := &Migration{connector: "mm2", journalStore: journalOf(c.performed...)}
		for group, want := range map[string]int64{"g": c.want, "another": -1} {
			past := m.readJournal(t.Context())
			h, err := past.Failbacks("a", history.Destination{Form: journal.FormGroup, Group: group}), past.Err
			at := h.Since
			if err != nil || (want < 0) != at.IsZero() || want >= 0 && at.Unix() != want {
				t.Errorf("%v: group %s since %v, %v, want %d", c.performed, group, at, err, want)
			}
		}
	}
}

// If the brokers' settings differ, the shortest offset retention applies.
func TestOffsetExpiryUsesTheShortestRetentionOfAllBrokers(t *testing.T) {
	type brokers = map[int32]preflight.Settings
	const key = "offsets.retention.minutes"
	at := time.Date(2026, 11, 30, 3, 10, 0, 0, time.UTC)
	for _, c := range []struct {
		name    string
		brokers brokers
		day     string
		unknown string
	}{
		{"equal", brokers{1: {key: "10080"}, 2: {key: "10080"}}, "2026-12-07T03:10:00Z", ""},
		{"one is stricter", brokers{1: {key: "10080"}, 2: {"other": "1", key: "1440"}}, "2026-12-01T03:10:00Z", ""},
		{"the first is stricter", brokers{1: {key: "1440"}, 2: {key: "10080"}}, "2026-12-01T03:10:00Z", ""},
		{"longer than a Duration holds", brokers{1: {key: "2147483647"}, 2: {key: "2147483647"}}, "6109-12-23T05:17:00Z", ""},
		{"none was asked", brokers{}, "", "no broker was asked"},
		{"one hides it", brokers{1: {key: "10080"}, 2: {}}, "", "broker 2: offsets.retention.minutes: the brokers do not report this setting"},
		{"no number", brokers{1: {key: "a week"}, 2: {key: "1"}}, "", `broker 1: offsets.retention.minutes is "a week"`},
		{"negative", brokers{1: {key: "1"}, 2: {key: "-1"}}, "", "broker 2 has offsets.retention.minutes = -1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := parseOffsetSettings(c.brokers).expiry(at)
			day := ""
			if e.Earliest != nil {
				day = e.Earliest.String()
			}
			if day != c.day || (e.RetentionMinutes == nil) != (c.day == "") || !strings.Contains(e.Unknown, c.unknown) || (e.Unknown == "") != (c.unknown == "") {
				t.Errorf("%q (%q), want %q (%q)", day, e.Unknown, c.day, c.unknown)
			}
		})
	}
}

func TestCommitMetadataFitsTheBrokersLimit(t *testing.T) {
	digest := "sha256:" + strings.Repeat("ab", 32)
	for most, want := range map[offsetmap.Fact[int64]]string{
		offsetmap.Known[int64](4096): "flinkmm2 sha256:abababababab",
		offsetmap.Known[int64](28):   "flinkmm2 sha256:abababababab",
		offsetmap.Known[int64](27):   "",
		{}:                           "",
	} {
		if got := (offsetSettings{maxMetadata: most}).commitMetadata(digest); got != want {
			t.Errorf("%v: %q, want %q", most, got, want)
		}
	}
}

const boundaryText = `{
  "apiVersion": "flinkmm2/v1",
  "kind": "Boundary",
  "createdAt": "2026-11-30T03:10:00Z",
  "plan": "sha256:ab",
  "sourceClusterId": "s",
  "connector": "mm2",
  "partitions": [
    {"topic": "orders", "partition": 0, "topicId": "AQIDAAAAAAAAAAAAAAAAAA", "next": 50, "stored": 49, "added": false, "copied": 30, "lost": 0},
    {"topic": "orders", "partition": 1, "topicId": "AQIDAAAAAAAAAAAAAAAAAA", "next": 0, "stored": null, "added": false, "copied": 0, "lost": 0}
  ]
}
`

// Two savepoints with the same _metadata are different failbacks if their positions are in
// separate files and differ.
func TestAnotherSavepointWithTheSameMetadataIsDetected(t *testing.T) {
	j := &memoryJournal{{Act: journal.OpRewriteSavepoint, Phase: journal.PhaseBegin, Plan: "a", Connector: "mm2", Rewritten: "sha256:m", Content: "sha256:1"}}
	m := &Migration{journalStore: j, connector: "mm2"}
	for content, other := range map[string]int{"sha256:1": 0, "sha256:2": 1} {
		to := history.Destination{Form: journal.FormSavepoint, Savepoint: "sha256:m", Content: content}
		past := m.readJournal(t.Context())
		h, err := past.Failbacks("a", to), past.Err
		if err != nil || h.Sent != (other == 0) || len(h.Findings(to)) != other {
			t.Errorf("%s: %+v, %v", content, h, err)
		}
	}
}

// deliveredText follows the partitions of boundaryText, and says what the target has.
func deliveredText(first, second, next, beyond int) string {
	one := `{"topic": "orders", "partition": %d, "next": %d, "beyond": %d, "doubt": "", "targetEnd": 60}`
	return fmt.Sprintf(`], "delivered": [`+one+", "+one+"]", first, next, beyond, second, 0, 0)
}

func TestRollbackOffsetsAreReadStrictly(t *testing.T) {
	path := filepath.Join(t.TempDir(), "boundary.json")
	read := func(text string) (*FailbackOffsets, error) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return ReadFailbackOffsets(path)
	}
	b, err := read(boundaryText)
	if err != nil {
		t.Fatal(err)
	}
	again, err := b.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if second, err := read(string(again)); err != nil || !cmp.Equal(b, second, cmp.AllowUnexported(offsetmap.NextOffset{}, offsetmap.SourceOffset{})) {
		t.Errorf("read again: %v\n%s", err, again)
	}
	for _, c := range []struct{ old, text, want string }{
		{`"flinkmm2/v1"`, `"flinkmm2/v2"`, `apiVersion "flinkmm2/v2"`},
		{`"Boundary"`, `"Plan"`, `kind "Plan"`},
		{`"lost": 0},`, `"lost": 0, "gained": 1},`, "partitions[0].gained: unknown"},
		{"\n  ]\n", `], "delivered": []`, "delivered: unknown"},
		{"\n  ]\n", deliveredText(1, 0, 50, 0), "delivered[0]: got partition orders-1, want orders-0"},
		{"\n  ]\n", deliveredText(0, 1, 49, 0), "delivered[0]: orders-0: next 49 is below the partition's next, 50"},
		{"\n  ]\n", deliveredText(0, 1, 50, -1), "beyond is negative: -1"},
		{`"lost": 0},`, `"LOST": 0},`, "partitions[0].LOST: unknown"},
		{`"next": 50`, `"next": 49, "NEXT": 50`, "partitions[0].NEXT: unknown"},
		{`"next": 50`, `"next": 49, "next": 50`, "next"},
		{`"kind": "B`, `"KIND": "Plan", "kind": "B`, "KIND: unknown"},
		{`"connector": "mm2"`, `"connector": "mm3", "connector": "mm2"`, "connector"},
		{`"connector": "mm2",`, ``, "connector: missing"},
		{`, "copied": 30`, ``, "partitions[0].copied: missing"},
		{`10:00Z`, `10:00.5Z`, "createdAt"},
		{`"next": 50`, `"next": null`, "partitions[0]: orders-0 has no next"},
		{boundaryText[strings.Index(boundaryText, "\"partitions"):], "\"partitions\": null}", "partitions: the list is empty"},
		{boundaryText[strings.Index(boundaryText, "\"partitions"):], "\"partitions\": []}", "partitions: the list is empty"},
		{`"next": 50`, `"next": -1`, "-1 is not an integer"},
		{`"next": 50, `, ``, "partitions[0].next: missing"},
		{`"partition": 1`, `"partition": 0`, "partitions[1]: orders-0 is listed after orders-0"},
		{"  ]\n}\n", "  ]\n}\n{}", "after top-level value"},
		{"  ]\n}\n", "", "unexpected end of JSON input"},
		{boundaryText, "", "unexpected end of JSON input"},
	} {
		if _, err := read(strings.Replace(boundaryText, c.old, c.text, 1)); err == nil || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s for %s: got %v, want %s", c.text, c.old, err, c.want)
		}
	}
	if _, err := ReadFailbackOffsets(path + ".none"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a file that is not there: %v", err)
	}
}

// Any rollback offsets that can be decoded survive an encode and decode unchanged.
func FuzzDecodeBoundary(f *testing.F) {
	f.Add([]byte(boundaryText))
	f.Add([]byte(`{"apiVersion":"flinkmm2/v1","kind":"Boundary","partitions":[{"topic":"a","partition":-1,"next":0}]}`))
	f.Add([]byte(`{}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		b, err := DecodeFailbackOffsets(raw)
		if err != nil {
			return
		}
		out, err := b.Encode()
		if err != nil {
			t.Fatal(err)
		}
		again, err := DecodeFailbackOffsets(out)
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		if d := cmp.Diff(b, again, cmp.AllowUnexported(offsetmap.NextOffset{}, offsetmap.SourceOffset{})); d != "" {
			t.Fatal(d)
		}
	})
}

// A DynamicKafkaSource may have the same partition in two clusters, but a plan covers one.
// The named cluster decides which part of the savepoint is the plan's, and what else a
// restored job reads. The plan's part is compared with the plan.
func TestTheSourceOfAPlanIsOfOneCluster(t *testing.T) {
	t.Parallel()
	const operator = "30198ea1e33432d6307d761dd131f28a"
	position := func(cluster string, partition int32, c string) offsetmap.Position {
		return offsetmap.Position{TopicPartition: storyPartition(partition), Cluster: cluster, Next: storyNext(c)}
	}
	snapshot := func(at ...offsetmap.Position) *flinkstate.Snapshot {
		return &flinkstate.Snapshot{
			Files:   []flinkstate.File{{Name: "_metadata", SHA256: strings.Repeat("ab", 32)}},
			Sources: []flinkstate.Source{{OperatorID: operator, Kind: flinkstate.DynamicKafkaSource, Partitions: at}},
		}
	}
	plan := &offsetmap.Plan{Body: offsetmap.Body{
		Savepoint: &offsetmap.Savepoint{OperatorID: operator, Files: []offsetmap.File{{Name: "_metadata", SHA256: strings.Repeat("ab", 32)}}},
		Rows: []offsetmap.Row{
			{TopicPartition: storyPartition(0), Found: &offsetmap.Found{Next: storyNext("400")}},
			{TopicPartition: storyPartition(1)}, // the state never names it
		},
	}}
	both := snapshot(position("a", 0, "400"), position("b", 0, "7"), position("b", 2, "9"))
	for _, c := range []struct {
		name, cluster string
		snap          *flinkstate.Snapshot
		partitions    int
		kept, refused string
	}{
		{"one cluster", "", snapshot(position("", 0, "400"), position("", 2, "9")), 2, "", ""},
		{"the planned one of two", "a", both, 1, `b: the savepoint also has 2 partitions of cluster "b"`, ""},
		{"the other one of two", "b", both, 0, "", "rollback/savepoint-changed orders-0"},
		{"none of two is named", "", both, 0, "", `has partitions of clusters ["a" "b"]: name the cluster that the plan was made from`},
		{"one that it does not have", "c", both, 0, "", `"c"`},
		{"another position", "", snapshot(position("", 0, "401")), 0, "", "rollback/savepoint-changed orders-0"},
		{"a partition that it had", "", snapshot(position("", 2, "9")), 0, "", "rollback/savepoint-changed orders-0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			src, kept, err := plannedSources(engine.RewriteSavepoint, plan, c.snap, c.cluster)
			if c.refused != "" {
				if err == nil || !strings.Contains(err.Error(), c.refused) {
					t.Errorf("want %q, got %v", c.refused, err)
				}
				return
			}
			if err != nil || len(src.Positions()) != c.partitions {
				t.Fatalf("%d partitions: %v", len(src.Positions()), err)
			}
			if (c.kept == "") != (len(kept) == 0) || len(kept) > 0 && !strings.Contains(kept[0].String(), c.kept) {
				t.Errorf("want %q, got %v", c.kept, kept)
			}
		})
	}
	changed := snapshot(position("", 0, "400"))
	changed.Files[0].SHA256 = strings.Repeat("cd", 32)
	if _, _, err := plannedSources(engine.RewriteSavepoint, plan, changed, ""); !errors.Is(err, ErrDrift) {
		t.Errorf("another savepoint: %v", err)
	}
}

// A partition that only the savepoint has would be copied again from its old offset.
// A partition that the savepoint lacks would be read from its first record.
func TestPartitionsInOnlyTheSavepointOrTheRollbackOffsetsAreReported(t *testing.T) {
	t.Parallel()
	const from = "../flinkstate/testdata/savepoints/flink-1.20-stop-p2/savepoint"
	snap, err := flinkstate.ReadDir(from)
	if err != nil {
		t.Fatal(err)
	}
	plan := &offsetmap.Plan{Body: offsetmap.Body{Savepoint: &offsetmap.Savepoint{Location: from, OperatorID: snap.Sources[0].OperatorID}}}
	for _, f := range snap.Files {
		plan.Body.Savepoint.Files = append(plan.Body.Savepoint.Files, offsetmap.File{Name: f.Name, SHA256: f.SHA256})
	}
	next, err := offsetmap.Next(50)
	if err != nil {
		t.Fatal(err)
	}
	b := &FailbackOffsets{}
	for _, partition := range []int32{0, 1, 2, 3, 9} {
		b.Partitions = append(b.Partitions, offsetmap.Reverse{Topic: "orders", Partition: partition, Next: next})
	}
	p, kept, err := prepareSavepoint(plan, b, SavepointFailback{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(kept) != 1 || kept[0].Check != "rollback/partition-kept" || kept[0].Scope != "orders-4" || kept[0].Acceptable != offsetmap.Exact {
		t.Errorf("kept: %+v", kept)
	}
	var how []string
	for _, c := range p.Changes() {
		how = append(how, c.String()+" "+string(c.How))
	}
	if want := []string{"orders-0 moved", "orders-1 moved", "orders-2 from-marker", "orders-3 from-marker", "orders-4 kept", "orders-9 added"}; !slices.Equal(how, want) {
		t.Errorf("splits: %v", how)
	}
	b.Partitions = slices.Insert(b.Partitions, 4, offsetmap.Reverse{Topic: "orders", Partition: 4, Next: next})
	if _, kept, err := prepareSavepoint(plan, b, SavepointFailback{}, nil); err != nil || len(kept) > 0 {
		t.Errorf("all of them: %+v, %v", kept, err)
	}
}
