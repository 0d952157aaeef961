package preflight

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// topicConfigChecks are about which topics the other connector copies.
func topicConfigChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigTopicsUnselected,
		Title:      "The connector selects every topic of the migration and of earlier plans",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "topics and topics.exclude, evaluated as this version of MirrorMaker 2 does, for each topic of the migration",
		Why:        "A planned topic that the connector does not select is never copied, and no error is reported.",
		Remedy:     `Add the topic to "topics" (a list of Java regexes that must match the whole name; escape dots as \.), or change "topics.exclude" so that it does not match the topic.`,
		Judge:      withConfig(topicsUnselected),
	}, {
		ID:         checkid.ConfigTopicsUnplanned,
		Title:      "The connector selects no topics outside the migration",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.ByScope,
		Looks:      "all source topics that \"topics\" and \"topics.exclude\" select, and heartbeats topics, which are copied even if they are not selected",
		Why:        "A topic outside the migration has no planned offsets, so the connector copies it from its first record. Any records that the old job already copied are duplicated.",
		Remedy:     `Narrow "topics". An unescaped dot matches any character, so a.b also selects a-b. For heartbeats topics, set "heartbeats.replication.enabled": "false" (4.0 and later). Or add the topic to the migration. If the job follows a pattern and the topic is new, wait until the job has discovered it.`,
		Judge:      withConfig(topicsUnplanned),
	}}
}

func topicsUnselected(c *Case, s mm2config.Settings, r *Reporter) {
	if _, named := c.policy.Get(); named && c.offline && c.selection.Err() != nil {
		_, invalid := errors.AsType[*syntax.Error](c.selection.Err())
		switch {
		case slices.ContainsFunc(topicLists(), func(key string) bool { return malformed(key, userfile.Trim(s.Config[key])) != "" }):
			return // config/malformed-value
		case c.mirror && !invalid: // Java may well accept it, and only a plan needs the selection
			r.Info("topics", "the topic selection was not checked: %v", c.selection.Err())
			return
		}
	}
	selection, ok := c.selected(r, "topics")
	if !ok {
		return
	}
	for _, topic := range c.Facts.Topics {
		if v := selection.Select(topic); !v.Copied {
			r.Block(topic, "the migration has the topic %s, but the connector would not copy it: %s", topic, v.Reason)
		}
	}
	for topic := range c.earlierTopics() {
		if v := selection.Select(topic); !v.Copied && !slices.Contains(c.Facts.Topics, topic) {
			r.Block(topic, "an earlier plan has the topic %s, but the connector would not copy it any more: %s", topic, v.Reason)
		}
	}
}

// earlierTopics returns the topics of the earlier plans.
func (c *Case) earlierTopics() map[string]bool {
	out := map[string]bool{}
	for _, e := range c.Question.Earlier {
		for _, p := range e.Partitions {
			out[p.Topic] = true
		}
	}
	return out
}

func topicsUnplanned(c *Case, _ mm2config.Settings, r *Reporter) {
	source, ok := c.Facts.Source.Get()
	if !ok {
		return // source/unknown
	}
	selection, ok := c.selected(r, "topics")
	if !ok {
		return
	}
	planned := c.plannedTopics()
	for name, t := range source.Topics {
		if planned[name] || t.Internal { // Admin.listTopics leaves internal ones out
			continue
		}
		if v := selection.Select(name); v.Copied {
			r.Block(name, "the connector would copy the topic %s, which is not in the migration: %s", name, v.Reason)
		}
	}
}

// selected returns the topic selector, or reports that the selection is unknown.
// An unknown naming policy is left to config/replication-policy.
func (c *Case) selected(r *Reporter, scope string) (*mm2config.Selector, bool) {
	if _, ok := c.policy.Get(); !ok {
		return nil, false
	}
	return needs(r, scope, c.selection)
}

