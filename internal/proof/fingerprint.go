package proof

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/maphash"
	"math"
	"math/bits"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof/jsoneq"
)

// Print is the fingerprint of one record: its offset, a digest of everything that a copy
// must keep, and short hashes of its parts. The short hashes only show which parts of two
// records differ. A Print holds no record contents.
type Print struct {
	offset int64
	sum    sum
	parts  parts
}

// sum is a 128-bit digest made of two 64-bit hashes. Each Digester draws new seeds, so
// record contents cannot be chosen to collide. Two different records with equal sums could
// hide a loss; among 10^9 records the chance is about 10^-21.
type sum struct{ a, b uint64 }

// parts holds a hash of each part of a record. The reserved values null and empty mark
// parts that are no evidence: two null keys do not show that one record was derived from
// the other.
type parts struct {
	key            uint64 // 64 bits, because compaction checks depend on it
	value, headers uint32
	time           int64 // milliseconds, or untimed
}

const (
	null    = 0 // no key, no value, no headers
	empty   = 1 // zero bytes
	untimed = math.MinInt64
)

// Digester turns records into prints. Each Digester draws its own key, so a short value
// cannot be found by brute force from a digest in a report. Prints can therefore be
// compared only if they come from one Digester.
//
// [Digester.Print] is not safe for concurrent use.
type Digester struct {
	a, b   seeds
	ignore Ignore
	buf    []byte
}

// seeds is the key of one half of a sum.
type seeds struct {
	key, value, headers maphash.Seed
	json                maphash.Seed // not the seed of values, because one of them may equal a canonical form
	time                uint64       // odd
}

func newSeeds() seeds {
	return seeds{maphash.MakeSeed(), maphash.MakeSeed(), maphash.MakeSeed(), maphash.MakeSeed(), maphash.String(maphash.MakeSeed(), "time") | 1}
}

// Ignore names the parts of a record that are not compared. An ignored part counts as null.
type Ignore struct {
	Key, Headers bool
	// NamedHeaders are left out of a record's headers. The others are compared in their order.
	NamedHeaders []string
	// JSONNotation compares values that are JSON by [jsoneq.Strict].
	JSONNotation bool
}

// NewDigester returns a Digester with seeds of its own, which leaves out the ignored parts.
func NewDigester(ignore Ignore) *Digester {
	return &Digester{a: newSeeds(), b: newSeeds(), ignore: ignore}
}

// Timestamps says whether a partition's timestamps are compared.
type Timestamps uint8

const (
	// Kept timestamps are those of the source records: the target topic has
	// message.timestamp.type=CreateTime, the default.
	Kept Timestamps = iota
	// Stamped timestamps are set by the target (LogAppendTime), and are not compared.
	Stamped
)

// Print digests key, value, headers in their order, and the timestamp when it
// is kept. Null differs from empty in keys, values and header values.
func (d *Digester) Print(r *kgo.Record, ts Timestamps) Print {
	raw := kafkaread.RecordOf(r, d.buf)
	if raw.Headers != nil {
		d.buf = raw.Headers
	}
	return d.printOf(&raw, ts)
}

// A Sum is equal for two records of one Digester exactly if their compared parts are.
type Sum = sum

// Sum returns the digest of a record that was read in place. It is safe for concurrent use.
func (d *Digester) Sum(r *kafkaread.Record, ts Timestamps) Sum { return d.printOf(r, ts).sum }

// printOf is Print for a record that was read in place. It is safe for concurrent use.
func (d *Digester) printOf(r *kafkaread.Record, ts Timestamps) (p Print) {
	d.digest(&p, r, ts)
	return p
}

// digestAll returns the prints of records, in the memory of buf. It is safe for concurrent use.
func (d *Digester) digestAll(buf []Print, records []kafkaread.Record, ts Timestamps) []Print {
	prints := slices.Grow(buf[:0], len(records))[:len(records)]
	for i := range records {
		d.digest(&prints[i], &records[i], ts)
	}
	return prints
}

// digest is printOf without a copy of the result.
func (d *Digester) digest(p *Print, r *kafkaread.Record, ts Timestamps) {
	var key, headers sum // null
	if r.Key != nil && !d.ignore.Key {
		key = sum{hash(d.a.key, r.Key), hash(d.b.key, r.Key)}
	}
	switch {
	case r.Headers == nil || d.ignore.Headers:
	case len(d.ignore.NamedHeaders) > 0:
		headers = d.otherHeaders(r.Headers)
	default:
		headers = sum{hash(d.a.headers, r.Headers), hash(d.b.headers, r.Headers)}
	}
	value := sum{hash(d.a.value, r.Value), hash(d.b.value, r.Value)}
	if d.ignore.JSONNotation {
		value = d.asJSON(r.Value, value)
	}
	time := int64(untimed)
	if ts == Kept {
		time = r.Timestamp
	}
	p.offset = r.Offset
	p.sum = sum{join(key.a, value.a, headers.a, uint64(time)*d.a.time), join(key.b, value.b, headers.b, uint64(time)*d.b.time)}
	p.parts = parts{key: key.a, value: narrow(value.a), headers: narrow(headers.a), time: time}
}

