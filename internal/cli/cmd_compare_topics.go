package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// copyFlags say which copy to compare: its clusters and its topics.
type copyFlags struct {
	source, target  config.ClusterSection
	topics          []string
	pattern, prefix string
	connect         config.ConnectSection
	connector       string
}

// topicChoice is the parsed form of --topic and --topic-pattern.
type topicChoice struct {
	named   map[string]string // source topic -> target topic, or "" if none was typed
	pattern *regexp.Regexp    // nil without --topic-pattern
}

// choice validates the flags before anything is contacted.
func (f *copyFlags) choice() (c topicChoice, err error) {
	switch {
	case (f.connector == "") != (len(f.connect.URLs) == 0), f.connector == "" && f.connect.Access != config.Access{}:
		return c, usagef("to use a connector's config, give both --connect URL and --connector NAME")
	case f.connector == "" && f.pattern == "" && len(f.topics) == 0:
		return c, usagef("no topics to compare: give --topic, --topic-pattern, or --connect and --connector")
	case f.connector != "" && f.prefix != "":
		return c, usagef("--target-prefix cannot be combined with --connector, whose config names the target topics")
	case f.prefix != "" && offsetmap.ValidateTopic(f.prefix+"a") != nil:
		return c, usagef("--target-prefix %q: want only letters, digits, dots, - and _", f.prefix)
	}
	c.named = map[string]string{}
	for _, typed := range f.topics {
		source, target, renamed := strings.Cut(typed, "=")
		if offsetmap.ValidateTopic(source) != nil || renamed && offsetmap.ValidateTopic(target) != nil {
			return c, usagef("--topic %q: want a topic name, or two as in orders=orders_dr; for a regular expression, use --topic-pattern", typed)
		}
		if earlier, twice := c.named[source]; twice && earlier != target {
			return c, usagef("--topic: %s is given with two targets: compare each copy in a separate run", source)
		}
		c.named[source] = target
	}
	if f.pattern != "" {
		if _, err = regexp.Compile(f.pattern); err == nil { // alone first, so that the error quotes what was typed
			c.pattern, err = regexp.Compile("^(?:" + f.pattern + ")$")
		}
		if err != nil {
			return c, usagef("--topic-pattern: %v; want a regular expression, such as 'orders.*'", err)
		}
	}
	return c, nil
}

// locate fills in the clusters and the topics, and a connector's isolation level.
func (a *app) locate(ctx context.Context, f *copyFlags, o *compare.Options) error {
	choice, err := f.choice()
	if err != nil {
		return err
	}
	var connector flow.Connector
	if f.connector != "" {
		if connector, err = a.readConnector(ctx, f); err != nil {
			return err
		}
	}
	settings := mm2config.Settings{Config: connector.Config}
	reads, _ := settings.Bootstrap(mm2config.SourceConsumer)
	writes, _ := settings.Bootstrap(mm2config.DataProducer)
	creates, _ := settings.Bootstrap(mm2config.TargetAdmin)
	source, sourceErr := a.compareSide("source", f.source, reads)
	target, targetErr := a.compareSide("target", f.target, cmp.Or(writes, creates))
	if err := errors.Join(sourceErr, targetErr); err != nil {
		return err
	}
	o.Source, o.Target = source.options, target.options

	from, err := source.open(ctx)
	if err != nil {
		return err
	}
	defer from.Client.Close()
	to, err := target.open(ctx)
	if err != nil {
		return err
	}
	defer to.Client.Close()

	list := from.Topics
	targetOf := func(topic string) (string, error) { return f.prefix + topic, nil }
	if f.connector != "" {
		copying, err := a.flowBetween(ctx, connector, from, to, writes != "")
		if err != nil {
			return err
		}
		list = func(ctx context.Context) ([]string, error) { return copiedTopics(ctx, copying) }
		targetOf = copying.TargetTopic
		o.ReadUncommitted = copying.Isolation != kgo.ReadCommitted()
	}
	if o.Topics, err = choice.selected(ctx, list); err != nil {
		return err
	}
	if len(o.Topics) > len(choice.named) {
		a.note("note: comparing %s: %s", quantity(len(o.Topics), "topic"), about(slices.Sorted(maps.Keys(o.Topics))))
	}
	return nameTargets(o.Topics, targetOf)
}

