//go:build kubernetes && linux

package helmchart

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// release is a user who installs the chart, and what that user has.
type release struct {
	*tenant
	t      *testing.T
	name   string // the value name, with which the objects' names begin
	home   string // has ./chart and values.yaml
	state  string // the directory of the volume that the chart claims
	values map[string]any
	sync   string   // the command that applies values.yaml
	seen   []string // the UIDs of the Jobs that earlier commands have created
}

// newRelease prepares a directory with a chart, and a values.yaml that has this cluster's addresses.
// It starts from the chart's values-example.yaml.
func (n *tenant) newRelease(t *testing.T, name, chart, listener string) *release {
	r := &release{tenant: n, t: t, name: name, home: t.TempDir(), values: map[string]any{}}
	t.Cleanup(func() {
		if t.Failed() {
			r.showPods()
		}
		// The other scenarios need the processor time.
		_, _ = try("kubectl", "delete", "deployments,statefulsets,jobs", "-n", r.namespace, "--wait=false",
			"-l", "app.kubernetes.io/name in ("+name+"-connect,"+name+"-migration)")
	})
	r.moveTo(n)
	r.useChart(chart)
	r.edit("%s", r.shell("cat chart/values-example.yaml"))
	protocol := map[string]string{loginListener: "SASL_PLAINTEXT", tlsListener: "SASL_SSL"}[listener]
	r.edit(`
images: {worker: %s}
flink: {rest: %q}
source: {bootstrap: %q, security: &login {security.protocol: %s, sasl.mechanism: %s}}
target: {bootstrap: %q, security: *login}
savepoints: {claim: savepoints, mountPath: %s}
# The node is small, and the default waits are long.
window: 2s
jobs: {resources: {requests: {cpu: 10m}}}
workers:
  replicas: 2
  resources: {requests: {cpu: 50m}}
  properties: {offset.flush.timeout.ms: 5000}
`, workerImage, n.servers.flinkURL(), n.servers.Source.Listeners[listener], protocol, mechanism, n.servers.Target.Listeners[listener], savepointDir)
	return r
}

// moveTo gives the release a namespace and an empty volume.
func (r *release) moveTo(n *tenant) {
	r.tenant = n
	r.state = filepath.Join(n.dir, n.namespace, r.name)
	n.addVolume(r.t, n.namespace, r.name+"-migration-state", r.state)
}

// useChart replaces ./chart.
func (r *release) useChart(dir string) {
	chart := filepath.Join(r.home, "chart")
	must(r.t, os.RemoveAll(chart))
	must(r.t, os.CopyFS(chart, os.DirFS(dir)))
}

// edit merges YAML into values.yaml. A null removes its key.
func (r *release) edit(format string, args ...any) {
	r.t.Helper()
	var change map[string]any
	must(r.t, yaml.Unmarshal(fmt.Appendf(nil, format, args...), &change))
	merge(r.values, change)
	text, err := yaml.Marshal(r.values)
	must(r.t, err)
	r.writeFile("values.yaml", text)
}

func merge(values, change map[string]any) {
	for key, value := range change {
		old, wasMap := values[key].(map[string]any)
		switch section, isMap := value.(map[string]any); {
		case value == nil:
			delete(values, key)
		case wasMap && isMap:
			merge(old, section)
		default:
			values[key] = value
		}
	}
}

func (r *release) writeFile(name string, content []byte) {
	must(r.t, os.WriteFile(filepath.Join(r.home, name), content, 0o600))
}

