//go:build slow && e2e && linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/bench/stats"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	cases  = flag.String("cases", "distant-1,distant-12,distant-small,uncompressed,lz4,wide", "the cases to run; there is also long, with ten times the records")
	pairs  = flag.Int("pairs", 4_000_000, "records of a local case on each cluster; distant-1 and distant-12 have a quarter, and distant-small has half")
	rounds = flag.Int("rounds", 5, "measured rounds, after one that warms up")
	keep   = flag.Bool("keep", false, "measure nothing: fill the brokers, print their addresses and wait for an interrupt")
)

// mostMiB is the target for the memory of flinkmm2 compare.
const mostMiB = 200

// BenchmarkCompare prints, as Markdown, what flinkmm2 compare and other readers of the same topics
// take as whole processes. It fails if a reader does not read every record. A missed target is
// only reported.
func BenchmarkCompare(b *testing.B) {
	ctx, stop := signal.NotifyContext(b.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	s := &stage{dir: b.TempDir(), link: newLink(b)}
	chosen, err := choose(s.dir)
	if err == nil && !*keep {
		err = s.build(ctx)
	}
	if err != nil {
		b.Fatal(err)
	}
	l := lab.Start(b, lab.Options{BrokersOnly: true, Front: s.link.front})
	s.local, s.distant = [2]string{l.Source.Bootstrap, l.Target.Bootstrap}, [2]string{l.Source.Front, l.Target.Front}
	table := "| Case | Reader | Time | Range | CPU time | Peak memory | Requests | Fetches |\n|---|---|---:|---:|---:|---:|---:|---:|\n"
	var verdicts []string
	var body []string
	for _, t := range chosen {
		fmt.Fprintf(os.Stderr, "%s: writing %d records in %d partitions to each cluster\n", t.name, t.records()[0], t.partitions)
		if err := t.fill(ctx, s.local); err != nil {
			b.Fatal(err)
		}
		if *keep {
			continue
		}
		results, err := s.alternate(ctx, t)
		if err != nil {
			b.Fatal(err)
		}
		body = append(body, rows(t, results))
		verdicts = append(verdicts, verdict(t, results)...)
	}
	if *keep {
		for _, t := range chosen {
			fmt.Printf("flinkmm2 compare --source %s --target %s --topic %s\n", s.addresses(t)[0], s.addresses(t)[1], t.name)
		}
		fmt.Printf("Every topic is at %s directly, and at %s with a round trip of %s.\nTo stop the brokers and delete their data: kill %d\n",
			strings.Join(s.local[:], " and "), strings.Join(s.distant[:], " and "), roundTrip, os.Getpid())
		<-ctx.Done()
		return
	}
	fmt.Printf("\nKafka %s, -pairs %d, a distant round trip of %s, medians of %d rounds.\n\n%s\n%s\n\n", l.Version, *pairs, roundTrip, *rounds, table+strings.Join(body, ""), strings.Join(verdicts, "\n"))
}

// choose returns the topics that the flags name, if this machine can run them.
func choose(dir string) ([]topic, error) {
	if *pairs < 1 || *rounds < 1 {
		return nil, errors.New("-pairs and -rounds must be at least 1")
	}
	var chosen []topic
	var needed int64
	for name := range strings.SplitSeq(*cases, ",") {
		i := slices.IndexFunc(topics, func(t topic) bool { return t.name == name })
		if i < 0 || slices.Contains(chosen, topics[i]) {
			return nil, fmt.Errorf("-cases: %q is unknown or repeated; choose from %s,long", name, flag.Lookup("cases").DefValue)
		}
		if _, err := exec.LookPath("kcat"); err != nil && topics[i].leastSpeed > 0 && !*keep {
			return nil, fmt.Errorf("the case %s needs kcat; install it with apt-get install kcat: %w", name, err)
		}
		chosen, needed = append(chosen, topics[i]), needed+topics[i].diskBytes()
	}
	var disk syscall.Statfs_t
	if err := syscall.Statfs(dir, &disk); err != nil {
		return nil, err
	}
	if free := float64(disk.Bavail) * float64(disk.Bsize); free < float64(needed) {
		return nil, fmt.Errorf("the brokers need %.1f GB in %s, which has %.1f GB free; set TMPDIR, or choose fewer -cases or -pairs", float64(needed)/1e9, os.TempDir(), free/1e9)
	}
	return chosen, nil
}

// A stage is the two brokers, and a directory with the programs.
type stage struct {
	dir            string
	link           *link
	local, distant [2]string // the addresses of the source and the target, directly and through the link
}

func (s *stage) addresses(t topic) [2]string {
	if t.distant {
		return s.distant
	}
	return s.local
}

func (s *stage) program(name string) string { return filepath.Join(s.dir, name) }

func (s *stage) build(ctx context.Context) error {
	for name, dir := range map[string]string{"proof": ".", "flinkmm2": "../../../cmd/flinkmm2"} {
		if out, err := exec.CommandContext(ctx, "go", "build", "-C", dir, "-o", s.program(name), ".").CombinedOutput(); err != nil {
			return fmt.Errorf("building %s: %w\n%s", name, err, out)
		}
	}
	return nil
}

const (
	floorName     = "Fetches without decoding (the floor)"
	consumerName  = "Plain franz-go consumer"
	kcatName      = "kcat"
	compareName   = "`flinkmm2 compare`"
	unorderedName = "`flinkmm2 compare --ignore partition`"
)

func (t topic) readers() (names []string) {
	if !t.distant { // with one fetch in flight, it is no floor for a distant link
		names = append(names, floorName)
	}
	if t.leastSpeed > 0 {
		names = append(names, consumerName, kcatName)
	}
	return append(names, t.comparisons()...)
}

func (t topic) comparisons() []string {
	if t.unordered {
		return []string{compareName, unorderedName}
	}
	return []string{compareName}
}

// alternate runs every reader once in each round. Each round begins with another reader.
func (s *stage) alternate(ctx context.Context, t topic) (map[string]series, error) {
	names, results := t.readers(), map[string]series{}
	for round := range *rounds + 1 {
		for i := range names {
			name := names[(round+i)%len(names)]
			linkCPU := ownCPU()
			u, err := s.read(ctx, name, t)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", t.name, name, err)
			}
			requests, fetches := float64(s.link.requests.Swap(0)), float64(s.link.fetches.Swap(0))
			line := fmt.Sprintf("%s, round %d: %s: %.2f s, %.2f s of CPU, %.0f MiB", t.name, round, name, u.Wall, u.CPU, u.Peak)
			if t.distant {
				line += fmt.Sprintf(", %.0f requests; the link took %.2f s of CPU", requests, (ownCPU() - linkCPU).Seconds())
			}
			fmt.Fprintln(os.Stderr, line)
			if round > 0 {
				r := results[name]
				results[name] = series{append(r.wall, u.Wall), append(r.cpu, u.CPU), append(r.peak, u.Peak), append(r.requests, requests), append(r.fetches, fetches)}
			}
		}
	}
	return results, nil
}

