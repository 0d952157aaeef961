package proof

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestAHasherSeparatesWhatACopyMustKeep(t *testing.T) {
	h := NewHasher()
	a, b := kgo.RecordHeader{Key: "a", Value: []byte("1")}, kgo.RecordHeader{Key: "b"}
	headers := func(hs ...kgo.RecordHeader) uint64 { return h.Headers(hs) }
	asJSON := func(value string) uint64 {
		sum, ok := h.JSON([]byte(value))
		if !ok {
			t.Fatalf("%s is not read as JSON", value)
		}
		return sum
	}
	for name, tt := range map[string]struct {
		x, y  uint64
		equal bool
	}{
		"null is zero":                 {h.Bytes(nil), 0, true},
		"no headers are zero":          {h.Headers([]kgo.RecordHeader{}), 0, true},
		"null and empty":               {h.Bytes(nil), h.Bytes([]byte{}), false},
		"the same headers":             {headers(a, b), headers(a, b), true},
		"reordered headers":            {headers(a, b), headers(b, a), false},
		"a null and an empty header":   {headers(b), headers(kgo.RecordHeader{Key: "b", Value: []byte{}}), false},
		"re-encoded JSON":              {asJSON(`{"a":1,"b":2}`), asJSON(`{"b": 2.0, "a": 1}`), true},
		"other JSON":                   {asJSON(`{"a":1}`), asJSON(`{"a":2}`), false},
		"JSON and its canonical bytes": {asJSON(`true`), h.Bytes([]byte(`true`)), false},
	} {
		if (tt.x == tt.y) != tt.equal {
			t.Errorf("%s: the hashes are %x and %x, want equal = %v", name, tt.x, tt.y, tt.equal)
		}
	}
	if _, ok := h.JSON([]byte(`{"a"`)); ok {
		t.Error("a truncated value is read as JSON")
	}
}
