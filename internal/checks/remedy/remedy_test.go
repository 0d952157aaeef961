package remedy

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestFor_GivesTheRemedyThatFitsTheFinding(t *testing.T) {
	filler := Names[brokers]{Target: brokers{Servers: "target:9092"}, Migration: "migration.yaml"}.Filler()
	for _, c := range []struct{ check, scope, wanted, want string }{
		{checkid.TargetMaxMessageBytes, "orders", "2000000", "--entity-name orders --add-config 'max.message.bytes=2000000'"},
		{checkid.TargetPartitionCount, "orders", "6", "--topic orders --partitions 6"},
		{checkid.TargetCleanupPolicy, "orders", "compact,delete", " 'cleanup.policy=[compact,delete]'`"},
		{checkid.TargetRetention, "orders", "-1", "retention.ms=-1"},
		{checkid.TargetMaxMessageBytes, "producer.override.max.request.size", "", `Set "producer.override.max.request.size"`},
		{checkid.WorkerVersion, "worker", "", "a separate Connect cluster"},
		{checkid.WorkerVersion, "", "", "plan --replace"},
		{checkid.ConfigIsolation, "source.consumer.isolation.level", "", "has started keeps its level"},
	} {
		text := filler.For([]offsetmap.Finding{{Check: c.check, Severity: offsetmap.Block, Scope: c.scope, Wanted: c.wanted}}, Program)[0].Text
		if !strings.Contains(text, c.want) || Placeholder.MatchString(text) {
			t.Errorf("got %q, want %q and no placeholder", text, c.want)
		}
	}
}

func TestLines_KeepsEveryRemedyShortAndItsCommandsWhole(t *testing.T) {
	for _, id := range catalog.IDs() {
		entry, _ := catalog.Lookup(id)
		text := Program.Expand(entry.Remedy)
		lines := Lines(text)
		if got := strings.Join(lines, " "); got != text {
			t.Errorf("%s: got %q, want %q", id, got, text)
		}
		for _, line := range lines {
			if len(line) > 400 || strings.Count(line, "`")%2 == 1 {
				t.Errorf("%s: got %q, want at most 400 characters and only whole commands", id, line)
			}
		}
	}
}
