package assess

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/english"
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
}

func (r *Result) decide(topic, text, fix string) {
	if reason := (Reason{NeedsDecision, topic, text, fix}); !slices.Contains(r.Reasons, reason) {
		r.Reasons = append(r.Reasons, reason)
	}
	if r.Verdict == Ready {
		r.Verdict = NeedsDecision
	}
}

func (r *Result) refuse(topic, text string) {
	r.Reasons, r.Verdict = append(r.Reasons, Reason{Verdict: CannotBeReplaced, Topic: topic, Text: text}), CannotBeReplaced
}

func (r *Result) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// Effects lists what the job does to the topic's records, in a few words each, such as "drops
// keys". It is empty if nothing is known.
func (t Topic) Effects() []string {
	var effects []string
	for _, e := range []struct {
		applies bool
		text    string
	}{
		{t.Exact, "copies exactly"},
		{t.Filters, "filters records"},
		{t.Transforms, "transforms values"},
		{t.Renames, "renames the topic"},
		{t.DropsKeys, "drops keys"},
		{t.DropsHeaders, "drops headers"},
		{t.DropsTimestamps, "drops timestamps"},
		{t.DropsTombstones, "drops tombstones"},
		{t.ChangesPartitions, "changes partitions"},
		{t.Reencodes, "re-encodes JSON values"},
	} {
		if e.applies {
			effects = append(effects, e.text)
		}
	}
	return effects
}

// describe turns the comparison into the fields of the topic.
func (s *topicStudy) describe() {
	s.Compared = s.found
	s.DropsKeys, s.DropsHeaders, s.DropsTimestamps = s.keys.differs(), s.headers.differs(), s.timestamps.differs()
	s.MovesKeys, s.Reencodes = s.keyedPartitions.differs(), s.reencoded
	s.ChangesPartitions = s.partitions.differs() || s.MovesKeys
	if !s.partial {
		s.DropsTombstones = s.missingTombstones > 0
		read := s.overdue + s.early
		s.Transforms = s.missing > 0 && s.unmatched*4 >= s.missing || s.found == 0 && read > 0 && s.unmatched*2 >= read
		s.Filters = s.missing > 0 && !s.Transforms
	}
	for _, change := range []struct {
		applies bool
		text    string
	}{
		{s.DropsKeys, "Records will have the source's keys."},
		{s.DropsHeaders, "Records will have the source's headers."},
		{s.DropsTimestamps, "Records will have the source's timestamps, unless the target topic uses LogAppendTime. Retention counts from these timestamps."},
		{s.DropsTombstones, "Records with a null value will arrive."},
		{s.ChangesPartitions, "Each record will be in the partition with the same number as on the source."},
		{s.Reencodes, "Values will have the source's bytes. They are equal as JSON, but spacing, field order and number format can differ."},
		{s.found > 0 && s.TargetPartitions > s.SourcePartitions, fmt.Sprintf("Partitions %d and above will get no records.", s.SourcePartitions)},
		{s.transactional, "Records will arrive without waiting for a checkpoint. They can be duplicated after a failure, unless the workers have exactly-once support enabled."},
	} {
		if change.applies {
			s.Changes = append(s.Changes, change.text)
		}
	}
	s.Exact = s.found > 0 && s.missing == 0 && !s.DropsKeys && !s.DropsHeaders && !s.DropsTimestamps && !s.DropsTombstones && !s.ChangesPartitions && !s.Reencodes
}

