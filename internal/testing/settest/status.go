package settest

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// ReplaceUntil approves and runs the cutover of one migration file, up to a stage. The empty stage is the end.
func (e *Env) ReplaceUntil(path string, until migration.Stage) {
	e.t.Helper()
	w, err := workspace.Open(path, workspace.Options{})
	e.must(err)
	defer w.Close()
	approve := func(_ context.Context, d *migration.Draft) (migration.Approval, error) {
		return migration.Approval{Digest: d.Digest, By: "li"}, nil
	}
	_, err = w.Cutover(e.t.Context(), workspace.CutoverOptions{ConfirmDraft: approve, Until: until})
	e.must(err)
}

// GrowTopic adds a partition to a topic.
func (e *Env) GrowTopic(c *kfake.Cluster, topic string) {
	_, err := kadm.NewClient(e.client(c)).CreatePartitions(e.t.Context(), 1, topic)
	e.must(err)
}

// WriteCommitted writes a record to the source in a transaction, whose marker then ends the partition.
func (e *Env) WriteCommitted(r *kgo.Record) {
	client := e.client(e.Source, kgo.TransactionalID("settest"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	e.must(client.BeginTransaction())
	e.must(client.ProduceSync(e.t.Context(), r).FirstErr())
	e.must(client.EndTransaction(e.t.Context(), kgo.TryCommit))
}