// lintTopicChecks are about how topics are selected and named.
func lintTopicChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigTopicsWide,
		Title:      "topics lists the topics of the migration",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "whether \"topics\" is set, and whether it matches arbitrary names",
		Why:        "If a matching topic is created later, MirrorMaker 2 creates a target topic and copies all of its records.",
		Remedy:     `List the topics by name: "topics": "orders,payments". Each entry is a Java regex that must match the whole name.`,
		Judge:      withConfig(topicsWide),
	}, {
		ID:         checkid.ConfigTopicsUnquotedDot,
		Title:      "Dots in topic names are escaped",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "dots in topics and topics.exclude that are neither escaped nor followed by a quantifier",
		Why:        "Every entry is a regex, so a dot matches any character. In \"topics\", ab.c also selects abxc. In topics.exclude, it also excludes abxc. config/topics-unplanned reports an extra topic only after it exists.",
		Remedy:     `Escape the dot: "ab\\.c" in JSON is the regex ab\.c.`,
		Judge:      withConfig(topicsUnquotedDot),
	}, {
		ID:         checkid.ConfigTopicsComma,
		Title:      "No regex contains a comma",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "commas inside a quantifier such as {1,2} in topics and topics.exclude",
		Why:        "Kafka splits the list at every comma, including a comma inside a quantifier. The pieces are not valid regexes, and the connector fails when it starts.",
		Remedy:     "Write the regex without the comma: a{1,2} as aa?, a{2,} as aaa*.",
		Judge:      withConfig(topicsComma),
	}, {
		ID:         checkid.ConfigTopicsList,
		Title:      "Lists have no empty or duplicate entries",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "topics, topics.exclude and config.properties.exclude, in 4.2 and later",
		Why:        "MirrorMaker 2 4.2 and later reject these lists, which older versions accepted. After an upgrade, the connector fails when it starts.",
		Remedy:     "Remove the empty or duplicate entry.",
		Judge:      withConfig(topicsList),
	}, {
		ID:         checkid.ConfigHeartbeatsSuffix,
		Title:      "Every topic of the migration keeps its name",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "topics of the migration whose names end in heartbeats, under IdentityReplicationPolicy",
		Why:        "The policy treats such a topic as a MirrorMaker 2 heartbeats topic and prefixes its name with the source alias. The copies go to a different topic than the old job wrote to.",
		Remedy:     "Remove the topic from the migration. Or move its consumers to the topic that the finding names, and accept the finding.",
		Judge:      withConfig(heartbeatsSuffix),
	}, {
		ID:         checkid.ConfigTopicsRefresh,
		Title:      "The connector discovers new partitions",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "refresh.topics.enabled (default true) and refresh.topics.interval.seconds (default 600)",
		Why:        "Without the refresh, a new source partition is not copied until the connector restarts, and no error is reported. Records that expire before the restart are lost. An interval of 0 makes the connector fail when it starts. A negative interval disables the refresh.",
		Remedy:     `Set "refresh.topics.enabled": "true" and "refresh.topics.interval.seconds": "60".`,
		Judge:      withConfig(topicsRefresh),
	}}
}

// topicLists are the keys whose values are lists of regexes.
func topicLists() []string { return []string{"topics", "topics.exclude"} }

func topicsWide(_ *Case, s mm2config.Settings, r *Reporter) {
	const key = "topics"
	v, set, err := s.Get(key)
	if err != nil {
		return // config/topics-unselected
	}
	if !set {
		r.Warn(key, "%s is not set, which selects every topic", key)
		return
	}
	list, err := mm2config.CompileJavaList(v)
	if err != nil {
		return // config/topics-unselected
	}
	r.Saw(key, "%s", v)
	// Only a match-all pattern matches these three unlikely names.
	if list.Matches("zqxj-7_K.vw0") && list.Matches("Y") && list.Matches("3_._-P") {
		r.Warn(key, "%s is %q, which selects every topic", key, v)
		return
	}
	for _, entry := range mm2config.SplitList(v) {
		if prefix, star := strings.CutSuffix(entry, "*"); star && mm2config.IsPlainName(prefix) {
			r.Warn(key, "the entry %q of %s is a regex, in which * only repeats the last character; for all topics that begin with %s, write %s.*", entry, key, prefix, prefix)
		} else if open := unboundedQuantifier(entry); open != "" {
			r.Info(key, "the entry %q of %s has %s: topics that are created later may match", entry, key, open)
		}
	}
}

// unboundedQuantifier returns the first unbounded quantifier in a regex, or "".
func unboundedQuantifier(entry string) string {
	found := ""
	eachByte(entry, func(c byte, rest string) {
		if found == "" && (c == '*' || c == '+') {
			found = string(c)
		}
	})
	return found
}

