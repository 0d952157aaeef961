package mm2config

import (
	"maps"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A trial connector has the logins of a real one, but can write nothing: its replication policy names only topics
// that no broker accepts. Its task fails as soon as it has got as far as it should, with [TrialMark] in the trace.

// TrialMark is in the stack trace of a trial connector's task that has failed as planned.
const TrialMark = "flinkmm2trial"

const (
	keySeparator   = "replication.policy.separator"
	trialSeparator = ":" + TrialMark + ":"
)

// TrialTopic is like the names that a trial connector sends its records to.
const TrialTopic = "source" + trialSeparator + "topic"

// TrialNames returns the names of the two trial connectors of a connector.
func TrialNames(connector string) (ofCopy, ofTarget string) {
	return connector + "-flinkmm2-trial", connector + "-flinkmm2-trial-target"
}

// IsTrial reports whether a config is that of a trial connector.
func IsTrial(config map[string]string) bool { return config[keySeparator] == trialSeparator }

// trialOf returns a config that creates no topic, stores no offset and skips no failure.
func trialOf(config map[string]string, adminTimeout time.Duration) map[string]string {
	trial := map[string]string{"admin.timeout.ms": strconv.FormatInt(adminTimeout.Milliseconds(), 10)}
	maps.Copy(trial, config)
	maps.DeleteFunc(trial, func(key, _ string) bool {
		isOfOutput := IsNamingKey(key) || strings.HasPrefix(key, "topic.creation.") || strings.HasPrefix(key, "errors.")
		return isOfOutput || key == "name" || key == "offsets.storage.topic" || strings.HasSuffix(key, "consumer."+KeyGroup)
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
			"transforms.fail.regex": ".*", "transforms.fail.replacement": "${" + TrialMark + "}", // there is no such group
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
	trial[KeyTasks] = "1"
	trial["source.consumer."+KeyIsolation] = TrialMark
	return trial
}
