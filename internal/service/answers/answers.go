// Package answers holds what package session has found out for the steps of a migration, so that many migrations share their requests.
package answers

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
)

// Shared holds the answers to one request to each server, which may be older than the journal, and what
// only the migration file says. With the zero value, nothing was asked.
type Shared struct {
	// Store is the state topic, if it is open already.
	Store *statetopic.Store
	// Listing is nil if the servers were not asked. It was read after Store, with these clients.
	Listing                    *service.Listing
	SourceClient, TargetClient *kgo.Client
	// ConnectErr is the error of the listed connector.
	ConnectErr error
	Jobs       []flinkrest.JobSummary
	FlinkErr   error
	// Down describes the Kafka clusters and the Connect cluster that have not answered.
	Down []string
	// OmitsLeftBehind leaves out the topics that an earlier rollback has left without a copy.
	OmitsLeftBehind bool

	// Pace, if not nil, is the read limit of all migrations together.
	Pace *proof.Pace

	// The next four are those of [service.Connector].
	Earlier       *service.Listing
	InForceSince  time.Time
	MaxDuplicates *statetopic.Limit
	MustExist     bool
	// Files, if not nil, reads the state directory, which package migration does not know. It is called after the journal was read.
	Files func(*history.View) *stage.Files
}

// Connector returns what replaces the requests for the connector's state and config, or nil.
func (s Shared) Connector() *connectrest.ListedConnector {
	if s.Listing == nil {
		return nil
	}
	return s.Listing.Connector
}

// A Holder lets an exported type that embeds it receive answers without an exported method.
type Holder struct{ answers Shared }

func (h *Holder) holder() *Holder { return h }

// In returns the answers that a holder was given.
func In(h *Holder) *Shared { return &h.answers }

type embedsHolder[T any] interface {
	*T
	holder() *Holder
}

// Give returns a copy of a migration that uses the answers.
func Give[T any, P embedsHolder[T]](m P, s Shared) P {
	informed := P(new(*m))
	informed.holder().answers = s
	return informed
}
