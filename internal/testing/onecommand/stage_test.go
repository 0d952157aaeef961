//go:build e2e

package onecommand

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// patience limits every wait for Kafka, Flink or the program.
const patience = 3 * time.Minute

// stage holds the servers and the program.
type stage struct {
	*lab.Lab
	program string
}

func newStage(t testing.TB) *stage {
	t.Helper()
	program := build(t, "../../..")
	return &stage{lab.Start(t, lab.Options{}), program}
}

// build returns the program of a source tree.
func build(t testing.TB, source string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "flinkmm2")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", source, "-o", program, "./cmd/flinkmm2").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return program
}

func client(t testing.TB, broker *lab.Broker, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(broker.Bootstrap))...)
	must(t, err)
	return c
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t testing.TB, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %s for %s", patience, what)
		}
	}
}

// createTopic returns when every partition has a leader.
func createTopic(t testing.TB, broker *lab.Broker, topic string, partitions int) {
	t.Helper()
	c := client(t, broker)
	defer c.Close()
	admin := kadm.NewClient(c)
	_, err := admin.CreateTopic(t.Context(), int32(partitions), 1, nil, topic)
	must(t, err)
	await(t, "topic "+topic, func() bool {
		ends, err := admin.ListEndOffsets(t.Context(), topic)
		return err == nil && ends.Error() == nil && len(ends[topic]) == partitions
	})
}

// A load describes the records that are written to a source topic.
type load struct {
	topic      string
	partitions int
	backlog    int // records in each partition before the steady load begins
	perSecond  int
	every      time.Duration // between two bursts
	large      bool          // every 500th value has 3 MB, and is small with gzip
	traced     bool          // a random tenth of the records has a header
	quiet      bool          // partition 0 gets only its backlog
	label      string        // in each value; it tells several loads of a topic apart
	// transactional makes a transaction of the backlog and of each burst. It is committed unless aborted is set.
	transactional, aborted bool
}

// start writes the backlog, and then keeps writing until stop is called or the test ends. Each
// value is unique. Every tenth contains "drop", and a JSON job re-encodes them all.
func (l load) start(t testing.TB, source *lab.Broker) (stop func()) {
	t.Helper()
	opts := []kgo.Opt{kgo.DefaultProduceTopic(l.topic), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0)}
	if l.large {
		opts = append(opts, kgo.ProducerBatchMaxBytes(8<<20), kgo.ProducerBatchCompression(kgo.GzipCompression()))
	}
	if l.transactional {
		opts = append(opts, kgo.TransactionalID(l.topic+l.label))
	}
	c := client(t, source, opts...)
	ctx := context.WithoutCancel(t.Context())
	id := 0
	write := func(partition int) {
		name := l.topic + l.label
		if id%10 == 3 {
			name += " drop"
		}
		value := fmt.Appendf(nil, `{"id": %d, "name": %q, "amount": %d.50}`, id, name, id%1000)
		if l.large && id%500 == 0 {
			value = append(value, bytes.Repeat([]byte(" "), 3<<20)...)
		}
		record := &kgo.Record{Partition: int32(partition), Key: fmt.Appendf(nil, "customer-%d", partition), Value: value}
		if l.traced && rand.IntN(10) == 0 {
			record.Headers = []kgo.RecordHeader{{Key: "traceparent", Value: fmt.Appendf(nil, "00-%032x-01", id)}}
		}
		c.Produce(ctx, record, func(_ *kgo.Record, err error) {
			if err != nil {
				t.Errorf("produce: %v", err)
			}
		})
		id++
	}
	burst := func(writeAll func()) {
		if !l.transactional {
			writeAll()
			return
		}
		err := c.BeginTransaction()
		writeAll()
		if err = errors.Join(err, c.Flush(ctx), c.EndTransaction(ctx, kgo.TransactionEndTry(!l.aborted))); err != nil {
			t.Errorf("transaction: %v", err)
		}
	}
	burst(func() {
		for i := range l.partitions * l.backlog {
			write(i / l.backlog)
		}
	})
	must(t, c.Flush(ctx))

	var wg sync.WaitGroup
	running, cancel := context.WithCancel(ctx)
	wg.Go(func() {
		for began, written := time.Now(), 0; running.Err() == nil; time.Sleep(l.every) {
			burst(func() {
				for due := int(time.Since(began).Seconds() * float64(l.perSecond)); written < due; written++ {
					if partition := written % l.partitions; partition > 0 || !l.quiet {
						write(partition)
					}
				}
			})
		}
	})
	stop = sync.OnceFunc(func() {
		cancel()
		wg.Wait()
		defer c.Close()
		must(t, c.Flush(ctx))
	})
	t.Cleanup(stop)
	return stop
}

