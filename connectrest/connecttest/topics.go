package connecttest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// topicFilter is DefaultTopicFilter: lists of regular expressions that must
// match the whole name; exclusion wins.
type topicFilter struct {
	include, exclude *pattern
}

func newTopicFilter(include, exclude string) (f topicFilter, err error) {
	if f.include, err = compileList(include); err != nil {
		return f, err
	}
	f.exclude, err = compileList(exclude)
	return f, err
}

func (f topicFilter) replicates(topic string) bool {
	return f.include.matches(topic) && !f.exclude.matches(topic)
}

// pattern is a compiled list of regular expressions. A nil pattern, of a blank
// list, matches nothing.
type pattern struct{ match func(string) bool }

func (p *pattern) matches(s string) bool { return p != nil && p.match(s) }

// compileList is MirrorUtils.compilePatternList: the entries are joined with |
// before they are compiled, so a comma within a quantifier breaks it.
func compileList(list string) (*pattern, error) {
	entries := splitList(list)
	if len(entries) == 0 {
		return nil, nil
	}
	joined := strings.Join(entries, "|")
	if strings.Contains(joined, "(?!") { // Go has no lookahead
		if java, err := mm2config.CompileJavaList(list); err == nil {
			return &pattern{java.Matches}, nil
		}
	}
	if err := checkJavaPattern(joined); err != nil {
		return nil, err
	}
	if _, err := regexp.Compile(joined); err != nil {
		return nil, patternError(joined, err)
	}
	whole, err := regexp.Compile(`\A(?:` + joined + `)\z`)
	if err != nil { // an unterminated quotation extends to the end of the list
		whole, err = regexp.Compile(`\A(?:` + joined + `\E)\z`)
	}
	if err != nil {
		return nil, patternError(joined, err)
	}
	return &pattern{whole.MatchString}, nil
}

var (
	notInGo    = regexp.MustCompile(`\(\?(?:[=!>]|<[=!])|\\[1-9]|[*+?}]\+|&&`)
	quantifier = regexp.MustCompile(`^\{\d+(?:,\d*)?\}`)
)

// checkJavaPattern rejects patterns that Go and Java read differently: a brace that
// is not a quantifier, which Go takes literally, and constructs that Go lacks.
func checkJavaPattern(p string) error {
	if m := notInGo.FindString(p); m != "" {
		return syntaxException(fmt.Sprintf("connecttest has Go's regular expressions, which lack %q\n%s", m, p))
	}
	inClass := false
	for i := 0; i < len(p); i++ {
		switch c := p[i]; {
		case c == '\\' && strings.HasPrefix(p[i+1:], "Q"):
			end := strings.Index(p[i:], `\E`)
			if end < 0 {
				return nil
			}
			i += end + 1
		case c == '\\':
			i++
		case inClass:
			inClass = c != ']'
		case c == '[':
			inClass = true
			if strings.HasPrefix(p[i+1:], "]") || strings.HasPrefix(p[i+1:], "^]") {
				i = i + strings.IndexByte(p[i:], ']') // a bracket that comes first is a member of the class
			}
		case c == '{' && !quantifier.MatchString(p[i:]):
			return syntaxException(fmt.Sprintf("Illegal repetition near index %d\n%s", i, p))
		}
	}
	return nil
}

func patternError(p string, err error) error {
	what := err.Error()
	if se, ok := errors.AsType[*syntax.Error](err); ok {
		switch se.Code {
		case syntax.ErrMissingBracket:
			what = "Unclosed character class"
		case syntax.ErrMissingParen:
			what = "Unclosed group"
		case syntax.ErrUnexpectedParen:
			what = "Unmatched closing ')'"
		case syntax.ErrMissingRepeatArgument:
			what = fmt.Sprintf("Dangling meta character '%s'", se.Expr)
		default:
			what = se.Code.String()
		}
	}
	return syntaxException(what + " near index 0\n" + p)
}

func syntaxException(message string) error {
	return &javaError{"java.util.regex.PatternSyntaxException", message, "java.util.regex.Pattern.error"}
}

