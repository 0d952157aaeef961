//go:build unix

package cli

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/program"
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
	t.Parallel()
	source, target := brokerWith(t, "orders", nil), brokerWith(t, "east.orders", nil)
	commitGroups(t, source, "orders", 100, 10)
	commitGroups(t, target, "east.orders", 2, 15)
	commitGroups(t, target, "east.orders", 1, 7)
	comparison := fmt.Sprintf("compare --source %s --target %s --topic-pattern .* --target-prefix east. --groups app-[0-9]{1,2}", source, target)

	stdout, stderr, status := typeIn(t, comparison+" --follow")
	t.Log(stdout, stderr)
	const totals = "groups: 100 checked; records that they would skip: 10, read again: 6"
	if status != 7 || !strings.Contains(stdout, totals) || strings.Count(stdout, "\n") > screenRows+5 {
		t.Fatalf("status %d; want 7, one screen and %q", status, totals)
	}
	_, command, _ := strings.Cut(stderr, "repair their offsets: "+program.Name+" ")
	command, _, _ = strings.Cut(command, "\n")
	words, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+command).Output()
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if status := run(t.Context(), strings.Fields(string(words)), &out, &out); status != 0 {
		t.Fatalf("%s exits with status %d:\n%s", command, status, &out)
	}

	stdout, stderr, status = typeIn(t, comparison)
	t.Log(stdout, stderr)
	if status != 0 || !strings.Contains(stdout, "skip: 0, read again: 6") || strings.Count(stdout+stderr, "\n") > 3 {
		t.Errorf("status %d after the repair; want 0, the same repeats and three lines", status)
	}
	if _, _, status := typeIn(t, comparison+"("); status != 2 {
		t.Errorf("status %d for an invalid expression, want 2", status)
	}
}
