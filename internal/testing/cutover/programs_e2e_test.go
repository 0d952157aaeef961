//go:build e2e

package cutover

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

var programs = flag.Bool("cutover.programs", false, "let TestJVM also run Kafka's own programs as predecessors, and record their output in predecessor/testdata")

func kafkasPrograms(t *testing.T, stage Stage, version string) {
	t.Run("export", func(t *testing.T) { consumerGroupsTool(t, newTestEnv(t, stage), version) })
	t.Run("driver", func(t *testing.T) { dedicatedDriver(t, newTestEnv(t, stage), version) })
}

func recordOutput(t *testing.T, version, name string, text []byte) {
	t.Helper()
	dir := filepath.Join("../../../predecessor/testdata", version)
	must(t, os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, name), text, 0o644))
}

// consumerGroupsTool tests both directions with kafka-consumer-groups.sh. Its export is read as
// the group's offsets, and a file written for it sets the group's offsets.
func consumerGroupsTool(t *testing.T, env *testEnv, version string) {
	const long, odd = "payments.eu-with-a-name-long-enough-for-quotes", `mirror "b", east`
	ctx := t.Context()
	java, err := lab.FindJava()
	must(t, err, env.create(ctx, 2, "orders", long))
	tool := func(args ...string) []byte {
		cmd := exec.CommandContext(ctx, java, append([]string{
			"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", lab.Tools(t, version), "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
			"--bootstrap-server", env.Source, "--timeout", "60000", "--reset-offsets", "--group", "mm1",
		}, args...)...)
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		must(t, err)
		return out
	}
	same := func(what string, got, want []offsetmap.Position) {
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %#v, want %#v", what, got, want)
		}
	}
	export := func(name, group string, want []offsetmap.Position, args ...string) {
		out := tool(append(args, "--to-current", "--dry-run", "--export")...)
		recordOutput(t, version, name, out)
		got, err := predecessor.ParseCSV(out, group)
		must(t, err)
		same(name, got, want)
	}
	committed := []offsetmap.Position{positionAt("orders", 0, 7), positionAt("orders", 1, 0), positionAt(long, 0, 3)}
	var offsets, other kadm.Offsets
	for _, p := range committed {
		c, _ := p.Next.Value()
		offsets.AddOffset(p.Topic, p.Partition, c, -1)
		must(t, produce(ctx, env.source, p.TopicPartition, 0, 10))
	}
	other.AddOffset("orders", 0, 9, -1)
	must(t, produce(ctx, env.source, topicPartition{Topic: long, Partition: 1}, 0, 10),
		env.admin.source.CommitAllOffsets(ctx, "mm1", offsets), env.admin.source.CommitAllOffsets(ctx, odd, other))

	export("one-group.csv", "", committed, "--all-topics")
	export("two-groups.csv", "mm1", committed, "--all-topics", "--group", odd)
	export("log-end-for-no-commit.csv", "", []offsetmap.Position{positionAt(long, 0, 3), positionAt(long, 1, 10)}, "--topic", long)

	back := []offsetmap.Position{positionAt("orders", 0, 10), positionAt("orders", 1, 4), positionAt(long, 0, 5)}
	text, err := predecessor.EncodeCSV(back)
	file := filepath.Join(env.dir, "way-back.csv")
	must(t, err, os.WriteFile(file, text, 0o600))
	tool("--from-file", file, "--execute")
	now, err := predecessor.Group(env.admin.source, "mm1")(ctx)
	must(t, err)
	same("after --from-file", now.Positions, back)
}
