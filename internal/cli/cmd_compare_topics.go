package cli

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// copyFlags say which copy is meant: its clusters and its topics.
type copyFlags struct {
	source, target  config.ClusterSection
	topics, exclude []string
	pattern, prefix string
	connect         config.ConnectSection
	connector       string

	set *pflag.FlagSet // defines the flags above

	// findCopy sets these.
	typed    string                    // see arguments
	clusters map[string]config.Cluster // by side
	workers  *connectrest.Client       // nil without a connector
}

// define adds the flags to those of a command.
func (f *copyFlags) define(to *pflag.FlagSet) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.StringSliceVar(&f.source.Bootstrap, "source", nil, "brokers of the source, HOST:PORT (default bootstrap.servers of --source-properties)")
	flags.StringSliceVar(&f.target.Bootstrap, "target", nil, "brokers of the target, HOST:PORT (default bootstrap.servers of --target-properties)")
	flags.StringVar(&f.source.Properties, "source-properties", "", "a Java client's properties file for the source, as for --command-config")
	flags.StringVar(&f.target.Properties, "target-properties", "", "a Java client's properties file for the target, as for --command-config")
	flags.StringSliceVar(&f.topics, "topic", nil, "a source topic, or SOURCE=TARGET if its copy has another name (repeatable)")
	flags.StringVar(&f.pattern, "topic-pattern", "", "a regular expression for whole names of source topics; internal topics are left out")
	flags.StringArrayVar(&f.exclude, "exclude", nil, "a regular expression for whole names of source topics that --topic-pattern and --connector leave out (repeatable)")
	flags.StringVar(&f.prefix, "target-prefix", "", "the prefix of the target's topic names, including its separator, as in --target-prefix=east.")
	flags.StringSliceVar(&f.connect.URLs, "connect", nil, "URLs of the workers that run --connector")
	flags.StringVar(&f.connector, "connector", "", "the MirrorSourceConnector that makes the copy")
	accessFlags(flags, "connect", "the workers", &f.connect.Access)
	f.set = flags
	to.AddFlagSet(flags)
}

// arguments writes the given flags for a shell. A reference to a variable replaces each password.
func (f *copyFlags) arguments() string {
	given := flagsGiven(f.set)
	given["connect"], _ = config.WithoutPasswords(config.PasswordVariable, given["connect"]...)
	return given.commandLine(f.set)
}

// namedTopics validates the flags, and returns the topics of --topic. A copy without a typed
// name has an empty one.
func (f *copyFlags) namedTopics() (map[string]string, error) {
	switch {
	case (f.connector == "") != (len(f.connect.URLs) == 0), f.connector == "" && f.connect.Access != config.Access{}:
		return nil, hint.Usagef("to use a connector's config, give both --connect URL and --connector NAME")
	case f.connector == "" && f.pattern == "" && len(f.topics) == 0:
		return nil, hint.Usagef("no topics are selected: give --topic, --topic-pattern, or --connect and --connector")
	}
	topics := map[string]string{}
	for _, typed := range f.topics {
		source, target, renamed := strings.Cut(typed, "=")
		if badTarget := renamed && offsetmap.ValidateTopic(target) != nil; badTarget || offsetmap.ValidateTopic(source) != nil {
			return nil, hint.Usagef("--topic %q: want a topic name, or two as in orders=orders_dr; for a regular expression, use --topic-pattern", typed)
		}
		if earlier, twice := topics[source]; twice && earlier != target {
			return nil, hint.Usagef("--topic: %s is given with two targets: compare each copy in a separate run", source)
		}
		topics[source] = target
	}
	return topics, nil
}