// A user runs the program in a directory of their own.
type user struct {
	*stage
	t      testing.TB
	dir    string
	edited int // how many lines of the file from init were changed
}

func (s *stage) user(t testing.TB) *user { return &user{stage: s, t: t, dir: t.TempDir()} }

// An output is what one run of the program printed.
type output struct{ stdout, stderr string }

func (o output) all() string { return o.stdout + o.stderr }

// run runs the program, and fails the test unless it exits with the status.
func (u *user) run(status int, args ...string) output {
	u.t.Helper()
	return u.runUntil(u.t.Context(), status, args...)
}

// killed is the exit status of a process that was ended by a signal.
const killed = -1

// busyWorkers is the error of a cutover whose only finding is a rebalance of the workers' group.
const busyWorkers = "the job keeps running, because the cutover would fail: blocked by 1 finding\n  worker/rebalancing: group "

// runUntil is like run, and sends SIGKILL when the context ends.
//
// The cases of a test share one worker, which rebalances whenever one of them changes its connector. If that
// makes a cutover refuse to stop the job, the user tries again, at most twice. A benchmark has
// the worker to itself, so it does not try again.
func (u *user) runUntil(ctx context.Context, status int, args ...string) output {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	_, isTest := u.t.(*testing.T)
	for attempt := 1; ; attempt++ {
		var stdout, stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, u.program, args...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = u.dir, &stdout, &stderr
		began := time.Now()
		err := cmd.Run()
		if _, exited := errors.AsType[*exec.ExitError](err); !exited {
			must(u.t, err)
		}
		transcript := fmt.Sprintf("$ flinkmm2 %s (%.1f s)\n%s%s", strings.Join(args, " "), time.Since(began).Seconds(), &stdout, &stderr)
		if isTest && attempt < 3 && strings.Contains(stderr.String(), busyWorkers) {
			u.t.Log(transcript)
			continue
		}
		if got := cmd.ProcessState.ExitCode(); got != status {
			u.t.Fatalf("exit status %d, want %d\n%s", got, status, transcript)
		}
		if isTest { // a benchmark always prints its log
			u.t.Log(transcript)
		}
		return output{stdout.String(), stderr.String()}
	}
}

// jobFlags identify a job and its clusters for assess and init.
func (u *user) jobFlags(flink, job string) []string {
	return []string{"--flink", flink, "--job", job, "--source-bootstrap", u.Source.Bootstrap, "--target-bootstrap", u.Target.Bootstrap}
}

// initialize runs init, and edits only what the file's TODO comments ask for.
func (u *user) initialize(flink, job string, flags ...string) {
	u.t.Helper()
	u.run(0, u.initCommand(flink, job, flags...)...)
	u.attest()
	u.waive()
}

func (u *user) initCommand(flink, job string, flags ...string) []string {
	return slices.Concat([]string{"init", "--connect", u.Worker.RESTURL}, u.jobFlags(flink, job), flags)
}

// attest fills in the three lines that every migration file leaves open.
func (u *user) attest() {
	u.t.Helper()
	u.edited = u.edit(`by: ""`, "by: li", "autoRestartOff: {value: false}", "autoRestartOff: {value: true}", "# maxDuplicates:", "maxDuplicates:")
}

// waive uncomments the waivers that init has prepared.
func (u *user) waive() {
	u.t.Helper()
	u.edited += u.edit("# accept:", "accept:")
	u.edit("#   - {check:", "  - {check:") // the waivers are one block with their heading
	if u.edited > 5 {
		u.t.Errorf("%d lines of the migration file had to be edited, want at most 5", u.edited)
	}
}

// edit replaces old with new strings in the migration file, and returns how many lines it has changed.
func (u *user) edit(oldAndNew ...string) (edited int) {
	u.t.Helper()
	path := filepath.Join(u.dir, "migration.yaml")
	text, err := os.ReadFile(path)
	must(u.t, err)
	replacer, lines := strings.NewReplacer(oldAndNew...), strings.Split(string(text), "\n")
	for i, line := range lines {
		if lines[i] = replacer.Replace(line); lines[i] != line {
			edited++
		}
	}
	must(u.t, os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600))
	return edited
}

func cutover(args ...string) []string {
	return append([]string{"-f", "migration.yaml", "cutover", "--by", "li"}, args...)
}

var approvalHint = regexp.MustCompile(`cutover --approve (sha256:[0-9a-f]{64})`)

// digest returns the digest that the program asks the user to approve.
func (u *user) digest(o output) string {
	u.t.Helper()
	found := approvalHint.FindStringSubmatch(o.stderr)
	if found == nil {
		u.t.Fatalf("the program does not say what to approve:\n%s", o.stderr)
	}
	return found[1]
}

func decode[T any](t testing.TB, text []byte) (value T) {
	t.Helper()
	if err := json.Unmarshal(text, &value); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return value
}
