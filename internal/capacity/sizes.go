package capacity

import (
	"bytes"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	noCodec = "none"
	// blockBytes is how much Kafka's lz4 compresses at a time.
	blockBytes = 64 << 10
	// framingBytes is about what a batch adds to each record.
	framingBytes = 8
)

// codecs is indexed by the compression bits of a record batch.
var codecs = []string{noCodec, "gzip", "snappy", "lz4", "zstd"}

type compressors map[string]kgo.Compressor

func newCompressors() compressors {
	all := compressors{}
	for name, codec := range map[string]kgo.CompressionCodec{
		"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	} {
		all[name], _ = kgo.DefaultCompressor(codec) // it fails only for an unknown codec
	}
	return all
}

// Sizes collects the sizes and the compression of sampled records. Add may be called concurrently.
type Sizes struct {
	// Codec is empty if no record was compressed.
	Codec string

	mu                      sync.Mutex
	records, headers, bytes int
	largest                 []byte // the key, the value and the headers
	block                   []byte // those of the first records
}

// Add adds a record to the sample.
func (s *Sizes) Add(r *kgo.Record) {
	content := slices.Concat(r.Key, r.Value)
	for _, h := range r.Headers {
		content = append(append(content, h.Key...), h.Value...)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records++
	s.headers += len(r.Headers)
	s.bytes += len(content)
	s.block = append(s.block, content[:min(len(content), blockBytes-len(s.block))]...)
	isLargest := len(content) > len(s.largest)
	if isLargest {
		s.largest = content
	}
	codec := int(r.Attrs.CompressionType())
	if prefer := isLargest || s.Codec == ""; prefer && codec > 0 && codec < len(codecs) {
		s.Codec = codecs[codec]
	}
}

// Largest returns the size of the largest record by codec, or nil if that record has at most 16 KiB.
func (s *Sizes) Largest() map[string]int {
	if len(s.largest) <= defaultBatch {
		return nil
	}
	return newCompressors().sizes(s.largest)
}

// total estimates the size of all records in full batches, by codec.
func (s *Sizes) total(c compressors) map[string]float64 {
	all := map[string]float64{}
	for codec, size := range c.sizes(s.block) {
		ratio := min(float64(size)/float64(max(len(s.block), 1)), 1)
		all[codec] = ratio*float64(s.bytes) + float64(framingBytes*s.records)
	}
	return all
}

func (c compressors) sizes(content []byte) map[string]int {
	all := map[string]int{noCodec: len(content)}
	for codec, compressor := range c {
		compressed, _ := compressor.Compress(new(bytes.Buffer), content)
		all[codec] = len(compressed)
	}
	return all
}
