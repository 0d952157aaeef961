package evidence

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/jsonfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// checkNamedInJournal reports whether a journal entry has the hash of the file's content.
func (a *audit) checkNamedInJournal(f *finding, role Role, content []byte) bool {
	ok := a.timeline.fileHashes[jsonfile.SumText(sha256.Sum256(content))]
	if !ok {
		f.addUnknown("no journal entry has the SHA-256 of the %s", role)
	}
	return ok
}

// positionsPoint compares each C in the plan with the positions file.
func (a *audit) positionsPoint() AuditPoint {
	f := newFinding(AuditPositions, "every partition's cutover offset matches the old job's positions")
	content := a.file(RolePositions)
	exported := slices.ContainsFunc(a.entries, func(e journal.Entry) bool {
		return e.Act == journal.OpPositions && e.Connector == a.plan.Body.Connector.Name
	})
	if content == nil && a.timeline.planned != nil && !exported {
		return f.notReached("the positions were not exported, so only the plan records them")
	}
	if content == nil {
		f.addUnknown("the bundle has no positions")
		return f.done()
	}
	// Files from a group and from a savepoint have different fields, but the same positions.
	var p struct {
		Location     string `json:"location"`
		CheckpointID int64  `json:"checkpointId"`
		Sources      []struct {
			OperatorID string               `json:"operatorId"`
			Partitions []offsetmap.Position `json:"partitions"`
		} `json:"sources"`
	}
	if err := json.Unmarshal(content, &p); err != nil {
		f.addViolation("cannot parse the positions: %v", err)
		return f.done()
	}
	body := a.plan.Body
	if s := body.Savepoint; s != nil && (s.Location != p.Location || s.CheckpointID != p.CheckpointID) {
		f.addViolation("the positions come from checkpoint %d at %s, but the plan was made from %d at %s", p.CheckpointID, p.Location, s.CheckpointID, s.Location)
		return f.done()
	}
	at := map[offsetmap.TopicPartition]offsetmap.Position{}
	for _, s := range p.Sources {
		if body.Savepoint != nil && !slices.Contains(body.Savepoint.Operators(), s.OperatorID) {
			continue
		}
		for _, one := range s.Partitions {
			if _, duplicate := at[one.TopicPartition]; duplicate {
				f.addUnknown("the positions list %s twice, for several clusters or sources", one.TopicPartition)
			}
			at[one.TopicPartition] = one
		}
	}
	equal, rest := 0, 0
	topics := map[string]bool{}
	for _, row := range body.Rows {
		topics[row.Topic] = true
		one, ok := at[row.TopicPartition]
		delete(at, row.TopicPartition)
		switch {
		case row.Found == nil && !ok:
			rest++
		case !ok:
			f.addViolation("%s: the plan has a position, but the positions file has none", row.TopicPartition)
		case row.Found == nil || row.Found.Next != one.Next || row.Found.Unread != one.Unread || row.Found.State != one.State:
			f.addViolation("%s: the plan's position differs from the positions file, which has offset %s", row.TopicPartition, one.Next)
		default:
			equal++
		}
	}
	for _, tp := range slices.SortedFunc(maps.Keys(at), offsetmap.TopicPartition.Compare) {
		if topics[tp.Topic] {
			f.addViolation("%s: the partition is in the positions file, but not in the plan", tp)
		}
	}
	if a.checkNamedInJournal(f, RolePositions, content) && len(f.point.Against) == 0 {
		f.addEvidence("%s the positions file; %d are not listed in it", english.Phrase(equal, "partition matches", "partitions match"), rest)
	}
	if s := body.Savepoint; s != nil {
		for _, file := range s.Files {
			f.addEvidence("savepoint file %s has SHA-256 %s", file.Name, file.SHA256)
		}
	}
	return f.done()
}

