package statetopic

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// This file stores a large value in pieces. Its own key is written last, with the list of their keys, so
// that a write that fails halfway leaves the earlier value. No two writes share a piece.

const (
	piecePrefix = "piece/"
	// pieceBytes limits the value of a Kafka record.
	pieceBytes = 256 << 10
	// A piece that no list has named is deleted once a record from abandonedAfter later has been read. That allows for a wrong clock.
	abandonedAfter = 24 * time.Hour
)

// inPieces replaces each large value with its pieces and their list.
func inPieces(values []keyValue) (small []keyValue) {
	for _, v := range values {
		if len(v.value) > pieceBytes {
			var keys []string
			id := rand.Text()
			for value := range slices.Chunk(v.value, pieceBytes) {
				key := fmt.Sprintf("%s%s/%d", piecePrefix, id, len(keys))
				keys, small = append(keys, key), append(small, keyValue{key, value})
			}
			v.value, _ = json.Marshal(keys) //nolint:errchkjson // a list of strings always has a JSON form
		}
		small = append(small, v)
	}
	return small
}

// pieces has the pieces that were read, by their keys.
type pieces map[string]*piece

type piece struct {
	entry
	// owner is the key whose list has named the piece, and replaced says that the owner has had another value since.
	owner    string
	replaced bool
}

// note sees each record that is read, in order.
func (all pieces) note(r *kgo.Record) {
	switch key := string(r.Key); {
	case !strings.HasPrefix(key, piecePrefix):
		listed := listIn(r.Value)
		for name, p := range all {
			if slices.Contains(listed, name) {
				p.owner, p.replaced = key, false
			} else if p.owner == key {
				p.replaced = true
			}
		}
	case r.Value == nil:
		delete(all, key)
	case all[key] == nil: // a write may be repeated
		all[key] = &piece{value: r.Value, offset: r.Offset, at: r.Timestamp}
	}
}

// listIn returns the keys of a value's pieces, if it has any. All other values are JSON objects.
func listIn(value []byte) (keys []string) {
	if !bytes.HasPrefix(value, []byte("[")) || json.Unmarshal(value, &keys) != nil {
		return nil
	}
	return keys
}

// join returns the whole value of a record, with the offset of its first piece. There
// is none if the record is itself a piece, or if the topic has lost one of its pieces.
func (all pieces) join(r *kgo.Record) (_ entry, isWhole bool) {
	e := entry{value: r.Value, offset: r.Offset, at: r.Timestamp}
	if bytes.HasPrefix(r.Key, []byte(piecePrefix)) {
		return e, false
	}
	var joined []byte
	for _, key := range listIn(r.Value) {
		p, found := all[key]
		if !found {
			return e, false
		}
		joined = append(joined, p.value...)
		e.value, e.offset = joined, min(e.offset, p.offset)
	}
	return e, true
}

// unusedPieces returns the deletions of the pieces that no value needs.
func (s *Store) unusedPieces() (deletions []keyValue) {
	s.reading <- struct{}{}
	defer func() { <-s.reading }()
	for key, p := range s.pieces {
		if p.replaced || p.owner == "" && s.newest.Sub(p.at) > abandonedAfter {
			deletions = append(deletions, keyValue{key: key})
		}
	}
	return deletions
}
