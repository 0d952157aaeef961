package update

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// blocking returns a finding that blocks and cannot be waived.
func blocking(check, scope, format string, args ...any) offsetmap.Finding {
	return offsetmap.Finding{Check: check, Severity: offsetmap.Block, Scope: scope, Acceptable: offsetmap.Never, Detail: fmt.Sprintf(format, args...)}
}

// waivable returns a blocking finding that a waiver of exactly its scope lifts.
func waivable(check, scope, format string, args ...any) offsetmap.Finding {
	f := blocking(check, scope, format, args...)
	f.Acceptable = offsetmap.Exact
	return f
}

func unsafe(scope, format string, args ...any) offsetmap.Finding {
	return blocking(checkid.ConnectorUnsafeUpdate, scope, format, args...)
}

// check blocks an update that could lose or misplace records, or make two writers.
func (u *updater) check(ctx context.Context) error {
	if err := u.checkPossible(ctx); err != nil {
		return err
	}
	if err := u.checkNeedsNoRepair(ctx); err != nil {
		return err
	}
	if err := u.noteConsequences(ctx); err != nil {
		return err
	}
	var found []offsetmap.Finding
	for _, check := range []func(context.Context) ([]offsetmap.Finding, error){u.checkConfig, u.checkAdded, u.checkRemoved, u.checkWriters} {
		some, err := check(ctx)
		if err != nil {
			return err
		}
		found = append(found, some...)
	}
	found = append(found, u.losses...)
	if u.unexplainedStop != "" {
		found = append(found, waivable(checkid.TargetOtherWriters, u.Name+":stopped", "%s. Otherwise make sure that nothing else copies its topics", u.unexplainedStop))
	}
	if u.does(Delete) {
		found = append(found, u.faults()...)
	}
	return u.judge(ctx, found)
}

// judge applies the waivers to findings, and returns the error for those that still block.
func (u *updater) judge(ctx context.Context, found []offsetmap.Finding) error {
	found = offsetmap.Accept(found, u.Waivers)
	for _, f := range found {
		isAboutChange := slices.Contains(u.Keys, f.Scope) || f.Check == checkid.TargetMaxMessageBytes
		if f.Accepted != nil {
			u.Waived = append(u.Waived, f)
			u.noteWaiver(f)
		} else if f.Severity == offsetmap.Warn && isAboutChange {
			u.warn(ctx, f.Detail)
		}
	}
	if u.does(Delete) && slices.ContainsFunc(found, func(f offsetmap.Finding) bool { return f.Check == checkid.ConnectorRecordsLost }) {
		return hint.Next(preflight.Blocked(found), "%s, after you have set {set:connector.state} to running", u.repairStep())
	}
	return hint.Next(preflight.Blocked(found), "%s, after you fix or waive the findings", u.dryRunStep())
}

// LogCheckConfig is the message of a warning about the config of an update.
const LogCheckConfig = "check the new config"

func (u *updater) warn(ctx context.Context, reason string) {
	u.Log.WarnContext(ctx, LogCheckConfig, "reason", reason)
}

// checkPossible refuses an update that this process cannot carry out, or cannot judge.
func (u *updater) checkPossible(ctx context.Context) error {
	for _, c := range []struct{ side, is, was string }{
		{"source", u.SourceCluster.ClusterID, u.Record.SourceCluster}, {"target", u.TargetCluster.ClusterID, u.Record.TargetCluster},
	} {
		if c.was != "" && c.is != c.was {
			return hint.Blocked(restapi.WithText(outcome.ErrDrift, fmt.Sprintf("the %s client options connect to cluster %s instead of %s", c.side, c.is, c.was)))
		}
	}
	if at, err := time.Parse(time.RFC3339, u.Start); err == nil && u.isNew && at.After(u.Now()) {
		return hint.Next(hint.Blockedf("{set:connector.start} is %s in the future, and the connector cannot wait for that time", at.Sub(u.Now()).Round(time.Second)),
			"{run:update --dry-run}, after you have corrected the time or its zone, or when that time has come")
	}
	denied := service.ErrNoStore
	if u.Store != nil {
		u.Store.CheckCreation(ctx)
		denied = u.Store.Denied()
	}
	switch {
	case u.Record.Phase.InService() && u.Record.Config == nil && !u.isNew:
		return preflight.Blocked([]offsetmap.Finding{blocking(checkid.ConnectorConfig, "", "neither the connector nor the migration has the plan's config, "+
			"and the journal has only its digest: first update the connector with the plan's config")})
	case u.Resource != nil && u.does(Create):
		return hint.Blockedf("connector %s does not exist, and only its operator may create it: apply the manifest of %s", u.Name, u.Resource.Ref)
	case u.Resource != nil && u.does(Delete):
		return hint.Blockedf("the operator would create connector %s again: first set {set:connector.state} to stopped, and then delete %s", u.Name, u.Resource.Ref)
	case denied == nil:
		return nil
	case u.isNew:
		return needsStore("a new copy", denied)
	case u.unexplainedStop != "":
		return needsStore("the start of a stopped connector without its state directory", denied)
	case len(u.Rewinds) > 0 && u.Files.Dir == "":
		return needsStore("a repair", denied)
	case u.does(CancelRollback):
		return needsStore("canceling a rollback", denied)
	case u.Stored != nil:
		return needsStore("a connector in service", denied)
	default:
		return nil
	}
}

