package faults_test

import (
	"flag"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/faults"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	which  = flag.String("faults.cases", "", "a regular expression for the cases to run; by default, a sample runs")
	seed   = flag.Uint64("faults.seed", 1, "picks the sample, and decides the random choices of a case")
	sample = flag.Int("faults.sample", 1, "how many cases of each family the sample has")
	atOnce = flag.Int("faults.at-once", 3, "how many cases run at the same time on one lab")
	labs   = flag.Int("faults.labs", 1, "how many labs share the cases; each has two brokers and a worker")
)

// TestMatrix runs cases on real brokers and a real worker.
func TestMatrix(t *testing.T) {
	cases, setups := selectCases(t, faults.Cases()), make([]*faults.Setup, *labs)
	for i := range setups {
		network := new(faults.Network)
		t.Cleanup(network.Close)
		var err error
		if setups[i], err = faults.OnLab(lab.Start(t, faults.LabOptions(network)), network); err != nil {
			t.Fatal(err)
		}
	}
	run(t, cases, setups...)
}

// selectCases returns the cases that match -faults.cases, or else a sample that the seed picks.
func selectCases(t *testing.T, cases []faults.Case) []faults.Case {
	t.Helper()
	if *which == "" {
		random := rand.New(rand.NewPCG(*seed, 0))
		random.Shuffle(len(cases), func(i, j int) { cases[i], cases[j] = cases[j], cases[i] })
		of := map[string]int{}
		return slices.DeleteFunc(cases, func(c faults.Case) bool { of[c.Family()]++; return of[c.Family()] > *sample || needsJumpingClock(c) })
	}
	want, err := regexp.Compile(*which)
	if err != nil {
		t.Fatal(err)
	}
	var some []faults.Case
	for _, c := range cases {
		if want.MatchString(c.ID()) {
			some = append(some, c)
		}
	}
	if len(some) == 0 {
		t.Fatalf("no case matches %q", *which)
	}
	return some
}

// needsJumpingClock reports whether a case needs the program whose clock jumps. Compiling that program takes
// minutes, so such a case is in no sample. Run it with make faults FAULTS=clock.
func needsJumpingClock(c faults.Case) bool { return c.Family() == "clock" }

// run runs the cases that can share a setup, several at a time, and then the exclusive ones.
func run(t *testing.T, cases []faults.Case, setups ...*faults.Setup) {
	buildPrograms(t, cases, setups...)
	var passed, duplicates atomic.Int64
	for _, exclusive := range []bool{false, true} {
		due := make(chan faults.Case, len(cases))
		for _, c := range cases {
			if c.Exclusive() == exclusive {
				due <- c
			}
		}
		close(due)
		lanes := setups
		if !exclusive {
			lanes = slices.Repeat(setups, *atOnce)
		}
		var all sync.WaitGroup
		for _, s := range lanes {
			all.Go(func() {
				for c := range due {
					t.Run(c.ID(), func(t *testing.T) {
						out, err := c.Run(t.Context(), t, s)
						if err != nil {
							t.Fatal(err)
						}
						t.Log(out)
						passed.Add(1)
						duplicates.Add(int64(out.Duplicates))
					})
				}
			})
		}
		all.Wait()
	}
	t.Logf("%d of %d cases passed; those cases have %d allowed duplicates in total", passed.Load(), len(cases), duplicates.Load())
}

// buildPrograms builds the programs that the cases need.
func buildPrograms(t *testing.T, cases []faults.Case, setups ...*faults.Setup) {
	t.Helper()
	root := harness.Root(t)
	program := harness.Build(t, root, "examples/runbook")
	var jumping string
	if slices.ContainsFunc(cases, needsJumpingClock) {
		var err error
		if jumping, err = faults.BuildJumping(t.Context(), root, t.TempDir()); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range setups {
		s.Program, s.JumpingProgram = program, jumping
		s.Savepoint, s.Seed = filepath.Join(root, "flinkstate", "testdata", "savepoints", "flink-1.20-stop-p2", "savepoint"), *seed
	}
}
