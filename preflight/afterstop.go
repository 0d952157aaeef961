package preflight

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A running job is judged by the same checks as a stopped one. This file changes only their input,
// to what it will be once the job has stopped at the given positions. A fact that is unknown stays unknown.

// A StopMethod says how a cutover ends the job.
type StopMethod string

// The ways to end a job.
const (
	// StopByREST is a stop with savepoint through Flink's REST API. It is the zero value.
	StopByREST StopMethod = ""
	// StopByOthers is a stop with savepoint by a command or a person, at a time that is not known.
	StopByOthers StopMethod = "others"
	// StopByCancel takes a savepoint, waits until the sink has committed the savepoint's
	// transactions, and cancels the job. See [StopFails].
	StopByCancel StopMethod = "cancel"
)

// StopFails reports whether a stop with savepoint is likely to fail on a server if the job has a
// FlinkKafkaConsumer. That is so from Flink 1.15 to 1.17 (FLINK-28758).
func StopFails(s flinkrest.Server) bool { return s.Before(1, 18) && !s.Before(1, 15) }

// afterStop returns the case of a running job as it will be after the stop.
func (c *Case) afterStop() *Case {
	f, q := c.Facts, c.Question
	if f.Surroundings != nil {
		f.Surroundings = new(*f.Surroundings)
		endWrites(f.Surroundings, q)
		// If the brokers cannot name a transaction's producer, only an exactly-once job explains one.
		if !f.Surroundings.targetSupport.LacksTransactions || q.isExactlyOnce() {
			endTransactions(&f)
		}
	}
	if q.Origin != offsetmap.FromPredecessor {
		endCommits(&f, q)
		assumeStop(&f, &q)
	}
	return &Case{Facts: f, Question: q, own: c.own, beforeStop: c}
}

// observed returns the case with the facts as they were read, for a finding that records them.
func (c *Case) observed() *Case {
	if c.beforeStop != nil {
		return c.beforeStop
	}
	return c
}

// assumeStop ends the job, and makes the snapshot its last one.
func assumeStop(f *Facts, q *Question) {
	end, kind := offsetmap.StoppedWithSavepoint, flinkrest.SyncSavepoint
	switch stated := q.Attestations.FlinkStopped; {
	case q.Stop == StopByCancel:
		end, kind = offsetmap.Canceled, flinkrest.Savepoint
	case q.Origin == offsetmap.FromGroup && stated != nil && endState[stated.Value] != "":
		end = stated.Value
	case q.Kind == flinkstate.KindSavepoint, q.Kind == flinkstate.KindCheckpoint:
		q.Kind = flinkstate.KindStopWithSavepoint
	}
	e := valueOf(f.Flink)
	if job, known := e.Job.Get(); known && !job.State.Ended() {
		job.State = endState[end]
		job.End = offsetmap.Known(f.At)
		e.Job = offsetmap.Known(job)
		e.Checkpoints = offsetmap.Known(flinkrest.Checkpoints{
			Completed: offsetmap.Absent[flinkrest.CompletedCheckpoint](),
			Savepoint: offsetmap.Known(flinkrest.CompletedCheckpoint{ID: flinkrest.UnknownCheckpoint, Type: kind, IsSavepoint: true, Path: offsetmap.Known(q.Location)}),
		})
		f.Flink = offsetmap.Known(e)
	}
	if owner, state, known := f.owner(); known {
		state.Suspended = true
		state.JobManagerStays = false
		e.Owner = &flinkrest.Owner{Resource: owner.Resource, State: offsetmap.Known(state)}
		f.Flink = offsetmap.Known(e)
	}
	if !f.observeEnd(&q.Attestations) {
		observe(&q.Attestations.FlinkStopped, end, "the stop is still to come")
	}
	f.observeSinkEvidence(&q.Attestations)
}

// endCommits removes what the job has committed to its group since it was at the positions.
func endCommits(f *Facts, q Question) {
	f.GroupMovement.Moved = nil
	committed, known := f.Group.Get()
	if !known {
		return
	}
	committed = maps.Clone(committed)
	for _, p := range q.Positions {
		switch {
		case p.Next.IsNone():
			delete(committed, p.TopicPartition)
		case q.Origin == offsetmap.FromGroup, committed[p.TopicPartition].Compare(p.Next) > 0:
			committed[p.TopicPartition] = p.Next
		}
	}
	f.Group = offsetmap.Known(committed)
}

// endWrites removes what the job has written since it was at the positions, and commits the
// transactions of its snapshot.
func endWrites(s *Surroundings, q Question) {
	if m, known := s.Movement.Get(); known {
		m.Target = nil
		setAbsent(&m.Writers)
		s.Movement = offsetmap.Known(m)
	}
	if found, known := s.Delivery.Get(); known {
		found = maps.Clone(found)
		for tp, d := range found {
			d.Beyond = 0
			d.BeyondBytes = 0
			d.BeyondAtLeast = false
			found[tp] = d
		}
		s.Delivery = offsetmap.Known(found)
	}
	if isKnown(s.SinkTransactions) {
		committed := map[string]kadm.DescribedTransaction{}
		for _, t := range preparedBy(q.Sinks) {
			committed[t.TransactionalID] = kadm.DescribedTransaction{State: transactionCommitted, ProducerID: t.ProducerID, ProducerEpoch: t.Epoch}
		}
		s.SinkTransactions = offsetmap.Known(SinkTransactions{Prepared: committed})
	}
}

// endTransactions ends the open transactions of the target, except those that are hanging.
func endTransactions(f *Facts) {
	// target/hanging-transaction reports the error.
	all, _ := f.hung(f.TargetOpen, f.Surroundings.TargetOwners, &Reporter{})
	var hanging []OpenTransaction
	for _, h := range all {
		hanging = append(hanging, h.OpenTransaction)
	}
	if hanging != nil {
		f.TargetOpen = offsetmap.Known(hanging)
	}
	f.TargetTails = maps.Clone(f.TargetTails)
	for tp, t := range f.TargetTails {
		isOverdue := f.Surroundings.overdueOnTarget[tp] == t.Stable
		hangs := isOverdue || slices.ContainsFunc(hanging, func(o OpenTransaction) bool { return o.TopicPartition == tp })
		if isHeld(t.Stable, t.End) && !hangs {
			t.Stable = t.End
			f.TargetTails[tp] = t
		}
	}
}
