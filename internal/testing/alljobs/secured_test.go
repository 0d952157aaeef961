//go:build e2e

package alljobs

import (
	"path/filepath"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const oldestKafka, newestWithZooKeeperOnly = "2.4.1", "2.8.2"

func TestSecuredCutoverOnOldBrokers(t *testing.T) {
	cutOverSecured(t, oldestKafka, newestWithZooKeeperOnly)
}

// cutOverSecured follows the manual from the ACLs to a rollback, for three plain jobs and an exactly-once job.
// It returns the pauses of the plain jobs.
func cutOverSecured(t *testing.T, sourceVersion, targetVersion string) (pauses []float64) {
	s := newSecured(t, sourceVersion, targetVersion)
	defer s.holdServers()
	exactlyOnce := &job{From: "payments", Guarantee: offsetmap.SinkExactlyOnce}
	jobs := append(plainJobs("orders", 3), exactlyOnce)
	s.prepare(tick, jobs...)
	s.startJobs(jobs...)
	s.describe(jobs...)
	s.says(s.Run(0, "-f", directory, "acls", "--missing"), "no missing ACLs")

	done := s.Run(0, s.approval(directory, "cutover")...)
	s.says(done)
	if pauses = pausesIn(t, done); len(pauses) != len(jobs) {
		t.Fatalf("the pauses are %v, want one for each job", pauses)
	}
	t.Logf("the pauses are %v s; the last job is exactly-once", pauses)
	s.Run(0, "-f", directory, "status")
	s.checkCount(routesOf(jobs...)...)
	if connectors := get[[]string](t, s.Worker.RESTURL+"/connectors"); len(connectors) != len(jobs) {
		t.Errorf("the workers have the connectors %q, want one for each job", connectors)
	}

	s.Edit(filepath.Join(dirOf(exactlyOnce), "migration.yaml"), "flushTimeout: 30s", "flushTimeout: 5s")
	exactlyOnce.Restore = filepath.Join(t.TempDir(), "rollback")
	s.says(s.Run(0, "-f", dirOf(exactlyOnce), "rollback", "--rewrite-savepoint", exactlyOnce.Restore, "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted"))
	s.flink.Submit(t, exactlyOnce.Copy)
	s.checkCount(routesOf(exactlyOnce)...)
	return pauses[:3]
}
