package diagnose_test

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/diagnose"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var kafka = flag.String("diagnose.kafka", "", "also produce the faults on real brokers and a worker of this Kafka release")

// stage is two clusters and a worker, on which one fault after another is produced.
type stage struct {
	*testing.T
	a, b    flowstage.Site
	connect *connectrest.Client
	jvm     *lab.Lab            // nil on the embedded stage
	worker  *connecttest.Worker // nil on the real one
	planned []flow.Connector    // what the embedded worker cannot run
	records []kgo.Record
}

func TestFaultTable(t *testing.T) {
	t.Run("embedded", func(t *testing.T) {
		s := stage{a: flowstage.Embedded(t, "a"), b: flowstage.Embedded(t, "b")}
		var err error
		s.worker, err = connecttest.NewWorker(t.Context(), s.b.Addresses[:1])
		flowstage.Must(t, err)
		t.Cleanup(s.worker.Close)
		produceAll(t, s, s.worker.URL)
	})
	if *kafka != "" {
		t.Run("real", func(t *testing.T) {
			l := lab.Start(t, lab.Options{Version: *kafka, OffsetFlushInterval: time.Minute})
			produceAll(t, stage{a: flowstage.At(t, "a", l.Source.Bootstrap), b: flowstage.At(t, "b", l.Target.Bootstrap), jvm: l}, l.Worker.RESTURL)
		})
	}
}

func produceAll(t *testing.T, s stage, worker string) {
	var err error
	s.connect, err = connectrest.New(worker)
	flowstage.Must(t, err)
	s.records = flowstage.Records(time.Now().Add(-time.Hour), 10)
	for _, fault := range faults {
		t.Run(fault.name, func(t *testing.T) {
			own := s
			own.T = t
			fault.produce(&own)
		})
	}
}

// create makes a connector that is deleted when the test ends.
func (s *stage) create(c flow.Connector, state connectrest.State) {
	s.Helper()
	_, err := s.connect.Create(s.Context(), connectrest.CreateRequest{Name: c.Name, Config: c.Config, InitialState: state})
	flowstage.Must(s, err)
	s.Cleanup(func() { flowstage.Must(s, s.connect.Delete(context.WithoutCancel(s.Context()), c.Name)) })
}

// mirror copies a new topic of five records from a to b, with a connector named after the topic.
func (s *stage) mirror(topic string, settings ...string) {
	s.Helper()
	s.a.Create(s, topic)
	s.a.Write(s, topic, s.records[:5]...)
	s.create(flowstage.Connector(s.a, s.b, append([]string{"name", topic, "topics", topic}, settings...)...), connectrest.StateRunning)
}

func (s *stage) flows() (set flow.Set) {
	s.Helper()
	harness.Eventually(s, func() error {
		set = flow.Set{Clusters: []*flow.Cluster{s.a.Cluster, s.b.Cluster}}
		if err := set.AddConnect(s.Context(), s.connect); err != nil || len(set.Unread) == 0 {
			return err
		}
		return fmt.Errorf("unread: %v", set.Unread)
	})
	for _, c := range s.planned {
		f, err := flow.New(c, s.a.Cluster, s.b.Cluster)
		flowstage.Must(s, err)
		set.Checkpoints = append(set.Checkpoints, f)
	}
	return set
}

// expect diagnoses until a symptom has the given verdict and text in its evidence. All other
// symptoms must be clear, except those that the fault also causes.
func (s *stage) expect(o diagnose.Options, symptom diagnose.Symptom, verdict diagnose.Verdict, text string, beside ...diagnose.Symptom) (report diagnose.Report) {
	s.Helper()
	if o.Window == nil {
		o.Window = flow.For(time.Millisecond)
		if s.jvm != nil {
			o.Window = flow.For(2 * time.Second)
		}
	}
	var named string
	harness.Eventually(s, func() (err error) {
		if report, err = diagnose.Run(s.Context(), s.flows(), o); err != nil {
			return err
		}
		for _, row := range report.Rows {
			i := slices.IndexFunc(row.Evidence, func(e diagnose.Evidence) bool { return e.Verdict == verdict && strings.Contains(e.Detail, text) })
			if row.Symptom == symptom && row.Verdict == verdict && i >= 0 {
				named = row.Evidence[i].Detail
			} else if row.Symptom == symptom || row.Verdict != diagnose.Clear && !slices.Contains(beside, row.Symptom) {
				return fmt.Errorf("want only %s %s with %q, got %+v", symptom, verdict, text, row)
			}
		}
		return nil
	})
	if named == "" {
		s.Fatalf("the report has no row %s", symptom)
	}
	s.Logf("%s %s: %s", symptom, verdict, named)
	return report
}
