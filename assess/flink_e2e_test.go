//go:build e2e

package assess_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestRealJobsUnderLoad(t *testing.T) {
	t.Parallel()
	const sql = "drops keys, drops headers, drops timestamps, changes partitions"
	jobs := []struct {
		flinklab.Copy
		verdict assess.Verdict
		effects string
	}{
		{flinklab.Copy{From: "eu.pay", To: "dr"}, assess.Ready, "copies exactly, renames the topic"},
		{flinklab.Copy{Kind: flinklab.ValueOnly, From: "values", To: "values"}, assess.Ready, "drops keys, drops headers, changes partitions"},
		{flinklab.Copy{Kind: flinklab.SQLRaw, From: "raw", To: "raw", Guarantee: offsetmap.SinkExactlyOnce}, assess.Ready, sql},
		{flinklab.Copy{Kind: flinklab.SQLJSON, From: "json", To: "json"}, assess.Ready, sql + ", re-encodes JSON values"},
		{flinklab.Copy{Kind: flinklab.Filter, From: "some", To: "some"}, assess.CannotBeReplaced, "filters records"},
		{flinklab.Copy{Kind: flinklab.SQLFilter, From: "where", To: "where"}, assess.CannotBeReplaced, "filters records"},
		{flinklab.Copy{Kind: flinklab.Transform, From: "upper", To: "upper"}, assess.CannotBeReplaced, "transforms values"},
	}
	old := kfake.MaxVersions(kversion.V3_6_0())
	source, target := newSide(t, "a", old), newSide(t, "b", old)
	session := flinklab.StartSession(t, "")
	for _, job := range jobs {
		source.create(job.From, 3)
		target.create(job.To, 3)
		job.Source, job.Target = source.addr, target.addr
		session.Submit(t, job.Copy)
	}

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	warm := make(chan struct{})
	load.Go(func() {
		for n := 0; ctxtime.Sleep(ctx, 10*time.Millisecond) == nil; n++ {
			for i, job := range jobs {
				value := fmt.Appendf(nil, `{"id": %d, "name": %q, "amount": 1.50}`, n*len(jobs)+i, []string{"drop", "keep"}[min(n%10, 1)])
				source.Produce(ctx, &kgo.Record{Topic: job.From, Partition: int32(n % 3), Key: value[:10], Value: value, Headers: []kgo.RecordHeader{{Key: "h"}}}, nil)
			}
			if n == 500 {
				close(warm)
			}
		}
	})
	<-warm

	flink, err := flinkrest.New(session.URL)
	if err != nil {
		t.Fatal(err)
	}
	for _, job := range jobs {
		began := time.Now()
		r, err := assess.Job(ctx, assess.Request{Flink: flink, Job: flinkrest.Job{Name: "copy-" + job.From}, Source: source.opts, Target: target.opts})
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Topics) != 1 {
			t.Fatalf("%s: %+v", job.From, r)
		}
		topic := r.Topics[0]
		effects := strings.Join(topic.Effects(), ", ")
		t.Logf("%s, Flink %s: %s; %s; %d records in %s; notes %q", job.From, r.FlinkVersion, r.Verdict, effects, topic.Compared, time.Since(began), r.Notes)
		if r.Verdict != job.verdict || !strings.HasPrefix(effects, job.effects) || topic.Source != job.From || topic.Target != job.To || topic.Foreign != 0 ||
			r.ExactlyOnce != (job.Guarantee == offsetmap.SinkExactlyOnce) || r.SavepointDirectory == "" || len(r.Positions) != 3 {
			t.Errorf("%s: want %q and %q, got %+v", job.From, job.verdict, job.effects, r)
		}
	}
}
