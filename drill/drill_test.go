package drill_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/drill"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/translate"
)

var versions = flag.String("drill.versions", "", "also drill on real brokers and workers of these Kafka versions, separated by commas")

func TestFailoverAndFailback(t *testing.T) {
	t.Parallel()
	t.Run("embedded", func(t *testing.T) { embedded(t).thereAndBack(23) })
	for version := range strings.FieldsSeq(strings.ReplaceAll(*versions, ",", " ")) {
		t.Run(version, func(t *testing.T) {
			l := lab.Start(t, lab.Options{Version: version, OffsetFlushInterval: time.Second})
			back := l.StartWorker(t, lab.WorkerOptions{Bootstrap: l.Source.Bootstrap, OffsetFlushInterval: time.Second})
			newStage(t, &cluster{alias: "a", bootstrap: l.Source.Bootstrap, worker: back.RESTURL},
				&cluster{alias: "b", bootstrap: l.Target.Bootstrap, worker: l.Worker.RESTURL}, version, 2*time.Second).thereAndBack(173)
		})
	}
}

// consumer is a group that reads a percentage of its unread records before each switch. The
// slowest group is still reading the primary's records at the failback.
type consumer struct {
	group  string
	share  int
	next   [2]int // the number of the record that it must get next
	member *kgo.Client
}

func (s *stage) thereAndBack(batch int) {
	groups := []*consumer{{group: "slow", share: 3}, {group: "half", share: 50}, {group: "near", share: 97}, {group: "end", share: 100}}
	s.stopsAt("drill/order", drill.Back, "")
	s.load(s.a, batch)()
	s.read(s.a, groups)
	stop := s.load(s.a, batch)
	_, err := s.step(drill.Rehearsal, "")
	flowstage.Must(s.T, err)
	listed, err := s.b.admin.ListGroups(s.Context())
	flowstage.Must(s.T, err)
	if _, err := drill.ReadReport(s.config.Dir); err == nil || strings.Contains(fmt.Sprint(listed.Groups()), "half") {
		s.Fatalf("the rehearsal has left a report, or groups: %v", listed.Groups())
	}

	from, to, site := s.a, s.b, &s.config.Primary
	for _, way := range []drill.Way{drill.There, drill.Back} {
		stop()
		s.awaitRunning(*site)
		s.read(from, groups)
		if way == drill.Back {
			s.stopsAt("drill/still-reading", way, "")
			for _, g := range groups {
				g.member.Close()
			}
		}
		if from.embedded == nil {
			s.checkpoints(site, from, to)
		}
		asked := s.asks(way)
		s.compare(way, to, groups, asked.Groups.Body.Rows)
		s.stopsAt("drill/not-switched", way, asked.Digest)
		stop = s.load(to, batch)
		s.join(to, groups)
		report, err := s.step(way, s.asks(way).Digest)
		flowstage.Must(s.T, err)
		if way == drill.Back {
			for _, leg := range report.Legs {
				for _, p := range leg.Passed {
					s.Log(leg.Way, p.Gate, p.Seen)
				}
			}
		}
		from, to, site = to, from, &s.config.Standby
	}
	stop()
	for partition := range int32(2) {
		s.offsets(s.b, partition)
		s.offsets(s.a, partition)
	}
	s.Logf("both clusters have all %d records, once and in order", s.written[plain]+s.written[txn])
	s.reportFollowsItsSchema()
}

// read advances each group by its percentage.
func (s *stage) read(c *cluster, groups []*consumer) {
	for partition := range int32(2) {
		offsets := s.offsets(c, partition)
		for _, g := range groups {
			g.next[partition] += (len(offsets) - g.next[partition]) * g.share / 100
			last := offsets[g.next[partition]-1]
			if g.member == nil {
				s.commit(c, g.group, partition, last+1)
			} else {
				flowstage.Must(s.T, g.member.CommitRecords(s.Context(), &kgo.Record{Topic: topic, Partition: partition, Offset: last, LeaderEpoch: -1}))
			}
		}
	}
}

