package mm2config

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// CompileJobPattern compiles the Java regex by which a job selects its topics. It also returns a regex for
// the connector's topics that matches the same names. That one has no range such as {1,3}, because Kafka
// splits the list at the comma, and no class such as \p{Alpha}.
func CompileJobPattern(pattern string) (list JavaList, entry string, err error) {
	entry = classOrProperty.ReplaceAllStringFunc(pattern, func(class string) string {
		if class[0] != '[' {
			class = "[" + class + "]"
		}
		return posixClasses.Replace(class)
	})
	entry = repeatedRange.ReplaceAllStringFunc(entry, withoutComma)
	if list, err = CompileJavaList(entry); err != nil {
		err = fmt.Errorf("%w. Write the pattern with only classes such as [a-z], groups, alternatives and quantifiers, "+
			"and join lookaheads as in orders-(?!a|b).*; or leave out the pattern, and only today's topics are migrated", err)
	}
	return list, entry, err
}

// TopicEntries returns the entries of the setting topics that select a job's pattern, which may be empty, and each topic that it does not match.
func TopicEntries(pattern string, topics []string) (entries []string, _ error) {
	matcher, entry, err := CompileJobPattern(pattern)
	if err != nil {
		return nil, err
	}
	if pattern != "" {
		entries = []string{entry}
	}
	for _, topic := range topics {
		if pattern == "" || !matcher.Matches(topic) {
			entries = append(entries, strings.ReplaceAll(topic, ".", `\.`))
		}
	}
	return entries, nil
}

var (
	classOrProperty = regexp.MustCompile(`\[[^\]]*\]|\\p\{\w+\}`)
	// posixClasses has those classes of java.util.regex.Pattern that suit a topic name.
	posixClasses = strings.NewReplacer(
		`\p{Lower}`, "a-z", `\p{Upper}`, "A-Z", `\p{Alpha}`, "a-zA-Z", `\p{Digit}`, "0-9", `\p{Alnum}`, "a-zA-Z0-9", `\p{XDigit}`, "0-9a-fA-F")
	// repeatedRange matches an escape, a class, a group without inner groups, or a character, and then {least,most}.
	repeatedRange = regexp.MustCompile(`(\\.|\[[^\]]*\]|\([^()]*\)|[\w.-])\{(\d{1,3}),(\d{0,3})\}`)
)

// withoutComma rewrites a match of repeatedRange. It nests the optional repetitions, because Java
// backtracks exponentially over a sequence of them.
func withoutComma(repeated string) string {
	parts := repeatedRange.FindStringSubmatch(repeated)
	atom := parts[1]
	required := atom + "{" + parts[2] + "}"
	if parts[3] == "" {
		return required + atom + "*"
	}
	least, _ := strconv.Atoi(parts[2])
	most, _ := strconv.Atoi(parts[3])
	if most < least {
		return repeated // Java refuses it too
	}
	return required + strings.Repeat("(?:"+atom, most-least) + strings.Repeat(")?", most-least)
}
