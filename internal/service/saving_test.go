package service

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
)

func TestSaveProgress_KeepsTheFaultsOfAnotherProcess(t *testing.T) {
	early, late := ledger.Between(110, 112), ledger.Between(170, 171)
	for name, c := range map[string]struct {
		other func(*Topic) // while one process finds the early gap in partition 0
		want  [2][]ledger.Range
	}{
		"the other has compared nothing":         {func(*Topic) {}, [2][]ledger.Range{{early}}},
		"the other has stopped before the gap":   {func(t *Topic) { compare(t, 0, 105) }, [2][]ledger.Range{{early}}},
		"the other has matched the same records": {func(t *Topic) { compare(t, 0, 200) }, [2][]ledger.Range{{early}}},
		"the other has found a later gap":        {func(t *Topic) { compare(t, 0, 200, late) }, [2][]ledger.Range{{early, late}}},
		"the other has a gap in partition 1":     {func(t *Topic) { compare(t, 1, 200, late) }, [2][]ledger.Range{{early}, {late}}},
	} {
		for _, finderSavesLast := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/the finder saves last=%t", name, finderSavesLast), func(t *testing.T) {
				inWorld(t, func(w *world) {
					finder, found := w.read()
					other, compared := w.read()
					compare(found, 0, 150, early)
					c.other(compared)
					if !finderSavesLast {
						finder.SaveProgress(w.T.Context(), []*Topic{found})
					}
					other.SaveProgress(w.T.Context(), []*Topic{compared})
					if finderSavesLast {
						finder.SaveProgress(w.T.Context(), []*Topic{found})
					}
					w.wantMissing(c.want)
				})
			})
		}
	}
}

// A comparison of several passes saves the same topics after each one.
func TestSaveProgress_KeepsTheFaultOfAnotherProcessWhenItSavesAgain(t *testing.T) {
	inWorld(t, func(w *world) {
		gap := ledger.Between(110, 112)
		finder, found := w.read()
		other, compared := w.read()
		compare(found, 0, 150, gap)
		finder.SaveProgress(w.T.Context(), []*Topic{found})
		for _, to := range []int64{10, 20} {
			compare(compared, 1, to)
			other.SaveProgress(w.T.Context(), []*Topic{compared})
			w.wantMissing([2][]ledger.Range{{gap}})
		}
	})
}

// A process has no ledgers of a new topic for as long as it cannot read the topic.
func TestSaveProgress_KeepsTheFaultOfAnotherProcessInATopicWithoutLedgers(t *testing.T) {
	inWorld(t, func(w *world) {
		s, topic := w.read()
		topic.Progress.Partitions = nil
		s.SaveProgress(w.T.Context(), []*Topic{topic})

		gap := ledger.Between(110, 112)
		other, unread := w.read()
		finder, found := w.read()
		compare(found, 0, 150, gap)
		finder.SaveProgress(w.T.Context(), []*Topic{found})
		other.SaveProgress(w.T.Context(), []*Topic{unread})
		w.wantMissing([2][]ledger.Range{{gap}})
	})
}

func TestSaveProgress_DoesNotRestoreAFaultThatAnotherProcessHasEnded(t *testing.T) {
	inWorld(t, func(w *world) {
		s, topic := w.read()
		compare(topic, 0, 150, ledger.Between(110, 112))
		s.SaveProgress(w.T.Context(), []*Topic{topic})

		slow, stale := w.read()
		s, topic = w.read()
		compare(topic, 0, 150) // the records have arrived late
		s.SaveProgress(w.T.Context(), []*Topic{topic})
		slow.SaveProgress(w.T.Context(), []*Topic{stale})
		w.wantMissing([2][]ledger.Range{})
	})
}

// wantMissing requires that a new process reads these missing ranges for the two partitions.
func (w *world) wantMissing(want [2][]ledger.Range) {
	w.T.Helper()
	_, topic := w.read()
	for partition, ranges := range want {
		if got := topic.Partition(int32(partition)).Ledger.Ranges(ledger.Missing); !slices.Equal(got, ranges) {
			w.T.Errorf("partition %d lacks %v, want %v", partition, got, ranges)
		}
	}
}

func TestRead_FindsTheProgressOfAConnectorWithoutARecordAfterANewFirstTopic(t *testing.T) {
	for name, hasStore := range map[string]bool{"in the store": true, "in the files": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{Servers: virtual.Start(t, 2, nil)}
				w.Config["topics"] = "audit.*|orders.*"
				dir := t.TempDir()
				read := func() (*Snapshot, *Topic) {
					time.Sleep(time.Minute) // the clients cache the list of topics
					c := w.process()
					c.Config, c.Cutover, c.Files.Dir = w.Config, nil, dir
					if !hasStore {
						c.Store = nil
					}
					s, err := c.Read(t.Context())
					w.Must(err)
					return s, s.Topic(orders.Topic, s.Effective())
				}
				s, topic := read()
				topic.SetPartition(0, statetopic.Opened(ledger.Open(0, ledger.Position{})))
				compare(topic, 0, 50, ledger.Between(20, 22))
				s.SaveProgress(t.Context(), []*Topic{topic})

				w.Must(w.Source.CreateTopic("audit", 1, nil))
				s, topic = read()
				if got := verdictOf(topic.Partition(0)); got != ledger.Damaged || s.Selected(s.Effective())[0] != "audit" {
					t.Errorf("got the verdict %v with the topics %v, want the known gap", got, s.Selected(s.Effective()))
				}
			})
		})
	}
}

// A watching process may read the record just before a repair, and the logs after it. It then counts the repair's duplicates.
func TestRead_CountsNoDuplicatesOfARepairThatAnotherProcessHasCompared(t *testing.T) {
	for name, hasRepairSaved := range map[string]bool{"before the repair's comparison": false, "after it": true} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				watcher, early := w.read()
				s, _ := w.read()
				recorded := s.Record.Topics[orders.Topic]
				recorded.Repaired = map[int32]statetopic.Repaired{0: {Count: 1, Began: new(recorded.Start[0]), Duplicates: 1}}
				recorded.Start = map[int32]statetopic.Position{0: {Source: 110, Target: 80}, 1: {}}
				s.Record.Topics[orders.Topic] = recorded
				w.Must(s.Save(w.T.Context()))
				if hasRepairSaved {
					repairer, topic := w.read()
					compare(topic, 0, 150)
					repairer.SaveProgress(w.T.Context(), []*Topic{topic})
				}

				at := early.Partition(0)
				end := ledger.Position{Source: 150, Target: 120, Epochs: at.Ledger.Position().Epochs}
				at = at.With(at.Ledger.Compared(ledger.Comparison{Start: at.Ledger.Position(), To: 150, Reached: &end}))
				at.Copied, at.Repeated = 50, 30
				early.SetPartition(0, at)
				watcher.SaveProgress(w.T.Context(), []*Topic{early})

				if _, topic := w.read(); topic.Partition(0).Duplicates() > 1 {
					w.T.Errorf("got %d duplicates, want none of those that the repair has made", topic.Partition(0).Duplicates())
				}
			})
		})
	}
}
