package mm2config

import "strings"

// IsMask reports whether a value has only bullets or asterisks. Some workers show such a value in
// place of a secret or of a provider's reference, so the real value is unknown.
func IsMask(value string) bool {
	return value != "" && strings.Trim(value, "•●*") == ""
}
