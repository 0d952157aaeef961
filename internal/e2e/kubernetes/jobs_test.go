package kubernetes

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math/big"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// migrationFile is the part of migration.yaml that the manifests have to agree with.
type migrationFile struct {
	Source, Target struct {
		Bootstrap  []string
		Properties string
	}
	Connect struct {
		URLs   []string
		Topics struct{ Config, Offset, Status string }
	}
	Connector struct{ Name, File string }
	State     struct{ Dir string }
	Lock      struct{ Lease string }
}

// settings is the ConfigMap of the Jobs, which all of them have to share.
func settings(t *testing.T, overlay string) map[string]string {
	t.Helper()
	all := everything(t, overlay)
	names := map[string]bool{}
	for _, p := range pods(all) {
		for _, v := range p.Spec.Volumes {
			if v.Name == "migration" {
				names[v.ConfigMap.Name] = true
			}
		}
	}
	if len(names) != 1 {
		t.Fatalf("%s: Jobs read %d files of a migration", overlay, len(names))
	}
	for name := range names {
		return named[*core.ConfigMap](t, all, name).Data
	}
	return nil
}

func migrationOf(t *testing.T, overlay string) (m migrationFile) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(settings(t, overlay)["migration.yaml"]), &m); err != nil {
		t.Fatal(err)
	}
	return m
}

func leaseOf(t *testing.T, overlay string) (namespace, name string) {
	t.Helper()
	namespace, name, _ = strings.Cut(migrationOf(t, overlay).Lock.Lease, "/")
	return namespace, name
}

func TestTheMigrationAgreesWithTheManifests(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		all, m, has := everything(t, overlay), migrationOf(t, overlay), variables(t, overlay)
		if got, want := m.Connect.Topics, [3]string{has["CONNECT_CONFIG_STORAGE_TOPIC"].Value, has["CONNECT_OFFSET_STORAGE_TOPIC"].Value, has["CONNECT_STATUS_STORAGE_TOPIC"].Value}; [3]string{got.Config, got.Offset, got.Status} != want {
			t.Errorf("%s: connect.topics are %v, and the workers' %v", overlay, got, want)
		}
		if got, want := strings.Join(m.Target.Bootstrap, ","), has["CONNECT_BOOTSTRAP_SERVERS"].Value; got != want {
			t.Errorf("%s: the target is %s, and the workers' %s", overlay, got, want)
		}
		namespace := of[*core.Namespace](all)[0].Name
		if in, _ := leaseOf(t, overlay); in != namespace {
			t.Errorf("%s: lock.lease is of namespace %s, and the Jobs of %s", overlay, in, namespace)
		}
		want := "http://" + workersName + ":8088"
		if overlay == "production" { // by a name that the certificate covers
			want = "https://" + workersName + "." + namespace + ".svc:8088"
		}
		if !slices.Equal(m.Connect.URLs, []string{want}) {
			t.Errorf("%s: connect.urls are %v, want %s", overlay, m.Connect.URLs, want)
		}
		var config map[string]string
		if err := json.Unmarshal([]byte(settings(t, overlay)[m.Connector.File]), &config); err != nil {
			t.Fatalf("%s: %s: %v", overlay, m.Connector.File, err)
		}
		for key, got := range map[string][]string{"source.cluster.bootstrap.servers": m.Source.Bootstrap, "target.cluster.bootstrap.servers": m.Target.Bootstrap} {
			if strings.Join(got, ",") != config[key] {
				t.Errorf("%s: %s is %s, and in migration.yaml %v", overlay, key, config[key], got)
			}
		}
		for key, value := range config {
			if name, is := strings.CutPrefix(value, "${env:"); is {
				if _, there := has[strings.TrimSuffix(name, "}")]; !there {
					t.Errorf("%s: %s is %s, and workers have no such variable", overlay, key, value)
				}
			}
		}
		for _, p := range pods(all) {
			if p.owner.kind != "Job" {
				continue
			}
			for what, path := range map[string]string{"state.dir": m.State.Dir, "source.properties": m.Source.Properties, "target.properties": m.Target.Properties} {
				if !slices.ContainsFunc(p.Spec.Containers[0].VolumeMounts, func(v core.VolumeMount) bool {
					return strings.HasPrefix(path, v.MountPath+"/") && v.ReadOnly == (what != "state.dir")
				}) {
					t.Errorf("%s: %s mounts nothing for %s, %q", overlay, p.owner.name, what, path)
				}
			}
		}
	}
}

// runbook is the program of the Jobs.
var runbook = sync.OnceValues(func() (string, error) {
	dir, err := filepath.Abs("../runbook")
	if err != nil {
		return "", err
	}
	file := filepath.Join(buildDir, "runbook")
	cmd := exec.Command("go", "build", "-o", file, ".")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build in %s: %w\n%s", dir, err, out)
	}
	return file, nil
})

