//go:build slow

package compat_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
)

// storedPartitions is like storedState, but its state topic has a record for each partition. It has the last
// value of each key. The state directories have only their plans, journals and proofs.
const storedPartitions = "testdata/6185811e"

// A storedCopy is a connector of storedPartitions. Only partition 0 of its topic has lost anything.
type storedCopy struct {
	name string
	// sourceStart is the source's first offset, and lacks has the source offsets that the target has no copy of.
	sourceStart int64
	lacks       []int
	// wasTruncated says that the target has lost those copies in an unclean leader election.
	wasTruncated bool

	// The other fields are what the release has reported.
	exit             int
	lost, uncompared int64
	provenSince      string
	words            string
}

// The first two connectors were cut over at offset 10, the last one was adopted there, and the others are new copies.
var storedCopies = []storedCopy{
	{name: "orders"},
	{name: "clicks", lacks: []int{lostOffset}, exit: migration.ExitProof, words: "clicks-0"},
	{name: "payments", lacks: []int{lostOffset, lostOffset + 1}, wasTruncated: true, exit: migration.ExitProof, words: "truncated"},
	{name: "refunds", sourceStart: 13, lacks: []int{10, 11, 12}, lost: 3},
	{name: "invoices", lacks: []int{lostOffset}, lost: 1, words: "invoices-0@13"},
	{name: "views", sourceStart: 14, uncompared: 4},
	{name: "logins", provenSince: "2027-01-01T14:58:40.107631Z"},
}

func restorePartitions(t *testing.T, program string) *site {
	t.Helper()
	s := startSite(t, program, storedPartitions)
	target := must(kgo.NewClient(kgo.SeedBrokers(s.target.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner())))
	defer target.Close()
	s.check(target.ProduceSync(t.Context(), stateRecords(t, storedPartitions)...).FirstErr())
	for _, c := range storedCopies {
		s.produce(s.source, c.name, 0, storedRecords)
		s.check(s.source.DeleteRecords(c.name, 0, c.sourceStart))
		for n := range storedRecords {
			copies := []*kgo.Record{storedRecord(c.name, 1, n)}
			if !slices.Contains(c.lacks, n) {
				copies = append(copies, storedRecord(c.name, 0, n))
			}
			s.check(target.ProduceSync(t.Context(), copies...).FirstErr())
		}
		if c.wasTruncated {
			must(fakekafka.ElectUncleanly(t.Context(), s.target, target, c.name, 0, lostOffset))
		}
		s.startConnectorAtEnd(c.name)
		s.edit(c.name, `(  urls: .*\n)(  flushTimeout: .*\n)?`, "$1  flushTimeout: 300ms\n") // a repair waits that long
	}
	return s
}

// startConnectorAtEnd creates the connector of a migration, with offsets that have passed all stored records.
func (s *site) startConnectorAtEnd(name string) {
	ctx := s.t.Context()
	request := connectrest.CreateRequest{Name: name, InitialState: connectrest.StateStopped}
	s.check(json.Unmarshal(read(s.t, filepath.Join(s.dir, "migrations", name, "connector.json")), &request.Config))
	must(s.connect.Create(ctx, request))
	var offsets []connectrest.Offset
	for partition := range 2 {
		offsets = append(offsets, connectrest.Offset{
			Partition: fmt.Appendf(nil, `{"cluster":"source","partition":%d,"topic":%q}`, partition, name),
			Offset:    fmt.Appendf(nil, `{"offset":%d}`, storedRecords-1),
		})
	}
	s.check(s.connect.AlterOffsetsOnceStopped(ctx, name, offsets, patience))
	s.check(s.connect.Resume(ctx, name))
	harness.Await(s.t, "the task of connector "+name, func() bool {
		status, _ := s.connect.Status(ctx, name) // a new connector may have no status yet
		return len(status.Tasks) > 0 && status.Tasks[0].State == connectrest.StateRunning
	})
}

