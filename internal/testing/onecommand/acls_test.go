//go:build e2e

package onecommand

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const (
	scramListener = "SCRAM"
	scramPassword = "correct-horse"
	workerGroup   = "secured"
)

// aclCases start without any ACL, and grant once what the acls command prints.
func aclCases() []jobCase {
	return []jobCase{
		{name: "acls", versions: []string{flink1}, secured: true, job: flinklab.Copy{Kind: flinklab.SQLRaw}, routes: []route{{".a", ".a"}, {".b", ".b_dr"}}, do: grantAndRollBack},
		{name: "acls-pattern", versions: []string{flink1}, secured: true, job: flinklab.Copy{Pattern: `\..*`}, routes: []route{{".a", ".a"}}, do: grantAndAddATopic},
	}
}

// secured returns a site with its own brokers, which enforce ACLs, and no worker. The users li and mm2
// log in with SCRAM. The test and the Flink job do not log in, and are super users.
func secured(t testing.TB, s lab.Site) lab.Site {
	t.Helper()
	listener := lab.Listener{Name: scramListener, Protocol: "SASL_PLAINTEXT", Properties: lab.Properties{
		"sasl.enabled.mechanisms":        "SCRAM-SHA-512",
		"scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
	}}
	guarded := lab.Properties{"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
	l := lab.Start(t, lab.Options{Listeners: []lab.Listener{listener}, Source: guarded, Target: guarded, BrokersOnly: true})
	for _, broker := range []*lab.Broker{l.Source, l.Target} {
		c := client(t, broker)
		defer c.Close()
		altered, err := kadm.NewClient(c).AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{
			{User: "li", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: scramPassword},
			{User: "mm2", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: scramPassword},
		})
		must(t, errors.Join(err, altered.Error()))
	}
	s.Lab = l
	return s
}

func grantAndRollBack(m *migration) {
	kept, renamed := m.routes[0], m.routes[1]
	m.prepareWithACLs([]string{"--topics", kept.from, "--rename", renamed.from + "=" + renamed.to}, nil)
	m.migrateWithACLs()
	m.Run(0, "-f", "migration.yaml", "rollback", "--rewrite-savepoint", "back", "--flink-stopped", "stopped-with-savepoint", "--reason", "the cutover stopped it", "--by", "li")
	m.job.Restore = filepath.Join(m.Dir, "back")
	m.session.Submit(m.T, m.job)
	m.count()
}

// grantAndAddATopic leaves it to the connector to create the later topic on the target. At first, the
// connector has some of its ACLs only for the topic that exists.
func grantAndAddATopic(m *migration) {
	pattern := []string{"--topic-pattern", m.job.Pattern}
	m.prepareWithACLs(pattern, pattern)
	m.narrowACL(m.Source, kadm.OpDescribeConfigs)
	m.narrowACL(m.Target, kadm.OpCreate)
	m.expect(m.Run(3, cutover("--dry-run")...).All(), "source/rights", "DescribeConfigs on topic:"+m.prefix, "target/rights", "Create on topic:"+m.prefix)
	m.grant(m.Run(3, "-f", "migration.yaml", "acls", "--missing").Stdout)
	m.migrateWithACLs()
	later := m.prefix + ".later"
	m.addSource(route{later, later})
	m.expect(m.Run(0, "-f", "migration.yaml", "watch", "-o", "wide").Stdout, later+"-5")
	m.count()
}

// narrowACL replaces the connector's ACL for the topics of the pattern with one for the first topic.
func (m *migration) narrowACL(broker *lab.Broker, op kadm.ACLOperation) {
	m.T.Helper()
	c := client(m.T, broker)
	defer c.Close()
	wide := kadm.NewACLs().Allow("User:mm2").AllowHosts().Topics(m.prefix + ".").ResourcePatternType(kadm.ACLPatternPrefixed).Operations(op)
	results, err := kadm.NewClient(c).DeleteACLs(m.T.Context(), wide)
	if err != nil || len(results) != 1 || len(results[0].Deleted) != 1 {
		m.T.Fatalf("deleted %+v (%v), want one ACL for %s", results, err, op)
	}
	// A broker applies changes in order, so the wide ACL is gone when the new one is there.
	createACLs(m.T, broker, []string{"--allow-principal", "User:mm2", "--operation", op.String(), "--topic", m.routes[0].from})
}

// prepareWithACLs grants the ACLs that the program prints for the topic flags, starts a worker, and
// writes the migration file. initFlags are added to those of init.
func (m *migration) prepareWithACLs(topicFlags, initFlags []string) {
	var logins []string
	for side, broker := range map[string]*lab.Broker{"source": m.Source, "target": m.Target} {
		text := []byte("bootstrap.servers=" + broker.Listeners[scramListener] + "\n")
		for key, value := range flinklab.SCRAM("SCRAM-SHA-512", "li", scramPassword) {
			text = fmt.Appendf(text, "%s=%s\n", key, value)
		}
		must(m.T, os.WriteFile(filepath.Join(m.Dir, side+".properties"), text, 0o600))
		logins = append(logins, "--"+side+"-properties", side+".properties")
	}
	job := slices.Concat(logins, []string{"--flink", m.flink, "--job", m.job.Name})
	page := m.Run(0, append([]string{"assess"}, job...)...).Stdout
	if m.expect(page, "the source's ACLs do not let this user describe topic", "the acls command"); strings.Contains(page, "does not have") {
		m.T.Error("assess says that a topic is missing, although it is only hidden")
	}

	workers := []string{"--connect-group", workerGroup, "--connect-topics", fmt.Sprintf("%s-configs,%[1]s-offsets,%[1]s-status", workerGroup)}
	acls := slices.Concat([]string{"acls", "--connect-principal", "User:mm2", "--group", m.job.Name}, workers, logins, topicFlags)
	script, missing := m.Run(0, acls...).Stdout, m.Run(3, append(acls, "--missing")...).Stdout
	if !slices.Equal(slices.Sorted(strings.Lines(script)), slices.Sorted(strings.Lines(missing))) {
		m.T.Error("the brokers have no ACL, but --missing does not print all of them")
	}
	m.grant(script)

	login := m.startSecuredWorker()
	connector := []string{"--connect", m.Worker.RESTURL, "--connect-principal", "User:mm2", "--source-security", login, "--target-security", login}
	m.Run(0, slices.Concat([]string{"init", "--group", m.job.Name}, connector, job, initFlags)...)
	m.attest()
	m.Edit(migrationFile, "flushTimeout: 30s", "flushTimeout: 2s")
}

