package connectrest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// The default limits for one part of a large offset write. A worker does not limit the
// size of a request body, but it times a request out after 90 s. It writes each entry
// as a separate record (KafkaOffsetBackingStore). See "make bench-connect" for timings.
const (
	DefaultPartEntries = 1000
	DefaultPartBytes   = 1 << 20
)

// PartState says whether one part of an offset write is stored.
type PartState string

// The states of a part.
const (
	// PartNotWritten means that the part was not sent, or that the worker stored none
	// of it.
	PartNotWritten PartState = "not written"
	// PartWritten means that the worker or a read-back confirmed the part.
	PartWritten PartState = "written"
	// PartUnknown means that the part was sent and may be fully or partly stored, or
	// that the final read-back did not show all of it.
	PartUnknown PartState = "unknown"
)

// Part is one request of [Client.AlterOffsetsInParts].
type Part struct {
	// Number counts from 1 to Of.
	Number, Of int
	// Offsets is a subslice of the caller's list.
	Offsets []Offset
	State   PartState
}

// String returns the part's number and its first and last partition. If there is only
// one part, String lists just a few partitions.
func (p Part) String() string {
	n := len(p.Offsets)
	switch {
	case p.Of == 1 && n > 0:
		return namePartitions(p.Offsets)
	case n == 0:
		return fmt.Sprintf("part %d of %d", p.Number, p.Of)
	default:
		return fmt.Sprintf("part %d of %d (%s, %s to %s)",
			p.Number, p.Of, english.Count(n, "partition"), namePartition(p.Offsets[0].Partition), namePartition(p.Offsets[n-1].Partition))
	}
}

// PartsProgress reports the progress of [Client.AlterOffsetsInParts].
type PartsProgress struct {
	// Part is the one that was just written.
	Part Part
	// Written and Total count partitions.
	Written, Total int
}

// A PartsError reports the state of every part after [Client.AlterOffsetsInParts]
// failed. Pass it to [Client.ContinueOffsets] to continue.
type PartsError struct {
	// Name is the connector's name.
	Name string
	// Parts lists all parts in the order of sending.
	Parts []Part
	// Failed is the number of the part that failed. It is 0 if all parts were written
	// but the read-back never matched.
	Failed int
	// Err says what failed.
	Err error
}

// In returns the parts that have the given state.
func (e *PartsError) In(state PartState) []Part {
	var in []Part
	for _, p := range e.Parts {
		if p.State == state {
			in = append(in, p)
		}
	}
	return in
}

// Error names the failed part, the cause and the state of all parts.
func (e *PartsError) Error() string {
	what := fmt.Sprintf("all offsets were sent, in %d parts", len(e.Parts))
	switch {
	case e.Failed > 0 && e.Failed <= len(e.Parts):
		what = e.Parts[e.Failed-1].String()
	case len(e.Parts) == 1:
		what = e.Parts[0].String() + ": sent"
	}
	text := fmt.Sprintf("offsets of connector %q: %s: %v", e.Name, what, e.Err)
	if errors.Is(e.Err, ErrTimedOut) {
		text += " (the worker stores smaller parts faster: see WithPartSize)"
	}
	clauses := []string{text}
	for _, state := range []PartState{PartWritten, PartUnknown, PartNotWritten} {
		if parts := e.In(state); len(parts) > 0 && len(e.Parts) > 1 {
			clauses = append(clauses, fmt.Sprintf("%s: %s", state, describeParts(parts)))
		}
	}
	return strings.Join(clauses, "; ")
}

// Unwrap returns the underlying error.
func (e *PartsError) Unwrap() error { return e.Err }

// describeParts lists parts by runs of their numbers: "parts 1 to 6, 9 (6,012 …)".
func describeParts(parts []Part) string {
	var runs []string
	first, partitions := 0, 0
	for i, p := range parts {
		partitions += len(p.Offsets)
		if i+1 < len(parts) && parts[i+1].Number == p.Number+1 {
			continue
		}
		run := strconv.Itoa(p.Number)
		if i > first {
			run = fmt.Sprintf("%d to %d", parts[first].Number, p.Number)
		}
		runs = append(runs, run)
		first = i + 1
	}
	return fmt.Sprintf("%s %s (%s)",
		english.Agree(len(parts), "part", "parts"), restapi.Bound(english.Join(runs), 512), english.Count(partitions, "partition"))
}

