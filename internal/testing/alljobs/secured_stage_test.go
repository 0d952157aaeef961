//go:build e2e

package alljobs

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file holds two clusters that deny by default. The source has SASL/PLAIN, and the target has TLS and SCRAM.
// The load and the count use another listener, on which they are super users.

const (
	source, target = "source", "target"
	storePassword  = "made-up-store"
)

// The users are the administrator, the job, the workers with their connectors, the program, and one that may read one topic.
var users = []string{"admin", "flink", "mm2", "tool", "narrow"}

func passwordOf(user string) string { return "made-up-" + user }

// A secured is a stage whose program, workers and jobs have only the ACLs that they were granted.
type secured struct {
	*stage
	flink   *flinklab.Session
	secrets map[string]string // of the workers' config provider
	door    *door
	// workerSettings are added to those of the worker. After its start, they are all of its settings.
	workerSettings lab.Properties
}

// newSecured starts the brokers. An empty version is the newest release.
func newSecured(t *testing.T, sourceVersion, targetVersion string) *secured {
	t.Helper()
	stores := t.TempDir()
	authority := lab.NewAuthority(t, "lab")
	broker := authority.Issue(t, target, "127.0.0.1")
	keystore, err := pkcs12.Modern.Encode(broker.Private, broker.Leaf, nil, storePassword)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(stores, "keystore.p12"), keystore, 0o600))
	passwords := map[string]string{}
	for _, user := range users {
		passwords[user] = passwordOf(user)
	}
	superUsers := lab.Properties{"super.users": "User:ANONYMOUS;User:admin"}
	s := &secured{secrets: map[string]string{}, stage: newStage(t, lab.Options{
		SourceVersion: sourceVersion, TargetVersion: targetVersion, BrokersOnly: true, Users: passwords, Source: superUsers, Target: superUsers,
		Listeners: []lab.Listener{{Name: "SCRAM", Protocol: "SASL_SSL", Properties: lab.Properties{
			"sasl.enabled.mechanisms": "SCRAM-SHA-512", "scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
			"ssl.keystore.type": "PKCS12", "ssl.keystore.location": filepath.Join(stores, "keystore.p12"), "ssl.keystore.password": storePassword,
		}}},
	})}
	root, err := x509.ParseCertificate(authority.DER())
	must(t, err)
	truststore, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{root}, storePassword)
	must(t, err)
	s.Write("truststore.p12", string(truststore))
	s.Write("connector-truststore.p12", string(truststore))
	s.door = openDoor(t, s.Source.Login)
	s.setTargetPasswords(passwords)
	for _, side := range []string{source, target} {
		for _, user := range users {
			var text strings.Builder
			for key, value := range collect.InOrder(s.login(side, user, passwordOf(user))) {
				fmt.Fprintf(&text, "%s=%s\n", key, value)
			}
			s.Write(side+"-"+user+".properties", text.String())
		}
		s.setSecret(side, "mm2", passwordOf("mm2"))
	}
	s.allow(s.Source, "flink", "--operation Read --topic * --group *")
	s.allow(s.Target, "flink", "--operation Write --operation Describe --topic * --transactional-id *", "--operation IdempotentWrite --cluster")
	return s
}

func (s *secured) path(file string) string { return filepath.Join(s.Dir, file) }

// login returns the properties of a client.
func (s *secured) login(side, user, password string) map[string]string {
	const modules = "org.apache.kafka.common.security."
	credentials := fmt.Sprintf(" required username=%q password=%q;", user, password)
	if side == source {
		return map[string]string{
			"bootstrap.servers": s.door.address, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
			"sasl.jaas.config": modules + "plain.PlainLoginModule" + credentials,
		}
	}
	return map[string]string{
		"bootstrap.servers": s.Target.Listeners["SCRAM"], "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
		"sasl.jaas.config":        modules + "scram.ScramLoginModule" + credentials,
		"ssl.truststore.location": s.path("truststore.p12"), "ssl.truststore.type": "PKCS12", "ssl.truststore.password": storePassword,
	}
}

// setSecret stores the connectors' login to a cluster in the workers' config provider.
func (s *secured) setSecret(side, user, password string) {
	s.secrets[side] = s.login(side, user, password)["sasl.jaas.config"]
	s.Write("secrets", fmt.Sprintf("source=%s\ntarget=%s\nstore=%s\n", s.secrets[source], s.secrets[target], storePassword))
}

