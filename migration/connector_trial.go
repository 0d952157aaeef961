package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file tries the connector's logins on the real workers while the job still runs. Our own login says nothing about
// the connector's, and Connect reports a connector as RUNNING even if it cannot log in. Package mm2config has the configs.

// The scopes of connector/trial.
const (
	trialOfCopy   = "copy"         // the consumer and the producer
	trialOfTarget = "target-admin" // the client that adds topics and partitions to the target
)

// A trialConnector is a temporary connector that fails as planned if its logins work.
type trialConnector struct {
	scope, name string
	config      connectrest.Config
	// hasRecord reports whether a task has anything to fail on.
	hasRecord func() bool
	// withoutTasks says what is wrong if it gets no task, and settings names the keys to check.
	withoutTasks, settings string
}

// cleanupWait is how long a canceled cutover tries to delete its trial connectors. The next one deletes what is left.
const cleanupWait = 3 * time.Second

// trialWait limits the wait for a trial connector. The trial waits in real time, as the comparison does.
func (m *Migration) trialWait() time.Duration { return max(m.startWait, 4*time.Second) }

// whyUntriable says why the connector cannot be tried, or returns "".
func (m *Migration) whyUntriable(config connectrest.Config) string {
	switch {
	case m.resource != nil:
		return "Strimzi deletes a connector that has no resource"
	case slices.ContainsFunc(slices.Collect(maps.Values(config)), mm2config.IsMask):
		return "the workers hide the secrets of its config"
	}
	return ""
}

// untriedFindings tells the approver what the trial leaves out.
func (m *Migration) untriedFindings(ctx context.Context, facts preflight.Facts, waivers []offsetmap.Acceptance, beforeStop bool) []offsetmap.Finding {
	waivers = collect.Without(waivers, func(a offsetmap.Acceptance) bool { return a.Check != checkid.ConnectorTrial })
	var waived []offsetmap.Finding
	for _, scope := range []string{trialOfCopy, trialOfTarget} {
		if isTrialWaived(scope, waivers) {
			waived = append(waived, trialFinding(scope, "this part of the connector is not tried before the stop"))
		}
	}
	found := offsetmap.Accept(waived, waivers)
	if !beforeStop {
		return found
	}
	toConfirm := func(scope, detail string) []offsetmap.Finding {
		f := trialFinding(scope, detail)
		f.Severity = offsetmap.Info
		return append(found, f)
	}
	config := valueOf(facts.Connector).Config
	if why := m.whyUntriable(config); why != "" {
		return toConfirm("", "Confirm that the connector can log in to both clusters from the workers. That is not tried before the stop, because "+why+".")
	}
	const ofProducer = "Confirm that the workers' producer can log in to the target. That is not tried before the stop, because "
	hasOffsets := func(log offsetmap.Range) bool { return log.Start != log.End }
	switch protocol := config["target.cluster.security.protocol"]; {
	case protocol == "" || protocol == "PLAINTEXT":
	case service.KeepsOffsets(ctx, m.connect, config):
		return toConfirm("producer", "Confirm that the connector's producer may write to its offsets topic on the target. "+
			"That is not tried before the stop, because these workers could not delete the trial's offset.")
	case !slices.ContainsFunc(slices.Collect(maps.Values(facts.Ranges)), hasOffsets):
		return toConfirm("producer", ofProducer+"the source has no record to try it with.")
	case !m.targetRefusesTrial(ctx) && !m.isTransactional(ctx):
		return toConfirm("producer", ofProducer+"these brokers give no way to try it without writing a record.")
	}
	return found
}

func trialFinding(scope, detail string) offsetmap.Finding {
	f := blocking(checkid.ConnectorTrial, scope, "%s", detail)
	f.Acceptable = offsetmap.ByScope
	return f
}

func isTrialWaived(scope string, waivers []offsetmap.Acceptance) bool {
	isWaived := func(f offsetmap.Finding) bool { return f.Accepted != nil }
	return slices.ContainsFunc(offsetmap.Accept([]offsetmap.Finding{trialFinding(scope, "")}, waivers), isWaived)
}

