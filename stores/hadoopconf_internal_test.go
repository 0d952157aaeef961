package stores

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReadHadoopConfAgreesWithHadoopAndFlink(t *testing.T) {
	const one, two = `<property name="a" value="1"/>`, `<property name="a" value="2"/>`
	const final = `<property name="a" value="1" final="true"/>`
	for name, tc := range map[string]struct{ core, hdfs, flinkConf, configYAML, want string }{
		"attributes":                  {core: one, want: "1"},
		"an attribute and an element": {core: `<property name="a"><value>1</value></property>`, want: "1"},
		"the element wins":            {core: `<property name="a" value="1"><value>2</value></property>`, want: "2"},
		"the later file wins":         {core: one, hdfs: two, want: "2"},
		"an empty element":            {core: one, hdfs: `<property><name>a</name><value/></property>`, want: "1"},
		"an empty attribute":          {core: one, hdfs: `<property name="a" value=""/>`, want: ""},
		"a final attribute":           {core: final, hdfs: two, want: "1"},
		"a final element":             {core: `<property><name>a</name><value>1</value><final>true</final></property>`, hdfs: two, want: "1"},
		"flink-conf.yaml wins":        {core: final, flinkConf: "flink.hadoop.a: 2\n", want: "2"},
		"nested keys of config.yaml":  {core: one, configYAML: "flink:\n  hadoop:\n    a: 2\n", want: "2"},
		"a variable in Flink's value": {core: `<property name="b" value="1"/>`, configYAML: "flink.hadoop.a: ${b}\n", want: "1"},
		"only a longer key":           {core: one, configYAML: "flink.hadoop.a:\n  b: 2\n", want: "1"},
		"a key without the prefix":    {core: one, configYAML: "a: 2\n", want: "1"},
		"an invalid config.yaml":      {core: one, configYAML: "a: [", want: "1"},
	} {
		dir := t.TempDir()
		for file, text := range map[string]string{
			"core-site.xml": "<configuration>" + tc.core + "</configuration>", "hdfs-site.xml": "<configuration>" + tc.hdfs + "</configuration>",
			"flink-conf.yaml": tc.flinkConf, "config.yaml": tc.configYAML,
		} {
			if text == "" {
				continue
			}
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		env := map[string]string{"HADOOP_CONF_DIR": dir, "FLINK_CONF_DIR": dir}
		conf, err := readHadoopConf(func(name string) string { return env[name] })
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := conf.get("a"); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
