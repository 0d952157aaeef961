package kubernetes

import (
	"os"
	"path/filepath"
	"slices"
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
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"
)

// overlays are the directories that users apply.
var overlays = []string{"dev", "production"}

// builds are the directories of an overlay that kubectl builds.
var builds = []string{"namespace", ".", "migration", "start", "rollback", "files"}

// manual are the builds that only an operator may apply.
var manual = []string{"start", "rollback"}

// object is one of a build, strictly decoded.
type object struct {
	kind, name string
	text       []byte // YAML
	meta.Object
}

// kinds are the kinds of objects that the manifests may have. Any other kind, such as an autoscaler, needs a review.
var kinds = map[string]func() meta.Object{
	"v1 Namespace":                             func() meta.Object { return &core.Namespace{} },
	"v1 ServiceAccount":                        func() meta.Object { return &core.ServiceAccount{} },
	"v1 ConfigMap":                             func() meta.Object { return &core.ConfigMap{} },
	"v1 Secret":                                func() meta.Object { return &core.Secret{} },
	"v1 Service":                               func() meta.Object { return &core.Service{} },
	"v1 PersistentVolumeClaim":                 func() meta.Object { return &core.PersistentVolumeClaim{} },
	"apps/v1 Deployment":                       func() meta.Object { return &apps.Deployment{} },
	"apps/v1 StatefulSet":                      func() meta.Object { return &apps.StatefulSet{} },
	"v1 Pod":                                   func() meta.Object { return &core.Pod{} },
	"batch/v1 Job":                             func() meta.Object { return &batch.Job{} },
	"policy/v1 PodDisruptionBudget":            func() meta.Object { return &policy.PodDisruptionBudget{} },
	"networking.k8s.io/v1 NetworkPolicy":       func() meta.Object { return &networking.NetworkPolicy{} },
	"rbac.authorization.k8s.io/v1 Role":        func() meta.Object { return &rbac.Role{} },
	"rbac.authorization.k8s.io/v1 RoleBinding": func() meta.Object { return &rbac.RoleBinding{} },
	"monitoring.coreos.com/v1 ServiceMonitor":  func() meta.Object { return &monitoring.ServiceMonitor{} },
	"monitoring.coreos.com/v1 PodMonitor":      func() meta.Object { return &monitoring.PodMonitor{} },
}

// decode decodes an object strictly: a field that its type does not know, or that is there
// twice, is an error.
func decode(t *testing.T, text []byte) object {
	t.Helper()
	var head meta.TypeMeta
	if err := yaml.Unmarshal(text, &head); err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	empty, known := kinds[head.APIVersion+" "+head.Kind]
	if !known {
		t.Fatalf("%s %s is none of the kinds that belong here:\n%s", head.APIVersion, head.Kind, text)
	}
	o := object{kind: head.Kind, text: text, Object: empty()}
	if err := yaml.UnmarshalStrict(text, o.Object); err != nil {
		t.Fatalf("%s: %v in\n%s", head.Kind, err, text)
	}
	o.name = o.GetName()
	return o
}

var built sync.Map // of build

// build returns the objects that kubectl would build from a directory.
func build(t *testing.T, dir string) []object {
	t.Helper()
	once, _ := built.LoadOrStore(dir, sync.OnceValues(func() ([]byte, error) {
		m, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), dir)
		if err != nil {
			return nil, err
		}
		return m.AsYaml()
	}))
	text, err := once.(func() ([]byte, error))()
	if err != nil {
		t.Fatal(err)
	}
	return documents(t, text)
}

// documents decodes a file of several objects.
func documents(t *testing.T, text []byte) []object {
	t.Helper()
	var all []object
	for part := range strings.SplitSeq(string(text), "\n---\n") {
		all = append(all, decode(t, []byte(part)))
	}
	return all
}

// each runs a test on every build of every overlay.
func each(t *testing.T, do func(t *testing.T, overlay, part string, all []object)) {
	t.Helper()
	for _, overlay := range overlays {
		for _, part := range builds {
			t.Run(overlay+"/"+part, func(t *testing.T) {
				t.Parallel()
				do(t, overlay, part, build(t, filepath.Join("overlays", overlay, part)))
			})
		}
	}
}

// everything returns the objects of all builds of an overlay.
func everything(t *testing.T, overlay string) []object {
	t.Helper()
	var all []object
	for _, part := range builds {
		all = append(all, build(t, filepath.Join("overlays", overlay, part))...)
	}
	return all
}

// of returns the objects of one type.
func of[T meta.Object](all []object) []T {
	var some []T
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
	if i := slices.IndexFunc(some, func(o T) bool { return o.GetName() == name }); i >= 0 {
		return some[i]
	}
	var none T
	t.Fatalf("there is no %T %s", none, name)
	return none
}

// pod is the template of a pod, and what makes pods of it.
type pod struct {
	owner object
	core.PodTemplateSpec
}

func pods(all []object) []pod {
	var some []pod
	for _, o := range all {
		switch one := o.Object.(type) {
		case *apps.Deployment:
			some = append(some, pod{o, one.Spec.Template})
		case *apps.StatefulSet:
			some = append(some, pod{o, one.Spec.Template})
		case *batch.Job:
			some = append(some, pod{o, one.Spec.Template})
		case *core.Pod:
			some = append(some, pod{o, core.PodTemplateSpec{ObjectMeta: one.ObjectMeta, Spec: one.Spec}})
		}
	}
	return some
}

// workers are the pods of workers.
func workers(t *testing.T, all []object) pod {
	t.Helper()
	for _, p := range pods(all) {
		if p.owner.name == workersName {
			return p
		}
	}
	t.Fatalf("nothing called %s makes pods", workersName)
	return pod{}
}

// workersName is the name and the label of the workers, which the alerts go by.
const workersName = "flink-mm2-connect"

// jobsLabel is the label of Jobs.
const jobsLabel = "flink-mm2-migration"

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// buildDir is where the program is built.
var buildDir string

func TestMain(m *testing.M) {
	// All paths in these tests are relative to the manifests.
	err := os.Chdir("../../../examples/kubernetes")
	if err != nil {
		panic(err)
	}
	if buildDir, err = os.MkdirTemp("", "flinkmm2-kubernetes-"); err != nil {
		panic(err)
	}
	status := m.Run()
	_ = os.RemoveAll(buildDir) // a temporary directory
	os.Exit(status)
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
