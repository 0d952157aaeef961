package verify

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var orders = offsetmap.TopicPartition{Topic: virtual.Topic}

// A world has a connector in service, which copies orders from its first record.
type world struct{ *virtual.Servers }

// inWorld runs a test on a virtual clock. The settings are those of both topics.
func inWorld(t *testing.T, settings map[string]string, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{virtual.Start(t, 1, settings)}
		w.StartConnector()
		test(w)
	})
}

// pause pauses the connector. Its task still copies what its current poll returns, and a poll lasts for a second.
func (w *world) pause() {
	w.Must(w.Connect.Pause(w.T.Context(), virtual.Connector))
	time.Sleep(2 * time.Second)
}

func access(c virtual.Cluster) service.Cluster {
	return service.Cluster{Admin: kadm.NewClient(c.Client), Options: c.Options, Client: c.Client}
}

// process returns the connector as a new process has it, which knows only what the servers store.
func (w *world) process() *service.Connector {
	return &service.Connector{
		Name: virtual.Connector, Config: w.Config, State: statetopic.Running, Waivers: w.Waivers,
		Source: access(w.Source), Target: access(w.Target), Connect: w.Connect, Store: w.OpenStore(), Files: new(statetopic.Files),
		Actor: "a test", Log: slog.New(slog.DiscardHandler), Now: time.Now, Sleep: ctxtime.Sleep,
	}
}
