package verify

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// run makes a comparison in a new process.
func (w *world) run(o Options) *Result {
	w.T.Helper()
	o.Within = 10 * time.Second
	v, err := Run(w.T.Context(), w.process(), o)
	w.Must(err)
	return v
}

func (w *world) wantProven(v *Result, copied int64) {
	w.T.Helper()
	if v.Outcome != proof.Proven || v.Err() != nil || v.Total.Copied != copied {
		w.T.Fatalf("got %s, %v and %+v, want a proven copy of %d records", v.Outcome, v.Err(), v.Total, copied)
	}
}

// wantFault requires a failed comparison that asks for a repair, and returns the fault that it has saved.
func (w *world) wantFault(v *Result, first, missing int64) statetopic.Fault {
	w.T.Helper()
	if err := v.Err(); !errors.Is(err, outcome.ErrProofFailed) || !slices.Contains(hint.Go.Advice(err).Command, "--repair") {
		w.T.Fatalf("got %s and %v, want a failed comparison that asks for a repair", v.Outcome, err)
	}
	account, err := KnownAccount(w.T.Context(), w.process())
	w.Must(err)
	f := account.Faults[orders]
	if f.First != first || f.Missing != missing {
		w.T.Fatalf("got the saved fault %+v, want %d missing records from offset %d on", f, missing, first)
	}
	return f
}

func TestRun_ProvesACopyAndContinuesInAnotherProcess(t *testing.T) {
	for _, first := range []Options{{}, {FromStart: true}} {
		t.Run(fmt.Sprint("FromStart=", first.FromStart), func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.Write(w.Source, 0, 10)
				w.wantProven(w.run(first), 10)

				w.Write(w.Source, 0, 5)
				w.Must(w.Source.DeleteRecords(orders.Topic, 0, 10)) // only the saved ledger knows these records now
				v := w.run(Options{})
				w.wantProven(v, 15)
				if v.Uncompared != 0 {
					w.T.Errorf("got %d uncompared offsets, want none", v.Uncompared)
				}
			})
		})
	}
}

func TestRun_KeepsAGapAfterItsRecordsExpire(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.WriteWithGaps(10, 4, 5)
		w.wantFault(w.run(Options{}), 4, 2)

		w.Write(w.Source, 0, 5)
		w.Must(w.Source.DeleteRecords(orders.Topic, 0, 10))
		for _, o := range []Options{{}, {Round: true}, {FromStart: true}, {Strict: true}} {
			w.wantFault(w.run(o), 4, 2)
		}
	})
}

func TestRun_BeginsAGapAtTheFirstDeletedCopyThatWasNotVerified(t *testing.T) {
	for name, later := range map[string]int{"with later records": 5, "at the end": 0} {
		for _, o := range []Options{{}, {FromStart: true}} {
			t.Run(fmt.Sprint(name, ", FromStart=", o.FromStart), func(t *testing.T) {
				inWorld(t, nil, func(w *world) {
					w.Write(w.Source, 0, 10)
					w.wantProven(w.run(Options{}), 10)
					w.WriteWithGaps(20, 10, 11, 12, 13, 14)
					time.Sleep(time.Minute)
					w.Must(w.Target.DeleteRecords(orders.Topic, 0, 25))
					w.Write(w.Source, 0, later)
					w.wantFault(w.run(o), 10, 5)
				})
			})
		}
	}
}

func TestRun_BeginsAGapBeforeTheEqualRecordsWithWhichTheTargetBegins(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.pause()
		records := virtual.Numbered("order", 30)
		records[20] = records[19]
		w.Produce(w.Source, records, 0)
		w.Produce(w.Target, slices.Concat(records[:5], records[6:]), 0)
		w.Must(w.Target.DeleteRecords(orders.Topic, 0, 19))
		w.wantFault(w.run(Options{}), 0, 1)
	})
}

var logAppendTime = map[string]string{"message.timestamp.type": "LogAppendTime"}

