package preflight

import (
	"slices"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// stepChecks describes the findings of the steps after planning: apply, verify, start,
// watch, rollback and the commit of the rollback offsets. [Judge] does not report them.
// Planning also reports the findings about the journal.
func stepChecks() []Check {
	const (
		never = offsetmap.Never

		journal = "the migration's journal"
		stored  = "GET /connectors/NAME/offsets, compared with the plan"
		back    = "Connect's offsets and the target's end offsets after the connector was stopped, compared with the plan"
	)
	step := func(id, title string, a offsetmap.Acceptable, examines, why, remedy string) Check {
		return Check{ID: id, Title: title, Severity: offsetmap.Block, Acceptable: a, Looks: examines, Why: why, Remedy: remedy}
	}
	return slices.Concat(groupChecks(step), restoreChecks(step), waveChecks(step), []Check{
		{
			ID: offsetmap.CheckPlanLifetime, Title: "Source retention does not shorten the plan's lifetime", Severity: offsetmap.Info, Acceptable: never,
			Looks:  "the time until the source's retention deletes records that the connector must copy, compared with the 24 hours for which a plan is normally valid. The scope is the partition or topic whose records expire first",
			Why:    "A plan that stays valid longer than its records are retained could be approved and started after the records have expired.",
			Remedy: "Start before the plan expires. Or increase the retention (see source/retention) and make a new plan.",
		},
		step(checkid.PlanExpired, "The plan has not expired", never, "the plan's createdAt and expiresAt, compared with the clock",
			"The clusters may have changed since an old plan was made. If the clock is wrong, the plan's age is unknown.",
			"Correct the clock, or make a new plan: `flinkmm2 -f <MIGRATION> plan`."),
		step(checkid.SourceCluster, "The source is the planned cluster", never, "the cluster id that the source brokers report, compared with the id in the plan",
			"The plan's offsets are not valid on another cluster.",
			"Correct the source's bootstrap servers, or make a new plan from the intended cluster."),
		step(checkid.TargetCluster, "The target is the planned cluster", never, "the cluster id that the target brokers report, compared with the id in the plan",
			"The end offsets in the plan belong to another cluster, so neither a proof nor a rollback is possible.",
			"Correct the target's bootstrap servers, or make a new plan for the intended cluster."),
		step(checkid.SourcePartitionAdded, "No partition was added since the plan", never, "the partitions of the plan's topics",
			"The plan has no offset for the new partition. A recreated topic can cause the same finding.",
			"Find out whether the topic was recreated, then make a new plan: `flinkmm2 -f <MIGRATION> plan`. If the partition was added after the old job stopped, the job has not read it: accept source/position-missing for that partition."),
		step(checkid.ConnectorConfig, "The connector has the planned config", never, "the digest of the config in GET /connectors/NAME without secrets, compared with the digest in the plan or of the given config",
			"The plan was checked with a different config. The topics, auto.offset.reset, the isolation level or the producer settings may differ.",
			"Restore the planned config. If a plan has started the connector, put that config in the migration file and run `flinkmm2 -f <MIGRATION> widen`. Before the first start, run `curl -X PUT -H 'Content-Type: application/json' <WORKER>/connectors/<CONNECTOR>/config -d @<FILE>`; a STOPPED connector stays STOPPED. If the new config is intended, make a new plan."),
		step(checkid.OffsetsChanged, "Connect's offsets are the plan's backup or the planned offsets", never, stored,
			"Another client changed the offsets, or the connector ran. Overwriting the offsets with the plan would duplicate or skip records.",
			"Find out who changed the offsets. Then make a new plan, which backs up the current offsets and reports what it would skip or duplicate: `flinkmm2 -f <MIGRATION> plan`."),
		step(checkid.OffsetsNotApplied, "Connect has the planned offsets", never, stored,
			"The connector would start from its previous offsets.",
			"Apply the plan: `flinkmm2 -f <MIGRATION> apply`."),
		step(checkid.TargetEndsMoved, "Nothing was written to the target since the plan", offsetmap.ByScope, "the high watermark of each target partition, compared with the one recorded in the plan or at the start",
			"The proof and the rollback begin at the recorded end offsets. New records mean that the old job, another producer or this connector has run since then.",
			"Find the producer, stop it, and make a new plan. If other producers are allowed to write to the target, make the plan with an acceptance of target/ends-moved for <PARTITION>, <TOPIC> or * (check, scope, by, reason)."),
		step(checkid.JournalUnreadable, "The journal can be read", never, journal,
			"Only the journal records whether the plan was started or rolled back, and the target's end offsets before the start.",
			"Repair the file or its volume (state.dir), and run the step again. Do not replace the journal with a new one."),
		step(checkid.JournalStarted, "The plan has not been started yet", never, journal,
			"The connector has made progress since the start. Applying the plan again would rewind its offsets.",
			"This plan was started already. `flinkmm2 -f <MIGRATION> status` shows its state, and `flinkmm2 -f <MIGRATION> watch` runs the proof. To undo the start, run `flinkmm2 -f <MIGRATION> rollback`."),
		step(checkid.JournalRolledBack, "The plan was not rolled back", never, journal,
			"Flink may have resumed after the rollback, so the plan's cutover offsets may be out of date.",
			"Make a new plan. Use the same savepoint if the job has not run since the rollback. Otherwise use the savepoint that the job was last stopped with."),
		step(checkid.JournalOtherPlan, "No other plan was started on the connector", never, journal,
			"Another plan started the connector. Rolling back with this plan would undo the connector's progress.",
			"Use the plan that the finding names. The journal records who started that plan and when."),
		step(checkid.JournalHandedBack, "The topics were not returned to Flink after the savepoint or the plan was made", never, journal,
			"Flink may have been restarted. Flink and the connector would then both write to the target, and Flink may have read beyond the plan's cutover offsets.",
			"Stop Flink with a savepoint, and make a new plan from that savepoint: `flinkmm2 -f <MIGRATION> plan --replace`."),
		step(checkid.EngineGoal, "The requested step exists", never, "the requested step",
			"An unknown step is a bug in this program.", "Report the bug, and include the command that you ran."),
		step(checkid.StartOvertaken, "The connector's offsets and config did not change between the final check and the resume", never, "GET /connectors/NAME and /connectors/NAME/offsets after the resume. If an offset is higher than at the final check, also whether the target has the records up to that offset",
			"A person, or a program with a separate journal, changed the connector's offsets or config between the final check and the resume. Records may have been skipped or duplicated.",
			"Stop the connector now: `flinkmm2 -f <MIGRATION> rollback`. "+rollBackToCRemedy+" Find out who made the change, and make everyone use the same journal (state.dir)."),
		step(checkid.RollbackOvertaken, "The connector started at the cutover offset", offsetmap.Exact, "the journal's record of the start. The scope is the connector",
			"The connector started at another offset, so its current offset does not show that all earlier records were copied. If Flink resumes at the rollback offset, the skipped records are never copied.",
			rollBackToCRemedy+" If you know that no record before the rollback offset was skipped, for example from a proof by `flinkmm2 -f <MIGRATION> watch`, roll back with an acceptance of rollback/overtaken for <CONNECTOR> (under accept: check, scope, by, reason)."),
		step(checkid.RollbackProofFailed, "No proof of the plan has failed", offsetmap.Exact, "the proof results in the journal. The scope is the connector",
			"Connect's offset has passed records that are missing or altered on the target. A job that resumes at the rollback offset never copies those records.",
			"Run `flinkmm2 -f <MIGRATION> watch` again: a complete proof replaces the failed one. If the proof still fails, do not use the rollback offsets. "+rollBackToCRemedy+" If the records that the proof names were repaired or are not needed, roll back with an acceptance of rollback/proof-failed for <CONNECTOR> (under accept: check, scope, by, reason)."),
		step(checkid.RollbackStartUnrecorded, "The journal records the start of the plan", offsetmap.Exact, "the migration's journal, and GET /connectors/NAME/offsets compared with the plan. The scope is the connector",
			"The offsets have changed, but this journal records no start. They were changed manually, or by another plan with a separate journal. The records between this plan's cutover offset and the connector's actual starting offset may never have been copied.",
			"Find out who started the connector. If another plan did, roll back that plan with its own journal (state.dir). If this plan's journal is lost, do not use the rollback offsets. "+rollBackToCRemedy+" If you know that the connector started from this plan's offsets, roll back with an acceptance of rollback/start-unrecorded for <CONNECTOR> (under accept: check, scope, by, reason)."),
		step(checkid.RollbackOffsetAbsent, "Connect still has an offset for each partition that the plan wrote", never, back,
			"The offset was cleared. Without it, there is no record of how far the partition was copied, and the rollback offset cannot be computed.",
			"Find out who cleared the offset, and compare the last target records with the source to find the last copied offset. Write that offset while the connector is STOPPED: "+patch(mirrorPartition, `{"offset":<M>}`)+". Then roll back again."),
		step(checkid.RollbackOffsetBelowPlan, "No stored offset is below the planned offset", never, back,
			"The offset was rewound. Resuming there would duplicate records that the old job had already copied.",
			"Find out who rewound the offset, and which offset was copied last. Write that offset while the connector is STOPPED: "+patch(mirrorPartition, `{"offset":<M>}`)+". Then roll back again."),
		step(checkid.RollbackOffsetBeyondEnd, "The rollback offset is not beyond the log end offset", never, back,
			"The topic was recreated or its log was truncated, so the Connect offset is not an offset in the current log.",
			"Find out whether the topic was recreated or truncated. Flink needs an offset in the current log, and that offset cannot be computed from the old one."),
		step(checkid.RollbackOffsetExpired, "The source still has all records from the rollback offset onward", offsetmap.Exact, "the log start offset of each source partition, compared with the rollback offset",
			"The records between the rollback offset and the log start offset were deleted before they were copied. Neither Flink nor the connector can copy them now.",
			"Recover the records from another system, or roll back with an acceptance of rollback/offset-expired for <PARTITION>:<COUNT> (under accept: check, scope, by, reason). The rollback offset then becomes the log start offset, and the rollback result records the loss."),
		step(checkid.RollbackOffsetWithoutRecords, "The target has new records wherever an offset has advanced", never, back,
			"The offset advanced, but nothing was copied to the partition, so the offset was written manually. Resuming there would skip records.",
			"Find out who wrote the offset. Restore the offset that the connector started from, while the connector is STOPPED: "+patch(mirrorPartition, `{"offset":<M>}`)+". Then roll back again."),
		step(checkid.RollbackTargetUnknown, "The end offset of each target partition is known", never, "the high watermark of each target partition, now and before the start",
			"Both end offsets are needed to tell whether anything was copied.",
			"Restore the partition's leader, or grant Describe on the topic. Then roll back again."),
		step(checkid.RollbackUnplanned, "Every stored offset belongs to a topic in the plan", offsetmap.ByScope, stored,
			"The connector copied a topic that is not in the plan. This rollback does not return that topic to Flink, so the topic is no longer copied.",
			"Roll back that topic with its own plan, or roll back with an acceptance of rollback/unplanned for <PARTITION>, <TOPIC> or * (under accept: check, scope, by, reason)."),
	})
}

// rollBackToCRemedy is the remedy when C' cannot be trusted. Only a plan made from a savepoint has an
// old savepoint to restore.
const rollBackToCRemedy = "Resume the old job at the cutover offsets, which copies everything since the cutover again. For a plan made from a consumer group or a previous replicator other than Flink, leave the connector STOPPED and start the old job from its own offsets, which are unchanged. Only for a plan made from a savepoint, run `flinkmm2 -f <MIGRATION> rollback --form old-savepoint`."

// groupChecks describes the findings of returning the rollback offsets to Flink, for example
// by committing them to a consumer group.
func groupChecks(step func(id, title string, a offsetmap.Acceptable, examines, why, remedy string) Check) []Check {
	const (
		never, exact = offsetmap.Never, offsetmap.Exact

		group = "the group's members and committed offsets, read twice at an interval longer than the worker's flush timeout"
		fresh = "commit the rollback offsets to an unused group, and give Flink that group.id"
		again = "Roll back again: `flinkmm2 -f <MIGRATION> rollback`. Commit the offsets that this new rollback finds."
	)
	return []Check{
		step(checkid.RollbackFlinkEnd, "An attestation says how the Flink job ended and that it is not running", never, "the statement of the person who returns the offsets to Flink",
			"Flink's source never joins its consumer group, so the brokers cannot show that the job has ended. Two jobs in one group would overwrite each other's offsets.",
			"Make sure that the job is not running and that nothing restarts it. Then confirm this: `flinkmm2 -f <MIGRATION> rollback --commit-group <RETURN-GROUP> --flink-stopped <END> --reason <TEXT>`. In place of --commit-group you can use --rewrite-savepoint <FOLDER> or --form initializer."),
		step(checkid.RollbackNotDone, "The rollback of the plan is finished", never, "the migration's journal",
			"Flink's resume offsets are known only after the connector has stopped and its offsets no longer change.", again),
		step(checkid.RollbackNothingStarted, "The plan was started before it was rolled back", never, "the migration's journal",
			"MirrorMaker 2 never ran, so there are no rollback offsets. Flink must resume from its savepoint, because the group's offsets may be older or missing.",
			"Restore the job from its savepoint. Do not start it from its consumer group."),
		step(checkid.RollbackOperator, "No operator would resume the connector", exact, "the state, status and GitOps labels of the connector's resource, or the signs of Strimzi if the migration names no resource",
			"Strimzi gives the connector the state of its resource at every reconciliation. A resumed connector and the old job would both write to the target.",
			"Do what the finding says, and run the step again. If Strimzi manages the connector, set connector.resource in the migration file to the KafkaConnector or KafkaMirrorMaker2. If you have made sure that nothing resumes the connector, continue with an acceptance of rollback/operator for <SCOPE> (under accept: check, scope, by, reason)."),
		step(checkid.RollbackNotSettled, "The offsets no longer change", never, "the connector's stored offsets and the target's end offsets, read several times",
			"A task that has not stopped yet, Flink, or another producer is still writing. Rollback offsets that are committed now could be wrong.",
			"Stop the writer that the finding names, and run the step again. If the rollback has finished and other producers must keep writing to the target, give Flink the rollback offsets as its starting offsets (rollback --form initializer)."),
		step(checkid.RollbackBoundaryChanged, "The saved rollback offsets are still current", never, "the saved rollback offsets, compared with Connect's offsets and the source",
			"The connector has run again, its offsets were changed, a partition was added, or the file belongs to another rollback. Records would be lost or duplicated.", again),
		step(checkid.RollbackGroupUnknown, "The consumer group can be read", never, group,
			"It is not known whether a consumer uses the group.",
			"If the group coordinator is unavailable, wait for it or restore it, and run the step again. If access is denied, grant Describe on the group and on its topics. If the group is not a consumer group, "+fresh+"."),
		step(checkid.RollbackGroupActive, "No consumer uses the group", never, group,
			"An active consumer would overwrite the committed rollback offsets. If that consumer also copies the topics, it and Flink would both write to the target.",
			"Stop the group's consumers and run the step again. Or "+fresh+"."),
		step(checkid.RollbackGroupAhead, "The group's offsets are not beyond the rollback offset", exact, group,
			"A consumer has read beyond the rollback offset. That consumer may be Flink, which would mean that the job is running or has run. Records would be read and copied again.",
			"Find out who committed the offset. If these records may be read again, commit with an acceptance of rollback/group-ahead for <PARTITION>:<COUNT> (under accept: check, scope, by, reason). Or "+fresh+"."),
		step(checkid.RollbackGroupMoved, "The group's offsets have not changed since the plan", exact, group,
			"Offsets were committed after the plan was made. Either Flink ran at the same time as MirrorMaker 2, or another application uses the group and would miss records.",
			"Find out which application owns the group. If the change is harmless, commit with an acceptance of rollback/group-moved for <PARTITION>:<COUNT> (under accept: check, scope, by, reason). The count is the distance from the group's offset to the rollback offset, or 0 if they are equal. For the old job's own group, the scope is the group, partition and offset, as shown in the finding. Or "+fresh+"."),
		step(checkid.RollbackAnotherForm, "Flink was given only one way to resume", exact, "the migration's journal",
			"Flink may already be running from the group offsets, savepoint or starting offsets that it was given earlier. A second job would also write to the target, and the brokers show neither job.",
			"Make sure that no job runs, or will ever run, from the earlier form. Then run the step with an acceptance of rollback/another-form for <SCOPE>, the form that the finding names (under accept: check, scope, by, reason). The form is initializer, legacy, sql, old-savepoint, group with the group's name, or savepoint with the sha256: digest of its _metadata. The scope can also be the digest of another plan that was returned to Flink."),
		step(checkid.RollbackSavepointExpired, "The source still has the records that follow the plan's savepoint", exact, "the log start and end offsets of each partition, compared with the plan's cutover offset",
			"If the cutover offset has expired, the restored job starts at the log start offset or fails. The expired records are lost unless MirrorMaker 2 copied them. If the log was truncated below the cutover offset, the job skips new records until the log reaches that offset.",
			"Do not restore the old savepoint: use rollback --rewrite-savepoint or --commit-group instead. If MirrorMaker 2 has already copied the expired records, or you can do without them, run the step with an acceptance of rollback/savepoint-expired for <PARTITION>:<COUNT> (under accept: check, scope, by, reason)."),
		step(checkid.RollbackSavepointChanged, "The savepoint is the one that the plan was made from", never, "the SHA-256 of each file that the plan names",
			"A different savepoint has different offsets and may have different sources. A savepoint rewritten from it is not valid for this rollback.",
			"Use the savepoint that the plan was made from. `flinkmm2 -f <MIGRATION> show` prints its location. If the savepoint was moved, pass its directory with --from <FOLDER>."),
		step(checkid.RollbackPartitionKept, "Every partition of the Flink source resumes at the rollback offset", exact, "the partitions of the savepoint's source, compared with the rollback offsets, or with the plan if the original savepoint is restored",
			"If a partition keeps its old offset, the restored job copies it from there, even if something else has copied the partition since.",
			"If nothing else has copied the partition since the savepoint, run the step with an acceptance of rollback/partition-kept for <PARTITION> (under accept: check, scope, by, reason). If another plan of the connector has copied it, roll back that plan too, or give Flink the rollback offsets as explicit starting offsets: `flinkmm2 -f <MIGRATION> rollback --form initializer`. For the other clusters of a DynamicKafkaSource, the scope is the cluster. If the savepoint cannot be read from here, the scope is the sha256: digest of its _metadata."),
		step(checkid.RollbackGroupExpiring, "The group's offsets expire based on their commit time", never, "whether the group has ever had members",
			"If a group has had members, brokers delete its offsets when offsets.retention.minutes has passed since the last member left. This includes newly committed offsets (KIP-211). Flink may then find no offsets and use its reset strategy.",
			"Commit the rollback offsets to a group that no consumer has joined, and give Flink that group.id. Or give Flink the rollback offsets as its starting offsets (rollback --form initializer)."),
	}
}

// endsMovedFindings returns a target/ends-moved finding for every partition, if the input has any
// acceptance of that check. Only later steps report the check, so planning needs these
// findings to tell which of the acceptances are unused.
func (c *Case) endsMovedFindings() []offsetmap.Finding {
	of := func(a offsetmap.Acceptance) bool { return a.Check == checkid.TargetEndsMoved }
	if !slices.ContainsFunc(c.Question.Acceptances, of) {
		return nil
	}
	out := make([]offsetmap.Finding, 0, len(c.measured))
	for tp := range c.measured {
		out = append(out, offsetmap.Finding{Check: checkid.TargetEndsMoved, Severity: offsetmap.Block, Scope: tp.String(), Acceptable: offsetmap.ByScope})
	}
	return out
}

// builtIn returns the checks of this package.
func builtIn() []Check {
	return slices.Concat(
		withDefaultObservation(sawSource, sourceChecks()...), withDefaultObservation(sawGroup, sourceGroupChecks()...), withDefaultObservation(sawTarget, targetChecks()...), withDefaultObservation(sawWorker, workerChecks()...), workersSurveyChecks(),
		withDefaultObservation(sawConnector, connectorChecks()...), withDefaultObservation(sawBothConfigs, otherConfigCheck(), widenedCheck()),
		clusterConfigChecks(), topicConfigChecks(), consumerConfigChecks(), recordConfigChecks(), producerConfigChecks(), switchConfigChecks(), keyConfigChecks(),
		confirmChecks(), withDefaultObservation(sawSinks, sinkChecks()...), withDefaultObservation(sawSinks, sinkGuaranteeChecks()...), lintChecks(), withDefaultObservation(sawStored, offsetChecks()...),
		withDefaultObservation(sawState, flinkChecks()...), withDefaultObservation(sawState, flinkInventoryChecks()...), withDefaultObservation(sawFlink, flinkJobChecks()...),
		withDefaultObservation(sawState, wholeJobChecks()...), brokerSurveyChecks(), withDefaultObservation(sawPredecessor, predecessorChecks()...),
		withDefaultObservation(sawBoundary, boundaryChecks()...),
	)
}

// Checks returns all built-in checks, sorted by id. The list has the checks that [Judge]
// runs, the rules of package offsetmap, the checks of [Lint] and [LintDriver], and the
// checks of the steps after planning.
func Checks() []Check {
	all := slices.Concat(builtIn(), lintOnlyChecks(), driverChecks(), ruleChecks(), stepChecks(), []Check{notACopyCheck()})
	slices.SortFunc(all, func(a, b Check) int { return strings.Compare(a.ID, b.ID) })
	return all
}

// Explain returns the built-in check with the given id, and whether that check exists.
func Explain(id string) (Check, bool) {
	c, known := byID()[id]
	return c, known
}

// catalogue is built once, because it is read for every finding and there may be one finding
// per partition. A sync.OnceValue would be an initialization cycle, since a check reads it too.
var catalogue struct {
	once sync.Once
	byID map[string]Check
}

// byID returns a map that must not be changed.
func byID() map[string]Check {
	catalogue.once.Do(func() {
		catalogue.byID = map[string]Check{}
		for _, c := range Checks() {
			catalogue.byID[c.ID] = c
		}
	})
	return catalogue.byID
}

// ruleChecks describes what the rules of package offsetmap report.
func ruleChecks() []Check {
	const (
		block, warn         = offsetmap.Block, offsetmap.Warn
		never, exact, scope = offsetmap.Never, offsetmap.Exact, offsetmap.ByScope

		again    = "Run preflight again."
		measures = examinesRanges
		against  = examinesPositions
		attested = examinesAttestations
	)
	rule := func(id, title string, s offsetmap.Severity, a offsetmap.Acceptable, examines, why, remedy string) Check {
		return Check{ID: id, Title: title, Severity: s, Acceptable: a, Looks: examines, Why: why, Remedy: remedy}
	}
	return []Check{
		rule(checkid.SourceOffsetExpired, "The source still has all records from the cutover offset onward", block, exact, against,
			"The records between the cutover offset and the log start offset were deleted from the source and can no longer be copied.",
			"Recover the records from another system, or make a plan that accepts <PARTITION>:<COUNT>. The cutover offset then becomes the log start offset, and the plan and the report record the loss."),
		rule(checkid.SourceOffsetBeyondEnd, "The cutover offset is not beyond the log end offset", block, never, against,
			"MirrorMaker 2 would reset the offset and copy the partition from its first record. The cutover offset belongs to another topic or cluster, the topic was recreated, or its log was truncated.",
			"Find the cause. Check that the topic id and the savepoint's job are the intended ones."),
		rule(checkid.SourceOffsetAboveStable, "The cutover offset is not above the last stable offset", block, scope, against,
			"A read_committed job cannot read past an open transaction, so such offsets cannot belong to that job. A read_uncommitted job may have copied records that will be aborted.",
			"Wait until the transaction ends. For a read_uncommitted job, accept the finding for the partition."),
		rule(checkid.SourceUnread, "Every partition with records has an offset", block, never, against,
			"The Flink split (the state of one partition) has a marker (latest, or the group's committed offset) in place of an offset, so it is not known what the job has read.",
			"Let the job run until it has read a record from the partition, and try again with a new savepoint. `flinkmm2 -f <MIGRATION> assess` shows its backlog. A job that has already stopped must first be restarted from its savepoint."),
		rule(checkid.SourceUnreadEarliest, "The job has read from every partition that has records", block, scope, against,
			"The job was set to start at the earliest record and has not read any. An earlier run of the job may have copied records from the partition.",
			"If the job is running, wait until it has read a record from the partition. Otherwise make sure that the target has no records from the partition, then accept the finding. The cutover offset becomes the log start offset."),
		rule(checkid.SourceUnreadExpired, "No record expired before it was read", warn, never, against,
			"The state shows that nothing was read, and the log start offset is above 0. Records may have expired before the job read them.",
			"The expired records cannot be recovered. The plan records the affected partition."),
		rule(checkid.SourceMarkerUnknown, "Every offset marker is a known Flink marker", block, never, against,
			"The state has a negative offset that Flink never writes, so the state was probably decoded incorrectly.",
			"Report this as a bug, and include the savepoint's Flink version."),
		rule(checkid.SourcePositionMissing, "The job's state lists every partition that has records", block, scope, against,
			"The job never read a partition that was added after its last partition discovery. But if the job did read the partition, its records would be duplicated.",
			"Make sure that the target has no records from the partition, then accept the finding. The cutover offset becomes the log start offset."),
		rule(checkid.SourcePartitionMissing, "Every offset of the job belongs to an existing partition", block, never, against,
			"The job has an offset for a partition that does not exist on the source.",
			"Find out whether the topic was deleted. If so, remove it from the migration's topics. If a planned partition no longer exists, make a new plan."),
		rule(checkid.SourceNoPartition, "The migration has at least one partition", block, never, against,
			"There is nothing to migrate.",
			"List the old job's topics in the migration file."),
		rule(checkid.SourceSplitBounded, "The split has no stopping offset", warn, never, against,
			"The job would have stopped at that offset, but MirrorMaker 2 continues past it.",
			"No action is needed if copying should continue past that offset."),
		rule(checkid.SourceRangeUnknown, "The start and end offsets of every source partition can be read", block, never, measures,
			"The start and end offsets show whether the cutover offset is still in the log. They cannot be read from a partition that has no leader.",
			"Restore the partition's leader. "+again),
		rule(checkid.SourceRangeInconsistent, "The start and end offsets of each partition are consistent", block, never, measures,
			"The log start offset was above the end offset or the last stable offset. The offsets changed while they were being read.",
			again),
		rule(checkid.TargetEndUnknown, "The end offset of every target partition can be read", block, never, examinesEndOffsets,
			"The connector's copies begin at this offset. The proof and the rollback both need it.",
			"Restore the partition's leader, or grant Describe on the topic. "+again),
		rule(checkid.SourceTopicRecreated, "The topic was not recreated since the plan", block, never, "the topic id (KIP-516), compared with the id in the plan",
			"A recreated topic has a new log. The cutover offset is not valid in that log, even if it is within the log's offset range.",
			"Find out what happened to the topic. A new plan needs offsets from the new log."),
		rule(checkid.SourceLogTruncated, "The log was not truncated since the plan", block, never, "the high watermark, compared with the one in the plan",
			"The source lost records, as happens in an unclean leader election. Other records may now have the same offsets.",
			"Find out what was lost, and make a new plan."),
		rule(checkid.PlanOriginUnknown, "The origin of the offsets is known", block, never, examinesOrigin,
			"Different rules apply to offsets from a savepoint and offsets from a consumer group.", "Make the plan from a savepoint or from a consumer group."),
		rule(checkid.PlanIsolationUnknown, "The job's isolation level is known", block, never, attested,
			"Only a read_uncommitted job can have a cutover offset above the last stable offset.", "Attest the isolation level."),
		rule(checkid.PlanPositionInvalid, "Every position is valid", block, never, examinesGivenPositions,
			"A position with inconsistent fields was read or edited incorrectly.", "Export the positions again."),
		rule(checkid.PlanPartitionInvalid, "Every topic name and partition number is valid", block, never, examinesBothClusters,
			"MirrorMaker 2 cannot create or write to an invalid topic or partition.", "Correct the names, or the replication policy's separator and alias."),
		rule(checkid.PlanDuplicatePosition, "Every partition has exactly one position", block, never, examinesGivenPositions,
			"Two sources that read the same partition each have their own offset, and neither offset describes everything that was copied.", "Choose one source."),
		rule(checkid.PlanTopicAmbiguous, "Each topic has one id and its own target topic", block, never, examinesNames,
			"Two ids mean that the topic was recreated while it was being read. Two topics with the same target topic would mix their records.",
			again+" If the finding remains, correct the replication policy."),
		rule(checkid.PlanDuplicatePartition, "Every partition was measured once", block, never, measures,
			"If a partition's offsets were measured twice, it is not known which measurement is correct.", again),
		rule(checkid.PlanAcceptanceUnused, "Every acceptance matches a finding", warn, never, examinesAcceptances,
			"The acceptance may have a typo, or the count in its scope may have changed.", "Remove the acceptance, or correct it to match the finding."),
		rule(checkid.PlanAcceptanceIncomplete, "Every acceptance has a check, a name and a reason", block, never, examinesAcceptances,
			"Without these fields there is no record of who accepted a finding and why.", "Fill in check, by and reason."),
		rule(checkid.PlanCheckInvalid, "Every custom check has a unique id", block, never, examinesCustomChecks,
			"If two checks share an id, one acceptance would waive both.", "Give the check a unique id and a Judge function."),
		rule(checkid.AttestCopyOnly, "The job only copies", block, never, attested,
			"MirrorMaker 2 copies records unchanged. Any filtering, transformation or repartitioning in the job would be lost.", attestation("copyOnly", "true")+" If the job does more than copy, do not replace it."),
		rule(checkid.AttestFlinkStopped, "An attestation says how the job ended", block, never, attested,
			"The job's consumer group is empty even while the job runs, so an empty group does not show that the job has stopped.", "Stop the job. "+attestation("flinkStopped", "HOW")+" HOW is stopped-with-savepoint, canceled or failed."),
		rule(checkid.AttestPredecessorStopped, "The previous replicator is attested as stopped, and there are no Flink attestations", block, never, attested,
			"No API shows a second deployment of the previous replicator, a consumer that never joins its group, or the state of a replicator whose offsets were exported to a file.",
			"Stop the previous replicator. "+attestation("predecessorStopped", "true")+" Omit flinkStopped, sinkGuarantee, checkpointing, confirm.flinkVersions and confirm.sinkEvidence."),
		rule(checkid.AttestAutoRestartOff, "Nothing restarts the job automatically", block, never, attested,
			"If a Kubernetes operator, a scheduler or a restart strategy restarts the job, the job and the connector both write to the target.", "Disable everything that restarts the job. "+attestation("autoRestartOff", "true")),
		rule(checkid.AttestSinkGuarantee, "The sink's delivery guarantee is attested", block, never, attested,
			"The guarantee determines whether the target can be missing records that the job has already read.", attestation("sinkGuarantee", "GUARANTEE")+" GUARANTEE is at-least-once, exactly-once or none."),
		rule(offsetmap.CheckSinkNone, "The sink flushes before a checkpoint", block, never, attested,
			"With its default guarantee, none, KafkaSink does not flush at a checkpoint. Records before the saved offsets may be missing from the target, and would never be copied.",
			"Verify that the target has the record before each cutover offset."),
		rule(checkid.AttestIsolation, "The job's isolation level is attested", block, never, attested,
			"The isolation level is visible only in the job's code. Flink's KafkaSource uses read_uncommitted unless its properties set another level.", attestation("isolation", "LEVEL")+" LEVEL is read_uncommitted or read_committed."),
		rule(checkid.AttestCheckpointing, "Checkpointing is attested for a plan made from a consumer group", block, never, attested,
			"Without checkpoints, the job commits offsets on a timer, possibly before the records reach the target.", attestation("checkpointing", "INTERVAL")+" INTERVAL is a duration such as 1m, or off."),
		rule(checkid.AttestRollbackWindow, "The rollback window is a duration", block, never, attested,
			"The report states how long a rollback remains possible.", attestation("rollbackWindow", "TIME")+" TIME is a duration such as 72h."),
		rule(checkid.AttestMaxDuplicates, "The duplicate limit is a number of records", block, never, attested,
			"The report compares the expected number of duplicates with this limit.", attestation("maxDuplicates", "RECORDS")+" RECORDS is the number of duplicates that consumers can tolerate, 0 or more."),
	}
}

// attestation shows the complete entry, because a value on its own is not accepted.
func attestation(field, value string) string {
	return "Under \"attest\" in the migration file, write " + field + ": {value: " + value + ", by: WHO, reason: WHY}. If attest.by has your name, the value is enough."
}

// waveChecks describes what is reported when topics are moved in several plans under one
// connector.
func waveChecks(step func(id, title string, a offsetmap.Acceptable, examines, why, remedy string) Check) []Check {
	const (
		never   = offsetmap.Never
		journal = "the migration's journal"
	)
	return []Check{
		step(checkid.EarlierNotStarted, "Every earlier plan was started", never, journal,
			"Starting this plan would also start copying the earlier plan's topics, without that plan's final checks, recorded target end offsets or proof.",
			"Start the earlier plan first. Or make one plan for all topics: remove that plan from the field \"earlier\" in the migration file, and run `flinkmm2 -f <MIGRATION> plan --replace`."),
		step(checkid.EarlierGoneBack, "No earlier wave has been rolled back", never, journal,
			"Flink copies the earlier plan's topics, or is about to. If this plan starts, the connector copies them too, and every record could be duplicated.",
			"Remove that plan from the field \"earlier\" in the migration file, and remove its topics from the connector's config. Then run `flinkmm2 -f <MIGRATION> plan --replace`. To migrate those topics again, make a plan for them from a new savepoint."),
		step(checkid.EarlierJournalMissing, "The journal records every earlier plan", offsetmap.Exact, journal,
			"The earlier plan may never have been started, or another journal may record that its topics were returned to Flink.",
			"Run the step with the journal that was used to start the earlier plan (state.dir). If that journal is lost, verify that the connector copies the plan's topics and that no Flink job does. Then make this plan with an acceptance of earlier/journal-missing for <SCOPE> (check, scope, by, reason)."),
		step(checkid.EarlierOtherLog, "The offsets of earlier plans belong to the current source logs", offsetmap.Exact, "the topic id and log end offset of each source partition of earlier plans, compared with those plans and the stored offsets",
			"The topic was deleted or recreated, or its log was truncated. The connector would skip the current records, or copy all of them again.",
			"Find out what happened to the topic, and whether the stored offset belongs to the new log. Remove an offset from the old log, because it would skip records. If the change is intended, make the plan with an acceptance of earlier/other-log for <PARTITION> (check, scope, by, reason)."),
		step(checkid.EarlierOffsetExpired, "The source still has the records after each offset of an earlier plan", offsetmap.Exact, "the log start offset of each source partition of earlier plans, compared with the stored offsets",
			"Retention deleted records while the connector was stopped for this plan. Those records can no longer be copied.",
			"Recover the records from another system, or make the plan with an acceptance of earlier/offset-expired for <PARTITION>:<COUNT> (check, scope, by, reason)."),
		step(checkid.OffsetsEarlierRaised, "No offset of an earlier plan was moved forward", never, "the stored offsets of the partitions of earlier plans, compared with their values when this plan was made",
			"The connector is stopped, so another client wrote the offset. The records between the old and the new offset would never be copied.",
			"Find out who wrote the offset and how far the connector had copied, then restore the previous offset. If this plan was already started and then stopped to add more topics, the connector advanced the offset itself: restore nothing, and run `flinkmm2 -f <MIGRATION> status` for the next command. If the change was correct for another reason, make a new plan: `flinkmm2 -f <MIGRATION> plan --replace`."),
		step(checkid.EarlierOffsetsChanged, "The offsets of earlier plans have not changed since the connector was stopped", offsetmap.Exact, "GET /connectors/NAME/offsets, compared with the journal. The journal records the offsets when the connector is stopped to add more topics or rolled back, and before a resume at which a concurrent change was detected",
			"Another client has changed the topic's offsets. An offset that was moved forward skips records. An offset that was rewound duplicates records.",
			"Find out who wrote the offsets and how far the connector had copied, then restore the previous offsets. If the change was correct, make the plan with an acceptance of earlier/offsets-changed for <TOPIC> (check, scope, by, reason)."),
		step(checkid.EarlierTargetMoved, "Nothing was written to the target topics of earlier plans while the connector was stopped", offsetmap.ByScope, "the end offset of each target partition, compared with the one that the journal recorded when the connector was reconfigured",
			"A rollback with another journal may have returned the topic to Flink. Flink and the connector would then both write to the topic, and the records that Flink copied would be duplicated.",
			"Find the producer. If it is Flink, remove that plan from the field \"earlier\" in the migration file, and remove its topics from the connector's config; the other journal records the rollback. If it is another producer, make the plan with an acceptance of earlier/target-moved for <PARTITION>, <TOPIC> or * (check, scope, by, reason)."),
		step(checkid.WidenNotStarted, "The previous wave was started", never, journal,
			"A new wave (a further plan for the same connector) adds topics to a connector that is already copying. If the connector has not started yet, one plan can cover all topics.",
			"Make one plan for all topics: `flinkmm2 -f <MIGRATION> plan --replace`."),
		step(checkid.WidenOtherSetting, "Only the topic selection changes", offsetmap.Exact, "GET /connectors/NAME, compared with connector.config in the migration file, without secrets",
			"The topics of earlier plans also resume with the new config. A different alias, policy, producer or converter would change what is copied from their topics, or where it is written.",
			"Restore the setting's old value. If the change is intended, run the step with an acceptance of widen/other-setting for <SCOPE>, the setting that the finding names (under accept: check, scope, by, reason)."),
		step(checkid.ContinueNotStarted, "The plan was started", never, journal,
			"Only a started plan can be resumed. The target's end offsets are recorded at the start.",
			"Start the plan. `flinkmm2 -f <MIGRATION> show` prints the next command."),
		step(checkid.ContinueOffsetsChanged, "Connect's offsets have not changed since the connector was stopped", never, "GET /connectors/NAME/offsets, compared with the journal",
			"Another client has changed the topic's offsets. An offset that was moved forward skips records. An offset that was rewound duplicates records.",
			"Find out who changed the offsets, and restore the previous values. Or roll back the plan: `flinkmm2 -f <MIGRATION> rollback`."),
		step(checkid.ContinueOtherLog, "Each offset belongs to the current source log", offsetmap.Exact, "the topic id and log end offset of each source partition, compared with the plan and the stored offsets",
			"The topic was deleted or recreated, or its log was truncated. The connector would skip the current records, or copy all of them again.",
			"Find out what happened to the topic. If the change is intended, run the step with an acceptance of continue/other-log for <PARTITION> (under accept: check, scope, by, reason)."),
		step(checkid.ContinuePredecessorMoved, "The previous replicator's offsets have not changed since the cutover", offsetmap.ByScope, "the previous replicator's offsets, compared with the plan",
			"The previous replicator has run since the cutover, or its offsets were set so that it can resume. Any records that it copied beyond the connector's offsets would be duplicated.",
			"Find out who ran the previous replicator or set its offsets. If the topics were returned to the previous replicator, do not resume this plan. If its offsets have only expired, run the step with an acceptance of continue/predecessor-moved for <PARTITION>, <TOPIC> or * (under accept: check, scope, by, reason). That acceptance does not cover an offset that has changed. If you can tolerate the duplicates, accept the full scope of that finding, which ends with the new cutover offset."),
		step(checkid.ContinueTargetMoved, "Nothing was written to the target while the connector was stopped", offsetmap.Exact, "the end offset of each target partition, compared with the journal",
			"A rollback with another journal may have returned the plan's topics to Flink. Flink and the connector would then both write to the target, and the records that Flink copied would be duplicated.",
			"Find the producer. If it is Flink, do not resume this plan; the other journal records the rollback. If it is another producer, run the step with an acceptance of continue/target-moved for <PARTITION> (under accept: check, scope, by, reason)."),
		step(checkid.ContinueOffsetExpired, "The source still has the records after each stored offset", offsetmap.Exact, "the log start offset of each source partition, compared with the stored offsets",
			"Retention deleted records while the connector was stopped. Neither Flink nor the connector can copy them now.",
			"Recover the records from another system, or run the step with an acceptance of continue/offset-expired for <PARTITION>:<COUNT> (under accept: check, scope, by, reason)."),
	}
}

// restoreChecks describes the findings during and after the restore of a backup of Connect's
// offsets.
func restoreChecks(step func(id, title string, a offsetmap.Acceptable, examines, why, remedy string) Check) []Check {
	return []Check{
		step(checkid.JournalRestored, "No offset backup was restored since the plan was made", offsetmap.Never, "the migration's journal",
			"The plan describes Connect's offsets and the connector's progress as they were before the restore.",
			"Make a new plan: `flinkmm2 -f <MIGRATION> plan --replace`."),
		step(checkid.RestoreRewind, "The restore rewinds no offset", offsetmap.Exact, "GET /connectors/NAME/offsets, compared with the backup",
			"The connector is ahead of the backup, so the records after the backup's offset would be duplicated. If the restore removes an offset, the partition is copied from its first record.",
			"If the backup's plan was never started, `flinkmm2 -f <MIGRATION> rollback` undoes what that plan wrote. If duplicates are acceptable, run the step with an acceptance of restore/rewind for <PARTITION>:<COUNT> (under accept: check, scope, by, reason)."),
		step(checkid.RestoreSkip, "The restore skips no records", offsetmap.Exact, "GET /connectors/NAME/offsets compared with the backup, and the log start offset of each source partition",
			"The connector's offset is lower than the backup's. According to the stored offset, the records in between were not copied, and the restore would skip them.",
			"Find out who rewound the offset. If the target has the records, run the step with an acceptance of restore/skip for <PARTITION>:<COUNT> (under accept: check, scope, by, reason)."),
		step(checkid.RestoreOtherLog, "Each restored offset belongs to the current source log", offsetmap.Never, "the topic id and log end offset of each source partition, compared with the backup",
			"The topic was deleted, recreated or truncated after the backup. The offset refers to records that no longer exist, and the connector would skip the current records.",
			"Do not restore this backup. Make a new plan from the current state of the topic: `flinkmm2 -f <MIGRATION> plan --replace`."),
	}
}

// brokerSurveyChecks cover broker and topic configs, the age of records, and unexpected
// activity.
func brokerSurveyChecks() []Check {
	return slices.Concat(
		sourceReplicaChecks(), targetReplicaChecks(), retentionChecks(), rollbackChecks(), compactionChecks(), targetConfigChecks(), targetTimeChecks(),
		sourceHangingChecks(), targetHangingChecks(), sourceMovementChecks(), targetMovementChecks(), sourceACLChecks(), targetACLChecks(),
	)
}
