package offsetmap_test

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func fromPredecessor(p offsetmap.Position) offsetmap.Input {
	return offsetmap.Input{
		Origin: offsetmap.FromPredecessor, Isolation: attestations().Isolation.Value,
		Positions: []offsetmap.Position{p}, Measured: []offsetmap.Measured{measured("orders-0", log(5, 5))},
	}
}

func predecessorBody() offsetmap.Body {
	b := bodyOf(fromPredecessor(at("orders-0", 5)))
	b.Savepoint, b.Group = nil, nil
	b.Predecessor = &offsetmap.Predecessor{Kind: offsetmap.PredecessorConnector, Name: "old", Location: "http://connect:8083", SourceAlias: "A"}
	a := &b.Attestations
	a.FlinkStopped, a.SinkGuarantee, a.Checkpointing, a.Confirm.FlinkVersions, a.Confirm.SinkEvidence = nil, nil, nil, nil, nil
	a.PredecessorStopped = attested(true)
	return b
}

func TestAPlanFromAPreviousReplicatorIsReadAsItWasSealed(t *testing.T) {
	plan := seal(t, predecessorBody())
	file := encode(t, plan)
	again, err := read(file)
	if err != nil {
		t.Fatal(err)
	}
	diff(t, "connector old at http://connect:8083", again.Body.Predecessor.String())
	diff(t, "the ends", offsetmap.Predecessor{Kind: offsetmap.PredecessorGiven, Name: "the ends"}.String())
	tree := schematest.Decode(t, file)
	diff(t, "", planSchema(t).Problem("plan", tree))
	delete(tree.(schematest.Object)["body"].(schematest.Object), "predecessor")
	if planSchema(t).Problem("plan", tree) == "" {
		t.Error("the schema takes a plan from Flink without its attestations")
	}
	if again.Body.Predecessor.Name = "other"; again.Check() == nil {
		t.Error("the digest does not cover the predecessor")
	}
}

func TestWhatAPlanFromAPreviousReplicatorRefuses(t *testing.T) {
	type body = offsetmap.Body
	for want, change := range map[string]func(*body){
		"predecessor.kind":                     func(b *body) { b.Predecessor.Kind = "tape" },
		"predecessor.name":                     func(b *body) { b.Predecessor.Name = "" },
		"a user name or password":              func(b *body) { b.Predecessor.Location = "http://li:secret@connect" },
		"names a Flink savepoint":              func(b *body) { b.Savepoint = &offsetmap.Savepoint{} },
		"or consumer group":                    func(b *body) { b.Group = &offsetmap.Group{ID: "g"} },
		"made from the predecessor":            func(b *body) { b.Rows[0].Origin = offsetmap.FromSavepoint },
		"predecessor-stopped: not attested":    func(b *body) { b.Attestations.PredecessorStopped = nil },
		"two writers":                          func(b *body) { b.Attestations.PredecessorStopped = attested(false) },
		"attest/auto-restart-off":              func(b *body) { b.Attestations.AutoRestartOff = nil },
		"flinkStopped applies to a Flink job":  func(b *body) { b.Attestations.FlinkStopped = attested(offsetmap.Canceled) },
		"sinkGuarantee applies to a Flink job": func(b *body) { b.Attestations.SinkGuarantee = attested(offsetmap.SinkNone) },
	} {
		b := predecessorBody()
		change(&b)
		if _, err := offsetmap.Seal(b); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
	if rows, _ := offsetmap.Resolve(fromPredecessor(unread("orders-0", offsetmap.Earliest))); rows != nil {
		t.Errorf("a marker of Flink's was resolved: %v", rows)
	}
}
