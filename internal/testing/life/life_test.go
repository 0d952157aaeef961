package life

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

var (
	firstSeed = flag.Uint64("life.seed", 1, "the seed of the first life")
	count     = flag.Uint64("life.count", harness.ByTier[uint64](2, 24), "the number of lives")

	runsEveryVariant = harness.ByTier(false, true)
)

const (
	// sideBySide is how many lives run at once. A life waits only for the disk.
	sideBySide = 4
	// visits is how often the operator looks at the connector.
	visits = 4
	// longestLife is the real time after which a life counts as stuck. A life takes seconds, unless other programs starve it.
	longestLife = 5 * time.Minute
)

func TestMain(m *testing.M) {
	http.DefaultTransport = &http.Transport{DialContext: dialAsProgram} // the product's clients clone it
	debug.SetGCPercent(800)                                             // a life has a small heap, and much garbage
	debug.SetMemoryLimit(2 << 30)                                       // the pools of closed clients survive one collection, and would raise each next goal
	os.Exit(m.Run())
}

// The test holds six properties, which properties_test.go, questions_test.go and [life.visit] check:
//
//  1. Nothing is called proven that is missing, unless a waiver has accepted its loss.
//  2. Each loss is reported while records are compared, and a recreated topic always.
//  3. No hint stops a healthy copy, makes two writers, contains curl, or advises a rollback after the window.
//  4. The hints reach status 0 within three steps. A dry run with its waivers and its approval is one step.
//  5. All commands, the metrics and the chart agree, in the original directory and in a clone, or say what they cannot know.
//  6. Forgetting improves no verdict. A reported loss stays until it is repaired or accepted, and neither lost state
//     nor a topic that the program may not describe makes a copy proven.
func TestLife_HintsKeepTheCopyWholeAndVerdictsTrue(t *testing.T) {
	var lives sync.WaitGroup
	defer lives.Wait()
	turns := make(chan struct{}, sideBySide)
	for i := range *count {
		seed := *firstSeed + i
		turns <- struct{}{}
		lives.Go(func() {
			defer func() { <-turns }()
			// The virtual clock does not advance while a goroutine is busy, or waits for a mutex.
			stuck := time.AfterFunc(longestLife, func() { panic(fmt.Sprintf("the life with seed %d is stuck", seed)) })
			defer stuck.Stop()
			t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { liveOn(t, servers{oldBrokers: seed%5 == 0}, seed, (*life).drawAll) })
			})
		})
	}
}

// live runs one life. Its seed fixes the events, but not the order of the goroutines.
func live(t *testing.T, seed uint64, happen func(*life), beforeStart ...func(*life)) {
	liveOn(t, servers{}, seed, happen, beforeStart...)
}

// servers says how the servers of a life differ from the usual ones.
type servers struct {
	oldBrokers    bool          // they offer only the requests of Kafka 2.4
	flushInterval time.Duration // of the worker's offsets; the seed draws it by default
}

// liveOn is like live, on other servers.
func liveOn(t *testing.T, s servers, seed uint64, happen func(*life), beforeStart ...func(*life)) {
	l := &life{
		servers: s, t: t, ctx: t.Context(), random: rand.New(rand.NewPCG(seed, 0)), began: time.Now(), network: newNetwork(), dir: t.TempDir(),
		everCopied: map[string]bool{}, approved: map[string]bool{}, unreported: map[string]bool{}, unrepaired: map[string]bool{},
		added: map[string]int32{}, shared: map[string]bool{}, reported: map[partition][]*record{}, uncompared: map[*record]bool{},
		formerEnds: map[partition]int64{},
	}
	t.Cleanup(func() { time.Sleep(time.Minute) }) // the goroutines of closed clients end
	defer func() {
		if t.Failed() || testing.Verbose() {
			t.Logf("the life of -life.seed %d -life.count 1:\n%s", seed, strings.Join(l.story, "\n"))
		}
	}()
	l.startServers()
	for _, prepare := range beforeStart {
		prepare(l)
	}
	l.begin()
	l.noteEndsAtStart()
	l.pass()
	happen(l)
}

func (l *life) drawAll() {
	for range visits {
		for range pick(l, 1, 1, 2, 2, 3) {
			l.drawEvent()
		}
		l.note("the operator comes")
		l.visit()
	}
}
