package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// connectorChecks cover the migration's connector.
var connectorChecks = judges{
	checkid.ConnectorUnknown: func(c *Case, r *Reporter) {
		if f := c.Facts.Connector; f.Err() != nil {
			r.Unknown("", f.Err())
		}
	},
	checkid.ConnectorAbsent: func(c *Case, r *Reporter) {
		if c.Facts.Connector.IsAbsent() {
			r.Block("", "the worker has no connector %s", c.Facts.Name)
		}
	},
	checkid.ConnectorClass:        withConfig(connectorClass),
	checkid.ConnectorState:        withConfig(connectorState),
	checkid.ConnectorActiveTopics: withConfig(activeTopics),
}.observing(sawConnector)

// intendedConfigChecks compare the connector with the migration's config.
var intendedConfigChecks = judges{
	checkid.ConnectorOtherConfig: func(c *Case, r *Reporter) {
		if given := c.Question.Config; given != nil {
			c.Facts.reportOtherConfig(r, given)
		}
	},
	checkid.ConnectorTopicsWidened: func(c *Case, r *Reporter) {
		status, known := c.Facts.Status.Get()
		if c.Question.Config == nil || !known || status.Connector.State == connectrest.StateStopped {
			return
		}
		topics, err := c.Facts.NewlyCopied(c.Question.Config)
		if err != nil {
			return // another check already blocks on the cause
		}
		for _, topic := range topics {
			r.Block(topic, "the connector is %s and does not copy the topic; with the migration's config it would copy the topic from its first record", status.Connector.State)
		}
	},
}.observing(sawBothConfigs)

// otherConnectorChecks cover the other connectors on the same workers.
var otherConnectorChecks = judges{
	checkid.ConnectorDoubleWriter: needsWorkers(doubleWriter),
	checkid.ConnectorReverseFlow:  needsWorkers(reverseFlow),
	checkid.ConnectorCheckpoint:   needsWorkers(noCompanion(checkpointConnector)),
	checkid.ConnectorHeartbeat:    needsWorkers(noCompanion(heartbeatConnector)),
}.observing(sawOthers)

// controllerChecks look for anything else that controls the connector.
var controllerChecks = judges{
	checkid.ConnectorOtherController: needsWorkers(otherController),
}

func connectorClass(_ *Case, s mm2config.Settings, r *Reporter) {
	class, _, err := s.Get("connector.class")
	switch {
	case err != nil:
		r.Unmade("connector.class", err)
	case class == "":
		r.Block("connector.class", "connector.class is not set")
	case !connectrest.IsMirrorSource(class):
		r.Block("connector.class", "connector.class is %q", class)
	}
}

func connectorState(c *Case, _ mm2config.Settings, r *Reporter) {
	info, _ := c.Facts.Connector.Get()
	status, ok := needs(r, "", c.Facts.Status)
	switch {
	case !ok && c.Facts.Status.IsAbsent():
		r.Block("", "the worker has no status for connector %s: it was just deleted", c.Facts.Name)
	case !ok:
	case status.Connector.State != connectrest.StateStopped:
		r.Block("", "the connector is %s with %s, want STOPPED with none", status.Connector.State, english.Count(max(len(status.Tasks), len(info.Tasks)), "task"))
	case len(status.Tasks) > 0:
		r.Block("", "the connector is STOPPED, but %s (the first, %d, is %s)",
			english.Phrase(len(status.Tasks), "task still exists", "tasks still exist"), status.Tasks[0].ID, status.Tasks[0].State)
	case len(info.Tasks) > 0:
		r.Block("", "the connector is STOPPED, but %s still configured", english.Phrase(len(info.Tasks), "task is", "tasks are"))
	}
}

func activeTopics(c *Case, _ mm2config.Settings, r *Reporter) {
	active, ok := needs(r, "", c.Facts.Active)
	topics := slices.DeleteFunc(slices.Clone(active), func(topic string) bool { return slices.Contains(c.Question.OwnRuns.ActiveTopics, topic) })
	switch {
	case !ok && c.Facts.Active.IsAbsent():
		r.Info("", "the worker does not track the topics that a connector writes to, so it is not known whether this connector has run")
	case len(topics) > 0:
		r.Warn("", "the connector has already run: it has written to %q since it was created or reset", topics[:min(len(topics), 10)])
	case len(active) > 0:
		r.Saw("", "the connector has written to %s, all in runs that the journal records", english.Count(len(active), "topic"))
	}
}

