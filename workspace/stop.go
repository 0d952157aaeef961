package workspace

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
)

// stopperOf returns the way in which the migration file stops the job. It returns nil if the cutover
// stops the job itself. ask may be nil.
func stopperOf(s *session.Session, ask func(context.Context) (string, error)) (migration.Stopper, error) {
	wait := func(ctx context.Context, req migration.StopRequest) (string, error) {
		return awaitStop(ctx, s, ask, req)
	}
	argv := s.Flink.StopCommand
	switch {
	case len(argv) == 0 && s.Flink.REST != "" && s.Flink.Stop != config.StopManually:
		return nil, nil //nolint:nilnil // nil selects the default
	case len(argv) == 0:
		return migration.StopFunc(wait), nil
	}
	dir, name := s.FileDir(), argv[0]
	if strings.ContainsRune(name, '/') && !filepath.IsAbs(name) {
		name = filepath.Join(dir, name)
	}
	if _, err := exec.LookPath(name); err != nil {
		return nil, config.InFile(s.Path, fmt.Errorf("flink.stopCommand: %w", err))
	}
	return migration.StopFunc(func(ctx context.Context, req migration.StopRequest) (string, error) {
		if req.Repeated {
			return wait(ctx, req)
		}
		cmd := exec.CommandContext(ctx, name, argv[1:]...) //nolint:gosec // the user's own command
		cmd.Dir, cmd.WaitDelay = dir, time.Second
		cmd.Env = append(os.Environ(), "FLINK_JOB_ID="+string(req.Job.ID))
		printed := &commandOutput{s: s}
		cmd.Stdout, cmd.Stderr = printed, printed
		if err := cmd.Run(); err != nil {
			err = fmt.Errorf("flink.stopCommand failed: %w", err)
			if status := cmd.ProcessState.ExitCode(); cmd.Process == nil || status == 126 || status == 127 { // a shell could not run it
				return "", fmt.Errorf("%w: %w", migration.ErrNotStopped, err)
			}
			if failed := flinkrest.FindJobFailure(string(printed.all)); failed != nil {
				return "", failed
			}
			return afterFailedCommand(ctx, s, req, bytes.Contains(printed.all, []byte(flinkGaveUp)), err)
		}
		if found := savepointPath.FindAll(printed.all, -1); found != nil {
			return string(found[len(found)-1]), nil
		}
		req.Repeated = true
		return wait(ctx, req)
	}), nil
}

// commandOutput keeps and logs what the stop command prints.
type commandOutput struct {
	s   *session.Session
	all []byte
}

func (o *commandOutput) Write(p []byte) (int, error) {
	o.all = append(o.all, p...)
	for line := range bytes.Lines(p) {
		o.s.Notef("note: flink.stopCommand: %s", bytes.TrimSpace(line))
	}
	return len(p), nil
}

// flinkGaveUp is what flink stop prints when it fails or times out.
const flinkGaveUp = "Could not stop with a savepoint"

// savepointPath matches the location of a savepoint in the output of a command.
var savepointPath = regexp.MustCompile(`(?:[a-z][a-z0-9+.-]*:)?/[^\s"']*/savepoint-[0-9a-f]{6}-[0-9a-f]{12}`)

const clusterExits = "note: this application cluster exits with its job, so it cannot report the final savepoint. The cutover needs the path that flink stop prints. " +
	"To avoid that, let the cutover stop the job: remove flink.stop and flink.stopCommand"

// noteManualStop tells a person who will stop the job what the cutover then needs.
func noteManualStop(ctx context.Context, s *session.Session) {
	if s.Flink.Stop != config.StopManually || s.Flink.REST == "" {
		return
	}
	if client, err := s.Flink.FlinkClient(s.Flink.REST); err == nil {
		defer client.CloseIdleConnections()
		if mode, _ := client.Deployment(ctx); mode.ExitsWithJob { // the checks report a server that does not answer
			s.Notef("%s", clusterExits)
		}
	}
}