// backupPoint compares the backup from before the first write with the plan.
func (a *audit) backupPoint() AuditPoint {
	f := newFinding(AuditBackup, "the Connect offsets were backed up before the first write")
	if len(a.timeline.writes) == 0 {
		return f.notReached("nothing was written")
	}
	b := a.backup(f, a.timeline.writes[0].Backup)
	if b == nil || !a.checkBelongsToPlan(f, RoleBackup, b.Body.Plan, b.Body.Connector) {
		return f.done()
	}
	stored, err := b.Stored()
	if err != nil {
		f.addViolation("%v", err)
		return f.done()
	}
	for _, row := range a.plan.Body.Rows {
		if stored[row.TopicPartition] != row.Backup {
			f.addViolation("%s: the backup has %s, but the plan recorded %s", row.TopicPartition, stored[row.TopicPartition], row.Backup)
		}
	}
	if len(f.point.Against) == 0 {
		f.addEvidence("%s with digest %s, saved before the write at %s", english.Phrase(len(b.Body.Offsets), "entry", "entries"), b.Digest, offsetmap.At(a.timeline.writes[0].At))
	}
	return f.done()
}

// backup returns the backup that the first write names.
func (a *audit) backup(f *finding, digest string) *migration.OffsetsBackup {
	var is []string
	for _, m := range a.Body.Files {
		if m.Role != RoleBackup {
			continue
		}
		b := new(migration.OffsetsBackup)
		if err := offsetmap.DecodeKind(a.contents[m.Name], migration.OffsetsBackupKind, b); err != nil {
			f.addViolation("cannot parse %s: %v", m.Name, err)
			continue
		}
		if err := b.Check(); err != nil {
			f.addViolation("%s: %v", m.Name, err)
			continue
		}
		if b.Digest == digest {
			return b
		}
		is = append(is, b.Digest)
	}
	switch {
	case len(f.point.Against) > 0:
	case len(is) == 0:
		f.addUnknown("the bundle has no backup")
	default:
		f.addViolation("the first write refers to the backup %q, but the bundle has %s", digest, strings.Join(is, ", "))
	}
	return nil
}

// writesPoint compares the requests in the journal with the plan.
func (a *audit) writesPoint() AuditPoint {
	f := newFinding(AuditWrites, "the offsets written to Connect match the plan")
	if len(a.timeline.writes) == 0 {
		return f.notReached("nothing was written")
	}
	entries, err := connectrest.MirrorSourceWrites(a.plan.Body.Connector.SourceAlias, changingWrites(a.plan))
	if err != nil {
		f.addViolation("the plan's writes: %v", err)
		return f.done()
	}
	want, err := history.WithBody(new(journal.Request), connectrest.OffsetsBody{Offsets: entries}, len(entries))
	if err != nil {
		f.addViolation("the plan's writes: %v", err)
		return f.done()
	}
	whole := false
	for _, e := range a.timeline.writes {
		switch r := e.Request; {
		case r == nil:
			f.addUnknown("the journal does not record the request of the write at %s", offsetmap.At(e.At))
		case r.BodyDigest == want.BodyDigest && r.Partitions == want.Partitions:
			whole = true
			f.addEvidence("%s %s at %s with all %d offsets that the plan changes, digest %s", r.Method, r.Path, offsetmap.At(e.At), r.Partitions, r.BodyDigest)
		case r.Partitions < want.Partitions && whole: // the rest of an earlier, partial write
			f.addEvidence("%s %s at %s with %d of the planned offsets again", r.Method, r.Path, offsetmap.At(e.At), r.Partitions)
		default:
			f.addViolation("%s %s at %s with %s and digest %s does not match the plan, which changes %s with digest %s", r.Method, r.Path, offsetmap.At(e.At), english.Count(r.Partitions, "offset"), r.BodyDigest, english.Count(want.Partitions, "offset"), want.BodyDigest)
		}
	}
	if readBack := cmp.Or(a.timeline.applied, a.timeline.start); readBack == nil {
		f.addUnknown("no apply completed with all offsets read back")
	} else {
		f.addEvidence("all offsets were read back at %s", offsetmap.At(readBack.At))
	}
	return f.done()
}

// changingWrites returns the plan's writes that change a Connect offset.
func changingWrites(plan *offsetmap.Plan) map[offsetmap.TopicPartition]offsetmap.Write {
	all := map[offsetmap.TopicPartition]offsetmap.Write{}
	for _, row := range plan.Body.Rows {
		if row.Write.Result() != row.Backup {
			all[row.TopicPartition] = row.Write
		}
	}
	return all
}
