//go:build e2e

package onecommand

import (
	"flag"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

var tracedRuns = flag.Int("onecommand.runs", 20, "how often the case trace-headers runs with -onecommand.all")

// unattendedCases are jobs that could leave a cutover incomplete, halt it, or have no way forward.
// They run only with -onecommand.all.
func unattendedCases() []jobCase {
	cases := []jobCase{
		{name: "second-sink", job: flinklab.Copy{Kind: flinklab.Union}, routes: []route{{".a", ".a"}, {".b", ".b"}}, do: waiveTheSecondSink},
		{
			name: "transactions", job: flinklab.Copy{Consumer: map[string]string{"isolation.level": "read_committed"}},
			load: load{partitions: 2, transactional: true}, do: stateTheIsolationLevel,
		},
		{name: "second-job", do: cancelTheSecondJob},
		{name: "shared-target", load: load{partitions: 2}, do: shareTheTarget},
		{name: "from-latest", job: flinklab.Copy{FromLatest: true}, load: load{partitions: 3, quiet: true}, do: wakeTheQuietPartition},
		{name: "restart-loop", job: flinklab.Copy{Kind: flinklab.Poisoned}, load: load{partitions: 1}, do: migrateFromTheGroup},
	}
	// Each sample of the last records has a header or not by chance, so one run shows little.
	for run := range *tracedRuns {
		cases = append(cases, jobCase{
			name: fmt.Sprintf("trace-headers-%02d", run+1), job: flinklab.Copy{Kind: flinklab.ValueOnly},
			load: load{partitions: 1, traced: true}, do: approveWhenReady,
		})
	}
	for i := range cases {
		cases[i].versions = []string{flink1}
	}
	return cases
}

const ready, needsDecision = "Verdict: ready", "Verdict: needs a decision"

// expectVerdict runs init, and fills in the three usual lines. It waives nothing.
func (m *migration) expectVerdict(phrases ...string) {
	m.T.Helper()
	m.expect(m.Run(0, m.initCommand(m.flink, m.job.Name)...).Stdout, phrases...)
	m.attest()
}

// expectBlocked checks that the dry run blocks, and that cutover leaves the job running.
func (m *migration) expectBlocked(phrases ...string) {
	m.T.Helper()
	m.expect(m.Run(3, cutover("--dry-run")...).All(), phrases...)
	m.expect(m.Run(3, cutover()...).All(), phrases...)
	m.awaitCopying()
}

// write adds the backlog of a load to the job's only source topic.
func (m *migration) write(l load) {
	m.T.Helper()
	l.topic, l.every = m.job.From, time.Millisecond
	l.start(m.T, m.Source)()
}

func approveWhenReady(m *migration) {
	m.expectVerdict(ready)
	m.finish(m.dryRun())
}

func waiveTheSecondSink(m *migration) {
	const sinks = "reach 2 sinks"
	m.expectVerdict(needsDecision, sinks)
	m.expectBlocked("flink/not-replaced", sinks, "standby: Writer", "archive: Writer")
	for _, r := range m.routes {
		m.awaitCopyingTo(m.third, r)
	}
	m.waive()
	m.approveAndExpect(m.dryRun(), "The copy is proven, but only part of the job is replaced", sinks)
	m.count()
}

// stateTheIsolationLevel aborts the source's first transaction after the cutover, so nothing shows the job's level.
func stateTheIsolationLevel(m *migration) {
	m.expectVerdict(needsDecision, "attest.isolation")
	m.expectBlocked("attest/isolation")
	m.Edit(migrationFile, "# isolation: {value: LEVEL}", "isolation: {value: read_committed}")
	m.approve(m.dryRun())
	m.write(load{label: " aborted", partitions: 2, backlog: 12, transactional: true, aborted: true})
	m.count()
}

func cancelTheSecondJob(m *migration) {
	second, topic := m.job, m.routes[0].to
	second.Name = "forgotten-" + m.prefix
	id := m.session.Submit(m.T, second)
	harness.Await(m.T, "the second job to catch up", func() bool {
		written := len(orders(m.T, m.Source, m.job.From))
		return repeats(m.T, m.Target, topic) >= written
	})
	m.expectVerdict(needsDecision, second.Name)
	m.expectBlocked("target/other-writers", second.Name)

	m.session.Cancel(m.T, id)
	harness.Await(m.T, "Flink's metrics to show a record that was copied only once", func() bool {
		assessed := m.Run(0, "assess", "--flink", m.flink, "--job", m.job.Name,
			"--source-bootstrap", m.Source.Bootstrap, "--target-bootstrap", m.Target.Bootstrap)
		return strings.Contains(assessed.Stdout, "Verdict: ready")
	})
	digest := m.dryRun()
	want := repeats(m.T, m.Target, topic)
	m.approve(digest)
	if duplicates := m.compareAll(); duplicates != want {
		m.T.Errorf("the target has %d duplicated or foreign records, want only the %d of the second job", duplicates, want)
	}
}

// wakeTheQuietPartition writes to partition 0 after the cutover. All its other records are older than the job.
func wakeTheQuietPartition(m *migration) {
	const late = 10
	m.expectVerdict(ready)
	m.approve(m.dryRun())
	m.write(load{label: " late", partitions: 1, backlog: late})
	m.count()
	if copied := ends(m.T, m.Target, m.routes[0].to)[0]; copied != late {
		m.T.Errorf("the quiet partition has %d records on the target, want only the %d late ones", copied, late)
	}
}

func migrateFromTheGroup(m *migration) {
	c := client(m.T, m.Source)
	defer c.Close()
	harness.Await(m.T, "the job's first commit", func() bool {
		offsets, err := kadm.NewClient(c).FetchOffsets(m.T.Context(), m.job.Name)
		return err == nil && len(offsets) > 0
	})
	m.write(load{label: " poison", partitions: 1, backlog: 1})
	harness.Await(m.T, "the job to fail", func() bool { return m.session.Restarting(m.T, m.jobID) })

	advice := m.Run(3, m.initCommand(m.flink, m.job.Name)...).Stdout
	command := regexp.MustCompile(`flinkmm2 (init .*--group ` + m.job.Name + ` .*)`).FindStringSubmatch(advice)
	if command == nil {
		m.T.Fatalf("init prints no command for the job's group:\n%s", advice)
	}
	m.Run(0, strings.Fields(command[1])...)
	m.attest()
	m.Edit(migrationFile, "# isolation: {value: LEVEL}", "isolation: {value: read_uncommitted}",
		"# groupWindow: 70s", "groupWindow: 3s", "# checkpointing: {value: 1m}", "checkpointing: {value: 1s}")
	m.Run(0, "-f", "migration.yaml", "rehearse")
	m.session.Cancel(m.T, m.jobID)
	m.Edit(migrationFile, "# flinkStopped:", "flinkStopped:")
	digest := m.Digest(m.Run(3, cutover()...))
	ofRestarts := repeats(m.T, m.Target, m.routes[0].to)
	m.approveAndExpect(digest, "The cutover is done and proven.") // the journal has no stop, so the pause is not known
	if added, limit := m.compareAll()-ofRestarts, m.forecast().AtMost; added > limit {
		m.T.Errorf("the cutover added %d duplicated or foreign records, want at most the plan's %d", added, limit)
	}
}
