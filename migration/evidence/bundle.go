// Package evidence bundles a migration's files, and audits such a bundle offline.
package evidence

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Kind is the kind of the manifest, which is the first file of an evidence bundle.
const Kind = "Evidence"

// A Bundle holds the files of one migration, for archiving and offline audit.
// [Bundle.Encode] packs the files into one archive, [Read] unpacks it, and [Bundle.Audit]
// checks them.
//
// The digest covers every byte of the files. Record it elsewhere, such as in a ticket, to
// show later that the bundle is unchanged. A bundle packed from other files has a different
// digest.
type Bundle struct {
	APIVersion string   `json:"apiVersion"`
	Kind       string   `json:"kind"`
	Digest     string   `json:"digest"` // offsetmap.Digest of the body
	Body       Manifest `json:"body"`

	contents map[string][]byte
}

// Manifest lists what is in a bundle.
type Manifest struct {
	Tool      offsetmap.Tool `json:"tool"` // the program that packed it
	Plan      string         `json:"plan"` // digest
	Connector string         `json:"connector"`
	Files     []Member       `json:"files"` // sorted by name
}

// Member is one file of a bundle.
type Member struct {
	Name   string `json:"name"`
	Role   Role   `json:"role"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"` // 64 lower-case hex digits
}

// A Role is the purpose of a file in a bundle, determined from its content.
type Role string

// The roles. A bundle has at most one file for each role from RolePlan to RoleAcceptance.
const (
	RolePlan         Role = "plan" // the file plan.json
	RolePositions    Role = "positions"
	RoleJournal      Role = "journal"
	RoleProof        Role = "proof"
	RoleRestartMark  Role = "restart-mark"
	RoleRestartProof Role = "restart-proof"
	RoleBoundary     Role = "boundary"
	RoleAcceptance   Role = "acceptance"
	RoleBackup       Role = "backup" // several, if an apply was killed before its first write
	RolePreflight    Role = "preflight"
	RoleReport       Role = "report"
	RoleShardProof   Role = "shard-proof"
	RoleOtherPlan    Role = "other-plan" // an earlier wave, or a plan that was replaced
	RoleStatus       Role = "status"     // present only if the copy had a problem when the bundle was made
	RoleDraft        Role = "draft"      // made by a cutover while the job was running
)

// File is a file to pack.
type File struct {
	Name    string // without a directory
	Content []byte
}

const (
	evidencePlan = "plan.json"     // the file that holds the plan of a bundle
	evidenceHead = "evidence.json" // the manifest
	maxEvidence  = 4096            // files
	jsonLines    = ".jsonl"
)

var evidenceName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,98}$`)

// New makes a bundle from files, which must include the plan as plan.json. It returns an
// error if a file has no [Role], a name is not a plain file name, or two files share a name
// or a role that allows only one. [Bundle.Audit] checks whether the files belong together.
func New(tool offsetmap.Tool, files ...File) (*Bundle, error) {
	e := &Bundle{APIVersion: offsetmap.APIVersion, Kind: Kind, contents: map[string][]byte{}}
	e.Body = Manifest{Tool: tool, Files: []Member{}}
	if len(files) > maxEvidence {
		return nil, fmt.Errorf("evidence: %d files, want %d at most", len(files), maxEvidence)
	}
	only := map[Role]string{}
	for _, f := range files {
		role, err := evidenceRole(f)
		if err != nil {
			return nil, fmt.Errorf("evidence: %s: %w", f.Name, err)
		}
		if _, duplicate := e.contents[f.Name]; duplicate {
			return nil, fmt.Errorf("evidence: %s is given twice", f.Name)
		}
		if other, duplicate := only[role]; duplicate {
			return nil, fmt.Errorf("evidence: %s and %s are both a %s, but a bundle can have only one", other, f.Name, role)
		}
		if !slices.Contains([]Role{RoleBackup, RolePreflight, RoleReport, RoleShardProof, RoleOtherPlan, RoleDraft}, role) {
			only[role] = f.Name
		}
		e.contents[f.Name] = f.Content
		e.Body.Files = append(e.Body.Files, Member{f.Name, role, int64(len(f.Content)), fmt.Sprintf("%x", sha256.Sum256(f.Content))})
	}
	slices.SortFunc(e.Body.Files, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	plan, err := offsetmap.DecodePlan(e.contents[evidencePlan])
	if err != nil {
		return nil, fmt.Errorf("evidence: %s: %w", evidencePlan, err)
	}
	e.Body.Plan, e.Body.Connector = plan.Digest, plan.Body.Connector.Name
	e.Digest, err = history.DigestOf(e.Body)
	if err != nil {
		return nil, fmt.Errorf("evidence: %w", err)
	}
	return e, nil
}

// errNoEvidence is returned for a file that does not belong in a bundle.
var errNoEvidence = errors.New("not an evidence file")

// evidenceRole says what a file is.
func evidenceRole(f File) (Role, error) {
	if !evidenceName.MatchString(f.Name) || f.Name == evidenceHead {
		return "", fmt.Errorf("%w: want a name of letters, digits, dot, dash and underscore, without a directory", errNoEvidence)
	}
	switch path.Ext(f.Name) {
	case jsonLines:
		return RoleJournal, nil
	case ".html", ".md":
		return RoleReport, nil
	}
	var is struct {
		APIVersion string           `json:"apiVersion"`
		Kind       string           `json:"kind"`
		Shard      *migration.Shard `json:"shard"`
		Restart    json.RawMessage  `json:"restart"`
	}
	if err := json.Unmarshal(f.Content, &is); err != nil {
		return "", fmt.Errorf("%w: %w", errNoEvidence, err)
	}
	if is.APIVersion != offsetmap.APIVersion {
		return "", fmt.Errorf("%w: apiVersion %q, want %q", errNoEvidence, is.APIVersion, offsetmap.APIVersion)
	}
	role, ok := map[string]Role{
		offsetmap.PlanKind: RoleOtherPlan, migration.PositionsKind: RolePositions, migration.OffsetsBackupKind: RoleBackup,
		migration.BoundaryKind: RoleBoundary, migration.ProofKind: RoleProof,
		migration.RestartMarkKind: RoleRestartMark, migration.AcceptanceListKind: RoleAcceptance, preflightKind: RolePreflight, reportKind: RoleReport,
		migration.DraftKind: RoleDraft, migration.StatusKind: RoleStatus,
	}[is.Kind]
	switch {
	case !ok:
		return "", fmt.Errorf("%w: a file of kind %q", errNoEvidence, is.Kind)
	case role == RoleOtherPlan && f.Name == evidencePlan:
		return RolePlan, nil
	case role == RoleProof && is.Shard != nil:
		return RoleShardProof, nil
	case role == RoleProof && f.Name == "proof.json": // the last proof, which may also be a restart proof
		return RoleProof, nil
	case role == RoleProof && len(is.Restart) > 0 && string(is.Restart) != "null":
		return RoleRestartProof, nil
	}
	return role, nil
}

// The kinds of files that other packages write.
const (
	preflightKind = "Preflight"
	reportKind    = "Report"
)

// file returns the content of the one file of a role, nil when there is none.
func (e *Bundle) file(role Role) []byte {
	if all := e.files(role); len(all) > 0 {
		return all[0].Content
	}
	return nil
}

// files returns the files of a role, sorted by name.
func (e *Bundle) files(role Role) (all []File) {
	for _, m := range e.Body.Files {
		if m.Role == role {
			all = append(all, File{m.Name, e.contents[m.Name]})
		}
	}
	return all
}
