package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// settings are the flags.
type settings struct {
	flink, job, savepoints, source, target, connect, connector, by, isolation, dir string

	maxDuplicates int64
	ignore        compare.Ignore
	window        time.Duration // between two samples of what must not change
	patience      time.Duration // for a new record on the source
}

// alias is a part of every offset that Connect stores, so it must never change.
const alias = "source"

// A runbook holds the clients, and what each step leaves for the next ones.
type runbook struct {
	settings
	out io.Writer
	ask func(question, answer string) error

	flinkClient *flinkrest.Client
	workers     *connectrest.Client
	probe       preflight.Probe

	state     string // what a person must know if a step fails now
	config    connectrest.Config
	savepoint *flinkstate.Snapshot
	plan      *offsetmap.Plan
	offsets   []connectrest.Offset // those of the plan, in Connect's format
}

func run(ctx context.Context, s settings, out io.Writer, ask func(question, answer string) error) (err error) {
	r := &runbook{settings: s, out: out, ask: ask, state: "This program has not stopped the job."}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return fmt.Errorf("-dir: %w", err)
	}
	if r.flinkClient, err = flinkrest.New(s.flink); err != nil {
		return fmt.Errorf("-flink: %w", err)
	}
	if r.workers, err = connectrest.New(s.connect); err != nil {
		return fmt.Errorf("-connect: %w", err)
	}
	sourceOptions, targetOptions := []kgo.Opt{kgo.SeedBrokers(s.source)}, []kgo.Opt{kgo.SeedBrokers(s.target)}
	source, err := kadm.NewOptClient(sourceOptions...)
	if err != nil {
		return fmt.Errorf("-source: %w", err)
	}
	defer source.Close()
	target, err := kadm.NewOptClient(targetOptions...)
	if err != nil {
		return fmt.Errorf("-target: %w", err)
	}
	defer target.Close()
	r.probe = preflight.Probe{
		Source: source, SourceOptions: sourceOptions, Target: target, TargetOptions: targetOptions,
		Connect: r.workers, Connector: s.connector, ResolveSource: preflight.ReachedBy("source.cluster.bootstrap.servers"),
		Flink: r.flinkClient, FlinkJob: flinkrest.Job{ID: flinkrest.JobID(s.job)}, Window: s.window,
	}

	for i, step := range []struct {
		title string
		do    func(context.Context) error
	}{
		{"Check both clusters while the job runs", r.check},
		{"Check the workers", r.checkWorkers},
		{"Rehearse", r.confirm("Has a rehearsal passed on test topics, as with flinkmm2 rehearse?")},
		{"Freeze changes", r.confirm("Will nobody change the topics or the workers, and will nothing restart the job?")},
		{"Stop the job with a savepoint", r.stopJob},
		{"Export the offsets", r.export},
		{"Create the connector, STOPPED", r.createConnector},
		{"Make the plan, and write its offsets", r.writeOffsets},
		{"Read the offsets back", r.readBack},
		{"Start the connector, and compare both clusters", r.start},
		{"Restart the workers, and compare again", r.restart},
		{"Keep the files", r.finish},
	} {
		fmt.Fprintf(out, "%2d. %s\n", i+1, step.title)
		if err := step.do(ctx); err != nil {
			return fmt.Errorf("step %d: %w\n%s", i+1, err, r.state)
		}
	}
	return nil
}

// check takes a trial savepoint, so that whatever can be known is refused before anything stops.
func (r *runbook) check(ctx context.Context) error {
	location, err := r.flinkClient.Savepoint(ctx, flinkrest.SavepointRequest{Job: r.probe.FlinkJob.ID, Directory: r.savepoints})
	if err != nil {
		return fmt.Errorf("no trial savepoint; check -job and -savepoints: %w", err)
	}
	if err := r.readSavepoint(location); err != nil {
		return err
	}
	version, err := r.workers.Version(ctx)
	if err != nil {
		return err
	}
	brokers, err := r.probe.Target.Metadata(ctx, r.probe.Topics...)
	if err != nil {
		return err
	}
	generated, err := preflight.GenerateConfig(preflight.Template{
		Version: version, SourceAlias: alias, Topics: r.probe.Topics, Naming: preflight.KeepNames, Tasks: 1, Isolation: offsetmap.Isolation(r.isolation),
		SourceBootstrap: []string{r.source}, TargetBootstrap: []string{r.target}, TargetBrokers: len(brokers.Brokers),
	})
	if err != nil {
		return err
	}
	if r.config, err = r.probe.Tune(ctx, generated.Config); err != nil {
		return err
	}
	r.config["name"] = r.connector
	report, err := r.judge(ctx, true)
	if err != nil {
		return err
	}
	changesRecords := slices.ContainsFunc(report.Findings, func(f offsetmap.Finding) bool { return f.Check == "boundary/not-carried" })
	if changesRecords && r.ignore == 0 {
		return errors.New("the job's own copies would fail the comparison: name what they lack with -ignore")
	}
	return nil
}

