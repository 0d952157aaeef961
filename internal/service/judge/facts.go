package judge

import (
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// Facts are what [Judge] needs to know about a connector.
type Facts struct {
	// Record has no phase if nothing is known about the connector.
	Record statetopic.Record
	// Managed is true if the files govern the connector. That includes a running one that an update can adopt.
	Managed bool
	// Wanted is the state that the files give.
	Wanted statetopic.Phase

	Exists    bool
	Connector connectrest.Status

	// Copier says who copies the topics of Copies. Found has the topics that nothing copies.
	Copier Copier
	Copies []Copy
	// JobEndedAt is set if the old job has copied records after a rollback, and has stopped again at about that time.
	JobEndedAt time.Time
	// LostInEndedTopics counts the missing records of deleted and removed topics, as far as waivers accept their loss.
	LostInEndedTopics int64
	// DeletedTopics has the topics that the source may have deleted while the connector selected them. Their last records may not have been compared.
	DeletedTopics []string
	// PartlyCompared has the removed topics of which the connector has read records that were never compared.
	PartlyCompared []string
	// HasLag is false if the lag was not measured.
	HasLag bool
	// Unverified says that the files turn the comparison off.
	Unverified bool
	Behind     statetopic.Behind

	// Found has the problems that concern the connector, its config or other writers.
	Found Problems
	// Drift has the sorted keys that were changed on the connector without an approval.
	Drift []string
	// ToUpdate says how the servers differ from the files.
	ToUpdate []string
	// Doubt says what has happened since the last complete comparison that needs another one.
	Doubt string
	Notes []string
}

// A Copier is what copies the records now.
type Copier string

// These are the copiers. MirrorMaker 2 counts if any of the connector's tasks is RUNNING.
const (
	MirrorMaker   Copier = "mirrormaker2"
	Flink         Copier = "flink"
	Both          Copier = "both"
	Nothing       Copier = "nothing"
	UnknownCopier Copier = "unknown" // [Facts.Notes] has the reason
)

// A Copy says how far behind one source topic is, and what is verified.
type Copy struct {
	Topic, Target string
	Lag           lag.Lag
	Verified      Verified
}

// Verified says which records of a topic the comparisons have found on the target.
type Verified struct {
	// Verdicts has those of the partitions' ledgers. HasNewPartition says that one of them has never been compared to its end.
	Verdicts        []ledger.Verdict
	HasNewPartition bool
	// IsForgotten says that the state of the copy was lost, so that it is verified again.
	IsForgotten bool
	// Partial says that the comparisons began at Since, and not at the copy's start. Since is zero if it was not recorded.
	Partial bool
	// Reread says that the earlier records were compared later, as far as the source still had them.
	Reread bool
	// Omitted counts the source offsets that were left out then, because they precede the first copy.
	Omitted int64
	// Until is zero unless every partition has been compared.
	Since, Until time.Time
	HasRecords   bool
	// Unknown says why the topic cannot be compared.
	Unknown string
	// Faults describes what the target lacks. FailedAt is when a comparison last found that.
	Faults   []string
	FailedAt time.Time
	// Skipped names the records that were skipped with a waiver.
	Skipped []string
	// Foreign counts the records of another producer, and Uncompared the offsets that expired before they were compared.
	Duplicates, Foreign, Uncompared int64
	// Orphans counts the records that only the target has after an election on the source. Another producer may have written some.
	Orphans int64
	// StaleKeys counts the keys that a waiver lets the target keep, although the source does not have them.
	StaleKeys int64
	// HasSharedTable says that the latest values were not compared after a repair, because other producers may write any key.
	HasSharedTable bool
}

// isProven reports whether every ledger of the topic is proven, and it is known as of when.
func (v Verified) isProven() bool {
	isOpen := func(one ledger.Verdict) bool { return one != ledger.Proven }
	return len(v.Verdicts) > 0 && !slices.ContainsFunc(v.Verdicts, isOpen) && !v.Until.IsZero()
}
