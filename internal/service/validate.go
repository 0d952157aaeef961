package service

import (
	"context"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Validate returns what the workers say about each key of a connector's config. It returns nil if they
// cannot be asked, as with a read-only login. They validate every write too.
func Validate(ctx context.Context, workers preflight.Connect, name string, config connectrest.Config) []connectrest.ConfigKey {
	validator, can := workers.(interface {
		Validate(ctx context.Context, class string, config connectrest.Config) (connectrest.Validation, error)
	})
	if !can || !connectrest.IsMirrorSource(config["connector.class"]) {
		return nil
	}
	named := maps.Clone(config)
	named["name"] = name
	validation, err := validator.Validate(ctx, mm2config.SourceClass, named)
	if err != nil {
		return nil
	}
	return validation.Keys
}

// Refused returns a finding for each key that the result of [Validate] rejects.
func Refused(config connectrest.Config, keys []connectrest.ConfigKey) []offsetmap.Finding {
	found := preflight.Lint(config, preflight.LintOptions{Keys: keys})
	return slices.DeleteFunc(found, func(f offsetmap.Finding) bool { return f.Check != checkid.ConfigRefused })
}

// RefusesOverrides reports whether the workers would reject the tuning of a connector's producer.
func RefusesOverrides(ctx context.Context, workers preflight.Connect, name string, config connectrest.Config) bool {
	tuned := connectrest.Config{mm2config.KeyBatchSize: "16384"}
	maps.Copy(tuned, config)
	return slices.ContainsFunc(Validate(ctx, workers, name, tuned), func(k connectrest.ConfigKey) bool {
		return k.Name == mm2config.KeyBatchSize && len(k.Errors) > 0
	})
}