// The two MirrorMaker 2 connectors other than MirrorSourceConnector.
const (
	checkpointConnector = "MirrorCheckpointConnector"
	heartbeatConnector  = "MirrorHeartbeatConnector"
)

// simpleClass returns the class name without its package. It expands an alias such as
// MirrorCheckpoint, which workers also accept (PluginUtils.simpleName, prunedName).
func simpleClass(class string) string {
	class = userfile.Trim(class[strings.LastIndex(class, ".")+1:])
	if class != "" && !strings.HasSuffix(class, "Connector") {
		class += "Connector"
	}
	return class
}

// report blocks, or only warns if the connector is idle.
func (o OtherConnector) report(r *Reporter, what string) {
	if o.idle() {
		r.Warn(o.Name, "%s, and is %s", what, o.Status.Connector.State)
		return
	}
	r.Block(o.Name, "%s, and is %s with %s", what, o.Status.Connector.State, english.Count(len(o.Status.Tasks), "task"))
}

func doubleWriter(c *Case, s *Surroundings, r *Reporter) {
	policy, named := c.policy.Get()
	target, known := c.Facts.Target.Get()
	if !named || !known {
		r.NotAsked() // config/replication-policy, connector/absent or target/unknown blocks
		return
	}
	others, ok := needs(r, "", s.Connectors)
	if !ok {
		return
	}
	ours := map[string]bool{}
	for _, t := range c.Facts.Topics {
		ours[policy.Target(t)] = true
	}
	for _, o := range others {
		r.Saw(o.Name, "%s, %s", simpleClass(o.Config["connector.class"]), o.Status.Connector.State)
		if o.Type == "sink" {
			continue
		}
		id, known := o.Writes.Get()
		if known && id != target.ClusterID {
			continue
		}
		where := ""
		if !known {
			where = fmt.Sprintf(" (on an unknown cluster: %v)", o.Writes.Err())
		}
		if o.mirrors() {
			selects, err := c.writesOf(o, ours, func(string) bool { return true })
			if err != nil {
				r.Unmade(o.Name, fmt.Errorf("cannot tell which topics it copies: %w", err))
				continue
			}
			if len(selects) > 0 {
				o.report(r, fmt.Sprintf("it copies to %s%s", english.List(selects, maxListed), where))
				continue
			}
		}
		active, tracked := o.Active.Get()
		active = slices.DeleteFunc(slices.Clone(active), func(t string) bool { return !ours[t] })
		switch {
		case len(active) > 0:
			o.report(r, fmt.Sprintf("it has written to %s%s", english.List(active, maxListed), where))
		case tracked || o.mirrors():
		case o.Active.Err() != nil:
			r.Unmade(o.Name, fmt.Errorf("cannot tell which topics the other connector has written to: %w", o.Active.Err()))
		default:
			r.Warn(o.Name, "not proven: the workers do not track which topics the other connector writes (topic.tracking.enable)")
		}
	}
}

// writesOf returns the given topic names that another MirrorSourceConnector would write to,
// from the topics on its source for which exists is true.
func (c *Case) writesOf(o OtherConnector, names map[string]bool, exists func(source string) bool) ([]string, error) {
	mm2, err := c.Facts.MirrorVersion()
	if err != nil {
		return nil, err
	}
	of := mm2config.Settings{Config: o.Config}
	policy, err := mm2config.PolicyOf(of)
	if err != nil {
		return nil, err
	}
	selects, err := mm2config.NewSelector(of, policy, mm2)
	if err != nil {
		return nil, err
	}
	var out []string
	for name := range names {
		for _, from := range policy.Sources(name) {
			if exists(from) && selects.Select(from).Copied {
				out = append(out, name)
			}
		}
	}
	return sortedUnique(out), nil
}

