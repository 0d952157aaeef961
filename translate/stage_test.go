package translate

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

const connector = "a-to-b"

// stage is two clusters and a worker. Each topic has one partition, and the same name on both.
type stage struct {
	*testing.T
	source, target cluster
	connect        *connectrest.Client
	config         connectrest.Config
	topics         []string
	recording      *Recording // the last one
	epoch          time.Time
}

func clusterAt(t *testing.T, bootstrap string) cluster {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ProducerLinger(0))
	flowstage.Must(t, err)
	t.Cleanup(client.Close)
	return cluster{T: t, client: client, admin: kadm.NewClient(client)}
}

func newStage(t *testing.T, source, target, worker string) *stage {
	connect, err := connectrest.New(worker)
	flowstage.Must(t, err)
	return &stage{T: t, source: clusterAt(t, source), target: clusterAt(t, target), connect: connect, epoch: time.Now().Add(-time.Minute), config: connectrest.Config{
		"connector.class":          "org.apache.kafka.connect.mirror.MirrorSourceConnector",
		"replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"key.converter":            "org.apache.kafka.connect.converters.ByteArrayConverter",
		"value.converter":          "org.apache.kafka.connect.converters.ByteArrayConverter",

		"source.cluster.alias": "a", "source.cluster.bootstrap.servers": source, "target.cluster.bootstrap.servers": target,
		"consumer.isolation.level": "read_committed", "replication.factor": "1", "offset-syncs.topic.replication.factor": "1",
		"sync.topic.configs.enabled": "false", "sync.topic.acls.enabled": "false",
	}}
}

// shift is how many other records a target begins with, so that no offset is the same on both sides.
const shift = 7

func (s *stage) create(topic string, onSource, onTarget map[string]*string) {
	_, errSource := s.source.admin.CreateTopic(s.Context(), 1, 1, onSource, topic)
	_, errTarget := s.target.admin.CreateTopic(s.Context(), 1, 1, onTarget, topic)
	flowstage.Must(s.T, errSource, errTarget)
	s.topics = append(s.topics, topic)
	s.config["topics"] = strings.Join(s.topics, ",")
}

// write uses each record's number as its value, except in the topic "equal". Twenty records
// share a timestamp, and every third has the same key.
func (s *stage) write(client *kgo.Client, topic string, from, to int) {
	var batch []*kgo.Record
	for i := from; i < to; i++ {
		id := []byte(strconv.Itoa(i))
		r := &kgo.Record{Topic: topic, Key: id, Value: id, Timestamp: s.epoch.Add(time.Duration(i/20) * time.Millisecond)}
		switch {
		case i < 0:
		case topic == "equal":
			r.Key, r.Value, r.Timestamp = nil, []byte("equal"), s.epoch
		case topic == "replaying" && i >= 500:
			r.Key = make([]byte, 5000)
		case i%3 == 1:
			r.Key = []byte("same")
		}
		batch = append(batch, r)
	}
	flowstage.Must(s.T, client.ProduceSync(s.Context(), batch...).FirstErr())
}

func (c cluster) with(opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, c.client.Opts()...)...)
	flowstage.Must(c.T, err)
	return client
}

func (c cluster) end(topic string) int64 {
	ends, err := c.admin.ListEndOffsets(c.Context(), topic)
	flowstage.Must(c.T, err, ends.Error())
	return ends[topic][0].Offset
}

// consume returns the values that an ordinary consumer gets from an offset to the end.
func (c cluster) consume(topic string, from int64) (values []string) {
	ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
	defer cancel()
	client := c.with(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(from)}}),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxWait(50*time.Millisecond))
	defer client.Close()
	for end := c.end(topic); from < end; {
		fetched := client.PollFetches(ctx)
		flowstage.Must(c.T, fetched.Err())
		for _, r := range fetched.Records() {
			if from = r.Offset + 1; !r.Attrs.IsControl() {
				values = append(values, string(r.Value))
			}
		}
	}
	return values
}

func (s *stage) awaitCopies(topic string, n int) {
	harness.Await(s.T, "copies of "+topic, func() bool { return s.target.end(topic) >= int64(shift+n) })
}

func (s *stage) stop() {
	flowstage.Must(s.T, s.connect.Stop(s.Context(), connector))
	_, err := s.connect.AwaitStopped(s.Context(), connector)
	flowstage.Must(s.T, err)
}

func (s *stage) record(began ...Landmark) *Recording {
	flow, err := FlowOf(s.config, s.topics...)
	flowstage.Must(s.T, err)
	s.recording = (&sites{s.T, s.source, s.target, flow}).record(RecordOptions{Previous: s.recording, Began: began})
	return s.recording
}
