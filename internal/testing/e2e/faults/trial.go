package faults

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/cutover"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Setup holds the brokers, the worker and the programs on which cases run.
type Setup struct {
	cutover.Stage
	// Lab has the real processes. It is nil for in-memory parts.
	Lab *lab.Lab
	// Program and JumpingProgram are the results of [Build] and [BuildJumping].
	Program, JumpingProgram string
	// Savepoint is the directory of the savepoint flink-1.20-stop-p2, whose topic is orders.
	Savepoint string
	// Clusters names both clusters by id, for the attestation.
	Clusters string
	// Network carries the program's connections to the brokers. It is nil if they are direct.
	Network *Network
	// Seed decides the random choices of a case.
	Seed uint64
}

// In the savepoint, orders-0 is at offset 20 and orders-1 at its end offset 32. The other partitions are empty.
const (
	partitions = 5
	firstC     = 20
	firstEnd   = 120 // records of partition 0
	secondC    = 32
)

var numTrials atomic.Int32

// trial is one migration with a fault.
type trial struct {
	*Setup
	*cutover.Env
	t              testing.TB
	name           string // the name of the topic and of the connector
	dir            string
	proxy          *Proxy
	rest           *Link                              // in front of the proxy
	targetEnds     map[offsetmap.TopicPartition]int64 // before the migration
	cutoverOffsets map[offsetmap.TopicPartition]int64 // C
	expected       map[offsetmap.TopicPartition]cutover.Span
	watch          *offsetWatch
	flink          *flinktest.Cluster // only for a cutover
	draft          string             // the digest of its dry run

	mu    sync.Mutex
	began time.Time
	log   []string
}

// newTrial creates and fills a topic, and writes the savepoint and migration.yaml.
func newTrial(ctx context.Context, t testing.TB, s *Setup) (*trial, error) {
	tr := &trial{
		Setup: s, Env: cutover.Open(t, s.Stage), t: t, name: fmt.Sprintf("f%05d", numTrials.Add(1)), dir: t.TempDir(),
		cutoverOffsets: map[offsetmap.TopicPartition]int64{}, expected: map[offsetmap.TopicPartition]cutover.Span{}, began: time.Now(),
	}
	tr.proxy = newProxy(s.Connect, tr.name)
	t.Cleanup(tr.proxy.close)
	var err error
	if tr.rest, err = NewLink("rest", strings.TrimPrefix(tr.proxy.URL, "http://")); err != nil {
		return nil, err
	}
	t.Cleanup(tr.rest.Close)
	// A failback makes all its requests only if the source has a topic that is not in the plan.
	if err := errors.Join(tr.Create(ctx, partitions, tr.name), tr.Create(ctx, 1, tr.name+"-other"), tr.waitForCoordinators(ctx)); err != nil {
		return nil, err
	}
	if err := errors.Join(tr.Copied(ctx, tr.at(0), firstEnd, firstC), tr.Copied(ctx, tr.at(1), secondC, secondC)); err != nil {
		return nil, err
	}
	tr.expected[tr.at(0)], tr.expected[tr.at(1)] = cutover.Span{From: firstC, To: firstEnd}, cutover.Span{From: secondC, To: secondC}
	for p := range int32(partitions) {
		tr.expected[tr.at(p)] = tr.expected[tr.at(p)] // an empty span for a partition without records
		tr.cutoverOffsets[tr.at(p)] = int64(tr.expected[tr.at(p)].From)
	}
	if tr.targetEnds, err = tr.Ends(ctx, tr.name); err != nil {
		return nil, err
	}
	if err := tr.savepoint(); err != nil {
		return nil, err
	}
	tr.watch = watchOffsets(tr.Env.Connect(), tr.name)
	t.Cleanup(func() { tr.watch.stop() })
	return tr, tr.writeMigrationFile("migration.yaml", nil)
}

// waitForCoordinators waits until the target has a transaction coordinator, as it has after an exactly-once
// sink, and the source has a group coordinator. Brokers create the topics for both on demand.
func (tr *trial) waitForCoordinators(ctx context.Context) error {
	for {
		err := errors.Join(tr.Target().FindTxnCoordinators(ctx, tr.name).Error(), tr.Env.Source().FindGroupCoordinators(ctx, tr.group()).Error())
		if err == nil || !errors.Is(err, kerr.CoordinatorNotAvailable) {
			return err
		}
		if ctxtime.Sleep(ctx, 100*time.Millisecond) != nil {
			return errors.Join(err, ctx.Err())
		}
	}
}

func (tr *trial) at(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: tr.name, Partition: partition}
}

// savepoint copies the real savepoint with another topic name of the same length, so that no length in the file changes.
func (tr *trial) savepoint() error {
	const topic = "orders"
	if len(tr.name) != len(topic) {
		return fmt.Errorf("topic %s is not as long as %s", tr.name, topic)
	}
	metadata, err := os.ReadFile(filepath.Join(tr.Savepoint, "_metadata"))
	if err != nil {
		return err
	}
	to := filepath.Join(tr.dir, "savepoint")
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(to, "_metadata"), bytes.ReplaceAll(metadata, []byte(topic), []byte(tr.name)), 0o600)
}