// starting returns the topics whose copy begins or resumes with this update.
func (u *updater) starting() []*service.Topic {
	if u.State != statetopic.Running {
		return nil
	}
	return slices.DeleteFunc(u.Topics(u.wanted), func(t *service.Topic) bool {
		isCopied := !u.does(Start) && !t.Removed
		return isCopied || t.IsDeleted()
	})
}

// checkNeedsNoRepair refuses to start what would skip records.
func (u *updater) checkNeedsNoRepair(ctx context.Context) error {
	if u.req.Repair || u.isNew || u.State != statetopic.Running {
		return nil
	}
	topics := u.starting()
	if err := verify.CheckPositions(ctx, u.Snapshot, topics, lag.Read(ctx, u.Connector, topics).Ends); err != nil {
		return err
	}
	var reasons []string
	for _, t := range topics {
		if detail := t.Replacement(); detail != "" {
			reasons = append(reasons, detail)
		}
	}
	if u.does(Restart) {
		topics = u.Topics(u.wanted)
	}
	losses, err := u.expiredUnread(ctx, topics)
	if err != nil {
		return err
	}
	for _, l := range losses {
		reasons = append(reasons, l.String())
	}
	for _, t := range topics {
		for _, partition := range t.Partitions() {
			if at := t.Partition(partition); at.IsTruncated() && !u.does(Restart) {
				reasons = append(reasons, judge.DescribeFault(t.SourceOf(partition), *at.Fault()))
			}
		}
	}
	if len(reasons) == 0 {
		return nil
	}
	return u.needsRepair(reasons)
}

func (u *updater) needsRepair(reasons []string) error {
	return hint.Next(hint.Blockedf("the connector needs a repair before it copies:\n  %s", strings.Join(reasons, "\n  ")), "%s", u.repairStep())
}

// repairStep returns the command that shows this update with a repair.
func (u *updater) repairStep() hint.Step {
	step := hint.Step{"update", "--dry-run", "--repair"}
	if u.does(CancelRollback) {
		step = append(step, "--cancel-rollback")
	}
	return step
}

// withConfig shows the connector as if it had another config, and reads no offsets.
type withConfig struct {
	service.Connect
	config connectrest.Config
}

// Unwrap is for [preflight.ExactlyOnceWorkers].
func (c withConfig) Unwrap() preflight.Connect { return c.Connect }

func (c withConfig) Connector(_ context.Context, name string) (connectrest.ConnectorInfo, error) {
	return connectrest.ConnectorInfo{Name: name, Config: c.config}, nil
}

// AwaitStableOffsets returns none, because those of a running connector never stop changing.
func (c withConfig) AwaitStableOffsets(context.Context, string, time.Duration, time.Duration) ([]connectrest.Offset, error) {
	return nil, nil
}

// These checks of a cutover also apply to an update, as do those of the config. The second list applies if a topic begins to be copied.
var (
	updateChecks = []string{
		checkid.SourceUnknown, checkid.TargetUnknown, checkid.WorkerUnknown, checkid.WorkerProducerCluster,
		checkid.ConnectorResource, checkid.ConnectorGitOps, checkid.ConnectorOtherController,
	}
	startChecks = []string{
		checkid.ConnectorDoubleWriter, checkid.ConnectorReverseFlow, checkid.TargetTopicMissing, checkid.TargetSameCluster,
		checkid.TargetPartitionCount, checkid.TargetCleanupPolicy, checkid.TargetTimestampLimits,
	}
)

