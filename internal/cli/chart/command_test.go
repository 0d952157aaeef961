package chart

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestSplitWords_ReadsWhatJoinWordsWrites(t *testing.T) {
	t.Parallel()
	words := []string{"rollback", "--reason", `it's "off", see C:\log`, "", "李 雷", "$HOME"}
	if got, err := splitWords(joinWords(words)); err != nil || !slices.Equal(got, words) {
		t.Errorf("got %q, %v; want %q", got, err, words)
	}
}

func TestCommand_ChangesUnlessItOnlyReads(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, flag, value string
		want              bool
	}{
		{"cutover", "dry-run", "true", false},
		{"cutover", "dry-run", "false", true},
		{"cutover", "no-start", "true", true},
		{"update", "repair", "true", false},
		{"update", "approve", "sha256:1", true},
		{"rollback", "choices", "true", false},
		{"rollback", "", "", true},
		{"watch", "follow", "true", false},
		{"watch", "acknowledge-duplicates", "3", true},
		{"proof merge", "", "", false},
		{"start", "digest", "x", true},
		{"restore", "", "", true},
		{"rehearse", "", "", true},
	} {
		if got := (Command{Name: c.name, Flags: map[string]string{c.flag: c.value}}).changes(); got != c.want {
			t.Errorf("%s --%s=%s: changes = %t, want %t", c.name, c.flag, c.value, got, c.want)
		}
	}
}

func TestBlock_KeepsTheCauseAndTheNextStepOfALongResult(t *testing.T) {
	t.Parallel()
	got := block([]string{"cause:\tone ", strings.Repeat("李", 5000), "next: step"})
	if !strings.HasPrefix(got, "cause: one\n") || !strings.HasSuffix(got, "\nnext: step\n") || len(got) > longestResult+100 || !utf8.ValidString(got) {
		t.Errorf("got %d bytes:\n%s", len(got), got)
	}
}
