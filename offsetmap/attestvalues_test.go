package offsetmap_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestAnInvalidValueSuggestsItsSpelling(t *testing.T) {
	t.Parallel()
	type all = offsetmap.Attestations
	text := func(v string) *offsetmap.Attestation[string] { return offsetmap.Attest(v, "", "") }
	sink := func(v offsetmap.SinkGuarantee) all { return all{SinkGuarantee: offsetmap.Attest(v, "", "")} }
	for _, c := range []struct {
		given all
		want  string
	}{
		{all{}, "<nil>"},
		{sink(""), "<nil>"},
		{sink(offsetmap.SinkNone), "<nil>"},
		{all{Checkpointing: text("off"), RollbackWindow: text("72h")}, "<nil>"},
		{all{Checkpointing: text("1m")}, "<nil>"},
		{sink("NONE"), `sinkGuarantee.value: "NONE" is not valid: write none`},
		{sink("once"), `sinkGuarantee.value: "once" is not valid: want one of ["none" "at-least-once" "exactly-once"]`},
		{all{RollbackWindow: text("3 days")}, "<nil>"},
		{all{Checkpointing: text("60")}, `checkpointing.value: "60" is not valid: want a duration such as 90s or 72h, or off`},
	} {
		if got := fmt.Sprint(c.given.CheckValues()); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestAnUntouchedAttestationIsNotCalledAttested(t *testing.T) {
	t.Parallel()
	if got := fmt.Sprint(offsetmap.Attest(true, "", "").Check()); got != "not filled in: it needs a name (by) and a reason" {
		t.Errorf("got %s", got)
	}
}

func TestAnAttestationThatIsHalfFilledInIsNotCalledUntouched(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ by, reason, want string }{
		{"", "", "not filled in"},
		{"li", "", "attested without"},
		{"", "read it", "attested without"},
	} {
		if err := offsetmap.Attest(true, c.by, c.reason).Check(); err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("by %q, reason %q: %v, want %s", c.by, c.reason, err, c.want)
		}
	}
}
