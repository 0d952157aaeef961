package mm2config

import "testing"

func TestIsMask(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]bool{
		"••••••••": true, "●●●●": true, "********": true, "*": true,
		"": false, ".*": false, "**a**": false, "${file:secrets.properties:trust}": false,
	} {
		if got := IsMask(value); got != want {
			t.Errorf("IsMask(%q) = %t, want %t", value, got, want)
		}
	}
}
