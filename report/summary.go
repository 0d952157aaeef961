package report

import (
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// tone selects the symbol and color that mark a state.
type tone string

const (
	good  tone = "good"
	bad   tone = "bad"
	open  tone = "open" // not decided yet, or not known
	plain tone = "plain"
)

// Sign returns the tone's symbol, for readers who cannot see its color.
func (t tone) Sign() string {
	return map[tone]string{good: "✓", bad: "✗", open: "?", plain: "–"}[t]
}

// toneOf returns the tone for the outcome of a proof or partition. An unknown outcome is
// open.
func toneOf(outcome string) tone {
	switch outcome {
	case "proven":
		return good
	case "failed", "no-progress", "progress-without-records", "too-many-repeated":
		return bad
	case "nothing-to-copy", "compared-once":
		return plain
	}
	return open
}

// tone returns the tone of the whole document.
func (d *Document) tone() tone {
	switch started := d.Stage == Started; {
	case d.Verdict != "" && d.Verdict != d.verdict():
		return toneOf(d.Verdict)
	case d.Stage == GoingBack, started && d.Proof == nil:
		return open
	case d.Stage == Unknown, started && len(d.Proof.Disruptions) > 0:
		return bad
	case started:
		return toneOf(d.Proof.Outcome)
	default:
		return plain
	}
}

func (d *Document) summary() string {
	s, back := "", ""
	if d.Return != nil {
		who := "Flink"
		if d.Plan.Predecessor != "" {
			who = "The previous replicator"
		}
		back = fmt.Sprintf(" %s resumes at the rollback offsets; copied since the cutover: %s.", who, count(d.Return.Copied, "offset"))
	}
	switch d.Stage {
	case Planned:
		s = "Planned. Nothing has been written to Connect yet."
	case Applied:
		s = "Applied, not started. Connect had the planned offset for every partition when the offsets were read back."
	case Started:
		s = "Started. Nothing is proven yet: there is no proof of this plan."
		if d.Proof != nil {
			s = d.Proof.sentence(d.Forecast)
			if all := d.Proof.Disruptions; len(all) > 0 {
				s = fmt.Sprintf("The cutover is disrupted: %s. %s", strings.Join(all, "; "), s)
			}
		}
	case GoingBack:
		s = "A rollback has begun, but the journal does not show that it completed."
	case WentBack:
		s = "Rolled back." + back
	case HandedBack:
		s = "Rolled back and returned to Flink." + back
	case Unknown:
		s = "Outcome unknown: an operation began, but the journal does not record how it ended."
	}
	if d.Proof != nil && len(d.Proof.Added) > 0 {
		s += " " + d.Proof.addedSentence()
	}
	if d.Totals.Lost > 0 {
		s += fmt.Sprintf(" %s before the cutover offset had expired, and their loss was waived.", count(d.Totals.Lost, "offset"))
	}
	return s
}

// addedSentence names the first added partitions with their outcomes.
func (p *Proof) addedSentence() string {
	var names []string
	for _, a := range p.Added {
		names = append(names, fmt.Sprintf("%s (%s)", a.TopicPartition, a.Proof.Outcome))
	}
	return fmt.Sprintf("The proof includes %s added after the start: %s.", count(len(p.Added), "partition"), english.List(names, 10))
}

func (p *Proof) sentence(expected *preflight.Forecast) string {
	copiedTwice, upTo, _ := tables.CopiedTwice(expected)
	counts := fmt.Sprintf("%s of %s copied; missing %s, altered %s, out of order %s, duplicates %s%s.",
		group(p.Copied), count(p.Records, "record"), group(p.Missing), group(p.Altered), group(p.OutOfOrder), upTo+group(p.Repeated+copiedTwice),
		strings.Join(append([]string{""}, p.Limits...), "; "))
	switch p.Outcome {
	case "proven":
		return "Proven: " + counts
	case "compared-once":
		return "Compared once, but new records are not verified, because connector.verify is false: " + counts
	case "limited":
		return "Not proven yet, because only the first records were compared: " + counts
	case "failed":
		return "The proof failed: " + counts
	case "too-many-repeated":
		return "Every record is on the target, but the duplicates exceed the attested limit: " + counts
	case "nothing-to-copy":
		return "There was nothing to copy, so nothing is proven yet."
	case "not-proven":
		return "Not proven within the time limit: " + counts
	}
	return fmt.Sprintf("The proof says %s: %s", p.Outcome, counts)
}

// note summarizes the counts and the reason of a partition's proof.
func (p *PartitionProof) note() string {
	all := []string{fmt.Sprintf("%s of %s", group(p.Copied), group(p.Records))}
	for _, c := range []struct {
		word string
		n    int64
	}{
		{"missing", p.Missing},
		{"altered", p.Altered},
		{"out of order", p.OutOfOrder},
		{"early", p.Early},
		{"pending", p.Pending},
		{"unprovable", p.Unprovable},
		{"duplicates", p.Repeated},
		{"foreign", p.Foreign},
	} {
		if c.n != 0 {
			all = append(all, c.word+" "+group(c.n))
		}
	}
	if p.Reason != "" {
		all = append(all, p.Reason)
	}
	return strings.Join(all, "; ")
}

// count is [english.Count] with thousands separators.
func count[N english.Integer](n N, noun string) string {
	return group(n) + " " + english.Agree(n, noun, noun+"s")
}

// group formats a count with commas. Offsets are shown without commas, so that they can be
// searched for. The templates call it with integers of several types.
func group(n any) string {
	number := fmt.Sprint(n)
	for i := len(number) - 3; i > 0 && number[i-1] != '-'; i -= 3 {
		number = number[:i] + "," + number[i:]
	}
	return number
}
