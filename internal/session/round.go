package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/answers"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Round reads the status of any number of migrations, concurrently. It first sends one request to each
// server, whose answer they share. A server that does not answer it is not asked again.
type Round struct {
	// OfSet trusts those answers for a migration that they show as healthy and copying.
	OfSet bool
	// OmitsLeftBehind is that of [answers.Shared].
	OmitsLeftBehind bool
	// Stores, if not nil, holds the state topics from one round to the next.
	Stores *Stores

	asked   sync.Map // of once
	own     Stores
	mu      sync.Mutex
	closers []func()
}

const (
	// RoundWidth is how many migrations are read at a time.
	RoundWidth = 128
	// answerWithin is how long one address may be silent.
	answerWithin = 5 * time.Second
)

// once calls ask for the first caller with this key, and gives its results to all. Each question has a key of its own type.
func once[K comparable, T any](r *Round, key K, ask func() (T, error)) (T, error) {
	stored, _ := r.asked.LoadOrStore(key, sync.OnceValues(ask))
	answer, _ := stored.(func() (T, error))
	return answer()
}

func (r *Round) onClose(closeClient func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closers = append(r.closers, closeClient)
}

// Close closes the round's connections.
func (r *Round) Close() {
	for _, closeClient := range r.closers {
		closeClient()
	}
	r.own.Close()
}

// A site is the first answers of the two Kafka clusters and the Connect cluster that a migration names.
type site struct {
	source, target *kafkaAnswer
	workers        *workersAnswer
	store          *statetopic.Store
	down           []string
	connectErr     error
	logs           func() *service.Logs
	lost           func() []string
}

type siteKey struct {
	source, target clusterKey
	workers        workersKey
	stateTopic     string
}

// askSite reads the state topic first, because what it says must not be newer than the other answers.
func (r *Round) askSite(ctx context.Context, s *Session) (*site, error) {
	return once(r, siteKey{keyOf(s.SourceCluster), keyOf(s.TargetCluster), workersKeyOf(s.Connect), s.State.Topic}, func() (*site, error) {
		at := &site{}
		var storeErr, sourceErr, targetErr error
		if at.store, storeErr = cmp.Or(r.Stores, &r.own).Of(s); storeErr != nil {
			return nil, storeErr
		}
		brief, cancel := context.WithTimeout(ctx, answerWithin)
		defer cancel()
		if storeErr = at.store.Refresh(brief); storeErr != nil {
			if _, err := r.askKafka(ctx, s.TargetCluster); err == nil { // a long topic takes more time
				storeErr = at.store.Refresh(ctx)
			}
		}
		parallel.Do(
			func() { at.source, sourceErr = r.askKafka(ctx, s.SourceCluster) },
			func() { at.target, targetErr = r.askKafka(ctx, s.TargetCluster) },
			func() { at.workers, at.connectErr = r.askWorkers(ctx, s.Connect) },
		)
		for _, err := range restapi.NonNil(sourceErr, cmp.Or(targetErr, storeErr), at.connectErr) {
			at.down = append(at.down, err.Error())
		}
		at.logs = sync.OnceValue(func() *service.Logs {
			return lag.ReadLogs(ctx, at.store, service.Cluster{Admin: at.source.admin, Client: at.source.client}, service.Cluster{Admin: at.target.admin, Client: at.target.client}, at.listing())
		})
		at.lost = sync.OnceValue(func() []string { return at.readLostWorkers(ctx, s.Connect.URLs) })
		return at, errors.Join(at.source.refusal, at.target.refusal)
	})
}

func (at *site) listing() *service.Listing {
	return &service.Listing{Source: at.source.Cluster, Target: at.target.Cluster, Version: at.workers.version, LostWorkers: at.lost, ExactlyOnce: at.workers.exactlyOnce}
}

// readLostWorkers returns the workers that Connect names for a task, but that their group on the target lacks.
// It returns none if the group cannot be found.
func (at *site) readLostWorkers(ctx context.Context, urls []string) []string {
	var named, addresses []string
	for _, connector := range at.workers.list {
		addresses = append(addresses, connector.Status.Connector.WorkerID)
		for _, task := range connector.Status.Tasks {
			named = append(named, task.WorkerID)
		}
	}
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil {
			addresses = append(addresses, u.Host)
		}
	}
	named = collect.SortedUnique(named)
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	group, err := preflight.FindConnectGroup(ctx, at.target.admin, append(addresses, named...)...)
	if err != nil || group.State != "Stable" { // a group shows no addresses while it rebalances
		return nil
	}
	return slices.DeleteFunc(named, func(worker string) bool {
		return slices.ContainsFunc(group.Members, func(m preflight.ConnectMember) bool {
			u, err := url.Parse(m.URL)
			return err != nil || u.Host == worker
		})
	})
}

