package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	errNotAnswered = errors.New("the broker did not answer for the partition")
	errThrottled   = errors.New("the broker throttled the fetch because of a quota")
	errRedirected  = errors.New("the broker redirected the fetch to another replica")
	errRecreated   = errors.New("the topic was recreated while it was read")
)

// Fetcher reads partitions with Fetch requests of its own. A consumer silently skips aborted
// records, transaction markers and batches that compaction has emptied, so it cannot tell
// whether a range of offsets was read to its end. A Fetcher can.
//
// All reading is done by a [Stream]. [Fetcher.Read] and [Fetcher.Scan] use one that concurrent
// calls share, so their fetches from one broker share a request. A Fetcher is safe for
// concurrent use.
type Fetcher struct {
	// Client sends the requests. It must not be changed.
	Client *kgo.Client

	retryWait time.Duration
	decoders  sync.Pool
	shared    map[kgo.IsolationLevel]*sharedStream

	mu        sync.Mutex
	routes    map[offsetmap.TopicPartition]route
	addresses map[int32]string    // of the brokers
	ids       map[string][16]byte // the first id that each topic was seen with
}

// route says where a partition is fetched from.
type route struct {
	broker, epoch int32
	topicID       [16]byte // zero if the brokers have no topic ids
}

// NewFetcher returns a Fetcher that sends its requests through client.
func NewFetcher(client *kgo.Client) *Fetcher {
	wait, _ := client.OptValue(kgo.RetryTimeout).(time.Duration)
	f := &Fetcher{
		Client: client, retryWait: cmp.Or(wait, failoverWait), shared: map[kgo.IsolationLevel]*sharedStream{},
		routes: map[offsetmap.TopicPartition]route{}, addresses: map[int32]string{}, ids: map[string][16]byte{},
		decoders: sync.Pool{New: func() any { return newDecoder() }},
	}
	for _, isolation := range []kgo.IsolationLevel{kgo.ReadUncommitted(), kgo.ReadCommitted()} {
		s := f.Stream(Streaming{Isolation: isolation})
		s.room = sharedRoom
		s.mostRoom = sharedRoom
		f.shared[isolation] = &sharedStream{Stream: s}
	}
	return f
}

// Prepare looks up the leaders of many topics with one request, which saves one request for
// each topic later. Failures are left for the reads to retry and report.
func (f *Fetcher) Prepare(ctx context.Context, topics ...string) {
	if len(topics) > 0 { // an empty list would mean all topics
		_, _ = f.lookUp(ctx, topics...)
	}
}

// An Epoch identifies a period in which a partition has one leader. Its log is not truncated
// at the end during that period.
type Epoch struct {
	topicID [16]byte
	leader  int32
}

// Epochs returns the epoch of each partition whose leader was looked up. It leaves out those
// for which the brokers report no topic id or no leader epoch.
func (f *Fetcher) Epochs() map[offsetmap.TopicPartition]Epoch {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := make(map[offsetmap.TopicPartition]Epoch, len(f.routes))
	for tp, r := range f.routes {
		if r.topicID != [16]byte{} && r.epoch >= 0 {
			out[tp] = Epoch{r.topicID, r.epoch}
		}
	}
	return out
}

// lookUp refreshes the routes of the topics. The map says why a partition has no route;
// partition -1 stands for a whole topic.
func (f *Fetcher) lookUp(ctx context.Context, topics ...string) (reasons, error) {
	req := kmsg.NewPtrMetadataRequest()
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	resp, err := req.RequestWith(ctx, f.Client)
	if err != nil {
		return nil, fmt.Errorf("read metadata: %w", err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, b := range resp.Brokers {
		f.addresses[b.NodeID] = net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
	}
	failed := reasons{}
	for _, t := range resp.Topics {
		if t.Topic == nil {
			continue
		}
		name, none := *t.Topic, [16]byte{}
		f.ids[name] = cmp.Or(f.ids[name], t.TopicID)
		err := kerr.ErrorForCode(t.ErrorCode)
		if t.TopicID != none && t.TopicID != f.ids[name] {
			err = errRecreated
		}
		if err != nil {
			failed[offsetmap.TopicPartition{Topic: name, Partition: -1}] = err
			continue
		}
		for _, p := range t.Partitions {
			tp := offsetmap.TopicPartition{Topic: name, Partition: p.Partition}
			if p.Leader < 0 { // other errors, such as REPLICA_NOT_AVAILABLE, leave a leader
				failed[tp] = cmp.Or[error](kerr.ErrorForCode(p.ErrorCode), kerr.LeaderNotAvailable)
				continue
			}
			f.routes[tp] = route{broker: p.Leader, epoch: p.LeaderEpoch, topicID: t.TopicID}
		}
	}
	return failed, nil
}

func whyNoRoute(failed reasons, tp offsetmap.TopicPartition) error {
	return cmp.Or[error](failed[offsetmap.TopicPartition{Topic: tp.Topic, Partition: -1}], failed[tp], kerr.UnknownTopicOrPartition)
}

func (f *Fetcher) forget(tp offsetmap.TopicPartition) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.routes, tp)
}

// redirect routes a partition to the replica that its leader prefers.
func (f *Fetcher) redirect(tp offsetmap.TopicPartition, r route, replica int32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r.broker = replica
	f.routes[tp] = r
}

func (f *Fetcher) knownRoute(tp offsetmap.TopicPartition) (route, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r, known := f.routes[tp]
	return r, known
}

func (f *Fetcher) address(broker int32) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.addresses[broker]
}
