package connectrest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// worker stands in for a Kafka Connect worker that has one stopped connector.
func worker() *httptest.Server {
	answers := map[string]reply{
		"GET /":                               status(200, worker39),
		"GET /connectors/mm2":                 status(200, created),
		"GET /connectors/nosuch":              refuse(404, "Connector nosuch not found"),
		"GET /connectors/flink to mm2":        refuse(404, "Connector flink to mm2 not found"),
		"POST /connectors":                    status(201, `{"name":"flink to mm2","config":{"connector.class":"x","name":"flink to mm2"},"tasks":[],"type":"source"}`),
		"GET /connectors/flink to mm2/status": status(200, `{"name":"flink to mm2","connector":{"state":"STOPPED","worker_id":"w:8083"},"tasks":[],"type":"source"}`),
		"GET /connectors/mm2/status":          status(200, stopped),
		"PATCH /connectors/mm2/offsets":       status(200, `{"message":"The offsets for this connector have been altered successfully"}`),
		"GET /connectors/mm2/offsets":         status(200, `{"offsets":[{"partition":{"cluster":"source","partition":0,"topic":"orders"},"offset":{"offset":399}}]}`),
		"GET /connectors/renamed/offsets":     status(200, `{"offsets":[{"partition":{"cluster":"source","partition":0,"topic":"orders"},"offset":{"offset":399}},{"partition":{"cluster":"old","partition":0,"topic":"orders"},"offset":{"offset":7}}]}`),
		"PUT /connectors/mm2/stop":            status(204, ""),
	}
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answer, ok := answers[r.Method+" "+r.URL.Path]; ok {
			answer(w, r)
			return
		}
		refuse(404, "HTTP 404 Not Found")(w, r)
	}))
}

func ExampleClient_Create() {
	srv := worker()
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	_, err = client.Create(context.Background(), connectrest.CreateRequest{
		Name:         "flink to mm2",
		Config:       connectrest.Config{"connector.class": "MirrorSourceConnector", "source.cluster.sasl.jaas.config": "…"},
		InitialState: connectrest.StateStopped,
	})
	fmt.Println(err)
	// Output: <nil>
}

func ExampleClient_AlterOffsets() {
	srv := worker()
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	// The old job would have read record 400 next.
	next, err := offsetmap.Next(400)
	if err != nil {
		log.Fatal(err)
	}
	write, err := next.Write()
	if err != nil {
		log.Fatal(err)
	}
	offsets, err := connectrest.MirrorSourceWrites("source", map[offsetmap.TopicPartition]offsetmap.Write{
		{Topic: "orders", Partition: 0}: write,
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s %s\n", offsets[0].Partition, offsets[0].Offset)

	if err := client.Stop(ctx, "mm2"); err != nil {
		log.Fatal(err)
	}
	if _, err := client.AwaitStopped(ctx, "mm2"); err != nil {
		log.Fatal(err)
	}
	if err := client.AlterOffsets(ctx, "mm2", offsets); err != nil {
		log.Fatal(err)
	}
	stored, err := client.AwaitOffsets(ctx, "mm2", func(got []connectrest.Offset) error {
		return connectrest.DiffOffsets(offsets, got)
	}, 30*time.Second)
	fmt.Println(len(stored), "stored:", err)
	// Output:
	// {"cluster":"source","topic":"orders","partition":0} {"offset":399}
	// 1 stored: <nil>
}

func ExampleMirrorSourceOffsets() {
	srv := worker()
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	offsets, err := client.Offsets(context.Background(), "renamed")
	if err != nil {
		log.Fatal(err)
	}
	mirror, err := connectrest.MirrorSourceOffsets("source", offsets)
	if err != nil {
		log.Fatal(err)
	}
	for tp, m := range mirror.Stored {
		fmt.Println(tp, "goes on at", m.Next())
	}
	for _, f := range mirror.Foreign {
		fmt.Println(f)
	}
	// Output:
	// orders-0 goes on at 400
	// {"cluster":"old","partition":0,"topic":"orders"}: {"offset":7}: "cluster" is "old", not "source"
}

func ExampleError() {
	srv := worker()
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	_, err = client.Connector(context.Background(), "nosuch")
	fmt.Println(errors.Is(err, connectrest.ErrNotFound))
	if e, ok := errors.AsType[*connectrest.Error](err); ok {
		fmt.Println(e.StatusCode, e.Message)
	}
	// Output:
	// true
	// 404 Connector nosuch not found
}

func ExampleParseVersion() {
	for _, text := range []string{"3.9.2", "3.7.0.redhat-00007", "7.6.1-ccs", "unknown"} {
		v, err := connectrest.ParseVersion(text)
		fmt.Println(v, v.AtLeast(3, 7), err)
	}
	// Output:
	// 3.9.2 true <nil>
	// 3.7.0.redhat-00007 true <nil>
	// 7.6.1-ccs false <nil>
	// unknown false not a Kafka version: "unknown"
}

// exampleWorker stands in for one worker of a cluster.
func exampleWorker(listed string) *httptest.Server {
	answers := map[string]reply{
		"/":           status(200, worker39),
		"/health":     status(200, `{"status":"healthy","message":"ready"}`),
		"/connectors": status(200, listed),
	}
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { answers[r.URL.Path](w, r) }))
}

