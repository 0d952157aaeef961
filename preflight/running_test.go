package preflight_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// runningLab is a healthy lab whose job runs, and has copied past its trial savepoint.
func runningLab(t *testing.T) *lab {
	t.Helper()
	l := newLab(t, setup{})
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	l.deliver("orders", 0, 5, 8)
	l.flink("2.2.1-running")
	l.question.Kind, l.question.Attestations.FlinkStopped = flinkstate.KindSavepoint, nil
	l.question.Running, l.probe.Running = true, true
	return l
}

func blockingChecks(r preflight.Report) []string {
	var ids []string
	for _, f := range r.Findings {
		if f.Severity == offsetmap.Block && f.Accepted == nil {
			ids = append(ids, f.Check)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (l *lab) wantBlocking(want ...string) preflight.Report {
	l.t.Helper()
	r := l.judge()
	if got := blockingChecks(r); !slices.Equal(got, want) {
		l.t.Errorf("blocked by %q, want %q:\n%v", got, want, r.Findings)
	}
	return r
}

func TestWhatTheStopResolvesDoesNotBlockARunningJob(t *testing.T) {
	t.Parallel()
	l := runningLab(t)
	l.question.Acceptances = []offsetmap.Acceptance{
		{Check: "boundary/delivered-beyond", Scope: "orders-0:3", By: "ann", Reason: "left for after the stop"},
		{Check: "offsets/skip", Scope: "orders-0:3", By: "ann", Reason: "matches nothing"},
	}
	r := l.wantBlocking()
	if unused := found(r, "plan/acceptance-unused"); len(r.Rows) != 3 || len(unused) != 1 || !strings.Contains(unused[0].String(), "offsets/skip") {
		t.Errorf("got %d rows, and the unused waivers %v", len(r.Rows), unused)
	}
	if r.Forecast != nil {
		t.Errorf("what the job has copied since its trial savepoint counts as duplicates: %s", r.Forecast)
	}

	l.question.Running, l.probe.Running, l.question.Acceptances = false, false, nil
	got := blockingChecks(l.judge())
	for _, id := range []string{"attest/flink-stopped", "boundary/delivered-beyond", "flink/job-running"} {
		if !slices.Contains(got, id) {
			t.Errorf("without Running, %s is not among %q", id, got)
		}
	}
}

func TestWhatTheStopDoesNotResolveBlocksARunningJob(t *testing.T) {
	t.Parallel()
	for want, arrange := range map[string]func(*lab){
		"boundary/not-delivered": func(l *lab) { l.question.Positions[0] = at("orders", 0, 10) },
		"flink/namesake-running": func(l *lab) { l.editEvidence(sameNameJob(flinkrest.Running, l.observe().At)) },
		"flink/job-unknown":      func(l *lab) { l.probe.FlinkJob = flinkrest.Job{Name: "misspelled"} },
		// The missing records have one cause, and get one finding.
		preflight.CheckNotACopy: func(l *lab) {
			l.question.Positions[0] = at("orders", 0, 10)
			l.question.Assessed = []offsetmap.Finding{{Check: preflight.CheckNotACopy, Severity: offsetmap.Block, Acceptable: offsetmap.Exact, Scope: "orders", Detail: "the job filters"}}
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			l := runningLab(t)
			arrange(l)
			l.wantBlocking(want)
		})
	}
}

func TestTheConfigIsCheckedBeforeTheConnectorExists(t *testing.T) {
	t.Parallel()
	l := runningLab(t)
	l.must(l.client.Delete(t.Context(), connector))
	l.eventually(func() bool { return l.observe().Connector.IsAbsent() }, "the connector is deleted")
	if got := blockingChecks(l.judge()); !slices.Contains(got, "connector/absent") {
		t.Errorf("without a config, blocked by %q", got)
	}
	l.probe.Config = l.config
	l.wantBlocking()
	l.config["errors.tolerance"] = "all"
	if err := l.judge().Err(); err == nil || !strings.Contains(err.Error(), "errors.tolerance") {
		t.Errorf("a config that drops records gives %v", err)
	}
	l.question.Running, l.probe.Running = false, false
	if got := blockingChecks(l.judge()); !slices.Contains(got, "connector/absent") {
		t.Errorf("after the stop, blocked by %q", got)
	}
}

func TestAttestRecordsWhatWasObserved(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	all := l.question.Attestations
	stated := offsetmap.Attestations{Isolation: all.Isolation, AutoRestartOff: all.AutoRestartOff, MaxDuplicates: all.MaxDuplicates}
	attested := func(given offsetmap.Attestations) offsetmap.Attestations {
		l.question.Attestations = given
		l.question.Attestations = l.observe().Attest(l.question)
		return l.question.Attestations
	}

	a := attested(stated)
	l.wantBlocking()
	if a.FlinkStopped.Value != offsetmap.StoppedWithSavepoint || a.FlinkStopped.By != offsetmap.ByObservation || a.SinkGuarantee.Value != offsetmap.SinkNone ||
		a.Confirm.TargetNames.Value != offsetmap.SameNames || a.CopyOnly.By != offsetmap.ByApprover || a.Isolation.By != "ann" ||
		!strings.Contains(a.Confirm.ClustersAndTopics.Value, "source-1 to cluster target-1: orders, payments") || !strings.HasPrefix(a.Confirm.FlinkVersions.Value, "Flink 2.2.1") {
		t.Errorf("got %+v", a)
	}
	if a := attested(all); a != all {
		t.Errorf("a person's attestations were replaced: %+v", a)
	}
	if a := attested(offsetmap.Attestations{}); a.Isolation != nil || a.AutoRestartOff != nil || a.MaxDuplicates != nil || l.judge().Err() == nil {
		t.Errorf("what only a person knows was filled in: %+v", a)
	}

	l.question.Sinks = l.state(stoppedWith).Sinks
	if a := attested(stated); a.SinkGuarantee.Value != offsetmap.SinkExactlyOnce {
		t.Errorf("a sink with transactions is %s", a.SinkGuarantee.Value)
	}
	l.flink("2.2.1-canceled-ended")
	if a := attested(stated); a.FlinkStopped.Value != offsetmap.Canceled {
		t.Errorf("a canceled job is %s", a.FlinkStopped.Value)
	}
	l.flink("2.2.1-running")
	if a := attested(stated); a.FlinkStopped != nil {
		t.Errorf("a running job is %s", a.FlinkStopped.Value)
	}
	l.probe.Flink, l.probe.Delivery = nil, nil
	if a := attested(stated); a.FlinkStopped != nil || a.Confirm.SinkEvidence != nil {
		t.Errorf("what nobody has looked at was observed: %+v", a)
	}
}

func TestAHangingTransactionOnOldBrokersBlocksARunningExactlyOnceJob(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{old: true})
	l.question.Running, l.probe.Running = true, true
	l.question.Sampled.ExactlyOnce = true
	l.openOn(l.target, "hangs", "orders", 0, 1)
	l.openOn(l.target, "ends", "orders", 0, 1)()
	l.openOn(l.target, "has-old-timestamps", "orders", 1, 1)
	if got := found(l.whole(), "target/open-transaction"); len(got) > 0 {
		t.Errorf("within the timeout, got %v, want nothing", got)
	}
	l.probe.Now = func() time.Time { return time.Now().Add(2 * time.Hour) }
	if got := found(l.whole(), "target/open-transaction"); len(got) != 1 || got[0].Scope != "orders-0:undescribed" || got[0].Severity != offsetmap.Block {
		t.Errorf("after the timeout, got %v, want only orders-0 to block", got)
	}
}
