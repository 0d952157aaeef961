package main

import (
	"strings"
	"testing"
)

const someInit = "init --source-bootstrap a:1 --target-bootstrap b:1 --isolation read_committed --tasks 1 --group g "

// refusedInSilence fails t unless a command fails with that text, and without SEK and RET.
func refusedInSilence(t *testing.T, commandLine, want string) {
	t.Helper()
	out, errs, status := typeIn(t, commandLine)
	if all := out + errs; status == 0 || !strings.Contains(errs, want) || strings.Contains(all, "SEK") || strings.Contains(all, "RET") {
		t.Errorf("%s: status %d, want %q and no secret:\n%s", commandLine, status, want, all)
	}
}

func TestCredentialsInALocationAreNotRepeated(t *testing.T) {
	t.Parallel()
	for _, at := range []string{"s3://AKIA:SEK/RET@bucket/x", "gs://a:SEK/RET@bucket/x", "webhdfs://li:12/SEKRET@127.0.0.1:1/x", "webhdfs://127.0.0.1:1/x?delegation=SEKRET"} {
		refusedInSilence(t, "offsets --savepoint "+at, "credentials have no place")
		refusedInSilence(t, "offsets --savepoint x --path-map "+at+"=a=b", "more than one =")
	}
	refusedInSilence(t, someInit+"--path-map a=s3://AKIA:SEK/RET@bucket", "init does not write")
}

func TestTheFlagParserRepeatsNoPassword(t *testing.T) {
	t.Parallel()
	refusedInSilence(t, `init --connect http://li:SEK"RET2@host`, "--connect is not a list")
	refusedInSilence(t, `init --connect http://li:SEK"/RET2@host`, "--connect is not a list")
	refusedInSilence(t, `init --connect http://one http://li:SEKRET@two`, "unknown command")
}
