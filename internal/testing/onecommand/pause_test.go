//go:build e2e

package onecommand

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/workspace"
)

var (
	sizes  = flag.String("pause.partitions", "6,1000,5000", "the numbers of partitions at which the pause is measured")
	trials = flag.Int("pause.trials", 3, "how often each way is measured at each number of partitions")
	peer   = flag.String("pause.peer", "", "a commit whose program is measured too, in turns with the current one")
)

// BenchmarkPause compares the pause of cutover with that of a script without any check.
//
// The pause lasts from Flink's last record on the target to MirrorMaker 2's first, as a separate consumer
// sees them. The cutover is approved in advance, and runs as a whole process. It alternates with the script,
// so that a change of the machine's load affects both.
//
// The job copies 1,000 records a second, at least once. The records arrive in bursts, and the time between
// two bursts can add to both pauses. The brokers, the worker and Flink share this machine, so the pause
// includes no network latency and no remote savepoint store.
func BenchmarkPause(b *testing.B) {
	// Each burst causes a fetch of all partitions, so a wide topic gets fewer bursts.
	busy := func(partitions int) load {
		return load{perSecond: 1000, every: max(20*time.Millisecond, time.Duration(partitions)*50*time.Microsecond)}
	}
	header, peerProgram := "| flinkmm2 cutover | Bare script | Ratio |", ""
	if *peer != "" {
		header += " " + *peer + " |"
		peerProgram = harness.ProgramAt(b, *peer)
	}
	tabulate(b, header, busy, func(p *pauses) string {
		var program, script, ofPeer []float64
		for range *trials {
			program = append(program, p.measure("cutover", p.by(p.Program)))
			script = append(script, p.measure("script", p.byScript))
			if peerProgram != "" {
				ofPeer = append(ofPeer, p.measure(*peer, p.by(peerProgram)))
			}
		}
		row := fmt.Sprintf("| %s | %s | %.2f |", spread(program), spread(script), harness.Median(program)/harness.Median(script))
		if peerProgram != "" {
			row += " " + spread(ofPeer) + " |"
		}
		return row
	})
}

// BenchmarkRehearsal compares the pause that cutover reports with the one that a rehearsal has
// reported just before. The job keeps running during a rehearsal, and all servers share this
// machine. The load is therefore light: otherwise the job would take the cores that they need.
func BenchmarkRehearsal(b *testing.B) {
	light := func(int) load { return load{perSecond: 100, every: 500 * time.Millisecond} }
	tabulate(b, "| rehearse | cutover |", light, func(p *pauses) string {
		p.rehearse, p.reported = true, nil
		for range *trials {
			p.measure("cutover", p.by(p.Program))
		}
		return fmt.Sprintf("| %s | %s |", spread(p.rehearsed), spread(p.reported))
	})
}

// tabulate prints a table with one row for each number of partitions.
func tabulate(b *testing.B, header string, loadFor func(partitions int) load, row func(*pauses) string) {
	b.Helper()
	s := lab.StartSite(b, lab.Options{})
	session := flinklab.StartSession(b, flinklab.Flink1Tables)
	table := []string{"| Partitions " + header, strings.Repeat("|---", strings.Count(header, "|")) + "|"}
	for i, size := range strings.Split(*sizes, ",") {
		partitions, err := strconv.Atoi(size)
		must(b, err)
		p := &pauses{Site: s, b: b, session: session, topic: "orders-" + size}
		createTopic(b, s.Source, p.topic, partitions)
		createTopic(b, s.Target, p.topic, partitions)
		l := loadFor(partitions)
		l.topic, l.partitions, l.backlog = p.topic, partitions, 80 // more than the delivery check reads of each partition
		stopLoad := l.start(b, s.Source)
		if i == 0 {
			p.measure("warm-up", p.by(p.Program))
		}
		table = append(table, "| "+size+" "+row(p))
		stopLoad()
	}
	fmt.Printf("\nMedian (least to most) of %d trials:\n\n%s\n\n", *trials, strings.Join(table, "\n"))
	b.ReportMetric(0, "ns/op")
}

func spread(seconds []float64) string {
	return fmt.Sprintf("%.2f s (%.2f to %.2f)", harness.Median(seconds), slices.Min(seconds), slices.Max(seconds))
}

