package assess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Verdict says whether MirrorMaker 2 can replace a job.
type Verdict string

// The verdicts, from best to worst.
const (
	// Ready means that the job copied every sampled record. Consumers may still see the
	// [Topic.Changes].
	Ready Verdict = "ready"
	// NeedsDecision means that a person must decide, fix or check something first.
	NeedsDecision Verdict = "needs a decision"
	// CannotBeReplaced means that the job does something that MirrorMaker 2 does not.
	CannotBeReplaced Verdict = "cannot be replaced"
)

// A Reason says why a job is not [Ready].
type Reason struct {
	Verdict Verdict `json:"verdict"`
	// Topic is the source topic. It is empty for a reason that concerns the whole job.
	Topic string `json:"topic,omitempty"`
	Text  string `json:"text"`
	// Fix says what to do. It may be empty.
	Fix string `json:"fix,omitempty"`
	// Check and Scope name the blocking finding that a cutover reports for this reason. They are
	// empty if the reason does not block, and may be empty if the cutover finds the cause without the assessment.
	Check string `json:"check,omitempty"`
	Scope string `json:"scope,omitempty"`
	// Unwaivable means that no waiver covers that finding.
	Unwaivable bool `json:"unwaivable,omitempty"`
}

// decide adds a reason why the job needs a decision. The topic is empty for the whole job.
func (r *Result) decide(topic, fix, format string, args ...any) {
	r.needDecision(Reason{Topic: topic, Text: fmt.Sprintf(format, args...), Fix: fix})
}

// needDecision is like decide, for a reason that may name a finding.
func (r *Result) needDecision(reason Reason) {
	reason.Verdict = NeedsDecision
	if !slices.Contains(r.Reasons, reason) {
		r.Reasons = append(r.Reasons, reason)
	}
	if r.Verdict == Ready {
		r.Verdict = NeedsDecision
	}
}

// refuse adds a reason why the job cannot be replaced.
func (r *Result) refuse(topic, format string, args ...any) {
	r.Reasons = append(r.Reasons, Reason{Verdict: CannotBeReplaced, Topic: topic, Text: fmt.Sprintf(format, args...)})
	r.Verdict = CannotBeReplaced
}

func (r *Result) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// Effects lists what the job does to the topic's records, in a few words each, such as "drops
// keys". It is empty if nothing is known.
func (t Topic) Effects() (names []string) {
	for _, effect := range []struct {
		applies bool
		name    string
	}{
		{t.Exact, "copies exactly"},
		{t.Filters, "filters records"},
		{t.Transforms, "transforms values"},
		{t.Renames, "renames the topic"},
		{t.CreatesKeys, "creates keys"},
		{t.ReplacesKeys, "replaces keys"},
		{t.Copy().Keys == consumers.KeysDropped, "drops keys"},
		{t.DropsHeaders, "drops headers"},
		{t.DropsTimestamps, "drops timestamps"},
		{t.DropsTombstones, "drops tombstones"},
		{t.ChangesPartitions, "changes partitions"},
		{t.Reencodes, "re-encodes JSON values"},
	} {
		if effect.applies {
			names = append(names, effect.name)
		}
	}
	return names
}

// Copy returns how the job's copy differs from the source.
//
// Deprecated: It only joins the packages of this module. Use the fields of the topic.
func (t Topic) Copy() consumers.Copy {
	c := consumers.Copy{
		OtherHeaders: t.DropsHeaders, OtherTimestamps: t.DropsTimestamps, OtherPartitions: t.ChangesPartitions,
		DropsTombstones: t.DropsTombstones, Reencodes: t.Reencodes, MovesKeys: t.MovesKeys, MovedKeys: t.MovedKeys,
	}
	switch {
	case t.CreatesKeys:
		c.Keys = consumers.KeysCreated
	case t.ReplacesKeys:
		c.Keys = consumers.KeysDiffer
	case t.DropsKeys:
		c.Keys = consumers.KeysDropped
	}
	return c
}

