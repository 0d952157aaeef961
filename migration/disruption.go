package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Disruption is a change from outside that undoes a cutover, even if the target still has every
// record. [Migration.Watch], [Migration.Follow], [Migration.Status], [Migration.AcceptanceList] and
// [Migration.ConfirmCopying] report disruptions while the journal says that the connector should be
// copying. They report none after a rollback, or during the stop for a later wave.
type Disruption struct {
	Cause DisruptionCause `json:"cause"`
	// Detail says what was observed, and how to fix it.
	Detail string `json:"detail"`
}

// A DisruptionCause identifies the kind of a [Disruption].
type DisruptionCause string

// These are the causes of disruptions.
const (
	// CauseJobRunning means that Flink runs the old job again, or a job with its name. A Flink cluster
	// that does not answer is no disruption, because it is usually removed after the cutover.
	CauseJobRunning DisruptionCause = "job-running"
	// CauseOtherWriter means that a proof found more records of another producer on the target than
	// any proof before it. It also shows an old job that runs at another address.
	CauseOtherWriter DisruptionCause = history.OtherWriter
	// CauseConnectorDeleted means that the workers no longer have the connector.
	CauseConnectorDeleted DisruptionCause = "connector-deleted"
	// CauseConnectorStopped means that the connector is STOPPED or PAUSED.
	CauseConnectorStopped DisruptionCause = "connector-stopped"
)

// DisruptionCauses returns every cause, for example to export a metric for each.
func DisruptionCauses() []DisruptionCause {
	return []DisruptionCause{CauseJobRunning, CauseOtherWriter, CauseConnectorDeleted, CauseConnectorStopped}
}

// Disruptions lists what disrupts a cutover at one moment. Each cause occurs at most once.
type Disruptions []Disruption

// Has reports whether a disruption has one of the causes.
func (all Disruptions) Has(causes ...DisruptionCause) bool {
	return slices.ContainsFunc(all, func(d Disruption) bool { return slices.Contains(causes, d.Cause) })
}

// Err returns nil if the list is empty. Otherwise the error wraps [ErrDisrupted] and [ErrDrift].
func (all Disruptions) Err() error { return all.err(false) }

func (all Disruptions) err(inService bool) error {
	if len(all) == 0 {
		return nil
	}
	what := ErrDisrupted.Error()
	if inService {
		what = "the copy is disrupted"
	}
	text := fmt.Sprintf("%s:\n  %s", what, strings.Join(all.details(), "\n  "))
	return restapi.WithText(errors.Join(ErrDisrupted, ErrDrift), text)
}

func (all Disruptions) details() (texts []string) {
	for _, d := range all {
		texts = append(texts, d.Detail)
	}
	return texts
}

func (all Disruptions) causes() (names []string) {
	for _, d := range all {
		names = append(names, string(d.Cause))
	}
	return names
}

// A disruptionFinder asks Flink and the workers for disruptions, once or in rounds.
type disruptionFinder struct {
	m    *Migration
	plan *offsetmap.Plan
	skip int // the number of calls of find that do not ask Flink
}

const (
	// After Flink has been silent for silentFlink, the next silentRounds rounds do not wait for it.
	silentFlink  = 3 * time.Second
	silentRounds = 4
	// resumeDelay is how long a worker may still report STOPPED after it has accepted a resume.
	resumeDelay = 2 * time.Second
	// connectorTimeout limits the wait for the connector's state.
	connectorTimeout = 10 * time.Second
)

// find returns what Flink and the workers show now, and whether the connector should be copying.
// Only a comparison can find another writer.
func (f *disruptionFinder) find(ctx context.Context) (found Disruptions, copying bool) {
	run, copying := f.currentRun(ctx)
	if !copying {
		return nil, false
	}
	found, copying = f.during(ctx, run)
	if later, still := f.currentRun(ctx); !still || later.Index != run.Index { // a rollback or a wave has begun meanwhile
		return nil, false
	}
	return found, copying
}