// migrateWithACLs runs every step up to the proof. No ACL may be missing.
func (m *migration) migrateWithACLs() {
	m.expect(m.Run(0, "-f", "migration.yaml", "acls", "--missing").Stdout, "no missing ACLs")
	m.Run(0, "-f", "migration.yaml", "rehearse")
	draft := m.Run(0, cutover("--dry-run")...)
	if text := draft.All(); strings.Contains(text, "AUTHORIZATION_FAILED") || strings.Contains(text, "/rights") {
		m.T.Error("the dry run has a finding about ACLs")
	}
	m.approve(m.Digest(draft))
	m.awaitCopying()
	m.Run(0, "-f", "migration.yaml", "watch")
}

// startSecuredWorker starts a worker that logs in as mm2, and returns the connector's login for init.
func (m *migration) startSecuredWorker() string {
	secrets := filepath.Join(m.T.TempDir(), "secrets")
	properties := lab.Properties{
		"offset.flush.timeout.ms": "2000", "config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
	}
	login := flinklab.SCRAM("SCRAM-SHA-512", "mm2", scramPassword)
	for key, value := range login {
		for _, prefix := range []string{"", "producer.", "consumer.", "admin."} {
			properties[prefix+key] = value
		}
	}
	must(m.T, os.WriteFile(secrets, []byte("jaas="+login["sasl.jaas.config"]+"\n"), 0o600))
	m.Worker = m.StartWorker(m.T, lab.WorkerOptions{Bootstrap: m.Target.Listeners[scramListener], Group: workerGroup, Properties: properties, OffsetFlushInterval: time.Second})
	return "sasl.jaas.config=${file:" + secrets + ":jaas}"
}

// grant runs the script in a shell, as an administrator would. In place of kafka-acls.sh, which takes
// seconds to start, a function prints its arguments, and the test creates those ACLs.
func (m *migration) grant(script string) {
	const tool = `kafka-acls.sh() { printf '%s\t' "$@"; echo; }` + "\n"
	shell := exec.CommandContext(m.T.Context(), "bash", "-euc", tool+script)
	shell.Env = append(os.Environ(), "SOURCE_ADMIN_PROPERTIES=source admin", "TARGET_ADMIN_PROPERTIES=target admin")
	out, err := shell.CombinedOutput()
	if err != nil {
		m.T.Fatalf("the script fails: %v\n%s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		args := strings.Split(strings.TrimSpace(line), "\t")
		brokers := map[string]*lab.Broker{"source admin": m.Source, "target admin": m.Target}
		broker := brokers[args[3]]
		if broker == nil || !slices.Equal(args[:5], []string{"--bootstrap-server", broker.Listeners[scramListener], "--command-config", args[3], "--add"}) {
			m.T.Fatalf("%q does not add an ACL as the cluster's administrator", args)
		}
		createACLs(m.T, broker, args[5:])
	}
}

// createACLs does what kafka-acls.sh --add does with the arguments, and waits until the broker has the ACLs.
func createACLs(t testing.TB, broker *lab.Broker, args []string) {
	t.Helper()
	acls := kadm.NewACLs().AllowHosts("*").ResourcePatternType(kadm.ACLPatternLiteral)
	var operations []kadm.ACLOperation
	for i := 0; i < len(args); i += 2 {
		switch args[i] {
		case "--allow-principal":
			acls.Allow(args[i+1])
		case "--operation":
			op, err := kmsg.ParseACLOperation(args[i+1])
			must(t, err)
			operations = append(operations, op)
		case "--resource-pattern-type":
			pattern, err := kmsg.ParseACLResourcePatternType(args[i+1])
			must(t, err)
			acls.ResourcePatternType(pattern)
		case "--topic":
			acls.Topics(args[i+1])
		case "--group":
			acls.Groups(args[i+1])
		case "--transactional-id":
			acls.TransactionalIDs(args[i+1])
		case "--cluster":
			acls.Clusters()
			i--
		default:
			t.Fatalf("%q has an unknown argument: %s", args, args[i])
		}
	}
	c := client(t, broker)
	defer c.Close()
	admin := kadm.NewClient(c)
	created, err := admin.CreateACLs(t.Context(), acls.Operations(operations...))
	for _, one := range created {
		err = errors.Join(err, one.Err)
	}
	must(t, err)
	harness.Await(t, "the ACLs", func() bool {
		all, err := admin.DescribeACLs(t.Context(), acls)
		return err == nil && !slices.ContainsFunc(all, func(r kadm.DescribeACLsResult) bool { return len(r.Described) == 0 })
	})
}