func reverseFlow(c *Case, s *Surroundings, r *Reporter) {
	policy, named := c.policy.Get()
	source, knownSource := c.Facts.Source.Get()
	target, knownTarget := c.Facts.Target.Get()
	if !named || !knownSource || !knownTarget {
		r.NotAsked()
		return
	}
	others, ok := needs(r, "", s.Connectors)
	if !ok {
		return
	}
	ours, copies := map[string]bool{}, map[string]bool{}
	for _, t := range c.Facts.Topics {
		ours[t], copies[policy.Target(t)] = true, true
	}
	for _, o := range others {
		writes, knownWrites := o.Writes.Get()
		reads, knownReads := o.Reads.Get()
		if !o.mirrors() || knownWrites && writes != source.ClusterID || knownReads && reads != target.ClusterID {
			continue
		}
		// A record loops only if its copy returns under the name of a topic that is copied.
		back, err := c.writesOf(o, ours, func(from string) bool { return copies[from] })
		switch {
		case err != nil:
			r.Unmade(o.Name, fmt.Errorf("cannot tell which topics it copies: %w", err))
		case len(back) == 0:
		case knownWrites && knownReads:
			o.report(r, fmt.Sprintf("the other connector copies %s from the target to the source", english.List(back, maxListed)))
		default:
			o.report(r, fmt.Sprintf("the other connector copies %s under the same names between unknown clusters (%v)", english.List(back, maxListed), cmp.Or(o.Writes.Err(), o.Reads.Err())))
		}
	}
}

// ConnectorLook is the connector's state and config, read a second time to detect
// changes. The field Over is the time since the first reading.
type ConnectorLook struct {
	Over      time.Duration
	Connector offsetmap.Fact[connectrest.ConnectorInfo]
	Status    offsetmap.Fact[connectrest.Status]
}

// OtherAct is an operation on the connector that another user recorded in the journal.
type OtherAct struct {
	Act string // apply, start, stop, ...
	By  string
	At  time.Time
	// Meanwhile is true if the operation was recorded while the facts were being read.
	Meanwhile bool
}

// rereadConnector reads the connector a second time, after the survey's waits. It
// returns an absent fact if the survey does not wait.
func (p Probe) rereadConnector(ctx context.Context, f Facts) offsetmap.Fact[ConnectorLook] {
	if p.Calm <= 0 && p.window() <= 0 || f.assumed || f.Connector.Err() != nil || f.Status.Err() != nil { // connector/unknown, connector/state
		return offsetmap.Absent[ConnectorLook]()
	}
	reading := ConnectorLook{Connector: connectorFact(p.Connect.Connector(ctx, p.Connector)), Status: offsetmap.Absent[connectrest.Status]()}
	if _, there := reading.Connector.Get(); there {
		reading.Status = connectorFact(p.Connect.Status(ctx, p.Connector))
	}
	reading.Over = p.clock()().Sub(f.At)
	return offsetmap.Known(reading)
}

func otherController(c *Case, s *Surroundings, r *Reporter) {
	if reading, twice := s.ConnectorLater.Get(); twice {
		c.connectorMoved(reading, r)
	} else {
		r.Saw("", "the connector was read only once")
	}
	c.reportOtherOperators(r)
	if c.Facts.Resource == nil {
		c.reportStrimzi(r)
	}
}

// connectorMoved reports what changed between the two readings.
func (c *Case) connectorMoved(reading ConnectorLook, r *Reporter) {
	name, over := c.Facts.Name, roundInterval(reading.Over)
	if err := errors.Join(reading.Connector.Err(), reading.Status.Err()); err != nil {
		r.Unmade(name, fmt.Errorf("reading the connector a second time: %w", err))
		return
	}
	before, was := c.Facts.Connector.Get()
	after, is := reading.Connector.Get()
	switch {
	case !was && !is:
		r.Saw(name, "the connector did not exist in two readings, %s apart", over)
		return
	case was != is:
		r.Block(name, "within %s, something else %s", over, map[bool]string{true: "created the connector", false: "deleted the connector"}[is])
		return
	}
	var changed []string
	if keys := differentKeys(before.Config, after.Config); len(keys) > 0 {
		changed = append(changed, fmt.Sprintf("its config keys %s", strings.Join(escape.Names(keys), ", ")))
	}
	first, known := c.Facts.Status.Get()
	second, _ := reading.Status.Get()
	if known && first.Connector.State != second.Connector.State {
		changed = append(changed, fmt.Sprintf("its state from %s to %s", first.Connector.State, second.Connector.State))
	}
	if known && len(first.Tasks) != len(second.Tasks) {
		changed = append(changed, fmt.Sprintf("the number of its tasks from %d to %d", len(first.Tasks), len(second.Tasks)))
	}
	if len(changed) > 0 {
		r.Block(name, "within %s, something else changed the connector: %s", over, strings.Join(changed, "; "))
		return
	}
	r.Saw(name, "%s with %s and the same config in two readings, %s apart", second.Connector.State, english.Count(len(second.Tasks), "task"), over)
}