// checkConfig runs the checks of package preflight and the caller's own on the wanted config. It lets a connector be
// stopped or ended whatever they would find.
func (u *updater) checkConfig(ctx context.Context) ([]offsetmap.Finding, error) {
	if u.State == statetopic.Absent {
		return nil, nil
	}
	changes := len(u.Keys)+len(u.Drift) > 0 || u.does(Create, Start, Adopt)
	mayAlterAgain := slices.ContainsFunc(u.Rewinds, func(r Rewind) bool { return r.hasAltered })
	if changes && u.isNew || u.does(Adopt) || mayAlterAgain {
		u.warnOfConfig(ctx)
	}
	if !changes {
		return nil, nil
	}
	probe := u.Probe
	probe.Topics = service.SourceNames(u.Topics(u.wanted))
	probe.Connect = withConfig{u.Connect, u.wanted}
	if !u.Exists {
		probe.Connect, probe.Config, probe.Running = u.Connect, u.wanted, true
	}
	facts := probe.Survey(ctx)
	facts.Connector = offsetmap.Known(connectrest.ConnectorInfo{Name: u.Name, Config: u.wanted})
	validated := service.Validate(ctx, u.Connect, u.Name, u.wanted)
	if validated != nil {
		facts.Surroundings.KnownKeys = offsetmap.Known(validated)
	}
	if u.Resource != nil {
		var fact offsetmap.Fact[preflight.ConnectorResource]
		if r, err := readResource(ctx, u.Snapshot); err != nil {
			fact = offsetmap.NotKnown[preflight.ConnectorResource](err)
		} else if err := r.ChangeConfig(u.Live, u.wanted).Err(); err != nil {
			return nil, hint.Blocked(err)
		} else {
			fact = offsetmap.Known(r.Facts(ctx, u.Live))
		}
		facts.Resource = &fact
	}

	approved := u.approved()
	if u.isNew {
		approved = u.After
	}
	question := preflight.Question{Attestations: offsetmap.Attestations{Isolation: offsetmap.Attest(service.IsolationOf(approved), u.Name, "the approved config has it")}}
	for _, target := range u.targetsToCreate() { // the checks then require the ACLs for that
		question.Acceptances = append(question.Acceptances, offsetmap.Acceptance{Check: checkid.TargetTopicMissing, Scope: target, By: u.Name, Reason: "the update adds it"})
	}
	for _, t := range u.Topics(u.wanted) {
		joinsOtherWriters := slices.Contains(u.Added, t.Name) && sharing.Allows(u.Waivers, t.Target)
		if u.isShared(t) || joinsOtherWriters {
			question.Acceptances = append(question.Acceptances, offsetmap.SharedTarget(t.Target))
		}
	}
	found := preflight.Judge(facts, question, u.Checks...).Findings
	var earlier []offsetmap.Finding
	if !u.isNew {
		facts.Connector = offsetmap.Known(connectrest.ConnectorInfo{Name: u.Name, Config: withSecrets(approved, u.old)})
		facts.Topics = slices.DeleteFunc(slices.Clone(facts.Topics), func(name string) bool { return slices.Contains(u.Added, name) })
		earlier = preflight.Judge(facts, question).Findings
	}
	found = slices.DeleteFunc(u.withoutUnprovenRights(ctx, found), func(f offsetmap.Finding) bool { return !u.concerns(f, earlier) })
	if writesConfig := len(u.Keys)+len(u.Drift) > 0 || u.does(Create); writesConfig {
		found = append(found, service.Refused(u.wanted, validated)...)
	}
	for i, f := range found {
		if f.Check == checkid.ConfigIsolation && !f.Unmade && !u.isNew { // there may be no old job
			found[i].Detail = "the level decides which records are copied and verified, so it must stay " + string(service.IsolationOf(approved))
		}
	}
	return append(found, u.checkKeys(ctx, approved)...), ctx.Err()
}

