package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/translate"
)

// Way names a part of a drill: the failover, the failback or a rehearsal.
type Way string

// The legs.
const (
	There     Way = "there" // from the primary to the standby
	Back      Way = "back"
	Rehearsal Way = "rehearsal"
)

// Gate names one step of a failover or failback. Each step must pass before the next begins.
type Gate string

// The gates, in order. The package comment says what each means.
const (
	Ready             Gate = "ready"
	WritesStopped     Gate = "writes-stopped"
	Copied            Gate = "copied"
	GroupsTranslated  Gate = "groups-translated"
	CopyStopped       Gate = "copy-stopped"
	ConsumersSwitched Gate = "consumers-switched"
	CopyReversed      Gate = "copy-reversed"
)

const (
	reportKind = "Drill"
	reportFile = "drill.json"
)

// Report holds a drill's progress and the result of each gate. The drill resumes from the
// report. Its JSON schema is schema/drill.json.
type Report struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	// Subject names the clusters, connectors, topics and groups.
	Subject []string `json:"subject"`
	// Flows reports that a call had [Config.Flows] set, so that every later call requires it.
	Flows bool   `json:"flows,omitempty"`
	Legs  []*Leg `json:"legs"`
}

// Leg is one failover or failback. Source and target refer to the connector that is running
// when the leg begins.
type Leg struct {
	Way    Way      `json:"way"`
	Passed []Passed `json:"passed,omitempty"`
	// From holds the offsets at which the proof begins. Ends holds both clusters' end offsets
	// at the switch.
	From []translate.Landmark `json:"from,omitempty"`
	Ends []translate.Landmark `json:"ends,omitempty"`
	// Groups are the rows of the translation plan that was applied.
	Groups []translate.Row `json:"groups,omitempty"`
	// Pending is the digest of the plan that needs approval. AppliedBy names the approver,
	// and is set once the plan's offsets are written to Connect.
	Pending   string `json:"pending,omitempty"`
	AppliedBy string `json:"appliedBy,omitempty"`
}

// Passed records one completed step ([Gate]) of a drill.
type Passed struct {
	Gate     Gate                `json:"gate"`
	At       offsetmap.Time      `json:"at"`
	Seen     string              `json:"seen"`
	Accepted []offsetmap.Finding `json:"accepted,omitempty"`
}

// Has reports whether this failover or failback has completed the given step.
func (l *Leg) Has(g Gate) bool {
	return slices.ContainsFunc(l.Passed, func(p Passed) bool { return p.Gate == g })
}

// ReadReport reads the report in a drill's directory. The error wraps [fs.ErrNotExist] if
// there is no report.
func ReadReport(dir string) (*Report, error) {
	return statedir.Load(filepath.Join(dir, reportFile), func(raw []byte) (*Report, error) {
		var r Report
		if err := offsetmap.DecodeKind(raw, reportKind, &r); err != nil {
			return nil, err
		}
		if !slices.EqualFunc(r.Legs, []Way{There, Back}, func(l *Leg, w Way) bool { return l != nil && l.Way == w }) {
			return nil, fmt.Errorf("the report must list the failover (%s) and then the failback (%s)", There, Back)
		}
		return &r, nil
	})
}

// load selects the leg. It refuses a stored report about other clusters, topics or groups.
func (r *run) load(ctx context.Context, way Way) error {
	r.report = &Report{APIVersion: offsetmap.APIVersion, Kind: reportKind, Flows: r.cfg.Flows != nil, Legs: []*Leg{{Way: There}, {Way: Back}}}
	for _, s := range []*side{r.from, r.to} {
		c, err := kafkaread.Topics(ctx, s.admin, r.cfg.Topics...)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		r.report.Subject = append(r.report.Subject, fmt.Sprintf("%s: cluster %s, connector %s", s.name, c.ClusterID, s.Connector))
		for _, name := range r.cfg.Topics {
			t := c.Topics[name]
			if t.Err != nil {
				return fmt.Errorf("%s: topic %s: %w", s.name, name, t.Err)
			}
			// A resumed drill compares this text with the stored text, so its wording must not change.
			r.report.Subject = append(r.report.Subject, fmt.Sprintf("%s: topic %s, id %s, %d partitions", s.name, name, t.ID, len(t.Partitions)))
		}
	}
	r.report.Subject = append(r.report.Subject, fmt.Sprintf("groups named: %q", r.cfg.Groups))
	switch kept, err := ReadReport(r.cfg.Dir); {
	case way == Rehearsal:
		r.report.Legs = []*Leg{{Way: way}}
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case !slices.Equal(kept.Subject, r.report.Subject):
		return fmt.Errorf("%w: the drill in %s began with\n  %s\nbut now finds\n  %s", migration.ErrDrift,
			r.cfg.Dir, strings.Join(kept.Subject, "\n  "), strings.Join(r.report.Subject, "\n  "))
	case kept.Flows && !r.report.Flows:
		return fmt.Errorf("the drill in %s: %w", r.cfg.Dir, ErrFlowsLeftOut)
	default:
		kept.Flows = r.report.Flows
		r.report = kept
	}
	if r.leg = r.report.Legs[0]; way != Back {
		return nil
	}
	if !r.leg.Has(CopyReversed) {
		return r.judge(block(checkOrder, offsetmap.Never, "", "the failover to the standby is not complete"))
	}
	r.cfg.Groups, r.cfg.Recording = groupsOf(r.leg.Groups), nil
	r.from, r.to, r.leg = r.to, r.from, r.report.Legs[1]
	return nil
}

func (r *run) path(name string) string { return filepath.Join(r.cfg.Dir, name) }

// pendingFile returns the path of the plan that needs approval.
func (r *run) pendingFile() string { return r.path(statedir.Named("plan", r.leg.Pending)) }

func (r *run) save() error {
	if r.leg.Way == Rehearsal {
		return nil
	}
	return statedir.Write(r.path(reportFile), r.report)
}

// journal writes even if ctx is canceled, because the entry describes something that happened.
func (r *run) journal(ctx context.Context, action string, phase journal.Phase, detail string) error {
	return journal.NewFile(r.path("journal.jsonl")).Append(context.WithoutCancel(ctx), journal.Entry{
		At: time.Now().UTC(), Act: string(r.leg.Way) + "/" + action, Phase: phase, Plan: r.leg.Pending,
		Connector: r.from.Connector, By: r.consent.By, Accepted: r.waived, Detail: detail,
	})
}

// approved reports whether the call approves the pending plan. Any other digest, such as that of
// a gate already passed, approves nothing.
func (r *run) approved() bool { return r.leg.Pending != "" && r.consent.Digest == r.leg.Pending }

// requestApproval saves a plan, and returns the request to approve it.
func (r *run) requestApproval(e *ApprovalError, plan interface{ Encode() ([]byte, error) }) error {
	raw, err := plan.Encode()
	if err != nil {
		return err
	}
	r.leg.Pending = e.Digest
	e.File = r.pendingFile()
	if err := migration.WriteFile(e.File, raw); err != nil {
		return err
	}
	return cmp.Or[error](r.save(), e)
}
