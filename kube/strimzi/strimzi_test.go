package strimzi_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
)

// oneResource is an API that has only the given JSON.
type oneResource struct {
	kube.API
	text string
}

func (o oneResource) Get(context.Context, kube.Ref) ([]byte, error) { return []byte(o.text), nil }
func (oneResource) Context() string                                 { return "" }

const (
	connector = `{"spec": {"class": "MirrorSourceConnector", "tasksMax": 2, "config": {"topics": "orders", "replication.factor": 3, "ssl.key.password": "one"}}}`
	mirrors   = `{"spec": {"target": {"alias": "b", "bootstrapServers": "b:1"}, "mirrors": [
		{"source": {"alias": "x", "bootstrapServers": "x:1"}, "sourceConnector": {"pause": true}, "checkpointConnector": {}},
		{"source": {"alias": "a", "bootstrapServers": "a:1"}, "topicsPattern": "orders", "sourceConnector": {"state": "stopped"}}]}}`
)

func read(t *testing.T, text, name string) (*strimzi.Resource, error) {
	t.Helper()
	ref := kube.Ref{Namespace: "kafka", Kind: kube.KafkaConnector, Name: "copy"}
	if text == mirrors {
		ref.Kind = kube.KafkaMirrorMaker2
	}
	return strimzi.Read(t.Context(), oneResource{text: text}, ref, name)
}

func TestReadChoosesTheConnector(t *testing.T) {
	for _, c := range []struct{ text, name, state string }{
		{connector, "", "running"},
		{connector, "copy", "running"},
		{connector, "other", ""},
		{mirrors, "a->b.MirrorSourceConnector", "stopped"},
		{mirrors, "x->b.MirrorSourceConnector", "paused"},
		{mirrors, "x->b.MirrorCheckpointConnector", ""},
		{mirrors, "", ""},
	} {
		r, err := read(t, c.text, c.name)
		if c.state == "" && !errors.Is(err, strimzi.ErrNoConnector) || c.state != "" && (err != nil || r.State != c.state) {
			t.Errorf("%q: %+v, %v, want the state %q", c.name, r, err, c.state)
		}
	}
}

