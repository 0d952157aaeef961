package delivery

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/proof"
)

// digest is a hash with a random seed for each run. Only null has the digest 0.
type digest = uint64

// hasher makes digests.
type hasher struct {
	proof.Hasher
	secret string
	// asJSON gives values that are equal as JSON the same digest.
	asJSON bool
}

func newHasher() hasher { return hasher{Hasher: proof.NewHasher(), secret: rand.Text()} }

// show returns a name for a digest from which a short key cannot be found by brute force.
func (h hasher) show(d digest) string {
	sum := sha256.Sum256(fmt.Append(nil, h.secret, d))
	return hex.EncodeToString(sum[:8])
}

// value returns the digest by which a value is compared, and the digest of its bytes.
func (h hasher) value(b []byte) (compared, raw digest) {
	raw = h.Bytes(b)
	if h.asJSON && looksLikeJSON(b) {
		if asJSON, ok := h.JSON(b); ok {
			return asJSON, raw
		}
	}
	return raw, raw
}

// looksLikeJSON reports whether b begins like a JSON object or array.
func looksLikeJSON(b []byte) bool {
	if len(b) > 0 && b[0] <= ' ' {
		b = bytes.TrimLeft(b, " \t\r\n")
	}
	return len(b) > 0 && (b[0] == '{' || b[0] == '[')
}

// content identifies a record by its hashed parts. It is used as a map key.
type content struct {
	value, key, headers digest
	time                int64 // milliseconds; negative: the record has none
}

func (h hasher) content(r *kgo.Record, value digest) content {
	return content{value: value, key: h.Bytes(r.Key), headers: h.Headers(r.Headers), time: r.Timestamp.UnixMilli()}
}

// preservedParts says which parts of a record the sink preserves, besides the value.
type preservedParts struct{ time, key, headers bool }

// class returns the content without the parts that the sink does not preserve. Contents of
// one class cannot be told apart on the target.
func (c content) class(by preservedParts) content {
	if !by.time || c.time < 0 { // the copy of a record without a timestamp gets a new one
		c.time = -1
	}
	if !by.key {
		c.key = 0
	}
	if !by.headers {
		c.headers = 0
	}
	return c
}
