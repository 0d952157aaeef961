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
)

// topicConfigChecks cover how topics are selected, named and created, and the number of tasks.
var topicConfigChecks = judges{
	checkid.ConfigTopicsUnselected:  withConfig(topicsUnselected),
	checkid.ConfigTopicsUnplanned:   withConfig(topicsUnplanned),
	checkid.ConfigTopicsWide:        withConfig(topicsWide),
	checkid.ConfigTopicsUnquotedDot: withConfig(topicsUnquotedDot),
	checkid.ConfigTopicsComma:       withConfig(topicsComma),
	checkid.ConfigTopicsList:        withConfig(topicsList),
	checkid.ConfigHeartbeatsSuffix:  withConfig(heartbeatsSuffix),
	checkid.ConfigTopicsRefresh:     withConfig(topicsRefresh),
	checkid.ConfigTasksMax:          withConfig(tasksMax),
	checkid.ConfigReplicationFactor: withConfig(replicationFactor),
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
