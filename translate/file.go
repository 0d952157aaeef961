package translate

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The kinds of this package's files. Their JSON schemas are in the schema directory.
const (
	PlanKind      = "TranslationPlan"
	RecordingKind = "TranslationRecording"
)

// file has the same envelope and digest as the offset plan.
type file[B any] struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Digest     string `json:"digest"`
	Body       B      `json:"body"`
}

// Encode returns the plan as a file.
func (p *Plan) Encode() ([]byte, error) {
	if p == nil {
		return nil, fmt.Errorf("%w: the plan is nil", offsetmap.ErrPlan)
	}
	return jsonfile.Encode(file[Body]{offsetmap.APIVersion, PlanKind, p.Digest, p.Body})
}

// ReadPlan decodes a plan strictly. The error wraps [offsetmap.ErrPlan] if the plan is invalid,
// or [offsetmap.ErrEdited] if it does not match its digest.
func ReadPlan(raw []byte) (*Plan, error) {
	var f file[Body]
	if err := offsetmap.DecodeKind(raw, PlanKind, &f); err != nil {
		return nil, fmt.Errorf("%w: %w", offsetmap.ErrPlan, err)
	}
	p := &Plan{f.Digest, f.Body}
	if err := p.check(); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *Plan) check() error {
	if p == nil || len(p.Body.Rows) == 0 {
		return fmt.Errorf("%w: it has no rows", offsetmap.ErrPlan)
	}
	digest, err := history.DigestOf(p.Body)
	if err != nil {
		return fmt.Errorf("%w: %w", offsetmap.ErrPlan, err)
	}
	if digest != p.Digest {
		return fmt.Errorf("%w: its content has the digest %s, but its digest field is %s", offsetmap.ErrEdited, digest, p.Digest)
	}
	for _, row := range p.Body.Rows {
		if row.Translated.IsNone() || row.TargetGroup == "" || row.Target.Validate() != nil {
			return fmt.Errorf("%w: row %s lacks an offset, a group or a partition", offsetmap.ErrPlan, row.scope())
		}
	}
	return nil
}

// Encode returns the recording as a file.
func (r *Recording) Encode() ([]byte, error) {
	if r == nil {
		return nil, errors.New("there is no recording")
	}
	digest, err := history.DigestOf(r.body)
	if err != nil {
		return nil, err
	}
	raw, err := json.Marshal(file[recorded]{offsetmap.APIVersion, RecordingKind, digest, r.body})
	return append(raw, '\n'), err
}

// errUnusable reports a recording that cannot be decoded, or that was changed.
var errUnusable = errors.New("not a usable recording")

// ReadRecording reads a recording strictly, and refuses one that was changed.
func ReadRecording(raw []byte) (*Recording, error) {
	var f file[recorded]
	if err := offsetmap.DecodeKind(raw, RecordingKind, &f); err != nil {
		return nil, fmt.Errorf("%w: %w", errUnusable, err)
	}
	if err := f.Body.Flow.check(); err != nil {
		return nil, fmt.Errorf("%w: %w", errUnusable, err)
	}
	if digest, err := history.DigestOf(f.Body); err != nil || digest != f.Digest {
		return nil, fmt.Errorf("%w: its content does not match its digest", errUnusable)
	}
	return &Recording{f.Body}, nil
}
