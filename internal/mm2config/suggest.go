package mm2config

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Suggestion is a valid config key that the user may have meant instead of an unknown one.
type Suggestion struct {
	Key   string
	Typos int // letters that differ; 0 where the words are the same in another order or spelling
	Words int // words that only one of the two keys has
}

// MostTypos is the largest edit distance that counts as a misspelling, for keys of any length.
const MostTypos = 2

// Suggest returns the candidates that are most similar to a key, compared by letters or else by
// words. The result may be empty, or hold several equally similar candidates.
func Suggest(key string, candidates []string) []Suggestion {
	var near []Suggestion
	words := wordsOf(key)
	for _, c := range candidates {
		if d := typos(key, c); d <= MostTypos && d < len(key)/2 {
			near = append(near, Suggestion{c, d, 0})
			continue
		}
		differ, shared := compareWords(words, wordsOf(c))
		similar := differ <= 2 && shared >= 2
		if differ == 0 || similar {
			near = append(near, Suggestion{c, MostTypos + 1, differ})
		}
	}
	slices.SortFunc(near, func(a, b Suggestion) int {
		return cmp.Or(cmp.Compare(a.Typos, b.Typos), cmp.Compare(a.Words, b.Words), cmp.Compare(a.Key, b.Key))
	})
	near = slices.CompactFunc(near, func(a, b Suggestion) bool { return a.Key == b.Key })
	for i, s := range near {
		if s.Typos != near[0].Typos || s.Words != near[0].Words {
			return near[:i]
		}
	}
	return near
}

// typos is the Damerau-Levenshtein distance of two texts, with no letter moved
// twice (optimal string alignment).
func typos(a, b string) int {
	if d := len(a) - len(b); d > MostTypos || -d > MostTypos {
		return MostTypos + 1
	}
	before, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := range len(a) {
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			row[j+1] = min(last[j+1]+1, row[j]+1, last[j]+cost)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
		before, last, row = last, row, before
	}
	return last[len(b)]
}

var camel = regexp.MustCompile(`([a-z0-9])([A-Z])`)

// wordsOf returns the words of a key, sorted. sourceClusterAlias and source.cluster.alias
// have the same words.
func wordsOf(key string) []string {
	words := strings.FieldsFunc(strings.ToLower(camel.ReplaceAllString(key, "$1.$2")), func(r rune) bool { return strings.ContainsRune(".-_ /:", r) })
	slices.Sort(words)
	return words
}

// compareWords counts the words that only one list has, and the words that both have.
func compareWords(a, b []string) (differ, shared int) {
	for _, word := range a {
		if i := slices.Index(b, word); i >= 0 { // both lists are sorted
			shared++
			b = b[i+1:]
			differ += i
		} else {
			differ++
		}
	}
	return differ + len(b), shared
}
