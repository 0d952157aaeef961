//go:build slow

package generated

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
)

// This file draws and runs a team's jobs on three Kafka clusters. It uses none of the product's code.

// A pair is a source and a target cluster, each "a", "b" or "c".
type pair struct{ source, target string }

// A link is a job that copies one topic between a pair of clusters.
type link struct {
	pair
	name, from, to string
	// origin is the topic that the load writes. In a chain, it is that of the first job.
	origin  string
	version string
	// pattern means that the job subscribes to a pattern.
	pattern bool
	// runsIn is session, application or process. The last two exit with the job.
	runsIn string
}

// An estate is what is drawn from a seed for a directory.
type estate struct {
	links []link
	inits []pair // in the order in which the owner runs init
}

func drawEstate(seed uint64) (e estate) {
	d := dice{rand.New(rand.NewPCG(seed, 2))}
	pairs := []pair{{"a", "b"}, {"a", "c"}, {"b", "c"}}
	add := func(l link) {
		l.name = fmt.Sprintf("job-%d-%d", d.IntN(10), len(e.links)) // the names decide the order of the cutovers
		l.version = oneOf(d, "1.13.6", "1.15.4", "1.20.3", "2.2.1")
		l.runsIn = oneOf(d, "session", "application", "application", "process")
		e.links = append(e.links, l)
	}
	for i := range 1 + d.IntN(3) {
		topic := fmt.Sprint("topic-", i)
		if d.oneIn(3) {
			add(link{pair: pair{"a", "b"}, from: topic, to: topic + "-b", origin: topic})
			add(link{pair: pair{"b", "c"}, from: topic + "-b", to: topic + "-c", origin: topic})
			continue
		}
		l := link{pair: oneOf(d, pairs...), from: topic, to: topic, origin: topic, pattern: d.oneIn(3)}
		if !l.pattern && d.oneIn(3) {
			l.to += "-copy"
		}
		add(l)
	}
	for _, i := range d.Perm(len(pairs)) {
		e.inits = append(e.inits, pairs[i])
	}
	return e
}

// A runningEstate has the servers of an estate.
type runningEstate struct {
	estate
	t        *testing.T
	clusters map[string]cluster
	workers  map[string]string // the URLs that the program uses, by target cluster
	flinks   map[string]*flinktest.Cluster
	urls     []string // of the Flink clusters, as the program reaches them
	requests *tripwire

	mu      sync.Mutex
	written int // records in each topic of the load
}

func (e estate) run(t *testing.T) *runningEstate {
	w := &world{t: t}
	r := &runningEstate{
		estate: e, t: t, requests: &tripwire{},
		clusters: map[string]cluster{}, workers: map[string]string{}, flinks: map[string]*flinktest.Cluster{},
	}
	for _, name := range []string{"a", "b", "c"} {
		r.clusters[name] = w.newCluster(name)
	}
	for _, name := range []string{"b", "c"} {
		worker, err := connecttest.NewWorker(t.Context(), r.clusters[name].brokers)
		w.must(err)
		t.Cleanup(worker.Close)
		r.workers[name] = r.requests.proxy(t, worker.URL, nil)
	}
	for _, l := range e.links {
		if l.from == l.origin {
			w.must(r.clusters[l.source].create(t.Context(), l.from, 1))
		}
		w.must(r.clusters[l.target].create(t.Context(), l.to, 1))
	}
	w.must(r.write(t.Context(), 30))
	for _, l := range e.links {
		cfg := flinktest.Config{
			Name: l.name, Source: r.clusters[l.source].brokers, Target: r.clusters[l.target].brokers, Topics: []string{l.from},
			Version: l.version, Application: l.runsIn != "session", SavepointDir: "file://" + t.TempDir(),
			Change: func(record *kgo.Record) bool {
				record.Topic = l.to
				return true
			},
		}
		if l.pattern {
			cfg.Pattern = regexp.MustCompile("^" + l.from + ".*$")
		}
		flink, err := flinktest.NewCluster(t.Context(), cfg)
		w.must(err)
		t.Cleanup(flink.Close)
		w.must(flink.CatchUp(t.Context()))
		r.flinks[l.name] = flink
		var disguise func([]byte) []byte
		if l.runsIn == "process" {
			disguise = asOwnProcess
		}
		r.urls = append(r.urls, r.requests.proxy(t, flink.URL, disguise))
	}

	var writing sync.WaitGroup
	t.Cleanup(writing.Wait)
	writing.Go(func() {
		for tick := time.Tick(100 * time.Millisecond); t.Context().Err() == nil; <-tick {
			if err := r.write(t.Context(), 1); err != nil && t.Context().Err() == nil {
				t.Errorf("the load: %v", err)
			}
		}
	})
	return r
}

var (
	applicationTarget = regexp.MustCompile(`"embedded"`)
	noSubmission      = regexp.MustCompile(`"web-submit": ?false`)
)

// asOwnProcess makes the answers of an application cluster those of a job that runs in the user's process.
func asOwnProcess(body []byte) []byte {
	return noSubmission.ReplaceAll(applicationTarget.ReplaceAll(body, []byte(`"local"`)), []byte(`"web-submit":true`))
}

func valueAt(origin string, n int) string { return fmt.Sprintf("record %d of %s", n, origin) }

// write adds n records to the first topic of each job or chain.
func (r *runningEstate) write(ctx context.Context, n int) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for range n {
		for _, l := range r.links {
			if l.from != l.origin {
				continue
			}
			record := &kgo.Record{Topic: l.from, Value: []byte(valueAt(l.origin, r.written))}
			if err := r.clusters[l.source].ProduceSync(ctx, record).FirstErr(); err != nil {
				return err
			}
		}
		r.written++
	}
	return nil
}

// checkTargets requires that the target of each job gets every record exactly once and in order, also new ones.
func (r *runningEstate) checkTargets() {
	r.t.Helper()
	r.mu.Lock()
	want := r.written + 3
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(r.t.Context(), *copyWithin)
	defer cancel()
	for _, l := range r.links {
		reader := (&world{t: r.t}).newClient(r.clusters[l.target].brokers, kgo.ConsumeTopics(l.to))
		for n := 0; n < want; {
			fetches := reader.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				r.t.Fatalf("%s on cluster %s has %d of %d records: %v", l.to, l.target, n, want, err)
			}
			for record := range fetches.RecordsAll() {
				if got := string(record.Value); got != valueAt(l.origin, n) {
					r.t.Fatalf("%s on cluster %s has %q, want %q", l.to, l.target, got, valueAt(l.origin, n))
				}
				n++
			}
		}
	}
}

func (e estate) linkNamed(name string) (link, bool) {
	i := slices.IndexFunc(e.links, func(l link) bool { return l.name == name })
	if i < 0 {
		return link{}, false
	}
	return e.links[i], true
}
