package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func agree(string, string) error { return nil }

func startInMemory(t *testing.T, options ...workspacetest.Option) (*workspacetest.Env, settings) {
	t.Helper()
	env, err := workspacetest.Start(t.Context(), options...)
	must(t, err)
	t.Cleanup(env.Close)
	return env, settings{connector: "copy", isolation: "read_uncommitted"}.inMemory(env, t.TempDir())
}

func TestTheStepsReplaceAJob(t *testing.T) {
	t.Parallel()
	env, s := startInMemory(t)
	var out bytes.Buffer
	if err := run(t.Context(), s, &out, agree); err != nil || env.JobManager.Running() {
		t.Fatalf("the error is %v, and the job runs: %t\n%s", err, env.JobManager.Running(), &out)
	}
	must(t, env.CheckCopy(t.Context()))
	text, err := os.ReadFile(filepath.Join(s.dir, "plan.json"))
	must(t, err)
	if plan, err := offsetmap.DecodePlan(text); err != nil || len(plan.Body.Rows) != workspacetest.Partitions || plan.Body.Savepoint == nil {
		t.Errorf("the saved plan is %+v, with the error %v; want a sealed plan of every partition and the savepoint", plan, err)
	}
}

func TestASinkThatHasLostItsLastRecordsIsRefused(t *testing.T) {
	t.Parallel()
	for step, losesFrom := range map[string]string{"step 1": "", "step 8": "Will nobody change"} {
		t.Run(step, func(t *testing.T) {
			t.Parallel()
			var loses atomic.Bool
			env, s := startInMemory(t, workspacetest.WithFlink(func(c *flinktest.Config) {
				c.Change = func(*kgo.Record) bool { return !loses.Load() }
			}))
			lose := func() error {
				loses.Store(true)
				return errors.Join(env.Produce(t.Context(), 3), env.JobManager.CatchUp(t.Context()))
			}
			if losesFrom == "" {
				must(t, lose())
			}
			var out bytes.Buffer
			err := run(t.Context(), s, &out, func(question, _ string) error {
				if strings.HasPrefix(question, losesFrom) {
					return lose()
				}
				return nil
			})
			blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
			if !ok || !strings.HasPrefix(err.Error(), step+":") || blocked.Findings[0].Check != "boundary/not-delivered" {
				t.Fatalf("the error is %v, want boundary/not-delivered in %s:\n%s", err, step, &out)
			}
			if keepsRunning := step == "step 1"; env.JobManager.Running() != keepsRunning {
				t.Errorf("the job runs: %t, want %t", !keepsRunning, keepsRunning)
			}
		})
	}
}

func TestAJobThatDropsKeysIsRefusedWhileItRuns(t *testing.T) {
	t.Parallel()
	env, s := startInMemory(t, workspacetest.WithFlink(func(c *flinktest.Config) {
		c.Change = func(r *kgo.Record) bool {
			r.Key = nil
			return true
		}
	}))
	var out bytes.Buffer
	if err := run(t.Context(), s, &out, agree); err == nil || !strings.Contains(err.Error(), "-ignore") || !env.JobManager.Running() {
		t.Fatalf("the error is %v, want one that names -ignore while the job runs:\n%s", err, &out)
	}
	s.ignore = compare.IgnoreKey
	if err := run(t.Context(), s, &out, agree); err != nil {
		t.Errorf("with -ignore key: %v\n%s", err, &out)
	}
}

func TestAnIdleSourceProvesNothing(t *testing.T) {
	t.Parallel()
	env, s := startInMemory(t)
	s.patience = time.Second
	var out bytes.Buffer
	err := run(t.Context(), s, &out, func(question, _ string) error {
		if strings.HasPrefix(question, "Do you approve") {
			env.StopLoad()
		}
		return nil
	})
	if err == nil || !strings.HasPrefix(err.Error(), "step 10: not proven") {
		t.Errorf("the error is %v, want not proven in step 10:\n%s", err, &out)
	}
}
