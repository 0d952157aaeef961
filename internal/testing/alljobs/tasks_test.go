//go:build e2e && service

package alljobs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// TestTasksOfAnOperator does the rarer tasks with edits of the files and approvals alone.
func TestTasksOfAnOperator(t *testing.T) {
	s := startSite(t, 1)
	defer s.holdServers()
	s.cutOver(100_000)
	for _, task := range []event{
		{"skipped record", (*operator).skipRecord},
		{"skipped record inside a batch", (*operator).skipInsideBatch},
		{"rotated secret", (*operator).rotateSecret},
		{"other workers", (*operator).moveConnector},
		{"second cutover after an added topic", (*operator).cutOverAgain},
	} {
		t.Run(task.name, func(t *testing.T) {
			own := *s.stage
			own.T = t
			task.handle(&operator{stage: &own, site: s})
		})
	}
}

// approve runs the dry run of a command, and approves its digest. It returns the output of the dry run.
func (o *operator) approve(name string, command ...string) lab.Output {
	o.T.Helper()
	args := append([]string{"-f", fileOf(name)}, command...)
	draft := o.Run(0, append(args, "--dry-run")...)
	o.Run(0, append(args, "--by", "li", "--approve", o.Digest(draft))...)
	return draft
}

// wantExactCopy requires each record of the topics exactly once.
func (o *operator) wantExactCopy(topics ...string) {
	o.T.Helper()
	for _, topic := range topics {
		got := o.count([]route{{from: topic, to: topic}})
		if o.T.Logf("independent count of %s: %+v", topic, got); got.duplicated+got.foreign > 0 {
			o.T.Errorf("%s has %+v, want no other record", topic, got)
		}
	}
}

func (o *operator) skipRecord() {
	o.setTopicConfig(o.site.source, "orders", "max.message.bytes", "9000000")
	producer := client(o.T, o.Source, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(9_000_000))
	defer producer.Close()
	large := &kgo.Record{Topic: "orders", Value: make([]byte, 8_000_000)}
	must(o.T, producer.ProduceSync(o.T.Context(), large).FirstErr())
	o.awaitTask("orders", connectrest.StateFailed)
	o.wantText(o.Run(lab.AnyStatus, "-f", fileOf("orders"), "status"), "update --dry-run --repair")
	o.addWaivers("orders", o.Run(3, "-f", fileOf("orders"), "update", "--dry-run", "--repair"))
	o.approve("orders", "update", "--repair")
	o.Run(0, "-f", fileOf("orders"), "watch", "--from-start")
	o.wantText(o.Run(0, "-f", fileOf("orders"), "status"), fmt.Sprint("orders-0@", large.Offset))
	o.wantText(o.Run(0, "-f", directory, "status"), "accepted loss: 1 offset")
	o.checkCount()
}

// skipInsideBatch gets past a record without a key, for which a compacted target refuses its whole batch.
func (o *operator) skipInsideBatch() {
	const name = "payments"
	o.setTopicConfig(o.site.target, name, "min.compaction.lag.ms", "86400000")
	o.setTopicConfig(o.site.target, name, "cleanup.policy", "compact")
	o.stopByHand(name)
	o.load.write(10, name)
	must(o.T, o.load.producer.ProduceSync(o.T.Context(), &kgo.Record{Topic: name, Value: []byte(`{"id": 0, "name": "an order without a customer"}`)}).FirstErr())
	o.load.write(10, name)
	must(o.T, o.site.connect.Resume(o.T.Context(), name))
	o.awaitTask(name, connectrest.StateFailed)
	o.wantText(o.Run(0, "-f", fileOf(name), "update", "--dry-run", "--repair"), "batch.size to 0")
	o.configure(name, map[string]string{"producer.override.batch.size": "0", "producer.override.compression.type": "none"})
	digest := o.Digest(o.Run(0, "-f", fileOf(name), "update", "--dry-run", "--repair"))
	// The failed task or the gap may show first.
	o.wantText(o.Run(lab.AnyStatus, "-f", fileOf(name), "update", "--by", "li", "--approve", digest, "--repair"), "update --dry-run --repair")
	o.addWaivers(name, o.Run(3, "-f", fileOf(name), "update", "--dry-run", "--repair"))
	o.approve(name, "update", "--repair")
	o.checkCount()
}

