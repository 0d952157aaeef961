package docker

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/cutover"
	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/containers"
)

// stopsDuringASlowCommit stops a worker while its target hangs for longer than Connect's default
// task.shutdown.graceful.timeout.ms, but shorter than the image's. With 5 s, the task is abandoned and its
// uncommitted records are duplicated. With the image's timeout, the worker waits for the task.
func stopsDuringASlowCommit(t *testing.T, s *containers.Environment) {
	for _, tc := range []struct {
		name, timeout string
		abandoned     bool
	}{{"the image's timeout", "45000", false}, {"Connect's own timeout", "5000", true}} {
		t.Run(tc.name, func(t *testing.T) {
			group := "grace-" + tc.timeout
			other := s.WithGroup(t, group)
			w := other.StartWorker(t, group, nil, containers.Properties(t, map[string]string{"task.shutdown.graceful.timeout.ms": tc.timeout}))
			err := cutover.Replaced("slow commit", func(ctx context.Context, _ func(context.Context) error) error {
				return s.Target.Pause(ctx, 12*time.Second, func() error { return stopAndStart(ctx, w) })
			}).Run(t, suiteConfig(t, other, w))
			logs, stderr, _ := containers.Docker(t, "logs", w.GetContainerID())
			left := strings.Contains(logs+stderr, "Graceful stop of task")
			if left != tc.abandoned {
				t.Errorf("timeout %s ms: a task was left behind: %v, want %v", tc.timeout, left, tc.abandoned)
			}
			t.Logf("timeout %s ms: left behind %v: %v", tc.timeout, left, err)
			if !tc.abandoned && err != nil {
				t.Error(err)
			}
		})
	}
}
