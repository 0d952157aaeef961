package migration_test

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// duplicateLast writes the last records of a partition once more, as a rewound task would.
func (s *side) duplicateLast(t *testing.T, partition int32, n int) {
	t.Helper()
	s.wrote[partition] = 40
	s.produce(t, partition, n)
}

const workersGroup = "connect-cluster"

// joinWorkers adds the worker to a Connect group on the target with a new member ID, as
// happens when a worker process starts.
func (w *fixture) joinWorkers() (leave func()) {
	w.Helper()
	return w.joinConnectGroup(workersGroup)
}

func (w *fixture) joinConnectGroup(group string) (leave func()) {
	w.Helper()
	ask := func(err error, code int16) {
		w.Helper()
		if err := errors.Join(err, kerr.ErrorForCode(code)); err != nil {
			w.Fatal(err)
		}
	}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType, join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = group, "connect", 300_000, 60_000
	p := kmsg.NewJoinGroupRequestProtocol()
	p.Name = "sessioned"
	p.Metadata = (&kmsg.ConnectMemberMetadata{Version: 2, URL: w.worker.URL, ConfigOffset: 1}).AppendTo(nil)
	join.Protocols = append(join.Protocols, p)
	joined, err := join.RequestWith(w.Context(), w.target.client)
	if err == nil && errors.Is(kerr.ErrorForCode(joined.ErrorCode), kerr.MemberIDRequired) {
		join.MemberID = joined.MemberID
		joined, err = join.RequestWith(w.Context(), w.target.client)
	}
	if err != nil {
		w.Fatal(err)
	}
	ask(nil, joined.ErrorCode)
	sync := kmsg.NewPtrSyncGroupRequest()
	protocol := "connect"
	sync.Group, sync.MemberID, sync.Generation, sync.ProtocolType, sync.Protocol = group, joined.MemberID, joined.Generation, &protocol, joined.Protocol
	a := kmsg.NewSyncGroupRequestGroupAssignment()
	a.MemberID = joined.MemberID
	a.MemberAssignment = (&kmsg.ConnectMemberAssignment{Version: 2, Leader: joined.MemberID, LeaderURL: w.worker.URL}).AppendTo(nil)
	sync.GroupAssignment = append(sync.GroupAssignment, a)
	synced, err := sync.RequestWith(w.Context(), w.target.client)
	if err != nil {
		w.Fatal(err)
	}
	ask(nil, synced.ErrorCode)
	return func() {
		w.Helper()
		left := kmsg.NewPtrLeaveGroupRequest()
		left.Group, left.MemberID = group, joined.MemberID
		m := kmsg.NewLeaveGroupRequestMember()
		m.MemberID = joined.MemberID
		left.Members = append(left.Members, m)
		resp, err := left.RequestWith(w.Context(), w.target.client)
		if err != nil {
			w.Fatal(err)
		}
		ask(nil, resp.ErrorCode)
	}
}