// describe turns the comparison into the fields of the topic.
func (s *topicStudy) describe() {
	// A few changes are tolerated, because a record can be paired with the copy of an older record
	// that has the same value.
	const toleratedPercent = 5
	d := s.differences
	s.Compared = s.found
	s.DropsKeys = d.Keys.Exceeds(toleratedPercent)
	if s.DropsKeys && d.NewKeys.Exceeds(toleratedPercent) {
		s.ReplacesKeys = d.DroppedKeys.Of > 0
		s.CreatesKeys = !s.ReplacesKeys
	}
	s.MovedKeys = d.MovedKeys.Count
	s.DropsHeaders = d.Headers.Exceeds(toleratedPercent)
	s.DropsTimestamps = d.Timestamps.Exceeds(toleratedPercent)
	s.MovesKeys = d.KeyedPartitions.Exceeds(toleratedPercent)
	s.ChangesPartitions = d.Partitions.Exceeds(toleratedPercent) || s.MovesKeys
	s.Reencodes = d.Encodings.Count > 0
	if !s.partial {
		read := s.overdue + s.early
		replacesSome := s.missing > 0 && s.unmatched*4 >= s.missing
		replacesAll := s.found == 0 && read > 0 && s.unmatched*2 >= read
		s.Transforms = replacesSome || replacesAll
		s.Filters = s.missing > 0 && !s.Transforms
		s.DropsTombstones = s.missingTombstones > 0
	}
	s.Exact = s.found > 0 && s.missing == 0 && len(s.Copy().Changes(s.Source, nil, false)) == 0
}

// changes returns [Topic.Findings].
func (s *topicStudy) changes(exactlyOnce bool) []offsetmap.Finding {
	hasRecords := func(partition int32) bool { return int(partition) < len(s.logs) && s.logs[partition].High > 0 }
	changes := s.Copy().Changes(s.Source, consumers.Unused(s.TargetPartitions, hasRecords), false)
	if exactlyOnce {
		changes = append(changes, consumers.OfExactlyOnce(offsetmap.Absent[bool]()))
	}
	return consumers.ByTopic(changes, []string{s.Source})[s.Source]
}

func (r *Result) judgeTopics(studies []*topicStudy, job *flinkJob) {
	// A record in one target may come from any source whose own copies were not found.
	passive := !slices.ContainsFunc(r.Operators, func(op Operator) bool { return !op.Passive })
	explained := len(job.otherSources()) == 0 && passive
	plainSQL := passive && len(job.where) == 0 && job.isSQL()
	sources := map[string][]string{}
	levels := map[offsetmap.Isolation]bool{}
	var fitting, partlySearched []string
	for _, s := range studies {
		if s.lastCopy != nil && s.lastCopy.Transactional {
			r.ExactlyOnce = true
		}
		unmatched := len(s.originals.Records) > 0 && s.found == 0
		explained = explained && s.err == nil && !unmatched && s.missing == 0
		if s.found > 0 {
			sources[s.Target] = append(sources[s.Target], s.Source)
		}
		if s.found > 0 && s.unsearched > 0 {
			partlySearched = append(partlySearched, s.Source)
		}
		if s.logs != nil {
			fitting = append(fitting, s.Source)
		}
		if level := s.isolation(); level != "" {
			levels[level] = true
			r.Isolation = level
		}
	}
	if len(partlySearched) > 0 {
		r.note("Not every target topic was searched for copies of %s. If something else copies such a topic too, check which target topic this job writes.",
			english.Few(partlySearched))
	}
	if len(levels) > 1 {
		r.Isolation = ""
		r.decide("", "Choose the connector's isolation level.",
			"The job copies aborted records of some topics, but not of others. A connector has one isolation level.")
	}
	for _, s := range studies {
		switch merged := sources[s.Target]; {
		case len(merged) > 1:
			if merged[0] == s.Source {
				r.refuse(s.Source, "The job merges topics %s into topic %s. Each source topic needs a target topic of its own.",
					english.Few(merged), s.Target)
			}
			s.Foreign = 0
			s.unexplained = 0
		case !explained:
			s.unexplained += int(s.Foreign)
			s.Foreign = 0
		}
		s.describe()
		s.describeOrigin(job)
		r.judgeComparison(s, fitting, plainSQL)
		if refused := (s.Filters || s.Transforms) && !plainSQL; !refused && s.err == nil {
			r.judgeCutover(s, job)
		}
		r.noteSize(s.Topic)
		r.judgeUnread(s, job)
		s.Findings = s.changes(r.ExactlyOnce)
		s.Changes = consumers.Texts(s.Findings)
		r.ExactlyOnceUnknown = r.ExactlyOnceUnknown && s.found == 0
		r.Backlog += s.Backlog
		r.Topics = append(r.Topics, s.Topic)
	}
}