// withoutUnprovenRights replaces the findings about the ACLs of a cluster with a warning if they could not be
// checked. A block would refuse every added topic where this login may not list ACLs.
func (u *updater) withoutUnprovenRights(ctx context.Context, found []offsetmap.Finding) []offsetmap.Finding {
	unproven := map[string]bool{}
	for _, f := range found {
		if isOfRights := f.Check == checkid.SourceRights || f.Check == checkid.TargetRights; isOfRights && f.Scope == "" {
			unproven[f.Check] = true
		}
	}
	if created := u.targetsToCreate(); len(created) > 0 && len(unproven) > 0 {
		u.warn(ctx, "the ACLs with which the connector creates "+english.Few(created)+" could not be checked: "+
			"it needs Create on the target topic and DescribeConfigs on the source topic, or its other topics stall too")
	}
	return slices.DeleteFunc(found, func(f offsetmap.Finding) bool { return unproven[f.Check] })
}

// targetsToCreate returns the target topics that MirrorMaker 2 has to create for the added topics.
func (u *updater) targetsToCreate() (targets []string) {
	for _, name := range u.Added {
		if target := u.SelectionOf(u.wanted).Target(name); target != "" && u.TargetCluster.Topics[target].Name == "" {
			targets = append(targets, target)
		}
	}
	return targets
}

// warnOfConfig reports the faults of a config that no cutover has checked. Those that would block a change are only
// warnings in an adoption or a repair, because the connector runs with them already.
func (u *updater) warnOfConfig(ctx context.Context) {
	for _, f := range preflight.Lint(u.wanted, preflight.LintOptions{Version: u.Version, Mirror: true}) {
		isFault := f.Severity == offsetmap.Warn || f.Severity == offsetmap.Block && !u.isNew
		if isFault && !f.Unmade && !slices.Contains(u.Keys, f.Scope) && !u.IsWaived(f.Check, f.Scope) {
			u.warn(ctx, fmt.Sprintf("%s (%s)", f.Detail, f.Check))
		}
	}
}

// concerns reports whether a finding counts against the update. earlier has the findings of the approved config,
// which must not keep an unrelated change from being made.
func (u *updater) concerns(f offsetmap.Finding, earlier []offsetmap.Finding) bool {
	begins := len(u.Added)+len(u.Resumed) > 0
	isNew := !slices.ContainsFunc(earlier, func(e offsetmap.Finding) bool {
		return e.Check == f.Check && e.Scope == f.Scope && e.Detail == f.Detail
	})
	switch f.Check {
	case checkid.ConfigOffsetSyncs: // they may be turned on
		return f.Scope == "offset-syncs.topic.replication.factor"
	case checkid.ConfigResetRule, checkid.ConfigTopicsUnplanned: // see checkKeys and checkAdded
		return false
	case checkid.ConfigSourceCluster: // it is judged by the new config's address in both lists
		return true
	case checkid.ConfigExactlyOnce: // the workers may have changed since the approval
		return isNew || f.Severity == offsetmap.Block && u.State == statetopic.Running
	case checkid.ConnectorGitOps: // the tool's own change can be approved
		return len(u.Keys) > 0 || u.does(Start)
	case checkid.ConnectorResource: // an interrupted update may have patched it
		return f.Scope != preflight.ResourceState && u.Record.Pending == nil
	case checkid.TargetTopicMissing: // MirrorMaker 2 creates it, unless it is renamed
		return begins && f.Acceptable == offsetmap.Never
	case checkid.SourceRights, checkid.TargetRights:
		return begins && isNew
	case checkid.TargetMaxMessageBytes:
		return begins || isNew
	case checkid.ConnectorDoubleWriter, checkid.ConnectorReverseFlow:
		return begins || u.does(Start)
	}
	if strings.HasPrefix(f.Check, "config/") {
		return isNew
	}
	isOwn := slices.ContainsFunc(u.Checks, func(c preflight.Check) bool { return c.ID == f.Check })
	return isOwn || slices.Contains(updateChecks, f.Check) || begins && slices.Contains(startChecks, f.Check)
}

const resetKey = "auto.offset.reset"

// readsFromStart reports whether a partition without an offset is copied from its first record.
func readsFromStart(config connectrest.Config) bool {
	rule, err := preflight.ConsumerValue(config, resetKey)
	return err == nil && strings.EqualFold(cmp.Or(rule, "earliest"), "earliest")
}

