package session

import (
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/hint"
)

// These errors refuse a rollback method before anything is changed.
var (
	ErrNoSavepoint     = errors.New("the plan was made from a consumer group, so the job's savepoint is not known")
	ErrRemoteSavepoint = errors.New("only a local savepoint can be rewritten")
)

// ErrNeverRan means that a rollback is complete, and has no offsets to give to Flink.
var ErrNeverRan = errors.New("the connector never ran, so there are no rollback offsets")

// WithoutPlan tells an operator who has lost the plan or its directory what to do. A new plan
// would not help.
func (s *Session) WithoutPlan(err error) error {
	return &hint.BlockedError{Err: fmt.Errorf("%w; a rollback needs the state.dir in which the plan was made: run rollback on that machine, or copy the directory here. "+
		"If the directory is lost, stop the connector, wait until it is STOPPED with no tasks, and restore the job from its savepoint. That duplicates everything copied since the cutover, and loses nothing that the source still has. To stop the connector: curl -X PUT %s",
		err, escape.Argument(s.ConnectorURL()+"/stop"))}
}