func ExampleClient_Probe() {
	one := exampleWorker(listed("mm2-0.mm2:8083", "mm2-1.mm2:8083"))
	defer one.Close()
	two := exampleWorker(`{}`) // of another group.id
	defer two.Close()
	client, err := connectrest.NewCluster([]string{one.URL, two.URL},
		connectrest.WithClock(newClock())) // so that the example need not wait
	if err != nil {
		log.Fatal(err)
	}
	defer client.CloseIdleConnections()
	report, err := client.Probe(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range report.Findings {
		fmt.Println(f.Kind, "among", len(f.Workers), "workers")
	}
	fmt.Println(report.Advertised)
	// Output:
	// other view among 2 workers
	// [mm2-0.mm2:8083 mm2-1.mm2:8083]
}

// A platform's overview: every connector with its state, in one request.
func ExampleClient_ListConnectors() {
	srv := exampleWorker(listed("mm2-0.mm2:8083", "mm2-1.mm2:8083"))
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	defer client.CloseIdleConnections()
	list, err := client.ListConnectors(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	for name, one := range list.Sorted() {
		fmt.Println(name, one.Info.Type, one.Status.Connector.State, len(one.Status.Tasks), "task")
	}
	// Output: mm2 source RUNNING 1 task
}

// tokenOfTheDay stands in for the oauth2.TokenSource that
// golang.org/x/oauth2/clientcredentials makes:
//
//	credentials := clientcredentials.Config{ClientID: id, ClientSecret: secret, TokenURL: url}
//	connectrest.WithTokenSource(credentials.TokenSource(ctx))
type tokenOfTheDay struct{}

func (tokenOfTheDay) Token() (*oauthToken, error) { return &oauthToken{"today"}, nil }

func ExampleWithTokenSource() {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Println(r.Header.Get("Authorization"))
		status(200, `[]`)(w, r)
	}))
	defer srv.Close()
	client, err := connectrest.New(srv.URL, connectrest.WithTokenSource(tokenOfTheDay{}))
	if err != nil {
		log.Fatal(err)
	}
	defer client.CloseIdleConnections()
	_, err = client.Connectors(context.Background())
	fmt.Println(err)
	// Output:
	// Bearer today
	// <nil>
}

// storedBy stands in for a worker that stores the given offsets for connector
// "x", and prints what it is sent.
func storedBy(offsets string) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			status(200, `{"offsets":[`+offsets+`]}`)(w, r)
			return
		}
		var body struct {
			Offsets []json.RawMessage `json:"offsets"`
		}
		_ = json.NewDecoder(r.Body).Decode(&body)
		for _, o := range body.Offsets {
			fmt.Printf("sent %s\n", o)
		}
		status(200, `{"message":"altered"}`)(w, r)
	}))
}

