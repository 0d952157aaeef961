//go:build slow

package migration_test

import (
	"strings"
	"sync"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration"
)

func TestCutoverIsKilledAtEveryPoint(t *testing.T) {
	t.Parallel()
	for deployment := range deployments {
		t.Run(deployment, func(t *testing.T) {
			t.Parallel()
			j, draft := approvedUnderLoad(t, deployment)
			var mu sync.Mutex
			var points []string
			p := j.process()
			p.at = func(point string) {
				mu.Lock()
				defer mu.Unlock()
				points = append(points, point)
			}
			p.reach(migration.StageProven, draft)
			j.wantExactCopy(1)
			for _, point := range points {
				t.Run(strings.ReplaceAll(point, "/", "_"), func(t *testing.T) {
					t.Parallel()
					// How often Flink is polled differs between runs.
					if !killAndRunAgain(t, deployment, point) && !strings.Contains(point, "Flink GET") {
						t.Error("the cutover did not come to that point")
					}
				})
			}
		})
	}
}
