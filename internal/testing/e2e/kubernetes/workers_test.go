package kubernetes

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
)

func properties(text string) map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(text) {
		if key, value, found := strings.Cut(strings.TrimSpace(line), "="); found && line[0] != '#' {
			all[key] = value
		}
	}
	return all
}

func workerProperties(t *testing.T, all []object) string {
	t.Helper()
	return named[*core.ConfigMap](t, all, workersName+"-properties").Data["connect-mm2.properties"]
}

// workerVariables returns the values of the workers' variables. That of a reference is its field or its Secret.
func workerVariables(t *testing.T, all []object) map[string]string {
	t.Helper()
	c := pods(all)[workersName].Spec.Containers[0]
	values := variables(c)
	maps.Copy(values, named[*core.ConfigMap](t, all, c.EnvFrom[0].ConfigMapRef.Name).Data)
	return values
}

func variables(c core.Container) map[string]string {
	values := map[string]string{}
	for _, e := range c.Env {
		switch from := e.ValueFrom; {
		case from == nil:
			values[e.Name] = e.Value
		case from.FieldRef != nil:
			values[e.Name] = from.FieldRef.FieldPath
		default:
			values[e.Name] = from.SecretKeyRef.Name + "/" + from.SecretKeyRef.Key
		}
	}
	return values
}

// find returns the first group of each match. There must be one.
func find(t *testing.T, pattern, text string) (found []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, m[1])
	}
	if len(found) == 0 {
		t.Fatalf("nothing matches %s", pattern)
	}
	return found
}

const reference = `\$\{env:(\w+)\}`

func TestWorkers_HaveTheSettingsOfTheImage(t *testing.T) {
	t.Parallel()
	image := properties(read(t, root+"docker/mm2/connect-mm2.properties"))
	image["exactly.once.source.support"] = find(t, `CONNECT_EXACTLY_ONCE:-(\w+)`, read(t, root+"docker/mm2/docker-entrypoint.sh"))[0]
	if diff := cmp.Diff(image, properties(workerProperties(t, render(t, setups["continued"]...)))); diff != "" {
		t.Errorf("with the image's security settings, the properties differ (-image +chart):\n%s", diff)
	}
	page := read(t, root+"docker/mm2/README.md")
	each(t, func(t *testing.T, all []object) {
		has, asked := workerVariables(t, all), find(t, reference, workerProperties(t, all))
		for _, name := range asked {
			if has[name] == "" {
				t.Errorf("the workers lack %s, without which they refuse to start", name)
			}
		}
		for name := range has {
			if !slices.Contains(asked, name) && !strings.Contains(page, "\n| `"+name+"` |") && !strings.HasPrefix(name, "MM2_") && name != "POD_NAME" {
				t.Errorf("nothing in the image reads %s", name)
			}
		}
		want := map[string]string{"rest": find(t, `EXPOSE (\d+)`, read(t, root+"docker/mm2/Dockerfile"))[0], "metrics": has["JMX_EXPORTER_PORT"]}
		service := named[*core.Service](t, all, workersName).Spec.Ports
		for i, p := range pods(all)[workersName].Spec.Containers[0].Ports {
			if int(p.ContainerPort) != number(t, want[p.Name]) || service[i].Port != p.ContainerPort || service[i].TargetPort.StrVal != p.Name || has["CONNECT_REST_PORT"] != want["rest"] {
				t.Errorf("the pod has port %v, and the Service %v; want %v", p, service[i], want)
			}
		}
	}, "default", "production", "continued")
}

func TestDefaults_NeedNothingButABareCluster(t *testing.T) {
	t.Parallel()
	out, err := template(setups["default"]...)
	must(t, err)
	if found := regexp.MustCompile(`(?i)monitoring\.coreos|JMX|secret|sasl|NetworkPolicy`).FindString(out); found != "" {
		t.Errorf("the defaults have %q", found)
	}
	if d := named[*apps.Deployment](t, render(t, setups["default"]...), workersName).Spec; d.Template.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil {
		t.Errorf("the workers need a node each: %v", d.Template.Spec.Affinity)
	}
}

// Flux waits five minutes for an install and for an upgrade. A worker needs about half a minute to stop and start.
func TestWorkers_OfTheExampleAreReplacedWithinFiveMinutes(t *testing.T) {
	t.Parallel()
	all := render(t, entries("name=flink-mm2")...)
	d := named[*apps.Deployment](t, all, workersName).Spec
	delay := number(t, properties(workerProperties(t, all))["scheduled.rebalance.max.delay.ms"]) / 1000
	if int(d.MinReadySeconds) <= delay || *d.Replicas*(d.MinReadySeconds+30) > 300 {
		t.Errorf("%d workers have minReadySeconds %d and a rebalance delay of %d s", *d.Replicas, d.MinReadySeconds, delay)
	}
}

