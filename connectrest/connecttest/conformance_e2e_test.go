//go:build e2e

package connecttest_test

import (
	"flag"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	conformanceVersions = flag.String("conformance.versions", strings.Join(lab.Matrix(lab.DefaultVersion, lab.Newest3), ","), "Kafka versions of the workers of the conformance suite, by commas")
	conformanceTable    = flag.String("conformance.table", "", "write the table of cases and versions into this `file` of Markdown")
	conformanceAtOnce   = flag.Int("conformance.at-once", 2, "how many versions run at a time")
)

const oldestConforming = "3.5.0" // GET offsets, PUT stop

func TestConformance(t *testing.T) {
	versions := strings.Split(*conformanceVersions, ",")
	for _, v := range versions {
		if s := (&stage{version: v}); !s.atLeast(oldestConforming) {
			t.Fatalf("-conformance.versions: %s is older than %s, where GET offsets and PUT stop begin", v, oldestConforming)
		}
	}
	results := newCells(versions)
	var sharing sync.RWMutex
	run := func(t *testing.T, s *stage, record func(version, name, cell string)) {
		for name, cell := range conform(t, s, conformanceCases(), &sharing) {
			record(s.version, name, cell)
		}
	}
	t.Run("connecttest", func(t *testing.T) {
		eachVersion(t, versions, func(t *testing.T, v string) { run(t, embeddedPair(t, v), results.simulated) })
	})
	t.Run("worker", func(t *testing.T) {
		l := realWorkers.Get(t)
		eachVersion(t, versions, func(t *testing.T, v string) { run(t, realPair(t, l, v), results.real) })
		results.compare(t)
	})
	if *conformanceTable != "" {
		results.write(t, *conformanceTable)
	}
}

// eachVersion runs several versions at a time, since most of a case is waiting.
func eachVersion(t *testing.T, versions []string, run func(*testing.T, string)) {
	var wg sync.WaitGroup
	free := make(chan struct{}, max(1, *conformanceAtOnce))
	for _, v := range versions {
		free <- struct{}{}
		wg.Go(func() {
			defer func() { <-free }()
			t.Run(v, func(t *testing.T) { run(t, v) })
		})
	}
	wg.Wait()
}

// realPair is a real worker, with a second one when one is asked for. The second
// does not track topics, which is a worker's own setting.
func realPair(t *testing.T, l *lab.Lab, version string) *stage {
	group := ""
	w := l.Worker
	if version != l.Version {
		group = "connect-" + version
		w = l.StartWorker(t, lab.WorkerOptions{Version: version, Group: group, OffsetFlushInterval: time.Second})
	}
	// Jetty 12 silently closes some connections after a response, and a POST sent on
	// such a connection is lost.
	client := httpClient(t)
	client.Transport = &http.Transport{DisableKeepAlives: true}
	s := &stage{
		url: w.RESTURL, source: []string{l.Source.Bootstrap}, target: []string{l.Target.Bootstrap},
		version: version, client: client, kill: func(t *testing.T) { w.Kill(t) },
	}
	s.join = func() *stage {
		w := l.StartWorker(t, lab.WorkerOptions{
			Version: version, Group: group, OffsetFlushInterval: time.Second, Properties: lab.Properties{"topic.tracking.enable": "false"},
		})
		second := *s
		second.url, second.kill = w.RESTURL, func(t *testing.T) { w.Kill(t) }
		return &second
	}
	s.untracked = func() *stage { return s.second(t) }
	s.misadvertised = func(t *testing.T) *stage {
		var pair [2]stage
		for i, port := range []string{"1", "2"} { // nothing listens on these ports
			pair[i] = *s
			pair[i].url = l.StartWorker(t, lab.WorkerOptions{
				Version: version, Group: "misadvertised-" + version, Properties: lab.Properties{"rest.advertised.port": port},
			}).RESTURL
		}
		pair[0].joined = &pair[1]
		return &pair[0]
	}
	return s
}
