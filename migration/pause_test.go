package migration_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestCutoverReadsTheJobsLastRecordsBeforeTheStop(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	draft := j.draft()
	var paused atomic.Bool
	var fetches atomic.Int64
	for _, cluster := range []*side{j.source, j.target} {
		cluster.ControlKey(int16(kmsg.Fetch), func(req kmsg.Request) (kmsg.Response, error, bool) {
			if fetch, _ := req.(*kmsg.FetchRequest); paused.Load() && fetch.MinBytes == 0 { // a consumer's fetch waits for a record
				fetches.Add(1)
			}
			return nil, nil, false
		})
	}
	p := j.process().on(beforeStop, func() { paused.Store(true) }).on(afterResume, func() { paused.Store(false) })
	done := p.reach(migration.StageStarted, draft, until(migration.StageStarted))
	if n := fetches.Load(); n > 0 {
		t.Errorf("the pause includes %d fetches, want none, because no record was written", n)
	}
	if !slices.ContainsFunc(done.Plan.Body.Findings, func(f offsetmap.Finding) bool { return f.Check == "boundary/delivered-evidence" }) {
		t.Errorf("want evidence of the delivery among the findings %v", done.Plan.Body.Findings)
	}
}

func TestCutoverReadsTheBaselineBeforeTheStop(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	draft := j.draft()
	var paused atomic.Bool
	var requests atomic.Int64
	for _, key := range []kmsg.Key{kmsg.DescribeConfigs, kmsg.DescribeACLs, kmsg.ListGroups} {
		j.target.ControlKey(int16(key), func(kmsg.Request) (kmsg.Response, error, bool) {
			if paused.Load() {
				requests.Add(1)
			}
			return nil, nil, false
		})
	}
	p := j.process().on(beforeStop, func() { paused.Store(true) }).on(afterResume, func() { paused.Store(false) })
	p.reach(migration.StageStarted, draft, until(migration.StageStarted))
	if n := requests.Load(); n > 0 {
		t.Errorf("the pause includes %d requests for the target's configs, ACLs or groups, want none", n)
	}
	entries, err := j.journal.Read(t.Context())
	hasBaseline := func(e journal.Entry) bool { return e.Baseline != nil && len(e.Baseline.TopicConfigs.Of) > 0 }
	if err != nil || !slices.ContainsFunc(entries, hasBaseline) {
		t.Errorf("want a baseline with the topics' configs in the journal, got %v, %v", entries, err)
	}
}
