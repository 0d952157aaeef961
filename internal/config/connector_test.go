package config

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

func connectorFileOf(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const kafkaConnector = "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaConnector\nmetadata: {name: copy}\nspec:\n  class: MirrorSource\n  tasksMax: 2\n  config: {enabled: true}\n"

var eventStreamsConnector = strings.Replace(kafkaConnector, "kafka.strimzi.io", "eventstreams.ibm.com", 1)

func TestEveryFormOfAConnectorGivesTheSameConfig(t *testing.T) {
	t.Parallel()
	const flat = `{"name": "copy", "connector.class": "MirrorSource", "tasks.max": 2, "enabled": true}`
	want := []connectrest.Config{{"name": "copy", "connector.class": "MirrorSource", "tasks.max": "2", "enabled": "true"}}
	for text, form := range map[string]Form{
		flat: FlatJSON,
		`{"name": "copy", "config": {"connector.class": "MirrorSource", "tasks.max": "2", "enabled": "true"}}`:    Connector,
		`{"name": "copy", "config": ` + flat + `, "tasks": [{"connector": "copy", "task": 0}], "type": "source"}`: Connector,
		"# a=b\nname: copy\nconnector.class: MirrorSource\ntasks.max: 2\nenabled: true\n":                         Connector,
		"name: copy\nconfig:\n  connector.class: MirrorSource\n  tasks.max: 2\n  enabled: true\n":                 Connector,
		"\ufeffname: copy\r\nconnector.class = MirrorSource\r\ntasks.max 2\r\nenabled=true\r\n":                   Connector,
		kafkaConnector:        Strimzi,
		eventStreamsConnector: Strimzi,
		"# Made from {{ .Values.mirror }}\n" + kafkaConnector:                       Strimzi,
		"data: {alert: '{{ template \"slack\" . }}'}\n---\n" + kafkaConnector:       Strimzi,
		"kind: Secret\nspec: [a]\n---\n" + kafkaConnector + "---\n":                 Strimzi,
		"kind: List\nitems:\n- " + strings.ReplaceAll(kafkaConnector, "\n", "\n  "): Strimzi,
	} {
		for _, name := range []string{"c.json", "c.PROPERTIES", "c"} {
			f, err := ReadConnectors(connectorFileOf(t, name, text))
			if diff := cmp.Diff(want, f.Configs); err != nil || diff != "" || f.Form != form {
				t.Errorf("%s with %q: form %d, error %v\n%s", name, text, f.Form, err, diff)
			}
		}
	}
}

func TestAKafkaMirrorMaker2GivesItsConnectors(t *testing.T) {
	t.Parallel()
	const (
		head       = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaMirrorMaker2\nspec:\n"
		source     = `{alias: a, bootstrapServers: "a:1"}`
		target     = `{alias: b, bootstrapServers: "b:1", config: {offset.storage.replication.factor: -1}}`
		connectors = "topicsPattern: orders, groupsPattern: g, sourceConnector: {config: {topics: unread}}, checkpointConnector: {}"
		bytes      = "org.apache.kafka.connect.converters.ByteArrayConverter"
	)
	copying := connectrest.Config{
		"name": "a->b.MirrorSourceConnector", "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": "orders",
		"source.cluster.alias": "a", "source.cluster.bootstrap.servers": "a:1", "target.cluster.alias": "b", "target.cluster.bootstrap.servers": "b:1",
		"key.converter": bytes, "value.converter": bytes, "header.converter": bytes,
	}
	checkpoints := maps.Clone(copying)
	maps.Copy(checkpoints, connectrest.Config{"name": "a->b.MirrorCheckpointConnector", "connector.class": "org.apache.kafka.connect.mirror.MirrorCheckpointConnector", "groups": "g"})
	for _, spec := range []string{
		"  clusters: [" + source + ", " + target + "]\n  mirrors: [{sourceCluster: a, targetCluster: b, " + connectors + "}]\n",
		"  target: " + target + "\n  mirrors: [{source: " + source + ", " + connectors + "}]\n",
	} {
		f, err := ReadConnectors(connectorFileOf(t, "mm2.yaml", head+spec))
		if diff := cmp.Diff([]connectrest.Config{copying, checkpoints}, f.Configs); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", spec, err, diff)
		}
	}
}

