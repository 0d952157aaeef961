package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/diagnose"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/loops"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/schemaids"
)

type delayFlags struct {
	topics       []string
	window, most time.Duration
	address      string
	accepted     []offsetmap.Acceptance
}

type delayDocument struct {
	flowsDocument
	Flows []flowDelay `json:"flows"`
}

type flowDelay struct {
	flowName
	Delay delay.Report `json:"delay"`
}

func (a *app) delayCommand() *cobra.Command {
	var f delayFlags
	var accept acceptFlags
	var cmd *cobra.Command
	cmd = a.flowsCommand("delay", "Measure the replication lag of each topic, in seconds",
		`delay shows the age of the first source record that is not yet copied. It takes two
samples to tell whether a topic is idle, keeping-up, slow or stalled. For comparison, it
also shows the age of the last copied heartbeat and of the target's newest timestamp.

It exits with status 3 if a topic is stalled or unknown, if its delay exceeds --max, or if
the source has deleted records that may not have been copied.`,
		func(ctx context.Context, c flowChoice) (err error) {
			if f.accepted, err = accept.acceptances(); err != nil {
				return err
			}
			switch limited := cmd.Flags().Changed("max"); {
			case f.window < 0 || f.most < 0:
				return usagef("--window and --max cannot be negative")
			case f.address != "" && (f.window == 0 || limited):
				return usagef("--metrics-addr requires a --window greater than 0s, and cannot be used with --max")
			case f.address != "":
				return a.serveDelay(ctx, c, f)
			case !limited:
				f.most = -1
			}
			return a.showDelay(ctx, c, f)
		})
	cmd.Flags().StringArrayVar(&f.topics, "topic", nil, "measure only this source topic (repeatable)")
	cmd.Flags().DurationVar(&f.window, "window", 10*time.Second, "the time between two samples; 0s takes one sample")
	cmd.Flags().DurationVar(&f.most, "max", 0, "the longest acceptable delay; 0s requires every record to be copied")
	cmd.Flags().StringVar(&f.address, "metrics-addr", "", "take a sample every --window until interrupted, and serve /metrics at this HOST:PORT")
	accept.addTo(cmd)
	return cmd
}

func acceptByFlag(check, scope string) string {
	return fmt.Sprintf("--accept %s=%s --reason TEXT", check, scope)
}

// lookAtDelay measures all flows, and compares each with its earlier sample if there is one.
func lookAtDelay(ctx context.Context, c flowChoice, o delayFlags, earlier delayDocument) (delayDocument, error) {
	set, err := c.find(ctx)
	if err != nil {
		return delayDocument{}, err
	}
	chosen, err := topicsByFlow(ctx, set, o.topics)
	if err != nil {
		return delayDocument{}, err
	}
	d := delayDocument{flowsDocument{offsetmap.APIVersion, "Delay", set.Unread}, []flowDelay{}}
	for _, f := range set.Flows {
		own, ok := chosen[f]
		if !ok {
			continue
		}
		r, err := delay.Look(ctx, f, delay.Options{Topics: own, Acceptances: o.accepted, HowToAccept: acceptByFlag})
		if err == nil && len(own) == 0 && flow.OnlyHeartbeats(r.TopicNames()) {
			err = errNoTopic
		}
		if err != nil {
			d.Unread = append(d.Unread, flow.Unread{Name: f.Name, Reason: f.Config.Scrub(err.Error())})
			continue
		}
		if i := slices.IndexFunc(earlier.Flows, func(was flowDelay) bool { return was.flowName == nameOfFlow(f) }); i >= 0 {
			r = r.Since(earlier.Flows[i].Delay)
		} else if len(earlier.Unread) > 0 {
			r = r.Since(delay.Report{}) // a stall is not ruled out
		}
		d.Flows = append(d.Flows, flowDelay{nameOfFlow(f), r})
	}
	return d, ctx.Err()
}

