package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/stores"
)

// Request returns the inputs of a plan, other than the clusters.
func (s *Session) Request(ctx context.Context) (migration.PlanRequest, error) {
	return s.requestAt(ctx, s.Positions.Savepoint)
}

// requestAt is Request with another savepoint. If that is empty, the one that stopped the job is used.
func (s *Session) requestAt(ctx context.Context, savepoint string) (migration.PlanRequest, error) {
	request, err := s.StatedRequest()
	if err != nil || s.Positions.From != "savepoint" {
		return request, err
	}
	if savepoint == "" {
		if savepoint, err = s.FinalSavepoint(ctx); err != nil {
			return request, err
		}
	}
	if request.Snapshot, err = s.ReadSavepoint(ctx, savepoint); err != nil {
		return request, fmt.Errorf("%s: %w", cmp.Or(s.SavepointFlag, "positions.savepoint"), err)
	}
	return request, nil
}

// EarlyRequest is like Request, but also works while the job runs. If the migration file has no
// savepoint, Flink takes one.
func (s *Session) EarlyRequest(ctx context.Context) (migration.PlanRequest, error) {
	if s.Positions.From != "savepoint" || s.StopAttested() {
		return s.Request(ctx)
	}
	state, unknown := s.Steps.JobState(ctx) // the checks report why it is unknown
	savepoint := cmp.Or(s.Positions.Savepoint, state.Savepoint)
	if s.Positions.Savepoint == "" {
		var err error
		if state.Running {
			savepoint, err = s.Steps.TakeTrialSavepoint(ctx, state.Job, s.Flink.SavepointDir)
		}
		if err := cmp.Or(unknown, err); err != nil {
			return migration.PlanRequest{}, err
		}
	}
	request, err := s.requestAt(ctx, savepoint)
	if err == nil {
		ofRunningJob := request.Snapshot.Kind == flinkstate.KindSavepoint || request.Snapshot.Kind == flinkstate.KindCheckpoint
		assumed := s.Flink.REST == "" && ofRunningJob
		request.Running = state.Running || assumed
	}
	return request, err
}

// FinalSavepoint returns the savepoint that stopped the job, for a migration file that names none.
func (s *Session) FinalSavepoint(ctx context.Context) (string, error) {
	switch state, err := s.Steps.JobState(ctx); {
	case err != nil:
		return "", err
	case state.Running:
		return "", hint.Next(hint.Blockedf("job %s is still running, so there is no final savepoint yet", state.Job), "{run:cutover --dry-run}")
	case state.Savepoint == "":
		return "", config.InFile(s.Path, errors.New("positions.savepoint: missing: the job ended without a stop with savepoint, so give its last checkpoint"))
	default:
		return state.Savepoint, nil
	}
}

// StatedRequest returns the inputs of a plan that the migration file states.
func (s *Session) StatedRequest() (migration.PlanRequest, error) {
	if err := s.RequirePositions(); err != nil {
		return migration.PlanRequest{}, err
	}
	if wrong := s.Misspelled(); wrong != nil {
		return migration.PlanRequest{}, config.InFile(s.Path, errors.Join(wrong...))
	}
	p := s.Positions
	request := migration.PlanRequest{Group: p.Group, Source: p.Operator, Attestations: s.Attest.Attestations, Observe: s.Attest.By != nil, Copies: s.Copies}
	if p.OfPredecessor() {
		request.Group = "" // it is the predecessor's, not that of a Flink job
	} else if p.From == "group" {
		request.Origin = offsetmap.FromGroup
	}
	request.Acceptances = s.Waivers(config.OfCutover)
	for i, file := range s.Earlier {
		plan, err := migration.ReadPlan(file)
		if errors.Is(err, fs.ErrNotExist) {
			return request, hint.Usagef("earlier[%d]: there is no file %s", i, file)
		} else if err != nil {
			return request, fmt.Errorf("earlier[%d]: %w", i, err)
		}
		request.Earlier = append(request.Earlier, plan)
	}
	return request, nil
}

// ReadSavepoint reads a savepoint of the job, with the file's path map and cluster.
func (s *Session) ReadSavepoint(ctx context.Context, at string) (*flinkstate.Snapshot, error) {
	return ReadSavepoint(ctx, at, s.Positions.PathMap, s.Positions.Cluster, flinkstate.WithSinkFiles())
}

// ReadSavepoint reads the positions in a savepoint. If a cluster is named, only that cluster of
// each DynamicKafkaSource is read.
func ReadSavepoint(ctx context.Context, at string, pathMap map[string]string, cluster string, opts ...flinkstate.Option) (*flinkstate.Snapshot, error) {
	snapshot, err := stores.ReadSavepoint(ctx, at, pathMap, stores.WithReadOptions(opts...))
	if err != nil || cluster == "" {
		return snapshot, err
	}
	return snapshot.InCluster(cluster)
}

// Foresee returns the report that a preflight would give after the stop of the old job, whether or
// not the job has already stopped. The connector need not exist.
func (s *Session) Foresee(ctx context.Context, request migration.PlanRequest) (preflight.Report, error) {
	if !request.Running && request.Snapshot != nil {
		request.Assessment = &assess.Result{} // a stopped job has no metrics to assess
	}
	request.Running = true
	report, err := s.Steps.Preflight(ctx, request)
	if err != nil {
		return report, fmt.Errorf("preflight: %w", err)
	}
	return report, nil
}

// ForeseeUnattested returns the warnings and blocking findings of [Session.Foresee], except those
// about attestations that are still missing.
func (s *Session) ForeseeUnattested(ctx context.Context, request migration.PlanRequest) ([]offsetmap.Finding, error) {
	if len(request.Earlier) > 0 {
		return nil, nil // the connector still copies the earlier waves, which the checks would refuse
	}
	assumed, err := ProofStandIns(s.Migration)
	if err != nil {
		return nil, err
	}
	request.Observe = true
	request.Attestations.Isolation = assumed.Isolation
	request.Attestations.MaxDuplicates = assumed.MaxDuplicates
	report, err := s.Foresee(ctx, request)
	return slices.DeleteFunc(report.Findings, func(f offsetmap.Finding) bool {
		isBackground := f.Severity == offsetmap.Info && !consumers.IsChange(f)
		return isBackground || f.Check == checkid.AttestAutoRestartOff || f.Check == checkid.AttestCheckpointing
	}), err
}

// ProofStandIns returns the two attestations that affect a proof: the isolation level and the
// duplicate limit. Their values come from the migration file, even if nobody has signed them yet.
func ProofStandIns(m *config.Migration) (offsetmap.Attestations, error) {
	level, err := preflight.ConsumerValue(m.Config, "isolation.level")
	isolation := cmp.Or(offsetmap.Isolation(level), offsetmap.ReadUncommitted)
	if given := m.Attest.Isolation; given != nil && given.Value != "" {
		isolation = given.Value
	} else if err != nil {
		return offsetmap.Attestations{}, hint.Blockedf("the proof needs the isolation level, and attest.isolation has no value: %w", err)
	}
	var duplicates int64
	if given := m.Attest.MaxDuplicates; given != nil {
		duplicates = given.Value
	}
	return offsetmap.Attestations{Isolation: StandIn(isolation), MaxDuplicates: StandIn(duplicates)}, nil
}

// StandInName signs the attestations and the approval of a rehearsal, in place of a person's name.
const StandInName = program.Earlier + " rehearse"

// StandIn returns an attestation that is valid only for a rehearsal.
func StandIn[T any](value T) *offsetmap.Attestation[T] {
	return offsetmap.Attest(value, StandInName, "a stand-in: the old job does not write to scratch topics")
}