func TestAMigrationRefusesAFileThatIsNotOneClearConfig(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                             "no settings",
		"topic,partition\na,0\n":       "neither JSON, nor YAML, nor properties",
		"```json\n{\n\"a\": 1}\n```\n": "line 1: this is a code fence",
		"{\n  // ours\n  \"a\": 1}\n":  "line 2: a // comment",
		"HTTP/1.1 200 OK\r\n\r\n{}":    "HTTP headers",
		`{"error_code": 404, "message": "not found"}`:         "an error response",
		`{"name": "a", "connector": {}, "tasks": []}`:         "a connector's status",
		`{"a": {"status": {}, "info": {}}}`:                   "a list of connectors",
		"apiVersion: v1\nmetadata: {}\ndata: {}\n":            "a Kubernetes resource",
		`{"topics": ["a", "b"]}`:                              `one text, as in "a,b"`,
		"name: a\ntopics: \"a\\.b\"\n":                        "line 2: in double quotes, a backslash",
		"// ours\n{\n\"a\": 1}\n":                             "line 1: a // comment",
		"[mirror]\n---\nclusters = a, b\n":                    "config convert",
		kafkaConnector:                                        "Strimzi",
		eventStreamsConnector:                                 "connector.resource does not support",
		"connector.class=a\nssl.key.password=\nhunter2\n":     "line 3: the line is not one well-formed setting",
		"topics: a\ntopics: b\n":                              `line 2: "topics" is repeated`,
		"apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\n": "run no MirrorMaker 2 connector",
		"apiVersion: kafka.strimzi.io/v1\nkind: KafkaMirrorMaker2\nspec: {mirrors: [{sourceCluster: a}]}\n": `mirrors[0]: clusters has no alias "a"`,
	} {
		var m Migration
		m.Connector.File = connectorFileOf(t, "connector", text)
		if err := m.readConnectorFile(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestAMigrationKeepsTheValueOfACustomKey(t *testing.T) {
	t.Parallel()
	var m Migration
	m.Connector.File = connectorFileOf(t, "c.properties", "ssl.key.password=hunter2\ncom.acme.filter=a=b c\n")
	want := connectrest.Config{"ssl.key.password": "hunter2", "com.acme.filter": "a=b c"}
	if err := m.readConnectorFile(); err != nil || !maps.Equal(m.Config, want) {
		t.Errorf("got %v, %v; want the config as it is written", m.Config, err)
	}
}

func TestJSONThatAWorkerRefusesGetsAWarning(t *testing.T) {
	t.Parallel()
	for text, line := range map[string]int{"{\n\"a\": \"b\",\n}\n": 3, "\ufeff{\"a\": \"b\"}": 0, "{a: b}": 0} {
		f, err := ReadConnectors(connectorFileOf(t, "c.json", text))
		if err != nil || f.Configs[0]["a"] != "b" || len(f.Warnings) != min(line, 1) || line > 0 && f.Warnings[0].Line != line {
			t.Errorf("%q: %+v, %v; want a warning about line %d", text, f, err, line)
		}
	}
}

func TestReadConnectorsNamesAFileThatDeploysTheMirror(t *testing.T) {
	t.Parallel()
	const configMap = "apiVersion: v1\nkind: ConfigMap\ndata:\n  mm2.properties: |\n    clusters = a, b\n"
	for text, want := range map[string]string{
		"{{- if .Values.enabled }}\n" + kafkaConnector + "{{- end }}\n":                        "a Helm template",
		strings.Replace(kafkaConnector, "tasksMax: 2", "tasksMax: {{ .Values.tasks }}", 1):     "a Helm template",
		configMap + "metadata:\n  name: {{ include \"mirror.name\" . }}\n":                     "a Helm template",
		strings.Replace(kafkaConnector, "enabled: true", `enabled: "{{ .Values.on }}"`, 1):     "a Helm template",
		`{"connector.class": "MirrorSource", "tasks.max": "{{ .Values.tasks }}"}`:              "a Helm template",
		"clusters = a, b\na.bootstrap.servers = {{ .Values.source }}\n":                        "a Helm template",
		"version: '3'\r\nservices:\r\n  mm2:\r\n    image: kafka\r\n":                          "a Docker Compose file",
		"services:\n  mm2:\n    build: .\n    ports: !reset []\n    environment:\n    - A=b\n": "a Docker Compose file",
		"---\n" + configMap + "---\napiVersion: apps/v1\nkind: Deployment\n":                   "a Kubernetes resource other than Strimzi's",
		"# Made from {{ .Values.mirror }}\n" + kafkaConnector + "status: [\n":                  "invalid YAML",
	} {
		if _, err := ReadConnectors(connectorFileOf(t, "mirror.yaml", text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestNamesHasTheTargetsThatThePolicyGives(t *testing.T) {
	t.Parallel()
	m := Migration{Config: connectrest.Config{"source.cluster.alias": "east"}}
	m.Connect.URLs = []string{"http://connect:8083"}
	m.Topics = []string{"orders"}
	if got := m.Names(nil).Topics["orders"]; got != "east.orders" {
		t.Errorf("got the target %q, want east.orders", got)
	}
}

func TestReadConnectors_LeavesOutTheKeysOfTheWorker(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		`{"connector.class": "MirrorSource", "__internal.config.version": "1"}`,
		`{"config": {"connector.class": "MirrorSource", "__internal.config.version": "1"}}`,
	} {
		f, err := ReadConnectors(connectorFileOf(t, "c", text))
		if diff := cmp.Diff([]connectrest.Config{{"connector.class": "MirrorSource"}}, f.Configs); err != nil || diff != "" {
			t.Errorf("%s: error %v, config (-want +got):\n%s", text, err, diff)
		}
	}
}

func TestReadConnectorFile_RefusesAComment(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"{\n\"topics\": \"a\",\n// \"tasks.max\": \"4\",\n\"b\": \"c\"\n}": "line 3: JSON has no comments",
		"{\n//\"tasks.max\": \"4\",\n\"topics\": \"a\"\n}":                 "line 2: JSON has no comments",
		"{\"config\": {\n/* old */ \"topics\": \"a\"}}":                    "line 2: JSON has no comments",
		"{\n\"tasks.max\": 4 // was 2\n}":                                  "line 2: JSON has no comments",
		`{"//": "a note", "url": "http://a/*"}`:                            "",
		"{\"a\": \"\\\" // b\", c: 'd // e', url: http://f, # g // h\n}":   "",
	} {
		var m Migration
		m.Connector.File = connectorFileOf(t, "connector.json", text)
		err := m.readConnectorFile()
		switch {
		case want == "" && err != nil:
			t.Errorf("%s: got %v, want no error", text, err)
		case want != "" && (err == nil || !strings.HasPrefix(err.Error(), want)):
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