func TestWorkers_AreReplacedOneByOneAndInTime(t *testing.T) {
	t.Parallel()
	all := render(t, example()...) // Argo CD renders every revision as an install
	d := named[*apps.Deployment](t, all, workersName).Spec
	if delay := number(t, properties(workerProperties(t, all))["scheduled.rebalance.max.delay.ms"]) / 1000; int(d.MinReadySeconds) <= delay {
		t.Errorf("minReadySeconds is %d, want more than the rebalance delay of %d s", d.MinReadySeconds, delay)
	}
	if u := d.Strategy.RollingUpdate; *d.Replicas != 3 || u.MaxUnavailable.IntVal != 1 || u.MaxSurge.IntVal != 0 || *d.ProgressDeadlineSeconds <= d.MinReadySeconds {
		t.Errorf("%d workers are replaced by %v within %d s", *d.Replicas, u, *d.ProgressDeadlineSeconds)
	}
	stop := number(t, find(t, `\*\*sum\*\* \| \*\*(\d+)`, read(t, root+"docker/mm2/README.md"))[0])
	if grace := int(*d.Template.Spec.TerminationGracePeriodSeconds); grace < stop+10 {
		t.Errorf("a worker may take %d s to stop, and is given %d", stop, grace)
	}
	if budget := named[*policy.PodDisruptionBudget](t, all, workersName).Spec; budget.MaxUnavailable.IntVal != 1 || !selects(t, budget.Selector, d.Template.Labels) {
		t.Errorf("the budget is %v, want one worker at a time", budget)
	}
	for _, v := range d.Template.Spec.Volumes {
		if v.ConfigMap == nil && (v.EmptyDir == nil || v.EmptyDir.Medium != "") {
			t.Errorf("the workers have the volume %v", v)
		}
	}
	approved := render(t, append(example(approval, "step=status,follow=true"), "--is-upgrade")...)
	if diff := cmp.Diff(pods(render(t, example()...))[workersName], pods(approved)[workersName]); diff != "" {
		t.Errorf("an approval restarts the workers:\n%s", diff)
	}
}

// With TLS, Kafka 4 refuses any name that the certificate does not cover.
func TestWorkers_AdvertiseAndProbeThemselves(t *testing.T) {
	t.Parallel()
	for setup, want := range map[string][2]string{
		"default":    {"status.podIP", ""},
		"production": {"$(POD_NAME).flink-mm2-connect-workers.mm2.svc", "HTTPS Host flink-mm2-connect.mm2.svc"},
	} {
		all := render(t, setups[setup]...)
		if got := workerVariables(t, all)["POD_IP"]; got != want[0] {
			t.Errorf("%s: POD_IP is %q, want %q", setup, got, want[0])
		}
		c := pods(all)[workersName].Spec.Containers[0]
		for _, probe := range []*core.Probe{c.StartupProbe, c.ReadinessProbe, c.LivenessProbe} {
			got := string(probe.HTTPGet.Scheme)
			for _, h := range probe.HTTPGet.HTTPHeaders {
				got = strings.Join([]string{got, h.Name, h.Value}, " ")
			}
			if probe.HTTPGet.Path != "/" || got != want[1] {
				t.Errorf("%s: a probe asks %v, want / and %q", setup, probe.HTTPGet, want[1])
			}
		}
	}
	all := render(t, setups["production"]...)
	if s := named[*core.Service](t, all, named[*apps.StatefulSet](t, all, workersName).Spec.ServiceName).Spec; s.ClusterIP != core.ClusterIPNone || !s.PublishNotReadyAddresses {
		t.Error("the workers have no names before they are ready")
	}
}

func TestMonitoring_FindsTheWorkersAndFollow(t *testing.T) {
	t.Parallel()
	all := render(t, setups["production"]...)
	for _, pattern := range find(t, `pod=~"([^"]+)"`, read(t, root+"examples/monitoring/alerts.rules.yaml")) {
		for name := range pods(all) {
			if got := regexp.MustCompile("^(?:" + pattern + ")$").MatchString(name + "-x2x9z"); got != (name == workersName) {
				t.Errorf("the alerts' pattern %s matches the pods of %s: %t", pattern, name, got)
			}
		}
	}
	workers, follow := named[*monitoring.ServiceMonitor](t, all, workersName).Spec, named[*monitoring.PodMonitor](t, all, jobsName).Spec
	for _, s := range of[*core.Service](all) {
		has := slices.ContainsFunc(s.Spec.Ports, func(p core.ServicePort) bool { return p.Name == workers.Endpoints[0].Port })
		if got := selects(t, &workers.Selector, s.Labels); got != has || got != (s.Name == workersName) {
			t.Errorf("Service %s is scraped: %t, and has the port: %t", s.Name, got, has)
		}
	}
	p := pods(all)[watcherName]
	if port := p.Spec.Containers[0].Ports[0]; !selects(t, &follow.Selector, p.Labels) || port.Name != *follow.PodMetricsEndpoints[0].Port ||
		int(port.ContainerPort) != number(t, find(t, `--metrics-addr :(\d+)`, command(p))[0]) {
		t.Errorf("%v does not scrape %q at %v", follow, command(p), port)
	}
}
