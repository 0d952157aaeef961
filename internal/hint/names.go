package hint

import (
	"cmp"
	"slices"
	"strings"
)

// goSteps gives the Go name of each step. The key is the beginning of the program's arguments, and
// the longest key counts. The chart runs the same arguments as its value step.
var goSteps = map[string]string{
	"accept":                         "Workspace.Accept",
	"acls":                           "workspace.ACLs",
	"apply":                          "Migration.Apply",
	"assess":                         "assess.Job",
	"config convert":                 "preflight.ConvertFlow",
	"continue":                       "Migration.ResumeWave",
	"create":                         "Migration.Create",
	"cutover":                        "Workspace.Cutover",
	"cutover --dry-run":              "Workspace.DryRun",
	"explain":                        "preflight.Explain",
	"init":                           "workspace.Init",
	"inspect":                        "the Sources of the flinkstate.Snapshot",
	"offsets":                        "Migration.RecordPositions",
	"plan":                           "Migration.MakePlan",
	"preflight":                      "Migration.Preflight",
	"rehearse":                       "Workspace.Rehearse",
	"restore":                        "Migration.Restore",
	"rollback":                       "Migration.Rollback",
	"rollback --commit-group":        "Migration.CommitBoundary",
	"rollback --form initializer":    "Migration.Failback with journal.FormInitializer",
	"rollback --form old-savepoint":  "Migration.Rollback and then Migration.Failback with journal.FormOldSavepoint",
	"rollback --rewrite-savepoint":   "Migration.RewriteSavepoint",
	"show":                           "Workspace.Plan",
	"start":                          "Migration.Start",
	"status":                         "Migration.Status",
	"unlock":                         "lock.Kafka.Break",
	"verify":                         "Migration.Verify",
	"watch":                          "Migration.Watch",
	"watch --acknowledge-duplicates": "Migration.AcknowledgeDuplicates",
	"watch --after-restart":          "Migration.AfterRestart",
	"watch --mark-restart":           "Migration.MarkRestart",
	"widen":                          "Migration.Reconfigure",
}

