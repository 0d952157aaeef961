package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/kubelab"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

// This file stands in for the kubelet: it runs the rendered pods as processes, on in-memory servers and a real API server.

func TestMain(m *testing.M) {
	m.Run()
	if startedServer != nil {
		_ = startedServer.Close() // the tests have ended
	}
}

var startedServer *kubelab.Server

// apiServer starts the API server that all tests share.
var apiServer = sync.OnceValues(func() (_ *kubelab.Server, err error) {
	startedServer, err = kubelab.Start(context.Background(), kubelab.Options{})
	return startedServer, err
})

// A tree is a part of the values.
type tree = map[string]any

// A release is a values file, its namespace, its volume and its pods.
type release struct {
	*settest.Env
	program   string
	t         *testing.T
	api       *kubelab.Server
	namespace string
	values    tree
	flags     []string // more arguments of helm
	keepsJobs bool     // nothing is pruned
	volume    string
	objects   []object
	jobs      map[string]*pod // by the name of the Job
	// workersValue is added to the values that the pods read.
	workersValue string
	// watcher is the watching process, which only a release with apply starts by itself.
	watcher *pod
	watched core.PodTemplateSpec
}

// newRelease starts from the example values, which have apply.
func newRelease(t *testing.T) *release {
	t.Helper()
	t.Parallel()
	api, err := apiServer()
	must(t, err)
	program := harness.Build(t, harness.Root(t), "examples/runbook")
	r := &release{Env: settest.Start(t), program: program, t: t, api: api, namespace: api.Namespace(t), volume: t.TempDir(), jobs: map[string]*pod{}}
	must(t, yaml.Unmarshal([]byte(read(t, chart+"/values-example.yaml")), &r.values))
	delete(r.values, "migrations")
	r.set("", "{workers: {enabled: false}, connect: {urls: [%q], flushTimeout: 200ms}, window: 100ms, followEvery: 1s}", r.Worker.URL)
	r.set("", "{source: {bootstrap: %q}, target: {bootstrap: %q}}", r.Source.ListenAddrs()[0], r.Target.ListenAddrs()[0])
	return r
}

// newReleaseWithoutApply has the values of a released chart.
func newReleaseWithoutApply(t *testing.T) *release {
	t.Helper()
	r := newRelease(t)
	delete(r.values, "apply")
	return r
}

// set replaces some keys of an entry, or of the top level if entry is empty.
func (r *release) set(entry, format string, args ...any) {
	r.t.Helper()
	var change tree
	must(r.t, yaml.Unmarshal(fmt.Appendf(nil, format, args...), &change))
	part := r.values
	if entry != "" {
		for _, key := range []string{"migrations", entry} {
			if part[key] == nil {
				part[key] = tree{}
			}
			part = part[key].(tree)
		}
	}
	maps.Copy(part, change)
}

// add starts a Flink job that copies a topic, and gives it an entry. All three have the same name.
func (r *release) add(name string, changes ...func(*flinktest.Config)) *flinktest.Cluster {
	r.t.Helper()
	flink := r.AddJob(name, changes...)
	r.set(name, "flink: {rest: %q, job: %s}", flink.URL, name)
	return flink
}

// follow edits the values as the last hint of a log says. pairs replace its placeholders.
func (r *release) follow(log string, pairs ...string) {
	r.t.Helper()
	hints := regexp.MustCompile(`[Ss]et (\{.*?\}) (?:under migrations\.([\w-]+)|at the top level)`).FindAllStringSubmatch(log, -1)
	if hints == nil {
		r.t.Fatalf("the log has no hint:\n%s", log)
	}
	last := hints[len(hints)-1]
	r.set(last[2], "%s", strings.NewReplacer(append(pairs, "NAME", "li")...).Replace(last[1]))
}