func TestARestartIsShownByANewProcess(t *testing.T) {
	t.Parallel()
	w := started(t)
	leave := w.joinWorkers()
	o := migration.WatchOptions{Within: time.Minute}
	mark, before, err := w.steps.MarkRestart(t.Context(), w.plan, o)
	if err != nil || before.Outcome != "proven" || len(mark.Tasks) == 0 || mark.Tasks[0].Member == "" {
		t.Fatalf("%v, %+v", err, mark)
	}
	raw, err := mark.Encode()
	path := filepath.Join(t.TempDir(), "restart.json")
	if err := errors.Join(err, schematest.Check(migration.RestartMarkSchema(), raw), os.WriteFile(path, raw, 0o600)); err != nil {
		t.Fatal(err)
	}
	if mark, err = migration.ReadRestartMark(path); err != nil {
		t.Fatal(err)
	}

	// The same process keeps running.
	w.source.produce(t, 0, 5)
	p, err := w.steps.AfterRestart(t.Context(), w.plan, mark, o)
	if !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "in the same process as at the last check before the restart") || p.Restart.Copied != 5 {
		t.Errorf("%v, %+v", err, p)
	}

	// It is killed, and starts again.
	w.worker.Kill()
	harness.KeepClosed(t, w.worker.URL)
	leave()
	w.source.produce(t, 0, 5)
	if err := w.worker.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.joinWorkers()
	w.await("RUNNING")
	p, err = w.steps.AfterRestart(t.Context(), w.plan, mark, o)
	if err != nil {
		t.Fatal(err)
	}
	if r := p.Restart; r.Copied != 10 || r.Repeated > r.Allowed || r.Allowed < 10 || slices.ContainsFunc(r.Tasks, func(t migration.RestartedTask) bool { return !t.Restarted }) {
		t.Errorf("%+v", r)
	}
	acceptedAfterRestart(w, p)
	raw, err = p.Encode()
	if err := errors.Join(err, schematest.Check(migration.ProofSchema(), raw)); err != nil {
		t.Error(err)
	}
	shown := func(p *migration.Proof) migration.Criterion {
		t.Helper()
		list, err := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: p, Between: time.Millisecond})
		if list == nil { // other points may be open
			t.Fatal(err)
		}
		return list.Points[slices.IndexFunc(list.Points, func(p migration.Criterion) bool { return p.ID == migration.AcceptRestart })]
	}
	if got := shown(p); got.State != migration.Verified || len(got.Evidence) < 2 {
		t.Errorf("the point of the acceptance list: %+v", got)
	}
	p.Restart.Open = []string{"task 0 runs in the same process"}
	if got := shown(p); got.State != migration.NotProven || !slices.Contains(got.Open, p.Restart.Open[0]) {
		t.Errorf("the point of what is not shown: %+v", got)
	}
}

// rebalance makes the target describe the workers' group as rebalancing for n requests, after
// it has answered skip requests as usual.
func (w *fixture) rebalance(skip, n int) {
	w.target.ControlKey(int16(kmsg.DescribeGroups), func(r kmsg.Request) (kmsg.Response, error, bool) {
		req, ok := r.(*kmsg.DescribeGroupsRequest)
		if !ok || !slices.Equal(req.Groups, []string{workersGroup}) {
			return nil, nil, false
		}
		if skip > 0 {
			skip--
			return nil, nil, false
		}
		if n--; n > 0 {
			w.target.KeepControl()
		} else {
			w.target.DropControl()
		}
		group := kmsg.NewDescribeGroupsResponseGroup()
		group.Group, group.State, group.ProtocolType = workersGroup, "PreparingRebalance", "connect"
		group.Members = []kmsg.DescribeGroupsResponseGroupMember{{MemberID: "without an address"}}
		return &kmsg.DescribeGroupsResponse{Version: req.Version, Groups: []kmsg.DescribeGroupsResponseGroup{group}}, nil, true
	})
}

func TestAfterRestartWaitsForTheWorkersRebalance(t *testing.T) {
	t.Parallel()
	w := started(t)
	leave := w.joinWorkers()
	o := migration.WatchOptions{Within: time.Minute}
	w.rebalance(0, 5)
	mark, _, err := w.steps.MarkRestart(t.Context(), w.plan, o)
	if err != nil || mark.Tasks[0].Member == "" {
		t.Fatalf("want a mark with the worker's member id, got %+v, %v", mark, err)
	}

	leave()
	w.joinWorkers()
	w.source.produce(t, 0, 5)
	w.rebalance(0, 5)
	if _, err := w.steps.AfterRestart(t.Context(), w.plan, mark, o); err != nil {
		t.Errorf("want the restart proven after the rebalance, got %v", err)
	}

	leave = w.joinConnectGroup("another-team")
	denial := w.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeGroups}, Group: "another-team", Err: kerr.GroupAuthorizationFailed, Count: -1})
	w.rebalance(0, 5)
	if _, err := w.steps.AfterRestart(t.Context(), w.plan, mark, o); err != nil {
		t.Errorf("beside a denied group: want the restart proven after the rebalance, got %v", err)
	}
	denial.Remove()
	leave()

	w.rebalance(0, math.MaxInt)
	_, err = w.steps.AfterRestart(t.Context(), w.plan, mark, o)
	if !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "did not stop rebalancing") {
		t.Errorf("want no proof while the rebalance lasts, got %v", err)
	}
}

