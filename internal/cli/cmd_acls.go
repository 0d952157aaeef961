package cli

import (
	"context"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/kube/kubeclient"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// aclRow is an ACL in its JSON form.
type aclRow struct {
	Cluster   string `json:"cluster"` // source or target
	Principal string `json:"principal"`
	Right     string `json:"right"`
	For       string `json:"for"`
	Only      string `json:"only,omitempty"` // the one step or case that needs it
	Command   string `json:"command"`
}

// aclFlags describe the migration if there is no migration file.
type aclFlags struct {
	setup                  workspace.ACLSetup
	renames, connectTopics []string
}

func (a *app) aclsCommand() *cobra.Command {
	var f aclFlags
	var o workspace.ACLOptions
	cmd := a.step("acls", "Print the ACLs that this program, the connector and the workers need",
		`acls prints every ACL of a migration as a kafka-acls.sh command. It needs no permission,
and contacts no broker. Before init, describe the migration with flags. Afterwards, give
the migration file, or a directory of migrations, with -f.

The output is a shell script for an administrator, who first sets SOURCE_ADMIN_PROPERTIES
and TARGET_ADMIN_PROPERTIES to the properties files of an administrator's login.

Workers that are running have the ACLs for their group and their topics. For new workers,
give --connect-group and --connect-topics. The ACLs for exactly-once support need them too.

ACLs match only prefixes, so --topic-pattern covers every topic that begins like the
pattern. A pattern without a fixed beginning covers all topics.

With --missing, acls connects to the brokers, and prints only the missing ACLs. It exits
with status 3 if one of them is always needed. No API shows super users, so the connector's
ACLs count as missing for one. A step that fails with an authorization error prints this
program's missing ACLs too.`,
		"", func(ctx context.Context) error { return a.acls(ctx, f, o) })
	cmd.Example = "  {program} acls --source-properties source.properties --target-properties target.properties \\\n" +
		"    --topics orders --rename pay=pay_dr --connect-principal User:mm2\n" +
		"  {program} -f migration.yaml acls --missing"
	flags, setup := cmd.Flags(), &f.setup
	flags.BoolVar(&o.Missing, "missing", false, "ask the brokers, and print only the missing ACLs")
	flags.StringVar(&o.Principal, "principal", "", "this program's Kafka principal (default the user in each properties file)")
	flags.StringVar(&o.ConnectGroup, "connect-group", "", "the workers' group.id")
	clusterFlags(flags, "source", &setup.Source.Bootstrap, &setup.Source.Properties)
	clusterFlags(flags, "target", &setup.Target.Bootstrap, &setup.Target.Properties)
	flags.StringSliceVar(&setup.Topics, "topics", nil, "the topics that the job reads")
	flags.StringSliceVar(&f.renames, "rename", nil, "SOURCE=TARGET: a topic that the job copies to another name")
	flags.StringVar(&setup.TopicPattern, "topic-pattern", "", "the job's topic pattern, a Java regex")
	flags.StringVar((*string)(&setup.Naming), "naming", "", "keep or alias: how topics are named on the target (default keep)")
	flags.StringVar(&setup.SourceAlias, "source-alias", "", "the source cluster's alias (default source)")
	flags.StringVar(&setup.Group, "group", "", "the job's consumer group")
	flags.StringVar(&setup.ConnectPrincipal, "connect-principal", "", "the Kafka principal of the workers and the connector, such as User:mm2")
	flags.StringVar(&setup.ConnectSourcePrincipal, "connect-source-principal", "", "the connector's principal on the source (default --connect-principal)")
	flags.StringSliceVar(&f.connectTopics, "connect-topics", nil, "CONFIG,OFFSET,STATUS: the workers' three internal topics")
	return cmd
}

// parsed returns the setup that the flags describe.
func (f aclFlags) parsed() (workspace.ACLSetup, error) {
	s := f.setup
	if names := f.connectTopics; len(names) == 3 {
		s.ConnectTopics = preflight.ConnectTopics{Config: names[0], Offset: names[1], Status: names[2]}
	} else if len(names) > 0 {
		return s, hint.Usagef("--connect-topics: want three topics, as in connect-configs,connect-offsets,connect-status")
	}
	var err error
	s.Rename, err = parseRename(f.renames)
	return s, err
}

// readACLs returns the ACLs of the migration that the file or the flags describe.
func (a *app) readACLs(ctx context.Context, f aclFlags, o workspace.ACLOptions) ([]preflight.ACL, error) {
	described := !reflect.ValueOf(f).IsZero()
	if described {
		a.ignoreExportedFile()
	}
	switch {
	case described && a.file != "":
		return nil, hint.Usagef("-f names the clusters, the topics, the connector and its principal: leave out either -f or those flags")
	case described:
		setup, err := f.parsed()
		if err != nil {
			return nil, err
		}
		return workspace.ACLs(ctx, setup, o)
	case a.isSet:
		return a.set().ACLs(ctx, o)
	case a.file == "":
		return nil, hint.Usagef("give a migration file with -f. Before init, give --source-properties, --target-properties, --topics and --connect-principal instead")
	}
	w, err := workspace.Open(a.file, workspace.Options{Kubernetes: kubeclient.Open})
	if err != nil {
		return nil, err
	}
	defer w.Close()
	return w.ACLs(ctx, o)
}

func (a *app) acls(ctx context.Context, f aclFlags, o workspace.ACLOptions) error {
	acls, err := a.readACLs(ctx, f, o)
	if err != nil {
		return err
	}
	var rows []aclRow
	needed := 0
	for _, acl := range acls {
		rows = append(rows, aclRow{acl.Cluster, acl.Principal, acl.String(), acl.For, onlyFor(acl), acl.Command})
		if acl.Only == "" {
			needed++
		}
	}
	if err := a.printValue(map[string][]aclRow{"rights": rows}, func(w io.Writer) { aclScript(w, rows) }); err != nil {
		return err
	}
	for _, unknown := range [][2]string{
		{preflight.UnknownPrincipal, "the properties do not show this program's principal: give --principal"},
		{preflight.UnknownConnectPrincipal, "the connector's config does not show its principal: set connect.principal"},
	} {
		if slices.ContainsFunc(rows, func(r aclRow) bool { return r.Principal == unknown[0] }) {
			a.note("note: %s", unknown[1])
		}
	}
	if slices.ContainsFunc(acls, func(acl preflight.ACL) bool { return strings.Contains(acl.Name, "<") }) {
		a.note("note: some ACLs have a placeholder for a setting of the workers: give --connect-group, and set connect.topics")
	}
	if o.Missing && needed > 0 {
		return hint.Blockedf("acls: %s missing", english.Phrase(needed, "ACL is", "ACLs are"))
	}
	return nil
}

// onlyFor names the one step or case that needs an ACL, under the name by which the program was called.
func onlyFor(acl preflight.ACL) string {
	if step, isStep := strings.CutPrefix(acl.Only, program.Default+" "); isStep {
		return program.Name + " " + step
	}
	return acl.Only
}

// aclScript prints commands and comments that a shell can run.
func aclScript(w io.Writer, rows []aclRow) {
	for _, variable := range []string{preflight.SourceAdminVariable, preflight.TargetAdminVariable} {
		if slices.ContainsFunc(rows, func(r aclRow) bool { return strings.Contains(r.Command, variable) }) {
			fmt.Fprintf(w, "# First set %s to the properties file of a user who may change ACLs.\n", variable)
		}
	}
	aclCommands(w, rows)
}

func aclCommands(w io.Writer, rows []aclRow) {
	if len(rows) == 0 {
		fmt.Fprintln(w, "# the brokers report no missing ACLs")
	}
	for _, r := range rows {
		comment := fmt.Sprintf("# %s: %s: %s", r.Cluster, r.Right, r.For)
		if r.Only != "" {
			comment += " (only for " + r.Only + ")"
		}
		tables.Line(w, comment)
		fmt.Fprintln(w, r.Command)
	}
}

// unauthorized reports whether err is an authorization failure from a broker. It looks for the name
// of Kafka's error code, because findings hold the broker's answer only as text.
func unauthorized(err error) bool {
	return strings.Contains(err.Error(), "_AUTHORIZATION_FAILED")
}

// printMissingACLs prints this program's missing ACLs after an authorization failure.
func (a *app) printMissingACLs(ctx context.Context) {
	if a.read == nil {
		return
	}
	var possible []preflight.ACL
	explained := false
	for _, c := range session.RequiredACLs(a.read, "", "") {
		c.Own = slices.DeleteFunc(c.Own, forRehearsal) // rehearse prints its own
		c.Own = slices.DeleteFunc(c.Own, forState)     // no step of a cutover needs it
		missing, unreported, err := c.MissingOwn(ctx)
		if err != nil {
			a.note("could not determine the missing ACLs: %v; {run:acls} lists all required ACLs", err)
			continue
		}
		for _, acl := range missing {
			a.note("missing ACL on the %s: %s: %s", acl.Cluster, acl, acl.Command)
			explained = explained || acl.Only == ""
		}
		possible = append(possible, unreported...)
	}
	for _, acl := range possible {
		if !explained {
			a.note("possibly missing ACL on the %s (brokers do not report this one): %s: %s", acl.Cluster, acl, acl.Command)
		}
	}
	if explained {
		a.note("hint: {run:acls} prints all ACLs at once, with those of the connector")
	}
}

func forRehearsal(acl preflight.ACL) bool { return acl.Only == session.ForRehearsal }

func forState(acl preflight.ACL) bool { return acl.Only == session.ForState }

// printRehearsalACLs prints the ACLs for the scratch topics.
func (a *app) printRehearsalACLs() {
	for _, c := range session.RequiredACLs(a.read, "", "") {
		for _, acl := range slices.Concat(c.Own, c.Connect) {
			if forRehearsal(acl) {
				a.note("a rehearsal needs this ACL on the target: %s: %s", acl, acl.Command)
			}
		}
	}
}
