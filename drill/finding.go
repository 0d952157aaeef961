package drill

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/loops"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	checkOrder       = "drill/order"
	checkConnector   = "drill/connector"
	checkWriting     = "drill/still-writing"
	checkLateWrites  = "drill/late-writes"
	checkUnprovable  = "drill/unprovable"
	checkForeign     = "drill/foreign-records"
	checkReading     = "drill/still-reading"
	checkNotSwitched = "drill/not-switched"
)

func block(check string, how offsetmap.Acceptable, scope, format string, args ...any) offsetmap.Finding {
	return offsetmap.Finding{Check: check, Severity: offsetmap.Block, Acceptable: how, Scope: scope, Detail: fmt.Sprintf(format, args...)}
}

// judge returns the blocking findings as an error, and keeps the waived ones for the report.
func (r *run) judge(findings ...offsetmap.Finding) error {
	return r.judgeBy(r.consent.Acceptances, findings)
}

func (r *run) judgeBy(waivers []offsetmap.Acceptance, findings []offsetmap.Finding) error {
	findings = offsetmap.Accept(findings, waivers)
	r.keepWaived(findings)
	err := offsetmap.Blocked(findings)
	if b, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		from, to := "the "+r.from.name, "the "+r.to.name
		b.Remedies = map[string]string{
			checkOrder:      "Finish the failover first: run the drill without --back.",
			checkConnector:  "Put the connector into the state that the finding names. Never run the connectors of both directions at the same time, because records would loop.",
			checkWriting:    "Stop the producers. Start them on " + to + " only after the drill has passed the step copy-stopped.",
			checkLateWrites: "Stop that producer. Its records exist only on " + from + ", and no group will read them: publish them again on " + to + ", then waive the finding.",
			checkUnprovable: "Waive the finding if retention or compaction explains it.",
			checkForeign: "Stop the producer that writes to " + to + ". These records will not be copied back, " +
				"and the groups may not read them: waive the finding only if the records are not needed.",
			checkReading:     "Stop the group's consumers on " + from + ".",
			checkNotSwitched: "Start the consumers and the producers on " + to + ". Waive the finding for a group that stays idle.",
		}
		for _, f := range b.Findings {
			if isLoopCheck(f.Check) {
				b.Remedies[f.Check] = loops.Remedy(f.Check) + " Waive the finding only if those flows have nothing to do with the drill's topics."
			}
		}
	}
	return err
}

func (r *run) keepWaived(findings []offsetmap.Finding) {
	for _, f := range findings {
		if f.Accepted != nil && !slices.ContainsFunc(r.waived, func(o offsetmap.Finding) bool { return f.Compare(o) == 0 }) {
			r.waived = append(r.waived, f)
		}
	}
}

func hasPrefix(check string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(check, p) })
}