func (a *app) showDelay(ctx context.Context, c flowChoice, f delayFlags) error {
	d, err := lookAtDelay(ctx, c, f, delayDocument{})
	if err == nil && f.window > 0 && len(d.Flows) > 0 {
		if err = a.flowsWindow(f.window)(ctx); err == nil {
			d, err = lookAtDelay(ctx, c, f, d)
		}
	}
	if err != nil {
		return err
	}
	if err := a.printValue(d, d.table); err != nil {
		return err
	}
	var wrong []string
	for _, u := range d.Unread {
		wrong = append(wrong, u.Name+" could not be read")
	}
	for _, one := range d.Flows {
		for _, t := range one.Delay.Topics {
			if slices.ContainsFunc(t.Partitions, func(p delay.Partition) bool { return p.Expired+p.Skipped > 0 }) {
				wrong = append(wrong, t.Topic+" may have lost records")
			}
			if t.State == delay.Stalled || t.State == delay.Unknown {
				wrong = append(wrong, fmt.Sprintf("%s is %s", t.Topic, t.State))
			} else if f.most >= 0 && t.Waits() && (t.Seconds == nil || *t.Seconds >= f.most.Seconds()) {
				wrong = append(wrong, fmt.Sprintf("the replication delay of %s is not within %s", t.Topic, f.most))
			}
		}
	}
	if len(wrong) > 0 {
		return &blockedError{errors.New(english.Few(wrong)), []string{"diagnose"}}
	}
	return nil
}

func secondsCell(s *float64) string {
	if s == nil {
		return "-"
	}
	return fmt.Sprintf("%.1fs", *s)
}

func (d delayDocument) table(w io.Writer) {
	for _, f := range d.Flows {
		line(w, f.title())
		line(w, "TOPIC", "STATE", "DELAY", "BACKLOG", "BY NEWEST TIMESTAMP")
		withNote := func(age delay.Age) string {
			return strings.TrimSuffix(secondsCell(age.Seconds)+" ("+age.Note+")", " ()")
		}
		notes := map[string][]string{}
		for _, t := range f.Delay.Topics {
			line(w, t.Topic, t.State, secondsCell(t.Seconds), t.Backlog, withNote(t.NewestTimestamp))
			if t.Note != "" {
				notes[t.Note] = append(notes[t.Note], t.Topic)
			}
			for _, p := range t.Partitions {
				for _, note := range p.Notes {
					notes[note] = append(notes[note], p.String())
				}
			}
		}
		for _, note := range slices.Sorted(maps.Keys(notes)) {
			line(w, english.Few(notes[note])+": "+note)
		}
		line(w, "by heartbeats: "+withNote(f.Delay.Heartbeat))
		line(w)
	}
	line(w, "note: "+delay.NotChecked)
	d.tellUnread(w)
}

const flowsHelp = `

The command is read-only and works with any MirrorMaker 2. -f names a migration file, or
a flows file like this:

  clusters:
    east: {bootstrap: ["east:9092"]}
    west: {properties: west.properties}
  workers:
    - urls: ["http://connect:8083"]

docs/diagnostics.md describes all fields.`

// errNoTopic keeps a mistyped filter from passing: heartbeats are copied regardless of the filter.
var errNoTopic = errors.New("the connector copies no visible topic except heartbeats: check its topics setting and your ACLs, or exclude the connector with --without")

// flowChoice is the clusters and workers of -f, excluding the connectors named by --without.
type flowChoice struct {
	*flowSources
	without []string
}

// flowsCommand returns a subcommand that inspects all flows.
func (a *app) flowsCommand(name, short, long string, do func(context.Context, flowChoice) error) *cobra.Command {
	var without []string
	cmd := a.step(name, short, long+flowsHelp, "", func(ctx context.Context) error {
		s, err := a.openFlows(a.file)
		if err != nil {
			return err
		}
		defer s.close()
		return do(ctx, flowChoice{s, without})
	})
	cmd.GroupID = "flows"
	cmd.Example = "  flinkmm2 -f flows.yaml " + name
	cmd.Flags().StringArrayVar(&without, "without", nil, "exclude this connector, for example one that will stay stopped (repeatable)")
	return cmd
}