// clients returns the files of the Secret flink-mm2-migration-clients, filled in for the overlay.
func clients(t *testing.T, overlay, dir string) map[string]string {
	t.Helper()
	secret := named[*core.Secret](t, documents(t, []byte(read(t, "secrets.example.yaml"))), "flink-mm2-migration-clients")
	files := map[string]string{}
	for name, text := range secret.StringData {
		if overlay == "production" {
			ca := filepath.Join(dir, "ca.crt")
			write(t, ca, authority(t))
			text = strings.TrimSpace(strings.Replace(text, "SASL_PLAINTEXT", "SASL_SSL", 1)) + "\nssl.truststore.type=PEM\nssl.truststore.location=" + ca + "\n"
		}
		files[name] = text
	}
	return files
}

// authority is a certificate as ca.crt holds one.
func authority(t *testing.T) string {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), IsCA: true, BasicConstraintsValid: true, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// run runs the program in a directory with the settings of an overlay, and returns its output.
func run(t *testing.T, overlay string, args ...string) (string, error) {
	t.Helper()
	program, err := runbook()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range settings(t, overlay) {
		write(t, filepath.Join(dir, name), strings.ReplaceAll(text, "/clients/", dir+"/"))
	}
	for name, text := range clients(t, overlay, dir) {
		write(t, filepath.Join(dir, name), text)
	}
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// The program itself reads the files, and refuses unknown fields.
func TestTheProgramReadsTheMigrationAndPassesTheConnector(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		if out, err := run(t, overlay, "-f", "migration.yaml", "explain", "source/retention"); err != nil {
			t.Errorf("%s: %v\n%s", overlay, err, out)
		}
		for _, kafka := range []string{"3.9", "4.3"} {
			if out, err := run(t, overlay, "lint", "connector.json", "--kafka", kafka); err != nil {
				t.Errorf("%s: by %s: %v\n%s", overlay, kafka, err, out)
			}
		}
	}
}

// steps are the Jobs that are applied, each with the arguments after the file.
var steps = map[string]string{
	"topics": "topics --create", "draft": "cutover --dry-run", "cutover": "cutover --no-start",
	"prove": "watch --shard auto/4 --resume --within 30m", "merge": "proof merge", "follow": "watch --follow --metrics-addr :9464 --resume",
	"mark": "watch --mark-restart", "restarted": "watch --after-restart", "accept": "accept", "report": "report", "evidence": "evidence",
}

func TestStepJobsAreSuspendedAndRunTheirCommands(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		seen := map[string]bool{}
		for _, j := range of[*batch.Job](build(t, "overlays/"+overlay+"/migration")) {
			step := strings.TrimPrefix(j.Name, jobsLabel+"-")
			seen[step] = true
			if j.Labels["flink-mm2/step"] != step {
				t.Errorf("%s: %s has label %s", overlay, j.Name, j.Labels["flink-mm2/step"])
			}
			if j.Spec.Suspend == nil || !*j.Spec.Suspend {
				t.Errorf("%s: %s runs as soon as it is applied", overlay, j.Name)
			}
			if got := strings.Join(j.Spec.Template.Spec.Containers[0].Args, " "); got != "-f /work/migration.yaml "+steps[step] {
				t.Errorf("%s: %s runs %q", overlay, j.Name, got)
			}
		}
		for step := range steps {
			if !seen[step] {
				t.Errorf("%s has no step %s", overlay, step)
			}
		}
	}
	for step, args := range steps { // the program has them
		out, err := run(t, "dev", append(strings.Fields(args), "--help")...)
		if err != nil || !strings.Contains(out, "Usage:") {
			t.Errorf("%s: %v\n%s", step, err, out)
		}
	}
}

// The Jobs that start the connector or roll back are not applied with the others, and are not retried. The
// start is refused until an operator has filled in the approval and the plan's digest.
func TestStartAndRollbackJobsRequireAnOperator(t *testing.T) {
	t.Parallel()
	forbidden := []string{"start", "--approve", "run", "rollback", "continue", "widen", "restore"}
	commands := map[string]string{"start": "cutover --approve ", "rollback": "rollback"}
	for _, overlay := range overlays {
		for _, part := range builds {
			for _, j := range of[*batch.Job](build(t, "overlays/"+overlay+"/"+part)) {
				args := j.Spec.Template.Spec.Containers[0].Args
				if slices.Contains(manual, part) {
					if !strings.HasPrefix(strings.Join(args[2:], " "), commands[part]) {
						t.Errorf("%s: %s runs %v", overlay, j.Name, args)
					}
					if *j.Spec.BackoffLimit != 0 || j.Spec.PodFailurePolicy != nil || *j.Spec.Suspend {
						t.Errorf("%s: %s is tried again, or waits", overlay, j.Name)
					}
				} else if slices.ContainsFunc(args, func(a string) bool { return slices.Contains(forbidden, a) }) {
					t.Errorf("%s: %s is applied with the others, and runs %v", overlay, j.Name, args)
				}
			}
		}
		if jobs := of[*batch.Job](build(t, "overlays/"+overlay)); len(jobs) > 0 {
			t.Errorf("%s: %s is applied with the workers", overlay, jobs[0].Name)
		}
		args := of[*batch.Job](build(t, "overlays/"+overlay+"/start"))[0].Spec.Template.Spec.Containers[0].Args
		if out, err := run(t, overlay, append([]string{"-f", "migration.yaml"}, args[2:]...)...); err == nil || !strings.Contains(out, `--approve "THE_DIGEST_OF_THE_PLAN"`) {
			t.Errorf("%s: start without a digest: %v\n%s", overlay, err, out)
		}
	}
}

