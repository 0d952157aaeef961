package history

import (
	"maps"

	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// StopRecord tracks the offsets that the journal recorded since the connector last ran. The
// first record for each topic and partition counts, because any later change came from
// another client.
type StopRecord struct {
	snapshot
	beforeResume snapshot // of a resume that may turn out not to have been sent
}

type snapshot struct {
	stored map[string]string // as Entry.Stood
	ends   Ends              // of the target
}

// Add processes the connector's next journal entry.
func (s *StopRecord) Add(e *journal.Entry) {
	switch {
	case e.Act == journal.OpRestoreBackup:
		if e.Phase == journal.PhaseDone && !s.restoresRecorded(e) {
			s.stored = nil // the offsets that it changed were waived by name
		}
	case e.Act == journal.OpResume && e.Phase == journal.PhaseBegin:
		s.snapshot, s.beforeResume = snapshot{}, s.beforeResume.fillFrom(s.snapshot)
	case e.Act == journal.OpResume && e.Phase == journal.PhaseFailed:
		s.snapshot, s.beforeResume = s.beforeResume.fillFrom(s.snapshot), snapshot{}
	case e.Act == journal.OpResume:
		*s = StopRecord{}
	case e.Act == journal.OpReconfigure, e.Act == journal.OpRollback, e.Act == journal.OpConflict:
		s.snapshot = s.fillFrom(snapshot{e.Stood, EndsOf(e.Ends)})
	}
}

// restoresRecorded reports whether a restore writes exactly the recorded offsets of each stopped
// topic.
func (s *StopRecord) restoresRecorded(restore *journal.Entry) bool {
	for topic, was := range s.stored {
		if restore.Stood[topic] != was {
			return false
		}
	}
	return true
}

// KeepsPlanValid reports whether a restore, even a partial one, only resets the partitions of a
// started plan to their offsets at the connector's stop. The started plan then stays valid.
func (s *StopRecord) KeepsPlanValid(restore *journal.Entry, started Ends) bool {
	for tp := range started {
		if _, recorded := s.stored[tp.Topic]; !recorded {
			return false
		}
	}
	return len(started) > 0 && s.restoresRecorded(restore)
}

// fillFrom adds the values that only the later record has.
func (n snapshot) fillFrom(later snapshot) snapshot {
	return snapshot{firstWins(n.stored, later.stored), firstWins(n.ends, later.ends)}
}

func firstWins[K comparable, V any](first, later map[K]V) map[K]V {
	if len(later) == 0 {
		return first
	}
	out := maps.Clone(later)
	maps.Copy(out, first)
	return out
}

// progressRecord keeps each partition's first record since its target end offset last moved.
// A later record may have an offset that another client wrote.
type progressRecord map[offsetmap.TopicPartition]offsetmap.CameTo

func (p progressRecord) add(e *journal.Entry) {
	if e.Act == journal.OpUpdate { // it has where a copy has begun again, and not where it has stopped
		return
	}
	for _, c := range e.CameTo {
		if !c.TargetEnd.IsNone() && c.TargetEnd != p[c.TopicPartition].TargetEnd {
			p[c.TopicPartition] = c
		}
	}
}
