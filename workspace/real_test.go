//go:build e2e

package workspace_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// The brokers and the worker are real, and have Kafka's default limits. The job is in memory.
func TestCutoverFitsARealWorker(t *testing.T) {
	t.Parallel()
	ctx, stage := t.Context(), lab.Start(t, lab.Options{})
	f := &fixture{
		Env: &workspacetest.Env{Source: []string{stage.Source.Bootstrap}, Target: []string{stage.Target.Bootstrap}, Connect: stage.Worker.RESTURL, Job: flinktest.JobName},
		t:   t, path: filepath.Join(t.TempDir(), "migration.yaml"),
	}
	source, target := f.client(f.Source), f.client(f.Target)
	for _, client := range []*kgo.Client{source, target} {
		_, err := kadm.NewClient(client).CreateTopic(ctx, 2, 1, nil, workspacetest.Topic)
		f.must(err)
	}
	write := func(client *kgo.Client, r *kgo.Record) { f.must(client.ProduceSync(ctx, r).FirstErr()) }
	write(source, &kgo.Record{Partition: 1, Value: []byte("small")})
	f.produceLarge(3_000_000)
	job, err := flinktest.NewCluster(ctx, flinktest.Config{
		Source: f.Source, Target: f.Target, Topics: []string{workspacetest.Topic}, SavepointDir: "file://" + t.TempDir(), SinkOptions: gzipProducer(),
	})
	f.must(err)
	t.Cleanup(job.Close)
	f.must(job.CatchUp(ctx))
	f.Flink = job.URL
	setup := f.setup()
	setup.Tasks = 2
	f.initialize(setup)

	done, err := f.open().Cutover(ctx, duringPause(func() {
		f.produceLarge(5_000_000)
		write(source, &kgo.Record{Partition: 1, Value: []byte("in the pause")})
	}))
	f.must(err)
	if done.Pause == nil || done.Proof.Copied != 2 {
		t.Errorf("the pause is %+v with %d copies, want a pause and both records", done.Pause, done.Proof.Copied)
	}
	for _, found := range done.Plan.Body.Findings {
		if strings.HasPrefix(found.Check, "worker/") && found.Severity != offsetmap.Info {
			t.Errorf("the plan has the finding %s, want no warning about the worker", found)
		}
	}

	foreign := skippingClock(time.Second, func() { write(target, &kgo.Record{Value: []byte("foreign")}) })
	_, err = f.open(foreign).Rollback(ctx, workspace.RollbackOptions{})
	if migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "another producer writes to orders-0 on the target: producer id ") {
		t.Errorf("got %v, want a block that names the other producer", err)
	}
}
