package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// topicsFlags say how to create a missing topic.
type topicsFlags struct {
	create         bool
	replicas       int16
	offset, status int32 // partitions; the config topic has one
}

// topicsDocument is what topics prints as JSON.
type topicsDocument struct {
	Topics   []topicText         `json:"topics"`
	Findings []offsetmap.Finding `json:"findings"`
	Remedies []preflight.Remedy  `json:"remedies"`
}

// topicText is a topic of the workers.
type topicText struct {
	Name       string `json:"name"`
	Setting    string `json:"setting"` // the worker setting that names the topic
	State      string `json:"state"`   // there, missing or created
	Partitions int    `json:"partitions"`
}

func (a *app) topicsCommand() *cobra.Command {
	f := topicsFlags{}
	cmd := a.step("topics", "Check or create the Connect workers' internal topics",
		`topics checks the workers' three internal topics on the target, which connect.topics in
the migration file names. Each must exist, have cleanup.policy=compact and have enough
replicas. The config topic must have one partition. If a topic is missing or wrong,
topics exits with status 3.

With --create it creates the missing topics and checks again. It never changes an
existing topic, and creates nothing while an existing topic is wrong. Run it before you
start the workers. Otherwise the workers create the topics, from their own config or
the broker's defaults.

It can be run again. It writes nothing to state.dir and contacts no worker.`,
		"start the workers; then flinkmm2 -f migration.yaml offsets",
		func(ctx context.Context) error { return a.connectTopics(ctx, f) })
	flags := cmd.Flags()
	flags.BoolVar(&f.create, "create", false, "create the missing topics")
	flags.Int16Var(&f.replicas, "replication-factor", 3, "replication factor of new topics")
	flags.Int32Var(&f.offset, "offset-partitions", 25, "partitions of a new offset topic")
	flags.Int32Var(&f.status, "status-partitions", 5, "partitions of a new status topic")
	return cmd
}

func (a *app) connectTopics(ctx context.Context, f topicsFlags) error {
	if f.replicas < 1 || f.offset < 1 || f.status < 1 {
		return usagef("--replication-factor, --offset-partitions and --status-partitions: want a number above 0")
	}
	m, err := config.Read(a.file)
	if err != nil {
		return err
	}
	a.read = m
	names := preflight.ConnectTopics(m.Connect.Topics)
	if names == (preflight.ConnectTopics{}) {
		return usagef("%s: connect.topics is not set: set it to the names of the workers' config, offset and status topics", a.file)
	}
	client, err := kgo.NewClient(m.TargetCluster.Options(m.Target.Bootstrap)...)
	if err != nil {
		return fmt.Errorf("target.bootstrap: %w", err)
	}
	defer client.Close()
	a.options().LogProperties(m.TargetCluster)
	if err := m.TargetCluster.Reach(ctx, client); err != nil {
		return err
	}
	admin := kadm.NewClient(client)
	look, err := names.Look(ctx, admin)
	if err != nil {
		return fmt.Errorf("read the workers' internal topics: %w", err)
	}
	missing := look.Missing()
	created := map[string]bool{}
	if f.create && len(missing) > 0 && offsetmap.Blocked(look.Findings) == nil {
		for _, t := range missing {
			if err := f.make(ctx, admin, t); err != nil {
				return err
			}
			created[t.Name] = true
		}
		if look, err = awaitTopics(ctx, names, admin); err != nil {
			return fmt.Errorf("the topics were created, but could not be read back: %w", err)
		}
		missing = look.Missing()
	}
	return a.tellTopics(look, missing, created)
}

// make creates one topic. If another process has just created it, the topic is checked
// afterwards like any existing one.
func (f topicsFlags) make(ctx context.Context, admin *kadm.Client, t preflight.InternalTopic) error {
	partitions := int32(1)
	switch {
	case strings.HasPrefix(t.Key, "offset."):
		partitions = f.offset
	case strings.HasPrefix(t.Key, "status."):
		partitions = f.status
	}
	compact := "compact"
	_, err := admin.CreateTopic(ctx, partitions, f.replicas, map[string]*string{"cleanup.policy": &compact}, t.Name)
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	if errors.Is(err, kerr.InvalidReplicationFactor) {
		return fmt.Errorf("create topic %s (%s) with %d replicas: %w; change --replication-factor, and the same setting in the workers' config", t.Name, t.Key, f.replicas, err)
	}
	if err != nil {
		return fmt.Errorf("create topic %s (%s): %w", t.Name, t.Key, err)
	}
	return nil
}

