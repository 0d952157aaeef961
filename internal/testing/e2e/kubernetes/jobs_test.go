package kubernetes

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// job returns the Job of a step.
func job(t *testing.T, all []object, step string) *batch.Job {
	t.Helper()
	jobs := of[*batch.Job](all)
	i := slices.IndexFunc(jobs, func(j *batch.Job) bool { return j.Labels["flink-mm2/step"] == step })
	if i < 0 {
		t.Fatalf("there is no Job for %s", step)
	}
	return jobs[i]
}

func command(p core.PodTemplateSpec) string {
	args := p.Spec.Containers[0].Args
	return args[len(args)-1]
}

// mount writes a Job's files to dir.
func mount(t *testing.T, all []object, j *batch.Job, dir string) {
	t.Helper()
	for name, text := range filesOf(t, all, j.Spec.Template) {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "/work/", dir+"/")), 0o600))
	}
}

// ownFile returns the name of a Job's migration file.
func ownFile(j *batch.Job) string { return j.Labels["flink-mm2/migration"] + ".yaml" }

// declared returns the fields of a Job's migration file.
func declared(t *testing.T, all []object, j *batch.Job) config.File {
	t.Helper()
	var file config.File
	text := j.Spec.Template.Annotations["flink-mm2/"+ownFile(j)] // as the chart of 9153ab63 has it
	if text == "" {
		text = filesOf(t, all, j.Spec.Template)[ownFile(j)]
	}
	for _, brokers := range find(t, `"bootstrap": (".*")`, text) {
		text = strings.Replace(text, `"bootstrap": `+brokers, `"bootstrap": [`+brokers+"]", 1)
	}
	must(t, yaml.Unmarshal([]byte(text), &file))
	return file
}

// The released values have one job at their top level.
func TestJobs_MigrateWithTheValuesInTheirLogs(t *testing.T) {
	r := newReleaseWithoutApply(t)
	flink := r.AddJob("orders")
	r.set("", "flink: {rest: %q, job: %q}", flink.URL, flink.JobID())
	r.follow(r.run("migration draft", 0), "NAME", `Ana "A" O'Neil`)
	r.follow(r.run("migration approve", 0))
	r.apply(nil)
	watcher := r.watch()
	watcher.await("migration: stage proven")
	watcher.end()
	if text := read(t, r.volume+"/migration/journal.jsonl"); !strings.Contains(text, `"approvedBy":"Ana \"A\" O'Neil"`) {
		t.Errorf("the journal lacks the approver:\n%s", text)
	}
	r.set("", "connector: {config: {tasks.max: 2}}")
	approved, digest := r.snapshot(), r.values["approve"]
	r.follow(r.run("migration approve", 0, "to be updated"))
	r.run("migration approve", 0, "orders: updated")
	r.CheckCopy("orders", r.Target, "orders")

	r.set("", "step: rollback")
	r.run("migration rollback", 0)
	approved()
	r.set("", "state: {dir: /state/second}")
	r.run("migration approve", 3, "only once")
	approved()
	r.run("migration approve", fails+3, `approve: "", attempt: 2\} at the top level of the values, if you want a new cutover`)
	r.set("", `{step: cutover --approve %s --by bo, approve: "", attempt: 2}`, digest)
	r.run("migration cutover", fails+3, "offsets/rewind")
}