func (r *Result) judgeTopics(studies []*topicStudy, job *flinkJob) {
	// A record in one target may come from any source whose own copies were not found.
	explained := len(job.otherSources()) == 0 && !slices.ContainsFunc(r.Operators, func(op Operator) bool { return !op.Passive })
	sources := map[string][]string{}
	levels := map[offsetmap.Isolation]bool{}
	var fitting []string
	for _, s := range studies {
		explained = explained && s.err == nil && (len(s.originals.records) == 0 || s.found > 0 && s.missing == 0)
		if s.found > 0 {
			sources[s.Target] = append(sources[s.Target], s.Source)
		}
		if s.logs != nil {
			fitting = append(fitting, s.Source)
		}
		if s.isolation != "" {
			levels[s.isolation], r.Isolation = true, s.isolation
		}
	}
	if len(levels) > 1 {
		r.Isolation = ""
		r.decide("", "The job copies aborted records of some topics, but not of others. A connector has one isolation level.", "Choose the connector's isolation level.")
	}
	for _, s := range studies {
		merged := sources[s.Target]
		if len(merged) > 1 && merged[0] == s.Source {
			r.refuse(s.Source, fmt.Sprintf("The job merges topics %s into topic %s. Each source topic needs a target topic of its own.", english.Few(merged), s.Target))
		}
		if len(merged) > 1 {
			s.Foreign, s.unexplained = 0, 0
		} else if !explained {
			s.Foreign, s.unexplained = 0, s.unexplained+int(s.Foreign)
		}
		s.describe()
		if misfit, is := errors.AsType[misfitError](s.err); is {
			r.judgeMisfit(s.Source, misfit, fitting)
		} else {
			r.judgeTopic(s)
		}
		r.noteSize(s.Topic)
		r.judgeUnread(s.Topic, job)
		r.ExactlyOnce, r.ExactlyOnceUnknown = r.ExactlyOnce || s.transactional, r.ExactlyOnceUnknown && s.found == 0
		r.Backlog += s.Backlog
		r.Topics = append(r.Topics, s.Topic)
	}
}

// splitJob is the fix for a job that reads several clusters.
const splitJob = "A migration has one source cluster, and the cutover stops the whole job. First split the job into one job for each source cluster."

// judgeMisfit reports a topic that the job does not read from the given source. The job's offsets
// of the fitting topics do fit that source.
func (r *Result) judgeMisfit(topic string, why misfitError, fitting []string) {
	if r.Sources > 1 && len(fitting) > 0 {
		r.decide(topic, fmt.Sprintf("The job's sources seem to read different clusters. Its offsets of %s fit the given source, but not those of topic %s: %v.", english.Few(fitting), topic, why), splitJob)
		return
	}
	r.decide(topic, fmt.Sprintf("Topic %s was not compared: %v. The job reads another cluster, or source and target are swapped.", topic, why), "Check the addresses of both clusters.")
}

// judgeUnread reports the partitions for which a savepoint may have no offset yet.
func (r *Result) judgeUnread(t Topic, job *flinkJob) {
	if len(t.Unread) == 0 {
		return
	}
	text := fmt.Sprintf("The job has not read %s %s of topic %s yet, although there are records. The cutover needs an offset for every such partition.",
		english.Agree(len(t.Unread), "partition", "partitions"), english.List(t.Unread, 5), t.Source)
	const wait = "Keep the job running until it has read a record from each of them."
	if time.Since(job.Start) <= youngJob { // its metrics may only be behind
		r.note("%s %s", text, wait)
		return
	}
	r.decide(t.Source, text, wait)
}

