package preflight

import (
	"context"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ExactlyOnceWorkers reports whether the workers have exactly.once.source.support=enabled. Every source connector
// on such workers writes in transactions, whatever its config says.
//
// No API shows that setting, so one worker is asked to validate a config that requires it. That creates nothing.
// It fails if the login may not validate configs, or if workers lacks the method [connectrest.Client.Validate].
func ExactlyOnceWorkers(ctx context.Context, workers Connect) (bool, error) {
	validator, can := workers.(interface {
		Validate(ctx context.Context, class string, config connectrest.Config) (connectrest.Validation, error)
	})
	if !can {
		return false, errors.New("the Connect client has no method Validate, which shows whether the workers have exactly-once support")
	}
	validation, err := validator.Validate(ctx, mirrorSource, connectrest.Config{
		"name":                            "flinkmm2-validation",
		"connector.class":                 mirrorSource,
		"source.consumer.isolation.level": string(offsetmap.ReadCommitted),
		mm2config.KeySourceAlias:          "source",
		mm2config.KeyTargetAlias:          "target",
		mm2config.KeyExactlyOnce:          "required",
	})
	if err != nil {
		return false, fmt.Errorf("ask the workers whether they have exactly-once support: %w", err)
	}
	isDefined := false
	for _, key := range validation.Keys {
		if key.Name != mm2config.KeyExactlyOnce {
			continue
		}
		if len(key.Errors) > 0 {
			return false, nil
		}
		isDefined = true
	}
	return isDefined, nil
}
