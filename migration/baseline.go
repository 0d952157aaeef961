package migration

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const (
	// baselineTimeout limits how long a start waits for its baseline. Anything not read by
	// then is unknown.
	baselineTimeout = time.Minute
	// groupsAtOnce is how many groups' offsets one request asks for.
	groupsAtOnce = 200
)

// namedValues is one part of a baseline: a text for each topic or group.
type namedValues = offsetmap.Fact[map[string]string]

// baselineValues holds the current values of everything that a Baseline covers, by name.
type baselineValues struct {
	topicConfigs, acls, groups, sourceFlowTopics, targetFlowTopics namedValues
}

// baseline captures the baseline of a plan. It never fails: a part that cannot be read
// records the reason.
func (m *Migration) baseline(ctx context.Context, plan *offsetmap.Plan) *journal.Baseline {
	hash := func(part namedValues) journal.Fingerprints {
		contents, ok := part.Get()
		f := newFingerprints(contents, len(contents) > mostFingerprints)
		if !ok {
			f.Unknown = redactedf("%v", part.Err())
		}
		return f
	}
	now := m.readBaselineValues(ctx, plan)
	return &journal.Baseline{
		TopicConfigs: hash(now.topicConfigs), ACLs: hash(now.acls), Groups: hash(now.groups),
		SourceFlowTopics: hash(now.sourceFlowTopics), TargetFlowTopics: hash(now.targetFlowTopics),
	}
}

func (m *Migration) readBaselineValues(ctx context.Context, plan *offsetmap.Plan) baselineValues {
	ctx, cancel := context.WithTimeout(ctx, baselineTimeout)
	defer cancel()
	topics := targetTopics(plan)
	source, target := m.source.Admin, m.target.Admin
	return baselineValues{
		topicConfigs:     factOf(topicConfigs(ctx, target, topics)),
		acls:             factOf(topicACLs(ctx, target, topics)),
		groups:           factOf(idleGroups(ctx, target)),
		sourceFlowTopics: factOf(flowTopics(ctx, source)),
		targetFlowTopics: factOf(flowTopics(ctx, target)),
	}
}

// targetTopics are the target's topics of a plan, sorted.
func targetTopics(plan *offsetmap.Plan) []string {
	return distinct(plan.Body.Rows, func(r offsetmap.Row) string { return r.TargetTopic })
}

// distinct returns the names of the items, sorted and each once.
func distinct[T any](items []T, name func(T) string) []string {
	names := map[string]bool{}
	for _, item := range items {
		names[name(item)] = true
	}
	return collect.SortedKeys(names)
}

// topicConfigs reads each topic's own config overrides, which are what MirrorSourceConnector
// alters (IncrementalAlterConfigs). It ignores values inherited from the brokers.
func topicConfigs(ctx context.Context, admin Admin, topics []string) (map[string]string, error) {
	described, err := admin.DescribeTopicConfigs(ctx, topics...)
	if err != nil {
		return nil, fmt.Errorf("settings of the target's topics: %w", err)
	}
	out := map[string]string{}
	for _, d := range described {
		if d.Err != nil {
			return nil, fmt.Errorf("settings of topic %s: %w", d.Name, d.Err)
		}
		var own []string
		for _, c := range d.Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
				own = append(own, fmt.Sprintf("%q=%q", c.Key, c.MaybeValue()))
			}
		}
		out[d.Name] = sortedLines(own)
	}
	for _, name := range topics {
		if _, listed := out[name]; !listed {
			return nil, fmt.Errorf("settings of topic %s: the brokers returned none", name)
		}
	}
	return out, nil
}

// topicACLs reads the literal ACLs of each topic.
func topicACLs(ctx context.Context, admin Admin, topics []string) (map[string]string, error) {
	all := kadm.NewACLs().Topics().ResourcePatternType(kadm.ACLPatternLiteral).Operations().Allow().AllowHosts().Deny().DenyHosts()
	described, err := admin.DescribeACLs(ctx, all)
	if err != nil {
		return nil, fmt.Errorf("ACLs of the target's topics: %w", err)
	}
	acls := map[string][]string{}
	for _, d := range described {
		if errors.Is(d.Err, kerr.SecurityDisabled) { // without an authorizer there are no ACLs
			return map[string]string{}, nil
		}
		if d.Err != nil {
			return nil, fmt.Errorf("ACLs of the target's topics: %w", d.Err)
		}
		for _, a := range d.Described {
			acls[a.Name] = append(acls[a.Name], fmt.Sprintf("%s %q from %q: %s", a.Permission, a.Principal, a.Host, a.Operation))
		}
	}
	out := map[string]string{}
	for _, name := range topics {
		out[name] = sortedLines(acls[name])
	}
	return out, nil
}

