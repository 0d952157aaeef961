package offsetmap

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
)

var (
	// ErrPlan is returned for a file that this version cannot use as a plan: invalid JSON, a
	// wrong version or kind, an unknown or missing field, or a row that breaks a rule.
	ErrPlan = hint.Sentinel(hint.Drift, "not a usable plan", "{run:plan --replace}")
	// ErrEdited is returned when a plan's content does not match its digest.
	ErrEdited = hint.Sentinel(hint.Drift, "the plan was edited", "{run:plan --replace}")
	// ErrExpired is returned when a plan cannot be applied or started at the current time.
	ErrExpired = hint.Sentinel(hint.Drift, "the plan has expired", "{run:plan --replace}")
)

// Seal validates a body and returns it as a plan, with its findings sorted and its times
// truncated to seconds. It does not modify the caller's slices. The error wraps [ErrPlan]
// and lists every problem.
func Seal(body Body) (*Plan, error) {
	normalize(&body)
	slices.SortStableFunc(body.Findings, Finding.Compare)
	if err := body.validate(); err != nil {
		return nil, err
	}
	digest, err := body.Digest()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPlan, err)
	}
	return &Plan{APIVersion: APIVersion, Kind: PlanKind, Digest: digest, Body: body}, nil
}

// normalize copies the body's slices, and gives empty slices and times one form.
func normalize(b *Body) {
	b.Acceptances = collect.NonNil(b.Acceptances)
	b.Findings = collect.NonNil(b.Findings)
	b.Earlier = collect.NonNil(b.Earlier)
	for i := range b.Earlier {
		b.Earlier[i].Partitions = collect.NonNil(b.Earlier[i].Partitions)
	}
	b.Rows = collect.NonNil(b.Rows)
	b.Connector.ActiveTopics = slices.Clone(b.Connector.ActiveTopics) // null (not tracked) differs from an empty list
	if b.Savepoint != nil {
		s := *b.Savepoint
		s.Files = collect.NonNil(s.Files)
		b.Savepoint = &s
	}
	b.CreatedAt = At(b.CreatedAt.Time)
	b.ExpiresAt = At(b.ExpiresAt.Time)
}

// Digest returns the [Digest] of the body's JSON text. It encodes one row at a time, so that the
// text is never in memory as a whole.
func (b *Body) Digest() (string, error) {
	return b.digestWith(func(sum io.Writer) error {
		var e encoder
		for i := range b.Rows {
			raw, err := e.canonical(&b.Rows[i])
			if err != nil {
				return fmt.Errorf("row %s: %w", b.Rows[i], err)
			}
			writeElement(sum, i, raw)
		}
		return nil
	})
}

// digestWith returns the digest of the body with the canonical rows that writeRows writes.
func (b *Body) digestWith(writeRows func(sum io.Writer) error) (string, error) {
	var e encoder
	bare := *b
	bare.Rows = b.Rows[:0] // nil stays nil
	head, err := e.canonical(&bare)
	if err != nil {
		return "", err
	}
	from, _, _ := find(head, "rows")
	sum := sha256.New()
	sum.Write(head[:from+1]) // up to the opening bracket
	if err := writeRows(sum); err != nil {
		return "", err
	}
	sum.Write(head[from+1:])
	return digestText(sum.Sum(nil)), nil
}

// writeElement writes an element of an array to a hash, which cannot fail.
func writeElement(sum io.Writer, i int, element []byte) {
	if i > 0 {
		_, _ = sum.Write([]byte{','})
	}
	_, _ = sum.Write(element)
}

// encoder writes one value after the other in canonical form.
type encoder struct {
	json bytes.Buffer
	walk canonicalizer
	out  []byte
}

// canonical returns a text that is valid until the next call.
func (e *encoder) canonical(v any) ([]byte, error) {
	e.json.Reset()
	if err := json.NewEncoder(&e.json).Encode(v); err != nil {
		return nil, err
	}
	var err error
	e.out, err = e.walk.appendValid(e.out[:0], e.json.Bytes())
	return e.out, err
}

