package preflight

import "github.com/flinkmm2/flinkmm2/offsetmap"

// waveChecks describes what is reported when topics are moved in several plans under one
// connector.
func waveChecks(step func(id, title string, a offsetmap.Acceptable, looks, why, remedy string) Check) []Check {
	const (
		never   = offsetmap.Never
		journal = "the journal of the migration"
	)
	return []Check{
		step("earlier/not-started", "Every earlier plan was started", never, journal,
			"The start of this plan would copy that plan's topics for the first time: without its own last looks, without a record of the target's ends, and without a proof.",
			"Start that plan first, or make one plan of all topics: take it out of earlier, and `runbook -f <MIGRATION> plan --replace`."),
		step("earlier/gone-back", "No earlier plan was gone back by", never, journal,
			"Flink copies its topics, or is about to: with the start of this plan they would have two writers, and every record could come twice.",
			"Take that plan out of earlier, and its topics out of the connector's config; then `runbook -f <MIGRATION> plan --replace`. To move its topics again, make a plan of them from a new savepoint."),
		step("earlier/journal-missing", "The journal knows every earlier plan", offsetmap.Exact, journal,
			"Another journal may say that the plan was never started, or that its topics went back to Flink since.",
			"Run the step with the journal by which that plan was started (state.dir). Where it is lost, look that the connector copies the plan's topics and that no Flink job does, and make this plan with an acceptance of earlier/journal-missing for <SCOPE> (check, scope, by, reason)."),
		step("earlier/other-log", "Each offset of an earlier plan is of the log that the source has", offsetmap.Exact, "the topic id and the log end of each source partition of earlier plans, against those plans and the stored offsets",
			"The topic was deleted or created again, or its log was cut: the connector would skip the records that are there, or copy them all again.",
			"Find out which, and whether the stored offset is of the new log: one of the old log skips records, and is to be removed. Where that is meant, make the plan with an acceptance of earlier/other-log for <PARTITION> (check, scope, by, reason)."),
		step("earlier/offset-expired", "The source still has what follows each offset of an earlier plan", offsetmap.Exact, "log start of each source partition of earlier plans against the stored offsets",
			"They have stood still since the connector was stopped for this plan, and retention has taken records meanwhile: nobody can copy them any more.",
			"Fetch the records from elsewhere, or make the plan with an acceptance of earlier/offset-expired for <PARTITION>:<COUNT> (check, scope, by, reason)."),
		step("offsets/earlier-raised", "No partition of an earlier plan was raised", never, "stored offsets of the partitions of earlier plans against where they stood when the plan was made",
			"The connector stands still, so somebody wrote it: what lies between would be copied by nobody.",
			"Find out who wrote, and how far the connector had copied; write back what was there. Where this plan was started itself and stopped for another wave, the connector has copied on, and nothing is to be written back: `runbook -f <MIGRATION> status` names the next command. Where it was right otherwise, make a new plan: `runbook -f <MIGRATION> plan --replace`."),
		step("earlier/offsets-changed", "Connect holds of an earlier plan's topics what it held when the connector was stopped", offsetmap.Exact, "GET /connectors/NAME/offsets against the journal, which notes them when the connector was stopped for another wave or rolled back, and before a resume behind which somebody had written",
			"Somebody has written the offsets of the topic since. One that was raised skips records, which nobody copies then; one that was set back repeats them.",
			"Find out who wrote, and how far the connector had copied; write back what was there. Where it was right, make the plan with an acceptance of earlier/offsets-changed for <TOPIC> (check, scope, by, reason)."),
		step("earlier/target-moved", "Nobody has written to the target of an earlier plan's topics while the connector stood still", offsetmap.ByScope, "the end of each target partition against the journal, which notes it when the connector is given a config",
			"Another journal's rollback may have handed the topic back to Flink, which writes to it now: with the connector it would have two writers, and what Flink has copied would be copied again.",
			"Find out who writes. Where Flink does, take that plan out of earlier, and its topics out of the connector's config: the journal of its rollback knows it. Where it was somebody else, make the plan with an acceptance of earlier/target-moved for <PARTITION>, <TOPIC> or * (check, scope, by, reason)."),
		step("widen/not-started", "The wave before was started", never, journal,
			"Another wave comes to a connector that copies. Where none does, nothing is gained by stopping in between.",
			"Make one plan of all topics: `runbook -f <MIGRATION> plan --replace`."),
		step("widen/other-setting", "Only which topics are copied changes", offsetmap.Exact, "GET /connectors/NAME against connector.config of the migration file, secrets left out",
			"The waves before go on with the new config too: another alias, policy, producer or converter would change what is copied of them, and where to.",
			"Give the setting its old value. Where the change is meant, run the step with an acceptance of widen/other-setting for <SCOPE>, the setting that the finding names (under accept: check, scope, by, reason)."),
		step("continue/not-started", "The plan was started", never, journal,
			"Only what ran can go on: a plan that was never started has no record of the target's ends.",
			"Start it: `runbook -f <MIGRATION> show` names the next command."),
		step("continue/offsets-changed", "Connect holds what it held when the connector was stopped", never, "GET /connectors/NAME/offsets against the journal",
			"Somebody has written the offsets of the topic since. One that was raised skips records, one that was set back repeats them.",
			"Find out who wrote, and what; write back what was there, or roll the plan back: `runbook -f <MIGRATION> rollback`."),
		step("continue/other-log", "Each offset is of the log that the source has", offsetmap.Exact, "the topic id and the log end of each source partition, against the plan and the stored offsets",
			"The topic was deleted or created again, or its log was cut: the connector would skip the records that are there, or copy them all again.",
			"Find out which. Where that is meant, run the step with an acceptance of continue/other-log for <PARTITION> (under accept: check, scope, by, reason)."),
		step("continue/predecessor-moved", "The predecessor stands where the wave took over", offsetmap.ByScope, "its positions against the plan's",
			"It has run since, or was set to go on: what it has copied beyond the connector's offsets would be copied again.",
			"Find out who ran it or set its offsets. If it has the topics back, leave the wave with it. If its offsets have only expired, run the step with an acceptance of continue/predecessor-moved for <PARTITION>, <TOPIC> or * (under accept: check, scope, by, reason). That covers no position that has changed: if the repeats are bearable, accept the whole scope of that finding, which ends in the new C."),
		step("continue/target-moved", "Nobody has written to the target while the connector stood still", offsetmap.Exact, "the end of each target partition against the journal",
			"Another journal's rollback may have handed the wave back to Flink, which writes to it now: with the connector there would be two writers, and what Flink has copied would be copied again.",
			"Find out who writes. Where Flink does, leave the wave with it: the journal of its rollback knows it. Where it was somebody else, run the step with an acceptance of continue/target-moved for <PARTITION> (under accept: check, scope, by, reason)."),
		step("continue/offset-expired", "The source still has what follows each offset", offsetmap.Exact, "log start of each source partition against the stored offsets",
			"Retention has taken records while the connector stood still: neither side can copy them any more.",
			"Fetch the records from elsewhere, or run the step with an acceptance of continue/offset-expired for <PARTITION>:<COUNT> (under accept: check, scope, by, reason)."),
	}
}
