//go:build e2e

package cli

import (
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

var showTranscript = flag.Bool("transcript", false, "print the newcomer's migration as it runs")

// newcomer is the integration environment of testdata/newcomer.txtar.
type newcomer struct {
	t              testing.TB
	screen         io.Writer
	source, target *securedCluster
	lab            *lab.Lab
	worker         *lab.Worker
	li             string // the operator's certificate and key, in PEM
	mounted        string // the directory of the worker's secrets
}

// TestAWholeMigrationOverSASLSSL runs a newcomer's session against real brokers and a real worker.
// The program and the worker reach both clusters only by SASL_SSL. The program has only the ACLs
// that it asked for. A second script then runs compare on another connector's copy. In addition
// to the commands of TestScripts, the scripts have:
//
//	say TEXT  a heading of the transcript
//	grant     runs the kafka-acls.sh commands that the program has printed
//	allow     runs kafka-acls.sh --add with these arguments on both clusters
//	drained   waits until a stopped connector has no task left
//	restart   stops the worker, starts it, and waits for the connector's tasks
func TestAWholeMigrationOverSASLSSL(t *testing.T) {
	lab.Require(t, lab.JVM)
	n := &newcomer{screen: io.Discard}
	if *showTranscript {
		n.screen = os.Stdout
	}
	fmt.Fprintf(n.screen, "Starting two brokers and a Connect worker of Kafka %s, with SASL_SSL and ACLs. The first run fetches their jars.\n", lab.DefaultVersion)
	n.start(t)
	commands := map[string]func(*testscript.TestScript, bool, []string){
		"topic": topicCommand, "copied": copiedCommand, "produce": produceCommand, "clusterstate": clusterStateCommand, "stored": storedCommand,
		"fill": fillCommand, "edit": editCommand, "attest": attestCommand, "answers": answersCommand, "status": statusCommand,
		"expire": expireCommand, "planted": plantedCommand, "mirror": mirrorCommand, "connector": connectorCommand, "setoffset": setOffsetCommand,
		"runbook": n.runbook, "grant": n.grant, "allow": n.allow, "restart": n.restart, "drained": n.drained,
		"say": func(_ *testscript.TestScript, _ bool, args []string) {
			fmt.Fprintf(n.screen, "\n\n=== %s\n", strings.Join(args, " "))
		},
	}
	for _, name := range []string{"newcomer", "compare-real"} { // one after the other, on the same JVMs
		t.Run(name, func(t *testing.T) {
			testscript.Run(t, testscript.Params{Files: []string{"testdata/" + name + ".txtar"}, RequireExplicitExec: true, Setup: n.setup, Cmds: commands})
		})
		n.screen = io.Discard // the transcript shows only the migration
	}
}

func (n *newcomer) start(t *testing.T) {
	t.Helper()
	authority := lab.NewAuthority(t, "authority")
	listener := authority.TLS(authority.Issue(t, "broker", "127.0.0.1"))
	listener["sasl.enabled.mechanisms"] = "SCRAM-SHA-512"
	listener["scram-sha-512.sasl.jaas.config"] = scramModule + " required;"
	guarded := lab.Properties{"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
	l := lab.Start(t, lab.Options{Listeners: []lab.Listener{{Name: "SECURE", Protocol: "SASL_SSL", Properties: listener}}, Source: guarded, Target: guarded, BrokersOnly: true})
	n.t, n.source, n.target, n.mounted = t, openSecured(t, l.Source), openSecured(t, l.Target), t.TempDir()
	li := authority.Issue(t, "li")
	n.lab, n.li = l, li.Cert+li.Key
	if err := errors.Join(
		os.WriteFile(filepath.Join(n.mounted, "ca.pem"), []byte(authority.PEM), 0o600),
		os.WriteFile(filepath.Join(n.mounted, "worker.secrets"), []byte("password="+workerSecret+"\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	n.worker = securedWorker(t, l, n.mounted, authority)
}

func (n *newcomer) setup(e *testscript.Env) error {
	l := n.lab
	fixtures, err := filepath.Abs("../../flinkstate/testdata/savepoints")
	if err := errors.Join(err,
		os.WriteFile(filepath.Join(e.WorkDir, "li.pem"), []byte(n.li), 0o600),
		os.CopyFS(filepath.Join(e.WorkDir, "savepoint"), os.DirFS(filepath.Join(fixtures, "flink-1.20-stop-p2", "savepoint"))),
	); err != nil {
		return err
	}
	for name, value := range map[string]string{
		"FIXTURES": fixtures, "TESTDATA": fixtures, "CONNECT": n.worker.RESTURL, "WORKER": n.worker.HTTPSURL, "SOURCE": l.Source.Listeners["SECURE"], "TARGET": l.Target.Listeners["SECURE"],
		"SOURCE_ID": lab.SourceClusterID, "TARGET_ID": lab.TargetClusterID, "PASSWORD": loginSecret,
		"CA": filepath.Join(n.mounted, "ca.pem"), "LOGIN": workerLogin(n.mounted)["sasl.jaas.config"],
	} {
		e.Setenv(name, value)
	}
	e.Values[key] = &story{stage: &stage{
		source: &side{client: n.source.client, admin: n.source.admin}, target: &side{client: n.target.client, admin: n.target.admin},
		workerURL: n.worker.RESTURL,
	}}
	return nil
}

// runbook also checks that the program prints and writes no secret.
func (n *newcomer) runbook(ts *testscript.TestScript, neg bool, args []string) {
	words := []string{"$ runbook"}
	for _, arg := range args {
		if len(args) > 12 && strings.HasPrefix(arg, "--") {
			words = append(words, "\\\n   ")
		}
		words = append(words, escape.Argument(arg))
	}
	typed := strings.Join(words, " ")
	var said strings.Builder
	storyOf(ts).shown = io.MultiWriter(n.screen, &said)
	fmt.Fprintf(n.screen, "\n%s\n", typed)
	runbookCommand(ts, neg, args)

	secret := func(text string) bool {
		return strings.Contains(text, loginSecret) || strings.Contains(text, workerSecret)
	}
	if secret(said.String()) {
		ts.Fatalf("the output tells a secret")
	}
	ts.Check(fs.WalkDir(os.DirFS(ts.MkAbs(".")), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) == ".properties" {
			return err
		}
		if text := ts.ReadFile(path); secret(text) || strings.HasPrefix(path, "state/") && strings.Contains(text, "ScramLoginModule") {
			return fmt.Errorf("%s holds what only the properties are to hold", path)
		}
		return nil
	}))
}

func (n *newcomer) grant(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 0, "grant")
	for text := range strings.Lines(ts.ReadFile("stdout")) {
		if _, command, found := strings.Cut(text, "kafka-acls.sh "); found {
			on := n.target
			if strings.Contains(command, "SOURCE_ADMIN_PROPERTIES") {
				on = n.source
			}
			on.grant(n.t, command)
		}
	}
}

func (n *newcomer) allow(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) > 0, "allow ARGS...")
	n.source.grant(n.t, strings.Join(args, " "))
	n.target.grant(n.t, strings.Join(args, " "))
}

