package report

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// An Attestation is a fact about the old job or the environment.
type Attestation struct {
	Name  string `json:"name"` // as in a plan, such as "copyOnly" and "confirm.image"
	Value string `json:"value"`
	// By is the person who stated the fact. It is [offsetmap.ByObservation] for a fact that was
	// observed, and [offsetmap.ByApprover] for a point of the checklist that the approval confirms.
	By     string `json:"by"`
	Reason string `json:"reason"`
}

func attestationsOf(a offsetmap.Attestations) []Attestation {
	out, c := []Attestation{}, a.Confirm
	attested(&out, "copyOnly", a.CopyOnly)
	attested(&out, "flinkStopped", a.FlinkStopped)
	attested(&out, "autoRestartOff", a.AutoRestartOff)
	attested(&out, "sinkGuarantee", a.SinkGuarantee)
	attested(&out, "isolation", a.Isolation)
	attested(&out, "checkpointing", a.Checkpointing)
	attested(&out, "rollbackWindow", a.RollbackWindow)
	attested(&out, "maxDuplicates", a.MaxDuplicates)
	attested(&out, "predecessorStopped", a.PredecessorStopped)
	attested(&out, "confirm.flinkVersions", c.FlinkVersions)
	attested(&out, "confirm.sinkEvidence", c.SinkEvidence)
	attested(&out, "confirm.clustersAndTopics", c.ClustersAndTopics)
	attested(&out, "confirm.targetNames", c.TargetNames)
	attested(&out, "confirm.image", c.Image)
	attested(&out, "confirm.kubernetes", c.Kubernetes)
	attested(&out, "confirm.limits", c.Limits)
	return out
}

func attested[T any](out *[]Attestation, name string, a *offsetmap.Attestation[T]) {
	if a != nil {
		*out = append(*out, Attestation{Name: name, Value: clean(fmt.Sprint(a.Value)), By: clean(a.By), Reason: clean(a.Reason)})
	}
}

// statements are the attestations that have one kind of author, as a table.
type statements struct {
	ID, Title string
	Columns   []string
	Rows      [][]string
}

// statementsOf tells apart what people attested, what the approval confirms and what was observed.
func statementsOf(d *Document) []statements {
	attested := statements{ID: "attested", Title: "Attested by a person", Columns: []string{"Fact", "Value", "By", "Reason"}}
	checklist := statements{ID: "checklist", Title: "Checklist that the approval will confirm", Columns: []string{"Point", "Value"}}
	observed := statements{ID: "observed", Title: "Observed by flinkmm2", Columns: []string{"Fact", "Value", "Evidence"}}
	if d.Approval != nil {
		checklist.Title = "Checklist that " + d.Approval.By + " confirmed with the approval"
	}
	for _, a := range d.Attestations {
		switch a.By {
		case offsetmap.ByObservation:
			observed.Rows = append(observed.Rows, []string{a.Name, a.Value, a.Reason})
		case offsetmap.ByApprover:
			checklist.Rows = append(checklist.Rows, []string{a.Name, a.Value})
		default:
			attested.Rows = append(attested.Rows, []string{a.Name, a.Value, a.By, a.Reason})
		}
	}
	return slices.DeleteFunc([]statements{attested, checklist, observed}, func(s statements) bool { return len(s.Rows) == 0 })
}
