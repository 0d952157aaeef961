package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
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
			r.Block(topic, "the connector is %s and does not copy the topic; with the migration's config it would copy the topic from its first record",
				status.Connector.State)
		}
	},
}.observing(sawBothConfigs)

// controllerChecks look for anything else that controls the connector.
var controllerChecks = judges{
	checkid.ConnectorOtherController: needsWorkers(otherController),
}

func connectorClass(_ *Case, s mm2config.Settings, r *Reporter) {
	const key = "connector.class"
	switch class, _, err := s.Get(key); {
	case !r.ran(key, err):
	case class == "":
		r.Block(key, "connector.class is not set")
	case !connectrest.IsMirrorSource(class):
		r.Block(key, "connector.class is %q", class)
	}
}

func connectorState(c *Case, _ mm2config.Settings, r *Reporter) {
	info := valueOf(c.Facts.Connector)
	status, ok := needs(r, "", c.Facts.Status)
	switch {
	case !ok && c.Facts.Status.IsAbsent():
		r.Block("", "the worker has no status for connector %s: it was just deleted", c.Facts.Name)
	case !ok:
	case status.Connector.State != connectrest.StateStopped:
		r.Block("", "the connector is %s with %s, want STOPPED with none",
			status.Connector.State, english.Count(max(len(status.Tasks), len(info.Tasks)), "task"))
	case len(status.Tasks) > 0:
		r.Block("", "the connector is STOPPED, but %s (the first, %d, is %s)",
			english.Phrase(len(status.Tasks), "task still exists", "tasks still exist"), status.Tasks[0].ID, status.Tasks[0].State)
	case len(info.Tasks) > 0:
		r.Block("", "the connector is STOPPED, but %s still configured", english.Phrase(len(info.Tasks), "task is", "tasks are"))
	}
}

func activeTopics(c *Case, _ mm2config.Settings, r *Reporter) {
	active, ok := needs(r, "", c.Facts.Active)
	topics := collect.Without(active, func(topic string) bool { return slices.Contains(c.Question.OwnRuns.ActiveTopics, topic) })
	switch {
	case !ok && c.Facts.Active.IsAbsent():
		r.Info("", "the worker does not track the topics that a connector writes to, so it is not known whether this connector has run")
	case len(topics) > 0:
		r.Warn("", "the connector has already run: it has written to %q since it was created or reset", topics[:min(len(topics), 10)])
	case len(active) > 0:
		r.Saw("", "the connector has written to %s, all in runs that the journal records", english.Count(len(active), "topic"))
	}
}

// OtherAct is an operation on the connector that another user recorded in the journal.
type OtherAct struct {
	Act string // apply, start, stop, ...
	By  string
	At  time.Time
	// Meanwhile is true if the operation was recorded while the facts were being read.
	Meanwhile bool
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
		r.unmadef(name, "reading the connector a second time: %w", err)
		return
	}
	before, was := c.Facts.Connector.Get()
	after, is := reading.Connector.Get()
	switch {
	case !was && !is:
		r.Saw(name, "the connector did not exist in two readings, %s apart", over)
		return
	case !was:
		r.Block(name, "within %s, something else created the connector", over)
		return
	case !is:
		r.Block(name, "within %s, something else deleted the connector", over)
		return
	}
	var changed []string
	if keys := mm2config.ChangedKeys(before.Config, after.Config); len(keys) > 0 {
		changed = append(changed, "its config keys "+english.Join(escape.Names(keys)))
	}
	first, known := c.Facts.Status.Get()
	second := valueOf(reading.Status)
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

// reportOtherOperators reports other operators' entries in the journal.
func (c *Case) reportOtherOperators(r *Reporter) {
	const scope = "journal"
	var meanwhile, before []string
	for _, a := range c.Question.OtherActs {
		text := fmt.Sprintf("%s by %s at %s", a.Act, escape.Name(a.By), offsetmap.At(a.At))
		if a.Meanwhile {
			meanwhile = append(meanwhile, text)
		} else {
			before = append(before, text)
		}
	}
	switch {
	case len(meanwhile) > 0:
		r.Block(scope, "another user wrote to the journal during this check: %s", english.Join(meanwhile))
	case len(before) > 0:
		r.Warn(scope, "another user ran the latest operations: %s; agree on who continues", english.Join(before))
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
	for _, key := range mm2config.ChangedKeys(has, want) {
		h, there := has[key]
		w, wanted := want[key]
		switch {
		case !there:
			r.Block(key, "not set on the connector, but %q in the migration's config", w)
		case !wanted:
			r.Block(key, "%q on the connector, but not set in the migration's config", h)
		case h == offsetmap.SecretMark && mm2config.IsMask(info.Config[key]): // the worker hides the value
		default:
			r.Block(key, "%q on the connector, but %q in the migration's config", h, w)
		}
	}
}

// NewlyCopied returns the source topics that the connector would copy with the given config
// but does not copy now, sorted. It fails if the connector, its version or the source is
// unknown, or if either topic selection cannot be evaluated.
func (f Facts) NewlyCopied(config connectrest.Config) ([]string, error) {
	if f.Connector.IsAbsent() {
		return nil, errors.New("there is no connector")
	}
	_, has, errHas := f.selectorOf(f.config())
	_, would, errWould := f.selectorOf(config)
	if err := cmp.Or(f.Connector.Err(), errHas, f.Source.Err(), errWould); err != nil {
		return nil, err
	}
	var out []string
	for name, t := range collect.InOrder(valueOf(f.Source).Topics) {
		if !t.Internal && !t.Missing() && would.Copies(name) && !has.Copies(name) {
			out = append(out, name)
		}
	}
	return out, nil
}

// selectorOf works out how the worker's plugin names and selects topics with a config.
func (f Facts) selectorOf(config connectrest.Config) (mm2config.Policy, *mm2config.Selector, error) {
	policy, errPolicy := mm2config.PolicyOfConfig(config)
	mm2, errVersion := f.MirrorVersion()
	selector, err := mm2config.NewSelector(mm2config.Settings{Config: config}, policy, mm2)
	return policy, selector, cmp.Or(errPolicy, errVersion, err)
}
