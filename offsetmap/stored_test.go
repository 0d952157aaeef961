package offsetmap_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// storedPlans are the files in testdata/kept, which earlier versions wrote. No flag regenerates
// them, because a rollback may happen days after an upgrade. Add a file when the format is
// extended.
var storedPlans = map[string]struct{ digest, writes string }{
	"v1-every-rule.json": {
		"sha256:da032d5e06d9e98df3741960b4b325f30625aefac98dea4f454036476f685176",
		"ledger.eu_v1-0 set 9007199254740992, orders-0 set 999, orders-1 clear, orders-2 set 499, orders-3 clear, orders-4 clear, orders-5 set 19, orders-6 set 299, orders-7 set 59",
	},
	"v1-savepoint-and-group.json": {
		"sha256:fee640ce1faf6a2906e2d3372594b8778f451595f0d96e237b0113992b6e14ee",
		"orders-0 set 19, orders-1 set 31, orders-2 clear, orders-3 clear, orders-4 clear",
	},
}

func TestPlansOfEarlierVersionsAreRead(t *testing.T) {
	if files, err := os.ReadDir("testdata/kept"); err != nil || len(files) != len(storedPlans) {
		t.Errorf("testdata/kept has %d files, this test knows %d: %v", len(files), len(storedPlans), err)
	}
	for name, want := range storedPlans {
		t.Run(name, func(t *testing.T) {
			raw, err := os.ReadFile("testdata/kept/" + name)
			if err != nil {
				t.Fatal(err)
			}
			p, err := offsetmap.ReadPlan(bytes.NewReader(raw))
			if err != nil {
				t.Fatal(err)
			}
			var writes []string
			for _, r := range p.Body.Rows {
				writes = append(writes, fmt.Sprint(r.TopicPartition, " ", r.Write))
			}
			diff(t, want.digest, p.Digest)
			diff(t, want.writes, strings.Join(writes, ", "))
			diff(t, string(raw), string(encode(t, p)))
		})
	}
}
