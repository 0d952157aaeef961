package compare_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

func TestADamagedCheckpointDoesNotProveALoss(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 100)), start(t, 1).write(orders(-5, 10), orders(5, 100))
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.Proven)
		source.write(orders(100, 110))
		target.write(orders(101, 110))
		saved, err := os.ReadFile(o.Checkpoint)
		check(t, err)
		numbers := regexp.MustCompile(`\b\d+\b,?\n`).FindAllIndex(saved, -1)
		if len(numbers) < 20 {
			t.Fatalf("too few numbers in %s", saved)
		}
		o.Wait = 40 * time.Millisecond
		for _, n := range numbers {
			end := n[0] + slices.IndexFunc(saved[n[0]:], func(b byte) bool { return b < '0' })
			for _, value := range harness.ByTier([]string{"9223372036854775807"}, []string{"-1", "null", "9223372036854775807"}) {
				damaged := slices.Concat(saved[:n[0]], []byte(value), saved[end:])
				check(t, os.WriteFile(o.Checkpoint, damaged, 0o600))
				if _, err := compare.Run(t.Context(), o); err == nil {
					t.Errorf("proven with the checkpoint %s", damaged)
				}
			}
		}
	})
}
