package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
// Like a consumer, it waits out quotas for as long as the context allows. It follows leader
// changes, and it retries broken connections and failed logins for the client's
// [kgo.RetryTimeout]. It is safe for concurrent use, and concurrent fetches from one broker
// share a request.
type Fetcher struct {
	client       *kgo.Client
	retryWait    time.Duration
	decompressor kgo.Decompressor
	decoders     sync.Pool
	lookingUp    chan struct{} // held while a missing route is looked up

	mu     sync.Mutex
	queues map[fetchGroup]*queue
	routes map[offsetmap.TopicPartition]route
	ids    map[string][16]byte // the first id that each topic was seen with
}

// route says where a partition is fetched from.
type route struct {
	broker, epoch int32
	topicID       [16]byte // zero if the brokers have no topic ids
}

// NewFetcher returns a Fetcher that sends its requests through client.
func NewFetcher(client *kgo.Client) *Fetcher {
	wait, _ := client.OptValue(kgo.RetryTimeout).(time.Duration)
	return &Fetcher{
		client: client, retryWait: cmp.Or(wait, failoverWait),
		decompressor: kgo.DefaultDecompressor(), lookingUp: make(chan struct{}, 1), queues: map[fetchGroup]*queue{},
		routes: map[offsetmap.TopicPartition]route{}, ids: map[string][16]byte{},
		decoders: sync.Pool{New: func() any { return newDecoder() }},
	}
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
func (f *Fetcher) lookUp(ctx context.Context, topics ...string) (map[offsetmap.TopicPartition]error, error) {
	req := kmsg.NewPtrMetadataRequest()
	for _, name := range topics {
		topic := kmsg.NewMetadataRequestTopic()
		topic.Topic = &name
		req.Topics = append(req.Topics, topic)
	}
	resp, err := req.RequestWith(ctx, f.client)
	if err != nil {
		return nil, fmt.Errorf("read metadata: %w", err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	failed := map[offsetmap.TopicPartition]error{}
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

func (f *Fetcher) route(ctx context.Context, tp offsetmap.TopicPartition) (route, error) {
	if r, known := f.knownRoute(tp); known {
		return r, nil
	}
	// A failed request leaves many partitions without a route. One lookup serves all of a topic.
	select {
	case f.lookingUp <- struct{}{}:
		defer func() { <-f.lookingUp }()
	case <-ctx.Done():
		return route{}, fmt.Errorf("read metadata: %w", ctx.Err())
	}
	if r, known := f.knownRoute(tp); known {
		return r, nil
	}
	failed, err := f.lookUp(ctx, tp.Topic)
	if r, known := f.knownRoute(tp); known {
		return r, nil
	}
	return route{}, cmp.Or(err, whyNoRoute(failed, tp))
}

func whyNoRoute(failed map[offsetmap.TopicPartition]error, tp offsetmap.TopicPartition) error {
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

// Fetch returns the batches of a partition from an offset on, without waiting for new
// records: up to maxBytes, but at least one batch if there is one. A response that is empty
// because of a quota is never returned.
func (f *Fetcher) Fetch(ctx context.Context, tp offsetmap.TopicPartition, from int64, maxBytes int32, isolation kgo.IsolationLevel) (*kmsg.FetchResponseTopicPartition, error) {
	return f.fetch(ctx, tp, from, maxBytes, isolation, func(*kmsg.FetchResponseTopicPartition) error { return nil })
}

// fetch is Fetch that also retries a response for which check returns an error.
func (f *Fetcher) fetch(ctx context.Context, tp offsetmap.TopicPartition, from int64, maxBytes int32, isolation kgo.IsolationLevel, check func(*kmsg.FetchResponseTopicPartition) error) (got *kmsg.FetchResponseTopicPartition, err error) {
	for {
		retry(ctx, func() time.Duration {
			previous := err
			got, err = f.fetchOnce(ctx, tp, from, maxBytes, isolation)
			if err == nil {
				err = check(got)
			} else if ctx.Err() != nil {
				err = cmp.Or(previous, err) // the previous error is more useful than the context's
			}
			return f.fetchWait(err)
		})
		switch {
		case err == nil:
			return got, nil
		case ctx.Err() != nil && !errors.Is(err, ctx.Err()):
			return nil, fmt.Errorf("%w: %w", ctx.Err(), err)
		case !errors.Is(err, errThrottled):
			return nil, err
		}
		// franz-go holds the next request back until the throttle time has passed.
	}
}

// fetchWait says for how long a failed fetch is repeated.
func (f *Fetcher) fetchWait(err error) time.Duration {
	switch {
	case err == nil, errors.Is(err, errThrottled), errors.Is(err, kgo.ErrClientClosed), isPermanent(err):
		return 0
	case errors.Is(err, ErrNoBatch), errors.Is(err, kerr.UnknownTopicOrPartition):
		return briefWait
	default:
		return f.retryWait
	}
}

// fetchOnce sends one request, and corrects the partition's route for the next one.
func (f *Fetcher) fetchOnce(ctx context.Context, tp offsetmap.TopicPartition, from int64, maxBytes int32, isolation kgo.IsolationLevel) (*kmsg.FetchResponseTopicPartition, error) {
	to, err := f.route(ctx, tp)
	if err != nil {
		return nil, err
	}
	got, err := f.submit(ctx, &call{route: to, tp: tp, from: from, maxBytes: maxBytes}, isolation)
	switch {
	case errors.Is(err, errRedirected):
		f.redirect(tp, to, got.PreferredReadReplica)
	case err != nil && !errors.Is(err, errThrottled):
		f.forget(tp)
	}
	return got, err
}