func (r *runbook) readSavepoint(location string) (err error) {
	if r.savepoint, err = flinkstate.ReadDir(strings.TrimPrefix(location, "file:"), flinkstate.WithSinkFiles()); err != nil {
		return err
	}
	r.probe.Topics = flinkstate.Selection(r.savepoint.Sources).Topics()
	return nil
}

// judge runs every check on the last savepoint. Among them, it searches the target for the job's last records.
func (r *runbook) judge(ctx context.Context, jobRuns bool) (preflight.Report, error) {
	question, err := preflight.QuestionOf(r.savepoint, "")
	if err != nil {
		return preflight.Report{}, err
	}
	const reason = "stated to examples/steps"
	question.Running, question.Config = jobRuns, r.config
	question.Job.Whole = true // the job stops, so the connector must do all that it did
	question.Attestations = offsetmap.Attestations{
		AutoRestartOff: offsetmap.Attest(true, r.by, reason),
		Isolation:      offsetmap.Attest(offsetmap.Isolation(r.isolation), r.by, reason),
		MaxDuplicates:  offsetmap.Attest(r.maxDuplicates, r.by, reason),
	}
	facts := r.probe.SurveyFor(ctx, question)
	question.Attestations = facts.Attest(question) // adds what the servers show
	report := preflight.Judge(facts, question)
	for _, finding := range report.Findings {
		if finding.Severity == offsetmap.Warn {
			r.say("%s", finding)
		}
	}
	return report, report.Err()
}

// checkWorkers confirms a deployment that was made beforehand, for example with the Helm chart.
func (r *runbook) checkWorkers(ctx context.Context) error {
	workers, err := r.workers.Probe(ctx)
	if err != nil {
		return err
	}
	return workers.Err()
}

// confirm returns a step that only a person can take.
func (r *runbook) confirm(question string) func(context.Context) error {
	return func(context.Context) error { return r.ask(question, "yes") }
}

func (r *runbook) stopJob(ctx context.Context) error {
	server, err := r.flinkClient.Server(ctx)
	if err != nil {
		return err
	}
	r.state = "The job may have stopped. Look at Flink, and restore the job from its last savepoint if it has."
	location, err := r.flinkClient.Stop(ctx, flinkrest.SavepointRequest{
		Job: r.probe.FlinkJob.ID, Directory: r.savepoints, TriggerID: flinkrest.NewTriggerID(), FlinkVersion: server.FlinkVersion,
	})
	if err != nil {
		return err
	}
	r.state = fmt.Sprintf("The job has stopped, and nothing is copied. To go back, run: flink run --fromSavepoint %s JOB.jar\n"+
		"To try again after that, give the new -job, and another -connector.", location)
	r.say("Nothing is copied until step 10. The savepoint is %s.", location)
	return r.readSavepoint(location)
}

// export saves C, the next offset that the job would have read from each partition.
func (r *runbook) export(context.Context) error { return r.save("offsets.json", r.savepoint.Sources) }

// createConnector also saves any offsets that an earlier connector of this name has left.
func (r *runbook) createConnector(ctx context.Context) error {
	request := connectrest.CreateRequest{Name: r.connector, Config: r.config, InitialState: connectrest.StateStopped}
	if _, err := r.workers.CreateThenStop(ctx, request, connectrest.MirrorSourceIdle(r.config)); err != nil {
		return err
	}
	if _, err := r.workers.AwaitStopped(ctx, r.connector); err != nil {
		return err
	}
	earlier, err := r.workers.Offsets(ctx, r.connector)
	if err != nil {
		return err
	}
	return r.save("backup.json", earlier)
}

// writeOffsets stores M = C - 1 for each partition, because MirrorMaker 2 begins after the stored offset.
func (r *runbook) writeOffsets(ctx context.Context) error {
	report, err := r.judge(ctx, false)
	if err != nil {
		return err
	}
	if r.plan, err = report.Plan(preflight.PlanOptions{Tool: offsetmap.Tool{Name: "steps", Version: "1"}}); err != nil {
		return err
	}
	if err := r.save("plan.json", r.plan); err != nil {
		return err
	}
	writes := map[offsetmap.TopicPartition]offsetmap.Write{}
	for _, row := range r.plan.Body.Rows {
		writes[row.TopicPartition] = row.Write
		r.say("%s: the job's next offset is %s; Connect's offset: %s", row.TopicPartition, row.Next, row.Write)
	}
	if r.offsets, err = connectrest.MirrorSourceWrites(alias, writes); err != nil {
		return err
	}
	return r.workers.AlterOffsetsOnceStopped(ctx, r.connector, r.offsets, time.Minute)
}

