package chart

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
)

// Without the value apply, only the volume knows which connectors belong to the release.

// removedEntries returns a round for each connector that a removed entry has started, and that the workers still have.
func (p *Pod) removedEntries(ctx context.Context, declared []migration.Round) (rounds []migration.Round) {
	started := p.startedByRemovedEntries()
	for _, r := range declared {
		if r.Status != nil {
			delete(started, r.Status.Connector)
		}
	}
	if len(started) == 0 {
		return nil
	}
	for _, name := range p.names {
		file, _ := readFile(filepath.Join(filepath.Dir(p.File), name+".yaml")) // its own round reports an error
		for _, connector := range session.ManagedElsewhere(file.Accept) {
			delete(started, connector)
		}
	}
	if existing, err := p.connectors(ctx); err == nil {
		p.existing = existing
	} else if ctx.Err() == nil {
		p.Program.Notef("warning: the connectors of removed entries could not be checked: %v", err)
	}
	for connector, name := range collect.InOrder(started) {
		if slices.Contains(p.existing, connector) {
			rounds = append(rounds, migration.Round{Name: name, Status: session.StatusWithoutFiles(connector)})
		}
	}
	return rounds
}

// startedByRemovedEntries returns the name of each removed entry by its connector, unless the connector was never started or was rolled back.
func (p *Pod) startedByRemovedEntries() map[string]string {
	started := map[string]string{}
	paths, _ := filepath.Glob(p.pathOf("*")) // the pattern is valid
	for _, path := range paths {
		if slices.Contains(p.names, NameOf(path)) {
			continue
		}
		file, err := readFile(path)
		if err != nil || !session.History(file.State.Dir).Progress.Started {
			continue
		}
		if plan, err := session.ReadPlan(file.State.Dir); err == nil {
			started[plan.Body.Connector.Name] = NameOf(path)
		}
	}
	return started
}

// connectors lists the connectors of the release's workers.
func (p *Pod) connectors(ctx context.Context) ([]string, error) {
	servers, err := readFile(p.serversFile())
	if err != nil {
		return nil, err
	}
	var problems config.Problems
	workers := servers.Connect.CheckWorkers("connect", servers.Connect.URLs, &problems)
	if len(problems) > 0 {
		return nil, errors.Join(problems...)
	}
	defer workers.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, session.FirstAnswer)
	defer cancel()
	return workers.Connectors(ctx)
}

func (p *Pod) serversFile() string { return filepath.Join(filepath.Dir(p.File), "servers.json") }

// readFile reads a declaration or a migration file, but none of the files that it names, because those may be gone.
func readFile(path string) (config.File, error) {
	var file struct {
		config.File
		Generate json.RawMessage `json:"generate"`
		Workers  json.RawMessage `json:"workers"`
	}
	err := config.Decode(path, &file)
	return file.File, err
}
