package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
)

// jobCommand controls a Flink job that really copies the topic orders.
//
//	job start [application]  starts it, and waits until it has copied everything: $FLINK, $SAVEPOINTS, $JOB
//	job start legacy VERSION  the same with a FlinkKafkaConsumer
//	job catch-up             waits until it has copied everything
//	job load                 from now on, records arrive in orders-1
//	job savepoint|stop       as the flink program does: $SAVEPOINT
//	job restore [SAVEPOINT]  starts it again with a new id, by default from the plan's savepoint: $JOB
//	job cancel               cancels it
//	job stop-when-asked      stops it once the program has begun to wait for that
//	job stop-after-signal    stops it once the program has been interrupted
//	job produce-after-savepoint  five records arrive once the job has written a savepoint
//	job fail-next-stop       the savepoint of the next stop fails
//	[!] job running N        it is running, and has received N different stops
func jobCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, false, len(args) > 0 && (!neg || args[0] == "running"), "job start|load|savepoint|stop|stop-when-asked|fail-next-stop|running")
	s, dir := storyOf(ts), ts.MkAbs("savepoints")
	switch args[0] {
	case "start":
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
		defer cancel()
		version := ""
		if len(args) == 3 {
			version = args[2]
		}
		var err error
		s.job, err = flinktest.NewCluster(ctx, flinktest.Config{
			Source: stageOf(ts).source.ListenAddrs(), Target: stageOf(ts).target.ListenAddrs(), Topics: []string{"orders"},
			SavepointDir: "file://" + dir, Application: args[len(args)-1] == "application",
			LegacySource: version != "", Version: version,
		})
		ts.Check(err)
		ts.Defer(func() { // before the brokers close
			if s.job.Close(); s.job.Err() != nil {
				s.t.Error(s.job.Err())
			}
		})
		ts.Check(s.job.CatchUp(ctx))
		ts.Setenv("FLINK", s.job.URL)
		ts.Setenv("SAVEPOINTS", dir)
		ts.Setenv("JOB", s.job.JobID())
	case "savepoint", "stop":
		take := s.job.Savepoint
		if args[0] == "stop" {
			take = s.job.Stop
		}
		location, err := take(dir)
		ts.Check(err)
		ts.Setenv("SAVEPOINT", location)
	case "restore":
		if len(args) == 1 {
			plan, err := session.ReadPlan(ts.MkAbs("state"))
			ts.Check(err)
			args = append(args, plan.Body.Savepoint.Location)
		}
		ts.Check(s.job.Restore(s.t.Context(), args[1]))
		ts.Setenv("JOB", s.job.JobID())
	case "cancel":
		s.job.Cancel()
	case "catch-up":
		ts.Check(s.job.CatchUp(s.t.Context()))
	case "load":
		n := 1000
		repeat(ts, func(ctx context.Context) bool { n++; return s.stage.source.produce(ctx, "orders", 1, n, n+1) == nil })
	case "stop-when-asked":
		path := ts.MkAbs("state/" + statedir.Journal)
		repeat(ts, func(context.Context) bool {
			text, _ := os.ReadFile(path)
			if !bytes.Contains(text, []byte(`"stop-job"`)) {
				return true
			}
			_, _ = s.job.Stop(dir) // after a failure, the program keeps waiting and the script fails
			return false
		})
	case "stop-after-signal":
		s.afterSignal = func() {
			_, err := s.job.Stop(dir)
			ts.Check(err)
		}
	case "produce-after-savepoint":
		ctx, cancel := context.WithCancel(context.Background())
		var producer sync.WaitGroup
		ts.Defer(func() { cancel(); producer.Wait() })
		source := stageOf(ts).source
		producer.Go(func() {
			for ctxtime.Sleep(ctx, 20*time.Millisecond) == nil {
				if saved, _ := filepath.Glob(filepath.Join(dir, "flinkmm2-trial", "*", "_metadata")); saved != nil {
					_ = source.produce(ctx, "orders", 0, 1000, 1005) // the script counts these records
					return
				}
			}
		})
	case "fail-next-stop":
		s.job.FailNextStop()
	case "running":
		usage(ts, false, len(args) == 2, "[!] job running STOPS")
		if s.job.Running() == neg || len(s.job.Stops()) != number(ts, args[1]) {
			ts.Fatalf("the job runs: %t, after the stops %q", s.job.Running(), s.job.Stops())
		}
	default:
		ts.Fatalf("unknown: job %s", args[0])
	}
}

// repeat calls do in the background, until it returns false or the script ends.
func repeat(ts *testscript.TestScript, do func(context.Context) bool) {
	ctx, cancel := context.WithCancel(context.Background())
	var background sync.WaitGroup
	ts.Defer(func() { cancel(); background.Wait() })
	background.Go(func() {
		for ctxtime.Sleep(ctx, 20*time.Millisecond) == nil {
			if !do(ctx) {
				return
			}
		}
	})
}

// flinkStop is a program for flink.stopCommand. Its arguments are a URL and a directory, and it
// prints what `flink stop` does.
func flinkStop() {
	client, err := flinkrest.New(os.Args[1])
	location := ""
	if err == nil {
		request := flinkrest.SavepointRequest{Job: flinkrest.JobID(os.Getenv("FLINK_JOB_ID")), Directory: os.Args[2], TriggerID: flinkrest.NewTriggerID()}
		location, err = client.Stop(context.Background(), request)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "Could not stop with a savepoint:", err)
		os.Exit(1)
	}
	fmt.Println("Savepoint completed. Path:", location)
}
