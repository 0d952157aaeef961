package cli

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var secretRounds = flag.Int("secret-rounds", 1, "multiplies the number of damaged properties files")

// A plantedFile is a properties file with a secret in one of its settings.
type plantedFile struct {
	*rand.Rand
	lines  []string
	at     int // the line of the secret setting
	secret string
}

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// plant inserts a secret setting, whose key has the given prefix, after the first line.
func plant(r *rand.Rand, sound, prefix string) *plantedFile {
	f := &plantedFile{Rand: r, lines: strings.Split(sound, "\n")}
	f.secret = pick(r, "q7Zx9Kw2Vb8Nj4Xq", "zqxjkvwzqjxkwvqz", "Zq7!xK#9w@Vj$2Qx", "Zq7x+K9w/Vj2QxW8==", "Zq7xK9wJ=Vj2QxW8k", "Zq7xK9wJ:Vj2QxW8k", "Zq7xK9wJ Vj2QxW8k", "Zq7xK9wJ.Vj2QxW8k", "8301749265038174")
	separator := pick(r, "=", "=", " = ", ": ", ":", " ")
	const login = "org.apache.kafka.common.security.plain.PlainLoginModule required"
	setting := pick(r,
		"ssl.key.password"+separator+f.secret,
		"ssl.truststore.password"+separator+f.secret,
		"sasl.jaas.config"+separator+login+` username="me" password="`+f.secret+`";`,
		"sasl.jaas.config"+separator+login+" \\\n  username=\"me\" \\\n  password=\""+f.secret+`";`,
		"ssl.keystore.key"+separator+"-----BEGIN PRIVATE KEY----- \\\n"+f.secret+" \\\n"+f.secret+" \\\n-----END PRIVATE KEY-----",
	)
	f.at = 1 + r.IntN(len(f.lines))
	f.lines = slices.Insert(f.lines, f.at, prefix+setting)
	return f
}

// damaged plants secrets until the damage applies to one: not every setting has a backslash.
func damaged(r *rand.Rand, sound, prefix string, damage func(*plantedFile)) *plantedFile {
	for {
		f := plant(r, sound, prefix)
		before := slices.Clone(f.lines)
		damage(f)
		if !slices.Equal(before, f.lines) {
			return f
		}
	}
}

func (f *plantedFile) replace(old, with string, n int) {
	f.lines[f.at] = strings.Replace(f.lines[f.at], old, with, n)
}

func (f *plantedFile) joinWithPrevious(between string) {
	f.lines[f.at-1] += between + f.lines[f.at]
	f.lines[f.at] = ""
}

