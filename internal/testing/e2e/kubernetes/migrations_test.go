package kubernetes

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/api/validation"
	names "k8s.io/apimachinery/pkg/util/validation"
)

// texts returns the manifests by "KIND NAMESPACE/NAME".
func texts(all []object) map[string]string {
	byName := map[string]string{}
	for _, o := range all {
		byName[o.kind+" "+o.GetNamespace()+"/"+o.GetName()] = strings.TrimSpace(o.text)
	}
	return byName
}

func TestRelease_WithoutAMigrationHasOnlyTheWorkers(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"--set", "name=,images.worker=mm2,target.bootstrap=kafka:9092"}, entries("migrations=null,apply=false")} {
		all := render(t, args...)
		named[*apps.Deployment](t, all, "release-connect")
		for name := range texts(all) {
			if !strings.Contains(name, "/release-connect") {
				t.Errorf("%q: the workers alone have %s", args, name)
			}
		}
	}
}

func TestEntry_ChangesNeitherTheWorkersNorAnotherEntry(t *testing.T) {
	t.Parallel()
	const payments = "migrations.payments.flink.job=copy-payments"
	alone, first := texts(render(t, entries("migrations=null,apply=false")...)), texts(render(t, entries()...))
	for _, change := range []string{
		"files=false", "flink.job=copy-audit", payments, payments + ",migrations.payments.connector.config.tasks\\.max=3,migrations.payments.step=rollback",
		payments + ",migrations.payments.source.bootstrap=other:9092,migrations.payments.by=li,migrations.payments.approve=" + digest,
	} {
		later := texts(render(t, append(entries(change), "--is-upgrade")...))
		for name, text := range first {
			_, ofWorkers := alone[name]
			if ofWorkers && later[name] != alone[name] {
				t.Errorf("%s changes %s", change, name)
			}
			if strings.HasPrefix(name, "Job ") && later[name] != text {
				t.Errorf("%s replaces %s", change, name)
			}
		}
	}
}

func TestApply_ASharedValueReplacesNoPod(t *testing.T) {
	t.Parallel()
	const entry = "migrations.payments."
	base := []string{
		entry + "flink.job=a," + entry + "by=li," + entry + "approve=" + digest, "step=status",
		"migrations.audit.flink.job=b,migrations.audit.rollback.by=li",
	}
	first := texts(render(t, entries(base...)...))
	for _, change := range []string{"source.bootstrap=other:9092", `connector.config.tasks\.max=3`, "generate.tasks=2", "attest.by=bo", "within=1h", entry + "topics={a,b}"} {
		later := texts(render(t, entries(append(base, change)...)...))
		for name, text := range first {
			if strings.HasPrefix(name, "Job ") && later[name] != text {
				t.Errorf("%s replaces %s", change, name)
			}
		}
		if watcher := "Deployment mm2/release-watch"; later[watcher] != first[watcher] {
			t.Errorf("%s replaces the watcher, which restarts the alerts' timers", change)
		}
	}
}

func TestApply_KeepsTheWatcherWithoutAnEntryAndOffADeadNode(t *testing.T) {
	t.Parallel()
	all := render(t, entries("migrations=null")...)
	watcher := named[*apps.Deployment](t, all, "release-watch")
	if diff := cmp.Diff(pods(render(t, entries()...))["release-watch"], watcher.Spec.Template); diff != "" {
		t.Errorf("the removal of the last entry replaces the watcher:\n%s", diff)
	}
	pod := watcher.Spec.Template.Spec
	leaves := slices.ContainsFunc(pod.Tolerations, func(o core.Toleration) bool { return o.Key == core.TaintNodeUnreachable && *o.TolerationSeconds <= 60 })
	if !leaves || watcher.Spec.Strategy.Type != apps.RollingUpdateDeploymentStrategyType || pod.Containers[0].LivenessProbe == nil {
		t.Errorf("want a short toleration, a rolling update and a liveness probe in %v", watcher.Spec)
	}
	if role := texts(all)["Role mm2/release-migration"]; !strings.Contains(role, "release-status") || strings.Contains(role, "leases") {
		t.Errorf("want access to the status, and to no Lease:\n%s", role)
	}
}

