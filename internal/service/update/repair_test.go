package update

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// wantRewind returns the only rewind of an update, which must be to an offset.
func (w *world) wantRewind(u *Update, to int64) Rewind {
	w.T.Helper()
	if len(u.Rewinds) != 1 || u.Rewinds[0].TopicPartition != orders || u.Rewinds[0].To != to {
		w.T.Fatalf("got the rewinds %+v, want one of %s to offset %d", u.Rewinds, orders, to)
	}
	return u.Rewinds[0]
}

func TestRun_RepairRewindsToTheFirstMissingOffset(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.WriteWithGaps(10, 4, 7)
		plan, err := w.dryRunRepair()
		w.Must(err)
		if r := w.wantRewind(plan, 4); r.Duplicates != 4 || r.Lost != 0 {
			w.T.Errorf("got %d duplicates and %d lost offsets, want 4 and 0", r.Duplicates, r.Lost)
		}
		if end := w.Target.PartitionInfo(orders.Topic, 0).HighWatermark; end != 8 {
			w.T.Errorf("after the dry run, the target has %d records, want 8", end)
		}
		w.repair(plan.Digest)
		if end := w.Target.PartitionInfo(orders.Topic, 0).HighWatermark; end != 14 {
			w.T.Errorf("the target has %d records, want the first 8 and the 6 from offset 4 on", end)
		}
		v, err := verify.Run(w.T.Context(), w.process(), verify.Options{Within: 10 * time.Second})
		w.Must(err)
		if p := v.Partitions[0]; p.Counts.Repeated != 0 || !slices.Contains(p.Limits, proof.Limit{Kind: proof.LimitRepaired}) {
			w.T.Errorf("got %d duplicates and the limits %v, want none, and the limit that says why", p.Counts.Repeated, p.Limits)
		}
	})
}

func TestRun_RepairStaysProvenFromTheStartWhileRetentionPassesIt(t *testing.T) {
	for _, sourceStart := range []int64{0, 2, 5, 8} {
		t.Run(fmt.Sprint("the source starts at ", sourceStart), func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.WriteWithGaps(10, 4, 5, 7)
				plan, err := w.dryRunRepair()
				w.Must(err)
				w.repair(plan.Digest)
				w.Must(w.Source.DeleteRecords(orders.Topic, 0, sourceStart))
				for targetStart := range w.Target.PartitionInfo(orders.Topic, 0).HighWatermark {
					w.Must(w.Target.DeleteRecords(orders.Topic, 0, targetStart))
					v, err := verify.Run(w.T.Context(), w.process(), verify.Options{Within: 10 * time.Second, FromStart: true})
					w.Must(err)
					if v.Outcome != proof.Proven {
						w.T.Fatalf("if the target starts at %d, got %s and %v, want a proof", targetStart, v.Outcome, v.Err())
					}
				}
			})
		})
	}
}

func TestRun_RepairNeedsAWaiverForMissingRecordsThatHaveExpired(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.WriteWithGaps(10, 2, 3, 8)
		plan, err := w.dryRunRepair()
		w.Must(err)

		const scope = "orders-0@2"
		for _, logStart := range []int64{5, 7} { // the records that expire meanwhile have copies, so the loss stays the same
			w.Must(w.Source.DeleteRecords(orders.Topic, 0, logStart))
			u, err := Run(w.T.Context(), w.process(), approved(plan.Digest, true))
			blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err)
			if !isBlocked || len(blocked.Findings) != 1 || blocked.Findings[0].Check != checkid.ConnectorRecordsLost || blocked.Findings[0].Scope != scope {
				w.T.Fatalf("got %v, want only the finding %s for %s", err, checkid.ConnectorRecordsLost, scope)
			}
			if r := w.wantRewind(u, 8); r.Lost != 2 || u.Applied {
				w.T.Errorf("got %d lost offsets and applied %t, want 2 and no change", r.Lost, u.Applied)
			}
		}

		w.Waive(checkid.ConnectorRecordsLost, scope)
		plan, err = w.dryRunRepair()
		w.Must(err)
		w.repair(plan.Digest)
		record, err := w.process().ReadRecord(w.T.Context())
		if err != nil || record.Lost != 2 {
			w.T.Errorf("got %d lost offsets in the record and %v, want 2", record.Lost, err)
		}
	})
}

