package kafkaread

import (
	"encoding/binary"

	"github.com/pierrec/lz4/v4"
)

// The parts of an LZ4 frame that Kafka's producers use.
const (
	lz4Magic = 0x184d2204
	// lz4Flags is version 1 with independent blocks. The next two flags may be added.
	lz4Flags, lz4HasSize, lz4HasChecksum = 0x60, 0x08, 0x04
	lz4Stored                            = 1 << 31 // in a block's size
)

// unlz4 decompresses a usual LZ4 frame into the capacity of buf. It returns false for anything
// else, and if buf is too small. It is much faster than [lz4.Reader], which copies
// every block and computes a checksum that the batch's own makes redundant.
func unlz4(buf, in []byte) ([]byte, bool) {
	const flagsAt, shortHeader = 4, 7
	if len(in) < shortHeader || binary.LittleEndian.Uint32(in) != lz4Magic || in[flagsAt]&^(lz4HasSize|lz4HasChecksum) != lz4Flags {
		return nil, false
	}
	// Each of the two flags happens to equal the size of its field.
	at, trailer := shortHeader+int(in[flagsAt]&lz4HasSize), int(in[flagsAt]&lz4HasChecksum)
	for buf = buf[:0]; at+4 <= len(in); {
		word := binary.LittleEndian.Uint32(in[at:])
		size := int(word &^ lz4Stored)
		at += 4
		if word == 0 {
			return buf, at+trailer == len(in)
		}
		if size > len(in)-at {
			break
		}
		block := in[at : at+size]
		at += size
		if word&lz4Stored != 0 {
			buf = append(buf, block...)
			continue
		}
		n, err := lz4.UncompressBlock(block, buf[len(buf):cap(buf)])
		if err != nil {
			break
		}
		buf = buf[:len(buf)+n]
	}
	return nil, false
}
