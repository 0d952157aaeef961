//go:build e2e && secured

package alljobs

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var statusFor = flag.Duration("secured.status", 20*time.Minute, "how long status is called under transactions and bursts")

func TestSecuredPausesOnOldAndNewBrokers(t *testing.T) {
	medians := map[string]float64{}
	for _, versions := range [][2]string{{"", ""}, {oldestKafka, newestWithZooKeeperOnly}, {oldestKafka, oldestKafka}} {
		t.Run("target="+versions[1], func(t *testing.T) {
			pauses := slices.Sorted(slices.Values(cutOverSecured(t, versions[0], versions[1])))
			medians[versions[1]] = pauses[len(pauses)/2]
		})
	}
	t.Logf("the median pause in seconds, by the target's version (the newest has none): %v", medians)
	const printedAs = 0.05 // the program rounds to tenths of a second
	for version, pause := range medians {
		if newest, hasRun := medians[""]; hasRun && pause-printedAs > 2*(newest+printedAs) {
			t.Errorf("the pause is %.1f s on a target of %s, and %.1f s on the newest: want at most twice that", pause, version, newest)
		}
	}
}

func TestSecuredLoginsAndPermissions(t *testing.T) {
	s := newSecured(t, oldestKafka, newestWithZooKeeperOnly)
	defer s.holdServers()
	jobs := plainJobs("orders", 2)
	s.prepare(tick, jobs...)
	s.startJobs(jobs...)

	s.describeWithNarrowLogin(jobs[0])
	s.describe(jobs...)
	s.failTrials(jobs[0])
	s.recoverFailedStart(jobs[1], jobs[0])
	added := s.addTopic(jobs[0])
	s.rotateTargetSecret(jobs[0])
	s.checkCount(append(routesOf(jobs...), added)...)
}

// describeWithNarrowLogin runs init with a login that may not see the other job's topic.
func (s *secured) describeWithNarrowLogin(j *job) {
	s.grant(s.Run(0, append([]string{"acls", "--topics", j.From}, loginFlags("narrow")...)...).Stdout)
	o := s.Run(0, append([]string{"-f", "narrow/migration.yaml", "init", "--job", j.id}, s.initFlags("narrow")...)...)
	s.says(o, "Verdict: ready")
}

// failTrials breaks one thing at a time that only the workers use, and then cuts over.
func (s *secured) failTrials(j *job) {
	approve := s.approval(dirOf(j), "cutover")
	keepsRunning := func(texts ...string) {
		s.T.Helper()
		s.says(s.Run(3, approve...), append(texts, "the job keeps running", "connector/trial")...)
		if state, left := s.state(j), get[[]string](s.T, s.Worker.RESTURL+"/connectors"); state != "RUNNING" || len(left) > 0 {
			s.T.Fatalf("the job is %s, and the workers have the connectors %q: want it running, and none", state, left)
		}
	}
	for _, side := range []string{source, target} {
		s.setSecret(side, "mm2", "made-up-mistake")
		keepsRunning(side + ".cluster.sasl.jaas.config")
		s.setSecret(side, "mm2", passwordOf("mm2"))
	}

	truststore := s.path("connector-truststore.p12")
	must(s.T, os.Rename(truststore, truststore+".moved"))
	keepsRunning("target.cluster.ssl.truststore.location", "connector-truststore.p12")
	must(s.T, os.Rename(truststore+".moved", truststore))

	s.door.isShut.Store(true)
	keepsRunning("source.cluster.bootstrap.servers")

	// The trial cannot end while the door is shut, so a kill leaves its connectors.
	running, kill := context.WithCancel(s.T.Context())
	go func() {
		defer kill()
		for running.Err() == nil {
			if listed, _ := call(running, "GET", s.Worker.RESTURL+"/connectors"); strings.Count(string(listed), "flinkmm2-trial") == 2 {
				return
			}
			time.Sleep(100 * time.Millisecond)
		}
	}()
	s.RunUntil(running, lab.Killed, approve...)
	s.door.isShut.Store(false)
	s.says(s.Run(0, approve...), "done and proven")
	if connectors := get[[]string](s.T, s.Worker.RESTURL+"/connectors"); len(connectors) != 1 {
		s.T.Errorf("the workers have the connectors %q, want only the real one", connectors)
	}
	s.checkCount(routesOf(j)...)
}

