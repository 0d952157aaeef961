package loops

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The checks that findings name.
const (
	Cycle        = "loop/cycle"         // a topic is copied back into itself
	GrowingNames = "loop/growing-names" // each round makes a new topic with a longer name
	NoTopics     = "loop/no-topics"     // a flow has no topic that could be followed
	Returned     = "loop/returned"      // a record was written to its partition again
	Growth       = "loop/growth"        // a topic grew while its producers were stopped
	Provenance   = "loop/provenance"    // records carry Replicator's provenance header
	SharedSyncs  = "clash/offset-syncs" // flows write to one offset-syncs topic
	SharedTarget = "clash/target-topic" // flows write to one target topic
	Alias        = "clash/alias"        // aliases and clusters do not match one to one
)

// Remedy returns the fix for a finding with the given check id. It returns "" for an unknown id.
func Remedy(check string) string {
	return map[string]string{
		Cycle:        "Never run all of these flows at once. Remove the topics from one direction, or use DefaultReplicationPolicy.",
		GrowingNames: "Give each cluster the same alias in every flow, use one replication policy and separator, and narrow the topics setting.",
		NoTopics:     "Check the flow's topics setting, and that you have the Describe ACL on the topics. Run the check again once the topics exist.",
		Returned:     "Stop one direction, then find what writes to the partition: kafka-transactions.sh describe-producers.",
		Growth:       "Find what writes to the partition: kafka-transactions.sh describe-producers. The writer is a replication flow, or a producer that was not stopped.",
		Provenance:   "MirrorMaker 2 ignores this header. If the header prevented a loop, use different topic names for the two directions instead.",
		SharedSyncs:  "Give each cluster its own alias, or change offset-syncs.topic.location in one flow and its checkpoint connector.",
		SharedTarget: "Remove the topics from one flow, or give the target topics different names.",
		Alias:        "Use one alias for each cluster in all flows. Changing source.cluster.alias makes a connector start from the beginning: copy its offsets to the new alias first.",
	}[check]
}

type findings []offsetmap.Finding

func (f *findings) add(check string, severity offsetmap.Severity, scope, format string, args ...any) {
	*f = append(*f, offsetmap.Finding{Check: check, Severity: severity, Scope: scope, Acceptable: offsetmap.Exact, Detail: fmt.Sprintf(format, args...)})
}

func (f *findings) couldNotRun(check, scope string, why any) {
	f.add(check, offsetmap.Block, scope, "not checked: %v", why)
	(*f)[len(*f)-1].Unmade = true
}

func (f *findings) sorted() []offsetmap.Finding {
	out := collect.NonNil(*f)
	slices.SortFunc(out, offsetmap.Finding.Compare)
	return slices.Compact(out)
}
