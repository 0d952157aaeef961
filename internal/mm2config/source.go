package mm2config

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// Key is one key of MirrorSourceConnector's ConfigDef, including the keys that the Connect
// framework adds.
type Key struct {
	Name, Kind, Importance, Group, Width, DisplayName string
	Required                                          bool
	Order                                             int
	Span
	Default *string // nil where it has none
}

// sourceTable was dumped from GET /connector-plugins/MirrorSourceConnector/config
// of workers of 3.4.1, 3.5.1, 3.6.2, 3.7.2, 3.8.1, 3.9.2, 4.0.2, 4.1.2 and 4.3.1.
//
//go:embed source.tsv
var sourceTable string

// Source returns the keys of MirrorSourceConnector, in the order of its
// ConfigDef. A key whose definition changed is listed once for each version range ([Span]).
// The slice is shared by all callers, who must not change it.
var Source = sync.OnceValue(func() (keys []Key) {
	for _, f := range rows(sourceTable) {
		k := Key{
			Name: f[0], Kind: f[1], Required: f[2] == "required", Importance: f[3],
			Group: f[4], Width: f[6], DisplayName: f[7], Span: Span{parseVersion(f[8]), parseVersion(f[9])},
		}
		k.Order, _ = strconv.Atoi(f[5])
		if v, ok := strings.CutPrefix(f[10], "string:"); ok {
			k.Default = &v
		}
		keys = append(keys, k)
	}
	return keys
})

// SourceAt returns the keys that a version has.
func SourceAt(v Version) []Key {
	return collect.Without(Source(), func(k Key) bool { return !k.Holds(v) })
}

// rows returns the cells of each line of an embedded table after its header. This package's tests
// check that the tables are well-formed.
func rows(table string) (all [][]string) {
	for _, line := range strings.Split(strings.TrimSpace(table), "\n")[1:] {
		all = append(all, strings.Split(line, "\t"))
	}
	return all
}

// Wants describes the values that the key accepts, or returns "" if the given value is valid.
// It checks the key's type and its allowed values. It does not check classes or lists.
func (k Key) Wants(value string) string {
	value = userfile.Trim(value)
	switch k.Kind {
	case "BOOLEAN":
		if _, err := ParseFlag(k.Name, value); err != nil {
			return "true or false"
		}
	case "DOUBLE":
		if _, err := strconv.ParseFloat(value, 64); err != nil {
			return "a number"
		}
	}
	if bits := map[string]int{"SHORT": 16, "INT": 32, "LONG": 64}[k.Kind]; bits > 0 {
		switch n, err := strconv.ParseInt(value, 10, bits); {
		case err != nil:
			return fmt.Sprintf("a whole number of %d bits", bits)
		case k.Name == "tasks.max" && n < 1:
			return "at least 1"
		}
	}
	return k.wantsOneOf(value)
}

// wantsOneOf compares a value with the key's allowed values (the validators of
// ConnectorConfig, SourceConnectorConfig and MirrorConnectorConfig).
func (k Key) wantsOneOf(value string) string {
	exact := map[string][]string{
		"config.action.reload":        {"none", "restart"},
		"errors.tolerance":            {"none", "all"},
		"offset-syncs.topic.location": {"source", "target"},
	}[k.Name]
	anyCase := map[string][]string{
		"exactly.once.support": {"required", "requested"},
		"transaction.boundary": {"poll", "interval", "connector"},
		"security.protocol":    {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"},
	}[k.Name]
	all := slices.Concat(exact, anyCase)
	if all == nil || slices.Contains(exact, value) || slices.ContainsFunc(anyCase, func(c string) bool { return strings.EqualFold(value, c) }) {
		return ""
	}
	return "one of " + strings.Join(all, ", ")
}