// sync renders the values, applies the ConfigMaps, ends the Jobs that are gone, and starts the new ones. It returns those by "MIGRATION STEP".
func (r *release) sync() map[string]*pod {
	r.t.Helper()
	text, err := yaml.Marshal(r.values)
	must(r.t, err)
	r.objects = render(r.t, append([]string{"-n", r.namespace, "-f", write(r.t, string(text))}, r.flags...)...)
	for _, o := range r.objects {
		if o.kind == "ConfigMap" {
			must(r.t, r.api.Apply(r.t.Context(), strings.Replace(o.text, `"wanted":`, r.workersValue+`"wanted":`, 1)))
		}
	}
	started, kept := map[string]*pod{}, map[string]*pod{}
	for _, j := range of[*batch.Job](r.objects) {
		if kept[j.Name] = r.jobs[j.Name]; kept[j.Name] == nil {
			kept[j.Name] = r.start(j.Name, j.Spec.Template)
			started[strings.TrimSpace(j.Labels["flink-mm2/migration"]+" "+j.Labels["flink-mm2/step"])] = kept[j.Name]
		}
		delete(r.jobs, j.Name)
	}
	for name, p := range r.jobs {
		if r.keepsJobs {
			kept[name] = p
		} else {
			p.end()
		}
	}
	r.jobs = kept
	if template, watches := pods(r.objects)["release-watch"]; watches && r.values["apply"] == true && !reflect.DeepEqual(template, r.watched) {
		r.endWatcher()
		r.watcher, r.watched = r.watch(), template
	}
	return started
}

func (r *release) endWatcher() {
	if r.watcher != nil {
		r.watcher.end()
	}
	r.watcher, r.watched = nil, core.PodTemplateSpec{}
}

// rebuild moves the release to an empty namespace with an empty volume.
func (r *release) rebuild() {
	r.endWatcher()
	r.recreate()
	r.namespace, r.volume = r.api.Namespace(r.t), r.t.TempDir()
}

// status returns the data of the status ConfigMap.
func (r *release) status() map[string]string {
	r.t.Helper()
	found, err := r.api.Resource("v1", "ConfigMap", r.namespace).Get(r.t.Context(), "release-status", meta.GetOptions{})
	must(r.t, err)
	data, _, err := unstructured.NestedStringMap(found.Object, "data")
	must(r.t, err)
	return data
}

// awaitStatus waits until a key of the status is as [matches] requires, and returns its text.
func (r *release) awaitStatus(key string, patterns ...string) (text string) {
	r.t.Helper()
	r.await(func() bool {
		text = r.status()[key]
		return len(mismatches(text, patterns)) == 0
	}, func() string { return fmt.Sprintf("%q in the status of %s:\n%s", patterns, key, text) })
	return text
}

func (r *release) await(done func() bool, what func() string) {
	r.t.Helper()
	harness.Eventually(r.t, func() error {
		if !done() {
			return errors.New("still waiting for " + what())
		}
		return nil
	})
}

// apply is sync, and waits for the new Jobs. They must be the named ones, with results of those statuses. It returns their logs.
func (r *release) apply(want map[string]int) map[string]string {
	r.t.Helper()
	started, logs := r.sync(), map[string]string{}
	if got, want := slices.Sorted(maps.Keys(started)), slices.Sorted(maps.Keys(want)); !slices.Equal(got, want) {
		r.t.Fatalf("the new Jobs are %q, want %q", got, want)
	}
	for name, p := range started {
		logs[name] = p.wait(want[name])
	}
	return logs
}

// run is apply for an edit that creates one Job. Its log must match the patterns.
func (r *release) run(job string, status int, patterns ...string) string {
	r.t.Helper()
	log := r.apply(map[string]int{job: status})[job]
	matches(r.t, log, patterns...)
	return log
}

// cutOver drafts and approves the only entry that has no Job yet.
func (r *release) cutOver(entry string) {
	r.t.Helper()
	r.follow(r.run(entry+" draft", 0))
	r.run(entry+" approve", 0, "done and proven")
}

// recreate makes the next sync create every Job again, as Argo CD may.
func (r *release) recreate() { clear(r.jobs) }

// snapshot returns a function that restores the present values, as helm rollback does.
func (r *release) snapshot() (restore func()) {
	text, err := yaml.Marshal(r.values)
	must(r.t, err)
	return func() {
		r.values = nil
		must(r.t, yaml.Unmarshal(text, &r.values))
	}
}

// watch starts the watching process of the last sync.
func (r *release) watch() *pod {
	r.t.Helper()
	return r.start("", named[*apps.Deployment](r.t, r.objects, "release-watch").Spec.Template)
}

// A pod is a running or an ended process.
type pod struct {
	t       *testing.T
	cmd     *exec.Cmd
	logFile string
	done    chan struct{}
}

