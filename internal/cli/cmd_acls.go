package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/shadow"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// aclRow is an ACL that this program's own clients need, in its JSON form.
type aclRow struct {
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
	var rows []aclRow
	for _, c := range session.RequiredACLs(m, a.names().Topics) {
		acls := c.Required
		if missing {
			if acls, _, err = c.Missing(ctx); err != nil {
				return err
			}
		}
		rows = append(rows, a.aclRows(c.Cluster, acls)...)
	}
	if !missing { // brokers do not report permissions on topics that do not exist
		rows = append(rows, a.rehearsalACLs()...)
	}
	err = a.printValue(struct {
		Rights []aclRow `json:"rights"`
	}{rows}, func(w io.Writer) { aclTable(w, rows) })
	n := 0
	for _, r := range rows {
		if r.Only == "" {
			n++
		}
	}
	if err == nil && missing && n > 0 {
		return &hint.BlockedError{Err: fmt.Errorf("acls: %s missing", english.Phrase(n, "ACL is", "ACLs are")), Next: []string{"acls", "--missing"}}
	}
	return err
}

func aclTable(w io.Writer, rows []aclRow) {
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

func (a *app) aclRows(c config.Cluster, acls []preflight.ToolRight) []aclRow {
	out := make([]aclRow, 0, len(acls))
	for _, r := range acls {
		command := a.names().Fill(r.Allow(c.Side, c.Props.Principal()))
		out = append(out, aclRow{c.Side, r.String(), r.For, program.In(r.Only), strings.Trim(command, "`")})
	}
	return out
}

// unauthorized reports whether err is an authorization failure from a broker. It matches text,
// because findings hold the broker's answer as text.
func unauthorized(err error) bool {
	if whole, is := errors.AsType[shownError](err); is {
		err = whole.error
	}
	return strings.Contains(err.Error(), "_AUTHORIZATION_FAILED")
}

// printMissingACLs prints the missing ACLs after an authorization failure.
func (a *app) printMissingACLs(ctx context.Context) {
	if a.read == nil {
		return
	}
	var possible []aclRow
	explained := false
	for _, c := range session.RequiredACLs(a.read, a.names().Topics) {
		missing, unreported, err := c.Missing(ctx)
		if err != nil {
			a.note("could not determine the missing ACLs: %v; %s lists all required ACLs", err, a.command("acls"))
			continue
		}
		for _, r := range a.aclRows(c.Cluster, missing) {
			a.note("missing ACL on the %s: %s: %s", r.Cluster, r.Right, r.Command)
			explained = explained || r.Only == ""
		}
		possible = append(possible, a.aclRows(c.Cluster, unreported)...)
	}
	for _, r := range possible {
		if !explained {
			a.note("possibly missing ACL on the %s (brokers do not report this one): %s: %s", r.Cluster, r.Right, r.Command)
		}
	}
}

// rehearsalACLs returns the ACLs for the scratch topics. They are prefixed ACLs, because the
// names differ each time.
func (a *app) rehearsalACLs() (all []aclRow) {
	m := a.read
	prefixes := []string{shadow.Prefix}
	if m.Config["emit.offset-syncs.enabled"] != "false" {
		prefixes = append(prefixes, shadow.SyncsPrefix)
	}
	for _, prefix := range prefixes {
		allow := func(principal, placeholder, purpose string, operations ...string) {
			if principal != "" {
				placeholder = escape.Argument(principal)
			}
			command := strings.Trim(a.names().Fill("`kafka-acls.sh --bootstrap-server <TARGET> --add`"), "`") + " --allow-principal " + placeholder +
				" --operation " + strings.Join(operations, " --operation ") + " --resource-pattern-type prefixed --topic " + prefix
			all = append(all, aclRow{"target", strings.Join(operations, " and ") + " on topic:" + prefix + "*", purpose, program.Name + " rehearse", command})
		}
		allow(m.TargetCluster.Props.Principal(), "<PRINCIPAL>", "scratch topics", "Create", "Delete", "Read", "DescribeConfigs")
		allow(m.Connect.Principal, "<CONNECT-PRINCIPAL>", "the connector's copies in scratch topics", "Write")
	}
	return all
}
