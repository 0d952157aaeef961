package kubernetes

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// properties are the settings of the image's worker file, in order of their keys.
func properties(text string) map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			key, value, _ := strings.Cut(line, "=")
			all[key] = value
		}
	}
	return all
}

func number(t *testing.T, text string) int64 {
	t.Helper()
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// graceOf is the longest that a worker takes to stop, as the page of the image adds it up.
func graceOf(t *testing.T) int64 {
	t.Helper()
	page := read(t, "../../docker/mm2/README.md")
	sum := regexp.MustCompile(`\| \*\*sum\*\* \| \*\*(\d+)\*\* \|`).FindStringSubmatch(page)
	if sum == nil {
		t.Fatal("docker/mm2/README.md has no sum of what a stop may take")
	}
	return number(t, sum[1])
}

func TestWorkersAreReplacedOneByOneAndInTime(t *testing.T) {
	t.Parallel()
	delay := number(t, properties(read(t, "../../docker/mm2/connect-mm2.properties"))["scheduled.rebalance.max.delay.ms"]) / 1000
	dev := named[*apps.Deployment](t, build(t, "overlays/dev"), workersName).Spec
	production := named[*apps.StatefulSet](t, build(t, "overlays/production"), workersName).Spec
	if n := *dev.Replicas; n != 3 {
		t.Errorf("dev has %d workers", n)
	}
	if n := *production.Replicas; n != 3 {
		t.Errorf("production has %d workers", n)
	}
	for _, ready := range []int32{dev.MinReadySeconds, production.MinReadySeconds} {
		if int64(ready) <= delay {
			t.Errorf("minReadySeconds %d: the next worker is replaced while the tasks of the one before wait for %d s", ready, delay)
		}
	}
	update := dev.Strategy.RollingUpdate
	if dev.Strategy.Type != apps.RollingUpdateDeploymentStrategyType || update.MaxUnavailable.IntVal != 1 || update.MaxSurge.IntVal != 0 {
		t.Errorf("dev replaces its workers by %+v", dev.Strategy)
	}
	if s := production.UpdateStrategy; s.Type != apps.RollingUpdateStatefulSetStrategyType || s.RollingUpdate != nil {
		t.Errorf("production replaces its workers by %+v, and not one at a time", s)
	}
	start := dev.Template.Spec.Containers[0].StartupProbe
	one := *dev.Template.Spec.TerminationGracePeriodSeconds + int64(start.PeriodSeconds*start.FailureThreshold) + int64(dev.MinReadySeconds)
	if all := 3 * *dev.Template.Spec.TerminationGracePeriodSeconds; int64(*dev.ProgressDeadlineSeconds) < all+3*int64(dev.MinReadySeconds)+3*120 || int64(*dev.ProgressDeadlineSeconds) < one {
		t.Errorf("progressDeadlineSeconds %d does not cover three workers", *dev.ProgressDeadlineSeconds)
	}
	for _, overlay := range overlays {
		p := workers(t, build(t, "overlays/"+overlay))
		if sum, given := graceOf(t), *p.Spec.TerminationGracePeriodSeconds; given < sum+10 {
			t.Errorf("%s: a worker may take %d s to stop, and is given %d", overlay, sum, given)
		}
	}
	if text := read(t, "base/deployment.yaml"); !strings.Contains(text, strconv.FormatInt(graceOf(t), 10)+" s: requests") {
		t.Error("the sum of the grace period in base/deployment.yaml is not that of docker/mm2/README.md")
	}
}

func TestWorkersAreStateless(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		all := build(t, "overlays/"+overlay)
		for _, s := range of[*apps.StatefulSet](all) {
			if len(s.Spec.VolumeClaimTemplates) > 0 {
				t.Errorf("%s: workers have claims of their own", overlay)
			}
		}
		if some := of[*core.PersistentVolumeClaim](all); len(some) > 0 {
			t.Errorf("%s: the workers have a claim %s", overlay, some[0].Name)
		}
		for _, v := range workers(t, all).Spec.Volumes {
			switch {
			case v.ConfigMap != nil, v.Secret != nil:
			case v.EmptyDir != nil && v.Name == "tmp":
				if v.EmptyDir.Medium != "" {
					t.Errorf("%s: /tmp is of medium %q", overlay, v.EmptyDir.Medium)
				}
			default:
				t.Errorf("%s: workers have a volume %s", overlay, v.Name)
			}
		}
		budget := named[*policy.PodDisruptionBudget](t, all, workersName).Spec
		if budget.MaxUnavailable.IntVal != 1 || !selects(t, budget.Selector, workers(t, all).Labels) {
			t.Errorf("%s: the budget does not hold workers to one at a time", overlay)
		}
	}
}