// findCopy fills in the clusters and the named topics, and returns the selection of the others. It contacts no broker.
func (a *app) findCopy(ctx context.Context, f *copyFlags, o *compare.Options) (s compare.Selection, err error) {
	f.typed = f.arguments()
	if o.Topics, err = f.namedTopics(); err != nil {
		return s, err
	}
	s = compare.Selection{Pattern: f.pattern, Prefix: f.prefix, Exclude: strings.Join(f.exclude, ",")}
	var sourceBrokers, targetBrokers string
	if f.connector != "" {
		if s.Connector, err = a.readConnector(ctx, f); err != nil {
			return s, err
		}
		sourceBrokers = s.Connector.Source
		targetBrokers = s.Connector.Target
	}
	source, sourceErr := a.comparedCluster("source", f.source, sourceBrokers, &o.Source)
	target, targetErr := a.comparedCluster("target", f.target, targetBrokers, &o.Target)
	f.clusters = map[string]config.Cluster{"source": source, "target": target}
	return s, errors.Join(sourceErr, targetErr)
}

// selectCopy fills in the clusters and the topics, and a connector's isolation level.
func (a *app) selectCopy(ctx context.Context, f *copyFlags, o *compare.Options) error {
	s, err := a.findCopy(ctx, f, o)
	if err != nil {
		return err
	}
	typed := len(o.Topics)
	warnings, err := o.Select(ctx, s)
	for _, w := range warnings {
		a.note("warning: %s", w)
	}
	if len(o.Topics) > typed {
		a.note("note: comparing %s: %s", english.Count(len(o.Topics), "topic"), english.Few(collect.SortedKeys(o.Topics)))
	}
	return f.explainLogin(err)
}

// explainLogin names the setting of a properties file because of which a cluster does not answer.
// It returns other errors unchanged.
func (f *copyFlags) explainLogin(err error) error {
	if failed, ok := errors.AsType[*compare.ClusterError](err); ok && f.clusters[failed.Side].File != "" {
		return cmp.Or(f.clusters[failed.Side].Refusal(failed.Err), err)
	}
	return err
}

// comparedCluster sets a cluster's client options. It takes the brokers from the flag, else from
// the properties, else from the connector.
func (a *app) comparedCluster(side string, typed config.ClusterSection, ofConnector string, options *[]kgo.Opt) (config.Cluster, error) {
	c, err := clusterOfFlag(side, "--"+side+"-properties", typed.Properties)
	if err != nil {
		return c, err
	}
	a.options().LogProperties(c)
	brokers := typed.Bootstrap
	if len(brokers) == 0 {
		brokers = c.Props.Bootstrap()
	}
	if len(brokers) == 0 && ofConnector != "" {
		brokers = []string{ofConnector}
	}
	if len(brokers) == 0 {
		return c, hint.Usagef("the %s's brokers are unknown: give --%[1]s HOST:PORT, or %s with bootstrap.servers", side, c.Flag)
	}
	var p config.Problems
	brokers = p.Bootstrap("--"+side, brokers)
	if len(p) > 0 {
		return c, hint.Usage(errors.Join(p...))
	}
	c.Bootstrap = brokers
	*options = c.Options()
	return c, nil
}

// clusterOfFlag reads the client properties file that a flag names, if it names one.
func clusterOfFlag(side, flag, file string) (config.Cluster, error) {
	c := config.Cluster{Side: side, File: file, Flag: flag}
	if problems := c.ReadProperties(); problems != nil {
		return c, hint.Usagef("%s: %s: %w", flag, file, errors.Join(problems...))
	}
	return c, nil
}

func (a *app) readConnector(ctx context.Context, f *copyFlags) (*compare.Connector, error) {
	var p config.Problems
	p.Check("--connector", connectrest.CheckName(f.connector))
	if f.connect.CheckWorkers("connect", f.connect.URLs, &p); len(p) > 0 {
		return nil, p.Usage(config.FlagsOfFields)
	}
	connect, err := a.options().ImpatientWorkers(f.connect)
	if err != nil {
		return nil, err
	}
	f.workers = connect
	return compare.ReadConnector(ctx, connect, f.connector)
}