func digestText(sum []byte) string { return "sha256:" + hex.EncodeToString(sum) }

// Check returns an error unless p matches its digest and obeys the rules, as a plan from
// [Seal] or [ReadPlan] does. Call it before acting on a plan, so that a plan changed in
// memory is rejected like an edited file. The error wraps [ErrPlan] or [ErrEdited].
func (p *Plan) Check() error {
	if p == nil {
		return fmt.Errorf("%w: the plan is nil", ErrPlan)
	}
	if p.APIVersion != APIVersion || p.Kind != PlanKind {
		return fmt.Errorf("%w: version %q and kind %q, want %q and %q", ErrPlan, p.APIVersion, p.Kind, APIVersion, PlanKind)
	}
	digest, err := p.Body.Digest()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrPlan, err)
	}
	return p.checked(digest)
}

// checked validates the plan against the computed digest of its body, and against the
// rules.
func (p *Plan) checked(digest string) error {
	bad := p.Body.validate()
	switch {
	case digest != p.Digest && bad != nil:
		return fmt.Errorf("%w: its content has the digest %s, but the plan says %s: %w", ErrEdited, digest, p.Digest, bad)
	case digest != p.Digest:
		return fmt.Errorf("%w: its content has the digest %s, but the plan says %s", ErrEdited, digest, p.Digest)
	}
	return bad
}

// clockSkew is how far the local clock may be behind the clock that made the plan.
const clockSkew = 5 * time.Minute

// CheckExpiry returns [ErrExpired] if the plan has expired at now. It does the same if now
// is more than five minutes before the plan was made, because such a clock cannot tell
// whether the plan is valid.
func (p *Plan) CheckExpiry(now time.Time) error {
	b := p.Body
	if now.Before(b.CreatedAt.Add(-clockSkew)) {
		return fmt.Errorf("%w: plan %s was made at %s, but this machine's clock shows %s: one of the two clocks is wrong", ErrExpired, p.Digest, b.CreatedAt, At(now))
	}
	if now.Before(b.ExpiresAt.Time) {
		return nil
	}
	why := ""
	for _, f := range b.Findings {
		if f.Check == CheckPlanLifetime {
			why = fmt.Sprintf(" (%s: %s)", f.Scope, f.Detail)
		}
	}
	return fmt.Errorf("%w: plan %s expired at %s%s; make a new plan", ErrExpired, p.Digest, p.Body.ExpiresAt, why)
}

// CheckPlanLifetime is the id of the finding that says why a plan's lifetime was shortened.
// Its scope is the partition or topic whose records expire first.
const CheckPlanLifetime = checkid.PlanLifetime

// Encode returns the plan as a file: indented, one row a line, so that a person
// can read and compare it. The digest does not depend on white space.
func (p *Plan) Encode() ([]byte, error) {
	if p == nil {
		return nil, p.Check()
	}
	head := *p
	head.Body.Rows = []Row{}
	out, err := json.MarshalIndent(head, "", "  ")
	if err != nil {
		return nil, err
	}
	const empty = `"rows": []`
	before, after, _ := bytes.CutLast(out, []byte(empty)) // cannot match inside a string, where the quotes would be escaped
	file := bytes.NewBuffer(nil)
	file.Write(before)
	file.WriteString(`"rows": [`)
	rows := json.NewEncoder(file)
	for j := range p.Body.Rows {
		if j > 0 {
			file.WriteByte(',')
		}
		file.WriteString("\n      ")
		before := file.Len()
		if err := rows.Encode(&p.Body.Rows[j]); err != nil {
			return nil, fmt.Errorf("row %s: %w", p.Body.Rows[j], err)
		}
		file.Truncate(file.Len() - 1) // remove the encoder's newline
		if j == 0 {
			file.Grow(len(p.Body.Rows) * (file.Len() - before + 32)) // rows have similar sizes
		}
	}
	file.WriteString("\n    ]")
	file.Write(after)
	file.WriteByte('\n')
	return file.Bytes(), nil
}
