package prommetrics

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func healthyRound(name string) migration.Round {
	stored, _ := offsetmap.Source(19)
	return migration.Round{
		Name: name,
		Status: &migration.Status{
			Stage: migration.StageProven, Copying: "mirrormaker2", ConnectorState: "RUNNING", Tasks: map[string]int{"RUNNING": 2}, LagSeconds: new(1.5),
			LastProofAt: time.Unix(100, 0), Topics: map[string]string{"orders": "orders"},
		},
		Proof:   proofOfMany(1),
		Offsets: map[offsetmap.TopicPartition]offsetmap.SourceOffset{{Topic: "orders"}: stored},
	}
}

// wantServed requires each text in the metrics, and the absence of each text that begins with "!".
func wantServed(t *testing.T, s *Set, texts ...string) {
	t.Helper()
	out := httptest.NewRecorder()
	promhttp.HandlerFor(s, promhttp.HandlerOpts{}).ServeHTTP(out, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(out.Body.String(), text) == absent {
			t.Errorf("%s is served: %t, want %t, in:\n%s", text, absent, !absent, out.Body)
		}
	}
}

func TestSet_ServesOnlyTheLastRound(t *testing.T) {
	t.Parallel()
	var s Set
	wantServed(t, &s, "!flinkmm2")
	s.Rounds([]migration.Round{healthyRound("orders"), healthyRound("audit"), {Name: "\xff", Unreadable: os.ErrNotExist}})
	wantServed(t, &s, `flinkmm2_lag_seconds{migration="orders"} 1.5`, `flinkmm2_proof_records{migration="audit",state="copied"} 37`,
		`flinkmm2_copying{by="mirrormaker2",migration="audit"} 1`,
		`flinkmm2_unreadable{migration="\"\\xff\""} 1`, `flinkmm2_disrupted{cause="job-running",migration="orders"} 0`)
	since := s.watches["orders"].changed[offsetmap.TopicPartition{Topic: "orders"}]

	down := migration.Round{Name: "orders", OffsetsErr: connectrest.ErrUnreachable, Status: &migration.Status{
		DriftedKeys: []string{"tasks.max"}, Disruptions: migration.Disruptions{{Cause: migration.CauseJobRunning}},
	}}
	s.Rounds([]migration.Round{down})
	s.Rounds([]migration.Round{down})
	wantServed(t, &s, "!audit", "!flinkmm2_proof_", "!flinkmm2_lag_", `flinkmm2_drifted_keys{migration="orders"} 1`,
		`flinkmm2_connect_request_errors_total{meaning="unreachable",migration="orders"} 2`, `flinkmm2_disrupted{cause="job-running",migration="orders"} 1`)

	s.Rounds([]migration.Round{healthyRound("orders")})
	if now := s.watches["orders"].changed[offsetmap.TopicPartition{Topic: "orders"}]; now != since {
		t.Errorf("the stored offset is unchanged since %v, want %v", now, since)
	}
}

// The program must serve every metric that the rules use.
func TestSet_ServesTheMetricsOfTheList(t *testing.T) {
	t.Parallel()
	var s Set
	failed := healthyRound("audit")
	failed.Status.Failure = migration.FailureProof
	s.Rounds([]migration.Round{healthyRound("orders"), failed})
	all, err := s.Gather()
	if err != nil {
		t.Fatal(err)
	}
	served := map[string]bool{}
	for _, family := range all {
		var labels []string
		for _, label := range family.GetMetric()[0].GetLabel() {
			labels = append(labels, label.GetName())
		}
		served[strings.TrimSpace(fmt.Sprintf("%s gauge %s", family.GetName(), strings.Join(labels, ",")))] = true
	}
	list, err := os.ReadFile("../../examples/monitoring/directory-metrics.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range strings.Split(strings.TrimSpace(string(list)), "\n")[1:] {
		if !served[row] {
			t.Errorf("%s is listed, and not served", row)
		}
	}
}