// ownCPU returns the CPU time of this process, which only runs the link while a reader runs.
func ownCPU() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// read runs one reader, and checks that it has read every record of both clusters.
func (s *stage) read(ctx context.Context, name string, t topic) (u usage, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	var counts [2]int64
	at, want := s.addresses(t), t.records()
	switch name {
	case floorName, consumerName:
		mode := map[string]string{floorName: "floor", consumerName: "consumer"}[name]
		u, err = s.runJSON(ctx, &counts, s.program("proof"), mode, t.name, fmt.Sprintf("%s=%d", at[0], want[0]), fmt.Sprintf("%s=%d", at[1], want[1]))
	case kcatName:
		u, counts, err = s.kcat(ctx, t)
	case compareName, unorderedName:
		argv := []string{s.program("flinkmm2"), "compare", "--source", at[0], "--target", at[1], "--topic", t.name, "--output", "json"}
		if name == unorderedName {
			argv = append(argv, "--ignore", "partition")
		}
		var r compare.Report
		u, err = s.runJSON(ctx, &r, argv...) // the exit status is 0 only for a proven copy
		counts, want[1] = [2]int64{r.Records, r.Copied}, want[0]
	}
	if err == nil && counts != want {
		err = fmt.Errorf("read %d source records and %d target records, want %d and %d", counts[0], counts[1], want[0], want[1])
	}
	return u, err
}