func (r *Result) judgeTopic(s *topicStudy) {
	decide := func(fix, format string, args ...any) { r.decide(s.Source, fmt.Sprintf(format, args...), fix) }
	refuse := func(format string, args ...any) { r.refuse(s.Source, fmt.Sprintf(format, args...)) }
	const readCode = "Check in the job's code that the job copies every record unchanged."
	const grantACLs = "Have an administrator grant the ACLs that the acls command prints."
	nameTarget := fmt.Sprintf("Name the job's target topic: --rename %s=TARGET, or rename in the migration file.", s.Source)
	switch {
	case errors.Is(s.err, context.DeadlineExceeded):
		decide(readCode, "Topic %s was not compared within the time limit.", s.Source)
	case errors.Is(s.err, kerr.TopicAuthorizationFailed) && s.SourcePartitions == 0 && strings.Contains(s.Source, "_"):
		decide(grantACLs+" Give it the topic's real name: Flink's metrics show a dot as an underscore.", "Topic %s was not compared: %v.", s.Source, s.err)
	case errors.Is(s.err, kerr.TopicAuthorizationFailed):
		decide(grantACLs, "Topic %s was not compared: %v.", s.Source, s.err)
	case s.targetHidden:
		decide(grantACLs+" "+nameTarget, "No copy of topic %s was found among the target's topics that this user may describe.", s.Source)
	case s.err != nil:
		decide("Check the addresses and the ACLs of both clusters.", "Topic %s was not compared: %v.", s.Source, s.err)
	case len(s.originals.records) == 0 && s.Target == "":
		decide(nameTarget, "Topic %s has no records that the job has read, and the target has no topic with that name.", s.Source)
	case len(s.originals.records) == 0:
		decide(readCode+" Check that it writes to topic "+s.Target+".", "Topic %s has no records that the job has read, so nothing was compared.", s.Source)
	case len(s.candidates) > 0:
		decide(nameTarget, "The job may write the records of topic %s to any of these topics: %s.", s.Source, english.Few(s.candidates))
	case s.Transforms && s.found == 0:
		refuse("The job transforms values: topic %s on the target has %s, and none has the value of a record that the job read from topic %s.",
			s.Target, english.Count(s.unmatched, "recent record"), s.Source)
	case s.Transforms:
		refuse("The job transforms values: %d of %s of topic %s %s no copy, and topic %s on the target has other values instead.",
			s.missing, english.Count(s.missing+s.found, "record"), s.Source, english.Agree(s.missing, "has", "have"), s.Target)
	case s.Filters:
		refuse("The job filters records: %d of %s of topic %s %s no copy, although earlier and later records do.",
			s.missing, english.Count(s.missing+s.found, "record"), s.Source, english.Agree(s.missing, "has", "have"))
	case s.found == 0 && s.unsearched > 0:
		decide(nameTarget, "No copy of a record of topic %s was found, but %s not searched.", s.Source, english.Phrase(s.unsearched, "target topic was", "target topics were"))
	case s.found == 0:
		decide("Check that the job writes to this target. "+nameTarget, "No copy of a record of topic %s was found on the target. The job transforms the values, writes elsewhere, or is stalled.", s.Source)
	case s.missing > 0:
		decide(readCode, "No copy was found for %d of %s of topic %s. The target topic is compacted, has expired records, or is too busy to be read completely.",
			s.missing, english.Count(s.missing+s.found, "record"), s.Source)
	case s.lagging():
		decide("Check that the job is not stalled, and assess it again.", "No copy was found yet for %d of %s that the job has read from topic %s.", s.overdue, english.Count(s.overdue+s.found, "record"), s.Source)
	}
	if s.Filters || s.Transforms || s.err != nil {
		return
	}
	if s.Foreign > 0 {
		decide("Find that producer. Stop it before the cutover, or its records will fail the proof.", "Another producer writes to topic %s on the target: %s not on the source.",
			s.Target, english.Phrase(s.Foreign, "recent record is", "recent records are"))
	} else if s.unexplained > 0 {
		r.note("%s of topic %s on the target %s not found in the sample of the source. Check that no other producer writes to that topic.",
			english.Count(s.unexplained, "recent record"), s.Target, english.Agree(s.unexplained, "was", "were"))
	}
	if s.Target != "" && s.TargetPartitions < s.SourcePartitions {
		decide(fmt.Sprintf("Add partitions: kafka-topics.sh --bootstrap-server <TARGET> --alter --topic %s --partitions %d", s.Target, s.SourcePartitions),
			"Topic %s has %s on the target, but MirrorMaker 2 needs the source's %d.", s.Target, english.Count(s.TargetPartitions, "partition"), s.SourcePartitions)
	}
	if s.MovesKeys {
		decide("If consumers depend on the order within a key, let them reach the end of the topic before MirrorMaker 2 starts. Then waive boundary/key-order.",
			"Keys of topic %s will move to other partitions at the cutover, so a consumer can see a key's later record before an earlier one.", s.Target)
	}
	if s.DropsTombstones {
		decide("Check that the consumers can handle a null value.", "The job drops the tombstones of topic %s, and MirrorMaker 2 will copy them.", s.Source)
	}
	if unread := s.SourcePartitions - len(s.positions); unread > 0 {
		decide("Enable partition discovery in the job, or check that these partitions need no copy.", "Flink's metrics do not show %d of the %s of topic %s, so the job may not read them.", unread, english.Count(s.SourcePartitions, "partition"), s.Source)
	}
}

