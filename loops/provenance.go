package loops

import (
	"fmt"
	"regexp"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// provenanceHeader is what Confluent Replicator adds with provenance.header.enable.
const provenanceHeader = "__replicator_id"

// provenanceValue matches the cluster id, topic and time of the copy. The format is known only
// from published output, so any other value is reported without its content.
var provenanceValue = regexp.MustCompile(`^([\w-]{1,64}),([\w.-]{1,249}),\d{1,19}$`)

func (f *findings) provenance(on *flow.Cluster, records []*kgo.Record) {
	var found findings
	var scope string
	var origins []string
	for _, r := range records {
		for _, h := range r.Headers {
			if h.Key != provenanceHeader {
				continue
			}
			scope = on.Name + "/" + r.Topic
			switch m := provenanceValue.FindSubmatch(h.Value); {
			case m == nil:
				found.add(Provenance, offsetmap.Warn, scope, "records carry Replicator's header %s in an unknown form", provenanceHeader)
			case string(m[1]) == on.ID && string(m[2]) == r.Topic:
				found.add(Provenance, offsetmap.Block, scope, "records have looped: Replicator's header says that they were copied from this same topic and cluster")
			default:
				origins = append(origins, fmt.Sprintf("topic %s of cluster %s", m[2], m[1]))
			}
		}
	}
	if len(origins) > 0 { // one finding, since any producer can write any number of headers
		found.add(Provenance, offsetmap.Warn, scope, "Replicator copied records from %s", english.Few(origins))
	}
	*f = append(*f, found.sorted()...)
}
