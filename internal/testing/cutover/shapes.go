package cutover

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// shapes lists the log layouts that can surround C. The variants of [record] repeat with the last
// digit of the offset.
var shapes = []struct {
	name string
	log  sourceLog
	c    int
}{
	{"null key at C", sourceLog{{plain, 20}}, 13},
	{"tombstone at C", sourceLog{{plain, 20}}, 15},
	{"tombstone before C", sourceLog{{plain, 20}}, 16},
	{"binary and null headers at C", sourceLog{{plain, 20}}, 17},
	{"empty key and value at C", sourceLog{{plain, 20}}, 19},
	{"C = 0", sourceLog{{plain, 20}}, 0},
	{"C = end", sourceLog{{plain, 20}}, 20},
	{"never a record", nil, 0},
	{"C inside a committed transaction", sourceLog{{plain, 10}, {committed, 5}, {plain, 5}}, 12},
	{"C at a commit marker", sourceLog{{plain, 10}, {committed, 5}, {plain, 5}}, 15},
	{"C behind a commit marker", sourceLog{{plain, 10}, {committed, 5}, {plain, 5}}, 16},
	{"C before an aborted transaction", sourceLog{{plain, 10}, {aborted, 5}, {plain, 5}}, 10},
	{"C inside an aborted transaction", sourceLog{{plain, 10}, {aborted, 5}, {plain, 5}}, 12},
	{"C at an abort marker", sourceLog{{plain, 10}, {aborted, 5}, {plain, 5}}, 15},
	{"C behind an abort marker", sourceLog{{plain, 10}, {aborted, 5}, {plain, 5}}, 16},
	{"transactions in a row, the log ends with a marker", sourceLog{{committed, 3}, {aborted, 3}, {committed, 3}}, 3},
	{"nothing but a commit marker from C on", sourceLog{{plain, 10}, {committed, 5}}, 15},
	{"nothing but an aborted transaction from C on", sourceLog{{plain, 10}, {aborted, 5}}, 10},
}

// shapesAtTheBoundary tests a topic with one partition for each shape. The job and the connector
// read with the given isolation level. Only records that consumers see count. Transaction markers,
// and aborted records under read_committed, must not be copied, be reported missing, or block a
// step.
func shapesAtTheBoundary(level offsetmap.Isolation) func(context.Context, *testEnv) error {
	return func(ctx context.Context, env *testEnv) error {
		env.isolation = level
		topic := env.topic("shapes")
		if err := env.create(ctx, int32(len(shapes)), topic); err != nil {
			return err
		}
		logs, want := map[topicPartition]sourceLog{}, map[topicPartition]expectedRecords{}
		positions := make([]offsetmap.Position, 0, len(shapes))
		for i, s := range shapes {
			tp := topicPartition{Topic: topic, Partition: int32(i)}
			before := s.log.visible(level, 0, s.c)
			if err := errors.Join(env.writeLog(ctx, tp, s.log), env.produceEach(ctx, tp, before)); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			d := s.log.expectedRecords(tp, level, s.c)
			d.what = s.name
			logs[tp], want[tp] = s.log, d
			if len(s.log) == 0 {
				positions = append(positions, unread(topic, tp.Partition, offsetmap.Earliest))
			} else {
				positions = append(positions, positionAt(topic, tp.Partition, int64(s.c)))
			}
		}
		if err := env.expectLogs(ctx, logs); err != nil {
			return err
		}
		before, m, plan, err := env.startedFrom(ctx, []string{topic}, request(snapshot(positions...)))
		if err != nil {
			return err
		}
		if err := env.watched(ctx, m, plan, want); err != nil {
			return err
		}
		// New records show that the connector is at C even in partitions that had nothing to copy.
		for tp, d := range want {
			if len(d.records) > 0 {
				continue
			}
			end := logs[tp].end()
			if err := produce(ctx, env.source, tp, end, end+3); err != nil {
				return err
			}
			d.records = span(tp, end, end+3).records
			want[tp] = d
		}
		// Connect's offset never moves past a marker: C' directly follows the last record.
		ends := make([]string, 0, len(shapes))
		for _, tp := range partitions(want) {
			last, err := strconv.Atoi(offsetOf(expectedRecords{records: want[tp].records[len(want[tp].records)-1:]}))
			if err != nil {
				return err
			}
			ends = append(ends, strconv.Itoa(last+1))
		}
		return env.deliveredAndRolledBack(ctx, before, m, plan, want, ends)
	}
}

