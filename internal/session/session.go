// Package session opens the clients, the locks and the state directory that a migration file
// describes. Package workspace runs whole operations on a Session, and the program runs single steps on it.
package session

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/service/answers"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/flinkoperator"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Session is a migration file with its clients.
type Session struct {
	*config.Migration
	Options
	Dir string // state.dir
	// Copies is nil unless the migration is cut over with others of its job: see [migration.PlanRequest].
	Copies map[string][]string

	// Shared has what the steps share with those of other sessions. Without its Store, each reads the state topic from its start.
	Shared answers.Shared

	// Dial sets these.
	Steps        *migration.Migration
	StepOptions  []migration.Option // the options that Steps was created with
	Workers      *connectrest.Client
	Predecessor  predecessor.Reader // nil if the offsets are Flink's
	Operator     *flinkoperator.Job // nil without flink.resource
	SourceClient *kgo.Client
	TargetClient *kgo.Client

	closers   []func() // of the clients
	stateless bool     // the steps take no lock in the state directory, which may not exist
	reached   bool     // a Round tests the connections to Kafka
}

// A Handle holds a Session, and shows nothing of it. The public type Workspace is defined as a
// Handle, so that the program can use a Session and a Workspace as two views of one migration.
type Handle struct{ s *Session }

// HandleOf returns a handle of s.
func HandleOf(s *Session) *Handle { return &Handle{s} }

// Of returns the Session in a handle.
func Of(h *Handle) *Session { return h.s }

// New returns a session without clients, which can only use the files in the state directory.
func New(m *config.Migration, o Options) *Session {
	return &Session{Migration: m, Options: o, Dir: m.State.Dir}
}

// Open returns a session with clients.
func Open(ctx context.Context, m *config.Migration, o Options) (*Session, error) {
	s := New(m, o)
	return s, s.Dial(ctx)
}

// Dial creates the state directory and the clients, unless the session has them. It tests the
// connection to each cluster that has a properties file.
func (s *Session) Dial(ctx context.Context) error {
	if s.Steps != nil && !s.stateless {
		return nil
	}
	s.Close()
	if err := s.OpenState(); err != nil {
		return err
	}
	return s.connectOrClose(ctx)
}

// DialService is like [Session.Dial], but creates no state directory, which a connector in service does not need.
func (s *Session) DialService(ctx context.Context) error {
	if s.Steps != nil {
		return nil
	}
	_, err := os.Stat(s.Dir)
	s.stateless = errors.Is(err, fs.ErrNotExist)
	return s.connectOrClose(ctx)
}

func (s *Session) connectOrClose(ctx context.Context) error {
	if err := s.connect(ctx, s.Journal()); err != nil {
		s.Close()
		return err
	}
	return nil
}

// DialWithoutState is like [Session.Dial] for a migration that has no state directory yet. Its steps can only run checks.
func (s *Session) DialWithoutState(ctx context.Context) error { return s.connect(ctx, noJournal{}) }

// noJournal is empty, and refuses every entry.
type noJournal struct{}

func (noJournal) Append(context.Context, journal.Entry) error   { return errors.ErrUnsupported }
func (noJournal) Read(context.Context) ([]journal.Entry, error) { return nil, nil }

// Close closes the connections, if there are any.
func (s *Session) Close() {
	for _, closeClient := range s.closers {
		closeClient()
	}
	s.closers = nil
	s.Steps = nil
	s.stateless = false
}

func (s *Session) onClose(closeClient func()) { s.closers = append(s.closers, closeClient) }

// OpenKafka creates the clients of both clusters, which connect only when they are used.
func (s *Session) OpenKafka() (err error) {
	if s.Shared.SourceClient != nil {
		s.SourceClient, s.TargetClient = s.Shared.SourceClient, s.Shared.TargetClient
		return nil
	}
	if s.SourceClient, err = s.SourceCluster.NewClient(); err != nil {
		return err
	}
	s.onClose(s.SourceClient.Close)
	if s.TargetClient, err = s.TargetCluster.NewClient(); err != nil {
		return err
	}
	s.onClose(s.TargetClient.Close)
	for _, w := range s.Warnings {
		s.Warnf("%s", w)
	}
	s.LogProperties(s.SourceCluster, s.TargetCluster)
	return nil
}

// ReachKafka tests the TLS and SASL settings of the clients from [Session.OpenKafka].
func (s *Session) ReachKafka(ctx context.Context) error {
	if s.reached {
		return nil
	}
	return errors.Join(s.SourceCluster.Reach(ctx, s.SourceClient), s.TargetCluster.Reach(ctx, s.TargetClient))
}

func (s *Session) connect(ctx context.Context, log journal.Journal) (err error) {
	if err := s.OpenKafka(); err != nil {
		return err
	}
	if err := s.ReachKafka(ctx); err != nil {
		return err
	}
	logged := connectrest.WithLogger(s.loggerOf(FromConnect))
	if s.Workers, err = s.Connect.ConnectClient(s.Connect.URLs, logged); err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	s.onClose(s.Workers.CloseIdleConnections)
	s.Predecessor = s.openPredecessor(logged)
	if s.StepOptions, err = s.stepOptions(ctx); err != nil {
		return err
	}
	s.Steps, err = s.newSteps(kadm.NewClient(s.SourceClient), kadm.NewClient(s.TargetClient), s.Workers, log, s.StepOptions)
	if err == nil {
		s.Steps = answers.Give(s.Steps, s.shared())
	}
	return err
}

