package faults

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// finished is the result of a migration that completed all its steps.
const finished = "finished"

// forwardSteps lead to a running connector.
var forwardSteps = []string{"create", "plan", "apply", "verify", "start"}

// stepsAround returns the steps before the given one, and those that lead from it to the start.
func stepsAround(step string) (to, on []string) {
	for _, line := range [][]string{forwardSteps, restoreSteps, waveSteps} {
		if n := slices.Index(line, step); n >= 0 {
			return line[:n], line[n+1:]
		}
	}
	switch step {
	case oneCommand:
		return nil, nil
	case "rollback before the start":
		return forwardSteps[:len(forwardSteps)-1], nil
	case "rollback after the start":
		return forwardSteps, nil
	default: // offsets are returned to Flink
		return append(slices.Clone(forwardSteps), "rollback"), nil
	}
}

// runUpTo brings the migration to the point before a step.
func (tr *trial) runUpTo(ctx context.Context, step string) error {
	switch step {
	case oneCommand:
		return tr.prepareCutover(ctx)
	case "widen", "continue":
		if err := tr.prepareWave(ctx); err != nil {
			return err
		}
	}
	to, _ := stepsAround(step)
	for _, s := range to {
		if err := tr.must(ctx, s); err != nil {
			return err
		}
		if s != "start" {
			continue
		}
		if lost, duplicates, err := tr.count(ctx); err != nil || lost+duplicates > 0 {
			return fmt.Errorf("before the fault %d records were lost and %d repeated: %w", lost, duplicates, err)
		}
	}
	if step == "rollback before the start" {
		tr.watch.stop() // the rollback restores the earlier offsets
	}
	return nil
}

// retryAndFinish retries the step, runs the remaining steps, and counts the records.
func (tr *trial) retryAndFinish(ctx context.Context, step string, out *Outcome) error {
	args, err := tr.args(step)
	if err != nil {
		return err
	}
	if err := tr.waitForAssignment(ctx); err != nil {
		return err
	}
	again, err := tr.run(ctx, args...)
	if err != nil {
		return err
	}
	if again.Status != 0 {
		return fmt.Errorf("%s again: exit %d:\n%s", step, again.Status, again.stderr)
	}
	_, on := stepsAround(step)
	if err := tr.must(ctx, on...); err != nil {
		return err
	}
	out.Result = finished
	return tr.checkResult(ctx, step, out)
}

// waitForAssignment waits until a worker has the connector, if it exists. While a worker rejoins its group,
// its connectors are unassigned and a step refuses to run.
func (tr *trial) waitForAssignment(ctx context.Context) error {
	return until(ctx, "a worker has the connector", func() (bool, error) {
		status, err := tr.Env.Connect().Status(ctx, tr.name)
		if errors.Is(err, connectrest.ErrNotFound) || errors.Is(err, connectrest.ErrNoStatus) {
			return true, nil
		}
		return err == nil && status.Connector.State != connectrest.StateUnassigned, err
	})
}

// checkResult checks the state after a finished step, and counts the records.
func (tr *trial) checkResult(ctx context.Context, step string, out *Outcome) (err error) {
	switch step {
	case "rollback before the start":
		err = tr.checkNothingLeft(ctx)
	case "rollback after the start", "return to a group", "rewrite the savepoint":
		out.Lost, out.Duplicates, err = tr.countFailback(ctx, step)
	case oneCommand:
		out.Lost, out.Duplicates, err = tr.count(ctx)
		err = errors.Join(err, tr.checkStoppedOnce(), tr.checkNoTrialConnector(ctx))
	case "restore":
		out.Lost, out.Duplicates, err = tr.count(ctx)
		err = errors.Join(err, tr.restoredExactly())
	case "widen", "continue":
		out.Lost, out.Duplicates, err = tr.count(ctx)
		err = errors.Join(err, tr.secondUntouched(ctx))
	default:
		out.Lost, out.Duplicates, err = tr.count(ctx)
	}
	return errors.Join(err, tr.countRewinds(out))
}

// countRewinds adds the rewinds that were seen to the outcome.
func (tr *trial) countRewinds(out *Outcome) error {
	rewound, polls := tr.watch.rewinds()
	for _, one := range rewound {
		tr.logf("%s", one)
	}
	out.Rewound = len(rewound)
	if polls == 0 {
		return errors.New("the Connect offsets were never read")
	}
	return nil
}

// produceMore writes more records to the source, which only a running connector copies.
func (tr *trial) produceMore(ctx context.Context) error {
	for p, n := range []int{10, 3, 4} {
		tp := tr.at(int32(p))
		s := tr.expected[tp]
		if err := tr.Produce(ctx, tp, s.To, s.To+n); err != nil {
			return err
		}
		s.To += n
		tr.expected[tp] = s
	}
	return nil
}

