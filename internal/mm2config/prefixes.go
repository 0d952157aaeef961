package mm2config

import (
	"regexp/syntax"
	"slices"
	"strings"
)

// UnescapeDots turns the regexes that spell out topics into their names, in an entry or in a whole list.
func UnescapeDots(regexes string) string { return strings.ReplaceAll(regexes, `\.`, ".") }

// isTopicName reports whether an entry is a topic's name. A bare dot is taken as a dot.
func isTopicName(entry string) bool {
	return IsPlainName(strings.ReplaceAll(UnescapeDots(entry), ".", "_"))
}

// Readable returns a list of regexes without the backslashes in the entries that are just a topic's name.
func Readable(list string) string {
	entries := SplitList(list)
	for i, entry := range entries {
		if isTopicName(entry) {
			entries[i] = UnescapeDots(entry)
		}
	}
	return strings.Join(entries, ",")
}

// Patterns returns the entries of the setting topics that are not just a topic's name. It returns none if
// only the worker can resolve the setting.
func (s Settings) Patterns() []string {
	topics, _ := s.GetOr("topics", ".*")
	return slices.DeleteFunc(SplitList(topics), isTopicName)
}

// NamesAndPrefixes returns what ACLs must cover for a list of regexes: the names that the list
// spells out, and prefixes of all other names that it matches. The prefix "" stands for any name.
// Both results are sorted.
func NamesAndPrefixes(value string) (names, prefixes []string) {
	for _, entry := range SplitList(value) {
		if isTopicName(entry) {
			names = append(names, UnescapeDots(entry))
			continue
		}
		beginnings := []beginning{{}}
		if re, err := syntax.Parse(lookahead.ReplaceAllString(entry, "$1(?:)$3"), syntax.Perl); err == nil {
			beginnings = beginningsOf(re)
		}
		for _, b := range beginnings {
			if !b.whole {
				prefixes = append(prefixes, b.text)
			} else if b.text != "" {
				names = append(names, b.text)
			}
		}
	}
	slices.Sort(names)
	slices.Sort(prefixes)
	var shortest []string
	for _, prefix := range prefixes {
		if len(shortest) == 0 || !strings.HasPrefix(prefix, shortest[len(shortest)-1]) {
			shortest = append(shortest, prefix)
		}
	}
	return slices.Compact(names), shortest
}

// A beginning is the text with which some matches begin, or which they consist of.
type beginning struct {
	text  string
	whole bool
}

// mostBeginnings limits the alternatives that are spelled out, and so the number of ACLs.
const mostBeginnings = 16

// beginningsOf returns beginnings that cover every match.
func beginningsOf(re *syntax.Regexp) []beginning {
	var all []beginning
	switch {
	case re.Op == syntax.OpLiteral && re.Flags&syntax.FoldCase == 0:
		all = []beginning{{string(re.Rune), true}}
	case re.Op == syntax.OpEmptyMatch, re.Op == syntax.OpBeginText, re.Op == syntax.OpEndText:
		all = []beginning{{"", true}}
	case re.Op == syntax.OpCharClass: // the parser turns a|b into [ab]
		for pair := range slices.Chunk(re.Rune, 2) {
			for r := pair[0]; r <= pair[1] && len(all) <= mostBeginnings; r++ {
				all = append(all, beginning{string(r), true})
			}
		}
	case re.Op == syntax.OpCapture, re.Op == syntax.OpAlternate:
		for _, sub := range re.Sub {
			all = append(all, beginningsOf(sub)...)
		}
	case re.Op == syntax.OpConcat:
		return concatenate(re.Sub)
	}
	if len(all) == 0 || len(all) > mostBeginnings {
		return []beginning{{}}
	}
	return all
}

func concatenate(parts []*syntax.Regexp) []beginning {
	all := []beginning{{"", true}}
	for _, part := range parts {
		next := beginningsOf(part)
		if len(all)*len(next) > mostBeginnings {
			next = []beginning{{}}
		}
		var longer []beginning
		for _, b := range all {
			if !b.whole {
				longer = append(longer, b)
				continue
			}
			for _, n := range next {
				longer = append(longer, beginning{b.text + n.text, n.whole})
			}
		}
		all = longer
	}
	return all
}
