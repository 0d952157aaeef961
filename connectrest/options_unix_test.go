//go:build unix

package connectrest_test

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

func TestAFileWithoutAnEndIsRefused(t *testing.T) {
	const zero = "/dev/zero"
	for i, option := range []connectrest.Option{connectrest.WithBearerTokenFile(zero), connectrest.WithCAFile(zero), connectrest.WithClientCertificate(zero, zero)} {
		if _, err := connectrest.New("https://w", option); err == nil || !strings.Contains(err.Error(), "is 16 MiB") {
			t.Errorf("option %d: %v", i, err)
		}
	}
}
