package cutover

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Stage is where a scenario runs.
type Stage struct {
	Version connectrest.Version // of the worker
	Source  string              // bootstrap servers
	Target  string
	Connect string // base URL of the worker
	// FlushTimeout is the worker's offset.flush.timeout.ms.
	FlushTimeout time.Duration
	// StartTimeout is how long a resume may take to become visible.
	StartTimeout time.Duration
	// Patience bounds each wait for records.
	Patience time.Duration
	// Compact makes the source's brokers compact their topics. If it is nil, they soon do so by
	// themselves.
	Compact func()
	// Kill ends the worker as SIGKILL does; Restart starts it again under the
	// same URL and returns when it answers.
	Kill, Restart func(testing.TB)
	// Seed decides when the worker is killed.
	Seed uint64
	// Figures collects the oracle's counts. It may be nil.
	Figures *Figures
}

// testEnv is one scenario's view of a stage: clients, a directory, and names that no other scenario
// uses.
type testEnv struct {
	Stage
	dir       string
	prefix    string
	connector string
	source    *kgo.Client
	target    *kgo.Client
	admin     struct{ source, target *kadm.Client }
	connect   *connectrest.Client
	client    migration.Connect   // what migrations use; connect, unless a bug is planted in it
	options   []migration.Option  // of migrations, after those of the stage
	selects   []string            // the connector's topics if a migration covers only some of them; else nil
	rename    map[string]string   // of migrations
	scenario  string              // its name in the figures
	isolation offsetmap.Isolation // of the old job, and so of the connector
	kill      func()
	restart   func()
	noOracle  bool // disables the oracle, so that only the proof can detect a fault
	log       func(format string, args ...any)
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

func newTestEnv(t testing.TB, s Stage) *testEnv {
	t.Helper()
	// Topic and connector names derive from the test's name. That keeps scenarios apart on a shared
	// stage, and identifies them in logs.
	prefix := strings.Trim(notInNames.ReplaceAllString(strings.ToLower(t.Name()), "-"), "-")
	if len(prefix) > 80 {
		prefix = prefix[len(prefix)-80:]
	}
	env := &testEnv{
		Stage: s, dir: t.TempDir(), prefix: prefix, connector: prefix, log: t.Logf,
		scenario: t.Name(), isolation: offsetmap.ReadUncommitted,
		kill: func() { s.Kill(t) }, restart: func() { s.Restart(t) },
	}
	env.source, env.target = client(t, s.Source), client(t, s.Target)
	env.admin.source, env.admin.target = kadm.NewClient(env.source), kadm.NewClient(env.target)
	var err error
	if env.connect, err = connectrest.New(s.Connect); err != nil {
		t.Fatal(err)
	}
	env.client = env.connect
	return env
}

func client(t testing.TB, bootstrap string) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(clientOptions(bootstrap)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func clientOptions(bootstrap string) []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
	}
}

func (env *testEnv) topic(name string) string { return env.prefix + "." + name }

// migration is a new Migration over the same journal, as another run of a
// program would make it.
func (env *testEnv) migration(topics []string) (*migration.Migration, error) {
	return env.migrationWith(env.client, journal.NewFile(filepath.Join(env.dir, "journal.jsonl")), topics...)
}

// migrationWith is a Migration over the given client and journal.
func (env *testEnv) migrationWith(connect migration.Connect, journal journal.Journal, topics ...string) (*migration.Migration, error) {
	return env.build(connect, journal, env.Stage, topics...)
}

// migrationReadingFrom is a Migration whose record readers lead to the brokers of another
// stage.
func (env *testEnv) migrationReadingFrom(from Stage, topics ...string) (*migration.Migration, error) {
	return env.build(env.client, journal.NewFile(filepath.Join(env.dir, "journal.jsonl")), from, topics...)
}

func (env *testEnv) build(connect migration.Connect, journal journal.Journal, readers Stage, topics ...string) (*migration.Migration, error) {
	selected := topics
	if env.selects != nil {
		selected = env.selects
	}
	return migration.New(migration.Config{
		Source:          migration.Cluster{Admin: env.admin.source, Options: clientOptions(readers.Source)},
		Target:          migration.Cluster{Admin: env.admin.target, Options: clientOptions(readers.Target)},
		Connect:         connect,
		Connector:       env.connector,
		ConnectorConfig: env.config(selected),
		Rename:          env.rename,
		Topics:          topics,
		Journal:         journal,
	}, append([]migration.Option{
		migration.WithActor("suite"),
		migration.WithFlushTimeout(env.FlushTimeout),
		migration.WithReadBackTimeout(20 * time.Second),
		migration.WithStopTimeout(time.Minute),
		migration.WithStartTimeout(env.StartTimeout),
		migration.WithObservationWindow(100 * time.Millisecond), // only the suite writes to these topics
	}, env.options...)...)
}

// created is a migration of the topics whose connector exists, STOPPED.
func (env *testEnv) created(ctx context.Context, topics []string) (*migration.Migration, error) {
	m, err := env.migration(topics)
	if err != nil {
		return nil, err
	}
	_, err = m.Create(ctx)
	return m, err
}

// planWhenStable makes a plan. It retries for a minute while workers rebalance, as the refusal
// advises. Other scenarios cause a rebalance whenever they create, start or stop a connector.
func planWhenStable(ctx context.Context, m *migration.Migration, req migration.PlanRequest) (*offsetmap.Plan, error) {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		plan, err := m.MakePlan(ctx, req)
		if _, other := blockedFor(err, "worker/rebalancing"); other != nil || time.Now().After(deadline) {
			return plan, err
		}
	}
}

// config is what the generator makes of the users' template, with shorter intervals.
func (env *testEnv) config(topics []string) connectrest.Config {
	made, err := preflight.GenerateConfig(preflight.Template{
		Version: env.Version, SourceAlias: "source", TargetAlias: "target",
		SourceBootstrap: strings.Split(env.Source, ","), TargetBootstrap: strings.Split(env.Target, ","),
		Topics: topics, Naming: preflight.KeepNames, Isolation: env.isolation, Tasks: 3, TargetBrokers: 1,
	})
	if err != nil {
		panic(fmt.Errorf("the config of %v: %w", topics, err)) // a bug in this package
	}
	made.Config["refresh.topics.interval.seconds"] = "2"
	made.Config["source.consumer.metadata.max.age.ms"] = "2000"
	return made.Config
}

// stop leaves the stage as the scenario found it, apart from its topics.
func (env *testEnv) stop(ctx context.Context) {
	if _, err := env.connect.Connector(ctx, env.connector); err != nil {
		return
	}
	for _, action := range []func(context.Context, string) error{env.connect.Stop, env.connect.ResetOffsets, env.connect.Delete} {
		if err := action(ctx, env.connector); err != nil {
			env.log("clean up connector %s: %v", env.connector, err)
		}
	}
}

// check is what a scenario expects; its error names what was seen.
func check(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}