// drained is needed because tasks still copy for a moment after their connector reports STOPPED.
func (n *newcomer) drained(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1, "drained CONNECTOR")
	workers, err := connectrest.New(n.worker.RESTURL)
	ts.Check(err)
	defer workers.CloseIdleConnections()
	ctx, cancel := within()
	defer cancel()
	for ; ; time.Sleep(50 * time.Millisecond) {
		status, err := workers.Status(ctx, args[0])
		if ts.Check(err); len(status.Tasks) == 0 {
			return
		}
	}
}

func (n *newcomer) restart(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 0, "restart")
	n.worker.Stop(n.t)
	n.worker.Start(n.t)
	workers, err := connectrest.New(n.worker.RESTURL)
	ts.Check(err)
	defer workers.CloseIdleConnections()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		status, err := workers.Status(n.t.Context(), "flink-to-mm2")
		running := err == nil && status.Connector.State == connectrest.StateRunning && len(status.Tasks) > 0
		for _, task := range status.Tasks {
			running = running && task.State == connectrest.StateRunning
		}
		if running {
			return
		}
		if time.Now().After(deadline) {
			ts.Fatalf("the tasks do not run again: %v, %v", status, err)
		}
	}
}

const (
	loginSecret  = "hunter2-of-the-tool"
	workerSecret = "hunter3-of-the-worker"
	scramModule  = "org.apache.kafka.common.security.scram.ScramLoginModule"
)

// securedCluster is a lab broker. The test connects in PLAINTEXT, as a super user. The program and
// the worker connect by SASL_SSL, with the ACLs that they were granted.
type securedCluster struct {
	*lab.Broker
	client *kgo.Client
	admin  *kadm.Client
}