func (a *app) addFlowsCommands(root *cobra.Command) {
	root.AddGroup(&cobra.Group{ID: "flows", Title: "For any MirrorMaker 2:"})
	root.AddCommand(a.delayCommand(), a.loopsCommand(), a.schemasCommand(), a.diagnoseCommand())
}

// find reads the flows again. It lists unreachable clusters and workers in Unread and
// continues, because the rest of the report matters most during an outage.
func (c flowChoice) find(ctx context.Context) (flow.Set, error) {
	set := flow.Set{Unread: []flow.Unread{}}
	byName := map[string]*flow.Cluster{}
	for _, name := range slices.Sorted(maps.Keys(c.clients)) {
		one, err := flow.NewCluster(ctx, name, c.clients[name])
		if err != nil {
			set.Unread = append(set.Unread, flow.Unread{Name: name, Reason: strings.TrimSuffix(err.Error()+"; "+c.reached[name].Props.Explain(err), "; ")})
			continue
		}
		if i := slices.IndexFunc(set.Clusters, func(o *flow.Cluster) bool { return o.ID == one.ID }); i >= 0 {
			return set, usagef("clusters %s and %s have the same cluster id %s: list each cluster once", set.Clusters[i].Name, name, one.ID)
		}
		one.Addresses = append(one.Addresses, c.Clusters[name].Addresses...)
		set.Clusters, byName[name] = append(set.Clusters, one), one
	}
	for _, one := range c.Copiers {
		if from, to := byName[one.From], byName[one.To]; from != nil && to != nil {
			set.Copiers = append(set.Copiers, flow.Copier{Name: one.Name, Source: from, Target: to, Topics: one.Topics})
		}
	}
	for i, w := range c.workers {
		if err := set.AddConnect(ctx, w); err != nil {
			set.Unread = append(set.Unread, flow.Unread{Name: fmt.Sprintf("workers[%d]", i), Reason: err.Error()})
		}
	}
	for _, add := range c.configs {
		add(&set)
	}
	whole := len(set.Unread) == 0
	for _, name := range slices.Compact(slices.Sorted(slices.Values(c.without))) {
		if n := len(slices.DeleteFunc(slices.Clone(set.Connectors), func(c flow.Connector) bool { return c.Name != name })); n > 1 {
			return set, usagef("--without %s: %d connectors have that name: remove the workers or the config of one of them from the file instead", name, n)
		}
		if !set.Remove(name) && whole {
			return set, usagef("--without %s: there is no such connector", name)
		}
	}
	if len(set.Flows)+len(set.Unread) == 0 {
		return set, errors.New("no replication flow was found: the listed workers and configs have no MirrorSourceConnector")
	}
	return set, ctx.Err()
}

// topicsByFlow returns the named topics that each flow copies, and omits flows that copy
// none of them. Without names, every flow maps to nil, which means all topics.
func topicsByFlow(ctx context.Context, set flow.Set, names []string) (map[*flow.Flow][]string, error) {
	out, left := map[*flow.Flow][]string{}, slices.Clone(names)
	for _, f := range set.Flows {
		if len(names) == 0 {
			out[f] = nil
			continue
		}
		all, err := f.Topics(ctx)
		if err != nil {
			return nil, err
		}
		if own := slices.DeleteFunc(all, func(t string) bool { return !slices.Contains(names, t) }); len(own) > 0 {
			out[f], left = own, slices.DeleteFunc(left, func(t string) bool { return slices.Contains(own, t) })
		}
	}
	if len(left) > 0 && len(set.Unread) == 0 {
		return nil, &blockedError{fmt.Errorf("no flow copies %s", strings.Join(left, ", ")), []string{"diagnose", "--topic", left[0]}}
	}
	return out, nil
}

