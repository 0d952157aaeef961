package mm2record

import (
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	// ErrMalformed is returned for a record that is not in MirrorMaker 2's format.
	ErrMalformed = errors.New("malformed")
	// ErrVersion says that a record has a version other than 0, the only one up to Kafka 4.3.
	ErrVersion = errors.New("unknown version")
	// ErrTombstone says that a record has a valid key and a null value. MirrorMaker 2
	// writes none, but operators do, to remove a key from the compacted topic.
	ErrTombstone = errors.New("a tombstone")
)

// cursor reads the types of Kafka's protocol. After the first error it reads zero values.
type cursor struct {
	rest []byte
	err  error
}

func (c *cursor) fail(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
	}
}

func (c *cursor) take(n int, what string) []byte {
	if n > len(c.rest) {
		c.fail("the %s needs %s, %d %s left", what, english.Count(n, "byte"), len(c.rest), english.Agree(len(c.rest), "is", "are"))
	}
	if c.err != nil {
		return nil
	}
	b := c.rest[:n]
	c.rest = c.rest[n:]
	return b
}

// number reads a big-endian integer. No field of these records may be negative.
func (c *cursor) number(size int, what string) (n int64) {
	b := c.take(size, what)
	if len(b) > 0 && b[0] >= 0x80 {
		c.fail("the %s is negative", what)
		return 0
	}
	for _, digit := range b {
		n = n<<8 | int64(digit)
	}
	return n
}

func (c *cursor) version() {
	if v := c.number(2, "version"); v != 0 {
		c.err = fmt.Errorf("%w %d: only version 0 can be read", ErrVersion, v)
	}
}

func (c *cursor) offset(what string) offsetmap.NextOffset {
	next, _ := offsetmap.Next(c.number(8, what)) // never negative
	return next
}

func (c *cursor) time() time.Time {
	t := time.UnixMilli(c.number(8, "timestamp")).UTC()
	if t.Year() > 9999 { // JSON cannot represent such a time
		c.fail("the timestamp is after the year 9999")
	}
	return t
}

func (c *cursor) text(what string) string {
	b := c.take(int(c.number(2, "length of the "+what)), what)
	if !utf8.Valid(b) {
		c.fail("the %s is not UTF-8", what)
	}
	return string(b)
}

func (c *cursor) partition() offsetmap.TopicPartition {
	tp := offsetmap.TopicPartition{Topic: c.text("topic"), Partition: int32(c.number(4, "partition"))}
	if tp.Validate() != nil {
		c.fail("the topic name is not valid")
	}
	return tp
}

func (c *cursor) end() error {
	if len(c.rest) > 0 {
		c.fail("%s left over", english.Phrase(len(c.rest), "byte is", "bytes are"))
	}
	return c.err
}

// finish returns the record if key and value were both read to their ends.
func finish[T any](record T, kind string, key, value *cursor) (none T, _ error) {
	// A later version may have another key format, so a version error takes precedence.
	if err := key.end(); err != nil && !errors.Is(value.err, ErrVersion) {
		return none, fmt.Errorf("%s key: %w", kind, err)
	}
	if value.rest == nil {
		return none, fmt.Errorf("%s: %w", kind, ErrTombstone)
	}
	if err := value.end(); err != nil {
		return none, fmt.Errorf("%s value: %w", kind, err)
	}
	return record, nil
}