func openSecured(t testing.TB, b *lab.Broker) *securedCluster {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Bootstrap), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	c := &securedCluster{b, client, kadm.NewClient(client)}
	altered, err := c.admin.AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{
		{User: "tool", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: loginSecret}, {User: "mm2", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: workerSecret},
	})
	if err := errors.Join(err, altered.Error()); err != nil {
		t.Fatal(err)
	}
	c.grant(t, "--allow-principal User:mm2 --operation All --topic orders",
		"--allow-principal User:mm2 --operation All --resource-pattern-type prefixed --topic secured-", "--allow-principal User:mm2 --operation All --group *",
		"--allow-principal User:mm2 --operation All --transactional-id *", "--allow-principal User:mm2 --operation All --cluster")
	return c
}

// grant does what kafka-acls.sh --add does with the same arguments.
func (c *securedCluster) grant(t testing.TB, lines ...string) {
	t.Helper()
	for _, line := range lines {
		b := kadm.NewACLs().AllowHosts("*").ResourcePatternType(kadm.ACLPatternLiteral)
		var ops []kadm.ACLOperation
		args := strings.Fields(strings.ReplaceAll(line, "'", ""))
		for i, arg := range args {
			switch arg {
			case "--allow-principal":
				b.Allow(args[i+1])
			case "--operation":
				op, err := kmsg.ParseACLOperation(args[i+1])
				if err != nil {
					t.Fatal(err)
				}
				ops = append(ops, op)
			case "prefixed":
				b.ResourcePatternType(kadm.ACLPatternPrefixed)
			case "--topic":
				b.Topics(args[i+1])
			case "--group":
				b.Groups(args[i+1])
			case "--transactional-id":
				b.TransactionalIDs(args[i+1])
			case "--cluster":
				b.Clusters()
			}
		}
		made, err := c.admin.CreateACLs(t.Context(), b.Operations(ops...))
		for _, one := range made {
			err = errors.Join(err, one.Err)
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		for deadline := time.Now().Add(time.Minute); !c.knows(t, b); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("the broker does not learn of %s", line)
			}
		}
	}
}

// knows reports whether the broker has received the ACLs from its controller.
func (c *securedCluster) knows(t testing.TB, b *kadm.ACLBuilder) bool {
	t.Helper()
	all, err := c.admin.DescribeACLs(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	return !slices.ContainsFunc(all, func(r kadm.DescribeACLsResult) bool { return len(r.Described) == 0 })
}

// workerLogin is how worker and connector reach both clusters. Only the worker resolves the
// reference.
func workerLogin(dir string) map[string]string {
	return map[string]string{
		"security.protocol": "SASL_SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": filepath.Join(dir, "ca.pem"), "sasl.mechanism": "SCRAM-SHA-512",
		"sasl.jaas.config": scramModule + ` required username="mm2" password="${file:` + filepath.Join(dir, "worker.secrets") + `:password}";`,
	}
}

func securedWorker(t testing.TB, l *lab.Lab, dir string, authority *lab.Authority) *lab.Worker {
	t.Helper()
	properties := lab.Properties{
		"offset.flush.timeout.ms": "2000", "scheduled.rebalance.max.delay.ms": "0",
		"config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
	}
	for key, value := range workerLogin(dir) {
		for _, client := range []string{"", "producer.", "consumer.", "admin."} {
			properties[client+key] = value
		}
	}
	// Jetty reads no PEM.
	own := authority.Issue(t, "worker", "127.0.0.1")
	ca, err := x509.ParseCertificate(authority.DER())
	if err != nil {
		t.Fatal(err)
	}
	keys, keysErr := pkcs12.Modern2023.Encode(own.Private, own.Leaf, nil, workerSecret)
	trusted, trustedErr := pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{ca}, workerSecret)
	https := lab.Properties{"ssl.client.auth": "required"}
	for store, content := range map[string][]byte{"ssl.keystore": keys, "ssl.truststore": trusted} {
		file := filepath.Join(dir, store)
		if err := errors.Join(keysErr, trustedErr, os.WriteFile(file, content, 0o600)); err != nil {
			t.Fatal(err)
		}
		https[store+".type"], https[store+".location"], https[store+".password"] = "PKCS12", file, workerSecret
	}
	return l.StartWorker(t, lab.WorkerOptions{HTTPS: https, Bootstrap: l.Target.Listeners["SECURE"], Group: "secured", Properties: properties, OffsetFlushInterval: time.Second})
}