// settles limits how long brokers may take to report a new topic.
const settles = 20 * time.Second

// awaitTopics polls until the brokers report the new topics with leaders. After the time
// limit it returns the last result.
func awaitTopics(ctx context.Context, names preflight.ConnectTopics, admin *kadm.Client) (look preflight.ConnectTopicsLook, err error) {
	for end := time.Now().Add(settles); ; {
		look, err = names.Look(ctx, admin)
		if err == nil && len(look.Missing()) == 0 && offsetmap.Blocked(look.Findings) == nil || time.Now().After(end) {
			return look, err
		}
		if ctxtime.Sleep(ctx, time.Second/4) != nil {
			return look, ctx.Err()
		}
	}
}

// tellTopics prints the state of the topics, and fails if one is missing or wrong.
func (a *app) tellTopics(look preflight.ConnectTopicsLook, missing []preflight.InternalTopic, created map[string]bool) error {
	d := topicsDocument{Findings: append([]offsetmap.Finding{}, look.Findings...), Remedies: remedies(look.Findings, a.names())}
	for _, t := range look.Topics {
		text := topicText{Name: t.Name, Setting: t.Key, State: "there", Partitions: len(t.Partitions)}
		switch {
		case t.Missing():
			text.State = "missing"
		case created[t.Name]:
			text.State = "created"
		}
		d.Topics = append(d.Topics, text)
	}
	if err := a.printValue(d, func(w io.Writer) {
		line(w, "TOPIC", "STATE", "PARTITIONS", "NAMED BY")
		for _, t := range d.Topics {
			line(w, t.Name, t.State, t.Partitions, t.Setting)
		}
		fmt.Fprintln(w)
		findingsTable(w, d.Findings)
		remediesTable(w, d.Remedies)
	}); err != nil {
		return err
	}
	if blocked := offsetmap.Blocked(look.Findings); blocked != nil {
		return shownError{fmt.Errorf("topics: %w", blocked)}
	}
	if len(missing) > 0 {
		var names []string
		for _, t := range missing {
			names = append(names, t.Name)
		}
		return &blockedError{Err: fmt.Errorf("topics: missing: %s", strings.Join(names, ", ")), Next: []string{"topics", "--create"}}
	}
	a.next(cutoverOf(a.read))
	return nil
}

func (a *app) statusCommand() *cobra.Command {
	return a.step("status", "Show the stage of the migration and the next command",
		`status shows the stage of the migration and the next command. It reads the current state
of the clusters, the workers, Flink and state.dir/journal.jsonl; it does not rely on
which command ran last. If there is no plan, it shows whether the connector exists.
After a successful proof, it uses the proofs and the acceptance list to say what remains.

It also shows two kinds of deadline, each with its cause: until when the plan can be
started without losing records, and until when each rollback method works. A deadline
that cannot be determined is marked as such.

status writes nothing and starts nothing. It exits with status 0 if the next command can
proceed, 4 if the live state no longer matches the plan, and 1 if the stage cannot be
determined. In the stage failed, it says what failed and what to do. It then exits with
status 7 after a failed proof or too many duplicates, or with status 6 if the connector
or a task is FAILED.`,
		"the command that it prints",
		func(ctx context.Context) error {
			s, err := a.open(ctx)
			if err != nil {
				return err
			}
			defer s.Close()
			plan, err := session.ReadPlan(s.Dir)
			if err != nil && !errors.Is(err, session.ErrNoPlan) {
				return err
			}
			status, err := s.Steps.Status(ctx, plan)
			if err != nil {
				return err
			}
			if plan == nil && status.Stage == migration.StageNoConnector && !s.StopAttested() {
				status.Next = beforeTheStop(s.Migration)
			}
			if status.Stage == migration.StageApplied && slices.Contains(status.Next.Command, "start") {
				status.Next = migration.NextStep{Command: []string{"show"}, Why: readFirst}
			}
			if status.Stage == migration.StageProven {
				open := session.JournaledOf(s.Dir, status.Plan).Open
				status.Next = afterTheProof(s, plan, status, open)
				if len(open) > 0 {
					status.Stage, status.Why = migration.StageRunning, []string{"the connector is RUNNING; an earlier proof found every record, but the last proof did not"}
				}
			}
			if status.Failure == migration.FailureConnector {
				status.Next.Why = a.names().Fill(status.Next.Why)
			}
			if err := a.printValue(status, func(w io.Writer) { a.statusTable(w, status) }); err != nil {
				return err
			}
			if len(status.Next.Command) > 0 {
				a.next(status.Next.Command...)
			}
			return status.Err()
		})
}