// replicationPolicy is DefaultReplicationPolicy, or IdentityReplicationPolicy.
type replicationPolicy struct {
	identity                     bool
	sourceAlias                  string
	separator, internalSeparator string
	allInternals                 bool // before 4.0: every *.internal and *-internal is internal
}

const heartbeats = "heartbeats"

// renames reports whether the default policy names the topic. The identity policy
// delegates to the default policy only for names that end in "heartbeats".
func (p replicationPolicy) renames(topic string) bool {
	return !p.identity || strings.HasSuffix(topic, heartbeats)
}

// remoteTopic is the name on the target.
func (p replicationPolicy) remoteTopic(topic string) string {
	if p.renames(topic) {
		return p.sourceAlias + p.separator + topic
	}
	return topic
}

// topicSource is the alias of the cluster that a topic came from, "" for none.
// The identity policy says of every topic that it came from the source.
func (p replicationPolicy) topicSource(topic string) string {
	if !p.renames(topic) {
		return p.sourceAlias
	}
	alias, rest, ok := strings.Cut(topic, p.separator)
	if !ok || strings.Trim(rest, p.separator) == "" {
		return "" // String.split drops trailing empty parts
	}
	return alias
}

func (p replicationPolicy) upstreamTopic(topic string) string {
	if !p.renames(topic) {
		return topic
	}
	source := p.topicSource(topic)
	if source == "" {
		return ""
	}
	return topic[len(source)+len(p.separator):]
}

func (p replicationPolicy) isHeartbeats(topic string) bool {
	for {
		up := p.upstreamTopic(topic)
		if up == "" || up == topic {
			return topic == heartbeats
		}
		topic = up
	}
}

// isCycle reports whether the topic was already on the target. With equal
// aliases and the identity policy that is every topic.
func (p replicationPolicy) isCycle(topic, target string) bool {
	for {
		source := p.topicSource(topic)
		if source == "" {
			return false
		}
		if source == target {
			return true
		}
		up := p.upstreamTopic(topic)
		if up == "" || up == topic {
			return false
		}
		topic = up
	}
}

// isInternal is ReplicationPolicy.isInternalTopic: never copied, whatever the
// filter says.
func (p replicationPolicy) isInternal(topic string) bool {
	if strings.HasPrefix(topic, "__") || strings.HasPrefix(topic, ".") {
		return true
	}
	suffix := p.internalSeparator + "internal"
	if p.allInternals {
		return strings.HasSuffix(topic, suffix) || strings.HasSuffix(topic, ".internal") || strings.HasSuffix(topic, "-internal")
	}
	return strings.HasPrefix(topic, "mm2") && strings.HasSuffix(topic, suffix) ||
		strings.HasSuffix(topic, p.internalSeparator+"checkpoints"+suffix)
}

// metadataMinAge lets clients see a topic soon after its creation; the default
// of the client makes a test wait.
const metadataMinAge = 50 * time.Millisecond

// partitionCounts asks a cluster for its topics. It asks the brokers each time:
// kadm would answer from a cache of some seconds.
func partitionCounts(ctx context.Context, cl *kgo.Client) (map[string]int, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = nil // all
	resp, err := req.RequestWith(ctx, cl)
	if err != nil {
		return nil, err
	}
	counts := make(map[string]int, len(resp.Topics))
	for _, t := range resp.Topics {
		if t.Topic == nil || t.IsInternal {
			continue
		}
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return nil, fmt.Errorf("describe topic %s: %w", *t.Topic, err)
		}
		counts[*t.Topic] = len(t.Partitions)
	}
	return counts, nil
}

