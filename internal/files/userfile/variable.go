package userfile

import "regexp"

// shellDefault matches ${NAME:-default and its forms with :=, with :+ and with a prefix such as env:. It also matches
// ${NAME-default} and ${NAME=default} unless the default has a colon: that is the form of a config provider's reference.
// The chart has the same rule in flinkmm2.refuseSecrets.
var shellDefault = regexp.MustCompile(`\$\{(?:((?:\w+:)?[\w.-]+:[-=+])(?:\$\{[^}]*\}|[^}])+|([A-Z_][A-Z0-9_]*[-=])[^:}]+(\}))`)

// HideDefaults redacts the default of each shell-style variable in a text, because it may be a password.
// ${NAME:-default} becomes ${NAME:-<secret>}.
func HideDefaults(text string) string {
	return shellDefault.ReplaceAllString(text, "$${$1$2<secret>$3")
}