// A sink connector's offsets are those of its consumer group: the next offset
// to read of each partition.
func ExampleClient_Offsets_sink() {
	srv := storedBy(`{"partition":{"kafka_topic":"orders","kafka_partition":0},"offset":{"kafka_offset":9007199254740993}}`)
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	offsets, err := client.Offsets(context.Background(), "x")
	if err != nil {
		log.Fatal(err)
	}
	for _, o := range offsets {
		var partition struct {
			Topic     string `json:"kafka_topic"`
			Partition int32  `json:"kafka_partition"`
		}
		var offset struct {
			Next int64 `json:"kafka_offset"`
		}
		if err := errors.Join(json.Unmarshal(o.Partition, &partition), json.Unmarshal(o.Offset, &offset)); err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s-%d goes on at %d\n", partition.Topic, partition.Partition, offset.Next)
	}
	// Output: orders-0 goes on at 9007199254740993
}

// A Debezium connector keeps a place in the database's log, in a form of its
// own. Deleting it makes the connector take a snapshot again.
func ExampleClient_Offsets_debezium() {
	srv := storedBy(`{"partition":{"server":"shop"},"offset":{"ts_sec":1700000000,"file":"mysql-bin.000003","pos":1157,"snapshot":true}}`)
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	offsets, err := client.Offsets(context.Background(), "x")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("stored %s at %s\n", offsets[0].Partition, offsets[0].Offset)
	if err := client.AlterOffsets(context.Background(), "x", []connectrest.Offset{offsets[0].Clear()}); err != nil {
		log.Fatal(err)
	}
	// Output:
	// stored {"server":"shop"} at {"ts_sec":1700000000,"file":"mysql-bin.000003","pos":1157,"snapshot":true}
	// sent {"partition":{"server":"shop"},"offset":null}
}

// The JDBC source connector keeps the last id and time that it saw of each table.
func ExampleClient_AlterOffsets_jdbc() {
	srv := storedBy(``)
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	err = client.AlterOffsets(context.Background(), "x", []connectrest.Offset{{
		Partition: json.RawMessage(`{"protocol":"1","table":"shop.orders"}`),
		Offset:    json.RawMessage(`{"incrementing":12345,"timestamp_nanos":0,"timestamp":1700000000000}`),
	}})
	fmt.Println(err)
	// Output:
	// sent {"partition":{"protocol":"1","table":"shop.orders"},"offset":{"incrementing":12345,"timestamp_nanos":0,"timestamp":1700000000000}}
	// <nil>
}

// failedTask stands in for a worker with a connector of which task 1 has failed,
// and runs again some time after a restart.
func failedTask() *httptest.Server {
	const before, after = `{"name":"mm2","connector":{"state":"RUNNING","worker_id":"w:8083"},"tasks":[{"id":0,"state":"RUNNING","worker_id":"w:8083"},{"id":1,"state":"`,
		`","worker_id":"w:8083"}],"type":"source"}`
	var reads atomic.Int32
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/":
			status(200, worker39)(w, r)
		case r.Method == http.MethodPost:
			status(202, before+"RESTARTING"+after)(w, r)
		case reads.Add(1) == 1:
			status(200, before+"FAILED"+after)(w, r) // as it was
		case reads.Load() == 2:
			status(200, before+"RESTARTING"+after)(w, r)
		default:
			status(200, before+"RUNNING"+after)(w, r)
		}
	}))
}

// This example restarts what has failed, and polls until everything runs. FAILED may still
// be the old state, so only the deadline shows that a task failed again. A STOPPED or
// PAUSED connector keeps its state, so the example does not wait for it.
func ExampleClient_Restart() {
	srv := failedTask()
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	defer client.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	restarted, err := client.Restart(ctx, "mm2", connectrest.RestartRequest{IncludeTasks: true, OnlyFailed: true})
	if err != nil {
		log.Fatal(err) // an ErrOutcomeUnknown may have restarted it all the same
	}
	for _, t := range restarted.Tasks {
		fmt.Println("task", t.ID, t.State)
	}
	for runs := false; !runs; {
		s, err := client.Status(ctx, "mm2")
		if err != nil && !errors.Is(err, connectrest.ErrNoStatus) {
			log.Fatal(err)
		}
		if state := s.Connector.State; state == connectrest.StateStopped || state == connectrest.StatePaused {
			log.Fatalf("connector %s is %s: a restart does not change that", s.Name, state)
		}
		runs = s.Connector.State == connectrest.StateRunning && len(s.Tasks) > 0
		for _, t := range s.Tasks {
			runs = runs && t.State == connectrest.StateRunning
		}
		select {
		case <-ctx.Done():
			log.Fatalf("connector %s and its tasks do not all run: %v", s.Name, s.Tasks)
		case <-time.After(50 * time.Millisecond):
		}
	}
	fmt.Println("all run")
	// Output:
	// task 0 RUNNING
	// task 1 RESTARTING
	// all run
}

