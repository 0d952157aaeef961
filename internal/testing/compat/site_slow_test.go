//go:build slow

package compat_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// storedSite has a directory of migrations with a shared.yaml, which init --all wrote. The release cut over each
// job at offset 10, and then updated its connector to two tasks and a second topic:
//
//   - orders got refunds. Its rollback window is 100 years.
//   - clicks got views. Its rollback window has passed.
//   - payments was getting invoices when the program was killed. Its rollback window is 100 years.
//
// The state directories lack only their reports, preflight findings and evidence, which are large.
// The directory kafka has the ids of the clusters and their topics, as kfake stores them.
const storedSite = "testdata/6364410e"

// addedTopics has the topic that each migration's update adds. A migration has the name of its first topic.
var addedTopics = map[string]string{"orders": "refunds", "clicks": "views", "payments": "invoices"}

const (
	// The stored digests cover the connectors' configs, and therefore the brokers' ports.
	sourcePort = 17361
	targetPort = 17362

	// Every topic has two partitions with storedRecords records each.
	storedRecords = 15

	patience = 2 * time.Minute
)

// A site is a copy of the stored directory, with its servers as the release left them.
type site struct {
	t              *testing.T
	program, dir   string
	source, target *kfake.Cluster
	worker         *connecttest.Worker
	connect        *connectrest.Client
}

// startSite copies a stored directory, and starts its servers, which have no records and no connectors.
func startSite(t *testing.T, program, stored string) *site {
	t.Helper()
	s := &site{t: t, program: program, dir: t.TempDir()}
	s.check(os.CopyFS(s.dir, os.DirFS(stored)))
	s.source = s.startKafka("source", sourcePort)
	s.target = s.startKafka("target", targetPort)
	s.worker = must(connecttest.NewWorker(t.Context(), s.target.ListenAddrs(), connecttest.WithOffsetFlushInterval(100*time.Millisecond)))
	t.Cleanup(s.worker.Close)
	s.connect = must(connectrest.New(s.worker.URL))
	flink := flinkWithAnotherJob(t)
	for _, path := range must(filepath.Glob(filepath.Join(s.dir, "migrations", "*", "migration.yaml"))) {
		s.relocate(path, s.worker.URL, flink)
	}
	return s
}

// restoreSite restores storedSite. updateArrived says whether the worker got the request of the interrupted update.
func restoreSite(t *testing.T, program string, updateArrived bool) *site {
	t.Helper()
	s := startSite(t, program, storedSite)
	for name, added := range addedTopics {
		s.produce(s.source, name, 0, storedRecords)
		s.produce(s.source, added, 0, storedRecords)
		if update := s.lastUpdate(name); name == "payments" && !updateArrived {
			s.startConnector(name, update.PreviousConfig)
		} else {
			s.startConnector(name, update.Config)
		}
	}
	if s.target.TopicInfo(statetopic.Default) != nil {
		t.Fatal("the target has a state topic, want none")
	}
	return s
}

func (s *site) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// startKafka waits for the port, which another run of these tests may have.
func (s *site) startKafka(name string, port int) (c *kfake.Cluster) {
	s.t.Helper()
	var err error
	harness.Await(s.t, fmt.Sprintf("port %d to be free", port), func() bool {
		c, err = fakekafka.NewCluster(kfake.NumBrokers(1), kfake.Ports(port), kfake.DataDir(filepath.Join(s.dir, "kafka", name)))
		return !errors.Is(err, syscall.EADDRINUSE)
	})
	s.check(err)
	s.t.Cleanup(c.Close)
	fakekafka.WithoutAuthorizer(c)
	return c
}

// flinkWithAnotherJob returns the URL of a session cluster that has forgotten the replaced jobs.
func flinkWithAnotherJob(t *testing.T) string {
	t.Helper()
	source, _ := cluster(t, "another-source", 1, time.Now())
	target, _ := cluster(t, "another-target", 1, time.Now())
	flink := must(flinktest.NewCluster(t.Context(), flinktest.Config{Name: "another", Source: []string{source}, Target: []string{target}, Topics: []string{"orders"}}))
	t.Cleanup(flink.Close)
	return flink.URL
}

