package connectrest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// An Offset is one entry of a connector's offsets. Each connector defines its own JSON
// objects for the partition and the offset. They are kept as raw JSON, so that numbers
// stay exact.
type Offset struct {
	Partition json.RawMessage `json:"partition"`
	// Offset is an object, or null to delete the entry. It has no omitempty, so that a
	// deletion is always explicit. Workers of Kafka 3.6 to 4.3 also treat a missing
	// member as a deletion.
	Offset json.RawMessage `json:"offset"`
}

// OffsetsBody is the body of GET and PATCH /connectors/NAME/offsets.
type OffsetsBody struct {
	Offsets []Offset `json:"offsets"`
}

// IsNull reports whether the entry has no offset. A worker briefly returns such entries
// after a deletion.
func (o Offset) IsNull() bool {
	return len(o.Offset) == 0 || string(trimJSON(o.Offset)) == "null"
}

// Clear returns the entry that deletes the stored offset of o's partition. A worker
// accepts a null offset for any partition, even a malformed one.
func (o Offset) Clear() Offset {
	return Offset{Partition: o.Partition, Offset: json.RawMessage("null")}
}

// trimJSON trims what JSON calls white space; Go's own set is larger.
func trimJSON(raw json.RawMessage) json.RawMessage { return bytes.Trim(raw, " \t\r\n") }

