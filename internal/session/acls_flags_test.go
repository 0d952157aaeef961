package session

import (
	"fmt"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/session/shadow"
)

func TestRequiredACLs_ReadsAFlagAsKafkaDoes(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]bool{"false": false, "FALSE": false, "false ": false, "True": true} {
		var m config.Migration
		m.Config = connectrest.Config{"emit.offset-syncs.enabled": value}
		if got := strings.Contains(fmt.Sprint(RequiredACLs(&m, "User:me", "")[1].Own), shadow.SyncsPrefix); got != want {
			t.Errorf("%q: an ACL for a rehearsal's offset syncs: %t, want %t", value, got, want)
		}
	}
}
