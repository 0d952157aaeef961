package stage

import (
	"context"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// Servers holds the answers to one request to each server. The answers may be older than the journal.
// With the zero value, nothing was asked.
type Servers struct {
	Source, Target kafkaread.Cluster // with all topics
	// Connector, if not nil, replaces the requests for the connector's state and config, and ConnectErr is their error.
	Connector  *connectrest.ListedConnector
	ConnectErr error
	Jobs       []flinkrest.JobSummary
	FlinkErr   error
	// Down describes the Kafka clusters and the Connect cluster that have not answered.
	Down []string
	// Files, if not nil, reads the state directory, which package migration does not know. It is called after the journal was read.
	Files func(*history.View) *Files
}

type serversKey struct{}

// WithServers returns a context that carries the answers through the public API of package migration.
func WithServers(ctx context.Context, s Servers) context.Context {
	return context.WithValue(ctx, serversKey{}, s)
}

// ServersOf returns the answers of [WithServers], or the zero value.
func ServersOf(ctx context.Context) Servers {
	s, _ := ctx.Value(serversKey{}).(Servers)
	return s
}
