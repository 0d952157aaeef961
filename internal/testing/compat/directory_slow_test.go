//go:build slow

package compat_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
)

// Each subtest begins with the stored directory, and without a state topic.
//
//nolint:tparallel // the subtests' brokers have fixed ports
func TestAStoredDirectoryWithUpdatesKeepsWorking(t *testing.T) {
	t.Parallel()
	program := harness.Program(t)

	t.Run("status reports no drift", func(t *testing.T) {
		s := restoreSite(t, program, true)
		s.run("-f", "migrations", "status")
		s.wantStage("orders", migration.StageProven)
		s.wantStage("payments", migration.StageRunning)
		s.wantStage("clicks", migration.StageProven) // its rollback window has ended
	})
	for _, name := range []string{"orders", "clicks"} {
		t.Run("update finds nothing to change in "+name, func(t *testing.T) {
			restoreSite(t, program, true).wantUnchanged(name)
		})
	}
	for _, arrived := range []bool{true, false} {
		t.Run(fmt.Sprintf("the same approval finishes the interrupted update, arrived=%t", arrived), func(t *testing.T) {
			testInterruptedUpdate(restoreSite(t, program, arrived))
		})
	}
	for name := range addedTopics {
		t.Run("rollback leaves out the topic added to "+name, func(t *testing.T) {
			restoreSite(t, program, true).wantRollbackWithoutAddedTopic(name)
		})
	}
	t.Run("watch exports the metrics of a directory", func(t *testing.T) {
		restoreSite(t, program, true).wantSeries("migrations", storedSeries(t, "directory.txt"))
	})
	t.Run("watch exports the metrics of one migration", func(t *testing.T) {
		restoreSite(t, program, true).wantSeries("migrations/orders", storedSeries(t, "migration.txt"))
	})
}

func (s *site) wantStage(name string, want migration.Stage) {
	s.t.Helper()
	status := result[migration.Status](s, name, "status")
	if status.Stage != want || len(status.DriftedKeys) > 0 {
		s.t.Errorf("%s is %s (%q) with the drifted keys %q, want %s without drift", name, status.Stage, status.Why, status.DriftedKeys, want)
	}
}

// update runs the update command on one migration.
func (s *site) update(name string, flags ...string) migration.Update {
	s.t.Helper()
	type document struct {
		Migrations []struct{ Result migration.Update }
	}
	out := result[document](s, name, append([]string{"update"}, flags...)...)
	if len(out.Migrations) != 1 {
		s.t.Fatalf("update has %d results, want 1", len(out.Migrations))
	}
	return out.Migrations[0].Result
}

func (s *site) wantUnchanged(name string) {
	s.t.Helper()
	want := migration.Update{State: migration.UpdateUnchanged, Digest: s.lastUpdate(name).Draft}
	if diff := cmp.Diff(want, s.update(name, "--dry-run")); diff != "" {
		s.t.Errorf("the update of %s (-want +got):\n%s", name, diff)
	}
}

func testInterruptedUpdate(s *site) {
	const name = "payments"
	interrupted := s.lastUpdate(name)
	if u := s.update(name, "--dry-run"); u.State != migration.UpdatePending || u.Digest != interrupted.Draft {
		s.t.Errorf("the update is %s with the digest %s, want pending with %s", u.State, u.Digest, interrupted.Draft)
	}
	if u := s.update(name, "--approve", interrupted.Draft); u.State != migration.UpdateApplied {
		s.t.Errorf("the approved update is %s, want applied", u.State)
	}
	if diff := cmp.Diff(interrupted.Config, map[string]string(must(s.connect.Config(s.t.Context(), name)))); diff != "" {
		s.t.Errorf("the connector's config (-approved +got):\n%s", diff)
	}
	s.wantUnchanged(name)

	// The proof covers the first topic from offset 10, and all of the added topic.
	s.awaitOffsets(name, 2, storedRecords)
	if p := result[migration.Proof](s, name, "watch"); p.Outcome != "proven" || p.Copied != 40 {
		s.t.Errorf("the proof is %s with %d records copied, want proven with 40", p.Outcome, p.Copied)
	}
	s.wantStage(name, migration.StageProven)
	s.wantRollbackWithoutAddedTopic(name)
}