func (r *runbook) readBack(ctx context.Context) error {
	_, err := r.workers.AwaitOffsets(ctx, r.connector, r.matchPlan, time.Minute)
	return err
}

func (r *runbook) matchPlan(offsets []connectrest.Offset) error {
	view, err := connectrest.MirrorSourceOffsets(alias, offsets)
	if err != nil {
		return err
	}
	if !r.plan.Diff(view.Stored).Equal() {
		return errors.New("the offsets that Connect stores are not those of the plan")
	}
	return nil
}

// start checks again after the approval, because that may have taken long.
func (r *runbook) start(ctx context.Context) error {
	if err := r.ask("Do you approve the plan in plan.json?", r.plan.Digest); err != nil {
		return err
	}
	facts := r.probe.Observe(ctx)
	now, err := facts.Measured(func(topic string) string { return topic })
	if err != nil {
		return err
	}
	findings := facts.AgainstPlan(r.plan) // above all, the job must not run again
	for _, row := range r.plan.Body.Rows {
		findings = append(findings, row.Recheck(now[row.TopicPartition])...)
	}
	connector, _ := facts.Connector.Get()
	if digest, _ := offsetmap.ConfigDigest(connector.Config); digest != r.plan.Body.Connector.Config {
		return errors.New("the connector's config is not that of the plan")
	}
	if err := errors.Join(offsetmap.Blocked(findings), r.plan.CheckExpiry(time.Now()), r.readBack(ctx)); err != nil {
		return err
	}
	r.state = "The connector may be copying. Stop it before you restore the job, or both write to the target."
	if err := r.workers.Resume(ctx, r.connector); err != nil {
		return err
	}
	return r.prove(ctx)
}

// prove compares the whole topics, so it covers the job's copies, the connector's, and the border between them.
func (r *runbook) prove(ctx context.Context) error {
	if err := r.awaitNewRecord(ctx); err != nil {
		return err
	}
	topics := map[string]string{}
	for _, topic := range r.probe.Topics {
		topics[topic] = topic
	}
	proof, err := compare.Run(ctx, compare.Options{
		Source: r.probe.SourceOptions, Target: r.probe.TargetOptions, Topics: topics,
		Ignore: r.ignore, ReadUncommitted: r.plan.Body.Isolation == offsetmap.ReadUncommitted,
	})
	if err != nil {
		return err
	}
	r.say("The target has all %d records, and %d duplicates.", proof.Records, proof.Duplicates)
	for _, limit := range proof.Limits() {
		r.say("limit: %s", limit)
	}
	if proof.Duplicates > r.maxDuplicates {
		return fmt.Errorf("the consumers tolerate only %d duplicates", r.maxDuplicates)
	}
	return r.save("proof.json", proof)
}

// awaitNewRecord waits until the source grows. Only the copy of a new record shows that the connector works now.
func (r *runbook) awaitNewRecord(ctx context.Context) error {
	first := int64(-1)
	for deadline := time.Now().Add(r.patience); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		ends, err := r.probe.Source.ListEndOffsets(ctx, r.probe.Topics...)
		if err != nil {
			return err
		}
		if err := ends.Error(); err != nil {
			return err
		}
		var sum int64
		ends.Each(func(end kadm.ListedOffset) { sum += end.Offset })
		if first < 0 {
			first = sum
		}
		if sum > first {
			return nil
		}
	}
	return fmt.Errorf("not proven: the source has had no new record for %s; run flinkmm2 compare when it has one", r.patience)
}

// restart shows that the tasks continue from the offsets that Connect stores.
func (r *runbook) restart(ctx context.Context) error {
	if err := r.ask("Have you restarted the workers, one after the other?", "yes"); err != nil {
		return err
	}
	return r.prove(ctx)
}

func (r *runbook) finish(context.Context) error {
	r.say("Keep %s and the files in %s for as long as a rollback must be possible.", filepath.Dir(r.savepoint.Location), r.dir)
	return nil
}

func (r *runbook) say(format string, args ...any) { fmt.Fprintf(r.out, "    "+format+"\n", args...) }

func (r *runbook) save(name string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.dir, name), text, 0o600)
}
