package migration_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Package internal/testing/operators tests the migrations that name the connector's resource.
func TestRollbackRefusesWhileStrimziMayResumeTheConnector(t *testing.T) {
	t.Parallel()
	const cluster = "KafkaConnect:my"
	w := preparedOn(t, newestWorker, nil, connecttest.WithAdvertisedAddress("my-connect-0.my-connect.kafka.svc:8083"))
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantBlocked := func(err error, check string) {
		t.Helper()
		blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
		if !ok || len(blocked.Findings) != 1 || blocked.Findings[0].Check != check || !strings.Contains(err.Error(), "kafka/kafkaconnector/mm2") {
			t.Fatalf("got %v, want only %s, with the resource to name", err, check)
		}
	}
	request := w.requestFrom("20", "32")
	_, err := w.steps.MakePlan(t.Context(), request)
	wantBlocked(err, "connector/other-controller")
	request.Acceptances = append(request.Acceptances, accept("connector/other-controller", cluster))
	if w.plan, err = w.steps.MakePlan(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	w.applyAndStart("test")

	// The pause that the plan's waiver relied on may have ended.
	_, err = w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{})
	wantBlocked(err, "rollback/operator")
	if status, err := w.connect.Status(t.Context(), "mm2"); err != nil || status.Connector.State != connectrest.StateRunning {
		t.Errorf("after a refused rollback, the connector is %s (%v), want RUNNING", status.Connector.State, err)
	}
	waiver := accept("rollback/operator", cluster)
	back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{Acceptances: []offsetmap.Acceptance{waiver}})
	if err != nil {
		t.Fatal(err)
	}
	w.offsets = back.Boundary
	_, err = w.commitToGroup("returned")
	w.wantRefused(err, migration.ExitBlocked, "rollback/operator "+cluster)
	_, err = w.steps.Failback(t.Context(), w.plan, w.offsets, migration.Failback{Form: "sql", FlinkStopped: offsetmap.Attest(offsetmap.Canceled, "ana", "flink list is empty")})
	w.wantRefused(err, migration.ExitBlocked, "rollback/operator "+cluster)
	done, err := w.commitToGroup("returned", waiver)
	if err != nil || len(done.Findings) != 1 || done.Findings[0].Accepted == nil {
		t.Errorf("with the waiver: %+v, %v, want a commit that lists the waived finding", done, err)
	}
}