func TestRestart_ReplacesThePodsButNoJob(t *testing.T) {
	t.Parallel()
	later := texts(render(t, entries("restart=2027-01-04")...))
	for name, text := range texts(render(t, entries()...)) {
		if want := strings.HasPrefix(name, "Deployment "); (later[name] != text) != want {
			t.Errorf("%s: changed is %t, want %t", name, !want, want)
		}
	}
}

func TestFollowBytesPerSecond_ReachesTheWatcher(t *testing.T) {
	t.Parallel()
	matches(t, command(pods(render(t, entries()...))["release-watch"]), "!bytes-per-second")
	limited := render(t, append(entries(), "-f", write(t, "followBytesPerSecond: 50000000"))...) // Helm reads a file's numbers as floats
	matches(t, command(pods(limited)["release-watch"]), " --bytes-per-second 50000000$")
}

func TestConnectorVerify_ReachesOnlyItsEntry(t *testing.T) {
	t.Parallel()
	all := render(t, entries("migrations.orders.connector.verify=false,migrations.payments.flink.job=a")...)
	files := named[*core.ConfigMap](t, all, "release-migrations").Data
	matches(t, files["orders.yaml"], `"verify": false`)
	matches(t, files["payments.yaml"], "!verify")
	topLevel := named[*core.ConfigMap](t, render(t, example("connector.verify=false")...), "flink-mm2-migrations")
	matches(t, topLevel.Data["migration.yaml"], `"verify": false`)
}

func TestJobs_AreLeftOutOfTheStatusOfArgoCD(t *testing.T) {
	t.Parallel()
	got := job(t, render(t, entries()...), "draft").Annotations
	if got["argocd.argoproj.io/compare-options"] != "IgnoreExtraneous" || got["argocd.argoproj.io/ignore-healthcheck"] != "true" {
		t.Errorf("the annotations are %v, want the Job left out of the comparison and the health", got)
	}
}

func TestVolume_KeepsArgoCDSyncedAfterTheLastJob(t *testing.T) {
	t.Parallel()
	got := named[*core.PersistentVolumeClaim](t, render(t, entries()...), "release-migration-state").Annotations
	if got["argocd.argoproj.io/compare-options"] != "IgnoreExtraneous" {
		t.Errorf("the annotations are %v, want the kept claim left out of the comparison", got)
	}
}

func TestApply_OnlyJobsHaveTheVolume(t *testing.T) {
	t.Parallel()
	watcher := pods(render(t, entries()...))["release-watch"]
	if slices.ContainsFunc(watcher.Spec.Volumes, func(v core.Volume) bool { return v.PersistentVolumeClaim != nil }) ||
		watcher.Spec.Affinity != nil || watcher.Labels["flink-mm2/volume"] != "" {
		t.Errorf("the watcher has a claim, or is tied to the Jobs' node: %v", watcher)
	}
	all := render(t, example("apply=true,flink.job=,migrations.audit.connector.start=earliest,migrations.audit.topics={audit}")...)
	if n := len(of[*batch.Job](all)) + len(of[*core.PersistentVolumeClaim](all)); n > 0 {
		t.Errorf("a release with only a new copy has %d Jobs and claims, want none", n)
	}
}

