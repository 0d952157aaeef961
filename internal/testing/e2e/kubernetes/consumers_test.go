package kubernetes

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
)

func TestDraft_ListsWhatConsumersWillSeeInTheLogAndTheStatus(t *testing.T) {
	const warning = `Warning: Records will have no key, .* No consumer group was found\.$`
	r := newRelease(t)
	r.add("orders", func(cfg *flinktest.Config) {
		cfg.Change = func(record *kgo.Record) bool {
			record.Key = record.Value
			return true
		}
	})
	r.run("orders draft", 0, "^  - "+warning)
	r.follow(r.awaitStatus("orders.draft", "^consumers: "+warning))
	r.run("orders approve", 0, "done and proven")
}