// findPartitions returns the source partitions that are to be copied, sorted. A
// real connector has them in the order of a hash map of topic names.
func (inst *instance) findPartitions(ctx context.Context) ([]topicPartition, error) {
	counts, err := partitionCounts(ctx, inst.source)
	if err != nil {
		return nil, err
	}
	var found []topicPartition
	for topic, n := range counts {
		if !inst.mirror.replicates(topic) {
			continue
		}
		for p := range n {
			found = append(found, topicPartition{topic, int32(p)})
		}
	}
	slices.SortFunc(found, func(a, b topicPartition) int {
		return cmp.Or(strings.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
	})
	return found, nil
}

func (inst *instance) missingOnTarget(ctx context.Context, parts []topicPartition) (bool, error) {
	counts, err := partitionCounts(ctx, inst.target)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(parts, func(tp topicPartition) bool {
		return int(tp.partition) >= counts[inst.mirror.policy.remoteTopic(tp.topic)]
	}), nil
}

// createRemotePartitions creates the topics that the target lacks and adds
// partitions where the source has more (computeAndCreateTopicPartitions). No
// configuration key forbids it. Refusals are only logged.
func (inst *instance) createRemotePartitions(ctx context.Context) error {
	have, err := partitionCounts(ctx, inst.target)
	if err != nil {
		return err
	}
	want := make(map[string]int)
	for _, tp := range inst.known {
		want[tp.topic]++
	}
	var missing []string
	admin := kadm.NewClient(inst.target)
	for topic, n := range want {
		remote := inst.mirror.policy.remoteTopic(topic)
		switch count, exists := have[remote]; {
		case !exists:
			missing = append(missing, topic)
		case count < n:
			resp, err := admin.UpdatePartitions(ctx, n, remote)
			if err = firstError(err, resp.Error()); err != nil {
				inst.log.WarnContext(ctx, "could not create partitions", "topic", remote, "error", err)
				continue
			}
			inst.log.InfoContext(ctx, "increased partitions", "topic", remote, "partitions", n)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	configs, err := inst.sourceConfigs(ctx, missing)
	if err != nil {
		return err
	}
	for _, topic := range missing {
		remote := inst.mirror.policy.remoteTopic(topic)
		if !legalTopic.MatchString(remote) { // a real broker refuses the name, but kfake does not
			inst.log.WarnContext(ctx, "could not create topic", "topic", remote, "error", kerr.InvalidTopicException)
			continue
		}
		resp, err := admin.CreateTopic(ctx, int32(want[topic]), inst.mirror.replicationFactor, configs[topic], remote)
		if err = firstError(err, resp.Err); err != nil {
			inst.log.WarnContext(ctx, "could not create topic", "topic", remote, "error", err)
			continue
		}
		inst.log.InfoContext(ctx, "created topic", "topic", remote, "partitions", want[topic])
	}
	return nil
}

var legalTopic = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// sourceConfigs returns the settings that new topics inherit: the source topics'
// non-default settings, except those in config.properties.exclude. This applies
// whether or not config sync is enabled.
func (inst *instance) sourceConfigs(ctx context.Context, topics []string) (map[string]map[string]*string, error) {
	described, err := kadm.NewClient(inst.source).DescribeTopicConfigs(ctx, topics...)
	if err != nil {
		return nil, err
	}
	all := make(map[string]map[string]*string)
	for _, rc := range described {
		if rc.Err != nil {
			return nil, fmt.Errorf("describe the configuration of topic %s: %w", rc.Name, rc.Err)
		}
		own := make(map[string]*string)
		for _, c := range rc.Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig && !c.Sensitive && !inst.mirror.configExclude.matches(c.Key) {
				own[c.Key] = c.Value
			}
		}
		all[rc.Name] = own
	}
	return all, nil
}

// createOffsetSyncsTopic creates the offset-syncs topic, by default on the source.
// A version that cannot disable offset syncs always creates the topic.
func (inst *instance) createOffsetSyncsTopic(ctx context.Context) error {
	if !inst.mirror.emitSyncs {
		return nil
	}
	cl := inst.source
	if inst.mirror.syncsOnTarget {
		cl = inst.target
	}
	compact := "compact"
	topic := inst.mirror.offsetSyncsTopic()
	if !legalTopic.MatchString(topic) {
		return fmt.Errorf("create topic %s: %w", topic, kerr.InvalidTopicException)
	}
	resp, err := kadm.NewClient(cl).CreateTopic(ctx, 1, inst.mirror.syncsReplication, map[string]*string{"cleanup.policy": &compact}, topic)
	err = firstError(err, resp.Err)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("create topic %s: %w", topic, err)
	}
	return nil
}