func TestEntry_OverridesWhatItInherits(t *testing.T) {
	t.Parallel()
	const entry = "migrations.orders."
	all := render(t, entries("connector.config.a=1,connector.config.b=1", entry+"connector.config.b=0",
		entry+"attest.maxDuplicates.value=0", entry+"attest.autoRestartOff.value=false")...)
	file := declared(t, all, job(t, all, "draft"))
	got := fmt.Sprint(file.Connector.Config, file.Attest.MaxDuplicates.Value, file.Attest.AutoRestartOff.Value)
	if want := "map[a:1 b:0] 0 false"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEntries_AHundredFitIntoARelease(t *testing.T) {
	t.Parallel()
	var values strings.Builder
	values.WriteString("name: the-longest-name-allowed\nmigrations:\n")
	for i := range 100 {
		fmt.Fprintf(&values, "  %s%03d: {flink: {job: copy-%[2]d}, step: acknowledgement}\n", strings.Repeat("x", 37), i)
	}
	all := render(t, "-f", chart+"/values-production.yaml", "-f", write(t, values.String()))
	if jobs := of[*batch.Job](all); len(jobs) != 100 || len(texts(all)) != len(all) {
		t.Errorf("got %d Jobs, and %d names for %d objects; want 100 Jobs, and no name twice", len(jobs), len(texts(all)), len(all))
	}
	for _, o := range all {
		if len(o.text) > validation.TotalAnnotationSizeLimitB { // kubectl apply and Argo CD copy an object to an annotation
			t.Errorf("%s %s has %d bytes", o.kind, o.GetName(), len(o.text))
		}
	}
	for name, p := range pods(all) {
		problems := names.IsDNS1123Label(name + "-99") // the host name of a shard
		for key, value := range p.Labels {
			problems = slices.Concat(problems, content.IsLabelKey(key), content.IsLabelValue(value))
		}
		if errs := validation.ValidateAnnotations(p.Annotations, nil); len(errs)+len(problems) > 0 {
			t.Errorf("%s: %v %v", name, problems, errs)
		}
	}
}

func TestReleases_ShareNothingInOneNamespace(t *testing.T) {
	t.Parallel()
	var both [2][]object
	for i, release := range []string{"east", "west"} {
		out, err := templateOf(release, chart, append(slices.Clip(setups["entries"]), "--set", "name=")...)
		must(t, err)
		both[i] = decode(t, out)
	}
	west := texts(both[1])
	for name, text := range texts(both[0]) {
		if west[name] != "" || strings.Contains(text, "flink-mm2-connect") || strings.Contains(text, "flink-mm2-migration-lock") {
			t.Errorf("both releases have %s, or a name in it", name)
		}
	}
	for name, p := range pods(both[1]) {
		for _, policy := range of[*networking.NetworkPolicy](both[0]) {
			if selects(t, &policy.Spec.PodSelector, p.Labels) {
				t.Errorf("%s applies to %s", policy.Name, name)
			}
		}
	}
}

// Replacing the workers in the middle of a cutover would prolong its pause.
func TestUpgrade_KeepsTheReleasedObjectsAndWorkers(t *testing.T) {
	t.Parallel()
	const released = "testdata/released-chart.tgz"
	defaults, err := helm("show", "values", released)
	must(t, err)
	reused := t.TempDir() // the chart as --reuse-values renders it
	must(t, os.CopyFS(reused, os.DirFS(chart)))
	must(t, os.WriteFile(filepath.Join(reused, "values.yaml"), []byte(defaults), 0o600))
	for _, setup := range []string{"default", "production", "existing", "operators"} {
		args := append(slices.Clip(setups[setup]), "--is-upgrade")
		out, err := templateOf("release", released, args...)
		must(t, err)
		before := decode(t, out)
		for _, dir := range []string{chart, reused} {
			out, err := templateOf("release", dir, args...)
			must(t, err)
			after := decode(t, out)
			now := texts(after)
			for name := range texts(before) {
				if now[name] == "" && !strings.HasPrefix(name, "Job ") {
					t.Errorf("%s, %s: %s is gone; there are %q", setup, dir, name, slices.Sorted(maps.Keys(now)))
				}
			}
			if diff := cmp.Diff(pods(before)[workersName], pods(after)[workersName]); diff != "" {
				t.Errorf("%s, %s: the workers are replaced:\n%s", setup, dir, diff)
			}
			old, file := of[*batch.Job](before)[0], declared(t, after, of[*batch.Job](after)[0])
			old.Labels["flink-mm2/migration"] = "migration"
			if diff := cmp.Diff(fmt.Sprint(declared(t, before, old).State, declared(t, before, old).Lock), fmt.Sprint(file.State, file.Lock)); diff != "" {
				t.Errorf("%s, %s: the journal or the Lease moves:\n%s", setup, dir, diff)
			}
		}
	}
}

func TestPods_TakeTheUsualSettings(t *testing.T) {
	t.Parallel()
	const settings = `{podLabels: {team: a}, podAnnotations: {note: b}, priorityClassName: high, serviceAccountAnnotations: {role: c},
  podSecurityContext: {runAsUser: 7}, securityContext: {runAsGroup: 8},
  affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {}}]}}}`
	all := render(t, append(entries(), "-f", write(t, "files: true\ncommonLabels: {cost: d}\njobs: "+settings+"\nworkers: "+settings))...)
	for name, p := range pods(all) {
		s, c := p.Spec, p.Spec.Containers[0]
		hasOwnAffinity := s.Affinity.PodAffinity != nil || s.Affinity.PodAntiAffinity != nil || name == "release-watch"
		got := fmt.Sprintln(p.Labels["team"], p.Labels["cost"], p.Labels["app.kubernetes.io/instance"], p.Annotations["note"], s.PriorityClassName,
			*s.SecurityContext.RunAsUser, *c.SecurityContext.RunAsGroup, s.Affinity.NodeAffinity != nil, hasOwnAffinity)
		if want := "a d release b high 7 8 true true\n"; got != want { //nolint:dupword // two values
			t.Errorf("%s has %q, want %q", name, got, want)
		}
		hasTmp := slices.ContainsFunc(c.VolumeMounts, func(m core.VolumeMount) bool { return m.MountPath == "/tmp" && !m.ReadOnly })
		if !hasTmp && name != "release-files" {
			t.Errorf("%s has no writable /tmp", name)
		}
	}
	for _, account := range of[*core.ServiceAccount](all) {
		if account.Annotations["role"] != "c" {
			t.Errorf("the account %s has the annotations %v", account.Name, account.Annotations)
		}
	}
	for name, p := range pods(render(t, append(entries("files=true"), "--api-versions", "security.openshift.io/v1")...)) {
		if s := p.Spec.SecurityContext; s.RunAsUser != nil || s.RunAsGroup != nil || s.FSGroup != nil || !*s.RunAsNonRoot {
			t.Errorf("on OpenShift, %s has %v", name, s)
		}
	}
}

func TestObjects_HaveTheStandardLabels(t *testing.T) {
	t.Parallel()
	each(t, func(t *testing.T, all []object) {
		for _, o := range all {
			for _, label := range []string{"name", "instance", "version", "managed-by", "part-of"} {
				if o.GetLabels()["app.kubernetes.io/"+label] == "" {
					t.Errorf("%s %s lacks the label %s", o.kind, o.GetName(), label)
				}
			}
		}
	})
}

func TestExample_ClosesTheRESTAPIOrElseTheNotesWarn(t *testing.T) {
	t.Parallel()
	all := render(t, entries()...)
	workers, watcher := place{namespace, pods(all)["release-connect"].Labels}, place{namespace, pods(all)["release-watch"].Labels}
	if admits(t, all, workers, networking.PolicyTypeIngress, place{namespace, nil}, 8088) || !admits(t, all, workers, networking.PolicyTypeIngress, watcher, 8088) {
		t.Error("want the REST API to admit the release's pods, and no other")
	}
	// Only an install prints the notes, so they are rendered as a template.
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(chart)))
	notes := `{{ define "notes" }}` + read(t, chart+"/templates/NOTES.txt") + `{{ end }}notes: {{ include "notes" . | toJson }}`
	must(t, os.WriteFile(filepath.Join(dir, "templates", "notes.yaml"), []byte(notes), 0o600))
	for change, want := range map[string]bool{"networkPolicy.enabled=true": false, "networkPolicy.enabled=false": true} {
		out, err := templateOf("release", dir, append(entries(change), "--show-only", "templates/notes.yaml")...)
		must(t, err)
		if strings.Contains(out, "WARNING") != want || !strings.Contains(out, "job/"+job(t, all, "draft").Name) {
			t.Errorf("%s: want the draft's Job, and a warning: %t\n%s", change, want, out)
		}
	}
}
