package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/localfs"
	"github.com/flinkmm2/flinkmm2/internal/osuser"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/shadow"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A rehearsal signs its attestations about the old job with this name, never with a person's.
// Its plan is only valid for the shadow connector.
const (
	standIn       = program.Earlier + " rehearse"
	standInReason = "a stand-in: the old job does not write to scratch topics"
)

// shadowStart holds the inputs of the shadow connector's plan.
type shadowStart struct {
	request   migration.PlanRequest
	positions []offsetmap.Position
	given     predecessor.Reader // nil where the request has a savepoint
}

// rehearsalStart returns the migration's positions without the evidence that the old job has
// stopped. The job may keep running and committing to its group.
func rehearsalStart(ctx context.Context, s *session.Session) (*shadowStart, error) {
	original, err := s.Request(ctx)
	if err != nil {
		return nil, err
	}
	request := migration.PlanRequest{Snapshot: original.Snapshot, Source: original.Source, Acceptances: original.Acceptances}
	if request.Snapshot != nil {
		request.Snapshot.Sinks = nil // their transactions are on the real topics
		request.Acceptances = append(request.Acceptances, offsetmap.Acceptance{Check: "flink/unclean-stop", By: standIn, Reason: standInReason})
		from, err := request.Snapshot.Source(request.Source)
		return &shadowStart{request, from.Partitions, nil}, err
	}
	positions, err := positionsNow(ctx, s)
	next := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for _, p := range positions {
		next[p.TopicPartition] = p.Next
	}
	return &shadowStart{request, positions, predecessor.Given("the positions at the rehearsal", next)}, err
}

// positionsNow reads the current positions when there is no savepoint.
func positionsNow(ctx context.Context, s *session.Session) ([]offsetmap.Position, error) {
	if s.Predecessor != nil {
		seen, err := s.Predecessor(ctx)
		if err != nil {
			return nil, err
		}
		return seen.In(s.Topics), nil
	}
	group, err := flinkstate.NewGroupReader(kadm.NewClient(s.SourceClient)).Read(ctx, s.Positions.Group, s.Topics...)
	if err != nil {
		return nil, err
	}
	return group.Positions, nil
}

// openShadow creates the scratch topics, completes the request, and returns a migration into
// those topics. It shares no name, journal or lock with the real migration.
func (a *app) openShadow(ctx context.Context, s *session.Session, name shadow.Name, from *shadowStart) (*session.Session, error) {
	twin, request := *s.Migration, &from.request
	twin.Connector, twin.State.Dir = config.ConnectorSection{Name: string(name)}, rehearsalFile(s.Migration, string(name))
	twin.Positions, twin.Flink, twin.Lock, twin.GroupWindow = config.PositionsSection{}, config.FlinkSection{}, config.LockSection{}, 0
	if len(twin.Topics) == 0 {
		twin.Topics = session.TopicsOf(from.positions)
	}
	if len(twin.Topics) == 0 {
		return nil, flinkstate.ErrNoPosition
	}
	// Check the original config. The shadow's config replaces some keys, which would hide their
	// errors.
	original, lint := session.WithName(s.Config, s.Connector.Name), preflight.LintOptions{Topics: twin.Topics}
	if err := s.AskWorker(ctx, s.Connect, original, &lint); err != nil {
		return nil, err
	}
	if err := preflight.Blocked(offsetmap.Accept(preflight.Lint(original, lint), s.Accept)); err != nil {
		return nil, err
	}
	kafka := lint.Version
	var err error
	if twin.Config, err = name.Config(s.Config, twin.Topics, kafka); err != nil {
		return nil, &blockedError{Err: err}
	}
	source, err := kafkaread.Topics(ctx, kadm.NewClient(s.SourceClient))
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	target, err := kafkaread.Topics(ctx, kadm.NewClient(s.TargetClient))
	if err != nil {
		return nil, fmt.Errorf("target: %w", err)
	}
	if source.ClusterID == target.ClusterID {
		return nil, &blockedError{Err: fmt.Errorf("source and target are the same cluster, %s", source.ClusterID)}
	}
	if request.Attestations, err = standIns(s.Migration, source.ClusterID, target.ClusterID); err != nil {
		return nil, &blockedError{Err: err}
	}
	scratch := unaskedTopics(name, kafka, source, twin.Topics)
	for _, topic := range twin.Topics {
		model, err := preflight.TargetTopic(s.Config, topic)
		if err != nil {
			return nil, err
		}
		// The shadow connector would add the missing partitions, but the real one would stall.
		if text := preflight.MissingPartitions(s.Config, topic, len(source.Topics[topic].Partitions), len(target.Topics[model].Partitions)); text != "" {
			return nil, &blockedError{Err: errors.New(text)}
		}
		like, err := topicLike(ctx, kadm.NewClient(s.TargetClient), model)
		if err != nil {
			return nil, fmt.Errorf("read target topic %s, whose settings the scratch topic copies: %w", model, err)
		}
		like.Name = name.Topic(topic)
		scratch = append(scratch, like)
		request.Acceptances = append(request.Acceptances, acceptedAs(s.Accept, model, like.Name)...)
	}
	if _, err := twin.OpenState(); err != nil {
		return nil, err
	}
	a.note("rehearsing with connector %s and the scratch topics %s on the target", name, name.Topic("*"))
	if err := rehearsalSite(s).Create(ctx, name, scratch); err != nil {
		return nil, err
	}
	return session.Open(ctx, &twin, a.options(migration.WithDeliveryReader(nil), migration.WithPredecessor(from.given)))
}

