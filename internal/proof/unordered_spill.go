package proof

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
)

// entry is what an unordered comparison keeps of a record. It holds no record contents.
type entry struct {
	sum    sum
	key    uint64 // the hash of the key, if the entry is filed by key; otherwise null
	offset int64
	time   int64  // as in [parts]
	log    uint32 // the index of the partition in unordered.logs
	// tombstone is set if the entry is filed by key and the record has no value. An entry
	// that is filed by digest has superseded set if another entry files the record by key.
	tombstone, superseded bool
	// These are for source records; see [logState.date].
	backdated, dated bool
}

const (
	entryBytes = 45
	// spillEntries is how many entries stay in memory.
	spillEntries = 1 << 19
)

// hash is equal for all entries that must be compared with each other.
func (e entry) hash() uint64 {
	if e.key != null {
		return e.key
	}
	return e.sum.a
}

func (e entry) appendTo(b []byte) []byte {
	for _, n := range [...]uint64{e.sum.a, e.sum.b, e.key, uint64(e.offset), uint64(e.time)} {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	b = binary.LittleEndian.AppendUint32(b, e.log)
	var flags byte
	for bit, set := range [...]bool{e.tombstone, e.superseded, e.backdated, e.dated} {
		if set {
			flags |= 1 << bit
		}
	}
	return append(b, flags)
}

func decodeEntry(b []byte) entry {
	le := binary.LittleEndian
	return entry{
		sum{le.Uint64(b), le.Uint64(b[8:])},
		le.Uint64(b[16:]), int64(le.Uint64(b[24:])), int64(le.Uint64(b[32:])), le.Uint32(b[40:]),
		b[44]&1 != 0, b[44]&2 != 0, b[44]&4 != 0, b[44]&8 != 0,
	}
}

// spill divides entries into buckets by one byte of their hash, and moves them to a temporary
// file whenever it holds limit of them. A bucket keeps the order in which entries were added.
type spill struct {
	limit   int
	shift   int // selects the byte of the hash
	entries int
	buckets [256]spillBucket
	file    *os.File
	size    int64
	err     error // why entries could not be stored; nothing is added after it
}

type spillBucket struct {
	chunks  []spillChunk
	tail    []byte // the entries that are still in memory
	entries int
	hash    uint64 // of the last entry
	mixed   bool   // the hashes differ, so the bucket can be divided
}

type spillChunk struct{ at, bytes int64 }

func (s *spill) add(e entry) {
	if s.err != nil {
		return
	}
	b := &s.buckets[byte(e.hash()>>s.shift)]
	if b.entries > 0 && b.hash != e.hash() {
		b.mixed = true
	}
	b.tail = e.appendTo(b.tail)
	b.hash = e.hash()
	b.entries++
	if s.entries++; s.entries%s.limit == 0 {
		s.err = spillError(s.flush())
	}
}

func (s *spill) flush() (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "flinkmm2-digests-"); err != nil {
			return err
		}
		// Without a name, the file disappears even if the process is killed. Windows refuses
		// to remove an open file, so close tries again.
		_ = os.Remove(s.file.Name())
	}
	for i := range s.buckets {
		if b := &s.buckets[i]; len(b.tail) > 0 {
			if _, err := s.file.Write(b.tail); err != nil {
				return err
			}
			b.chunks = append(b.chunks, spillChunk{s.size, int64(len(b.tail))})
			s.size += int64(len(b.tail))
			b.tail = b.tail[:0]
			if cap(b.tail) > 2*entryBytes*s.limit/len(s.buckets) {
				b.tail = nil // only about an equal share of the memory is kept for reuse
			}
		}
	}
	return nil
}

func (s *spill) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}

// entryScan passes every entry of a bucket to fn. It can be called repeatedly.
type entryScan func(fn func(entry)) error

// eachBucket visits the buckets. A large bucket is divided first, so that the distinct hashes
// of one visit always fit in memory.
func (s *spill) eachBucket(visit func(entryScan) error) error {
	for i := range s.buckets {
		b, use := &s.buckets[i], visit
		if b.entries == 0 {
			continue
		}
		if b.mixed && b.entries > s.limit/4 {
			use = func(scan entryScan) error { return s.divide(scan, visit) }
		}
		if err := use(func(fn func(entry)) error { return s.scan(b, fn) }); err != nil {
			return err
		}
	}
	return nil
}

func (s *spill) divide(scan entryScan, visit func(entryScan) error) error {
	finer := &spill{limit: s.limit, shift: s.shift + 8}
	defer finer.close()
	if err := scan(finer.add); err != nil || finer.err != nil {
		return cmp.Or(err, finer.err)
	}
	return finer.eachBucket(visit)
}

func (s *spill) scan(b *spillBucket, fn func(entry)) error {
	decode := func(data []byte) {
		for ; len(data) > 0; data = data[entryBytes:] {
			fn(decodeEntry(data))
		}
	}
	var buf []byte
	for _, c := range b.chunks {
		buf = slices.Grow(buf[:0], int(c.bytes))[:c.bytes]
		if _, err := s.file.ReadAt(buf, c.at); err != nil {
			return spillError(err)
		}
		decode(buf)
	}
	decode(b.tail)
	return nil
}

func spillError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("keep record digests in the temporary directory %s: %w; set TMPDIR to a writable directory with %d bytes free for each record of both clusters",
		os.TempDir(), err, 2*entryBytes)
}