var damages = []struct {
	name string
	do   func(f *plantedFile)
}{
	{"pasted without backslashes", func(f *plantedFile) { f.replace("\\\n", "\n", -1) }},
	{"blank after a backslash", func(f *plantedFile) { f.replace("\\\n", "\\ \n", 1) }},
	{"secret on the next line", func(f *plantedFile) { f.replace(f.secret, "\n"+f.secret, 1) }},
	{"wrapped secret", func(f *plantedFile) { f.replace(f.secret, f.secret[:3]+"\n"+f.secret[3:], 1) }},
	{"full-width or missing separator", func(f *plantedFile) {
		at := strings.IndexAny(f.lines[f.at], "=: ")
		f.lines[f.at] = f.lines[f.at][:at] + pick(f.Rand, "＝", "：", "\u00a0", "-", "") + strings.TrimLeft(f.lines[f.at][at:], "=: ")
	}},
	{"stray backslash", func(f *plantedFile) { f.lines[f.at-1] += pick(f.Rand, `\`, `,\`, ` \`) }},
	{"two settings on one line", func(f *plantedFile) { f.joinWithPrevious(pick(f.Rand, "", " ", "\t", ",", ";", `\n`)) }},
	{"secret in a comment", func(f *plantedFile) { f.lines[f.at-1] += pick(f.Rand, " # ", " // ") + f.secret }},
	{"random edit", func(f *plantedFile) {
		text := strings.Join(f.lines[f.at-1:f.at+1], "\n")
		at := f.IntN(len(text))
		f.lines[f.at-1] = text[:at] + pick(f.Rand, "", "", "\n", `\`, " ", "=", ":", "#", `"`, ".", "x", "＝") + text[at+f.IntN(2):]
		f.lines[f.at] = ""
	}},
}

// leak returns a piece of the secret that a text contains, or "".
func (f *plantedFile) leak(text string) string {
	const size = 6
	text = strings.ToLower(text)
	for i := range len(f.secret) - size + 1 {
		if piece := f.secret[i : i+size]; strings.Contains(text, strings.ToLower(piece)) {
			return piece
		}
	}
	return ""
}

const (
	soundConnector = `connector.class=org.apache.kafka.connect.mirror.MirrorSourceConnector
name=copy
tasks.max=2
source.cluster.alias=east
target.cluster.alias=west
topics=orders
source.cluster.bootstrap.servers=host.invalid:9092
source.cluster.security.protocol=SASL_SSL
source.cluster.ssl.truststore.location=/etc/trust.jks
replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
value.converter.schemas.enable=false`
	soundDedicated = `clusters=east,west
east.bootstrap.servers=host.invalid:9092
west.bootstrap.servers=host.invalid:9092
east->west.enabled=true
east->west.topics=orders
east->west.own.filter=strict
east.security.protocol=SASL_SSL
east.ssl.truststore.location=/etc/trust.jks
west.producer.client.id=copy
tasks.max=2`
	soundClient = `bootstrap.servers=host.invalid:9092
security.protocol=SASL_SSL
sasl.mechanism=PLAIN
client.id=me
request.timeout.ms=1000
ssl.enabled.protocols=TLSv1.3
ssl.truststore.location=missing.jks
group.id=ours`
	soundWorker = soundClient + `
key.converter=org.apache.kafka.connect.converters.ByteArrayConverter
offset.storage.topic=offsets
plugin.path=/opt/plugins`
)

func TestNoCommandPrintsTheSecretOfABrokenLine(t *testing.T) {
	t.Parallel()
	const migration = "source: {bootstrap: [\"host.invalid:9092\"]%s}\ntarget: {bootstrap: [\"host.invalid:9092\"]}\nconnect: {urls: [\"http://host.invalid:9092\"]}\n" +
		"topics: [orders]\nconnector: {name: copy, %s}\npositions: {from: savepoint, savepoint: savepoint}\nstate: {dir: state}\n"
	ofClient := []string{
		"-f DIR/client.yaml lint --kafka 3.9", "-f DIR/client.yaml acls", "-f DIR/client.yaml status",
		"compare --source-properties FILE --target-properties FILE --topic orders",
		"offsets --group ours --command-config FILE",
		"assess --flink http://host.invalid --job copy --source-properties FILE --target-properties FILE",
		"-f DIR/new.yaml init --connect http://host.invalid --group ours --tasks 1 --isolation read_committed --source-properties FILE --target-properties FILE",
	}
	canceled, cancel := context.WithCancel(t.Context()) // the commands read their files, and connect to nothing
	cancel()
	for name, c := range map[string]struct {
		sound    string
		prefixes []string
		commands []string
		seeds    int
	}{
		"connector": {soundConnector, []string{"source.cluster.", "producer.override."}, []string{"lint FILE --kafka 3.9", "-f DIR/connector.yaml lint --kafka 3.9"}, 144},
		"dedicated": {soundDedicated, []string{"east.", "west.", "", "east->west.producer.override."}, []string{"lint FILE --kafka 3.9", "config convert FILE --flow east->west --kafka 3.9", "config convert FILE --flow east->west --kafka 3.9 --kind checkpoint", "-f DIR/flows.yaml loops"}, 144},
		"client":    {soundClient, []string{""}, ofClient, 189},
		"worker":    {soundWorker, []string{"", "producer."}, []string{"lint FILE --kafka 3.9", ofClient[0]}, 108},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			inputs := map[string]string{
				"connector.yaml": fmt.Sprintf(migration, "", "file: planted.properties"),
				"flows.yaml":     "clusters: {east: {bootstrap: [\"host.invalid:9092\"]}}\nconfigs: [{file: planted.properties, kafka: \"3.9\"}]\n",
				"client.yaml":    fmt.Sprintf(migration, ", properties: planted.properties", "config: {topics: orders}"),
			}
			paths := strings.NewReplacer("FILE", filepath.Join(dir, "planted.properties"), "DIR", dir)
			named := map[string]bool{} // the commands that have named a line, and so have read the file
			for seed := range c.seeds * *secretRounds {
				r := rand.New(rand.NewPCG(uint64(seed), 0))
				damage := damages[seed%len(damages)]
				f := damaged(r, c.sound, pick(r, c.prefixes...), damage.do)
				inputs["planted.properties"] = strings.Join(f.lines, "\n")
				for name, text := range inputs {
					if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
						t.Fatal(err)
					}
				}
				command := c.commands[seed/len(damages)%len(c.commands)]
				format := pick(r, "", " -o json", " -o yaml")
				var out bytes.Buffer
				run(canceled, strings.Fields(paths.Replace(command)+format), &out, &out)
				all := strings.ReplaceAll(out.String()+writtenFiles(t, dir, inputs), dir, "")
				named[command] = named[command] || strings.Contains(all, fmt.Sprintf("line %d", f.at+1))
				if piece := f.leak(all); piece != "" {
					t.Errorf("seed %d, %s: %s%s prints %q of the secret in\n%s\n\n%s", seed, damage.name, command, format, piece, inputs["planted.properties"], all)
				}
			}
			for _, command := range c.commands {
				if !named[command] {
					t.Errorf("%s never named a broken line; want it to read the file", command)
				}
			}
		})
	}
}

