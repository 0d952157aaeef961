package config

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"text/template"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// FileName is the name of a migration file in a directory of migrations.
const FileName = "migration.yaml"

// SharedFileName is the name of the file that the migrations of a directory share.
const SharedFileName = "shared.yaml"

// ConnectorFileName is the name of the connector config that is generated next to the migration file.
const ConnectorFileName = "connector.json"

// ManifestFileName is the name of a new KafkaConnector that is generated next to the migration file.
const ManifestFileName = "connector.yaml"

// MissingSecret takes the place of a secret in a generated config. A migration with this value cannot be read.
const MissingSecret = "TODO: a reference to a config provider" //nolint:gosec // it is no credential

// NeverOverwritten follows the name of a file that is in the way.
const NeverOverwritten = " exists, and init never overwrites a file: move it away, or put the migration file in another directory"

var (
	//go:embed migration.init.tmpl
	fileTemplate string
	//go:embed migration.sample.yaml
	sampleText string
)

// Generated holds what a new migration file says. F has what was found on the clusters.
type Generated[F any] struct {
	File     File
	Found    F
	Template preflight.Template
	// FlushTimeout is connect.flushTimeout.
	FlushTimeout time.Duration
	// Assessment is nil unless a running job was assessed.
	Assessment *assess.Result
	// ObservesRestart means that nobody has to attest autoRestartOff.
	ObservesRestart bool
	// Attest is nil if the attestations are left for a person to fill in.
	Attest *ShortAttest
	// Duplicates is the maxDuplicates to suggest.
	Duplicates int64
	// Manifest is the connector's resource, if that does not exist yet.
	Manifest string
	// HasOwnAttest writes the attestations, although there is a shared file.
	HasOwnAttest bool
	// UnknownTargets are the source topics whose target a person must name.
	UnknownTargets []string
	// OtherWriters names the jobs that may be the writers of those topics, in one line.
	OtherWriters string
	// AsksIsolation means that a person must state the isolation level.
	AsksIsolation bool
	// Blocking holds the findings that will block the dry run. Names fill in their fixes.
	Blocking []offsetmap.Finding
	Names    preflight.Names
}

// ShortAttest holds the attestations that no API can replace.
type ShortAttest struct {
	By             string
	AutoRestartOff bool
	MaxDuplicates  int64
}

// fileTemplates has the templates of all generated files. render replaces the function "path".
var fileTemplates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("migration").Funcs(template.FuncMap{
		"offersWaiver": remedy.OffersWaiver, "lines": remedy.Lines,
		"json": quoted, "path": filepath.Clean, "rest": restOfSample, "line": escape.Line, "fix": preflight.RemedyFor,
	}).Parse(fileTemplate))
})

// quoted encodes v as JSON. JSON is valid YAML, and YAML cannot misread a quoted string as another type.
func quoted(v any) (string, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // Strimzi's connectors have "->" in their names
	err := encoder.Encode(v)
	return string(escape.JSON(bytes.TrimSpace(text.Bytes()))), err
}

// render executes one of the templates for a file in dir, and creates that directory.
func render(name, dir string, data any) ([]byte, error) {
	form, err := fileTemplates().Clone()
	if err != nil {
		return nil, err
	}
	form.Funcs(template.FuncMap{"path": func(typed string) (string, error) { return seenFrom(dir, typed) }})
	var text bytes.Buffer
	if err := form.ExecuteTemplate(&text, name, data); err != nil {
		return nil, err
	}
	return text.Bytes(), os.MkdirAll(dir, 0o700)
}

// WriteShared writes the shared file of a directory of migrations, unless it exists. attest may be nil.
// It reports whether the file exists, and is not the one that it would write for these attestations.
func WriteShared(dir string, attest *ShortAttest) (differs bool, _ error) {
	path := filepath.Join(dir, SharedFileName)
	text, err := render("shared", dir, Generated[any]{Attest: attest, Duplicates: capacity.UsualDuplicates})
	if err != nil {
		return false, err
	}
	if !exists(path) {
		return false, localfs.WriteFile(path, text)
	}
	old, _ := os.ReadFile(path) // each migration reports a file that cannot be read
	return attest != nil && !bytes.Contains(old, text), nil
}

// InheritShared is for a migration whose file is not written yet. If the parent of its directory has a shared file,
// the migration names that file, and takes from it the settings of the clusters and the workers that it lacks.
// It returns the shared file.
func (m *Migration) InheritShared() (shared File, _ error) {
	const name = "../" + SharedFileName
	dir := filepath.Dir(m.Path)
	path := filepath.Join(dir, name)
	if !exists(path) {
		return shared, nil
	}
	if err := Decode(path, &shared); err != nil {
		return shared, err
	}
	shared.Connect.Resolve(dir)
	shared.Flink.Resolve(dir)
	resolveIn(dir, &shared.Source.Properties, &shared.Target.Properties)
	m.Shared = name
	inheritCluster(&m.Source, shared.Source)
	inheritCluster(&m.Target, shared.Target)
	inheritConnect(&m.Connect, shared.Connect)
	m.Kube.Context = cmp.Or(m.Kube.Context, shared.Kube.Context)
	return shared, nil
}