// topicLike returns the partitions, replicas and config of a topic, so that a rehearsal has
// the same limits as the migration.
func topicLike(ctx context.Context, admin *kadm.Client, name string) (shadow.Topic, error) {
	c, err := kafkaread.Topics(ctx, admin, name)
	model := c.Topics[name]
	if err := errors.Join(err, model.Err); err != nil {
		return shadow.Topic{}, err
	}
	if len(model.Replicas) == 0 {
		return shadow.Topic{}, errors.New("the brokers report no partitions")
	}
	out := shadow.Topic{Partitions: int32(len(model.Partitions)), Replicas: int16(len(model.Replicas[0])), Configs: map[string]*string{}}
	described, err := admin.DescribeTopicConfigs(ctx, name)
	for _, one := range described {
		err = errors.Join(err, one.Err)
		for _, c := range one.Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig && c.Value != nil && !strings.HasSuffix(c.Key, ".throttled.replicas") {
				out.Configs[c.Key] = c.Value
			}
		}
	}
	return out, err
}

// unaskedTopics returns the topics that older versions write regardless of their config. The
// rehearsal creates them first, so that it may delete them.
func unaskedTopics(name shadow.Name, v connectrest.Version, source kafkaread.Cluster, asked []string) (out []shadow.Topic) {
	if !v.AtLeast(3, 9) {
		out = append(out, shadow.Topic{Name: name.Syncs(), Partitions: 1, Replicas: -1, Configs: map[string]*string{"cleanup.policy": new("compact")}})
	}
	for _, topic := range slices.Sorted(maps.Keys(source.Topics)) {
		if !v.AtLeast(4, 0) && flow.IsHeartbeats(topic) && !slices.Contains(asked, topic) {
			out = append(out, shadow.Topic{Name: name.Topic(topic), Partitions: int32(len(source.Topics[topic].Partitions)), Replicas: -1})
		}
	}
	return out
}

// acceptedAs copies the waivers of a target topic to its scratch topic.
func acceptedAs(all []offsetmap.Acceptance, topic, scratch string) (out []offsetmap.Acceptance) {
	for _, one := range all {
		if rest, ok := strings.CutPrefix(one.Scope, topic); ok && strings.HasPrefix(one.Check, "target/") {
			one.Scope = scratch + rest
			out = append(out, one)
		}
	}
	return out
}

