package delivery_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/preflight"
)

// lastBatchAt is the offset of the last batch of a log that ends at 40.
const lastBatchAt = 30

// hideLastBatch answers fetches as if the last batch did not exist.
func (s *side) hideLastBatch() {
	s.fake.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		s.fake.KeepControl()
		req := r.(*kmsg.FetchRequest)
		asked := &req.Topics[0].Partitions[0]
		if asked.PartitionMaxBytes = 1; asked.FetchOffset < lastBatchAt {
			return nil, nil, false
		}
		resp, part := req.ResponseKind().(*kmsg.FetchResponse), kmsg.NewFetchResponseTopicPartition()
		part.HighWatermark, part.LastStableOffset = 40, 40
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: req.Topics[0].Topic, TopicID: req.Topics[0].TopicID, Partitions: []kmsg.FetchResponseTopicPartition{part}}}
		return resp, nil, true
	})
}

// answerLocalStart answers each request for the earliest local offset.
func (s *side) answerLocalStart(offset int64, code int16) {
	s.fake.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
		s.fake.KeepControl()
		req := r.(*kmsg.ListOffsetsRequest)
		resp, part := req.ResponseKind().(*kmsg.ListOffsetsResponse), kmsg.NewListOffsetsResponseTopicPartition()
		part.Offset, part.ErrorCode = offset, code
		resp.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: orders, Partitions: []kmsg.ListOffsetsResponseTopicPartition{part}}}
		return resp, nil, req.Topics[0].Partitions[0].Timestamp == -4
	})
}

// Kafka before 3.9.2 can remove the last batch of a compacted log. A refusal would come after the job has stopped.
func TestALastBatchThatCompactionRemovedCausesNoRefusal(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		c         int64
		compacted bool
		hide      func(*testEnv)
		want      preflight.DeliveryOutcome
	}{
		"on the source, before C":  {40, true, func(env *testEnv) { env.source.hideLastBatch() }, preflight.Delivered},
		"on the source, from C on": {lastBatchAt, true, func(env *testEnv) { env.source.hideLastBatch() }, preflight.Delivered},
		"on the target":            {lastBatchAt, true, func(env *testEnv) { env.target.hideLastBatch() }, preflight.Delivered},
		"on a broker without tiered storage": {40, true, func(env *testEnv) {
			env.source.hideLastBatch()
			env.source.answerLocalStart(-1, kerr.UnsupportedVersion.Code)
		}, preflight.Delivered},
		"but the topic is not compacted": {40, false, func(env *testEnv) { env.source.hideLastBatch() }, preflight.Unproven},
		"but the batch is in tiered storage": {40, true, func(env *testEnv) {
			env.source.hideLastBatch()
			env.source.answerLocalStart(40, 0)
		}, preflight.Unproven},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			env := newTestEnv(t, 1)
			env.compacted = tt.compacted
			for _, s := range []*side{env.source, env.target} {
				s.write(records(0, 0, lastBatchAt)...)
				s.write(records(0, lastBatchAt, 40)...)
			}
			tt.hide(env)
			if got := env.one(tt.c); got.Outcome != tt.want || tt.want == preflight.Unproven && !strings.Contains(got.Reason, "no batch") {
				t.Errorf("got %+v, want %s", got, tt.want)
			}
		})
	}
}
