//go:build e2e && secured

package alljobs

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A onceCopy is an exactly-once job on two workers with exactly-once support. It reads with
// read_uncommitted, so its connector cannot require that support.
type onceCopy struct {
	*secured
	job     *job
	name    string
	connect *connectrest.Client
}

func TestSecuredExactlyOnce(t *testing.T) {
	s := newSecured(t, oldestKafka, oldestKafka)
	defer s.holdServers()
	// The delay keeps the task of a frozen worker from being replaced, which would fence it.
	s.workerSettings = lab.Properties{
		"exactly.once.source.support": "enabled", "session.timeout.ms": "6000", "heartbeat.interval.ms": "1000", "scheduled.rebalance.max.delay.ms": "30000",
	}
	c := &onceCopy{secured: s, name: "copy-payments", job: &job{From: "payments", Guarantee: offsetmap.SinkExactlyOnce}}
	s.prepare(tick, c.job)
	s.startJobs(c.job)
	var err error
	c.connect, err = connectrest.New(s.Worker.RESTURL)
	must(t, err)

	c.cutOver()
	c.skipRecord()
	c.stopWithFrozenWorker()
	c.repairGap()
}

func (c *onceCopy) file() string { return filepath.Join(dirOf(c.job), "migration.yaml") }

// update approves an update, and returns the output of its dry run.
func (c *onceCopy) update(status int, flags ...string) lab.Output {
	c.T.Helper()
	args := append([]string{"-f", c.file(), "update"}, flags...)
	draft := c.Run(0, append(args, "--dry-run")...)
	c.Run(status, append(args, "--by", "li", "--approve", c.Digest(draft))...)
	return draft
}

func (c *onceCopy) awaitTask(what string, is func(connectrest.TaskStatus) bool) {
	await(c.T, what, func() bool {
		status, err := c.connect.Status(c.T.Context(), c.name)
		return err == nil && slices.ContainsFunc(status.Tasks, is)
	})
}

// wantLagSince requires an exact lag that includes a record that was written before a moment.
func (c *onceCopy) wantLagSince(moment time.Time) {
	c.T.Helper()
	least := time.Since(moment).Truncate(time.Second).Seconds()
	got := decode[struct {
		LagSeconds      float64
		LagIsUpperBound bool
	}](c.T, []byte(c.Run(lab.AnyStatus, "-f", c.file(), "status", "-o", "json").Stdout))
	if got.LagSeconds == 0 || got.LagSeconds < least || got.LagIsUpperBound {
		c.T.Errorf("the status has %+v, want an exact lag of at least %v s", got, least)
	}
}

// cutOver first meets a denial of the connector's transactional id, which the trial connectors do not use.
func (c *onceCopy) cutOver() {
	c.describe(c.job)
	c.Edit(c.file(), "flushTimeout: 30s", "flushTimeout: 2s")
	c.says(lab.Output{Stdout: c.Read(filepath.Join(dirOf(c.job), "connector.json"))}, `"exactly.once.support": "requested"`)
	c.says(c.Run(0, "-f", directory, "acls", "--missing"), "no missing ACLs")

	denial := func(action string) {
		lab.RunScripts(c.T, strings.Fields("kafka.admin.AclCommand --force --bootstrap-server "+c.Target.Bootstrap+" "+action+
			" --deny-principal User:mm2 --operation Write --transactional-id connect-"+c.name+"-0"))
	}
	denial("--add")
	unwaived := c.Read(c.file())
	c.waiveAll(c.Run(3, "-f", c.file(), "cutover", "--dry-run"))
	c.says(c.Run(3, c.approval(c.file(), "cutover")...), "the job keeps running", "transactional ids")
	denial("--remove")
	c.Write(c.file(), unwaived)
	c.Run(0, c.approval(c.file(), "cutover")...)
	c.Run(0, "-f", c.file(), "status")
	c.checkCount(routesOf(c.job)...)
}

