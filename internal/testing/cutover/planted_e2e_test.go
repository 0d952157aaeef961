//go:build e2e

package cutover

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var update = flag.Bool("update", false, "write planted-faults.md anew")

const plantedPage = "planted-faults.md"

// planted is one fault on real brokers, and what has to catch it. Topics of a row
// have two partitions: 100 records with C = 50, and 60 records with C = 20.
type planted struct {
	fault string // "none" is the control
	// step is where it has to be caught: plan, start or proof.
	step string
	// by is what catches the fault: the ids of the blocking findings, or the proof's outcome. A row
	// with the same result as the control was not caught, and fails the test.
	by   string
	exit int

	c       [2]int64                                                    // with zeros: 50 and 20
	onReal  bool                                                        // the real worker copies, else one in memory that can be made to copy wrongly
	swapped bool                                                        // the migration takes the cluster of the worker for its source
	prepare func(*testEnv)                                              // before the connector exists
	before  func(ctx context.Context, env *testEnv, topic string) error // runs before the plan
	behind  func(ctx context.Context, env *testEnv, topic string) error // runs between verify and start, unknown to the tool
	copying func(topic string) connecttest.Fault
}

// caught is the step at which a migration ended, and the reason.
type caught struct {
	step, by string
	exit     int
	err      error
}

const passedAllSteps = "proven"

// run takes a migration from create to proof, until a step stops it.
func (p planted) run(ctx context.Context, env *testEnv) (caught, error) {
	c := p.c
	if c == [2]int64{} {
		c = [2]int64{50, 20}
	}
	topic := env.topic("t")
	if err := errors.Join(
		env.create(ctx, 2, topic),
		env.flinkCopied(ctx, topicPartition{Topic: topic}, 100, 50),
		env.flinkCopied(ctx, topicPartition{Topic: topic, Partition: 1}, 60, 20),
	); err != nil {
		return caught{}, err
	}
	if p.prepare != nil {
		p.prepare(env)
	}
	m, err := env.created(ctx, []string{topic})
	if err != nil {
		return caught{}, err
	}
	if p.before != nil {
		if err := p.before(ctx, env, topic); err != nil {
			return caught{}, err
		}
	}
	plan, err := planWhenStable(ctx, m, request(snapshot(positionAt(topic, 0, c[0]), positionAt(topic, 1, c[1]))))
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		return caught{"plan", idsOf(blocked.Findings), migration.ExitStatus(err), err}, nil
	} else if err != nil {
		return caught{}, err
	}
	if _, err := m.Apply(ctx, plan); err != nil {
		return caught{}, err
	}
	if _, err := m.Verify(ctx, plan); err != nil {
		return caught{}, err
	}
	if p.behind != nil {
		if err := p.behind(ctx, env, topic); err != nil {
			return caught{}, err
		}
	}
	err = start(ctx, m, plan)
	for isRestarting(err) && ctxtime.Sleep(ctx, 200*time.Millisecond) == nil {
		err = start(ctx, m, plan)
	}
	if refused, ok := errors.AsType[*migration.RefusedError](err); ok {
		return caught{"start", idsOf(refused.Findings), migration.ExitStatus(err), err}, nil
	} else if err != nil {
		return caught{}, err
	}
	proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience, Quiet: env.Patience / 4})
	if proof == nil {
		return caught{}, fmt.Errorf("no proof: %w", err)
	}
	return caught{"proof", proofSummary(proof), migration.ExitStatus(err), err}, nil
}

// isRestarting reports whether a start was refused while the worker restarted the connector. After a
// change of the config, the worker reports STOPPED, then UNASSIGNED for a moment, and then STOPPED again.
func isRestarting(err error) bool {
	refused, ok := errors.AsType[*migration.RefusedError](err)
	return ok && slices.ContainsFunc(refused.Findings, func(f offsetmap.Finding) bool {
		return f.Check == "connector/state" && strings.Contains(f.Detail, "is UNASSIGNED")
	})
}

// idsOf are the checks whose findings block, each once.
func idsOf(findings []offsetmap.Finding) string {
	ids := map[string]bool{}
	for _, f := range findings {
		if f.Severity == offsetmap.Block {
			ids[f.Check] = true
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(ids)), ", ")
}

