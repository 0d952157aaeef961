package migration

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Created is the result of [Migration.Create].
type Created struct {
	Name         string `json:"name"`
	ConfigDigest string `json:"configDigest"`
	Existed      bool   `json:"existed"` // the connector already existed, STOPPED and with the same config
}

// Create creates the connector in the STOPPED state. It then verifies that the connector
// is STOPPED, has no tasks, and has [Config.ConnectorConfig]. No records are copied and
// no offsets are changed.
//
// Kafka 3.6 does not support an initial state (KIP-980). There, Create starts the connector
// with a config that copies nothing ([connectrest.MirrorSourceIdle]), stops it, and then
// sets the real config. If Create is interrupted, the next call completes these steps.
//
// Create never changes any other existing connector. It succeeds if that connector is
// STOPPED and has the same config, so Create can be run again.
//
// With [WithConnectorResource], Create creates the connector only if the reconciliation of its
// KafkaConnector is paused, and then ends that pause. It also adds [strimzi.ProbeKey] to the resource
// and removes it again, to show that the operator passes changes on to these workers.
//
// The error is an [*offsetmap.BlockedError] if an existing connector has another state or
// config, or if the worker is older than 3.6 and so cannot alter offsets. Nothing is
// written in those cases. If the worker starts the connector anyway, Create stops it at
// once, and the error says what may have been copied.
func (m *Migration) Create(ctx context.Context) (*Created, error) {
	return lockedStep(ctx, m, "create", nil, m.createLocked)
}

func (m *Migration) createLocked(ctx context.Context) (_ *Created, err error) {
	defer addPrefix(&err, "create")
	if err := m.checkNotInService(ctx); err != nil {
		return nil, err
	}
	config, err := m.intendedConfig(ctx)
	if err != nil {
		return nil, err
	}
	if config == nil {
		return nil, errors.New("no connector config was given")
	}
	final := maps.Clone(config)
	if m.resource != nil {
		delete(final, strimzi.ProbeKey) // an interrupted call may have left it
	}
	want, err := offsetmap.ConfigDigest(final)
	if err != nil {
		return nil, err
	}
	if err := m.checkCanAlterOffsets(ctx); err != nil {
		return nil, err
	}
	out := &Created{Name: m.connector, ConfigDigest: want}

	if m.resource != nil {
		out.Existed, err = m.createOwned(ctx, config)
	} else {
		out.Existed, err = m.createUnlessExists(ctx, config, want)
	}
	if err == nil {
		err = m.confirmStopped(ctx, final, out.Existed)
	}
	if err != nil {
		return nil, err
	}
	return out, nil
}

// createUnlessExists creates the connector with the config, which has the given digest.
func (m *Migration) createUnlessExists(ctx context.Context, config connectrest.Config, digest string) (existed bool, _ error) {
	switch info, err := m.connectorInfo(ctx); {
	case err == nil && !hasIdleConfig(config, info.Config):
		return true, nil
	case err != nil && !errors.Is(err, connectrest.ErrNotFound):
		return false, err
	}
	intent := journal.Entry{Act: journal.OpCreate, Detail: digest, Request: &journal.Request{Method: http.MethodPost, Path: "/connectors", BodyDigest: digest}}
	return false, m.perform(ctx, intent, func(ctx context.Context) error { return m.createStopped(ctx, config) })
}

// checkCanAlterOffsets blocks if the worker's version cannot alter offsets. An unrecognized
// version is left to the client to handle.
func (m *Migration) checkCanAlterOffsets(ctx context.Context) error {
	worker, err := m.connect.Info(ctx)
	if err != nil {
		return err
	}
	found := preflight.Facts{Worker: offsetmap.Known(worker)}.WorkerVersion()
	return preflight.Blocked(slices.DeleteFunc(found, func(f offsetmap.Finding) bool { return f.Unmade || f.Severity != offsetmap.Block }))
}

// createStopped creates the connector STOPPED. On a worker without initial states, it
// first gives a MirrorSourceConnector an idle config.
func (m *Migration) createStopped(ctx context.Context, config connectrest.Config) error {
	req := connectrest.CreateRequest{Name: m.connector, Config: config, InitialState: connectrest.StateStopped}
	if connectrest.IsMirrorSource(config["connector.class"]) {
		_, err := m.connect.CreateThenStop(ctx, req, connectrest.MirrorSourceIdle(config))
		return err
	}
	_, err := m.connect.Create(ctx, req)
	return err
}

// hasIdleConfig reports whether a connector has the idle config, which means that
// createStopped was interrupted.
func hasIdleConfig(config, has connectrest.Config) bool {
	idle := connectrest.MirrorSourceIdle(config)
	return connectrest.IsMirrorSource(config["connector.class"]) && maps.Equal(idle, has) && !maps.Equal(idle, config)
}

// confirmStopped reads back that the connector is STOPPED, has no task, and has
// the config.
func (m *Migration) confirmStopped(ctx context.Context, config connectrest.Config, existed bool) error {
	if !existed {
		if err := m.awaitStopped(ctx); err != nil {
			return err
		}
	}
	status, err := m.awaitFirstStatus(ctx)
	if err != nil {
		return err
	}
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return err
	}
	found := preflight.Facts{Connector: offsetmap.Known(info)}.OtherConfig(config)
	if s := status.Connector.State; s != connectrest.StateStopped || len(status.Tasks) > 0 {
		found = append(found, blocking(checkid.ConnectorState, "",
			"connector %s already exists and is %s with %s; it must be STOPPED with no tasks",
			m.connector, s, english.Count(len(status.Tasks), "task")))
		if s == connectrest.StateRunning {
			found = append(found, m.checkNotStarted(ctx)...)
		}
	}
	slices.SortFunc(found, offsetmap.Finding.Compare)
	return preflight.Blocked(found)
}

// checkNotStarted returns a finding if the journal shows that a plan started the connector.
func (m *Migration) checkNotStarted(ctx context.Context) []offsetmap.Finding {
	past := m.readJournal(ctx) // connector/state blocks even if the journal is unreadable
	resume := past.LastResume
	if resume == nil {
		return nil
	}
	if h := past.Plan(resume.Plan); !h.ResumedSinceStop || h.RolledBack || h.StartConflict || h.OtherReturned != "" {
		return nil
	}
	return []offsetmap.Finding{blocking(checkid.JournalStarted, "", "plan %s was already started at %s", resume.Plan, offsetmap.At(resume.At))}
}

// awaitFirstStatus waits for the status of a connector that was just created or reconfigured.
// The connector has no status until the worker reads the status topic, and is UNASSIGNED
// until the worker applies the new config.
func (m *Migration) awaitFirstStatus(ctx context.Context) (status connectrest.Status, err error) {
	err = m.poll(ctx, 100*time.Millisecond, m.readBack, func() (bool, error) {
		status, err = m.connectorStatus(ctx)
		return !errors.Is(err, connectrest.ErrNoStatus) && status.Connector.State != connectrest.StateUnassigned, err
	})
	return status, err
}

// configMismatch says how the connector differs from the config that was given.
func (m *Migration) configMismatch(f preflight.Facts) []offsetmap.Finding {
	if m.connectorConfig == nil {
		return nil
	}
	return f.OtherConfig(m.intendedFor(valueOf(f.Connector).Config))
}
