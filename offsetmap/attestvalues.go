package offsetmap

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// CheckValues returns an error with one line for each invalid value, and suggests the
// likely spelling. Call it after reading attestations from a file. Missing and empty values
// are left to [Attestations.Check].
func (a Attestations) CheckValues() error {
	return errors.Join(
		checkValue("flinkStopped", a.FlinkStopped, oneOfWithHint(StoppedWithSavepoint, Canceled, Failed)),
		checkValue("sinkGuarantee", a.SinkGuarantee, oneOfWithHint(sinkGuarantees...)),
		checkValue("isolation", a.Isolation, oneOfWithHint(isolations...)),
		checkValue("checkpointing", a.Checkpointing, func(v string) string {
			if wrong := duration(v); wrong != "" && v != "off" {
				return wrong + ", or off"
			}
			return ""
		}),
		checkValue("rollbackWindow", a.RollbackWindow, duration),
		checkValue("confirm.targetNames", a.Confirm.TargetNames, oneOfWithHint(SameNames, PrefixedNames, RenamedNames)),
	)
}

func checkValue[T ~string](name string, a *Attestation[T], wrong func(T) string) error {
	if a == nil || a.Value == "" || wrong(a.Value) == "" {
		return nil
	}
	return fmt.Errorf("%s.value: %q is not valid: %s", name, RedactSetting("text", string(a.Value)), wrong(a.Value))
}

// oneOfWithHint is like oneOf, but also recognizes a word in another case or with other
// separators, such as Flink's EXACTLY_ONCE, and suggests the right spelling.
func oneOfWithHint[T ~string](words ...T) func(T) string {
	letters := strings.NewReplacer("-", "", "_", "", " ", "")
	return func(v T) string {
		i := slices.IndexFunc(words, func(w T) bool { return strings.EqualFold(letters.Replace(string(w)), letters.Replace(string(v))) })
		if i >= 0 && words[i] != v {
			return "write " + string(words[i])
		}
		return oneOf(words...)(v)
	}
}