// proofSummary returns the outcome of a proof, with the problems that it found.
func proofSummary(p *migration.Proof) string {
	var out strings.Builder
	out.WriteString(p.Outcome)
	for _, c := range []struct {
		n    int64
		what string
	}{
		{p.Missing, "missing"},
		{p.Altered, "altered"},
		{p.OutOfOrder, "out of order"},
		{p.Early, "from before C"},
		{p.Pending, "not there"},
		{p.Unprovable, "unprovable"},
		{p.Repeated, "repeated"},
		{p.Foreign, "foreign"},
		{p.Older, "older"},
	} {
		if c.n > 0 {
			fmt.Fprintf(&out, ", %d %s", c.n, c.what)
		}
	}
	differs := map[string]bool{}
	for _, one := range p.Partitions {
		for _, e := range one.Examples {
			for _, d := range e.Differs {
				differs[d] = true
			}
		}
	}
	if len(differs) > 0 {
		fmt.Fprintf(&out, " (%s)", strings.Join(slices.Sorted(maps.Keys(differs)), ", "))
	}
	return out.String()
}

// Each fault is planted on real brokers, and must be caught before the start or by the proof. A
// migration without a fault must complete.
func TestPlantedFaultsOnRealBrokers(t *testing.T) {
	stage := jvms(t, jvm.Get(t))
	rows := plantedFaults()
	got := make([]caught, len(rows))
	var together sync.WaitGroup
	slots := make(chan struct{}, 6) // they wait more than they work
	for i, row := range rows {
		slots <- struct{}{}
		together.Go(func() {
			defer func() { <-slots }()
			t.Run(row.fault, func(t *testing.T) { got[i] = row.onStage(t, stage) })
		})
	}
	together.Wait()
	if !t.Failed() {
		comparePage(t, plantedTable(rows, got))
	}
}

func (p planted) onStage(t *testing.T, stage Stage) caught {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if p.swapped {
		stage.Source, stage.Target = stage.Target, stage.Source
	}
	var env *testEnv
	var fault *connecttest.Injected
	if p.onReal {
		env = newTestEnv(t, stage)
	} else {
		stage.FlushTimeout, stage.StartTimeout, stage.Patience = 300*time.Millisecond, 10*time.Second, 32*time.Second
		var worker *connecttest.Worker
		env, worker, _ = cell(t, stage, "in memory", connecttest.WithOffsetFlushInterval(5*time.Second)) // so that a start finds nothing copied, as with a minute by default
		if p.copying != nil {
			fault = worker.Inject(p.copying(env.topic("t")))
		}
	}
	defer func() { env.stop(context.WithoutCancel(ctx)) }()
	got, err := p.run(ctx, env)
	switch {
	case err != nil:
		t.Fatalf("the line broke for another reason: %v", err)
	case fault != nil && fault.Hits() == 0:
		t.Errorf("the fault never took effect: %v", got.err)
	case p.by != passedAllSteps && got.by == passedAllSteps:
		t.Errorf("the fault went unnoticed")
	case got.step != p.step || got.by != p.by || got.exit != p.exit:
		t.Errorf("caught by %s: %s (exit status %d), want %s: %s (%d): %v", got.step, got.by, got.exit, p.step, p.by, p.exit, got.err)
	}
	return got
}

// comparePage compares the page with the table, or writes the page.
func comparePage(t *testing.T, table string) {
	t.Helper()
	const begin = "<!-- written by TestPlantedFaultsOnRealBrokers -->\n"
	page, err := os.ReadFile(plantedPage)
	if err != nil {
		t.Fatal(err)
	}
	head, have, ok := strings.Cut(string(page), begin)
	switch {
	case !ok:
		t.Fatalf("%s lacks the line %q", plantedPage, begin)
	case *update:
		if err := os.WriteFile(plantedPage, []byte(head+begin+table), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		if d := cmp.Diff(have, table); d != "" {
			t.Errorf("%s is not what was seen; go test -tags e2e ./internal/testing/cutover -run TestPlantedFaultsOnRealBrokers -update writes it (-page +seen):\n%s", plantedPage, d)
		}
	}
}

func plantedTable(rows []planted, got []caught) string {
	var b strings.Builder
	b.WriteString("\n| fault | worker | caught by | what it says | exit status |\n|---|---|---|---|---:|\n")
	for i, row := range rows {
		worker := "in memory"
		if row.onReal {
			worker = "real"
		}
		says := got[i].by
		if got[i].step != "proof" {
			says = "`" + strings.ReplaceAll(says, ", ", "`, `") + "`"
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %d |\n", row.fault, worker, got[i].step, says, got[i].exit)
	}
	return b.String()
}