// targetRefusesTrial reports whether the target fails a producer that sends to an illegal name. Before Kafka 2.8,
// brokers may call such a topic unknown instead, and the producer would wait for it for ever.
func (m *Migration) targetRefusesTrial(ctx context.Context) bool {
	err := kafkaread.TopicErrors(ctx, m.target.Admin, mm2config.TrialTopic)[mm2config.TrialTopic]
	if errors.Is(err, kerr.InvalidTopicException) {
		return true
	}
	support := kafkaread.SupportOf(ctx, m.target.Admin)
	return errors.Is(err, kerr.TopicAuthorizationFailed) && support.IsKnown && !support.LacksProducers
}

// tryConnector runs the trial connectors, and deletes them. It first deletes those that a killed cutover has left.
func (c *cutover) tryConnector(ctx context.Context) error {
	m := c.m
	config := m.connectorConfig
	if config == nil {
		config = valueOf(c.trial.facts.Connector).Config
	}
	if m.whyUntriable(config) != "" {
		return nil
	}
	trials := collect.Without(c.trialConnectors(ctx, config), func(t trialConnector) bool { return isTrialWaived(t.scope, c.req.Acceptances) })
	if len(trials) == 0 {
		return nil
	}
	if err := service.DeleteTrials(ctx, m.connect, m.connector); err != nil {
		return err
	}
	m.log.InfoContext(ctx, LogWait, "for", "a temporary connector to log in and read", "duration", m.trialWait(), "limit", true)
	// After a cancellation, the writes get a moment more. An abandoned create could otherwise arrive after the cleanup.
	writes, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(cleanupWait, abandon) })()
	problems := make([]string, len(trials))
	parallel.Each(len(trials), len(trials), func(i int) {
		t := trials[i]
		if _, err := m.connect.Create(writes, connectrest.CreateRequest{Name: t.name, Config: t.config}); err != nil {
			problems[i] = fmt.Sprintf("the workers did not create the temporary connector %s: %v", t.name, err)
			return
		}
		problems[i] = m.awaitTrial(ctx, t)
	})
	if err := errors.Join(ctx.Err(), service.DeleteTrials(writes, m.connect, m.connector)); err != nil {
		return err
	}
	for i, problem := range problems {
		if problem != "" { // the first one may cause the second
			return blockedBy(trialFinding(trials[i].scope, problem))
		}
	}
	return nil
}

// tryTransaction makes workers with exactly-once support change the stopped connector's offsets, as they must after the
// stop. A trial connector has other transactional ids, and writes no offset. For a connector with its own offsets topic,
// this shows only that the workers can read that topic.
func (c *cutover) tryTransaction(ctx context.Context) error {
	m := c.m
	if enabled, _ := preflight.ExactlyOnceWorkers(ctx, m.connect); !enabled { // these workers have just validated the connector's config
		return nil
	}
	if err := m.awaitStopped(ctx); err != nil {
		return err
	}
	err := service.Fence(ctx, m.connect, m.connector)
	if err == nil || ctx.Err() != nil {
		return err
	}
	return hint.Next(hint.Blockedf("the workers have exactly-once support, but could not write an offset of connector %[1]s in a transaction. "+
		"On the target, they need Write and Describe on the transactional ids that begin with GROUP-%[1]s-, where GROUP is their group.id, "+
		"and Read and Write on their offsets topic. Their log has the cause of this response: %[2]v", m.connector, err), "{again}, after you fix the cause")
}

