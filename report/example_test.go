package report_test

import (
	"fmt"
	"os"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/report"
)

// A report needs only a plan. It then shows what is to be approved.
func ExampleNew() {
	plan, err := migration.ReadPlan("../offsetmap/testdata/plan.golden.json")
	if err != nil {
		fmt.Println(err)
		return
	}
	d, err := report.New(report.Sources{Plan: plan, At: time.Date(2026, 3, 1, 13, 0, 0, 0, time.UTC)})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(d.Summary)
	fmt.Println(d.Totals.Topics, "topics,", d.Totals.Partitions, "partitions,", d.Totals.Accepted, "findings accepted")
	// Output:
	// Planned. Nothing has been written to Connect yet. 200 offsets before the cutover offset had expired, and their loss was waived.
	// 2 topics, 9 partitions, 4 findings accepted
}

// Add the journal and the proof once they exist, and write the page next to them.
func ExampleDocument_WriteHTML() {
	plan, err := migration.ReadPlan("../offsetmap/testdata/plan.golden.json")
	if err != nil {
		fmt.Println(err)
		return
	}
	d, err := report.New(report.Sources{Plan: plan, At: time.Now()})
	if err != nil {
		fmt.Println(err)
		return
	}
	f, err := os.CreateTemp("", "report-*.html")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.Remove(f.Name())
	if err := d.WriteHTML(f); err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(f.Close())
	// Output: <nil>
}
