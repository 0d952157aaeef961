package stores

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"
)

// readFlinkConf returns the keys and values of Flink's configuration, which may be absent.
func readFlinkConf(getenv func(string) string) (map[string]string, error) {
	values := map[string]string{}
	dir := getenv("FLINK_CONF_DIR")
	if home := getenv("FLINK_HOME"); dir == "" && home != "" {
		dir = filepath.Join(home, "conf")
	}
	if dir == "" {
		return values, nil
	}
	// Flink 1.x prefers the older file, and does not read it as YAML.
	text, err := readSettings(filepath.Join(dir, "flink-conf.yaml"))
	if !errors.Is(err, fs.ErrNotExist) {
		for line := range strings.Lines(text) {
			line, _, _ = strings.Cut(line, "#")
			key, value, _ := strings.Cut(line, ": ")
			values[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
		return values, err
	}
	file := filepath.Join(dir, "config.yaml")
	text, err = readSettings(file)
	if errors.Is(err, fs.ErrNotExist) {
		return values, nil
	}
	var document yaml.Node
	if yaml.Unmarshal([]byte(text), &document) != nil {
		return nil, fmt.Errorf("%s is not valid YAML", file) // the parser's message may quote a secret
	}
	for _, root := range document.Content {
		flatten(values, "", root)
	}
	return values, err
}

// flatten joins nested keys with dots. Values keep their text, because a key may look like a number.
func flatten(into map[string]string, prefix string, n *yaml.Node) {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		key, value := prefix+n.Content[i].Value, n.Content[i+1]
		if value.Alias != nil {
			into[key] = value.Alias.Value
			continue
		}
		into[key] = value.Value
		flatten(into, key+".", value)
	}
}