// shared returns what the steps cannot learn from their options.
func (s *Session) shared() answers.Shared {
	shared := s.Shared
	shared.MustExist = !s.ReplacesJob() && s.Connector.Start == ""
	if limit := s.Attest.MaxDuplicates; limit != nil {
		shared.MaxDuplicates = &statetopic.Limit{Count: limit.Value, By: limit.By}
	}
	return shared
}

func (s *Session) newSteps(source, target *kadm.Client, workers *connectrest.Client, log journal.Journal, options []migration.Option) (*migration.Migration, error) {
	connector := s.Config
	if s.Connector.Resource != "" { // the steps read the resource's config themselves
		connector = s.Settings
	}
	return migration.New(migration.Config{
		Source:          migration.Cluster{Admin: source, Options: s.SourceCluster.Options()},
		Target:          migration.Cluster{Admin: target, Options: s.TargetCluster.Options()},
		Connect:         workers,
		Connector:       s.Connector.Name,
		ConnectorConfig: connector,
		Topics:          s.Topics,
		Journal:         log,
	}, options...)
}

// serviceOptions returns the options that the status of a connector in service needs. The caller's own come last, and win.
func (s *Session) serviceOptions() []migration.Option {
	var options []migration.Option
	if s.Connector.Resource != "" {
		api, _ := s.KubernetesOf(s.Migration, "connector.resource") // a step that needs the resource reports the error
		options = append(options, migration.WithConnectorResource(api, s.ConnectorRef))
	}
	if !s.Scratch {
		options = append(options, migration.WithService(migration.Service{
			Topic: s.State.Topic, State: s.Connector.State, Start: s.Connector.Start, Waivers: s.Waivers(config.OfCutover), Dir: s.Dir,
			Unverified: s.Connector.Verify != nil && !*s.Connector.Verify,
		}))
	}
	return append(options, s.StepsWith...)
}

// stepOptions translates the migration file into options. The caller's own options come last, and win.
func (s *Session) stepOptions(ctx context.Context) ([]migration.Option, error) {
	job, err := journal.JobFromEnv(os.Getenv)
	if err != nil {
		return nil, err
	}
	locks, err := s.locks()
	if err != nil {
		return nil, err
	}
	tool := s.Program()
	options := []migration.Option{
		migration.WithJob(job), migration.WithLock(locks...), migration.WithTool(tool.Name, tool.Version), migration.WithLogger(s.Logger),
		migration.WithDeliveryBounds(s.Bounds), migration.WithRebalanceWindow(s.Calm), migration.WithPredecessor(s.Predecessor),
		migration.WithPrincipals(s.Connect.Principals()),
		migration.WithDrain(s.DrainLimit, s.Waivers(config.OfDrain)...),
		migration.WithConnectTopics(preflight.ConnectTopics(s.Connect.Topics)),
		migration.WithBackup(func(_ context.Context, b *migration.OffsetsBackup) error { return s.Save(statedir.Backup(b.Digest), b) }),
	}
	if s.FlushTimeout > 0 {
		options = append(options, migration.WithFlushTimeout(s.FlushTimeout))
	}
	if s.ObservationWindow != nil {
		options = append(options, migration.WithObservationWindow(*s.ObservationWindow))
	}
	if s.GroupWindow > 0 {
		options = append(options, migration.WithGroupWindow(s.GroupWindow))
	}
	if s.Operator = s.OperatorOf(ctx, s.Migration); s.Flink.REST != "" {
		options = append(options, migration.WithFlink(s.openFlink(), s.Job), migration.WithFlinkOperator(s.Operator))
	}
	return append(options, s.serviceOptions()...), nil
}

// KubernetesOf returns the API of the cluster that the migration names, for one of its fields. It contacts no
// server. With an error, it returns an API that fails each read with that error. A step that does not read
// the resource, such as a proof or a rollback, then still works.
func (o Options) KubernetesOf(m *config.Migration, field string) (kube.API, error) {
	var api kube.API
	err := hint.Usagef("this needs a client for Kubernetes: set Options.Kubernetes to kubeclient.Open")
	if o.OpenKubernetes != nil {
		api, err = o.OpenKubernetes(m.Kube.Context)
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", field, err)
		return noKubernetes{why: err}, err
	}
	return api, nil
}

// locks returns the migration's locks, the cheapest first.
func (s *Session) locks() (all []lock.Locker, err error) {
	if localfs.Locks && !s.stateless {
		all = append(all, lock.NewFile(s.PathOf(statedir.Lock)))
	}
	if s.Lock.Lease != "" {
		namespace, name, _ := strings.Cut(s.Lock.Lease, "/")
		api, err := s.KubernetesOf(s.Migration, "lock.lease")
		if err != nil {
			return nil, err
		}
		all = append(all, api.Lease(namespace, name))
	}
	if s.Lock.Kafka {
		kafka, err := KafkaLock(s.Migration)
		if err != nil {
			return nil, err
		}
		all = append(all, kafka)
	}
	return all, nil
}

// KafkaLock returns the migration's lock on the target.
func KafkaLock(m *config.Migration) (*lock.Kafka, error) {
	l, err := lock.NewKafka(m.Connector.Name, m.TargetCluster.Options()...)
	if err != nil {
		return nil, fmt.Errorf("lock.kafka: %w", err)
	}
	return l, nil
}
