// Package demo migrates a Flink job to MirrorMaker 2, from a real savepoint to the proof,
// on brokers and a Connect worker that run inside the process. It is an example to read,
// which both the quickstart and "flinkmm2 demo" run, and not a stable API.
package demo

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The savepoint of a Flink 1.20 job with a KafkaSource over the 60 partitions of
// topic orders, stopped with savepoint.
//
//go:embed savepoint/_metadata
var files embed.FS

const (
	topic      = "orders"
	partitions = 60
	connector  = "flink-to-mm2"
)

// Options configure [Run]. With the zero value, the demo proves that every record was copied.
type Options struct {
	// Drop names a record that the worker loses, as TOPIC-PARTITION:OFFSET.
	Drop string
	// Refusal adds a last step, in which a plan over expired records is refused.
	Refusal bool
}

// Run migrates the job and describes each step on out. It returns nil only if every
// record was proven to be on the target. It leaves no files.
func Run(ctx context.Context, out io.Writer, o Options) error {
	dir, err := os.MkdirTemp("", "flinkmm2-quickstart-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	s, err := newStage(ctx, out, o.Drop)
	if err != nil {
		return err
	}
	defer s.close()

	s.say("1", "read the job's next offsets (C) from a Flink 1.20 savepoint")
	snapshot, err := readSavepoint()
	if err != nil {
		return err
	}
	positions := snapshot.Sources[0].Partitions
	read := 0
	for _, p := range positions {
		if !p.Next.IsNone() {
			read++
		}
	}
	s.tell("metadata version %d, operator %s: %d partitions, %d with an offset, %d that the job has not read yet",
		snapshot.MetadataVersion, snapshot.Sources[0].OperatorID, len(positions), read, len(positions)-read)

	s.say("2", "start two in-memory Kafka clusters with the topic orders, and a Connect worker")
	if err := s.fill(ctx, positions); err != nil {
		return err
	}
	s.tell("the target has what the job copied; the source has received %d records since the job stopped", s.produced)

	m, err := s.migration(filepath.Join(dir, "journal.jsonl"))
	if err != nil {
		return err
	}
	plan, err := planned(ctx, s, m, snapshot, filepath.Join(dir, "plan.json"))
	if err != nil {
		return err
	}
	if err := startedAndProven(ctx, s, m, plan); err != nil || !o.Refusal {
		return err
	}
	return refusal(ctx, s, snapshot, dir)
}

func readSavepoint() (*flinkstate.Snapshot, error) {
	sub, err := fs.Sub(files, "savepoint")
	if err != nil {
		return nil, err
	}
	return flinkstate.Read(sub, ".")
}

// planned creates the stopped connector, makes the plan and writes the offsets.
func planned(ctx context.Context, s *stage, m *migration.Migration, snapshot *flinkstate.Snapshot, path string) (*offsetmap.Plan, error) {
	s.say("3", "create the connector in state STOPPED")
	created, err := m.Create(ctx)
	if err != nil {
		return nil, err
	}
	s.tell("%s is STOPPED and has no task; its config is %s", created.Name, short(created.ConfigDigest))

	s.say("4", "plan: check both clusters, the worker and the config, and choose each partition's offset")
	plan, err := m.MakePlan(ctx, migration.PlanRequest{Snapshot: snapshot, Attestations: attested()})
	if err != nil {
		return nil, err
	}
	if err := migration.WritePlan(path, plan); err != nil {
		return nil, err
	}
	if plan, err = migration.ReadPlan(path); err != nil {
		return nil, err
	}
	for _, r := range plan.Body.Rows {
		if r.Partition == 8 || r.Partition == 16 {
			s.tell("%-9s C = %-4s log %s..%s  Connect offset: %s", r.TopicPartition, r.Next, r.LogStart, r.LogEnd, r.Write)
		}
	}
	for _, f := range plan.Body.Findings {
		if f.Check == "boundary/delivered-evidence" {
			s.tell("%s", f.Detail)
		}
	}
	s.tell("%d partitions, sealed as %s", len(plan.Body.Rows), short(plan.Digest))

	s.say("5", "apply: write M = C - 1 to Connect and read it back; a second apply changes nothing")
	for range 2 {
		applied, err := m.Apply(ctx, plan)
		if err != nil {
			return nil, err
		}
		s.tell("%d of %d partitions written", len(applied.Written), applied.Partitions)
	}
	if _, err := m.Verify(ctx, plan); err != nil {
		return nil, err
	}
	s.tell("verified: Connect holds exactly the plan, and nothing runs yet")
	return plan, nil
}

func startedAndProven(ctx context.Context, s *stage, m *migration.Migration, plan *offsetmap.Plan) error {
	s.say("6", "start: a person approves the plan's digest (the demo does it for you)")
	started, err := m.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "quickstart"})
	if err != nil {
		return err
	}
	s.tell("RUNNING with %d tasks, which proves nothing yet", started.Tasks)
	if err := s.produceMore(ctx); err != nil {
		return err
	}
	s.tell("the source receives %d more records, spread over all partitions", partitions*since)

	s.say("7", "watch: compare both clusters record by record, from the cutover offset (C) on")
	proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: 20 * time.Second})
	if proof != nil {
		s.tell("%d partitions, %d records: missing %d, altered %d, out of order %d, duplicates %d",
			len(proof.Partitions), proof.Records, proof.Missing, proof.Altered, proof.OutOfOrder, proof.Repeated)
	}
	if err != nil {
		return err
	}
	if s.dropped != nil && s.dropped.Hits() == 0 {
		return errors.New("FLINKMM2_QUICKSTART_DROP names a record that MirrorMaker 2 does not copy: choose an offset from the cutover offset on")
	}
	s.tell("PROVEN: from C on, every record of the source is on the target, in order, unaltered")
	return nil
}

// refusal deletes source records that were never copied, and shows that the plan is refused.
func refusal(ctx context.Context, s *stage, snapshot *flinkstate.Snapshot, dir string) error {
	s.say("8", "a refusal: records of orders-8 expire before a second migration is planned")
	if err := s.expire(ctx, 8, 20); err != nil {
		return err
	}
	m, err := s.second(filepath.Join(dir, "second.jsonl"))
	if err != nil {
		return err
	}
	if _, err := m.Create(ctx); err != nil {
		return err
	}
	_, err = m.MakePlan(ctx, migration.PlanRequest{Snapshot: snapshot, Attestations: attested()})
	var blocked *offsetmap.BlockedError
	if !errors.As(err, &blocked) {
		return fmt.Errorf("a plan over expired records must be blocked, got: %w", err)
	}
	for _, f := range blocked.Findings {
		if f.Check == "source/offset-expired" {
			s.tell("%s", f)
			s.tell("there is no plan, and no offset was written; a program would exit with %d", migration.ExitStatus(err))
			return nil
		}
	}
	return fmt.Errorf("the expired records were not named: %w", err)
}

func (s *stage) say(step, text string) { fmt.Fprintf(s.out, "\n%s. %s\n", step, text) }

func (s *stage) tell(format string, args ...any) { fmt.Fprintf(s.out, "   "+format+"\n", args...) }

// short cuts a digest to what a person compares.
func short(digest string) string { return digest[:min(len(digest), 19)] + "..." }
