package migration

import (
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file decides what halts a cutover after the stop, if its draft was approved. A halt is an
// outage, so any other finding is recorded in the plan as a warning, and the connector is started.

// The dangers that justify a halt.
const (
	lostRecords       = "lost records"
	wrongData         = "wrong data"
	tooManyDuplicates = "too many duplicates"
	twoWriters        = "two writers"
)

// A haltCondition is a state in which the start of the connector is dangerous.
type haltCondition struct {
	name, danger string
	// checks has the ids of the checks that halt if they block or cannot run.
	// AREA/* stands for every check of an area.
	checks []string
	// warnings has the ids of the checks that also halt with a warning that the draft lacks, because
	// that warning says that the danger cannot be ruled out.
	warnings []string
}

// haltConditions is the closed list. docs/troubleshooting.md repeats it. [Draft.Difference] finds the first
// four conditions also where no check reports them.
var haltConditions = []haltCondition{
	{
		name: "The approval has expired, or does not cover the attestations and waivers", danger: wrongData,
		checks: []string{"attest/*", "confirm/*", "plan/*"},
	},
	{
		name: "The connector's config or the workers' version has changed", danger: wrongData,
		checks: []string{
			"config/*", checkid.ConnectorAbsent, checkid.ConnectorClass, checkid.ConnectorConfig, checkid.ConnectorOtherConfig,
			checkid.ConnectorUnknown, checkid.WorkerPlugin, checkid.WorkerUnknown, checkid.WorkerVersion,
		},
	},
	{
		name: "A cluster id has changed, or a cluster cannot be read", danger: wrongData,
		checks: []string{
			checkid.SourceCluster, checkid.SourceUnknown, checkid.TargetCluster, checkid.TargetSameCluster,
			checkid.TargetUnknown, checkid.WorkerProducerCluster,
		},
	},
	{
		name: "The source's topics or partitions have changed", danger: wrongData,
		checks: []string{
			checkid.SourceNoPartition, checkid.SourcePartitionAdded, checkid.SourcePartitionMissing,
			checkid.SourcePartitionsMoved, checkid.SourceTopicMissing, checkid.SourceTopicRecreated,
		},
	},
	{
		name: "The job did more than the connector will", danger: wrongData,
		checks: []string{
			checkid.BoundaryContentChanged, checkid.BoundaryKeyOrder, checkid.ConsumersCompactedKeys, checkid.FlinkNotACopy,
			checkid.FlinkNotReplaced, checkid.FlinkStateBeyondCopying, checkid.FlinkVerticesBeyondCopying,
		},
		warnings: []string{checkid.FlinkStateBeyondCopying},
	},
	{
		name: "A consumer group has not finished the drain in time", danger: wrongData,
		checks: []string{checkid.BoundaryDrain},
	},
	{
		name: "The savepoint does not show where the job stopped", danger: lostRecords,
		checks: []string{
			checkid.FlinkDiscoveryNotFinished, checkid.FlinkEndContradicted, checkid.FlinkGroupOnly, checkid.FlinkOffsetsEmpty,
			checkid.FlinkOperatorFinished, checkid.FlinkPartitionsShared, checkid.FlinkRecordsInFlight,
			checkid.FlinkSavepointNotLast, checkid.FlinkSeveralClusters, checkid.FlinkSourceFinished,
			checkid.FlinkSourceUnidentified, checkid.FlinkSplitsFinished, checkid.FlinkStopContradicted,
			checkid.FlinkSubtaskMissing, checkid.FlinkWarningUnknown, checkid.SourceMarkerUnknown,
			checkid.SourcePositionMissing, checkid.SourceUnread, checkid.SourceUnreadEarliest,
		},
		warnings: []string{checkid.FlinkSavepointNotLast},
	},
	{
		name: "The source cannot be read from a cutover offset", danger: lostRecords,
		checks: []string{
			checkid.SourceLogTruncated, checkid.SourceOffsetAboveStable, checkid.SourceOffsetBeyondEnd,
			checkid.SourceOffsetExpired, checkid.SourceRangeInconsistent, checkid.SourceRangeUnknown,
		},
		warnings: []string{checkid.SourceUnreadExpired},
	},
	{
		name: "The target may lack the job's last records", danger: lostRecords,
		checks: []string{
			checkid.BoundaryCannotTell, checkid.BoundaryNotDelivered, checkid.BoundaryUnproven,
			checkid.FlinkSinkGuaranteeContradicted, checkid.FlinkSinkTransactions, checkid.TargetEndUnknown,
			checkid.TargetTopicMissing,
		},
		warnings: []string{checkid.BoundaryNotLookedAt, checkid.FlinkSinkTransactions},
	},
	{
		name: "The target would delete the copies", danger: lostRecords,
		checks: []string{checkid.TargetCleanupPolicy, checkid.TargetRetention},
	},
	{
		name: "The job has copied too far past the cutover offsets", danger: tooManyDuplicates,
		checks: []string{
			checkid.BoundaryDeliveredBeyond, checkid.FlinkOffsetsMayBeStale, checkid.FlinkUncleanStop,
			checkid.SourceGroupAhead,
		},
	},
	{
		name: "The job runs, has run, or may run again", danger: twoWriters,
		checks: []string{
			checkid.FlinkJobRunning, checkid.FlinkJobUnknown, checkid.FlinkNamesakeRan, checkid.FlinkNamesakeRunning,
			checkid.FlinkOperator, checkid.SourceGroupMoved, checkid.SourceGroupUnknown,
		},
		warnings: []string{checkid.FlinkNamesakeRunning, checkid.FlinkOperator, checkid.FlinkRESTNotAsked},
	},
	{
		name: "Another producer writes to the topics", danger: twoWriters,
		checks: []string{
			checkid.ConnectorDoubleWriter, checkid.ConnectorReverseFlow, checkid.FlinkSinkTransactionsOpen,
			checkid.TargetEndsMoved, checkid.TargetOpenTransaction, checkid.TargetOtherWriters,
		},
		warnings: []string{checkid.TargetOtherWriters},
	},
	{
		name: "Something else controls the connector or its offsets", danger: twoWriters,
		checks: []string{
			checkid.ConnectorActiveTopics, checkid.ConnectorGitOps, checkid.ConnectorOtherController,
			checkid.ConnectorResource, checkid.ConnectorState, checkid.ConnectorTopicsWidened, "journal/*", "offsets/*",
			checkid.WorkerViewsDiffer,
		},
	},
}

// halts reports whether a finding that the draft lacks halts the cutover. Every finding of a custom
// check does, because its danger is not known.
func (d *Draft) halts(f offsetmap.Finding) bool {
	if _, builtIn := catalog.Lookup(f.Check); !builtIn {
		return true
	}
	area, _, _ := strings.Cut(f.Check, "/")
	isListed := func(id string) bool { return id == f.Check || id == area+"/*" }
	return !d.isBadTiming(f) && slices.ContainsFunc(haltConditions, func(c haltCondition) bool {
		ids := c.warnings
		if isBlocking(f) {
			ids = c.checks
		}
		return slices.ContainsFunc(ids, isListed)
	})
}

// isBlocking reports whether a finding blocks, or would block if it were not tolerated.
func isBlocking(f offsetmap.Finding) bool {
	return f.Severity == offsetmap.Block || f.SinceDraft == offsetmap.Block
}

// isBadTiming reports whether a blocking finding only says that a record arrived at an awkward moment.
// The connector then reads on exactly as the job would have. d may be nil.
func (d *Draft) isBadTiming(f offsetmap.Finding) bool {
	switch f.Check {
	case checkid.SourceOffsetAboveStable: // for a read_committed job, it is a contradiction and cannot be waived
		return f.Acceptable == offsetmap.ByScope
	case checkid.SourceUnreadEarliest:
		return d.hasRule(f.Scope, offsetmap.RuleMarkedEmpty, offsetmap.RuleUnnamedEmpty)
	case checkid.SourceUnread: // the job was running when the partition was empty, so "latest" is not after its first record
		return d.hasRule(f.Scope, offsetmap.RuleMarkedEmpty)
	case checkid.SourcePositionMissing:
		return d.hasRule(f.Scope, offsetmap.RuleUnnamedEmpty)
	}
	return false
}

// hasRule reports whether the draft, which may be nil, has a partition with one of the rules.
func (d *Draft) hasRule(partition string, rules ...offsetmap.Rule) bool {
	tp, err := offsetmap.ParseTopicPartition(partition)
	if d == nil || err != nil {
		return false
	}
	i, found := slices.BinarySearchFunc(d.Body.Rows, tp, offsetmap.Row.Compare)
	return found && slices.Contains(rules, d.Body.Rows[i].Rule)
}

// checkNothingTolerated returns the error that a plan's findings would have caused without the
// approval of a draft, or nil.
func checkNothingTolerated(b offsetmap.Body) error {
	var blocking []offsetmap.Finding
	for _, f := range b.Findings {
		if f.SinceDraft == offsetmap.Block {
			f.Severity = offsetmap.Block
			f.SinceDraft = ""
			blocking = append(blocking, f)
		}
	}
	return preflight.Blocked(blocking)
}
