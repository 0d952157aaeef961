//go:build slow

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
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
	wantInOutput(t, halt, "group billing is still", `- \{check: boundary/drain, scope: "group/billing"`,
		"^users: waiting up to 3s for group billing to commit the last", "--group billing`", "^hint: .*"+approve+", to wait again")
	wantInOutput(t, j.run(3, "", "status"), "^hint: .*The drain has halted: group billing")
	recovered.Store(true)
	wantInOutput(t, j.run(0, "", approve), "done and proven. Copying paused for")

	recovered.Store(false)
	j.Edit(filepath.Join(j.Set.Dir, "users", "migration.yaml"), "flushTimeout: 30s", "flushTimeout: 100ms")
	wantInOutput(t, j.run(3, "users", "rollback"), "the connector was not stopped", "^hint: .* rollback, to wait again")
}

func TestDrain_OfASharedFileSkipsAnAbandonedGroupAndTakesAWaiverFromGo(t *testing.T) {
	t.Parallel()
	j := newUsersJob(t, 2, "delete") // billing has read nothing
	j.must(j.target.ProduceSync(t.Context(), &kgo.Record{Topic: "users", Value: []byte("old"), Timestamp: time.Now().Add(-2 * time.Hour)}).FirstErr())
	j.start(hashesKeys(2))
	var isDown atomic.Bool
	j.Consume("audit", "users", func() bool { return !isDown.Load() })
	const shared = "drain: 3s\nwindow: 20ms\nattest: {by: li, autoRestartOff: {value: true}, maxDuplicates: {value: 0}}\n"
	j.must(os.WriteFile(filepath.Join(j.Set.Dir, "shared.yaml"), []byte(shared), 0o600))
	wantInOutput(t, j.run(0, "", "init --all --flink "+j.flink.URL), "written: ready")
	wantInOutput(t, j.run(0, "users", "cutover --dry-run"), "until group audit has committed", "The drain skips group billing")

	isDown.Store(true)
	j.write(true)
	j.must(j.flink.CatchUp(t.Context()))
	w, err := workspace.Open(filepath.Join(j.Set.Dir, "users", "migration.yaml"), workspace.Options{})
	j.must(err)
	defer w.Close()
	if _, err := w.DryRun(t.Context()); err == nil || !strings.Contains(err.Error(), "group audit is still") {
		t.Fatalf("got %v, want a refusal that names the group", err)
	}
	j.must(w.Waive(offsetmap.Acceptance{Check: "boundary/drain", Scope: "group/audit", By: "li", Reason: "it is down"}))
	_, err = w.DryRun(t.Context())
	j.must(err)
}

func TestRollback_DrainsATopicThatThePatternSelectedLater(t *testing.T) {
	t.Parallel()
	j := &usersJob{Env: settest.Start(t, connecttest.WithTopicRefreshInterval(100*time.Millisecond)), t: t}
	j.UseKeys()
	setup, path := j.Setup(), filepath.Join(j.Set.Dir, "users", "migration.yaml")
	setup.Flink = j.AddJob("users", settest.SwapsPartitions).URL
	setup.Job = "users"
	setup.TopicPattern = "users.*"
	_, err := workspace.Init(t.Context(), path, setup, workspace.Options{})
	j.must(err)
	j.Edit(path, "\nflink:\n", "\nwindow: 20ms\ndrain: 1s\nflink:\n")
	j.run(0, "users", "cutover --by li --approve "+submatches(`draft (sha256:\w+)`, j.run(0, "users", "cutover --dry-run"))[0])

	j.CreateTopic(j.Target, "users-eu")
	j.AddTopic("users-eu")
	j.CheckCopy("users-eu", j.Target, "users-eu")
	var committed kadm.Offsets
	committed.AddOffset("users-eu", 0, 0, -1)
	j.must(kadm.NewClient(j.connect(j.Target)).CommitAllOffsets(t.Context(), "billing", committed))
	wantInOutput(t, j.run(3, "users", "rollback"), `group billing is still \d+ offsets behind in topic users-eu`)
}

func TestDrain_LeavesOutACompactedTopicThatWasReplaced(t *testing.T) {
	t.Parallel()
	j := newUsersJob(t, 5, "compact") // billing has read nothing
	j.start(hashesKeys(5))
	j.initAll("drain: 1s\naccept: [{check: consumers/compacted-keys, scope: users, reason: no consumer reads it}]")
	j.run(0, "users", "cutover --dry-run")
}
