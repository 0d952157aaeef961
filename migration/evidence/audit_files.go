package evidence

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// checkNamedInJournal reports whether a journal entry has the hash of the file's content.
func (a *audit) checkNamedInJournal(role Role, content []byte) bool {
	ok := a.fileHashes[jsonfile.Sum(content)]
	if !ok {
		a.addUnknown("no journal entry has the SHA-256 of the %s", role)
	}
	return ok
}

// positionsPoint compares each C in the plan with the positions file.
func (a *audit) positionsPoint() {
	content := a.file(RolePositions)
	exported := slices.ContainsFunc(a.entries, func(e journal.Entry) bool {
		return e.Act == journal.OpPositions && e.Connector == a.connector
	})
	if content == nil && a.planned != nil && !exported {
		a.notReached("the positions were not exported, so only the plan records them")
		return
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
	if a.require(RolePositions, "positions") == nil || a.failed("cannot parse the positions", json.Unmarshal(content, &p)) {
		return
	}
	body := a.plan.Body
	if s := body.Savepoint; s != nil && (s.Location != p.Location || s.CheckpointID != p.CheckpointID) {
		a.addViolation("the positions come from checkpoint %d at %s, but the plan was made from %d at %s", p.CheckpointID, p.Location, s.CheckpointID, s.Location)
		return
	}
	at := map[offsetmap.TopicPartition]offsetmap.Position{}
	for _, s := range p.Sources {
		if body.Savepoint != nil && !slices.Contains(body.Savepoint.Operators(), s.OperatorID) {
			continue
		}
		for _, one := range s.Partitions {
			if _, duplicate := at[one.TopicPartition]; duplicate {
				a.addUnknown("the positions list %s twice, for several clusters or sources", one.TopicPartition)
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
			a.addViolation("%s: the plan has a position, but the positions file has none", row.TopicPartition)
		case row.Found == nil || row.Found.Next != one.Next || row.Found.Unread != one.Unread || row.Found.State != one.State:
			a.addViolation("%s: the plan's position differs from the positions file, which has offset %s", row.TopicPartition, one.Next)
		default:
			equal++
		}
	}
	for _, tp := range collect.KeysInOrder(at) {
		if topics[tp.Topic] {
			a.addViolation("%s: the partition is in the positions file, but not in the plan", tp)
		}
	}
	if a.checkNamedInJournal(RolePositions, content) && a.consistent() {
		a.addEvidence("%s the positions file; %d are not listed in it", english.Phrase(equal, "partition matches", "partitions match"), rest)
	}
	if s := body.Savepoint; s != nil {
		for _, file := range s.Files {
			a.addEvidence("savepoint file %s has SHA-256 %s", file.Name, file.SHA256)
		}
	}
}

// backupPoint compares the backup from before the first write with the plan.
func (a *audit) backupPoint() {
	if len(a.writes) == 0 {
		a.notReached("nothing was written")
		return
	}
	b := a.backup(a.writes[0].Backup)
	if b == nil || !a.checkBelongsToPlan(RoleBackup, b.Body.Plan, b.Body.Connector) {
		return
	}
	stored, _ := b.Stored() // Check has called it
	for _, row := range a.plan.Body.Rows {
		if stored[row.TopicPartition] != row.Backup {
			a.addViolation("%s: the backup has %s, but the plan recorded %s", row.TopicPartition, stored[row.TopicPartition], row.Backup)
		}
	}
	if a.consistent() {
		a.addEvidence("%s with digest %s, saved before the write at %s", english.Phrase(len(b.Body.Offsets), "entry", "entries"), b.Digest, a.writes[0].At)
	}
}

// backup returns the backup that the first write names.
func (a *audit) backup(digest string) *migration.OffsetsBackup {
	var is []string
	for _, m := range a.files(RoleBackup) {
		b := decode[migration.OffsetsBackup](a, m.Name, migration.OffsetsBackupKind, m.Content)
		if b == nil || a.failed(m.Name, b.Check()) {
			continue
		}
		if b.Digest == digest {
			return b
		}
		is = append(is, b.Digest)
	}
	switch {
	case !a.consistent():
	case len(is) == 0:
		a.addUnknown("the bundle has no backup")
	default:
		a.addViolation("the first write refers to the backup %q, but the bundle has %s", digest, english.Join(is))
	}
	return nil
}

// writesPoint compares the requests in the journal with the plan.
func (a *audit) writesPoint() {
	if len(a.writes) == 0 {
		a.notReached("nothing was written")
		return
	}
	entries, err := connectrest.MirrorSourceWrites(a.plan.Body.Connector.SourceAlias, changingWrites(a.plan))
	if a.failed("the plan's writes", err) {
		return
	}
	want, err := history.WithBody(new(journal.Request), connectrest.OffsetsBody{Offsets: entries}, len(entries))
	if a.failed("the plan's writes", err) {
		return
	}
	whole := false
	for _, e := range a.writes {
		switch r := e.Request; {
		case r == nil:
			a.addUnknown("the journal does not record the request of the write at %s", e.At)
		case r.BodyDigest == want.BodyDigest && r.Partitions == want.Partitions:
			whole = true
			a.addEvidence("%s %s at %s with all %d offsets that the plan changes, digest %s", r.Method, r.Path, e.At, r.Partitions, r.BodyDigest)
		case r.Partitions < want.Partitions && whole: // the rest of an earlier, partial write
			a.addEvidence("%s %s at %s with %d of the planned offsets again", r.Method, r.Path, e.At, r.Partitions)
		default:
			a.addViolation("%s %s at %s with %s and digest %s does not match the plan, which changes %s with digest %s",
				r.Method, r.Path, e.At, english.Count(r.Partitions, "offset"), r.BodyDigest, english.Count(want.Partitions, "offset"), want.BodyDigest)
		}
	}
	if readBack := cmp.Or(a.applied, a.start); readBack == nil {
		a.addUnknown("no apply completed with all offsets read back")
	} else {
		a.addEvidence("all offsets were read back at %s", readBack.At)
	}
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