// flowsWindow returns a window that prints a note before it waits.
func (a *app) flowsWindow(d time.Duration) flow.Window {
	return func(ctx context.Context) error {
		a.note("note: taking the next sample in %s", d)
		return flow.For(d)(ctx)
	}
}

// flowsDocument begins the output of the commands about flows.
type flowsDocument struct {
	APIVersion string        `json:"apiVersion"`
	Kind       string        `json:"kind"`
	Unread     []flow.Unread `json:"unread"`
}

func (d flowsDocument) tellUnread(w io.Writer) {
	for _, u := range d.Unread {
		line(w, "not read: "+u.Name+": "+u.Reason)
	}
}

// flowName is a flow with its clusters: two Connect clusters may use the same name.
type flowName struct {
	Name   string `json:"name"`
	Source string `json:"source"`
	Target string `json:"target"`
}

func nameOfFlow(f *flow.Flow) flowName { return flowName{f.Name, f.Source.Name, f.Target.Name} }

func (n flowName) title() string {
	return fmt.Sprintf("flow %s, from %s to %s", n.Name, n.Source, n.Target)
}

type loopsDocument struct {
	flowsDocument
	Flows    []flowName          `json:"flows"`
	Findings []offsetmap.Finding `json:"findings"`
	Remedies map[string]string   `json:"remedies"`
}

func (a *app) loopsCommand() *cobra.Command {
	var live time.Duration
	var o loops.WatchOptions
	cmd := a.flowsCommand("loops", "Find replication loops and conflicts between flows",
		`loops traces every topic through all flows, including stopped and planned flows. It finds
records that would be copied in a loop, topic names that would grow without limit, and
flows that share a target topic, an offset-syncs topic or an alias.

With --live it also reads records. It then finds old records that are written again,
topics that grow while producers are stopped, and Replicator's provenance headers.
It exits with status 3 if a finding blocks.`,
		func(ctx context.Context, c flowChoice) error {
			if live < 0 || live == 0 && o.ProducersStopped {
				return usagef("--live requires a positive duration, such as --live 10s")
			} else if live > 0 {
				o.Window = a.flowsWindow(live)
			}
			return a.findLoops(ctx, c, o)
		})
	cmd.Flags().DurationVar(&live, "live", 0, "also watch the records for this long")
	cmd.Flags().BoolVar(&o.ProducersStopped, "producers-stopped", false, "with --live: all producers are stopped, so report any growth of a source topic")
	return cmd
}

func (a *app) findLoops(ctx context.Context, c flowChoice, o loops.WatchOptions) error {
	set, err := c.find(ctx)
	if err != nil {
		return err
	}
	d := loopsDocument{flowsDocument{offsetmap.APIVersion, "Loops", set.Unread}, []flowName{}, loops.Check(ctx, set), map[string]string{}}
	if o.Window != nil {
		seen, err := loops.Watch(ctx, set.Flows, o)
		if err != nil {
			return err
		}
		d.Findings = append(d.Findings, seen...)
		slices.SortFunc(d.Findings, offsetmap.Finding.Compare)
	}
	for _, f := range set.Flows {
		d.Flows = append(d.Flows, nameOfFlow(f))
	}
	var blocking []string
	for _, f := range d.Findings {
		if f.Unmade {
			blocking = append(blocking, "checks that could not run")
			continue
		}
		if d.Remedies[f.Check] = loops.Remedy(f.Check); f.Severity == offsetmap.Block {
			blocking = append(blocking, f.Check)
		}
	}
	if err := a.printValue(d, d.table); err != nil || len(blocking) == 0 {
		return err
	}
	return &blockedError{Err: errors.New("blocked by " + english.Few(blocking))}
}

