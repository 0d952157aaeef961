// Package lock keeps two operators from working on one connector at the same time.
package lock

import (
	"context"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	// ErrLocked is returned when another process holds the lock.
	ErrLocked = hint.Sentinel(hint.Drift, "locked", "{again}, after the lock holder has finished")
	// ErrLost is returned when the caller no longer holds a lock that it acquired. No further
	// requests are sent.
	ErrLost = hint.Sentinel(hint.Drift, "the lock was lost", "")
)

// A Locker gives one operator at a time exclusive use of a connector, among the operators
// that use the same lock.
//
// Locks are advisory and can be lost unnoticed. Safety does not depend on them: Start
// checks the journal and revalidates offsets, config, topics and log ranges immediately
// before it resumes the connector.
type Locker interface {
	// Acquire takes the lock, or returns a [*LockedError] if another process holds it. It does
	// not wait, and never takes a lock that another process may still hold.
	Acquire(ctx context.Context, owner Owner) (Handle, error)
}

// A Handle is an acquired lock.
type Handle interface {
	// Check returns [ErrLost] if the lock is no longer held, or another error if that cannot be
	// determined. It is called immediately before each request that changes something.
	Check(ctx context.Context) error
	// Release releases the lock.
	Release() error
}

// Owner says who holds a lock.
type Owner struct {
	Connector string               `json:"connector"`
	By        string               `json:"by"`
	Host      string               `json:"host,omitempty"`
	Job       *journal.JobIdentity `json:"job,omitempty"`
	Since     offsetmap.Time       `json:"since"`
}

// String describes the owner in one line.
func (o Owner) String() string {
	if o.By == "" {
		return "an unidentified process"
	}
	return fmt.Sprintf("%s, for connector %s, since %s", journal.Actor(&journal.Entry{By: o.By, Host: o.Host, Job: o.Job}), o.Connector, o.Since)
}

// A LockedError says who holds a lock. It wraps [ErrLocked].
type LockedError struct {
	Lock   string // identifies the lock, such as by its file path
	Holder string // the holder, as far as the lock records it
}

// Error names the lock and the holder.
func (e *LockedError) Error() string {
	return fmt.Sprintf("%v: %s is held by %s", ErrLocked, e.Lock, e.Holder)
}

// Unwrap returns ErrLocked.
func (*LockedError) Unwrap() error { return ErrLocked }

// lockTimeout limits a lock's requests to the brokers, including those of a release.
const lockTimeout = 10 * time.Second