func TestJobs_AgreeWithTheProgramAndTheWorkers(t *testing.T) {
	t.Parallel()
	identity := map[string]string{
		journal.EnvNamespace: "metadata.namespace", journal.EnvPod: "metadata.name", journal.EnvPodUID: "metadata.uid",
		journal.EnvJob: "metadata.labels['job-name']", "JOB_UID": "metadata.labels['controller-uid']",
	}
	each(t, func(t *testing.T, all []object) {
		for _, j := range of[*batch.Job](all) {
			dir, c, file := t.TempDir(), j.Spec.Template.Spec.Containers[0], declared(t, all, j)
			mount(t, all, j, dir)
			_, err := workspace.ReadDeclaration(dir+"/"+ownFile(j), workspace.Options{})
			must(t, err)
			has := variables(c)
			for name, field := range identity {
				if has[name] != field {
					t.Errorf("%s has %s from %q, want %s", j.Name, name, has[name], field)
				}
			}
			for _, path := range []string{file.State.Dir, file.Source.Properties, file.Target.Properties, file.Connect.CAFile, file.Connector.File} {
				mounted := func(m core.VolumeMount) bool {
					return strings.HasPrefix(path, m.MountPath+"/") && m.ReadOnly == (path != file.State.Dir)
				}
				if path != "" && !slices.ContainsFunc(c.VolumeMounts, mounted) {
					t.Errorf("%s mounts nothing for %s", j.Name, path)
				}
			}
			if _, own := pods(all)[workersName]; !own {
				continue
			}
			workers := workerVariables(t, all)
			got := []string{file.Target.Bootstrap[0], file.Connect.Topics.Config, file.Connect.Topics.Offset, file.Connect.Topics.Status}
			if want := []string{workers["CONNECT_BOOTSTRAP_SERVERS"], workers["CONNECT_CONFIG_STORAGE_TOPIC"], workers["CONNECT_OFFSET_STORAGE_TOPIC"], workers["CONNECT_STATUS_STORAGE_TOPIC"]}; !slices.Equal(got, want) {
				t.Errorf("%s has %q, and the workers %q", j.Name, got, want)
			}
			for name, text := range filesOf(t, all, j.Spec.Template) {
				reader := workers // the connector's settings
				if strings.HasSuffix(name, ".properties") {
					reader = has
				}
				os.Expand(text, func(ref string) string {
					if reader[strings.TrimPrefix(ref, "env:")] == "" {
						t.Errorf("%s: nothing sets %s", name, ref)
					}
					return ""
				})
			}
		}
	})
}

func TestJobs_HaveANewNameExactlyIfTheyChange(t *testing.T) {
	t.Parallel()
	first := job(t, render(t, example(approval)...), "approve")
	for change, same := range map[string]bool{
		"step=status,attempt=2,follow=true,files=true,workers.resources.limits.memory=4Gi": true,
		"window=1s": false, "approveAttempt=2": false, "images.runbook=other": false,
	} {
		if later := job(t, render(t, append(example(approval, change), "--is-upgrade")...), "approve"); (later.Name == first.Name) != same || cmp.Equal(later.Spec, first.Spec) != same {
			t.Errorf("%s: %s became %s, want the same Job: %t", change, first.Name, later.Name, same)
		}
	}
	if jobs := of[*batch.Job](render(t, example(approval)...)); len(jobs) != 1 {
		t.Errorf("an approval has %d Jobs, want no dry run with it", len(jobs))
	}
}

func TestJobs_ThatEndAPauseCanMeetALimitRange(t *testing.T) {
	t.Parallel()
	api, err := apiServer()
	must(t, err)
	limited := api.Namespace(t)
	must(t, api.Apply(t.Context(), fmt.Sprintf(`
{apiVersion: v1, kind: ServiceAccount, metadata: {name: %[2]s, namespace: %[1]s}}
---
{apiVersion: v1, kind: LimitRange, metadata: {name: minimum, namespace: %[1]s}, spec: {limits: [{type: Container, min: {cpu: 10m, memory: 32Mi}}]}}
`, limited, jobsName)))
	admit := func(j *batch.Job) error {
		p, err := json.Marshal(core.Pod{APIVersion: "v1", Kind: "Pod", Name: j.Name, Namespace: limited, Spec: j.Spec.Template.Spec})
		must(t, err)
		return api.Apply(t.Context(), string(p))
	}
	for step, change := range map[string]string{"rollback": "step=rollback", "approve": approval + ",approveAttempt=2"} {
		if err := admit(job(t, render(t, example(change)...), step)); !strings.Contains(fmt.Sprint(err), "minimum cpu usage") {
			t.Errorf("%s: got %v, want a refusal of the default requests", step, err)
		}
		raised := example(change, "jobs.urgentRequests.cpu=10m,jobs.urgentRequests.memory=32Mi")
		if err := admit(job(t, render(t, raised...), step)); err != nil {
			t.Errorf("%s: the namespace's minimum is refused: %v", step, err)
		}
	}
	// Kubernetes would replace a missing request by the limit.
	onlyCPU := job(t, render(t, example("step=rollback,jobs.urgentRequests.cpu=10m,jobs.urgentRequests.memory=null")...), "rollback")
	requests := onlyCPU.Spec.Template.Spec.Containers[0].Resources.Requests
	if memory, isSet := requests[core.ResourceMemory]; !isSet || !memory.IsZero() {
		t.Errorf("the requests are %v, want a memory request of zero", requests)
	}
}