// standIns returns the attestations of a rehearsal. The isolation level and the duplicate limit
// affect the proof, so they come from the migration file.
func standIns(m *config.Migration, sourceID, targetID string) (offsetmap.Attestations, error) {
	proof, err := session.ProofStandIns(m)
	if err != nil {
		return proof, err
	}
	open := session.StandIn("not rehearsed")
	all := offsetmap.Attestations{
		CopyOnly: session.StandIn(true), AutoRestartOff: session.StandIn(true),
		Isolation: proof.Isolation, MaxDuplicates: proof.MaxDuplicates, RollbackWindow: session.StandIn("1s"),
		Confirm: offsetmap.Confirmations{
			ClustersAndTopics: session.StandIn(sourceID + " to " + targetID), TargetNames: session.StandIn(offsetmap.PrefixedNames),
			Image: open, Kubernetes: open, Limits: open,
		},
	}
	if m.Positions.From == "savepoint" {
		all.FlinkStopped, all.SinkGuarantee = session.StandIn(offsetmap.Canceled), session.StandIn(offsetmap.SinkAtLeastOnce)
		all.Confirm.FlinkVersions, all.Confirm.SinkEvidence = open, open
	} else {
		all.PredecessorStopped = session.StandIn(true)
	}
	return all, nil
}

// Rehearsals keep their files in a subdirectory of state.dir.
const (
	rehearsalDir    = "rehearsal"
	rehearsalLedger = "ledger.json" // what is still to be removed
	rehearsalResult = "result.json" // of the last rehearsal, if it passed
)

type rehearseFlags struct {
	savepoint string
	within    time.Duration
	cleanup   bool
}

func (a *app) rehearseCommand() *cobra.Command {
	var f rehearseFlags
	cmd := a.step("rehearse", "Try the cutover with scratch topics, and measure the pause",
		`rehearse runs create, plan, apply, verify, start and watch on the real clusters and
workers. It uses a temporary connector and source alias, flinkmm2-rehearsal-ID, and
copies into scratch topics on the target whose names begin the same way. It prints the
proof, and how long consumers would have waited.

rehearse also runs the checks of preflight for the real topics. It does not pass while a
finding would block the real plan after the stop.

The old job may keep running, and you do not have to attest anything yet. Any savepoint
of the job works, but use a recent one: all records after it are copied. If the migration
file has flink.rest and no savepoint, Flink takes one.

rehearse writes nothing to the source, the real target topics, the real connector or the
migration's journal. Its files are in state.dir/rehearsal.

At the end it deletes its connector, offsets and topics, even after a failure or Ctrl-C.
It never deletes anything that it did not create. If it is killed, the next rehearse
cleans up first; --cleanup only cleans up. flinkmm2 acls lists the ACLs that it needs.`,
		"flinkmm2 -f migration.yaml cutover",
		func(ctx context.Context) error { return a.rehearse(ctx, f) })
	flags := cmd.Flags()
	flags.StringVar(&f.savepoint, "savepoint", "", "rehearse from this savepoint instead of positions.savepoint")
	flags.DurationVar(&f.within, "within", 10*time.Minute, "how long to wait for the first records, and then for all")
	flags.BoolVar(&f.cleanup, "cleanup", false, "only remove what a killed rehearsal left")
	return cmd
}

