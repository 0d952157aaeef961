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
	which  = flag.String("faults.cells", "", "the cells to run, by a regular expression; by default, a sample")
	seed   = flag.Uint64("faults.seed", 1, "picks the sample, and decides what a cell leaves to chance")
	sample = flag.Int("faults.sample", 1, "how many cells of each family the sample has")
	atOnce = flag.Int("faults.at-once", 3, "how many cells run at the same time")
)

var (
	network faults.Network
	stage   = lab.Shared{Options: faults.LabOptions(&network)}
)

func TestMain(m *testing.M) {
	flag.Parse()
	code := stage.Main(m).Run()
	network.Close()
	os.Exit(code)
}

// TestMatrix runs cells on real brokers and a real worker.
func TestMatrix(t *testing.T) {
	l := stage.Get(t)
	s, err := faults.OnLab(l, &network)
	if err != nil {
		t.Fatal(err)
	}
	run(t, picked(t, faults.Cells()), s)
}

// picked returns the cells that were asked for, or those that the seed takes.
func picked(t *testing.T, cells []faults.Cell) []faults.Cell {
	t.Helper()
	if *which == "" {
		random := rand.New(rand.NewPCG(*seed, 0))
		random.Shuffle(len(cells), func(i, j int) { cells[i], cells[j] = cells[j], cells[i] })
		of := map[string]int{}
		return slices.DeleteFunc(cells, func(c faults.Cell) bool { of[c.Family()]++; return of[c.Family()] > *sample || jumps(c) })
	}
	want, err := regexp.Compile(*which)
	if err != nil {
		t.Fatal(err)
	}
	var some []faults.Cell
	for _, c := range cells {
		if want.MatchString(c.ID()) {
			some = append(some, c)
		}
	}
	if len(some) == 0 {
		t.Fatalf("no cell is like %q", *which)
	}
	return some
}

// jumps says whether a cell needs the program whose clock jumps. All that it imports is compiled
// anew for it, which takes minutes, so such a cell is in no sample: make faults FAULTS=clock.
func jumps(c faults.Cell) bool { return c.Family() == "clock" }

// run runs cells, those that share the stage first and several at once.
func run(t *testing.T, cells []faults.Cell, s *faults.Stage) {
	equip(t, s, cells...)
	var mu sync.Mutex
	var passed, duplicates int
	one := func(c faults.Cell) {
		t.Run(c.ID(), func(t *testing.T) {
			out, err := c.Run(t.Context(), t, s)
			if err != nil {
				t.Fatal(err)
			}
			t.Log(out)
			mu.Lock()
			defer mu.Unlock()
			passed++
			duplicates += out.Repeated
		})
	}
	slots := make(chan struct{}, *atOnce)
	var together sync.WaitGroup
	for _, c := range cells {
		if !c.Alone() {
			slots <- struct{}{}
			together.Go(func() { defer func() { <-slots }(); one(c) })
		}
	}
	together.Wait()
	for _, c := range cells {
		if c.Alone() {
			one(c)
		}
	}
	t.Logf("%d of %d cases passed, with no lost record, no rewound offset and %d allowed duplicates", passed, len(cells), duplicates)
}

// equip builds the programs that a stage needs for some cells.
func equip(t *testing.T, s *faults.Stage, cells ...faults.Cell) {
	t.Helper()
	var err error
	if s.Program, err = faults.Build(t.Context(), t.TempDir()); err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(cells, jumps) {
		if s.Jumping, err = faults.BuildJumping(t.Context(), t.TempDir()); err != nil {
			t.Fatal(err)
		}
	}
	s.Savepoint, s.Seed = filepath.Join("..", "..", "..", "flinkstate", "testdata", "savepoints", "flink-1.20-stop-p2", "savepoint"), *seed
}