// writeMigrationFile writes a migration file as JSON, with some sections replaced.
func (tr *trial) writeMigrationFile(file string, changed map[string]any) error {
	source, target := tr.Setup.Source, tr.Setup.Target
	if tr.Network != nil {
		source, target = tr.Network.Source.Address(), tr.Network.Target.Address()
	}
	counts := func(value any) map[string]any {
		return map[string]any{"value": value, "by": "faults", "reason": "set up by the test"}
	}
	sections := map[string]any{
		"source":    map[string]any{"bootstrap": strings.Split(source, ",")},
		"target":    map[string]any{"bootstrap": strings.Split(target, ",")},
		"connect":   map[string]any{"urls": []string{"http://" + tr.rest.Address()}, "flushTimeout": tr.FlushTimeout.String()},
		"connector": map[string]any{"name": tr.name, "config": tr.Config(tr.name)},
		"positions": map[string]any{"from": "savepoint", "savepoint": "savepoint"},
		"state":     map[string]any{"dir": "state"},
		"window":    "100ms",
		"attest": map[string]any{
			"copyOnly": counts(true), "flinkStopped": counts("stopped-with-savepoint"), "autoRestartOff": counts(true),
			"sinkGuarantee": counts("exactly-once"), "isolation": counts("read_uncommitted"),
			"rollbackWindow": counts("1h"), "maxDuplicates": counts(0),
			"confirm": map[string]any{
				"flinkVersions": counts("Flink 1.20.5, connector 3.4.0"), "sinkEvidence": counts("the output of flink stop"),
				"clustersAndTopics": counts(tr.Clusters + ": " + tr.name), "targetNames": counts("same"),
				"image": counts("a worker of the lab"), "kubernetes": counts("none"), "limits": counts("a pause of 10m"),
			},
		},
	}
	maps.Copy(sections, changed)
	text, err := json.MarshalIndent(sections, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(tr.dir, file), text, 0o600)
}

// logf adds a line to the trial's log.
func (tr *trial) logf(format string, args ...any) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.log = append(tr.log, fmt.Sprintf("%5.1f s  ", time.Since(tr.began).Seconds())+fmt.Sprintf(format, args...))
}

// launch starts a step.
func (tr *trial) launch(ctx context.Context, args ...string) (*process, error) {
	return startProgram(ctx, tr.Program, tr.dir, nil, args...)
}

// run runs a step to its end, and logs the result. Other cases share the worker, so its group may rebalance
// during the checks. Such a step is retried, as the refusal advises.
func (tr *trial) run(ctx context.Context, args ...string) (Exit, error) {
	for deadline := time.Now().Add(time.Minute); ; {
		p, err := tr.launch(ctx, args...)
		if err != nil {
			return Exit{}, err
		}
		e, err := tr.wait(p, args)
		if err != nil || args[0] != "plan" && args[0] != oneCommand || e.Status == 0 || !strings.Contains(e.stderr, "worker/rebalancing") || time.Now().After(deadline) {
			return e, err
		}
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return e, err
		}
	}
}

func (tr *trial) wait(p *process, args []string) (Exit, error) {
	e, err := p.await()
	tr.logf("%s: exit %d: %s", args[0], e.Status, e.Message)
	return e, err
}

// must runs steps that must succeed.
func (tr *trial) must(ctx context.Context, steps ...string) error {
	for _, step := range steps {
		args, err := tr.args(step)
		if err != nil {
			return err
		}
		e, err := tr.run(ctx, args...)
		if err != nil {
			return err
		}
		if e.Status != 0 {
			return fmt.Errorf("%s: exit %d:\n%s", step, e.Status, e.stderr)
		}
	}
	return nil
}

// group is the consumer group to which a failback commits.
func (tr *trial) group() string { return "back-" + tr.name }

// args returns the arguments of a step.
func (tr *trial) args(step string) ([]string, error) {
	switch step {
	case oneCommand:
		return []string{step, "--approve", tr.draft, "--by", "faults"}, nil
	case "restore":
		return tr.restoreArgs()
	case "plan again":
		return []string{"plan", "--replace"}, nil
	case "widen":
		return []string{"widen", "-f", "wide.yaml"}, nil
	case "narrow":
		return []string{"widen"}, nil
	case "start", "continue":
		plan, err := tr.plan()
		if err != nil {
			return nil, err
		}
		return []string{step, "--digest", plan.Digest, "--by", "faults"}, nil
	case "rollback before the start", "rollback after the start":
		return []string{"rollback"}, nil
	case "return to a group":
		return []string{"rollback", "--commit-group", tr.group(), "--flink-stopped", "stopped-with-savepoint", "--reason", "set up by the test", "--by", "faults"}, nil
	case "rewrite the savepoint":
		return []string{"rollback", "--rewrite-savepoint", "rewritten", "--flink-stopped", "stopped-with-savepoint", "--reason", "set up by the test", "--by", "faults"}, nil
	}
	return []string{step}, nil
}

func (tr *trial) plan() (*offsetmap.Plan, error) {
	return migration.ReadPlan(filepath.Join(tr.dir, "state", "plan.json"))
}
