package diagnose

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/delay"
)

// Symptom is a kind of fault, as an operator would notice it.
type Symptom string

// The symptoms, in the order of a report.
const (
	Failed          Symptom = "failed"            // a connector or task is FAILED
	NoNewData       Symptom = "no-new-data"       // a topic is not being copied at all
	Stalled         Symptom = "stalled"           // a task is RUNNING, but does not copy its backlog
	GrowingDelay    Symptom = "growing-delay"     // the copy is slower than the producers
	TopicsExploding Symptom = "topics-exploding"  // flows form a replication loop
	GroupsNotSynced Symptom = "groups-not-synced" // consumers could not resume on the target
	PrefixedNames   Symptom = "prefixed-names"    // target topics have the source's alias as a prefix
	SourceRecreated Symptom = "source-recreated"  // the flow skips the first records of a recreated topic
)

// Verdict says whether a symptom is present.
type Verdict string

// The verdicts, the worst last.
const (
	Clear   Verdict = "clear"
	Noted   Verdict = "noted" // present, but possibly intended or temporary
	Unknown Verdict = "unknown"
	Found   Verdict = "found"
)

// Report has one row for each symptom, and the delay measurements that the rows are based on.
type Report struct {
	Rows   []Row          `json:"rows"`
	Delays []delay.Report `json:"delays"`
}

// Row is one symptom, with the worst verdict of its evidence.
type Row struct {
	Symptom  Symptom    `json:"symptom"`
	Verdict  Verdict    `json:"verdict"`
	Evidence []Evidence `json:"evidence"`
}

// Evidence is one observation that shows or rules out a [Symptom].
type Evidence struct {
	Verdict Verdict `json:"verdict"`
	About   string  `json:"about"` // a connector, flow or topic
	Detail  string  `json:"detail"`
	Remedy  string  `json:"remedy,omitempty"`
}

// With lists the symptoms whose verdict is v.
func (r Report) With(v Verdict) []Symptom {
	var out []Symptom
	for _, row := range r.Rows {
		if row.Verdict == v {
			out = append(out, row.Symptom)
		}
	}
	return out
}

func (r *Row) add(v Verdict, about, remedy, format string, args ...any) {
	r.Evidence = append(r.Evidence, Evidence{v, about, fmt.Sprintf(format, args...), remedy})
	if order := []Verdict{Clear, Noted, Unknown, Found}; slices.Index(order, v) > slices.Index(order, r.Verdict) {
		r.Verdict = v
	}
}

func (r *Row) unknown(about string, why any) { r.add(Unknown, about, "", "%v", why) }
