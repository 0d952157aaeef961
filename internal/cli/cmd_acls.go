package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// toolRight is an ACL that this program's own clients need, in its JSON form.
type toolRight struct {
	Cluster string `json:"cluster"` // source or target
	Right   string `json:"right"`
	For     string `json:"for"`
	Only    string `json:"only,omitempty"` // the one step that needs it
	Command string `json:"command"`
}

func (a *app) aclsCommand() *cobra.Command {
	missing := false
	cmd := a.step("acls", "List the ACLs that this program needs on both clusters",
		`acls prints the ACLs that this program's own clients need on each cluster. Each comes
with the command that grants it to the user in the client properties file. No broker is
contacted.

With --missing it connects to the brokers as that user, and prints only the missing
ACLs. Brokers do not report permissions on transactional ids. A step that fails with an
authorization error prints the missing ACLs too.

preflight checks the connector's ACLs (source/rights, target/rights).`,
		"", func(ctx context.Context) error { return a.acls(ctx, missing) })
	cmd.Flags().BoolVar(&missing, "missing", false, "ask the brokers, and print only the missing ACLs")
	return cmd
}

func (a *app) acls(ctx context.Context, missing bool) error {
	m, err := config.Read(a.file)
	if err != nil {
		return err
	}
	a.read = m
	source, target := a.toolRights()
	if missing {
		if source, _, err = lackingRights(ctx, m.SourceCluster, m.Source.Bootstrap, source); err != nil {
			return err
		}
		if target, _, err = lackingRights(ctx, m.TargetCluster, m.Target.Bootstrap, target); err != nil {
			return err
		}
	}
	rows := slices.Concat(a.rightsOf(m.SourceCluster, source), a.rightsOf(m.TargetCluster, target))
	if !missing { // brokers do not report permissions on topics that do not exist
		rows = append(rows, a.rehearsalRights()...)
	}
	err = a.printValue(struct {
		Rights []toolRight `json:"rights"`
	}{rows}, func(w io.Writer) { rightRows(w, rows) })
	n := 0
	for _, r := range rows {
		if r.Only == "" {
			n++
		}
	}
	if err == nil && missing && n > 0 {
		return &blockedError{Err: fmt.Errorf("acls: %d ACLs are missing", n), Next: []string{"acls", "--missing"}}
	}
	return err
}

func rightRows(w io.Writer, rows []toolRight) {
	if len(rows) == 0 {
		fmt.Fprintln(w, "the brokers report no missing ACLs")
	}
	for _, r := range rows {
		when := ""
		if r.Only != "" {
			when = " (only for " + r.Only + ")"
		}
		fmt.Fprintf(w, "%s: %s: %s%s\n  %s\n", r.Cluster, r.Right, r.For, when, r.Command)
	}
}

// toolRights returns the ACLs that the migration needs.
func (a *app) toolRights() (source, target []preflight.ToolRight) {
	m := a.read
	needs := preflight.ToolNeeds{Topics: a.names().Topics, Group: m.Positions.Group}
	if len(needs.Topics) == 0 {
		needs.Topics = plainTopics(m.Config["topics"])
	}
	for topic := range needs.Topics {
		if target, err := preflight.TargetTopic(m.Config, topic); err == nil {
			needs.Topics[topic] = target
		}
	}
	for _, topic := range []string{m.Connect.Topics.Config, m.Connect.Topics.Offset, m.Connect.Topics.Status} {
		if topic != "" {
			needs.ConnectTopics = append(needs.ConnectTopics, topic)
		}
	}
	if m.Lock.Kafka {
		needs.Lock = lock.KafkaID(m.Connector.Name)
	}
	return preflight.ToolRights(needs)
}

// plainTopics returns the plain names among the regexes of a connector's topics. Any other
// regex becomes a placeholder for the operator to fill in.
func plainTopics(patterns string) map[string]string {
	out := map[string]string{}
	for one := range strings.SplitSeq(patterns, ",") {
		name := strings.ReplaceAll(userfile.Trim(one), `\.`, ".")
		if offsetmap.ValidateTopic(name) != nil {
			name = "<TOPIC>"
		}
		out[name] = ""
	}
	return out
}

func (a *app) rightsOf(c config.Cluster, rights []preflight.ToolRight) []toolRight {
	out := make([]toolRight, 0, len(rights))
	for _, r := range rights {
		command := a.names().Fill(r.Allow(c.Side, c.Props.Principal()))
		out = append(out, toolRight{c.Side, r.String(), r.For, program.In(r.Only), strings.Trim(command, "`")})
	}
	return out
}

// lackingRights returns the ACLs that the cluster's user lacks, and those that the brokers do
// not report.
func lackingRights(ctx context.Context, c config.Cluster, bootstrap []string, rights []preflight.ToolRight) (lacking, unseen []preflight.ToolRight, err error) {
	client, err := kgo.NewClient(c.Options(bootstrap)...)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", c.Side, err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	lacking, unseen, err = preflight.LackingToolRights(ctx, client, rights)
	if hint := c.Props.Explain(err); hint != "" {
		return nil, nil, &config.ConnectError{Cluster: c, Err: err, Hint: hint}
	} else if err != nil {
		return nil, nil, fmt.Errorf("%s: read the user's permissions: %w", c.Side, err)
	}
	return lacking, unseen, nil
}

// unauthorized reports whether err is an authorization failure from a broker. It matches text,
// because findings hold the broker's answer as text.
func unauthorized(err error) bool {
	if whole, is := errors.AsType[shownError](err); is {
		err = whole.error
	}
	return strings.Contains(err.Error(), "_AUTHORIZATION_FAILED")
}

// tellLacking prints the missing ACLs after an authorization failure.
func (a *app) tellLacking(ctx context.Context) {
	if a.read == nil {
		return
	}
	source, target := a.toolRights()
	var perhaps []toolRight
	told := false
	for _, one := range []struct {
		c         config.Cluster
		bootstrap []string
		rights    []preflight.ToolRight
	}{{a.read.SourceCluster, a.read.Source.Bootstrap, source}, {a.read.TargetCluster, a.read.Target.Bootstrap, target}} {
		lacking, unseen, err := lackingRights(ctx, one.c, one.bootstrap, one.rights)
		if err != nil {
			a.note("could not determine the missing ACLs: %v; %s lists all required ACLs", err, a.command("acls"))
			continue
		}
		for _, r := range a.rightsOf(one.c, lacking) {
			a.note("missing ACL on the %s: %s: %s", r.Cluster, r.Right, r.Command)
			told = told || r.Only == ""
		}
		perhaps = append(perhaps, a.rightsOf(one.c, unseen)...)
	}
	for _, r := range perhaps {
		if !told {
			a.note("possibly missing ACL on the %s (brokers do not report this one): %s: %s", r.Cluster, r.Right, r.Command)
		}
	}
}