func (a *app) rehearse(ctx context.Context, f rehearseFlags) error {
	if f.within <= 0 {
		return usagef("--within %s: want a duration above 0", f.within)
	}
	// Neither a closed terminal nor a closed pipe may end the process before it has cleaned up.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP)
	defer stop()
	signal.Ignore(syscall.SIGPIPE)

	m, err := config.Read(a.file, func(m *config.Migration) {
		if m.Positions.From == "savepoint" { // init may have left it empty
			m.Positions.Savepoint = cmp.Or(f.savepoint, m.Positions.Savepoint)
		}
	})
	if err != nil {
		return err
	}
	a.read = m
	if f.savepoint != "" {
		m.Positions.From, m.Positions.Savepoint, m.SavepointFlag = "savepoint", f.savepoint, "--savepoint"
	}
	s, err := session.Open(ctx, m, a.options())
	if err != nil {
		return err
	}
	defer s.Close()
	release, err := session.LockDir(ctx, filepath.Join(m.State.Dir, rehearsalDir), m.Connector.Name)
	if err != nil {
		return &hintedError{Err: fmt.Errorf("rehearse: %w", err), Next: []string{"rehearse"}, When: ", after the other rehearsal has finished"}
	}
	defer release()
	if !localfs.Locks && session.RehearsalLeft(m) && !f.cleanup {
		return &blockedError{Err: errors.New("rehearse: another rehearsal is running, or was killed"), Next: []string{"rehearse", "--cleanup"}}
	}
	removed, err := a.removeRehearsal(ctx, s)
	if err != nil {
		return err
	}
	if f.cleanup {
		return a.printValue(struct {
			Removed shadow.Name `json:"removed"`
		}{removed}, func(w io.Writer) { fmt.Fprintln(w, "nothing is left of any rehearsal") })
	}
	r := &rehearsal{Connector: shadow.NewName()}
	failure := a.rehearseSteps(ctx, s, r, f.within)
	_, err = a.removeRehearsal(ctx, s)
	if r.Proof != nil {
		err = errors.Join(err, a.printValue(r, r.table))
	}
	if err := errors.Join(err, a.rehearsalFailure(ctx, r, f.savepoint, failure)); err != nil {
		return err
	}
	if err := r.keep(m); err != nil {
		return err
	}
	a.next(cutoverOf(m))
	return nil
}

// cutoverOf returns the command that leads through the cutover. The cutover command can stop a job
// only with a savepoint.
func cutoverOf(m *config.Migration) string {
	if m.Positions.From == "savepoint" {
		return "cutover"
	}
	return "run"
}

// rehearsalFailure gives an error its own hint. The usual hints, such as to roll back, would
// refer to the real migration.
func (a *app) rehearsalFailure(ctx context.Context, r *rehearsal, savepoint string, err error) error {
	next := []string{"rehearse"}
	if savepoint != "" {
		next = append(next, "--savepoint", offsetmap.RedactSetting("location", savepoint))
	}
	when := ", after you fix the cause; the real migration was not changed"
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		err, when = fmt.Errorf("interrupted: %w", ctx.Err()), ""
	case savepoint != "" && len(r.Steps) == 0 && (errors.Is(err, flinkstate.ErrNoMetadata) || errors.Is(err, fs.ErrNotExist)):
		next, when = []string{"rehearse", "--savepoint", "FOLDER"}, ", where FOLDER holds _metadata and the files that it names"
	case r.PauseMillis > 0: // the findings are about the real migration
	case r.Proof != nil && r.Proof.Records == 0:
		when = ", when the source has records after these offsets, or with an older --savepoint"
	case unauthorized(err), strings.Contains(err.Error(), "target/rights"):
		for _, right := range a.rehearsalRights() {
			a.note("a rehearsal needs this ACL on the target: %s: %s", right.Right, right.Command)
		}
	}
	return &hintedError{Err: fmt.Errorf("rehearse: %w", err), Next: next, When: when}
}

