package kubernetes

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// Each port has the same number in the image, the pod, the Service and its clients.
func TestPortsAgree(t *testing.T) {
	t.Parallel()
	exposed := regexp.MustCompile(`(?m)^EXPOSE (\d+)$`).FindStringSubmatch(read(t, "../../docker/mm2/Dockerfile"))
	if exposed == nil {
		t.Fatal("docker/mm2/Dockerfile exposes no port")
	}
	for _, overlay := range overlays {
		all := everything(t, overlay)
		has := variables(t, overlay)
		want := map[string]int32{"rest": int32(number(t, exposed[1])), "metrics": int32(number(t, has["JMX_EXPORTER_PORT"].Value))}
		if got := number(t, has["CONNECT_REST_PORT"].Value); int32(got) != want["rest"] {
			t.Errorf("%s: CONNECT_REST_PORT is %d, and the image exposes %d", overlay, got, want["rest"])
		}
		if want["metrics"] != 18088 {
			t.Errorf("%s: JMX_EXPORTER_PORT is %d", overlay, want["metrics"])
		}
		container := map[string]int32{}
		for _, p := range workers(t, all).Spec.Containers[0].Ports {
			container[p.Name] = p.ContainerPort
		}
		service := map[string]int32{}
		for _, p := range named[*core.Service](t, all, workersName).Spec.Ports {
			service[p.Name] = p.Port
			if p.TargetPort.StrVal != p.Name {
				t.Errorf("%s: port %s of the Service goes to %s", overlay, p.Name, p.TargetPort.String())
			}
		}
		for name, port := range want {
			if container[name] != port || service[name] != port {
				t.Errorf("%s: %s is %d at the pod and %d at the Service, want %d", overlay, name, container[name], service[name], port)
			}
		}
		for _, p := range of[*networking.NetworkPolicy](all) {
			for _, rule := range p.Spec.Ingress {
				for _, one := range rule.Ports {
					ports := []int32{want["rest"], want["metrics"], 9464}
					if !slices.Contains(ports, one.Port.IntVal) {
						t.Errorf("%s: %s opens %d, where nothing listens", overlay, p.Name, one.Port.IntVal)
					}
				}
			}
		}
		monitor := named[*monitoring.ServiceMonitor](t, all, workersName).Spec
		if len(monitor.Endpoints) != 1 || monitor.Endpoints[0].Port != "metrics" || monitor.Endpoints[0].Path != "/metrics" {
			t.Errorf("%s: the ServiceMonitor scrapes %+v", overlay, monitor.Endpoints)
		}
		var scraped []string
		for _, s := range of[*core.Service](all) {
			if selects(t, &monitor.Selector, s.Labels) {
				scraped = append(scraped, s.Name)
			}
		}
		if !slices.Equal(scraped, []string{workersName}) {
			t.Errorf("%s: the ServiceMonitor takes %v", overlay, scraped)
		}
	}
}

// reach says whether the policies of an overlay let one set of pods come to a port of
// another, by both ends.
func reach(t *testing.T, all []object, from, to, fromNamespace map[string]string, port int32) bool {
	t.Helper()
	return allowed(t, all, to, networking.PolicyTypeIngress, from, fromNamespace, port) &&
		(fromNamespace != nil || allowed(t, all, from, networking.PolicyTypeEgress, to, nil, port))
}

// allowed says whether policies let pods with the labels speak to, or hear, peer.
func allowed(t *testing.T, all []object, pods map[string]string, direction networking.PolicyType, peer, peerNamespace map[string]string, port int32) bool {
	t.Helper()
	closed, open := false, false
	for _, p := range of[*networking.NetworkPolicy](all) {
		if !selects(t, &p.Spec.PodSelector, pods) || !slices.Contains(p.Spec.PolicyTypes, direction) {
			continue
		}
		closed = true
		for _, r := range p.Spec.Ingress {
			open = open || direction == networking.PolicyTypeIngress && opens(t, r.From, r.Ports, peer, peerNamespace, port)
		}
		for _, r := range p.Spec.Egress {
			open = open || direction == networking.PolicyTypeEgress && opens(t, r.To, r.Ports, peer, peerNamespace, port)
		}
	}
	return !closed || open
}

