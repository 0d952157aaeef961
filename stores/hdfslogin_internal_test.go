package stores

import (
	"strings"
	"testing"
)

func TestServicePrincipalsBeginWithTheCanonicalHostName(t *testing.T) {
	dns := fakeDNS{
		"nn1": "192.0.2.1", "nn1.a.test": "192.0.2.1", "dual": "2001:db8::1 ::ffff:192.0.2.1", "nameless": "192.0.2.2",
		"192.0.2.1": "NN1.a.test. alias.a.test.", "2001:db8::1": "six.a.test.",
	}
	for _, tc := range []struct{ pattern, host, want string }{
		{"nn/_HOST", "nn1", "nn/nn1.a.test nn/nn1"},
		{"nn/_HOST", "nn1.a.test", "nn/nn1.a.test"},
		{"nn/_HOST", "192.0.2.1", "nn/nn1.a.test nn/192.0.2.1"},
		{"nn/_HOST", "[2001:db8::1]", "nn/six.a.test nn/2001:db8::1"},
		{"nn/_HOST", "dual", "nn/nn1.a.test nn/dual"},
		{"nn/_HOST", "nameless", "nn/192.0.2.2 nn/nameless"},
		{"nn/_HOST", "Unknown", "nn/unknown"},
		{"nn/Fixed", "nn1", "nn/Fixed"},
		{"nn/_HOSTS", "nn1", "nn/_HOSTS"},
	} {
		if got := strings.Join(servicePrincipals(t.Context(), dns, tc.pattern, tc.host+":8020"), " "); got != tc.want {
			t.Errorf("%s at %s: got %q, want %q", tc.pattern, tc.host, got, tc.want)
		}
	}
}