// Status returns the status of a session. It creates no file.
func (r *Round) Status(ctx context.Context, s *Session) (*migration.Status, error) {
	s.reached = true
	if s.Flink.Resource != "" { // it gives Flink's address
		if err := s.DialService(ctx); err != nil {
			return nil, err
		}
	}
	servers := s.shared()
	var at *site
	var err error
	parallel.Do(
		func() { at, err = r.askSite(ctx, s) },
		func() { servers.Jobs, servers.FlinkErr = r.askFlink(ctx, s) },
	)
	if err != nil {
		return nil, err
	}
	listed, listing := at.workers.list[s.Connector.Name], at.listing()
	servers.Store, servers.Listing, servers.Down = at.store, listing, at.down
	servers.SourceClient, servers.TargetClient = at.source.client, at.target.client
	if r.OfSet {
		listing.Logs = at.logs
	}
	trusted := r.OfSet && listed.Status.Connector.State == connectrest.StateRunning
	if at.connectErr != nil {
		servers.ConnectErr = errors.New("the workers do not answer") // Down has the details
	}
	if trusted || at.connectErr != nil {
		listing.Connector = &listed
	}
	status, err := r.read(ctx, s, at, servers)
	if err == nil && len(at.down) == 0 && status.Err() != nil && (trusted || status.Topics != nil) && !isAboutLag(status) {
		// Another process may have changed the connector since the first answers.
		listing.Connector, listing.Logs = nil, nil
		if at.store.Refresh(ctx) == nil {
			status, err = r.read(ctx, s, at, servers)
		}
	}
	if err != nil {
		return nil, err
	}
	status.Selects = s.Config["topics"]
	return status, nil
}

// isAboutLag reports whether a status has failed by two samples of the lag, which are not worth repeating.
func isAboutLag(s *migration.Status) bool {
	return s.Failure == migration.FailureNoProgress || s.Failure == migration.FailureFallsBehind || s.Failure == migration.FailureRetention
}

// read returns a status. For a connector in service, it needs neither clients of its own nor the state directory.
func (r *Round) read(ctx context.Context, s *Session, at *site, servers answers.Shared) (*migration.Status, error) {
	_, err := os.Stat(s.PathOf(statedir.Journal))
	hasJournal := err == nil
	records, _ := at.store.Records(s.Connector.Name) // the status reports a record that cannot be read
	if len(records) > 0 && len(at.down) == 0 && s.Operator == nil && (r.OfSet || !hasJournal) {
		options := s.serviceOptions()
		isNamesake := func(job flinkrest.JobSummary) bool {
			return job.State.Alive() && (job.ID == s.Job.ID || job.Name == s.Job.Name)
		}
		if slices.ContainsFunc(servers.Jobs, isNamesake) { // its metrics show whether it is the old job
			options = append(options, migration.WithFlink(s.openFlink(), s.Job))
		}
		steps, err := s.newSteps(at.source.admin, at.target.admin, at.workers.client, noJournal{}, options)
		if err != nil {
			return nil, err
		}
		servers.Files = func(*history.View) *stage.Files { return &stage.Files{} }
		status, err := answers.Give(steps, servers).Status(ctx, nil)
		if err != nil {
			return nil, err
		}
		// The journal may have a step or a proof that the state topic lacks.
		if isSettled := status.Err() == nil && status.Stage != migration.StageRunning || isAboutLag(status); status.InService && (isSettled || !hasJournal) {
			return status, nil
		}
	}
	if err := s.DialService(ctx); err != nil {
		return nil, err
	}
	servers.OmitsLeftBehind = r.OmitsLeftBehind
	return s.status(ctx, servers, r.OfSet)
}

// Share lets the steps of a session use the round's state topic. Call it before the session connects.
func (r *Round) Share(ctx context.Context, s *Session) {
	if at, err := r.askSite(ctx, s); err == nil && len(at.down) == 0 {
		s.Shared.Store = at.store
	}
}

