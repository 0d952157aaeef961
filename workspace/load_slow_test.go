//go:build slow

package workspace_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func TestCutoverIsNotDoneWhileTheLagGrows(t *testing.T) {
	f := startJob(t)
	setup := f.setup()
	setup.Tasks = 1
	f.initialize(setup)
	f.cutover(f.open(), workspace.CutoverOptions{})
	slowDown := sync.OnceValue(func() *connecttest.Injected {
		silence := f.Worker.Inject(connecttest.SilencePartition{Topic: workspacetest.Topic, Partition: 1})
		for silence.Hits() == 0 && f.Produce(t.Context(), 1) == nil {
			continue
		}
		return silence
	})
	afterProof := func(p migration.WatchProgress) {
		if p.Decided == p.Partitions {
			slowDown()
		}
	}
	// A short start timeout would also shorten the measurement, and a small lag counts as caught up.
	done, err := f.open().Cutover(t.Context(), workspace.CutoverOptions{Progress: afterProof})
	f.wantError(err, migration.ErrNoProgress, "slower than the source")
	if done.Stage != migration.StageStarted || done.Proof.Err() != nil || !done.Pace.FallsBehind {
		t.Errorf("got the stage %q and %+v, want a passed proof, and a started connector that falls behind", done.Stage, *done.Pace)
	}
	if got := advice.Of(err); !strings.Contains(got.Fix, `"tasks.max": "2"`) || !strings.Contains(got.Next, "DryRunUpdate") {
		t.Errorf("got the advice %+v, want more tasks and an update", got)
	}
	f.StopLoad()
	slowDown().Remove()
	done, err = f.open().Cutover(t.Context(), workspace.CutoverOptions{})
	if err != nil || !done.Pace.CaughtUp {
		t.Errorf("got %v and %q, want a connector that has caught up", err, done.Pace)
	}
}

func TestUpdateKeepsAConfigWhoseTaskDrainsOnePartitionAtATime(t *testing.T) {
	f := startJob(t, workspacetest.WithWorker(connecttest.WithGracefulTimeout(100*time.Millisecond)))
	setup := f.setup()
	setup.Tasks = 1
	f.initialize(setup)
	f.cutover(f.open(), workspace.CutoverOptions{})
	f.Worker.Inject(connecttest.SilencePartition{Topic: workspacetest.Topic, Partition: 1})
	f.must(f.Produce(t.Context(), 5))
	f.StopLoad()
	f.TargetCluster.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		f.TargetCluster.SleepControl(func() { time.Sleep(100 * time.Millisecond) })
		return nil, nil, false
	})
	var backlog []*kgo.Record
	for range 400 { // each has a batch of its own
		backlog = append(backlog, kgo.SliceRecord(make([]byte, 9000)))
	}
	f.must(f.client(f.Source).ProduceSync(t.Context(), backlog...).FirstErr())

	f.editConfig(func(config map[string]string) { config[codecKey] = "lz4" })
	w := f.open(migration.WithStartTimeout(10 * time.Second))
	u, err := w.DryRunUpdate(t.Context())
	f.must(err)
	if u, err = w.Update(t.Context(), migration.Approval{Digest: u.Digest, By: "li"}); err != nil || !u.Copied {
		t.Errorf("got %+v and %v, want an update that copies", u, err)
	}
}
