package service

import (
	"context"
	"errors"
	"log/slog"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file is about workers with exactly-once support, on which every connector writes in transactions.

// IsTransactional reports whether a connector writes in transactions. If the workers do not say, as with
// a read-only login, its config decides.
func IsTransactional(ctx context.Context, workers preflight.Connect, config connectrest.Config) bool {
	return askOrInfer(config, func() (bool, error) { return preflight.ExactlyOnceWorkers(ctx, workers) })
}

func askOrInfer(config connectrest.Config, askWorkers func() (bool, error)) bool {
	enabled, err := askWorkers()
	if err != nil {
		return mm2config.Settings{Config: config}.IsSet(mm2config.KeyExactlyOnce)
	}
	return enabled
}

// IsTransactional is the function [IsTransactional] for this connector. It asks the workers only once.
func (s *Snapshot) IsTransactional(ctx context.Context) bool {
	switch {
	case s.transactional != nil:
	case s.Listing != nil && s.Listing.ExactlyOnce != nil:
		s.transactional = new(askOrInfer(s.Effective(), s.Listing.ExactlyOnce))
	default:
		s.transactional = new(IsTransactional(ctx, s.Connect, s.Effective()))
	}
	return *s.transactional
}

// KeepsOffsets reports whether the workers would fail to delete a connector's offset: see [restapi.HasOwnOffsetsTopic].
func KeepsOffsets(ctx context.Context, workers preflight.Connect, config connectrest.Config) bool {
	return restapi.HasOwnOffsetsTopic(config) && IsTransactional(ctx, workers, config)
}

// Fence fences the tasks of a STOPPED connector, unless the workers are known to have no exactly-once support.
func Fence(ctx context.Context, workers preflight.Connect, connector string) error {
	if wrapper, wraps := workers.(interface{ Unwrap() preflight.Connect }); wraps {
		return Fence(ctx, wrapper.Unwrap(), connector)
	}
	enabled, err := preflight.ExactlyOnceWorkers(ctx, workers)
	if err == nil && !enabled {
		return nil
	}
	fencer, can := workers.(interface {
		FenceTasks(ctx context.Context, name string) error
	})
	switch {
	case can:
		return fencer.FenceTasks(ctx, connector)
	case enabled:
		return errors.New("the Connect client has no method FenceTasks")
	}
	return nil
}

// FenceOrWarn is [Fence] for a step that must also work for a connector that cannot run a transaction.
func FenceOrWarn(ctx context.Context, workers preflight.Connect, connector string, log *slog.Logger) {
	if err := Fence(ctx, workers, connector); err != nil && ctx.Err() == nil {
		log.WarnContext(ctx, "the stopped tasks are not fenced, so a frozen worker could still write records: shut down any worker that does not answer",
			"connector", connector, "error", err)
	}
}