// splitJob is the fix for a job that reads several clusters.
const splitJob = "A migration has one source cluster, and the cutover stops the whole job. First split the job into one job for each source cluster."

// listOffsets names the offsets of a few spans.
func listOffsets(spans []sample.Span) string {
	var list []string
	for _, s := range spans {
		offsets := fmt.Sprint("offset ", s.From)
		if s.Len() > 1 {
			offsets = fmt.Sprintf("offsets %d to %d", s.From, s.To-1)
		}
		list = append(list, fmt.Sprintf("%s of partition %d", offsets, s.Partition))
	}
	return english.List(list, 3)
}

// judgeComparison reports why a topic was not compared, or which of its records have no copy. The job's
// offsets of the fitting topics fit the given source. plainSQL means a SQL job without logic of its own.
func (r *Result) judgeComparison(s *topicStudy, fitting []string, plainSQL bool) {
	const (
		readCode    = "Check in the job's code that the job copies every record unchanged."
		grantACLs   = "Have an administrator grant the ACLs that the acls command prints."
		notCompared = "Topic %s was not compared: %v."
	)
	topic := s.Source
	nameTarget := fmt.Sprintf("Name the job's target topic: --rename %s=TARGET, or rename in the migration file or the chart's values.", topic)
	missing := fmt.Sprintf("%d of %s of topic %s", s.missing, english.Count(s.missing+s.found, "record"), topic)
	has := english.Agree(s.missing, "has", "have")
	gaps := s.gaps
	if s.found == 0 && len(s.originals.Records) > 0 {
		first := s.originals.Records[0]
		gaps = []sample.Span{{Partition: first.Partition, From: first.Offset, To: first.Offset + 1}}
	}
	examples := "For example, see " + listOffsets(gaps) + " on the source."
	differs := s.Filters || s.Transforms
	_, misfit := errors.AsType[misfitError](s.err)
	denied, empty := errors.Is(s.err, kerr.TopicAuthorizationFailed), len(s.originals.Records) == 0
	switch {
	case misfit && r.Sources > 1 && len(fitting) > 0:
		r.decide(topic, "Check that source and target are not swapped. If they are not, the job reads several clusters. "+splitJob,
			"The job's sources seem to read different clusters. Its offsets of %s fit the given source, but not those of topic %s: %v.",
			english.Few(fitting), topic, s.err)
	case misfit:
		r.decide(topic, "Check the addresses of both clusters.",
			"Topic %s was not compared: %v. The job reads another cluster, or source and target are swapped.", topic, s.err)
	case errors.Is(s.err, context.DeadlineExceeded):
		r.decide(topic, readCode, "Topic %s was not compared within the time limit.", topic)
	case denied && s.SourcePartitions == 0 && strings.Contains(topic, "_"):
		r.decide(topic, grantACLs+" Give it the topic's real name: Flink's metrics show a dot as an underscore.", notCompared, topic, s.err)
	case denied:
		r.decide(topic, grantACLs, notCompared, topic, s.err)
	case s.targetHidden:
		r.decide(topic, grantACLs+" "+nameTarget, "No copy of topic %s was found among the target's topics that this user may describe.", topic)
	case s.err != nil:
		r.decide(topic, "Check the addresses and the ACLs of both clusters.", notCompared, topic, s.err)
	case empty && s.Target == "":
		r.decide(topic, nameTarget, "Topic %s has no records that the job has read, and the target has no topic with that name.", topic)
	case empty:
		r.decide(topic, readCode+" Check that it writes to topic "+s.Target+".",
			"Topic %s has no records that the job has read, so nothing was compared.", topic)
	case len(s.Candidates) > 1:
		r.decide(topic, nameTarget, "The job may write the records of topic %s to any of these topics: %s.", topic, english.Few(s.Candidates))
	case differs && plainSQL:
		r.needDecision(Reason{
			Topic: topic, Check: checkid.BoundaryContentChanged, Scope: topic + sample.FormatScope,
			Fix: "Compare such a record on both clusters. If the consumers can read the source's values, waive boundary/content-changed.",
			Text: fmt.Sprintf("Values of topic %s are not on the target with the same bytes. The job's SQL has no logic of its own, "+
				"so its format, such as csv or avro, re-encodes the values or skips invalid ones. MirrorMaker 2 will copy the source's bytes. %s", topic, examples),
		})
	case s.Transforms && s.found == 0:
		r.refuse(topic, "The job transforms values: topic %s on the target has %s, and none has the value of a record that the job read from topic %s. %s",
			s.Target, english.Count(s.unmatched, "recent record"), topic, examples)
	case s.Transforms:
		r.refuse(topic, "The job transforms values: %s %s no copy, and topic %s on the target has other values instead. %s", missing, has, s.Target, examples)
	case s.Filters:
		r.refuse(topic, "The job filters records: %s %s no copy, although earlier and later records do. %s", missing, has, examples)
	case s.found == 0 && s.unsearched > 0:
		r.decide(topic, nameTarget, "No copy of a record of topic %s was found, but %s not searched.",
			topic, english.Phrase(s.unsearched, "target topic was", "target topics were"))
	case s.found == 0:
		r.decide(topic, "Check that the job writes to this target. "+nameTarget,
			"No copy of a record of topic %s was found on the target. The job transforms the values, writes elsewhere, or is stalled.", topic)
	case s.missing > 0:
		r.decide(topic, readCode,
			"No copy was found for %s. The target topic is compacted, has expired records, or is too busy to be read completely.", missing)
	case s.lagging():
		r.decide(topic, "Check that the job is not stalled, and assess it again.",
			"No copy was found yet for %d of %s that the job has read from topic %s.", s.overdue, english.Count(s.overdue+s.found, "record"), topic)
	}
}