func TestRun_ExcusesNoMoreRecordsThanTheTargetHasDeleted(t *testing.T) {
	for name, settings := range map[string]map[string]string{"LogAppendTime": logAppendTime, "compacted": {"cleanup.policy": "compact,delete"}} {
		for _, gaps := range [][]int64{nil, {10, 11, 12}, {27}} {
			for _, o := range []Options{{}, {Round: true}, {FromStart: true}} {
				t.Run(fmt.Sprint(name, ", gaps ", gaps, ", Round=", o.Round, ", FromStart=", o.FromStart), func(t *testing.T) {
					inWorld(t, settings, func(w *world) {
						w.Write(w.Source, 0, 10)
						w.wantProven(w.run(Options{}), 10)
						w.WriteWithGaps(20, gaps...)
						time.Sleep(time.Minute)
						w.Must(w.Target.DeleteRecords(orders.Topic, 0, 20))
						v := w.run(o)
						if gaps == nil {
							if v.Err() != nil || v.Uncompared != 10 {
								w.T.Errorf("got %v and %d uncompared offsets, want a proof that leaves out 10", v.Err(), v.Uncompared)
							}
							return
						}
						account, err := KnownAccount(w.T.Context(), w.process())
						w.Must(err)
						if f, found := account.Faults[orders]; !errors.Is(v.Err(), outcome.ErrProofFailed) || !found || f.First > gaps[0] {
							w.T.Errorf("got %v and the fault %+v, want one that includes offset %d", v.Err(), f, gaps[0])
						}
					})
				})
			}
		}
	}
}

func TestRun_ExcusesNoMoreRecordsWhileTheConnectorLags(t *testing.T) {
	inWorld(t, logAppendTime, func(w *world) {
		w.WriteWithGaps(20, 10, 11, 12)
		w.Must(w.Target.DeleteRecords(orders.Topic, 0, 1))
		w.pause()
		w.Write(w.Source, 0, 1)
		if f := w.wantFault(w.run(Options{}), 0, 0); f.Detail != "the target lacks up to 4 records, and has deleted only 1 offset" {
			w.T.Errorf("got %q, want both numbers", f.Detail)
		}
	})
}

func TestRun_DoesNotFailRepeatedValuesThatATargetWithLogAppendTimeHasDeleted(t *testing.T) {
	inWorld(t, logAppendTime, func(w *world) {
		var records []kgo.Record
		for value := range strings.FieldsSeq("a b c d e b a f g") {
			records = append(records, kgo.Record{Topic: orders.Topic, Value: []byte(value), Timestamp: time.Now()})
		}
		records = slices.Insert(records, 7, records[1])
		w.Produce(w.Source, records, 0)
		w.Must(w.Target.DeleteRecords(orders.Topic, 0, 5))
		if v := w.run(Options{}); v.Err() != nil {
			w.T.Errorf("got %v, want a proof that leaves out the deleted copies", v.Err())
		}
	})
}

func TestRun_KeepsAnExpiredGapThatBeginsAtItsEnd(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Write(w.Source, 0, 10)
		w.wantProven(w.run(Options{}), 10)
		w.WriteWithGaps(6, 10, 11, 12)
		w.Must(w.Source.DeleteRecords(orders.Topic, 0, 13))
		w.wantFault(w.run(Options{}), 10, 3)
		w.run(Options{Ends: map[offsetmap.TopicPartition]int64{orders: 10}}) // it also reads the records after the gap
		w.wantFault(w.run(Options{}), 10, 3)
	})
}

func TestRun_KeepsAGapOfADeletedTopicUntilAWaiverAcceptsIt(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.WriteWithGaps(10, 4, 5)
		w.wantFault(w.run(Options{}), 4, 2)
		w.Must(w.Source.DeleteTopic(orders.Topic))
		time.Sleep(time.Minute) // the clients cache the list of topics
		everyPartition := func(offsetmap.TopicPartition) bool { return true }
		for _, o := range []Options{{}, {Round: true}, {Strict: true, Only: everyPartition}} {
			w.wantFault(w.run(o), 4, 2)
		}

		w.Waive(checkid.ConnectorRecordsLost, "orders-0@4")
		w.Must(w.run(Options{}).Err())
		account, err := AccountFor(w.T.Context(), w.process())
		if err != nil || len(account.Faults) > 0 || !slices.Contains(account.Uncompared, orders) {
			w.T.Errorf("got %+v and %v, want only an accepted loss", account, err)
		}
	})
}