// during is find for a run that the caller has read from the journal, and checks again afterwards.
func (f *disruptionFinder) during(ctx context.Context, run history.Run) (found Disruptions, copying bool) {
	found = slices.Concat(f.ofJob(ctx, run.Resume), f.ofConnector(ctx, run.Resume))
	if !run.Confirmed && found.Has(CauseConnectorStopped) { // the start has to be repeated
		return nil, false
	}
	return found, true
}

func (f *disruptionFinder) currentRun(ctx context.Context) (history.Run, bool) {
	return f.m.readJournal(ctx).CurrentRun(f.plan.Digest) // every caller reports an unreadable journal
}

func (f *disruptionFinder) ofJob(ctx context.Context, resume *journal.Entry) Disruptions {
	if f.skip > 0 {
		f.skip--
		return nil
	}
	began := time.Now()
	job := f.m.restartedJob(restapi.WithoutRetries(ctx), f.plan) // each retry would log a warning
	if job == "" && time.Since(began) >= silentFlink {
		f.skip = silentRounds
	}
	waived := func(f offsetmap.Finding) bool { return f.Check == checkid.FlinkNamesakeRunning && f.Scope == job }
	if job == "" || slices.ContainsFunc(resume.Accepted, waived) {
		return nil
	}
	stop := "cancel job " + job
	if owner := f.m.operator; owner != nil { // its JobManager would run a canceled job again
		stop = fmt.Sprintf("suspend %s and remove its JobManager", owner.Ref)
		if state, err := owner.State(ctx); err == nil {
			stop += " with `" + state.SuspendCommand + "`"
		}
	}
	return Disruptions{{CauseJobRunning, fmt.Sprintf(
		"the old job runs again, and duplicates what connector %s copies: %s, and turn off whatever has restarted it", f.m.connector, stop)}}
}

// impatientFlink does not wait long for a cluster that may be gone.
type impatientFlink struct{ preflight.Flink }

func (f impatientFlink) Evidence(ctx context.Context, job flinkrest.Job) (flinkrest.Evidence, error) {
	ctx, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), silentFlink)
	defer cancel()
	return f.Flink.Evidence(ctx, job)
}

func (f *disruptionFinder) ofConnector(ctx context.Context, resume *journal.Entry) Disruptions {
	ctx, cancel := context.WithTimeout(ctx, connectorTimeout)
	defer cancel()
	name := f.m.connector
	status, err := f.m.connectorStatus(ctx)
	rest := min(resumeDelay, resumeDelay-f.m.now().Sub(resume.At))
	if status.Connector.State == connectrest.StateStopped && rest > 0 && f.m.sleep(ctx, rest) == nil {
		status, err = f.m.connectorStatus(ctx)
	}
	if errors.Is(err, connectrest.ErrNoStatus) { // a deleted connector gets this answer too
		_, err = f.m.connectorInfo(ctx)
	}
	switch state := status.Connector.State; {
	case errors.Is(err, connectrest.ErrNotFound):
		return Disruptions{{CauseConnectorDeleted, fmt.Sprintf(
			"connector %s has been deleted, so nothing is copied: an update creates it again, and it continues from its stored offsets. "+
				"An operator such as Strimzi deletes a connector that has no resource", name)}}
	case err != nil:
	case state == connectrest.StateStopped, state == connectrest.StatePaused:
		return Disruptions{{CauseConnectorStopped, fmt.Sprintf(
			"connector %s is %s, so nothing is copied: find out who changed its state, and then let an update start it again", name, state)}}
	}
	return nil
}

// otherWriter describes the records of another producer. where may be empty.
func otherWriter(records int64, where string) Disruption {
	if where != "" {
		where = " in " + where
	}
	return Disruption{CauseOtherWriter, fmt.Sprintf(
		"another producer has written %s to the target%s: stop that producer, which may be the old job at another address", english.Count(records, "record"), where)}
}
