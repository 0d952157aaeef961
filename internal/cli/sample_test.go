package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const sample = "../config/migration.sample.yaml"

func TestTheSampleIsAMigration(t *testing.T) {
	t.Parallel()
	m, err := config.Read(sample)
	if err != nil {
		t.Fatal(err)
	}
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	if want := filepath.Join(here, filepath.Dir(sample), "state"); m.State.Dir != want {
		t.Errorf("state.dir is %s, want %s", m.State.Dir, want)
	}
	if m.FlushTimeout != 30*time.Second {
		t.Errorf("connect.flushTimeout is %s", m.FlushTimeout)
	}
	if m.Calm != 30*time.Second {
		t.Errorf("connect.calm is %s", m.Calm)
	}
	attestsNothing(t, m)
	if m.ObservationWindow == nil || *m.ObservationWindow != 5*time.Second {
		t.Errorf("window is %v", m.ObservationWindow)
	}
	if diff := cmp.Diff([]string{"orders", "payments.eu"}, m.Topics); diff != "" {
		t.Error(diff)
	}
}

func TestBrokersAreTakenAsKafkaTakesThem(t *testing.T) {
	t.Parallel()
	for _, written := range []string{"a:1, b:2", `["SASL_SSL://a:1", "b:2"]`, `["a:1,b:2,"]`} {
		m, err := config.Read(edited(t, `["kafka-source-1:9092", "kafka-source-2:9092"]`, written))
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(m.Source.Bootstrap, []string{"a:1", "b:2"}) {
			t.Errorf("%s is read as %q", written, m.Source.Bootstrap)
		}
	}
}