// eachByte calls do for each byte of a regex that is neither quoted nor in a character class,
// and passes the text that follows the byte.
func eachByte(entry string, do func(c byte, rest string)) {
	for i, inClass := 0, false; i < len(entry); i++ {
		switch c := entry[i]; {
		case c == '\\' && strings.HasPrefix(entry[i+1:], "Q"):
			end := strings.Index(entry[i:], `\E`)
			if end < 0 {
				return
			}
			i += end + 1
		case c == '\\':
			i++
		case inClass:
			inClass = c != ']'
		case c == '[':
			inClass = true
		default:
			do(c, entry[i+1:])
		}
	}
}

func topicsUnquotedDot(_ *Case, s mm2config.Settings, r *Reporter) {
	for _, key := range topicLists() {
		v, _, err := s.Get(key)
		if err != nil {
			continue // config/topics-unselected
		}
		for _, entry := range mm2config.SplitList(v) {
			dots := 0
			eachByte(entry, func(c byte, rest string) {
				if c == '.' && (rest == "" || !strings.ContainsRune("*+?{", rune(rest[0]))) {
					dots++
				}
			})
			if dots > 0 {
				r.Warn(key, "the entry %q of %s has a dot that matches any character; to match only a dot, write %s", entry, key, quotedDots(entry))
			}
		}
	}
}

// quotedDots returns an entry in which the dots that topicsUnquotedDot finds are escaped.
func quotedDots(entry string) string {
	var at []int
	eachByte(entry, func(c byte, rest string) {
		if c == '.' && (rest == "" || !strings.ContainsRune("*+?{", rune(rest[0]))) {
			at = append(at, len(entry)-len(rest)-1)
		}
	})
	for _, i := range slices.Backward(at) {
		entry = entry[:i] + `\` + entry[i:]
	}
	return entry
}

// splitQuantifier matches what remains of a quantifier after a list is split at its comma.
var splitQuantifier = regexp.MustCompile(`\{[0-9]+$`)

func topicsComma(_ *Case, s mm2config.Settings, r *Reporter) {
	for _, key := range topicLists() {
		v, _, err := s.Get(key)
		if err != nil {
			continue // config/topics-unselected
		}
		entries := mm2config.SplitList(v)
		for i, entry := range entries[:max(len(entries)-1, 0)] {
			if open := splitQuantifier.FindString(entry); open != "" && strings.Contains(entries[i+1], "}") && !strings.HasSuffix(strings.TrimSuffix(entry, open), `\`) {
				r.Block(key, "the comma of the quantifier in %s splits the regex into %q and %q", key, entry, entries[i+1])
			}
		}
	}
}

func topicsList(c *Case, s mm2config.Settings, r *Reporter) {
	v, err := c.Facts.MirrorVersion()
	if err != nil || !v.AtLeast(4, 2) {
		return // older versions accept such lists; config/topics-unselected reports an unknown version
	}
	for _, key := range append(topicLists(), "config.properties.exclude") {
		text, _, err := s.Get(key)
		if err != nil {
			continue
		}
		seen := map[string]int{}
		for _, e := range mm2config.SplitList(text) {
			seen[e]++
			switch {
			case e == "" && seen[e] == 1:
				r.Block(key, "an entry of %s is empty", key)
			case e != "" && seen[e] == 2:
				r.Block(key, "the entry %q of %s is listed twice", e, key)
			}
		}
	}
}

func heartbeatsSuffix(c *Case, _ mm2config.Settings, r *Reporter) {
	p, ok := c.policy.Get()
	if !ok || !p.Identity {
		return // config/replication-policy; any other policy renames every topic
	}
	for _, topic := range c.Facts.Topics {
		if p.LooksLikeHeartbeat(topic) && !p.Routed(topic) {
			r.Block(topic, "%s is written to %s", topic, p.Target(topic))
		}
	}
}

func topicsRefresh(c *Case, s mm2config.Settings, r *Reporter) {
	const enabled, interval = "refresh.topics.enabled", "refresh.topics.interval.seconds"
	on, err := s.Flag(enabled, "true")
	if err != nil {
		r.Unmade(enabled, err)
		return
	}
	report := r.Block
	if c.mirror {
		report = r.Warn
	}
	if !on {
		report(enabled, "%s is %s", enabled, s.Config[enabled])
		return
	}
	v, err := s.GetOr(interval, "600")
	if err != nil {
		r.Unmade(interval, err)
		return
	}
	switch n, err := strconv.ParseInt(v, 10, 64); {
	case err != nil: // config/invalid-value
	case n == 0:
		r.Block(interval, "%s is 0", interval)
	case n < 0:
		report(interval, "%s is %d", interval, n)
	case n > int64(time.Hour/time.Second):
		r.Warn(interval, "%s is %d, more than an hour", interval, n)
	}
}

// lintTaskChecks cover the number of tasks and the topics that the connector creates.
func lintTaskChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigTasksMax,
		Title:      "There are enough tasks for the number of partitions",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "tasks.max (default 1) and the partitions of the migration",
		Why:        "Each task has one consumer and one producer, and gets an equal share of the partitions. A single task with many partitions may lag.",
		Remedy:     `Set "tasks.max" to the old job's parallelism. The connector never creates more tasks than there are partitions.`,
		Judge:      withConfig(tasksMax),
	}, {
		ID:         checkid.ConfigReplicationFactor,
		Title:      "The replication factor suits the target cluster",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "replication.factor (default 2), compared with the number of target brokers, if target topics are missing or topics can match new names",
		Why:        "MirrorMaker 2 creates missing topics with this replication factor. If there are too few brokers, the creation fails with only a log message. The connector then shows RUNNING, but waits for the topic forever and copies nothing. With a factor of 1, each partition is stored on only one broker.",
		Remedy:     `Create the target topics in advance. Set "replication.factor" to 3, or to the number of brokers if there are fewer than 3.`,
		Judge:      withConfig(replicationFactor),
	}}
}