// One program for workers that have initial states and for those of 3.5 and 3.6,
// which have none.
func ExampleClient_CreateThenStop() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	brokers := kfake.MustCluster(kfake.NumBrokers(1))
	defer brokers.Close()
	worker, err := connecttest.NewWorker(ctx, brokers.ListenAddrs(), connecttest.WithVersion("3.6.2"))
	if err != nil {
		log.Fatal(err)
	}
	defer worker.Close()
	client, err := connectrest.New(worker.URL)
	if err != nil {
		log.Fatal(err)
	}
	defer client.CloseIdleConnections()

	req := connectrest.CreateRequest{
		Name: "mm2",
		Config: connectrest.Config{
			"connector.class":                  "MirrorSourceConnector",
			"source.cluster.alias":             "source",
			"source.cluster.bootstrap.servers": brokers.ListenAddrs()[0],
			"target.cluster.bootstrap.servers": brokers.ListenAddrs()[0],
			"topics":                           "orders",
		},
		InitialState: connectrest.StateStopped,
	}
	_, err = client.Create(ctx, req)
	fmt.Println(errors.Is(err, connectrest.ErrUnsupported))
	if e, ok := errors.AsType[*connectrest.UnsupportedError](err); ok {
		fmt.Println("needs", e.Needed, "found", e.Found)
	}
	info, err := client.CreateThenStop(ctx, req, connectrest.MirrorSourceIdle(req.Config))
	if err != nil {
		log.Fatal(err)
	}
	s, err := client.Status(ctx, info.Name)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(s.Connector.State, len(s.Tasks), "tasks", info.Config["topics"])
	// Output:
	// true
	// needs 3.7.0 found 3.6.2
	// STOPPED 0 tasks orders
}

// forgetfulGateway refuses the third change of offsets that it is asked for.
func forgetfulGateway() *httptest.Server {
	var mu sync.Mutex
	var stored connectrest.OffsetsBody
	changes := 0
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if r.Method == http.MethodGet {
			_ = json.NewEncoder(w).Encode(stored) //nolint:errchkjson // the client may have gone
			return
		}
		if changes++; changes == 3 {
			status(403, "not now")(w, r)
			return
		}
		var body connectrest.OffsetsBody
		_ = json.NewDecoder(r.Body).Decode(&body)
		stored.Offsets = append(stored.Offsets, body.Offsets...)
		_, _ = fmt.Fprint(w, `{"message":"The offsets for this connector have been altered successfully"}`)
	}))
}

func ExampleClient_AlterOffsetsInParts() {
	srv := forgetfulGateway()
	defer srv.Close()
	client, err := connectrest.New(srv.URL)
	if err != nil {
		log.Fatal(err)
	}
	defer client.CloseIdleConnections()
	var offsets []connectrest.Offset
	for i := range 2500 {
		offsets = append(offsets, connectrest.Offset{
			Partition: json.RawMessage(fmt.Sprintf(`{"cluster":"source","topic":"orders","partition":%d}`, i)),
			Offset:    json.RawMessage(`{"offset":41}`),
		})
	}
	ctx := context.Background()
	progress := connectrest.WithPartsProgress(func(p connectrest.PartsProgress) {
		fmt.Printf("part %d of %d: %d of %d partitions\n", p.Part.Number, p.Part.Of, p.Written, p.Total)
	})
	err = client.AlterOffsetsInParts(ctx, "mm2", offsets, progress)
	if failed, ok := errors.AsType[*connectrest.PartsError](err); ok {
		for _, p := range failed.In(connectrest.PartNotWritten) {
			fmt.Println("not written:", p)
		}
		err = client.ContinueOffsets(ctx, failed, progress)
	}
	fmt.Println(err)
	// Output:
	// part 1 of 3: 1000 of 2500 partitions
	// part 2 of 3: 2000 of 2500 partitions
	// not written: part 3 of 3 (500 partitions, orders-2000 to orders-2499)
	// part 3 of 3: 2500 of 2500 partitions
	// <nil>
}
