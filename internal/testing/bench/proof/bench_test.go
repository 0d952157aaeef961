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
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/internal/testing/oldmirror"
)

var (
	cases        = flag.String("cases", "distant-1,distant-12,distant-small,distant-mixed,uncompressed,lz4,wide,mirror", "the cases to run; there is also long, with ten times the records")
	pairs        = flag.Int("pairs", 4_000_000, "records of a local case on each cluster; distant-1, distant-12 and mirror have a quarter, distant-small has half, and distant-mixed has a fixed size")
	mirrorTopics = flag.Int("topics", 300, "topics of the case mirror")
	rounds       = flag.Int("rounds", 5, "measured rounds, after one that warms up")
	keep         = flag.Bool("keep", false, "measure nothing: fill the brokers, print their addresses and wait for an interrupt")
)

// The targets for flinkmm2 compare in every case.
const (
	mostMiB   = 200
	mostBytes = 1.2 // fetched, relative to kcat
)

// BenchmarkCompare prints, as Markdown, what flinkmm2 compare and other readers of the same topics
// take as whole processes. It fails if a reader does not read every record. A missed target is
// only reported.
func BenchmarkCompare(b *testing.B) {
	ctx, stop := signal.NotifyContext(b.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	s := &stage{dir: b.TempDir(), link: newLink(b)}
	chosen, err := choose(s.dir)
	if err != nil {
		b.Fatal(err)
	}
	if !*keep {
		s.program = harness.Program(b)
		s.readers = harness.Build(b, harness.Root(b), "internal/testing/bench/proof")
	}
	table := "| Case | Reader | Time | Range | CPU time | Peak memory | Fetched | Requests | Fetches |\n|---|---|---:|---:|---:|---:|---:|---:|---:|\n"
	var verdicts []string
	var body []string
	for _, t := range chosen {
		if err := s.prepare(ctx, b, t); err != nil {
			b.Fatal(err)
		}
		if *keep {
			continue
		}
		results, err := s.alternate(ctx, t)
		if err == nil && !t.distant {
			err = s.countBytes(ctx, t, results)
		}
		if err != nil {
			b.Fatal(err)
		}
		body = append(body, rows(t, results))
		verdicts = append(verdicts, verdict(t, results)...)
	}
	if *keep {
		for _, t := range chosen {
			fmt.Println("flinkmm2", strings.Join(s.compareArgs(t, s.addresses(t)), " "))
		}
		fmt.Printf("Every topic is at %s directly, and at %s with a round trip of %s.\nTo stop the brokers and delete their data: kill %d\n",
			strings.Join(s.local[:], " and "), strings.Join(s.distant[:], " and "), roundTrip, os.Getpid())
		<-ctx.Done()
		return
	}
	fmt.Printf("\nKafka %s, -pairs %d, a distant round trip of %s, medians of %d rounds.\n\n%s\n%s\n\n", lab.DefaultVersion, *pairs, roundTrip, *rounds, table+strings.Join(body, ""), strings.Join(verdicts, "\n"))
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
		chosen, needed = append(chosen, topics[i]), needed+topics[i].diskBytes()
	}
	if i := slices.IndexFunc(chosen, func(t topic) bool { return t.mirror }); i >= 0 {
		if i < len(chosen)-1 {
			return nil, errors.New("-cases: mirror must be the last case, because it keeps running")
		}
		if *keep && i > 0 {
			return nil, errors.New("-keep: mirror must be the only case, because it has brokers of its own")
		}
	}
	if _, err := exec.LookPath("kcat"); err != nil && !*keep {
		return nil, fmt.Errorf("the benchmark needs kcat; install it with apt-get install kcat: %w", err)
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
	program        string
	readers        string // the program of this package
	dir            string
	link           *link
	local, distant [2]string // the addresses of the source and the target, directly and through the link
	connect        string    // the URL of the mirror's worker
}

// prepare starts the servers that a case needs, and writes its records.
func (s *stage) prepare(ctx context.Context, b *testing.B, t topic) error {
	if t.mirror {
		fmt.Fprintf(os.Stderr, "%s: copying %d records in %d topics\n", t.name, t.records()[0], *mirrorTopics)
		m := oldmirror.Start(b, oldmirror.Options{Topics: *mirrorTopics, Records: int(t.records()[0]), Front: s.link.front})
		s.use(m.Lab)
		s.connect = m.Worker.RESTURL
		return nil
	}
	if s.local[0] == "" {
		s.use(lab.Start(b, lab.Options{BrokersOnly: true, Front: s.link.front}))
	}
	fmt.Fprintf(os.Stderr, "%s: writing %d records in %d partitions to each cluster\n", t.name, t.records()[0], t.partitions)
	return t.fill(ctx, s.local)
}

func (s *stage) use(l *lab.Lab) {
	s.local = [2]string{l.Source.Bootstrap, l.Target.Bootstrap}
	s.distant = [2]string{l.Source.Front, l.Target.Front}
}

func (s *stage) compareArgs(t topic, at [2]string) []string {
	args := []string{"compare", "--source", at[0], "--target", at[1]}
	if t.mirror {
		return append(args, "--connect", s.connect, "--connector", oldmirror.Connector)
	}
	return append(args, "--topic", t.name)
}

func (s *stage) addresses(t topic) [2]string {
	if t.distant {
		return s.distant
	}
	return s.local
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
			u, err := s.read(ctx, name, t, s.addresses(t))
			if err != nil {
				return nil, fmt.Errorf("%s: %s: %w", t.name, name, err)
			}
			requests, fetches := float64(s.link.requests.Swap(0)), float64(s.link.fetches.Swap(0))
			fetched := float64(s.link.received.Swap(0))
			line := fmt.Sprintf("%s, round %d: %s: %.2f s, %.2f s of CPU, %.0f MiB", t.name, round, name, u.Wall, u.CPU, u.Peak)
			if t.distant {
				line += fmt.Sprintf(", %.0f requests; the link took %.2f s of CPU", requests, (ownCPU() - linkCPU).Seconds())
			}
			fmt.Fprintln(os.Stderr, line)
			if round > 0 {
				r := results[name]
				results[name] = series{
					append(r.wall, u.Wall), append(r.cpu, u.CPU), append(r.peak, u.Peak),
					append(r.requests, requests), append(r.fetches, fetches), append(r.fetched, fetched),
				}
			}
		}
	}
	return results, nil
}