// recoverFailedStart waives the trial, so that a wrong password shows only after the stop.
func (s *secured) recoverFailedStart(j, healthy *job) {
	file := filepath.Join(dirOf(j), "migration.yaml")
	s.Write(file, s.Read(file)+"accept:\n  - {check: connector/trial, scope: copy, by: li, reason: it was tried by hand}\n")
	s.setSecret(source, "mm2", "made-up-mistake")
	approve := s.approval(dirOf(j), "cutover")
	s.says(s.Run(6, approve...), "check its login to the source")
	s.says(s.Run(6, "-f", dirOf(j), "status"), "has no tasks")
	s.says(s.Run(6, "-f", directory, "status"), "has no tasks")
	s.setSecret(source, "mm2", passwordOf("mm2"))

	// The connector without tasks does not hold up another one's update.
	s.configure(filepath.Base(dirOf(healthy)), map[string]string{"flinkmm2.restart": "now"})
	s.Run(0, s.approval(dirOf(healthy), "update")...)
	s.says(s.Run(6, "-f", dirOf(j), "status"), "has no tasks")

	s.says(s.Run(0, approve...), "done and proven")
	s.Run(0, "-f", directory, "status")
}

// addTopic adds a topic that the target lacks, and grants only what the program prints.
func (s *secured) addTopic(j *job) route {
	const topic = "audit"
	createTopics(s.T, s.Source, topic)
	s.load.write(backlog, topic)
	s.configure(filepath.Base(dirOf(j)), map[string]string{"topics": j.From + "," + topic})
	s.says(s.Run(3, "-f", dirOf(j), "update", "--dry-run"), "may not describe topic audit")

	s.allow(s.Source, "tool", "--operation Read --operation DescribeConfigs --topic "+topic)
	s.allow(s.Target, "tool", "--operation Read --operation DescribeConfigs --topic "+topic)
	s.allow(s.Source, "mm2", "--operation Read --operation DescribeConfigs --topic "+topic)
	s.says(s.Run(3, "-f", dirOf(j), "update", "--dry-run"), "target/rights", "--operation Create")

	s.grant(s.Run(3, "-f", dirOf(j), "acls", "--missing").Stdout)
	s.Run(0, s.approval(dirOf(j), "update")...)
	return route{from: topic, to: topic}
}

// rotateTargetSecret follows the manual, and the note of the update.
func (s *secured) rotateTargetSecret(j *job) {
	const rotated = "made-up-rotated"
	s.setTargetPasswords(map[string]string{"mm2": rotated})
	s.setSecret(target, "mm2", rotated)
	s.configure(filepath.Base(dirOf(j)), map[string]string{"flinkmm2.restart": "today"})
	s.says(s.Run(0, "-f", dirOf(j), "update", "--dry-run"), "restart the workers")
	s.Worker.Stop(s.T)
	s.Worker.Start(s.T)
	await(s.T, "the connectors to run again", func() bool {
		running, _ := s.runningConnectors()
		return running == 2
	})
	s.Run(0, s.approval(dirOf(j), "update")...)
	s.Run(0, "-f", directory, "watch")
}

func TestSecuredQuotas(t *testing.T) {
	s := newSecured(t, oldestKafka, newestWithZooKeeperOnly)
	defer s.holdServers()
	j := plainJobs("orders", 1)[0]
	s.prepare(tick, j)
	s.startJobs(j)
	s.describe(j)
	s.Edit(filepath.Join(dirOf(j), "migration.yaml"), "flushTimeout: 30s", "flushTimeout: 1s")
	var writing sync.WaitGroup
	t.Cleanup(writing.Wait)
	writing.Go(func() { // about 14,000 bytes a second
		for ticks := time.Tick(tick); t.Context().Err() == nil; <-ticks {
			s.load.write(40, j.From)
		}
	})
	s.says(s.Run(0, "-f", dirOf(j), "rehearse"))

	lab.RunScripts(t, configureUser(s.Target, "mm2", "producer_byte_rate=5000"))
	s.says(s.Run(0, "-f", dirOf(j), "cutover", "--dry-run"), "connector/capacity", "producer_byte_rate")
	s.says(s.Run(6, "-f", dirOf(j), "rehearse"), "producer_byte_rate")

	// Kafka 2.4 does not show its quotas.
	lab.RunScripts(t, configureUser(s.Target, "mm2", "producer_byte_rate=100000000"), configureUser(s.Source, "mm2", "consumer_byte_rate=5000"))
	s.says(s.Run(6, "-f", dirOf(j), "rehearse"), "quota")
}