// kcat runs one process for each cluster at the same time, and adds up their CPU time and memory.
// Each prints one byte instead of a record.
func (s *stage) kcat(ctx context.Context, t topic) (usage, [2]int64, error) {
	var (
		used [2]usage
		outs [2][]byte
		errs [2]error
		wg   sync.WaitGroup
	)
	for i, address := range s.addresses(t) {
		wg.Go(func() {
			used[i], outs[i], errs[i] = s.run(ctx, "kcat", "-C", "-q", "-b", address, "-t", t.name, "-o", "beginning", "-e", "-c", strconv.FormatInt(t.records()[i], 10), "-f", ".")
		})
	}
	wg.Wait()
	both := usage{Wall: max(used[0].Wall, used[1].Wall), CPU: used[0].CPU + used[1].CPU, Peak: used[0].Peak + used[1].Peak}
	return both, [2]int64{int64(len(outs[0])), int64(len(outs[1]))}, errors.Join(errs[:]...)
}

func (s *stage) runJSON(ctx context.Context, result any, argv ...string) (usage, error) {
	u, out, err := s.run(ctx, argv...)
	if err != nil {
		return u, err
	}
	return u, json.Unmarshal(out, result)
}

// run measures a process. Its environment is empty but for PATH, so that settings such as GOGC
// and a user's kcat.conf do not change the figures.
func (s *stage) run(ctx context.Context, argv ...string) (u usage, out []byte, err error) {
	dir, err := os.MkdirTemp(s.dir, "run")
	if err != nil {
		return u, nil, err
	}
	file := filepath.Join(dir, "usage.json")
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, s.program("proof"), append([]string{"measure", file}, argv...)...)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, []string{"PATH=" + os.Getenv("PATH")}, &stderr
	if out, err = cmd.Output(); err != nil {
		return u, nil, fmt.Errorf("%w\n%.2000s\n%.2000s", err, &stderr, out)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return u, nil, err
	}
	err = json.Unmarshal(text, &u)
	return u, out, err
}

// A series is a reader's [usage] in each round, and what it sent through the link.
type series struct{ wall, cpu, peak, requests, fetches []float64 }

func rows(t topic, results map[string]series) string {
	var b strings.Builder
	for _, name := range t.readers() {
		r, sent := results[name], "| |"
		if t.distant {
			sent = fmt.Sprintf("%.0f | %.0f |", stats.Median(r.requests), stats.Median(r.fetches))
		}
		fmt.Fprintf(&b, "| %s | %s | %.2f s | %.2f to %.2f | %.2f s | %.0f MiB | %s\n",
			t.name, name, stats.Median(r.wall), slices.Min(r.wall), slices.Max(r.wall), stats.Median(r.cpu), stats.Median(r.peak), sent)
	}
	return b.String()
}

// verdict judges the speed by the medians, and the memory by the worst round. Only the ordered
// comparison has a target for its speed.
func verdict(t topic, results map[string]series) (lines []string) {
	met := map[bool]string{true: "met", false: "MISSED"}
	seconds := func(name string) float64 { return stats.Median(results[name].wall) }
	for _, name := range t.comparisons() {
		peak := slices.Max(results[name].peak)
		line := fmt.Sprintf("- %s, %s: at most %.0f MiB (target %d: %s)", t.name, name, peak, mostMiB, met[peak <= mostMiB])
		switch {
		case t.leastSpeed > 0:
			peer, fastest := "kcat", seconds(kcatName)
			if seconds(consumerName) < fastest {
				peer, fastest = "the plain consumer", seconds(consumerName)
			}
			speed := fastest / seconds(name)
			if line += fmt.Sprintf(", %.2f times as fast as %s", speed, peer); name == compareName {
				line += fmt.Sprintf(" (target %.1f: %s)", t.leastSpeed, met[speed >= t.leastSpeed])
			}
		case t.mostTime > 0:
			ratio := seconds(name) / seconds(floorName)
			line += fmt.Sprintf(", %.2f times the floor's time (target %.1f: %s)", ratio, t.mostTime, met[ratio <= t.mostTime])
		}
		lines = append(lines, line)
	}
	return lines
}