func TestDifferences(t *testing.T) {
	for name, c := range map[string]struct {
		text, connector string
		changes         connectrest.Config
		want            []string
	}{
		"a value":                  {connector, "", connectrest.Config{"tasks.max": "1", "replication.factor": "3"}, []string{"tasks.max"}},
		"a key that would be lost": {connector, "", connectrest.Config{"transforms": ""}, []string{"transforms"}},
		"a secret and the probe":   {connector, "", connectrest.Config{"ssl.key.password": "two", strimzi.ProbeKey: "x"}, nil},
		"generated keys":           {mirrors, "a->b.MirrorSourceConnector", connectrest.Config{"source.cluster.security.protocol": "SSL"}, nil},
		"other brokers":            {mirrors, "a->b.MirrorSourceConnector", connectrest.Config{"source.cluster.bootstrap.servers": "c:1"}, []string{"source.cluster.bootstrap.servers"}},
	} {
		r, err := read(t, c.text, c.connector)
		if err != nil {
			t.Fatal(err)
		}
		has := maps.Clone(r.Config)
		maps.Copy(has, c.changes)
		if got := r.Differences(has); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestSetConfigChangesOnlyItsStoppedMirror(t *testing.T) {
	r, err := read(t, mirrors, "a->b.MirrorSourceConnector")
	if err != nil {
		t.Fatal(err)
	}
	const own = `"path":"/spec/mirrors/1/sourceConnector`
	want := `[{"op":"test",` + own + `/state","value":"stopped"},{"op":"add",` + own + `/config","value":{}},{"op":"add",` + own + `/config/a~1b","value":""},` +
		`{"op":"add",` + own + `/tasksMax","value":4},{"op":"add","path":"/spec/mirrors/1/topicsPattern","value":"a,b"}]`
	if got := r.Command(r.SetConfig(connectrest.Config{"topics": "a,b", "tasks.max": "4", "a/b": ""})); !strings.HasSuffix(got, "--type json -p '"+want+"'") {
		t.Errorf("got %s, want the patch %s", got, want)
	}
}

func TestCommandNamesTheVersionThatWasRead(t *testing.T) {
	const halfConverted = `{"apiVersion": "kafka.strimzi.io/v1beta2", "spec": {"connectCluster": "b", "clusters": [{"alias": "b", "bootstrapServers": "b:1"}],
		"mirrors": [{"source": {"alias": "a", "bootstrapServers": "a:1"}, "sourceConnector": {}}]}}`
	ref := kube.Ref{Namespace: "kafka", Kind: kube.KafkaMirrorMaker2, Name: "copy"}
	r, err := strimzi.Read(t.Context(), oneResource{text: halfConverted}, ref, "a->b.MirrorSourceConnector")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := r.Command(r.SetState(strimzi.Stopped)), " patch kafkamirrormaker2s.v1beta2.kafka.strimzi.io copy "; !strings.Contains(got, want) {
		t.Errorf("got %s, want %q in it", got, want)
	}
}

func TestDifferences_IgnoresTheMaskOfAReference(t *testing.T) {
	r, err := read(t, strings.Replace(connector, `"one"`, `"${file:secrets:key}"`, 1), "")
	if err != nil {
		t.Fatal(err)
	}
	has := maps.Clone(r.Config)
	has["ssl.key.password"] = "••••••••"
	if got := r.Differences(has); len(got) > 0 {
		t.Errorf("got %q, want no difference", got)
	}
}

func TestApply_RefusesAKeyThatAClusterOverrides(t *testing.T) {
	const listed = `{"spec": {"connectCluster": "b", "clusters": [
		{"alias": "a", "bootstrapServers": "a:1", "tls": {}, "authentication": {"type": "scram-sha-512"}, "config": {"request.timeout.ms": 5}},
		{"alias": "b", "bootstrapServers": "b:1"}],
		"mirrors": [{"sourceCluster": "a", "targetCluster": "b", "sourceConnector": {}}]}}`
	for _, c := range []struct{ text, key, field string }{
		{listed, "source.cluster.bootstrap.servers", "spec.clusters[0].bootstrapServers"},
		{listed, "target.cluster.bootstrap.servers", "spec.clusters[1].bootstrapServers"},
		{listed, "source.cluster.sasl.jaas.config", "spec.clusters[0].authentication"},
		{listed, "source.cluster.ssl.truststore.location", "spec.clusters[0].tls"},
		{listed, "source.cluster.request.timeout.ms", "spec.clusters[0].config"},
		{listed, "target.cluster.sasl.jaas.config", ""},
		{listed, "topics", ""},
		{mirrors, "source.cluster.bootstrap.servers", ""},
	} {
		ref := kube.Ref{Namespace: "kafka", Kind: kube.KafkaMirrorMaker2, Name: "copy"}
		r, err := strimzi.Read(t.Context(), oneResource{text: c.text}, ref, "a->b.MirrorSourceConnector")
		if err != nil {
			t.Fatal(err)
		}
		wanted := maps.Clone(r.Config)
		wanted[c.key] = "hunter2"
		change := r.ChangeConfig(r.Config, wanted)
		if c.field == "" {
			if err := change.Err(); err != nil {
				t.Errorf("%s: got %v, want no refusal", c.key, err)
			}
			continue
		}
		err = r.Apply(t.Context(), change)
		if !errors.Is(err, kube.ErrRefused) || !strings.Contains(err.Error(), c.field) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want a refusal that names %s and no value", c.key, err, c.field)
		}
		if err := r.ChangeConfig(wanted, r.Config).Err(); err != nil {
			t.Errorf("%s: got %v, want that the resource's own value can be restored", c.key, err)
		}
	}
}