// settings gives each setting's name in Go, in the program, in the chart, and for a command without -f. An empty or missing
// name is the key itself, so a field that has the same name everywhere needs no row.
var settings = map[string][4]string{
	// Fields of migration.yaml. The chart's values have the same names.
	"boundary":              {"migration.WithDeliveryBounds"},
	"connect.calm":          {"migration.WithRebalanceWindow"},
	"connect.principal":     {"migration.WithPrincipals"},
	"connect.topics":        {"migration.WithConnectTopics"},
	"connect.urls":          {"Config.Connect"},
	"connector.file":        {"Config.ConnectorConfig"},
	"connector.name":        {"Config.Connector"},
	"connector.resource":    {"migration.WithConnectorResource"},
	"earlier":               {"PlanRequest.Earlier"},
	"flink.job":             {"Job.ID"},
	"flink.name":            {"Job.Name"},
	"flink.resource":        {"migration.WithFlinkOperator"},
	"flink.rest":            {"migration.WithFlink"},
	"positions":             {"migration.WithPredecessor"},
	"positions.cluster":     {"Snapshot.InCluster", 3: "--cluster"},
	"positions.operator":    {"the selector of the source", 3: "--operator"},
	"positions.pathMap":     {"flinkstate.WithPathMap", 3: "--path-map"},
	"positions.group":       {"PlanRequest.Group"},
	"positions.groupWindow": {"migration.WithGroupWindow"},
	"positions.savepoint":   {"PlanRequest.Snapshot", 3: "--savepoint"},
	"rename":                {"Config.Rename"},
	"state.dir":             {"Config.Journal"},
	"topics":                {"Config.Topics"},
	"window":                {"migration.WithObservationWindow"},

	// The access to a worker.
	"connect.caFile":   {"the TLS config of the client", "caFile" + nextToURLs, "connect.caFile", "--connect-ca-file"},
	"connect.certFile": {"the TLS config of the client", "certFile and keyFile" + nextToURLs, "connect.certFile and connect.keyFile", "--connect-cert-file and --connect-key-file"},
	"connect.user": {
		"the options of connectrest.New", "user and passwordFile, or tokenFile" + nextToURLs, "connect.user and connect.passwordFile, or connect.tokenFile",
		"--connect-user and --connect-password-file, or --connect-token-file",
	},

	// What init and the chart's first Job start from.
	"Setup.Connect":                  {"", "--connect", "connect.urls"},
	"Setup.Connector":                {"", "--name", "connector.name"},
	"Setup.ConnectorResource":        {"", "--connector-resource", "connector.resource"},
	"Setup.Flink":                    {"", "--flink", "flink.rest"},
	"Setup.FlinkLogin":               {"", "the --flink-* flags", "flink"},
	"Setup.FlinkResource":            {"", "--flink-resource", "flink.resource"},
	"Setup.Group":                    {"", "--group", "positions.group"},
	"Setup.Isolation":                {"", "--isolation", "attest.isolation"},
	"Setup.Job":                      {"", "--job", "flink.job"},
	"Setup.Naming":                   {"", "--naming", "generate.naming"},
	"Setup.Operator":                 {"", "--operator", "positions.operator"},
	"Setup.PathMap":                  {"", "--path-map", "positions.pathMap"},
	"Setup.Rename":                   {"", "--rename", "rename"},
	"Setup.Savepoint":                {"", "--savepoint", "generate.savepoint"},
	"Setup.SavepointDir":             {"", "--savepoint-dir", "flink.savepointDir"},
	"Setup.Source":                   {"", "the --source-* flags", "source"},
	"Setup.Source.Bootstrap":         {"", "--source-bootstrap", "source.bootstrap"},
	"Setup.Source.ConnectorSecurity": {"", "--source-security", "generate.sourceSecurity"},
	"Setup.Source.Properties":        {"", "--source-properties", "source.security"},
	"Setup.SourceAlias":              {"", "--source-alias", "generate.sourceAlias"},
	"Setup.Target":                   {"", "the --target-* flags", "target"},
	"Setup.Target.Bootstrap":         {"", "--target-bootstrap", "target.bootstrap"},
	"Setup.Target.ConnectorSecurity": {"", "--target-security", "generate.targetSecurity"},
	"Setup.Target.Properties":        {"", "--target-properties", "target.security"},
	"Setup.Tasks":                    {"", "--tasks", "generate.tasks"},
	"Setup.TopicPattern":             {"", "--topic-pattern", "generate.topicPattern"},
	"Setup.Topics":                   {"", "--topics", "topics"},
	"Setup.WorkersOnSource":          {"", "--workers-on-source", "the connector's config in connector.file"},

	// What acls starts from, before there is a migration file.
	"ACLOptions.Principal":            {"", "--principal", "--principal"},
	"ACLSetup.ConnectPrincipal":       {"", "--connect-principal"},
	"ACLSetup.ConnectSourcePrincipal": {"", "--connect-source-principal"},
	"ACLSetup.ConnectTopics":          {"", "--connect-topics"},
	"ACLSetup.Naming":                 {"", "--naming"},
	"ACLSetup.Source.Bootstrap":       {"", "--source-bootstrap"},
	"ACLSetup.Target.Bootstrap":       {"", "--target-bootstrap"},
	"ACLSetup.TopicPattern":           {"", "--topic-pattern"},
	"ACLSetup.Topics":                 {"", "--topics"},
}

const nextToURLs = ", next to connect.urls or wherever the migration file names this worker"

// facts gives the words for {the:KEY} if the reader does not know the migration.
var facts = map[string]string{
	"file":       "the migration file",
	"plan":       "the plan",
	"put-config": "connectrest.Client.ReplaceConfig",
	"source":     "<SOURCE>",
}

func (r Reader) setting(key string) string {
	names := settings[key]
	if r.NoFile && names[3] != "" {
		return names[3]
	}
	return cmp.Or(names[r.Audience], key)
}

func (r Reader) field(f Field) string {
	if r.Audience == ForGo {
		return string(f)
	}
	return cmp.Or(settings[string(f)][r.Audience], string(f))
}

// step returns the reader's name for a step. A step that Go does not have is named as a command.
func (r Reader) step(s Step) string {
	if r.Audience != ForGo {
		return r.Command(s)
	}
	for n := len(s); n > 0; n-- {
		if name, known := goSteps[strings.Join(s[:n], " ")]; known {
			return name
		}
	}
	return "the command " + strings.Join(s, " ")
}

// readsFile reports whether the step needs -f.
func (s Step) readsFile() bool {
	if len(s) == 0 {
		return true
	}
	ownSavepoint := s[0] == "inspect" && len(s) > 1
	return !ownSavepoint && !slices.Contains(s, "--help") && !slices.Contains([]string{"audit", "compare", "config", "explain", "init"}, s[0])
}
