package faults_test

import (
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/e2e/faults"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	which  = flag.String("faults.cases", "", "a regular expression for the cases to run; by default, a sample runs")
	seed   = flag.Uint64("faults.seed", 1, "picks the sample, and decides the random choices of a case")
	sample = flag.Int("faults.sample", 1, "how many cases of each family the sample has")
	atOnce = flag.Int("faults.at-once", 3, "how many cases run at the same time")
)

var (
	network faults.Network
	shared  = lab.Shared{Options: faults.LabOptions(&network)}
)

func TestMain(m *testing.M) {
	flag.Parse()
	code := shared.Main(m).Run()
	network.Close()
	os.Exit(code)
}

// TestMatrix runs cases on real brokers and a real worker.
func TestMatrix(t *testing.T) {
	l := shared.Get(t)
	s, err := faults.OnLab(l, &network)
	if err != nil {
		t.Fatal(err)
	}
	run(t, selectCases(t, faults.Cases()), s)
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

// run runs the cases that can share the setup, several at a time, and then the exclusive ones.
func run(t *testing.T, cases []faults.Case, s *faults.Setup) {
	buildPrograms(t, s, cases...)
	var mu sync.Mutex
	var passed, duplicates int
	one := func(c faults.Case) {
		t.Run(c.ID(), func(t *testing.T) {
			out, err := c.Run(t.Context(), t, s)
			if err != nil {
				t.Fatal(err)
			}
			t.Log(out)
			mu.Lock()
			defer mu.Unlock()
			passed++
			duplicates += out.Duplicates
		})
	}
	slots := make(chan struct{}, *atOnce)
	var runContenders sync.WaitGroup
	for _, c := range cases {
		if !c.Exclusive() {
			slots <- struct{}{}
			runContenders.Go(func() { defer func() { <-slots }(); one(c) })
		}
	}
	runContenders.Wait()
	for _, c := range cases {
		if c.Exclusive() {
			one(c)
		}
	}
	t.Logf("%d of %d cases passed; those cases have %d allowed duplicates in total", passed, len(cases), duplicates)
}

// buildPrograms builds the programs that the cases need.
func buildPrograms(t *testing.T, s *faults.Setup, cases ...faults.Case) {
	t.Helper()
	var err error
	if s.Program, err = faults.Build(t.Context(), t.TempDir()); err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(cases, needsJumpingClock) {
		if s.JumpingProgram, err = faults.BuildJumping(t.Context(), t.TempDir()); err != nil {
			t.Fatal(err)
		}
	}
	s.Savepoint, s.Seed = filepath.Join("..", "..", "..", "flinkstate", "testdata", "savepoints", "flink-1.20-stop-p2", "savepoint"), *seed
}
