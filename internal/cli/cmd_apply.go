package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func (a *app) applyCommand() *cobra.Command {
	verify := false
	cmd := a.step("apply", "Write the plan's offsets to Connect, and read them back",
		`apply writes each partition's Connect offset (its cutover offset minus 1) to Connect. It
first checks that nothing has changed since planning, and afterwards reads every offset
back.

Before the first write, apply saves Connect's current offsets as
state.dir/offsets-DIGEST.json. It records each write in state.dir/journal.jsonl. The
connector stays STOPPED.

You, or a Kubernetes Job that retries, can safely run apply again: a second run changes
nothing. apply refuses a plan that was started or rolled back, so it cannot rewind the
connector.

With --verify it then runs verify, for a Job that does both.`,
		"{program} -f migration.yaml verify",
		a.withPlan(func(ctx context.Context, s *session.Session, plan *offsetmap.Plan) error {
			applied, err := s.Steps.Apply(ctx, plan)
			if err != nil {
				return err
			}
			if backup := session.History(s.Dir).Plan(plan.Digest).Backup; backup != "" && len(applied.Written) > 0 {
				a.note("Connect's previous offsets are saved in %s", s.PathOf(statedir.Backup(backup)))
			}
			text := fmt.Sprintf("%d of %s written, all read back\nplan %s\n",
				len(applied.Written), english.Count(applied.Partitions, "partition"), applied.Digest)
			if !verify {
				return a.conclude(applied, textf("%s", text), "verify")
			}
			verified, err := s.Steps.Verify(ctx, plan)
			if err != nil {
				return err
			}
			return a.printVerified(map[string]*migration.Applied{"applied": applied, "verified": verified}, text, verified)
		}))
	cmd.Flags().BoolVar(&verify, "verify", false, "run verify afterwards")
	return cmd
}

func (a *app) verifyCommand() *cobra.Command {
	return a.step("verify", "Check that the offsets in Connect match the plan",
		`verify checks that Connect stores exactly the plan's offsets, that the connector is
STOPPED with the planned config, and that the source still has every record from the
cutover offsets on. It does not compare records: watch does that after the start.

It writes only one line, to state.dir/journal.jsonl.`,
		"{program} -f migration.yaml show, to review the plan; then start --digest DIGEST",
		a.withPlan(func(ctx context.Context, s *session.Session, plan *offsetmap.Plan) error {
			verified, err := s.Steps.Verify(ctx, plan)
			if err != nil {
				return err
			}
			return a.printVerified(verified, "", verified)
		}))
}

// printVerified prints the result of the read-back, after the text before. It does not offer a
// start command to paste: see notStarted.
func (a *app) printVerified(document any, before string, verified *migration.Applied) error {
	return a.conclude(document, textf("%sthe offsets in Connect match the plan: %s, the connector has not started\nplan %s\n",
		before, english.Count(verified.Partitions, "partition"), verified.Digest), "show")
}

var digestForm = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)

// checkApproval validates --digest and --by. what is the kind of file that is approved, and seen says
// where to find its digest.
func checkApproval(what string, a migration.Approval, seen string) error {
	switch {
	case !digestForm.MatchString(a.Digest):
		return hint.Usagef("--digest %q: give the %s's full digest (sha256: and 64 hex digits), as %s", a.Digest, what, seen)
	case a.By == "":
		return hint.Usagef("--by is required, because the operating system reports no user name: give the approver's name")
	case strings.TrimSpace(a.By) == "":
		return hint.Usagef("--by %q: give the approver's name", a.By)
	}
	return nil
}

// withApproval adds the flags --digest, which is required, and --by, and validates them before the
// command runs. what and seen are as in [checkApproval].
func withApproval(cmd *cobra.Command, into *migration.Approval, digestUsage, what, seen string) *cobra.Command {
	cmd.Flags().StringVar(&into.Digest, "digest", "", digestUsage+" (required)")
	cmd.Flags().StringVar(&into.By, "by", program.User(), "who approves")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		return cmp.Or(cmd.ValidateRequiredFlags(), checkApproval(what, *into, seen))
	}
	_ = cmd.MarkFlagRequired("digest") // it fails only for an unknown flag
	return cmd
}

func (a *app) startCommand() *cobra.Command {
	var approval migration.Approval
	cmd := a.step("start", "Start copying: resume the connector (requires the plan digest)",
		`start resumes the connector, which then copies from the cutover offsets. It requires your
approval: review the plan with {program} show, and pass its full digest with --digest.

Just before the resume, start checks that log ranges, topic ids, partitions, stored
offsets, config and tasks still match the plan. If the migration file names a Flink
server, start also checks that the job is not running.

start first records the target's end offsets in state.dir/journal.jsonl, because the
proof needs them. A RUNNING connector does not prove that records arrive: run watch.`,
		"{program} -f migration.yaml watch",
		a.withPlan(func(ctx context.Context, s *session.Session, plan *offsetmap.Plan) error {
			started, err := s.Steps.Start(ctx, plan, approval)
			if err != nil {
				return err
			}
			return a.conclude(started, func(w io.Writer) {
				fmt.Fprintf(w, "connector %s is RUNNING with %s; no record is verified yet\nplan %s, started by %s\n",
					s.Connector.Name, english.Count(started.Tasks, "task"), started.Digest, escape.Line(approval.By))
				printEach(w, started.Doubts)
			}, "watch")
		}))
	return withApproval(cmd, &approval, "digest of the plan that you approve", "plan", program.Name+" show prints it")
}

