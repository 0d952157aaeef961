package offsetmap_test

import (
	"bytes"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var update = flag.Bool("update", false, "write testdata/plan.golden.json anew")

const goldenFile = "testdata/plan.golden.json"

// goldenDigest is stored here as well as in the file, so that updating the golden file cannot
// hide a change of the canonical form.
const goldenDigest = "sha256:da032d5e06d9e98df3741960b4b325f30625aefac98dea4f454036476f685176"

func golden(t testing.TB) []byte {
	t.Helper()
	raw, err := os.ReadFile(goldenFile)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// goldenBody is the body of the golden plan. Its findings keep the wording with which the
// file was stored, so that rewording a message changes neither the file nor its digest.
func goldenBody() offsetmap.Body {
	stored := strings.NewReplacer(
		"the waiver of", "the acceptance of",
		"matches no finding", "covers no finding",
		"the cutover offset C = ", "C = ",
		"the job was set to ", "the job was to ",
		"will copy past that offset", "goes on beyond it",
		"earliest offset and had read nothing; an earlier run may already have copied records between the log start 0 and the log end 10",
		"earliest record and had read none; from the log start 0 to the log end 10 may hold records that an earlier run copied",
		"the job's state shows no record read, and the log start is", "the state shows no record read, and the log has held offsets below its start",
		", not 0: records may have expired", ": records may have expired",
	)
	body := bodyOf(everyRule())
	for i, f := range body.Findings {
		body.Findings[i].Detail = stored.Replace(f.Detail)
	}
	return body
}

func TestGoldenPlan(t *testing.T) {
	p := seal(t, goldenBody())
	raw := encode(t, p)
	if *update {
		if err := os.WriteFile(goldenFile, raw, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	diff(t, string(golden(t)), string(raw))
	if p.Digest != goldenDigest {
		t.Errorf("the digest is %s, it was %s", p.Digest, goldenDigest)
	}
}

func TestGoldenPlanReadsBackWhole(t *testing.T) {
	p, err := offsetmap.ReadPlan(bytes.NewReader(golden(t)))
	if err != nil {
		t.Fatal(err)
	}
	diff(t, seal(t, goldenBody()), p)
	if !bytes.Equal(encode(t, p), golden(t)) {
		t.Error("written again, the plan is another file")
	}
}
