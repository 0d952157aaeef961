package lint

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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
		case slices.ContainsFunc(topicLists, func(key string) bool { return malformed(key, userfile.Trim(c.Config[key])) != "" }):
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
		if copied, reason := selection.Select(topic); !copied {
			c.Block(topic, "the migration has the topic %s, but the connector would not copy it: %s", topic, reason)
		}
	}
	for _, topic := range c.Earlier {
		if copied, reason := selection.Select(topic); !copied && !slices.Contains(c.Topics, topic) {
			c.Block(topic, "an earlier plan has the topic %s, but the connector would not copy it any more: %s", topic, reason)
		}
	}
}

// topicLists are the keys whose values are lists of regexes.
var topicLists = []string{"topics", "topics.exclude"}

// entries returns the entries of a list. It returns none if only the worker can resolve the list, which
// config/topics-unselected reports.
func (c *Connector) entries(key string) []string {
	v, _, _ := c.Get(key)
	return mm2config.SplitList(v)
}

func topicsWide(c *Connector) {
	const key = "topics"
	v, set, errGet := c.Get(key)
	if !set {
		c.Warn(key, "topics is not set, which selects every topic")
		return
	}
	list, err := mm2config.CompileJavaList(v)
	if errGet != nil || err != nil {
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
			c.Warn(key, "the entry %q of %s is a regex, in which * only repeats the last character; for all topics that begin with %s, write %s.*",
				entry, key, prefix, prefix)
		} else if open := unboundedQuantifier(entry); open != "" {
			c.Info(key, "the entry %q of %s has %s: topics that are created later may match", entry, key, open)
		}
	}
}

// unboundedQuantifier returns the first unbounded quantifier in a regex, or "".
func unboundedQuantifier(entry string) string {
	return unbounded.FindString(literalParts.ReplaceAllString(entry, ""))
}

// These patterns match the parts of a regex in which a dot or a quantifier has no special meaning.
// A part that is not closed reaches to the end.
const (
	quotedText  = `\\Q.*?(?:\\E|$)|\\.?`
	literalPart = `(?s)` + quotedText + `|\[(?:` + quotedText + `|[^\]])*\]?`
)

var (
	literalParts = regexp.MustCompile(literalPart)
	// literalPartsAndDots also matches each dot, together with the start of its quantifier.
	literalPartsAndDots = regexp.MustCompile(literalPart + `|\.[*+?{]?`)
	unbounded           = regexp.MustCompile(`[*+]`)
)

func topicsUnquotedDot(c *Connector) {
	for _, key := range topicLists {
		for _, entry := range c.entries(key) {
			if quoted := quotedDots(entry); quoted != entry {
				c.Warn(key, "the entry %q of %s has a dot that matches any character; to match only a dot, write %s", entry, key, quoted)
			}
		}
	}
}

// quotedDots returns an entry in which each dot without a quantifier is escaped.
func quotedDots(entry string) string {
	return literalPartsAndDots.ReplaceAllStringFunc(entry, func(part string) string {
		if part == "." {
			return `\.`
		}
		return part
	})
}

// splitQuantifier matches what remains of a quantifier after a list is split at its comma.
var splitQuantifier = regexp.MustCompile(`\{[0-9]+$`)

func topicsComma(c *Connector) {
	for _, key := range topicLists {
		entries := c.entries(key)
		for i, entry := range entries[:max(len(entries)-1, 0)] {
			if open := splitQuantifier.FindString(entry); open != "" && strings.Contains(entries[i+1], "}") && !strings.HasSuffix(strings.TrimSuffix(entry, open), `\`) {
				c.Block(key, "the comma of the quantifier in %s splits the regex into %q and %q", key, entry, entries[i+1])
			}
		}
	}
}

func topicsList(c *Connector) {
	if !c.Version.AtLeast(4, 2) {
		return // older versions accept such lists; config/topics-unselected reports an unknown version
	}
	for _, key := range []string{"topics", "topics.exclude", "config.properties.exclude"} {
		seen := map[string]int{}
		for _, e := range c.entries(key) {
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
	p, _ := c.Policy.Get()
	if !p.Identity {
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
	report := c.blockIf(!c.Mirror)
	on, ok := c.flag(enabled)
	if ok && !on {
		report(enabled, "%s is %s", enabled, c.Config[enabled])
	}
	if !on {
		return
	}
	v, _ := c.value(interval, "600")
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
	switch n, ok := c.number(key, "1"); {
	case !ok || n < 1:
	case !c.Offline:
		c.Saw("", "%s for %s", english.Count(n, "task"), english.Count(c.Partitions, "partition"))
		if n == 1 && c.Partitions > manyPartitions {
			c.Warn(key, "one task copies %d partitions", c.Partitions)
		}
	case !c.IsSet(key):
		c.Info(key, "tasks.max is not set: one task copies everything")
	}
}

func replicationFactor(c *Connector) {
	const key = "replication.factor"
	n, ok := c.number(key, "2")
	if !ok {
		return
	}
	created := c.topicToCreate()
	brokers, known := c.TargetBrokers.Get()
	mayHaveSeveral := !known || brokers > 1
	switch {
	case created == "":
	case known && n > brokers:
		c.Warn(key, "%s is %d, and the target has %s: %s cannot be created", key, n, english.Count(brokers, "broker"), created)
	case n == 1 && mayHaveSeveral:
		c.Warn(key, "%s is 1: %s would have one replica", key, created)
	}
}

// topicToCreate describes a topic that the connector would create: one of the migration that is missing
// on the target, or a future one if the topics setting can match new names. It returns "" if there is none.
func (c *Connector) topicToCreate() string {
	open := slices.ContainsFunc(c.entries("topics"), func(e string) bool { return unboundedQuantifier(e) != "" })
	switch {
	case len(c.Uncreated) > 0:
		return "the topic " + c.Uncreated[0]
	case open || !c.IsSet("topics"):
		return "a topic that is discovered later"
	}
	return ""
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
