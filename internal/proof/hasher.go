package proof

import (
	"hash/maphash"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/proof/jsoneq"
)

// A Hasher hashes single parts of a record as a [Digester] does. It is for callers that search
// a sample for copies, and do not know which parts the copier keeps. Its hashes have 64 bits,
// which is too few for a proof.
//
// Only null has the hash zero. Hashes can be compared only if they come from one Hasher, which
// is safe for concurrent use.
type Hasher struct{ seed maphash.Seed }

// NewHasher returns a Hasher with a seed of its own.
func NewHasher() Hasher { return Hasher{maphash.MakeSeed()} }

// Bytes hashes a key or a value.
func (h Hasher) Bytes(b []byte) uint64 { return hash(h.seed, b) }

// JSON returns the same hash for values that are equal as JSON; see [jsoneq.Canonical].
// ok is false for a value that is not JSON.
func (h Hasher) JSON(value []byte) (_ uint64, ok bool) {
	canonical, ok := jsoneq.Canonical(value)
	if !ok {
		return null, false
	}
	return max(^h.Bytes(canonical), empty+1), true // inverted, because another value may have these very bytes
}

// Headers hashes headers in their order. An empty list counts as null.
func (h Hasher) Headers(hs []kgo.RecordHeader) uint64 {
	if len(hs) == 0 {
		return null
	}
	var usual [256]byte
	return h.Bytes(appendHeaders(usual[:0], hs))
}
