package kafkaread

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestEveryKindOfLZ4FrameIsDecompressed(t *testing.T) {
	noise := make([]byte, 100<<10) // is stored, not compressed
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	want := slices.Concat(noise, bytes.Repeat([]byte("orders "), 100<<10))
	for name, tt := range map[string]struct {
		option lz4.Option
		usual  bool
	}{
		"as Java writes it":    {lz4.ChecksumOption(false), true},
		"with a checksum":      {lz4.ChecksumOption(true), true},
		"with a size":          {lz4.SizeOption(uint64(len(want))), true},
		"with block checksums": {lz4.BlockChecksumOption(true), false},
	} {
		var frame bytes.Buffer
		w := lz4.NewWriter(&frame)
		if err := w.Apply(lz4.BlockSizeOption(lz4.Block64Kb), tt.option); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(want); err != nil || w.Close() != nil {
			t.Fatal(err)
		}
		in, room := frame.Bytes(), make([]byte, len(want))
		if got, ok := unlz4(room, in); ok != tt.usual || ok && !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes, %t", name, len(got), ok)
		}
		if _, ok := unlz4(room, in[:len(in)-1]); ok {
			t.Errorf("%s: a frame that is cut off was accepted", name)
		}
		// The first buffer is too small for this ratio.
		if got, err := newDecoder().decompress(in, kgo.CodecLz4); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes: %v", name, len(got), err)
		}
	}
}
