package preflight

import (
	"regexp"
	"strings"
)

// forLibrary rewords a remedy for a caller of the library. A remedy is written once, with the
// program's commands and the fields of migration.yaml, which a Go program does not have.
func forLibrary(remedy string) string {
	remedy = attestInFile.ReplaceAllStringFunc(remedy, func(text string) string {
		m := attestInFile.FindStringSubmatch(text)
		return "Set Attestations." + exported(m[1]) + " to the value " + m[2] + ", with By and Reason."
	})
	remedy = confirmInFile.ReplaceAllStringFunc(remedy, func(text string) string {
		return "Confirmations." + exported(confirmInFile.FindStringSubmatch(text)[1]) + ", with By and Reason"
	})
	return libraryTerms.Replace(remedy)
}

func exported(field string) string { return strings.ToUpper(field[:1]) + field[1:] }

var (
	attestInFile  = regexp.MustCompile(`Under "attest" in the migration file, write (\w+): \{value: (\w+), [^}]*\}\. If attest\.by [^.]*\.`)
	confirmInFile = regexp.MustCompile(`(\w+) under attest\.confirm, with by and reason`)
)

// withFile begins a command that reads the migration file.
const withFile = "`" + programName + " -f <MIGRATION> "

// libraryTerms maps the program's terms to the library's. A phrase comes before its prefixes.
var libraryTerms = strings.NewReplacer(
	withFile+"acls`", "workspace.ACLs",
	withFile+"apply`", "Migration.Apply",
	withFile+"assess`", "assess.Job",
	withFile+"create`", "Migration.Create",
	withFile+"plan`", "Migration.MakePlan",
	withFile+"plan --replace`", "Migration.MakePlan",
	withFile+"preflight`", "Migration.Preflight",
	withFile+"rollback`", "Migration.Rollback",
	withFile+"rollback --commit-group <RETURN-GROUP> --flink-stopped <END> --reason <TEXT>`", "set FlinkStopped in workspace.RollbackOptions, or in a GroupFailback",
	withFile+"rollback --form initializer`", "Migration.Failback with journal.FormInitializer",
	withFile+"rollback --form old-savepoint`", "Migration.Rollback and then Migration.Failback with journal.FormOldSavepoint",
	withFile+"show` prints its location", "The plan's Body.Savepoint has its location",
	withFile+"show` prints the next command", "Migration.Status gives the next step",
	withFile+"status`", "Migration.Status",
	withFile+"watch`", "Migration.Watch",
	withFile+"widen`", "Migration.Reconfigure",
	"`flinkmm2 config convert`", "preflight.ConvertFlow",
	"`flinkmm2 inspect --savepoint <DIR>`", "Source.Clusters of the snapshot",
	"the create command", "Migration.Create",
	"the preflight command", "Migration.Preflight",
	"the start command", "Migration.Start",

	"In place of --commit-group you can use --rewrite-savepoint <FOLDER> or --form initializer", "SavepointFailback and Failback have the same field",
	"rollback --form initializer", "Migration.Failback with journal.FormInitializer",
	"rollback --rewrite-savepoint or --commit-group", "Migration.RewriteSavepoint or Migration.CommitBoundary",
	"with --from <FOLDER>", "as SavepointFailback.From",
	"run lint with --mirror", "set LintOptions.Mirror",

	"(under accept: check, scope, by, reason)", "(an offsetmap.Acceptance)",
	`the field "earlier" in the migration file`, "PlanRequest.Earlier",
	`under "earlier" in the migration file`, "in PlanRequest.Earlier",
	`under "boundary" in the migration file`, "migration.WithDeliveryBounds",
	`set "window" in the migration file`, "use migration.WithObservationWindow",
	`"positions" in the migration file`, "migration.WithPredecessor",
	"positions.from: savepoint", "PlanRequest.Snapshot",
	"Set positions.cluster in the migration file", "Use Snapshot.InCluster to limit the savepoint",
	"positions.groupWindow", "migration.WithGroupWindow",
	"remove positions.group from the migration file", "leave PlanRequest.Group empty",
	"remove positions.group", "leave PlanRequest.Group empty",
	"rename in the migration file, as in rename: {pay: pay_dr}", "Config.Rename",
	"topics in the migration file", "topics in Config.Topics",
	"that config in the migration file", "that config in Config.ConnectorConfig",
	"settings into the migration file", "settings into Config.ConnectorConfig",
	"If the file is correct", "If Config.ConnectorConfig is correct",
	"set connector.resource in the migration file to the KafkaConnector or KafkaMirrorMaker2", "name the KafkaConnector or KafkaMirrorMaker2 with migration.WithConnectorResource or Setup.ConnectorResource",
	"connector.resource and kubernetes.context in the migration file", "the resource and the Kubernetes cluster of migration.WithConnectorResource",
	"state.dir", "Config.Journal",
	"connect.calm in the migration file", "migration.WithRebalanceWindow",
	"connect.topics in the migration file", "migration.WithConnectTopics",
	"the principals under connect in the migration file", "the principals with migration.WithPrincipals",
	"connect.urls", "the addresses of Config.Connect",
	"the address (connect.urls)", "the address in Config.Connect",
	"flink.rest and flink.job in the migration file", "the server and the job with migration.WithFlink",
	"the address (flink.rest), the credentials (flink.user, flink.tokenFile) or the certificates (flink.caFile, flink.certFile)", "or the address, credentials or certificates of the client in migration.WithFlink",
	"Set flink.resource to the job's resource", "Name the job's resource with migration.WithFlinkOperator",
	"flink.job", "Job.ID",
	"flink.name", "Job.Name",
)
