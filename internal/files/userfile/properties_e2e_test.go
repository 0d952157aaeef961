//go:build e2e

package userfile_test

import (
	"encoding/binary"
	"encoding/hex"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

func generatedFile(r *rand.Rand) string {
	pieces := []string{
		"a", "b", "key", "t", "n", "r", "f", "u", "0041", "=", "=", ":", " ", " ", "\t", "\f", "\v", "#", "!", `"`, "${a}",
		`\`, `\`, `\\`, "\n", "\n", "\n", "\r", "\r\n", "\r\n", "\\\n", "\\\r\n", "\\\r", `\u00e9`, `\u003D`, `\uD83D\uDE00`, `\u+041`,
		"\xe9", "\xa0", "\x85", "\xd6\xd0\xce\xc4", "\x95\\", "中", "\u3000",
	}
	var b strings.Builder
	if r.IntN(10) == 0 {
		b.WriteString("\uFEFF")
	}
	for range r.IntN(25) {
		b.WriteString(pieces[r.IntN(len(pieces))])
	}
	return b.String()
}

func fromHex(t *testing.T, s string) string {
	t.Helper()
	data, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	var units []uint16
	for unit := range slices.Chunk(data, 2) {
		units = append(units, binary.BigEndian.Uint16(unit))
	}
	return string(utf16.Decode(units))
}

func TestPropertiesAgreeWithJavaOrWarn(t *testing.T) {
	lab.Require(t, lab.JVM)
	java, err := lab.FindJava()
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	files := make([]string, 50_000)
	var input strings.Builder
	for i := range files {
		files[i] = generatedFile(r)
		input.WriteString(hex.EncodeToString([]byte(files[i])) + "\n")
	}
	cmd := exec.CommandContext(t.Context(), java, "-Xmx256m", "-XX:TieredStopAtLevel=1", "testdata/Load.java")
	cmd.Stdin, cmd.Stderr = strings.NewReader(input.String()), os.Stderr
	out, err := cmd.Output()
	answers := slices.Collect(strings.Lines(string(out)))
	if err != nil || len(answers) != len(files) {
		t.Fatalf("Java answered for %d of %d files: %v", len(answers), len(files), err)
	}
	compared, differing := 0, 0
	for i, file := range files {
		got, err := userfile.Properties([]byte(file))
		if slices.ContainsFunc(got.Warnings, func(w userfile.Warning) bool { return w.Kind != userfile.Repeated }) {
			continue
		}
		compared++
		invalid, want := answers[i] == "invalid\n", map[string]string{}
		for pair := range strings.FieldsSeq(answers[i]) {
			if key, value, ok := strings.Cut(pair, "="); ok {
				want[fromHex(t, key)] = fromHex(t, value)
			}
		}
		// Kafka has no such keys. Java makes the empty one of a lone backslash at the end, and
		// the other one of a byte order mark before a comment or an empty line.
		noSetting := func(key, _ string) bool { return key == "" || strings.HasPrefix(key, "ï»¿") }
		maps.DeleteFunc(want, noSetting)
		maps.DeleteFunc(got.Values, noSetting)
		if invalid != (err != nil) || !maps.Equal(got.Values, want) {
			t.Errorf("%+q: %+q, %v; Java has %+q, invalid: %t", file, got.Values, err, want, invalid)
			if differing++; differing == 10 {
				t.FailNow()
			}
		}
	}
	t.Logf("%d of %d files were compared; the others have a warning", compared, len(files))
	if compared < len(files)/2 {
		t.Error("too few files were compared")
	}
}