func TestRun_FailsIfTheTopicOfPendingRecordsIsDeleted(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Write(w.Source, 0, 10)
		w.pause()
		w.Write(w.Source, 0, 3)
		if v := w.run(Options{}); v.Outcome != proof.NotProven {
			w.T.Fatalf("got %s, want pending records", v.Outcome)
		}
		w.Must(w.Source.DeleteTopic(orders.Topic))
		time.Sleep(time.Minute) // the clients cache the list of topics
		w.wantFault(w.run(Options{}), 10, 3)
	})
}

func TestRun_DoesNotProveAHiddenTopicThatOnlyConnectNames(t *testing.T) {
	for _, topics := range []string{"orders.*", "orders|orders2"} {
		inWorld(t, nil, func(w *world) {
			const hidden = "orders2"
			w.Must(errors.Join(w.Source.CreateTopic(hidden, 1, nil), w.Target.CreateTopic(hidden, 1, nil)))
			w.Config["topics"] = topics
			_, err := w.Connect.ReplaceConfig(w.T.Context(), virtual.Connector, w.Config)
			w.Must(err)
			w.Must(w.Source.Client.ProduceSync(w.T.Context(), &kgo.Record{Topic: hidden}).FirstErr())
			w.Write(w.Source, 0, 1)
			w.Source.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Metadata}, Topic: hidden, Err: kerr.TopicAuthorizationFailed, Count: -1})
			time.Sleep(time.Minute) // the clients cache the list of topics
			if err := w.run(Options{}).Err(); !errors.Is(err, outcome.ErrNotProven) || !strings.Contains(err.Error(), hidden+" cannot be seen") {
				w.T.Errorf("with %s, got %v, want the hidden topic", topics, err)
			}
		})
	}
}

func TestVerify_LeavesTheCallersSnapshotAsItIs(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Write(w.Source, 0, 5)
		before, err := w.process().Read(w.T.Context())
		w.Must(err)
		_, after, err := Verify(w.T.Context(), before, Options{Within: time.Minute})
		w.Must(err)
		if was, is := before.AllTopics()[0].Needed(0), after.AllTopics()[0].Needed(0); was != 0 || is != 5 {
			w.T.Errorf("the snapshots are verified up to %d and %d, want 0 and 5", was, is)
		}
	})
}

// Duplicates cause further passes, which look for a second writer.
func TestRun_ReportsAnOpenTransactionAfterDuplicates(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Config["source.consumer.isolation.level"] = "read_committed"
		_, err := w.Connect.ReplaceConfig(w.T.Context(), virtual.Connector, w.Config)
		w.Must(err)
		w.Worker.Inject(connecttest.RepeatRecord{Topic: orders.Topic, Offset: 1})
		w.Write(w.Source, 0, 3)

		producer, err := kgo.NewClient(append(w.Source.Options, kgo.TransactionalID("app"))...)
		w.Must(err)
		defer producer.Close()
		w.Must(producer.BeginTransaction())
		w.Must(producer.ProduceSync(w.T.Context(), &kgo.Record{Topic: orders.Topic}).FirstErr())
		w.Write(w.Source, 0, 2)
		if r := w.run(Options{}).Partitions[0]; r.Outcome != proof.PartitionWaiting || r.Counts.Repeated != 1 {
			w.T.Errorf("got %s and %+v, want one duplicate, and records that wait for the transaction", r.Outcome, r.Counts)
		}
	})
}

