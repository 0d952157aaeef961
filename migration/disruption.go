package migration

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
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