// checkKeys blocks the changes that would lose the connector's place, or move its records.
func (u *updater) checkKeys(ctx context.Context, approved connectrest.Config) (found []offsetmap.Finding) {
	wanted := u.SelectionOf(u.wanted)
	for _, name := range u.Resumed {
		if was := u.Record.Topics[name].Target; wanted.HasPolicy && wanted.Target(name) != was {
			found = append(found, unsafe(name, "the topic continues where it was removed, so its target must stay %s", was))
		}
	}
	kept := collect.Without(u.Selected(approved), func(name string) bool { return slices.Contains(u.Removed, name) })
	sameTargets := mm2config.KeepsTargets(slices.Values(kept), approved, u.wanted)
	for _, key := range mm2config.ChangedKeys(approved, u.After) {
		switch {
		case slices.Contains([]string{mm2config.KeySourceAlias, mm2config.KeyTargetAlias, "connector.class", "offsets.storage.topic"}, key):
			found = append(found, unsafe(key, "it identifies the connector's offsets or its internal topics, and must stay %q", approved[key]))
		case mm2config.IsNamingKey(key) && !sameTargets:
			found = append(found, unsafe(key, "the change may give the topics that are being copied other target names"))
		case strings.HasSuffix(key, resetKey) && !readsFromStart(u.wanted):
			found = append(found, unsafe(key, "a partition that is added later would lose its first records: leave it at earliest"))
		case key == mm2config.KeyTargetBootstrap && u.Probe.ResolveProducer != nil: // only the admin client uses it, so no other check does
			if id, _ := u.Probe.ResolveProducer(ctx, connectrest.Config{mm2config.KeyProducerBootstrap: u.wanted[key]}); id != "" && id != u.TargetCluster.ClusterID {
				found = append(found, unsafe(key, "it points to cluster %s, but the target is %s", id, u.TargetCluster.ClusterID))
			}
		}
	}
	return found
}

// checkAdded checks the topics that are copied for the first time.
func (u *updater) checkAdded(ctx context.Context) (found []offsetmap.Finding, _ error) {
	found = u.checkUnlisted(ctx)
	// A rewind to offset 0 removes the stored offset.
	removesOffset := slices.ContainsFunc(u.Rewinds, func(r Rewind) bool { return r.To == 0 })
	if removesOffset && service.KeepsOffsets(ctx, u.Connect, u.wanted) {
		found = append(found, unsafe("offsets", "a repair from offset 0 deletes an offset, which workers with exactly-once support can do only in their own offsets topic: "+
			"make a new copy from earliest into a new target topic, move the consumers there, and only then end this copy"))
	}
	beginsAtFirst := len(u.Added) > 0 || removesOffset
	if beginsAtFirst && !readsFromStart(u.wanted) {
		found = append(found, unsafe(resetKey, "the connector would skip the records that a partition already has: set source.consumer.%s to earliest", resetKey))
	}
	if len(u.Added) == 0 {
		return found, nil
	}
	var topics []*service.Topic
	for _, name := range u.Added {
		topics = append(topics, u.Topic(name, u.wanted))
	}
	u.warnOfAborted(ctx, topics)
	targets, err := kafkaread.Ranges(ctx, u.Target.Admin, service.TargetNames(topics)...)
	if err != nil {
		return nil, fmt.Errorf("read the target's offsets: %w", err)
	}
	var stored service.Offsets
	if u.Exists && !u.isNew {
		if stored, err = u.ReadOffsets(ctx); err != nil {
			return nil, err
		}
	}
	var stale []string
	for _, t := range topics {
		alreadyCopied := u.Exists && u.SelectionOf(u.Live).Copies(t.Name) // by hand, or by an interrupted update
		if alreadyCopied || u.startsLater() {
			continue
		}
		if slices.ContainsFunc(t.SourceTopic.Partitions, func(partition int32) bool { return service.ValueOf(targets[t.TargetOf(partition)].End) > 0 }) {
			some, err := u.checkUsedTarget(ctx, t)
			if err != nil {
				return nil, err
			}
			found = append(found, some...)
		}
		for _, partition := range t.SourceTopic.Partitions {
			if tp := t.SourceOf(partition); !stored[tp].IsNone() && !u.req.Repair {
				stale = append(stale, fmt.Sprintf("the connector has stale offsets of %s, and would skip the records before them", tp))
			}
		}
	}
	if len(stale) > 0 && offsetmap.Blocked(offsetmap.Accept(found, u.Waivers)) == nil {
		return nil, u.needsRepair(stale)
	}
	return found, nil
}

