package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Problems collects the errors in a file, one for each field.
type Problems []error

// fieldError is what is wrong with one field, or with one element of a list: connect.urls[0].
type fieldError struct {
	field string
	err   error
}

func (e *fieldError) Error() string { return e.field + ": " + e.err.Error() }
func (e *fieldError) Unwrap() error { return e.err }

// Add records a problem of a field.
func (p *Problems) Add(field, format string, args ...any) {
	*p = append(*p, &fieldError{field, fmt.Errorf(format, args...)})
}

// Require records a problem if the value is empty.
func (p *Problems) Require(field, value, what string) {
	if value == "" {
		p.Add(field, "missing: %s", what)
	}
}

// typedAs are the flags of init that fill lists of the file.
var typedAs = map[string]string{"connect.urls": "--connect", "source.bootstrap": "--source-bootstrap", "target.bootstrap": "--target-bootstrap"}

// OfFlags reports the problems by flag name instead of field name, for use before a migration
// file exists.
func (p *Problems) OfFlags() []error { return p.Renamed(typedAs) }

// Renamed reports the problems of some fields under other names.
func (p *Problems) Renamed(names map[string]string) []error {
	out := slices.Clone(*p)
	for i, err := range out {
		if e, ok := errors.AsType[*fieldError](err); ok {
			if list, _, _ := strings.Cut(e.field, "["); names[list] != "" {
				out[i] = &fieldError{names[list], e.err}
			}
		}
	}
	return out
}

// check validates everything in the file that needs no cluster.
func (m *Migration) check() error {
	var p Problems
	m.CheckClusters(&p)
	m.CheckConnect(&p)
	m.checkCalm(&p)
	m.checkWindow(&p)
	m.checkFlink(&p)
	m.checkConnector(&p)
	m.checkRename(&p)
	m.Settings = m.Config
	if !m.NoPositions {
		m.CheckPositions(&p)
		m.CheckPredecessor(&p)
	}
	m.checkBoundary(&p)
	m.checkLock(&p)
	m.checkAttest(&p)
	m.checkAcceptance(&p)
	seen := map[string]int{}
	for i, topic := range m.Topics {
		field := fmt.Sprintf("topics[%d]", i)
		if err := offsetmap.ValidateTopic(topic); err != nil {
			p.Add(field, "%w", err)
		}
		if first, twice := seen[topic]; twice {
			p.Add(field, "%s is already listed at topics[%d]", topic, first)
		}
		seen[topic] = i
	}
	for i, file := range m.Earlier {
		p.Require(fmt.Sprintf("earlier[%d]", i), file, "the file of a plan, such as state/plan-0123456789ab.json")
	}
	p.Require("state.dir", m.State.Dir, "the directory for the journal, plan and proof, such as state")
	for i, a := range m.Accept {
		checkWaiver(fmt.Sprintf("accept[%d]", i), a, &p)
	}
	return errors.Join(p...)
}

func checkWaiver(field string, a offsetmap.Acceptance, p *Problems) {
	if _, known := preflight.Explain(a.Check); !known {
		p.Add(field+".check", "there is no check %q; %s explain lists them", a.Check, program.Name)
	}
	p.Require(field+".reason", a.Reason, "the reason for the waiver")
	p.Require(field+".by", a.By, "the name of the person who waives the finding")
}

// OfRollback reports whether a waiver applies to a rollback. Rollbacks and restores have
// their own checks, so a waiver for the cutover never covers them.
func OfRollback(a offsetmap.Acceptance) bool { return strings.HasPrefix(a.Check, "rollback/") }

// OfRestore reports whether a waiver applies to restoring an offset backup.
func OfRestore(a offsetmap.Acceptance) bool { return strings.HasPrefix(a.Check, "restore/") }

// Accepted returns the waivers of one kind in migration.yaml.
func (m *Migration) Accepted(kind func(offsetmap.Acceptance) bool) []offsetmap.Acceptance {
	var out []offsetmap.Acceptance
	for _, one := range m.Accept {
		if kind(one) {
			out = append(out, one)
		}
	}
	return out
}

// Bootstrap returns a list of brokers as HOST:PORT, and records its problems.
func (p *Problems) Bootstrap(field string, servers []string) (brokers []string) {
	before := len(*p)
	for i, s := range servers {
		if strings.LastIndex(s, ":") == 0 { // as in Go, a port alone is on this machine
			s = "localhost" + s
		}
		some, err := userfile.Brokers(s)
		if err != nil {
			p.Add(fmt.Sprintf("%s[%d]", field, i), "%w", err)
		}
		brokers = append(brokers, some...)
	}
	if len(brokers) == 0 && len(*p) == before {
		p.Add(field, `missing: a list of brokers, such as ["kafka-1:9092"]`)
	}
	return brokers
}

// CheckConnect adds the problems of the connect section to p.
func (m *Migration) CheckConnect(p *Problems) {
	m.Connect.CheckWorkers("connect", m.Connect.URLs, p)
	if err := preflight.ConnectTopics(m.Connect.Topics).Check(); err != nil {
		p.Add("connect.topics", "%w", err)
	}
	for _, one := range []struct{ field, name string }{{"connect.principal", m.Connect.Principal}, {"connect.sourcePrincipal", m.Connect.SourcePrincipal}} {
		if (preflight.Principals{Target: one.name}).Check() != nil {
			p.Add(one.field, "%q is not TYPE:NAME, such as User:mm2", one.name)
		}
	}
	if m.Connect.FlushTimeout == "" {
		return
	}
	var err error
	m.FlushTimeout, err = time.ParseDuration(string(m.Connect.FlushTimeout))
	if err != nil || m.FlushTimeout <= 0 {
		p.Add("connect.flushTimeout", "%q is not a duration such as 30s", m.Connect.FlushTimeout)
	}
}

