package catalog

import (
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEveryEntryHasItsFieldsInOrder(t *testing.T) {
	want := []string{"id", "title", "severity", "waiver", "examines", "why", "remedy"}
	line := regexp.MustCompile(`^(?:([a-z]+): +| {10})\S(.*\S)?$`)
	names, err := fs.Glob(files, "*")
	if err != nil || len(names) == 0 {
		t.Fatalf("files %v, error %v", names, err)
	}
	for _, name := range names {
		text, _ := files.ReadFile(name)
		last := ""
		for entry := range strings.SplitSeq(strings.TrimSuffix(string(text), "\n"), "\n\n") {
			lines := strings.Split(entry, "\n")
			id := strings.TrimSpace(strings.TrimPrefix(lines[0], "id:"))
			if !strings.HasPrefix(id, strings.TrimSuffix(name, ".txt")+"/") || id <= last {
				t.Errorf("%s: %q follows %q, want the ids of the file's area, sorted and each only once", name, id, last)
			}
			last = id
			var fields []string
			for _, l := range lines {
				switch m := line.FindStringSubmatch(l); {
				case m == nil:
					t.Errorf("%s: %s: want FIELD: VALUE, or ten spaces and more of the value, got %q", name, id, l)
				case m[1] != "":
					fields = append(fields, m[1])
				}
			}
			if !slices.Equal(fields, want) {
				t.Errorf("%s: %s has the fields %v, want %v", name, id, fields, want)
			}
		}
	}
}

func TestLookup_JoinsContinuedLines(t *testing.T) {
	e, known := Lookup("target/topic-missing")
	if !known || len(e.Why) < 200 || strings.Contains(e.Why, "  ") || strings.Contains(e.Why, "\n") {
		t.Errorf("got %+v, %t, want the reason on one line", e, known)
	}
	if e, known := Lookup(""); known {
		t.Errorf("the empty id has the entry %+v", e)
	}
}
