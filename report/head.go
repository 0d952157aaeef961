package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// FlinkJob is the job that the migration replaces.
type FlinkJob struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// Topic is a source topic of the plan, with its name on the target.
type Topic struct {
	Source     string `json:"source"`
	Target     string `json:"target"`
	Partitions int    `json:"partitions"`
}

// Pause is the measured time in which no records were copied.
type Pause struct {
	journal.Pause
	Milliseconds int64 `json:"milliseconds"`
}

// jobOf returns the job that the cutover stopped, or else the job that the plan's checks asked
// Flink about. It returns nil if no Flink server was configured.
func jobOf(plan *offsetmap.Plan, stop *journal.Entry) *FlinkJob {
	if stop != nil && stop.Stop.Job != "" {
		return &FlinkJob{ID: clean(stop.Stop.Job), Name: clean(stop.Stop.Name)}
	}
	if id, name := tables.JobOf(plan.Body); id != "" {
		return &FlinkJob{ID: clean(id), Name: clean(name)}
	}
	return nil
}

func topicsOf(rows []offsetmap.Row) (out []Topic) {
	for i, r := range rows {
		if i == 0 || rows[i-1].Topic != r.Topic {
			out = append(out, Topic{Source: r.Topic, Target: r.TargetTopic})
		}
		out[len(out)-1].Partitions++
	}
	return out
}

// pauseOf returns the plan's pause, or nil if none was measured. The stop and the start can run
// on different machines, so a pause that is not positive is a difference between their clocks.
func pauseOf(entries []journal.Entry) *Pause {
	for _, e := range slices.Backward(entries) {
		if p := e.Pause; e.Act == journal.OpFirstCopy && p != nil && p.To.After(p.From) {
			return &Pause{Pause: *p, Milliseconds: p.To.Sub(p.From).Milliseconds()}
		}
	}
	return nil
}

// verdict returns the value of [Document.Verdict].
func (d *Document) verdict() string {
	switch {
	case d.Stage != Started:
		return string(d.Stage)
	case d.Proof == nil:
		return "not-proven"
	}
	return d.Proof.Outcome
}

// addStatus corrects the verdict and the summary by the connector's present state, which may be nil.
// hasNewTarget says that a repair has filled a recreated target, which no proof of the plan covers.
func (d *Document) addStatus(s *migration.Status, hasNewTarget bool) {
	if s == nil || d.Stage != Started && s.Topics == nil {
		return
	}
	verdict := "not-proven"
	switch {
	case s.Stage == migration.StageUnknown:
		d.Summary += " The present state of the copy is unknown, because a server could not be read."
		return
	case s.Stage == migration.StageProven, s.Stage == migration.StageSuspended, s.Stage == migration.StageEnded:
		verdict = string(s.Stage)
	case s.Failure == migration.FailureProof:
		verdict = "failed"
	case s.Failure == migration.FailureDuplicates:
		verdict = history.OutcomeTooManyRepeated
	case s.Err() == nil && toneOf(d.Verdict) != good && toneOf(d.Verdict) != bad:
		return
	}
	isOutdated := hasNewTarget || s.Lost > 0 // an earlier proof knows no loss that a repair has waived
	if verdict != d.Verdict || s.Err() != nil && verdict == "not-proven" || isOutdated {
		d.Verdict = verdict
		d.Summary = fmt.Sprintf("The stage at %s is %s: %s. That replaces the result of any earlier proof in this report.",
			s.At, tables.PlainStage(s.Stage), clean(strings.Join(s.Why, "; ")))
	}
}

// headline is one of the facts with which a report begins.
type headline struct{ ID, Label, Value, Note string }

func (d *Document) title() string {
	if d.Job != nil && d.Job.Name != "" {
		return "Migration of " + d.Job.Name
	}
	return "Migration to connector " + d.Plan.Connector
}

func (d *Document) headlines() []headline {
	job := headline{"job", "Flink job", "not recorded", "no Flink server was configured"}
	switch {
	case d.Plan.Predecessor != "":
		job.Label, job.Value, job.Note = "Previous replicator", d.Plan.Predecessor, ""
	case d.Job != nil:
		job.Value, job.Note = cmp.Or(d.Job.Name, "without a name"), d.Job.ID
	}
	topics := headline{"topics", "Topics", d.topicNames(), count(d.Totals.Topics, "topic") + ", " + count(d.Totals.Partitions, "partition")}
	pause := headline{"pause", "Pause", "not measured", "the journal does not record the first copied record"}
	if p := d.Pause; p != nil {
		pause.Value, pause.Note = seconds(p.To.Sub(p.From)), "from the stop request to the first copy of the slowest busy partition"
		if p.AtLeast {
			pause.Value, pause.Note = "at least "+pause.Value, "from when the stop was reported to the first copy of the slowest busy partition"
		}
		if p.Stalled > 0 {
			pause.Note = english.Phrase(p.Stalled, "partition was", "partitions were") + " still stalled when the measurement ended"
		}
	}
	return []headline{job, topics, pause}
}

// topicNames lists the first topics. Renamed topics come first, because consumers must know them.
func (d *Document) topicNames() string {
	var renamed, same []string
	for _, t := range d.Topics {
		if t.Source == t.Target {
			same = append(same, t.Source)
		} else {
			renamed = append(renamed, t.Source+" → "+t.Target)
		}
	}
	return english.List(slices.Concat(renamed, same), 5)
}

// seconds formats a duration to about three significant digits.
func seconds(d time.Duration) string {
	switch {
	case d.Abs() < 10*time.Second:
		return fmt.Sprintf("%.2f s", d.Seconds())
	case d.Abs() < 100*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return d.Round(time.Second).String()
}
