package remedy

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestFor_GivesTheRemedyThatFitsTheFinding(t *testing.T) {
	const limit = "orders on the source accepts batches of up to 2000000 bytes"
	filler := Names[brokers]{Target: brokers{Servers: "target:9092"}, Migration: "migration.yaml"}.Filler()
	for _, c := range []struct{ check, scope, detail, want string }{
		{checkid.TargetMaxMessageBytes, "orders", limit, "--entity-name orders --add-config max.message.bytes=2000000"},
		{checkid.TargetMaxMessageBytes, "orders", "a record of orders on the source has 3000000 bytes", "max.message.bytes=6000000"},
		{checkid.TargetMaxMessageBytes, "producer.override.max.request.size", limit, `Set "producer.override.max.request.size"`},
		{checkid.WorkerVersion, "worker", "", "a separate Connect cluster"},
		{checkid.WorkerVersion, "", "", "plan --replace"},
		{checkid.ConfigIsolation, "source.consumer.isolation.level", "", "has started keeps its level"},
	} {
		text := filler.For([]offsetmap.Finding{{Check: c.check, Severity: offsetmap.Block, Scope: c.scope, Detail: c.detail}}, Program)[0].Text
		if !strings.Contains(text, c.want) || Placeholder.MatchString(text) {
			t.Errorf("got %q, want %q and no placeholder", text, c.want)
		}
	}
}
