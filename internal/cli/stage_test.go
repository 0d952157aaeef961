package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// stage is what a script runs against: two in-memory clusters, a Connect worker, and a proxy in
// front of the worker that records the program's requests.
type stage struct {
	lastFault      *connecttest.Injected
	source, target *side
	worker         *connecttest.Worker
	workerURL      string // bypasses the proxy; a real worker has only this
	proxy          *httptest.Server

	mu     sync.Mutex
	writes []string // requests of the program that change something

	blind, patched atomic.Bool // see answersLost
	lost           []func()    // the functions that stop losing responses

	held atomic.Pointer[heldRequest]
}

type side struct {
	*kfake.Cluster
	client *kgo.Client
	admin  *kadm.Client
}

func newSide(id string) (*side, error) {
	c, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id))
	if err != nil {
		return nil, err
	}
	s := &side{Cluster: c}
	s.client, err = kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return nil, err
	}
	s.admin = kadm.NewClient(s.client)
	return s, nil
}

func (c *side) close() {
	c.client.Close()
	c.Close()
}

// newStage starts a stage whose worker belongs to the target, or to the source
// when the script is about a worker at the wrong place.
func newStage(ctx context.Context, workerOnSource bool) (*stage, error) {
	s := &stage{}
	var err error
	if s.source, err = newSide("the-source"); err != nil {
		return nil, err
	}
	if s.target, err = newSide("the-target"); err != nil {
		return nil, err
	}
	at := s.target
	if workerOnSource {
		at = s.source
	}
	s.worker, err = connecttest.NewWorker(ctx, at.ListenAddrs(),
		connecttest.WithOffsetFlushInterval(500*time.Millisecond), connecttest.WithTopicRefreshInterval(time.Second))
	if err != nil {
		return nil, err
	}
	s.workerURL = s.worker.URL
	to, err := url.Parse(s.workerURL)
	if err != nil {
		return nil, err
	}
	forward := httputil.NewSingleHostReverseProxy(to)
	s.proxy = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			s.mu.Lock()
			if !strings.HasSuffix(r.URL.Path, "/config/validate") { // that PUT only asks
				s.writes = append(s.writes, r.Method+" "+r.URL.Path)
			}
			s.mu.Unlock()
			// The server closes the body when the response begins. If the proxy has not seen its end
			// yet, it cuts the response, and the program's retry would count as a second write.
			body, _ := io.ReadAll(r.Body) // the proxy reports a short body
			r.Body = io.NopCloser(bytes.NewReader(body))
		}
		if !s.answerHeld(forward, r) && !s.answersLost(forward, w, r) {
			forward.ServeHTTP(w, r)
		}
	}))
	return s, nil
}

func (s *stage) close() {
	s.proxy.Close()
	s.worker.Close()
	s.target.close()
	s.source.close()
}

// inject lets one record go wrong on its way.
func (s *stage) inject(name string, r connecttest.Record) error {
	fault, known := map[string]connecttest.Fault{
		"drop":    connecttest.DropRecord{Record: r},
		"repeat":  connecttest.RepeatRecord{Record: r},
		"silence": connecttest.SilencePartition{Topic: r.Topic, Partition: r.Partition}, // the whole partition, from now on
		"fail":    connecttest.FailTask{Record: r},
	}[name]
	if !known {
		return fmt.Errorf("no fault %q", name)
	}
	s.lastFault = s.worker.Inject(fault)
	return nil
}

// written returns the write requests since the last call.
func (s *stage) written() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.writes
	s.writes = nil
	return out
}

// createTopic makes a topic on both clusters.
func (s *stage) createTopic(ctx context.Context, topic string, partitions int32) error {
	forever := "-1" // brokers delete by the timestamps of records
	for _, c := range []*side{s.source, s.target} {
		r, err := c.admin.CreateTopics(ctx, partitions, 1, map[string]*string{"retention.ms": &forever}, topic)
		if err := errors.Join(err, r.Error()); err != nil {
			return err
		}
	}
	return nil
}

// recreateTopic deletes a topic of the source and makes it again.
func (s *stage) recreateTopic(ctx context.Context, topic string, partitions int32) error {
	gone, err := s.source.admin.DeleteTopics(ctx, topic)
	if err := errors.Join(err, gone.Error()); err != nil {
		return err
	}
	s.source.client.PurgeTopicsFromClient(topic) // it writes by topic id
	r, err := s.source.admin.CreateTopics(ctx, partitions, 1, nil, topic)
	return errors.Join(err, r.Error())
}

