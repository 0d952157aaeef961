package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func (a *app) widenCommand() *cobra.Command {
	return a.step("widen", "Stop the connector and give it the config for the next wave of topics",
		`widen is the first step of adding a wave of topics to a running connector. First add the
new topics to connector.config (and to topics) in the migration file.

To change a setting, or to add a topic that no job has copied, use update instead. It keeps
the connector copying.

widen checks that config, stops the connector, and waits until nothing has changed for
connect.flushTimeout plus one second. It then sets the config, and checks that the
connector has it and is STOPPED. It never reconfigures a running connector, which would
copy each new topic from its first record.

The previous wave stays stopped until the next one starts. Its plan is the last one listed
under earlier, or state.dir/plan.json if that list is empty.

To abort the next wave, roll it back, put the previous wave's config back into the
migration file, and run widen and then continue.

widen writes to Connect and to state.dir/journal.jsonl. It can be run again, and does not
start the connector.`,
		"list the previous plan under earlier, then {program} -f migration.yaml plan --replace",
		a.inSession(a.widen))
}

func (a *app) widen(ctx context.Context, s *session.Session) error {
	done, previous, err := s.Widen(ctx)
	if err != nil {
		return err
	}
	if err := a.printValue(done, func(w io.Writer) {
		how := "already has this config"
		if done.Put {
			how = a.reader().Expand("now has the config from {file}")
		}
		fmt.Fprintf(w, "connector %s %s\nconfig %s\n", s.Connector.Name, how, a.configDigest(done.ConfigDigest))
		waveTopics(w, done)
	}); err != nil {
		return err
	}
	if done.ConfigDigest == session.History(s.Dir).Plan(previous.Digest).ConfigOf(previous) {
		a.next("continue", "--digest", previous.Digest)
		return nil
	}
	if len(s.Earlier) == 0 {
		saved, err := s.SavePreviousPlan()
		if err != nil {
			return err
		}
		a.note("the previous plan is saved as %s: list it in the earlier section of {file}", saved)
	}
	a.next("plan", "--replace")
	return nil
}

func waveTopics(w io.Writer, r *migration.ReconfigureResult) {
	if len(r.Added) > 0 {
		fmt.Fprintf(w, "it will also copy these topics when their plan is started: %s\n", strings.Join(r.Added, ", "))
	}
	if len(r.Halted) > 0 {
		fmt.Fprintf(w, "it is STOPPED, so these topics are not being copied: %s\n", strings.Join(r.Halted, ", "))
	}
}

func (a *app) continueCommand() *cobra.Command {
	var approval migration.Approval
	cmd := a.step("continue", "Resume a stopped wave (requires its plan digest)",
		`continue resumes the connector for earlier waves after the next wave was aborted. The
connector was stopped by widen, or by the rollback of the aborted wave. continue requires
your approval: pass --digest with the plan digest of the newest wave to resume.

The connector must have that plan's config again (use widen). Connect must still have the
offsets from when the connector stopped, and the source must still have the records after
them. Stored offsets of the aborted wave's topics are checked against its rolled-back plan
in state.dir.

continue writes to state.dir/journal.jsonl and resumes the connector. A RUNNING connector
does not prove that records arrive. Run watch with that wave's plan as
state.dir/plan.json: it compares from the start of the wave.`,
		"{program} -f migration.yaml watch",
		a.inSession(func(ctx context.Context, s *session.Session) error {
			started, err := s.ResumeWave(ctx, approval)
			if err != nil {
				return err
			}
			return a.printValue(started, textf("connector %s is RUNNING with %s; no new record is verified yet\nplan %s, continued by %s\n",
				s.Connector.Name, english.Count(started.Tasks, "task"), started.Digest, escape.Line(approval.By)))
		}))
	return withApproval(cmd, &approval, "digest of the plan to resume", "plan", program.Name+" show prints it")
}

// haltedText prints which earlier waves a rollback has left stopped, and how to resume them.
func (a *app) haltedText(w io.Writer, halted []string, plan *offsetmap.Plan) {
	if len(halted) == 0 {
		return
	}
	last := plan.Body.Earlier[len(plan.Body.Earlier)-1].Digest
	const text = `
these topics of earlier waves are not being copied: %s
put their wave's config back into {file}, then run
    {run:widen}
    %s
`
	fmt.Fprint(w, a.reader().Sprintf(text, english.Join(halted), hint.Step{"continue", "--digest", last}))
}