// objectMembers returns the members of a JSON object. A repeated key is an
// error: which value counts would depend on the reader.
func objectMembers(raw json.RawMessage) (map[string]json.RawMessage, error) {
	raw = trimJSON(raw)
	if len(raw) == 0 {
		return nil, errors.New("is empty")
	}
	if raw[0] != '{' {
		return nil, errors.New("is not a JSON object")
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(raw, &members); err != nil {
		return nil, fmt.Errorf("is not a JSON object: %w", err)
	}
	if countKeys(raw) != len(members) {
		return nil, errors.New("has a duplicate key")
	}
	return members, nil
}

// countKeys counts the keys of a valid JSON object, repeated ones too. The decoder cannot fail on it.
func countKeys(object []byte) (keys int) {
	d := json.NewDecoder(bytes.NewReader(object))
	_, _ = d.Token() // the opening brace
	for ; d.More(); keys++ {
		_, _ = d.Token()
		_ = d.Decode(new(json.RawMessage))
	}
	return keys
}

// Offsets returns all offsets stored under a connector's name, in no particular order.
// They include offsets left by an earlier connector with the same name.
//
// For a few seconds after a write, workers of every version may return status 200 with
// an incomplete list: see [Client.AwaitOffsets] and [Client.AwaitStableOffsets].
func (c *Client) Offsets(ctx context.Context, name string) ([]Offset, error) {
	var all offsetList
	if err := c.streamOffsets(ctx, name, &all); err != nil {
		return nil, err
	}
	return all.list(), nil
}

func (c *Client) streamOffsets(ctx context.Context, name string, sink offsetSink) error {
	return c.do(ctx, request{out: &offsetStream{sink: sink}, needs: featureOffsets, list: true}.on(name, "offsets"))
}

// AlterOffsets stores the given offsets and deletes those that are null. Other
// partitions are not changed. The worker does not check that the values make sense.
//
// AlterOffsets sends one request and trusts a successful response. Use
// [Client.AlterOffsetsInParts] to split a large list, or to read the offsets back. The
// write is atomic only if the worker has exactly-once support.
//
// The error is:
//
//   - [ErrNotStopped] if the connector is not STOPPED or still has tasks.
//   - [ErrBadRequest] if the list is empty, an offset is not set, a value is not a JSON
//     object, or a partition appears twice. Nothing is sent.
//   - [ErrOutcomeUnknown] if some or all of the offsets may have been stored.
func (c *Client) AlterOffsets(ctx context.Context, name string, offsets []Offset) error {
	if err := CheckName(name); err != nil {
		return err
	}
	if err := writable(name, offsets); err != nil {
		return err
	}
	return c.alter(ctx, name, offsets)
}

// changedOffsets is the response to a successful change (Kafka's Message).
type changedOffsets struct {
	Message string `json:"message"`
}

func (c *changedOffsets) check(string) error { return missing(c.Message == "", "message") }

// writable refuses offsets that cannot be written.
func writable(name string, offsets []Offset) (err error) {
	if len(offsets) == 0 {
		err = errors.New("there is nothing to alter")
	} else if !plainAscending(offsets) {
		err = checkEntries(offsets)
	}
	return badOffsets(name, err)
}

// badOffsets marks a problem with a list of offsets as [ErrBadRequest]. It returns nil if err is nil.
func badOffsets(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: offsets of connector %q: %w", ErrBadRequest, name, err)
}

// alter sends offsets that were found writable.
func (c *Client) alter(ctx context.Context, name string, offsets []Offset) error {
	r := request{method: http.MethodPatch, body: sendOffsets(offsets), needs: featureAlter, out: &changedOffsets{}}
	return c.settle(ctx, 2, r.on(name, "offsets"), func(ctx context.Context, within time.Duration) error {
		_, err := c.awaitStored(ctx, name, offsets, within)
		if e, ok := errors.AsType[*ReadBackError](err); ok && e.Reads > 0 {
			return fmt.Errorf("%w: %w", errNotSeen, err)
		}
		return err
	})
}

// AlterOffsetsOnceStopped waits like [Client.AwaitStopped] and then calls
// [Client.AlterOffsets]. Just after a stop, the worker that handles the write may still
// see tasks, so the write is retried while that worker rejects it.
//
// If the timeout "within" expires, nothing was written, and the error is a [*NotStoppedError] that
// lists the remaining tasks. AlterOffsetsOnceStopped does not send a stop request: see
// [Client.Stop].
func (c *Client) AlterOffsetsOnceStopped(ctx context.Context, name string, offsets []Offset, within time.Duration) error {
	start := c.clock.Now()
	for left, pause := within, minPoll; ; pause = min(2*pause, maxPoll) {
		status, err := c.awaitStopped(ctx, name, left)
		if err != nil {
			return err
		}
		err = c.AlterOffsets(ctx, name, offsets)
		if !errors.Is(err, ErrNotStopped) || errors.Is(err, ErrOutcomeUnknown) {
			return err
		}
		left = within - c.clock.Now().Sub(start)
		if left > 0 {
			sleepErr := c.clock.Sleep(ctx, min(pause, left))
			if sleepErr == nil {
				continue
			}
			err = ended(sleepErr, err)
		}
		return &NotStoppedError{Name: name, State: status.Connector.State, Tasks: status.Tasks, Err: err}
	}
}

// ResetOffsets deletes all offsets of a connector. It succeeds if there are none. It
// returns [ErrNotStopped] if the connector is not STOPPED or still has tasks.
//
// A worker resets only the partitions that it has already read, which may not be all of
// them just after a large write. Check the result with [Client.AwaitStableOffsets].
func (c *Client) ResetOffsets(ctx context.Context, name string) error {
	r := request{method: http.MethodDelete, needs: featureAlter, out: &changedOffsets{}}
	return c.settle(ctx, 2, r.on(name, "offsets"), func(ctx context.Context, within time.Duration) error {
		offsets, err := c.AwaitStableOffsets(ctx, name, resetQuiet, within)
		if err == nil && slices.ContainsFunc(offsets, func(o Offset) bool { return !o.IsNull() }) {
			err = fmt.Errorf("%w: %s still stored", errNotSeen, english.Phrase(len(offsets), "offset is", "offsets are"))
		}
		return err
	})
}

// resetQuiet is how long the offsets must stay empty before a reset with a lost
// response counts as done. A worker that is still loading 100,000 offsets shows none or
// some of them for up to 10 s.
const resetQuiet = 10 * time.Second

// ErrReadBack means that the stored offsets never matched the expected ones.
var ErrReadBack = hint.Sentinel(hint.Unknown, "offsets read back are not as expected", "{run:verify}")

// A ReadBackError describes how the last read differed from what was expected. It wraps
// [ErrReadBack]. It matches [context.DeadlineExceeded] or [context.Canceled] only if
// the caller's context ended.
type ReadBackError struct {
	Name string
	// Reads counts the complete responses.
	Reads int
	// Err describes the mismatch in the last complete response. If there was no such
	// response, or the wait ended early, Err is the failure.
	Err error
}

// Error names the connector and says how its offsets differ from the expected ones.
func (e *ReadBackError) Error() string {
	return fmt.Sprintf("%v: connector %q after %s: %v", ErrReadBack, e.Name, english.Count(e.Reads, "read"), e.Err)
}

// Unwrap returns ErrReadBack and the reason.
func (e *ReadBackError) Unwrap() []error { return []error{ErrReadBack, e.Err} }

// AwaitOffsets polls the offsets until the function want returns nil, or the timeout "within"
// expires. The function reports a mismatch as an error, for example by calling [DiffOffsets].
// Incomplete lists and status 500 are retried: after a write of 100,000 partitions, a worker
// took 10 s to return all of them.
//
// AwaitOffsets returns the last complete response. On timeout it also returns a
// [*ReadBackError]. A permanent error ends the wait immediately.
func (c *Client) AwaitOffsets(ctx context.Context, name string, want func([]Offset) error, within time.Duration) ([]Offset, error) {
	var last []Offset
	err := c.readBack(ctx, name, within, func(ctx context.Context) (lacks, err error) {
		got, err := c.withoutRetries().Offsets(ctx, name)
		if err != nil {
			return nil, err
		}
		last = got
		return want(got), nil
	})
	return last, err
}

// awaitStored is like AwaitOffsets for the entries of want, but does not keep the
// stored list in memory. equal says which entries the last complete response matched.
// It is nil if there was no such response.
func (c *Client) awaitStored(ctx context.Context, name string, want []Offset, within time.Duration) (equal []bool, err error) {
	table, err := newOffsetTable(want)
	if err != nil {
		return nil, badOffsets(name, err)
	}
	err = c.readBack(ctx, name, within, func(ctx context.Context) (lacks, err error) {
		check := storedCheck{want: table}
		if err := c.withoutRetries().streamOffsets(ctx, name, &check); err != nil {
			return nil, err
		}
		equal = check.equal
		return check.lacks(), nil
	})
	return equal, err
}

// AwaitStableOffsets polls the offsets until two successive complete responses, at least the
// duration "quiet" apart, are equal. The argument "within" is the timeout. Use it when the
// expected offsets are not known: to confirm that no offsets are stored, or that a stopped task
// has made its last commit.
//
// For a connector that has run, quiet must be at least the worker's
// offset.flush.timeout.ms (5 s by default). With a negative quiet, the first complete
// response is enough. The results and errors are those of [Client.AwaitOffsets].
func (c *Client) AwaitStableOffsets(ctx context.Context, name string, quiet, within time.Duration) ([]Offset, error) {
	var last []Offset // not nil after a complete response
	var since time.Time
	err := c.readBack(ctx, name, within, func(ctx context.Context) (lacks, err error) {
		now := c.clock.Now()
		if last != nil && now.Sub(since) < quiet {
			return nil, errNotDue
		}
		got, err := c.withoutRetries().Offsets(ctx, name)
		if err != nil {
			return nil, err
		}
		if quiet < 0 {
			last = got
		}
		if last == nil {
			lacks = fmt.Errorf("only one response within %v", within)
		} else if diff := DiffOffsets(last, got); diff != nil {
			lacks = fmt.Errorf("the offsets are still changing: %w", diff)
		}
		last = got
		since = now
		return lacks, nil
	})
	return last, err
}

// errNotDue means that it is too early for the next read.
var errNotDue = errors.New("the next read is not due")

// readBack polls until read gets a complete response that lacks nothing.
func (c *Client) readBack(ctx context.Context, name string, within time.Duration, read func(context.Context) (lacks, err error)) error {
	var lacks error
	reads := 0
	err := c.poll(ctx, within, func(ctx context.Context) (bool, error) {
		mismatch, err := read(ctx)
		switch {
		case errors.Is(err, errNotDue):
			return false, nil
		case err != nil:
			return false, err
		}
		reads++
		lacks = mismatch
		return lacks == nil, nil
	})
	switch {
	case err == nil:
		return nil
	case lacks == nil:
		lacks = err
	case !errors.Is(err, errExpired):
		lacks = fmt.Errorf("%w: %w", err, lacks)
	}
	if errors.Is(err, errExpired) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return &ReadBackError{Name: name, Reads: reads, Err: lacks}
	}
	return err
}