func TestAfterRestartComparesAgainIfAWorkerRestartsAfterTheComparison(t *testing.T) {
	t.Parallel()
	w := started(t)
	leave := w.joinWorkers()
	o := migration.WatchOptions{Within: time.Minute}
	mark, _, err := w.steps.MarkRestart(t.Context(), w.plan, o)
	if err != nil {
		t.Fatal(err)
	}
	w.source.produce(t, 0, 5)
	restart := sync.OnceFunc(func() {
		leave()
		w.joinWorkers()
		w.target.wrote[0] = 0 // the new task copies from the beginning
		w.target.produce(t, 0, 30)
	})
	w.options = append(w.options, migration.WithClock(w.now, func(ctx context.Context, d time.Duration) error {
		restart()
		return w.sleep(ctx, d)
	}))
	w.rebalance(1, 5)
	if p, err := w.migration(w.source.admin).AfterRestart(t.Context(), w.plan, mark, o); !errors.Is(err, migration.ErrProofFailed) {
		t.Errorf("want the proof to fail for records before the cutover offset, got %v, %+v", err, p)
	}
}

// unassignedTask reports the first task as UNASSIGNED in the next few statuses.
type unassignedTask struct {
	fastConnect
	left *atomic.Int32
}

func (c unassignedTask) Status(ctx context.Context, name string) (connectrest.Status, error) {
	status, err := c.fastConnect.Status(ctx, name)
	if err == nil && c.left.Add(-1) >= 0 {
		status.Tasks[0].State = connectrest.StateUnassigned
	}
	return status, err
}

func TestMarkRestartWaitsForAnUnassignedTask(t *testing.T) {
	t.Parallel()
	w := started(t)
	var left atomic.Int32
	left.Store(20)
	w.otherConnect = unassignedTask{fastConnect{w.connect}, &left}
	if _, _, err := w.migration(w.source.admin).MarkRestart(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute}); err != nil {
		t.Errorf("want a mark once the task runs, got %v", err)
	}
}

// acceptedAfterRestart checks that the acceptance list verifies the restart only with the
// restart proof.
func acceptedAfterRestart(w *fixture, p *migration.Proof) {
	w.Helper()
	state := func(p *migration.Proof) migration.Criterion {
		w.Helper()
		list, err := w.steps.AcceptanceList(w.Context(), w.plan, migration.AcceptanceRequest{AfterRestart: p})
		if list == nil {
			w.Fatal(err)
		}
		return point(w.T, list, migration.AcceptRestart)
	}
	if got := state(p); got.State != migration.Verified || len(got.Evidence) != 2 {
		w.Errorf("%s: seen %q, open %q", got.State, got.Evidence, got.Open)
	}
	for name, change := range map[string]func(*migration.Proof, *migration.RestartProof){
		"the same process": func(_ *migration.Proof, r *migration.RestartProof) {
			r.Open = []string{"task 0 runs in the same process"}
		},
		"a task stayed":      func(_ *migration.Proof, r *migration.RestartProof) { r.Tasks[0].Restarted = false },
		"no task":            func(_ *migration.Proof, r *migration.RestartProof) { r.Tasks = nil },
		"records are lost":   func(p *migration.Proof, _ *migration.RestartProof) { p.Outcome = "failed" },
		"of some partitions": func(p *migration.Proof, _ *migration.RestartProof) { p.Partitions = p.Partitions[:1] },
	} {
		other, r := *p, *p.Restart
		r.Tasks = slices.Clone(r.Tasks)
		other.Restart = &r
		change(&other, &r)
		if got := state(&other); got.State != migration.NotProven || len(got.Open) == 0 {
			w.Errorf("%s: %s, open %q", name, got.State, got.Open)
		}
	}
	other := *p
	other.Restart = nil
	if list, err := w.steps.AcceptanceList(w.Context(), w.plan, migration.AcceptanceRequest{AfterRestart: &other}); list != nil || err == nil {
		w.Errorf("a proof that is of no restart: %v", err)
	}
}

