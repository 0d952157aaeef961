package lint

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
var topicConfigChecks = checks{
	checkid.ConfigTopicsUnselected:  topicsUnselected,
	checkid.ConfigTopicsWide:        topicsWide,
	checkid.ConfigTopicsUnquotedDot: topicsUnquotedDot,
	checkid.ConfigTopicsComma:       topicsComma,
	checkid.ConfigTopicsList:        topicsList,
	checkid.ConfigHeartbeatsSuffix:  heartbeatsSuffix,
	checkid.ConfigTopicsRefresh:     topicsRefresh,
	checkid.ConfigTasksMax:          tasksMax,
	checkid.ConfigReplicationFactor: replicationFactor,
}

func topicsUnselected(c *Connector) {
	if _, named := c.Policy.Get(); named && c.Offline && c.Selection.Err() != nil {
		_, invalid := errors.AsType[*syntax.Error](c.Selection.Err())
		switch {
		case slices.ContainsFunc(topicLists(), func(key string) bool { return malformed(key, userfile.Trim(c.Settings.Config[key])) != "" }):
			return // config/malformed-value
		case c.Mirror && !invalid: // Java may well accept it, and only a plan needs the selection
			c.Info("topics", "the topic selection was not checked: %v", c.Selection.Err())
			return
		}
	}
	selection, ok := c.Selected()
	if !ok {
		return
	}
	for _, topic := range c.Topics {
		if v := selection.Select(topic); !v.Copied {
			c.Block(topic, "the migration has the topic %s, but the connector would not copy it: %s", topic, v.Reason)
		}
	}
	for _, topic := range c.Earlier {
		if v := selection.Select(topic); !v.Copied && !slices.Contains(c.Topics, topic) {
			c.Block(topic, "an earlier plan has the topic %s, but the connector would not copy it any more: %s", topic, v.Reason)
		}
	}
}

// topicLists are the keys whose values are lists of regexes.
func topicLists() []string { return []string{"topics", "topics.exclude"} }

