package docker

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/containers"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const monitoring = "../../../../examples/monitoring"

// metrics compares the metrics of workers with examples/monitoring/connect-metrics.txt, and
// runs the queries of the dashboard and the rules on a Prometheus that has scraped the workers.
func metrics(t *testing.T, s *containers.Environment) {
	lab.Require(t, lab.Promtool)
	for _, version := range lab.Matrix(lab.DefaultVersion, lab.Newest3) {
		images := containers.Build(t, version) // before any time limit starts
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
			defer cancel()
			other := s.WithGroup(t, "metrics-"+version)
			other.Images = images
			w := other.StartWorker(t, "metrics-"+version, map[string]string{"JMX_EXPORTER_PORT": "18088"})
			// A name with dots: releases write it in different ways.
			const partitions = "2"
			copies(ctx, t, other, w, "metrics.of."+version, 2)
			get(ctx, t, w.Metrics) // the first response can take longer than a scrape may
			p := startPrometheus(ctx, t, w.Metrics)

			p.hasSamples(ctx, t, `count(kafka_consumer_fetch_manager_records_lag{topic!~".*[.].*"}) == `+partitions)
			p.hasSamples(ctx, t, `sum(kafka_connect_mirror_mirrorsourceconnector_record_count_total) > 0`)
			text := get(ctx, t, w.Metrics)
			want := listed(t, version)
			got := served(t, text)
			maps.DeleteFunc(got, func(name, _ string) bool { return !strings.HasPrefix(name, "kafka_") && want[name] == "" })
			if diff := gocmp.Diff(want, got); diff != "" {
				t.Errorf("metrics that are listed and served, by type and labels (-listed +served):\n%s", diff)
			}
			if strings.Contains(text, "_objectname") {
				t.Error("two attributes are served as one metric, which the agent tells apart by a label _objectname")
			}
			for _, query := range queriesOfTheDashboard(t) {
				p.hasSamples(ctx, t, query)
			}
			for _, name := range names(t, filepath.Join(monitoring, "recording.rules.yaml"), `(?m)^ *- record: (\S+)$`) {
				if !strings.Contains(name, "flinkmm2_") { // no worker has the program's own metrics
					p.hasSamples(ctx, t, name)
				}
			}
			p.wantNoAlerts(ctx, t)
		})
	}
}

// copies makes a worker copy a few records of every partition and commit their offsets.
func copies(ctx context.Context, t *testing.T, s *containers.Environment, w *containers.Worker, topic string, partitions int32) {
	t.Helper()
	createOnBoth(ctx, t, s, topic, partitions)
	connect := client(t, w)
	if _, err := connect.Create(ctx, connectrest.CreateRequest{Name: topic, Config: mirror(s, topic)}); err != nil {
		t.Fatal(err)
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.Source.Plain), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for partition := range partitions {
		if err := producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: []byte("copied")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 20*time.Second)
		defer cancel()
		_ = connect.Delete(ctx, topic) // the worker goes as well
	})
}

// listed are the metrics of the list, with type and labels as a release has them.
func listed(t *testing.T, version string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(monitoring, "connect-metrics.txt"))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch {
		case name == "#" || name == "":
		case strings.HasPrefix(version, "3."):
			all[name] = regexp.MustCompile(`\w+\?,?`).ReplaceAllString(rest, "")
		default:
			all[name] = strings.ReplaceAll(rest, "?", "")
		}
	}
	return all
}

var (
	typeLine   = regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)$`)
	sampleLine = regexp.MustCompile(`(?m)^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{(.*)\})? \S+$`)
	labelName  = regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)
)

// served are the metrics of an exposition by name, with type and labels as the list writes them.
func served(t *testing.T, text string) map[string]string {
	t.Helper()
	types := map[string]string{}
	for _, m := range typeLine.FindAllStringSubmatch(text, -1) {
		types[m[1]] = m[2]
	}
	all := map[string]string{}
	for _, m := range sampleLine.FindAllStringSubmatch(text, -1) {
		var labels []string
		for _, l := range labelName.FindAllStringSubmatch(m[2], -1) {
			labels = append(labels, l[1])
		}
		slices.Sort(labels)
		base := strings.TrimSuffix(strings.TrimSuffix(m[1], "_sum"), "_count") // of a summary
		got := strings.TrimSpace(cmp.Or(types[m[1]], types[base]) + " " + strings.Join(labels, ","))
		if before, ok := all[m[1]]; ok && before != got {
			t.Errorf("%s has samples with different labels: %q and %q", m[1], before, got)
		}
		all[m[1]] = got
	}
	return all
}

// names returns the matches of the pattern's only group in a file.
func names(t *testing.T, file, pattern string) (all []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
		all = append(all, m[1])
	}
	if all == nil {
		t.Fatalf("%s: nothing matches %s", file, pattern)
	}
	return all
}