//nolint:tparallel // the subtests' brokers have fixed ports
func TestStoredPartitionsStayKnown(t *testing.T) {
	t.Parallel()
	program := harness.Program(t)

	t.Run("with the state topic and the journals", func(t *testing.T) {
		s := restorePartitions(t, program)
		for _, c := range storedCopies {
			s.wantReported(c)
		}
		for _, c := range storedCopies {
			if c.exit == 0 {
				s.wantOnlyNewRecordsRead(c)
			} else {
				s.wantRepair(c.name)
			}
		}
	})
	t.Run("with only the state topic, after the source's records have expired", func(t *testing.T) {
		s := restorePartitions(t, program)
		for _, dir := range must(filepath.Glob(s.state("*", ""))) {
			s.check(os.RemoveAll(dir))
		}
		for _, c := range storedCopies {
			s.expire(c.name)
			s.wantReported(c)
			if c.name == "clicks" { // the release has not stored that the record after the gap has a copy
				c.uncompared = 1
			}
			s.watchNewRecords(c)
			if c.exit != 0 {
				s.wantLossFrom(c.name, lostOffset)
			}
		}
	})
}

// wantReported requires that the status of a connector is the one that the release has reported.
func (s *site) wantReported(c storedCopy) migration.Status {
	s.t.Helper()
	var status migration.Status
	s.check(json.Unmarshal(s.exits(c.exit, "-f", "migrations/"+c.name, "-o", "json", "status"), &status))
	stage := migration.StageProven
	if c.exit != 0 {
		stage = migration.StageFailed
	}
	if status.Stage != stage || status.UpdatePending || !strings.Contains(strings.Join(status.Why, "\n"), c.words) {
		s.t.Errorf("%s is %s (%q), want %s with the words %q and no update", c.name, status.Stage, status.Why, stage, c.words)
	}
	if status.Lost != c.lost || status.Uncompared != c.uncompared {
		s.t.Errorf("%s has %d lost and %d uncompared offsets, want %d and %d", c.name, status.Lost, status.Uncompared, c.lost, c.uncompared)
	}
	since := ""
	if !status.ProvenSince.IsZero() {
		since = status.ProvenSince.UTC().Format(time.RFC3339Nano)
	}
	if since != c.provenSince {
		s.t.Errorf("%s is proven since %q, want %q", c.name, since, c.provenSince)
	}
	return status
}

// watchNewRecords compares one more record of each partition, and requires that the status is the same afterwards.
func (s *site) watchNewRecords(c storedCopy, flags ...string) {
	s.t.Helper()
	s.produce(s.source, c.name, storedRecords, storedRecords+1)
	s.awaitOffsets(c.name, 1, storedRecords+1)
	began := time.Now()
	s.exits(c.exit, append([]string{"-f", "migrations/" + c.name, "watch"}, flags...)...)
	if at := s.wantReported(c).LastProofAt; c.exit == 0 && at.Before(began) {
		s.t.Errorf("the last proof of %s is from %s, want a new one", c.name, at)
	}
}

// wantOnlyNewRecordsRead requires that a watcher fetches no verified source record but the last, which confirms its position.
func (s *site) wantOnlyNewRecordsRead(c storedCopy) {
	s.t.Helper()
	id := s.source.TopicInfo(c.name).TopicID
	isEarly := func(p kmsg.FetchRequestTopicPartition) bool { return p.FetchOffset < storedRecords-1 }
	readsEarly := func(t kmsg.FetchRequestTopic) bool {
		isOwn := t.TopicID == id || t.Topic == c.name
		return isOwn && slices.ContainsFunc(t.Partitions, isEarly)
	}
	early := s.source.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Observe: true, Count: -1, When: func(r kmsg.Request) bool {
		fetch, isFetch := r.(*kmsg.FetchRequest)
		return isFetch && slices.ContainsFunc(fetch.Topics, readsEarly)
	}})
	defer early.Remove()
	s.watchNewRecords(c, "--follow", "--every", "2s", "--for", "3s")
	if early.Hits() > 0 {
		s.t.Errorf("%d fetches have read verified records of %s, want none", early.Hits(), c.name)
	}
}

// wantLossFrom requires that a repair needs the waiver for the records of partition 0 from an offset on, and no other.
func (s *site) wantLossFrom(name string, offset int) {
	s.t.Helper()
	s.exits(migration.ExitBlocked, "-f", "migrations/"+name, "update", "--dry-run", "--repair")
	s.edit(name, `\z`, fmt.Sprintf("accept:\n  - {check: connector/records-lost, scope: %s-0@%d, by: li, reason: they have expired}\n", name, offset))
	s.update(name, "--dry-run", "--repair")
}

// edit replaces what a pattern matches in a migration file.
func (s *site) edit(name, pattern, replacement string) {
	path := filepath.Join(s.dir, "migrations", name, "migration.yaml")
	s.check(os.WriteFile(path, regexp.MustCompile(pattern).ReplaceAll(read(s.t, path), []byte(replacement)), 0o600))
}
