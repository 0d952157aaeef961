package chart

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/capacity"
)

func TestHeapWarning_NamesAMemoryLimitThatIsEnough(t *testing.T) {
	need := capacity.Need{Connectors: 20, Tasks: 1700 << 20}
	for w, want := range map[workers]string{{3, "1Gi"}: "1792Mi", {3, "1792Mi"}: "", {1, "2G"}: "3328Mi", {1, "3328Mi"}: "", {}: ""} {
		warning := (&Pod{values: values{Workers: w}}).HeapWarning(need)
		if _, got, _ := strings.Cut(warning, "memory to "); got != want {
			t.Errorf("%+v: got %q, want the limit %q", w, warning, want)
		}
	}
}
