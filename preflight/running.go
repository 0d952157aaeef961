package preflight

import (
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// dependOnTheStop lists the checks whose findings can have a scope that only the stop reveals.
var dependOnTheStop = []string{
	checkid.FlinkSinkTransactionsOpen, checkid.SourceGroupAhead, checkid.BoundaryDeliveredBeyond,
	checkid.TargetOpenTransaction, checkid.TargetOtherWriters, checkid.FlinkUncleanStop,
}

// ofRunningPredecessor lists the checks that another replicator fails only because it is running.
var ofRunningPredecessor = []string{checkid.AttestPredecessorStopped, checkid.PredecessorRunning, checkid.PredecessorMoved}

// needSavepoint lists the checks that the positions in Flink's metrics cannot answer.
var needSavepoint = []string{
	checkid.FlinkStopContradicted, checkid.FlinkSavepointNotLast,
	checkid.FlinkStateBeyondCopying, checkid.FlinkSinkGuaranteeContradicted,
	checkid.SourceUnread, checkid.SourceUnreadEarliest, checkid.SourcePositionMissing, offsetmap.CheckSinkNone,
}

// CheckNotACopy is the id of the finding that a job filters or transforms records.
const CheckNotACopy = checkid.FlinkNotACopy

// causedByNotACopy lists the checks that such a job fails too.
var causedByNotACopy = []string{checkid.FlinkVerticesBeyondCopying, checkid.BoundaryNotDelivered, checkid.BoundaryContentChanged, offsetmap.CheckSinkNone}

// whileRunning removes the findings that need a savepoint if there is none, those that only repeat
// flink/not-a-copy, and those about a previous replicator that is still to be stopped.
func (q Question) whileRunning(findings []offsetmap.Finding) []offsetmap.Finding {
	var dropped []string
	if q.Location == "" {
		dropped = needSavepoint
	}
	if slices.ContainsFunc(q.Assessed, func(f offsetmap.Finding) bool { return f.Check == CheckNotACopy && q.blocks(f) }) {
		dropped = slices.Concat(dropped, causedByNotACopy)
	}
	for i, f := range findings {
		if f.Check == checkid.SourceGroupUnproven { // the job can still be stopped with a savepoint, which then replaces the group
			findings[i].Severity = offsetmap.Warn
		}
	}
	return slices.DeleteFunc(findings, func(f offsetmap.Finding) bool {
		replaced := f.Check == checkid.ConnectorDoubleWriter && q.Origin == offsetmap.FromPredecessor && f.Scope == q.Predecessor.Name
		endsWithTheStop := replaced || slices.Contains(ofRunningPredecessor, f.Check)
		expected := !f.Unmade && endsWithTheStop
		return expected || slices.Contains(dropped, f.Check)
	})
}

// assessed returns the findings of the assessment. A waiver by hand, unlike the statement that a topic is shared, may
// name only the topic to cover old records that are there twice.
func (q Question) assessed() []offsetmap.Finding {
	findings := slices.Clone(q.Assessed)
	for i, f := range findings {
		if topic, isTwice := strings.CutSuffix(f.Scope, sharing.Twice); isTwice && sharing.IsWaivedByHand(q.Acceptances, topic) {
			findings[i].Scope = topic
		}
	}
	return findings
}

// acceptances returns the waivers to apply to the findings. Package migration applies those of its trial. While
// the job runs, a waiver for a check that is left for later is not reported as unused.
// Neither is that of a shared topic whose other producers happen to be quiet.
func (c *Case) acceptances(findings []offsetmap.Finding) []offsetmap.Acceptance {
	q := c.Question
	targets := slices.Collect(maps.Values(c.topicNames()))
	written := sharing.Needed(findings)
	return collect.Without(q.Acceptances, func(a offsetmap.Acceptance) bool {
		if a == offsetmap.SharedTarget(a.Scope) {
			return slices.Contains(targets, a.Scope) && !slices.Contains(written, a.Scope)
		}
		isForLater := q.Running && slices.Contains(dependOnTheStop, a.Check) && !slices.ContainsFunc(findings, isOf(a.Check))
		return isForLater || a.Check == checkid.ConnectorTrial
	})
}

// assumeConnector replaces a missing connector with the one that the migration will create, so
// that every check of its config can run.
func (p Probe) assumeConnector(f *Facts) {
	if !p.Running || p.Config == nil || !f.Connector.IsAbsent() {
		return
	}
	f.assumed = true
	f.Connector = offsetmap.Known(connectrest.ConnectorInfo{Name: p.Connector, Config: p.Config})
	status := connectrest.Status{Name: p.Connector}
	status.Connector.State = connectrest.StateStopped
	f.Status = offsetmap.Known(status)
	f.Active = offsetmap.Known([]string{})
	f.Stored = offsetmap.Known([]connectrest.Offset{})
}
