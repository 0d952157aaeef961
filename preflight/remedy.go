package preflight

import (
	"errors"

	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Blocked is like [offsetmap.Blocked], but adds the remedies of the built-in checks to the error.
func Blocked(findings []offsetmap.Finding) error {
	err := offsetmap.Blocked(findings)
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		blocked.Remedies = Remedies(findings)
	}
	return err
}

// Remedies returns the remedies for the findings by check id, with placeholders unfilled, as
// the library's errors print them. They name Go methods and options, where [RemediesFor] names
// the program's commands and the fields of its migration file.
//
// Some findings are normal after a plan was started. They get no remedy if
// journal/started is the only finding about the journal.
func Remedies(findings []offsetmap.Finding) map[string]string {
	return remedy.ByCheck(findings, hint.Go)
}

// Remedy describes how to fix the findings of a check.
type Remedy struct {
	Check string `json:"check"`
	// Scopes are the scopes of the findings that this remedy fixes.
	Scopes []string `json:"scopes"`
	// Text is the remedy. Commands in it are enclosed in backticks.
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// RemedyFor returns the remedy for a finding, with placeholders filled from the finding's scope
// and from n. The user must fill in any remaining placeholder, such as <OFFSET>. The result is
// empty if the check is not built in.
func RemedyFor(f offsetmap.Finding, n Names) string {
	if all := RemediesFor([]offsetmap.Finding{f}, n); len(all) > 0 {
		return all[0].Text
	}
	return ""
}

// RemediesFor returns the remedies for the findings in order, filled in as by [RemedyFor].
// Findings with the same check and the same remedy text share one [Remedy].
func RemediesFor(findings []offsetmap.Finding, n Names) []Remedy {
	out := []Remedy{}
	for _, r := range remedy.Names[Brokers](n).Filler().For(findings, remedy.Program) {
		out = append(out, Remedy(r))
	}
	return out
}

// Names holds a migration's values for the placeholders in remedies, such as <TOPIC>.
// If a field is empty, its placeholder stays in the text.
type Names struct {
	Source, Target Brokers
	// Worker is the base URL of a Connect worker. User and password are left out.
	Worker    string
	Connector string
	Alias     string // source.cluster.alias
	Group     string // the old job's consumer group
	Job       string // the old job's id
	Migration string // the file that the program is given with -f
	// Program replaces flinkmm2 at the start of a command, for a program that was invoked
	// under another name.
	Program string
	// Topics maps each source topic to its target name, or to "" if that name is unknown.
	// A finding's scope is recognized as a topic only if the topic is listed here.
	Topics map[string]string
}

// Brokers holds the arguments that Kafka's command-line tools need to reach a cluster.
type Brokers struct {
	Servers string // HOST:PORT, comma-separated
	// CommandConfig is the client properties file for --command-config. It is empty if the
	// tools need none. kafka-acls.sh gets [SourceAdminVariable] or [TargetAdminVariable] in its place.
	CommandConfig string
}

// Fill replaces the placeholders in text that apply to the whole migration. Text between
// backticks is a command, in which values are escaped for the shell, JSON or a URL as needed.
func (n Names) Fill(text string) string { return remedy.Names[Brokers](n).Filler().Fill(text) }

// The shell variables that name an administrator's properties files in a kafka-acls.sh command.
// The user who lacks an ACL cannot grant it.
const (
	SourceAdminVariable = remedy.SourceAdminVariable
	TargetAdminVariable = remedy.TargetAdminVariable
)