// join starts a real consumer of each group, whose first records must be the very next ones.
func (s *stage) join(c *cluster, groups []*consumer) {
	ctx, cancel := context.WithTimeout(s.Context(), 2*time.Minute)
	defer cancel()
	for _, g := range groups {
		g.member = c.connect(s.T, kgo.ConsumerGroup(g.group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
	}
	for _, g := range groups {
		for seen := map[int32]bool{}; len(seen) < 2; {
			fetched := g.member.PollFetches(ctx)
			flowstage.Must(s.T, fetched.Err())
			for _, r := range fetched.Records() {
				if want := strconv.Itoa(g.next[r.Partition]); !seen[r.Partition] && string(r.Value) != want {
					s.Errorf("group %s begins partition %d of cluster %s with record %s, want %s", g.group, r.Partition, c.alias, r.Value, want)
				}
				seen[r.Partition] = true
			}
		}
	}
}

// checkpoints lets a real MirrorCheckpointConnector translate the groups' current offsets.
func (s *stage) checkpoints(site *drill.Site, from, to *cluster) {
	s.offsets(to, plain)
	s.offsets(to, txn)
	config := maps.Clone(site.Config)
	maps.Copy(config, connectrest.Config{
		"connector.class":                   "org.apache.kafka.connect.mirror.MirrorCheckpointConnector",
		"emit.checkpoints.interval.seconds": "1", "checkpoints.topic.replication.factor": "1", "groups": "slow,half,near,end",
	})
	_, err := site.Connect.Create(s.Context(), connectrest.CreateRequest{Name: "checkpoints", Config: config})
	flowstage.Must(s.T, err)
	site.Acceptances = []offsetmap.Acceptance{{Check: "connector/checkpoint", Scope: "checkpoints", By: "li", Reason: "it syncs no group"}}
	name := from.alias + ".checkpoints.internal"
	harness.Await(s.T, "checkpoints", func() bool {
		ends, _ := to.admin.ListEndOffsets(s.Context(), name)
		return ends[name][0].Offset > 0
	})
}

// compare uses the oracle to count the duplicates of each translation. A negative number counts
// skipped records.
func (s *stage) compare(way drill.Way, to *cluster, groups []*consumer, rows []translate.Row) {
	offsets := [][]int64{s.offsets(to, plain), s.offsets(to, txn)}
	for _, g := range groups {
		for _, row := range rows {
			p := row.Source.Partition
			if row.Group != g.group || p > txn {
				continue
			}
			repeats := func(o offsetmap.NextOffset) string {
				at, ok := o.Value()
				if !ok {
					return "no answer"
				}
				first, _ := slices.BinarySearch(offsets[p], at)
				return strconv.Itoa(g.next[p] - first)
			}
			if repeats(row.Translated) != "0" || row.RepeatsAtMost != 0 {
				s.Errorf("%s repeats: %+v", repeats(row.Translated), row)
			}
			s.Logf("| %s | %s | %s | %s | %s | %s | %s |", way, g.group, []string{"plain", "transactions"}[p], row.Method, repeats(row.Translated), repeats(row.Checkpoint), repeats(row.Timestamp))
		}
	}
}

// quiet has thirty records, and a group without members that has read ten.
func (s *stage) quiet() *stage {
	flowstage.Must(s.T, s.write(s.a.client, plain, 30))
	s.commit(s.a, "g", plain, 10)
	return s
}

func TestALostRecordStopsTheDrill(t *testing.T) {
	s := embedded(t)
	s.b.embedded.Inject(connecttest.DropRecord{Topic: topic, Offset: 15})
	s.quiet().stopsAt("gate copied: proof failed", drill.There, "")
}

func TestAProducerThatKeepsWritingStopsTheDrill(t *testing.T) {
	s := embedded(t).quiet()
	s.config.Progress = func(g drill.Gate) {
		if g != drill.WritesStopped {
			return
		}
		// Write a record before every read of the end offsets, regardless of the machine's speed.
		s.a.fake.ControlKey(int16(kmsg.ListOffsets), func(kmsg.Request) (kmsg.Response, error, bool) {
			s.a.fake.SleepControl(func() { s.a.client.ProduceSync(t.Context(), &kgo.Record{Topic: topic}) })
			return nil, nil, false
		})
	}
	s.stopsAt("drill/still-writing orders-0: on the primary, the end offset moved", drill.There, "")
}

func TestWhatIsFoundBeforeAnythingChanges(t *testing.T) {
	s := embedded(t).quiet()
	sound := s.config
	s.config.Standby.Attestations.CopyOnly = nil
	s.stopsAt("gate ready: connector b-to-a does not pass preflight", drill.There, "")
	s.config.Primary, s.config.Standby = sound.Standby, sound.Primary
	s.stopsAt("gate ready", drill.There, "")
	s.config = sound

	open := s.a.connect(t, kgo.TransactionalID("open"))
	flowstage.Must(t, open.BeginTransaction(), s.write(open, plain, 1))
	s.stopsAt("drill/still-writing", drill.There, "")
	flowstage.Must(t, open.EndTransaction(t.Context(), kgo.TryCommit))

	asked := s.asks(drill.There)
	s.commit(s.a, "g", plain, 5)
	s.stopsAt("drill/still-reading", drill.There, asked.Digest)
	s.stopsAt("waits for approval", drill.There, "sha256:another")
	s.config.Groups = []string{"h"}
	s.stopsAt("began with", drill.There, "")
	if held, _ := s.b.admin.FetchOffsets(t.Context(), "g"); len(held) > 0 {
		t.Errorf("the standby's group holds %v", held)
	}
	s.awaitRunning(s.config.Primary)
}

func TestWritersAndConnectorsAtTheWrongTime(t *testing.T) {
	s := embedded(t).quiet()
	s.asks(drill.There)
	// A late record while the connector runs is proven like the others.
	flowstage.Must(t, s.write(s.a.client, plain, 1))
	asked := s.asks(drill.There)
	if report, err := drill.ReadReport(s.config.Dir); err != nil || !strings.HasPrefix(report.Legs[0].Passed[2].Seen, "31 of 31") {
		t.Fatalf("%+v, %v", report.Legs[0], err)
	}
	s.stray(s.b)
	s.stopsAt("drill/foreign-records orders-0:1", drill.There, asked.Digest)
	s.stopsAt("drill/not-switched", drill.There, "", "drill/foreign-records=orders-0:1")
	s.commit(s.b, "g", plain, 39) // the end

	s.stray(s.a)
	s.stopsAt("drill/late-writes orders-0:1", drill.There, "")
	asked = s.asks(drill.There, "drill/late-writes=orders-0:1")

	primary := s.config.Primary
	_, err := s.step(drill.There, asked.Digest)
	flowstage.Must(t, err)
	s.forgetTheStart(asked.Digest)
	_, err = s.step(drill.There, "")
	flowstage.Must(t, err)

	// Nothing was written on the standby, so there is no sync for the failback.
	s.awaitRunning(s.config.Standby)
	asked = s.asks(drill.Back)
	if row := asked.Groups.Body.Rows[0]; row.Translated.String() != "32" {
		t.Errorf("%+v", row)
	}
	s.stopsAt("drill/not-switched", drill.Back, asked.Digest)
	asked = s.asks(drill.Back, "drill/not-switched=g")
	flowstage.Must(t, s.config.Standby.Connect.Resume(t.Context(), "b-to-a"))
	s.awaitRunning(s.config.Standby)
	s.stopsAt("drill/connector b-to-a", drill.Back, asked.Digest)
	if status, err := primary.Connect.Status(t.Context(), primary.Connector); status.Connector.State != connectrest.StateStopped {
		t.Errorf("both connectors run: %+v, %v", status, err)
	}
}

// forgetTheStart leaves the report as if the process was killed right after the resume.
func (s *stage) forgetTheStart(digest string) {
	report, err := drill.ReadReport(s.config.Dir)
	flowstage.Must(s.T, err)
	leg := report.Legs[0]
	leg.Passed, leg.Pending = leg.Passed[:len(leg.Passed)-1], digest
	raw, err := json.Marshal(report)
	flowstage.Must(s.T, err, os.WriteFile(s.config.Dir+"/drill.json", raw, 0o600))
}
