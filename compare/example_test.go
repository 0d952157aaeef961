package compare_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/flow/flowtest"
)

// The copy of a topic has one record twice, and lacks another.
func ExampleRun() {
	ctx := context.Background()
	demo := flowtest.NewDemo(ctx) // two clusters in memory
	defer demo.Close()
	now := time.Now()
	demo.Write(ctx, demo.East, now, "a", "b", "c", "d")
	demo.Write(ctx, demo.West, now, "a", "b", "b", "d")

	report, err := compare.Run(ctx, compare.Options{
		Source: []kgo.Opt{kgo.SeedBrokers(demo.East.Addresses...)},
		Target: []kgo.Opt{kgo.SeedBrokers(demo.West.Addresses...)},
		Topics: map[string]string{"orders": "orders"},
	})
	if report == nil {
		fmt.Println("nothing was compared:", err)
		return
	}
	fmt.Printf("%s: %d copied, %d missing\n", report.Outcome, report.Copied, report.Missing)
	fmt.Println(errors.Is(err, compare.ErrFailed))
	// Output:
	// failed: 3 copied, 1 missing
	// true
}
