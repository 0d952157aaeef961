//go:build unix

package cli

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
)

// commitGroups commits an offset to both partitions of a topic for the groups app-0 to app-(n-1).
func commitGroups(t *testing.T, broker, topic string, n int, offset int64) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(broker))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, offset, -1)
	offsets.AddOffset(topic, 1, offset, -1)
	for i := range n {
		if err := kadm.NewClient(client).CommitAllOffsets(t.Context(), fmt.Sprint("app-", i), offsets); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheRepairOfGroupsWorksAsPrinted(t *testing.T) {
	t.Chdir(t.TempDir()) // for the state directory
	source, target := brokerWith(t, "orders", nil), brokerWith(t, "east.orders", nil)
	commitGroups(t, source, "orders", 100, 10)
	commitGroups(t, target, "east.orders", 2, 15)
	commitGroups(t, target, "east.orders", 1, 7)
	comparison := fmt.Sprintf("compare --source %s --target %s --topic-pattern .* --target-prefix east. --groups app-[0-9]{1,2}", source, target)

	stdout, stderr, status := typeIn(t, comparison+" --follow")
	t.Log(stdout, stderr)
	const totals = "groups: 100 checked; records that they are known to skip: 10, to read again: 6"
	if status != 7 || !strings.Contains(stdout, totals) || strings.Count(stdout, "\n") > screenRows+5 {
		t.Fatalf("status %d; want 7, one screen and %q", status, totals)
	}
	if strings.Contains(stderr, "app-0|") || !strings.Contains(stderr, "checkpoint connector") {
		t.Error("the hint must leave out the group that needs no repair, and name the checkpoint connector")
	}
	planned := follow(t, stderr, "plan the repair: ")
	if strings.Contains(planned, "app-0 ") || !strings.Contains(planned, "app-1 would be rewound from 15 to 10") {
		t.Errorf("want a plan that leaves out app-0 and names the rewind:\n%s", planned)
	}
	if _, _, status := typeIn(t, comparison); status != 7 {
		t.Errorf("status %d before the plan is applied, want 7", status)
	}
	follow(t, planned, "next: ")

	stdout, stderr, status = typeIn(t, comparison)
	t.Log(stdout, stderr)
	if status != 0 || !strings.Contains(stdout, "skip: 0, to read again: 6") || strings.Count(stdout+stderr, "\n") > 3 {
		t.Errorf("status %d after the repair; want 0, the same repeats and three lines", status)
	}
	if _, _, status := typeIn(t, comparison+"("); status != 2 {
		t.Errorf("status %d for an invalid expression, want 2", status)
	}
	follow(t, strings.Replace(planned, "translate apply", "translate restore", 1), "next: ")
	if stdout, _, _ := typeIn(t, comparison); !strings.Contains(stdout, totals) {
		t.Errorf("after restore: %swant %q", stdout, totals)
	}
}

// follow runs the command that follows a label in an output, requires status 0, and returns its output.
func follow(t *testing.T, output, label string) string {
	t.Helper()
	_, command, _ := strings.Cut(output, label+program.Name+" ")
	command, _, _ = strings.Cut(command, "\n")
	words, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+command).Output()
	if err != nil || command == "" {
		t.Fatalf("no command follows %q: %v\n%s", label, err, output)
	}
	var out bytes.Buffer
	if status := run(t.Context(), strings.Split(strings.TrimSpace(string(words)), "\n"), &out, &out); status != 0 {
		t.Fatalf("%s exits with status %d:\n%s", command, status, &out)
	}
	return out.String()
}

func TestTheHintsOfATranslationHaveNoPassword(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	a := &app{out: &out, errs: &out}
	flags := pflag.NewFlagSet("translate", pflag.ContinueOnError)
	a.translated.define(flags)
	if err := flags.Parse([]string{"--connect", "https://me:hunter2@connect:8083", "--connector", "mirror"}); err != nil {
		t.Fatal(err)
	}
	a.translated.typed = a.translated.arguments()
	a.suggestTranslation(&a.translated, []compare.Group{{Name: "a.b", NeedsTranslation: true}})
	a.next("translate", "show")
	if got := out.String(); strings.Contains(got, "hunter2") || strings.Count(got, "${env:CONNECT_PASSWORD}") != 2 || !strings.Contains(got, `--groups 'a\.b'`) {
		t.Errorf("want two commands that refer to a variable, and a quoted group:\n%s", got)
	}
}
