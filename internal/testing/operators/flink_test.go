//go:build e2e

package operators

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/kubelab"
	"github.com/flinkmm2/flinkmm2/kube/kubeclient"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// ownedJob is a running job with its resource and its operator.
type ownedJob struct {
	*workspacetest.Env
	operator *flinkOperator
	file     string
	setup    workspace.Setup
	options  workspace.Options
}

// startOwnedJob starts a job whose upgradeMode is stateless. The account may get and patch its resource.
func startOwnedJob(t *testing.T, k kind, changes ...func(*flinktest.Config)) *ownedJob {
	t.Helper()
	namespace, savepoints := server.Namespace(t), "file://"+t.TempDir()
	env, err := workspacetest.Start(t.Context(), workspacetest.WithFlink(func(cfg *flinktest.Config) {
		cfg.SavepointDir = ""
		cfg.Settings = map[string]string{"$internal.flink.version": "v1_20", "kubernetes.namespace": namespace, "kubernetes.cluster-id": "copy-orders"}
		if cfg.Application = k == flinkDeployments; cfg.Application {
			cfg.SavepointDir, cfg.Settings["execution.shutdown-on-application-finish"] = savepoints, "false"
		}
		for _, change := range changes {
			change(cfg)
		}
	}))
	must(t, err)
	t.Cleanup(env.Close)
	o := createObject(t, k, namespace, "copy-orders", fmt.Sprintf(
		"spec: {flinkConfiguration: {state.savepoints.dir: %q, state.checkpoints.dir: 'file:///checkpoints'}, job: {state: running, upgradeMode: stateless}}", savepoints))
	return &ownedJob{
		Env: env, operator: startFlinkOperator(t, o, env.JobManager), file: filepath.Join(t.TempDir(), "migration.yaml"),
		setup: workspace.Setup{
			Flink: env.Flink, FlinkResource: o.String(), Connect: []string{env.Connect}, FlushTimeout: 100 * time.Millisecond,
			Source: workspace.Cluster{Bootstrap: env.Source}, Target: workspace.Cluster{Bootstrap: env.Target},
			Attest: &workspace.Attestation{By: "li"},
		},
		options: workspace.Options{
			Kubernetes: kubeclient.FromFile(server.Account(t, namespace, o.rule("get", "patch"))),
			Steps:      []migration.Option{migration.WithObservationWindow(50 * time.Millisecond)},
		},
	}
}

// open runs Init, replaces pairs of texts in the file, and opens it.
func (j *ownedJob) open(t *testing.T, edits ...string) *workspace.Workspace {
	t.Helper()
	if _, err := workspace.Init(t.Context(), j.file, j.setup, j.options); !errors.Is(err, os.ErrExist) {
		must(t, err)
	}
	text, err := os.ReadFile(j.file)
	must(t, err)
	must(t, os.WriteFile(j.file, []byte(strings.NewReplacer(edits...).Replace(string(text))), 0o600))
	w, err := workspace.Open(j.file, j.options)
	must(t, err)
	t.Cleanup(w.Close)
	return w
}

func approvedDraft(t *testing.T, w *workspace.Workspace) workspace.CutoverOptions {
	t.Helper()
	draft, err := w.DryRun(t.Context())
	must(t, err)
	return workspace.CutoverOptions{Approval: migration.Approval{Digest: draft.Digest, By: "ana"}}
}

// kubectl runs a command that the product has printed, as the administrator, and lets the operator act.
func (j *ownedJob) kubectl(t *testing.T, command string) {
	t.Helper()
	must(t, runPrinted(t, command))
	j.operator.round(t)
}