// count produces more records, and asks the oracle for the lost and duplicated ones.
func (tr *trial) count(ctx context.Context) (lost, duplicates int, err error) {
	if err := tr.produceMore(ctx); err != nil {
		return 0, 0, err
	}
	if err := tr.producedOnce(ctx); err != nil {
		return 0, 0, err
	}
	all, err := tr.Tally(ctx, tr.targetEnds, tr.expected)
	if err != nil {
		return 0, 0, err
	}
	for tp, t := range all {
		lost, duplicates = lost+t.Missing, duplicates+t.Repeated
		err = errors.Join(err, t.Unexpected)
		if t.Missing+t.Repeated > 0 {
			tr.logf("%s: %d missing, %d repeated, the first copied is %s", tp, t.Missing, t.Repeated, t.First)
		}
	}
	return lost, duplicates, err
}

// producedOnce checks that the source has each record once. The oracle would count a duplicate on the source
// against the connector.
func (tr *trial) producedOnce(ctx context.Context) error {
	ends, err := tr.Env.Source().ListEndOffsets(ctx, tr.name)
	if err := errors.Join(err, ends.Error()); err != nil {
		return err
	}
	for tp, s := range tr.expected {
		if end, _ := ends.Lookup(tp.Topic, tp.Partition); end.Offset != int64(s.To) {
			return fmt.Errorf("%s: the source ends at %d, and %d records were produced", tp, end.Offset, s.To)
		}
	}
	return nil
}

// checkNothingLeft checks that a rollback before the start has left no connector, no record on the target and
// no Connect offset.
func (tr *trial) checkNothingLeft(ctx context.Context) error {
	if _, err := tr.Env.Connect().Connector(ctx, tr.name); !errors.Is(err, connectrest.ErrNotFound) {
		return fmt.Errorf("the connector still exists after the rollback: %w", err)
	}
	now, err := tr.Ends(ctx, tr.name)
	if err != nil {
		return err
	}
	for tp, end := range now {
		if end != tr.targetEnds[tp] {
			return fmt.Errorf("the target's end of %s moved from %d to %d, and nothing was started", tp, tr.targetEnds[tp], end)
		}
	}
	if err := tr.must(ctx, "create"); err != nil { // offsets outlive their connector
		return err
	}
	stored, err := tr.Env.Connect().Offsets(ctx, tr.name)
	if err == nil && len(stored) > 0 {
		err = fmt.Errorf("%d offsets are stored after the rollback, and none were before", len(stored))
	}
	return err
}

// countFailback counts the records that are lost or duplicated if Flink resumes at the offsets that it was given.
func (tr *trial) countFailback(ctx context.Context, step string) (lost, duplicates int, err error) {
	next, err := tr.flinkResumeOffsets(ctx, step)
	if err != nil {
		return 0, 0, err
	}
	// The connector need not copy the records that Flink will read.
	required := maps.Clone(tr.expected)
	for tp, s := range required {
		if at, ok := next[tp].Value(); ok {
			s.To = min(s.To, int(at))
			required[tp] = s
		}
	}
	all, err := tr.Tally(ctx, tr.targetEnds, required)
	if err != nil {
		return 0, 0, err
	}
	for tp, s := range tr.expected {
		c, known := next[tp]
		if !known {
			return 0, 0, fmt.Errorf("%s: no resume offset for Flink was recorded", tp)
		}
		at, ok := c.Value()
		if !ok {
			return 0, 0, fmt.Errorf("%s: Flink has no offset to resume at", tp)
		}
		copied := map[int]bool{}
		for _, n := range all[tp].Copied {
			if copied[n] || n >= int(at) {
				duplicates++
			}
			copied[n] = true
		}
		for n := s.From; n < min(s.To, int(at)); n++ {
			if !copied[n] {
				lost++
			}
		}
		if int(at) > s.To {
			return lost, duplicates, fmt.Errorf("%s: Flink resumes at %d, and the source ends at %d", tp, at, s.To)
		}
	}
	return lost, duplicates, nil
}

// flinkResumeOffsets returns the offsets at which the step has told Flink to resume.
func (tr *trial) flinkResumeOffsets(ctx context.Context, step string) (map[offsetmap.TopicPartition]offsetmap.NextOffset, error) {
	next := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	switch step {
	case "return to a group":
		committed, err := tr.Env.Source().FetchOffsets(ctx, tr.group())
		if err != nil {
			return nil, err
		}
		for _, o := range committed.Sorted() {
			if o.Err != nil {
				return nil, o.Err
			}
			if next[offsetmap.TopicPartition{Topic: o.Topic, Partition: o.Partition}], err = offsetmap.Next(o.At); err != nil {
				return nil, err
			}
		}
	case "rewrite the savepoint":
		s, err := flinkstate.ReadDir(filepath.Join(tr.dir, "rewritten"))
		if err != nil {
			return nil, err
		}
		for _, p := range s.Sources[0].Partitions {
			next[p.TopicPartition] = p.Next
		}
	default:
		b, err := migration.ReadFailbackOffsets(filepath.Join(tr.dir, "state", "boundary.json"))
		if err != nil {
			return nil, err
		}
		for _, p := range b.Partitions {
			next[p.TopicPartition] = b.Next(p.TopicPartition)
		}
	}
	return next, nil
}