func (s *site) wantRollbackWithoutAddedTopic(name string) {
	s.t.Helper()
	const end = storedRecords + 5
	s.produce(s.source, name, storedRecords, end)
	s.produce(s.source, addedTopics[name], storedRecords, end)
	s.awaitOffsets(name, 2, end)
	rewritten := filepath.Join(s.dir, "rewritten")
	s.run("-f", "migrations/"+name, "rollback", "--from", filepath.Join(s.dir, "savepoints", name), "--rewrite-savepoint", rewritten,
		"--flink-stopped", "stopped-with-savepoint", "--reason", "the cutover stopped it")

	want := []string{fmt.Sprintf("%s-0 %d", name, end), fmt.Sprintf("%s-1 %d", name, end)}
	var recorded, restored []string
	for _, p := range must(migration.ReadFailbackOffsets(s.state(name, "boundary.json"))).Positions() {
		recorded = append(recorded, fmt.Sprintf("%s %s", p.TopicPartition, p.Next))
	}
	for _, p := range must(must(flinkstate.ReadDir(rewritten)).Select("")).Positions() {
		restored = append(restored, fmt.Sprintf("%s %s", p.TopicPartition, p.Next))
	}
	if !slices.Equal(recorded, want) || !slices.Equal(restored, want) {
		s.t.Errorf("the rollback offsets are %q, and the new savepoint has %q, want %q", recorded, restored, want)
	}
}

// wantSeries requires that watch --follow exports every series, with the same labels and label values.
func (s *site) wantSeries(path string, want map[string]bool) {
	s.t.Helper()
	missing := maps.Clone(want)
	url := s.follow(path)
	harness.Eventually(s.t, func() error {
		response, err := http.DefaultClient.Do(must(http.NewRequestWithContext(s.t.Context(), http.MethodGet, url, nil)))
		s.check(err)
		exported := series(must(io.ReadAll(response.Body)))
		s.check(response.Body.Close())
		maps.DeleteFunc(missing, func(name string, _ bool) bool { return exported[name] })
		if len(missing) > 0 {
			return fmt.Errorf("these series are no longer exported: %s", slices.Sorted(maps.Keys(missing)))
		}
		return nil
	})
}

// follow runs watch --follow until the test ends, and returns the URL of its metrics.
// The stored scrapes were made with --for, which also compares after the rollback window.
func (s *site) follow(path string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	cmd := s.command(ctx, "-f", path, "watch", "--follow", "--every", "1s", "--for", "1h", "--metrics-addr", "127.0.0.1:0")
	lines := bufio.NewScanner(must(cmd.StderrPipe()))
	s.check(cmd.Start())
	s.t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // the program was killed
	})
	for lines.Scan() {
		if url, found := strings.CutPrefix(lines.Text(), "metrics: "); found {
			return url
		}
		s.t.Log(lines.Text())
	}
	s.t.Fatal("watch printed no URL of its metrics")
	return ""
}

func storedSeries(t *testing.T, scrape string) map[string]bool {
	t.Helper()
	return series(read(t, filepath.Join(storedSite, "metrics", scrape)))
}

// series returns the samples of a scrape without their values, and its lines that give a metric's type.
func series(scrape []byte) map[string]bool {
	all := map[string]bool{}
	for line := range strings.Lines(string(scrape)) {
		if strings.HasPrefix(line, "# TYPE ") {
			all[strings.TrimSpace(line)] = true
		} else if !strings.HasPrefix(line, "#") {
			all[line[:strings.LastIndex(line, " ")]] = true
		}
	}
	return all
}
