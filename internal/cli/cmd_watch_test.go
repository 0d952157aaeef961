package cli

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestWatch_OnADirectory(t *testing.T) {
	t.Parallel()
	env := settest.Start(t)
	_, path := env.AddMigration("orders")
	env.StartAlone(path)
	env.AddMigration("waiting")
	broken := filepath.Join(env.Set.Dir, "broken")
	if os.Mkdir(broken, 0o700) != nil || os.WriteFile(filepath.Join(broken, "migration.yaml"), []byte("nonsense: ["), 0o600) != nil {
		t.Fatal("the broken file could not be written")
	}
	for _, tt := range []struct {
		flags  string
		status int
		want   string
	}{
		{"", 2, `broken +not compared\norders +proven: \d+ records.*\nwaiting +skipped: its stage is no-connector\n(?s:.*)1 migration needs attention: broken`},
		{"--follow --for 1ms", 0, ""},
		{"--metrics-addr 127.0.0.1:0", 2, "--metrics-addr requires --follow"},
		{"--follow --shard 0/2", 2, "need -f with one migration"},
		{"--acknowledge-duplicates 1 --reason fine", 2, "need -f with one migration"},
	} {
		var out, errs strings.Builder
		status := run(t.Context(), append([]string{"-f", env.Set.Dir, "watch"}, strings.Fields(tt.flags)...), &out, &errs)
		if got := out.String() + errs.String(); status != tt.status || !regexp.MustCompile(tt.want).MatchString(got) {
			t.Errorf("watch %s: got status %d, want %d and %q, in:\n%s", tt.flags, status, tt.status, tt.want, got)
		} else {
			t.Log(got)
		}
	}

	ctx, interrupt := context.WithTimeout(t.Context(), 2*time.Minute)
	defer interrupt()
	said, errs := io.Pipe()
	ended := make(chan int, 1)
	go func() {
		defer errs.Close()
		ended <- run(ctx, []string{"-f", env.Set.Dir, "watch", "--follow", "--every", "100ms", "--metrics-addr", "127.0.0.1:0"}, io.Discard, errs)
	}()
	lines := bufio.NewReader(said)
	first, _ := lines.ReadString('\n')
	if second, _ := lines.ReadString('\n'); !regexp.MustCompile(`^[\d-]+T[\d:]+Z \w`).MatchString(second) {
		t.Errorf("the log has %q, want a line that begins with its time", second)
	}
	go func() { _, _ = io.Copy(io.Discard, said) }()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSpace(strings.TrimPrefix(first, "metrics: ")), nil)
	var metrics []byte
	for err == nil && !strings.Contains(string(metrics), "flinkmm2_proof_records") { // until a round has the first proof
		var answer *http.Response
		if answer, err = http.DefaultClient.Do(request); err == nil {
			metrics, err = io.ReadAll(answer.Body)
			_ = answer.Body.Close()
			time.Sleep(20 * time.Millisecond)
		}
	}
	for _, want := range []string{
		`flinkmm2_unreadable{migration="broken"} 1`, `flinkmm2_unreadable{migration="orders"} 0`, `flinkmm2_stage{migration="orders",stage="proven"} 1`,
		`flinkmm2_connector_state{migration="orders",state="RUNNING"} 1`, `flinkmm2_tasks{migration="orders",state="RUNNING"} `,
		`flinkmm2_proof_records{migration="orders",state="missing"} 0`, `flinkmm2_lag_seconds{migration="orders"} `,
		`flinkmm2_copying{by="flink",migration="waiting"} 1`, `flinkmm2_unreadable{migration="waiting"} 0`,
	} {
		if !strings.Contains(string(metrics), want) {
			t.Errorf("got %v, want %s in:\n%s", err, want, metrics)
		}
	}
	if interrupt(); <-ended != 0 {
		t.Error("want the exit status 0 after a signal")
	}
}

func TestSummaryOf_NamesEachKindOfLoss(t *testing.T) {
	t.Parallel()
	p := &migration.Proof{Altered: 1, OutOfOrder: 2, Lost: 3}
	got, _ := summaryOf(p)
	if want := "altered 1, out of order 2, accepted as lost 3"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}

func TestProofEnd_DoesNotDenyTheWaiverOfAnUnprovablePartition(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	proofEnd(&out, &migration.Proof{Partitions: []migration.PartitionProof{{Outcome: "unprovable"}}})
	if !strings.HasSuffix(out.String(), "duplicates 0\n") {
		t.Errorf("got %q, want no count of accepted losses", &out)
	}
}

func TestLongLimitsGetALineEach(t *testing.T) {
	t.Parallel()
	limits := []migration.Limit{{Kind: migration.LimitResumed, Count: 30}, {Kind: migration.LimitRepaired}, {Kind: migration.LimitAdopted}}
	p := &migration.Proof{Outcome: "proven", Partitions: []migration.PartitionProof{{Outcome: "proven", Limits: limits}}}
	const lines = `(?: *limit: [^;\n]+\n){3}`
	for name, tt := range map[string]struct {
		print func(io.Writer)
		want  string
	}{
		"a proof": {func(w io.Writer) { proofEnd(w, p) }, lines + `proven: [^;]*; see the limits above\n$`},
		"a round": {func(w io.Writer) { _ = (&app{errs: w}).printRound(p, nil) }, `proven: [^;]*; see the limits below\n` + lines + `$`},
		"an update": {
			func(w io.Writer) {
				printUpdate(w, workspace.Result[*migration.Update]{Value: &migration.Update{Proof: p}}, false)
			},
			`proven: [^;]*; see the limits below\n` + lines + `$`,
		},
	} {
		var out strings.Builder
		tt.print(&out)
		if !regexp.MustCompile(tt.want).MatchString(out.String()) {
			t.Errorf("%s: got %q, want a match of %s", name, &out, tt.want)
		}
	}
}
