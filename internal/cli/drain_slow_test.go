//go:build slow

package cli

import (
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

func TestCutover_OfADirectoryWaitsAgainAfterADrainHasHalted(t *testing.T) {
	t.Parallel()
	j := &usersJob{Env: settest.Start(t), t: t}
	j.UseKeys()
	j.flink = j.AddJob("users", settest.SwapsPartitions)
	var recovered atomic.Bool
	j.Consume("billing", "users", func() bool { return j.flink.Running() || recovered.Load() })
	wantInOutput(t, j.initAll(""), `Add "drain: 5m" to`)
	shared := filepath.Join(j.Set.Dir, "shared.yaml")
	j.Edit(shared, "window:", "drain: 3s\nwindow:")
	draft := j.run(0, "", "cutover --dry-run")
	wantInOutput(t, draft, "until group billing has committed the last records of users")
	approve := "cutover --by li --approve " + submatches(`draft (sha256:\w+)`, draft)[0]
	halt := j.run(3, "", approve)
	wantInOutput(t, halt, "group billing has not committed", `- \{check: boundary/drain, scope: "group/billing"`,
		"^users: waiting up to 3s for group billing to commit the last", "--group billing`", "^hint: .*"+approve+", to wait again")
	wantInOutput(t, j.run(3, "", "status"), "^hint: .*The drain has halted: group billing")
	recovered.Store(true)
	wantInOutput(t, j.run(0, "", approve), "done and proven")

	recovered.Store(false)
	j.Edit(filepath.Join(j.Set.Dir, "users", "migration.yaml"), "flushTimeout: 30s", "flushTimeout: 100ms")
	wantInOutput(t, j.run(3, "users", "rollback"), "do not start Flink yet", "^hint: .* rollback, to wait again")
}
