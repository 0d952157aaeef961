package statetopic

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
)

// This file stores a [Progress] in parts, so that only those that have changed are written.

const (
	partitionPrefix = "partition/"
	topicPrefix     = "topic/"
	provenPrefix    = "proven/"
	progressPrefix  = "progress/"
)

// A topicPart is a topic without its partitions. If it is Current, its ProvenAt is in the provenPart.
type topicPart struct {
	TopicProgress
	Current bool `json:"current,omitempty"`
}

// A provenPart is all that changes while a connector is idle. Its last two fields show
// whether the other parts belong to it, because a write can fail halfway, or cross another one.
type provenPart struct {
	At         time.Time `json:"at,omitzero"`
	Current    uint32    `json:"current"` // a checksum of the names of the current topics
	Partitions int       `json:"partitions"`
}

func (p *provenPart) addCurrent(topic string) { p.Current += crc32.ChecksumIEEE([]byte(topic)) }

// A partKey is the parsed key of a part. Owner is the key of the connector's record.
type partKey struct {
	prefix, owner, topic string
	partition            int32
}

func parsePart(key string) (k partKey, isPart bool) {
	kind, rest, _ := strings.Cut(key, "/")
	k.prefix, k.owner = kind+"/", rest
	if k.prefix == partitionPrefix {
		var number string
		k.owner, number = cutLast(k.owner)
		n, err := strconv.ParseInt(number, 10, 32)
		if err != nil {
			return k, false
		}
		k.partition = int32(n)
	}
	if k.prefix == partitionPrefix || k.prefix == topicPrefix {
		k.owner, k.topic = cutLast(k.owner)
		return k, true
	}
	return k, k.prefix == provenPrefix || k.prefix == progressPrefix
}

// cutLast cuts at the last slash. A connector's name can contain slashes, but a topic's cannot.
func cutLast(key string) (before, after string) {
	i := strings.LastIndex(key, "/")
	return key[:max(0, i)], key[i+1:]
}

// partsOf returns the entries of the progress of a record, by their keys.
func (s *Store) partsOf(owner string) map[string]entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	parts := make(map[string]entry, len(s.parts[owner]))
	for key := range s.parts[owner] {
		parts[key] = s.entries[key]
	}
	return parts
}

// ProgressTime returns when the progress of the record with a key was last written to the topic, or the zero time.
func (s *Store) ProgressTime(key string) (last time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for part := range s.parts[key] {
		if at := s.entries[part].at; at.After(last) {
			last = at
		}
	}
	return last
}

// Progress returns the progress of the record with a key. It is empty if nothing was verified yet.
func (s *Store) Progress(key string) (Progress, error) {
	parts := s.partsOf(key)
	p, err := decode[Progress](s, parts[progressPrefix+key])
	if err != nil {
		return p.Clone(), err
	}
	joined, err := s.join(key, parts)
	if p.Topics == nil {
		p.Topics = joined
		return p, err
	}
	keepFaults(p.Topics, joined)
	return p, err
}

// keepFaults adds the faults of the parts to the topics that an earlier release has written since, without reading the parts.
func keepFaults(whole, parts map[string]TopicProgress) {
	for name, t := range parts {
		later, found := whole[name]
		if !found || later.Partitions == nil {
			whole[name] = t
			continue
		}
		for partition, at := range t.Partitions {
			if now, found := later.Partitions[partition]; at.Fault != nil && later.Epoch == t.Epoch && (!found || now.From == at.From) {
				later.Partitions[partition] = at
			}
		}
	}
}

// join returns the topics that are stored in parts.
func (s *Store) join(key string, parts map[string]entry) (map[string]TopicProgress, error) {
	joined := map[string]TopicProgress{}
	proven, err := decode[provenPart](s, parts[provenPrefix+key])
	topics, partitions := map[string]topicPart{}, map[string]map[int32]PartitionProgress{}
	var found provenPart
	for name, e := range parts {
		switch k, _ := parsePart(name); {
		case err != nil:
			return joined, err
		case k.prefix == topicPrefix:
			if topics[k.topic], err = decode[topicPart](s, e); topics[k.topic].Current {
				found.addCurrent(k.topic)
			}
		case k.prefix == partitionPrefix:
			if partitions[k.topic] == nil {
				partitions[k.topic] = map[int32]PartitionProgress{}
			}
			partitions[k.topic][k.partition], err = decode[PartitionProgress](s, e)
			found.Partitions++
		}
	}
	for name, t := range topics {
		if found.Partitions < proven.Partitions {
			t.ProvenAt = time.Time{}
		} else if t.Current && found.Current == proven.Current {
			t.ProvenAt = proven.At
		}
		t.Partitions = partitions[name]
		joined[name] = t.TopicProgress
	}
	return joined, err
}

// SaveProgress writes the parts of a record's progress that differ from those in the topic.
func (s *Store) SaveProgress(ctx context.Context, key string, p Progress) error {
	parts, err := split(key, p)
	if err != nil {
		return err
	}
	s.saving <- struct{}{}
	defer func() { <-s.saving }()
	obsolete := s.partsOf(key)
	parts = slices.DeleteFunc(parts, func(part keyValue) bool {
		saved := obsolete[part.key]
		delete(obsolete, part.key)
		return !saved.lost && bytes.Equal(saved.value, part.value)
	})
	var deletions []keyValue
	for name := range obsolete {
		deletions = append(deletions, keyValue{key: name})
	}
	return s.writeAll(ctx, append(deletions, parts...))
}

// split returns the parts of a progress. Each follows those that it makes a statement about.
func split(key string, p Progress) (parts []keyValue, failed error) {
	add := func(part keyValue, err error) {
		parts, failed = append(parts, part), errors.Join(failed, err)
	}
	var proven provenPart
	for _, t := range p.Topics {
		if t.ProvenAt.After(proven.At) {
			proven.At = t.ProvenAt
		}
	}
	for name, t := range collect.InOrder(p.Topics) {
		for partition, at := range collect.InOrder(t.Partitions) {
			add(encode(partitionPrefix+key+"/"+name+"/"+strconv.Itoa(int(partition)), at))
			proven.Partitions++
		}
		part := topicPart{TopicProgress: t, Current: !t.ProvenAt.IsZero() && t.ProvenAt.Equal(proven.At)}
		if part.Partitions = nil; part.Current {
			part.ProvenAt = time.Time{}
			proven.addCurrent(name)
		}
		add(encode(topicPrefix+key+"/"+name, part))
	}
	p.Topics = nil
	add(encode(provenPrefix+key, proven))
	add(encode(progressPrefix+key, p))
	return parts, failed
}

func encode[T Progress | provenPart | topicPart | PartitionProgress](key string, part T) (keyValue, error) {
	value, err := json.Marshal(part)
	return keyValue{key, value}, err
}

// Unsaved is progress that neither the topic nor a file has taken. The process continues from it.
type Unsaved struct {
	Progress Progress
	// Replaces is the [Store.ProgressTime] after the write has failed with Err.
	Replaces time.Time
	Err      error
}

// Unsaved returns the unsaved progress of the record with a key, or nil.
func (s *Store) Unsaved(key string) *Unsaved {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.unsaved[key]
}

// SetUnsaved replaces what [Store.Unsaved] returns.
func (s *Store) SetUnsaved(key string, u *Unsaved) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unsaved[key] = u
}