// differentKeys returns the keys that have different values or are set in only one config.
func differentKeys(a, b connectrest.Config) []string {
	different := map[string]bool{}
	for _, pair := range [][2]connectrest.Config{{a, b}, {b, a}} {
		for key, value := range pair[0] {
			if other, set := pair[1][key]; !set || other != value {
				different[key] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(different))
}

// reportOtherOperators reports other operators' entries in the journal.
func (c *Case) reportOtherOperators(r *Reporter) {
	const scope = "journal"
	var meanwhile, before []string
	for _, a := range c.Question.OtherActs {
		text := fmt.Sprintf("%s by %s at %s", a.Act, escape.Name(a.By), a.At.UTC().Format(time.RFC3339))
		if a.Meanwhile {
			meanwhile = append(meanwhile, text)
		} else {
			before = append(before, text)
		}
	}
	switch {
	case len(meanwhile) > 0:
		r.Block(scope, "another user wrote to the journal during this check: %s", strings.Join(meanwhile, ", "))
	case len(before) > 0:
		r.Warn(scope, "another user ran the latest operations: %s; agree on who continues", strings.Join(before, ", "))
	}
}

// OtherConfig runs only the check connector/other-config. It returns a finding for each
// setting in which the connector differs from the given config. Secrets are neither
// compared nor shown.
func (f Facts) OtherConfig(given connectrest.Config) []offsetmap.Finding {
	r := reporterOf(checkid.ConnectorOtherConfig)
	f.reportOtherConfig(r, given)
	return r.findings
}

func (f Facts) reportOtherConfig(r *Reporter, given connectrest.Config) {
	info, ok := f.Connector.Get()
	if !ok {
		return // connector/absent or connector/unknown blocks then
	}
	has, want := info.Config.Redacted(), given.Redacted()
	all := maps.Clone(want)
	maps.Copy(all, has)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		h, there := has[key]
		w, wanted := want[key]
		switch {
		case !there:
			r.Block(key, "not set on the connector, but %q in the migration's config", w)
		case !wanted:
			r.Block(key, "%q on the connector, but not set in the migration's config", h)
		case h != w:
			r.Block(key, "%q on the connector, but %q in the migration's config", h, w)
		}
	}
}

// NewlyCopied returns the source topics that the connector would copy with the given config
// but does not copy now, sorted. It fails if the connector, its version or the source is
// unknown, or if either topic selection cannot be evaluated.
func (f Facts) NewlyCopied(config connectrest.Config) ([]string, error) {
	has, err := f.selects()
	if err != nil {
		return nil, err
	}
	source, ok := f.Source.Get()
	if !ok {
		return nil, f.Source.Err()
	}
	f.Connector = offsetmap.Known(connectrest.ConnectorInfo{Name: f.Name, Config: config})
	would, err := f.selects()
	if err != nil {
		return nil, err
	}
	var out []string
	for name, t := range source.Topics {
		if !t.Internal && !t.Missing() && would.Select(name).Copied && !has.Select(name).Copied {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out, nil
}

// selects returns the connector's topic selector.
func (f Facts) selects() (*mm2config.Selector, error) {
	c := &Case{Facts: f}
	c.policy = c.namingPolicy()
	s := c.selector()
	if selection, ok := s.Get(); ok {
		return selection, nil
	}
	if s.IsAbsent() {
		return nil, errors.New("there is no connector")
	}
	return nil, s.Err()
}

// noCompanion reports each connector of the class, a MirrorCheckpointConnector or a MirrorHeartbeatConnector.
func noCompanion(class string) func(*Case, *Surroundings, *Reporter) {
	return func(_ *Case, s *Surroundings, r *Reporter) {
		others, _ := needs(r, "", s.Connectors)
		for _, o := range others {
			if simpleClass(o.Config["connector.class"]) == class {
				o.report(r, "it is a "+class)
			}
		}
	}
}
