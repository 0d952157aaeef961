//go:build slow && linux

// Package inputs runs the built program on each kind of input file, at several sizes.
package inputs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

const (
	usual     = 5000    // partitions; the configuration files name a topic for every ten
	oversized = 4 << 30 // bytes, in a sparse file

	gigabyte = 1_000_000_000 // the usual memory cap
)

// large gives, by kind, the partitions of a file of about 400 MB.
var large = map[string]int{"plan": 1_110_000, "proof": 880_000, "archive": 1_110_000}

// A kind is one kind of input, and a command that reads it without contacting a cluster.
type kind struct {
	name    string
	file    string
	args    string
	refusal string // part of the message for an oversized file
	// content returns the file for a number of partitions. It is nil if the size of the file
	// does not depend on that number.
	content func(t testing.TB, partitions int) []byte
}

const (
	tooLarge   = "too large: the limit for "
	notEnough  = "not enough memory: it needs at least"
	configFile = tooLarge + "a configuration file is 8 MiB"
	stateFile  = tooLarge + "a file of the state directory is 512 MiB"
)

var kinds = []kind{
	{"migration-file", "migration.yaml", "-f migration.yaml show", configFile, migrationFile},
	{"connector-json", "connector.json", "lint connector.json --kafka 4.3", configFile, connectorJSON},
	{"connector-properties", "connector.properties", "lint connector.properties --kafka 4.3", configFile, connectorProperties},
	{"connector-of-a-migration", "connector.json", "-f migration.yaml show", configFile, nil},
	{"client-properties", "client.properties", "offsets --group g --bootstrap 127.0.0.1:1 --command-config client.properties", tooLarge, nil},
	{"export", "positions.csv", "-f migration.yaml offsets", tooLarge + "an export of offsets is 64 MiB", export},
	{"savepoint", "savepoint/_metadata", "offsets --savepoint savepoint", "more than the limit of 1073741824", savepoint},
	{"not-a-savepoint", "other", "offsets --savepoint other", "magic number", nil},
	{"plan", "state/plan.json", "-f migration.yaml show", stateFile, plan},
	{"journal", "state/journal.jsonl", "-f migration.yaml report", stateFile, journalFile},
	{"proof", "state/proof.json", "-f migration.yaml report", stateFile, proof},
	{"rollback-offsets", "state/boundary.json", "-f migration.yaml report", stateFile, nil},
	{"backup", "state/offsets-1.json", "-f migration.yaml evidence", stateFile, nil},
	{"archive", "evidence.tar", "audit evidence.tar", tooLarge + "an evidence archive is 2 GiB", archive},
	{"endless-archive", "", "audit /dev/zero", "not a tar archive that begins with evidence.json", nil},
	{"endless-configuration", "", "lint /dev/zero --kafka 4.3", configFile, nil},
}

// directory returns a directory with the files of a small migration, and the input for the
// number of partitions. For 0, the input starts as usual and is then extended to be oversized.
func (k kind) directory(t testing.TB, partitions int) string {
	t.Helper()
	const few = 10
	dir := t.TempDir()
	files := map[string][]byte{"migration.yaml": migrationFile(t, 0), "connector.json": connectorJSON(t, few), "state/plan.json": plan(t, few)}
	if k.content != nil {
		files[k.file] = k.content(t, max(partitions, few))
	} else if k.file != "" {
		files[k.file] = nil
	}
	for name, content := range files {
		path := filepath.Join(dir, name)
		check(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)))
	}
	if partitions == 0 && k.file != "" {
		check(t, os.Truncate(filepath.Join(dir, k.file), oversized))
	}
	return dir
}

// run runs the program with a cap on its memory, in bytes. The cap is on data, because Go reserves
// more than 1 GB of address space when it starts.
func (k kind) run(t testing.TB, program, dir string, memory int) (stderr string, state *os.ProcessState) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-c", fmt.Sprintf(`ulimit -d %d && exec "$@"`, memory/1024), "sh", program}, strings.Fields(k.args)...)...)
	var errs strings.Builder
	cmd.Dir, cmd.Stderr, cmd.Env = dir, &errs, []string{"HOME=" + dir}
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return errs.String(), cmd.ProcessState
}

func (k kind) checkRefusal(t testing.TB, stderr string, state *os.ProcessState) {
	t.Helper()
	if state.Success() || !strings.Contains(stderr, k.refusal) || !strings.Contains(stderr, k.file) {
		t.Errorf("%s, want a refusal of %q with %q:\n%.1000s", state, k.file, k.refusal, stderr)
	}
}

func TestOversizedInputIsRefusedWithinAMemoryCap(t *testing.T) {
	program := harness.Program(t)
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			stderr, state := k.run(t, program, k.directory(t, 0), gigabyte)
			k.checkRefusal(t, stderr, state)
		})
	}
}

func TestAFileBelowItsLimitIsRefusedIfItExceedsTheMemoryCap(t *testing.T) {
	program := harness.Program(t)
	for _, k := range kinds {
		if k.name != "plan" && k.name != "proof" {
			continue
		}
		dir := k.directory(t, 0)
		check(t, os.Truncate(filepath.Join(dir, k.file), 400_000_000))
		k.refusal = notEnough
		stderr, state := k.run(t, program, dir, gigabyte/4)
		k.checkRefusal(t, stderr, state)
	}
}

func BenchmarkInput(b *testing.B) {
	program := harness.Program(b)
	for _, k := range kinds {
		for _, partitions := range []int{usual, 10 * usual, 0} {
			size := fmt.Sprintf("partitions=%d", partitions)
			if partitions == 0 {
				size = "oversized"
			} else if k.content == nil {
				continue
			}
			b.Run(k.name+"/"+size, func(b *testing.B) { k.measure(b, program, k.directory(b, partitions), gigabyte, partitions == 0) })
		}
		if large[k.name] == 0 {
			continue
		}
		b.Run(k.name+"/large", func(b *testing.B) {
			dir := k.directory(b, large[k.name])
			b.Run("cap=1GB", func(b *testing.B) { k.measure(b, program, dir, gigabyte, false) })
			k.refusal = notEnough
			b.Run("cap=500MB", func(b *testing.B) { k.measure(b, program, dir, gigabyte/2, true) })
		})
	}
}

func (k kind) measure(b *testing.B, program, dir string, memory int, refused bool) {
	// A child's peak memory starts at its parent's, so reset the peak of this process.
	debug.FreeOSMemory()
	check(b, os.WriteFile("/proc/self/clear_refs", []byte("5"), 0o600))
	var peak int64
	var cpu time.Duration
	for b.Loop() {
		stderr, state := k.run(b, program, dir, memory)
		incomplete := k.name == "archive" && state.ExitCode() == 8 // it holds only a plan
		if refused {
			k.checkRefusal(b, stderr, state)
		} else if !state.Success() && !incomplete {
			b.Fatalf("%s:\n%.1000s", state, stderr)
		}
		peak = max(peak, state.SysUsage().(*syscall.Rusage).Maxrss)
		cpu += state.UserTime() + state.SystemTime()
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(b.Elapsed().Seconds()/float64(b.N), "s/op")
	b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(float64(peak)/1024, "peak-MiB")
	if info, err := os.Stat(filepath.Join(dir, k.file)); err == nil && !refused {
		b.ReportMetric(float64(info.Size())/1e6, "input-MB")
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
