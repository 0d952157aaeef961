package chart

import (
	"context"
	"encoding/json"
	"slices"

	"sigs.k8s.io/yaml"
)

// This file offers the values with which an entry describes its connector whole.

// valuesKind ends the key of the status that has those values.
const valuesKind = "values"

// offerOf returns the result of [workspace.Declaration.Values] as a part of the values file. It returns nil if there is nothing to add.
func (p *Pod) offerOf(name string, fields json.RawMessage) *string {
	if len(fields) == 0 || !p.applies || !p.hasCurrentChart() {
		return nil
	}
	text, err := yaml.JSONToYAML(fields)
	if name != topLevel {
		text, err = yaml.Marshal(map[string]map[string]json.RawMessage{"migrations": {name: fields}})
	}
	if err != nil {
		return nil
	}
	return new("# Merge this into the values file, so that Git holds the whole connector. It changes nothing.\n" + string(text))
}

// offerDraftedValues prints the values for the migrations of a draft, and writes them to the status.
func (p *Pod) offerDraftedValues(ctx context.Context) {
	keys := map[string]*string{}
	for _, name := range p.names {
		fields, _ := p.declared[name].Values() // the draft has just read the same file
		if text := p.offerOf(name, fields); text != nil {
			key := name + "." + valuesKind
			keys[key] = text
			p.Program.Notef("note: commit these values with the approval:\n%s", *text)
			p.mu.Lock()
			p.said = slices.Insert(p.said, 0, "note: commit the values in the key "+key+" with the approval") // a result ends with its next step
			p.mu.Unlock()
		}
	}
	p.publish(ctx, keys)
}
