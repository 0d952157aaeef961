package shadow

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// Prefix begins every Name, so that one prefixed ACL serves all rehearsals. SyncsPrefix does
// the same for the offset-syncs topic, which MirrorMaker 2 before 3.9 always writes.
const (
	Prefix      = "flinkmm2-rehearsal-"
	SyncsPrefix = syncs + Prefix
	syncs       = "mm2-offset-syncs."
)

// Name is the name of a shadow connector, its source alias, and the prefix of its topics.
type Name string

var nameForm = regexp.MustCompile(`^` + Prefix + `[0-9a-f]{12}$`)

// NewName returns a random name.
func NewName() Name {
	var id [6]byte
	_, _ = rand.Read(id[:]) // it never fails
	return Name(Prefix + hex.EncodeToString(id[:]))
}

// Topic is the scratch topic that a source topic is copied to.
func (n Name) Topic(source string) string { return string(n) + "." + source }

// Syncs is the connector's offset-syncs topic.
func (n Name) Syncs() string { return syncs + string(n) + ".internal" }

func (n Name) owns(topic string) bool {
	return strings.HasPrefix(topic, n.Topic("")) || topic == n.Syncs()
}

// unconfined are the keys under which a connector can reach beyond the topics that its
// replication policy names.
var unconfined = map[string]string{
	"transforms":                            "a transform can send records to any topic",
	"producer.override.interceptor.classes": "an interceptor can send records to any topic",
	"producer.override.transactional.id":    "the rehearsal would fence the producer that uses that id",
	"forwarding.admin.class":                "a custom admin class controls how topics are created",
}

// Config returns the config with which a connector of the given version copies the topics
// as it would with the original, but writes only to scratch topics. It refuses a config for
// which that cannot be guaranteed.
func (n Name) Config(original connectrest.Config, topics []string, v connectrest.Version) (connectrest.Config, error) {
	if !connectrest.IsMirrorSource(userfile.Trim(original["connector.class"])) {
		return nil, errors.New("connector.class is not MirrorSourceConnector, so the connector cannot be confined to scratch topics")
	}
	config := maps.Clone(original)
	if p, err := mm2config.PolicyOf(mm2config.Settings{Config: original}); err == nil && p.HasRoutes() {
		// These transforms only choose the target topics, which the scratch topics replace.
		maps.DeleteFunc(config, func(key, _ string) bool { return mm2config.IsNamingKey(key) })
	}
	for key, why := range collect.InOrder(unconfined) {
		if userfile.Trim(config[key]) != "" {
			return nil, fmt.Errorf("the connector's config has %s, and cannot be confined to scratch topics: %s", key, why)
		}
	}
	maps.DeleteFunc(config, func(key, _ string) bool {
		unusedSyncs := v.AtLeast(3, 9) && strings.HasPrefix(key, "offset-syncs.")
		return unusedSyncs || strings.HasPrefix(key, "replication.policy.") ||
			slices.Contains([]string{"name", "offsets.storage.topic", "topic.filter.class"}, key)
	})
	maps.Copy(config, connectrest.Config{
		"source.cluster.alias":       string(n),
		"target.cluster.alias":       string(n) + "-target", // no source topic begins with it, so none counts as a cycle
		"replication.policy.class":   "org.apache.kafka.connect.mirror.DefaultReplicationPolicy",
		"topics":                     regexp.QuoteMeta(strings.Join(topics, ",")),
		"sync.topic.acls.enabled":    "false",
		"sync.topic.configs.enabled": "false",
	})
	if v.AtLeast(3, 9) {
		config["emit.offset-syncs.enabled"] = "false"
	} else {
		config["offset-syncs.topic.location"] = "target"
	}
	if v.AtLeast(4, 0) {
		config["heartbeats.replication.enabled"] = "false"
	}
	return config, nil
}
