package restapi_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

func TestASecretWhoseSlashJSONHasEscaped(t *testing.T) {
	for secret, echo := range map[string]string{
		"ab/hunter2":  `ab\/hunter2`,
		`a"&/hunter2`: `a\"&\/hunter2`,
		"a&/hunter2":  `a\u0026\/hunter2`,
		"???hunter2":  `Pz8\/aHVudGVyMg==`,
	} {
		if got := restapi.NewScrubber(secret)("no " + echo + "!"); got != "no <secret>!" {
			t.Errorf("%s: %s", secret, got)
		}
	}
}