func (d loopsDocument) table(w io.Writer) {
	for _, f := range d.Flows {
		line(w, f.title())
	}
	line(w)
	findingsTable(w, d.Findings)
	for _, check := range slices.Sorted(maps.Keys(d.Remedies)) {
		line(w)
		line(w, check+": "+d.Remedies[check])
	}
}

type diagnosisDocument struct {
	flowsDocument
	diagnose.Report
}

func (a *app) diagnoseCommand() *cobra.Command {
	var window time.Duration
	o := diagnose.Options{HowToAccept: acceptByFlag}
	var accept acceptFlags
	cmd := a.flowsCommand("diagnose", "Find common faults in running flows",
		`diagnose checks for common MirrorMaker 2 faults, and prints evidence and a remedy for each:
a FAILED connector or task, no new data on the target, a RUNNING task that is stalled,
growing delay, replication loops, groups that are not synced, prefixed topic names, and
records skipped after a source topic was recreated. It does not detect other past losses.

It exits with status 3 if it finds a fault or cannot rule one out.`,
		func(ctx context.Context, c flowChoice) (err error) {
			if o.Acceptances, err = accept.acceptances(); err != nil {
				return err
			}
			if window <= 0 {
				return usagef("--window must be greater than 0s: measuring progress takes two samples")
			}
			o.Window = a.flowsWindow(window)
			return a.diagnoseFlows(ctx, c, o)
		})
	cmd.Flags().DurationVar(&window, "window", 10*time.Second, "the time between two samples")
	cmd.Flags().StringArrayVar(&o.Topics, "topic", nil, "a source topic that must be copied (repeatable)")
	cmd.Flags().StringArrayVar(&o.Groups, "group", nil, "a consumer group that must be synced; other groups are then not checked (repeatable)")
	accept.addTo(cmd)
	return cmd
}

func (a *app) diagnoseFlows(ctx context.Context, c flowChoice, o diagnose.Options) error {
	set, err := c.find(ctx)
	if err != nil {
		return err
	}
	r, err := diagnose.Run(ctx, set, o)
	if err != nil {
		return err
	}
	d := diagnosisDocument{flowsDocument{offsetmap.APIVersion, "Diagnosis", set.Unread}, r}
	if err := a.printValue(d, d.table); err != nil {
		return err
	}
	for _, v := range []diagnose.Verdict{diagnose.Found, diagnose.Unknown} {
		var names []string
		for _, s := range r.With(v) {
			names = append(names, string(s))
		}
		if len(names) > 0 {
			return &blockedError{Err: fmt.Errorf("%s: %s", v, strings.Join(names, ", "))}
		}
	}
	return nil
}

func (d diagnosisDocument) table(w io.Writer) {
	for _, row := range d.Rows {
		line(w, fmt.Sprintf("%-8s %s", row.Verdict, row.Symptom))
		var remedies []string
		for _, e := range row.Evidence {
			if e.Verdict == diagnose.Clear && row.Verdict != diagnose.Clear || slices.Contains(d.Unread, flow.Unread{Name: e.About, Reason: e.Detail}) {
				continue
			}
			line(w, "           "+e.About+": "+e.Detail)
			if e.Remedy != "" && !slices.Contains(remedies, e.Remedy) {
				remedies = append(remedies, e.Remedy)
			}
		}
		for _, remedy := range remedies {
			line(w, "           remedy: "+remedy)
		}
	}
	line(w, "note: "+delay.NotChecked)
	d.tellUnread(w)
}

type schemasDocument struct {
	flowsDocument
	Flows []flowSchemas `json:"flows"`
}

type flowSchemas struct {
	flowName
	Topics []schemaids.Topic `json:"topics"`
}

