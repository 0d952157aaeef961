package history

import (
	"maps"

	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Stopped tracks the offsets that the journal recorded since the connector last ran. The
// first record for each topic and partition counts, because any later change came from
// another client.
type Stopped struct {
	noted
	beforeResume noted // of a resume that may turn out not to have been sent
}

type noted struct {
	stored map[string]string // as Entry.Stood
	ends   Ends              // of the target
}

// See processes the connector's next journal entry.
func (s *Stopped) See(e journal.Entry) {
	switch {
	case e.Act == journal.OpRestoreBackup:
		if e.Phase == journal.PhaseDone && !s.putsBack(e) {
			s.stored = nil // the offsets that it changed were waived by name
		}
	case e.Act == journal.OpResume && e.Phase == journal.PhaseBegin:
		s.noted, s.beforeResume = noted{}, s.beforeResume.then(s.noted)
	case e.Act == journal.OpResume && e.Phase == journal.PhaseFailed:
		s.noted, s.beforeResume = s.beforeResume.then(s.noted), noted{}
	case e.Act == journal.OpResume:
		*s = Stopped{}
	case e.Act == journal.OpReconfigure, e.Act == journal.OpRollback, e.Act == journal.OpConflict:
		s.noted = s.then(noted{e.Stood, EndsOf(e.Ends)})
	}
}

// putsBack reports whether a restore writes exactly the recorded offsets of each stopped
// topic.
func (s *Stopped) putsBack(restore journal.Entry) bool {
	for topic, was := range s.stored {
		if restore.Stood[topic] != was {
			return false
		}
	}
	return true
}

// Mends reports whether a restore, even a partial one, only resets the partitions of a
// started plan to their offsets at the connector's stop. The started plan then stays valid.
func (s *Stopped) Mends(restore journal.Entry, started Ends) bool {
	for tp := range started {
		if _, stands := s.stored[tp.Topic]; !stands {
			return false
		}
	}
	return len(started) > 0 && s.putsBack(restore)
}

// then adds the values that only the later record has.
func (n noted) then(later noted) noted {
	return noted{firstWins(n.stored, later.stored), firstWins(n.ends, later.ends)}
}

func firstWins[K comparable, V any](first, later map[K]V) map[K]V {
	if len(later) == 0 {
		return first
	}
	out := maps.Clone(later)
	maps.Copy(out, first)
	return out
}

// notedProgress keeps each partition's first record since its target end offset last moved.
// A later record may have an offset that another client wrote.
type notedProgress map[offsetmap.TopicPartition]offsetmap.CameTo

func (p notedProgress) see(e journal.Entry) {
	for _, c := range e.CameTo {
		if !c.TargetEnd.IsNone() && c.TargetEnd != p[c.TopicPartition].TargetEnd {
			p[c.TopicPartition] = c
		}
	}
}