func TestRun_AWaiverDoesNotAcceptAnotherGap(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.WriteWithGaps(10, 2, 7)
		_, err := w.dryRunRepair()
		w.Must(err)
		w.Waive(checkid.ConnectorRecordsLost, "orders-0@2")
		w.Must(w.Source.DeleteRecords(orders.Topic, 0, 9))
		_, err = w.dryRunRepair()
		if blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err); !isBlocked || len(blocked.Findings) != 1 || blocked.Findings[0].Scope != "orders-0@7" {
			w.T.Errorf("got %v, want only a finding for the second gap", err)
		}
	})
}

func TestRun_RepairKeepsItsDigestWhenTheCleanerRemovesRecords(t *testing.T) {
	inWorld(t, map[string]string{"cleanup.policy": "compact"}, func(w *world) {
		w.WriteWithGaps(10, 3, 6)
		before, err := w.dryRunRepair()
		w.Must(err)
		w.wantRewind(before, 3)

		later := &kgo.Record{Topic: orders.Topic, Key: []byte("key 4"), Value: []byte("replaces offset 3")}
		w.Must(w.Source.Client.ProduceSync(w.T.Context(), later).FirstErr())
		w.Write(w.Source, 0, 1) // the cleaner leaves the last batch
		w.Source.Compact()
		time.Sleep(time.Second)

		after, err := w.dryRunRepair()
		w.Must(err)
		w.wantRewind(after, 6)
		if after.Digest != before.Digest {
			w.T.Errorf("got the digest %s, want %s as before the cleaner ran", after.Digest, before.Digest)
		}
		w.repair(before.Digest)
	})
}

func TestRun_RepairEndsTheFaultOfEarlyCopiesWithoutDuplicates(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Write(w.Source, 0, 10)
		s, err := w.process().Read(w.T.Context())
		w.Must(err)
		s.Record.Topics[orders.Topic].Start[0] = statetopic.Position{Source: 2} // the connector has copied from offset 0
		w.Must(s.Store.SaveRecord(w.T.Context(), s.Record))
		v, err := verify.Run(w.T.Context(), w.process(), verify.Options{Strict: true, Within: time.Minute})
		if w.Must(err); v.Total.Early != 2 {
			w.T.Fatalf("got %+v, want two early copies", v.Total)
		}
		var plan *Update
		for range 2 { // a dry run ends no fault
			plan, err = w.dryRunRepair()
			w.Must(err)
			w.wantRewind(plan, 10)
		}
		w.Write(w.Source, 0, 3) // the digest stays valid on a busy topic
		w.repair(plan.Digest)
		if end := w.Target.PartitionInfo(orders.Topic, 0).HighWatermark; end != 13 {
			w.T.Errorf("the target has %d records, want each of the 13 once", end)
		}
	})
}

func TestRun_RemovingATopicNeedsAWaiverOfItsGap(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.WriteWithGaps(10, 4)
		_, err := w.dryRunRepair()
		w.Must(err)
		w.Must(w.Source.CreateTopic("payments", 1, nil))
		time.Sleep(time.Minute) // the clients cache the list of topics
		w.Config["topics"] = "payments"
		w.Waive(checkid.ConnectorTopicRemoved, orders.Topic)
		_, err = Run(w.T.Context(), w.process(), Request{})
		if blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err); !isBlocked || len(blocked.Findings) != 1 || blocked.Findings[0].Scope != "orders-0@4" {
			w.T.Fatalf("got %v, want only a finding for the gap", err)
		}
		w.Waive(checkid.ConnectorRecordsLost, "orders-0@4")
		plan, err := Run(w.T.Context(), w.process(), Request{})
		w.Must(err)
		_, err = Run(w.T.Context(), w.process(), approved(plan.Digest, false))
		w.Must(err)
		if now, err := judge.Health(w.T.Context(), w.process()); err != nil || now.LostInEndedTopics != 1 || now.Problems.Has(judge.Unrepairable) {
			w.T.Errorf("got %+v and %v, want an accepted loss of one record", now, err)
		}
	})
}

