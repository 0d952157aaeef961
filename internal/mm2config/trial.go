package mm2config

import (
	"maps"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A trial connector has the logins of a real one, but can write nothing: its replication policy names only topics
// that no broker accepts. Its task fails as soon as it has got as far as it should.

// trialMark is in the names and values that a trial connector's task fails on.
const trialMark = "flinkmm2trial"

// plannedFailure matches the refusals of the mark by the target, by the transform and by the consumer. A timeout
// names the topic too, but shows no login.
var plannedFailure = regexp.MustCompile(`(InvalidTopicException|TopicAuthorizationException|No group with name|Invalid value)[^\n]*` + trialMark)

// IsPlannedFailure reports whether a trace is that of a trial connector's task that has got as far as it should.
func IsPlannedFailure(trace string) bool { return plannedFailure.MatchString(trace) }

const (
	keySeparator   = "replication.policy.separator"
	trialSeparator = ":" + trialMark + ":"
)

// TrialTopic is like the names that a trial connector sends its records to.
const TrialTopic = "source" + trialSeparator + "topic"

// TrialNames returns the names of the two trial connectors of a connector.
func TrialNames(connector string) (ofCopy, ofTarget string) {
	return connector + "-flinkmm2-trial", connector + "-flinkmm2-trial-target"
}

// IsTrial reports whether a config is that of a trial connector.
func IsTrial(config map[string]string) bool { return config[keySeparator] == trialSeparator }

// trialOf returns a config that creates no copy of a topic, stores no offset and skips no failure.
func trialOf(config map[string]string, adminTimeout time.Duration) map[string]string {
	trial := map[string]string{"admin.timeout.ms": strconv.FormatInt(adminTimeout.Milliseconds(), 10)}
	maps.Copy(trial, config)
	maps.DeleteFunc(trial, func(key, _ string) bool {
		isOfOutput := IsNamingKey(key) || strings.HasPrefix(key, "topic.creation.") || strings.HasPrefix(key, "errors.")
		isOfSyncs := strings.HasPrefix(key, "offset-syncs") // workers refuse these keys if the syncs are off
		return isOfOutput || isOfSyncs || key == "name" || strings.HasSuffix(key, "consumer."+KeyGroup)
	})
	maps.Copy(trial, map[string]string{
		"replication.policy.class":   PolicyDefault,
		keySeparator:                 trialSeparator,
		"emit.offset-syncs.enabled":  "false", // before Kafka 3.9, the brokers refuse the name of their topic
		"sync.topic.configs.enabled": "false",
		"sync.topic.acls.enabled":    "false",
	})
	return trial
}

// TrialOfCopy returns a config whose tasks read the first record of the connector's topics, and then fail. If sends
// is true, the target refuses that record after the producer has logged in. Otherwise a transform refuses it.
func TrialOfCopy(config map[string]string, adminTimeout time.Duration, sends bool) map[string]string {
	trial := trialOf(config, adminTimeout)
	trial["source.consumer.auto.offset.reset"] = "earliest"
	trial["source.consumer.fetch.max.bytes"] = "1" // brokers still return one batch
	if !sends {
		maps.Copy(trial, map[string]string{
			"transforms": "fail", "transforms.fail.type": RegexRouter,
			"transforms.fail.regex": ".*", "transforms.fail.replacement": "${" + trialMark + "}", // there is no such group
		})
	}
	return trial
}

// TrialOfTarget returns a config that has the target as its source. It gets a task only if the connector's admin
// client can list the given topic there. That task fails before it reads anything.
func TrialOfTarget(config map[string]string, adminTimeout time.Duration, topic string) map[string]string {
	trial := trialOf(config, adminTimeout)
	maps.DeleteFunc(trial, func(key, _ string) bool {
		isOfSource := strings.HasPrefix(key, "source.") && key != KeySourceAlias
		return isOfSource || strings.HasPrefix(key, "topics.") || key == "topic.filter.class" || key == "exactly.once.support"
	})
	for key, value := range config {
		if rest, isOfTarget := strings.CutPrefix(key, "target."); isOfTarget && key != KeyTargetAlias {
			trial["source."+rest] = value
		}
	}
	trial["topics"] = regexp.QuoteMeta(topic)
	trial["topics.exclude"] = "/" // no topic has this name
	trial[KeyTasks] = "1"
	trial["source.consumer."+KeyIsolation] = trialMark
	return trial
}
