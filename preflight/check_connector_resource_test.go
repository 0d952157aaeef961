package preflight_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestStrimziAt(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"my-connect-connect-0.my-connect-connect.kafka.svc:8083":                           "KafkaConnect:my-connect kafka/kafkaconnector/copy",
		"http://mm-mirrormaker2-12.mm-mirrormaker2.prod.svc.cluster.local:8083/":           "KafkaMirrorMaker2:mm prod/kafkamirrormaker2/mm",
		"http://my-connect-api:8083":                                                       "KafkaConnect:my NAMESPACE/kafkaconnector/copy",
		"http://li:secret@my-connect-api.kafka:8083":                                       "KafkaConnect:my kafka/kafkaconnector/copy",
		"http://mm-mirrormaker2-api.kafka.svc.cluster.local:8083":                          "KafkaMirrorMaker2:mm kafka/kafkamirrormaker2/mm",
		"https://my-connect-api.apps.example.com":                                          "KafkaConnect:my NAMESPACE/kafkaconnector/copy",
		"http://127.0.0.1:8001/api/v1/namespaces/kafka/services/my-connect-api:8083/proxy": "KafkaConnect:my kafka/kafkaconnector/copy",
		"a-connect-0.b-connect.kafka.svc:8083":                                             "",
		"connect-0.connect.kafka.svc:8083":                                                 "",
		"my-connect-0.example.com:8083":                                                    "",
		"http://connect-api:8083":                                                          "",
		"http://my-connect-api-old:8083":                                                   "",
		"http://localhost:8083":                                                            "",
	} {
		got := ""
		for _, c := range preflight.StrimziAt(address) {
			got = c.Scope() + " " + c.Resource("copy")
			if strings.Contains(c.Address, "secret") {
				t.Errorf("the address %s has the password", c.Address)
			}
		}
		if got != want {
			t.Errorf("%s shows %q, want %q", address, got, want)
		}
	}
}

// The URL of a port-forward shows nothing.
func TestOtherControllerBlocksOnTheAddressesOfTheWorkersGroup(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.together(l.workerMember, l.member(l.target, "connect-cluster", "http://my-connect-1.my-connect.kafka.svc:8083/"))
	f := found(l.whole(), "connector/other-controller")
	if len(f) != 1 || f[0].Severity != offsetmap.Block || f[0].Scope != "KafkaConnect:my" {
		t.Fatalf("findings %v, want one that blocks for KafkaConnect:my", f)
	}
	l.wantDetail(f[0], "kafka/kafkaconnector/"+connector)
	l.question.Acceptances = []offsetmap.Acceptance{{Check: f[0].Check, Scope: f[0].Scope, By: "ann", Reason: "the reconciliation is paused"}}
	if f = found(l.whole(), f[0].Check); len(f) != 1 || f[0].Accepted == nil {
		t.Errorf("findings %v, want one that is waived", f)
	}
}

func TestOtherControllerBlocksOnStrimzisNameUnlessAWorkerContradictsIt(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.Connector = "east->west.MirrorSourceConnector"
	l.finds("connector/other-controller")
	l.must(l.client.Delete(t.Context(), connector))
	if f := found(l.whole(), "connector/other-controller"); len(f) != 1 || f[0].Severity != offsetmap.Block || f[0].Scope != "KafkaMirrorMaker2" {
		t.Errorf("findings %v, want one that blocks for KafkaMirrorMaker2", f)
	}
}

func stoppedResource() preflight.ConnectorResource {
	return preflight.ConnectorResource{
		Name: "kafka/kafkaconnector/copy", State: "stopped", Reconciled: true,
		Cluster: preflight.StrimziCluster{Kind: preflight.KafkaConnect, Namespace: "kafka", Name: "my"},
	}
}

func TestResourceFindings(t *testing.T) {
	t.Parallel()
	type resource = preflight.ConnectorResource
	var status connectrest.Status
	status.Connector.WorkerID = "my-connect-0.my-connect.kafka.svc:8083"
	for name, c := range map[string]struct {
		change func(*resource)
		scopes []string
	}{
		"stopped":            {func(*resource) {}, nil},
		"running":            {func(r *resource) { r.State = "running" }, []string{"state"}},
		"another cluster":    {func(r *resource) { r.Cluster.Name = "other" }, []string{"cluster"}},
		"another namespace":  {func(r *resource) { r.Cluster.Namespace = "staging" }, []string{"cluster"}},
		"ignored":            {func(r *resource) { r.Unowned = "it lacks the label" }, []string{"cluster"}},
		"another config":     {func(r *resource) { r.OtherConfig, r.State = []string{"topics"}, "running" }, []string{"config"}},
		"paused":             {func(r *resource) { r.Paused, r.Reconciled = true, false }, []string{"paused"}},
		"not reconciled":     {func(r *resource) { r.Reconciled = false }, []string{"operator"}},
		"offsets to replace": {func(r *resource) { r.OffsetsRequest = "alter" }, []string{"offsets"}},
		"read-only":          {func(r *resource) { r.PatchErr = errors.New("forbidden") }, []string{"patch"}},
		"in Git":             {func(r *resource) { r.GitOps = "Flux" }, []string{"kafka/kafkaconnector/copy"}},
	} {
		r := stoppedResource()
		c.change(&r)
		facts := preflight.Facts{Connector: offsetmap.Known(connectrest.ConnectorInfo{}), Status: offsetmap.Known(status), Resource: new(offsetmap.Known(r))}
		var scopes []string
		for _, f := range facts.ResourceFindings() {
			scopes = append(scopes, f.Scope)
			if (f.Acceptable != offsetmap.Never) != (f.Check == "connector/gitops") {
				t.Errorf("%s: %v is %s, and only connector/gitops may be waived", name, f, f.Acceptable)
			}
		}
		if !slices.Equal(scopes, c.scopes) {
			t.Errorf("%s: the scopes are %q, want %q", name, scopes, c.scopes)
		}
	}
}
