// Package slogobserver logs the steps, journal entries and proofs of a migration.
//
//	m, err := migration.New(config, migration.WithObserver(slogobserver.New(logger)))
//
// The observer logs outcomes. To also log what a running step is waiting for, pass the same
// logger to [migration.WithLogger].
package slogobserver

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// Observer is a [migration.Observer] that logs. It logs a failed step at level Error. It uses
// Warn for an operation that failed or has an unknown outcome, and for an unsuccessful
// proof. Everything else is Info.
type Observer struct{ log *slog.Logger }

var _ migration.Observer = (*Observer)(nil)

// New returns an observer that writes to log, or to [slog.Default] if log is nil.
func New(log *slog.Logger) *Observer { return &Observer{log: cmp.Or(log, slog.Default())} }

// BeginStep logs "step began", and "step ended" at its end.
func (o *Observer) BeginStep(ctx context.Context, s migration.Step) (context.Context, func(migration.StepResult)) {
	log := o.about(s.Connector, s.Plan).With("step", s.Name)
	log.InfoContext(ctx, "step began")
	return ctx, func(r migration.StepResult) {
		level, args := slog.LevelInfo, []any{"outcome", r.Outcome(), "duration", r.Duration}
		if r.Err != nil {
			level, args = slog.LevelError, append(args, "error", r.Err.Error())
		}
		log.Log(ctx, level, "step ended", args...)
	}
}

// Journaled logs the message "journaled" for an entry that was written to the migration's journal.
func (o *Observer) Journaled(ctx context.Context, e journal.Entry) {
	level, args := slog.LevelInfo, []any{"act", e.Act, "phase", string(e.Phase), "by", e.By}
	if e.Phase == journal.PhaseFailed || e.Phase == journal.PhaseUnknown {
		level = slog.LevelWarn
	}
	if e.Approved != "" {
		args = append(args, "approvedBy", e.Approved)
	}
	if e.Draft != "" {
		args = append(args, "draft", e.Draft)
	}
	if p := e.Pause; p != nil {
		args = append(args, "pause", p.To.Sub(p.From), "atLeast", p.AtLeast)
	}
	o.about(e.Connector, e.Plan).Log(ctx, level, "journaled", args...)
}

// Compared logs the message "compared" with the result of a comparison of source and target.
func (o *Observer) Compared(ctx context.Context, p *migration.Proof) {
	level, log := slog.LevelInfo, o.about(p.Connector, p.Plan)
	if p.Err() != nil {
		level = slog.LevelWarn
	}
	if p.Shard != nil {
		log = log.With("shard", p.Shard.String())
	}
	if len(p.Disruptions) > 0 {
		log = log.With("disruptions", p.Disruptions)
	}
	log.Log(ctx, level, "compared", "outcome", p.Outcome, "records", p.Records, "copied", p.Copied,
		"missing", p.Missing, "altered", p.Altered, "outOfOrder", p.OutOfOrder, "repeated", p.Repeated)
}

func (o *Observer) about(connector, plan string) *slog.Logger {
	if plan == "" {
		return o.log.With("connector", connector)
	}
	return o.log.With("connector", connector, "plan", plan)
}