func topicsWide(c *Connector) {
	const key = "topics"
	v, set, err := c.Settings.Get(key)
	if err != nil {
		return // config/topics-unselected
	}
	if !set {
		c.Warn(key, "%s is not set, which selects every topic", key)
		return
	}
	list, err := mm2config.CompileJavaList(v)
	if err != nil {
		return // config/topics-unselected
	}
	c.Saw(key, "%s", v)
	// Only a match-all pattern matches these three unlikely names.
	if list.Matches("zqxj-7_K.vw0") && list.Matches("Y") && list.Matches("3_._-P") {
		c.Warn(key, "%s is %q, which selects every topic", key, v)
		return
	}
	for _, entry := range mm2config.SplitList(v) {
		if prefix, star := strings.CutSuffix(entry, "*"); star && mm2config.IsPlainName(prefix) {
			c.Warn(key, "the entry %q of %s is a regex, in which * only repeats the last character; for all topics that begin with %s, write %s.*", entry, key, prefix, prefix)
		} else if open := unboundedQuantifier(entry); open != "" {
			c.Info(key, "the entry %q of %s has %s: topics that are created later may match", entry, key, open)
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

func topicsUnquotedDot(c *Connector) {
	for _, key := range topicLists() {
		v, _, err := c.Settings.Get(key)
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
				c.Warn(key, "the entry %q of %s has a dot that matches any character; to match only a dot, write %s", entry, key, quotedDots(entry))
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

func topicsComma(c *Connector) {
	for _, key := range topicLists() {
		v, _, err := c.Settings.Get(key)
		if err != nil {
			continue // config/topics-unselected
		}
		entries := mm2config.SplitList(v)
		for i, entry := range entries[:max(len(entries)-1, 0)] {
			if open := splitQuantifier.FindString(entry); open != "" && strings.Contains(entries[i+1], "}") && !strings.HasSuffix(strings.TrimSuffix(entry, open), `\`) {
				c.Block(key, "the comma of the quantifier in %s splits the regex into %q and %q", key, entry, entries[i+1])
			}
		}
	}
}

func topicsList(c *Connector) {
	v, err := c.Version, c.VersionErr
	if err != nil || !v.AtLeast(4, 2) {
		return // older versions accept such lists; config/topics-unselected reports an unknown version
	}
	for _, key := range append(topicLists(), "config.properties.exclude") {
		text, _, err := c.Settings.Get(key)
		if err != nil {
			continue
		}
		seen := map[string]int{}
		for _, e := range mm2config.SplitList(text) {
			seen[e]++
			switch {
			case e == "" && seen[e] == 1:
				c.Block(key, "an entry of %s is empty", key)
			case e != "" && seen[e] == 2:
				c.Block(key, "the entry %q of %s is listed twice", e, key)
			}
		}
	}
}

func heartbeatsSuffix(c *Connector) {
	p, ok := c.Policy.Get()
	if !ok || !p.Identity {
		return // config/replication-policy; any other policy renames every topic
	}
	for _, topic := range c.Topics {
		if p.LooksLikeHeartbeat(topic) && !p.Routed(topic) {
			c.Block(topic, "%s is written to %s", topic, p.Target(topic))
		}
	}
}

func topicsRefresh(c *Connector) {
	const enabled, interval = "refresh.topics.enabled", "refresh.topics.interval.seconds"
	on, err := c.Settings.Flag(enabled, "true")
	if err != nil {
		c.Unmade(enabled, err)
		return
	}
	report := c.Block
	if c.Mirror {
		report = c.Warn
	}
	if !on {
		report(enabled, "%s is %s", enabled, c.Settings.Config[enabled])
		return
	}
	v, err := c.Settings.GetOr(interval, "600")
	if err != nil {
		c.Unmade(interval, err)
		return
	}
	switch n, err := strconv.ParseInt(v, 10, 64); {
	case err != nil: // config/invalid-value
	case n == 0:
		c.Block(interval, "%s is 0", interval)
	case n < 0:
		report(interval, "%s is %d", interval, n)
	case n > int64(time.Hour/time.Second):
		c.Warn(interval, "%s is %d, more than an hour", interval, n)
	}
}

// manyPartitions is the most partitions that a single task copies without a warning.
const manyPartitions = 100

func tasksMax(c *Connector) {
	const key = "tasks.max"
	v, err := c.Settings.GetOr(key, "1")
	if err != nil {
		return // only the worker resolves it
	}
	n, err := strconv.Atoi(v)
	if err != nil || n < 1 {
		return // config/invalid-value
	}
	if c.Offline {
		if _, set := c.Settings.Config[key]; !set {
			c.Info(key, "%s is not set: one task copies everything", key)
		}
		return
	}
	partitions := c.Partitions
	c.Saw("", "%s for %s", english.Count(n, "task"), english.Count(partitions, "partition"))
	if n == 1 && partitions > manyPartitions {
		c.Warn(key, "one task copies %d partitions", partitions)
	}
}

func replicationFactor(c *Connector) {
	const key = "replication.factor"
	v, err := c.Settings.GetOr(key, "2")
	if err != nil {
		return // only the worker resolves it
	}
	n, err := strconv.Atoi(v)
	if err != nil {
		return // config/invalid-value
	}
	created := c.topicsToCreate()
	if len(created) == 0 {
		return
	}
	brokers, known := c.TargetBrokers.Get()
	switch {
	case known && n > brokers:
		c.Warn(key, "%s is %d, and the target has %s: %s cannot be created", key, n, english.Count(brokers, "broker"), created[0])
	case n == 1 && (!known || brokers > 1):
		c.Warn(key, "%s is 1: %s would have one replica", key, created[0])
	}
}

// topicsToCreate describes the topics that the connector would create: the migration's topics that
// are missing on the target, and future topics if the topics setting can match new names.
func (c *Connector) topicsToCreate() []string {
	var out []string
	for _, topic := range c.Uncreated {
		out = append(out, "the topic "+topic)
	}
	if v, set, err := c.Settings.Get("topics"); err == nil && (!set || slices.ContainsFunc(mm2config.SplitList(v), func(e string) bool { return unboundedQuantifier(e) != "" })) {
		out = append(out, "a topic that is discovered later")
	}
	return out
}

// Selected returns the topic selector, or reports that the selection is unknown.
// An unknown naming policy is left to config/replication-policy.
func (c *Connector) Selected() (*mm2config.Selector, bool) {
	selection, ok := c.Selection.Get()
	if _, named := c.Policy.Get(); named && !ok {
		c.Unmade("topics", c.Selection.Err())
	}
	return selection, ok
}
