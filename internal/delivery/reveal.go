package delivery

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// sample makes a sample of a record. It includes the contents only if the caller asked for
// them.
func (t *topic) sample(r *kgo.Record) sample {
	value, raw := t.hash.value(r.Value)
	s := sample{content: t.hash.content(r, value), raw: raw, json: looksLikeJSON(r.Value), offset: r.Offset, size: int64(len(r.Key) + len(r.Value))}
	if !t.reveal {
		return s
	}
	offset, err := offsetmap.Next(r.Offset)
	if err != nil { // a negative offset, which no record has
		return s
	}
	s.revealed = &Sample{
		TopicPartition: offsetmap.TopicPartition{Topic: r.Topic, Partition: r.Partition}, Offset: offset,
		Key: cut(r.Key), Value: cut(r.Value), KeySize: len(r.Key), ValueSize: len(r.Value),
	}
	return s
}

// conceal drops the contents of samples that the caller is not shown.
func conceal(samples []sample) {
	for i := range samples {
		samples[i].revealed = nil
	}
}

// cut copies the start of b, so that the batch that contains b can be freed.
func cut(b []byte) []byte {
	return bytes.Clone(b[:min(len(b), MostSampleBytes)])
}

// reveal passes a sample to the caller's callback, if there is one.
func (s *search) reveal(one sample, state SampleState) {
	if one.revealed != nil {
		one.revealed.Target = state
		s.request.Sample(*one.revealed)
	}
}

// revealBefore reports the search's result for a record before C.
func (s *search) revealBefore(b sample, found Outcome) {
	if b.revealed != nil {
		b.revealed.Before = true
	}
	switch {
	case found == CannotTell:
		s.reveal(b, SampleUnclear)
	case found != NotDelivered:
		s.reveal(b, SampleThere)
	case s.readSince(s.from(b.time)):
		s.reveal(b, SampleNotThere)
	default:
		s.reveal(b, SampleNotRead)
	}
}

// revealAbsent reports that no copy was found of a record from C onward.
func (s *search) revealAbsent(p *part, a sample) {
	if s.readSince(s.firstRangeOf(p.after)) {
		s.reveal(a, SampleNotThere)
	} else {
		s.reveal(a, SampleNotRead)
	}
}
