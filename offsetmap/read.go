package offsetmap

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/files/memory"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// maxPlan limits how much ReadPlan reads into memory. A plan has about 500 bytes per
// partition.
const maxPlan = 1 << 29

// ReadPlan reads and validates a plan. The error gives the location of the problem, and
// wraps:
//
//   - [ErrPlan] if the version or kind is wrong, a field is missing or unknown, or a row
//     breaks a rule
//   - [ErrEdited] if the content does not match the digest
//
// If r is a file that does not fit in memory, ReadPlan refuses it before reading it.
//
// ReadPlan does not check expiry, because an expired plan can still be watched and rolled
// back. Apply and start call [Plan.CheckExpiry].
func ReadPlan(r io.Reader) (*Plan, error) { return readPlan(r, maxPlan) }

func readPlan(r io.Reader, most int64) (*Plan, error) {
	size := min(userfile.Size(r), most)
	if file, ok := r.(io.ReaderAt); ok {
		if err := memory.Check(size + memory.Decoded(PlanKind, file, size)); err != nil {
			return nil, fmt.Errorf("read plan: %w", err)
		}
	}
	var raw bytes.Buffer
	raw.Grow(int(size) + bytes.MinRead)
	switch n, err := raw.ReadFrom(io.LimitReader(r, most+1)); {
	case err != nil:
		return nil, fmt.Errorf("read plan: %w", err)
	case n > most:
		return nil, fmt.Errorf("%w: more than %d bytes", ErrPlan, most)
	}
	return DecodePlan(raw.Bytes())
}

// DecodePlan is like [ReadPlan], for the content of a plan file. It does not copy the text.
func DecodePlan(text []byte) (*Plan, error) {
	p, digest, err := decodePlan(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPlan, err)
	}
	if err := p.checked(digest); err != nil {
		return nil, err
	}
	return p, nil
}

// decodePlan returns the plan and the computed digest of its body.
func decodePlan(text []byte) (*Plan, string, error) {
	var p Plan
	head, lists, err := split(text, &p)
	if err != nil {
		return nil, "", err
	}
	if head[0] != '{' {
		return nil, "", fmt.Errorf("%s is not an object", shorten(head))
	}
	if err := checkHead(head); err != nil {
		return nil, "", err
	}
	var e encoder
	if err := decodeStrictly(&e, head, &p, func() { normalize(&p.Body) }); err != nil {
		return nil, "", err
	}
	var rows *list
	for _, l := range lists {
		if slices.Equal(l.place, []string{"body", "rows"}) {
			rows = &l
		} else if err := l.decode(&e, visitNone); err != nil {
			return nil, "", err
		}
	}
	digest, err := p.Body.digestWith(func(sum io.Writer) error {
		if rows == nil {
			return nil
		}
		return rows.decode(&e, func(i int, row []byte) *PlaceError {
			writeElement(sum, i, row)
			return checkRow(row)
		})
	})
	return &p, digest, err
}

func checkRow(raw []byte) *PlaceError {
	if raw[0] != '{' {
		return &PlaceError{Problem: shorten(raw) + " is not an object"}
	}
	if _, _, ok := find(raw, "write"); !ok { // Connect would treat a missing write as a deletion
		return &PlaceError{"write", "missing"}
	}
	return nil
}

// split checks the syntax of a text that belongs in v. It returns the text's lists, and the
// canonical form of the rest.
func split(text []byte, v any) (head []byte, lists []list, err error) {
	if err := checkSyntax(text); err != nil {
		return nil, nil, err
	}
	head, lists = takeLists(bytes.TrimSpace(text), reflect.ValueOf(v).Elem(), nil)
	var c canonicalizer
	head, err = c.appendValid(make([]byte, 0, len(head)), head)
	return head, lists, err
}

// checkHead checks only the version and kind, so that a plan of another version is reported
// as such, and not as having unknown fields.
func checkHead(head []byte) error {
	var is struct {
		APIVersion any `json:"apiVersion"`
		Kind       any `json:"kind"`
	}
	if err := json.Unmarshal(head, &is); err != nil {
		return err
	}
	if is.APIVersion != APIVersion {
		return &PlaceError{"apiVersion", fmt.Sprintf("version %s, this program reads %q", short(is.APIVersion), APIVersion)}
	}
	if is.Kind != PlanKind {
		return &PlaceError{"kind", fmt.Sprintf("kind %s, want %q", short(is.Kind), PlanKind)}
	}
	return nil
}

// DecodeKind is like [DecodeStrictly], but first checks the file's apiVersion and kind. A
// file of another kind or version is then reported as such, and not as having unknown
// fields.
func DecodeKind[T any](text []byte, kind string, v *T) error {
	var head struct {
		APIVersion string `json:"apiVersion"`
		Kind       string `json:"kind"`
	}
	if err := json.Unmarshal(text, &head); err != nil {
		return err
	}
	if head.APIVersion != APIVersion || head.Kind != kind {
		return fmt.Errorf("apiVersion %q, kind %q: want %q and %q", head.APIVersion, head.Kind, APIVersion, kind)
	}
	return DecodeStrictly(text, v)
}

// DecodeStrictly decodes a JSON text into v, and requires v to encode to the same text. It
// returns an error with the location if a field is unknown, missing, duplicated or spelled
// in another case, or if a value has another form.
func DecodeStrictly[T any](text []byte, v *T) error {
	head, lists, err := split(text, v)
	if err != nil {
		return err
	}
	var e encoder
	if err := decodeStrictly(&e, head, v, func() {}); err != nil {
		return err
	}
	for _, l := range lists {
		if err := l.decode(&e, visitNone); err != nil {
			return err
		}
	}
	return nil
}

// decodeStrictly decodes a canonical text, calls tidy, and requires v to encode to the same
// text. This finds every field that is unknown, missing or misspelled.
func decodeStrictly(e *encoder, text []byte, v any, tidy func()) *PlaceError {
	if err := json.Unmarshal(text, v); err != nil {
		return cmp.Or(locate(nil, reflect.TypeOf(v).Elem(), text), &PlaceError{Problem: err.Error()})
	}
	tidy()
	again, err := e.canonical(v)
	switch {
	case err != nil:
		return &PlaceError{Problem: err.Error()}
	case !bytes.Equal(again, text):
		return difference(text, again)
	}
	return nil
}