// otherHeaders digests the encoded headers that are not ignored by name.
func (d *Digester) otherHeaders(encoded []byte) sum {
	var usual [256]byte
	kept := usual[:0]
	for len(encoded) > 0 {
		length, n := binary.Varint(encoded)
		name := encoded[n : n+int(length)]
		end := n + len(name)
		length, n = binary.Varint(encoded[end:])
		end += n + int(max(length, 0))
		if !slices.ContainsFunc(d.ignore.NamedHeaders, func(ignored string) bool { return ignored == string(name) }) {
			kept = append(kept, encoded[:end]...)
		}
		encoded = encoded[end:]
	}
	if len(kept) == 0 {
		return sum{null, null}
	}
	return sum{hash(d.a.headers, kept), hash(d.b.headers, kept)}
}

// asJSON digests a value without its JSON notation. A value that is not JSON keeps its digest raw.
func (d *Digester) asJSON(value []byte, raw sum) sum {
	canonical, ok := jsoneq.Strict(value)
	if !ok {
		return raw
	}
	return sum{hash(d.a.json, canonical), hash(d.b.json, canonical)}
}

func hash(seed maphash.Seed, b []byte) uint64 {
	switch {
	case b == nil:
		return null
	case len(b) == 0:
		return empty
	}
	return max(maphash.Bytes(seed, b), empty+1)
}

// join combines the hashes of a record's parts. Their seeds are independent, so XOR loses
// nothing; the rotations keep null and empty in different parts apart. The rest is
// SplitMix64's finalizer, a bijection after which sums of related records are unrelated.
func join(key, value, headers, time uint64) uint64 {
	h := key ^ bits.RotateLeft64(value, 16) ^ bits.RotateLeft64(headers, 32) ^ time
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

func narrow(h uint64) uint32 {
	if h <= empty {
		return uint32(h)
	}
	return max(uint32(h), empty+1)
}

// differ names the parts in which two records differ.
func (p parts) differ(o parts) []string {
	var names []string
	if p.key != o.key {
		names = append(names, "key")
	}
	if p.value != o.value {
		names = append(names, "value")
	}
	if p.headers != o.headers {
		names = append(names, "headers")
	}
	if p.time != o.time {
		names = append(names, "timestamp")
	}
	return names
}

// resembles reports whether two different records share any meaningful part. It is used
// only where the position in the sequence also suggests a match.
func (p parts) resembles(o parts) bool {
	sameKey := p.key == o.key && p.key > empty
	sameValue := p.value == o.value && p.value > empty
	sameHeaders := p.headers == o.headers && p.headers > empty
	sameTime := p.time == o.time && p.time != untimed
	return sameKey || sameValue || sameHeaders || sameTime
}

// copies reports whether p must have been derived from o, even if no later record confirms
// its position. That requires the same kept timestamp and at least one other equal part,
// or the same key and the same meaningful value.
func (p parts) copies(o parts) bool {
	if p.time == o.time && p.time != untimed {
		return p.key == o.key || p.value == o.value || p.headers == o.headers
	}
	return p.value == o.value && p.value > empty && p.key == o.key
}

// Content hashes the same parts as a [Print], except the timestamp. It uses no seeds, so
// the result can be stored in a file and compared by another run. For the same reason a
// short value can be found by brute force, so the result must not appear in a report.
func Content(r *kgo.Record) [sha256.Size]byte {
	body := appendHeaders(nil, []kgo.RecordHeader{{Value: r.Key}, {Value: r.Value}})
	return sha256.Sum256(appendHeaders(body, r.Headers))
}

// appendHeaders writes lengths, and -1 for null, so that no two lists of headers
// have the same encoding. An empty list adds no bytes.
func appendHeaders(b []byte, hs []kgo.RecordHeader) []byte {
	for i := range hs {
		b = binary.LittleEndian.AppendUint32(b, uint32(len(hs[i].Key)))
		b = append(b, hs[i].Key...)
		if hs[i].Value == nil {
			b = binary.LittleEndian.AppendUint32(b, math.MaxUint32)
			continue
		}
		b = binary.LittleEndian.AppendUint32(b, uint32(len(hs[i].Value)))
		b = append(b, hs[i].Value...)
	}
	return b
}
