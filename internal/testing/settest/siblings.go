package settest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// A Sink is a topic to which a job copies a source topic, with the workers of its cluster.
type Sink struct {
	From, Topic string
	Cluster     *kfake.Cluster
	Worker      *connecttest.Worker
	// SwapsPartitions makes a further sink write each record to the other partition.
	SwapsPartitions bool
}

// Sink describes a copy on the target.
func (e *Env) Sink(from, topic string) Sink { return Sink{from, topic, e.Target, e.Worker, false} }

// SinkElsewhere starts another cluster and its worker, and describes a copy there that has its source's name.
func (e *Env) SinkElsewhere(topic string) Sink {
	cluster := e.Kafka("second-target")
	worker, err := connecttest.NewWorker(e.t.Context(), cluster.ListenAddrs())
	e.must(err)
	e.t.Cleanup(worker.Close)
	return Sink{topic, topic, cluster, worker, false}
}

// AddJobWithSinks is like [Env.AddJob] for a job with further sinks, whose topics it creates. A sink of the job's
// topic gets the same records as the first sink. A sink of another topic has a source of its own, as in a statement set.
func (e *Env) AddJobWithSinks(topic string, more ...Sink) *flinktest.Cluster {
	e.t.Helper()
	var producers []*kgo.Client
	var sources [][]string
	for _, sink := range more {
		e.CreateTopic(sink.Cluster, sink.Topic)
		producers = append(producers, e.client(sink.Cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0)))
		if sink.From != topic {
			e.AddTopic(sink.From)
			sources = append(sources, []string{sink.From})
		}
	}
	flink := e.AddJob(topic, func(c *flinktest.Config) {
		c.MoreSources = sources
		c.Change = func(r *kgo.Record) bool {
			e.sinkWrites.Add(1)
			defer e.sinkWrites.Add(-1)
			for i, sink := range more {
				if sink.From == r.Topic {
					copied := &kgo.Record{Topic: sink.Topic, Partition: r.Partition, Key: r.Key, Value: r.Value, Timestamp: r.Timestamp}
					if sink.SwapsPartitions {
						copied.Partition = 1 - r.Partition
					}
					if err := producers[i].ProduceSync(context.WithoutCancel(e.t.Context()), copied).FirstErr(); err != nil && e.t.Context().Err() == nil {
						e.t.Errorf("the job cannot write to %s: %v", sink.Topic, err)
					}
				}
			}
			return r.Topic == topic
		}
	})
	const writer = "Sink: Writer -> Sink: Committer"
	if sinks := 1 + len(more) - len(sources); sinks > 1 {
		firstChain := regexp.MustCompile(`("vertices":\[\{"id":"\w+","name":"Source: [\w ]+ -\\u003e )[^"]*`)
		forked := "${1}(" + strings.Join(slices.Repeat([]string{writer}, sinks), ", ") + ")"
		direct := flink.URL
		flink.URL = e.serve(func(r *http.Request) (int, []byte) {
			status, body := forward(direct, r)
			return status, firstChain.ReplaceAll(body, []byte(forked))
		})
	}
	return flink
}

// AddSibling writes the migration of one sink of a job into the set, and returns its file. It leaves out the job's other topics.
func (e *Env) AddSibling(name string, flink *flinktest.Cluster, sink Sink) string {
	e.t.Helper()
	setup, path := e.Setup(), filepath.Join(e.Set.Dir, name, "migration.yaml")
	setup.Flink, setup.Job, setup.Connector, setup.SourceAlias = flink.URL, flink.JobID(), name, name
	setup.Target.Bootstrap, setup.Connect = sink.Cluster.ListenAddrs(), []string{sink.Worker.URL}
	setup.Rename = map[string]string{sink.From: sink.Topic}
	found, err := workspace.Init(e.t.Context(), path, setup, workspace.Options{})
	e.must(err)
	if len(found.Topics) > 1 {
		e.rewrite(path, `(?m)^topics: .*`, fmt.Sprintf("topics: [%q]", sink.From))
		e.rewrite(path, `(?m)^  ".*": "" # TODO.*\n`, "")
		e.rewrite(filepath.Join(filepath.Dir(path), "connector.json"), `"topics": ".*"`, fmt.Sprintf(`"topics": %q`, sink.From))
	}
	e.Edit(path, "\nflink:\n", "\nwindow: 100ms\nflink:\n")
	return path
}

func (e *Env) rewrite(path, pattern, replacement string) {
	text, err := os.ReadFile(path)
	e.must(err)
	e.must(os.WriteFile(path, regexp.MustCompile(pattern).ReplaceAllLiteral(text, []byte(replacement)), 0o600)) //nolint:gosec // the test's own file
}

// ShareCluster makes jobs look like those of one session cluster: each gets the same URL, which lists them all.
func (e *Env) ShareCluster(jobs ...*flinktest.Cluster) {
	var direct []string
	for _, job := range jobs {
		direct = append(direct, job.URL)
	}
	shared := e.serve(func(r *http.Request) (status int, body []byte) {
		var all, own struct {
			Jobs []json.RawMessage `json:"jobs"`
		}
		for _, url := range direct {
			status, body = forward(url, r)
			if r.URL.Path == "/jobs/overview" {
				own.Jobs = nil
				_ = json.Unmarshal(body, &own) // a cluster that has been closed has no jobs
				all.Jobs = append(all.Jobs, own.Jobs...)
			} else if status != http.StatusNotFound && status != http.StatusBadGateway {
				break
			}
		}
		if all.Jobs != nil {
			status = http.StatusOK
			body, _ = json.Marshal(all) //nolint:errchkjson // its parts were decoded from JSON
		}
		return status, body
	})
	for _, job := range jobs {
		job.URL = shared
	}
}

// WithoutCommits returns another URL of a job's cluster, whose metrics show that the job has committed no offset.
func (e *Env) WithoutCommits(job *flinktest.Cluster) string {
	committed := regexp.MustCompile(`(committedOffset"[^}]*"max":)\d+`)
	return e.serve(func(r *http.Request) (int, []byte) {
		status, body := forward(job.URL, r)
		return status, committed.ReplaceAll(body, []byte("${1}-1"))
	})
}

func (e *Env) serve(answer func(*http.Request) (int, []byte)) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, body := answer(r)
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write(body) // the client may have gone
	}))
	e.t.Cleanup(server.Close)
	return server.URL
}

// forward sends a request to another server. The request can be forwarded again.
func forward(url string, r *http.Request) (int, []byte) {
	sent, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(sent))
	request, _ := http.NewRequestWithContext(r.Context(), r.Method, url+r.URL.RequestURI(), bytes.NewReader(sent)) //nolint:gosec // the test's own server
	response, err := http.DefaultClient.Do(request)                                                                //nolint:gosec // the test's own server
	if err != nil {
		return http.StatusBadGateway, nil
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return response.StatusCode, body
}
