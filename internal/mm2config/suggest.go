package mm2config

import (
	"regexp"
	"slices"
	"strings"
)

// The distances that [Suggest] returns. Each word that only one of two keys has adds 1 to SameWords.
const (
	MostTypos = 2             // the largest edit distance that counts as a misspelling, for keys of any length
	SameWords = MostTypos + 1 // the keys have the same words, in another order or style
)

// Suggest returns the candidates that are most similar to a key, sorted, and their distance from it.
// It compares letters, or else words. The result is nil if no candidate is similar.
func Suggest(key string, candidates []string) (nearest []string, distance int) {
	const mostOtherWords = 2
	var byDistance [SameWords + mostOtherWords + 1][]string
	words := wordsOf(key)
	for _, c := range candidates {
		differ, shared := compareWords(words, wordsOf(c))
		similar := differ <= mostOtherWords && shared >= 2
		if d := typos(key, c); d <= MostTypos && d < len(key)/2 {
			byDistance[d] = append(byDistance[d], c)
		} else if differ == 0 || similar {
			byDistance[SameWords+differ] = append(byDistance[SameWords+differ], c)
		}
	}
	for distance, keys := range byDistance {
		if keys != nil {
			slices.Sort(keys)
			return slices.Compact(keys), distance
		}
	}
	return nil, 0
}

// typos is the Damerau-Levenshtein distance of two texts, with no letter moved
// twice (optimal string alignment). A distance above MostTypos is not exact.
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
		if slices.Min(row) > MostTypos { // no later row has less
			return MostTypos + 1
		}
		before, last, row = last, row, before
	}
	return last[len(b)]
}

var camel = regexp.MustCompile(`([a-z0-9])([A-Z])`)

// wordsOf returns the words of a key, sorted. sourceClusterAlias and source.cluster.alias
// have the same words.
func wordsOf(key string) []string {
	if key != strings.ToLower(key) {
		key = strings.ToLower(camel.ReplaceAllString(key, "$1.$2"))
	}
	words := strings.FieldsFunc(key, func(r rune) bool { return strings.ContainsRune(".-_ /:", r) })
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