func (a *app) createCommand() *cobra.Command {
	return a.step("create", "Create the connector in the STOPPED state",
		`create creates the connector that migration.yaml describes. It then checks that the
connector is STOPPED, has no tasks and has that config.

It writes the connector to Connect and one line to state.dir/journal.jsonl. It copies no
records and changes no stored offset. If the connector exists, create leaves it as it
is: it succeeds if the connector is STOPPED with the same config, and refuses otherwise.

A Kafka 3.6 worker cannot create a STOPPED connector. There, create starts the connector
with a config that copies nothing (enabled=false, and topics that match nothing), stops
it, and then sets the real config. If that is interrupted, run create again.`,
		"{program} -f migration.yaml preflight",
		a.inSession(func(ctx context.Context, s *session.Session) error {
			created, err := s.Steps.Create(ctx)
			if err != nil {
				return err
			}
			how := "created"
			if created.Existed {
				how = "already exists with the same config"
			}
			return a.conclude(created, textf("connector %s: %s, STOPPED with no tasks\nconfig %s\n", created.Name,
				how, a.configDigest(created.ConfigDigest)), "preflight")
		}))
}

func (a *app) restoreCommand() *cobra.Command {
	var approval migration.Approval
	cmd := a.step("restore", "Restore Connect's offsets from a backup made by the apply command",
		`restore sets Connect's offsets to a backup that apply made
(state.dir/offsets-DIGEST.json). It writes every offset in the backup, and removes the
offsets of all other partitions of the source alias. It requires your approval: pass
the backup's full digest with --digest.

Use restore to repair damaged offsets. To undo a plan, use rollback, which knows what
the plan wrote and how far the connector has copied.

The connector must be STOPPED. Unless the journal shows that its offsets have settled,
nothing may change for connect.flushTimeout plus one second.

An offset that is rewound or removed causes duplicates (restore/rewind). An offset that
moves forward skips records (restore/skip). Each such offset needs its own waiver
under accept in the migration file.

restore writes the offsets to Connect, reads them back, and records that in
state.dir/journal.jsonl. It can be run again, and does not start the connector.
Afterwards, no earlier plan can be applied, started or rolled back. The exception is a
wave that is restored to exactly the offsets at which it stopped: it keeps its plan,
and continue resumes it.`,
		"{program} -f migration.yaml plan --replace",
		a.inSession(func(ctx context.Context, s *session.Session) error {
			backup, err := s.FindBackup(approval.Digest)
			if err != nil {
				return err
			}
			done, err := s.Steps.Restore(ctx, backup, migration.RestoreOptions{Approval: approval, Acceptances: s.Waivers(config.OfRestore)})
			if err != nil {
				return err
			}
			return a.conclude(done, func(w io.Writer) {
				restoredPage(w, done)
				fmt.Fprintf(w, "backup %s, taken before plan %s\n", done.Digest, backup.Body.Plan)
			}, "plan", "--replace")
		}))
	return withApproval(cmd, &approval, "digest of the backup to restore", "backup", "the backup file shows it")
}

func restoredPage(w io.Writer, r *migration.Restored) {
	if len(r.Changed) > 0 {
		tables.Line(w, "PARTITION", "BEFORE", "STORED")
		for _, c := range r.Changed {
			tables.Line(w, c.TopicPartition, tables.Dash(c.Before), tables.Dash(c.Stored))
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintf(w, "the offsets in Connect match the backup: %s, %d of them written\n", english.Count(r.Partitions, "partition"), len(r.Changed))
}

func (a *app) unlockCommand() *cobra.Command {
	return a.step("unlock", "Release the Kafka lock left by a killed process",
		`unlock releases the Kafka lock (lock.kafka), which is a transactional id on the target.
A killed process leaves the lock held, because brokers cannot tell whether the holder is
alive. First check who holds it: state.dir/journal.jsonl records the user, host and pod
of each operation. If the holder is still alive, it notices the loss before its next
request and stops. unlock changes only the epoch of the transactional id.

The other locks are released automatically: the lock in state.dir when its process
exits, and a Kubernetes Lease 70 seconds after its last renewal.`,
		"repeat the command that the lock refused",
		a.unlock)
}

func (a *app) unlock(ctx context.Context) error {
	if err := a.readFile(); err != nil {
		return err
	}
	if !a.read.Lock.Kafka {
		return hint.Usagef("%s: lock.kafka is not set, and all other locks are released automatically", hint.File(a.file))
	}
	l, err := session.KafkaLock(a.read)
	if err != nil {
		return err
	}
	held, err := l.Break(ctx)
	if err != nil {
		return err
	}
	id := lock.KafkaID(a.read.Connector.Name)
	state := "is not held"
	if held {
		state = "was held, and is now released"
	}
	return a.printValue(struct {
		ID   string `json:"transactionalId"`
		Held bool   `json:"held"`
	}{id, held}, textf("the Kafka lock (transactional id %s) %s\n", id, state))
}
