package engine

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestOffsetsAreCheckedAfterTheResume(t *testing.T) {
	earlier := offsetmap.EarlierPlan{Digest: configDigest, Partitions: []offsetmap.EarlierPartition{{TopicPartition: tp("audit", 0), Offset: source(t, 40)}}}
	body := plan(t, source(t, 10)).Body // orders-0: 399, orders-1: cleared, orders-2: 999
	body.Earlier = []offsetmap.EarlierPlan{earlier}
	p, err := offsetmap.Seal(body)
	if err != nil {
		t.Fatal(err)
	}
	type offsets = map[offsetmap.TopicPartition]offsetmap.SourceOffset
	for name, c := range map[string]struct {
		change  func(s *Stored)
		found   []string // scopes
		further []string
	}{
		"as planned":          {func(*Stored) {}, nil, nil},
		"committed":           {func(s *Stored) { s.Offsets[tp("orders", 0)] = source(t, 400) }, nil, []string{"orders-0"}},
		"committed from 0 on": {func(s *Stored) { s.Offsets[tp("orders", 1)] = source(t, 0) }, nil, []string{"orders-1"}},
		"added and committed": {func(s *Stored) { s.Offsets[tp("orders", 3)] = source(t, 7) }, nil, []string{"orders-3"}},
		"one below":           {func(s *Stored) { s.Offsets[tp("orders", 0)] = source(t, 398) }, []string{"orders-0"}, nil},
		"as before the plan":  {func(s *Stored) { s.Offsets[tp("orders", 0)] = source(t, 10) }, []string{"orders-0"}, nil},
		"cleared":             {func(s *Stored) { delete(s.Offsets, tp("orders", 2)) }, []string{"orders-2"}, nil},
		"earlier further on":  {func(s *Stored) { s.Offsets[tp("audit", 0)] = source(t, 41) }, nil, []string{"audit-0"}},
		"earlier rewound":     {func(s *Stored) { s.Offsets[tp("audit", 0)] = source(t, 39) }, []string{"audit-0"}, nil},
		"an entry that no connector of the plan writes": {func(s *Stored) { s.Foreign = []string{`{"cluster":"other"}`} }, []string{""}, nil},
		"all at once": {func(s *Stored) {
			s.Offsets = offsets{tp("orders", 0): source(t, 400), tp("orders", 1): source(t, 5)}
		}, []string{"audit-0", "orders-2"}, []string{"orders-0", "orders-1"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := Stored{Offsets: plannedOffsets(p)}
			s.Offsets[tp("audit", 0)] = source(t, 40)
			c.change(&s)
			found, ahead := CheckSinceResume(p, s)
			var scopes []string
			for _, f := range found {
				if f.Check != checkid.StartOvertaken || f.Severity != offsetmap.Block || f.Unmade {
					t.Errorf("%+v", f)
				}
				scopes = append(scopes, f.Scope)
			}
			if diff := cmp.Diff(c.found, scopes); diff != "" {
				t.Errorf("found (-want +got):\n%s", diff)
			}
			want := offsets{}
			for _, scope := range c.further {
				at, err := offsetmap.ParseTopicPartition(scope)
				if err != nil {
					t.Fatal(err)
				}
				want[at] = s.Offsets[at]
			}
			if diff := cmp.Diff(len(want), len(ahead)); diff != "" {
				t.Errorf("ahead: %v", ahead)
			}
			for at, m := range want {
				if ahead[at] != m {
					t.Errorf("ahead: %v, want %s at %s", ahead, m, at)
				}
			}
		})
	}
}

func TestOffsetsAreCheckedAfterTheResumeOfAWave(t *testing.T) {
	p := plan(t, none)
	type offsets = map[offsetmap.TopicPartition]offsetmap.SourceOffset
	was := offsets{tp("orders", 0): source(t, 450), tp("pay", 0): source(t, 7)}
	for name, c := range map[string]struct {
		now     offsets
		foreign []string
		found   []string
		ahead   offsets
	}{
		"as it was":        {now: was},
		"committed":        {now: offsets{tp("orders", 0): source(t, 451), tp("pay", 0): source(t, 7), tp("orders", 1): source(t, 0)}, ahead: offsets{tp("orders", 0): source(t, 451), tp("orders", 1): source(t, 0)}},
		"set back, absent": {now: offsets{tp("orders", 0): source(t, 449)}, found: []string{"orders-0", "pay-0"}},
		"another's entry":  {now: was, foreign: []string{`{"cluster":"other"}`}, found: []string{""}},
	} {
		t.Run(name, func(t *testing.T) {
			found, ahead := CheckSinceWaveResume(p, was, Stored{Offsets: c.now, Foreign: c.foreign})
			var scopes []string
			for _, f := range found {
				if f.Check != checkid.StartOvertaken || f.Severity != offsetmap.Block {
					t.Errorf("%+v", f)
				}
				scopes = append(scopes, f.Scope)
			}
			if !slices.Equal(c.found, scopes) || !maps.Equal(c.ahead, ahead) {
				t.Errorf("found %q, ahead %v", scopes, ahead)
			}
		})
	}
}

// Later offsets do not clear the conflict, because MirrorMaker 2's commits hide where it started.
func TestAConflictAtTheStartIsRemembered(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := applied(t, p)
	history(&w, func(h *History) { h.StartEnds, h.Resumed, h.StartConflict = ends(t, p), true, true })
	w.Connector = offsetmap.Known(Connector{State: "RUNNING", Tasks: 1})
	wantRefusal(t, Next(Start, p, w), Moved, checkid.StartOvertaken)
	wantAction(t, Next(Rollback, p, w), Stop)
	for _, goal := range []Goal{Widen, Continue} {
		w.Connector, w.Settled, w.StayedStopped = offsetmap.Known(Connector{State: "STOPPED"}), true, true
		d := Next(goal, p, w)
		if d.Refusal == nil || !slices.ContainsFunc(d.Refusal.Findings, func(f offsetmap.Finding) bool { return f.Check == checkid.StartOvertaken }) {
			t.Errorf("%s: %+v", goal, d)
		}
	}
}