func (c *side) produce(ctx context.Context, topic string, partition int32, from, to int) error {
	return c.produceInto(ctx, topic, topic, partition, from, to)
}

// produceInto writes the records of a topic to the topic named into.
func (c *side) produceInto(ctx context.Context, into, topic string, partition int32, from, to int) error {
	return c.client.ProduceSync(ctx, numberedRecords(into, topic, partition, from, to)...).FirstErr()
}

func numberedRecords(into, topic string, partition int32, from, to int) []*kgo.Record {
	var batch []*kgo.Record
	for n := from; n < to; n++ {
		batch = append(batch, &kgo.Record{
			Topic: into, Partition: partition, Key: fmt.Appendf(nil, "key-%d", n), Value: fmt.Appendf(nil, "%s-%d/%d", topic, partition, n),
			Timestamp: time.UnixMilli(1_790_000_000_000 + int64(n)),
		})
	}
	return batch
}

// deliver writes to the target what the old job reads of a source partition before C.
func (s *stage) deliver(ctx context.Context, topic string, partition int32, c int64) error {
	reader, err := kgo.NewClient(kgo.SeedBrokers(s.source.ListenAddrs()...), kgo.KeepControlRecords(),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().At(0)}}))
	if err != nil {
		return err
	}
	defer reader.Close()
	var read []*kgo.Record
	for next := int64(0); next < c; {
		fetched := reader.PollFetches(ctx)
		if err := errors.Join(ctx.Err(), fetched.Err()); err != nil {
			return err
		}
		fetched.EachRecord(func(r *kgo.Record) {
			if next = r.Offset + 1; r.Offset < c && !r.Attrs.IsControl() {
				read = append(read, &kgo.Record{Topic: topic, Partition: partition, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp})
			}
		})
	}
	return s.target.client.ProduceSync(ctx, read...).FirstErr()
}

// open writes records in a transaction of the given transactional id, and leaves
// it open.
func (c *side) open(ctx context.Context, id, topic string, partition int32, records int) (*kgo.Client, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.TransactionalID(id),
		kgo.TransactionTimeout(15*time.Minute)) // the broker must not abort it while a slow script runs
	if err != nil {
		return nil, err
	}
	err = client.BeginTransaction()
	for range records {
		if err == nil {
			err = client.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: []byte("in a transaction")}).FirstErr()
		}
	}
	if err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}

// commit commits an offset of a consumer group.
func (c *side) commit(ctx context.Context, group, topic string, partition int32, at int64) error {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, partition, at, -1)
	return c.admin.CommitAllOffsets(ctx, group, offsets)
}

func (c *side) end(ctx context.Context, topic string, partition int32) (int, error) {
	listed, err := c.admin.ListEndOffsets(ctx, topic)
	if err != nil {
		return 0, err
	}
	o, ok := listed.Lookup(topic, partition)
	if !ok || o.Err != nil {
		return 0, fmt.Errorf("%s-%d has no end: %w", topic, partition, o.Err)
	}
	return int(o.Offset), nil
}

// expire deletes the source's records before an offset, as retention does.
func (s *stage) expire(ctx context.Context, topic string, partition int32, before int64) error {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, partition, before, -1)
	r, err := s.source.admin.DeleteRecords(ctx, offsets)
	return errors.Join(err, r.Error())
}

// configure sets one key of the connector's config, bypassing the proxy.
func (s *stage) configure(ctx context.Context, connector, key, value string) error {
	client, err := connectrest.New(s.workerURL)
	if err != nil {
		return err
	}
	config, err := client.Config(ctx, connector)
	if err != nil {
		return err
	}
	config[key] = value
	body, err := json.Marshal(config)
	if err != nil {
		return err
	}
	return s.put(ctx, connector, "config", body)
}

func (s *stage) put(ctx context.Context, connector, path string, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, s.workerURL+"/connectors/"+connector+"/"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode >= 300 {
		text, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("%s: %s: %s", req.URL, resp.Status, text)
	}
	return nil
}

