//go:build slow && linux

// Package service measures the built program on a directory of many connectors in service, beside a released program.
package service

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

var (
	most  = flag.Int("service.connectors", 1000, "how many connectors the larger directory has")
	peer  = flag.String("service.peer", "6364410e", "the commit whose program is measured too")
	every = flag.Duration("service.every", 10*time.Second, "the interval of watch --follow")
)

// A program is a built flinkmm2.
type program struct{ name, path string }

// A fleet is a directory of migrations whose cutovers are proven, on in-memory servers.
type fleet struct {
	*settest.Env
	b    *testing.B
	size int
}

func BenchmarkService(b *testing.B) {
	released := program{*peer, harness.ProgramAt(b, *peer)}
	current := program{"current", harness.Program(b)}

	for _, size := range []int{10, *most} {
		b.Run(strconv.Itoa(size), func(b *testing.B) {
			f := newFleet(b, size)
			fmt.Printf("\n%d connectors\n\n| `status` | Time | Processor time | Peak memory |\n|---|---:|---:|---:|\n", size)
			f.measureStatus(released, current)
			for i := range size {
				check(b, os.RemoveAll(filepath.Join(f.Set.Dir, nameOf(i), "state")))
			}
			f.measureStatus(program{"current, without the state directories", current.path})
			f.measureFaults(current)
			b.ReportMetric(0, "ns/op")
		})
	}
}

func nameOf(i int) string { return fmt.Sprintf("copy-%04d", i) }

func newFleet(b *testing.B, size int) *fleet {
	f := &fleet{Env: settest.Start(b, connecttest.WithOffsetFlushInterval(time.Minute), connecttest.WithTopicRefreshInterval(time.Hour)), b: b, size: size}
	remaining := f.AddJob("another-job") // its cluster stands for the one that has run all jobs
	f.Idle("another-job")
	const atOnce = 16
	for first := 0; first < size; first += atOnce {
		var cutovers []func()
		for i := first; i < min(first+atOnce, size); i++ {
			flink, path := f.AddMigration(nameOf(i))
			cutovers = append(cutovers, func() {
				f.ReplaceUntil(path, "")
				f.Idle(nameOf(i))
				flink.Close()
				f.Edit(path, flink.URL, remaining.URL)
			})
		}
		parallel.Do(cutovers...)
	}
	return f
}

// measureStatus prints the medians of five runs after a warm-up. The programs take turns.
func (f *fleet) measureStatus(programs ...program) {
	type samples struct{ seconds, cpu, kib []float64 }
	all := make([]samples, len(programs))
	usage := filepath.Join(f.b.TempDir(), "usage")
	for range 6 {
		for i, p := range programs {
			// A direct child would inherit the peak memory of this process, which holds the servers.
			table := output(f.b, exec.CommandContext(f.b.Context(), "/usr/bin/time", "-o", usage, "-f", "%e %U %S %M", p.path, "-f", f.Set.Dir, "status"))
			if copying := strings.Count(table, " mirrormaker2 "); copying != f.size {
				f.b.Fatalf("%s shows %d copying connectors:\n%.2000s", p.name, copying, table)
			}
			text, err := os.ReadFile(usage)
			check(f.b, err)
			var seconds, user, system, kib float64
			_, err = fmt.Sscan(string(text), &seconds, &user, &system, &kib)
			check(f.b, err)
			all[i] = samples{append(all[i].seconds, seconds), append(all[i].cpu, user+system), append(all[i].kib, kib)}
		}
	}
	for i, s := range all {
		fmt.Printf("| %s | %.2f s | %.2f s | %.0f MiB |\n", programs[i].name, harness.Median(s.seconds[1:]), harness.Median(s.cpu[1:]), harness.Median(s.kib[1:])/1024)
	}
}

// measureFaults prints how long the metrics of watch --follow take to show a failed task, and then a dead worker.
func (f *fleet) measureFaults(p program) {
	cmd := exec.CommandContext(f.b.Context(), p.path, "-f", f.Set.Dir, "watch", "--follow", "--for", "1h", "--every", every.String(), "--metrics-addr", "127.0.0.1:0")
	log, err := cmd.StderrPipe()
	check(f.b, err)
	check(f.b, cmd.Start())
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }() // it has no end of its own
	line, err := bufio.NewReader(log).ReadString('\n')
	check(f.b, err)
	go func() { _, _ = io.Copy(io.Discard, log) }()
	url := strings.TrimSpace(strings.TrimPrefix(line, "metrics: "))

	last := nameOf(f.size - 1)
	copying := regexp.MustCompile(`\nflinkmm2_copying\{by="mirrormaker2",[^}]*\} 1`)
	f.await(url, func(metrics string) bool { return len(copying.FindAllString(metrics, -1)) == f.size })
	fmt.Printf("\n| Fault | In the metrics after, with `--every %s` |\n|---|---|\n", every)

	f.Worker.Inject(connecttest.FailTask{Topic: last, Offset: f.SourceEnd(last)})
	f.WriteCommitted(&kgo.Record{Topic: last, Value: []byte("fails")})
	fmt.Printf("| A failed task | %s |\n", f.await(url, func(metrics string) bool {
		return strings.Contains(metrics, `flinkmm2_tasks{migration="`+last+`",state="FAILED"} 1`)
	}))

	f.Worker.Kill()
	fmt.Printf("| A dead worker | %s |\n", f.await(url, func(metrics string) bool { return !copying.MatchString(metrics) }))
}

var roundTime = regexp.MustCompile(`\nflinkmm2_round_timestamp_seconds \S+`)

// await returns how long it took until the metrics of a new round were as wanted.
func (f *fleet) await(url string, wanted func(metrics string) bool) string {
	began := time.Now()
	rounds, previous := 0, roundTime.FindString(f.scrape(url))
	for time.Since(began) < 10**every {
		time.Sleep(500 * time.Millisecond)
		metrics := f.scrape(url)
		if round := roundTime.FindString(metrics); round != previous {
			rounds, previous = rounds+1, round
			if wanted(metrics) {
				return fmt.Sprintf("%.1f s, in round %d", time.Since(began).Seconds(), rounds)
			}
		}
	}
	f.b.Fatalf("the metrics are not as wanted after %d rounds", rounds)
	return ""
}

func (f *fleet) scrape(url string) string {
	request, err := http.NewRequestWithContext(f.b.Context(), http.MethodGet, url, nil)
	check(f.b, err)
	answer, err := http.DefaultClient.Do(request)
	check(f.b, err)
	defer answer.Body.Close()
	metrics, err := io.ReadAll(answer.Body)
	check(f.b, err)
	return string(metrics)
}

func output(b *testing.B, cmd *exec.Cmd) string {
	b.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, out[max(0, len(out)-3000):])
	}
	return string(out)
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