func (c *cutover) trialConnectors(ctx context.Context, config connectrest.Config) (trials []trialConnector) {
	m, facts := c.m, c.trial.facts
	nameOfCopy, nameOfTarget := mm2config.TrialNames(m.connector)
	adminTimeout := m.trialWait() / 4
	if written := collect.KeysInOrder(facts.TargetTails); len(written) > 0 {
		trials = append(trials, trialConnector{
			scope: trialOfTarget, name: nameOfTarget, config: mm2config.TrialOfTarget(config, adminTimeout, written[0].Topic),
			hasRecord:    func() bool { return true },
			withoutTasks: "the workers could not list the target's topics with the connector's login",
			settings:     settingsOf(config, "target"),
		})
	}
	// A transactional producer logs in when its task starts. After a refused record, it can take 30 seconds to close.
	sends := !m.isTransactional(ctx) && m.targetRefusesTrial(ctx)
	return append(trials, trialConnector{
		scope: trialOfCopy, name: nameOfCopy, config: mm2config.TrialOfCopy(config, adminTimeout, sends),
		hasRecord:    sync.OnceValue(func() bool { return m.sourceHasRecord(ctx, facts.Topics, c.Draft.Body.Isolation) }),
		withoutTasks: "the workers could not list the source's topics with the connector's login",
		settings:     settingsOf(config, "source"),
	})
}

// settingsOf names what decides whether the workers reach a cluster.
func settingsOf(config connectrest.Config, side string) string {
	keys := collect.Without(collect.SortedKeys(config), func(key string) bool {
		return !strings.HasPrefix(key, side+".cluster.") || key == side+".cluster.alias"
	})
	return fmt.Sprintf("%s, the files and secrets that they name on the workers, that user's ACLs, and the workers' network path to the %s",
		english.Join(escape.Names(keys)), side)
}

// sourceHasRecord reports whether the topics may have a record that the connector can read.
func (m *Migration) sourceHasRecord(ctx context.Context, topics []string, isolation offsetmap.Isolation) bool {
	client, err := kafkaread.NewClient(m.source.Options...)
	if err != nil {
		return true
	}
	defer client.Close()
	for _, topic := range peek.Open(ctx, client, kafkaread.Level(isolation), topics...) {
		if topic.Err != nil {
			return true
		}
		for _, log := range topic.Logs {
			if first, err := log.First(ctx, log.Start); first != nil || err != nil {
				return true
			}
		}
	}
	return false
}

// awaitTrial returns the problem of a trial connector, or "" once it has failed as planned.
func (m *Migration) awaitTrial(ctx context.Context, t trialConnector) (problem string) {
	deadline := time.Now().Add(m.trialWait())
	for pause := 10 * time.Millisecond; ctxtime.Sleep(ctx, pause) == nil; pause = min(pause*3/2, 250*time.Millisecond) {
		status, errStatus := m.connect.Status(ctx, t.name)
		info, errInfo := m.connect.Connector(ctx, t.name)
		isFinal := false
		if err := cmp.Or(errStatus, errInfo); err != nil {
			problem = fmt.Sprintf("the status of the temporary connector %s could not be read: %v", t.name, err)
		} else {
			problem, isFinal = t.judge(status, len(info.Tasks))
		}
		if isFinal || time.Now().After(deadline) {
			return problem
		}
	}
	return "the trial was canceled"
}

// judge returns the problem that a status shows, and whether more time cannot change it.
func (t trialConnector) judge(status connectrest.Status, configured int) (problem string, isFinal bool) {
	hasFailedAsPlanned := false
	status.Tasks = slices.Clone(status.Tasks)
	for i, task := range status.Tasks {
		if task.State == connectrest.StateFailed && mm2config.IsPlannedFailure(task.Trace) {
			hasFailedAsPlanned = true
			status.Tasks[i].State = connectrest.StateRunning
		}
	}
	check := "; check " + t.settings
	if t.scope == trialOfCopy && configured > 0 {
		check = "; check the producer's login and ACLs, which are the workers' own unless the connector overrides them. Also check " + t.settings
	}
	if failure := service.FailureOf(status, t.config); failure != "" {
		return "in a trial on the workers, " + failure + check, true
	}
	if configured == 0 {
		return t.withoutTasks + check, false
	}
	if problem := service.TaskProblem(t.name, status, configured); problem != "" {
		return problem, false
	}
	if !hasFailedAsPlanned && t.hasRecord() {
		return "in a trial on the workers, the tasks have started, but no record has reached the target's brokers" + check, false
	}
	return "", true
}
