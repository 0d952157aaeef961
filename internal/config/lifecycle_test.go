package config

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// connectorOnly is a file without a job. It ends inside the connector section.
const connectorOnly = `source: {bootstrap: "a:9092"}
target: {bootstrap: "b:9092"}
connect: {urls: ["http://connect:8083"]}
connector:
  name: orders
  config: {topics: orders}
`

func TestRead_TakesAFileWithoutAJob(t *testing.T) {
	for more, start := range map[string]string{
		"":                                      "",
		"  state: absent\n":                     "",
		"  start: earliest\n":                   "earliest",
		"  start: latest\n  state: stopped\n":   "latest",
		"  start: 2026-03-01T08:00:00Z\n":       "2026-03-01T08:00:00Z",
		"  start: '2026-03-01t08:00:00.5z'\n":   "2026-03-01T08:00:00.5Z",
		"  start: 2026-03-01 16:00:00 +08:00\n": "2026-03-01T16:00:00+08:00",
	} {
		path, _ := writeBoth(t, connectorOnly+more, "")
		m, err := Read(path)
		if err != nil {
			t.Errorf("%q: %v", more, err)
			continue
		}
		want := StateSection{Dir: filepath.Join(filepath.Dir(path), "state"), Topic: statetopic.Default}
		if m.Connector.Start != start || m.State != want || m.ReplacesJob() {
			t.Errorf("%q: got start %q and %+v, want %q and %+v, and no job", more, m.Connector.Start, m.State, start, want)
		}
	}
}

func TestRead_RefusesAWrongStateOrStart(t *testing.T) {
	for more, want := range map[string]string{
		"  state: paused\n":                                     `connector.state: "paused" is not running, stopped or absent`,
		"  start: now\n":                                        `connector.start: "now" is not earliest, latest or a time`,
		"  start: 2026-03-01 08:00:00\n":                        "with its time zone",
		"  start: 1969-12-31T23:59:59Z\n":                       "before 1970",
		"state: {topic: a b}\n":                                 "state.topic: ",
		"  start: latest\nflink: {job: copy}\n":                 "flink: a copy with connector.start replaces no job",
		"  start: latest\npositions: {from: savepoint}\n":       "positions: a copy with connector.start replaces no job",
		"flink: {rest: 'http://f', job: j}\nstate: {dir: s}\n":  "positions.from: missing",
		"positions: {from: savepoint, savepoint: savepoints}\n": "state.dir: missing",
	} {
		path, _ := writeBoth(t, connectorOnly+more, "")
		_, err := Read(path)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: got %v, want only %q", more, err, want)
		}
	}
}

func TestRead_IgnoresTheSharedJobForANewCopy(t *testing.T) {
	path, _ := writeBoth(t, "shared: ../shared.yaml\n"+connectorOnly+"  start: latest\n", sharedFile+"flink: {rest: 'http://flink:8081'}\n")
	m, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if m.hasFlink() || m.hasPositions() {
		t.Errorf("got %+v and %+v, want neither section", m.Flink, m.Positions)
	}
}

func TestMigration_RequirePositions_SaysWhyThereIsNoCutover(t *testing.T) {
	for more, want := range map[string]string{"": "positions.from: missing", "  start: latest\n": "this copy replaces no job"} {
		path, _ := writeBoth(t, connectorOnly+more, "")
		m, err := Read(path)
		if err != nil {
			t.Fatal(err)
		}
		err = m.RequirePositions()
		if err == nil || !strings.Contains(err.Error(), want) || hint.Of(err).Kind != hint.Misuse {
			t.Errorf("%q: got %v, want a usage error with %q", more, err, want)
		}
		if next := hint.Of(err).Next.Step(); more != "" && !slices.Equal(next, hint.Step{"update", "--dry-run"}) {
			t.Errorf("the next step is %q, want update --dry-run", next)
		}
	}
}