func (m *Migration) checkCalm(p *Problems) {
	if m.Connect.Calm == "" {
		return
	}
	var err error
	m.Calm, err = time.ParseDuration(string(m.Connect.Calm))
	if err != nil || m.Calm <= 0 {
		p.Add("connect.calm", "%q is not a duration such as 30s", m.Connect.Calm)
	} else if m.Calm >= offsetmap.DefaultLifetime {
		p.Add("connect.calm", "%s must be shorter than the lifetime of a plan, %s", m.Calm, offsetmap.DefaultLifetime)
	}
}

func (m *Migration) checkWindow(p *Problems) {
	if m.Window == "" {
		return
	}
	if d, err := time.ParseDuration(string(m.Window)); err != nil || d < 0 {
		p.Add("window", "%q is not a duration such as 5s, or 0s to skip the observation", m.Window)
	} else if d >= offsetmap.DefaultLifetime {
		p.Add("window", "%s must be shorter than the lifetime of a plan, %s", d, offsetmap.DefaultLifetime)
	} else {
		m.ObservationWindow = &d
	}
}

func (m *Migration) checkConnector(p *Problems) {
	m.CheckConnectorResource(p)
	switch err := connectrest.CheckName(m.Connector.Name); {
	case m.Connector.Name == "" && m.Connector.Resource != "":
		p.Add("connector.name", "missing: in a KafkaMirrorMaker2, it is SOURCE->TARGET.MirrorSourceConnector, with the aliases of the mirror")
	case m.Connector.Name == "":
		p.Add("connector.name", "missing: the connector's name")
	case err != nil:
		p.Add("connector.name", "%w", err)
	}
	switch {
	case len(m.Connector.Config) > 0 && m.Connector.File != "":
		p.Add("connector.file", "connector.config is also set; keep only one of the two")
	case len(m.Connector.Config) > 0:
		if err := mm2config.CheckSecretsApart(m.Connector.Config); err != nil {
			p.Add("connector.config", "%w", err)
			return
		}
		m.Config = m.Connector.Config
	case m.Connector.File == "" && m.Connector.Resource != "":
		if len(m.Rename) > 0 {
			p.Add("rename", "the config in connector.resource says how topics are renamed: remove rename")
		}
	case m.Connector.File == "":
		p.Add("connector.config", "missing: the connector's settings, here or in connector.file")
	default:
		if err := m.readConnectorFile(); err != nil {
			p.Add("connector.file", "%s: %w", m.Connector.File, err)
		}
	}
	if name, ok := m.Config["name"]; ok && name != m.Connector.Name {
		p.Add("connector.name", "is %q, but the connector's config has the name %q; make them equal", m.Connector.Name, name)
	}
}

// checkRename adds the settings for rename to the connector's config.
func (m *Migration) checkRename(p *Problems) {
	if m.Config == nil {
		return // checkConnector has reported it
	}
	config, err := preflight.Renamed(m.Config, m.Rename)
	if err != nil {
		for line := range strings.SplitSeq(err.Error(), "\n") {
			p.Add("rename", "%s", line)
		}
		return
	}
	m.Config = config
	if len(m.Topics) == 0 || len(m.Earlier) > 0 {
		return // preflight knows the topics of the savepoint and of earlier waves
	}
	for _, topic := range slices.Sorted(maps.Keys(m.Rename)) {
		if !slices.Contains(m.Topics, topic) {
			p.Add("rename", "%s is not listed in topics; write each entry as SOURCE: TARGET, or add the topic to topics", topic)
		}
	}
}

// CheckPositions adds the problems of the positions section to p.
func (m *Migration) CheckPositions(p *Problems) {
	s := m.Positions
	if s.Group != "" {
		if err := migration.CheckGroup(s.Group); err != nil {
			p.Add("positions.group", "%w", err)
		}
	}
	if s.Window != "" {
		var err error
		m.GroupWindow, err = time.ParseDuration(string(s.Window))
		if err != nil || m.GroupWindow <= 0 {
			p.Add("positions.groupWindow", "%q is not a duration such as 90s", s.Window)
		} else if m.GroupWindow >= offsetmap.DefaultLifetime {
			p.Add("positions.groupWindow", "%s must be shorter than the lifetime of a plan, %s", s.Window, offsetmap.DefaultLifetime)
		}
		p.Require("positions.group", s.Group, "the consumer group that groupWindow observes")
	}
	switch s.From {
	case "savepoint":
		p.Require("positions.savepoint", s.Savepoint+m.Flink.REST+m.Flink.Resource, "the directory of the savepoint")
	case "group":
		p.Require("positions.group", s.Group, "the consumer group of the old job")
		if s.Operator != "" {
			p.Add("positions.operator", "applies only to a savepoint; remove it")
		}
		if s.Cluster != "" {
			p.Add("positions.cluster", "applies only to a savepoint; remove it")
		}
	case "":
		p.Add("positions.from", "missing: savepoint or group; without Flink, one of %s", predecessorKinds())
	default:
		if !s.OfPredecessor() {
			p.Add("positions.from", "%q is neither savepoint nor group, nor one of %s", s.From, predecessorKinds())
		}
	}
	for _, prefix := range slices.Sorted(maps.Keys(s.PathMap)) {
		if prefix == "" || s.PathMap[prefix] == "" {
			p.Add("positions.pathMap", "%q is mapped to %q, but neither path may be empty", prefix, s.PathMap[prefix])
		}
	}
}

// OfCutover reports whether a waiver applies to the plan and its start.
func OfCutover(a offsetmap.Acceptance) bool { return !OfRollback(a) && !OfRestore(a) }