func TestRun_RepairNamesTheGapOfAPartitionThatARecreatedTopicLacks(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		for _, c := range []virtual.Cluster{w.Target, w.Source} {
			_, err := kadm.NewClient(c.Client).UpdatePartitions(w.T.Context(), 2, orders.Topic)
			w.Must(err)
			c.Client.ForceMetadataRefresh()
		}
		time.Sleep(time.Minute) // the connector finds the partition
		w.Worker.Inject(connecttest.DropRecord{Topic: orders.Topic, Partition: 1, Offset: 4})
		w.Write(w.Source, 1, 10)
		_, err := w.dryRunRepair()
		w.Must(err)
		w.Must(w.Source.DeleteTopic(orders.Topic))
		w.Must(w.Source.CreateTopic(orders.Topic, 1, nil))
		time.Sleep(time.Minute) // the clients cache the list of topics
		u, err := w.dryRunRepair()
		if blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err); !isBlocked || blocked.Findings[0].Scope != "orders-1:1" || w.wantRewind(u, 0).Lost != 1 {
			w.T.Errorf("got %v and %+v, want a finding for the lost record", err, u.Rewinds)
		}
	})
}

func TestRun_RepairNamesTheExpiredBacklogOfAStoppedConnectorWithoutState(t *testing.T) {
	for name, describe := range map[string]func(*service.Connector){
		"a new copy":  func(c *service.Connector) { c.Start = service.Earliest },
		"a cutover":   func(*service.Connector) {},
		"an adoption": func(c *service.Connector) { c.MustExist = true },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.Write(w.Source, 0, 10)
				w.Must(w.Connect.Stop(w.T.Context(), virtual.Connector))
				time.Sleep(time.Second)
				w.Write(w.Source, 0, 10)
				w.Must(errors.Join(w.Target.DeleteTopic(statetopic.Default), w.Source.DeleteRecords(orders.Topic, 0, 15)))
				w.Waive(checkid.TargetOtherWriters, virtual.Connector+":stopped")
				run := func(req Request) (*Update, error) {
					c := w.process()
					describe(c)
					return Run(w.T.Context(), c, req)
				}
				_, err := run(Request{Repair: true})
				if blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err); !isBlocked || blocked.Findings[0].Scope != "orders-0@10" {
					w.T.Fatalf("got %v, want a finding for the expired records", err)
				}
				w.Waive(checkid.ConnectorRecordsLost, "orders-0@10")
				plan, err := run(Request{Repair: true})
				w.Must(err)
				u, err := run(approved(plan.Digest, true))
				if w.Must(err); w.wantRewind(u, 15).Lost != 5 {
					w.T.Errorf("got %+v, want 5 lost offsets", u.Rewinds)
				}
			})
		})
	}
}

func TestRun_RepairCountsTheDuplicatesOfACompactedTopic(t *testing.T) {
	inWorld(t, map[string]string{"cleanup.policy": "compact"}, func(w *world) {
		w.WriteWithGaps(10, 3, 4, 5, 6)
		_, err := w.dryRunRepair()
		w.Must(err)
		w.Written = 7 // the keys of the offsets 7 and 8 again
		w.Write(w.Source, 0, 2)
		w.Written = 10
		w.Write(w.Source, 0, 1) // the cleaner leaves the last batch
		w.Source.Compact()
		w.Target.Compact()
		w.Worker.Inject(connecttest.SilencePartition{Topic: orders.Topic})
		w.Write(w.Source, 0, 2) // a busy topic always has records in flight
		plan, err := w.dryRunRepair()
		w.Must(err)
		if r := w.wantRewind(plan, 3); r.Duplicates != 4 {
			w.T.Errorf("got %d duplicates, want the records at the offsets 9 to 12", r.Duplicates)
		}
	})
}

