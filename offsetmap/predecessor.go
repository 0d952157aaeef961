package offsetmap

import (
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
)

// A Predecessor is the previous replicator of the topics, if that was not a Flink job.
// Package predecessor reads its positions.
type Predecessor struct {
	Kind PredecessorKind `json:"kind"`
	// Name is the name of the file, group, connector or flow.
	Name string `json:"name"`
	// Location distinguishes predecessors with the same name, for example by a connector's
	// worker URL. It may be empty, and never contains a password.
	Location string `json:"location"`
	// SourceAlias is the source.cluster.alias of a MirrorMaker 2 predecessor. It is empty for
	// other kinds.
	SourceAlias string `json:"sourceAlias"`
}

// PredecessorKind says where the previous replicator keeps its positions.
type PredecessorKind string

const (
	PredecessorCSV        PredecessorKind = "csv"            // an export of kafka-consumer-groups.sh
	PredecessorGroup      PredecessorKind = "consumer-group" // MirrorMaker 1, or any consumer that joins its group
	PredecessorConnector  PredecessorKind = "connector"      // another MirrorSourceConnector
	PredecessorDriver     PredecessorKind = "driver"         // a flow of connect-mirror-maker.sh
	PredecessorReplicator PredecessorKind = "replicator"     // Confluent Replicator on Connect workers
	PredecessorGiven      PredecessorKind = "given"          // the calling program supplies the positions
)

var predecessorKinds = map[PredecessorKind]string{
	PredecessorCSV:        "the consumer exported to",
	PredecessorGroup:      "consumer group",
	PredecessorConnector:  "connector",
	PredecessorDriver:     "flow",
	PredecessorReplicator: "Replicator",
	PredecessorGiven:      "",
}

// String describes p for use in a sentence: "connector mirror at http://connect-1:8083".
func (p Predecessor) String() string {
	text := strings.TrimSpace(predecessorKinds[p.Kind] + " " + p.Name)
	if p.Location != "" {
		text += " at " + p.Location
	}
	return text
}

// Origin says where the plan's positions come from.
func (b *Body) Origin() Origin {
	switch {
	case b.Predecessor != nil:
		return FromPredecessor
	case b.Savepoint != nil:
		return FromSavepoint
	default:
		return FromGroup
	}
}

// CheckFor is [Attestations.Check], adjusted for the origin of the positions. A plan from a
// group also needs [Attestations.CheckGroupPlan]. A plan from a previous replicator requires
// PredecessorStopped, and rejects attestations about Flink, because those were written for
// another migration.
func (a Attestations) CheckFor(origin Origin) []Finding {
	switch origin {
	case FromGroup:
		return append(a.Check(), a.CheckGroupPlan()...)
	case FromPredecessor:
		return a.checkWithoutFlink()
	default:
		return a.Check()
	}
}

func (a Attestations) checkWithoutFlink() []Finding {
	out := blocks(a.Check())
	for _, ofFlink := range []struct {
		check, field string
		stated       bool
	}{
		{checkid.AttestFlinkStopped, "flinkStopped", a.FlinkStopped != nil},
		{checkid.AttestSinkGuarantee, "sinkGuarantee", a.SinkGuarantee != nil},
		{check: CheckSinkNone},
		{checkid.AttestCheckpointing, "checkpointing", a.Checkpointing != nil},
		{checkid.ConfirmFlinkVersions, "confirm.flinkVersions", a.Confirm.FlinkVersions != nil},
		{checkid.ConfirmSinkEvidence, "confirm.sinkEvidence", a.Confirm.SinkEvidence != nil},
	} {
		out = slices.DeleteFunc(out, func(f Finding) bool { return f.Check == ofFlink.check })
		if ofFlink.stated {
			out.block(checkid.AttestPredecessorStopped, "", "%s applies to a Flink job, but the positions do not come from Flink: remove it", ofFlink.field)
		}
	}
	if a.PredecessorStopped == nil {
		out.block(checkid.AttestPredecessorStopped, "", "not attested; a person must attest that every instance of the previous replicator has stopped")
	}
	return out
}

func (v *validator) predecessor(b *Body) {
	p := b.Predecessor
	if _, known := predecessorKinds[p.Kind]; !known {
		v.bad("predecessor.kind", "%q is not a kind of previous replicator that this version knows", p.Kind)
	}
	v.need("predecessor.name", p.Name)
	v.text("predecessor", p.Location, p.SourceAlias)
	if hasUser(p.String()) {
		v.bad("predecessor", "it contains a URL with a user name or password")
	}
	if b.Savepoint != nil || b.Group != nil {
		v.bad("predecessor", "the plan also names a Flink savepoint or consumer group")
	}
}