func TestJobsAreNotRetriedWhenAnOperatorMustDecide(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		for _, j := range of[*batch.Job](build(t, "overlays/"+overlay+"/migration")) {
			fails := map[int32]bool{}
			for _, r := range j.Spec.PodFailurePolicy.Rules {
				if r.Action == batch.PodFailurePolicyActionFailJob && r.OnExitCodes.Operator == batch.PodFailurePolicyOnExitCodesOpIn {
					for _, code := range r.OnExitCodes.Values {
						fails[code] = true
					}
				}
			}
			for _, code := range []int32{2, migration.ExitBlocked, migration.ExitDrift, migration.ExitUnknown, migration.ExitNoProgress, migration.ExitProof} {
				if !fails[code] {
					t.Errorf("%s: %s is tried again after %d", overlay, j.Name, code)
				}
			}
			for _, code := range []int32{migration.ExitFailed, migration.ExitNotProven} {
				if fails[code] {
					t.Errorf("%s: %s is not tried again after %d", overlay, j.Name, code)
				}
			}
			want := int32(1)
			if j.Name == jobsLabel+"-prove" {
				want = *j.Spec.Completions // one for each part
				if j.Spec.CompletionMode == nil || *j.Spec.CompletionMode != batch.IndexedCompletion || *j.Spec.Parallelism != *j.Spec.Completions {
					t.Errorf("%s: %s is not indexed", overlay, j.Name)
				}
				if !slices.Contains(j.Spec.Template.Spec.Containers[0].Args, fmt.Sprintf("auto/%d", *j.Spec.Completions)) {
					t.Errorf("%s: %s watches other parts than its %d", overlay, j.Name, *j.Spec.Completions)
				}
			}
			if *j.Spec.BackoffLimit != want || j.Spec.Template.Spec.RestartPolicy != core.RestartPolicyNever {
				t.Errorf("%s: %s is tried %d times again, by %s", overlay, j.Name, *j.Spec.BackoffLimit, j.Spec.Template.Spec.RestartPolicy)
			}
		}
	}
}

// The journal names the Job and the pod, by what the library reads.
func TestJobsIdentifyThemselvesInTheJournal(t *testing.T) {
	t.Parallel()
	fields := map[string]string{
		journal.EnvNamespace: "metadata.namespace", journal.EnvPod: "metadata.name", journal.EnvPodUID: "metadata.uid", journal.EnvJob: "metadata.labels['job-name']",
	}
	for _, overlay := range overlays {
		for _, p := range pods(everything(t, overlay)) {
			if p.owner.kind != "Job" {
				continue
			}
			got := map[string]string{}
			for _, e := range p.Spec.Containers[0].Env {
				if e.ValueFrom != nil && e.ValueFrom.FieldRef != nil {
					got[e.Name] = e.ValueFrom.FieldRef.FieldPath
				}
			}
			for name, field := range fields {
				if got[name] != field {
					t.Errorf("%s: %s has %s from %q, want %s", overlay, p.owner.name, name, got[name], field)
				}
			}
		}
	}
}

// An operator who follows the page releases every step, and fills in the values that start needs.
func TestThePageReleasesTheSteps(t *testing.T) {
	t.Parallel()
	page := read(t, "README.md")
	at := -1
	for _, step := range []string{"topics", "draft", "cutover", "prove", "merge", "mark", "restarted", "accept", "report", "evidence", "follow"} {
		if steps[step] == "" {
			t.Errorf("there is no step %s", step)
		}
		next := strings.Index(page, "\nrelease "+step+" ")
		if next <= at {
			t.Errorf("the page does not release %s, or not in its turn", step)
		}
		at = next
	}
	for _, j := range of[*batch.Job](build(t, "overlays/production/start")) {
		filled := 0
		for _, arg := range j.Spec.Template.Spec.Containers[0].Args {
			if strings.HasPrefix(arg, "THE_") && strings.Contains(page, "s/"+arg+"/") {
				filled++
			}
		}
		if filled != 2 {
			t.Errorf("the page fills in %d of the words of %s", filled, j.Name)
		}
	}
	if len(steps) != strings.Count(page, "\nrelease ")-strings.Count(page, "\nrelease ()") {
		t.Errorf("the page releases other steps than the %d that there are", len(steps))
	}
}
