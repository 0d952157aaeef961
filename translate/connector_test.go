package translate

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var versions = flag.String("translate.versions", "", "also translate on real brokers and workers of these Kafka versions, separated by commas")

func TestTranslationWithARunningConnector(t *testing.T) {
	t.Run("embedded", func(t *testing.T) {
		a, b := newCluster(t, "A", "unused").fake, newCluster(t, "B", "unused").fake
		w, err := connecttest.NewWorker(t.Context(), b.ListenAddrs(), connecttest.WithOffsetFlushInterval(50*time.Millisecond))
		flowstage.Must(t, err)
		t.Cleanup(w.Close)
		s := newStage(t, a.ListenAddrs()[0], b.ListenAddrs()[0], w.URL)
		s.source.fake, s.target.fake = a, b
		s.hardCases(a.Close)
	})
	for version := range strings.FieldsSeq(strings.ReplaceAll(*versions, ",", " ")) {
		t.Run(version, func(t *testing.T) {
			cleaner := lab.Properties{"log.cleaner.backoff.ms": "200"}
			l := lab.Start(t, lab.Options{Version: version, OffsetFlushInterval: time.Second, Source: cleaner, Target: cleaner})
			newStage(t, l.Source.Bootstrap, l.Target.Bootstrap, l.Worker.RESTURL).hardCases(func() { l.Source.Kill(t) })
		})
	}
}

// reader is a group at an offset of the source, and what it must get on the target.
type reader struct {
	topic string
	at    int64
	// twice counts the duplicates from the connector that the group gets, and short counts the
	// records that were never copied. If both are zero, the group must get exactly what it would
	// have read on the source.
	twice, short int
}

func (r reader) group() string { return fmt.Sprint(r.topic, "-", r.at) }

// hardCases loses the source after the recording. The oracle is a consumer on each side, and
// knows nothing of syncs or fingerprints.
func (s *stage) hardCases(loseSource func()) {
	s.copyAll()
	s.restart()
	s.write(s.source.client, "plain", 600, 700)
	readers := []reader{
		{"equal", 0, 0, 0},
		{"equal", 250, 0, 0},
		{"equal", 599, 0, 0},
		{"equal", 600, 0, 0},
		{"stamped", 250, 0, 0},
		{"stamped", 600, 0, 0},
		{"compacted", 250, 0, 0},
		{"compacted", 251, 0, 0},
		{"compacted", 602, 0, 0}, // 250 is gone
		{"compacted-first", 250, 0, 0},
		// Within a transaction, on its marker, within an aborted one, after it, and at the end.
		{"transactions", 150, 0, 0},
		{"transactions", 201, 0, 0},
		{"transactions", 250, 0, 0},
		{"transactions", 350, 0, 0},
		{"transactions", 606, 0, 0},
		{"restarted", 250, 300, 0},
		{"restarted", 550, 0, 0},
		{"restarted", 600, 0, 0},
		{"replaying", 450, 200, 0},
		{"replaying", 550, 200, 0},
		{"plain", 250, 0, 100},
		{"plain", 600, 0, 100},
		{"plain", 650, 0, 50},
		{"plain", 700, 0, 0}, // two are ahead of the copy
	}
	unread := map[reader][]string{}
	for _, r := range readers {
		s.source.commit(r.group(), r.topic, r.at)
		unread[r] = s.source.consume(r.topic, r.at)
	}
	// Without the earlier syncs, as after their compaction, nothing shows that the task rewound.
	recording := s.record(Landmark{offsetmap.TopicPartition{Topic: "replaying"}, place(300), place(shift + 600)})
	loseSource()
	there := &sites{T: s.T, target: s.target}
	plan := there.plan(recording, PlanOptions{})
	there.apply(plan, len(readers))
	for _, r := range readers {
		s.judge(r, unread[r], plan.Body.Rows[slices.IndexFunc(plan.Body.Rows, func(row Row) bool { return row.Group == r.group() })])
	}
}

func (s *stage) judge(r reader, unread []string, row Row) {
	held, err := s.target.admin.FetchOffsets(s.Context(), r.group())
	flowstage.Must(s.T, err, held.Error())
	at := held[r.topic][0].At
	got, want := s.target.consume(r.topic, at), unread[:len(unread)-r.short]
	s.Logf("| %s | %d | %d | %s | %d | %s |", r.topic, r.at, at, row.Method, row.RepeatsAtMost, strings.Join(row.Notes, "; "))
	if at > s.target.end(r.topic) || len(got) != len(want)+r.twice || !slices.Equal(got[:len(want)], want) {
		s.Errorf("group %s gets %d records from offset %d, want the %d unread ones and %d second copies: %q", r.group(), len(got), at, len(want), r.twice, got[:min(3, len(got))])
	}
	if ahead := r.at - 600; r.topic == "plain" && ahead > 0 && (row.Method != LowerBound || row.RepeatsAtMost < ahead) {
		s.Errorf("group %s would read %d records again if the copy went on: %+v", r.group(), ahead, row)
	}
}