// beforeTheStop returns the next step while the old job still runs, which the library cannot know.
func beforeTheStop(m *config.Migration) migration.NextStep {
	if _, passed := session.Rehearsed(m); passed {
		return migration.NextStep{Command: []string{cutoverOf(m)}, Why: "the rehearsal has passed; fill in the attest section first"}
	}
	return migration.NextStep{Command: []string{"rehearse"}, Why: "a rehearsal tries the migration while the old job runs"}
}

// afterTheProof returns the next step after a proof, using files that the library does not
// know. An unreadable file counts as absent: the step that needs it reports the error.
func afterTheProof(s *session.Session, plan *offsetmap.Plan, status *migration.Status, open map[string]string) migration.NextStep {
	restart, err := migration.ReadProof(filepath.Join(s.Dir, statedir.RestartProof))
	if err != nil || restart.Plan != status.Plan {
		restart = nil
	}
	restart = session.WithJournal(s.Dir, plan, restart)
	mark, err := migration.ReadRestartMark(filepath.Join(s.Dir, statedir.RestartMark))
	marked := err == nil && mark.Plan == status.Plan
	_, attested := s.Acceptance[migration.AcceptRestart]
	list, _ := statedir.Read[migration.AcceptanceList](filepath.Join(s.Dir, statedir.Acceptance), migration.AcceptanceListKind)
	again := []string{"watch", "--after-restart"}
	switch {
	case restart != nil && !restart.ShowsEveryRecord():
		return migration.NextStep{Command: again, Why: "the proof of the restart ended with " + restart.Outcome}
	case restart != nil && restart.Err() != nil && !attested:
		return migration.NextStep{Command: again, Why: "the proof of the restart ended with " + restart.Outcome + "; if the restart cannot be proven, attest it under acceptance.restart"}
	case len(open) > 0:
		return migration.NextStep{Command: watchAgain, Why: "the last proof ended with " + slices.Min(slices.Collect(maps.Values(open)))}
	case restart == nil && marked && !attested:
		return migration.NextStep{Command: again, Why: "a restart was marked; restart the workers one by one first"}
	case list != nil && list.Plan == status.Plan && list.Complete:
		return migration.NextStep{Command: []string{}, Why: fmt.Sprintf("the migration is done, accepted at %s; keep its report, its evidence and the savepoint until the rollback window has passed", list.CreatedAt)}
	default:
		return status.Next
	}
}

func (a *app) statusTable(w io.Writer, s *migration.Status) {
	line(w, "connector", s.Connector)
	line(w, "plan", dash(s.Plan))
	line(w, "stage", s.Stage)
	for _, why := range s.Why {
		line(w, "seen", why)
	}
	next := s.Next.Why
	if len(s.Next.Command) > 0 {
		next = strings.Join(s.Next.Command, " ") + ": " + next
	}
	line(w, "next", next)
	for _, digest := range s.Earlier {
		line(w, "earlier wave", digest)
	}
	if s.LatestStart != nil || len(s.LatestRollback) > 0 {
		fmt.Fprintln(w)
		line(w, "POSSIBLE", "AT LEAST UNTIL")
	}
	if s.LatestStart != nil {
		line(w, "start", *s.LatestStart)
	}
	for _, way := range s.LatestRollback {
		line(w, "rollback by "+way.Way, way.Latest)
	}
	if len(s.Against) > 0 {
		fmt.Fprintf(w, "\nWhat blocks the next step:\n\n")
		foldedTable(w, s.Against)
		remediesTable(w, remedies(s.Against, a.names()))
	}
	if len(s.Unknown) > 0 {
		fmt.Fprintf(w, "\nWhat could not be checked:\n\n")
		foldedTable(w, s.Unknown)
	}
}

