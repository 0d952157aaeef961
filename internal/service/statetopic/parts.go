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

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
)

// This file stores a [Progress] in parts, so that only those that have changed are written.

const (
	ledgerPrefix    = "ledger/"
	partitionPrefix = "partition/" // of earlier releases
	topicPrefix     = "topic/"
	provenPrefix    = "proven/"
	progressPrefix  = "progress/"
)

// A topicPart is a topic without its partitions. If it is Current, its ComparedAt is in the provenPart.
type topicPart struct {
	TopicProgress
	Current bool `json:"current,omitempty"`
}

// A provenPart is all that changes while a connector is idle. Its checksum shows
// whether the topics belong to it, because a write can fail halfway, or cross another one.
type provenPart struct {
	At      time.Time `json:"at,omitzero"`
	Current uint32    `json:"current"` // a checksum of the names of the current topics
}

func (p *provenPart) addCurrent(topic string) { p.Current += crc32.ChecksumIEEE([]byte(topic)) }

// A partKey is the parsed key of a part. Owner is the key of the connector's record.
type partKey struct {
	prefix, owner, topic string
	partition            int32
}

func (k partKey) isPartition() bool { return k.prefix == ledgerPrefix || k.prefix == partitionPrefix }

func parsePart(key string) (k partKey, isPart bool) {
	kind, rest, _ := strings.Cut(key, "/")
	k.prefix, k.owner = kind+"/", rest
	if k.isPartition() {
		var number string
		k.owner, number = cutLast(k.owner)
		n, err := strconv.ParseInt(number, 10, 32)
		if err != nil {
			return k, false
		}
		k.partition = int32(n)
	}
	if k.isPartition() || k.prefix == topicPrefix {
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

// UnrecordedKeys returns the keys of a connector that have progress, but no record. The last one that was written comes first.
func (s *Store) UnrecordedKeys(connector string) (keys []string) {
	s.mu.Lock()
	for key, parts := range s.parts {
		name, _ := cutLast(key)
		if _, hasRecord := s.entries[recordPrefix+key]; name == connector && len(parts) > 0 && !hasRecord {
			keys = append(keys, key)
		}
	}
	s.mu.Unlock()
	slices.SortFunc(keys, func(a, b string) int { return s.ProgressTime(b).Compare(s.ProgressTime(a)) })
	return keys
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

// Progress returns the progress of a record. It is empty if nothing was verified yet.
func (s *Store) Progress(r Record) (Progress, error) {
	parts := s.partsOf(r.Key)
	whole, err := decode[storedProgress](s, parts[progressPrefix+r.Key])
	if err != nil {
		return Progress{}.Clone(), err
	}
	current, released, err := s.join(r.Key, parts)
	// An earlier release may have written its partitions or its whole progress since, without reading the ledgers.
	p := whole.upgrade(r)
	whole.Topics = current
	p.add(whole.upgrade(r))
	whole.Topics = released
	p.add(whole.upgrade(r))
	return p, err
}

// add adds the topics of another progress, and merges the partitions of those that both have.
func (p Progress) add(other Progress) {
	for name, theirs := range other.Topics {
		t, found := p.Topics[name]
		if !found {
			p.Topics[name] = theirs
		}
		if !found || t.Epoch != theirs.Epoch {
			continue
		}
		for partition, at := range theirs.Partitions {
			t.Partitions[partition] = t.Partitions[partition].Merge(at)
		}
		t.Adopted = max(t.Adopted, theirs.Adopted)
		p.Topics[name] = t
	}
}

// join returns the topics that are stored in parts, once with their ledgers, and once with the partitions that an earlier release has written after those.
func (s *Store) join(key string, parts map[string]entry) (current, released map[string]storedTopic, _ error) {
	proven, err := decode[provenPart](s, parts[provenPrefix+key])
	if err != nil {
		return nil, nil, err
	}
	topics := map[string]topicPart{}
	var found provenPart
	for name, e := range parts {
		if k, _ := parsePart(name); k.prefix == topicPrefix {
			if topics[k.topic], err = decode[topicPart](s, e); err != nil {
				return nil, nil, err
			}
			if topics[k.topic].Current {
				found.addCurrent(k.topic)
			}
		}
	}
	current, released = map[string]storedTopic{}, map[string]storedTopic{}
	for name, t := range topics {
		if t.Current && found.Current == proven.Current {
			t.ComparedAt = proven.At
		}
		current[name] = storedTopic{t.TopicProgress, map[int32]storedPartition{}}
		released[name] = storedTopic{t.TopicProgress, map[int32]storedPartition{}}
	}
	for name, e := range parts {
		k, _ := parsePart(name)
		into := current[k.topic].Partitions
		if k.prefix == partitionPrefix {
			into = released[k.topic].Partitions
		}
		replacement, isReplaced := parts[ledgerPrefix+strings.TrimPrefix(name, partitionPrefix)]
		if !k.isPartition() || into == nil || isReplaced && replacement.offset > e.offset {
			continue
		}
		if into[k.partition], err = decode[storedPartition](s, e); err != nil {
			return nil, nil, err
		}
	}
	return current, released, nil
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
		delete(obsolete, releasedKey(part.key))
		return !saved.lost && bytes.Equal(saved.value, part.value)
	})
	var deletions []keyValue
	for name := range obsolete {
		deletions = append(deletions, keyValue{key: name})
	}
	return s.writeAll(ctx, append(deletions, parts...))
}

// releasedKey returns the key under which earlier releases store the partition with a ledger's key.
// Their values stay, so that a watcher that has not been upgraded yet can continue.
func releasedKey(key string) string { return partitionPrefix + strings.TrimPrefix(key, ledgerPrefix) }

// split returns the parts of a progress. A part that describes other parts comes after them.
func split(key string, p Progress) (parts []keyValue, failed error) {
	add := func(part keyValue, err error) {
		parts, failed = append(parts, part), errors.Join(failed, err)
	}
	var proven provenPart
	for _, t := range p.Topics {
		if t.ComparedAt.After(proven.At) {
			proven.At = t.ComparedAt
		}
	}
	for name, t := range collect.InOrder(p.Topics) {
		for partition, at := range collect.InOrder(t.Partitions) {
			add(encode(ledgerPrefix+key+"/"+name+"/"+strconv.Itoa(int(partition)), at))
		}
		part := topicPart{TopicProgress: t, Current: !t.ComparedAt.IsZero() && t.ComparedAt.Equal(proven.At)}
		part.Partitions = nil
		if part.Current {
			part.ComparedAt = time.Time{}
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