func TestNoCommandPrintsTheSecretOfABrokenDocument(t *testing.T) {
	t.Parallel()
	const key, secret = "source.cluster.ssl.key.password", "Zq7hunter2Xw"
	asYAML := func(properties string) string { return strings.ReplaceAll(properties, "=", ": ") + "\nSLIP" }
	inYAML := []string{
		"refresh.topics.enabled: true\n  KEY=SECRET", "topics.exclude: a\n  KEY:SECRET", "offset.lag.max: 2 KEY＝SECRET",
		"KEY=SECRET:", "KEY=SECRET: x", "KEY:\nSECRET", "KEY: *SECRET", "KEY: {SECRET}", "KEY SECRET: x", "KEY=SECRET: {a: b}",
		"transforms.r.type: x\n  KEY=SECRET", "offset.lag.max: 2\n  KEY SECRET", "offset.lag.max: 2\n  \"KEY\":\"SECRET\"",
		"refresh.topics.enabled: true\n  value.converter.basic.auth.user.info=user:SECRET",
		"offset.lag.max: 2\n  KEY=,SECRET", "source.cluster.ssl.key.pasword: SECRET",
		"offset.lag.max: 2\n  ScramLoginModule required username=\"u\" password=\"SECRET\";", "offset.lag.max: 2\n  clientId=\"c\"\n  clientSecret=\"SECRET\";",
		"offset.lag.max: 2\n  oauth2_secret=SECRET", "offset.lag.max: 2\n  username=password-user password=SECRET",
		"offset.lag.max:\n  password=SECRET", "offset.lag.max:\n  value.converter.basic.auth.user.info=u:SECRET", "offset.lag.max: 2\n  username=\"u\",password=\"SECRET\"",
		"offset.lag.max: 2\n " + strings.Repeat(" a=1", 20) + " password=SECRET",
	}
	strayCommas := []string{`"KEY", "SECRET"`, `"KEY": a,SECRET`}
	for name, c := range map[string]struct {
		command, head, body string
		slips               []string
	}{
		"YAML":      {"lint", "", asYAML(soundConnector), inYAML},
		"Strimzi":   {"lint", "apiVersion: kafka.strimzi.io/v1\nkind: KafkaConnector\nmetadata: {name: copy}\nspec:\n  class: MirrorSourceConnector\n  config:", asYAML(soundConnector), inYAML},
		"braces":    {"lint", "apiVersion: kafka.strimzi.io/v1\nkind: KafkaConnector\nmetadata: {name: copy}\nspec:\n  class: MirrorSourceConnector\n  config:", "{topics: a, SLIP}", strayCommas},
		"request":   {"lint", "", `{"name": "copy", "config": {"connector.class": "MirrorSourceConnector"}, SLIP}`, strayCommas},
		"dedicated": {"config convert --flow east->west", "", asYAML(soundDedicated), inYAML},
		"JSON":      {"lint", "", `{"connector.class": "MirrorSourceConnector", SLIP}`, []string{`"KEY=SECRET"`, `"KEY", "SECRET"`, `"KEY": a,SECRET`, `"KEY=SECRET": ""`, `"tasks.max": "2 KEY=SECRET"`}},
		"migration": {"lint -f", "source: {bootstrap: [host.invalid:9092]}\ntarget: {bootstrap: [host.invalid:9092]}\nconnect: {urls: [http://host.invalid]}\n" +
			"positions: {from: savepoint, savepoint: savepoint}\nstate: {dir: state}\nconnector:\n  name: copy\n  config:", asYAML(soundConnector), inYAML},
	} {
		path := filepath.Join(t.TempDir(), "planted.yaml")
		output := func(slip string) string {
			body := strings.NewReplacer("KEY", key, "SECRET", secret).Replace(strings.Replace(c.body, "SLIP", slip, 1))
			if err := os.WriteFile(path, []byte(c.head+strings.ReplaceAll("\n"+body, "\n", "\n    ")), 0o600); err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			run(t.Context(), append(strings.Fields(c.command), path, "--kafka", "3.9"), &out, &out)
			return out.String()
		}
		sound := output("")
		if !strings.Contains(sound, "converter") {
			t.Fatalf("%s: want the sound file to be read, got:\n%s", name, sound)
		}
		for _, slip := range c.slips {
			if out := output(slip); strings.Contains(out, secret) || out == sound {
				t.Errorf("%s with %q: want the mistake to be reported without the secret, got:\n%s", name, slip, out)
			}
		}
	}
}

