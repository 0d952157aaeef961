package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The values of connector.state. An empty field means StateRunning.
const (
	StateRunning = "running"
	StateStopped = "stopped"
	StateAbsent  = "absent"
)

// The values of connector.start, other than a time.
const (
	StartEarliest = "earliest"
	StartLatest   = "latest"
)

// defaultStateDir is state.dir of a file that describes no cutover.
const defaultStateDir = "state"

// ParseStart validates a value of connector.start, and returns it as earliest, latest or a time in RFC 3339.
func ParseStart(text string) (string, error) {
	if word := strings.ToLower(text); word == StartEarliest || word == StartLatest {
		return word, nil
	}
	at, err := usertime.Parse(text)
	if err != nil {
		return "", fmt.Errorf("%q is not earliest, latest or %s", text, usertime.Wanted)
	}
	if at.UnixMilli() < 0 { // Kafka gives negative timestamps other meanings
		return "", fmt.Errorf("%s is before 1970: write earliest to copy every record", text)
	}
	return at.Format(time.RFC3339Nano), nil
}

// ReplacesJob reports whether the file describes a cutover from a Flink job or another replicator.
// Otherwise it describes a new copy, or a connector that is already running.
func (f File) ReplacesJob() bool {
	return f.Connector.Start == "" && (f.hasFlink() || f.hasPositions())
}

func (f File) hasFlink() bool     { return !reflect.ValueOf(f.Flink).IsZero() }
func (f File) hasPositions() bool { return !reflect.ValueOf(f.Positions).IsZero() }

// RequirePositions returns a usage error unless the file says where the offsets of an old job are read.
func (m *Migration) RequirePositions() error {
	if m.Connector.Start != "" {
		err := hint.Usagef("%s has connector.start, so this copy replaces no job, and it has no cutover", hint.File(m.Path))
		return hint.Next(err, "{run:update --dry-run}")
	}
	if m.Positions.From != "" {
		return nil
	}
	var p Problems
	m.CheckPositions(&p)
	return InFile(m.Path, errors.Join(p...))
}

// setStateDefaults fills in the state section. A cutover must name its directory, because the rollback depends on it.
func (m *Migration) setStateDefaults() {
	if m.State.Topic == "" {
		m.State.Topic = statetopic.Default
	}
	if m.State.Dir == "" && !m.ReplacesJob() {
		m.State.Dir = defaultStateDir
	}
}

// checkLifecycle validates connector.state, connector.start and state.topic.
func (m *Migration) checkLifecycle(p *Problems) {
	m.Connector.State = strings.ToLower(m.Connector.State)
	switch m.Connector.State {
	case "", StateRunning, StateStopped, StateAbsent:
	default:
		p.Add("connector.state", "%q is not running, stopped or absent", m.Connector.State)
	}
	p.Check("state.topic", offsetmap.ValidateTopic(m.State.Topic))
	if m.Connector.Start == "" {
		return
	}
	start, err := ParseStart(m.Connector.Start)
	if p.Check("connector.start", err) {
		m.Connector.Start = start
	}
	const conflict = "a copy with connector.start replaces no job: remove either this section or connector.start"
	if m.hasFlink() {
		p.Add("flink", conflict)
	}
	if m.hasPositions() {
		p.Add("positions", conflict)
	}
}

// SetConnector replaces the connector's config and state in m, unless they are empty or invalid. It changes no file.
func (m *Migration) SetConnector(config map[string]string, state string) error {
	changed := *m
	changed.Connector.State = cmp.Or(state, m.Connector.State)
	var p Problems
	changed.checkLifecycle(&p)
	if config != nil {
		changed.Connector.File = ""
		changed.Connector.Config = maps.Clone(config)
		restapi.DropWorkerKeys(changed.Connector.Config)
		changed.checkConnector(&p)
		changed.checkRename(&p)
		changed.Settings = changed.Config
	}
	if len(p) > 0 {
		return p.Usage(nil)
	}
	*m = changed
	return nil
}