// attestsNothing checks that a copied migration file attests nothing on the operator's behalf:
// every required attestation blocks until it is filled in.
func attestsNothing(t *testing.T, m *config.Migration) {
	t.Helper()
	if m.Attest.MaxDuplicates != nil {
		t.Errorf("maxDuplicates has the default %d", m.Attest.MaxDuplicates.Value)
	}
	var got []string
	for _, f := range m.Attest.Check() {
		got = append(got, f.Check)
	}
	slices.Sort(got)
	want := []string{"attest/auto-restart-off", "attest/copy-only", "attest/flink-stopped", "attest/isolation", "attest/rollback-window", "attest/sink-guarantee"}
	for _, point := range []string{"clusters-and-topics", "flink-versions", "image", "kubernetes", "limits", "sink-evidence", "target-names"} {
		want = append(want, "confirm/"+point)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// edited is the sample with one line replaced.
func edited(t *testing.T, old, text string) string {
	t.Helper()
	raw, err := os.ReadFile(sample)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Count(string(raw), old) != 1 {
		t.Fatalf("the sample has %q not once", old)
	}
	path := filepath.Join(t.TempDir(), "migration.yaml")
	if err := os.WriteFile(path, []byte(strings.Replace(string(raw), old, text, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestEveryProblemNamesFileAndField(t *testing.T) {
	t.Parallel()
	const source = `  bootstrap: ["kafka-source-1:9092", "kafka-source-2:9092"]`
	for name, c := range map[string]struct{ old, text, want string }{
		"unknown section":                 {"topics: [orders, payments.eu]", "topic: [orders]", "topic: unknown field; the file has: shared, source, target,"},
		"TLS":                             {source, source + "\n  tls: {ca: ca.pem}", "source.tls: unknown field; source has: bootstrap, properties (put TLS and SASL settings in a Java client properties file, and name that file in properties)"},
		"field inside a list":             {"accept: []", "accept: [{check: source/offset-expired, scop: orders-0:1, reason: r, by: b}]", "accept[0].scop: unknown field"},
		"field of an attestation":         {`copyOnly: {value: true, by: "", reason: ""}`, `copyOnly: {value: true, because: it is so}`, "attest.copyOnly.because: unknown field; attest.copyOnly has: value, by, reason"},
		"field twice":                     {"topics: [orders, payments.eu]", "topics: [orders]\ntopics: [payments.eu]", `"topics" is repeated with another value`},
		"bool as text":                    {"copyOnly: {value: true", `copyOnly: {value: "true"`, "attest.copyOnly.value: want true or false, found a text"},
		"full-width comma":                {source, "  bootstrap: a:9092，b:9092", "the full-width character U+FF0C in place of ','"},
		"no port":                         {source, "  bootstrap: [kafka-source-1]", `source.bootstrap[0]: "kafka-source-1" is not HOST:PORT`},
		"no brokers":                      {source, "", "source.bootstrap: missing"},
		"no file of properties":           {source, source + "\n  properties: none.properties", "source.properties: "},
		"worker without a scheme":         {`urls: ["http://connect-1:8083"]`, `urls: ["connect-1:8083"]`, "connect.urls[0]: want a URL that begins with http://"},
		"flush timeout without a unit":    {"flushTimeout: 30s", `flushTimeout: "30"`, `connect.flushTimeout: "30" is not a duration`},
		"calm without a unit":             {"calm: 30s", `calm: "30"`, `connect.calm: "30" is not a duration`},
		"a principal without its type":    {"# principal: User:mm2", "principal: mm2", `connect.principal: "mm2" is not TYPE:NAME, such as User:mm2`},
		"a principal without a name":      {"# sourcePrincipal: User:mm2-reader", "sourcePrincipal: 'User:'", `connect.sourcePrincipal: "User:" is not TYPE:NAME`},
		"one of three topics not named":   {"offset: connect-offsets, ", "", "connect.topics: the worker's offset.storage.topic is missing"},
		"a topic of the workers twice":    {"offset: connect-offsets", "offset: connect-configs", "connect.topics: the worker's config.storage.topic and offset.storage.topic cannot both be connect-configs"},
		"window without a unit":           {"window: 5s", `window: "5"`, `window: "5" is not a duration such as 5s, or 0s to skip the observation`},
		"a negative window":               {"window: 5s", "window: -5s", `window: "-5s" is not a duration`},
		"window longer than plans live":   {"window: 5s", "window: 24h", "window: 24h0m0s must be shorter than the lifetime of a plan, 24h0m0s"},
		"calm for longer than plans live": {"calm: 30s", "calm: 48h", "connect.calm: 48h0m0s must be shorter than the lifetime of a plan"},
		"flush timeout as a number":       {"flushTimeout: 30s", "flushTimeout: 30", "connect.flushTimeout: want a duration such as 30s, found a number"},
		"name of a connector":             {"name: flink-to-mm2", "name: flink/to/mm2", "connector.name: "},
		"two configs":                     {"  config:\n", "  file: connector.json\n  config:\n", "connector.file: connector.config is also set"},
		"config file that is not there":   {"connector:\n  name: flink-to-mm2", "connector:\n  file: none.json\n  name: flink-to-mm2", "connector.file: "},
		"positions from nowhere":          {"from: savepoint # or", "from: checkpoint # or", `positions.from: "checkpoint" is neither savepoint nor group`},
		"no savepoint":                    {"  savepoint: savepoints/savepoint-1b4098-816b420504c2\n", "", "positions.savepoint: missing"},
		"illegal topic":                   {"[orders, payments.eu]", "[orders, payments/eu]", "topics[1]: "},
		"topic twice":                     {"[orders, payments.eu]", "[orders, orders]", "topics[1]: orders is already listed at topics[0]"},
		"no state":                        {"  dir: state #", "  # ", "state.dir: missing"},
		"unknown check":                   {"accept: []", "accept: [{check: source/expired, scope: orders-0:1, reason: r, by: b}]", `accept[0].check: there is no check "source/expired"`},
		"acceptance without a name":       {"accept: []", "accept: [{check: source/offset-expired, scope: orders-0:1, reason: r}]", "accept[0].by: missing"},
		"not YAML":                        {"topics: [orders, payments.eu]", "topics: [orders", "invalid YAML in or after this line"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := edited(t, c.old, c.text)
			_, err := config.Read(path)
			if err == nil || !strings.Contains(err.Error(), path+": ") || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("got: %v\nwant: %s: ... %s", err, path, c.want)
			}
			if got := migration.ExitStatus(err); got != exitUsage {
				t.Errorf("the exit status is %d, want %d", got, exitUsage)
			}
		})
	}
}

// All problems of a file are reported at once.
func TestAllProblemsAreNamedTogether(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "migration.yaml")
	if err := os.WriteFile(path, []byte("positions: {group: copy}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := config.Read(path)
	if err == nil {
		t.Fatal("an almost empty file was taken")
	}
	for _, field := range []string{"source.bootstrap", "target.bootstrap", "connect.urls", "connector.name", "connector.config", "positions.from", "state.dir"} {
		if !strings.Contains(err.Error(), path+": "+field+": missing") {
			t.Errorf("%s is not named in: %v", field, err)
		}
	}
}

// A value may be a misplaced secret.
func TestNoProblemRepeatsAValue(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"password: hunter2", "source.consumer.sasl.jaas.config: [hunter2]", "accept: hunter2", "attest: {copyOnly: {value: hunter2}}"} {
		path := filepath.Join(t.TempDir(), "migration.yaml")
		if err := os.WriteFile(path, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := config.Read(path); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestTheBoundsOfTheBoundarySection(t *testing.T) {
	t.Parallel()
	for text, c := range map[string]struct {
		bounds preflight.DeliveryBounds
		want   string // what is wrong
	}{
		"":              {},
		"{}":            {},
		"{within: 10m}": {bounds: preflight.DeliveryBounds{Within: 10 * time.Minute}},
		"{samples: 20, records: 1000000, bytes: 4294967296, within: 1h}": {bounds: preflight.DeliveryBounds{Samples: 20, Records: 1_000_000, Bytes: 4 << 30, Within: time.Hour}},
		"{samples: 0}":   {want: "boundary.samples: 0 is not a number above 0"},
		"{samples: 65}":  {want: "boundary.samples: 65 is above the maximum of 64 records before each cutover offset"},
		"{records: -1}":  {want: "boundary.records: -1 is not a number above 0"},
		"{bytes: 0}":     {want: "boundary.bytes: 0 is not a number above 0"},
		"{within: 10}":   {want: "boundary.within"},
		"{within: -10m}": {want: `boundary.within: "-10m" is not a duration`},
		"{keys: 3}":      {want: "boundary.keys: unknown field"},
	} {
		if text != "" {
			text = "boundary: " + text + "\n"
		}
		m, err := config.Read(edited(t, "topics: [orders, payments.eu]", text+"topics: [orders]"))
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s: %v", text, err)
		case c.want == "" && m.Bounds != c.bounds:
			t.Errorf("%s: bounds %+v, want %+v", text, m.Bounds, c.bounds)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: %v, want %s", text, err, c.want)
		}
	}
}

// Any text is either accepted, or refused with the file's name on every line.
func FuzzReadMigration(f *testing.F) {
	for _, name := range []string{sample, "testdata/migration.yaml"} {
		text, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	for _, text := range []string{
		"", "null", "[]", "1", "source: null", "source: {bootstrap: null}", "topics: [null]", "accept: [null]", "attest: {copyOnly: null}",
		"attest: {maxDuplicates: {value: 1e3, by: a, reason: b}}", "connector: {config: {a: null}}", "? [a]\n: b", "a: &a [*a]", "1: 2", "\xff",
		"---\nsource: {}\n---\ntopics: [a]", "{}\nsource: {}", "topics: [a]\n...\n# end\n", "%YAML 1.1\n--- {}\n...",
	} {
		f.Add([]byte(text))
	}
	path := filepath.Join(f.TempDir(), "migration.yaml")
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		m, err := config.Read(path)
		if err == nil {
			lacksPositions := m.ReplacesJob() && m.Positions.From == ""
			if len(m.Source.Bootstrap) == 0 || m.State.Dir == "" || !filepath.IsAbs(m.State.Dir) || lacksPositions || len(m.Config) == 0 {
				t.Errorf("taken with something missing: %+v", m.File)
			}
			return
		}
		for line := range strings.SplitSeq(err.Error(), "\n  ") {
			if !strings.HasPrefix(line, path+": ") {
				t.Errorf("a line without the file's name: %q in %v", line, err)
			}
		}
	})
}
