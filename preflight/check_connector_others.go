package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// otherConnectorChecks cover the other connectors on the same workers.
var otherConnectorChecks = judges{
	checkid.ConnectorDoubleWriter: needsWorkers(doubleWriter),
	checkid.ConnectorReverseFlow:  needsWorkers(reverseFlow),
	checkid.ConnectorCheckpoint:   needsWorkers(noCompanion(checkpointConnector)),
	checkid.ConnectorHeartbeat:    needsWorkers(noCompanion(heartbeatConnector)),
}.observing(sawOthers)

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

// noCompanion reports each connector of the class, a MirrorCheckpointConnector or a MirrorHeartbeatConnector.
func noCompanion(class string) surveyFunc {
	return func(_ *Case, s *Surroundings, r *Reporter) {
		others, _ := needs(r, "", s.Connectors)
		for _, o := range others {
			if simpleClass(o.Config["connector.class"]) == class {
				o.report(r, "it is a %s", class)
			}
		}
	}
}

// report blocks, or only warns if the connector is idle.
func (o OtherConnector) report(r *Reporter, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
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
	others, _ := needs(r, "", s.Connectors)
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
				r.unmadef(o.Name, "cannot tell which topics it copies: %w", err)
				continue
			}
			if len(selects) > 0 {
				c.reportWriter(o, selects, "the other connector copies to %s%s", where, r)
				continue
			}
		}
		active, tracked := o.Active.Get()
		active = collect.Without(active, func(t string) bool { return !ours[t] })
		switch {
		case len(active) > 0:
			c.reportWriter(o, active, "the other connector has written to %s%s", where, r)
		case tracked || o.mirrors():
		case o.Active.Err() != nil:
			r.unmadef(o.Name, "cannot tell which topics the other connector has written to: %w", o.Active.Err())
		default:
			r.Warn(o.Name, "not proven: the workers do not track which topics the other connector writes (topic.tracking.enable)")
		}
	}
}

// sharedWithConnectors returns the finding that other connectors write to a target topic.
func sharedWithConnectors(target string, names []string) offsetmap.Finding {
	who := english.Agree(len(names), "connector %s also writes", "connectors %s also write")
	return sharing.Finding(target, fmt.Sprintf(who+" to topic %s on the target", english.Few(names), target))
}

// reportWriter reports a connector that writes to some of the target topics. Unless it makes the same copy, it is
// just another producer, which a shared topic allows.
func (c *Case) reportWriter(o OtherConnector, targets []string, format, where string, r *Reporter) {
	q := c.Question
	isReplaced := o.Name == q.Predecessor.Name
	writesAfterStop := q.Running && isKnown(o.Writes) && !o.idle() && !isReplaced
	if writesAfterStop {
		for _, target := range targets {
			c.writers[target] = append(c.writers[target], o.Name)
		}
	}
	if !isReplaced && !c.makesSameCopy(o) && !q.hasWaiver(checkid.ConnectorDoubleWriter, o.Name) {
		targets = collect.Without(targets, func(target string) bool {
			blocksAsOtherWriter := writesAfterStop && !sharing.Allows(q.Acceptances, target)
			return blocksAsOtherWriter || sharing.IsStated(q.Acceptances, target)
		})
	}
	if len(targets) > 0 {
		o.report(r, format, english.List(targets, maxListed), where)
	}
}

// makesSameCopy reports whether another connector copies one of the topics from the same cluster. The brokers' addresses
// decide if that cluster's id is not known, because this login need not work in another region.
func (c *Case) makesSameCopy(o OtherConnector) bool {
	if !c.Facts.selectsSameTopic(o) {
		return false
	}
	if id, known := o.Reads.Get(); known {
		return id == valueOf(c.Facts.Source).ClusterID
	}
	return !c.Facts.hasOtherSourceBrokers(o)
}

// selectsSameTopic reports whether another connector may select a topic with the name of one of the migration's.
func (f Facts) selectsSameTopic(o OtherConnector) bool {
	if !o.mirrors() {
		return false
	}
	_, selects, err := f.selectorOf(o.Config)
	return err != nil || slices.ContainsFunc(f.Topics, selects.Copies)
}

// hasOtherSourceBrokers reports whether both connectors name their source's brokers, and have none in common.
func (f Facts) hasOtherSourceBrokers(o OtherConnector) bool {
	brokersOf := func(s mm2config.Settings) []string {
		addresses, _ := s.Bootstrap(mm2config.SourceConsumer)
		brokers, _ := userfile.Brokers(addresses) // a config provider's reference names none
		return brokers
	}
	ours := brokersOf(f.settings())
	theirs := brokersOf(mm2config.Settings{Config: o.Config})
	return len(ours) > 0 && len(theirs) > 0 && !slices.ContainsFunc(theirs, func(broker string) bool { return slices.Contains(ours, broker) })
}

// writesOf returns the given topic names that another MirrorSourceConnector would write to,
// from the topics on its source for which exists is true.
func (c *Case) writesOf(o OtherConnector, names map[string]bool, exists func(source string) bool) ([]string, error) {
	policy, selects, err := c.Facts.selectorOf(o.Config)
	if err != nil {
		return nil, err
	}
	var out []string
	for name := range names {
		for _, from := range policy.Sources(name) {
			if exists(from) && selects.Copies(from) {
				out = append(out, name)
			}
		}
	}
	return collect.SortedUnique(out), nil
}

func reverseFlow(c *Case, s *Surroundings, r *Reporter) {
	policy, named := c.policy.Get()
	source, target, known := c.clusters()
	if !named || !known {
		r.NotAsked()
		return
	}
	others, _ := needs(r, "", s.Connectors)
	ours, copies := map[string]bool{}, map[string]bool{}
	for _, t := range c.Facts.Topics {
		ours[t], copies[policy.Target(t)] = true, true
	}
	for _, o := range others {
		writes, knownWrites := o.Writes.Get()
		reads, knownReads := o.Reads.Get()
		writesElsewhere := knownWrites && writes != source.ClusterID
		readsElsewhere := knownReads && reads != target.ClusterID
		if !o.mirrors() || writesElsewhere || readsElsewhere {
			continue
		}
		// A record loops only if its copy returns under the name of a topic that is copied.
		back, err := c.writesOf(o, ours, func(from string) bool { return copies[from] })
		switch {
		case err != nil:
			r.unmadef(o.Name, "cannot tell which topics it copies: %w", err)
		case len(back) == 0:
		case knownWrites && knownReads:
			o.report(r, "the other connector copies %s from the target to the source", english.List(back, maxListed))
		default:
			o.report(r, "the other connector copies %s under the same names between unknown clusters (%v)",
				english.List(back, maxListed), cmp.Or(o.Writes.Err(), o.Reads.Err()))
		}
	}
}
