package migration_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/migration"
)

// cutOffFromSource replaces the worker with one that cannot reach the source while the result is true.
func (j *runningJob) cutOffFromSource() *atomic.Bool {
	j.Helper()
	var isCutOff atomic.Bool
	isCutOff.Store(true)
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if isCutOff.Load() && slices.Contains(j.source.ListenAddrs(), address) {
			return nil, errors.New("a firewall refuses the connection")
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	var err error
	j.worker, err = connecttest.NewWorker(j.Context(), j.target.ListenAddrs(), connecttest.WithKafkaOptions(kgo.Dialer(dial), kgo.RequestRetries(0)))
	j.must(err)
	j.Cleanup(j.worker.Close)
	j.connect, err = connectrest.New(j.worker.URL)
	j.must(err)
	return &isCutOff
}

func (j *runningJob) wantConnectors(names ...string) {
	j.Helper()
	listed, err := j.connect.ListConnectors(j.Context())
	j.must(err)
	if got := collect.SortedKeys(listed); !slices.Equal(got, names) {
		j.Errorf("the worker has the connectors %q, want %q", got, names)
	}
}

func TestCutover_TriesTheConnectorBeforeTheStop(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	isCutOff := j.cutOffFromSource()
	draft := j.draft()
	_, err := j.process(migration.WithStartTimeout(time.Second)).cutover(draft)
	j.wantError(err, nil, "the job keeps running", "connector/trial", "source.cluster.bootstrap.servers")
	j.wantUntouched(0)
	j.wantConnectors()

	isCutOff.Store(false)
	j.process().reach(migration.StageProven, draft)
	j.wantConnectors("mm2")
	j.wantExactCopy(1)
	topics, err := kafkaread.Topics(t.Context(), j.target.admin)
	j.must(err)
	if names := collect.SortedKeys(topics.Topics); !slices.Equal(names, []string{"orders"}) {
		t.Errorf("the target has the topics %q, want only orders", names)
	}
}

func TestCutover_DeletesTheTrialOfAKilledRun(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	draft := j.draft()
	_, _ = j.process().killedAt("before Connect DELETE /connectors/mm2-flinkmm2-trial #1").cutover(draft)
	j.wantConnectors("mm2-flinkmm2-trial", "mm2-flinkmm2-trial-target")
	j.process().reach(migration.StageProven, draft)
	j.wantConnectors("mm2")
	j.wantExactCopy(1)
}

func TestCutover_RestartsAConnectorThatHasNoTasks(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	isCutOff := j.cutOffFromSource()
	j.request.Acceptances = append(j.request.Acceptances, accept("connector/trial", "copy"))
	draft := j.draft()
	done, err := j.process().cutover(draft)
	j.wantError(err, migration.ErrNoProgress, "no tasks", "login to the source")
	status, err := j.process().Status(t.Context(), done.Plan)
	j.must(err)
	j.wantError(status.Err(), migration.ErrNoProgress, "no tasks")

	isCutOff.Store(false)
	if pause := j.process().reach(migration.StageProven, draft).Pause; pause == nil || pause.AtLeast {
		t.Errorf("got the pause %+v, want it measured up to the first copy after the restart", pause)
	}
	j.wantExactCopy(1)
}

func TestCutover_DoesNotRestartAConnectorBesideTheOldJob(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	isCutOff := j.cutOffFromSource()
	j.request.Acceptances = append(j.request.Acceptances, accept("connector/trial", "copy"))
	draft := j.draft()
	done, err := j.process().cutover(draft)
	j.wantError(err, migration.ErrNoProgress, "no tasks")

	j.must(j.flink.Restore(t.Context(), done.Savepoint))
	isCutOff.Store(false)
	_, err = j.process().cutover(draft)
	j.wantError(err, nil, "flink/namesake-running")
	status, err := j.connect.Status(t.Context(), "mm2")
	j.must(err)
	if len(status.Tasks) > 0 {
		t.Errorf("the connector has the tasks %v, although the job runs", status.Tasks)
	}
}
