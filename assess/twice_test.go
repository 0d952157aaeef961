package assess_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
)

func TestJob_FindsASecondCopier(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		// batch is how many of 60 records are copied before they are copied again. 0 means never.
		batch int
		// later is how many records are then copied once.
		later int
		// restarted means that the job was restored after these 60 records.
		restarted bool
		// otherJob is "", "reads" or "produces".
		otherJob string
		reasons  []string
	}{
		"a job that copies too":            {60, 0, false, "reads", []string{`also read that topic: "copy-v2" (0a0a`}},
		"such a job, and a restart":        {60, 0, true, "produces", []string{`"copy-v2"`}},
		"a copier on another cluster":      {60, 0, false, "", []string{"A restart of the job does not explain"}},
		"such a copier, and a restart":     {20, 0, true, "", []string{"A restart of the job does not explain"}},
		"a job that only reads":            {0, 0, false, "reads", nil},
		"one restart":                      {60, 0, true, "", nil},
		"one restart and a reader":         {60, 0, true, "reads", nil},
		"an old restart and an export job": {60, 1, true, "produces", nil},
		"a second copier that has ended":   {20, 1, false, "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStage(t)
			s.topic("orders", 3)
			if records := s.records("orders", 3, 60); tc.batch == 0 {
				s.run(records, exact)
			} else {
				for batch := range slices.Chunk(records, tc.batch) {
					s.run(batch, exact)
					s.copy(batch, exact)
				}
			}
			if tc.restarted {
				s.flink.restored = s.clock
			}
			s.run(s.records("orders", 3, tc.later), exact)
			if tc.otherJob == "produces" { // all jobs of the fake have the same metrics
				s.flink.metrics["Sink__Writer.KafkaProducer.record-send-total"] = flinkrest.Metric{}
			}
			if tc.otherJob != "" {
				s.flink.jobs = append(s.flink.jobs, flinkrest.JobSummary{ID: "0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a", Name: "copy-v2", State: flinkrest.Running})
			}
			if tc.reasons == nil {
				s.expect(assess.Ready)
			} else if got := s.expect(assess.NeedsDecision, tc.reasons...).Reasons[0]; got.Check != "target/other-writers" {
				t.Errorf("got %+v, want it to block the cutover", got)
			}
		})
	}
}

func TestJob_FindsASecondCopierAlthoughTheTargetTopicIsNotCertain(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.source.create("orders", 1)
	s.target.create("archive", 1)
	s.target.create("orders_dr", 1)
	to := func(topic string) job {
		return func(_ int, r *kgo.Record) bool {
			r.Topic = topic
			return true
		}
	}
	records := s.records("orders", 1, 20)
	s.run(records, to("archive"))
	s.copy(records, to("orders_dr"))
	s.copy(records, to("orders_dr"))
	if got := s.expect(assess.NeedsDecision, "any of these topics", "on the target twice").Reasons[1]; got.Scope != "orders_dr:twice" {
		t.Errorf("got %+v, want the scope orders_dr", got)
	}
}

func TestJob_AllowsAWaiverOfDuplicatesOnAQuietTopic(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	for _, quiet := range []bool{true, false} {
		s.clock = time.Now()
		if quiet {
			s.clock = s.clock.Add(-30 * time.Minute)
		}
		records := s.records("orders", 1, 10)
		s.run(records, exact)
		s.copy(records, exact)
		if got := s.expect(assess.NeedsDecision, "on the target twice").Reasons[0]; got.Unwaivable == quiet {
			t.Errorf("got %+v, want a waiver to be allowed: %t", got, quiet)
		}
	}
}

func TestJob_DoesNotTakeARepeatedValueForASecondCopy(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	records := s.records("orders", 1, 2400)
	for i, r := range records[1200:] {
		r.Value = records[i].Value
	}
	s.run(records, exact)
	s.expect(assess.Ready)
}

func TestJob_AsksForTheTargetIfAnotherTopicHasCopiesToo(t *testing.T) {
	t.Parallel()
	for _, other := range []string{"logs_f", "archive"} {
		t.Run(other, func(t *testing.T) {
			t.Parallel()
			s := newStage(t)
			s.topic("logs", 2)
			s.target.create(other, 2)
			records := s.records("logs", 2, 20)
			s.run(records, exact)
			s.expect(assess.Ready)
			s.copy(records, func(_ int, r *kgo.Record) bool {
				r.Topic = other
				return true
			})
			if got := s.expect(assess.NeedsDecision, "any of these topics").Topics[0]; got.Target != "" || got.Compared > 0 {
				t.Errorf("got %+v, want no target and no comparison", got)
			}
			for _, target := range []string{"logs", other} {
				s.known = map[string]string{"logs": target}
				s.expect(assess.Ready)
			}
		})
	}
}