// removeRehearsal cleans up even if the context is canceled.
func (a *app) removeRehearsal(ctx context.Context, s *session.Session) (shadow.Name, error) {
	site := rehearsalSite(s)
	if session.RehearsalLeft(s.Migration) {
		a.note("cleaning up; this includes a wait of %s for the stopped tasks' last offset commit", site.FlushTimeout)
	}
	name, err := site.Remove(context.WithoutCancel(ctx))
	if err != nil {
		return name, &hintedError{Err: fmt.Errorf("rehearse: the cleanup failed: %w", err), Next: []string{"rehearse", "--cleanup"}, When: ", after you fix the cause"}
	}
	if name != "" {
		a.note("removed: connector, offsets and topics of %s", name)
	}
	return name, nil
}

func rehearsalSite(s *session.Session) shadow.Site {
	site := shadow.Site{Ledger: rehearsalFile(s.Migration, rehearsalLedger), Target: s.TargetClient, Connect: s.Workers, FlushTimeout: cmp.Or(s.FlushTimeout, 30*time.Second)}
	for _, url := range s.Connect.URLs {
		site.Workers = append(site.Workers, offsetmap.RedactSetting("location", url))
	}
	return site
}

func rehearsalFile(m *config.Migration, name string) string {
	return filepath.Join(m.State.Dir, rehearsalDir, name)
}

// rehearsalRights returns the ACLs for the scratch topics. They are prefixed ACLs, because the
// names differ each time.
func (a *app) rehearsalRights() (all []toolRight) {
	m := a.read
	prefixes := []string{shadow.Prefix}
	if m.Config["emit.offset-syncs.enabled"] != "false" {
		prefixes = append(prefixes, shadow.SyncsPrefix)
	}
	for _, prefix := range prefixes {
		allow := func(principal, placeholder, purpose string, operations ...string) {
			if principal != "" {
				placeholder = escape.Argument(principal)
			}
			command := strings.Trim(a.names().Fill("`kafka-acls.sh --bootstrap-server <TARGET> --add`"), "`") + " --allow-principal " + placeholder +
				" --operation " + strings.Join(operations, " --operation ") + " --resource-pattern-type prefixed --topic " + prefix
			all = append(all, toolRight{"target", strings.Join(operations, " and ") + " on topic:" + prefix + "*", purpose, program.Name + " rehearse", command})
		}
		allow(m.TargetCluster.Props.Principal(), "<PRINCIPAL>", "scratch topics", "Create", "Delete", "Read", "DescribeConfigs")
		allow(m.Connect.Principal, "<CONNECT-PRINCIPAL>", "the connector's copies in scratch topics", "Write")
	}
	return all
}

// rehearsal is the result of a rehearsal.
type rehearsal struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	CreatedAt  offsetmap.Time `json:"createdAt"`
	Connector  shadow.Name    `json:"connector"`
	Setup      string         `json:"setup"` // see setupOf
	Steps      []timedStep    `json:"steps"`
	// PauseMillis is the time from reading the positions until every partition with records to copy
	// has its first record. CaughtUpMillis is the time from then to the end of the proof. Both are
	// omitted unless the proof passed.
	PauseMillis    int64            `json:"pauseMillis,omitempty"`
	CaughtUpMillis int64            `json:"caughtUpMillis,omitempty"`
	Proof          *migration.Proof `json:"proof"`
	// Findings are the warnings and blocking findings about the real migration.
	Findings []offsetmap.Finding `json:"findings,omitempty"`
}

type timedStep struct {
	Name   string `json:"name"`
	Millis int64  `json:"millis"`
}

