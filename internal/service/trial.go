package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// A Deleter is the part of a Connect client that [DeleteTrials] needs.
type Deleter interface {
	Connector(ctx context.Context, name string) (connectrest.ConnectorInfo, error)
	Delete(ctx context.Context, name string) error
}

// DeleteTrials deletes the trial connectors of a connector, and waits until they are gone. They have no offsets.
// It keeps a connector that only has the name of one.
func DeleteTrials(ctx context.Context, workers Deleter, connector string) error {
	ofCopy, ofTarget := mm2config.TrialNames(connector)
	for _, name := range []string{ofCopy, ofTarget} {
		if err := deleteTrial(ctx, workers, name); err != nil {
			return fmt.Errorf("delete the temporary connector %s: %w", name, err)
		}
	}
	return nil
}

func deleteTrial(ctx context.Context, workers Deleter, name string) error {
	switch info, err := workers.Connector(ctx, name); {
	case errors.Is(err, connectrest.ErrNotFound), errors.Is(err, connectrest.ErrForbidden): // this login could not have created it either
		return nil
	case err != nil, !mm2config.IsTrial(info.Config):
		return err
	}
	if err := workers.Delete(ctx, name); err != nil && !errors.Is(err, connectrest.ErrNotFound) {
		return err
	}
	return ctxtime.Retry(ctx, 50*time.Millisecond, 30*time.Second, func() error {
		_, err := workers.Connector(ctx, name)
		if errors.Is(err, connectrest.ErrNotFound) {
			return nil
		}
		return cmp.Or(err, errors.New("the workers still list it"))
	})
}
