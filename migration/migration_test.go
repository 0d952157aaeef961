package migration_test

import (
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

func TestNewRefusesNilPointers(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	cfg := w.migrationConfig()
	cfg.Source.Admin, cfg.Target.Admin = (*kadm.Client)(nil), (*kadm.Client)(nil)
	cfg.Connect, cfg.Journal = (*connectrest.Client)(nil), (*journal.File)(nil)
	if _, err := migration.New(cfg); err == nil || !strings.Contains(err.Error(), "no source admin client\nno target admin client\nno Connect client\nno journal") {
		t.Error(err)
	}
	for name, o := range map[string]migration.Option{
		"WithLock":  migration.WithLock(nil),
		"WithFlink": migration.WithFlink((*flinkrest.Client)(nil), flinkrest.Job{Name: "copy"}),
	} {
		if _, err := migration.New(w.migrationConfig(), o); err == nil || !strings.Contains(err.Error(), name+" is nil") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNilOptionsLeaveTheDefaults(t *testing.T) {
	t.Parallel()
	type observer struct{ migration.Observer }
	w := prepared(t)
	w.options = []migration.Option{nil, migration.WithClock(nil, nil), migration.WithLogger(nil), migration.WithObserver((*observer)(nil))}
	w.steps = w.migration(w.source.admin)
	_, err := w.steps.Create(t.Context())
	w.must(err)
	w.makePlan()
}

func TestNilIsNoFile(t *testing.T) {
	t.Parallel()
	if migration.WritePlan(filepath.Join(t.TempDir(), "plan.json"), nil) == nil || (*evidence.Bundle)(nil).Encode(io.Discard) == nil {
		t.Error("nil was written")
	}
	for _, file := range []interface{ Encode() ([]byte, error) }{
		(*migration.OffsetsBackup)(nil), (*migration.FailbackOffsets)(nil), (*migration.Proof)(nil), (*migration.Positions)(nil),
		(*evidence.AuditReport)(nil), (*migration.AcceptanceList)(nil), (*migration.RestartMark)(nil),
	} {
		if text, err := file.Encode(); err == nil {
			t.Errorf("%T: %s", file, text)
		}
	}
}

func TestABlankNameApprovesNothing(t *testing.T) {
	t.Parallel()
	w := planned(t)
	w.must(w.apply())
	for _, by := range []string{"", " ", "\t\n", "\u3000"} {
		if _, err := w.steps.Start(t.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: by}); !errors.Is(err, migration.ErrApproval) {
			t.Errorf("%q: %v", by, err)
		}
		if _, err := migration.New(w.migrationConfig(), migration.WithActor(by)); err == nil {
			t.Errorf("%q acts", by)
		}
	}
	w.await(connectrest.StateStopped)
}

// migrationConfig returns a Config for the fixture.
func (w *fixture) migrationConfig() migration.Config {
	return migration.Config{
		Source:  migration.Cluster{Admin: w.source.admin, Options: w.source.client.Opts()},
		Target:  migration.Cluster{Admin: w.target.admin, Options: w.target.client.Opts()},
		Connect: w.client(), Connector: "mm2", Journal: w.journal, ConnectorConfig: w.config(),
	}
}