// startedFrom plans, applies and starts. It returns the target's end offsets before the start.
func (env *testEnv) startedFrom(ctx context.Context, topics []string, req migration.PlanRequest) (map[topicPartition]int64, *migration.Migration, *offsetmap.Plan, error) {
	req.Attestations.Isolation.Value = env.isolation
	m, err := env.created(ctx, topics)
	if err != nil {
		return nil, nil, nil, err
	}
	plan, err := planWhenStable(ctx, m, req)
	if err != nil {
		return nil, nil, nil, err
	}
	if _, err := m.Apply(ctx, plan); err != nil {
		return nil, nil, nil, err
	}
	before, err := env.ends(ctx, topics...)
	if err != nil {
		return nil, nil, nil, err
	}
	_, err = m.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"})
	return before, m, plan, err
}

// deliveredAndRolledBack checks the target, the proof and then the rollback against the expected
// records. ends holds C', in the order of the partitions.
func (env *testEnv) deliveredAndRolledBack(ctx context.Context, before map[topicPartition]int64, m *migration.Migration, plan *offsetmap.Plan, want map[topicPartition]expectedRecords, ends []string) error {
	if err := env.expectDelivered(ctx, before, want); err != nil {
		return fmt.Errorf("the oracle: %w", err)
	}
	if err := env.watched(ctx, m, plan, want); err != nil {
		return err
	}
	back, err := m.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	return expectBoundary(back, ends...)
}

// watched compares the proof with what the oracle expects of each partition.
func (env *testEnv) watched(ctx context.Context, m *migration.Migration, plan *offsetmap.Plan, want map[topicPartition]expectedRecords) error {
	proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
	if err != nil {
		return err
	}
	return expectProof(proof, want, nil)
}

// expectProof compares a proof with the expected records and the number of duplicates.
func expectProof(proof *migration.Proof, want map[topicPartition]expectedRecords, repeated map[topicPartition]int) error {
	if err := check(len(proof.Partitions) == len(want), "the proof has %d partitions, want %d", len(proof.Partitions), len(want)); err != nil {
		return err
	}
	errs := make([]error, 0, len(proof.Partitions))
	for _, p := range proof.Partitions {
		d := want[p.TopicPartition]
		outcome, first := "proven", offsetOf(d)
		if len(d.records) == 0 {
			outcome, first = "nothing-to-copy", "none"
		}
		got := fmt.Sprintf("%s, C = %s, first %s, %d records, %d copied, %d missing, %d repeated, %d foreign", p.Outcome, p.Next, p.First, p.Records, p.Copied, p.Missing, p.Repeated, p.Foreign)
		wants := fmt.Sprintf("%s, C = %d, first %s, %d records, %d copied, 0 missing, %d repeated, 0 foreign", outcome, d.c, first, len(d.records), len(d.records), repeated[p.TopicPartition])
		errs = append(errs, check(got == wants, "the proof says of %s: %s, want: %s (%s)", p.TopicPartition, got, wants, p.Reason))
	}
	return sorted(errs)
}

// produceEach writes the records at the offsets to the target, as the old job would have.
func (env *testEnv) produceEach(ctx context.Context, tp topicPartition, offsets []int) error {
	batch := make([]*kgo.Record, 0, len(offsets))
	for _, n := range offsets {
		batch = append(batch, record(tp, n))
	}
	return env.target.ProduceSync(ctx, batch...).FirstErr()
}