// shell runs a command line that must succeed.
func (r *release) shell(line string) string {
	r.t.Helper()
	return run(r.t, "env", "-C", r.home, "KUBECONFIG="+r.kubeconfig, "bash", "-o", "pipefail", "-c", line)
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

// get decodes what "kubectl get" returns.
func get[T any](r *release, what string) (value T) {
	r.t.Helper()
	must(r.t, json.Unmarshal([]byte(r.shell("kubectl get "+what)), &value))
	return value
}

// job is what the test reads of a Job.
type job struct {
	Metadata struct {
		Name, UID string
		Labels    map[string]string
	}
	Status struct {
		Conditions []struct{ Type, Status string }
	}
	log string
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

// id is the Job's step, after the name of its migration if that is an entry: "orders/draft".
func (j job) id() string {
	labels := j.Metadata.Labels
	if name := labels["flink-mm2/migration"]; name != "" && name != topLevel {
		return name + "/" + labels["flink-mm2/step"]
	}
	return labels["flink-mm2/step"]
}

// topLevel is the name of the migration that the values describe outside "migrations".
const topLevel = "migration"

// jobs are the Jobs that one command has created, after they have ended.
type jobs struct {
	t   *testing.T
	all []job
}

// apply runs a command that changes the release, and waits for the Jobs that it creates.
func (r *release) apply(line string) jobs {
	r.t.Helper()
	r.t.Log("$ " + line)
	r.shell(line)
	var created []job
	await(r.t, "the Jobs to end", func() bool {
		created = slices.DeleteFunc(r.listJobs(), func(j job) bool {
			return !strings.HasPrefix(j.Metadata.Name, r.name+"-") || slices.Contains(r.seen, j.Metadata.UID)
		})
		return !slices.ContainsFunc(created, func(j job) bool { return j.outcome() == "" })
	})
	for i, j := range created {
		r.seen = append(r.seen, j.Metadata.UID)
		created[i].log = r.shell("kubectl logs --tail=-1 -l controller-uid=" + j.Metadata.UID)
		r.t.Logf("Job %s is %s:\n%s", j.Metadata.Name, j.outcome(), created[i].log)
		r.hints.collect(r.t, created[i].log)
	}
	return jobs{r.t, created}
}

// listJobs returns the namespace's Jobs. It is called too often to start kubectl.
func (r *release) listJobs() []job {
	found, err := r.Resource("batch/v1", "Job", r.namespace).List(r.t.Context(), metav1.ListOptions{})
	must(r.t, err)
	text, err := found.MarshalJSON()
	must(r.t, err)
	var list struct{ Items []job }
	must(r.t, json.Unmarshal(text, &list))
	return list.Items
}

// commit edits values.yaml, and syncs.
func (r *release) commit(format string, args ...any) jobs {
	r.t.Helper()
	r.t.Logf("values.yaml gets "+format, args...)
	r.edit(format, args...)
	return r.apply(r.sync)
}

// want requires exactly these Jobs, and that they are complete, unless an id ends in " fails". It returns the first one's log.
func (js jobs) want(ids ...string) (log string) {
	js.t.Helper()
	var got []string
	for _, j := range js.all {
		id := j.id()
		if j.outcome() == failed {
			id += " fails"
		}
		got = append(got, id)
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(slices.Values(ids))) {
		js.t.Errorf("the new Jobs are %q, want %q", got, ids)
	}
	if len(ids) == 0 {
		return ""
	}
	return js.log(strings.TrimSuffix(ids[0], " fails"))
}

func (js jobs) log(id string) string {
	js.t.Helper()
	i := slices.IndexFunc(js.all, func(j job) bool { return j.id() == id })
	if i < 0 {
		js.t.Fatalf("there is no new Job %s", id)
	}
	return js.all[i].log
}

// says requires that a log has each of the texts, and returns the log.
func (r *release) says(log string, texts ...string) string {
	r.t.Helper()
	for _, text := range texts {
		if !strings.Contains(log, text) {
			r.t.Errorf("the log does not say %q:\n%s", text, log)
		}
	}
	return log
}

// objects returns the kind, the name and the UID of the release's objects of some kinds.
func (r *release) objects(kinds string) []string {
	r.t.Helper()
	all := r.shell(`kubectl get ` + kinds + ` -o jsonpath='{range .items[*]}{.kind}/{.metadata.name}/{.metadata.uid} {end}'`)
	own := slices.DeleteFunc(strings.Fields(all), func(object string) bool { return !strings.Contains(object, "/"+r.name+"-") })
	if len(own) == 0 {
		r.t.Fatalf("the release has no %s", kinds)
	}
	return own
}

func (r *release) workers() []string {
	r.t.Helper()
	return r.objects("pods -l app.kubernetes.io/name=" + r.name + "-connect")
}

// requireKept requires that none of the earlier objects was deleted or replaced.
func (r *release) requireKept(before, now []string) {
	r.t.Helper()
	for _, object := range before {
		if !slices.Contains(now, object) {
			r.t.Errorf("%s is gone; there are %q", object, now)
		}
	}
}

// status returns a key of the status ConfigMap. It is called too often to start kubectl.
func (r *release) status(key string) string {
	r.t.Helper()
	found, err := r.Resource("v1", "ConfigMap", r.namespace).Get(r.t.Context(), r.name+"-status", metav1.GetOptions{})
	must(r.t, err)
	text, _, err := unstructured.NestedString(found.Object, "data", key)
	must(r.t, err)
	return text
}

// awaitStatus waits until a key of the status has each of the texts, and returns it.
func (r *release) awaitStatus(key string, texts ...string) (status string) {
	r.t.Helper()
	await(r.t, fmt.Sprintf("%q in the status of %s", texts, key), func() bool {
		status = r.status(key)
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(status, text) })
	})
	r.t.Logf("the status of %s:\n%s", key, status)
	return status
}

// requireNoFailedJob also covers the Jobs that nothing has pruned.
func (r *release) requireNoFailedJob() {
	r.t.Helper()
	for _, j := range r.listJobs() {
		if strings.HasPrefix(j.Metadata.Name, r.name+"-") && j.outcome() != complete {
			r.t.Errorf("Job %s is %q, want it complete", j.Metadata.Name, j.outcome())
		}
	}
}

// journal returns the journal in a directory below /state.
func (r *release) journal(dir string) string {
	r.t.Helper()
	return r.shell("grep . " + filepath.Join(r.state, dir, "journal.jsonl"))
}

func (r *release) showPods() {
	out, _ := try("env", "KUBECONFIG="+r.kubeconfig, "bash", "-c", `kubectl get pods,jobs,pvc -o wide; kubectl events --types=Warning
kubectl get configmap `+r.name+`-status -o yaml
for pod in $(kubectl get pods -o name --field-selector status.phase!=Succeeded | grep /`+r.name+`-); do
  echo "--- $pod"; kubectl logs --tail=1000 "$pod" | grep -v RestServer: | tail -n 15
done`)
	r.t.Log(out)
}
