package lint

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func malformedValues(c *Connector) {
	for key, value := range c.Config {
		value = userfile.Trim(value)
		_, _, ofClient := mm2config.ClientSetting(key)
		_, ofCheckpoints := c.Defined.Clients[mm2config.Checkpoint][key]
		switch {
		case key == "name", strings.HasSuffix(key, "client.id"): // any text is valid
		case !ofClient && !ofCheckpoints && !c.Defined.Has(key), repeatsCluster(c.Config, key):
		case slices.ContainsFunc(mm2config.Source(), func(k mm2config.Key) bool { return k.Name == key && k.Wants(value) != "" }): // config/invalid-value
		default:
			if why := malformed(key, value); why != "" {
				c.Block(key, "%s", why)
			}
		}
	}
}

var shadedPrefix = regexp.MustCompile(`^(org\.apache\.flink\.[\w.]*shaded\.)org\.apache\.kafka\.`)

// malformed says why Kafka would not read a trimmed value as it was meant, or returns "".
func malformed(key, value string) string {
	if m := shadedPrefix.FindStringSubmatch(value); m != nil {
		return fmt.Sprintf("%s names a class that exists only in Flink's SQL connector: remove the prefix %s", key, m[1])
	}
	switch {
	case mm2config.Reference(value) != "", offsetmap.IsSecretSetting(key):
	case slices.Contains(topicLists, key):
		return unmatchable(key, value)
	case strings.HasSuffix(key, mm2config.BootstrapServers):
		if _, err := userfile.Brokers(value); err != nil {
			return fmt.Sprintf("%s: %v", key, err)
		}
	case describeStrayText(value) != "":
		shown := offsetmap.RedactSetting(key, value)
		if at := trailingComment.FindStringIndex(shown); at != nil { // a comment may hold a password
			shown = shown[:at[1]] + " ..."
		}
		return fmt.Sprintf("%s is %q%s", key, shown, describeStrayText(value))
	}
	return ""
}

var (
	trailingComment = regexp.MustCompile(`\s(#|//)`)
	inQuotes        = regexp.MustCompile(`^(".*"|'.*')$`)
	// inBrackets matches a list in JSON or YAML syntax. As a regex, it is one character class.
	inBrackets = regexp.MustCompile(`^\[[^\]]*\]$`)
)

// describeStrayText returns a clause that names what Kafka unexpectedly takes as part of a value, or "".
func describeStrayText(value string) string {
	switch {
	case trailingComment.MatchString(value):
		return ": a comment after a value is part of the value"
	case inQuotes.MatchString(value):
		return ": the quotes are part of the value"
	}
	return describeLookalike(value)
}

// describeLookalike returns a clause that names an invisible or full-width character, or "".
func describeLookalike(text string) string {
	if odd := userfile.Lookalike(text); odd != "" {
		return ": it contains " + odd
	}
	return ""
}

// unmatchable describes the first entry of a list of regexes that cannot match a topic name,
// or returns "".
func unmatchable(key, list string) string {
	switch {
	case list == "" && key == "topics":
		return "topics is empty, which selects no topic"
	case inBrackets.MatchString(list):
		return fmt.Sprintf("%s is %q, which matches only names of one character: remove the brackets", key, list)
	}
	for _, entry := range mm2config.SplitList(list) {
		if mm2config.IsPlainName(entry) {
			continue
		}
		re, err := syntax.Parse(entry, syntax.Perl)
		if splitQuantifier.MatchString(entry) {
			break // config/topics-comma
		} else if err != nil {
			continue // config/topics-unselected
		}
		if char := illegalLiteral(re); char != "" {
			why := describeStrayText(entry)
			if why == "" {
				why = fmt.Sprintf(": a topic name cannot contain %q", char)
			}
			return fmt.Sprintf("no topic name can match the entry %q of %s%s", entry, key, why)
		}
	}
	return ""
}

// illegalLiteral returns a character that a regex, or one of its alternatives, requires and
// that no topic name has. It returns "" if there is none.
func illegalLiteral(re *syntax.Regexp) string {
	switch {
	case re.Op == syntax.OpStar, re.Op == syntax.OpQuest, re.Op == syntax.OpRepeat && re.Min == 0:
		return ""
	case re.Op == syntax.OpLiteral:
		for _, char := range re.Rune {
			if !topicText.MatchString(string(char)) {
				return string(char)
			}
		}
	}
	for _, sub := range re.Sub {
		if char := illegalLiteral(sub); char != "" {
			return char
		}
	}
	return ""
}