// copiedTopics lists the topics of a connector. A listing omits topics without the Describe ACL,
// and a verdict must not silently leave those out. Topics that the connector's config or offsets
// name are therefore included unless the brokers say that they do not exist.
func copiedTopics(ctx context.Context, f *flow.Flow) ([]string, error) {
	topics, err := f.Topics(ctx)
	if err != nil {
		return nil, err
	}
	unlisted := map[string]bool{}
	for _, entry := range mm2config.SplitList(f.Config["topics"]) {
		unlisted[entry] = true
	}
	stored, _ := f.Stored(ctx) // workers before Kafka 3.5 do not serve offsets
	for tp := range stored {
		unlisted[tp.Topic] = true
	}
	maps.DeleteFunc(unlisted, func(topic string, _ bool) bool {
		_, listed := slices.BinarySearch(topics, topic)
		copied, _ := f.Copies(topic)
		return listed || !copied || offsetmap.ValidateTopic(topic) != nil
	})
	if len(unlisted) == 0 {
		return topics, nil
	}
	names := slices.Sorted(maps.Keys(unlisted))
	found, err := kafkaread.Topics(ctx, kadm.NewClient(f.Source.Client), names...)
	if err != nil && !unauthorized(err) {
		return nil, fmt.Errorf("source: %w", err)
	}
	return append(topics, slices.DeleteFunc(names, func(topic string) bool { return found.Topics[topic].Missing() })...), nil
}

// nameTargets fills in the target topics that were not typed.
func nameTargets(topics map[string]string, targetOf func(source string) (string, error)) (err error) {
	sourceOf := map[string]string{}
	for _, source := range slices.Sorted(maps.Keys(topics)) {
		if topics[source] == "" {
			if topics[source], err = targetOf(source); err != nil {
				return err
			}
		}
		target := topics[source]
		if other, taken := sourceOf[target]; taken {
			return usagef("%s and %s have the same target %s: compare each in a separate run, with --other-writers", other, source, target)
		}
		sourceOf[target] = source
	}
	return nil
}

// selected returns the named topics, and the listed ones that match the pattern. With neither
// names nor a pattern, it returns all listed topics.
func (c topicChoice) selected(ctx context.Context, list func(context.Context) ([]string, error)) (map[string]string, error) {
	if c.pattern == nil && len(c.named) > 0 {
		return c.named, nil
	}
	listed, err := list(ctx)
	if err != nil {
		return nil, err
	}
	topics := map[string]string{}
	for _, topic := range listed {
		if c.pattern == nil || c.pattern.MatchString(topic) && !(mm2config.Policy{InternalSeparator: "."}).IsInternal(topic, false) {
			topics[topic] = ""
		}
	}
	const unseen = "; a topic without the Describe ACL is not listed"
	switch {
	case len(topics) > 0:
		maps.Copy(topics, c.named)
		return topics, nil
	case c.pattern == nil:
		return nil, usagef("--connector: the connector copies none of the source's topics" + unseen)
	default:
		return nil, usagef("--topic-pattern matches no whole topic name among %s"+unseen, cmp.Or(about(listed), "0 topics"))
	}
}

// comparedSide is the source or the target of a comparison.
type comparedSide struct {
	config.Cluster
	options []kgo.Opt
}

