//go:build volume && linux

package volume

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestTwentyConnectorsSurviveAStalledTargetWithTheAdvisedHeap(t *testing.T) {
	s := newStage(t, offsetmap.SinkAtLeastOnce)
	dir := t.TempDir()
	writers := map[string]*writer{}
	rates := map[string]int{}
	for first := 0; first < 20; first += 5 { // Flink lacks the slots for all jobs at once
		var jobs []string
		for i := first; i < first+5; i++ {
			topic := fmt.Sprintf("topic-%02d", i)
			job := s.defaultJob(topic)
			rates[topic] = 200 // two minutes of it fill the buffers too
			if i >= 15 {
				job = s.tunedJob(topic)
				rates[topic] = 5000
			}
			writers[topic] = s.source.writer(t, topic, 12)
			writers[topic].write(t, 30*rates[topic])
			s.target.recreate(t, topic, 12, 1)
			jobs = append(jobs, s.flink.Submit(t, job))
			await(t, "the job to catch up", func() bool { return s.target.count(t, topic) == 30*rates[topic] })
		}
		s.run(t, 0, dir, "init", "--all", "--flink", s.flink.URL,
			"--source-bootstrap", s.source.address, "--target-bootstrap", s.target.address, "--connect", s.worker.RESTURL)
		for _, id := range jobs {
			s.flink.Cancel(t, id)
		}
	}
	for topic := range writers {
		s.target.recreate(t, topic, 12, 1)
		s.create(t, "copy-"+topic, readConfig(t, filepath.Join(dir, "copy-"+topic)))
	}
	haveCaughtUp := func() bool {
		if !s.worker.Running() {
			t.Fatal("the worker has died")
		}
		for topic := range writers {
			if s.target.count(t, topic) < s.source.count(t, topic) {
				return false
			}
		}
		return true
	}
	await(t, "the connectors to copy", haveCaughtUp)
	advice := s.run(t, 0, dir, "update", "--dry-run")
	heap := advisedHeap(t, find(t, `20 connectors.* share .*`, advice))
	if heap > 2048 {
		t.Errorf("the advised heap is %d MiB, want at most 2048", heap)
	}
	s.worker.Stop(t)
	setHeap(t, heap)
	s.restartWorker(t)
	s.setRoundTrips(0, far)
	for topic, w := range writers {
		w.write(t, rates[topic])
	}
	await(t, "the connectors to copy again", haveCaughtUp)

	var loads []func()
	for topic, w := range writers {
		loads = append(loads, w.start(t, rates[topic]))
	}
	s.target.Suspend(t)
	time.Sleep(2 * time.Minute)
	t.Logf("the worker holds %d MiB of the advised %d MiB", liveHeap(t, s.worker.PID()), heap)
	s.target.Continue(t)
	// The load ends after a fixed time, because on slow cores the connectors cannot catch up while it runs.
	time.Sleep(time.Minute)
	for _, stop := range loads {
		stop()
	}
	await(t, "the connectors to catch up", haveCaughtUp)
	for topic, w := range writers {
		s.target.verify(t, topic, w)
	}
}

// advisedHeap returns the MiB that a dry run advises for a single worker.
func advisedHeap(t *testing.T, advice string) int {
	t.Helper()
	return number(t, find(t, `share (\d+) MiB`, advice)) + number(t, find(t, `each worker needs (\d+) MiB`, advice))
}

func TestABrokerThatFailsDuringAWriteCausesNoDuplicates(t *testing.T) {
	s := newStage(t, offsetmap.SinkAtLeastOnce)
	w := s.source.writer(t, busyTopic, 12)
	s.target.recreate(t, busyTopic, 12, 1)
	w.write(t, 10_000)
	dir := t.TempDir()
	s.run(t, 0, filepath.Join(dir, "migration.yaml"), strings.Fields("init --start earliest --name copy --topics "+busyTopic+
		" --source-bootstrap "+s.source.address+" --target-bootstrap "+s.target.address+" --connect "+s.worker.RESTURL)...)
	config := readConfig(t, dir)
	config["producer.override.request.timeout.ms"] = "1000"
	s.create(t, "copy", config)
	await(t, "copies", func() bool { return s.target.count(t, busyTopic) > 0 })
	// The producer gives up its requests, and repeats them. The broker still finds them in its sockets.
	stopLoad := w.start(t, 1000)
	for range 5 {
		s.target.Suspend(t)
		time.Sleep(2 * time.Second)
		s.target.Continue(t)
		time.Sleep(3 * time.Second)
	}
	stopLoad()
	find(t, `Got error produce response.*retrying`, s.worker.Log())
	if duplicates := s.target.verify(t, busyTopic, w); duplicates > 0 {
		t.Errorf("the target has %d duplicates, want none", duplicates)
	}
}
