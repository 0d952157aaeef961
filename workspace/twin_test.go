package workspace

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestARehearsalReadsTheIsolationLevelAsKafkaDoes(t *testing.T) {
	t.Parallel()
	m := config.Migration{Config: map[string]string{"consumer.isolation.level": "read_committed"}}
	if got, err := standIns(&m, "a", "b"); err != nil || got.Isolation.Value != offsetmap.ReadCommitted {
		t.Errorf("%+v, %v", got.Isolation, err)
	}
	m.Config["consumer.isolation.level"] = "${env:LEVEL}"
	if _, err := standIns(&m, "a", "b"); err == nil {
		t.Error("a level that only the worker knows was guessed")
	}
}