// secret returns a reference to the workers' config provider.
func (s *secured) secret(key string) string { return "${file:" + s.path("secrets") + ":" + key + "}" }

func (s *secured) setTargetPasswords(passwords map[string]string) {
	s.T.Helper()
	var commands [][]string
	var changes []kadm.UpsertSCRAM
	for user, password := range passwords {
		commands = append(commands, configureUser(s.Target, user, "SCRAM-SHA-512=[password="+password+"]"))
		changes = append(changes, kadm.UpsertSCRAM{User: user, Mechanism: kadm.ScramSha512, Iterations: 4096, Password: password})
	}
	if s.Target.ZooKeeper != "" {
		lab.RunScripts(s.T, commands...)
		return
	}
	c := client(s.T, s.Target)
	defer c.Close()
	altered, err := kadm.NewClient(c).AlterUserSCRAMs(s.T.Context(), nil, changes)
	must(s.T, cmp.Or(err, altered.Error()))
}

// configureUser returns the kafka-configs.sh command that gives a user a setting in ZooKeeper.
func configureUser(b *lab.Broker, user, setting string) []string {
	return []string{"kafka.admin.ConfigCommand", "--zookeeper", b.ZooKeeper, "--alter", "--entity-type", "users", "--entity-name", user, "--add-config", setting}
}

// allow runs kafka-acls.sh once for each list of flags.
func (s *secured) allow(b *lab.Broker, user string, flags ...string) {
	s.T.Helper()
	var commands [][]string
	for _, some := range flags {
		commands = append(commands, strings.Fields("kafka.admin.AclCommand --bootstrap-server "+b.Bootstrap+" --add --allow-principal User:"+user+" "+some))
	}
	lab.RunScripts(s.T, commands...)
}