// set requests a connector state, bypassing the proxy, and waits until the worker reports it.
func (s *stage) set(ctx context.Context, connector, act string, want connectrest.State) error {
	for path := range strings.SplitSeq(act, ",") {
		if err := s.put(ctx, connector, path, nil); err != nil {
			return err
		}
	}
	client, err := connectrest.New(s.workerURL)
	if err != nil {
		return err
	}
	for {
		status, err := client.Status(ctx, connector)
		if err == nil && status.Connector.State == want {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("connector %s is %s, want %s: %w", connector, status.Connector.State, want, errors.Join(err, ctx.Err()))
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// committedCommand checks a group's committed offsets: "50 40 - 3", with - for no offset.
func committedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) > 2, "committed GROUP TOPIC OFFSET...")
	ctx, cancel := within()
	defer cancel()
	fetched, err := stageOf(ts).source.admin.FetchOffsets(ctx, args[0])
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		ts.Fatalf("%v", err)
	}
	var got []string
	for p := range args[2:] {
		text := "-"
		if o, ok := fetched.Lookup(args[1], int32(p)); ok && o.At >= 0 {
			text = strconv.FormatInt(o.At, 10)
		}
		got = append(got, text)
	}
	if have, want := strings.Join(got, " "), strings.Join(args[2:], " "); have != want {
		ts.Fatalf("group %s holds %s of %s, want %s", args[0], have, args[1], want)
	}
}

// joinCommand lets a consumer join a group, until the script ends.
func joinCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "join GROUP TOPIC")
	s := stageOf(ts)
	c, err := kgo.NewClient(kgo.SeedBrokers(s.source.ListenAddrs()...), kgo.ConsumerGroup(args[0]), kgo.ConsumeTopics(args[1]),
		kgo.ClientID("old-copy"), kgo.DisableAutoCommit())
	ts.Check(err)
	ts.Defer(c.Close)
	ctx, cancel := within()
	defer cancel()
	_, err = s.source.WaitGroupStable(ctx, args[0], 1)
	ts.Check(err)
}

// lostCommand loses responses. For a group, the next commit succeeds but reports a timeout, and
// the group's offsets cannot be read afterwards. For the worker, the same happens with the next
// PATCH of offsets. For a partition, the brokers reject its commits.
func lostCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1 || len(args) == 2 && (args[0] == "group" || args[0] == "partition"), "lost group GROUP | lost partition TOPIC-PARTITION | lost offsets | lost nothing")
	s := stageOf(ts)
	switch args[0] {
	case "group":
		committed := &atomic.Bool{}
		s.lost = append(s.lost, s.source.Fault(
			kfake.Fault{
				Keys: []kmsg.Key{kmsg.OffsetCommit}, Group: args[1], Count: -1, Err: kerr.RequestTimedOut,
				When: func(kmsg.Request) bool { committed.Store(true); return true },
			},
			kfake.Fault{
				Keys: []kmsg.Key{kmsg.OffsetFetch}, Group: args[1], Count: -1, Err: kerr.GroupAuthorizationFailed,
				When: func(kmsg.Request) bool { return committed.Load() },
			},
		).Remove)
	case "partition":
		topic, p := partition(ts, args[1])
		s.lost = append(s.lost, s.source.Fault(kfake.Fault{
			Keys: []kmsg.Key{kmsg.OffsetCommit}, Topic: topic, Partitions: []int32{p}, Count: -1, Err: kerr.TopicAuthorizationFailed,
		}).Remove)
	case "offsets":
		s.blind.Store(true)
		s.lost = append(s.lost, func() { s.blind.Store(false) })
	default:
		for _, mend := range s.lost {
			mend()
		}
		s.lost = nil
	}
}

// answersLost replaces the worker's response to an offsets request. A PATCH is executed, and the
// stored offsets cannot be read afterwards.
func (s *stage) answersLost(forward http.Handler, w http.ResponseWriter, r *http.Request) bool {
	if !s.blind.Load() || !strings.HasSuffix(r.URL.Path, "/offsets") {
		return false
	}
	if r.Method == http.MethodPatch {
		forward.ServeHTTP(discard{http.Header{}}, r.WithContext(context.WithoutCancel(r.Context())))
		s.patched.Store(true)
	}
	if !s.patched.Load() {
		return false
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusInternalServerError)
	_, _ = w.Write([]byte(`{"error_code":500,"message":"boom"}`))
	return true
}

// discard drops a response.
type discard struct{ header http.Header }

func (d discard) Header() http.Header         { return d.header }
func (d discard) Write(b []byte) (int, error) { return len(b), nil }
func (d discard) WriteHeader(int)             {}

