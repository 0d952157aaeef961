package kafkaread

import (
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/s2"
)

// The parts of an LZ4 frame that Kafka's producers use.
const (
	lz4Magic = 0x184d2204
	// lz4Flags is version 1 with independent blocks. The next two flags may be added.
	lz4Flags, lz4HasSize, lz4HasChecksum = 0x60, 0x08, 0x04
	lz4Stored                            = 1 << 31 // in a block's size
)

// unlz4 decompresses a usual LZ4 frame into the decoder's buffer, and returns false for anything
// else. It takes half the time of franz-go's decompressor, which holds two buffers of up to 4 MiB
// and computes a checksum that the batch's own makes redundant.
func (d *decoder) unlz4(in []byte) ([]byte, bool) {
	const flagsAt, shortHeader = 4, 7
	if len(in) < shortHeader || binary.LittleEndian.Uint32(in) != lz4Magic || in[flagsAt]&^(lz4HasSize|lz4HasChecksum) != lz4Flags {
		return nil, false
	}
	// Each of the two flags happens to equal the size of its field.
	at, trailer := shortHeader+int(in[flagsAt]&lz4HasSize), int(in[flagsAt]&lz4HasChecksum)
	for buf := d.buf[:0]; at+4 <= len(in); {
		word := binary.LittleEndian.Uint32(in[at:])
		size := int(word &^ lz4Stored)
		if at += 4; word == 0 {
			return buf, at+trailer == len(in)
		}
		if size > len(in)-at {
			break
		}
		block := in[at : at+size]
		if at += size; word&lz4Stored != 0 {
			buf = append(buf, block...)
			continue
		}
		var ok bool
		if buf, ok = d.appendLZ4Block(buf, block); !ok {
			break
		}
	}
	return nil, false
}

// appendLZ4Block decompresses a block by converting it to S2, whose blocks begin with their size.
func (d *decoder) appendLZ4Block(buf, block []byte) ([]byte, bool) {
	const sizeRoom, largest = binary.MaxVarintLen64, 4 << 20
	d.converted = slices.Grow(d.converted[:0], sizeRoom+2*len(block)+64)
	out, n, err := new(s2.LZ4Converter).ConvertBlock(d.converted[:sizeRoom], block)
	if err != nil || n > largest {
		return nil, false
	}
	var size [sizeRoom]byte
	length := binary.PutUvarint(size[:], uint64(n))
	out = out[sizeRoom-length:]
	copy(out, size[:length])
	buf = slices.Grow(buf, n)
	_, err = s2.Decode(buf[len(buf):len(buf)+n], out)
	return buf[:len(buf)+n], err == nil
}