// runPrinted runs a kubectl command in a shell, as the administrator.
func runPrinted(t *testing.T, command string) error {
	t.Helper()
	program, err := kubelab.Find("kubectl")
	must(t, err)
	shell := exec.CommandContext(t.Context(), "sh", "-ec", command)
	shell.Env = append(os.Environ(), "KUBECONFIG="+server.Kubeconfig, "HOME="+t.TempDir(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"))
	if out, err := shell.CombinedOutput(); err != nil || !strings.HasPrefix(command, "kubectl ") {
		return fmt.Errorf("%s: %w\n%s", command, err, out)
	}
	return nil
}

// wantRefusal requires that the cutover has left the job and its resource alone.
func (j *ownedJob) wantRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
	j.operator.round(t)
	if state := j.operator.resource(t).Spec.Job.State; state != "running" || !j.JobManager.Running() {
		t.Errorf("the resource is %s, and the job runs: %t; want both running", state, j.JobManager.Running())
	}
}

func TestFlinkOperator_CutoverStaysDoneAndRollsBack(t *testing.T) {
	t.Parallel()
	for _, k := range []kind{flinkDeployments, flinkSessionJobs} {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			j := startOwnedJob(t, k)
			before := j.operator.resource(t).Spec
			w := j.open(t)
			done, err := w.Cutover(t.Context(), approvedDraft(t, w))
			must(t, err)
			r := j.operator.resource(t)
			if done.Savepoint != r.Status.Job.Savepoint || r.Status.JobManager == "READY" || done.Pause == nil || done.Pause.AtLeast {
				t.Errorf("the cutover has the savepoint %s and the pause %+v, and the resource is %+v", done.Savepoint, done.Pause, r.Status)
			}
			if a := done.Plan.Body.Attestations.AutoRestartOff; a.By != offsetmap.ByObservation {
				t.Errorf("autoRestartOff is %+v, want an observation", a)
			}
			if i := slices.IndexFunc(done.Plan.Body.Findings, func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Info }); i >= 0 {
				t.Errorf("a healthy cutover has the finding %s", done.Plan.Body.Findings[i])
			}

			j.operator.replaceJobManagerPod(t)
			must(t, j.operator.patch(t.Context(), "spec: {image: newer}"))
			j.operator.round(t)
			must(t, j.Produce(t.Context(), 10))
			must(t, j.CheckCopy(t.Context()))

			back, err := w.Rollback(t.Context(), workspace.RollbackOptions{
				NewSavepoint: filepath.Join(t.TempDir(), "back"), FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "li", "suspended"),
			})
			must(t, err)
			j.kubectl(t, back.Resume)
			resumed := j.operator.resource(t).Metadata.UID
			if err := runPrinted(t, back.Resume); err == nil || j.operator.resource(t).Metadata.UID != resumed {
				t.Errorf("a second run of the command: got %v, want a refusal that leaves the resource alone", err)
			}
			must(t, j.Produce(t.Context(), 10))
			must(t, j.CheckCopy(t.Context()))
			if r := j.operator.resource(t); !maps.Equal(r.Spec.Config, before.Config) || r.Spec.Job.UpgradeMode != "stateless" || r.Metadata.Annotations["flinkmm2/before-suspend"] != "" {
				t.Errorf("the resumed resource is %+v, want the settings of %+v", r, before)
			}

			j.StartLoad() // the second cutover finds the new job id itself
			_, err = w.Cutover(t.Context(), approvedDraft(t, w))
			must(t, err)
			must(t, j.CheckCopy(t.Context()))
		})
	}
}

func TestFlinkOperator_ResumesAStatelessJobFromItsSavepointWithoutTheNonce(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	must(t, j.operator.patch(t.Context(), "spec: {job: {savepointRedeployNonce: 1}}"))
	before := j.operator.resource(t)
	if before.Metadata.Generation != 1 {
		t.Fatal("the API server has kept savepointRedeployNonce, want it dropped")
	}
	halted, err := j.open(t).Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	must(t, err)
	must(t, j.Produce(t.Context(), 10))
	j.kubectl(t, halted.Resume)
	must(t, j.CheckCopy(t.Context()))
	if r := j.operator.resource(t); r.Metadata.UID != before.Metadata.UID || !maps.Equal(r.Spec.Config, before.Spec.Config) {
		t.Errorf("the resumed resource is %+v, want the uid and the config of %+v", r, before)
	}
}

// The fake job can be stopped from Flink 1.18 on, so a proxy calls that version 1.17.
func TestFlinkOperator_SuspendsAFlinkKafkaConsumerThatHasTheFix(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments, func(cfg *flinktest.Config) { cfg.Version, cfg.LegacySource = "1.18.1", true })
	flink, err := url.Parse(j.Flink)
	must(t, err)
	rename := httputil.NewSingleHostReverseProxy(flink)
	rename.ModifyResponse = func(r *http.Response) error {
		body, err := io.ReadAll(r.Body)
		err = errors.Join(err, r.Body.Close())
		r.Body = io.NopCloser(strings.NewReader(strings.ReplaceAll(string(body), "1.18.1", "1.17.2")))
		return err
	}
	proxy := httptest.NewServer(rename)
	t.Cleanup(proxy.Close)
	j.setup.Attest.MaxDuplicates = 1_000_000
	w := j.open(t, j.Flink, proxy.URL)
	_, err = w.DryRun(t.Context())
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok || !strings.Contains(err.Error(), "flink-connector-kafka 3.0.1") {
		t.Fatalf("got %v, want a refusal that names the fix", err)
	}
	f := blocked.Findings[0]
	must(t, w.Waive(offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "li", Reason: "the job has connector 3.0.2"}))
	j.StartLoad()
	_, err = w.Cutover(t.Context(), approvedDraft(t, w))
	must(t, err)
}

