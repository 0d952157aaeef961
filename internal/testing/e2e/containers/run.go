package containers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"testing"
)

// RestrictedFlags are the flags of docker run that equal [Restricted], except for the volume on /tmp.
var RestrictedFlags = []string{"--read-only", "--cap-drop=ALL", "--security-opt=no-new-privileges"}

// Docker runs the docker command and returns its two outputs and exit status. A command that cannot run fails t.
func Docker(t testing.TB, args ...string) (stdout, stderr string, status int) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "docker", args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	exit, ended := errors.AsType[*exec.ExitError](err)
	switch {
	case ended:
		status = exit.ExitCode()
	case err != nil:
		t.Fatalf("docker %v: %v", args, err)
	}
	return out.String(), errs.String(), status
}

// run runs a docker command, and discards its output unless it fails.
func run(ctx context.Context, args ...string) error {
	if out, err := exec.CommandContext(ctx, "docker", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("docker %s: %w\n%s", args[0], err, tail(string(out), 30))
	}
	return nil
}
