package lint

import (
	"slices"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestGenerate_StatesExactlyOnceAsFarAsKafkaAcceptsIt(t *testing.T) {
	for _, c := range []struct {
		job, workers bool
		isolation    offsetmap.Isolation
		want         string
	}{
		{true, true, offsetmap.ReadCommitted, "required"},
		{true, true, offsetmap.ReadUncommitted, "requested"},
		{true, false, offsetmap.ReadCommitted, ""},
		{false, true, offsetmap.ReadCommitted, ""},
	} {
		config := Template[string]{ExactlyOnceJob: c.job, ExactlyOnceWorkers: c.workers, Isolation: c.isolation}.Generate().Config
		if config[mm2config.KeyExactlyOnce] != c.want || config["source.consumer.isolation.level"] != string(c.isolation) {
			t.Errorf("the config is %v, want %+v", config, c)
		}
	}
}

// blockedScopes is a Reporter for a check that can only block.
type blockedScopes struct {
	Reporter
	scopes []string
}

func (b *blockedScopes) Block(scope, _ string, _ ...any) { b.scopes = append(b.scopes, scope) }

func TestExactlyOnce_NeedsTheOffsetClientsOnTheProducersCluster(t *testing.T) {
	blocked := func(config connectrest.Config) []string {
		var r blockedScopes
		exactlyOnce(&Connector{Config: config, Reporter: &r, ExactlyOnceWorkers: offsetmap.Known(true)})
		return r.scopes
	}
	template := Template[string]{ProducerBootstrap: []string{"target:9092"}}
	want := []string{"consumer.override.bootstrap.servers", "admin.override.bootstrap.servers"}
	if got := blocked(template.Generate().Config); !slices.Equal(got, want) {
		t.Errorf("a config for ordinary workers blocks on %q, want %q", got, want)
	}
	template.ExactlyOnceWorkers = true
	if got := blocked(template.Generate().Config); got != nil {
		t.Errorf("the config for these workers blocks on %q, want nothing", got)
	}
}
