package harness

import (
	"flag"
	"os"
	"runtime/debug"
	"strconv"
)

// Setup lets n tests run at once on any machine, because they mostly wait. Call it in TestMain. The flag -parallel overrides it.
//
// It also makes the garbage collector run less often, unless GOGC is set. The servers allocate much and keep
// little, so the collector would take a fifth of the time.
func Setup(n int) {
	if err := flag.Set("test.parallel", strconv.Itoa(n)); err != nil {
		panic(err)
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
}

// ByTier returns the second value with the build tag slow, and otherwise the first. It keeps the repetitions of a test out of the default tier.
func ByTier[T any](usual, slow T) T {
	if isSlow {
		return slow
	}
	return usual
}
