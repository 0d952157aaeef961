package workspace

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// fitConfig generates the config, tunes it for the load as far as the workers allow, and validates it.
func (n *initializer) fitConfig(ctx context.Context) error {
	d := n.found
	template := n.template
	template.Tasks = cmp.Or(template.Tasks, 1)
	generated, err := preflight.GenerateConfig(template)
	if err != nil {
		return hint.Usage(err)
	}
	d.Connector = generatedConfig{generated.Config, generated.Reasons, generated.Left}
	if n.tuned, err = n.tuning(ctx); err != nil {
		return err
	}
	for key, setting := range n.tuned {
		d.Connector.Config[key] = setting.Value
		d.Connector.Reasons[key] = setting.Reason
		delete(d.Connector.Left, key)
	}
	err = n.validateConfig(ctx)
	var refused []string
	for _, f := range d.Findings {
		name, isOverride := strings.CutPrefix(f.Scope, mm2config.ProducerPrefix)
		if setting, isTuning := n.tuned[f.Scope]; isTuning && isOverride && f.Check == checkid.ConfigRefused {
			refused = append(refused, "producer."+name+"="+setting.Value)
			delete(d.Connector.Config, f.Scope)
			delete(d.Connector.Reasons, f.Scope)
		}
	}
	if len(refused) == 0 {
		return err
	}
	d.Connector.Config[mm2config.KeyTasks] = strconv.Itoa(template.Tasks) // each may have Kafka's large default buffer
	n.Warnf("the workers do not allow producer overrides, so the connector may be slower than the job; set these in the workers' config file: %s", english.Join(refused))
	return n.validateConfig(ctx)
}

// tuning observes the load, and returns the settings for it.
func (n *initializer) tuning(ctx context.Context) (map[string]capacity.Setting, error) {
	m, d := n.m, n.found
	renamed, err := preflight.Renamed(d.Connector.Config, m.Rename)
	if err != nil {
		return nil, err
	}
	n.load, err = capacity.Observe(ctx, m.SourceCluster.Options(), m.TargetCluster.Options(), renamed, m.Topics)
	if err != nil {
		return nil, fmt.Errorf("observe the load: %w", err)
	}
	n.load.IsTransactional = n.template.ExactlyOnceWorkers
	if m.Connector.Start == "earliest" {
		n.load.AddBacklog()
	}
	// The other settings fit the overrides. An overridden key keeps its own value, so that removing the override restores it.
	tuned, plain := n.tune(n.overrides), n.tune(nil)
	for key := range n.overrides {
		delete(tuned, key)
		if setting, isTuned := plain[key]; isTuned {
			tuned[key] = setting
		}
	}
	return tuned, nil
}

// tune returns the settings for the observed load, given those that the user has chosen.
func (n *initializer) tune(chosen map[string]string) map[string]capacity.Setting {
	d := n.found
	choices := capacity.ChoicesOf(chosen)
	choices.Tasks = cmp.Or(choices.Tasks, n.Tasks)
	choices.HasPattern = n.TopicPattern != ""
	choices.Parallelism = n.template.Tasks
	if d.Assessment != nil {
		codec := "none"
		for _, topic := range d.Assessment.Topics {
			codec = cmp.Or(topic.Compression, codec)
			n.load.AddLargest(topic.Source, topic.LargestRecord)
		}
		choices.Codec = cmp.Or(choices.Codec, codec)
	}
	return n.load.Tune(choices)
}

// validateConfig validates the config as the connector will have it, and stores the findings.
func (n *initializer) validateConfig(ctx context.Context) error {
	renamed, err := preflight.Renamed(n.found.Connector.Config, n.m.Rename)
	if err != nil {
		return err
	}
	return n.lint(ctx, session.WithName(renamed, n.m.Connector.Name))
}
