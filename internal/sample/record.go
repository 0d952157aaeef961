package sample

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof/jsoneq"
)

// Parts is a set of the parts in which a copy can differ from its original.
type Parts uint8

// The parts.
const (
	Timestamp Parts = 1 << iota
	Key
	Headers
	Partition
	// Encoding is the bytes of values that are equal as JSON.
	Encoding
)

// ValueOnly is the empty set. Records that are matched by it need only have equal values.
const ValueOnly Parts = 0

// Has reports whether the set has any of the given parts.
func (p Parts) Has(parts Parts) bool { return p&parts != 0 }

// Names names those of Timestamp, Key and Headers that are in the set.
func (p Parts) Names() (names []string) {
	for i, name := range []string{"timestamp", "key", "headers"} {
		if p.Has(1 << i) {
			names = append(names, name)
		}
	}
	return names
}

// Content is what a record is recognized by. Value, Key and Headers are hashes, which are zero only
// for null and for no headers.
type Content struct {
	Value, Key, Headers uint64
	// Time is the timestamp in milliseconds. It is negative if the record has none.
	Time int64
}

// Class returns the content with only its value and the given parts. Records of one class cannot be
// told apart after a copier that keeps only these parts.
func (c Content) Class(by Parts) Content {
	if !by.Has(Timestamp) || c.Time < 0 {
		c.Time = -1
	}
	if !by.Has(Key) {
		c.Key = 0
	}
	if !by.Has(Headers) {
		c.Headers = 0
	}
	return c
}

// Has reports whether the record has a timestamp, a key or headers.
func (c Content) Has(part Parts) bool { return c.Class(part) != c.Class(ValueOnly) }

// A Position is an offset of a partition.
type Position struct {
	Partition int32
	Offset    int64
}

// A Record is a hashed Kafka record.
type Record struct {
	Content
	Position
	// Bytes is the hash of the value's bytes. It differs from Value only with [Options.AsJSON] or [Options.AnyEncoding].
	Bytes uint64
	// Detail is nil without [Options.Detailed], and Excerpt without [Options.ExcerptBytes].
	Detail  *Detail
	Excerpt *Excerpt
	// Size is the length of the key and the value.
	Size int32
	// JSON means that the value begins like a JSON object or array.
	JSON bool
	// Stamped means that the broker set the timestamp.
	Stamped       bool
	Transactional bool
	// Aborted is set only with [Options.MarkAborted].
	Aborted bool
}

// A Detail shows which header differs between two records, and whether a parser would notice how
// their JSON differs.
type Detail struct {
	// StrictValue is the same for values that are equal by [jsoneq.Strict].
	StrictValue uint64
	// Headers holds the first headers.
	Headers []Header
}

// mostHeaders is how many headers a [Detail] has.
const mostHeaders = 64

// A Header has the hashes of its value, and of that value in base64.
type Header struct {
	Name          string
	Value, Base64 uint64
}

// An Excerpt has the first bytes of a record's key and value, and their full sizes.
type Excerpt struct {
	Key, Value         []byte
	KeySize, ValueSize int
}

// record hashes a Kafka record into r, and returns r.
func (c *Cluster) record(r *Record, in *kgo.Record) *Record {
	raw := c.hash.Bytes(in.Value)
	*r = Record{
		Value: raw, Key: c.hash.Bytes(in.Key), Time: in.Timestamp.UnixMilli(),
		Position:      Position{in.Partition, in.Offset},
		Bytes:         raw,
		Size:          int32(len(in.Key) + len(in.Value)),
		JSON:          looksLikeJSON(in.Value),
		Stamped:       peek.Stamped(in),
		Transactional: in.Attrs.IsTransactional(),
	}
	if isDocument := c.AsJSON && r.JSON; isDocument || c.AnyEncoding {
		canonical, _ := c.hash.JSON(in.Value) // zero for a value that is not JSON
		r.Value = cmp.Or(canonical, raw)
	}
	if c.AnyEncoding {
		for header := range slices.Chunk(in.Headers, 1) {
			r.Headers += c.hash.Headers(header) // a sum does not depend on the order
		}
	} else {
		r.Headers = c.hash.Headers(in.Headers)
	}
	if c.Detailed {
		r.Detail = c.detail(in)
	}
	if c.ExcerptBytes > 0 {
		r.Excerpt = &Excerpt{c.excerpt(in.Key), c.excerpt(in.Value), len(in.Key), len(in.Value)}
	}
	return r
}

func (c *Cluster) detail(in *kgo.Record) *Detail {
	value, isJSON := jsoneq.Strict(in.Value)
	if !isJSON {
		value = in.Value
	}
	var headers []Header
	for _, h := range in.Headers[:min(len(in.Headers), mostHeaders)] {
		encoded := base64.StdEncoding.AppendEncode(nil, h.Value)
		headers = append(headers, Header{h.Key, c.hash.Bytes(h.Value), c.hash.Bytes(encoded)})
	}
	return &Detail{c.hash.Bytes(value), headers}
}

// excerpt copies the start of b, so that the batch that contains b can be freed.
func (c *Cluster) excerpt(b []byte) []byte { return bytes.Clone(b[:min(len(b), c.ExcerptBytes)]) }

func looksLikeJSON(b []byte) bool {
	b = bytes.TrimLeft(b, " \t\r\n")
	return len(b) > 0 && (b[0] == '{' || b[0] == '[')
}

// Sorted joins lists of records, and sorts them by partition and offset. It keeps one record of each position.
func Sorted(lists ...[]*Record) []*Record {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b *Record) int { return a.Compare(b.Position) })
	return slices.CompactFunc(all, func(a, b *Record) bool { return a.Position == b.Position })
}

// Compare orders by partition, and then by offset.
func (p Position) Compare(o Position) int {
	return cmp.Or(cmp.Compare(p.Partition, o.Partition), cmp.Compare(p.Offset, o.Offset))
}

// ByTime orders records by their timestamps.
func ByTime(a, b *Record) int { return cmp.Compare(a.Time, b.Time) }

// IsTransactional reports whether a record was written in a transaction.
func IsTransactional(r *Record) bool { return r.Transactional }
