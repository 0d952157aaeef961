package cli

import (
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/flinkmm2/flinkmm2/internal/tables"
)

// The compiler does not check a template, and the scripts do not reach each of its branches.
func TestPage_FitsItsType(t *testing.T) {
	checkTemplate(t, aclCommands)
	checkTemplate(t, assessmentFacts)
	checkTemplate(t, auditTable)
	checkTemplate(t, checkPage)
	checkTemplate(t, checksTable)
	checkTemplate(t, choicesCounts)
	checkTemplate(t, clustersPage)
	checkTemplate(t, committedPage)
	checkTemplate(t, criteriaTable)
	checkTemplate(t, cutoverOffsetsTable)
	checkTemplate(t, deadlinesTable)
	checkTemplate(t, demoResult)
	checkTemplate(t, drillTable)
	checkTemplate(t, evidenceTable)
	checkTemplate(t, forecastRows)
	checkTemplate(t, inventoryPage)
	checkTemplate(t, jobsTable)
	checkTemplate(t, manifestText)
	checkTemplate(t, planHead)
	checkTemplate(t, proofEnd)
	checkTemplate(t, proofRows)
	checkTemplate(t, reasonLines)
	checkTemplate(t, rehearsalTimes)
	checkTemplate(t, restoredPage)
	checkTemplate(t, rewrittenPage)
	checkTemplate(t, samplesTable)
	checkTemplate(t, sourceHead)
	checkTemplate(t, statusHead)
	checkTemplate(t, versionTable)
	checkTemplate(t, warningLines)
	checkTemplate(t, waveTopics)
	checkTemplate(t, workerTopicsTable)
	checkTemplate(t, func(w io.Writer, shown comparedRows) {
		for i := range shown.Rows {
			shown.Rows[i].Partition = int32(i) // a plan has no partition twice
		}
		rowsTable(w, shown.Rows, shown.Compared != nil)
	})
}

func checkTemplate[T any](t *testing.T, printTo func(io.Writer, T)) {
	t.Helper()
	r := rand.New(rand.NewPCG(1, 1))
	for range 50 {
		var data T
		arbitrary(r, reflect.ValueOf(&data).Elem(), 0)
		var out strings.Builder
		printTo(&out, data)
		printTo(tables.Wide{Writer: &out}, data)
		// An arbitrary value may lack a part that a real one always has.
		if _, fault, failed := strings.Cut(out.String(), "template: "); failed && !strings.Contains(fault, "nil pointer") {
			t.Fatalf("the page of %T fails: %s", data, fault)
		}
	}
}

func TestPage_ShowsItsFailure(t *testing.T) {
	var out strings.Builder
	page[buildInfo]("{{.Missing}}")(&out, buildInfo{})
	if !strings.Contains(out.String(), "Missing") {
		t.Errorf("printed %q, want an error that names the field", &out)
	}
}

// sampleTexts are the strings of arbitrary values: hostile text, and words on which a page may branch.
var sampleTexts = []string{
	"", "", "", "plain", "other", "a b\tc\n\x1b%s", "proven", "create", "unknown", "warn", "ready", "needs a decision", "cannot be replaced",
	"old-savepoint", "sql", "legacy", "initializer", "not-proven", "savepoint", "connector",
}

// arbitrary sets v and everything below it to random values.
func arbitrary(r *rand.Rand, v reflect.Value, depth int) {
	v = reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem() // also unexported fields
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(r.Int64N(1e9), 0).UTC()))
	case kind == reflect.String:
		v.SetString(sampleTexts[r.IntN(len(sampleTexts))])
	case kind == reflect.Bool:
		v.SetBool(r.IntN(2) == 0)
	case v.CanInt():
		v.SetInt(r.Int64N(5) - 1)
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			arbitrary(r, field, depth+1)
		}
	case kind == reflect.Pointer && depth < 8 && (depth == 0 || r.IntN(4) > 0):
		v.Set(reflect.New(v.Type().Elem()))
		arbitrary(r, v.Elem(), depth+1)
	case kind == reflect.Slice && depth < 8:
		n := []int{0, 1, 2, 2, 12}[r.IntN(5)] / max(1, depth-3)
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			arbitrary(r, v.Index(i), depth+1)
		}
	}
}
