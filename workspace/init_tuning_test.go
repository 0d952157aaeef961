package workspace_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func gzipProducer() []kgo.Opt {
	return []kgo.Opt{kgo.ProducerBatchMaxBytes(16 << 20), kgo.ProducerBatchCompression(kgo.GzipCompression())}
}

func withGzipSink() workspacetest.Option {
	return workspacetest.WithFlink(func(c *flinktest.Config) { c.SinkOptions = gzipProducer() })
}

// produceLarge writes a record that gzip makes small, and returns its offset.
func (f *fixture) produceLarge(size int) int64 {
	f.t.Helper()
	client, err := kgo.NewClient(append(gzipProducer(), kgo.SeedBrokers(f.Source...), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	f.must(err)
	defer client.Close()
	r, err := client.ProduceSync(f.t.Context(), &kgo.Record{Topic: workspacetest.Topic, Value: bytes.Repeat([]byte("line "), size/5)}).First()
	f.must(err)
	return r.Offset
}

// initializeLarge writes the files for a job that has just copied a record of 3 MB. The load is
// stopped, so that the record stays in the sample.
func (f *fixture) initializeLarge() {
	f.t.Helper()
	f.StopLoad()
	f.produceLarge(3_000_000)
	f.must(f.JobManager.CatchUp(f.t.Context()))
	f.initialize(f.setup())
}

func TestInitFitsTheProducerToLargeCompressedRecords(t *testing.T) {
	f := startJob(t, withGzipSink())
	f.initializeLarge()
	w := f.open()
	f.StartLoad()
	f.cutover(w, workspace.CutoverOptions{})
	f.produceLarge(5_000_000)
	_, err := w.Watch(t.Context(), workspace.WatchOptions{})
	f.must(err)
}

func TestDryRunBlocksASampledRecordThatCannotFit(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{
		"producer.override.max.request.size": "producer.override.max.request.size is 1048576: set it to 6000000 or more",
		"producer.override.compression.type": "fits only compressed: set producer.override.compression.type to",
	} {
		t.Run(key, func(t *testing.T) {
			f := startJob(t, withGzipSink())
			f.initializeLarge()
			f.editConfig(func(config map[string]string) { delete(config, key) })
			if _, err := f.open().DryRun(t.Context()); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want a block that says %q", err, want)
			}
		})
	}
}

func TestInitKeepsTheJobsCompressionIfTheWorkersAllowIt(t *testing.T) {
	t.Parallel()
	for policy, want := range map[connecttest.OverridePolicy]string{connecttest.OverrideAll: "gzip", connecttest.OverrideNone: ""} {
		t.Run(want, func(t *testing.T) {
			f := startJob(t, withGzipSink(), workspacetest.WithWorker(connecttest.WithOverridePolicy(policy)))
			f.StopLoad()
			f.produceLarge(1000)
			f.must(f.JobManager.CatchUp(t.Context()))
			found, err := workspace.Init(t.Context(), f.path, f.setup(), workspace.Options{})
			f.must(err)
			if got := found.Connector.Config["producer.override.compression.type"]; got != want {
				t.Errorf("the compression is %q, want %q", got, want)
			}
		})
	}
}

func TestInitNamesARecordAboveTheDefaultRequestSize(t *testing.T) {
	f := startJob(t, withGzipSink())
	f.StopLoad()
	f.produceLarge(3_000_000)
	f.must(f.JobManager.CatchUp(t.Context()))
	found, err := workspace.Init(t.Context(), f.path, f.setup(), workspace.Options{})
	f.must(err)
	if notes := strings.Join(found.Assessment.Notes, "\n"); !strings.Contains(notes, "The largest record in the sample of topic orders has 3000000 bytes") {
		t.Errorf("the notes are %q, want one that names the record's size", notes)
	}
}

func (f *fixture) editConfig(change func(map[string]string)) {
	f.t.Helper()
	path, config := filepath.Join(filepath.Dir(f.path), "connector.json"), map[string]string{}
	text, err := os.ReadFile(path)
	f.must(err)
	f.must(json.Unmarshal(text, &config))
	change(config)
	text, err = json.Marshal(config)
	f.must(err)
	f.must(os.WriteFile(path, text, 0o600))
}

func TestInitGivesANewCopyTheSourcesCompressionAndRoomForItsRecords(t *testing.T) {
	f := startJob(t, withGzipSink())
	f.StopLoad()
	f.produceLarge(3_000_000)
	found, err := workspace.Init(t.Context(), f.path, workspace.Setup{
		Start: "earliest", Connector: "audit", Topics: []string{workspacetest.Topic},
		Connect: []string{f.Connect}, Source: workspace.Cluster{Bootstrap: f.Source}, Target: workspace.Cluster{Bootstrap: f.Target},
	}, workspace.Options{})
	f.must(err)
	for name, want := range map[string]string{"compression.type": "gzip", "max.request.size": "12000000", "buffer.memory": "12000000"} {
		if got := found.Connector.Config["producer.override."+name]; got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestDryRunBlocksABatchThatTheTargetRefuses(t *testing.T) {
	f := startJob(t)
	f.initialize(f.setup())
	f.editConfig(func(config map[string]string) { config["producer.override.batch.size"] = "2000000" })
	if _, err := f.open().DryRun(t.Context()); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "batch.size is 2000000") {
		t.Errorf("got %v, want a block that names the batch size", err)
	}
}

func TestDryRunRefusesAConfigThatTheWorkersReject(t *testing.T) {
	f := startJob(t, workspacetest.WithWorker(connecttest.WithOverridePolicy(connecttest.OverrideNone)))
	f.initialize(f.setup())
	f.editConfig(func(config map[string]string) { config["producer.override.linger.ms"] = "50" })
	if _, err := f.open().DryRun(t.Context()); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "config/refused") {
		t.Errorf("got %v, want the workers' refusal", err)
	}
}
