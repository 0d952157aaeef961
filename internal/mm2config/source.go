package mm2config

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/userfile"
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
var Source = sync.OnceValue(func() []Key { return mustParse(parseSource(sourceTable)) })

// mustParse panics if an embedded table is malformed, which this package's tests rule out.
func mustParse[T any](table T, err error) T {
	if err != nil {
		panic(err)
	}
	return table
}

// SourceAt returns the keys that a version has.
func SourceAt(v Version) []Key {
	return slices.DeleteFunc(slices.Clone(Source()), func(k Key) bool { return !k.Holds(v) })
}

// parseSource reads the table: a header line, then one line for each definition of each
// key, with the versions that have it.
func parseSource(table string) ([]Key, error) {
	var keys []Key
	for i, line := range strings.Split(strings.TrimSpace(table), "\n") {
		if i == 0 {
			continue
		}
		f := strings.Split(line, "\t")
		if len(f) != 11 {
			return nil, fmt.Errorf("source.tsv line %d: %d fields, want 11", i+1, len(f))
		}
		k := Key{
			Name: f[0], Kind: f[1], Required: f[2] == "required", Importance: f[3],
			Group: f[4], Width: f[6], DisplayName: f[7],
		}
		var err error
		if k.Order, err = strconv.Atoi(f[5]); err != nil {
			return nil, fmt.Errorf("source.tsv line %d: %w", i+1, err)
		}
		if k.Span, err = parseSpan(f[8], f[9]); err != nil {
			return nil, fmt.Errorf("source.tsv line %d: %w", i+1, err)
		}
		if v, ok := strings.CutPrefix(f[10], "string:"); ok {
			k.Default = &v
		}
		keys = append(keys, k)
	}
	return keys, nil
}

// Wants describes the values that the key accepts, or returns "" if the given value is valid.
// It checks the key's type and its allowed values. It does not check classes or lists.
func (k Key) Wants(value string) string {
	value = userfile.Trim(value)
	bits := 0
	switch k.Kind {
	case "BOOLEAN":
		if !strings.EqualFold(value, "true") && !strings.EqualFold(value, "false") {
			return "true or false"
		}
	case "SHORT":
		bits = 16
	case "INT":
		bits = 32
	case "LONG":
		bits = 64
	case "DOUBLE":
		if _, err := strconv.ParseFloat(value, 64); err != nil {
			return "a number"
		}
	}
	if bits > 0 {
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
	}
	anyCase := map[string][]string{
		"exactly.once.support": {"required", "requested"},
		"transaction.boundary": {"poll", "interval", "connector"},
		"security.protocol":    {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"},
	}
	if slices.Contains(exact[k.Name], value) {
		return ""
	}
	for _, choice := range anyCase[k.Name] {
		if strings.EqualFold(value, choice) {
			return ""
		}
	}
	if all := append(exact[k.Name], anyCase[k.Name]...); len(all) > 0 {
		return "one of " + strings.Join(all, ", ")
	}
	return ""
}
