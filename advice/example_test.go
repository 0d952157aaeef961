package advice_test

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/internal/hint"
)

// dryRun stands for a call such as Workspace.DryRun.
func dryRun() error {
	err := hint.Fix(hint.Errorf("the job has another id"), "set {set:flink.job}")
	return hint.Next(err, "{run:cutover --dry-run}, after you fix the cause")
}

func ExampleOf() {
	err := dryRun()
	a := advice.Of(err)
	fmt.Println(err)
	fmt.Println("fix:", a.Fix)
	fmt.Println("next:", a.Next)
	fmt.Println(a.Command, a.Setting)
	// Output:
	// the job has another id
	// fix: set Job.ID
	// next: Workspace.DryRun, after you fix the cause
	// [cutover --dry-run] Job.ID
}