func TestRun_RepairSkipsAValidRecordOnlyIfARefusedOneFitsIntoItsBatch(t *testing.T) {
	for size, scopes := range map[int][]string{10: {"orders-0@0:skip", "orders-0@1:skip"}, 11: nil} {
		synctest.Test(t, func(t *testing.T) {
			w := &world{virtual.Start(t, 1, nil)}
			w.Must(w.Target.DeleteTopic(orders.Topic))
			w.Must(w.Target.CreateTopic(orders.Topic, 1, map[string]string{"cleanup.policy": "compact"}))
			w.Config["producer.override.batch.size"] = "0"
			w.StartConnector()
			w.Worker.Inject(connecttest.FailTask{Topic: orders.Topic})
			valid := &kgo.Record{Topic: orders.Topic, Key: []byte("key"), Value: make([]byte, 20)}
			withoutKey := &kgo.Record{Topic: orders.Topic, Value: make([]byte, size)}
			w.Must(w.Source.Client.ProduceSync(t.Context(), valid, withoutKey).FirstErr())
			w.Write(w.Source, 0, 2)
			for _, scope := range scopes {
				_, err := w.dryRunRepair()
				if blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err); !isBlocked || blocked.Findings[0].Scope != scope {
					t.Fatalf("got %v, want a finding for %s", err, scope)
				}
				w.Waive(checkid.ConnectorRecordsLost, scope)
			}
			plan, err := w.dryRunRepair()
			w.Must(err)
			if len(scopes) > 0 {
				w.wantRewind(plan, 2)
				w.repair(plan.Digest)
			}
		})
	}
}

func TestRun_RepairAwaitsLateCommitsOnlyIfItHasRecordsToCopy(t *testing.T) {
	const flushTimeout = 30 * time.Second
	for name, c := range map[string]struct {
		skipped []int64
		waits   bool
	}{
		"only an expired gap":   {[]int64{2}, false},
		"also a gap to be read": {[]int64{2, 8}, true},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.WriteWithGaps(10, c.skipped...)
				_, err := w.dryRunRepair()
				w.Must(err)
				w.Must(w.Source.DeleteRecords(orders.Topic, 0, 5))
				w.Waive(checkid.ConnectorRecordsLost, "orders-0@2")
				plan, err := w.dryRunRepair()
				w.Must(err)

				process := w.process()
				process.FlushTimeout = flushTimeout
				began := time.Now()
				_, err = Run(w.T.Context(), process, approved(plan.Digest, true))
				if took := time.Since(began); err != nil || took >= flushTimeout != c.waits {
					w.T.Errorf("got %v after %s, want a repair that waits for late commits: %t", err, took, c.waits)
				}
			})
		})
	}
}

func TestRun_RepairAwaitsTheLateCommitOfARecordAfterItsComparison(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.WriteWithGaps(10, 2)
		_, err := w.dryRunRepair()
		w.Must(err)
		w.Must(w.Source.DeleteRecords(orders.Topic, 0, 5))
		w.Waive(checkid.ConnectorRecordsLost, "orders-0@2")
		plan, err := w.dryRunRepair()
		w.Must(err)

		process := w.process()
		process.FlushTimeout = 30 * time.Second
		process.Connect = afterStop{w.Connect, func() { w.Write(w.Source, 0, 1) }} // an abandoned task may have read it
		began := time.Now()
		_, err = Run(w.T.Context(), process, approved(plan.Digest, true))
		if took := time.Since(began); err != nil || took < process.FlushTimeout {
			w.T.Errorf("got %v after %s, want a repair that waits for late commits", err, took)
		}
	})
}
