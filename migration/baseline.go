package migration

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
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

// baselineValues holds the current values of everything that a Baseline covers, by name.
type baselineValues struct {
	topicConfigs, acls, groups, sourceFlowTopics, targetFlowTopics offsetmap.Fact[map[string]string]
}

// baselinePart pairs one part of a Baseline with its current values.
type baselinePart struct {
	recorded *journal.Fingerprints
	current  offsetmap.Fact[map[string]string]
}

func baselineParts(b *journal.Baseline, s baselineValues) []baselinePart {
	return []baselinePart{{&b.TopicConfigs, s.topicConfigs}, {&b.ACLs, s.acls}, {&b.Groups, s.groups}, {&b.SourceFlowTopics, s.sourceFlowTopics}, {&b.TargetFlowTopics, s.targetFlowTopics}}
}

// baseline captures the baseline of a plan. It never fails: a part that cannot be read
// records the reason.
func (m *Migration) baseline(ctx context.Context, plan *offsetmap.Plan, prior priorReads) *journal.Baseline {
	b := &journal.Baseline{}
	for _, p := range baselineParts(b, m.readBaselineValues(ctx, plan, prior)) {
		contents, ok := p.current.Get()
		if !ok {
			*p.recorded = journal.Fingerprints{Of: map[string]string{}, Unknown: offsetmap.RedactSetting("text", p.current.Err().Error())}
			continue
		}
		*p.recorded = newFingerprints(contents, len(contents) > mostFingerprints)
	}
	return b
}

func (m *Migration) readBaselineValues(ctx context.Context, plan *offsetmap.Plan, prior priorReads) baselineValues {
	ctx, cancel := context.WithTimeout(ctx, baselineTimeout)
	defer cancel()
	topics := targetTopics(plan)
	source, target := m.cfg.Source.Admin, m.cfg.Target.Admin
	var v baselineValues
	prior.readAll(
		func() { v.topicConfigs = factOf(topicConfigs(ctx, target, topics)) },
		func() { v.acls = factOf(topicACLs(ctx, target, topics)) },
		func() { v.groups = factOf(idleGroups(ctx, target)) },
		func() { v.sourceFlowTopics = factOf(flowTopics(ctx, source)) },
		func() { v.targetFlowTopics = factOf(flowTopics(ctx, target)) },
	)
	return v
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
	return slices.Sorted(maps.Keys(names))
}

// topicConfigs reads each topic's own config overrides, which are what MirrorSourceConnector
// alters (IncrementalAlterConfigs). It ignores values inherited from the brokers.
func topicConfigs(ctx context.Context, admin Admin, topics []string) (map[string]string, error) {
	described, err := admin.DescribeTopicConfigs(ctx, topics...)
	if err != nil {
		return nil, fmt.Errorf("settings of the target's topics: %w", err)
	}
	out := make(map[string]string, len(topics))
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
		slices.Sort(own)
		out[d.Name] = strings.Join(own, "\n")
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
	wanted := make(map[string][]string, len(topics))
	for _, t := range topics {
		wanted[t] = []string{}
	}
	for _, d := range described {
		if errors.Is(d.Err, kerr.SecurityDisabled) { // without an authorizer there are no ACLs
			return map[string]string{}, nil
		}
		if d.Err != nil {
			return nil, fmt.Errorf("ACLs of the target's topics: %w", d.Err)
		}
		for _, a := range d.Described {
			if _, ours := wanted[a.Name]; ours {
				wanted[a.Name] = append(wanted[a.Name], fmt.Sprintf("%s %q from %q: %s", a.Permission, a.Principal, a.Host, a.Operation))
			}
		}
	}
	out := make(map[string]string, len(topics))
	for name, acls := range wanted {
		slices.Sort(acls)
		out[name] = strings.Join(acls, "\n")
	}
	return out, nil
}

