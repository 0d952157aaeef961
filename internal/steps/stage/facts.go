// Package stage decides how far a cutover, a wave or a rollback has come, and what to do next. Package service
// judges a connector from its start on.
//
// [Of] is the only place that does so. It is a pure function of [Facts]: the journal, the live state, and
// what the state directory adds. To change what the status command advises, edit stage.go. To add a fact,
// declare it here, and read it in migration/status.go or in internal/session/status.go.
package stage

import (
	"time"

	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Facts are the input of [Of].
type Facts struct {
	Connector string          // the connector's name
	Plan      *offsetmap.Plan // nil if there is none yet
	Journal   *history.View
	Live      *Live  // nil if only the journal was read; there must then be a plan
	Files     *Files // nil if the caller has no state directory
}

// Live is the state of the clusters, the workers and Flink. It must be read after [Facts.Journal], and
// before the journal's next entry.
type Live struct {
	// Observed has only the fields Now and Connector if there is no plan.
	engine.Observed
	// FlinkForWave replaces Observed.Flink if the next step is to resume a stopped wave.
	FlinkForWave []offsetmap.Finding
	JobRuns      bool // Flink reports the old job, or a job with its name, as running
	// JustResumed is true if the last resume is so recent that a worker may not report it yet.
	JustResumed bool
	// Unread is true if a server is down that the stage depends on. Observed then has only the journal and the connector.
	Unread bool
}

// Files is what the migration file and the state directory add. A file that cannot be read counts as
// absent, because the step that needs it reports the error.
type Files struct {
	StopAttested  bool // the migration file attests that the old job has stopped
	FromSavepoint bool // the offsets come from a savepoint
	Strimzi       bool // a KafkaConnector resource owns the connector
	Rehearsed     bool // the migration, as it is set up now, has passed a rehearsal
	NoJob         bool // the migration file describes no cutover
	NewCopy       bool // it describes a copy that an update starts
	InSet         bool // the step is for a directory of migrations, which has no rehearsal

	// DraftValid is true if the draft in [history.View.Draft] has not expired.
	DraftValid bool
	// ApprovalValid is true if the draft that was approved for the last stop has not expired, and covers
	// the plan of that stop, if there is one yet.
	ApprovalValid bool

	RestartOutcome  string    // of the plan's proof of a restart; empty if there is none
	RestartMarked   bool      // a restart was marked for the plan
	RestartAttested bool      // the migration file attests the restart
	SignedOff       time.Time // when the plan's sign-off was completed; zero if it was not
}

// A Stage says how far a migration has progressed. Package migration documents each one.
type Stage string

// The stages.
const (
	NoConnector Stage = "no-connector"
	Created     Stage = "created"
	Planned     Stage = "planned"
	Applying    Stage = "applying"
	Applied     Stage = "applied"
	Started     Stage = "started"
	Running     Stage = "running"
	Proven      Stage = "proven"
	Failed      Stage = "failed"
	Conflict    Stage = "overtaken"
	Stopped     Stage = "stopped"
	Adopted     Stage = "carried"
	Halted      Stage = "halted"
	RollingBack Stage = "rolling-back"
	RolledBack  Stage = "rolled-back"
	HandedBack  Stage = "handed-back"
	Superseded  Stage = "spent"
	Drifted     Stage = "astray"
	Suspended   Stage = "suspended"
	Ended       Stage = "ended"
	Unknown     Stage = "unknown"
)

// Status is the result of [Of].
type Status struct {
	Stage Stage
	Why   []string // the observations that show the stage
	Next  Step
	// Goal is what the engine would have to reach next. It is empty if the next step is not the engine's.
	Goal engine.Goal
	// Blockers lists the findings that would refuse Goal now, sorted.
	Blockers []offsetmap.Finding
	// IdleSince is since when nothing has been copying. It is zero if something copies, or if the connector may.
	IdleSince time.Time
}

// A Step is the program's arguments for the next step, with the reason. Go callers and users of the chart
// read the reason too, so it must not quote a command line.
type Step struct {
	Command []string // empty if there is no next step
	Why     string
}
