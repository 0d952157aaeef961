package compat_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// scratchCopy copies a stored file to a place where a test may change it.
func scratchCopy(t *testing.T, stored string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), filepath.Base(stored))
	if err := os.WriteFile(path, read(t, stored), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func access(t *testing.T, address string) migration.Cluster {
	t.Helper()
	options := []kgo.Opt{kgo.SeedBrokers(address)}
	admin := must(kadm.NewOptClient(options...))
	t.Cleanup(admin.Close)
	return migration.Cluster{Admin: admin, Options: options}
}

func TestCompareResumesFromAStoredCheckpoint(t *testing.T) {
	t.Parallel()
	const stored = "testdata/55ed8d94/compare.checkpoint.json"
	// These are the clusters that the release compared. Kafka 2.7 has no topic ids, which are random.
	stamp, withoutIDs := time.Now(), kfake.MaxVersions(kversion.V2_7_0())
	source, toSource := cluster(t, "the-source", 5, stamp, withoutIDs)
	target, toTarget := cluster(t, "the-target", 5, stamp, withoutIDs)
	toSource(0, 0, 1200)
	toTarget(0, 0, 1100)
	toTarget(0, 1095, 1200)
	o := compare.Options{
		Source: []kgo.Opt{kgo.SeedBrokers(source)}, Target: []kgo.Opt{kgo.SeedBrokers(target)},
		Topics: map[string]string{"orders": "orders"}, Checkpoint: scratchCopy(t, stored),
	}
	must(compare.Run(t.Context(), o))
	// A complete round notes its end and its time, the leader epochs, and that the source has shown records.
	added := regexp.MustCompile(` *"complete(At)?": \d+,\n|,\n *"hasRecords": true| *"epochs": \{[^}]*\},\n`)
	wantUnchanged(t, read(t, stored), added.ReplaceAll(read(t, o.Checkpoint), nil))

	// Only the checkpoint knows the records that retention removes.
	var expired kadm.Offsets
	expired.AddOffset("orders", 0, 100, -1)
	admin := must(kadm.NewOptClient(o.Source...))
	defer admin.Close()
	if err := must(admin.DeleteRecords(t.Context(), expired)).Error(); err != nil {
		t.Fatal(err)
	}
	toSource(0, 1200, 1210)
	toTarget(0, 1200, 1210)
	o.Checkpoint = scratchCopy(t, stored)
	want := compare.Counts{Records: 1210, Copied: 1210, Duplicates: 5}
	if r := must(compare.Run(t.Context(), o)); r.Counts != want {
		t.Errorf("the resumed comparison counts %+v, want %+v", r.Counts, want)
	}
}

// The journal has a draft, a failed stop, a successful stop, the start and a proof.
func TestStatusReplaysAStoredJournalWithStopEntries(t *testing.T) {
	t.Parallel()
	source, _ := cluster(t, "the-source", 2, time.Now())
	target, _ := cluster(t, "the-target", 2, time.Now())
	worker := must(connecttest.NewWorker(t.Context(), []string{target}))
	t.Cleanup(worker.Close)
	connect, plan := must(connectrest.New(worker.URL)), must(migration.ReadPlan("testdata/55ed8d94/plan.json"))
	must(connect.Create(t.Context(), connectrest.CreateRequest{Name: plan.Body.Connector.Name, Config: connectrest.Config{
		"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": "orders",
		"source.cluster.alias": "source", "source.cluster.bootstrap.servers": source, "target.cluster.bootstrap.servers": target,
	}}))
	m := must(migration.New(migration.Config{
		Source: access(t, source), Target: access(t, target), Connect: connect, Connector: plan.Body.Connector.Name,
		Journal: journal.NewFile(scratchCopy(t, "testdata/55ed8d94/journal.jsonl")),
	}))
	s := must(m.Status(t.Context(), plan))
	for deadline := time.Now().Add(time.Minute); s.Stage == migration.StageUnknown && time.Now().Before(deadline); {
		time.Sleep(50 * time.Millisecond) // a new connector has no status yet
		s = must(m.Status(t.Context(), plan))
	}
	// These topics are not those of the release, which outdates its proof.
	if s.Savepoint == "" || s.LastProofAt.IsZero() || s.LastProof != "outdated" || !strings.Contains(s.Why[0], "orders was recreated") {
		t.Errorf("got %+v, want the journal's savepoint and the time of its proof", s)
	}
}
