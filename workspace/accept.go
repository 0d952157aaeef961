package workspace

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Accept checks a started migration against the acceptance criteria, and saves the list in the state
// directory. It first compares what is unverified, and changes no connector. The proofs and attestations that req leaves out are
// taken from the workspace.
//
// If a criterion is not proven, Accept returns the list with an error that wraps [migration.ErrNotProven].
func (w *Workspace) Accept(ctx context.Context, req migration.AcceptanceRequest) (*migration.AcceptanceList, error) {
	s, plan, err := w.planned(ctx)
	if err != nil {
		return nil, w.needsCutover(err)
	}
	if req.Proof != nil && req.Proof.Plan != plan.Digest {
		err := fmt.Errorf("accept: the proof belongs to plan %s, not to %s", req.Proof.Plan, plan.Digest)
		return nil, hint.Next(err, "{run:watch --until caught-up}, then accept without [[AcceptanceRequest.Proof||--proof]]")
	}
	// A repair from another directory, or a later comparison, has not replaced the failed proof here.
	if stored, err := migration.ReadProof(s.PathOf(statedir.Proof)); req.Proof == nil && err == nil && stored.Missing+stored.Altered+stored.OutOfOrder+stored.Early > 0 {
		if status, err := w.Status(ctx); err == nil && status.Stage == migration.StageProven {
			_, _ = w.Watch(ctx, WatchOptions{Within: time.Minute}) // the list says what it has found
		}
	}
	if req.Proof, err = orStored(s, plan, req.Proof, statedir.Proof); err != nil {
		return nil, err
	}
	if req.AfterRestart, err = orStored(s, plan, req.AfterRestart, statedir.RestartProof); err != nil {
		return nil, err
	}
	if req.Attested == nil {
		req.Attested = s.Acceptance
	}
	list, verdict := s.Steps.AcceptanceList(ctx, plan, req)
	if list == nil {
		return nil, verdict
	}
	filler := remedy.Names[preflight.Brokers](s.Names(session.TargetsOf(plan))).Filler()
	for i, p := range list.Points {
		list.Points[i].Next = filler.Fill(remedy.WithCommands(p.Next, s.Command))
	}
	if err := s.Save(statedir.Acceptance, list); err != nil {
		return nil, err
	}
	s.Notef("written: %s", s.PathOf(statedir.Acceptance))
	if hasProblem := !hint.Of(verdict).Next.IsZero(); hasProblem { // the step of the status comes first
		return list, verdict
	}
	firstRecordOpen := slices.ContainsFunc(list.Points, func(p migration.Criterion) bool {
		return p.ID == migration.AcceptFirstRecord && p.State == migration.NotProven
	})
	if firstRecordOpen && errors.Is(verdict, migration.ErrNotProven) && idleHaveRecords(ctx, s, req.Proof) {
		verdict = hint.Next(verdict, "{run:watch --until caught-up}: partitions that were idle during the proof have received records since")
	}
	return list, session.WithNextStep(req.Proof.WithJournal(plan, session.History(s.Dir).Entries), verdict)
}

// orStored returns the given proof, or else the plan's proof in a file. It returns nil if there is neither.
func orStored(s *session.Session, plan *offsetmap.Plan, given *migration.Proof, name string) (*migration.Proof, error) {
	if given != nil {
		return given, nil
	}
	stored, err := migration.ReadProof(s.PathOf(name))
	if errors.Is(err, fs.ErrNotExist) || err == nil && !isOf(s, plan, stored.Plan, name) {
		return nil, nil //nolint:nilnil // nothing was watched
	}
	return stored, err
}

// idleHaveRecords reports whether a partition that was idle in the proof has records now. A new proof
// then makes an attestation unnecessary.
func idleHaveRecords(ctx context.Context, s *session.Session, proof *migration.Proof) bool {
	if proof == nil {
		return false
	}
	var idle []offsetmap.Position
	for _, p := range proof.Partitions {
		if p.Records == 0 {
			idle = append(idle, offsetmap.Position{TopicPartition: p.TopicPartition, Next: p.End})
		}
	}
	if len(idle) == 0 {
		return false
	}
	now, err := kafkaread.Ranges(ctx, kadm.NewClient(s.SourceClient), session.TopicsOf(idle)...)
	return err == nil && slices.ContainsFunc(idle, func(p offsetmap.Position) bool { return now[p.TopicPartition].Stable.Compare(p.Next) > 0 })
}