func TestJobs_RunEveryStepOfThePage(t *testing.T) {
	t.Parallel()
	for _, step := range find(t, "`step: ([^`]+)`", read(t, chart+"/README.md")) {
		j := job(t, render(t, entries("migrations.orders.step="+step)...), strings.Fields(step)[0])
		if got := command(j.Spec.Template); got != step {
			t.Errorf("%s runs %q, want %q", j.Name, got, step)
		}
		// A killed pod is replaced, and a verdict of the program is final.
		verdict, want := j.Spec.PodFailurePolicy.Rules[1], batch.PodFailurePolicyActionFailJob
		if strings.Contains(step, "auto/4") {
			want = batch.PodFailurePolicyActionFailIndex
			if *j.Spec.CompletionMode != batch.IndexedCompletion || *j.Spec.Completions != 4 || *j.Spec.Parallelism != 4 {
				t.Errorf("%s does not run four shards", j.Name)
			}
		} else if *j.Spec.BackoffLimit == 0 {
			t.Errorf("%s does not replace a killed pod", j.Name)
		}
		if verdict.Action != want || !slices.Equal(verdict.OnExitCodes.Values, []int32{1, 2, 3, 4, 5, 6, 7, 8}) {
			t.Errorf("%s has the rule %v", j.Name, verdict)
		}
	}
}

// The scheduler does not keep the pods of a ReadWriteOnce volume together by itself.
func TestVolume_IsKeptAndSharedOnOneNode(t *testing.T) {
	t.Parallel()
	all := render(t, setups["production"]...)
	if claim := named[*core.PersistentVolumeClaim](t, all, "flink-mm2-migration-state"); claim.Annotations["helm.sh/resource-policy"] != "keep" {
		t.Error("an uninstall deletes the journal")
	}
	users := pods(all)
	delete(users, workersName)
	for name, p := range users {
		term := p.Spec.Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0]
		for other, q := range users {
			if term.TopologyKey != core.LabelHostname || !selects(t, term.LabelSelector, q.Labels) {
				t.Errorf("%s is not kept on the node of %s", name, other)
			}
		}
	}
	if c := users["flink-mm2-files"].Spec.Containers[0]; len(c.VolumeMounts) != 1 || !c.VolumeMounts[0].ReadOnly || len(c.Env)+len(c.EnvFrom) > 0 {
		t.Errorf("the pod for files has %v, want only to read the volume", c)
	}
	savepoints := job(t, render(t, setups["existing"]...), "draft").Spec.Template.Spec.Volumes[2].PersistentVolumeClaim
	if savepoints.ClaimName != "flink" || !savepoints.ReadOnly {
		t.Errorf("the savepoints come from %v", savepoints)
	}
}

func TestValuesContinue_KeepWhatTheEarlierManifestsHad(t *testing.T) {
	t.Parallel()
	all := render(t, setups["continued"]...)
	j := job(t, all, "status")
	var before config.File
	must(t, yaml.UnmarshalStrict([]byte(read(t, "testdata/migration.yaml")), &before))
	now, workers := declared(t, all, j), workerVariables(t, all)
	for what, pair := range map[string][2]string{
		"state.dir": {before.State.Dir, now.State.Dir}, "connector.name": {before.Connector.Name, now.Connector.Name},
		"the Lease":          {filepath.Base(before.Lock.Lease), filepath.Base(now.Lock.Lease)},
		"the offset topic":   {before.Connect.Topics.Offset, workers["CONNECT_OFFSET_STORAGE_TOPIC"]},
		"the config topic":   {before.Connect.Topics.Config, workers["CONNECT_CONFIG_STORAGE_TOPIC"]},
		"the status topic":   {before.Connect.Topics.Status, workers["CONNECT_STATUS_STORAGE_TOPIC"]},
		"source.properties":  {before.Source.Properties, now.Source.Properties},
		"the config":         {read(t, "testdata/connector.json"), filesOf(t, all, j.Spec.Template)["connector.json"]},
		"the group":          {"flink-mm2-connect", workers["CONNECT_GROUP_ID"]},
		"the source's login": {"mm2-connect-auth/source-sasl-jaas-config", workers["MM2_SOURCE_SASL_JAAS_CONFIG"]},
		"the volume":         {"flink-mm2-migration-state", j.Spec.Template.Spec.Volumes[1].PersistentVolumeClaim.ClaimName},
	} {
		if pair[0] != pair[1] {
			t.Errorf("%s was %q, and is %q", what, pair[0], pair[1])
		}
	}
	named[*networking.NetworkPolicy](t, all, workersName)
	if len(of[*core.PersistentVolumeClaim](all)) > 0 {
		t.Error("the chart claims a volume that exists")
	}
}
