package strimzi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/kube"
)

// A Change is a JSON patch of a resource. Changes can be appended to each other.
type Change []operation

type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`

	refusal error // why the operator may ignore the operation
}

// Err returns an error if the change sets a key that a cluster of a KafkaMirrorMaker2 also sets, such as an
// address or a login. The error names the field of the resource to edit, and wraps [kube.ErrRefused].
func (c Change) Err() error {
	var errs []error
	for _, op := range c {
		errs = append(errs, op.refusal)
	}
	return errors.Join(errs...)
}

func (c Change) encode() []byte {
	text, _ := json.Marshal(c) //nolint:errchkjson // the values are strings, integers and empty maps
	return text
}

// pointer appends a key to a JSON pointer.
func pointer(path, key string) string {
	return path + "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(key)
}

// SetState returns the change that sets the connector's state.
func (s Spec) SetState(state string) Change {
	return Change{{Op: "add", Path: s.path + "/state", Value: state}}
}

// SetConfig returns the change that sets the given keys of a stopped connector. It keeps the other
// keys. The change fails unless the resource says that the connector is stopped, because a running
// connector would copy a new topic from its first record.
func (s Spec) SetConfig(settings connectrest.Config) Change {
	return append(Change{{Op: "test", Path: s.path + "/state", Value: Stopped}}, s.ChangeConfig(nil, settings)...)
}

// ChangeConfig returns the change of the keys in which two configs differ, whatever the connector's
// state is. It removes the keys that only from has, and keeps all other keys.
func (s Spec) ChangeConfig(from, to connectrest.Config) (c Change) {
	if !s.hasConfig {
		c = Change{{Op: "add", Path: s.path + "/config", Value: struct{}{}}}
	}
	patterns := map[string]string{"topics": "topicsPattern", "topics.exclude": "topicsExcludePattern"}
	for _, key := range mm2config.ChangedKeys(from, to) {
		value, set := to[key]
		op := operation{Op: "add", Path: pointer(s.path+"/config", key), Value: value}
		switch tasks, err := strconv.Atoi(value); {
		case key == "tasks.max" && err == nil:
			op = operation{Op: "add", Path: s.path + "/tasksMax", Value: tasks}
		case s.mirror != "" && patterns[key] != "":
			op.Path = pointer(s.mirror, patterns[key])
		}
		if field := s.clusterFields[key]; field != "" && set && value != s.Config[key] {
			op.refusal = restapi.WithText(kube.ErrRefused, fmt.Sprintf("up to Strimzi 0.48, the cluster's settings override %s in the connector's config: "+
				"edit %s of the KafkaMirrorMaker2 instead, and remove the key from the connector's config", key, field))
		}
		if set {
			c = append(c, op)
		} else if _, has := s.Config[key]; has {
			c = append(c, operation{Op: "remove", Path: op.Path})
		}
	}
	return c
}

// RemoveProbe returns the change that removes [ProbeKey], if the config has it.
func (s Spec) RemoveProbe() Change {
	if _, has := s.Config[ProbeKey]; !has {
		return nil
	}
	return Change{{Op: "remove", Path: pointer(s.path+"/config", ProbeKey)}}
}

// Unpause returns the change that lets the operator reconcile the resource, if it is paused.
func (r *Resource) Unpause() Change {
	if !r.Paused() {
		return nil
	}
	return Change{{Op: "remove", Path: pointer("/metadata/annotations", pauseAnnotation)}}
}

// Apply changes the resource, unless its spec has changed since it was read. It does not wait for the
// operator. The error wraps [kube.ErrRefused] if the resource is certain to be unchanged. That includes
// the error of [Change.Err].
func (r *Resource) Apply(ctx context.Context, c Change) error {
	if len(c) == 0 {
		return nil
	}
	if err := c.Err(); err != nil {
		return fmt.Errorf("%s: %w", r.Ref, err)
	}
	// The resourceVersion would also change with every status that the operator writes.
	unchanged := Change{{Op: "test", Path: "/metadata/uid", Value: r.Meta.UID}, {Op: "test", Path: "/metadata/generation", Value: r.Meta.Generation}}
	_, err := r.api.Patch(ctx, r.Ref, kube.Patch{Body: append(unchanged, c...).encode()})
	return err
}

// Command returns the kubectl command with which a person makes a change. It names the version in which the
// resource was read, because kubectl would use the newest, and delete the fields which that version lacks.
func (r *Resource) Command(c Change) string {
	ref := r.Ref
	if group, version, known := strings.Cut(r.apiVersion, "/"); known {
		ref.Kind += kube.Kind("s." + version + "." + group)
	}
	return kube.Kubectl(r.api.Context(), ref, kube.Patch{Body: c.encode()})
}

// Manifest returns a new KafkaConnector as YAML. cluster is the name of its KafkaConnect.
//
// Its reconciliation is paused, because operators before 1.2.0 first create a stopped connector as a
// running one. A migration creates the connector STOPPED, and then ends the pause.
func Manifest(apiVersion string, ref kube.Ref, cluster string, config connectrest.Config) string {
	quoted := func(s string) []byte {
		text, _ := json.Marshal(s) //nolint:errchkjson // a string is always encoded
		return escape.JSON(text)
	}
	var b strings.Builder
	fmt.Fprintf(&b, `apiVersion: %s
kind: KafkaConnector
metadata:
  name: %s
  namespace: %s
  labels:
    %s: %s
  annotations:
    %s: "true" # the cutover removes this, once the connector exists and is STOPPED
spec:
  class: %s
  tasksMax: %s
  state: %s # the cutover sets this to running
  config:
`, apiVersion, quoted(ref.Name), quoted(ref.Namespace), clusterLabel, quoted(cluster), pauseAnnotation, config["connector.class"], config["tasks.max"], Stopped)
	for key, value := range collect.InOrder(config) {
		if key != "name" && key != "connector.class" && key != "tasks.max" {
			fmt.Fprintf(&b, "    %s: %s\n", quoted(key), quoted(value))
		}
	}
	return b.String()
}
