package workspace

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Request is a person's decision to stop or start something, which a scheduler carries out. A
// scheduler may do so again much later: Helm and Argo CD recreate Jobs. [Request.Claim] lets only
// the first run act on the decision.
type Request struct {
	// Dir is the state directory.
	Dir string `json:"dir"`
	// Claims is the directory that records the claims. By default, Dir. Migrations that one deployment
	// runs in turn must share it, so that a request for one is not carried out again for the next.
	Claims string `json:"-"`
	// Action says what was decided, such as "cutover --approve DIGEST".
	Action string `json:"action"`
	// After is the earlier action that this one concerns, such as the approval of the cutover that a rollback undoes. If it was
	// claimed, the claims before it do not count, so a second cutover can be rolled back too. By default, all claims count.
	After string `json:"-"`
	// Attempt is a number that a person raises to have the same action carried out again.
	Attempt int `json:"attempt"`
	// Run identifies the run, such as the UID of a Kubernetes Job. It must stay the same when a
	// killed process is replaced, and must differ when the run is created again.
	Run string `json:"run"`
	// Name is the run's name, for messages.
	Name string `json:"name"`
}

var (
	// ErrSpent means that another run has claimed the request, or that this run has already ended.
	ErrSpent = errors.New("a request is carried out only once")
	// ErrDone means that the action has succeeded, and that no other action was requested since.
	ErrDone = errors.New("there is nothing left to do")
)

// claim is the stored record of a request.
type claim struct {
	Request
	At      offsetmap.Time `json:"at"`
	Entries int            `json:"entries"`           // the length of the journal at that time
	Outcome string         `json:"outcome,omitempty"` // empty until the run has ended
}

const (
	outcomeSucceeded = "succeeded"
	outcomeFailed    = "failed"
)

// Claim records that this run carries out the request. Call it before the
// action, and call [Request.End] afterwards. It reports whether an earlier process of the same run has
// claimed the request and was killed: the action must then continue, because copying may be paused.
// A run is not resumed after a later request for its migration, which overrules it.
//
// The action must not be carried out if Claim fails. If this or a higher attempt was claimed
// before, the error wraps [ErrDone] or [ErrSpent].
func (r Request) Claim(ctx context.Context) (resumed bool, err error) {
	if r.Dir == "" || r.Action == "" || r.Run == "" || r.Attempt < 1 {
		return false, hint.Usagef("a request needs a state directory, an action, the id of its run, and an attempt from 1 on")
	}
	err = r.update(ctx, func(all []claim) ([]claim, error) {
		since := r.firstThatCounts(all)
		for i, c := range slices.Backward(all) {
			switch last := c.Dir == r.Dir && !slices.ContainsFunc(all[i+1:], func(later claim) bool { return later.Dir == r.Dir }); {
			case i < since || c.Action != r.Action || c.Attempt < r.Attempt:
			case c.Run == r.Run && c.Outcome == "" && last:
				resumed = true
				return all, nil
			case c.Outcome == outcomeSucceeded && last:
				return nil, fmt.Errorf("%w: %s", ErrDone, c)
			default:
				return nil, hint.Blockedf("nothing was changed, because %w: %s", ErrSpent, c)
			}
		}
		entries := session.History(r.Dir).Entries // the action reports a journal that cannot be read
		return append(all, claim{Request: r, At: offsetmap.At(time.Now()), Entries: len(entries)}), nil
	})
	return resumed, err
}

// firstThatCounts returns the index of the claim of [Request.After], or 0.
func (r Request) firstThatCounts(all []claim) int {
	return max(0, slices.IndexFunc(all, func(c claim) bool { return c.Action == r.After }))
}

// HasPaused reports whether the run has begun to stop the job, or to continue a cutover that had stopped
// it. Until then, the run can be canceled without causing a pause. If that is not known, it returns true.
func (r Request) HasPaused(_ context.Context) (paused bool) {
	all, _ := r.claims() // the claim is then not found
	past := session.History(r.Dir)
	i := slices.IndexFunc(all, r.owns)
	return past.Err != nil || i < 0 || all[i].Entries > len(past.Entries) || past.Since(all[i].Entries).HasPaused()
}

func (r Request) owns(c claim) bool {
	return c.Action == r.Action && c.Attempt == r.Attempt && c.Run == r.Run
}

// String says what became of the request.
func (c claim) String() string {
	return fmt.Sprintf("%s began attempt %d at %s, and %s", c.Name, c.Attempt, c.At, cmp.Or(c.Outcome, "has not ended"))
}

// End records the result of a claimed request. Do not call it after an interruption that the same
// run will continue from.
func (r Request) End(ctx context.Context, result error) error {
	return r.update(ctx, func(all []claim) ([]claim, error) {
		i := slices.IndexFunc(all, r.owns)
		if i < 0 {
			return nil, fmt.Errorf("%s has not claimed %q", r.Name, r.Action)
		}
		all[i].Outcome = outcomeSucceeded
		if result != nil {
			all[i].Outcome = outcomeFailed
		}
		return all, nil
	})
}

// LastAttempt returns the highest attempt of the action that was claimed and that counts, or 0 if there is none.
func (r Request) LastAttempt() (last int, err error) {
	all, err := r.claims()
	for _, c := range all[r.firstThatCounts(all):] {
		if c.Action == r.Action {
			last = max(last, c.Attempt)
		}
	}
	return last, err
}

func (r Request) path() string { return filepath.Join(cmp.Or(r.Claims, r.Dir), statedir.Requests) }

func (r Request) claims() (all []claim, err error) {
	_, err = readRecord(r.path(), &all)
	return all, err
}

// update changes the stored claims, under a lock of their own.
func (r Request) update(ctx context.Context, change func([]claim) ([]claim, error)) error {
	dir := filepath.Dir(r.path())
	release, err := statedir.TakeLock(ctx, dir, "", program.User())
	for errors.Is(err, lock.ErrLocked) && ctxtime.Sleep(ctx, 20*time.Millisecond) == nil {
		release, err = statedir.TakeLock(ctx, dir, "", program.User())
	}
	if err != nil {
		return err
	}
	defer release()
	all, err := r.claims()
	if err != nil {
		return err
	}
	if all, err = change(all); err != nil {
		return err
	}
	return statedir.Write(r.path(), all)
}

// readRecord decodes a JSON file into v, and reports whether the file exists.
func readRecord[T any](path string, v *T) (bool, error) {
	found, err := statedir.Load(path, func(text []byte) (bool, error) { return true, json.Unmarshal(text, v) })
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return found && err == nil, err
}