func TestRun_FindsATruncatedTarget(t *testing.T) {
	for name, later := range map[string]int{"the target is shorter": 0, "the target has grown again": 8} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				for range 5 { // the copies are in several batches
					w.Write(w.Source, 0, 2)
				}
				w.wantProven(w.run(Options{}), 10)

				end, err := fakekafka.ElectUncleanly(w.T.Context(), w.Target.Cluster, w.Target.Client, orders.Topic, 0, 6)
				w.Must(err)
				time.Sleep(6 * time.Second) // the clients find the new leader
				w.Write(w.Source, 0, later)
				if f := w.wantFault(w.run(Options{}), end, 10-end); !f.Truncated || !strings.Contains(f.Detail, "the target was truncated") {
					w.T.Errorf("got %+v, want the truncation as its cause", f)
				}
				if got, want := w.run(Options{FromStart: true}).Total.Copied, end+int64(later); got != want {
					w.T.Errorf("a comparison from the start counts %d copies, want %d", got, want)
				}
			})
		})
	}
}

func TestRun_ProvesACopyWhileLeadersKeepChanging(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		elect := func(end int64) {
			_, err := fakekafka.ElectUncleanly(w.T.Context(), w.Target.Cluster, w.Target.Client, orders.Topic, 0, end)
			w.Must(err)
		}
		for range 5 { // the copies are in several batches
			w.Write(w.Source, 0, 2)
		}
		electBeforeEachReading := func(p proof.Progress) {
			if p.Decided == 0 {
				elect(math.MaxInt64)
			}
		}
		w.wantProven(w.run(Options{Progress: electBeforeEachReading}), 10)

		elect(6)
		time.Sleep(6 * time.Second) // the clients find the new leader
		w.Write(w.Source, 0, 8)
		w.wantFault(w.run(Options{Progress: electBeforeEachReading}), 6, 4)
	})
}

func TestRun_ExplainsForeignRecords(t *testing.T) {
	// intrude lets another producer write two records between the copies of a partition.
	intrude := func(w *world, partition int32) {
		w.Write(w.Source, partition, 3)
		w.Write(w.Target, partition, 2)
		w.Write(w.Source, partition, 3)
	}
	addPartition := func(w *world) {
		for _, c := range []virtual.Cluster{w.Target, w.Source} {
			_, err := kadm.NewClient(c.Client).UpdatePartitions(w.T.Context(), 2, orders.Topic)
			w.Must(err)
			c.Client.ForceMetadataRefresh()
		}
		time.Sleep(10 * time.Second) // the connector finds the partition
	}
	for name, c := range map[string]struct {
		compacted bool
		partition int32
		happen    func(*world)
		want      Explanation
	}{
		"an unknown producer": {want: Unexplained, happen: func(w *world) { intrude(w, 0) }},
		"a waiver": {want: AllowedWriter, happen: func(w *world) {
			w.Waive(checkid.TargetOtherWriters, orders.Topic)
			intrude(w, 0)
		}},
		"a compacted source": {want: EarlierCopies, compacted: true, happen: func(w *world) {
			w.Write(w.Source, 0, 2)
			w.Written = 0 // the same keys again
			w.Write(w.Source, 0, 4)
			w.Source.Compact()
		}},
		"an expired source": {want: EarlierCopies, happen: func(w *world) {
			w.Write(w.Source, 0, 6)
			w.Must(w.Source.DeleteRecords(orders.Topic, 0, 2))
		}},
		"earlier records in an added partition": {want: EarlierCopies, partition: 1, happen: func(w *world) {
			addPartition(w)
			w.Write(w.Target, 1, 2)
			w.Write(w.Source, 1, 3)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			settings := map[string]string{}
			if c.compacted {
				settings["cleanup.policy"] = "compact"
			}
			inWorld(t, settings, func(w *world) {
				c.happen(w)
				v := w.run(Options{})
				w.Must(v.Err())
				if counts := v.Partitions[c.partition].Counts; counts.Foreign != 2 {
					w.T.Errorf("got %+v, want 2 foreign records", counts)
				}
				if got, found := v.Foreign[offsetmap.TopicPartition{Topic: orders.Topic, Partition: c.partition}]; !found || got != c.want {
					w.T.Errorf("got the explanations %v, want %d for partition %d", v.Foreign, c.want, c.partition)
				}
			})
		})
	}
}

