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
	cases  = flag.String("cases", "uncompressed,lz4,long,wide", "the cases to run; long has ten times the records, and wide has 5,000 partitions")
	pairs  = flag.Int("pairs", 4_000_000, "records on each cluster")
	rounds = flag.Int("rounds", 5, "measured rounds, after one that warms up")
	keep   = flag.Bool("keep", false, "measure nothing: fill the brokers, print their addresses and wait for an interrupt")
)

// The target of flinkmm2 compare.
const (
	leastSpeed = 1.5 // relative to the plain consumer
	mostMiB    = 200
)

// BenchmarkCompare prints, as Markdown, what flinkmm2 compare and other readers of the same topics
// take as whole processes. It fails if a reader does not read every record. A missed target is
// only reported.
func BenchmarkCompare(b *testing.B) {
	ctx, stop := signal.NotifyContext(b.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	s := &stage{dir: b.TempDir()}
	chosen, err := choose(s.dir)
	if err == nil && !*keep {
		err = s.build(ctx)
	}
	if err != nil {
		b.Fatal(err)
	}
	l := lab.Start(b, lab.Options{BrokersOnly: true})
	s.source, s.target = l.Source.Bootstrap, l.Target.Bootstrap
	table := "| Case | Reader | Time | Range | CPU time | Peak memory |\n|---|---|---:|---:|---:|---:|\n"
	var verdicts []string
	var body []string
	for _, t := range chosen {
		fmt.Fprintf(os.Stderr, "%s: writing %d records in %d partitions to each cluster\n", t.name, t.records(), t.partitions)
		if err := t.fill(ctx, s.source, s.target); err != nil {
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
		verdicts = append(verdicts, verdict(t, results))
	}
	if *keep {
		fmt.Printf("flinkmm2 compare --source %s --target %s --topic %s\nTo stop the brokers and delete their data: kill %d\n", s.source, s.target, chosen[0].name, os.Getpid())
		<-ctx.Done()
		return
	}
	fmt.Printf("\nKafka %s, %d pairs of %d bytes, medians of %d rounds.\n\n%s\n%s\n\n", l.Version, *pairs, valueBytes, *rounds, table+strings.Join(body, ""), strings.Join(verdicts, "\n"))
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
			return nil, fmt.Errorf("-cases: %q is unknown or repeated; choose from %s", name, flag.Lookup("cases").DefValue)
		}
		if _, err := exec.LookPath("kcat"); err != nil && topics[i].timed && !*keep {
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
type stage struct{ dir, source, target string }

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
	floorName    = "Fetches without decoding (the floor)"
	consumerName = "Plain franz-go consumer"
	kcatName     = "kcat"
	compareName  = "`flinkmm2 compare`"
)

func (t topic) readers() []string {
	if t.timed {
		return []string{floorName, consumerName, kcatName, compareName}
	}
	return []string{floorName, compareName}
}

// alternate runs every reader once in each round. Each round begins with another reader.
func (s *stage) alternate(ctx context.Context, t topic) (map[string]series, error) {
	names, results := t.readers(), map[string]series{}
	for round := range *rounds + 1 {
		for i := range names {
			name := names[(round+i)%len(names)]
			u, err := s.read(ctx, name, t)
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", t.name, name, err)
			}
			fmt.Fprintf(os.Stderr, "%s, round %d: %s: %.2f s, %.2f s of CPU, %.0f MiB\n", t.name, round, name, u.Wall, u.CPU, u.Peak)
			if round > 0 {
				r := results[name]
				results[name] = series{append(r.wall, u.Wall), append(r.cpu, u.CPU), append(r.peak, u.Peak)}
			}
		}
	}
	return results, nil
}

// read runs one reader, and checks that it has read every record of both clusters.
func (s *stage) read(ctx context.Context, name string, t topic) (u usage, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	var counts [2]int64
	switch name {
	case floorName, consumerName:
		mode := map[string]string{floorName: "floor", consumerName: "consumer"}[name]
		u, err = s.runJSON(ctx, &counts, s.program("proof"), mode, t.name, strconv.FormatInt(t.records(), 10), s.source, s.target)
	case kcatName:
		u, counts, err = s.kcat(ctx, t)
	case compareName:
		var r compare.Report
		u, err = s.runJSON(ctx, &r, s.program("flinkmm2"), "compare", "--source", s.source, "--target", s.target, "--topic", t.name, "--output", "json")
		counts = [2]int64{r.Records, r.Copied} // the exit status is 0 only for a proven copy
	}
	if err == nil && counts != [2]int64{t.records(), t.records()} {
		err = fmt.Errorf("read %d source records and %d target records, want %d of each", counts[0], counts[1], t.records())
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
	for i, address := range []string{s.source, s.target} {
		wg.Go(func() {
			used[i], outs[i], errs[i] = s.run(ctx, "kcat", "-C", "-q", "-b", address, "-t", t.name, "-o", "beginning", "-e", "-c", strconv.FormatInt(t.records(), 10), "-f", ".")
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

// A series is a reader's [usage] in each round.
type series struct{ wall, cpu, peak []float64 }

func rows(t topic, results map[string]series) string {
	var b strings.Builder
	for _, name := range t.readers() {
		r := results[name]
		fmt.Fprintf(&b, "| %s | %s | %.2f s | %.2f to %.2f | %.2f s | %.0f MiB |\n",
			t.name, name, stats.Median(r.wall), slices.Min(r.wall), slices.Max(r.wall), stats.Median(r.cpu), stats.Median(r.peak))
	}
	return b.String()
}

// verdict judges the speed by the medians, and the memory by the worst round.
func verdict(t topic, results map[string]series) string {
	met := map[bool]string{true: "met", false: "MISSED"}
	peak := slices.Max(results[compareName].peak)
	line := fmt.Sprintf("- %s: at most %.0f MiB (target %d: %s)", t.name, peak, mostMiB, met[peak <= mostMiB])
	if t.timed {
		speed := stats.Median(results[consumerName].wall) / stats.Median(results[compareName].wall)
		line += fmt.Sprintf(", %.2f times as fast as the plain consumer (target %.1f: %s)", speed, leastSpeed, met[speed >= leastSpeed])
	}
	return line
}
