package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	rbac "k8s.io/api/rbac/v1"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
)

// The test uses the code with which an API server enforces the level.
func TestPods_AreRestricted(t *testing.T) {
	t.Parallel()
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	must(t, err)
	evaluate := func(p core.PodTemplateSpec, v api.Version) policy.AggregateCheckResult {
		return policy.AggregateCheckResults(evaluator.EvaluatePod(api.LevelVersion{Level: api.LevelRestricted, Version: v}, &p.ObjectMeta, &p.Spec))
	}
	each(t, func(t *testing.T, all []object) {
		for name, p := range pods(all) {
			for _, version := range []api.Version{api.MajorMinorVersion(1, 26), api.LatestVersion()} {
				if got := evaluate(p, version); !got.Allowed {
					t.Errorf("%s is refused by %s: %s", name, version.String(), got.ForbiddenDetail())
				}
			}
			s, c := p.Spec.SecurityContext, p.Spec.Containers[0]
			if *s.RunAsUser != 10001 || *s.RunAsGroup != 10001 || *s.FSGroup != 10001 || !*c.SecurityContext.ReadOnlyRootFilesystem {
				t.Errorf("%s runs with %v and %v, want the image's user and a read-only root", name, s, c.SecurityContext)
			}
			requestsNothing := c.Resources.Requests.Memory().IsZero() || c.Resources.Requests.Cpu().IsZero()
			if requestsNothing != (p.Labels["flink-mm2/step"] == "rollback") || c.Resources.Limits.Memory().IsZero() {
				t.Errorf("%s has %v, want a limit, and requests unless it is a rollback", name, c.Resources)
			}
			if got := *p.Spec.AutomountServiceAccountToken; got != (p.Labels["flink-mm2/step"] != "") || len(p.Spec.InitContainers) > 0 {
				t.Errorf("%s: token %t, init containers %v; want a token only for the program, and no init container", name, got, p.Spec.InitContainers)
			}
			c.SecurityContext.Capabilities = nil
			if evaluate(p, api.LatestVersion()).Allowed {
				t.Errorf("%s is also allowed with capabilities", name)
			}
		}
	})
}

func TestRoles_AllowOnlyTheNamedResources(t *testing.T) {
	t.Parallel()
	lease := []string{
		"mm2 [] [configmaps] [flink-mm2-migrations] [get]", "mm2 [] [configmaps] [flink-mm2-status] [get patch]",
		"mm2 [coordination.k8s.io] [leases] [] [create]", "mm2 [coordination.k8s.io] [leases] [flink-mm2-migration-lock] [get update]",
	}
	for _, c := range []struct{ args, want []string }{
		{setups["default"], nil},
		{setups["operators"], []string{
			"flink [flink.apache.org] [flinksessionjobs] [copy] [get patch]",
			"kafka [kafka.strimzi.io] [kafkaconnectors] [copy] [get patch]", "kafka [kafka.strimzi.io] [kafkaconnects] [dr] [get]",
		}},
		{
			example("flink.resource=a/flinkdeployment/b,connector.resource=a/kafkamirrormaker2/c,workers.enabled=false,connect.urls={http://c-mirrormaker2-api:8083}"),
			[]string{"a [flink.apache.org] [flinkdeployments] [b] [get patch]", "a [kafka.strimzi.io] [kafkamirrormaker2s] [c] [get patch]"},
		},
	} {
		all := render(t, c.args...)
		var got []string
		for _, b := range of[*rbac.RoleBinding](all) {
			role := named[*rbac.Role](t, all, b.RoleRef.Name)
			if role.Namespace != b.Namespace || !slices.Equal(b.Subjects, []rbac.Subject{{Kind: "ServiceAccount", Name: jobsName, Namespace: namespace}}) {
				t.Errorf("%s/%s gives a role of namespace %s to %v", b.Namespace, b.Name, role.Namespace, b.Subjects)
			}
			for _, r := range role.Rules {
				got = append(got, fmt.Sprint(role.Namespace+" ", r.APIGroups, r.Resources, r.ResourceNames, r.Verbs))
			}
		}
		slices.Sort(got)
		if diff := cmp.Diff(append(c.want, lease...), got); diff != "" {
			t.Error(diff)
		}
	}
}