// PartsOption changes how [Client.AlterOffsetsInParts] works.
type PartsOption func(*partsSettings) error

type partsSettings struct {
	entries, bytes int
	progress       func(PartsProgress)
	within         time.Duration
	skipReadBack   bool // the caller does the read-back
}

// WithPartSize limits the number of partitions and the body size of one part. Both must
// be positive. The defaults are [DefaultPartEntries] and [DefaultPartBytes].
func WithPartSize(partitions, bytes int) PartsOption {
	return func(s *partsSettings) error {
		if partitions < 1 || bytes < 1 {
			return fmt.Errorf("the size of a part is %d partitions and %d bytes, both must be positive", partitions, bytes)
		}
		s.entries = partitions
		s.bytes = bytes
		return nil
	}
}

// WithPartsProgress calls report after each part that was written, before the
// next one is sent. By default, nothing is reported.
func WithPartsProgress(report func(PartsProgress)) PartsOption {
	return func(s *partsSettings) error {
		if report == nil {
			return errors.New("the progress function is nil")
		}
		s.progress = report
		return nil
	}
}

// WithPartsReadBack sets the timeout of the final read-back, which waits until all
// written offsets are visible. Other stored offsets are ignored. The default is
// [RetryPolicy.ReadBack].
func WithPartsReadBack(within time.Duration) PartsOption {
	return func(s *partsSettings) error {
		if within <= 0 {
			return fmt.Errorf("the read-back timeout is %v, it must be positive", within)
		}
		s.within = within
		s.skipReadBack = false
		return nil
	}
}

// WithoutPartsReadBack skips the final read-back. A part with an unknown outcome is
// still read back.
func WithoutPartsReadBack() PartsOption {
	return func(s *partsSettings) error {
		s.skipReadBack = true
		return nil
	}
}

// AlterOffsetsInParts is like [Client.AlterOffsets], for lists of any size. It
// validates the whole list, then splits it into parts that a worker can store well
// within its 90 s timeout. It sends the parts in order and finally reads all written
// offsets back.
//
// Without exactly-once support on the worker, an unfinished part may be partly stored.
// A part with an unknown outcome is read back before anything else is sent.
//
// The first failed part ends the call with a [*PartsError]. Parts that were written
// stay written, because Connect cannot store several requests atomically. To continue,
// call [Client.ContinueOffsets] or repeat the call: writing an offset twice is
// harmless.
func (c *Client) AlterOffsetsInParts(ctx context.Context, name string, offsets []Offset, opts ...PartsOption) error {
	s, err := c.partsSettings(name, opts)
	if err != nil {
		return err
	}
	if err := writable(name, offsets); err != nil {
		return err
	}
	parts, err := cutParts(offsets, s.entries, s.bytes)
	if err != nil {
		return badOffsets(name, err)
	}
	return c.sendParts(ctx, &PartsError{Name: name, Parts: parts}, offsets, s)
}

// ContinueOffsets continues a failed call of [Client.AlterOffsetsInParts]. It reads
// back the parts with an unknown outcome, sends every part that is not stored, and then
// reads all offsets back.
//
// Pass the same opts as in the first call. The parts keep their original size. The argument
// failed is not modified. A new [*PartsError] again covers all parts.
func (c *Client) ContinueOffsets(ctx context.Context, failed *PartsError, opts ...PartsOption) error {
	if failed == nil {
		return fmt.Errorf("%w: ContinueOffsets needs the PartsError of a failed call, but got nil", ErrBadRequest)
	}
	s, err := c.partsSettings(failed.Name, opts)
	if err != nil {
		return err
	}
	e := &PartsError{Name: failed.Name, Parts: slices.Clone(failed.Parts)}
	var all []Offset
	for _, p := range e.Parts {
		all = append(all, p.Offsets...)
	}
	if err := writable(e.Name, all); err != nil {
		return err
	}
	if err := c.readUnknown(ctx, e, s); err != nil {
		return err
	}
	return c.sendParts(ctx, e, all, s)
}