// judgeCutover reports what must be decided before the cutover of a topic that the job may copy.
func (r *Result) judgeCutover(s *topicStudy, job *flinkJob) {
	topic := s.Source
	r.judgeOldGaps(s)
	if r.judgeSecondCopier(s, job) {
		s.Foreign = 0 // one cause gives one finding
	} else if s.Foreign > 0 {
		r.decide(topic, "If that is intended, list the topic in sharedTargets. Otherwise stop that producer before the cutover.",
			"Another producer writes to topic %s on the target: %s not on the source.",
			s.Target, english.Phrase(s.Foreign, "recent record is", "recent records are"))
	} else if s.unexplained > 0 {
		r.note("%s of topic %s on the target %s not found in the sample of the source. If another producer writes to that topic, list it in sharedTargets.",
			english.Count(s.unexplained, "recent record"), s.Target, english.Agree(s.unexplained, "was", "were"))
	} else if s.tooBusy {
		r.note("Topic %s is too busy to check in time whether the job is the only producer of its target.", topic)
	}
	if s.Target != "" && s.TargetPartitions < s.SourcePartitions {
		brokers, _ := s.target.Client.OptValue(kgo.SeedBrokers).([]string)
		fix := fmt.Sprintf("Add partitions: kafka-topics.sh --bootstrap-server %s --alter --topic %s --partitions %d",
			strings.Join(brokers, ","), s.Target, s.SourcePartitions)
		r.decide(topic, fix, "Topic %s has %s on the target, but MirrorMaker 2 needs the source's %d.",
			s.Target, english.Count(s.TargetPartitions, "partition"), s.SourcePartitions)
	}
	if s.MovesKeys {
		r.needDecision(Reason{
			Topic: topic, Check: checkid.BoundaryKeyOrder, Scope: topic,
			Text: fmt.Sprintf("Keys of topic %s will move to other partitions at the cutover, so a consumer can see a key's later record before an earlier one.", s.Target),
			Fix:  "Set drain: 5m in the migration, so that the cutover waits for the consumers before MirrorMaker 2 starts.",
		})
	}
	if s.DropsTombstones {
		r.decide(topic, "Check that the consumers can handle a null value.",
			"The job drops the tombstones of topic %s, and MirrorMaker 2 will copy them.", topic)
	}
	if unread := s.SourcePartitions - len(s.positions); unread > 0 {
		r.decide(topic, "Enable partition discovery in the job, or check that these partitions need no copy.",
			"Flink's metrics do not show %d of the %s of topic %s, so the job may not read them.", unread, english.Count(s.SourcePartitions, "partition"), topic)
	}
}