func TestSecuredStatusUnderTransactionsAndBursts(t *testing.T) {
	s := newSecured(t, oldestKafka, newestWithZooKeeperOnly)
	defer s.holdServers()
	bursts := plainJobs("clicks", 1)[0]
	transactions := &job{idle: true, From: "payments", Consumer: map[string]string{"isolation.level": "read_committed"}}
	s.prepare(tick, bursts, transactions)
	s.startJobs(bursts, transactions)
	var writing sync.WaitGroup
	t.Cleanup(writing.Wait)
	writing.Go(func() { s.writeTransactions(transactions.From) })
	writing.Go(func() {
		for n, ticks := 0, time.Tick(time.Second); t.Context().Err() == nil; n++ {
			if <-ticks; n%60 == 0 {
				s.load.write(3000, bursts.From)
			}
		}
	})
	s.Run(0, append([]string{"-f", directory, "init", "--all", "--isolation", "read_committed"}, s.initFlags("tool")...)...)
	s.Attest(filepath.Join(directory, "shared.yaml"))
	s.Run(0, s.approval(directory, "cutover")...)

	delay := s.measureDelay(bursts.From, transactions.From)
	calls, bounds := 0, 0
	for end := time.Now().Add(*statusFor); time.Now().Before(end); time.Sleep(5 * time.Second) {
		for _, j := range []*job{bursts, transactions} {
			status := decode[struct {
				LagSeconds      float64
				LagIsUpperBound bool
			}](t, []byte(s.Run(0, "-f", dirOf(j), "status", "-o", "json").Stdout))
			measured := delay(j.From).Seconds()
			calls++
			if status.LagIsUpperBound {
				bounds++
			}
			if isTooHigh := status.LagSeconds > measured+5 && !status.LagIsUpperBound; isTooHigh || status.LagSeconds < measured-5 {
				t.Errorf("the status of %s is %+v, but its last copies have taken %.1f s", j.From, status, measured)
			}
		}
	}
	t.Logf("%d calls of status have exited with 0, and %d have marked the lag as an upper bound", calls, bounds)
	s.checkCount(routesOf(bursts, transactions)...)
}

// writeTransactions writes one transaction a second, for 40 of every 150 seconds. It aborts every fifth.
func (s *secured) writeTransactions(topic string) {
	producer := client(s.T, s.Source, kgo.TransactionalID(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer producer.Close()
	ctx := context.WithoutCancel(s.T.Context())
	next := backlog
	for n, ticks := 0, time.Tick(time.Second); s.T.Context().Err() == nil; n++ {
		if <-ticks; n%150 >= 40 {
			continue
		}
		commits := n%5 != 4
		var records []*kgo.Record
		for id := next; id < next+100; id++ {
			o := orderOf(topic, id)
			if !commits {
				o.Name = "aborted" // the count reports it as foreign
			}
			records = append(records, &kgo.Record{Topic: topic, Partition: int32(id % partitions), Value: fmt.Appendf(nil, `{"id": %d, "name": %q}`, o.ID, o.Name)})
		}
		err := errors.Join(producer.BeginTransaction(), producer.ProduceSync(ctx, records...).FirstErr(), producer.EndTransaction(ctx, kgo.TransactionEndTry(commits)))
		if err != nil {
			s.T.Errorf("write a transaction: %v", err)
			return
		}
		if commits {
			next += len(records)
			s.load.mu.Lock()
			s.load.written[topic] = next
			s.load.mu.Unlock()
		}
	}
}

// measureDelay reads the target from now on. The result returns how long the last copy of a topic has taken to arrive.
func (s *secured) measureDelay(topics ...string) func(topic string) time.Duration {
	consumer := client(s.T, s.Target, kgo.ConsumeTopics(topics...), kgo.ConsumeStartOffset(kgo.NewOffset().AtEnd()))
	var mu sync.Mutex
	last := map[string]time.Duration{}
	var reading sync.WaitGroup
	s.T.Cleanup(reading.Wait)
	reading.Go(func() {
		defer consumer.Close()
		for s.T.Context().Err() == nil {
			for record := range consumer.PollFetches(s.T.Context()).RecordsAll() {
				mu.Lock()
				last[record.Topic] = time.Since(record.Timestamp)
				mu.Unlock()
			}
		}
	})
	return func(topic string) time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return last[topic]
	}
}
