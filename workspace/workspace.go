package workspace

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Options configure [Init] and [Open]. The zero value is ready to use.
type Options struct {
	// Logger receives warnings, waits, retries and the names of the files that are written.
	// By default, nothing is logged.
	Logger *slog.Logger
	// Tool is the name and version that plans, the journal and the evidence record. By default,
	// they are those of your program.
	Tool offsetmap.Tool
	// Steps are applied after the settings of the migration file. Use them for your own checks,
	// observers or actor. Init and the scratch copy of a rehearsal ignore them.
	Steps []migration.Option
	// Kubernetes is needed if an operator owns the job or the connector, and for a Lease. Set it to
	// kubeclient.Open. This package does not import that one, so that other programs do not compile client-go.
	Kubernetes kube.Opener
	// SourceKafka and TargetKafka are added to every client of that cluster, after the settings of its
	// properties file. Use them for hooks, a logger, a dialer or a SASL mechanism. The brokers come from
	// the migration file. Do not set options of a consumer or a producer: the steps set their own.
	SourceKafka, TargetKafka []kgo.Opt
}

func (o Options) internal() session.Options {
	return session.Options{
		Logger: o.Logger, Tool: o.Tool, StepsWith: o.Steps, OpenKubernetes: o.Kubernetes,
		SourceKafka: o.SourceKafka, TargetKafka: o.TargetKafka,
	}
}

// optionsOf is the inverse of [Options.internal].
func optionsOf(s *session.Session) Options {
	return Options{s.Logger, s.Tool, s.StepsWith, s.OpenKubernetes, s.SourceKafka, s.TargetKafka}
}

// A Workspace is an open migration. It must not be used by several goroutines at once. Several
// processes may open the same migration: each change to the job, the connector or a group takes the lock
// of the state directory, and any other lock that the migration file names. Waive and SetJob take none.
type Workspace session.Handle

func (w *Workspace) session() *session.Session { return session.Of((*session.Handle)(w)) }

// ErrNoPlan means that the state directory has no plan, because no cutover has come that far.
var ErrNoPlan = session.ErrNoPlan

// Open reads and validates a migration file. It contacts no server: each method connects when it
// needs to. The error wraps [fs.ErrNotExist] if there is no such file.
func Open(path string, o Options) (*Workspace, error) {
	m, err := config.Read(path)
	if err != nil {
		return nil, err
	}
	s := session.New(m, o.internal())
	s.ExtendClusters(m)
	if session.RehearsalLeft(m) {
		s.Warnf("a rehearsal is running, or was killed and may still be copying: Rehearse with CleanupOnly removes what it left")
	}
	return (*Workspace)(session.HandleOf(s)), nil
}

// Close closes the connections to Kafka, Connect and Flink.
func (w *Workspace) Close() { w.session().Close() }

// Dir returns the state directory. Keep it for as long as you may want to roll back.
func (w *Workspace) Dir() string { return w.session().Dir }

// Plan reads the current plan. The error wraps [ErrNoPlan] if there is none.
func (w *Workspace) Plan() (*offsetmap.Plan, error) { return session.ReadPlan(w.Dir()) }

// Steps returns the single steps of the migration, such as [migration.Migration.Verify]. They use
// the workspace's clients, journal and locks, and are valid until Close, SetJob or a waiver of boundary/drain.
func (w *Workspace) Steps(ctx context.Context) (*migration.Migration, error) {
	s := w.session()
	err := s.Dial(ctx)
	return s.Steps, err
}

// Waive adds waivers to the migration file, so that their findings no longer block. Each needs the
// Check and Scope of a finding, By and Reason. A waiver that the file already has is skipped.
// [offsetmap.SharedTarget] states that a target topic has other producers.
// A draft that was made before a new waiver can no longer be approved, unless the waiver is for boundary/drain.
func (w *Workspace) Waive(waivers ...offsetmap.Acceptance) error {
	if slices.ContainsFunc(waivers, config.OfDrain) {
		w.Close() // the steps know the old waivers
	}
	return w.session().AddWaivers(waivers)
}

// SetJob writes another job id to the migration file, and another URL of Flink's REST API unless url
// is empty. Call it before a new cutover if the job was restarted, and [Workspace.DryRun] does not find it.
func (w *Workspace) SetJob(id, url string) error {
	w.Close() // the steps know the old id
	return w.session().SetJob(id, url)
}

// planned connects, and reads the plan.
func (w *Workspace) planned(ctx context.Context) (*session.Session, *offsetmap.Plan, error) {
	s := w.session()
	if err := s.Dial(ctx); err != nil {
		return nil, nil, err
	}
	plan, err := w.Plan()
	return s, plan, err
}

// running connects without creating a state directory, and reads the plan. The plan is nil if there is none.
func (w *Workspace) running(ctx context.Context) (*session.Session, *offsetmap.Plan, error) {
	s := w.session()
	if err := s.DialService(ctx); err != nil {
		return nil, nil, err
	}
	plan, err := w.Plan()
	if errors.Is(err, ErrNoPlan) {
		return s, nil, nil
	}
	return s, plan, err
}
