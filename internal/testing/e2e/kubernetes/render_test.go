package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	rbac "k8s.io/api/rbac/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/internal/testing/kubelab"
)

const (
	root        = "../../../../"
	chart       = root + "chart"
	namespace   = "mm2"
	workersName = "flink-mm2-connect"
	watcherName = "flink-mm2-watch"
	jobsName    = "flink-mm2-migration"
	digest      = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
	approval    = "approve=" + digest + ",by=li"
)

// setups are the arguments of helm for the ways in which the chart is used.
var setups = map[string][]string{
	"default":    example(),
	"entries":    {"-f", chart + "/values-production.yaml", "-f", "testdata/entries.yaml"},
	"production": {"-f", "testdata/released-production.yaml", "--set", approval + ",follow=true,files=true,step=watch --shard auto/4"},
	"existing":   example("workers.enabled=false,connect.urls={http://connect:8083},images.worker=,savepoints.claim=flink,state.accessMode=ReadWriteMany"),
	"operators": {"-f", "testdata/released-production.yaml", "--set", "workers.enabled=false,connect.urls={http://dr-connect-api.kafka:8083}," +
		"connector.resource=kafka/kafkaconnector/copy,flink.resource=flink/flinksessionjob/copy"},
	"continued": append(example(), "-f", chart+"/values-continue.yaml", "--set-file", "connector.file=testdata/connector.json",
		"--set", "networkPolicy.brokers[0].ports[0].port=9092,networkPolicy.jobs[0].ports[0].port=443"),
}

// example returns the arguments for the released example values, which have one job at their top level, with some changes.
func example(changes ...string) []string { return changed("testdata/released-example.yaml", changes) }

// entries is like example for the chart's own example, which has the entry "orders".
func entries(changes ...string) []string { return changed(chart+"/values-example.yaml", changes) }

func changed(file string, changes []string) []string {
	args := []string{"-f", file}
	for _, change := range changes {
		args = append(args, "--set", change)
	}
	return slices.Clip(args)
}

var outputs sync.Map // of helm, by its arguments

// helm runs a command that needs no cluster.
func helm(args ...string) (string, error) {
	once, _ := outputs.LoadOrStore(strings.Join(args, "\x00"), sync.OnceValues(func() (string, error) {
		path, err := kubelab.Find("helm")
		if err != nil {
			return "", err
		}
		var problems strings.Builder
		cmd := exec.Command(path, args...)
		cmd.Stderr = &problems
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("helm %s: %w\n%s%s", strings.Join(args, " "), err, out, &problems)
		}
		return string(out), nil
	}))
	return once.(func() (string, error))()
}

func template(args ...string) (string, error) {
	return templateOf("release", chart, args...)
}

func templateOf(release, chart string, args ...string) (string, error) {
	return helm(append([]string{"template", release, chart, "-n", namespace, "--kube-version", "1.34.0"}, args...)...)
}

// An object is a rendered manifest, strictly decoded.
type object struct {
	meta.Object
	kind, text string
}

// kinds are what the chart may render. Any other kind, such as a Secret or an autoscaler, needs a review.
var kinds = map[string]func() meta.Object{
	"v1 ServiceAccount":                        empty[core.ServiceAccount],
	"v1 ConfigMap":                             empty[core.ConfigMap],
	"v1 Service":                               empty[core.Service],
	"v1 PersistentVolumeClaim":                 empty[core.PersistentVolumeClaim],
	"apps/v1 Deployment":                       empty[apps.Deployment],
	"apps/v1 StatefulSet":                      empty[apps.StatefulSet],
	"batch/v1 Job":                             empty[batch.Job],
	"policy/v1 PodDisruptionBudget":            empty[policy.PodDisruptionBudget],
	"networking.k8s.io/v1 NetworkPolicy":       empty[networking.NetworkPolicy],
	"rbac.authorization.k8s.io/v1 Role":        empty[rbac.Role],
	"rbac.authorization.k8s.io/v1 RoleBinding": empty[rbac.RoleBinding],
	"monitoring.coreos.com/v1 ServiceMonitor":  empty[monitoring.ServiceMonitor],
	"monitoring.coreos.com/v1 PrometheusRule":  empty[monitoring.PrometheusRule],
	"monitoring.coreos.com/v1 PodMonitor":      empty[monitoring.PodMonitor],
}

func empty[T any]() meta.Object { return any(new(T)).(meta.Object) }

// render returns the chart's objects. An unknown or repeated field is an error.
func render(t *testing.T, args ...string) []object {
	t.Helper()
	out, err := template(args...)
	must(t, err)
	return decode(t, out)
}

func decode(t *testing.T, out string) (all []object) {
	t.Helper()
	for text := range strings.SplitSeq(strings.TrimPrefix(out, "---\n"), "\n---\n") {
		if strings.TrimSpace(text) == "" { // the chart has no objects
			continue
		}
		var head meta.TypeMeta
		must(t, yaml.Unmarshal([]byte(text), &head))
		create := kinds[head.APIVersion+" "+head.Kind]
		if create == nil {
			t.Fatalf("this kind does not belong in the chart:\n%s", text)
		}
		o := object{create(), head.Kind, text}
		if err := yaml.UnmarshalStrict([]byte(text), o.Object); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		all = append(all, o)
	}
	return all
}

// each runs a test on the named setups, or on all of them.
func each(t *testing.T, do func(t *testing.T, all []object), only ...string) {
	t.Helper()
	for name, args := range setups {
		if len(only) == 0 || slices.Contains(only, name) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				do(t, render(t, args...))
			})
		}
	}
}

// of returns the objects of one type.
func of[T meta.Object](all []object) (some []T) {
	for _, o := range all {
		if one, is := o.Object.(T); is {
			some = append(some, one)
		}
	}
	return some
}

// named returns the object of that type and name.
func named[T meta.Object](t *testing.T, all []object, name string) T {
	t.Helper()
	some := of[T](all)
	i := slices.IndexFunc(some, func(o T) bool { return o.GetName() == name })
	if i < 0 {
		t.Fatalf("none of the %T is named %s", some, name)
	}
	return some[i]
}

// pods returns the pod templates by the name of their owner.
func pods(all []object) map[string]core.PodTemplateSpec {
	templates := map[string]core.PodTemplateSpec{}
	for _, o := range all {
		switch one := o.Object.(type) {
		case *apps.Deployment:
			templates[one.Name] = one.Spec.Template
		case *apps.StatefulSet:
			templates[one.Name] = one.Spec.Template
		case *batch.Job:
			templates[one.Name] = one.Spec.Template
		}
	}
	return templates
}

func selects(t *testing.T, selector *meta.LabelSelector, set map[string]string) bool {
	t.Helper()
	s, err := meta.LabelSelectorAsSelector(selector)
	must(t, err)
	return s.Matches(labels.Set(set))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}

func number(t *testing.T, text string) int {
	t.Helper()
	n, err := strconv.Atoi(text)
	must(t, err)
	return n
}
