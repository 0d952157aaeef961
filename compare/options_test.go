package compare_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
)

// asJSON gives each record a JSON value with its position.
func asJSON(log []kgo.Record, format string) []kgo.Record {
	return changed(log, func(i int, r *kgo.Record) { r.Value = fmt.Appendf(nil, format, i) })
}

func withHeader(log []kgo.Record, name string) []kgo.Record {
	return changed(log, func(_ int, r *kgo.Record) {
		r.Headers = slices.Concat([]kgo.RecordHeader{{Key: name}}, r.Headers, []kgo.RecordHeader{{Key: name, Value: []byte("east")}})
	})
}

func TestIgnoredHeadersAndEqualJSONHideNothingElse(t *testing.T) {
	t.Parallel()
	source := asJSON(orders(0, 30), `{"id": %d, "ok": true}`)
	source[3].Headers = nil
	good := withHeader(asJSON(source, `{"ok":true,"id":%d.0}`), "via")
	bad := slices.Clone(good)
	bad[24].Value, bad[25].Headers = []byte(`{"ok":true,"id":7,"id":24}`), bad[25].Headers[:1]
	for method, settings := range map[compare.Method][]string{compare.InOrder: nil, compare.AnyPartition: nil, compare.LatestValue: {"cleanup.policy=compact"}} {
		inBubble(t, string(method), func(t *testing.T) {
			o := options(start(t, 1, settings...).write(source), start(t, 1, settings...).write(good))
			o.IgnoredHeaders, o.EqualJSON = []string{"via", "ID", "via"}, true
			if method == compare.AnyPartition {
				o.Ignore = compare.IgnorePartition
			}
			if r := run(t, o, compare.Proven); r.Partitions[0].Method != method || !r.EqualJSON || !slices.Equal(r.IgnoredHeaders, []string{"ID", "via"}) {
				t.Errorf("the report does not name the method and the options: %+v", r)
			}
			o.Target = start(t, 1, settings...).write(bad).options
			if r := run(t, o, compare.Failed); r.Missing+r.Altered != 2 {
				t.Errorf("%+v, want 2 faults", r.Counts)
			}
		})
	}
}

func TestACheckpointIsBoundToIgnoredHeadersAndEqualJSON(t *testing.T) {
	bubble(t, func(t *testing.T) {
		o := options(start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10)))
		o.IgnoredHeaders, o.EqualJSON, o.Checkpoint = []string{"a", "b"}, true, filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.Proven)
		fewer, exact := o, o
		fewer.IgnoredHeaders, exact.EqualJSON = []string{"a"}, false
		for _, stricter := range []compare.Options{fewer, exact} {
			if _, err := compare.Run(t.Context(), stricter); !errors.Is(err, compare.ErrInvalid) {
				t.Errorf("the error is %v, want %v", err, compare.ErrInvalid)
			}
		}
		o.IgnoredHeaders = []string{"b", "a"}
		run(t, o, compare.Proven)
	})
}
