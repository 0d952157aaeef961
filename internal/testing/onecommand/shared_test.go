//go:build e2e

package onecommand

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// shareTheTarget adds a transactional producer on the target, and a job with the same name that copies a second region.
// It replaces both jobs in one directory, and returns the second one to Flink.
func shareTheTarget(m *migration) {
	t, topic := m.T, m.job.From
	north := lab.Start(t, lab.Options{BrokersOnly: true, TargetID: "bm9ydGgtY2x1c3Rlci0wMQ"}).Target
	createTopic(t, north, topic, m.load.partitions)
	northern := load{topic: topic, label: " north", partitions: m.load.partitions, backlog: 10, perSecond: 20, every: 200 * time.Millisecond}
	local := northern
	local.label = " local"
	local.transactional = true
	m.stopLoads = append(m.stopLoads, northern.start(t, north), local.start(t, m.Target))
	job := m.job
	job.Source = north.Bootstrap
	job.Group = "north-" + m.prefix
	// submit returns when Flink's metrics show that the job copies.
	submit := func() string {
		id := m.session.Submit(t, job)
		harness.Await(t, "the northern job to copy", func() bool {
			assessed := m.Run(0, "assess", "--flink", m.flink, "--job", id, "--source-bootstrap", north.Bootstrap, "--target-bootstrap", m.Target.Bootstrap)
			return strings.Contains(assessed.Stdout, "copies exactly")
		})
		return id
	}
	m.addRegion("north", north, submit())
	m.addRegion("east", m.Source, m.jobID)

	digest := m.Digest(m.Run(0, "-f", "all", "cutover", "--dry-run"))
	m.expect(m.Run(0, "-f", "all", "cutover", "--by", "li", "--approve", digest).Stdout, "east, north: The connector has caught up")
	m.Run(0, "-f", "all", "status")
	m.Run(0, "-f", "all", "watch")
	job.Restore = filepath.Join(m.Dir, "back")
	m.Run(0, "-f", "all/north", "rollback", "--rewrite-savepoint", job.Restore, "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted", "--by", "li")
	submit()
	m.Run(0, "-f", "all/east", "status")

	for _, stop := range m.stopLoads {
		stop()
	}
	want := orders(t, m.Source, topic)
	maps.Copy(want, orders(t, north, topic))
	harness.Await(t, "the target to have each record of both regions once", func() bool {
		got := orders(t, m.Target, topic)
		maps.DeleteFunc(got, func(o order, _ int) bool { return strings.Contains(o.Name, local.label) })
		return maps.Equal(got, want)
	})
	t.Logf("the target has each of %d records once", len(want))
}

// addRegion writes the migration of one region, and edits only the attestations and the statement.
func (m *migration) addRegion(name string, source *lab.Broker, jobID string) {
	m.T.Helper()
	region := &user{Site: m.In(m.T, filepath.Join(m.Dir, "all", name))}
	must(m.T, os.MkdirAll(region.Dir, 0o700))
	region.Run(0, "init", "--name", name, "--flink", m.flink, "--job", jobID, "--connect", m.Worker.RESTURL,
		"--source-bootstrap", source.Bootstrap, "--target-bootstrap", m.Target.Bootstrap)
	region.attest()
	region.Edit(migrationFile, "# sharedTargets:", "sharedTargets:", "flushTimeout: 30s", "flushTimeout: 5s")
}
