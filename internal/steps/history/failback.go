package history

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// IsFailback reports whether an operation returns the topics to Flink.
func IsFailback(op string) bool {
	return op == journal.OpFailback || op == journal.OpCommitBoundary || op == journal.OpRewriteSavepoint
}

// Failback is the last failback that was, or may have been, sent. Flink may be running
// since then.
type Failback struct {
	Plan        string // digest; empty when there was none
	Destination Destination
	// usedSavepoints holds the savepoints that plans had used by then. A job that ran later cannot have
	// written any of them.
	usedSavepoints map[string]bool
	// SavepointUnknown is true if the journal does not record the plan's savepoint, so any savepoint may
	// be outdated.
	SavepointUnknown bool
}

// LastFailback returns the last failback. It reads the entries of every connector, because
// a savepoint is outdated for all of them.
func (v *View) LastFailback() Failback {
	if len(v.failbacks) == 0 {
		return Failback{}
	}
	at := v.failbacks[len(v.failbacks)-1]
	last := &v.Entries[at]
	h := Failback{Plan: last.Plan, Destination: destinationOf(last), usedSavepoints: map[string]bool{}}
	h.SavepointUnknown = slices.ContainsFunc(v.failbacks, func(i int) bool { return v.Entries[i].Savepoint == "" })
	for _, e := range v.Entries[:at+1] {
		h.usedSavepoints[e.Savepoint] = true
		h.usedSavepoints[e.Rewritten] = true
	}
	return h
}

// addFailback records the failback entry with the index i, which may be of any connector.
func (v *View) addFailback(i int) {
	switch e := &v.Entries[i]; e.Phase {
	case journal.PhaseBegin:
		v.failbacks = append(v.failbacks, i)
	case journal.PhaseFailed:
		at := slices.IndexFunc(v.failbacks, func(i int) bool {
			begin := &v.Entries[i]
			return begin.Plan == e.Plan && destinationOf(begin) == destinationOf(e) && begin.Connector == e.Connector
		})
		if at >= 0 {
			v.failbacks = slices.Delete(v.failbacks, at, at+1)
		}
	}
}

// SentFailbacks returns the entries that began a failback of the plan, except those that certainly failed.
func (v *View) SentFailbacks(digest string) (sent []*journal.Entry) {
	for _, i := range v.failbacks {
		if e := &v.Entries[i]; e.Plan == digest && v.owns(e) {
			sent = append(sent, e)
		}
	}
	return sent
}

// Destination is what Flink resumes from: the mode, and the group or savepoint id. Content
// is a digest of the savepoint's positions, which the id does not cover if they are in
// separate files.
type Destination struct {
	Form                      journal.FailbackMode
	Group, Savepoint, Content string
}

// destinationOf returns what a failback entry gave to Flink.
func destinationOf(e *journal.Entry) Destination {
	f := Destination{e.Form, e.Group, e.Rewritten, e.Content}
	switch e.Act {
	case journal.OpCommitBoundary:
		f.Form = journal.FormGroup
	case journal.OpRewriteSavepoint:
		f.Form = journal.FormSavepoint
	}
	return f
}

// Restores reports whether the job restores a savepoint, and so reads every partition in
// it.
func (f Destination) Restores() bool {
	return f.Form == journal.FormSavepoint || f.Form == journal.FormOldSavepoint
}

// scope returns the scope for a waiver, which includes the id of a group or savepoint.
func (f Destination) scope() string {
	switch f.Form {
	case journal.FormGroup:
		return string(f.Form) + ":" + f.Group
	case journal.FormSavepoint:
		return string(f.Form) + ":" + f.Savepoint
	default:
		return string(f.Form)
	}
}

// String describes what Flink resumes from, for use in a sentence.
func (f Destination) String() string {
	switch f.Form {
	case journal.FormGroup:
		return "from the offsets of group " + f.Group
	case journal.FormSavepoint:
		return "from a savepoint with the rollback offsets (its _metadata has " + f.Savepoint + ")"
	case journal.FormOldSavepoint:
		return "from the plan's savepoint"
	default:
		return "from C' as starting offsets (" + string(f.Form) + ")"
	}
}

// Failbacks is the journal's record of one plan's failbacks.
type Failbacks struct {
	// Since is when the last completed failback to the requested destination began. It is zero
	// if there was none.
	Since  time.Time
	Sent   bool                   // a failback to the requested destination was, or may have been, sent
	Others []Destination          // the other such destinations, sorted, each once
	Plans  map[string]Destination // see overlappingFailbacks
}

// Failbacks returns the failbacks of one plan, as they concern a failback to the given destination.
func (v *View) Failbacks(digest string, to Destination) (h Failbacks) {
	h.Plans = v.overlappingFailbacks(digest, to)
	for _, e := range v.SentFailbacks(digest) {
		if destinationOf(e) == to {
			h.Sent = true
		} else {
			h.Others = append(h.Others, destinationOf(e))
		}
	}
	slices.SortStableFunc(h.Others, func(a, b Destination) int { return strings.Compare(a.scope(), b.scope()) })
	h.Others = slices.CompactFunc(h.Others, func(a, b Destination) bool { return a.scope() == b.scope() })
	var begun time.Time
	for _, e := range v.own {
		if !IsFailback(e.Act) || e.Plan != digest || destinationOf(e) != to {
			continue
		}
		switch e.Phase {
		case journal.PhaseBegin:
			begun = e.At
		case journal.PhaseDone:
			h.Since = begun
		}
	}
	return h
}

// ToGroup reports whether the rollback offsets were, or may have been, committed to a
// consumer group.
func (h Failbacks) ToGroup(id string) bool {
	return slices.ContainsFunc(h.Others, func(f Destination) bool { return f.Form == journal.FormGroup && f.Group == id })
}

// Findings returns a finding for each other destination that Flink was given. A job may be
// running from each, and the journal cannot show whether one is.
func (h Failbacks) Findings(to Destination) (out []offsetmap.Finding) {
	add := func(scope, detail string) {
		out = append(out, offsetmap.Finding{Check: checkid.RollbackAnotherForm, Severity: offsetmap.Block, Scope: scope, Acceptable: offsetmap.Exact, Detail: detail})
	}
	for _, other := range h.Others {
		add(other.scope(), fmt.Sprintf("the plan was, or may have been, returned to Flink to resume %s; a second job that resumes %s would be a second writer", other, to))
	}
	for plan, other := range h.Plans {
		add(plan, fmt.Sprintf("that plan was, or may have been, returned to Flink to resume %s; "+
			"a second job that resumes from this plan would write to the same topic", other))
	}
	return out
}

// Forbids reports whether a plan made from the savepoint could start a second writer.
// Pass "" if the savepoint is not known.
func (h Failback) Forbids(savepoint string) bool {
	mayBeOutdated := h.SavepointUnknown || savepoint == "" || h.usedSavepoints[savepoint]
	return h.Plan != "" && mayBeOutdated
}

// SavepointID identifies a savepoint by its content, not its location. The id is the
// SHA-256 of _metadata, which has the checkpoint id and the names of all other files.
// Without a _metadata file, it is a digest of all the files.
func SavepointID(s *offsetmap.Savepoint) string {
	if s == nil {
		return ""
	}
	all := make([]string, 0, len(s.Files))
	for _, f := range s.Files {
		if path.Base(f.Name) == "_metadata" {
			return "sha256:" + f.SHA256
		}
		all = append(all, f.SHA256)
	}
	slices.Sort(all)
	return jsonfile.Sum([]byte(strings.Join(all, "\n")))
}
