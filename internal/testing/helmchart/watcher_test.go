//go:build kubernetes && linux

package helmchart

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

var (
	// lossMetric matches a series that reports a loss, or anything else that puts the copy in doubt.
	lossMetric = regexp.MustCompile(`(?m)^flinkmm2_(` +
		`proof_records\{.*state="(missing|altered|out-of-order|early|unprovable)"|proof_partitions\{.*outcome="failed"|` +
		`stage\{.*stage="(failed|overtaken|astray)"|disrupted|other_writer_records).* [1-9]\S*$`)
	lossLine = regexp.MustCompile(`(?m)^.*(stage (failed|overtaken|astray)|not proven|disrupted|(missing|altered|out of order) [1-9]).*$`)
)

// watcher observes all pods that the release's watching process ever has.
type watcher struct {
	*release
	pods    string // the pattern of the pods' logs
	url     string
	scrapes int
	losses  map[string]bool
	// failing is set once a task is made to fail, which puts its migration in the stage failed.
	failing atomic.Bool
	logs    map[string]*os.File // An open file stays readable when the kubelet removes it with its pod.
}

// observeWatcher scrapes the watching process twice a second until the test ends. The test fails if a scrape or a log reports a loss.
func (r *release) observeWatcher() *watcher {
	// Prometheus would find the pod by its labels too.
	must(r.t, r.Apply(r.t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Service
metadata: {name: scrape-%[1]s, namespace: %[2]s}
spec: {selector: {app.kubernetes.io/name: %[1]s-migration, flink-mm2/step: follow}, ports: [{port: 9464}]}`, r.name, r.namespace)))
	address := r.shell("kubectl get service scrape-" + r.name + " -o jsonpath={.spec.clusterIP}")
	w := &watcher{release: r, pods: "/var/log/pods/" + r.namespace + "_" + r.name + "-watch-*/runbook/*.log", url: "http://" + address + ":9464/metrics", losses: map[string]bool{}, logs: map[string]*os.File{}}
	var wg sync.WaitGroup
	wg.Go(func() {
		for ; r.t.Context().Err() == nil; time.Sleep(500 * time.Millisecond) {
			w.observe()
		}
	})
	r.t.Cleanup(func() {
		wg.Wait()
		w.judge()
	})
	return w
}

func (w *watcher) observe() {
	paths, _ := filepath.Glob(w.pods) // the pattern is valid
	for _, path := range paths {
		if w.logs[path] == nil {
			if log, err := os.Open(path); err == nil {
				w.logs[path] = log
			}
		}
	}
	metrics := w.scrape()
	if strings.Contains(metrics, "flinkmm2_proof_records") {
		w.scrapes++
	}
	for _, series := range lossMetric.FindAllString(metrics, -1) {
		if isExpected := w.failing.Load() && strings.Contains(series, `stage="failed"`); !w.losses[series] && !isExpected {
			w.losses[series] = true
			w.t.Errorf("at %s, the watching process exports %s", time.Now().Format(time.TimeOnly), series)
		}
	}
}

func (w *watcher) judge() {
	for _, path := range slices.Sorted(maps.Keys(w.logs)) {
		log, err := io.ReadAll(w.logs[path])
		must(w.t, err)
		must(w.t, w.logs[path].Close())
		w.t.Logf("%s:\n%s", path, log)
		if filepath.Base(path) != "0.log" {
			w.t.Errorf("the watching process has ended, and Kubernetes has restarted it: %s", path)
		}
		for _, line := range lossLine.FindAll(log, -1) {
			w.t.Errorf("the watching process logs %s", line)
		}
	}
	w.t.Logf("%d pods of the watching process and %d scrapes with a proof were checked", len(w.logs), w.scrapes)
	if len(w.logs) == 0 || w.scrapes == 0 {
		w.t.Error("want a log and a scrape of the watching process")
	}
}

// scrape returns the metrics, or "" while no pod is ready.
func (w *watcher) scrape() string {
	ctx, cancel := context.WithTimeout(w.t.Context(), 2*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.url, http.NoBody)
	if err != nil {
		return ""
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body) // a part of the metrics is checked too
	return string(text)
}

// awaitProof waits until the watching process has proven all partitions of each migration, with records that it had not
// seen before. The released program has no label for the migration, so its name is "".
func (w *watcher) awaitProof(migrations ...string) {
	w.t.Helper()
	first := map[string]float64{}
	await(w.t, fmt.Sprintf("the watching process to prove %q", migrations), func() bool {
		metrics, proven := w.scrape(), 0
		for _, name := range migrations {
			label := ""
			if name != "" {
				label = fmt.Sprintf("migration=%q,", name)
			}
			copied := sample(metrics, "flinkmm2_proof_records{"+label+`state="copied"}`)
			if first[name] == 0 {
				first[name] = copied
			}
			if copied > first[name] && sample(metrics, "flinkmm2_proof_partitions{"+label+`outcome="proven"}`) == partitions {
				proven++
			}
		}
		return proven == len(migrations)
	})
}

// sample returns the value of a series, or 0 if there is none.
func sample(metrics, series string) float64 {
	_, rest, _ := strings.Cut(metrics, "\n"+series+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, _ := strconv.ParseFloat(text, 64)
	return value
}
