package diagnose

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const (
	stalledRemedy = "Repair the target's brokers first: the producer retries and catches up by itself. If the brokers are healthy, " +
		"check the worker's log for retries, missing ACLs or an offset-syncs topic that cannot be written."
	slowRemedy = "Check the target's brokers and quotas and the workers' CPU. Then raise tasks.max, or set compression.type, batch.size and linger.ms under producer.override."
)

// movement evaluates the progress of the partitions that have a running task.
func (f measured) movement(ctx context.Context, window time.Duration, explained map[offsetmap.TopicPartition]bool) {
	window = window.Round(100 * time.Millisecond)
	fine := 0
	short := f.missingPartitions(ctx)
	for _, t := range f.delay.Topics {
		var still, held, losing, gaining []delay.Partition
		var unknown []string
		if t.Note != "" {
			unknown = append(unknown, t.Topic+": "+t.Note)
		}
		for _, p := range t.Partitions {
			if p.Accepted {
				f.add(GrowingDelay, Noted, "", "%s: %s", p.TopicPartition, strings.Join(p.Notes, "; "))
			}
			if p.Expired > 0 {
				f.add(GrowingDelay, Unknown, "Raise the source's retention, and check the target for a gap.",
					"%s: the source has deleted %s that %s not known to be copied",
					p.TopicPartition, english.Count(p.Expired, "offset"), english.Agree(p.Expired, "is", "are"))
			}
			switch {
			case explained[p.TopicPartition]:
			case p.Skipped > 0:
				unknown = append(unknown, fmt.Sprintf("%s: not measured, see %s", p.TopicPartition, SourceRecreated))
			case p.State == delay.Unknown:
				unknown = append(unknown, p.String()+": "+strings.Join(p.Notes, "; "))
			case p.State == delay.Stalled:
				still = append(still, p)
			case p.State == delay.Held:
				held = append(held, p)
			case p.State == delay.Slow && p.Written > p.Copied:
				losing = append(losing, p)
			case p.State == delay.KeepingUp && p.Backlog > p.Copied:
				// A short backlog hides that the flow is falling behind, and a single burst looks the same.
				f.add(GrowingDelay, Noted, "Diagnose again.", "%s", rates([]delay.Partition{p}, window))
			case p.State == delay.Slow:
				gaining = append(gaining, p)
			case p.State == delay.Behind:
				f.add(Stalled, Noted, "Diagnose again.", "%s has a backlog that began during the observation window, at offset %s", p.TopicPartition, p.Next)
			default:
				fine++
			}
		}
		if len(unknown) > 0 {
			f.unknown(Stalled, english.Few(unknown))
			f.unknown(GrowingDelay, english.Few(unknown))
		}
		if len(still) > 0 && !short[t.Topic] {
			facts := []string{rates(still, window), fmt.Sprintf("%s is stuck at offset %s", still[0].TopicPartition, still[0].Next)}
			if f.Connect != nil {
				facts = append(facts, "the partition's task has not failed, and the connector is "+string(f.Status.Connector.State))
			}
			facts = append(facts, targetHealth(ctx, f.Target, t.Target))
			if s := f.delay.Heartbeat.Seconds; s != nil {
				facts = append(facts, fmt.Sprintf("the last copied heartbeat is %.0f s old", *s))
			}
			f.add(Stalled, Found, stalledRemedy, "%s", strings.Join(append(facts, still[0].Notes...), "; "))
		}
		f.held(ctx, held)
		if len(losing) > 0 {
			f.add(GrowingDelay, Found, slowRemedy, "%s; the next record has %s; %s; %s",
				rates(losing, window), english.Count(losing[0].NextBytes, "byte"), setting(f.Flow, "tasks.max", "1"), targetHealth(ctx, f.Target, t.Target))
		}
		if len(gaining) > 0 {
			f.add(GrowingDelay, Noted, "", "lagging, but the lag is not growing: %s", rates(gaining, window))
		}
	}
	for _, s := range []Symptom{Stalled, GrowingDelay} {
		f.add(s, Clear, "", "partitions idle or keeping up over %s: %d", window, fine)
	}
}

// missingPartitions reports and returns the topics whose target lacks partitions that the flow
// does not add itself.
func (f measured) missingPartitions(ctx context.Context) map[string]bool {
	if f.Config["transforms"] == "" {
		return nil
	}
	target, err := kafkaread.Topics(ctx, kadm.NewClient(f.Target.Client))
	if err != nil {
		f.unknown(Stalled, err)
		return nil
	}
	short := map[string]bool{}
	for _, t := range f.delay.Topics {
		copied := target.Topics[t.Target]
		if copied.Err != nil && !copied.Missing() {
			continue // the partitions' notes have the error
		}
		if text := preflight.MissingPartitions(f.Config, t.Topic, len(t.Partitions), len(copied.Partitions)); text != "" {
			short[t.Topic] = true
			f.add(Stalled, Found, "Add the partitions to the target. The task then continues by itself, and no record is lost.", "%s", text)
		}
	}
	return short
}