// waiveAll adds the waivers that a refusal has printed.
func (c *onceCopy) waiveAll(refusal lab.Output) {
	waivers := strings.Join(regexp.MustCompile(`- \{check: .*\}`).FindAllString(refusal.Stderr, -1), "\n  ")
	waivers = strings.NewReplacer(`by: ""`, "by: li", `reason: ""`, "reason: it is intended").Replace(waivers)
	c.Write(c.file(), c.Read(c.file())+"\naccept:\n  "+waivers+"\n")
}

func (c *onceCopy) stopByHand() {
	must(c.T, c.connect.Stop(c.T.Context(), c.name))
	_, err := c.connect.AwaitStopped(c.T.Context(), c.name)
	must(c.T, err)
}

// skipRecord follows the advice for a record that the target refuses in the middle of a transaction.
func (c *onceCopy) skipRecord() {
	topic := c.job.From
	admin := kadm.NewClient(client(c.T, c.Target))
	defer admin.Close()
	compact := []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact")}, {Name: "min.compaction.lag.ms", Value: new("86400000")}}
	_, err := admin.AlterTopicConfigs(c.T.Context(), compact, topic)
	must(c.T, err)
	c.stopByHand()
	c.load.write(20, topic)
	withoutKey := &kgo.Record{Topic: topic, Value: []byte(`{"id": 0, "name": "an order without a customer"}`)}
	must(c.T, c.load.producer.ProduceSync(c.T.Context(), withoutKey).FirstErr())
	written := time.Now()
	must(c.T, c.connect.Resume(c.T.Context(), c.name))
	c.awaitTask("a failed task", func(t connectrest.TaskStatus) bool { return t.State == connectrest.StateFailed })
	c.wantLagSince(written)

	advice := c.Run(0, "-f", c.file(), "update", "--dry-run", "--repair")
	c.says(advice, "aborts its whole transaction")
	configFile := filepath.Join(dirOf(c.job), "connector.json")
	tuned := c.Read(configFile)
	for _, setting := range regexp.MustCompile(`(source\.consumer\.[a-z.]+)\s+to\s+(\w+)`).FindAllStringSubmatch(advice.Stdout+advice.Stderr, -1) {
		c.configure(c.name, map[string]string{setting[1]: setting[2]})
	}
	c.update(lab.AnyStatus, "--repair") // the task fails again, now on that record alone
	c.waiveAll(c.Run(3, "-f", c.file(), "update", "--dry-run", "--repair"))
	c.Write(configFile, tuned)
	c.update(0, "--repair")
	c.says(c.Run(0, "-f", c.file(), "status"), fmt.Sprint(topic, "-0@", withoutKey.Offset))
	c.checkCount(routesOf(c.job)...)
	_, err = admin.AlterTopicConfigs(c.T.Context(), []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("delete")}}, topic)
	must(c.T, err)
}

// stopWithFrozenWorker requires that a worker that returns after a stop commits nothing.
func (c *onceCopy) stopWithFrozenWorker() {
	second := c.StartWorker(c.T, lab.WorkerOptions{Group: "connect", Properties: c.workerSettings})
	c.configure(c.name, map[string]string{"tasks.max": "2"})
	c.update(0)
	c.awaitTask("a task on the second worker", func(t connectrest.TaskStatus) bool {
		return t.State == connectrest.StateRunning && strings.HasSuffix(second.RESTURL, t.WorkerID)
	})
	c.checkCount(routesOf(c.job)...)
	second.Suspend(c.T)
	c.load.write(10, c.job.From)
	frozen := time.Now()
	await(c.T, "the workers to miss the frozen one", func() bool { return strings.Contains(c.Worker.Log(), "rebalance delay: 30000") })
	c.wantLagSince(frozen)

	running := c.Read(c.file())
	c.Write(c.file(), regexp.MustCompile(`\nconnector:.*`).ReplaceAllString(running, "\nconnector:\n  state: stopped"))
	c.update(0)
	before, err := c.connect.Offsets(c.T.Context(), c.name)
	must(c.T, err)
	logged := len(second.Log())
	second.Continue(c.T)
	await(c.T, "the frozen worker to rejoin", func() bool {
		return strings.Contains(second.Log()[logged:], "Finished starting connectors and tasks")
	})
	after, err := c.connect.Offsets(c.T.Context(), c.name)
	must(c.T, err)
	must(c.T, connectrest.DiffOffsets(before, after))
	c.T.Logf("the frozen task has met %q", regexp.MustCompile(`ProducerFenced\w+|InvalidProducerEpoch\w+`).FindString(second.Log()[logged:]))
	c.Write(c.file(), running)
	c.update(0)
	c.checkCount(routesOf(c.job)...)
}

