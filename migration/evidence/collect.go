package evidence

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Skipped is a file that [Collect] left out, with the reason.
type Skipped struct {
	Name string
	Why  string
}

// Collect reads the files in dir that belong in the bundle for plan.json. It reports as
// skipped the files that belong to another plan, such as a replaced one, and those that are
// not evidence. All plans and drafts are collected, because earlier waves and replaced plans are
// part of the history. Directories, links and hidden files are ignored. A byte order mark and
// CRLF line ends, which git or an editor may have added, are removed.
//
// It returns an error if plan.json is not a valid plan, or if a file cannot be read.
func Collect(dir string) (files []File, left []Skipped, err error) {
	raw, err := userfile.ReadKind(filepath.Join(dir, evidencePlan), offsetmap.PlanKind)
	if err != nil {
		return nil, nil, fmt.Errorf("collect evidence: %w", err)
	}
	plan, err := offsetmap.DecodePlan(raw)
	if err != nil {
		return nil, nil, fmt.Errorf("collect evidence: %s: %w", filepath.Join(dir, evidencePlan), err)
	}
	digest := plan.Digest // the rows need not stay in memory
	all, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, fmt.Errorf("collect evidence: %w", err)
	}
	for _, entry := range all {
		if !entry.Type().IsRegular() || strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		f := File{Name: entry.Name()}
		switch filepath.Ext(f.Name) {
		case ".json", jsonLines, ".html", ".md":
		default:
			left = append(left, Skipped{f.Name, "not an evidence file"})
			continue
		}
		if f.Content = raw; f.Name != evidencePlan {
			f.Content, err = userfile.ReadStored(filepath.Join(dir, f.Name))
		}
		if err != nil {
			return nil, nil, fmt.Errorf("collect evidence: %w", err)
		}
		if role, err := evidenceRole(f); err != nil {
			left = append(left, Skipped{f.Name, err.Error()})
		} else if of := planOf(role, f.Content); of != "" && of != digest {
			left = append(left, Skipped{f.Name, "belongs to another plan, " + of})
		} else {
			files = append(files, f)
		}
	}
	return files, left, nil
}

// planOf returns the digest of the plan that a file belongs to, or "" if the file names
// none.
func planOf(role Role, content []byte) string {
	var of struct {
		Plan json.RawMessage `json:"plan"`
		Body struct {
			Plan string `json:"plan"`
		} `json:"body"`
	}
	if role == RolePlan || role == RoleOtherPlan || json.Unmarshal(content, &of) != nil {
		return ""
	}
	var digest string
	var document struct {
		Digest string `json:"digest"`
	}
	switch {
	case role == RoleBackup:
		return of.Body.Plan
	case json.Unmarshal(of.Plan, &digest) == nil:
		return digest
	case json.Unmarshal(of.Plan, &document) == nil:
		return document.Digest
	}
	return ""
}
