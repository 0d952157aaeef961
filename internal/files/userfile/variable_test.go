package userfile

import "testing"

func TestHideDefaults(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`password="${PW:-hunter2}";`:  `password="${PW:-<secret>}";`,
		"${a.b:=x y}, ${C:+hunter:2}": "${a.b:=<secret>}, ${C:+<secret>}",
		"${env:PW:-hunter2}":          "${env:PW:-<secret>}",
		"${A:-${B:-hunter}2}":         "${A:-<secret>}",
		"${PW-hunter2}${PW=hunter2}":  "${PW-<secret>}${PW=<secret>}",
		"${PW:-hunter2":               "${PW:-<secret>",
		"${PW:-<secret>}":             "",
		"${PW:-} ${PW} ${PW:?unset}":  "",
		"${env:PW} ${file:/a-b:c-d}":  "",
		"${AWS-SM:a:b} ${my-name}":    "",
	} {
		if want == "" {
			want = text
		}
		if got := HideDefaults(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
