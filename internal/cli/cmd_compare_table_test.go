package cli

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
)

// wantScreen requires that a table has at most so many lines of a readable length, and some words.
func wantScreen(t *testing.T, table func(io.Writer), most int, words ...string) {
	t.Helper()
	var out, wide strings.Builder
	table(&out)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	t.Log("\n" + out.String())
	if len(lines) > most {
		t.Errorf("got %d lines, want at most %d", len(lines), most)
	}
	for _, line := range lines {
		if len(line) > 220 {
			t.Errorf("a line has %d columns, want at most 220", len(line))
		}
	}
	for _, word := range words {
		if !strings.Contains(out.String(), word) {
			t.Errorf("want %q", word)
		}
	}
	if table(tables.Wide{Writer: &wide}); !strings.Contains(wide.String(), "topic-299") {
		t.Error("-o wide does not list the last topic")
	}
}

// tableOf300 returns the table of a comparison of 300 topics, each of which change completes.
func tableOf300(outcome compare.Outcome, change func(i int, r *compare.Report, p *compare.Partition)) func(io.Writer) {
	r := &compare.Report{Outcome: outcome}
	for i := range 300 {
		p := compare.Partition{Topic: fmt.Sprintf("topic-%03d", i), Outcome: outcome}
		change(i, r, &p)
		r.Partitions = append(r.Partitions, p)
	}
	return func(w io.Writer) { comparisonTable(w, r) }
}

func TestComparisonTableOfAHealthyClusterIsShort(t *testing.T) {
	t.Parallel()
	wantScreen(t, tableOf300(compare.Proven, func(i int, r *compare.Report, p *compare.Partition) {
		p.Faults = []compare.Fault{{Kind: "extra"}, {Kind: "duplicate"}}
		p.Limits = [][]compare.Limit{
			{{Kind: compare.LimitLatestValues}, {Kind: compare.LimitUnmatched, Count: 1, Detail: "compacted records"}},
			{{Kind: compare.LimitUnmatched, Count: 1, Detail: "expired records"}},
			{{Kind: compare.LimitEqualRecords}},
		}[i%3]
		r.Findings = append(r.Findings, compare.Finding{Kind: compare.FindingAbortedCopied, Topic: p.Topic, Text: "aborted"})
	}), 5, "warning: aborted (topic-000, ", "limit: 200 target records", "; see the limits above\n")
}

func TestComparisonTableGroupsEqualCauses(t *testing.T) {
	t.Parallel()
	wantScreen(t, tableOf300(compare.NotProven, func(_ int, r *compare.Report, p *compare.Partition) {
		p.Reason = "the target has no topic " + p.Topic
		r.Causes = append(r.Causes, compare.Cause{Kind: compare.CauseOtherTopic, Topic: p.Topic, TargetTopic: "east." + p.Topic})
		r.Findings = append(r.Findings, compare.Finding{Kind: compare.FindingNotCopied, Topic: p.Topic, Text: "no topic", Blocks: true})
	}), 3, "east.TOPIC", "problem: no topic (topic-000, ", "and 295 more)")
}

func TestComparisonTableGroupsPartitionsWithTheSameReason(t *testing.T) {
	t.Parallel()
	wantScreen(t, tableOf300(compare.NotProven, func(i int, _ *compare.Report, p *compare.Partition) {
		p.Reason = "the broker does not answer"
		if i == 200 {
			p.Outcome = compare.Failed
			p.Reason = "1 missing"
		}
	}), 5, "REASON\ntopic-200-0\tfailed", "and 296 more\tnot-proven\tthe broker does not answer")
}

func TestCommandLineKeepsEveryExclusion(t *testing.T) {
	t.Parallel()
	flags := pflag.NewFlagSet("compare", pflag.ContinueOnError)
	flags.StringArray("exclude", nil, "")
	if got, want := (givenFlags{"exclude": {"a", "b"}}).commandLine(flags), "--exclude a --exclude b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDelayTableSumsUpHealthyTopics(t *testing.T) {
	t.Parallel()
	topics := make([]delay.Topic, 300)
	for i := range topics {
		topics[i] = delay.Topic{Topic: fmt.Sprintf("topic-%03d", i), State: delay.Idle, Seconds: new(0.0)}
		if i < 100 {
			topics[i].State, topics[i].Seconds, topics[i].Backlog = delay.KeepingUp, new(float64(i%7)), 2
		}
	}
	topics[250].State = delay.Stalled
	var d delayDocument
	d.Flows = append(d.Flows, delay.FlowReport{Delay: delay.Report{Topics: topics}})
	wantScreen(t, d.table, 8, "TIMESTAMP\ntopic-250\tstalled", "keeping-up: 299, with a delay of at most 6.0s")
}