// grant runs the output of the acls command in a shell, as the administrator.
func (s *secured) grant(script string) {
	s.T.Helper()
	shell := exec.CommandContext(s.T.Context(), "bash", "-ec", `kafka-acls.sh() { local IFS=$'\t'; echo "kafka.admin.AclCommand$IFS$*"; }`+"\n"+script)
	shell.Env = append(os.Environ(), "SOURCE_ADMIN_PROPERTIES="+s.path("source-admin.properties"), "TARGET_ADMIN_PROPERTIES="+s.path("target-admin.properties"))
	lines, err := shell.Output()
	must(s.T, err)
	var commands [][]string
	for line := range strings.Lines(string(lines)) {
		commands = append(commands, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
	}
	lab.RunScripts(s.T, commands...)
}

func loginFlags(user string) []string {
	return []string{"--source-properties", "source-" + user + ".properties", "--target-properties", "target-" + user + ".properties", "--connect-principal", "User:mm2"}
}

// startJobs follows the manual up to init. It grants the printed ACLs, and starts a worker with Connect's defaults, and the jobs.
func (s *secured) startJobs(jobs ...*job) {
	s.T.Helper()
	var topics []string
	for _, j := range jobs {
		topics = append(topics, j.From)
	}
	s.grant(s.Run(0, append([]string{
		"acls", "--topics", strings.Join(topics, ","), "--connect-group", "connect", "--connect-topics", "connect-configs,connect-offsets,connect-status",
	}, loginFlags("tool")...)...).Stdout)

	worker := lab.Properties{"config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider"}
	login := s.login(target, "mm2", "")
	login["sasl.jaas.config"] = s.secret(target)
	for key, value := range login {
		for _, prefix := range []string{"", "producer.", "consumer.", "admin."} {
			worker[prefix+key] = value
		}
	}
	maps.Copy(worker, s.workerSettings)
	s.workerSettings = worker
	s.Worker = s.StartWorker(s.T, lab.WorkerOptions{Group: "connect", Properties: worker, OffsetFlushInterval: time.Minute})

	s.flink = flinklab.StartSession(s.T, flinklab.Flink1Tables)
	for _, j := range jobs {
		consumer := s.login(source, "flink", passwordOf("flink"))
		maps.Copy(consumer, j.Consumer)
		j.Consumer, j.Producer = consumer, s.login(target, "flink", passwordOf("flink"))
		j.Source, j.Target = j.Consumer["bootstrap.servers"], j.Producer["bootstrap.servers"]
		j.Parallelism, j.CheckpointInterval = 1, time.Minute
		if j.Guarantee == offsetmap.SinkExactlyOnce {
			j.CheckpointInterval = 2 * time.Second
		}
		j.flink = &flink{Session: s.flink}
		j.id = s.flink.Submit(s.T, j.Copy)
	}
	s.count(routesOf(jobs...))
}

// initFlags returns the flags of init for one of the program's users.
func (s *secured) initFlags(user string) []string {
	return append(loginFlags(user), "--flink", s.flink.URL, "--connect", s.Worker.RESTURL,
		"--source-security", "sasl.jaas.config="+s.secret(source), "--target-security", "sasl.jaas.config="+s.secret(target),
		"--target-security", "ssl.truststore.location="+s.path("connector-truststore.p12"), "--target-security", "ssl.truststore.type=PKCS12",
		"--target-security", "ssl.truststore.password="+s.secret("store"))
}

// describe writes the migrations of all jobs. None of them may need a waiver.
func (s *secured) describe(jobs ...*job) {
	s.T.Helper()
	s.Run(0, append([]string{"-f", directory, "init", "--all"}, s.initFlags("tool")...)...)
	s.Attest(filepath.Join(directory, "shared.yaml"))
	s.Write(filepath.Join(directory, "shared.yaml"), s.Read(filepath.Join(directory, "shared.yaml"))+"window: 1s\n")
	if written, waivers := s.migrations(directory), s.waive(directory); len(written) != len(jobs) || waivers > 0 {
		s.T.Fatalf("init has written %q with %d waivers, want a migration for each job and no waiver", written, waivers)
	}
}

// dirOf returns the directory of a job's migration.
func dirOf(j *job) string { return filepath.Join(directory, "copy-"+j.From) }

// approval runs the dry run of a command, and returns the arguments that approve it.
func (s *secured) approval(dir, command string) []string {
	s.T.Helper()
	return []string{"-f", dir, command, "--by", "li", "--approve", s.Digest(s.Run(0, "-f", dir, command, "--dry-run"))}
}

// checkCount requires every record of the routes exactly once.
func (s *secured) checkCount(routes ...route) {
	s.T.Helper()
	got := s.count(routes)
	s.T.Logf("independent count: %+v", got)
	if got.duplicated+got.foreign > 0 {
		s.T.Errorf("the independent count is %+v, want every record once", got)
	}
}

// says requires texts in an output, and no password.
func (s *secured) says(o lab.Output, texts ...string) {
	s.T.Helper()
	all := strings.Join(strings.Fields(o.Stdout+" "+o.Stderr), " ")
	for _, text := range texts {
		if !strings.Contains(all, text) {
			s.T.Errorf("the output lacks %q", text)
		}
	}
	if strings.Contains(all, "made-up-") {
		s.T.Error("the output has a password")
	}
}

// pausesIn returns the exact pauses that a cutover has printed, in seconds.
func pausesIn(t testing.TB, o lab.Output) (pauses []float64) {
	t.Helper()
	for _, match := range regexp.MustCompile(`Copying paused for ([\d.]+) s`).FindAllStringSubmatch(o.Stdout, -1) {
		seconds, err := strconv.ParseFloat(match[1], 64)
		must(t, err)
		pauses = append(pauses, seconds)
	}
	return pauses
}

// A door is a bootstrap address that can be shut for the connectors alone, as a firewall may be.
type door struct {
	address string
	isShut  atomic.Bool
}

func openDoor(t testing.TB, broker string) *door {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	d := &door{address: listener.Addr().String()}
	pass := func(client net.Conn) {
		defer client.Close()
		first := make([]byte, 1024)
		const shortestRequest = 14
		n, _ := io.ReadAtLeast(client, first, shortestRequest)
		if d.isShut.Load() && bytes.Contains(first[:n], []byte("replication-")) { // the client ids of MirrorMaker 2
			return
		}
		server, err := new(net.Dialer).DialContext(t.Context(), "tcp", broker)
		if err != nil {
			return
		}
		go func() {
			defer server.Close()
			io.Copy(server, io.MultiReader(bytes.NewReader(first[:n]), client))
		}()
		io.Copy(client, server)
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go pass(client)
		}
	}()
	return d
}
