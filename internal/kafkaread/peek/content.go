package peek

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/proof"
)

// Content returns a function whose results are equal for a record and its copy, by the
// proof's comparison. The function is for one goroutine.
func Content(timestamps proof.Timestamps) func(*kgo.Record) proof.Print {
	digester := proof.NewDigester(proof.Ignore{})
	return func(r *kgo.Record) proof.Print {
		anywhere := *r
		anywhere.Offset = 0
		return digester.Print(&anywhere, timestamps)
	}
}
