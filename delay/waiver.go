package delay

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The checks that [Options.Acceptances] can waive. A healthy, idle partition can trigger
// them permanently, and the clusters cannot distinguish it from one that has lost records.
const (
	// CheckExpired reports deleted source offsets after the stored offset. They may have held
	// only transaction markers. Its scope is SOURCE/TARGET/PARTITION:FIRST-LAST.
	CheckExpired = "delay/expired"
	// CheckTargetEmpty reports a target partition that has never had a record, as when the
	// flow was set to start at the end offset. Its scope is SOURCE/TARGET/PARTITION:END.
	CheckTargetEmpty = "delay/target-empty"
	// CheckSkipped reports that the target lacks the first records of a recreated source
	// topic. Its scope is SOURCE/TARGET/PARTITION:FIRST-LAST.
	CheckSkipped = "delay/skipped"
)

// waived reports whether a finding about exactly these offsets is waived. It adds a note
// with the finding, and with who waived it or how to waive it.
func (l sampler) waived(p *Partition, check, offsets, doubt, when string) bool {
	scope := fmt.Sprintf("%s/%s:%s", l.clusters, p.TopicPartition, offsets)
	for _, f := range offsetmap.Accept([]offsetmap.Finding{{Check: check, Scope: scope, Severity: offsetmap.Block, Acceptable: offsetmap.Exact}}, l.Acceptances) {
		if f.Accepted != nil {
			p.Accepted = true
			p.note("%s (waived by %s: %s)", doubt, f.Accepted.By, f.Accepted.Reason)
			return true
		}
	}
	p.note("%s (%s: %s)", doubt, when, l.HowToAccept(check, scope))
	return false
}
