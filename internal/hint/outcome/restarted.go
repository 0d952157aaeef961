package outcome

import "fmt"

// A RestartedError means that a migration's job has ended, and that exactly one job with its name runs.
type RestartedError struct{ OldID, NewID string }

func (e *RestartedError) Error() string {
	return fmt.Sprintf("job %s is not running, but job %s with the same name is: if that is the restarted job, the migration needs its id", e.OldID, e.NewID)
}