// manyPartitions is the most partitions that a single task copies without a warning.
const manyPartitions = 100

func tasksMax(c *Case, s mm2config.Settings, r *Reporter) {
	const key = "tasks.max"
	v, err := s.GetOr(key, "1")
	if err != nil {
		return // only the worker resolves it
	}
	n, err := strconv.Atoi(v)
	if err != nil || n < 1 {
		return // config/invalid-value
	}
	if c.offline {
		if _, set := s.Config[key]; !set {
			r.Info(key, "%s is not set: one task copies everything", key)
		}
		return
	}
	partitions := len(c.measured)
	r.Saw("", "%s for %s", english.Count(n, "task"), english.Count(partitions, "partition"))
	if n == 1 && partitions > manyPartitions {
		r.Warn(key, "one task copies %d partitions", partitions)
	}
}

func replicationFactor(c *Case, s mm2config.Settings, r *Reporter) {
	const key = "replication.factor"
	v, err := s.GetOr(key, "2")
	if err != nil {
		return // only the worker resolves it
	}
	n, err := strconv.Atoi(v)
	if err != nil {
		return // config/invalid-value
	}
	created := c.topicsToCreate(s)
	if len(created) == 0 {
		return
	}
	target, known := c.Facts.Target.Get()
	switch {
	case known && n > len(target.Brokers):
		r.Warn(key, "%s is %d, and the target has %s: %s cannot be created", key, n, english.Count(len(target.Brokers), "broker"), created[0])
	case n == 1 && (!known || len(target.Brokers) > 1):
		r.Warn(key, "%s is 1: %s would have one replica", key, created[0])
	}
}

// topicsToCreate describes the topics that the connector would create: the migration's topics that
// are missing on the target, and future topics if the topics setting can match new names.
func (c *Case) topicsToCreate(s mm2config.Settings) []string {
	var out []string
	p, named := c.policy.Get()
	if target, known := c.Facts.Target.Get(); known && named {
		for _, topic := range c.Facts.Topics {
			if _, exists := target.Topics[p.Target(topic)]; !exists && !p.Routed(topic) {
				out = append(out, "the topic "+p.Target(topic))
			}
		}
	}
	if v, set, err := s.Get("topics"); err == nil && (!set || slices.ContainsFunc(mm2config.SplitList(v), func(e string) bool { return unboundedQuantifier(e) != "" })) {
		out = append(out, "a topic that is discovered later")
	}
	return out
}
