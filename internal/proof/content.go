package proof

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"github.com/twmb/franz-go/pkg/kgo"
)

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
