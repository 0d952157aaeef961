package faults_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/faults"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// inMemory returns a setup of in-memory brokers and an in-memory worker.
func inMemory(t *testing.T) (*faults.Setup, *connecttest.Worker) {
	t.Helper()
	brokers := func(id string) string {
		c, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return strings.Join(c.ListenAddrs(), ",")
	}
	source, target := brokers("embedded-source"), brokers("embedded-target")
	w, err := connecttest.NewWorker(t.Context(), strings.Split(target, ","), connecttest.WithOffsetFlushInterval(time.Second), connecttest.WithTopicRefreshInterval(time.Second))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	return &faults.Setup{
		Version: connectrest.KafkaVersion(4, 3), Source: source, Target: target, Connect: w.URL,
		FlushTimeout: 300 * time.Millisecond, Patience: 10 * time.Second,
		Clusters: "embedded-source to embedded-target",
	}, w
}

// TestInMemory runs the cases that need no JVM.
func TestInMemory(t *testing.T) {
	var cases []faults.Case
	for _, c := range faults.Cases() {
		if c.InMemory() {
			cases = append(cases, c)
		}
	}
	s, _ := inMemory(t)
	run(t, selectCases(t, cases), s)
}

// The matrix must notice a worker that starts at the wrong offset.
func TestPlantedBugsAreNoticed(t *testing.T) {
	s, w := inMemory(t)
	s.Patience = 3 * time.Second
	buildPrograms(t, nil, s)
	var start faults.Case
	for _, c := range faults.Cases() {
		if c.Step == "start" && c.Fault == "no fault" {
			start = c
		}
	}
	for name, planted := range map[string]connecttest.Fault{"seek to M+2": connecttest.WrongSeek{By: 1}, "seek to M": connecttest.WrongSeek{By: -1}} {
		t.Run(name, func(t *testing.T) {
			fault := w.Inject(planted)
			defer fault.Remove()
			_, err := start.Run(t.Context(), t, s)
			if err == nil || !strings.Contains(err.Error(), "is not due") { // a seek beyond the end offset restarts the partition
				t.Errorf("a planted bug is not noticed: %v", err)
			}
			if fault.Hits() == 0 {
				t.Error("the planted bug never took effect")
			}
		})
	}
}