// movesCommand commits an offset, as a running job would, between the program's next two reads of the group.
// The second read waits for the commit.
func movesCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "moves GROUP TOPIC-PARTITION OFFSET")
	source, t := stageOf(ts).source, storyOf(ts).t
	topic, p := partition(ts, args[1])
	at := int64(number(ts, args[2]))
	var reads atomic.Int32
	source.ControlKey(kmsg.OffsetFetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		isGroup := func(g kmsg.OffsetFetchRequestGroup) bool { return g.Group == args[0] }
		if slices.ContainsFunc(r.(*kmsg.OffsetFetchRequest).Groups, isGroup) && reads.Add(1) == 2 {
			source.SleepControl(func() {
				ctx, cancel := within()
				defer cancel()
				if err := source.commit(ctx, args[0], topic, p, at); err != nil {
					t.Errorf("group %s was not moved: %v", args[0], err)
				}
			})
		}
		return nil, nil, false
	})
}

// transactedCommand writes records on the source in a transaction, which ends
// with a marker.
func transactedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "transacted TOPIC-PARTITION COUNT")
	topic, p := partition(ts, args[0])
	ctx, cancel := within()
	defer cancel()
	client, err := stageOf(ts).source.open(ctx, "orders-writer", topic, p, number(ts, args[1]))
	ts.Check(err)
	defer client.Close()
	ts.Check(client.EndTransaction(ctx, kgo.TryCommit))
}

// password is what no output may show.
const password = "correct-horse-battery"

// flinkServer answers as a real server of Flink did.
type flinkServer struct {
	*httptest.Server
	answers atomic.Pointer[map[string]flinkAnswer]
}

type flinkAnswer struct {
	Status int             `json:"status"`
	Body   json.RawMessage `json:"body"`
}

func (s *flinkServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, given, _ := r.BasicAuth()
	a, known := (*s.answers.Load())[strings.TrimPrefix(r.URL.Path, "/gateway")]
	switch {
	case given != password:
		w.WriteHeader(http.StatusUnauthorized)
	case !known:
		http.NotFound(w, r)
	default:
		w.WriteHeader(a.Status)
		_, _ = w.Write(a.Body)
	}
}

// moment is a value of Flink's answers that counts milliseconds since 1970.
var moment = regexp.MustCompile(`\b1[0-9]{12}\b`)

// justRecorded moves all timestamps of a recording into the hour before the tests began. A
// rollback is possible for only a week after the job ends, so an older recording could not be
// planned.
func justRecorded(text []byte) []byte {
	number := func(b []byte) int64 { n, _ := strconv.ParseInt(string(b), 10, 64); return n }
	by := anHourAgo.UnixMilli() - number(moment.Find(text))
	return moment.ReplaceAllFunc(text, func(b []byte) []byte { return strconv.AppendInt(nil, number(b)+by, 10) })
}

var anHourAgo = time.Now().Add(-time.Hour)

// recordedFlink reads recorded responses. If the job has a last savepoint, the script's savepoint
// replaces it.
func recordedFlink(recording, savepoint string) (map[string]flinkAnswer, error) {
	text, err := os.ReadFile(filepath.Join("..", "..", "flinkstate", "flinkrest", "testdata", recording+".json"))
	if err != nil {
		return nil, err
	}
	var answers map[string]flinkAnswer
	if err := json.Unmarshal(justRecorded(text), &answers); err != nil {
		return nil, err
	}
	for path, a := range answers {
		if !strings.HasSuffix(path, "/checkpoints") {
			continue
		}
		var all map[string]any
		if err := json.Unmarshal(a.Body, &all); err != nil {
			return nil, err
		}
		latest := all["latest"].(map[string]any)
		latest["completed"] = nil
		if last, ok := latest["savepoint"].(map[string]any); ok {
			last["id"], last["external_path"] = 1, "file:"+savepoint
		}
		if a.Body, err = json.Marshal(all); err != nil {
			return nil, err
		}
		answers[path] = a
	}
	return answers, nil
}

func flinkCommand(ts *testscript.TestScript, neg bool, args []string) {
	s := storyOf(ts)
	if len(args) == 1 && args[0] == "forgets" {
		answers := map[string]flinkAnswer{"/config": (*s.flink.answers.Load())["/config"], "/jobs/overview": {Status: http.StatusOK, Body: json.RawMessage(`{"jobs":[]}`)}}
		s.flink.answers.Store(&answers)
		return
	}
	usage(ts, neg, len(args) == 2, "flink RECORDING SAVEPOINT | flink forgets")
	answers, err := recordedFlink(args[0], args[1])
	ts.Check(err)
	if s.flink == nil {
		s.flink = &flinkServer{}
		s.flink.Server = httptest.NewServer(s.flink)
		ts.Defer(s.flink.Close)
		ts.Setenv("FLINK", fmt.Sprintf("http://li:%s@%s/gateway", password, s.flink.Listener.Addr()))
	}
	s.flink.answers.Store(&answers)
}