// judgeJob adds what the job's operators show.
func (r *Result) judgeJob(job *flinkJob) {
	for _, clause := range job.where {
		r.refuse("", "The job filters records: its SQL has the condition "+clause+".")
	}
	for _, op := range r.Operators {
		// The two counters are not read at the same instant, and an operator may buffer records.
		switch tolerance := 2 + min(op.RecordsIn/20, 100) + op.RecordsIn/1000; {
		case r.Verdict == CannotBeReplaced: // one cause is enough
		case op.RecordsIn-op.RecordsOut > tolerance:
			r.refuse("", fmt.Sprintf("The job filters records: operator %q has received %d and emitted %d.", op.Name, op.RecordsIn, op.RecordsOut))
		case op.RecordsOut-op.RecordsIn > tolerance:
			r.refuse("", fmt.Sprintf("The job adds records: operator %q has received %d and emitted %d.", op.Name, op.RecordsIn, op.RecordsOut))
		case !op.Passive:
			text := fmt.Sprintf("Operator %q may filter or change records in a way that a sample does not show.", op.Name)
			vertex := job.Vertices[slices.IndexFunc(job.Vertices, func(v flinkrest.Vertex) bool { return v.ID == op.Vertex })]
			if calc := vertex.ExplainCalc(op.Name); calc != "" {
				text += " " + calc + "."
			}
			r.decide("", text, "Check in the job's code or SQL that every record is passed on unchanged. If so, waive flink/vertices-beyond-copying.")
		}
	}
	r.judgeSources(job)
	if sinks := job.count(flinkrest.Vertex.Sinks); sinks > r.Sources && len(r.Topics) > 0 && len(job.shared) == 0 {
		r.decide("", fmt.Sprintf("The job has more sinks (%d) than sources (%d).", sinks, r.Sources),
			"Check that nothing depends on the other sinks, because the cutover stops the whole job. Then waive flink/not-replaced.")
	}
}

// judgeSources reports the sources that one migration cannot take over from Flink's metrics.
func (r *Result) judgeSources(job *flinkJob) {
	other, clusters := job.otherSources(), slices.Sorted(maps.Keys(job.clusters))
	switch {
	case len(clusters) > 1:
		r.decide("", fmt.Sprintf("The job reads %d Kafka clusters: %s.", len(clusters), english.List(clusters, 10)), splitJob)
	case len(r.Positions) == 0 && len(clusters) == 1:
		r.decide("", fmt.Sprintf("The job reads cluster %s, and not cluster %s.", clusters[0], job.cluster), "Check the cluster's name.")
	case len(r.Positions) == 0 && len(other) > 0 && r.hasMetrics(job):
		r.decide("", fmt.Sprintf("Flink's metrics do not show which Kafka partitions the job reads: %s has no Kafka metrics.", english.Few(other)),
			"Check in the job's code that it only copies Kafka topics. Then run init --savepoint with any savepoint of the job, which shows the topics. "+
				"SeaTunnel's savepoints cannot be read: for such a job, run init --group with its consumer group, and without --flink.")
	case len(r.Positions) == 0:
		r.decide("", "Flink's metrics show no Kafka partition of the job.", "Check that the job's tasks are running, and assess the job again.")
	}
	if len(r.Positions) > 0 && len(other) > 0 {
		r.decide("", fmt.Sprintf("The job also has a source without Kafka metrics: %s.", english.Few(other)), "Check that nothing depends on that source, because the cutover stops the whole job.")
	}
	for _, t := range r.Topics {
		if job.shared[inMetrics(t.Source)] && len(clusters) < 2 {
			r.decide(t.Source, fmt.Sprintf("Two sources of the job read a topic named %s, each with its own offsets. A connector copies a topic once, from one cluster.", t.Source),
				"First move one of the two sources to another job, or remove it.")
		}
	}
}