// rehearseSteps takes the shadow through the steps of a migration, and times each.
func (a *app) rehearseSteps(ctx context.Context, s *session.Session, r *rehearsal, within time.Duration) error {
	r.APIVersion, r.Kind, r.CreatedAt, r.Setup = offsetmap.APIVersion, "Rehearsal", offsetmap.At(time.Now()), session.SetupOf(s.Migration)
	request, err := s.EarlyRequest(ctx)
	if err != nil {
		return err
	}
	began := time.Now()
	from, err := rehearsalStart(ctx, s)
	if err != nil {
		return err
	}
	// Not earlier: a mistyped savepoint must not invalidate the last rehearsal.
	if err := os.RemoveAll(rehearsalFile(s.Migration, rehearsalResult)); err != nil {
		return err
	}
	r.Steps = []timedStep{{"offsets", time.Since(began).Milliseconds()}}
	a.note("checking the real migration")
	if r.Findings, err = s.ForeseeUnattested(ctx, request); err != nil {
		return err
	}
	if a.output == "table" && len(r.Findings) > 0 {
		if err := a.print(nil, func(w io.Writer) { foldedTable(w, r.Findings); fmt.Fprintln(w) }); err != nil {
			return err
		}
	}
	twin, err := a.openShadow(ctx, s, r.Connector, from)
	if err != nil {
		return err
	}
	defer twin.Close()

	var plan *offsetmap.Plan
	watch := func(until migration.Until) (err error) {
		p := a.progress()
		defer p.End()
		r.Proof, err = twin.Steps.Watch(ctx, plan, migration.WatchOptions{Until: until, Within: within, Progress: p.Show})
		if r.Proof == nil {
			return err
		}
		document, unencoded := r.Proof.Encode()
		if unencoded != nil {
			return errors.Join(err, unencoded)
		}
		return errors.Join(err, migration.WriteFile(filepath.Join(twin.Dir, statedir.Proof), document))
	}
	for _, step := range []struct {
		name string
		do   func() error
	}{
		{"create", func() error {
			// A request that is abandoned could create the connector after the cleanup.
			_, err := twin.Steps.Create(context.WithoutCancel(ctx))
			return err
		}},
		{"plan", func() (err error) {
			if plan, err = twin.Steps.MakePlan(ctx, from.request); err != nil {
				return err
			}
			return migration.WritePlan(filepath.Join(twin.Dir, statedir.Plan), plan)
		}},
		{"apply", func() error { _, err := twin.Steps.Apply(ctx, plan); return err }},
		{"verify", func() error { _, err := twin.Steps.Verify(ctx, plan); return err }},
		{"start", func() error {
			_, err := twin.Steps.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: cmp.Or(osuser.Name(), standIn)})
			return err
		}},
		{"first records", func() error { return watch(migration.UntilFirst(1)) }},
		{"full proof", func() error { return watch(migration.Until{}) }},
	} {
		if err := ctx.Err(); err != nil {
			return err
		}
		a.note("rehearsing: %s", step.name)
		began := time.Now()
		if err := step.do(); err != nil {
			return err
		}
		r.Steps = append(r.Steps, timedStep{step.name, time.Since(began).Milliseconds()})
	}
	last := len(r.Steps) - 1
	for _, step := range r.Steps[:last] {
		r.PauseMillis += step.Millis
	}
	r.CaughtUpMillis = r.Steps[last].Millis
	if err := preflight.Blocked(r.Findings); err != nil {
		return fmt.Errorf("the scratch topics were copied, but the real cutover would be %w", err)
	}
	return nil
}

func (r *rehearsal) table(w io.Writer) {
	proofTable(w, r.Proof, screenRows)
	if r.PauseMillis == 0 {
		return
	}
	seconds := func(millis int64) string { return fmt.Sprintf("%.1fs", float64(millis)/1000) }
	fmt.Fprintln(w)
	line(w, "STEP", "TOOK")
	for _, step := range r.Steps {
		line(w, step.Name, seconds(step.Millis))
	}
	fmt.Fprintf(w, "\npause: %s from reading the offsets to the first records on the target; all records were proven %s later\n", seconds(r.PauseMillis), seconds(r.CaughtUpMillis))
	fmt.Fprintln(w, "not included: stopping the job, checking that it stopped and what it delivered, and manual steps")
}

// keep records that the rehearsal passed.
func (r *rehearsal) keep(m *config.Migration) error {
	document, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return migration.WriteFile(rehearsalFile(m, rehearsalResult), append(document, '\n'))
}