// judgeJob adds what the job's operators show.
func (r *Result) judgeJob(job *flinkJob) {
	r.SourceTopics = job.sourceTopics(r.Topics)
	graph := jobgraph.Of(job.Vertices, r.SourceTopics)
	for _, clause := range job.where {
		r.refuse("", "The job filters records: its SQL has the condition %s.", clause)
	}
	for _, op := range r.Operators {
		// The two counters are not read at the same instant, and an operator may buffer records.
		switch tolerance := 2 + min(op.RecordsIn/20, 100) + op.RecordsIn/1000; {
		case r.Verdict == CannotBeReplaced: // one cause is enough
		case op.RecordsIn-op.RecordsOut > tolerance && !graph.InSink(op.Vertex, op.Name):
			r.refuse("", "The job filters records: operator %q has received %d and emitted %d.", op.Name, op.RecordsIn, op.RecordsOut)
		case op.RecordsOut-op.RecordsIn > tolerance:
			r.refuse("", "The job adds records: operator %q has received %d and emitted %d.", op.Name, op.RecordsIn, op.RecordsOut)
		case !op.Passive:
			vertex := job.Vertices[slices.IndexFunc(job.Vertices, func(v flinkrest.Vertex) bool { return v.ID == op.Vertex })]
			calc := vertex.ExplainCalc(op.Name)
			if calc != "" {
				calc = " " + calc + "."
			}
			r.decide("", "Check in the job's code or SQL that every record is passed on unchanged. If so, waive flink/vertices-beyond-copying.",
				"Operator %q may filter or change records in a way that a sample does not show.%s", op.Name, calc)
		}
	}
	r.judgeSources(job)
	if surplus := graph.Surplus(); len(surplus) > 0 && len(job.shared) == 0 {
		r.needDecision(Reason{
			Check: checkid.FlinkNotReplaced, Text: "One connector cannot replace all of the job's sinks: " + strings.Join(surplus, "; ") + ".",
			Fix: "Give each copy a migration, as init --all does for each target. Or check that nothing depends on the other sinks, " +
				"because the cutover stops the whole job. Then waive flink/not-replaced.",
		})
	}
}

// judgeSources reports the sources that one migration cannot take over from Flink's metrics.
func (r *Result) judgeSources(job *flinkJob) {
	other, clusters := job.otherSources(), collect.SortedKeys(job.clusters)
	switch {
	case len(clusters) > 1:
		r.decide("", splitJob, "The job reads %d Kafka clusters: %s.", len(clusters), english.List(clusters, 10))
	case len(r.Positions) > 0:
	case len(clusters) == 1:
		r.decide("", "Check the cluster's name.", "The job reads cluster %s, and not cluster %s.", clusters[0], job.cluster)
	case len(other) > 0 && r.hasMetrics(job):
		r.decide("", "Check in the job's code that it only copies Kafka topics. Then run init --savepoint with any savepoint of the job, which shows the topics. "+
			"The savepoints of SeaTunnel and Beam cannot be read: for such a job, run init --group with its consumer group, and without --flink.",
			"Flink's metrics do not show which Kafka partitions the job reads: %s has no Kafka metrics.", english.Few(other))
	default:
		r.decide("", "Check that the job's tasks are running, and assess the job again.", "Flink's metrics show no Kafka partition of the job.")
	}
	if len(r.Positions) > 0 && len(other) > 0 {
		r.decide("", "Check that nothing depends on that source, because the cutover stops the whole job.",
			"The job also has a source without Kafka metrics: %s.", english.Few(other))
	}
	for _, t := range r.Topics {
		if job.shared[inMetrics(t.Source)] && len(clusters) < 2 {
			r.decide(t.Source, "First move one of the two sources to another job, or remove it.",
				"Two sources of the job read a topic named %s, each with its own offsets. A connector copies a topic once, from one cluster.", t.Source)
		}
	}
}

// noteSize names a record that a producer with Kafka's defaults would reject.
func (r *Result) noteSize(t Topic) {
	const usualRequest = 1 << 20 // the default of max.request.size
	if size := t.LargestRecord["none"]; size > usualRequest {
		r.note("The largest record in the sample of topic %s has %d bytes, and %d with gzip. "+
			"The connector needs a max.request.size above that, and may need compression. The config from init has what it needs.",
			t.Source, size, t.LargestRecord["gzip"])
	}
}
