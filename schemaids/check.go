package schemaids

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
)

// Verdict is the result for a schema id. A topic has the worst verdict of its ids.
type Verdict string

// The verdicts, the worst last.
const (
	Empty      Verdict = "empty"      // no record to sample
	NotFramed  Verdict = "not-framed" // no sampled record has an id
	Equal      Verdict = "equal"      // the type, the text and the references are the same
	Unresolved Verdict = "unresolved" // the source's registry does not know it
	Unknown    Verdict = "unknown"    // records or a registry could not be read
	Missing    Verdict = "missing"    // the target's registry does not know it
	Different  Verdict = "different"  // the id is another schema on the target, so consumers fail or misread
)

func (v Verdict) rank() int {
	return slices.Index([]Verdict{Empty, NotFramed, Equal, Unresolved, Unknown, Missing, Different}, v)
}

// OK reports whether the check found no reason why consumers on the target would fail to decode.
func (v Verdict) OK() bool { return v == Empty || v == NotFramed || v == Equal }

// Part is a part of a record that can have a schema.
type Part string

// The parts.
const (
	Key   Part = "key"
	Value Part = "value"
)

// subject is the name that deserializers use by default (TopicNameStrategy).
func (p Part) subject(topic string) string { return topic + "-" + string(p) }

// DefaultRecords is how many records of each partition are sampled by default.
const DefaultRecords = 200

// maxIDs bounds the lookups for one topic: binary data can look like countless ids.
const maxIDs = 500

// Options say what is sampled. The zero value is keys and values of all topics.
type Options struct {
	Topics []string
	// Records is how many records to sample from each partition. Half are the newest records,
	// and the rest are spread over the log. The default is [DefaultRecords].
	Records int
	// Only limits the check to keys or to values, for example if keys are plain numbers.
	Only Part
}

// Topic is the result for one source topic.
type Topic struct {
	Topic   string  `json:"topic"`
	Verdict Verdict `json:"verdict"`
	Sampled int     `json:"sampled"`
	Framed  int     `json:"framed"` // sampled records that have an id
	Detail  string  `json:"detail,omitempty"`
	IDs     []Use   `json:"ids"`
}

// Use describes one schema id that occurs in the keys or values of a topic. ID and GUID are set
// only if the source's registry knows them, because they might otherwise be record data.
type Use struct {
	Part    Part    `json:"part"`
	ID      int     `json:"id,omitempty"`
	GUID    string  `json:"guid,omitempty"`
	Records int     `json:"records"`
	Example string  `json:"example"` // a record that has it, as TOPIC-PARTITION:OFFSET
	Verdict Verdict `json:"verdict"`
	Detail  string  `json:"detail,omitempty"`
}

// Check samples the source topics of a flow and resolves their ids in both registries.
// An error means that the options are wrong or the topics could not be listed.
func Check(ctx context.Context, f *flow.Flow, source, target Registry, o Options) ([]Topic, error) {
	switch {
	case source == nil || target == nil:
		return nil, errors.New("comparing schemas needs the registries of both sides")
	case o.Records < 0:
		return nil, fmt.Errorf("cannot sample %d records", o.Records)
	case o.Only != "" && o.Only != Key && o.Only != Value:
		return nil, fmt.Errorf("%q is neither key nor value", o.Only)
	}
	names, err := f.Topics(ctx, o.Topics...)
	if err != nil {
		return nil, err
	}
	logs := peek.Open(ctx, f.Source.Client, f.Isolation, names...)
	out, uses := make([]Topic, len(names)), make([]map[framing]Use, len(names))
	peek.Each(len(names), func(i int) {
		out[i] = Topic{Topic: names[i], Verdict: Empty, IDs: []Use{}}
		uses[i] = out[i].sample(ctx, logs[names[i]], o)
	})
	c := comparer{source: source, target: target, done: map[lookup]outcome{}}
	for i := range out {
		copied, err := f.TargetTopic(names[i])
		if err != nil {
			out[i].worsen(Unknown)
			out[i].Detail = err.Error()
			continue
		}
		for _, at := range slices.SortedFunc(maps.Keys(uses[i]), framing.compare) {
			use, found := uses[i][at], c.compare(ctx, lookup{at.schemaID, at.part.subject(names[i]), at.part.subject(copied)})
			use.Verdict, use.Detail = found.verdict, found.detail
			if found.registered {
				use.ID, use.GUID = at.number, at.guid
			}
			out[i].add(use)
		}
	}
	return out, ctx.Err()
}

