package preflight

import (
	"context"
	"errors"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// SinkTransactions holds what the target's transaction coordinators report about the
// Flink sinks' transactional ids (DescribeTransactions and ListTransactions, KIP-664).
type SinkTransactions struct {
	// Prepared holds each transactional id that has a transaction in the Flink state. An
	// id that no coordinator knows is omitted.
	Prepared map[string]kadm.DescribedTransaction
	// Open lists the unfinished transactions whose ids match the sinks' prefixes or id
	// pools, sorted by id. It excludes the ids in Prepared.
	Open []kadm.ListedTransaction
}

func (p Probe) sinkSurvey(ctx context.Context, s *Surroundings) {
	prepared, own := sinkIDs(p.Sinks)
	hasNoIDs := len(prepared) == 0 && own == nil
	if hasNoIDs || s.targetSupport.LacksTransactions {
		setAbsent(&s.SinkTransactions)
		return
	}
	s.SinkTransactions = fact(kafkaread.Coordinated(ctx, func() (SinkTransactions, error) {
		described, errPrepared := probe.Transactions(ctx, p.Target, prepared)
		open, errOpen := probe.OpenOfSinks(ctx, p.Target, own, prepared)
		return SinkTransactions{Prepared: described, Open: open}, errors.Join(errPrepared, errOpen)
	}))
}

// abortedSurvey takes the place of sinkSurvey on a target that does not describe transactions. A search
// while the job runs leaves only the new records for the one after the stop.
func (p Probe) abortedSurvey(ctx context.Context, f Facts, s *Surroundings) {
	setAbsent(&s.aborted)
	var producers []kafkaread.Producer
	for _, t := range preparedBy(p.Sinks) {
		producers = append(producers, kafkaread.Producer{ID: t.ProducerID, Epoch: t.Epoch})
	}
	switch {
	case !s.targetSupport.LacksTransactions || len(producers) == 0:
	case p.Running:
		s.abortedBeforeStop, _ = peek.FindAborted(ctx, p.TargetOptions, topicsOf(f.TargetTails), nil, nil) // the next search reports an error
	default:
		s.aborted = fact(peek.FindAborted(ctx, p.TargetOptions, topicsOf(f.TargetTails), s.abortedBeforeStop, producers))
	}
}

// sinkIDs returns the sorted ids of the prepared transactions, and a function that matches
// the sinks' ids. The function is nil if the sinks have no prefix and no pool.
func sinkIDs(sinks []flinkstate.Sink) (prepared []string, own func(id string) bool) {
	for _, t := range preparedBy(sinks) {
		prepared = append(prepared, t.TransactionalID)
	}
	var prefixes, pool []string
	for _, s := range sinks {
		prefixes = append(prefixes, collect.Without(s.TransactionalIDPrefixes, func(prefix string) bool { return prefix == "" })...)
		pool = append(pool, s.TransactionalIDs...)
	}
	if len(prefixes)+len(pool) == 0 {
		return prepared, nil
	}
	return prepared, func(id string) bool {
		m := prefixedID.FindStringSubmatch(id)
		hasPrefix := m != nil && slices.Contains(prefixes, m[1])
		return hasPrefix || slices.Contains(pool, id)
	}
}

// prefixedID matches a transactional id of a KafkaSink: its prefix, a subtask and a number.
var prefixedID = regexp.MustCompile(`(?s)^(.+)-\d+-\d+$`)