func (a *app) schemasCommand() *cobra.Command {
	var o schemaids.Options
	cmd := a.flowsCommand("schemas", "Check that schema ids match in both schema registries",
		`schemas samples the records of each copied topic and looks up their schema ids in the
source and target registries. The schema type, text and references must be equal. Each
cluster needs registry: {url: ...} in the flows file.

It exits with status 3 unless every topic is equal, not-framed or empty.`,
		func(ctx context.Context, c flowChoice) error {
			if o.Records < 1 {
				return usagef("--records must be at least 1")
			} else if o.Only != "" && o.Only != schemaids.Key && o.Only != schemaids.Value {
				return usagef("--only %s: want key or value", o.Only)
			}
			return a.compareSchemas(ctx, c, o)
		})
	cmd.Flags().StringArrayVar(&o.Topics, "topic", nil, "check only this source topic (repeatable)")
	cmd.Flags().IntVar(&o.Records, "records", schemaids.DefaultRecords, "how many records of each partition are sampled")
	cmd.Flags().StringVar((*string)(&o.Only), "only", "", "check only the key or only the value, if the other is binary data without a schema")
	return cmd
}

func (a *app) compareSchemas(ctx context.Context, c flowChoice, o schemaids.Options) error {
	set, err := c.find(ctx)
	if err != nil {
		return err
	}
	chosen, err := topicsByFlow(ctx, set, o.Topics)
	if err != nil {
		return err
	}
	d := schemasDocument{flowsDocument{offsetmap.APIVersion, "Schemas", set.Unread}, []flowSchemas{}}
	var wrong []string
	for _, f := range set.Flows {
		var ok bool
		if o.Topics, ok = chosen[f]; !ok {
			continue
		}
		topics, err := a.schemasOf(ctx, c, f, o)
		if err != nil {
			return err
		}
		d.Flows = append(d.Flows, flowSchemas{nameOfFlow(f), topics})
		var names []string
		for _, t := range topics {
			names = append(names, t.Topic)
			if !t.Verdict.OK() {
				wrong = append(wrong, fmt.Sprintf("%s (%s)", t.Topic, t.Verdict))
			}
		}
		if len(o.Topics) == 0 && flow.OnlyHeartbeats(names) {
			d.Unread = append(d.Unread, flow.Unread{Name: f.Name, Reason: errNoTopic.Error()})
		}
	}
	for _, u := range d.Unread {
		wrong = append(wrong, u.Name+" (not read)")
	}
	if err := a.printValue(d, d.table); err != nil || len(wrong) == 0 {
		return err
	}
	return &blockedError{Err: fmt.Errorf("consumers on the target may fail to decode %s; the target registry needs the source's schemas under the same ids", english.Few(wrong))}
}

func (a *app) schemasOf(ctx context.Context, c flowChoice, f *flow.Flow, o schemaids.Options) ([]schemaids.Topic, error) {
	var registries [2]schemaids.Registry
	for i, name := range []string{f.Source.Name, f.Target.Name} {
		client, done, err := c.Clusters[name].Registry.Open()
		if err != nil {
			return nil, config.NotRead(a.file, fmt.Errorf("clusters.%s.registry: %w", name, err))
		}
		defer done()
		registries[i] = client
	}
	return schemaids.Check(ctx, f, registries[0], registries[1], o)
}

func (d schemasDocument) table(w io.Writer) {
	for _, f := range d.Flows {
		line(w, f.title())
		line(w, "TOPIC", "VERDICT", "SAMPLED", "FRAMED", "IDS")
		for _, t := range f.Topics {
			line(w, t.Topic, t.Verdict, t.Sampled, t.Framed, len(t.IDs))
		}
		for _, t := range f.Topics {
			if t.Detail != "" {
				line(w, t.Topic+": "+t.Detail)
			}
			for _, u := range t.IDs {
				if !u.Verdict.OK() {
					line(w, fmt.Sprintf("%s of %s, id %s: %s", u.Part, u.Example, cmp.Or(u.GUID, fmt.Sprint(dash(u.ID))), u.Detail))
				}
			}
		}
		line(w)
	}
	d.tellUnread(w)
}

// flowSources is a validated flows file and the clients created from it.
type flowSources struct {
	config.FlowsFile
	reached map[string]config.Cluster
	clients map[string]*kgo.Client
	workers []*connectrest.Client
	configs []func(*flow.Set)
}

