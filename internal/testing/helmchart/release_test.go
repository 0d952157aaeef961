//go:build kubernetes && linux

package helmchart

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"
)

// release is a user who installs the chart in a namespace with the restricted Pod Security level.
type release struct {
	*node
	t         *testing.T
	namespace string
	home      string   // has ./chart and values.yaml
	seen      []string // the UIDs of the Jobs that earlier commands have created
}

func (n *node) newRelease(t *testing.T) *release {
	r := &release{node: n, t: t, namespace: n.Namespace(t), home: t.TempDir()}
	must(t, os.CopyFS(filepath.Join(r.home, "chart"), os.DirFS(root+"/chart")))
	r.shell("kubectl label namespace " + r.namespace + " pod-security.kubernetes.io/enforce=restricted")
	r.shell("kubectl config set-context --current --namespace " + r.namespace)
	t.Cleanup(func() {
		if t.Failed() {
			r.showPods()
		}
		r.shell("kubectl delete --wait=false namespace " + r.namespace)
	})
	return r
}

// shell runs a command line that must succeed.
func (r *release) shell(line string) string {
	r.t.Helper()
	return run(r.t, "env", "-C", r.home, "bash", "-c", line)
}

// stage runs a part of the test, and prints its time.
func stage(t *testing.T, name string, do func()) {
	t.Helper()
	began := time.Now()
	do()
	t.Logf("=== %4.0f s  %s", time.Since(began).Seconds(), name)
}

// readme returns the first line of the chart's README that begins with the prefix.
func (r *release) readme(prefix string) string {
	r.t.Helper()
	text, err := os.ReadFile(filepath.Join(r.home, "chart", "README.md"))
	must(r.t, err)
	return r.find(string(text), `(?m)^(`+regexp.QuoteMeta(prefix)+`.*?)(?: +#.*)?$`)
}

// find returns the first group of the first match.
func (r *release) find(text, pattern string) string {
	r.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		r.t.Fatalf("nothing matches %s in:\n%s", pattern, text)
	}
	return match[1]
}

// job is what the test reads of a Job.
type job struct {
	Metadata struct{ Name, UID string }
	Status   struct {
		Conditions []struct{ Type, Status string }
	}
}

// The conditions with which a Job ends.
const (
	complete = "Complete"
	failed   = "Failed"
)

// outcome is empty while the Job runs.
func (j job) outcome() string {
	for _, c := range j.Status.Conditions {
		if c.Status == "True" && (c.Type == complete || c.Type == failed) {
			return c.Type
		}
	}
	return ""
}

// get decodes what "kubectl get" returns.
func get[T any](r *release, what string) (value T) {
	r.t.Helper()
	must(r.t, json.Unmarshal([]byte(r.shell("kubectl get "+what)), &value))
	return value
}

// helm runs a helm command that must create one Job, and returns that Job's name.
func (r *release) helm(line string) string {
	r.t.Helper()
	r.t.Log("$ " + line)
	r.shell(line)
	var created []string
	for _, j := range get[struct{ Items []job }](r, "-o json jobs").Items {
		if !slices.Contains(r.seen, j.Metadata.UID) {
			r.seen, created = append(r.seen, j.Metadata.UID), append(created, j.Metadata.Name)
		}
	}
	if len(created) != 1 {
		r.t.Fatalf("the command created the Jobs %q, want one", created)
	}
	return created[0]
}

// step runs a helm command, and reads the log of its Job with the command in the chart's notes. It returns the log
// after the Job has ended with the wanted outcome.
func (r *release) step(line, want string) (log string) {
	r.t.Helper()
	name := r.helm(line)
	log = r.shell(r.find(r.shell("helm get notes mm2"), `(.*kubectl logs .*job/`+name+`.*)`) + " 2>/dev/null")
	r.t.Logf("the log of Job %s:\n%s", name, log)
	var got string
	await(r.t, "Job "+name, func() bool { got = get[job](r, "-o json job/"+name).outcome(); return got != "" })
	if got != want {
		r.t.Fatalf("Job %s is %s, want %s", name, got, want)
	}
	return log
}

// set is a step that sets values and succeeds.
func (r *release) set(values string) string {
	r.t.Helper()
	return r.step(upgrade+values, complete)
}

const upgrade = "helm upgrade mm2 ./chart --reuse-values --set "

func (r *release) showPods() {
	out, _ := try("bash", "-c", `kubectl get pods,jobs,pvc -o wide; kubectl events --types=Warning
for pod in $(kubectl get pods -o name --field-selector status.phase!=Succeeded); do echo "--- $pod"; kubectl logs --tail=200 "$pod" | grep -v kube-probe | tail -n 30; done`)
	r.t.Log(out)
}