// recreated reports the partitions whose first records the flow skips.
func (f measured) recreated() {
	remedy := "Stop the connector, clear the stored offset of each of these partitions, and resume. Records that were copied after the gap will be duplicated."
	if f.Connect != nil {
		remedy += fmt.Sprintf(` PUT %[1]s/stop, then PATCH %[1]s/offsets with `+
			`{"offsets":[{"partition":{"cluster":%[2]q,"topic":"TOPIC","partition":NUMBER},"offset":null}]}, then PUT %[1]s/resume.`, path(f.Connector), f.SourceAlias)
	}
	if f.Transforms() != "" {
		f.add(SourceRecreated, Noted, "", "not checked, because transforms may change the records")
	}
	var unknown []string
	for _, t := range f.delay.Topics {
		if t.Note != "" {
			unknown = append(unknown, t.Topic+": "+t.Note)
		}
		for _, p := range t.Partitions {
			switch detail := p.String() + ": " + strings.Join(p.Notes, "; "); {
			case p.Skipped > 0:
				f.add(SourceRecreated, Found, remedy, "%s", detail)
			case p.SkippedUnknown:
				unknown = append(unknown, detail)
			}
		}
	}
	if len(unknown) > 0 {
		f.unknown(SourceRecreated, english.Few(unknown))
	}
}

// held reports the partitions that one open transaction has blocked for the whole window. An old
// first record may just have an old event time, so held then asks the coordinator.
func (f measured) held(ctx context.Context, partitions []delay.Partition) {
	const longest = 15 * time.Minute // the default of transaction.max.timeout.ms
	doubtful := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for _, p := range partitions {
		if p.Seconds == nil || *p.Seconds > longest.Seconds() {
			doubtful[p.TopicPartition] = p.End
		}
	}
	starts, err := preflight.TransactionStarts(ctx, kadm.NewClient(f.Source.Client), doubtful)
	by := map[Verdict][]string{}
	for _, p := range partitions {
		verdict, since := Unknown, "for an unknown time (the transaction hangs or has just ended, or you lack the Describe ACL on its transactional id)"
		switch start, told := starts[p.TopicPartition]; {
		case doubtful[p.TopicPartition].IsNone():
			verdict, since = Noted, fmt.Sprintf("with a record whose timestamp is %.0f s old", *p.Seconds)
		case err != nil:
			since = fmt.Sprintf("for an unknown time (%v)", err)
		case told:
			open := f.delay.At.Sub(start)
			verdict, since = Noted, fmt.Sprintf("for %.0f s", open.Seconds())
			if open > longest {
				verdict = Found
			}
		}
		by[verdict] = append(by[verdict], fmt.Sprintf("%s at offset %s %s", p.TopicPartition, p.End, since))
	}
	for verdict, held := range collect.InOrder(by) {
		f.add(Stalled, verdict, "If the transaction does not end, find its producer with kafka-transactions.sh describe-producers and find-hanging.",
			"an open transaction on %s has held up %s", f.Source.Name, english.Few(held))
	}
}

func rates(partitions []delay.Partition, window time.Duration) string {
	var names []string
	var ages []float64
	var written, copied, backlog int64
	for _, p := range partitions {
		names = append(names, p.String())
		written += p.Written
		copied += p.Copied
		backlog += p.Backlog
		if p.Seconds != nil {
			ages = append(ages, *p.Seconds)
		}
	}
	text := fmt.Sprintf("%s: in %s, %s written and %d copied, %d waiting", english.Few(names), window, english.Count(written, "offset"), copied, backlog)
	if len(ages) > 0 {
		text += fmt.Sprintf(" for up to %.0f s", slices.Max(ages))
	}
	return text
}

// targetHealth describes the replica problems of a topic that would block a producer.
func targetHealth(ctx context.Context, c *flow.Cluster, name string) string {
	admin := kadm.NewClient(c.Client)
	cluster, err := kafkaread.Topics(ctx, admin, name)
	topic := cluster.Topics[name]
	if err := cmp.Or(err, topic.Err); err != nil {
		return fmt.Sprintf("%s/%s: %v", c.Name, name, err)
	}
	configured, capped := minInSync(ctx, admin, name), preflight.CapsMinISR(ctx, admin)
	var faults []string
	for i, p := range topic.Partitions {
		replicas, inSync := topic.Replicas[i], topic.InSync[i]
		absent := collect.Without(replicas, func(b int32) bool { return slices.Contains(inSync, b) })
		least := configured
		if capped {
			least = min(least, len(replicas))
		}
		switch {
		case slices.Contains(topic.Leaderless, p):
			faults = append(faults, fmt.Sprintf("%s-%d has no leader (brokers %v)", name, p, replicas))
		case len(inSync) < least:
			faults = append(faults, fmt.Sprintf("%s-%d has an ISR of %d, below min.insync.replicas=%d (brokers out of sync: %v)",
				name, p, len(inSync), configured, absent))
		case len(absent) > 0:
			faults = append(faults, fmt.Sprintf("%s-%d has brokers out of sync: %v", name, p, absent))
		}
	}
	if len(faults) == 0 {
		return fmt.Sprintf("%s/%s has leaders and all replicas in sync", c.Name, name)
	}
	return "on " + c.Name + ", " + english.Few(faults)
}

// minInSync is 0 where the setting cannot be read: it only adds to the evidence.
func minInSync(ctx context.Context, admin *kadm.Client, topic string) int {
	described, _ := admin.DescribeTopicConfigs(ctx, topic)
	one, _ := described.On(topic, nil)
	for _, c := range one.Configs {
		if c.Key == "min.insync.replicas" {
			n, _ := strconv.Atoi(c.MaybeValue())
			return n
		}
	}
	return 0
}