// rotateSecret moves a login into a config provider, and replaces it there. Its worker is one that compares task configs by their resolved values.
func (o *operator) rotateSecret() {
	const name, key = "mails", "source.cluster.sasl.jaas.config"
	worker := o.StartWorker(o.T, lab.WorkerOptions{Version: "3.6.2", Group: "with-provider", OffsetFlushInterval: round, Properties: lab.Properties{
		"config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
	}})
	login := func(user string) string {
		return fmt.Sprintf(`org.apache.kafka.common.security.plain.PlainLoginModule required username=%q password=%q;`, user, password)
	}
	o.prepare(tick, &job{From: name})
	o.Run(0, "-f", fileOf(name), "init", "--start", "earliest", "--name", name, "--topics", name,
		"--source-bootstrap", o.Source.Bootstrap, "--target-bootstrap", o.Target.Bootstrap, "--connect", worker.RESTURL)
	defer func() { must(o.T, os.RemoveAll(filepath.Join(o.Dir, pathOf(name)))) }() // its worker ends too
	o.configure(name, map[string]string{
		"source.cluster.bootstrap.servers": o.Source.Login, "source.cluster.security.protocol": "SASL_PLAINTEXT", "source.cluster.sasl.mechanism": "PLAIN", key: login("mm2"),
	})
	o.addWaivers(name, o.Run(3, "-f", fileOf(name), "update", "--dry-run")) // the program itself has no login for that address
	o.approve(name, "update")

	o.Write("secrets", "login="+login("unknown"))
	o.configure(name, map[string]string{key: "${file:" + filepath.Join(o.Dir, "secrets") + ":login}"})
	o.Run(6, "-f", fileOf(name), "update", "--by", "li", "--approve", o.Digest(o.Run(0, "-f", fileOf(name), "update", "--dry-run")))
	o.Write("secrets", "login="+login("mm2"))
	o.approve(name, "update")
	o.configure(name, map[string]string{"flinkmm2.restart": "1"}) // only now do the tasks get the reference
	o.approve(name, "update")

	o.Write("secrets", "login="+login("rotated"))
	o.configure(name, map[string]string{"flinkmm2.restart": "2"})
	if draft := o.approve(name, "update"); strings.Contains(draft.Stderr, "unknown key") {
		o.T.Error("the dry run warns of the key that restarts the tasks")
	}
	o.site.permit(o.T, kadm.NewACLs().Topics(name).Deny("User:mm2").Operations(kadm.OpAll))
	time.Sleep(2 * time.Second) // the load writes records that the old login cannot read
	o.wantExactCopy(name)
}

func (o *operator) moveConnector() {
	other := o.StartWorker(o.T, lab.WorkerOptions{Group: "other", OffsetFlushInterval: round})
	o.setState("clicks", "stopped")
	o.approve("clicks", "update")
	o.Write(fileOf("clicks"), regexp.MustCompile(`urls: .*`).ReplaceAllString(o.Read(fileOf("clicks")), fmt.Sprintf("urls: [%q]", other.RESTURL)))
	o.setState("clicks", "running")
	o.wantText(o.approve("clicks", "update"), "exactly where it was stopped")
	o.Run(0, "-f", fileOf("clicks"), "watch")
	o.wantExactCopy("clicks")
}

func (o *operator) cutOverAgain() {
	const name = "ledger"
	o.prepare(tick, &job{From: "grants"})
	o.configure(name, map[string]string{"topics": "ledger,grants"})
	o.approve(name, "update")
	savepoint := filepath.Join(o.T.TempDir(), "rollback")
	o.Run(0, "-f", fileOf(name), "rollback", "--rewrite-savepoint", savepoint, "--flink-stopped", "stopped-with-savepoint", "--reason", "Flink lists no job")
	must(o.T, o.site.flink[name].Restore(o.site.T.Context(), savepoint))
	must(o.T, o.site.flink[name].CatchUp(o.T.Context()))
	o.wantText(o.Run(8, "-f", fileOf(name), "status"), "nothing has copied topic grants")

	o.configure(name, map[string]string{"topics": "ledger"})
	o.approve(name, "cutover")
	o.wantText(o.Run(8, "-f", fileOf(name), "status"), "nothing has copied topic grants")
	o.configure(name, map[string]string{"topics": "ledger,grants"})
	o.approve(name, "update")
	o.Run(0, "-f", fileOf(name), "watch")
	o.Run(0, "-f", fileOf(name), "status")
	o.wantExactCopy(name, "grants")
}