// Lend lets the steps of a session use the round's Kafka clients and its lists of topics. Close the session before the round.
func (r *Round) Lend(ctx context.Context, s *Session) {
	if at, err := r.askSite(ctx, s); err == nil && len(at.down) == 0 {
		s.Shared.SourceClient, s.Shared.TargetClient, s.Shared.Earlier = at.source.client, at.target.client, at.listing()
		s.reached = true
	}
}

// A kafkaAnswer is a cluster's metadata, with the client that has read it.
type kafkaAnswer struct {
	kafkaread.Cluster
	client  *kgo.Client
	admin   *kadm.Client
	refusal error // of the settings in its properties file
}

type clusterKey struct{ side, bootstrap, properties string }

func keyOf(c config.Cluster) clusterKey {
	return clusterKey{c.Side, strings.Join(c.Bootstrap, ","), c.File}
}

func (r *Round) askKafka(ctx context.Context, c config.Cluster) (*kafkaAnswer, error) {
	return once(r, keyOf(c), func() (_ *kafkaAnswer, err error) {
		answer := new(kafkaAnswer)
		if answer.client, err = c.NewClient(); err != nil {
			return answer, err
		}
		r.onClose(answer.client.Close)
		answer.admin = kadm.NewClient(answer.client)
		ctx, cancel := context.WithTimeout(ctx, FirstAnswer) // enough for a second broker
		defer cancel()
		answer.Cluster, err = kafkaread.Topics(ctx, answer.admin)
		if c.File != "" {
			answer.refusal = c.Refusal(err)
		}
		return answer, silent("the "+c.Side+" cluster at "+strings.Join(c.Bootstrap, ","), err)
	})
}

// A workersAnswer is a Connect cluster's list of connectors, with the client that has read it.
type workersAnswer struct {
	exactlyOnce func() (bool, error)
	client      *connectrest.Client
	list        connectrest.ConnectorList
	version     connectrest.Version
}

type workersKey struct {
	urls   string
	access config.Access
}

func workersKeyOf(c config.ConnectSection) workersKey {
	return workersKey{strings.Join(c.URLs, " "), c.Access}
}

// AskWorkers returns an error unless a Connect cluster answers, without a retry.
func (r *Round) AskWorkers(ctx context.Context, c config.ConnectSection) error {
	_, err := r.askWorkers(ctx, c)
	return err
}

func (r *Round) askWorkers(ctx context.Context, c config.ConnectSection) (*workersAnswer, error) {
	return once(r, workersKeyOf(c), func() (_ *workersAnswer, err error) {
		answer := new(workersAnswer)
		impatient := connectrest.WithRetry(connectrest.RetryPolicy{Budget: answerWithin, MaxPause: time.Second})
		if answer.client, err = c.ConnectClient(c.URLs, connectrest.WithAttemptTimeout(answerWithin), impatient); err != nil {
			return answer, err
		}
		r.onClose(answer.client.CloseIdleConnections)
		ctx := restapi.WithoutRetries(ctx)
		answer.list, err = answer.client.ListConnectors(ctx)
		if err != nil && !errors.Is(err, connectrest.ErrForbidden) { // the login may be limited to its own connectors
			return answer, silent("Kafka Connect", err)
		}
		plugins, _ := answer.client.Plugins(ctx) // an unknown version counts as the newest
		answer.version = service.VersionOf(plugins)
		answer.exactlyOnce = sync.OnceValues(func() (bool, error) { return preflight.ExactlyOnceWorkers(ctx, answer.client) })
		return answer, nil
	})
}

type flinkKey struct {
	url    string
	access config.Access
}

func (r *Round) askFlink(ctx context.Context, s *Session) ([]flinkrest.JobSummary, error) {
	return once(r, flinkKey{s.Flink.REST, s.Flink.Access}, func() ([]flinkrest.JobSummary, error) {
		client, err := s.FlinkClient(s.Flink.Access, s.Flink.REST)
		if err != nil { // the server is not down: there is no address, or Dial warns
			return nil, nil
		}
		defer client.CloseIdleConnections()
		ctx, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), answerWithin)
		defer cancel()
		jobs, err := client.Jobs(ctx)
		return jobs, silent("Flink", err)
	})
}

// silent names the server of an error, unless that is nil.
func silent(server string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s cannot be read: %w", server, err)
}
