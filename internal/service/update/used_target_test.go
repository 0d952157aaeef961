package update

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// wantBlocks requires the checks and scopes that block the dry run of an update.
func (w *world) wantBlocks(c *service.Connector, want string) {
	w.T.Helper()
	var got []string
	_, err := Run(w.T.Context(), c, Request{})
	if blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err); isBlocked {
		for _, f := range blocked.Findings {
			got = append(got, f.Check+" "+f.Scope)
		}
	} else {
		w.Must(err)
	}
	if strings.Join(got, ", ") != want {
		w.T.Errorf("got %v, want the blocks %q", err, want)
	}
}

// stopShared shares the topic, and stops the connector with an update.
func (w *world) stopShared() {
	w.Waivers = append(w.Waivers, offsetmap.SharedTarget(orders.Topic))
	w.Write(w.Source, 0, 5)
	c := w.process()
	c.State = statetopic.Stopped
	plan, err := Run(w.T.Context(), c, Request{})
	w.Must(err)
	_, err = Run(w.T.Context(), c, approved(plan.Digest, false))
	w.Must(err)
}

func TestRun_FindsCopiesOfTheMiddleOfATopicBeforeANewCopy(t *testing.T) {
	for want, delay := range map[string]time.Duration{"connector/unsafe-update orders-0": 0, "target/other-writers orders:twice": 50 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			w := &world{virtual.Start(t, 1, nil)}
			w.Config["sync.topic.acls.enabled"] = "false"
			w.Config["sync.topic.configs.enabled"] = "false"
			w.Waivers = append(w.Waivers, offsetmap.SharedTarget(orders.Topic))
			c := w.process()
			c.Start = service.Earliest
			records := virtual.Numbered("order", 6000)
			w.Produce(w.Source, records, 0)
			w.Produce(w.Target, virtual.Numbered("local", 300), 0)
			w.wantBlocks(c, "")
			w.Produce(w.Target, records[1000:1300], delay)
			w.Produce(w.Target, virtual.Numbered("later", 300), 0)
			w.wantBlocks(c, want)
		})
	}
}

func TestRun_FindsAnotherCopierOfASharedTopicBeforeACopyFromLatest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{virtual.Start(t, 1, nil)}
		w.Config["sync.topic.acls.enabled"] = "false"
		w.Config["sync.topic.configs.enabled"] = "false"
		w.Waivers = append(w.Waivers, offsetmap.SharedTarget(orders.Topic))
		records := virtual.Numbered("order", 200)
		w.Produce(w.Source, records, 0)
		w.Produce(w.Target, records[:100], 0)
		receiving := func(arriving []kgo.Record) *service.Connector {
			c := w.process()
			c.Start = service.Latest
			c.Sleep = func(context.Context, time.Duration) error {
				w.Produce(w.Target, arriving, 0)
				return nil
			}
			return c
		}
		w.wantBlocks(receiving(virtual.Numbered("local", 50)), "")
		w.wantBlocks(receiving(records[100:]), "target/other-writers orders:twice")
		w.wantBlocks(receiving(nil), "target/other-writers orders:twice") // the copier is idle

		time.Sleep(time.Minute)
		records = virtual.Numbered("later order", 50)
		w.Produce(w.Source, records, 0)
		w.wantBlocks(receiving(nil), "") // it has stopped
		w.Produce(w.Target, records, time.Second)
		w.wantBlocks(receiving(nil), "target/other-writers orders:twice") // an idle one has set new timestamps
	})
}

func TestRun_FindsWhatWasCopiedToASharedTopicDuringAStop(t *testing.T) {
	for name, delay := range map[string]time.Duration{"exact copies": 0, "new timestamps": time.Second} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.stopShared()
				records := virtual.Numbered("order", 500)
				w.Produce(w.Source, records, 0)
				w.Write(w.Target, 0, 5)
				w.wantBlocks(w.process(), "")
				w.Produce(w.Target, records[150:350], delay)
				w.Waive(checkid.TargetOtherWriters, "orders:twice") // it is about the records before the start
				w.wantBlocks(w.process(), "target/other-writers orders:twice@5")
				for _, scope := range []string{"orders:twice@5", "orders"} {
					w.Waivers = w.Waivers[:1]
					w.Waive(checkid.TargetOtherWriters, scope)
					w.wantBlocks(w.process(), "")
				}
			})
		})
	}
}

func TestRun_TellsASecondCopierFromAnotherRegionByTheClusterID(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.stopShared()
		const key = "source.cluster.bootstrap.servers"
		other := maps.Clone(w.Config)
		other["name"] = "other"
		other[key] = "localhost:9003"
		_, err := w.Connect.Create(w.T.Context(), connectrest.CreateRequest{Name: "other", Config: other})
		w.Must(err)
		time.Sleep(time.Second) // the worker lists a connector once it has a status
		for id, want := range map[string]string{"source": "connector/double-writer other", "north": ""} {
			c := w.process()
			c.Probe.ResolveSource = func(_ context.Context, config connectrest.Config) (string, error) {
				if config[key] == other[key] {
					return id, nil
				}
				return "source", nil
			}
			w.wantBlocks(c, want)
		}
	})
}