// maxRows is how many partitions a table names one by one.
const maxRows = 1000

// topicTotal holds the totals of a topic's rows.
type topicTotal struct {
	partitions, sets, clears, undecided int

	left int64 // offsets from C to the end offset, including markers and gaps
	lost int64
}

func (t *topicTotal) add(r offsetmap.Row) {
	t.partitions++
	switch {
	case r.Write.IsZero():
		t.undecided++
	case r.Write.IsClear():
		t.clears++
	default:
		t.sets++
	}
	if n, ok := r.LogEnd.Sub(r.Next); ok && n > 0 {
		t.left += n
	}
	t.lost += r.Lost
}

func (t *topicTotal) line(w io.Writer, name string) {
	line(w, name, t.partitions, t.sets, t.clears, t.undecided, t.left, t.lost)
}

// topicsTable prints the totals of each topic and of all topics. The rows must be sorted.
func topicsTable(w io.Writer, rows []offsetmap.Row) {
	line(w, "TOPIC", "PARTITIONS", "SET", "CLEAR", "UNDECIDED", "C TO END", "LOST")
	var total, one topicTotal
	topics := 0
	for i, r := range rows {
		one.add(r)
		total.add(r)
		if i+1 == len(rows) || rows[i+1].Topic != r.Topic {
			one.line(w, r.Topic)
			one = topicTotal{}
			topics++
		}
	}
	total.line(w, "total of "+strconv.Itoa(topics)+" topics")
	fmt.Fprintf(w, "there are more than %d partitions, so they are summed by topic; -o json lists all\n", maxRows)
}

// toolRight is an ACL that this program's own clients need, in its JSON form.
type toolRight struct {
	Cluster string `json:"cluster"` // source or target
	Right   string `json:"right"`
	For     string `json:"for"`
	Only    string `json:"only,omitempty"` // the one step that needs it
	Command string `json:"command"`
}

func (a *app) aclsCommand() *cobra.Command {
	missing := false
	cmd := a.step("acls", "List the ACLs that this program needs on both clusters",
		`acls prints the ACLs that this program's own clients need on each cluster. Each comes
with the command that grants it to the user in the client properties file. No broker is
contacted.

With --missing it connects to the brokers as that user, and prints only the missing
ACLs. Brokers do not report permissions on transactional ids. A step that fails with an
authorization error prints the missing ACLs too.

preflight checks the connector's ACLs (source/rights, target/rights).`,
		"", func(ctx context.Context) error { return a.acls(ctx, missing) })
	cmd.Flags().BoolVar(&missing, "missing", false, "ask the brokers, and print only the missing ACLs")
	return cmd
}

func (a *app) acls(ctx context.Context, missing bool) error {
	m, err := config.Read(a.file)
	if err != nil {
		return err
	}
	a.read = m
	source, target := a.toolRights()
	if missing {
		if source, _, err = lackingRights(ctx, m.SourceCluster, m.Source.Bootstrap, source); err != nil {
			return err
		}
		if target, _, err = lackingRights(ctx, m.TargetCluster, m.Target.Bootstrap, target); err != nil {
			return err
		}
	}
	rows := slices.Concat(a.rightsOf(m.SourceCluster, source), a.rightsOf(m.TargetCluster, target))
	if !missing { // brokers do not report permissions on topics that do not exist
		rows = append(rows, a.rehearsalRights()...)
	}
	err = a.printValue(struct {
		Rights []toolRight `json:"rights"`
	}{rows}, func(w io.Writer) { rightRows(w, rows) })
	n := 0
	for _, r := range rows {
		if r.Only == "" {
			n++
		}
	}
	if err == nil && missing && n > 0 {
		return &blockedError{Err: fmt.Errorf("acls: %d ACLs are missing", n), Next: []string{"acls", "--missing"}}
	}
	return err
}

func rightRows(w io.Writer, rows []toolRight) {
	if len(rows) == 0 {
		fmt.Fprintln(w, "the brokers report no missing ACLs")
	}
	for _, r := range rows {
		when := ""
		if r.Only != "" {
			when = " (only for " + r.Only + ")"
		}
		fmt.Fprintf(w, "%s: %s: %s%s\n  %s\n", r.Cluster, r.Right, r.For, when, r.Command)
	}
}

