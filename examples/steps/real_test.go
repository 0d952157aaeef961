//go:build e2e

package main

import (
	"bytes"
	"context"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

func TestTheStepsReplaceARealJob(t *testing.T) {
	const topic = "orders"
	l := lab.Start(t, lab.Options{})
	flink := flinklab.StartSession(t, "")
	clients := map[*lab.Broker]*kgo.Client{}
	for _, broker := range []*lab.Broker{l.Source, l.Target} {
		client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.UnknownTopicRetries(-1))
		must(t, err)
		defer client.Close()
		_, err = kadm.NewClient(client).CreateTopic(t.Context(), 3, 1, nil, topic)
		must(t, err)
		clients[broker] = client
	}
	loading, stopLoad := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stopLoad()
	written := 0
	load.Go(func() {
		for ; ctxtime.Sleep(loading, 20*time.Millisecond) == nil; written++ {
			if err := clients[l.Source].ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(strconv.Itoa(written))}).FirstErr(); err != nil {
				t.Error(err)
				return
			}
		}
	})
	job := flink.Submit(t, flinklab.Copy{Source: l.Source.Bootstrap, Target: l.Target.Bootstrap, From: topic})
	// The consumer counts each value. It shares no code with the steps.
	copies := map[string]int{}
	clients[l.Target].AddConsumeTopics(topic)
	consume := func(records int) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for len(copies) < records {
			fetches := clients[l.Target].PollFetches(ctx)
			must(t, fetches.Err())
			fetches.EachRecord(func(r *kgo.Record) { copies[string(r.Value)]++ })
		}
	}
	consume(100)

	s := settings{
		flink: flink.URL, job: job, savepoints: t.TempDir(), source: l.Source.Bootstrap, target: l.Target.Bootstrap, connect: l.Worker.RESTURL,
		connector: "copy", by: "li", isolation: "read_uncommitted", dir: t.TempDir(), window: time.Second, patience: time.Minute,
	}
	var out bytes.Buffer
	err := run(t.Context(), s, &out, func(question, _ string) error {
		if strings.HasPrefix(question, "Have you restarted") {
			l.Worker.Stop(t)
			l.Worker.Start(t)
		}
		return nil
	})
	t.Logf("\n%s", &out)
	must(t, err)
	stopLoad()
	load.Wait()
	consume(written)
	for n := range written {
		if got := copies[strconv.Itoa(n)]; got != 1 {
			t.Errorf("the target has record %d %d times", n, got)
		}
	}
	t.Logf("a plain consumer has found each of %d records once", written)
}
