package hint

import (
	"cmp"
	_ "embed" // for names.txt
	"slices"
	"strings"
)

//go:embed names.txt
var namesText string

// withoutFile is the column of names.txt after those of the audiences.
const withoutFile = ForChart + 1

// names holds the rows of names.txt by reference.
var names = func() map[string][4]string {
	rows := map[string][4]string{}
	for line := range strings.Lines(namesText) {
		cells := strings.Split(line, "|")
		var row [4]string
		for i, cell := range cells[1:min(len(cells), len(row)+1)] {
			row[i] = strings.TrimSpace(cell)
		}
		rows[strings.TrimSpace(cells[0])] = row
	}
	return rows
}()

func (r Reader) setting(key string) string {
	row := names["set:"+key]
	if r.NoFile && row[withoutFile] != "" {
		return row[withoutFile]
	}
	return cmp.Or(row[r.Audience], key)
}

// step returns the reader's name for a step. A step that Go does not have is named as a command.
func (r Reader) step(s Step) string {
	if r.Audience != ForGo {
		return r.Command(s)
	}
	for n := len(s); n > 0; n-- {
		if row, known := names["run:"+strings.Join(s[:n], " ")]; known {
			return row[ForGo]
		}
	}
	return "the command " + strings.Join(s, " ")
}

// readsFile reports whether the step needs -f.
func (s Step) readsFile() bool {
	if len(s) == 0 {
		return true
	}
	ownSavepoint := s[0] == "inspect" && len(s) > 1
	return !ownSavepoint && !slices.Contains(s, "--help") && !slices.Contains([]string{"audit", "compare", "config", "explain", "init"}, s[0])
}