// compareSide takes the brokers from the flag, else from the properties, else from the connector.
func (a *app) compareSide(side string, typed config.ClusterSection, ofConnector string) (comparedSide, error) {
	c := config.Cluster{Side: side, File: typed.Properties, Flag: "--" + side + "-properties"}
	if c.File != "" {
		props, problems := config.ReadProperties(c.File)
		if problems != nil {
			return comparedSide{}, usagef("%s %s: %w", c.Flag, c.File, errors.Join(problems...))
		}
		c.Props = *props
		a.tellProperties(c)
	}
	brokers := typed.Bootstrap
	if len(brokers) == 0 {
		brokers = c.Props.Bootstrap()
	}
	if len(brokers) == 0 && ofConnector != "" && mm2config.Reference(ofConnector) == "" {
		brokers = []string{ofConnector}
	}
	if len(brokers) == 0 {
		return comparedSide{}, usagef("the %s's brokers are unknown: give --%[1]s HOST:PORT, or %s with bootstrap.servers", side, c.Flag)
	}
	var p config.Problems
	if brokers = p.Bootstrap("--"+side, brokers); len(p) > 0 {
		return comparedSide{}, &config.UsageError{Err: errors.Join(p...)}
	}
	return comparedSide{c, c.Options(brokers)}, nil
}

// open connects to the cluster, and explains a refused login. The caller closes the client.
func (s comparedSide) open(ctx context.Context) (*flow.Cluster, error) {
	client, err := kgo.NewClient(s.options...)
	if err != nil {
		return nil, usagef("--%s: %w", s.Side, err)
	}
	c, err := flow.NewCluster(ctx, s.Side, client)
	if err == nil {
		return c, nil
	}
	client.Close()
	if hint := s.Props.Explain(err); hint != "" && s.File != "" {
		return nil, &config.ConnectError{Cluster: s.Cluster, Err: errors.Unwrap(err), Hint: hint}
	}
	return nil, unreachedError{err}
}

// unreachedError reports that the first request to a cluster failed.
type unreachedError struct{ error }

func (e unreachedError) Unwrap() error { return e.error }

// readConnector reads the config of the MirrorSourceConnector that --connector names.
func (a *app) readConnector(ctx context.Context, f *copyFlags) (c flow.Connector, err error) {
	var p config.Problems
	if err := connectrest.CheckName(f.connector); err != nil {
		p.Add("--connector", "%w", err)
	}
	if f.connect.CheckWorkers("connect", f.connect.URLs, &p); len(p) > 0 {
		return c, &config.UsageError{Err: errors.Join(p.OfFlags()...)}
	}
	c.Name = f.connector
	if c.Connect, err = a.workers(f.connect); err != nil {
		return c, err
	}
	first, cancel := context.WithTimeout(ctx, firstAnswer)
	defer cancel()
	names, err := c.Connect.Connectors(first)
	if err != nil {
		return c, err
	}
	if !slices.Contains(names, c.Name) {
		return c, usagef("--connector: there is no connector %q; the workers have %s", c.Name, cmp.Or(about(names), "none"))
	}
	if c.Config, err = c.Connect.Config(ctx, c.Name); err != nil {
		return c, err
	}
	if !connectrest.IsMirrorSource(strings.TrimSpace(c.Config["connector.class"])) {
		return c, usagef("--connector: %s is not a MirrorSourceConnector: give --source, --target and --topic instead", c.Name)
	}
	plugins, err := c.Connect.Plugins(ctx)
	if err != nil {
		return c, err
	}
	c.Version, err = preflight.Facts{Plugins: offsetmap.Known(plugins)}.MirrorVersion()
	return c, err
}

// flowBetween interprets a connector's config, and warns about what would make a good copy differ.
func (a *app) flowBetween(ctx context.Context, c flow.Connector, source, target *flow.Cluster, ownProducer bool) (*flow.Flow, error) {
	f, err := flow.New(c, source, target)
	if err != nil {
		return nil, usagef("--connector %s: %s; give --source, --target and --topic instead", c.Name, c.Config.Scrub(err.Error()))
	}
	worker, err := c.Connect.Info(ctx)
	if err != nil {
		return nil, fmt.Errorf("--connect: %w", err)
	}
	if !ownProducer && worker.KafkaClusterID != target.ID {
		a.note("warning: the connector writes to its workers' cluster %s, but the target is cluster %s: check --target", worker.KafkaClusterID, target.ID)
	}
	if transforms := c.Transforms(); transforms != "" {
		a.note("warning: the connector has transforms (%s): records that they change or drop count as faults", transforms)
	}
	return f, nil
}