// openFlows checks the whole file and makes clients, which have not connected yet.
func (a *app) openFlows(path string) (*flowSources, error) {
	f, err := config.ReadFlows(path)
	if err != nil {
		return nil, err
	}
	s := &flowSources{FlowsFile: f, reached: map[string]config.Cluster{}, clients: map[string]*kgo.Client{}}
	var p config.Problems
	if len(f.Clusters) == 0 {
		p.Add("clusters", "missing: list the Kafka clusters by name, each with bootstrap or properties")
	}
	if len(f.Workers)+len(f.Configs) == 0 {
		p.Add("workers", "missing: list the Connect clusters, each with urls, or list config files under configs")
	}
	for _, name := range slices.Sorted(maps.Keys(f.Clusters)) {
		section := config.ClusterSection{Bootstrap: f.Clusters[name].Bootstrap, Properties: f.Clusters[name].Properties}
		if s.reached[name] = config.CheckCluster(&section, "clusters."+name, &p); len(p) > 0 {
			continue
		}
		a.options().LogProperties(s.reached[name])
		if client, err := kgo.NewClient(s.reached[name].Options(section.Bootstrap)...); err != nil {
			p.Add("clusters."+name, "%w", err)
		} else {
			s.clients[name] = client
		}
	}
	for i, w := range f.Workers {
		section := fmt.Sprintf("workers[%d]", i)
		if w.CheckWorkers(section, w.URLs, &p); len(p) > 0 {
			continue
		}
		// Workers that are down become a finding. An operator on call should not wait minutes for it.
		client, err := w.ConnectClient(w.URLs, connectrest.WithRetry(connectrest.RetryPolicy{Budget: 10 * time.Second}), connectrest.WithAttemptTimeout(30*time.Second),
			connectrest.WithLogger(slog.New(newPatience(a.errs, time.Now))))
		if err != nil {
			p.Add(section, "%w", err)
			continue
		}
		s.workers = append(s.workers, client)
	}
	for i, c := range f.Configs {
		s.configs = append(s.configs, a.readFlowsConfig(c, fmt.Sprintf("configs[%d]", i), &p))
	}
	for i, c := range f.Copiers {
		c.Check(fmt.Sprintf("copiers[%d]", i), f, &p)
	}
	if len(p) > 0 {
		s.close()
		return nil, config.NotRead(path, errors.Join(p...))
	}
	return s, nil
}

// readFlowsConfig returns a function that adds the file's flows to a set.
func (a *app) readFlowsConfig(c config.FlowsConfig, field string, p *config.Problems) func(*flow.Set) {
	version, err := connectrest.ParseVersion(c.Kafka)
	if err != nil {
		p.Add(field+".kafka", `want the version of MirrorMaker 2, such as "4.3": %w`, err)
	}
	f, err := a.readConnectors(c.File)
	switch {
	case err != nil:
		p.Add(field+".file", "%s: %w", c.File, err)
	case f.Form == config.Dedicated:
		return func(s *flow.Set) { s.AddDriver(f.Configs[0], version) }
	case !slices.ContainsFunc(f.Configs, func(c connectrest.Config) bool {
		return connectrest.IsMirrorSource(userfile.Trim(c["connector.class"]))
	}):
		p.Add(field+".file", "%s is neither the config of a MirrorSourceConnector nor mm2.properties", c.File)
	}
	return func(s *flow.Set) {
		for _, settings := range f.Configs {
			name := filepath.Base(c.File)
			if f.Form == config.Strimzi {
				name = settings["name"]
			}
			s.Add(flow.Connector{Name: name, Config: settings, Version: version})
		}
	}
}

func (s *flowSources) close() {
	for _, c := range s.clients {
		c.Close()
	}
	for _, w := range s.workers {
		w.CloseIdleConnections()
	}
}