// A failing connector must not restart a worker, so no probe may check a connector.
func TestProbesCheckOnlyTheWorker(t *testing.T) {
	t.Parallel()
	for overlay, scheme := range map[string]core.URIScheme{"dev": "", "production": core.URISchemeHTTPS} {
		c := workers(t, build(t, "overlays/"+overlay)).Spec.Containers[0]
		for name, probe := range map[string]*core.Probe{"startup": c.StartupProbe, "readiness": c.ReadinessProbe, "liveness": c.LivenessProbe} {
			if probe == nil || probe.HTTPGet == nil {
				t.Errorf("%s: %s is no request", overlay, name)
				continue
			}
			if got := probe.HTTPGet; got.Path != "/" || got.Port.StrVal != "rest" || got.Scheme != scheme {
				t.Errorf("%s: %s asks %s %s of port %s", overlay, name, got.Scheme, got.Path, got.Port.String())
			}
		}
	}
}

// Jetty 12 (Kafka 4) answers 400 to a Host that its certificate does not cover, such as the
// pod's address, by which the kubelet asks: no worker would ever be ready.
func TestTLSProbesUseAHostNameOfTheCertificate(t *testing.T) {
	t.Parallel()
	p := workers(t, build(t, "overlays/production"))
	name := workersName + "." + p.owner.GetNamespace() + ".svc"
	if !strings.Contains(read(t, "overlays/production/tls/kustomization.yaml"), name+"]") {
		t.Errorf("the certificate is not said to cover %s", name)
	}
	c := p.Spec.Containers[0]
	for _, probe := range []*core.Probe{c.StartupProbe, c.ReadinessProbe, c.LivenessProbe} {
		if got := probe.HTTPGet.HTTPHeaders; len(got) != 1 || got[0] != (core.HTTPHeader{Name: "Host", Value: name}) {
			t.Errorf("a probe sends %v, want Host: %s", got, name)
		}
	}
}

func TestNoPodHasInitContainersAndAllHaveTheirDigest(t *testing.T) {
	t.Parallel()
	byDigest := regexp.MustCompile(`^registry\.example\.com/(mm2|runbook)@sha256:[0-9a-f]{64}$`)
	for _, overlay := range overlays {
		images := map[string]bool{}
		for _, p := range pods(everything(t, overlay)) {
			if len(p.Spec.InitContainers) > 0 {
				t.Errorf("%s: %s has an initContainer: it would act at each start of each pod", overlay, p.owner.name)
			}
			if n := len(p.Spec.Containers); n != 1 {
				t.Errorf("%s: %s has %d containers", overlay, p.owner.name, n)
			}
			image := p.Spec.Containers[0].Image
			if m := byDigest.FindStringSubmatch(image); m == nil || (m[1] == "runbook") != (p.owner.kind == "Job") {
				t.Errorf("%s: %s runs %s", overlay, p.owner.name, image)
			}
			images[image] = true
		}
		if len(images) != 2 {
			t.Errorf("%s runs %d images, want one of the workers and one of the Jobs", overlay, len(images))
		}
	}
}

// variables are what a worker of the overlay has, by name.
func variables(t *testing.T, overlay string) map[string]core.EnvVar {
	t.Helper()
	all := build(t, "overlays/"+overlay)
	c := workers(t, all).Spec.Containers[0]
	out := map[string]core.EnvVar{}
	for _, from := range c.EnvFrom {
		for key, value := range named[*core.ConfigMap](t, all, from.ConfigMapRef.Name).Data {
			out[key] = core.EnvVar{Name: key, Value: value}
		}
	}
	for _, e := range c.Env {
		out[e.Name] = e
	}
	return out
}

func TestWorkersHaveTheVariablesOfTheirImageAndNoOthers(t *testing.T) {
	t.Parallel()
	page := read(t, "../../docker/mm2/README.md")
	required := regexp.MustCompile("(?m)^\\| `([A-Z_]+)` \\| required \\|").FindAllStringSubmatch(page, -1)
	if len(required) < 7 {
		t.Fatalf("docker/mm2/README.md has %d required variables", len(required))
	}
	known := regexp.MustCompile("(?m)^\\| `([A-Z_]+)` \\|").FindAllStringSubmatch(page, -1)
	for _, overlay := range overlays {
		has := variables(t, overlay)
		for _, r := range required {
			if _, there := has[r[1]]; !there {
				t.Errorf("%s: workers have no %s, without which they refuse to start", overlay, r[1])
			}
		}
		file := "../../docker/mm2/connect-mm2.properties"
		if overlay == "production" {
			file = "overlays/production/tls/connect-mm2.properties"
		}
		asked := regexp.MustCompile(`(?m)^[^#\n]*\$\{env:([A-Z_0-9]+)\}`).FindAllStringSubmatch(read(t, file), -1)
		for _, a := range asked {
			if _, there := has[a[1]]; !there {
				t.Errorf("%s: %s asks for %s", overlay, file, a[1])
			}
		}
		for name := range has {
			is := func(m []string) bool { return m[1] == name }
			if !slices.ContainsFunc(known, is) && !slices.ContainsFunc(asked, is) && !strings.HasPrefix(name, "MM2_") && name != "POD_NAME" && name != "POD_NAMESPACE" {
				t.Errorf("%s: nothing in the image reads %s", overlay, name)
			}
		}
		for name, want := range map[string]string{
			"CONNECT_GROUP_ID": "flink-mm2-connect", "CONNECT_CONFIG_STORAGE_TOPIC": "flink-mm2-connect-configs",
			"CONNECT_OFFSET_STORAGE_TOPIC": "flink-mm2-connect-offsets", "CONNECT_STATUS_STORAGE_TOPIC": "flink-mm2-connect-status",
		} {
			if has[name].Value != want {
				t.Errorf("%s: %s is %q, want %q", overlay, name, has[name].Value, want)
			}
		}
		login := has["CONNECT_SASL_JAAS_CONFIG"].ValueFrom
		if login == nil || login.SecretKeyRef == nil || login.SecretKeyRef.Name != "mm2-connect-auth" || login.SecretKeyRef.Key != "sasl-jaas-config" {
			t.Errorf("%s: CONNECT_SASL_JAAS_CONFIG comes from %+v", overlay, login)
		}
		if strings.Contains(has["CONNECT_BOOTSTRAP_SERVERS"].Value, "TARGET_BOOTSTRAP") {
			t.Errorf("%s: CONNECT_BOOTSTRAP_SERVERS is not set", overlay)
		}
	}
}