func sortedLines(lines []string) string {
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// idleGroups reads what the groups without a member have committed.
func idleGroups(ctx context.Context, admin Admin) (map[string]string, error) {
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		return nil, fmt.Errorf("the target's groups: %w", err)
	}
	var idle, stateless []string
	for _, g := range listed.Sorted() {
		switch ofConsumers := g.ProtocolType == "consumer" || g.ProtocolType == ""; {
		case ofConsumers && g.State == "Empty":
			idle = append(idle, g.Group)
		case ofConsumers && g.State == "": // brokers before 2.6 list no state
			stateless = append(stateless, g.Group)
		}
	}
	for some := range slices.Chunk(stateless, groupsAtOnce) {
		described, err := admin.DescribeGroups(ctx, some...)
		if err := cmp.Or(err, described.Error()); err != nil {
			return nil, fmt.Errorf("the target's groups: %w", err)
		}
		for _, g := range described.Sorted() {
			if g.State == "Empty" {
				idle = append(idle, g.Group)
			}
		}
	}
	out := map[string]string{}
	for some := range slices.Chunk(idle, groupsAtOnce) {
		for _, g := range admin.FetchManyOffsets(ctx, some...) {
			if errors.Is(g.Err, kerr.GroupIDNotFound) { // deleted since it was listed
				continue
			}
			if g.Err != nil {
				return nil, fmt.Errorf("offsets of group %s on the target: %w", g.Group, g.Err)
			}
			var at []string
			for _, o := range g.Fetched.Sorted() {
				if o.Err != nil {
					return nil, fmt.Errorf("offset of group %s for %s-%d on the target: %w", g.Group, o.Topic, o.Partition, o.Err)
				}
				at = append(at, fmt.Sprintf("%s-%d %d", o.Topic, o.Partition, o.At))
			}
			out[g.Group] = strings.Join(at, "\n")
		}
	}
	return out, ctx.Err()
}

// flowTopics reads the end offsets of MirrorMaker 2's internal topics.
func flowTopics(ctx context.Context, admin Admin) (map[string]string, error) {
	all, err := kafkaread.Topics(ctx, admin)
	if err != nil && !errors.Is(err, kafkaread.ErrNoClusterID) {
		return nil, err
	}
	var names []string
	for name, t := range all.Topics {
		if t.Err == nil && preflight.IsFlowTopic(name) {
			names = append(names, name)
		}
	}
	out := map[string]string{}
	if len(names) == 0 {
		return out, nil
	}
	ends, err := kafkaread.List(ctx, admin, "end", admin.ListEndOffsets, names...)
	if err != nil {
		return nil, err
	}
	for _, tp := range collect.KeysInOrder(ends) {
		out[tp.Topic] += fmt.Sprintf("%d:%s ", tp.Partition, ends[tp].Offset)
	}
	return out, nil
}

const (
	mostFingerprints  = 1000
	fingerprintGroups = 1024
)

// newFingerprints hashes the named values, in buckets if grouped is true.
func newFingerprints(contents map[string]string, grouped bool) journal.Fingerprints {
	f := journal.Fingerprints{Of: map[string]string{}, Grouped: grouped}
	if !grouped {
		for name, content := range contents {
			f.Of[name] = fingerprint(content)
		}
		return f
	}
	for g, names := range bucketsOf(contents) {
		var all strings.Builder
		for _, name := range names {
			fmt.Fprintf(&all, "%q %s\n", name, fingerprint(contents[name]))
		}
		f.Of[g] = fingerprint(all.String())
	}
	return f
}

func fingerprint(content string) string {
	sum := sha256.Sum256([]byte(content))
	return hex.EncodeToString(sum[:8])
}

// bucketsOf returns the sorted names in each bucket.
func bucketsOf(contents map[string]string) map[string][]string {
	buckets := map[string][]string{}
	for _, name := range collect.SortedKeys(contents) {
		sum := sha256.Sum256([]byte(name))
		bucket := strconv.Itoa((int(sum[0])<<8 | int(sum[1])) % fingerprintGroups)
		buckets[bucket] = append(buckets[bucket], name)
	}
	return buckets
}

// changedSince returns the sorted names that were added, removed or changed. For a changed
// bucket it names the bucket's current members, because it cannot tell which one changed.
func changedSince(was journal.Fingerprints, now map[string]string) []string {
	differ := mm2config.ChangedKeys(newFingerprints(now, was.Grouped).Of, was.Of)
	if !was.Grouped {
		return differ
	}
	buckets := bucketsOf(now)
	for i, bucket := range differ {
		differ[i] = "one that was deleted"
		if names := buckets[bucket]; names != nil {
			differ[i] = "one of " + english.Few(names)
		}
	}
	return differ
}