// pauses measures one topic. Each trial restores the job from the savepoint of the previous one.
type pauses struct {
	lab.Site
	b                   *testing.B
	session             *flinklab.Session
	topic               string
	jobs                int
	savepoint           string
	config              map[string]string // of the connector, as init generated it
	rehearse            bool              // before each cutover
	reported, rehearsed []float64         // the pauses that cutover and rehearse have printed
	steps               []step            // of the current trial; the first is the stop request
}

type step struct {
	name string
	done time.Time
}

func (p *pauses) done(name string) { p.steps = append(p.steps, step{name, time.Now()}) }

// measure starts a job, has it replaced by a connector of the same name, and returns the pause in seconds.
func (p *pauses) measure(way string, replace func(name, id string)) float64 {
	began := time.Now()
	p.jobs, p.steps = p.jobs+1, nil
	name := fmt.Sprintf("copy-%s-%d", p.topic, p.jobs)
	seen := p.observe()
	defer seen.stop()
	id := p.session.Submit(p.b, flinklab.Copy{
		Name: name, Source: p.Source.Bootstrap, Target: p.Target.Bootstrap, From: p.topic, Restore: p.savepoint, CheckpointInterval: time.Minute,
	})
	harness.Await(p.b, "the job to catch up", seen.caughtUp)
	flink := seen.producers()
	replace(name, id)
	harness.Await(p.b, "a record from MirrorMaker 2", func() bool { return len(seen.producers()) > len(flink) })

	var lastOfFlink, firstOfMM2 time.Time
	for id, w := range seen.producers() {
		if _, ofFlink := flink[id]; ofFlink && w.last.After(lastOfFlink) {
			lastOfFlink = w.last
		} else if !ofFlink && (firstOfMM2.IsZero() || w.first.Before(firstOfMM2)) {
			firstOfMM2 = w.first
		}
	}
	pause := firstOfMM2.Sub(lastOfFlink).Seconds()
	if pause <= 0 {
		p.b.Fatalf("%s: Flink and MirrorMaker 2 wrote at the same time, for %.3f s", way, -pause)
	}
	p.remove(name)
	fmt.Printf("%s, %s: %.2f s in a trial of %.0f s; ms for each step:", p.topic, way, pause, time.Since(began).Seconds())
	for i, s := range append(p.steps[1:], step{"first record", firstOfMM2}) {
		fmt.Printf(" %s %d", s.name, s.done.Sub(p.steps[i].done).Milliseconds())
	}
	fmt.Println()
	return pause
}

// remove deletes a connector, and waits until its tasks have stopped writing.
func (p *pauses) remove(connector string) {
	p.call(http.MethodDelete, p.Worker.RESTURL+"/connectors/"+connector, nil)
	harness.Await(p.b, "the tasks to stop", func() bool {
		before := ends(p.b, p.Target, p.topic)
		time.Sleep(time.Second)
		return maps.Equal(before, ends(p.b, p.Target, p.topic))
	})
}

// by returns the way to replace a job with the cutover of a built flinkmm2.
func (p *pauses) by(program string) func(name, id string) {
	return func(name, _ string) { p.cutOver(program, name) }
}

func (p *pauses) cutOver(program, name string) {
	u := newUser(p.b, p.Site)
	u.Program = program
	u.initialize(p.session.URL, name)
	pauseIn := func(o lab.Output) float64 {
		return decode[struct{ PauseMillis float64 }](p.b, []byte(o.Stdout)).PauseMillis / 1000
	}
	if p.rehearse {
		u.Edit(migrationFile, "flushTimeout: 30s", "flushTimeout: 5s") // the worker's; the cleanup waits this long
		rehearsal := u.Run(0, "-f", "migration.yaml", "rehearse", "-o", "json")
		p.rehearsed = append(p.rehearsed, pauseIn(rehearsal))
		fmt.Printf("%s, rehearse: %.2f s; ms for each step: %v\n", p.topic, pauseIn(rehearsal), decode[workspace.Rehearsal](p.b, []byte(rehearsal.Stdout)).Steps)
	}
	done := u.Run(0, cutover("-o", "json", "--approve", u.Digest(u.Run(0, cutover("--dry-run")...)))...)
	p.reported = append(p.reported, pauseIn(done))
	p.savepoint = decode[struct{ Savepoint string }](p.b, []byte(done.Stdout)).Savepoint
	config, err := os.ReadFile(filepath.Join(u.Dir, "connector.json"))
	must(p.b, err)
	p.config = decode[map[string]string](p.b, config)
	entries, err := journal.NewFile(filepath.Join(u.Dir, "state", "journal.jsonl")).Read(p.b.Context())
	must(p.b, err)
	for _, e := range entries {
		if e.Act == journal.OpStopJob || len(p.steps) > 0 && e.Phase == journal.PhaseDone {
			p.steps = append(p.steps, step{e.Act, e.At})
		}
		if e.Act == journal.OpResume && e.Phase == journal.PhaseDone {
			break
		}
	}
}

