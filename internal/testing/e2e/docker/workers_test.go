package docker

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/cutover"
	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/containers"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// suiteConfig describes the environment and its first worker for the cutover suite.
func suiteConfig(t *testing.T, s *containers.Environment, w *containers.Worker) cutover.Stage {
	t.Helper()
	version, err := connectrest.ParseVersion(s.Images.Version)
	if err != nil {
		t.Fatal(err)
	}
	return cutover.Stage{
		Version: version,
		Source:  s.Source.Plain, Target: s.Target.Plain, Connect: w.URL,
		FlushTimeout: 4 * time.Second, StartTimeout: time.Minute, Patience: time.Minute,
		Kill: w.Kill, Restart: w.Restart, Figures: &cutover.Figures{},
	}
}

// TestContainers runs the cutover suite on brokers and a worker of docker/mm2 in containers. It then tests
// credentials, restarts and metrics.
func TestContainers(t *testing.T) {
	s := containers.Start(t, containers.Build(t, lab.DefaultVersion))
	w := s.StartWorker(t, "worker-1", nil)
	at := suiteConfig(t, s, w)
	cutover.RunAll(t, at, cutover.Scenarios(), 1, 1)
	t.Run("runbook", func(t *testing.T) { runbookInItsImage(t, s, w) })
	t.Run("credentials", func(t *testing.T) { leavesNoCredential(t, s, w) })
	cutover.RunAll(t, at, []cutover.Scenario{cutover.Replaced("docker stop", func(ctx context.Context, _ func(context.Context) error) error {
		return stopAndStart(ctx, w)
	})}, 1, 1)
	t.Log(at.Figures)
	t.Run("rolling", func(t *testing.T) { replacedOneAtATime(t, s) })
	t.Run("slow commit", func(t *testing.T) { stopsDuringASlowCommit(t, s) })
	t.Run("metrics", func(t *testing.T) { metrics(t, s) })
}

// stopAndStart ends a worker as docker stop and Kubernetes do, within the time that Kubernetes is told to give it.
func stopAndStart(ctx context.Context, w *containers.Worker) error {
	from := time.Now()
	if err := w.StopGracefully(ctx, 150*time.Second); err != nil {
		return err
	}
	state, err := w.State(ctx)
	if err != nil {
		return err
	}
	// 143: ended by SIGTERM, which reached the JVM; 137 would be the SIGKILL after the grace period.
	if state.ExitCode != 143 {
		return fmt.Errorf("docker stop took %s and the worker ended with %d, want 143", time.Since(from).Round(time.Second), state.ExitCode)
	}
	return w.Start(ctx)
}
