//go:build e2e

package flinklab

import (
	"context"
	"encoding/json"
	"flag"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var everyVersion = flag.Bool("flinklab.all", false, "run the statement set, the pattern and the legacy job on every Flink version")

func TestOrdinaryJobsCopyAndStopByREST(t *testing.T) {
	t.Parallel()
	const dropped, kept = `{"id":1,"name":"drop","amount":1.50}`, `{"id":2,"name":"keep","amount":2.50}`
	want := map[Kind][]string{
		Exact: {dropped, kept}, ValueOnly: {dropped, kept}, SQLRaw: {dropped, kept}, Filter: {kept}, SQLFilter: {kept},
		SQLJSON:   {`{"id":1,"name":"drop","amount":1.5}`, `{"id":2,"name":"keep","amount":2.5}`},
		Transform: {strings.ToUpper(dropped), strings.ToUpper(kept)},
	}
	for _, version := range TableVersions() {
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

func TestStatementSetsPatternsAndLegacyJobsCopy(t *testing.T) {
	t.Parallel()
	if !*everyVersion {
		t.Skip("needs -flinklab.all")
	}
	for _, version := range ClusterVersions() {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.MaxVersions(kversion.V3_6_0()), kfake.SeedTopics(1, "in.a", "large", "set-a", "set-large", "later", "legacy"),
				kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "flink", "secret"))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(broker.Close)
			addr, login := broker.ListenAddrs()[0], kgo.SASL(scram.Auth{User: "flink", Pass: "secret"}.AsSha512Mechanism())
			client, err := kgo.NewClient(kgo.SeedBrokers(addr), login, kgo.ProducerBatchMaxBytes(8<<20), kgo.ProducerBatchCompression(kgo.GzipCompression()))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			write := func(topic, value string) []string {
				if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte("k"), Value: []byte(value)}).FirstErr(); err != nil {
					t.Fatal(err)
				}
				return []string{value}
			}
			small, large := write("in.a", "a"), write("large", strings.Repeat("x", 3<<20))
			session, properties := StartSession(t, version), SCRAM("SCRAM-SHA-512", "flink", "secret")
			submit := func(c Copy) {
				c.Source, c.Target, c.Consumer, c.Producer = addr, addr, properties, LargeRecords(properties)
				session.Submit(t, c)
			}

			submit(Copy{Kind: SQLRaw, Name: "set", Topics: []string{"in.a", "large"}, Renames: map[string]string{"in.a": "set-a", "large": "set-large"}})
			expect(t, Copy{Kind: SQLRaw, Target: addr, To: "set-a"}, small, login)
			expect(t, Copy{Kind: SQLRaw, Target: addr, To: "set-large"}, large, login)

			submit(Copy{Name: "pattern", Pattern: `in\..*`, Renames: map[string]string{"in.a": "later", "in.b": "later"}})
			expect(t, Copy{Kind: Exact, Target: addr, To: "later"}, small, login)
			if _, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, nil, "in.b"); err != nil {
				t.Fatal(err)
			}
			expect(t, Copy{Kind: Exact, Target: addr, To: "later"}, slices.Concat(small, write("in.b", "b")), login)

			if version != Flink2 {
				submit(Copy{Legacy: true, From: "in.a", To: "legacy"})
				expect(t, Copy{Kind: Exact, Target: addr, To: "legacy"}, small, login)
			}
		})
	}
}

// expect checks the values in the job's target topic, and that only an exact copy keeps the key.
func expect(t *testing.T, c Copy, want []string, opts ...kgo.Opt) {
	t.Helper()
	consumer, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Target), kgo.ConsumeTopics(c.To))...)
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
