package consumers

import (
	"cmp"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Heading introduces the list.
const Heading = "Changes that consumers will see under MirrorMaker 2"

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

// ByTopic returns the sorted changes among the findings, for each of a migration's source topics.
func ByTopic(findings []offsetmap.Finding, topics []string) map[string][]offsetmap.Finding {
	changes := collect.Without(findings, func(f offsetmap.Finding) bool { return !IsChange(f) })
	slices.SortFunc(changes, offsetmap.Finding.Compare)
	byTopic := map[string][]offsetmap.Finding{}
	for _, f := range changes {
		for _, topic := range Topics(f, topics) {
			byTopic[topic] = append(byTopic[topic], f)
		}
	}
	return byTopic
}

func textOf(change offsetmap.Finding) string {
	if IsWarning(change) {
		return "Warning: " + change.Detail
	}
	return change.Detail
}

// Texts returns a line for each change.
func Texts(changes []offsetmap.Finding) (texts []string) {
	for _, f := range changes {
		texts = append(texts, textOf(f))
	}
	return texts
}

// Fold returns the text of each change of [ByTopic] once, with the warnings first. targets has the target name of every
// source topic. A text that does not concern all topics begins with its target topics.
func Fold(changes map[string][]offsetmap.Finding, targets map[string]string) []string {
	var warnings, others []string
	affected := map[string][]string{}
	for topic, own := range collect.InOrder(changes) {
		for _, f := range own {
			text := textOf(f)
			switch {
			case affected[text] != nil:
			case IsWarning(f):
				warnings = append(warnings, text)
			default:
				others = append(others, text)
			}
			affected[text] = append(affected[text], cmp.Or(targets[topic], topic))
		}
	}
	lines := slices.Concat(warnings, others)
	for i, text := range lines {
		if len(affected[text]) < len(targets) {
			lines[i] = english.Few(affected[text]) + ": " + text
		}
	}
	return lines
}

// List returns the list of a draft or a plan.
func List(b offsetmap.Body) []string {
	targets := map[string]string{}
	for _, row := range b.Rows {
		targets[row.Topic] = row.TargetTopic
	}
	return Fold(ByTopic(b.Findings, collect.SortedKeys(targets)), targets)
}
