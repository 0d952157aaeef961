// Package preflight finds the reasons why a migration could lose, duplicate or
// misplace records, before anything is written or started.
//
// It works in two calls. [Probe.SurveyFor] reads facts from both clusters, the Connect
// worker, the connector and, if a server is configured, Flink. It also searches the target
// for the last records that the job has read. It never fails: a
// value that cannot be read becomes an unknown fact that carries the error. [Judge]
// is a pure function. It compares the facts with the [Question] (the Flink job's offsets,
// the attestations and the waivers) and returns a decision for every partition and a
// finding for every problem.
//
//	question, err := preflight.QuestionOf(savepoint, "")
//	question.Attestations = attested // what only a person knows; see [Facts.Attest]
//	facts := probe.SurveyFor(ctx, question)
//	question.Attestations = facts.Attest(question)
//	report := preflight.Judge(facts, question)
//	plan, err := report.Plan(preflight.PlanOptions{Tool: tool}) // the error lists every blocking finding
//
// The connector must exist and be STOPPED, unless [Question.Running] is set. Without a connector,
// connector/absent blocks and the boundary checks are not asked, even if Question.Config is set.
// The search covers only the last records before C, so it does not find an earlier loss.
//
// The example of [Probe.SurveyFor] is complete, from the savepoint to the finding of a lost record. The
// program examples/steps continues with the plan, up to the proof.
// [Probe.Observe] is faster, for reading the state again between two steps, but it skips the checks
// against loss. A report that is made from its facts has the warning boundary/not-looked-at.
//
// In this package, C is the offset of the next record that the Flink job would have read
// from a partition. MirrorMaker 2 starts copying at C.
//
// # Checks
//
// A check has an id such as "config/reset-rule", a severity, and texts that say what it
// examines, why that matters and how to fix a finding. [Checks] lists all checks,
// including those that package offsetmap and the steps after planning report. [Explain]
// returns one check by id. You can pass your own [Check] values to Judge.
//
// A remedy contains commands between backticks, with placeholders such as <TOPIC>.
// [RemedyFor] fills the placeholders from a finding and from the migration's [Names], so
// that the command can be pasted. A placeholder stays if its value is unknown. An error
// prints the wording of [Remedies], which names Go methods and options in place of the
// program's commands and YAML.
//
// A check that could not run produces a blocking finding with Unmade set. A waiver for
// such a finding must name the check id and the full scope. The values that the plan
// records (cluster ids, offset ranges, the connector's config, the stored offsets) must
// be known, and cannot be waived.
//
// If a source of evidence is not configured, a warning says what is not proven. Without
// a Flink server, only an attestation says that the job has ended (flink/rest-not-asked).
// Without a savepoint, only an attestation says that the job does nothing but copy. If a
// server is configured but does not answer, the check counts as one that could not run.
//
// # Configs
//
// [Lint] checks a connector's config without a worker. [GenerateConfig] generates a
// config, with a reason for each key. [LintDriver] checks the properties file of
// connect-mirror-maker.sh (dedicated mode), in which each flow has three connectors. All
// three functions know the keys of Kafka 3.4 to 4.3.
//
// # Parts
//
// This package has the released types, the checks that need a cluster (check_*.go), and the order
// of the reads (probe*.go, survey.go). The packages below internal/ have the machinery: lint checks
// and generates configs, acl knows Kafka's ACLs, and probe sends the requests to brokers.
//
// # Limits
//
// The package writes nothing, and its reports contain no record payloads. If [GroupLook]
// has client options, the package reads the records between C and the group's committed
// offset, when there are few, to distinguish records from transaction markers. Other
// records are read only by the search for delivered records: see [DeliveryReader].
//
// The package does not decide C: Judge calls [offsetmap.Resolve] for that. It does not
// compare the live state with a sealed plan, except for the state of the Flink job
// ([Facts.AgainstPlan], [Facts.AgainstWave]). It cannot see what no API exposes: the
// worker's config file and log, the Flink job's code, and anything that could restart the
// job. Attestations cover those.
//
// # Guarantees
//
// Every finding carries an id from the catalog. Rows are returned only if no finding
// blocks. A finding never contains the value of a secret setting.
package preflight
