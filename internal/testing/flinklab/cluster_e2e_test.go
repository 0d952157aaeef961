//go:build e2e

package flinklab

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

func TestOrdinaryJobsCopyAndStopByREST(t *testing.T) {
	t.Parallel()
	const dropped, kept = `{"id":1,"name":"drop","amount":1.50}`, `{"id":2,"name":"keep","amount":2.50}`
	want := map[Kind][]string{
		Exact: {dropped, kept}, ValueOnly: {dropped, kept}, SQLRaw: {dropped, kept}, Filter: {kept}, SQLFilter: {kept},
		SQLJSON:   {`{"id":1,"name":"drop","amount":1.5}`, `{"id":2,"name":"keep","amount":2.5}`},
		Transform: {strings.ToUpper(dropped), strings.ToUpper(kept)},
	}
	for _, version := range lab.Matrix(Flink1Tables, Flink2) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			topics := []string{"in", "application"}
			for _, kind := range Kinds() {
				topics = append(topics, string(kind))
			}
			broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, topics...), kfake.MaxVersions(kversion.V3_6_0()))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(broker.Close)
			addr := broker.ListenAddrs()[0]
			producer, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.DefaultProduceTopic("in"))
			if err != nil {
				t.Fatal(err)
			}
			defer producer.Close()
			if err := producer.ProduceSync(t.Context(), kgo.KeyStringRecord("k", dropped), kgo.KeyStringRecord("k", kept)).FirstErr(); err != nil {
				t.Fatal(err)
			}

			session := StartSession(t, version)
			for _, kind := range Kinds() {
				c := Copy{Kind: kind, Name: string(kind), Source: addr, Target: addr, From: "in", To: string(kind)}
				id := session.Submit(t, c)
				expect(t, c, want[kind])
				c.Restore = stop(t, &session.Cluster, id)
				if kind == Exact || kind == SQLJSON {
					expectRestored(t, &session.Cluster, session.Submit(t, c), c.Restore)
				}
			}

			c := Copy{Kind: SQLRaw, Source: addr, Target: addr, From: "in", To: "application"}
			app := StartApplication(t, version, c)
			expect(t, c, want[SQLRaw])
			c.Restore = stop(t, &app.Cluster, app.JobID)
			for deadline := time.Now().Add(time.Minute); app.Running(); time.Sleep(pollEvery) {
				if time.Now().After(deadline) {
					t.Fatal("the application cluster still runs after the stop's result was read")
				}
			}
			app = StartApplication(t, version, c, WithoutSavepointDir())
			expectRestored(t, &app.Cluster, app.JobID, c.Restore)
			call(t, http.MethodPost, app.URL+"/jobs/"+app.JobID+"/stop", http.StatusBadRequest, new(any))
		})
	}
}

// expect checks the values in the job's target topic, and that only an exact copy keeps the key.
func expect(t *testing.T, c Copy, want []string) {
	t.Helper()
	consumer, err := kgo.NewClient(kgo.SeedBrokers(c.Target), kgo.ConsumeTopics(c.To))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var got []string
	for len(got) < len(want) && ctx.Err() == nil {
		for _, r := range consumer.PollFetches(ctx).Records() {
			got = append(got, string(r.Value))
			if (r.Key != nil) != (c.Kind == Exact) {
				t.Errorf("%s: key %q", c.Kind, r.Key)
			}
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s: copied %.80q, want %.80q", c.Kind, got, want)
	}
}

func expectRestored(t *testing.T, c *Cluster, id, savepoint string) {
	t.Helper()
	var checkpoints struct {
		Latest struct {
			Restored struct {
				Path string `json:"external_path"`
			}
		}
	}
	call(t, http.MethodGet, c.URL+"/jobs/"+id+"/checkpoints", http.StatusOK, &checkpoints)
	if got := checkpoints.Latest.Restored.Path; got != savepoint {
		t.Errorf("restored from %q, want %q", got, savepoint)
	}
}

// stop stops a job with a savepoint in the cluster's default directory, and returns the savepoint.
func stop(t *testing.T, c *Cluster, id string) string {
	t.Helper()
	var trigger struct {
		ID string `json:"request-id"`
	}
	call(t, http.MethodPost, c.URL+"/jobs/"+id+"/stop", http.StatusAccepted, &trigger)
	var result struct {
		Status    struct{ ID string }
		Operation map[string]any
	}
	for result.Status.ID != "COMPLETED" {
		time.Sleep(pollEvery)
		call(t, http.MethodGet, c.URL+"/jobs/"+id+"/savepoints/"+trigger.ID, http.StatusOK, &result)
	}
	location, _ := result.Operation["location"].(string)
	if !strings.Contains(location, strings.TrimPrefix(c.SavepointDir, "file://")) {
		t.Fatalf("stop: %v, want a savepoint in %s", result.Operation, c.SavepointDir)
	}
	return location
}

func call(t *testing.T, method, url string, status int, answer any) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(answer); err != nil || resp.StatusCode != status {
		t.Fatalf("%s %s: %s, %v, %v", method, url, resp.Status, answer, err)
	}
}
