package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/kubelease"
	"github.com/flinkmm2/flinkmm2/internal/localfs"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// session is a migration with open clients.
type session struct {
	*config.Migration
	dir     string // state.dir, which exists
	steps   *migration.Migration
	options []migration.Option // the options that steps was created with
	connect *connectrest.Client
	close   func()

	predecessor                predecessor.Reader // nil where the positions are Flink's
	sourceClient, targetClient *kgo.Client
}

// open reads migration.yaml and creates the clients. It tests the connection to each cluster
// that has a properties file.
func (a *app) open(ctx context.Context, more ...migration.Option) (*session, error) {
	m, err := config.Read(a.file, func(m *config.Migration) { m.GoingBack = a.goingBack })
	if err != nil {
		return nil, err
	}
	a.read = m
	if rehearsalLeft(m) {
		a.note("warning: a rehearsal is running, or was killed and may still be copying: %s removes what it left", a.command("rehearse", "--cleanup"))
	}
	return a.openMigration(ctx, m, more...)
}

// openMigration is open for a migration that was read.
func (a *app) openMigration(ctx context.Context, m *config.Migration, more ...migration.Option) (*session, error) {
	dir, err := m.OpenState()
	if err != nil {
		return nil, err
	}
	source, err := kgo.NewClient(m.SourceCluster.Options(m.Source.Bootstrap)...)
	if err != nil {
		return nil, fmt.Errorf("source.bootstrap: %w", err)
	}
	target, err := kgo.NewClient(m.TargetCluster.Options(m.Target.Bootstrap)...)
	if err != nil {
		source.Close()
		return nil, fmt.Errorf("target.bootstrap: %w", err)
	}
	s := &session{Migration: m, dir: dir, sourceClient: source, targetClient: target, close: func() { source.Close(); target.Close() }}
	for _, w := range m.Warnings {
		a.note("warning: %s", w)
	}
	a.tellProperties(m.SourceCluster, m.TargetCluster)
	if err := errors.Join(m.SourceCluster.Reach(ctx, source), m.TargetCluster.Reach(ctx, target)); err != nil {
		s.close()
		return nil, err
	}
	var log slog.Handler = newPatience(a.errs, time.Now)
	if a.metrics != nil {
		log = requestErrors{log, a.metrics.Failed}
	}
	connect, err := m.Connect.ConnectClient(m.Connect.URLs, connectrest.WithLogger(slog.New(log)))
	if err != nil {
		s.close()
		return nil, fmt.Errorf("connect: %w", err)
	}
	s.connect = connect
	job, err := journal.JobFromEnv(os.Getenv)
	if err != nil {
		s.close()
		return nil, err
	}
	locks, err := locksOf(m, dir)
	if err != nil {
		s.close()
		return nil, err
	}
	options := []migration.Option{migration.WithJob(job), migration.WithLock(locks...), migration.WithTool(program.Earlier, version()), migration.WithLogger(slog.New(waits{a.asides()})), migration.WithDeliveryBounds(m.Bounds)}
	if m.FlushTimeout > 0 {
		options = append(options, migration.WithFlushTimeout(m.FlushTimeout))
	}
	if m.Calm > 0 {
		options = append(options, migration.WithRebalanceWindow(m.Calm))
	}
	if m.ObservationWindow != nil {
		options = append(options, migration.WithObservationWindow(*m.ObservationWindow))
	}
	options = append(options, migration.WithPrincipals(preflight.Principals{
		Source: cmp.Or(m.Connect.SourcePrincipal, m.Connect.Principal), Target: m.Connect.Principal,
	}))
	options = append(options, migration.WithConnectTopics(preflight.ConnectTopics(m.Connect.Topics)))
	options = append(options, migration.WithBackup(a.keepBackup(dir)))
	if m.GroupWindow > 0 {
		options = append(options, migration.WithGroupWindow(m.GroupWindow))
	}
	s.predecessor = openPredecessor(m, source, target, connectrest.WithLogger(slog.New(log)))
	options = append(options, migration.WithPredecessor(s.predecessor))
	if m.Flink.REST != "" {
		options = append(options, migration.WithFlink(a.openFlink(m.Flink), m.Job))
	}
	s.options = options
	s.steps, err = migration.New(migration.Config{
		Source:          migration.Cluster{Admin: kadm.NewClient(source), Options: m.SourceCluster.Options(m.Source.Bootstrap)},
		Target:          migration.Cluster{Admin: kadm.NewClient(target), Options: m.TargetCluster.Options(m.Target.Bootstrap)},
		Connect:         connect,
		Connector:       m.Connector.Name,
		ConnectorConfig: m.Config,
		Topics:          m.Topics,
		Journal:         journal.NewFile(filepath.Join(dir, journalFile)),
	}, append(options, more...)...)
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// request returns the inputs of a plan, other than the clusters.
func (s *session) request(ctx context.Context) (migration.PlanRequest, error) {
	request, err := s.statedRequest()
	if err != nil || s.Positions.From != "savepoint" {
		return request, err
	}
	if err := s.findSavepoint(ctx); err != nil {
		return request, err
	}
	if request.Snapshot, err = s.readSavepoint(ctx, s.Positions.Savepoint); err != nil {
		return request, fmt.Errorf("%s: %w", cmp.Or(s.SavepointFlag, "positions.savepoint"), err)
	}
	return request, nil
}

// earlyRequest is like request, but also works while the job runs. If the migration file has no
// savepoint, Flink takes one.
func (s *session) earlyRequest(ctx context.Context) (migration.PlanRequest, error) {
	if s.Positions.From != "savepoint" || s.StopAttested() {
		return s.request(ctx)
	}
	state, unknown := s.steps.JobState(ctx) // the checks report why it is unknown
	if s.Positions.Savepoint == "" {
		var err error
		if s.Positions.Savepoint = state.Savepoint; state.Running {
			s.Positions.Savepoint, err = s.steps.TakeSavepoint(ctx, state.Job, s.Flink.SavepointDir)
		}
		if err := cmp.Or(unknown, err); err != nil {
			return migration.PlanRequest{}, err
		}
	}
	request, err := s.request(ctx)
	if err == nil {
		kind := request.Snapshot.Kind
		request.Running = state.Running || s.Flink.REST == "" && (kind == flinkstate.KindSavepoint || kind == flinkstate.KindCheckpoint)
	}
	return request, err
}

// findSavepoint fills in positions.savepoint with the savepoint that stopped the job, if it is empty.
func (s *session) findSavepoint(ctx context.Context) error {
	if s.Positions.Savepoint != "" {
		return nil
	}
	switch state, err := s.steps.JobState(ctx); {
	case err != nil:
		return err
	case state.Running:
		return &blockedError{err: fmt.Errorf("job %s is still running, so there is no final savepoint yet", state.Job), next: []string{"cutover", "--dry-run"}}
	case state.Savepoint == "":
		return config.InFile(s.Path, errors.New("positions.savepoint: missing: the job ended without a stop with savepoint, so give its last checkpoint"))
	default:
		s.Positions.Savepoint = state.Savepoint
		return nil
	}
}

// savepointIn returns the savepoint that a migration file names, or else the one that stopped
// its job.
func (a *app) savepointIn(ctx context.Context, m *config.Migration) (string, error) {
	if m.Positions.Savepoint != "" || m.Positions.From != "savepoint" {
		return m.Positions.Savepoint, nil
	}
	s, err := a.openMigration(ctx, m)
	if err != nil {
		return "", err
	}
	defer s.close()
	err = s.findSavepoint(ctx)
	return s.Positions.Savepoint, err
}

// statedRequest returns the inputs of a plan that the migration file states.
func (s *session) statedRequest() (migration.PlanRequest, error) {
	if wrong := s.Misspelled(); wrong != nil {
		return migration.PlanRequest{}, config.InFile(s.Path, errors.Join(wrong...))
	}
	p := s.Positions
	request := migration.PlanRequest{Group: p.Group, Source: p.Operator, Attestations: s.Attest.Attestations, Observe: s.Attest.By != nil}
	if p.OfPredecessor() {
		request.Group = "" // it is the predecessor's, not that of a Flink job
	} else if p.From == "group" {
		request.Origin = offsetmap.FromGroup
	}
	request.Acceptances = s.Accepted(func(a offsetmap.Acceptance) bool { return !config.OfRollback(a) && !config.OfRestore(a) })
	var err error
	request.Earlier, err = s.earlierPlans()
	return request, err
}

// readSavepoint reads a savepoint of the job, with the file's path map and cluster.
func (s *session) readSavepoint(ctx context.Context, at string) (*flinkstate.Snapshot, error) {
	return readSavepoint(ctx, at, s.Positions.PathMap, s.Positions.Cluster, flinkstate.WithSinkFiles())
}

// The files in state.dir. Operators, retried Jobs and later steps all rely on these names.
const (
	journalFile = "journal.jsonl"
	planFile    = config.PlanFile
	proofFile   = "proof.json"
	// checkpointFile holds the progress of a proof, for watch --resume.
	checkpointFile = "proof.checkpoint.json"
	// afterRestartFile is the proof after a restart, which a later watch does not replace.
	afterRestartFile = "restart-proof.json"
	restartFile      = "restart.json" // the state before a restart
	boundaryFile     = "boundary.json"
	positionsFile    = "positions.json"
	preflightFile    = "preflight.json"
	acceptanceFile   = "acceptance.json"
	evidenceFile     = "evidence.tar"
	lockFile         = "lock" // held while a step changes something
)

// backupFile is the name of the backup with the digest: offsets-0123456789ab.json.
// There may be one for each plan that was applied, and none replaces another.
func backupFile(digest string) string {
	hex := strings.TrimPrefix(digest, "sha256:")
	return "offsets-" + hex[:min(len(hex), 12)] + ".json"
}

// shardFile is the name of a file of one shard: proof-0-of-4.json.
func shardFile(name string, s migration.Shard) string {
	if s.Of == 0 {
		return name
	}
	ext := filepath.Ext(name)
	return fmt.Sprintf("%s-%d-of-%d%s", strings.TrimSuffix(name, ext), s.Index, s.Of, ext)
}

// journaled is what the journal records about a plan. It only selects hints and file names;
// the library decides whether a step is allowed.
type journaled struct {
	applied  bool // its offsets were read back
	started  bool // a start was begun
	wentBack bool // the last rollback completed
	// open holds, by shard, the outcome of each watch that did not find every record, unless a later
	// watch did.
	open map[string]string
}

// journaledOf returns an empty result if the journal cannot be read. Each step reports that itself.
func journaledOf(dir, digest string) (j journaled) {
	// Read the journal even after an interrupt, when the last round of a watch is saved.
	entries, _ := journal.NewFile(filepath.Join(dir, journalFile)).Read(context.Background())
	j.open = map[string]string{}
	for _, e := range entries {
		switch {
		case e.Plan != digest:
		case (e.Act == "apply" || e.Act == "verify") && e.Phase == journal.PhaseDone:
			j.applied = true
		case e.Act == "start":
			j.started = true
		case e.Act == "rollback":
			j.wentBack = e.Phase == journal.PhaseDone
		case e.Act == "acknowledge-duplicates":
			maps.DeleteFunc(j.open, func(_, outcome string) bool { return outcome == "too-many-repeated" })
		case e.Act != "watch":
		case e.Phase != journal.PhaseDone && !(&migration.Proof{Outcome: e.ProofOutcome()}).ShowsEveryRecord():
			j.open[e.Shard] = cmp.Or(e.ProofOutcome(), "an error")
		case e.Shard == "":
			clear(j.open)
		default:
			delete(j.open, e.Shard)
		}
	}
	return j
}

// withJournal applies the duplicates that the journal acknowledges to a proof, which may be
// nil. If the journal cannot be read, the plan's limit applies.
func withJournal(dir string, plan *offsetmap.Plan, p *migration.Proof) *migration.Proof {
	entries, _ := journal.NewFile(filepath.Join(dir, journalFile)).Read(context.Background())
	return p.WithJournal(plan, entries)
}

// warningLines writes warnings, each with its operator where it is about one: a
// job may have several sources.
func warningLines(w io.Writer, all []flinkstate.Warning) {
	for _, warning := range all {
		about := ""
		if warning.OperatorID != "" {
			about = ", operator " + called(warning.OperatorID, cmp.Or(warning.UID, warning.Name))
		}
		fmt.Fprintf(w, "\nwarning %s%s: %s\n", warning.Code, about, escape.Line(warning.Text))
	}
}

// explainWarnings prints, for each kind of warning, the explain command that describes its
// consequences and its fix.
func (a *app) explainWarnings(all []flinkstate.Warning) {
	var ids []string
	for _, warning := range all {
		if c, known := warningCheck(warning.Code); known {
			ids = append(ids, c.ID)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		a.note("hint: %s explain %s", program.Name, id)
	}
}

// warningCheck returns the check that evaluates warnings with this code during planning.
func warningCheck(code flinkstate.WarningCode) (preflight.Check, bool) {
	return preflight.Explain("flink/" + string(code))
}

// openFlink never fails. Flink's credentials may be gone with the job, and that must not block
// a rollback. A step that needs Flink gets the error when it queries Flink.
func (a *app) openFlink(f config.FlinkSection) preflight.Flink {
	client, err := f.FlinkClient(f.REST, flinkrest.WithLogger(slog.New(newPatience(a.errs, time.Now))))
	if err != nil {
		a.note("warning: Flink cannot be queried: flink: %v", err)
		return noFlink{fmt.Errorf("flink: %w", err)}
	}
	return client
}

type noFlink struct{ why error }

func (f noFlink) Evidence(context.Context, flinkrest.Job) (flinkrest.Evidence, error) {
	return flinkrest.Evidence{}, f.why
}

// locksOf returns the migration's locks, the cheapest first.
func locksOf(m *config.Migration, dir string) (all []lock.Locker, err error) {
	if localfs.Locks {
		all = append(all, lock.NewFile(filepath.Join(dir, lockFile)))
	}
	if m.Lock.Lease != "" {
		namespace, name, _ := strings.Cut(m.Lock.Lease, "/")
		l, err := kubelease.New(namespace, name)
		if err != nil {
			return nil, fmt.Errorf("lock.lease: %w", err)
		}
		all = append(all, l)
	}
	if m.Lock.Kafka {
		kafka, err := kafkaLock(m)
		if err != nil {
			return nil, err
		}
		all = append(all, kafka)
	}
	return all, nil
}

func kafkaLock(m *config.Migration) (*lock.Kafka, error) {
	l, err := lock.NewKafka(m.Connector.Name, m.TargetCluster.Options(m.Target.Bootstrap)...)
	if err != nil {
		return nil, fmt.Errorf("lock.kafka: %w", err)
	}
	return l, nil
}

// tellProperties prints warnings about the client properties files, and lists the ignored keys.
func (a *app) tellProperties(all ...config.Cluster) {
	for _, c := range all {
		from := cmp.Or(c.Flag, c.Side+".properties")
		var idle []string
		for _, n := range c.Props.Notes() {
			if n.Warning {
				a.note("warning: %s: %s", from, n)
			} else if !slices.Contains(idle, n.Key) {
				idle = append(idle, n.Key)
			}
		}
		if len(idle) > 0 {
			a.note("note: %s: these keys are ignored: %s", from, strings.Join(idle, ", "))
		}
	}
}