func opens(t *testing.T, peers []networking.NetworkPolicyPeer, ports []networking.NetworkPolicyPort, pod, namespace map[string]string, port int32) bool {
	t.Helper()
	if len(peers) == 0 || len(ports) == 0 {
		t.Error("a rule of a policy names no peers or no ports, and so opens all of them")
	}
	if !slices.ContainsFunc(ports, func(p networking.NetworkPolicyPort) bool { return p.Port.IntVal == port }) {
		return false
	}
	return slices.ContainsFunc(peers, func(p networking.NetworkPolicyPeer) bool {
		if p.IPBlock != nil {
			return false
		}
		inside := p.NamespaceSelector == nil && namespace == nil || p.NamespaceSelector != nil && namespace != nil && selects(t, p.NamespaceSelector, namespace)
		return inside && p.PodSelector != nil && selects(t, p.PodSelector, pod)
	})
}

func TestNetworkPoliciesAllowOnlyNeededConnections(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		all := everything(t, overlay)
		worker := workers(t, all).Labels
		job := labels.Set{}
		for _, p := range pods(all) {
			if p.owner.kind == "Job" {
				job = p.Labels
			}
		}
		other := map[string]string{"app": "other"}
		monitoringSpace, otherSpace := map[string]string{"kubernetes.io/metadata.name": "monitoring"}, map[string]string{"kubernetes.io/metadata.name": "other"}
		prometheus := map[string]string{"app.kubernetes.io/name": "prometheus"}
		dns, system := map[string]string{"k8s-app": "kube-dns"}, map[string]string{"kubernetes.io/metadata.name": "kube-system"}
		for _, c := range []struct {
			what     string
			from, to map[string]string
			outside  map[string]string
			port     int32
			want     bool
		}{
			{"a worker asks another", worker, worker, nil, 8088, true},
			{"a Job asks a worker", job, worker, nil, 8088, true},
			{"another pod asks a worker", other, worker, nil, 8088, false},
			{"Prometheus scrapes a worker", prometheus, worker, monitoringSpace, 18088, true},
			{"Prometheus asks a worker's REST API", prometheus, worker, monitoringSpace, 8088, false},
			{"another namespace's Prometheus scrapes a worker", prometheus, worker, otherSpace, 18088, false},
			{"a Job scrapes a worker", job, worker, nil, 18088, false},
			{"Prometheus scrapes a Job", prometheus, job, monitoringSpace, 9464, true},
			{"a worker asks a Job", worker, job, nil, 9464, false},
			{"a worker speaks to another pod", worker, other, nil, 8088, false},
		} {
			if got := reach(t, all, c.from, c.to, c.outside, c.port); got != c.want {
				t.Errorf("%s: %s: %t, want %t", overlay, c.what, got, c.want)
			}
		}
		for who, pod := range map[string]map[string]string{"a worker": worker, "a Job": job} {
			if !allowed(t, all, pod, networking.PolicyTypeEgress, dns, system, 53) {
				t.Errorf("%s: %s has no DNS", overlay, who)
			}
		}
	}
}

// All pods may reach the brokers. Only Jobs may reach other external addresses.
func TestExternalAddressesMatchTheOverlay(t *testing.T) {
	t.Parallel()
	brokers := map[string]int32{"dev": 9092, "production": 9093}
	for _, overlay := range overlays {
		all := everything(t, overlay)
		worker := workers(t, all).Labels
		seen := 0
		for _, p := range of[*networking.NetworkPolicy](all) {
			for _, r := range p.Spec.Egress {
				for _, to := range r.To {
					if to.IPBlock == nil {
						continue
					}
					seen++
					if strings.HasSuffix(to.IPBlock.CIDR, "/0") {
						t.Errorf("%s: %s opens everything", overlay, p.Name)
					}
					for _, port := range r.Ports {
						if selects(t, &p.Spec.PodSelector, worker) && port.Port.IntVal != brokers[overlay] {
							t.Errorf("%s: %s lets workers speak to %s:%d", overlay, p.Name, to.IPBlock.CIDR, port.Port.IntVal)
						}
					}
				}
			}
		}
		if seen < 3 {
			t.Errorf("%s: %d addresses outside", overlay, seen)
		}
		for server := range strings.SplitSeq(variables(t, overlay)["CONNECT_BOOTSTRAP_SERVERS"].Value, ",") {
			if _, port, _ := strings.Cut(server, ":"); int32(number(t, port)) != brokers[overlay] {
				t.Errorf("%s: no policy lets workers speak to %s", overlay, server)
			}
		}
	}
}