// Each worker advertises an address of its own: by that of a Service a forwarded request
// may come to the wrong one again.
func TestEachWorkerAdvertisesItself(t *testing.T) {
	t.Parallel()
	if from := variables(t, "dev")["POD_IP"].ValueFrom; from == nil || from.FieldRef == nil || from.FieldRef.FieldPath != "status.podIP" {
		t.Errorf("dev: POD_IP is %+v", from)
	}
	all := build(t, "overlays/production")
	set := named[*apps.StatefulSet](t, all, workersName)
	headless := named[*core.Service](t, all, set.Spec.ServiceName)
	if headless.Spec.ClusterIP != core.ClusterIPNone || !headless.Spec.PublishNotReadyAddresses {
		t.Errorf("%s gives pods no names before they are ready", headless.Name)
	}
	env := set.Spec.Template.Spec.Containers[0].Env
	at := func(name string) int {
		return slices.IndexFunc(env, func(e core.EnvVar) bool { return e.Name == name })
	}
	if got, want := env[at("POD_IP")].Value, "$(POD_NAME)."+headless.Name+".$(POD_NAMESPACE).svc"; got != want {
		t.Errorf("production: POD_IP is %q, want %q", got, want)
	}
	if at("POD_NAME") > at("POD_IP") || at("POD_NAMESPACE") > at("POD_IP") {
		t.Error("production: POD_IP is made from variables that come after it, which Kubernetes leaves as they are")
	}
}

// The production file equals the image's file, except for the TLS settings.
func TestProductionWorkerPropertiesDifferOnlyInTLS(t *testing.T) {
	t.Parallel()
	image, production := properties(read(t, "../../docker/mm2/connect-mm2.properties")), properties(read(t, "overlays/production/tls/connect-mm2.properties"))
	for key, value := range image {
		want := value
		switch {
		case strings.HasSuffix(key, "security.protocol"):
			want = "SASL_SSL"
		case key == "listeners":
			want = strings.Replace(value, "http://", "https://", 1)
		case key == "rest.advertised.listener":
			want = "HTTPS"
		}
		if production[key] != want {
			t.Errorf("%s is %q, want %q", key, production[key], want)
		}
	}
	for key := range production {
		if _, there := image[key]; !there && !strings.Contains(key, "ssl.") {
			t.Errorf("%s is not of the image's file, and has nothing to do with TLS", key)
		}
	}
}

// The alerts select pods by a name prefix, and workers by the name of the job.
func TestAlertsMatchTheWorkerPods(t *testing.T) {
	t.Parallel()
	rules := read(t, "../monitoring/alerts.rules.yaml")
	patterns := regexp.MustCompile(`pod=~"([^"]+)"`).FindAllStringSubmatch(rules, -1)
	if len(patterns) == 0 {
		t.Fatal("no alert names pods")
	}
	for _, m := range patterns {
		pattern := regexp.MustCompile("^(?:" + m[1] + ")$")
		for _, podName := range []string{workersName + "-7d4b9c6f5-x2x9z", workersName + "-0"} {
			if !pattern.MatchString(podName) {
				t.Errorf("the pattern %s does not take pod %s", m[1], podName)
			}
		}
		if pattern.MatchString(jobsLabel + "-plan-x2x9z") {
			t.Errorf("the pattern %s takes pods of Jobs", m[1])
		}
	}
}

func selects(t *testing.T, selector *meta.LabelSelector, of map[string]string) bool {
	t.Helper()
	s, err := meta.LabelSelectorAsSelector(selector)
	if err != nil {
		t.Fatal(err)
	}
	return s.Matches(labels.Set(of))
}
