package workspace_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func aclSetup(t *testing.T) workspace.ACLSetup {
	t.Helper()
	login := filepath.Join(t.TempDir(), "li.properties")
	const text = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" +
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="li" password="secret";`
	if err := os.WriteFile(login, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return workspace.ACLSetup{
		Source: workspace.Cluster{Bootstrap: []string{"a:9092"}, Properties: login}, Target: workspace.Cluster{Bootstrap: []string{"b:9092"}, Properties: login},
		ConnectPrincipal: "User:mm2",
	}
}

func described(acls []preflight.ACL) (lines []string) {
	for _, acl := range acls {
		lines = append(lines, fmt.Sprintf("%s %s: %s", acl.Cluster, acl.Principal, acl))
	}
	return lines
}

func TestACLsNeedNeitherAFileNorABroker(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(*workspace.ACLSetup)
		want   []string
	}{
		"renamed topics": {func(s *workspace.ACLSetup) {
			s.Topics, s.Rename, s.ConnectSourcePrincipal = []string{"eu.orders"}, map[string]string{"pay": "pay_dr"}, "User:reader"
		}, []string{
			"source User:li: Describe and Read and DescribeConfigs on topic:pay", "target User:li: Describe and Read and DescribeConfigs on topic:pay_dr",
			"source User:reader: Describe and Read on topic:eu.orders", "target User:mm2: Describe and Write on topic:eu.orders", "target User:mm2: Describe and Write on topic:pay_dr",
			"target User:mm2: Write and Create on topic:mm2-offset-syncs.source.internal", "target User:mm2: Write on topic:flinkmm2-rehearsal-*",
			"target User:li: Create and Read and Write and DescribeConfigs on topic:mm2-flinkmm2.internal",
		}},
		"a pattern with an alias": {func(s *workspace.ACLSetup) {
			s.TopicPattern, s.Naming, s.SourceAlias = `x\..*`, preflight.AliasInFront, "old"
		}, []string{
			"source User:li: Describe and Read and DescribeConfigs on topic:x.*", "target User:li: Describe and Read and DescribeConfigs on topic:old.x.*",
			"source User:mm2: Describe and Read and DescribeConfigs on topic:x.*", "target User:mm2: Describe and Write and Create and Alter on topic:old.x.*",
		}},
		"a pattern without a prefix": {func(s *workspace.ACLSetup) { s.TopicPattern = ".*-events" }, []string{"target User:mm2: Describe and Write and Create and Alter on topic:*"}},
		"new workers": {func(s *workspace.ACLSetup) {
			s.Topics, s.ConnectTopics = []string{"orders"}, preflight.ConnectTopics{Config: "c", Offset: "o", Status: "s"}
		}, []string{"target User:mm2: Read on group:workers", "target User:mm2: Read and Write on topic:o", "target User:mm2: Alter on topic:orders"}},
	} {
		setup := aclSetup(t)
		tc.change(&setup)
		acls, err := workspace.ACLs(t.Context(), setup, workspace.ACLOptions{ConnectGroup: "workers"})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, want := range tc.want {
			if got := described(acls); !slices.Contains(got, want) {
				t.Errorf("%s: %q is not among\n%s", name, want, strings.Join(got, "\n"))
			}
		}
		for _, acl := range acls {
			admin := `--command-config "$` + strings.ToUpper(acl.Cluster) + `_ADMIN_PROPERTIES" --add --allow-principal ` + acl.Principal + " "
			if !strings.Contains(acl.Command, admin) || strings.Contains(acl.Command, "<") || strings.Contains(acl.Command, "prefixed") != acl.Prefixed {
				t.Errorf("%s: an administrator cannot paste %s", name, acl.Command)
			}
		}
	}
}

func TestACLsNameTheWrongFields(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*workspace.ACLSetup){
		"ACLSetup.Topics: missing":           func(s *workspace.ACLSetup) { s.Topics = nil },
		"ACLSetup.Topics: ":                  func(s *workspace.ACLSetup) { s.Topics = []string{"a b"} },
		"ACLSetup.TopicPattern: ":            func(s *workspace.ACLSetup) { s.TopicPattern = "x(" },
		"ACLSetup.ConnectPrincipal: \"mm2\"": func(s *workspace.ACLSetup) { s.ConnectPrincipal = "mm2" },
		"ACLSetup.Target.Bootstrap: missing": func(s *workspace.ACLSetup) { s.Target = workspace.Cluster{} },
	} {
		setup := aclSetup(t)
		setup.Topics = []string{"orders"}
		change(&setup)
		if _, err := workspace.ACLs(t.Context(), setup, workspace.ACLOptions{}); migration.ExitStatus(err) != 2 || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a usage error with %q", err, want)
		}
	}
}

func TestWorkspace_ACLsWereAllKnownBeforeInit(t *testing.T) {
	f := startJob(t)
	setup := f.setup()
	setup.ConnectPrincipal = "User:mm2"
	o := workspace.ACLOptions{Principal: "User:li"}
	before, err := workspace.ACLs(t.Context(), workspace.ACLSetup{Source: setup.Source, Target: setup.Target, Topics: []string{"orders"}, ConnectPrincipal: "User:mm2"}, o)
	f.must(err)
	f.initialize(setup)
	after, err := f.open().ACLs(t.Context(), o)
	f.must(err)
	if !slices.Contains(described(after), "target User:mm2: Describe and Write on topic:orders") {
		t.Errorf("the connector's ACL is not among %q", described(after))
	}
	for _, acl := range described(after) {
		if !slices.Contains(described(before), acl) {
			t.Errorf("%s was not known before Init", acl)
		}
	}
}

// A grant of new ACLs on the copied topics would make the acceptance fail.
func TestWorkspace_ACLsOfAPatternAreTheSameAfterTheCutover(t *testing.T) {
	f := startJob(t)
	setup := f.setup()
	setup.TopicPattern = "ord.*"
	f.initialize(setup)
	w := f.open()
	before, err := w.ACLs(t.Context(), workspace.ACLOptions{})
	f.must(err)
	f.cutover(w, workspace.CutoverOptions{})
	after, err := w.ACLs(t.Context(), workspace.ACLOptions{})
	f.must(err)
	if !slices.Equal(described(after), described(before)) {
		t.Errorf("got %q, want %q", described(after), described(before))
	}
}