// start runs a pod of a Job, with a new UID.
func (r *release) start(job string, template core.PodTemplateSpec) *pod {
	r.t.Helper()
	work := r.t.TempDir()
	volume := filepath.Join(os.DevNull, "no-volume")
	if slices.ContainsFunc(template.Spec.Volumes, func(v core.Volume) bool { return v.Name == "state" }) {
		volume = r.volume
	}
	move := strings.NewReplacer(`"/work/`, `"`+work+"/", "=/work/", "="+work+"/", `"/state/`, `"`+volume+"/", "=/state/", "="+volume+"/",
		"=/tmp/migrations", "="+r.t.TempDir(), ":9464", "127.0.0.1:0").Replace
	for name, text := range filesOf(r.t, r.objects, template) {
		must(r.t, os.WriteFile(filepath.Join(work, name), []byte(move(text)), 0o600))
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), 5*time.Minute)
	p := &pod{t: r.t, cmd: exec.CommandContext(ctx, r.program), logFile: filepath.Join(work, "log"), done: make(chan struct{})}
	c := template.Spec.Containers[0]
	for _, arg := range c.Args {
		p.cmd.Args = append(p.cmd.Args, move(arg))
	}
	p.cmd.Env = []string{"JOB_UID=" + work, "JOB_NAME=" + job, "POD_NAMESPACE=" + r.namespace, "KUBECONFIG=" + r.api.Kubeconfig}
	for _, e := range c.Env {
		if e.ValueFrom == nil {
			p.cmd.Env = append(p.cmd.Env, move(e.Name+"="+e.Value))
		}
	}
	log, err := os.Create(p.logFile)
	must(r.t, err)
	p.cmd.Stdout, p.cmd.Stderr = log, log
	must(r.t, errors.Join(p.cmd.Start(), log.Close()))
	go func() {
		defer close(p.done)
		defer cancel()
		_ = p.cmd.Wait() // wait checks the exit status
	}()
	r.t.Cleanup(func() {
		<-p.done
		r.t.Logf("%s %s\n%s", job, command(template), p.log())
	})
	return p
}

// filesOf returns the files that a pod has in /work.
func filesOf(t *testing.T, all []object, template core.PodTemplateSpec) map[string]string {
	t.Helper()
	work := template.Spec.Volumes[0].ConfigMap
	files := maps.Clone(named[*core.ConfigMap](t, all, work.Name).Data)
	maps.DeleteFunc(files, func(key, _ string) bool {
		return work.Items != nil && !slices.Contains(work.Items, core.KeyToPath{Key: key, Path: key})
	})
	return files
}

func (p *pod) log() string { return read(p.t, p.logFile) }

// fails marks the status of a result that fails its Job.
const fails = 100

// wait returns the log of a pod whose result has the status. The pod exits with 0, unless fails is added.
func (p *pod) wait(status int) string {
	p.t.Helper()
	<-p.done
	got := p.cmd.ProcessState.ExitCode()
	if got != 0 {
		got += fails
	} else if m := regexp.MustCompile(`the result has status (\d)`).FindStringSubmatch(p.log()); m != nil {
		got = number(p.t, m[1])
	}
	if got != status {
		p.t.Fatalf("%q: status %d, want %d", p.cmd.Args[1:], got, status)
	}
	return p.log()
}

// metrics returns what the watching process exports.
func (p *pod) metrics() string {
	p.t.Helper()
	p.await("metrics: http")
	request, err := http.NewRequestWithContext(p.t.Context(), http.MethodGet, find(p.t, `metrics: (\S+)`, p.log())[0], http.NoBody)
	must(p.t, err)
	response, err := http.DefaultClient.Do(request)
	must(p.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(p.t, err)
	return string(text)
}

// await waits until the log matches a pattern.
func (p *pod) await(pattern string) {
	p.t.Helper()
	for ended := false; !regexp.MustCompile(pattern).MatchString(p.log()); {
		if ended {
			p.t.Fatalf("%q has ended, and its log lacks %s", p.cmd.Args[1:], pattern)
		}
		select {
		case <-p.done:
			ended = true
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// end deletes the pod.
func (p *pod) end() {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may have ended
	<-p.done
}

// matches requires that a log matches each pattern, or does not match one that begins with "!".
func matches(t *testing.T, log string, patterns ...string) {
	t.Helper()
	for _, pattern := range mismatches(log, patterns) {
		t.Errorf("want %s in:\n%s", pattern, log)
	}
}

func mismatches(text string, patterns []string) []string {
	return slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool {
		rest, negated := strings.CutPrefix(pattern, "!")
		return regexp.MustCompile("(?m)"+rest).MatchString(text) != negated
	})
}

// write returns a new file with the text.
func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "values.yaml")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}