// checkNoSync compares topic configs, ACLs, group offsets and internal topics with the
// baseline. It attributes a change to this flow only if nothing else could have made it.
func checkNoSync(f acceptanceFacts, j *evaluation) {
	config := plannedConfig(f, j)
	start := f.past.Start
	if start == nil {
		j.addUnknown("the journal has no start record of the plan")
		return
	}
	base, since := start.Baseline, offsetmap.At(start.At)
	if base == nil {
		j.addUnknown("the start record of %s was written by an earlier version and has no snapshot of topic configs, ACLs and group offsets, "+
			"so changes since the start are unknown", since)
		return
	}
	moved := func(what string, was journal.Fingerprints, is namedValues) (names []string, known bool) {
		now, ok := is.Get()
		switch {
		case was.Unknown != "":
			j.addUnknown("%s at the start are not known: %s", what, was.Unknown)
			return nil, false
		case !ok:
			j.addUnknown("%s could not be read now: %v", what, is.Err())
			return nil, false
		}
		names = changedSince(was, now)
		if len(names) == 0 {
			j.addEvidence("%s are unchanged since the start at %s", what, since)
		}
		return names, true
	}
	own, _ := preflight.FlowTopicsOf(config)
	syncsApproved := f.past.Update != nil && mm2config.Settings{Config: f.past.Config}.MayBeOn("emit.offset-syncs.enabled", "true")
	checkpoints := false
	checkFlowTopics := func(cluster string, was journal.Fingerprints, is namedValues, ownTopics ...string) {
		what := "the end offsets of the offset-syncs and checkpoints topics on the " + cluster
		names, known := moved(what, was, is)
		checkpoints = checkpoints || !known
		for _, name := range names {
			expected := offsetSyncsExpected(f.plan)
			switch {
			case name == own.SyncsOnTarget && expected != "":
				j.addUnknown("%s: this replication flow's topic %s has changed since the start, as the plan predicted: %s", what, name, expected)
			case syncsApproved && (name == own.SyncsOnSource || name == own.SyncsOnTarget):
				j.addEvidence("%s: %s has changed, because an approved update has turned offset syncs on", what, name)
			case slices.Contains(ownTopics, name):
				j.addViolation("%s: this replication flow's topic %s has changed since the start", what, name)
				checkpoints = true
			case config == nil, was.Grouped:
				j.addUnknown("%s: %s has changed, and it is unknown whether that topic belongs to this replication flow", what, name)
				checkpoints = true
			default:
				j.addEvidence("%s: %s has changed since the start, but belongs to another replication flow", what, name)
			}
		}
	}
	checkFlowTopics("source", base.SourceFlowTopics, f.current.sourceFlowTopics, own.SyncsOnSource)
	checkFlowTopics("target", base.TargetFlowTopics, f.current.targetFlowTopics, own.SyncsOnTarget, own.Checkpoints)
	checkTopics := func(what string, was journal.Fingerprints, is namedValues) {
		if names, _ := moved(what+" of the target topics", was, is); len(names) > 0 {
			j.addUnknown("%s of %s have changed since the start at %s, and it is unknown who changed them: %s",
				what, english.Count(len(names), "target topic"), since, english.Few(names))
		}
	}
	checkTopics("the settings", base.TopicConfigs, f.current.topicConfigs)
	checkTopics("the ACLs", base.ACLs, f.current.acls)
	names, _ := moved("the offsets of the target's empty groups", base.Groups, f.current.groups)
	changed := fmt.Sprintf("the offsets of %s have changed since the start at %s: %s", english.Count(len(names), "empty group"), since, english.Few(names))
	switch {
	case len(names) == 0:
	case checkpoints || hasCompanion(f):
		j.addUnknown("%s", changed)
	default:
		j.addEvidence("%s. This replication flow did not change them, because it has no checkpoints and there is no MirrorCheckpointConnector; "+
			"a consumer may have joined and left", changed)
	}
}

// offsetSyncsExpected returns the plan's reason why offset-syncs are written to the target,
// or "". Unavoidable or waived offset-syncs are not a fault: the criterion is not verified,
// but it can be attested.
func offsetSyncsExpected(plan *offsetmap.Plan) string {
	for _, found := range plan.Body.Findings {
		switch {
		case found.Check == checkid.ConfigOffsetSyncsUnavoidable:
			return found.Detail
		case found.Check == checkid.ConfigOffsetSyncs && found.Accepted != nil:
			return redactedf("%s waived the finding that %s", found.Accepted.By, found.Detail)
		}
	}
	return ""
}

// plannedConfig notes whether the connector has the approved config. It returns the connector's config, or nil if that is not known.
func plannedConfig(f acceptanceFacts, j *evaluation) map[string]string {
	info, ok := require(j, f.connector, "the connector's config is not known")
	if !ok {
		return nil
	}
	if len(f.drift) > 0 {
		j.addUnknown("%s", judge.DescribeDrift(f.drift))
		j.next = "Restore or approve the change: `flinkmm2 -f <MIGRATION> update --dry-run`"
	} else {
		j.addEvidence("the connector has the approved config: %s", syncSettings(info.Config))
	}
	return info.Config
}

// hasCompanion reports whether there may be a MirrorMaker 2 connector that commits group offsets.
func hasCompanion(f acceptanceFacts) bool {
	others, ok := f.others.Get()
	for _, c := range others {
		if _, is := preflight.Companion(c.Info.Config); is {
			return true
		}
	}
	return !ok
}
