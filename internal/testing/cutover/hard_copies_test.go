//go:build e2e && hardcopies

package cutover

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// TestHardCopies has the comparisons that need servers of their own, and so are too slow even for the
// nightly check. "make hard-copies" runs it.
func TestHardCopies(t *testing.T) {
	program := harness.Program(t)
	t.Run("no topic ids", func(t *testing.T) {
		old := lab.Start(t, lab.Options{SourceVersion: "2.4.1", TargetVersion: "2.4.1", BrokersOnly: true})
		recreatedWithoutTopicIDs(brokersOnly(t, program, old.Source.Bootstrap, old.Target.Bootstrap))
	})
	t.Run("tiered", func(t *testing.T) {
		options := labOptions("3.7.2")
		options.Tiered = true
		stage := jvms(t, lab.Start(t, options))
		stage.Patience = 3 * time.Minute // these brokers first apply their retention after 30 s
		for name, test := range map[string]func(*pair){"compare": remoteRecords, "idle partition": idleRemotePartition} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(&pair{newTestEnv(t, stage), t, program})
			})
		}
	})
	t.Run("killed leader", func(t *testing.T) {
		l := lab.Start(t, lab.Options{BrokersOnly: true, ExtraNodes: 1})
		t.Run("compacted", func(t *testing.T) {
			killedLeader(brokersOnly(t, program, l.Source.Bootstrap, l.Target.Bootstrap), l.Source.Nodes[0], true)
		})
		t.Run("repartitioned", func(t *testing.T) {
			killedLeader(brokersOnly(t, program, l.Source.Bootstrap, l.Target.Bootstrap), l.Target.Nodes[0], false)
		})
	})
}

func brokersOnly(t *testing.T, program, source, target string) *pair {
	t.Helper()
	env := &testEnv{Source: source, Target: target, Patience: time.Minute, dir: t.TempDir(), prefix: notInNames.ReplaceAllString(strings.ToLower(t.Name()), "-")}
	env.source, env.target = client(t, source), client(t, target)
	env.admin.source, env.admin.target = kadm.NewClient(env.source), kadm.NewClient(env.target)
	return &pair{env, t, program}
}

// Between two runs, the source topic is recreated and filled past the saved offset. The target
// lacks the first 1,000 of its records.
func recreatedWithoutTopicIDs(p *pair) {
	ctx, tp, log := p.t.Context(), p.newTopic("t", nil, nil), events(2100, 7)
	resume := "--resume=" + filepath.Join(p.dir, "progress.json")
	p.send(p.source, tp, log[:900])
	p.send(p.target, tp, log[:900])
	p.compare(tp.Topic, resume).exits(proven)
	p.send(p.source, tp, log[900:1000])
	p.send(p.target, tp, log[900:1000])
	p.compare(tp.Topic, resume).exits(proven).says("1000 copied", "900 records verified by an earlier run")

	_, err := p.admin.source.DeleteTopic(ctx, tp.Topic)
	must(p.t, err, p.until(ctx, func() (bool, error) {
		_, err := p.admin.source.CreateTopic(ctx, 1, 1, nil, tp.Topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return false, nil
		}
		return true, err
	}))
	p.send(client(p.t, p.Source), tp, log[1000:])
	p.send(p.target, tp, log[2000:])
	const invalid = 2
	p.compare(tp.Topic, resume, shortWait).exits(invalid, notProven).says("recreated")
}

func tieredTopics() map[string]*string {
	return map[string]*string{"remote.storage.enable": new("true"), "local.retention.ms": new("1000"), "segment.ms": new("3600000"), "retention.ms": new("-1")}
}

// awaitRemote waits until the records below an offset are only in remote storage, in each partition.
func (p *pair) awaitRemote(admin *kadm.Client, topic string, below int64) {
	p.t.Helper()
	must(p.t, p.until(p.t.Context(), func() (bool, error) {
		starts, err := admin.ListLocalLogStartOffsets(p.t.Context(), topic)
		remote := err == nil && len(starts[topic]) > 0
		starts.Each(func(o kadm.ListedOffset) { remote = remote && o.Err == nil && o.Offset >= below })
		return remote, nil
	}))
}