// offsetList collects entries with little garbage. Their text is stored in a few large
// blocks, and the final slice is allocated once its length is known.
type offsetList struct {
	blocks [][]byte
	sizes  []entrySizes
}

// entrySizes are the lengths of an entry's partition and offset, which share a block.
type entrySizes struct{ partition, offset int32 }

const blockSize = 64 << 10

func (l *offsetList) reset() { l.blocks, l.sizes = nil, nil }

func (l *offsetList) take(o Offset) error {
	n, last := len(o.Partition)+len(o.Offset), len(l.blocks)-1
	if last < 0 || cap(l.blocks[last])-len(l.blocks[last]) < n {
		l.blocks = append(l.blocks, make([]byte, 0, max(n, blockSize)))
		last++
	}
	l.blocks[last] = append(append(l.blocks[last], o.Partition...), o.Offset...)
	l.sizes = append(l.sizes, entrySizes{int32(len(o.Partition)), int32(len(o.Offset))})
	return nil
}

// list returns the entries, or an empty list if there are none.
func (l *offsetList) list() []Offset {
	list := make([]Offset, len(l.sizes))
	block, at := 0, 0
	text := func(n int32) json.RawMessage {
		if n == 0 {
			return nil
		}
		t := l.blocks[block][at : at+int(n) : at+int(n)]
		at += int(n)
		return t
	}
	for i, z := range l.sizes {
		if n := int(z.partition) + int(z.offset); n > 0 && at+n > len(l.blocks[block]) {
			block = block + 1
			at = 0
		}
		list[i] = Offset{Partition: text(z.partition), Offset: text(z.offset)}
	}
	return list
}

// maxNamed limits the number of partitions that a message lists.
const maxNamed = 3

// namePartitions names the first few partitions: "orders-0, orders-1, orders-2 and
// 97 more".
func namePartitions(offsets []Offset) string {
	var names []string
	for _, o := range offsets {
		names = append(names, namePartition(o.Partition))
	}
	return english.List(names, maxNamed)
}

// namePartition is TOPIC-PARTITION where the partition is a
// MirrorSourceConnector's, and its JSON where it is another connector's.
func namePartition(raw json.RawMessage) string {
	if k, err := mirrorPartitionOf(raw); err == nil {
		return k.TopicPartition.String()
	}
	return entryText(raw)
}
