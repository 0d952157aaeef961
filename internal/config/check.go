package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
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

func (e *fieldError) Error() string { return e.Unwrap().Error() }
func (e *fieldError) Unwrap() error { return hint.Errorf("%s: %w", hint.Field(e.field), e.err) }

// Add records a problem of a field.
func (p *Problems) Add(field, format string, args ...any) {
	p.Check(field, hint.Errorf(format, args...))
}

// Check records err as a problem of the field, and reports whether there was none.
func (p *Problems) Check(field string, err error) (sound bool) {
	if err != nil {
		*p = append(*p, &fieldError{field, err})
	}
	return err == nil
}

// Principal records a problem unless the value is empty or a Kafka principal.
func (p *Problems) Principal(field, value string) {
	if (preflight.Principals{Target: value}).Check() != nil {
		p.Add(field, "%q is not TYPE:NAME, such as User:mm2", value)
	}
}

// duration parses a positive duration. It returns zero for a field that is left out.
func (p *Problems) duration(field string, text durationText, example string) time.Duration {
	d, err := usertime.ParseDuration(string(text))
	if err == nil && d == 0 {
		p.Add(field, "%q must be longer than zero: give a duration such as %s, or remove the field", text, example)
	} else if text != "" && (err != nil || d < 0) {
		p.Add(field, "%q is not a duration such as %s", text, example)
	}
	return d
}

// withinPlan records a problem if a plan would expire during the wait.
func (p *Problems) withinPlan(field string, wait time.Duration) {
	if wait >= offsetmap.DefaultLifetime {
		p.Add(field, "%s must be shorter than the lifetime of a plan, %s", wait, offsetmap.DefaultLifetime)
	}
}

// each returns the errors that [errors.Join] has joined in err, or else err itself.
func each(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	if err == nil {
		return nil
	}
	return []error{err}
}

// Require records a problem if the value is empty. what may have references.
func (p *Problems) Require(field, value, what string) {
	if value == "" {
		p.Add(field, "missing: %s", hint.Plain(what))
	}
}

// FlagsOfFields names the flags that stand for lists of the file, before a migration file exists.
var FlagsOfFields = map[string]string{"connect.urls": "--connect", "source.bootstrap": "--source-bootstrap", "target.bootstrap": "--target-bootstrap"}

// Usage returns the problems as a usage error, or nil if there are none. It reports the fields in
// names under those names.
func (p *Problems) Usage(names map[string]string) error {
	for _, err := range *p {
		if e, ok := errors.AsType[*fieldError](err); ok {
			list, _, _ := strings.Cut(e.field, "[")
			e.field = cmp.Or(names[list], e.field)
		}
	}
	return hint.Usage(errors.Join(*p...))
}

// check validates everything in the file that needs no cluster.
func (m *Migration) check() error {
	var p Problems
	m.CheckClusters(&p)
	m.CheckConnect(&p)
	m.checkWindow(&p)
	m.checkDrain(&p)
	m.checkLifecycle(&p)
	if m.ReplacesJob() {
		m.checkFlink(&p)
	}
	m.checkConnector(&p)
	m.checkRename(&p)
	m.Settings = m.Config
	if m.ReplacesJob() && !m.NoPositions {
		m.CheckPositions(&p)
		m.CheckPredecessor(&p)
	}
	m.checkBoundary(&p)
	m.checkLock(&p)
	if m.ReplacesJob() {
		m.checkAttest(&p)
	}
	m.checkAcceptance(&p)
	seen := map[string]int{}
	for i, topic := range m.Topics {
		field := fmt.Sprintf("topics[%d]", i)
		p.Check(field, offsetmap.ValidateTopic(topic))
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
	m.warnOfWriterScopes()
	m.checkSharedTargets(&p)
	return errors.Join(p...)
}

func checkWaiver(field string, a offsetmap.Acceptance, p *Problems) {
	if _, known := preflight.Explain(a.Check); !known {
		p.Add(field+".check", "there is no check %q; the command explain lists them", a.Check)
	}
	p.Require(field+".reason", a.Reason, "the reason for the waiver")
	p.Require(field+".by", a.By, "the name of the person who waives the finding")
}

// OfRollback reports whether a waiver applies to a rollback. Rollbacks and restores have
// their own checks, so a waiver for the cutover never covers them.
func OfRollback(a offsetmap.Acceptance) bool { return strings.HasPrefix(a.Check, "rollback/") }

// OfRestore reports whether a waiver applies to restoring an offset backup.
func OfRestore(a offsetmap.Acceptance) bool { return strings.HasPrefix(a.Check, "restore/") }

// OfDrain reports whether a waiver applies to a drain. It is no part of a plan, so it can be added in the pause.
func OfDrain(a offsetmap.Acceptance) bool { return a.Check == checkid.BoundaryDrain }

// OfCutover reports whether a waiver applies to the plan and its start.
func OfCutover(a offsetmap.Acceptance) bool { return !OfRollback(a) && !OfRestore(a) && !OfDrain(a) }

// Waivers returns the file's waivers of one kind.
func (m *Migration) Waivers(kind func(offsetmap.Acceptance) bool) (out []offsetmap.Acceptance) {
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
		p.Check(fmt.Sprintf("%s[%d]", field, i), err)
		brokers = append(brokers, some...)
	}
	if len(brokers) == 0 && len(*p) == before {
		p.Add(field, "missing: a list of brokers, such as kafka-1:9092, unless a properties file has bootstrap.servers")
	}
	return brokers
}