// idleGroups reads what the groups without a member have committed.
func idleGroups(ctx context.Context, admin Admin) (map[string]string, error) {
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		return nil, fmt.Errorf("the target's groups: %w", err)
	}
	var idle []string
	for _, g := range listed.Sorted() {
		if g.State == "" {
			return nil, errors.New("the target's groups: the brokers do not report group states, which requires Kafka 2.6 or later (KIP-518)")
		}
		if g.State == "Empty" && (g.ProtocolType == "consumer" || g.ProtocolType == "") {
			idle = append(idle, g.Group)
		}
	}
	out := make(map[string]string, len(idle))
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
	for _, tp := range slices.SortedFunc(maps.Keys(ends), func(a, b offsetmap.TopicPartition) int { return cmp.Compare(a.Partition, b.Partition) }) {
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
	members := map[string][]string{}
	for name := range contents {
		g := fingerprintGroup(name)
		members[g] = append(members[g], name)
	}
	for g, names := range members {
		var all strings.Builder
		for _, name := range slices.Sorted(slices.Values(names)) {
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

func fingerprintGroup(name string) string {
	sum := sha256.Sum256([]byte(name))
	return strconv.Itoa((int(sum[0])<<8 | int(sum[1])) % fingerprintGroups)
}

// changedSince returns the sorted names that were added, removed or changed. For a changed
// bucket it names the bucket's current members, because it cannot tell which one changed.
func changedSince(f journal.Fingerprints, now map[string]string) []string {
	is := newFingerprints(now, f.Grouped)
	var differ []string
	for name := range maps.Keys(f.Of) {
		if is.Of[name] != f.Of[name] {
			differ = append(differ, name)
		}
	}
	for name := range maps.Keys(is.Of) {
		if _, was := f.Of[name]; !was {
			differ = append(differ, name)
		}
	}
	slices.Sort(differ)
	if !f.Grouped {
		return differ
	}
	members := map[string][]string{}
	for name := range now {
		g := fingerprintGroup(name)
		members[g] = append(members[g], name)
	}
	for i, g := range differ {
		differ[i] = "one that was deleted"
		if names := slices.Sorted(slices.Values(members[g])); len(names) > 0 {
			differ[i] = "one of " + english.Few(names)
		}
	}
	return differ
}

// checkNoSync compares topic configs, ACLs, group offsets and internal topics with the
// baseline. It attributes a change to this flow only if nothing else could have made it.
func checkNoSync(f acceptanceFacts, j *evaluation) {
	config := plannedConfig(f, j)
	if f.past.Start == nil {
		j.addUnknown("the journal has no start record of the plan")
		return
	}
	base := f.past.Start.Baseline
	if base == nil {
		j.addUnknown("the start record of %s was written by an earlier version and has no snapshot of topic configs, ACLs and group offsets, so changes since the start are unknown", offsetmap.At(f.past.Start.At))
		return
	}
	since := offsetmap.At(f.past.Start.At)
	moved := func(what string, was journal.Fingerprints, is offsetmap.Fact[map[string]string]) (names []string, known bool) {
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
	checkpoints := false
	for _, side := range []struct {
		what string
		was  journal.Fingerprints
		is   offsetmap.Fact[map[string]string]
		own  []string
	}{
		{"the end offsets of the offset-syncs and checkpoints topics on the source", base.SourceFlowTopics, f.current.sourceFlowTopics, []string{own.SyncsOnSource}},
		{"the end offsets of the offset-syncs and checkpoints topics on the target", base.TargetFlowTopics, f.current.targetFlowTopics, []string{own.SyncsOnTarget, own.Checkpoints}},
	} {
		names, known := moved(side.what, side.was, side.is)
		checkpoints = checkpoints || !known
		for _, name := range names {
			expected := offsetSyncsExpected(f.plan)
			switch {
			case name == own.SyncsOnTarget && expected != "":
				j.addUnknown("%s: this replication flow's topic %s has changed since the start, as the plan predicted: %s", side.what, name, expected)
			case slices.Contains(side.own, name):
				j.addViolation("%s: this replication flow's topic %s has changed since the start", side.what, name)
				checkpoints = true
			case config == nil, side.was.Grouped:
				j.addUnknown("%s: %s has changed, and it is unknown whether that topic belongs to this replication flow", side.what, name)
				checkpoints = true
			default:
				j.addEvidence("%s: %s has changed since the start, but belongs to another replication flow", side.what, name)
			}
		}
	}
	if names, _ := moved("the settings of the target topics", base.TopicConfigs, f.current.topicConfigs); len(names) > 0 {
		j.addUnknown("the settings of %s have changed since the start at %s, and it is unknown who changed them: %s", english.Count(len(names), "target topic"), since, english.Few(names))
	}
	if names, _ := moved("the ACLs of the target topics", base.ACLs, f.current.acls); len(names) > 0 {
		j.addUnknown("the ACLs of %s have changed since the start at %s, and it is unknown who changed them: %s", english.Count(len(names), "target topic"), since, english.Few(names))
	}
	names, _ := moved("the offsets of the target's empty groups", base.Groups, f.current.groups)
	switch {
	case len(names) == 0:
	case checkpoints || hasCompanion(f):
		j.addUnknown("the offsets of %s have changed since the start at %s: %s", english.Count(len(names), "empty group"), since, english.Few(names))
	default:
		j.addEvidence("the offsets of %s have changed since the start at %s: %s. This replication flow did not change them, because it has no checkpoints and there is no MirrorCheckpointConnector; a consumer may have joined and left", english.Count(len(names), "empty group"), since, english.Few(names))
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
			return redactedf("%s accepted that %s", []any{found.Accepted.By, found.Detail})
		}
	}
	return ""
}

// plannedConfig returns the connector's config when it is the plan's.
func plannedConfig(f acceptanceFacts, j *evaluation) map[string]string {
	info, ok := f.connector.Get()
	if !ok {
		j.addUnknown("the connector's config is not known: %v", f.connector.Err())
		return nil
	}
	if digest, err := offsetmap.ConfigDigest(info.Config); err != nil || digest != f.plan.Body.Connector.Config {
		j.addUnknown("the connector's config no longer matches the plan: %s", syncSettings(info.Config))
	} else {
		j.addEvidence("the connector's config matches the plan: %s", syncSettings(info.Config))
	}
	return info.Config
}

// hasCompanion reports whether there may be a MirrorMaker 2 connector that commits group offsets.
func hasCompanion(f acceptanceFacts) bool {
	others, ok := f.others.Get()
	if !ok {
		return true
	}
	for _, c := range others {
		if _, is := preflight.Companion(c.Info.Config); is {
			return true
		}
	}
	return false
}