func TestFlinkOperator_InitFindsTheResource(t *testing.T) {
	t.Parallel()
	for _, k := range []kind{flinkDeployments, flinkSessionJobs} {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			j := startOwnedJob(t, k)
			j.setup.FlinkResource, j.setup.Job, j.setup.Attest = "", j.Job, nil
			found, err := workspace.Init(t.Context(), j.file, j.setup, j.options)
			must(t, err)
			text, err := os.ReadFile(j.file)
			must(t, err)
			if got := string(text); found.Assessment.Resource != j.operator.String() || !strings.Contains(got, `resource: "`+j.operator.String()) ||
				!strings.Contains(got, `context: "`+kubelab.Context) || strings.Contains(got, "autoRestartOff") || strings.Contains(got, " job: ") {
				t.Errorf("the assessment has the resource %q, and the file is:\n%s", found.Assessment.Resource, got)
			}
		})
	}
}

func TestFlinkOperator_AStopThroughRESTNeedsAWaiver(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	j.setup.Attest.AutoRestartOff = true
	w := j.open(t, `resource: "`+j.operator.String()+`"`, "job: "+j.Job)
	_, err := w.DryRun(t.Context())
	j.wantRefusal(t, err, "flink/operator")

	must(t, w.Waive(offsetmap.Acceptance{Check: "flink/operator", Scope: j.operator.String(), By: "li", Reason: "I delete the resource"}))
	done, err := w.Cutover(t.Context(), approvedDraft(t, w))
	must(t, err)
	if slices.ContainsFunc(done.Plan.Body.Findings, func(f offsetmap.Finding) bool { return f.Check == "plan/acceptance-unused" }) {
		t.Errorf("the plan calls the waiver unused: %v", done.Plan.Body.Findings)
	}
}

func TestFlinkOperator_RefusesBeforeTheStop(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*testing.T, *ownedJob){
		"cannot patch": func(t *testing.T, j *ownedJob) {
			j.options.Kubernetes = kubeclient.FromFile(server.Account(t, j.operator.namespace, j.operator.rule("get")))
		},
		"only if it has state.checkpoints.dir": func(t *testing.T, j *ownedJob) {
			must(t, j.operator.patch(t.Context(), "spec: {flinkConfiguration: {state.checkpoints.dir: null}}"))
			j.operator.round(t)
		},
		"attest/auto-restart-off": func(t *testing.T, j *ownedJob) {
			must(t, j.operator.patch(t.Context(), "metadata: {annotations: {argocd.argoproj.io/tracking-id: copy}}"))
		},
		"set Options.Kubernetes": func(_ *testing.T, j *ownedJob) { j.options.Kubernetes = nil },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			j := startOwnedJob(t, flinkDeployments)
			j.open(t)
			change(t, j)
			_, err := j.open(t).Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
			j.wantRefusal(t, err, want)
		})
	}
}

func TestFlinkOperator_RefusesTheResourceOfAnotherJob(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	w := j.open(t, "flink:\n", "flink:\n  job: "+j.Job+"\n")
	j.operator.stop()
	must(t, j.operator.patchStatus(t.Context(), "jobStatus: {jobId: 0123456789abcdef0123456789abcdef}"))
	_, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	if err == nil || !strings.Contains(err.Error(), "but Flink runs job") || j.operator.resource(t).Spec.Job.State != "running" {
		t.Errorf("got %v, want a refusal that leaves the resource alone", err)
	}
}

func TestFlinkOperator_WithdrawsASuspendThatFails(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	must(t, j.operator.patch(t.Context(), "spec: {job: {upgradeMode: last-state}}"))
	j.operator.round(t)
	w := j.open(t)
	approved := approvedDraft(t, w)
	j.operator.failSavepoints.Store(true)
	_, err := w.Cutover(t.Context(), approved)
	if !errors.Is(err, migration.ErrNotStopped) {
		t.Errorf("got %v, want ErrNotStopped", err)
	}
	j.operator.failSavepoints.Store(false)
	j.wantRefusal(t, err, "still copies records: the resource is not suspended: the operator could not suspend")

	// The settings from before the first suspend are still known.
	halted, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	must(t, err)
	j.kubectl(t, halted.Resume)
	must(t, j.CheckCopy(t.Context()))
	if mode := j.operator.resource(t).Spec.Job.UpgradeMode; mode != "last-state" {
		t.Errorf("upgradeMode is %s, want last-state again", mode)
	}
	_, err = w.Cutover(t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: halted.Plan.Digest, By: "ana"}})
	j.wantRefusal(t, err, "the job runs again")
}