// toolRights returns the ACLs that the migration needs.
func (a *app) toolRights() (source, target []preflight.ToolRight) {
	m := a.read
	needs := preflight.ToolNeeds{Topics: a.names().Topics, Group: m.Positions.Group}
	if len(needs.Topics) == 0 {
		needs.Topics = plainTopics(m.Config["topics"])
	}
	for topic := range needs.Topics {
		if target, err := preflight.TargetTopic(m.Config, topic); err == nil {
			needs.Topics[topic] = target
		}
	}
	for _, topic := range []string{m.Connect.Topics.Config, m.Connect.Topics.Offset, m.Connect.Topics.Status} {
		if topic != "" {
			needs.ConnectTopics = append(needs.ConnectTopics, topic)
		}
	}
	if m.Lock.Kafka {
		needs.Lock = lock.KafkaID(m.Connector.Name)
	}
	return preflight.ToolRights(needs)
}

// plainTopics returns the plain names among the regexes of a connector's topics. Any other
// regex becomes a placeholder for the operator to fill in.
func plainTopics(patterns string) map[string]string {
	out := map[string]string{}
	for one := range strings.SplitSeq(patterns, ",") {
		name := strings.ReplaceAll(userfile.Trim(one), `\.`, ".")
		if offsetmap.ValidateTopic(name) != nil {
			name = "<TOPIC>"
		}
		out[name] = ""
	}
	return out
}

func (a *app) rightsOf(c config.Cluster, rights []preflight.ToolRight) []toolRight {
	out := make([]toolRight, 0, len(rights))
	for _, r := range rights {
		command := a.names().Fill(r.Allow(c.Side, c.Props.Principal()))
		out = append(out, toolRight{c.Side, r.String(), r.For, program.In(r.Only), strings.Trim(command, "`")})
	}
	return out
}

// lackingRights returns the ACLs that the cluster's user lacks, and those that the brokers do
// not report.
func lackingRights(ctx context.Context, c config.Cluster, bootstrap []string, rights []preflight.ToolRight) (lacking, unseen []preflight.ToolRight, err error) {
	client, err := kgo.NewClient(c.Options(bootstrap)...)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", c.Side, err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	lacking, unseen, err = preflight.LackingToolRights(ctx, client, rights)
	if hint := c.Props.Explain(err); hint != "" {
		return nil, nil, &config.ConnectError{Cluster: c, Err: err, Hint: hint}
	} else if err != nil {
		return nil, nil, fmt.Errorf("%s: read the user's permissions: %w", c.Side, err)
	}
	return lacking, unseen, nil
}

// unauthorized reports whether err is an authorization failure from a broker. It matches text,
// because findings hold the broker's answer as text.
func unauthorized(err error) bool {
	if whole, is := errors.AsType[shownError](err); is {
		err = whole.error
	}
	return strings.Contains(err.Error(), "_AUTHORIZATION_FAILED")
}

// tellLacking prints the missing ACLs after an authorization failure.
func (a *app) tellLacking(ctx context.Context) {
	if a.read == nil {
		return
	}
	source, target := a.toolRights()
	var perhaps []toolRight
	told := false
	for _, one := range []struct {
		c         config.Cluster
		bootstrap []string
		rights    []preflight.ToolRight
	}{{a.read.SourceCluster, a.read.Source.Bootstrap, source}, {a.read.TargetCluster, a.read.Target.Bootstrap, target}} {
		lacking, unseen, err := lackingRights(ctx, one.c, one.bootstrap, one.rights)
		if err != nil {
			a.note("could not determine the missing ACLs: %v; %s lists all required ACLs", err, a.command("acls"))
			continue
		}
		for _, r := range a.rightsOf(one.c, lacking) {
			a.note("missing ACL on the %s: %s: %s", r.Cluster, r.Right, r.Command)
			told = told || r.Only == ""
		}
		perhaps = append(perhaps, a.rightsOf(one.c, unseen)...)
	}
	for _, r := range perhaps {
		if !told {
			a.note("possibly missing ACL on the %s (brokers do not report this one): %s: %s", r.Cluster, r.Right, r.Command)
		}
	}
}