// readUnknown reads back all parts with an unknown outcome in one wait, instead of one
// wait for each. Parts that are fully visible become written. The others stay unknown.
func (c *Client) readUnknown(ctx context.Context, e *PartsError, s partsSettings) error {
	var unknown []*Part
	var list []Offset
	for i := range e.Parts {
		if p := &e.Parts[i]; p.State == PartUnknown {
			unknown = append(unknown, p)
			list = append(list, p.Offsets...)
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	equal, err := c.awaitStored(ctx, e.Name, list, s.within)
	if onlyDiffers := equal != nil && ctx.Err() == nil && errors.Is(err, ErrReadBack); err != nil && !onlyDiffers {
		e.Failed = unknown[0].Number
		e.Err = fmt.Errorf("%w: reading the part back before resending it: %w", ErrOutcomeUnknown, err)
		return e
	}
	for _, p := range unknown {
		p.State, equal = stateOf(*p, equal)
	}
	return nil
}

// stateOf returns the state that a read-back shows for a part. equal begins with the part's
// entries, and rest is what follows them.
func stateOf(p Part, equal []bool) (state PartState, rest []bool) {
	n := len(p.Offsets)
	if slices.Contains(equal[:n], false) {
		return PartUnknown, equal[n:]
	}
	return PartWritten, equal[n:]
}

func (c *Client) partsSettings(name string, opts []PartsOption) (partsSettings, error) {
	s := partsSettings{entries: DefaultPartEntries, bytes: DefaultPartBytes, within: c.retry.ReadBack}
	if err := CheckName(name); err != nil {
		return s, err
	}
	for _, o := range opts {
		if err := o(&s); err != nil {
			return s, badOffsets(name, err)
		}
	}
	return s, nil
}

// cutParts splits a list into parts that exceed neither limit.
func cutParts(offsets []Offset, entries, bytes int) ([]Part, error) {
	var parts []Part
	frame := bodySize(nil)
	start, size := 0, frame
	end := func(i int) {
		parts = append(parts, Part{Number: len(parts) + 1, Offsets: offsets[start:i:i], State: PartNotWritten})
		start = i
		size = frame
	}
	for i, o := range offsets {
		n := entrySize(o)
		if frame+n > bytes {
			return nil, fmt.Errorf("entry %d, %s: needs a request body of %d bytes, but the limit for a part is %d (WithPartSize)", i, namePartition(o.Partition), frame+n, bytes)
		}
		if i-start == entries || size+n > bytes {
			end(i)
		}
		size += n
	}
	end(len(offsets))
	for i := range parts {
		parts[i].Of = len(parts)
	}
	return parts, nil
}

// sendParts sends the parts of e that are not written. e becomes the error.
func (c *Client) sendParts(ctx context.Context, e *PartsError, all []Offset, s partsSettings) error {
	progress := PartsProgress{Total: len(all)}
	for _, p := range e.Parts {
		if p.State == PartWritten {
			progress.Written += len(p.Offsets)
		}
	}
	for i := range e.Parts {
		p := &e.Parts[i]
		if p.State == PartWritten {
			continue
		}
		if err := c.alter(ctx, e.Name, p.Offsets); err != nil {
			// A part that was unknown stays unknown, even if a later attempt is
			// rejected.
			if errors.Is(err, ErrOutcomeUnknown) {
				p.State = PartUnknown
			}
			e.Failed = p.Number
			e.Err = err
			return e
		}
		p.State = PartWritten
		progress.Written += len(p.Offsets)
		progress.Part = *p
		c.log.DebugContext(ctx, "kafka connect offsets written", "connector", e.Name, "part", p.Number, "of", p.Of, "partitions", progress.Written, "total", progress.Total)
		if s.progress != nil {
			s.progress(progress)
		}
	}
	if s.skipReadBack {
		return nil
	}
	return c.readParts(ctx, e, all, s)
}

// readParts reads all offsets back. A part that is not fully visible becomes unknown.
func (c *Client) readParts(ctx context.Context, e *PartsError, all []Offset, s partsSettings) error {
	equal, err := c.awaitStored(ctx, e.Name, all, s.within)
	if err == nil {
		return nil
	}
	for i := 0; equal != nil && i < len(e.Parts); i++ {
		e.Parts[i].State, equal = stateOf(e.Parts[i], equal)
	}
	e.Err = err
	return e
}