func TestFlinkOperator_ContinuesAnInterruptedSuspend(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	w := j.open(t)
	approved := approvedDraft(t, w)
	j.operator.stop()
	ctx, interrupt := context.WithCancel(t.Context())
	watcher := j.operator.control(t, time.Hour, func(ctx context.Context) error {
		var r flinkResource
		err := j.operator.read(ctx, &r)
		if r.Spec.Job.State == "suspended" {
			interrupt()
		}
		return err
	})
	if _, err := w.Cutover(ctx, approved); !errors.Is(err, migration.ErrOutcomeUnknown) {
		t.Fatalf("got %v, want ErrOutcomeUnknown", err)
	}
	watcher.stop()
	j.operator.controller = j.operator.control(t, 200*time.Millisecond, j.operator.reconcile)
	j.operator.round(t)
	j.operator.round(t) // the JobManager is gone before the plan is made

	_, err := j.open(t).Cutover(t.Context(), approved)
	must(t, err)
	must(t, j.CheckCopy(t.Context()))
}

func TestFlinkOperator_RemovesTheJobManagerAfterASuspendByHand(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	w := j.open(t)
	must(t, j.operator.patch(t.Context(), "spec: {job: {state: suspended, upgradeMode: savepoint}}"))
	j.operator.round(t)
	_, err := w.Cutover(t.Context(), workspace.CutoverOptions{ConfirmPlan: func(_ context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
		return migration.Approval{Digest: halted.Plan.Digest, By: "ana"}, nil
	}})
	must(t, err)
	j.operator.replaceJobManagerPod(t)
	must(t, j.CheckCopy(t.Context()))
}

func TestFlinkOperator_StartsIfTheJobManagerIsRemovedDuringTheChecks(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	flink, err := url.Parse(j.Flink)
	must(t, err)
	var exitsNext atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(flink)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/checkpoints") && exitsNext.Swap(false) {
			j.JobManager.Exit()
			j.operator.control(t, 200*time.Millisecond, j.operator.reconcile)
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	w := j.open(t, j.Flink, proxy.URL)
	must(t, j.operator.patch(t.Context(), "spec: {job: {state: suspended, upgradeMode: savepoint}}"))
	j.operator.round(t)
	j.operator.stop()
	_, err = w.Cutover(t.Context(), workspace.CutoverOptions{ConfirmPlan: func(_ context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
		exitsNext.Store(true)
		return migration.Approval{Digest: halted.Plan.Digest, By: "ana"}, nil
	}})
	must(t, err)
	must(t, j.CheckCopy(t.Context()))
}

// A serviceClient reaches a JobManager through a Service. It calls afterFailure once it has given up.
type serviceClient struct {
	*flinkrest.Client
	afterFailure func()
}

// unlessDeleted is a transport that finds no host once it returns true.
type unlessDeleted func(*http.Request) bool

func (isDeleted unlessDeleted) RoundTrip(r *http.Request) (*http.Response, error) {
	if isDeleted(r) {
		return nil, &net.DNSError{Err: "no such host", Name: r.URL.Host, IsNotFound: true}
	}
	return http.DefaultTransport.RoundTrip(r)
}

func (c *serviceClient) Evidence(ctx context.Context, job flinkrest.Job) (flinkrest.Evidence, error) {
	e, err := c.Client.Evidence(ctx, job)
	if e.Checkpoints.Err() != nil {
		c.afterFailure()
	}
	return e, err
}