func TestWhatDoesNotShowARestart(t *testing.T) {
	t.Parallel()
	w := started(t, withMaxDuplicates(offsetmap.Attest(int64(3), "test", "the worker goes back")))
	o := migration.WatchOptions{Within: time.Minute}
	mark, _, err := w.steps.MarkRestart(t.Context(), w.plan, o)
	if err != nil {
		t.Fatal(err)
	}
	moved := func(change func(*migration.RestartMark)) *migration.RestartMark {
		m := *mark
		m.Tasks, m.Partitions = slices.Clone(mark.Tasks), slices.Clone(mark.Partitions)
		for i := range m.Tasks {
			m.Tasks[i].Worker = "another:8083"
		}
		change(&m)
		return &m
	}
	none := moved(func(*migration.RestartMark) {})
	if _, err := w.steps.AfterRestart(t.Context(), w.plan, none, o); !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "no record was copied since the last check before the restart") {
		t.Errorf("no record: %v", err)
	}
	w.source.produce(t, 0, 5)
	if _, err := w.steps.AfterRestart(t.Context(), w.plan, none, o); err != nil {
		t.Errorf("on another worker, and records came: %v", err)
	}
	far, err := offsetmap.Source(1000)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		say  string
		mark *migration.RestartMark
		kind error
	}{
		{"the worker group cannot be read", mark, migration.ErrNotProven},
		{"but stored 1000 at the last check before the restart", moved(func(m *migration.RestartMark) { m.Partitions[0].Stored = far }), migration.ErrNotProven},
		{"duplicates since the last check before the restart (up to", moved(func(m *migration.RestartMark) {
			m.Partitions[0].Stored = far
		}), migration.ErrNotProven},
		{"the state recorded before the restart is for plan sha256:0", moved(func(m *migration.RestartMark) { m.Plan = "sha256:0" }), migration.ErrDrift},
		{"does not have the plan's partitions", moved(func(m *migration.RestartMark) { m.Partitions = m.Partitions[:1] }), migration.ErrDrift},
	} {
		if strings.HasPrefix(tt.say, "duplicates since") {
			w.target.duplicateLast(t, 0, 3) // the worker rewound
		}
		p, err := w.steps.AfterRestart(t.Context(), w.plan, tt.mark, o)
		if !errors.Is(err, tt.kind) || !strings.Contains(err.Error(), tt.say) || errors.Is(tt.kind, migration.ErrNotProven) && p.Restart == nil {
			t.Errorf("%v, want %q", err, tt.say)
		}
	}
	if err := w.connect.Stop(t.Context(), "mm2"); err != nil {
		t.Fatal(err)
	}
	w.await("STOPPED")
	if m, p, err := w.steps.MarkRestart(t.Context(), w.plan, o); m != nil || p == nil || !errors.Is(err, migration.ErrDisrupted) {
		t.Errorf("a connector that is STOPPED is marked: %v", err)
	}
	if _, err := w.steps.AfterRestart(t.Context(), w.plan, none, o); !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "is STOPPED") {
		t.Errorf("stopped: %v", err)
	}
	o.Shard = migration.Shard{Index: 0, Of: 2}
	if _, _, err := w.steps.MarkRestart(t.Context(), w.plan, o); err == nil {
		t.Error("a shard is marked")
	}
	if _, err := w.steps.AfterRestart(t.Context(), w.plan, none, o); err == nil {
		t.Error("a shard is watched")
	}
}
