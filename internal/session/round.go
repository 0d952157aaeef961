package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/stage"
	"github.com/flinkmm2/flinkmm2/migration"
)

// A Round reads the status of any number of migrations, concurrently. It first sends one request to each
// server, whose answer they share. A server that does not answer it is not asked again.
type Round struct {
	// OfSet trusts those answers for a migration that they show as healthy and copying.
	OfSet bool

	answers sync.Map // of once
	mu      sync.Mutex
	clients []*kgo.Client
	copies  []runningCopy
}

const (
	// RoundWidth is how many migrations are read at a time.
	RoundWidth = 128
	// answerWithin is how long one address may be silent.
	answerWithin = 5 * time.Second
)

// once calls ask for the first caller with these settings, and gives its results to all.
func once[T any](r *Round, ask func() (T, error), settings ...any) (T, error) {
	stored, _ := r.answers.LoadOrStore(fmt.Sprintf("%#v", settings), sync.OnceValues(ask))
	answer, _ := stored.(func() (T, error))
	return answer()
}

// Status connects the session, and returns its status.
func (r *Round) Status(ctx context.Context, s *Session) (*migration.Status, error) {
	s.reached = true
	if err := s.Dial(ctx); err != nil {
		return nil, err
	}
	var servers stage.Servers
	var kafka clusters
	var sourceErr, targetErr, connectErr error
	var connectors connectrest.ConnectorList
	parallel.Do(
		func() { kafka.source, sourceErr = r.askKafka(ctx, s.SourceCluster) },
		func() { kafka.target, targetErr = r.askKafka(ctx, s.TargetCluster) },
		func() { connectors, connectErr = r.AskWorkers(ctx, s.Connect) },
		func() { servers.Jobs, servers.FlinkErr = r.askFlink(ctx, s) },
	)
	if err := errors.Join(kafka.source.refusal, kafka.target.refusal); err != nil {
		return nil, err
	}
	servers.Source = kafka.source.Cluster
	servers.Target = kafka.target.Cluster
	for _, err := range restapi.NonNil(sourceErr, targetErr, connectErr) {
		servers.Down = append(servers.Down, err.Error())
	}
	listed := connectors[s.Connector.Name]
	trusted := r.OfSet && listed.Status.Connector.State == connectrest.StateRunning
	if connectErr != nil {
		servers.ConnectErr = errors.New("the workers do not answer") // Down has the details
	}
	if trusted || connectErr != nil {
		servers.Connector = &listed
	}
	status, plan, err := s.status(ctx, servers, r.OfSet)
	if err == nil && trusted && status.Err() != nil { // another process may have changed the connector since it was listed
		servers.Connector = nil
		status, plan, err = s.status(ctx, servers, r.OfSet)
	}
	if err != nil {
		return nil, err
	}
	status.Selects = s.Config["topics"]
	if status.Topics != nil && cmp.Or(sourceErr, targetErr) == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.copies = append(r.copies, runningCopy{kafka, s, plan, status})
	}
	return status, nil
}

// Close closes the round's connections.
func (r *Round) Close() {
	for _, client := range r.clients {
		client.Close()
	}
}

// A kafkaAnswer is a cluster's metadata, with the client that has read it.
type kafkaAnswer struct {
	kafkaread.Cluster
	client  *kgo.Client
	refusal error // of the settings in its properties file
}

func (r *Round) askKafka(ctx context.Context, c config.Cluster) (*kafkaAnswer, error) {
	return once(r, func() (_ *kafkaAnswer, err error) {
		answer := new(kafkaAnswer)
		if answer.client, err = c.NewClient(); err != nil {
			return answer, err
		}
		r.mu.Lock()
		r.clients = append(r.clients, answer.client)
		r.mu.Unlock()
		ctx, cancel := context.WithTimeout(ctx, FirstAnswer) // enough for a second broker
		defer cancel()
		answer.Cluster, err = kafkaread.Topics(ctx, kadm.NewClient(answer.client))
		if c.File != "" {
			answer.refusal = c.Refusal(err)
		}
		return answer, silent("the "+c.Side+" cluster at "+strings.Join(c.Bootstrap, ","), err)
	}, c.Side, c.Bootstrap, c.File)
}

// AskWorkers lists the connectors of a Connect cluster, without a retry.
func (r *Round) AskWorkers(ctx context.Context, c config.ConnectSection) (connectrest.ConnectorList, error) {
	return once(r, func() (connectrest.ConnectorList, error) {
		client, err := c.ConnectClient(c.URLs, connectrest.WithAttemptTimeout(answerWithin))
		if err != nil {
			return nil, err
		}
		defer client.CloseIdleConnections()
		list, err := client.ListConnectors(restapi.WithoutRetries(ctx))
		if errors.Is(err, connectrest.ErrForbidden) { // the login may be limited to its own connectors
			err = nil
		}
		return list, silent("Kafka Connect", err)
	}, c.URLs, c.Access)
}

func (r *Round) askFlink(ctx context.Context, s *Session) ([]flinkrest.JobSummary, error) {
	return once(r, func() ([]flinkrest.JobSummary, error) {
		client, err := s.FlinkClient(s.Flink.Access, s.Flink.REST)
		if err != nil { // the server is not down: there is no address, or Dial has warned
			return nil, nil
		}
		defer client.CloseIdleConnections()
		ctx, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), answerWithin)
		defer cancel()
		jobs, err := client.Jobs(ctx)
		return jobs, silent("Flink", err)
	}, s.Flink.REST, s.Flink.Access)
}

// silent names the server of an error, unless that is nil.
func silent(server string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s cannot be read: %w", server, err)
}