func TestRun_StrictDoesNotExcuseExpiredRecords(t *testing.T) {
	for name, isStrict := range map[string][]bool{"a strict comparison first": {true, false, true}, "an ordinary comparison first": {false, true}} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.Write(w.Source, 0, 10)
				w.Must(w.Source.DeleteRecords(orders.Topic, 0, 4))
				for i, strict := range isStrict {
					want, wantErr := proof.PartitionProven, error(nil)
					if strict {
						want, wantErr = proof.PartitionUnprovable, outcome.ErrNotProven
					}
					v := w.run(Options{Strict: strict})
					if got := v.Partitions[0].Outcome; got != want || !errors.Is(v.Err(), wantErr) || v.Uncompared != 4 {
						w.T.Errorf("comparison %d: got %s, %v and %d uncompared offsets, want %s, %v and 4", i, got, v.Err(), v.Uncompared, want, wantErr)
					}
				}
			})
		})
	}
}

func TestRun_KeepsTheFaultOfEarlyCopies(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Write(w.Source, 0, 10)
		c := w.process()
		s, err := c.Read(w.T.Context())
		w.Must(err)
		recorded := s.Record.Topics[orders.Topic]
		recorded.Start = map[int32]statetopic.Position{0: {Source: 2}} // the connector has copied from offset 0
		s.Record.Topics[orders.Topic] = recorded
		w.Must(s.Save(w.T.Context()))
		for _, o := range []Options{{Strict: true}, {}, {Round: true}} {
			if v := w.run(o); v.Outcome != proof.Failed || v.Total.Early != 2 {
				w.T.Fatalf("with %+v, got %+v, want two early copies", o, v.Partitions)
			}
		}
	})
}

func TestRun_FromStartNamesVerifiedCopiesThatTheTargetHasDeleted(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Write(w.Source, 0, 10)
		w.wantProven(w.run(Options{}), 10)
		w.Must(w.Target.DeleteRecords(orders.Topic, 0, 4))
		v := w.run(Options{FromStart: true})
		w.wantProven(v, 6)
		if got, want := v.Partitions[0].Reason, "the target has deleted 4 copies after they were verified"; got != want {
			w.T.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestRun_FromStartFindsAReorderedRecordAfterDeletedCopies(t *testing.T) {
	for _, late := range []int{3, 6} {
		t.Run(fmt.Sprint("offset ", late), func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.pause()
				records := virtual.Numbered("order", 10)
				w.Produce(w.Source, records, 0)
				records[late], records[late+1] = records[late+1], records[late]
				w.Produce(w.Target, records, 0)
				w.Must(w.Target.DeleteRecords(orders.Topic, 0, 3))
				r := w.run(Options{FromStart: true}).Partitions[0]
				if !IsFault(r) || len(r.Examples) == 0 || r.Examples[0].Fault != proof.OutOfOrder || r.Counts.Unprovable != 3 {
					w.T.Errorf("got %s, %+v and %+v, want a reordered record, and 3 unprovable ones", r.Outcome, r.Counts, r.Examples)
				}
			})
		})
	}
}

func TestRun_AcceptsAReplayAfterDeletedCopies(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.pause()
		records := virtual.Numbered("order", 10)
		w.Produce(w.Source, records, 0)
		w.Produce(w.Target, slices.Concat(records[:5], records[7:], records[5:]), 0)
		w.Must(w.Target.DeleteRecords(orders.Topic, 0, 3))
		if v := w.run(Options{}); v.Outcome != proof.Proven || v.Uncompared != 3 {
			w.T.Errorf("got %s (%v) and %d uncompared offsets, want a proof that leaves out 3", v.Outcome, v.Err(), v.Uncompared)
		}
	})
}

func TestRun_MovesThePositionOfAPartitionThatIsCopiedBeyondTheEnd(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Write(w.Source, 0, 10)
		v := w.run(Options{Ends: map[offsetmap.TopicPartition]int64{orders: 6}})
		s, err := w.process().Read(w.T.Context())
		w.Must(err)
		if at := s.Topic(orders.Topic, w.Config).Partition(0); v.Outcome != proof.Proven || at.Source < 6 {
			w.T.Errorf("got %s and the position %+v, want a proof, and a position at or after its end", v.Outcome, at.Position)
		}
	})
}
