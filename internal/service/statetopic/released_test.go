package statetopic

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
)

// upgraded is what a test observes of a partition after its upgrade.
type upgraded struct {
	Verdict                  ledger.Verdict
	Settled                  int64
	Position                 Position // where the next comparison begins
	Missing                  []ledger.Range
	Uncompared, Accepted     int64
	Earlier, Duplicates      int64
	Detail                   string
	IsTruncated, IsDiscarded bool
}

func observe(at PartitionProgress, epochs ledger.Epochs) upgraded {
	const end = 1000
	l := at.Ledger
	got := upgraded{
		Verdict: l.Verdict(ledger.Logs{AreSeen: true, SourceEnd: end, TargetEnd: end, Epochs: epochs}), Settled: l.Settled(), Position: at.Position,
		Missing: l.Ranges(ledger.Missing), Uncompared: l.Count(ledger.Uncompared, 0, end), Accepted: l.Count(ledger.Accepted, 0, end),
		Earlier: l.Plan(0, end).Earlier, Duplicates: at.Duplicates(), IsTruncated: at.IsTruncated(), IsDiscarded: !l.IsOpen(),
	}
	if f := at.Fault(); f != nil {
		got.Detail = f.Detail
	}
	return got
}

func TestUpgrade_GivesAReleasedPartitionItsLedger(t *testing.T) {
	// The copy began at source offset 100 and target offset 40. A repair has rewound it to 130.
	began := Position{100, 40}
	started := Topic{Start: map[int32]Position{0: began}}
	repaired := Topic{Start: map[int32]Position{0: {130, 200}}, Repaired: map[int32]Repaired{0: {Count: 1, Began: &began, Lost: 5, Duplicates: 3}}}
	const upTo150 = `"from": {"source": 100, "target": 40}, "source": 150, "target": 90, "verified": 150`

	for name, c := range map[string]struct {
		topic  Topic
		stored string
		want   upgraded
	}{
		"a proven partition": {
			started, upTo150 + `, "copied": 48, "repeated": 2`,
			upgraded{Verdict: ledger.Proven, Settled: 150, Position: Position{150, 90}, Duplicates: 2},
		},
		"records that were verified after the cursor": {
			started, `"from": {"source": 100, "target": 40}, "source": 150, "target": 90, "verified": 170`,
			upgraded{Verdict: ledger.Proven, Settled: 170, Position: Position{150, 90}},
		},
		"a gap after the cursor": {
			started, upTo150 + `, "fault": {"detail": "a gap", "first": 160, "missing": 2}`,
			upgraded{Verdict: ledger.Damaged, Settled: 160, Position: Position{150, 90}, Missing: []ledger.Range{ledger.Between(160, 162)}, Detail: "a gap"},
		},
		"a gap before the cursor": {
			started, upTo150 + `, "fault": {"detail": "a gap", "first": 120, "missing": 2, "altered": 1}`,
			upgraded{Verdict: ledger.Damaged, Settled: 120, Position: Position{120, 40}, Missing: []ledger.Range{ledger.Between(120, 123)}, Detail: "a gap"},
		},
		"a truncation": {
			started, upTo150 + `, "fault": {"detail": "a truncation", "first": 130, "missing": 5, "truncated": true}`,
			upgraded{
				Verdict: ledger.Damaged, Settled: 130, Position: Position{130, 40}, Missing: []ledger.Range{ledger.Between(130, 150)},
				Detail: "a truncation", IsTruncated: true,
			},
		},
		"a truncation below the start": {
			started, upTo150 + `, "fault": {"detail": "a truncation", "first": 100, "missing": 50, "truncated": true, "beforeStart": 10}`,
			upgraded{
				Verdict: ledger.Damaged, Settled: 100, Position: began, Missing: []ledger.Range{ledger.Between(100, 150)}, Earlier: 10,
				Detail: "a truncation", IsTruncated: true,
			},
		},
		"uncompared offsets": {
			started, upTo150 + `, "uncompared": 20`,
			upgraded{Verdict: ledger.Proven, Settled: 150, Position: Position{150, 90}, Uncompared: 20},
		},
		"a comparison after a repair": {
			repaired, `"from": {"source": 130, "target": 200}, "source": 180, "target": 250, "verified": 180, "repairs": 1`,
			upgraded{Verdict: ledger.Proven, Settled: 180, Position: Position{180, 250}, Accepted: 5, Duplicates: 3},
		},
		"a gap before a repair, which stays until the repair is applied": {
			repaired, upTo150 + `, "fault": {"detail": "a gap", "first": 150, "missing": 2}`,
			upgraded{Verdict: ledger.Damaged, Settled: 150, Position: Position{150, 90}, Missing: []ledger.Range{ledger.Between(150, 152)}, Detail: "a gap"},
		},
		"the progress of another start": {
			Topic{Start: map[int32]Position{0: {300, 500}}},
			upTo150,
			upgraded{Verdict: ledger.NotCompared, IsDiscarded: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			record := Record{Topics: map[string]Topic{"orders": c.topic}}
			upgrade := func(text []byte) Progress {
				var stored storedProgress
				check(t, json.Unmarshal(text, &stored))
				return stored.upgrade(record)
			}
			epochs := ledger.Epochs{Source: 3, Target: 7}
			p := upgrade([]byte(`{"topics": {"orders": {"partitions": {"0": {"sourceEpoch": 3, "targetEpoch": 7, ` + c.stored + `}}}}}`))
			if diff := cmp.Diff(c.want, observe(p.Topics["orders"].Partitions[0], epochs)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}

			saved, err := json.Marshal(p)
			check(t, err)
			if diff := cmp.Diff(c.want, observe(upgrade(saved).Topics["orders"].Partitions[0], epochs)); diff != "" {
				t.Errorf("after it is saved and read again (-want +got):\n%s", diff)
			}
		})
	}
}