// repairGap makes the connector skip records, and requires that the repair announces as many duplicates as it writes.
func (c *onceCopy) repairGap() {
	const later = 7
	topic := c.job.From
	c.load.end(topic)
	c.stopByHand()
	c.load.write(10*partitions, topic)
	ends, err := kadm.NewClient(c.load.producer).ListEndOffsets(c.T.Context(), topic)
	must(c.T, err)
	must(c.T, c.connect.AlterOffsets(c.T.Context(), c.name, []connectrest.Offset{{
		Partition: fmt.Appendf(nil, `{"cluster": "source", "partition": 1, "topic": %q}`, topic),
		Offset:    fmt.Appendf(nil, `{"offset": %d}`, ends[topic][1].Offset-later-1),
	}}))
	must(c.T, c.connect.Resume(c.T.Context(), c.name))
	await(c.T, "a failed proof", func() bool { return c.Run(lab.AnyStatus, "-f", c.file(), "watch").Status == 7 })
	c.says(c.update(0, "--repair"), fmt.Sprint("duplicates at least ", later, " records"))
	c.load.write(partitions, topic)
	if got := c.count(routesOf(c.job)); got.duplicated != later {
		c.T.Errorf("the independent count is %+v, want %d duplicates", got, later)
	}
	c.Run(0, "-f", c.file(), "status")
}

func TestSecuredExactlyOnceOnWorkersOfTheSource(t *testing.T) {
	s := newSecured(t, oldestKafka, oldestKafka)
	defer s.holdServers()
	// Before init, the printed ACLs are for workers that belong to the target.
	s.allow(s.Source, "mm2", "--operation All --resource-pattern-type prefixed --topic connect --group connect --transactional-id connect-cluster")
	s.allow(s.Source, "tool", "--operation Describe --group connect")
	s.workerSettings = lab.Properties{"exactly.once.source.support": "enabled"}
	for key, value := range s.login(source, "mm2", passwordOf("mm2")) {
		for _, prefix := range []string{"", "producer.", "consumer.", "admin."} {
			s.workerSettings[prefix+key] = value
		}
	}
	j := &job{From: "refunds", Guarantee: offsetmap.SinkExactlyOnce, Consumer: map[string]string{"isolation.level": "read_committed"}}
	s.prepare(tick, j)
	s.startJobs(j)

	const file = "migration.yaml"
	s.Run(0, append([]string{"init", "--job", "copy-refunds", "--isolation", "read_committed", "--workers-on-source"}, s.initFlags("tool")...)...)
	s.says(lab.Output{Stdout: s.Read("connector.json")}, `"exactly.once.support": "required"`)
	s.Attest(file)
	s.Edit(file, "flushTimeout: 30s", "flushTimeout: 2s")

	// These workers cannot delete the offsets of a rehearsal, or of a cutover that is rolled back before the start.
	s.Run(0, "-f", file, "rehearse")
	applied := s.Run(0, "-f", file, "cutover", "--no-start")
	s.says(s.Run(0, "-f", file, "rollback"), "never started")
	j.Restore = regexp.MustCompile(`\S+/savepoint-[\w-]+`).FindString(applied.Stdout)
	s.flink.Submit(t, j.Copy)
	s.checkCount(routesOf(j)...)

	s.Run(0, s.approval(file, "cutover")...)
	s.checkCount(routesOf(j)...)
	j.Restore = filepath.Join(t.TempDir(), "rollback")
	s.Run(0, "-f", file, "rollback", "--rewrite-savepoint", j.Restore, "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted")
	s.flink.Submit(t, j.Copy)
	s.checkCount(routesOf(j)...)
}
