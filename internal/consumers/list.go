package consumers

import (
	"cmp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Heading introduces the list.
const Heading = "Changes that consumers will see under MirrorMaker 2"

const warning = "Warning: "

var checks = []string{
	checkid.BoundaryNotCarried, checkid.BoundaryReEncoded, checkid.ConsumersExactlyOnce,
	checkid.ConsumersPartitions, checkid.ConsumersSilentPartitions, checkid.ConsumersTombstones,
}

// IsChange reports whether a finding belongs to the list.
func IsChange(f offsetmap.Finding) bool { return slices.Contains(checks, f.Check) }

// IsWarning reports whether a finding is a change that can break a consumer.
func IsWarning(f offsetmap.Finding) bool { return IsChange(f) && f.Severity == offsetmap.Warn }

// Topics returns those of a migration's source topics that a change concerns.
func Topics(f offsetmap.Finding, all []string) []string {
	if f.Scope == "" {
		return all
	}
	return []string{f.Scope}
}

// NameGroups returns the sentence that names the groups that read the copies of the source topics.
func (j Job) NameGroups(topics []string) string {
	var groups []string
	complete := !j.GroupsIncomplete
	for _, topic := range topics {
		found, asked := j.Groups[topic]
		groups = append(groups, found...)
		complete = complete && asked
	}
	names := english.List(escape.Names(collect.SortedUnique(groups)), 20)
	switch {
	case len(groups) == 0 && complete:
		return "No consumer group was found."
	case len(groups) == 0:
		return "The consumer groups could not be listed."
	case complete:
		return "Consumer groups: " + names + "."
	}
	return "Consumer groups: " + names + ". Others may exist that could not be listed."
}

// ByTopic returns the texts of the changes among the findings, for each of a migration's source topics.
func ByTopic(findings []offsetmap.Finding, topics []string) map[string][]string {
	changes := collect.Without(findings, func(f offsetmap.Finding) bool { return !IsChange(f) })
	slices.SortFunc(changes, offsetmap.Finding.Compare)
	texts := map[string][]string{}
	for _, f := range changes {
		text := f.Detail
		if IsWarning(f) {
			text = warning + text
		}
		for _, topic := range Topics(f, topics) {
			texts[topic] = append(texts[topic], text)
		}
	}
	return texts
}

// Fold returns each text of [ByTopic] once, with the warnings first. targets has the target name of every source
// topic. A text that does not concern all topics begins with its target topics.
func Fold(texts map[string][]string, targets map[string]string) []string {
	var distinct []string
	affected := map[string][]string{}
	for topic, own := range collect.InOrder(texts) {
		for _, text := range own {
			if affected[text] == nil {
				distinct = append(distinct, text)
			}
			affected[text] = append(affected[text], cmp.Or(targets[topic], topic))
		}
	}
	var warnings, others []string
	for _, text := range distinct {
		line := text
		if len(affected[text]) < len(targets) {
			line = english.Few(affected[text]) + ": " + text
		}
		if strings.HasPrefix(text, warning) {
			warnings = append(warnings, line)
		} else {
			others = append(others, line)
		}
	}
	return append(warnings, others...)
}

// List returns the list of a draft or a plan.
func List(b offsetmap.Body) []string {
	targets := map[string]string{}
	for _, row := range b.Rows {
		targets[row.Topic] = row.TargetTopic
	}
	return Fold(ByTopic(b.Findings, collect.SortedKeys(targets)), targets)
}