func TestConvertListsASecretWithAnUnusualNameByItsLine(t *testing.T) {
	t.Parallel()
	keys := []string{
		"source.cluster.my.callback.credential", "east.my.callback.credential", "foo.token.value", "east->west.foo.token.value", "west.producer.pin",
		"east->west.pin", "east->west.transforms.mask.salt", "east->west.value.converter.seed", "replication.policy.login",
	}
	path := filepath.Join(t.TempDir(), "mm2.conf")
	for _, c := range [][2]string{{"=", "hunter2"}, {"=", "830174"}, {": ", "hunter2"}} { // with colons, the file is also valid YAML
		separator, secret := c[0], c[1]
		text := strings.ReplaceAll(strings.Join(keys, "="+secret+"\n")+"="+secret+"\n"+soundDedicated, "=", separator)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, format := range [][]string{nil, {"-o", "json"}} {
			var out bytes.Buffer
			run(t.Context(), append([]string{"config", "convert", path, "--flow", "east->west", "--kafka", "3.9"}, format...), &out, &out)
			if strings.Contains(out.String(), secret) {
				t.Errorf("the secret %s is printed:\n%s", secret, &out)
			}
			for i, key := range keys {
				if !strings.Contains(out.String(), fmt.Sprintf("(line %d)", i+1)) {
					t.Errorf("want %s to be listed with line %d:\n%s", key, i+1, &out)
				}
			}
		}
	}
}

// writtenFiles returns the content of all files in a directory that are not inputs.
func writtenFiles(t *testing.T, dir string, inputs map[string]string) string {
	t.Helper()
	var all []byte
	files := os.DirFS(dir)
	if err := fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		if _, input := inputs[path]; err != nil || input || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(files, path)
		all = append(all, data...)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return string(all)
}