func TestFlinkOperator_StartsIfTheServiceIsDeletedBeforeTheResourceSaysSo(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	var isApproved, isDeleted atomic.Bool
	deletedDuringACheck := unlessDeleted(func(r *http.Request) bool {
		if isApproved.Load() && strings.HasSuffix(r.URL.Path, "/checkpoints") {
			isDeleted.Store(true)
		}
		return isDeleted.Load()
	})
	service := &serviceClient{afterFailure: sync.OnceFunc(func() { j.operator.control(t, 200*time.Millisecond, j.operator.reconcile) })}
	var err error
	service.Client, err = flinkrest.New(j.Flink, flinkrest.WithTransport(deletedDuringACheck))
	must(t, err)
	j.options.Steps = append(j.options.Steps, migration.WithFlink(service, flinkrest.Job{}))
	w := j.open(t)
	must(t, j.operator.patch(t.Context(), "spec: {job: {state: suspended, upgradeMode: savepoint}}"))
	j.operator.round(t)
	j.operator.stop()
	_, err = w.Cutover(t.Context(), workspace.CutoverOptions{ConfirmPlan: func(_ context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
		isApproved.Store(true)
		return migration.Approval{Digest: halted.Plan.Digest, By: "ana"}, nil
	}})
	must(t, err)
	must(t, j.CheckCopy(t.Context()))
}

func TestFlinkOperator_AResumedResourceIsReportedWithoutFlinksAPI(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	w := j.open(t)
	_, err := w.Cutover(t.Context(), approvedDraft(t, w))
	must(t, err)
	j.operator.stop()
	must(t, j.operator.patch(t.Context(), "spec: {job: {state: running}}"))
	if _, err := w.Cutover(t.Context(), workspace.CutoverOptions{}); !errors.Is(err, migration.ErrDrift) || !strings.Contains(err.Error(), "suspend "+j.operator.String()) {
		t.Errorf("got %v, want ErrDrift with the resource", err)
	}
	if status, err := w.Status(t.Context()); err != nil || !status.Disruptions.Has(migration.CauseJobRunning) {
		t.Errorf("got the status %+v and %v, want a job that runs again", status, err)
	}

	must(t, j.operator.delete(t.Context()))
	_, err = w.Cutover(t.Context(), workspace.CutoverOptions{})
	must(t, err)
}

func TestFlinkOperator_NeverCancelsAJob(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments, func(cfg *flinktest.Config) { cfg.Version, cfg.LegacySource = "1.15.4", true })
	j.setup.Attest = &workspace.Attestation{By: "li", AutoRestartOff: true, MaxDuplicates: 1_000_000}
	w := j.open(t, `resource: "`+j.operator.String()+`"`, "job: "+j.Job)
	must(t, w.Waive(offsetmap.Acceptance{Check: "flink/operator", Scope: j.operator.String(), By: "li", Reason: "I delete the resource"}))
	_, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	j.wantRefusal(t, err, "would deploy a canceled job again")
}

func TestFlinkOperator_AJobThatFailsDuringItsSuspendGetsItsResumeCommand(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	w := j.open(t)
	approved := approvedDraft(t, w)
	j.operator.failJob.Store(true)
	_, err := w.Cutover(t.Context(), approved)
	_, again := w.Rollback(t.Context(), workspace.RollbackOptions{})
	for _, err := range []error{err, again} {
		if stopped, ok := errors.AsType[*migration.StoppedError](err); !ok || !strings.HasPrefix(stopped.Resume, "kubectl ") {
			t.Errorf("got %v, want a StoppedError with a patch", err)
		}
	}
}

// messages sends each logged message that begins with a prefix to a channel, without the prefix.
type messages struct {
	slog.Handler
	prefix string
	to     chan string
}

func (messages) Enabled(context.Context, slog.Level) bool { return true }
func (m messages) WithAttrs([]slog.Attr) slog.Handler     { return m }

func (m messages) Handle(_ context.Context, r slog.Record) error {
	if rest, found := strings.CutPrefix(r.Message, m.prefix); found {
		m.to <- rest
	}
	return nil
}

func TestFlinkOperator_WaitsForASuspendThroughGitOps(t *testing.T) {
	t.Parallel()
	j := startOwnedJob(t, flinkDeployments)
	must(t, j.operator.patch(t.Context(), "metadata: {annotations: {argocd.argoproj.io/tracking-id: copy}}"))
	asked := make(chan string, 1)
	j.setup.Attest.AutoRestartOff = true
	j.options.Logger = slog.New(messages{slog.DiscardHandler, "suspend the job now, with this change of its resource: ", asked})
	w := j.open(t, "flink:\n", "flink:\n  stop: manual\n")
	approved, ended := approvedDraft(t, w), make(chan error, 1)
	go func() {
		_, err := w.Cutover(t.Context(), approved)
		ended <- err
	}()
	select {
	case command := <-asked:
		j.kubectl(t, command)
	case err := <-ended:
		t.Fatalf("the cutover ended without asking for the suspend: %v", err)
	}
	must(t, <-ended)
	j.operator.replaceJobManagerPod(t)
	must(t, j.CheckCopy(t.Context()))
}
