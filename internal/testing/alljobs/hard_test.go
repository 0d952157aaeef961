//go:build e2e && yarn

package alljobs

import (
	"crypto/rand"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// One job copies A to B, and another copies B to C, so the first job's records are on C too.
func TestAChainOfTwoJobs(t *testing.T) {
	s := newStage(t, lab.Options{})
	const thirdID = "dGhpcmQtY2x1c3Rlci0wMQ"
	far := *s
	far.Lab = lab.Start(t, lab.Options{TargetID: thirdID})
	a, b, c := s.Source, s.Target, far.Target
	first := &job{From: "orders", To: "orders-b"}
	s.prepare(tick, first)
	createTopics(t, c, "orders-c")
	session := s.startFlink(flinklab.Flink1Tables, func(_ string, send func()) { send() })
	s.submit(session, first)
	session.Submit(t, flinklab.Copy{Name: "relay", From: "orders-b", To: "orders-c", Source: b.Bootstrap, Target: c.Bootstrap, Parallelism: 1})
	toC := []route{{from: "orders", to: "orders-c"}}
	far.count(toC)
	initAll := func(dir string, source, target *lab.Broker, worker *lab.Worker) string {
		return s.Run(0, "-f", dir, "init", "--all", "--flink", session.URL, "--connect", worker.RESTURL,
			"--source-bootstrap", source.Bootstrap, "--target-bootstrap", target.Bootstrap).Stdout
	}

	if out := initAll("only-far", a, c, far.Worker); !strings.Contains(out, "needs a decision") || !strings.Contains(out, `"relay"`) {
		t.Error("from A to C alone, init does not ask whether the second job writes the target")
	}
	s.Attest(filepath.Join("only-far", "shared.yaml"))
	if s.Run(lab.AnyStatus, "-f", "only-far", "cutover", "--dry-run").Status == 0 {
		t.Error("the dry run passes without an answer")
	}

	initAll(directory, a, b, s.Worker) // it asks here too, because the second job copies a topic with the target's name
	s.Edit(s.migrations(directory)[0], `"orders": ""`, `"orders": "orders-b"`)
	if initAll(directory, a, c, far.Worker); len(s.migrations(directory)) != 1 {
		t.Fatalf("the directory has %q, want one migration for the job's one sink", s.migrations(directory))
	}
	initAll(directory, b, c, far.Worker)
	s.Attest(filepath.Join(directory, "shared.yaml"))
	s.Run(0, "-f", directory, "cutover", "--by", "li", "--approve", s.Digest(s.Run(0, "-f", directory, "cutover", "--dry-run")))
	s.Run(0, "-f", directory, "status")
	for _, count := range []tally{s.count(routesOf(first)), far.count(toC)} {
		if count.duplicated+count.foreign > 0 {
			t.Errorf("the independent count is %+v, want every record once", count)
		}
	}
}

// A segment that compaction has emptied makes the broker's search by time miss the records after it.
func TestACompactedTopicWithAnEmptiedSegment(t *testing.T) {
	cleaner := lab.Properties{"log.cleaner.backoff.ms": "200"}
	s := newStage(t, lab.Options{Source: cleaner, Target: cleaner})
	j := &job{From: "prices", idle: true}
	s.prepare(tick, j)
	target := client(t, s.Target)
	defer target.Close()
	source := client(t, s.Source, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer source.Close()
	endOf := func(c *kgo.Client) int64 {
		ends, err := kadm.NewClient(c).ListEndOffsets(t.Context(), j.From)
		must(t, err)
		return ends[j.From][0].Offset
	}
	alter := func(c *kgo.Client, settings ...kadm.AlterConfig) {
		altered, err := kadm.NewClient(c).AlterTopicConfigs(t.Context(), settings, j.From)
		must(t, err)
		must(t, altered[0].Err)
	}
	alter(target, kadm.AlterConfig{Name: "segment.bytes", Value: new("1048576")})
	// These fill three segments. The job copies them later, so each segment's file time is after all timestamps.
	for range 11 {
		value := make([]byte, 300_000)
		_, _ = rand.Read(value) // it never fails
		must(t, source.ProduceSync(t.Context(), &kgo.Record{Topic: j.From, Key: []byte("customer-0"), Value: value}).FirstErr())
	}
	for i := range 20 { // compaction keeps the job's last records
		must(t, source.ProduceSync(t.Context(), &kgo.Record{Topic: j.From, Key: fmt.Append(nil, "product-", i), Value: fmt.Append(nil, i)}).FirstErr())
	}
	session := s.startFlink(flinklab.Flink1Tables, func(_ string, send func()) { send() })
	s.submit(session, j)
	await(t, "the job to catch up", func() bool { return endOf(source) == endOf(target) })
	for _, c := range []*kgo.Client{source, target} {
		alter(c, kadm.AlterConfig{Name: "cleanup.policy", Value: new("compact")})
	}

	await(t, "a search by time that misses records", func() bool {
		req := kmsg.NewPtrListOffsetsRequest()
		part := kmsg.NewListOffsetsRequestTopicPartition()
		part.Timestamp = 1
		req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: j.From, Partitions: []kmsg.ListOffsetsRequestTopicPartition{part}}}
		resp, err := req.RequestWith(t.Context(), target)
		must(t, err)
		return resp.Topics[0].Partitions[0].Offset < 0
	})
	s.initAll(directory, session.URL)
	s.Attest(filepath.Join(directory, "shared.yaml"))
	if file := s.Read(s.migrations(directory)[0]); strings.Contains(file, "check: boundary/") {
		t.Errorf("init asks to waive the search for the job's last records:\n%s", file)
	}
	s.waive(directory)
	var digest string
	for range 3 {
		digest = s.Digest(s.Run(0, "-f", directory, "cutover", "--dry-run"))
	}
	s.load.keepWriting(3*time.Second, j.From)
	s.Run(0, "-f", directory, "cutover", "--by", "li", "--approve", digest)
	// The load is so light that the cutover may see no new record, which a proof needs.
	copied := endOf(target)
	await(t, "the copy of a new record", func() bool { return endOf(target) > copied })
	done := s.Run(0, "-f", s.migrations(directory)[0], "cutover", "--by", "li")
	if !strings.Contains(done.Stdout, "done and proven") {
		t.Error("the cutover is not proven")
	}
}