// copyAll lets the connector copy 600 records of each topic, except aborted and compacted ones.
func (s *stage) copyAll() {
	compact := map[string]*string{"cleanup.policy": new("compact"), "segment.ms": new("10000"), "min.cleanable.dirty.ratio": new("0")}
	for _, topic := range []string{"plain", "equal", "transactions", "restarted", "replaying"} {
		s.create(topic, nil, nil)
	}
	s.create("stamped", nil, map[string]*string{"message.timestamp.type": new("LogAppendTime")})
	s.create("compacted", compact, compact)
	s.create("compacted-first", compact, compact)
	for _, topic := range s.topics {
		s.write(s.target.client, topic, -shift, 0)
	}
	s.write(s.source.client, "compacted-first", 0, 600)
	s.compact("compacted-first", s.source)
	_, err := s.connect.Create(s.Context(), connectrest.CreateRequest{Name: connector, Config: s.config})
	flowstage.Must(s.T, err)

	// Write one record first, because MirrorMaker 2 drops syncs in a burst, even the first sync.
	simple := []string{"plain", "equal", "stamped", "compacted", "restarted", "replaying"}
	for _, topic := range simple {
		s.write(s.source.client, topic, 0, 1)
	}
	for _, topic := range simple {
		s.awaitCopies(topic, 1)
	}
	s.awaitSyncs(0, simple...)
	for _, topic := range simple {
		s.write(s.source.client, topic, 1, 600)
	}
	producer := s.source.with(kgo.TransactionalID("t"))
	defer producer.Close()
	for i := range 6 {
		flowstage.Must(s.T, producer.BeginTransaction())
		s.write(producer, "transactions", 100*i, 100*(i+1))
		flowstage.Must(s.T, producer.EndTransaction(s.Context(), i != 2))
	}
	for _, topic := range simple {
		s.awaitCopies(topic, 600)
	}
	s.awaitCopies("transactions", 500)
	s.awaitCopies("compacted-first", 403)
	s.compact("compacted", s.source, s.target)
}

// compact rolls the segment with two later records, and waits until the log cleaners have run.
func (s *stage) compact(topic string, sides ...cluster) {
	s.source.produce(topic, []byte("600"), []byte("600"))
	s.source.produce(topic, []byte("601"), []byte("601"))
	for _, c := range sides {
		harness.Await(s.T, "compaction of "+topic, func() bool {
			if c.fake != nil {
				c.fake.Compact()
			}
			left := c.consume(topic, 0)
			return slices.Contains(left, "601") && !slices.Contains(left, "595")
		})
	}
}

// awaitSyncs waits until the last sync of each topic is at or beyond an offset of the target.
func (s *stage) awaitSyncs(down int64, topics ...string) {
	harness.Await(s.T, "offset syncs", func() bool {
		return !slices.ContainsFunc(s.record().body.Partitions, func(p partition) bool {
			return slices.Contains(topics, p.Topic) && (len(p.Syncs) == 0 || p.Syncs[len(p.Syncs)-1].Down < down)
		})
	})
}

// restart rewinds the task to record 300, as after a crash with that offset flushed last. In
// "restarted" the task catches up. In "replaying" it fails at the first large record and stays
// failed.
func (s *stage) restart() {
	again := func(topic string, copies int) {
		flowstage.Must(s.T, s.connect.AlterOffsetsOnceStopped(s.Context(), connector, []connectrest.Offset{{
			Partition: fmt.Appendf(nil, `{"cluster":"a","partition":0,"topic":%q}`, topic), Offset: []byte(`{"offset":299}`),
		}}, time.Minute), s.connect.Resume(s.Context(), connector))
		s.awaitCopies(topic, copies)
		s.awaitSyncs(shift+600, topic)
		s.stop()
	}
	s.stop()
	// The small buffer makes the task wait for the target, and so send its syncs on the way.
	s.config["producer.override.max.request.size"] = "2000"
	s.config["producer.override.batch.size"], s.config["producer.override.buffer.memory"] = "200", "400"
	_, err := s.connect.ReplaceConfig(s.Context(), connector, s.config)
	flowstage.Must(s.T, err)
	again("restarted", 900)
	again("replaying", 800)
}