// byScript does the least that a cutover needs. It runs in this process, so it is faster than
// a shell script, which would start curl and a savepoint reader during the pause.
func (p *pauses) byScript(name, id string) {
	type object = map[string]any
	connector, job := p.Worker.RESTURL+"/connectors/"+name, p.session.URL+"/jobs/"+id
	delete(p.config, "name")
	p.call(http.MethodPost, p.Worker.RESTURL+"/connectors", object{"name": name, "config": p.config, "initial_state": "STOPPED"})
	time.Sleep(2 * time.Second) // the workers' rebalance is not part of the pause

	p.done("create")
	trigger := decode[map[string]string](p.b, p.call(http.MethodPost, job+"/stop", object{}))["request-id"]
	for p.savepoint = ""; p.savepoint == ""; {
		time.Sleep(10 * time.Millisecond)
		body := p.call(http.MethodGet, job+"/savepoints/"+trigger, nil)
		if bytes.Contains(body, []byte("failure-cause")) {
			p.b.Fatalf("the stop failed: %s", body)
		}
		p.savepoint = decode[struct{ Operation struct{ Location string } }](p.b, body).Operation.Location
	}
	p.done(journal.OpStopJob)
	snapshot, err := flinkstate.ReadDir(p.savepoint, flinkstate.WithoutHashes())
	must(p.b, err)
	source, err := snapshot.Source("")
	must(p.b, err)
	var offsets []object
	for _, at := range source.Partitions {
		next, _ := at.Next.Value()
		offsets = append(offsets, object{
			"partition": object{"cluster": p.config["source.cluster.alias"], "topic": at.Topic, "partition": at.Partition},
			"offset":    object{"offset": next - 1},
		})
	}
	p.call(http.MethodPatch, connector+"/offsets", object{"offsets": offsets})
	p.done(journal.OpApply)
	p.call(http.MethodPut, connector+"/resume", nil)
	p.done(journal.OpResume)
}

// call sends a request, which must succeed, and returns the body of the response.
func (p *pauses) call(method, url string, body any) []byte {
	p.b.Helper()
	var text bytes.Buffer
	if body != nil {
		must(p.b, json.NewEncoder(&text).Encode(body))
	}
	req, err := http.NewRequestWithContext(p.b.Context(), method, url, &text)
	must(p.b, err)
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	must(p.b, err)
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode/100 != 2 {
		p.b.Fatalf("%s %s: %s: %s (%v)", method, url, resp.Status, answer, err)
	}
	return answer
}

// An observer is a plain consumer of the target. It notes when each producer's records arrive.
type observer struct {
	stop func()

	mu      sync.Mutex
	writers map[int64]writer // by producer id
	behind  time.Time        // when the last record arrived that was over a second old
}

type writer struct{ first, last time.Time }

func (p *pauses) observe() *observer {
	from := map[int32]kgo.Offset{}
	for partition, end := range ends(p.b, p.Target, p.topic) {
		from[partition] = kgo.NewOffset().At(end)
	}
	c := client(p.b, p.Target, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{p.topic: from}))
	ctx, cancel := context.WithCancel(p.b.Context())
	var wg sync.WaitGroup
	o := &observer{writers: map[int64]writer{}, stop: func() { cancel(); wg.Wait(); c.Close() }}
	wg.Go(func() {
		for ctx.Err() == nil {
			records, now := c.PollFetches(ctx).Records(), time.Now()
			o.mu.Lock()
			for _, r := range records {
				w, known := o.writers[r.ProducerID]
				if !known {
					w.first = now
				}
				w.last = now
				o.writers[r.ProducerID] = w
				if !known || now.Sub(r.Timestamp) > time.Second {
					o.behind = now
				}
			}
			o.mu.Unlock()
		}
	})
	return o
}

// caughtUp reports whether both of the job's subtasks write, and have had no lag for a second.
func (o *observer) caughtUp() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	current := 0
	for _, w := range o.writers {
		if w.last.Sub(o.behind) > time.Second {
			current++
		}
	}
	return current == 2
}

func (o *observer) producers() map[int64]writer {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.writers)
}
