package flinkmm2_test

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
)

func TestANilPointerIsNoPartOfAMigration(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	cfg := w.parts()
	cfg.Source.Admin, cfg.Target.Admin = (*kadm.Client)(nil), (*kadm.Client)(nil)
	cfg.Connect, cfg.Journal = (*connectrest.Client)(nil), (*flinkmm2.FileJournal)(nil)
	if _, err := flinkmm2.New(cfg); err == nil || !strings.Contains(err.Error(), "no source admin client\nno target admin client\nno Connect client\nno journal") {
		t.Error(err)
	}
	for name, o := range map[string]flinkmm2.Option{
		"WithLock":  flinkmm2.WithLock(nil),
		"WithFlink": flinkmm2.WithFlink((*flinkrest.Client)(nil), flinkrest.Job{Name: "copy"}),
	} {
		if _, err := flinkmm2.New(w.parts(), o); err == nil || !strings.Contains(err.Error(), name+" is nil") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNilOptionsLeaveTheDefaults(t *testing.T) {
	t.Parallel()
	type observer struct{ flinkmm2.Observer }
	w := prepared(t)
	w.options = []flinkmm2.Option{nil, flinkmm2.WithClock(nil, nil), flinkmm2.WithLogger(nil), flinkmm2.WithObserver((*observer)(nil))}
	w.steps = w.migration(w.source.admin)
	_, err := w.steps.Create(t.Context())
	w.must(err)
	w.makePlan()
}

func TestNilIsNoFile(t *testing.T) {
	t.Parallel()
	if flinkmm2.WritePlan(filepath.Join(t.TempDir(), "plan.json"), nil) == nil || (*flinkmm2.Evidence)(nil).Encode(io.Discard) == nil {
		t.Error("nil was written")
	}
	for _, file := range []interface{ Encode() ([]byte, error) }{
		(*flinkmm2.OffsetsBackup)(nil), (*flinkmm2.Boundary)(nil), (*flinkmm2.Proof)(nil), (*flinkmm2.Positions)(nil),
		(*flinkmm2.AuditReport)(nil), (*flinkmm2.AcceptanceList)(nil), (*flinkmm2.RestartMark)(nil),
	} {
		if text, err := file.Encode(); err == nil {
			t.Errorf("%T: %s", file, text)
		}
	}
}