// relocate gives a migration file the URLs of the test's servers, which no digest covers.
func (s *site) relocate(path, connect, flink string) {
	text := regexp.MustCompile(`urls: .*`).ReplaceAll(read(s.t, path), fmt.Appendf(nil, "urls: [%q]", connect))
	text = regexp.MustCompile(`rest: .*`).ReplaceAll(text, fmt.Appendf(nil, "rest: %q", flink))
	s.check(os.WriteFile(path, text, 0o600))
}

func (s *site) state(name, file string) string {
	return filepath.Join(s.dir, "migrations", name, "state", file)
}

// lastUpdate returns the last entry of a migration's journal that has the config of an update.
func (s *site) lastUpdate(name string) (last journal.Entry) {
	for _, e := range must(journal.Parse(read(s.t, s.state(name, "journal.jsonl")))) {
		if e.Act == journal.OpUpdate && e.Config != nil {
			last = e
		}
	}
	return last
}

// storedRecord returns the source record at an offset. It equals the record that the release has compared.
func storedRecord(topic string, partition int32, offset int) *kgo.Record {
	stamp := time.Date(2025, 1, 1, 0, 0, offset, 0, time.UTC)
	return &kgo.Record{Topic: topic, Partition: partition, Value: fmt.Appendf(nil, "%s %d-%d", topic, partition, offset), Timestamp: stamp}
}

// produce writes the records from..to-1 to both partitions.
func (s *site) produce(c *kfake.Cluster, topic string, from, to int) {
	client := must(kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner())))
	defer client.Close()
	var records []*kgo.Record
	for n := from; n < to; n++ {
		for p := range int32(2) {
			records = append(records, storedRecord(topic, p, n))
		}
	}
	s.check(client.ProduceSync(s.t.Context(), records...).FirstErr())
}

// startConnector creates a connector, and lets it copy its topics from their start. The target and
// Connect's offsets are then as the job and the connector left them.
func (s *site) startConnector(name string, config connectrest.Config) {
	must(s.connect.Create(s.t.Context(), connectrest.CreateRequest{Name: name, Config: config}))
	s.awaitOffsets(name, len(strings.Split(config["topics"], ",")), storedRecords)
}

// awaitOffsets waits until a connector has committed that number of records in each partition of its topics.
func (s *site) awaitOffsets(name string, topics, records int) {
	s.t.Helper()
	harness.Await(s.t, "the offsets of connector "+name, func() bool {
		offsets, _ := s.connect.Offsets(s.t.Context(), name) // a new connector may not be known yet
		complete := 0
		for _, o := range offsets {
			if string(o.Offset) == fmt.Sprintf(`{"offset":%d}`, records-1) {
				complete++
			}
		}
		return complete == 2*topics
	})
}

func (s *site) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.program, args...)
	cmd.Dir = s.dir
	return cmd
}

// run returns the standard output of the program, and requires the exit status 0.
func (s *site) run(args ...string) []byte {
	s.t.Helper()
	return s.exits(0, args...)
}

func (s *site) exits(status int, args ...string) []byte {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	var stderr bytes.Buffer
	cmd := s.command(ctx, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != status {
		s.t.Fatalf("flinkmm2 %s: %v, want status %d\n%s%s", strings.Join(args, " "), err, status, out, &stderr)
	}
	s.t.Logf("flinkmm2 %s\n%s%s", strings.Join(args, " "), out, &stderr)
	return out
}

// result runs a command on one migration, and decodes its JSON output.
func result[T any](s *site, name string, args ...string) (v T) {
	s.t.Helper()
	s.check(json.Unmarshal(s.run(append([]string{"-f", "migrations/" + name, "-o", "json"}, args...)...), &v))
	return v
}
