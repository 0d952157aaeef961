package settest

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// OpenAlone opens one migration file, as another process would.
func (e *Env) OpenAlone(path string) *workspace.Workspace {
	e.t.Helper()
	w, err := workspace.Open(path, workspace.Options{})
	e.must(err)
	e.t.Cleanup(w.Close)
	return w
}

// StartAlone replaces the job of one migration, and makes no proof.
func (e *Env) StartAlone(path string) *workspace.Workspace {
	e.t.Helper()
	w := e.OpenAlone(path)
	draft, err := w.DryRun(e.t.Context())
	e.must(err)
	_, err = w.Cutover(e.t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: draft.Digest, By: "ana"}, Until: migration.StageStarted})
	e.must(err)
	return w
}

// WriteForeign writes a record that is no copy to partition 0 of a target topic.
func (e *Env) WriteForeign(topic string) {
	e.t.Helper()
	record := &kgo.Record{Topic: topic, Value: []byte("foreign")}
	e.must(e.client(e.Target, kgo.RecordPartitioner(kgo.ManualPartitioner())).ProduceSync(e.t.Context(), record).FirstErr())
}