// countBytes runs the readers of a local case once more, through a link without a delay. The link's work would distort the times.
func (s *stage) countBytes(ctx context.Context, t topic, results map[string]series) error {
	s.link.instant.Store(true)
	defer s.link.instant.Store(false)
	for _, name := range append(t.comparisons(), kcatName) {
		if _, err := s.read(ctx, name, t, s.distant); err != nil {
			return fmt.Errorf("%s: counting the bytes of %s: %w", t.name, name, err)
		}
		r := results[name]
		r.fetched = []float64{float64(s.link.received.Swap(0))}
		results[name] = r
	}
	return nil
}

// ownCPU returns the CPU time of this process, which only runs the link while a reader runs.
func ownCPU() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// read runs one reader, and checks that it has read every record of both clusters.
func (s *stage) read(ctx context.Context, name string, t topic, at [2]string) (u usage, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	if t.mirror {
		return s.readMirror(ctx, name, t, at)
	}
	var counts [2]int64
	want := t.records()
	switch name {
	case floorName, consumerName:
		mode := map[string]string{floorName: "floor", consumerName: "consumer"}[name]
		u, err = s.runJSON(ctx, &counts, s.readers, mode, t.name, fmt.Sprintf("%s=%d", at[0], want[0]), fmt.Sprintf("%s=%d", at[1], want[1]))
	case kcatName:
		u, counts, err = s.kcat(ctx, at, func(side int) []string {
			return []string{"-C", "-t", t.name, "-c", strconv.FormatInt(want[side], 10)}
		})
	case compareName, unorderedName:
		argv := append([]string{s.program, "--output", "json"}, s.compareArgs(t, at)...)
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

// readMirror runs one reader on the mirror. Its records come and go, so there is no count to check.
func (s *stage) readMirror(ctx context.Context, name string, t topic, at [2]string) (u usage, err error) {
	switch name {
	case floorName:
		u, _, err = s.run(ctx, s.readers, "floor-all", oldmirror.Pattern, at[0], at[1])
	case kcatName: // reads several topics only as a member of a group
		u, _, err = s.kcat(ctx, at, func(int) []string {
			return []string{"-X", "enable.auto.commit=false", "-X", "auto.offset.reset=earliest", "-G", "kcat", oldmirror.Pattern}
		})
	case compareName:
		u, _, err = s.run(ctx, append([]string{s.program}, s.compareArgs(t, at)...)...)
	}
	return u, err
}

// kcat runs one process for each cluster at the same time, and adds up their CPU time and memory.
// Each prints one byte instead of a record.
func (s *stage) kcat(ctx context.Context, at [2]string, what func(side int) []string) (usage, [2]int64, error) {
	var (
		used [2]usage
		outs [2][]byte
		errs [2]error
		wg   sync.WaitGroup
	)
	for i, address := range at {
		wg.Go(func() {
			argv := append([]string{"kcat", "-q", "-b", address, "-o", "beginning", "-e", "-f", "."}, what(i)...)
			used[i], outs[i], errs[i] = s.run(ctx, argv...)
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
	cmd := exec.CommandContext(ctx, s.readers, append([]string{"measure", file}, argv...)...)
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

// A series is a reader's [usage] in each round, and what passed through the link.
type series struct{ wall, cpu, peak, requests, fetches, fetched []float64 }

func rows(t topic, results map[string]series) string {
	var b strings.Builder
	for _, name := range t.readers() {
		r, sent := results[name], "| |"
		if t.distant {
			sent = fmt.Sprintf("%.0f | %.0f |", harness.Median(r.requests), harness.Median(r.fetches))
		}
		fetched := ""
		if n := harness.Median(r.fetched); n > 0 {
			fetched = fmt.Sprintf("%.1f MB ", n/1e6)
		}
		fmt.Fprintf(&b, "| %s | %s | %.2f s | %.2f to %.2f | %.2f s | %.0f MiB | %s| %s\n",
			t.name, name, harness.Median(r.wall), slices.Min(r.wall), slices.Max(r.wall), harness.Median(r.cpu), harness.Median(r.peak), fetched, sent)
	}
	return b.String()
}

// verdict judges the speed by the medians, and the memory by the worst round. Only the ordered
// comparison has a target for its speed.
func verdict(t topic, results map[string]series) (lines []string) {
	met := map[bool]string{true: "met", false: "MISSED"}
	seconds := func(name string) float64 { return harness.Median(results[name].wall) }
	for _, name := range t.comparisons() {
		peak := slices.Max(results[name].peak)
		line := fmt.Sprintf("- %s, %s: at most %.0f MiB (target %d: %s)", t.name, name, peak, mostMiB, met[peak <= mostMiB])
		kcatBytes := harness.Median(results[kcatName].fetched)
		share := harness.Median(results[name].fetched) / kcatBytes
		line += fmt.Sprintf(", %.2f times kcat's %.1f MB (target %.1f: %s)", share, kcatBytes/1e6, mostBytes, met[share <= mostBytes])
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