// checkUnlisted warns of the topics that the config names and the source lacks. It blocks a new one that this login cannot see.
func (u *updater) checkUnlisted(ctx context.Context) (found []offsetmap.Finding) {
	names := collect.Without(u.SelectionOf(u.wanted).Names, func(name string) bool { return u.SourceCluster.Topics[name].Name != "" })
	if changes := len(u.Keys) > 0 || u.isNew; !changes || len(names) == 0 {
		return nil
	}
	errs := kafkaread.TopicErrors(ctx, u.Source.Admin, names...)
	for _, name := range names {
		isAdded := u.isNew || !slices.Contains(u.SelectionOf(u.old).Names, name)
		switch isDenied := errors.Is(errs[name], kerr.TopicAuthorizationFailed); {
		case isDenied && isAdded:
			found = append(found, blocking(checkid.SourceUnknown, name,
				"this login may not describe topic %s (TOPIC_AUTHORIZATION_FAILED), so its copy could not be verified", name))
		case isDenied:
			u.warn(ctx, "it lists topic "+name+", which this login may not describe")
		default:
			u.warn(ctx, "it lists topic "+name+", which the source does not have")
		}
	}
	return found
}

// warnOfAborted warns if the connector would copy the aborted records of a new topic.
func (u *updater) warnOfAborted(ctx context.Context, topics []*service.Topic) {
	if service.IsolationOf(u.wanted) == offsetmap.ReadCommitted {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	aborted, _ := peek.FindAborted(ctx, u.Source.Options, service.SourceNames(topics), nil, nil) // it is only a sample
	for _, name := range aborted.Topics() {
		u.warn(ctx, "topic "+name+" has aborted transactions, and the connector reads with read_uncommitted, so it copies their records as ordinary ones: "+
			"to leave them out, give the topic a connector of its own")
	}
}

// checkRemoved requires a waiver for each removed topic that still exists, and for each known gap. It asks for the topics by name, because
// the list of all topics also lacks those that this login may not describe.
func (u *updater) checkRemoved(ctx context.Context) (found []offsetmap.Finding, _ error) {
	if len(u.Removed) == 0 {
		return nil, nil
	}
	source, err := kafkaread.Topics(ctx, u.Source.Admin, u.Removed...)
	if err != nil {
		return nil, fmt.Errorf("describe the removed topics: %w", err)
	}
	for _, name := range u.Removed {
		if !source.Topics[name].Missing() {
			found = append(found, waivable(checkid.ConnectorTopicRemoved, name, "the new config does not select topic %s, so its later records would not be copied", name))
		}
		found = append(found, u.lossFindings(u.Topic(name, u.old), "to repair it first, keep the topic in the connector's topics")...)
	}
	return found, nil
}

// checkWriters blocks the start of a copy whose target has another writer.
func (u *updater) checkWriters(ctx context.Context) (found []offsetmap.Finding, _ error) {
	if u.State == statetopic.Running && u.does(Start, Restart, CancelRollback) {
		for _, id := range judge.RunningJobs(ctx, u.Snapshot, true) {
			found = append(found, waivable(checkid.FlinkNamesakeRunning, id, "the old job is running, and would write the same records as the connector: cancel it first"))
		}
	}
	topics := slices.DeleteFunc(u.starting(), func(t *service.Topic) bool {
		isWaived := t.Shared && sharing.IsWaivedByHand(u.Waivers, t.Target)
		return isWaived || t.TargetTopic.Name == ""
	})
	if len(topics) == 0 || len(found) > 0 {
		return found, nil
	}
	var stored service.Offsets
	if u.Exists {
		var err error
		if stored, err = u.ReadOffsets(ctx); err != nil {
			return nil, err
		}
	}
	uncommitted, err := u.uncommittedCopies(ctx, topics, stored)
	if err != nil {
		return nil, err
	}
	if found, err = u.checkSharedTargets(ctx, topics, stored, uncommitted); err != nil {
		return nil, err
	}
	if !u.startsLater() { // the shared topics have been searched for copies
		topics = slices.DeleteFunc(topics, u.isShared)
	}
	more, err := u.checkTargetEnds(ctx, topics, stored, uncommitted)
	return append(found, more...), err
}

// startsLater reports whether the update makes a new copy that leaves out the older records.
func (u *updater) startsLater() bool { return u.isNew && u.Start != service.Earliest }

// copiesNow reports whether the connector itself writes to a topic's target already.
func (u *updater) copiesNow(t *service.Topic) bool {
	return u.Exists && u.IsActive() && u.SelectionOf(u.Live).Copies(t.Name)
}

// checkTargetEnds blocks the start of a copy whose target is growing, or has grown since the stop.
func (u *updater) checkTargetEnds(ctx context.Context, topics []*service.Topic, stored service.Offsets, uncommitted map[string]int64) (found []offsetmap.Finding, _ error) {
	if len(topics) == 0 {
		return nil, nil
	}
	before, err := u.TargetEnds(ctx, topics)
	if err != nil {
		return nil, err
	}
	u.Log.InfoContext(ctx, "wait", "for", "a second sample of the target, to check for other writers", "duration", u.Observation)
	if err := u.Sleep(ctx, u.Observation); err != nil {
		return nil, err
	}
	after, err := u.TargetEnds(ctx, topics)
	if err != nil {
		return nil, err
	}
	for _, t := range topics {
		var growing, sinceStop int64
		for _, partition := range t.TargetTopic.Partitions {
			tp := t.TargetOf(partition)
			growing += after[tp] - before[tp]
			if end, recorded := t.Ends[partition]; recorded && t.Replacement() == "" {
				own := max(0, service.ValueOf(stored[t.SourceOf(partition)].Next())-end.Source) // a person may have let the connector run
				sinceStop += max(0, after[tp]-end.Target-own)
			}
		}
		// A waiver with a count accepts what has happened, and not a writer that continues.
		switch past := max(sinceStop, uncommitted[t.Name]); {
		case u.copiesNow(t):
		case u.isShared(t):
			some, err := u.checkOtherCopier(ctx, t, before)
			if err != nil {
				return nil, err
			}
			found = append(found, some...)
		case growing > 0:
			found = append(found, waivable(checkid.TargetOtherWriters, t.Target,
				"topic %s on the target is growing, although the connector does not copy to it: stop the other producer, which may be the old job", t.Target))
		case past > 0 && !u.WaivesWriters(t):
			found = append(found, waivable(checkid.TargetOtherWriters, fmt.Sprintf("%s:%d", t.Target, past),
				"topic %s on the target has %s beyond the connector's last one: make sure that the producer, which may be the old job, has stopped",
				t.Target, english.Count(past, "record")))
		}
	}
	return found, nil
}

// uncommittedCopies counts, by topic, the copies of records after Connect's offsets, where no end offsets were recorded
// at the stop. A task commits when it stops, so another producer has written them, unless the task had crashed.
func (u *updater) uncommittedCopies(ctx context.Context, topics []*service.Topic, stored service.Offsets) (map[string]int64, error) {
	topics = slices.DeleteFunc(slices.Clone(topics), func(t *service.Topic) bool { return t.Ends != nil || t.Removed || slices.Contains(u.Added, t.Name) })
	if len(topics) == 0 || !u.Exists || u.Record.Pending != nil {
		return nil, nil
	}
	if _, err := verify.Try(ctx, u.Snapshot, topics, verify.Options{Round: true}, repairWait); err != nil {
		return nil, err
	}
	counts := map[string]int64{}
	for _, t := range topics {
		for partition, p := range t.Progress.Partitions {
			tp := t.SourceOf(partition)
			if committed := service.ValueOf(stored[tp].Next()); committed >= 0 && p.Copied > 0 && t.Replacement() == "" {
				counts[t.Name] += verify.Count(ctx, u.Snapshot, tp, committed, p.Source)
			}
		}
	}
	return counts, nil
}

// faults returns a finding for each fault that will stay if the copy ends.
func (u *updater) faults() (found []offsetmap.Finding) {
	const advice = "to repair it first, set connector.state back to running"
	for _, t := range u.Topics(u.Live) {
		if detail := t.Replacement(); detail != "" {
			found = append(found, waivable(checkid.ConnectorRecordsLost, service.ScopeOf(t.SourceOf(0), 0), "%s; %s", detail, advice))
		}
		found = append(found, u.lossFindings(t, advice)...)
	}
	return found
}

// lossFindings returns a finding for each known gap of a topic whose copy ends.
func (u *updater) lossFindings(t *service.Topic, advice string) (found []offsetmap.Finding) {
	if t.SourceIsGone() {
		advice = "the source topic was deleted, so no repair copies those records"
	}
	for _, gap := range u.Gaps(t) {
		found = append(found, waivable(checkid.ConnectorRecordsLost, gap.Scope(), "%s; %s", gap.Detail, advice))
	}
	return found
}