func (t *Topic) add(use Use) {
	t.worsen(use.Verdict)
	for i, u := range t.IDs {
		if u.Part == use.Part && u.ID == use.ID && u.GUID == use.GUID && u.Verdict == use.Verdict {
			t.IDs[i].Records += use.Records
			return
		}
	}
	t.IDs = append(t.IDs, use)
}

func (t *Topic) worsen(v Verdict) {
	if v.rank() > t.Verdict.rank() {
		t.Verdict = v
	}
}

func (t *Topic) sample(ctx context.Context, topic peek.Topic, o Options) map[framing]Use {
	uses, failed := map[framing]Use{}, topic.Err
	for _, log := range topic.Logs {
		err := spread(ctx, log, cmp.Or(o.Records, DefaultRecords), func(r *kgo.Record) {
			t.Sampled++
			t.worsen(NotFramed)
			all := framings(r, o.Only)
			t.Framed += min(1, len(all))
			for _, at := range all {
				use, known := uses[at]
				if !known && len(uses) == maxIDs {
					failed = fmt.Errorf("only the first %d ids were checked", maxIDs)
					continue
				} else if !known {
					use = Use{Part: at.part, Example: fmt.Sprintf("%s:%d", log.TopicPartition, r.Offset)}
				}
				use.Records++
				uses[at] = use
			}
		})
		failed = cmp.Or(failed, err)
	}
	if failed != nil {
		t.Verdict, t.Detail = Unknown, failed.Error()
	}
	return uses
}

// spread samples about n distinct records across the log, because schemas change over time.
func spread(ctx context.Context, log peek.Log, n int, each func(*kgo.Record)) error {
	newest, err := log.Newest(ctx, n-n/2)
	if err != nil || len(newest) == 0 {
		return err
	}
	places, span := int64(min(4, n/2)), newest[0].Offset-log.Start
	for i := range places {
		left := (int64(n/2) + places - 1) / places
		err := log.Read(ctx, log.Start+span*i/places, log.Start+span*(i+1)/places, func(r *kgo.Record) bool {
			each(r)
			left--
			return left > 0
		})
		if err != nil && !errors.Is(err, peek.ErrBound) {
			return err
		}
	}
	for _, r := range newest {
		each(r)
	}
	return nil
}

type schemaID struct {
	number int
	guid   string
}

type framing struct {
	part Part
	schemaID
}

func (f framing) compare(o framing) int {
	return cmp.Or(cmp.Compare(f.part, o.part), cmp.Compare(f.number, o.number), cmp.Compare(f.guid, o.guid))
}

func framings(r *kgo.Record, only Part) []framing {
	if flow.IsHeartbeat(r) { // it begins with a zero byte too
		return nil
	}
	var out []framing
	var wire sr.ConfluentHeader
	for part, data := range map[Part][]byte{Key: r.Key, Value: r.Value} {
		if only != "" && only != part {
			continue
		}
		var id schemaID
		id.number, _, _ = wire.DecodeID(data) // zero if the data is not framed; no registry assigns id 0
		for _, h := range r.Headers {
			if h.Key != "__"+string(part)+"_schema_id" {
				continue
			}
			if number, guid, _, err := wire.DecodeIDOrGUID(h.Value); err == nil {
				id = schemaID{number, guid}
			}
		}
		// Ids are positive 32-bit integers.
		if int32(id.number) > 0 || id.guid != "" {
			out = append(out, framing{part, id})
		}
	}
	return out
}