// These brokers read remote storage for only one partition of a fetch, and only until its max_wait_ms.
func remoteRecords(p *pair) {
	const partitions = 3
	whole, lossy := p.topic("whole"), p.topic("lossy")
	for _, topic := range []string{whole, lossy} {
		p.createPair(p.t, topic, partitions, tieredTopics(), tieredTopics())
		for partition := range int32(partitions) {
			tp, log := topicPartition{Topic: topic, Partition: partition}, events(partitions*1000, 7)[partition*1000:][:1000]
			p.send(p.source, tp, log)
			if topic == lossy && partition == 1 {
				log = without(log, 500, 505)
			}
			p.send(p.target, tp, log)
			for _, c := range []*kgo.Client{p.source, p.target} {
				p.send(c, tp, []simcopy.Record{{Key: "last", Value: tp.String(), Time: closesSegment}})
			}
		}
	}
	for _, topic := range []string{whole, lossy} {
		p.awaitRemote(p.admin.source, topic, 995)
		p.awaitRemote(p.admin.target, topic, 995)
	}
	p.compare(whole).exits(proven).says("3003 copied")
	p.compare(whole, "--ignore=partition").exits(proven).says("3003 copied")
	p.compare(whole, "--since="+firstStamp.Add(time.Second).Format(time.RFC3339)).exits(proven).says("2003 copied")
	exported := filepath.Join(p.dir, "missing.jsonl")
	p.compare(lossy, "--export-missing="+exported).exits(failed).says(`\b5 missing`)
	if text, err := os.ReadFile(exported); err != nil || bytes.Count(text, []byte("\n")) != 5 {
		p.t.Errorf("the export is %q with the error %v, want five records", text, err)
	}
}

// The old job has copied everything, and the records before the cutover offset are only in
// remote storage. The plan must find them on both sides.
func idleRemotePartition(p *pair) {
	const partitions, end = 2, 100
	ctx, topic := p.t.Context(), p.topic("t")
	p.createPair(p.t, topic, partitions, tieredTopics(), tieredTopics())
	var positions []offsetmap.Position
	for partition := range int32(partitions) {
		must(p.t, p.flinkCopied(ctx, topicPartition{Topic: topic, Partition: partition}, end, end))
		positions = append(positions, positionAt(topic, partition, end))
	}
	p.awaitRemote(p.admin.source, topic, end)
	p.awaitRemote(p.admin.target, topic, end)
	defer p.stop(ctx)
	_, m, plan, err := p.startedFrom(ctx, []string{topic}, request(snapshot(positions...)))
	must(p.t, err)
	if !slices.ContainsFunc(plan.Body.Findings, func(f offsetmap.Finding) bool { return f.Check == "boundary/delivered-evidence" }) {
		p.t.Errorf("the findings are %v, want the evidence of delivery", plan.Body.Findings)
	}
	must(p.t, produce(ctx, p.source, topicPartition{Topic: topic}, end, end+10))
	_, err = m.Watch(ctx, plan, migration.WatchOptions{Within: p.Patience})
	must(p.t, err)
}

// killedLeader kills the leader when the comparison has read the first megabyte of 50 from its
// cluster, which is the source for a compacted topic and otherwise the target.
func killedLeader(p *pair, leader *lab.Node, compacted bool) {
	const n = 100_000
	ctx, tp := p.t.Context(), topicPartition{Topic: p.topic("t")}
	o := compare.Options{Source: clientOptions(p.Source), Target: clientOptions(p.Target), Topics: map[string]string{tp.Topic: tp.Topic}, Wait: 10 * time.Minute}
	disturbed, options, policy := p.source, &o.Source, "compact"
	if !compacted {
		disturbed, options, policy, o.Ignore = p.target, &o.Target, "delete", compare.IgnorePartition
	}
	records := incompressibleRecords(tp, n)
	for _, r := range records {
		r.Key = r.Headers[0].Value
	}
	for _, c := range []*kgo.Client{p.source, p.target} {
		replicas := []int32{1}
		if c == disturbed {
			replicas = []int32{leader.ID, 1}
		}
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Topics = []kmsg.CreateTopicsRequestTopic{{
			Topic: tp.Topic, NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
			Configs:           []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: &policy}},
		}}
		created, err := req.RequestWith(ctx, c)
		must(p.t, err)
		must(p.t, kerr.ErrorForCode(created.Topics[0].ErrorCode), produceInBatches(ctx, c, records))
	}

	tripped, killed := make(chan struct{}), make(chan struct{})
	wire := &tripwire{after: 1 << 20, trip: sync.OnceFunc(func() { close(tripped); <-killed })}
	*options = append(*options, kgo.Dialer(wire.dial))
	var report *compare.Report
	done := make(chan error, 1)
	go func() {
		var err error
		report, err = compare.Run(ctx, o)
		done <- err
	}()
	select {
	case <-tripped:
		leader.Kill(p.t)
		close(killed)
	case err := <-done:
		p.t.Fatalf("the comparison ended before the leader was killed: %v", err)
	}
	if err := <-done; err != nil || report.Copied != n {
		p.t.Errorf("the report is %+v with the error %v, want %d copied records", report, err, n)
	}
}

// tripwire calls trip before each read, once its connections have read so many bytes.
type tripwire struct {
	after int64
	trip  func()
	read  atomic.Int64
}

func (w *tripwire) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return wiredConn{conn, w}, nil
}

type wiredConn struct {
	net.Conn
	wire *tripwire
}

func (c wiredConn) Read(b []byte) (int, error) {
	if c.wire.read.Load() >= c.wire.after {
		c.wire.trip()
	}
	n, err := c.Conn.Read(b)
	c.wire.read.Add(int64(n))
	return n, err
}