// InheritDrain gives a migration whose file is not written yet the drain of its shared file, if it names one.
// The dry run reports a shared file that is not valid.
func (m *Migration) InheritDrain() {
	var shared File
	if m.Shared != "" && Decode(filepath.Join(filepath.Dir(m.Path), m.Shared), &shared) == nil {
		m.Drain = shared.Drain
		m.checkDrain(new(Problems))
	}
}

func inheritCluster(c *ClusterSection, shared ClusterSection) {
	if len(c.Bootstrap) == 0 {
		c.Bootstrap = shared.Bootstrap
	}
	c.Properties = cmp.Or(c.Properties, shared.Properties)
}

func inheritConnect(c *ConnectSection, shared ConnectSection) {
	if len(c.URLs) == 0 {
		c.URLs = shared.URLs
	}
	c.Principal = cmp.Or(c.Principal, shared.Principal)
	inheritAccess(&c.Access, shared.Access)
}

// InheritFlink takes the settings of the Flink cluster that the migration lacks from a shared file.
func (m *Migration) InheritFlink(shared FlinkSection) {
	f := &m.Flink
	f.REST = cmp.Or(f.REST, shared.REST)
	f.SavepointDir = cmp.Or(f.SavepointDir, shared.SavepointDir)
	inheritAccess(&f.Access, shared.Access)
}

func inheritAccess(c *Access, shared Access) {
	c.User = cmp.Or(c.User, shared.User)
	c.PasswordFile = cmp.Or(c.PasswordFile, shared.PasswordFile)
	c.TokenFile = cmp.Or(c.TokenFile, shared.TokenFile)
	c.CAFile = cmp.Or(c.CAFile, shared.CAFile)
	c.CertFile = cmp.Or(c.CertFile, shared.CertFile)
	c.KeyFile = cmp.Or(c.KeyFile, shared.KeyFile)
}

// Write writes the migration file and the connector's config or manifest, or neither.
func (g Generated[F]) Write(path string, connector map[string]string) error {
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return err
	}
	name := "migration"
	if g.Assessment != nil || g.File.Positions.From == "group" {
		name = "short"
	}
	if !g.File.ReplacesJob() {
		name = "copy"
	}
	text, err := render(name, dir, g)
	if err != nil {
		return err
	}
	config, err := jsonfile.Encode(connector)
	if err != nil {
		return err
	}
	beside := ConnectorFileName
	if g.Manifest != "" {
		beside, config = ManifestFileName, []byte(g.Manifest)
	} else if g.File.Connector.Resource != "" {
		return localfs.WriteFile(path, text)
	}
	connectorFile := filepath.Join(filepath.Dir(path), beside)
	if exists(connectorFile) { // an init that was killed may have written it
		if existing, _ := userfile.Read(connectorFile, userfile.ConfigFile); !bytes.Equal(existing, config) {
			return hint.Usagef("%s%s", connectorFile, NeverOverwritten)
		}
		return localfs.WriteFile(path, text)
	}
	if err := localfs.WriteFile(connectorFile, config); err != nil {
		return err
	}
	if err := localfs.WriteFile(path, text); err != nil {
		return errors.Join(err, os.Remove(connectorFile))
	}
	return nil
}

// seenFrom returns a typed path relative to dir.
func seenFrom(dir, typed string) (string, error) {
	if typed == "" || filepath.IsAbs(typed) || localfs.HasScheme(typed) || localfs.IsURI(typed) {
		return typed, nil
	}
	abs, err := filepath.Abs(typed)
	if err != nil {
		return "", err
	}
	return filepath.Rel(dir, abs)
}

// restOfSample returns the sample file from the state section on, which does not depend on the
// clusters. It fills in two known values; the operator still has to sign them.
func restOfSample(t preflight.Template) string {
	const from = "\nstate:"
	_, rest, _ := strings.Cut(sampleText, from)
	names := offsetmap.SameNames
	if t.Naming == preflight.AliasInFront {
		names = offsetmap.PrefixedNames
	}
	return from + strings.NewReplacer(
		`isolation: {value: ""`, "isolation: {value: "+string(t.Isolation),
		"targetNames: {value: same", "targetNames: {value: "+string(names),
	).Replace(rest)
}

// Waivers returns a finding for each waiver that the dry run needs, with the scope of that waiver.
func (g Generated[F]) Waivers() []offsetmap.Finding {
	return slices.DeleteFunc(remedy.ToWaive(collect.Without(g.Blocking, needsDrain), g.Names.Topics), sharing.Settles)
}

// SharedTargets returns the target topics in which other producers were found.
func (g Generated[F]) SharedTargets() []string { return sharing.Needed(g.Blocking) }

// needsDrain reports whether the field drain lifts a finding.
func needsDrain(f offsetmap.Finding) bool { return f.Check == checkid.BoundaryKeyOrder && !f.Unmade }

// OffersDrain reports whether the dry run needs the field drain.
func (g Generated[F]) OffersDrain() bool { return slices.ContainsFunc(g.Blocking, needsDrain) }

// NeedsOwnDuplicates reports whether the maxDuplicates that a shared file suggests is too low for this job.
func (g Generated[F]) NeedsOwnDuplicates() bool { return g.Duplicates > capacity.UsualDuplicates }