// A place is a pod with its namespace.
type place struct {
	namespace string
	labels    map[string]string
}

// admits reports whether the policies let a pod exchange traffic with a peer in one direction.
func admits(t *testing.T, all []object, pod place, direction networking.PolicyType, peer place, port int32) bool {
	t.Helper()
	closed, open := false, false
	for _, p := range of[*networking.NetworkPolicy](all) {
		if p.Namespace != pod.namespace || !selects(t, &p.Spec.PodSelector, pod.labels) || !slices.Contains(p.Spec.PolicyTypes, direction) {
			continue
		}
		closed = true
		rules := p.Spec.Ingress
		if direction == networking.PolicyTypeEgress {
			rules = nil
			for _, r := range p.Spec.Egress {
				rules = append(rules, networking.NetworkPolicyIngressRule{From: r.To, Ports: r.Ports})
			}
		}
		for _, r := range rules {
			hasPort := slices.ContainsFunc(r.Ports, func(p networking.NetworkPolicyPort) bool { return p.Port.IntVal == port })
			hasPeer := slices.ContainsFunc(r.From, func(one networking.NetworkPolicyPeer) bool {
				inside := peer.namespace == p.Namespace
				if one.NamespaceSelector != nil {
					inside = selects(t, one.NamespaceSelector, map[string]string{core.LabelMetadataName: peer.namespace})
				}
				return inside && one.IPBlock == nil && (one.PodSelector == nil || selects(t, one.PodSelector, peer.labels))
			})
			open = open || (hasPort || len(r.Ports) == 0) && (hasPeer || len(r.From) == 0)
		}
	}
	return !closed || open
}

func TestNetworkPolicies_AllowOnlyNeededConnections(t *testing.T) {
	t.Parallel()
	production := render(t, setups["production"]...)
	prometheus := map[string]string{"app.kubernetes.io/name": "prometheus"}
	places := map[string]place{
		"worker": {namespace, pods(production)[workersName].Labels}, "job": {namespace, pods(production)[watcherName].Labels},
		"other": {namespace, nil}, "prometheus": {"monitoring", prometheus}, "stranger": {"other", prometheus},
		"dns": {"kube-system", map[string]string{"k8s-app": "kube-dns"}}, "openshift": {"openshift-dns", nil}, "strimzi": {"kafka", map[string]string{"strimzi.io/name": "dr-connect"}},
	}
	places["peer"] = places["worker"]
	for setup, connections := range map[string]map[string]bool{
		"production": {
			"worker peer 8088": true, "job worker 8088": true, "other worker 8088": false, "worker other 8088": false,
			"prometheus worker 18088": true, "prometheus worker 8088": false, "stranger worker 18088": false, "job worker 18088": false,
			"prometheus job 9464": true, "worker job 9464": false, "worker dns 53": true, "job dns 53": true, "job openshift 5353": true, "job strimzi 8083": false,
		},
		"entries":   {"job worker 8088": true, "other worker 8088": false},
		"operators": {"job strimzi 8083": true, "other strimzi 8083": false},
	} {
		all := render(t, setups[setup]...)
		for connection, want := range connections {
			f := strings.Fields(connection)
			from, to, port := places[f[0]], places[f[1]], int32(number(t, f[2]))
			if got := admits(t, all, from, networking.PolicyTypeEgress, to, port) && admits(t, all, to, networking.PolicyTypeIngress, from, port); got != want {
				t.Errorf("%s: %s: allowed is %t, want %t", setup, connection, got, want)
			}
		}
	}
}