// savepointOption matches the directory of a flink stop that is the last command.
var savepointOption = regexp.MustCompile(`\bflink stop\b[^;&|\n]* (?:-p|--savepointPath)[ =]["']?((?:[a-z][a-z0-9+.-]*:)?/[^\s"'$;&|]*)["']?(?: [^;&|\n]*)?\s*$`)

// savepointDirOf returns where the final savepoint will be written, or "" if that is not configured.
// The directory in a stop command takes precedence over flink.savepointDir.
func savepointDirOf(stopCommand []string, configured string) string {
	if found := savepointOption.FindStringSubmatch(strings.Join(stopCommand, " ")); found != nil {
		return found[1]
	}
	return configured
}

// awaitStop waits until a person or another program has stopped the job, and returns the savepoint.
func awaitStop(ctx context.Context, s *session.Session, ask func(context.Context) (string, error), req migration.StopRequest) (string, error) {
	if s.Operator != nil {
		return awaitSuspend(ctx, s)
	}
	how := fmt.Sprintf("stop the job now: flink stop --savepointPath %s %s", cmp.Or(s.Flink.SavepointDir, "<DIR>"), cmp.Or(req.Job.ID, "<JOB>"))
	if req.Repeated {
		how = "waiting for the job to stop; if no stop is in progress, " + how
	}
	if req.ClusterExits {
		s.Notef("%s", clusterExits)
	}
	s.Notef("%s", how)
	if s.Flink.REST == "" || req.ClusterExits {
		if ask == nil {
			return "", hint.Blockedf("the cutover cannot see when the job stops: stop it, and set CutoverOptions.Savepoint")
		}
		return ask(ctx)
	}
	for {
		if state, err := s.Steps.JobState(ctx); err != nil || !state.Running {
			return state.Savepoint, err
		}
		if err := ctxtime.Sleep(ctx, 200*time.Millisecond); err != nil {
			return "", err
		}
	}
}

// awaitSuspend is awaitStop for a job with a resource. It does not ask Flink, whose JobManager is
// removed just after the stop.
func awaitSuspend(ctx context.Context, s *session.Session) (string, error) {
	for first := true; ; first = false {
		state, err := s.Operator.State(ctx)
		if err != nil || state.Stopped {
			return state.Savepoint, err
		}
		if first && !state.Suspended {
			s.Notef("suspend the job now, with this change of its resource: %s", state.SuspendCommand)
		}
		if err := ctxtime.Sleep(ctx, 200*time.Millisecond); err != nil {
			return "", err
		}
	}
}

// afterFailedCommand asks Flink what a failed stop command did. The command may have given up
// while the savepoint was being written. Unless it asked Flink directly, an operator may also
// stop the job later.
func afterFailedCommand(ctx context.Context, s *session.Session, req migration.StopRequest, direct bool, failure error) (string, error) {
	client, err := s.Flink.FlinkClient(s.Flink.REST)
	if s.Flink.REST == "" || err != nil {
		return "", failure
	}
	defer client.CloseIdleConnections()
	for {
		server, err := client.Server(ctx)
		if err != nil || ctxtime.Sleep(ctx, server.Refresh) != nil { // older answers are cached
			return "", failure
		}
		checkpoints, err := client.Checkpoints(ctx, req.Job.ID)
		state, unknown := s.Steps.JobState(ctx)
		switch {
		case state.Savepoint != "":
			return state.Savepoint, nil
		case err != nil || unknown != nil || !state.Running:
			return "", failure
		case checkpoints.InProgress == 0 && direct:
			return "", fmt.Errorf("%w: job %s is still running: %w", migration.ErrNotStopped, req.Job, failure)
		case checkpoints.InProgress == 0:
			return "", fmt.Errorf("%w; job %s is still running at the moment", failure, req.Job)
		}
	}
}