// CheckConnect adds the problems of the connect section to p.
func (m *Migration) CheckConnect(p *Problems) {
	c := m.Connect
	c.CheckWorkers("connect", c.URLs, p)
	p.Check("connect.topics", preflight.ConnectTopics(c.Topics).Check())
	p.Principal("connect.principal", c.Principal)
	p.Principal("connect.sourcePrincipal", c.SourcePrincipal)
	m.FlushTimeout = p.duration("connect.flushTimeout", c.FlushTimeout, "30s")
	m.Calm = p.duration("connect.calm", c.Calm, "30s")
	p.withinPlan("connect.calm", m.Calm)
}

func (m *Migration) checkDrain(p *Problems) {
	m.DrainLimit = p.duration("drain", m.Drain, "5m")
	p.withinPlan("drain", m.DrainLimit)
}

func (m *Migration) checkWindow(p *Problems) {
	if m.Window == "" {
		return
	}
	d, err := usertime.ParseDuration(string(m.Window))
	if err != nil || d < 0 {
		p.Add("window", "%q is not a duration such as 5s, or 0s to skip the observation", m.Window)
	}
	p.withinPlan("window", d)
	m.ObservationWindow = &d
}

func (m *Migration) checkConnector(p *Problems) {
	m.CheckConnectorResource(p)
	switch {
	case m.Connector.Name == "" && m.Connector.Resource != "":
		p.Add("connector.name", "missing: in a KafkaMirrorMaker2, it is SOURCE->TARGET.MirrorSourceConnector, with the aliases of the mirror")
	case m.Connector.Name == "":
		p.Add("connector.name", "missing: the connector's name")
	default:
		p.Check("connector.name", connectrest.CheckName(m.Connector.Name))
	}
	switch {
	case len(m.Connector.Config) > 0 && m.Connector.File != "":
		p.Add("connector.file", "connector.config is also set; keep only one of the two")
	case len(m.Connector.Config) > 0:
		if p.Check("connector.config", mm2config.CheckSecretsApart(m.Connector.Config)) {
			m.Config = m.Connector.Config
			restapi.DropWorkerKeys(m.Config)
		}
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
	for key, value := range collect.InOrder(m.Config) {
		if value == MissingSecret {
			p.Add("connector", "%s is still a TODO in the connector's config, because init writes no secret: give a reference that the workers resolve, such as %s",
				key, "${file:/etc/kafka/secrets:NAME}")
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
		for _, one := range each(err) {
			p.Check("rename", one)
		}
		return
	}
	m.Config = config
	if len(m.Topics) == 0 || len(m.Earlier) > 0 {
		return // preflight knows the topics of the savepoint and of earlier waves
	}
	for _, topic := range collect.SortedKeys(m.Rename) {
		if !slices.Contains(m.Topics, topic) {
			p.Add("rename", "%s is not listed in topics; write each entry as SOURCE: TARGET, or add the topic to topics", topic)
		}
	}
}

// CheckPositions adds the problems of the positions section to p.
func (m *Migration) CheckPositions(p *Problems) {
	s := m.Positions
	if s.Group != "" {
		p.Check("positions.group", migration.CheckGroup(s.Group))
	}
	if s.Window != "" {
		m.GroupWindow = p.duration("positions.groupWindow", s.Window, "90s")
		p.withinPlan("positions.groupWindow", m.GroupWindow)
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
	for prefix, to := range collect.InOrder(s.PathMap) {
		if prefix == "" || to == "" {
			p.Add("positions.pathMap", "%q is mapped to %q, but neither path may be empty", prefix, to)
		}
	}
}
