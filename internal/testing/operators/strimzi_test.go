//go:build e2e

package operators

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/kubeclient"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// strimziSite is a running job, and Connect workers that Strimzi's stand-in controls.
type strimziSite struct {
	*workspacetest.Env
	*strimziOperator
	t          *testing.T
	controller *controller
	service    string // the URL of the workers' Service, as kubectl proxy serves it
	name       string // of the connector
	path       string // of migration.yaml
	kubeconfig string // of an account that may only get and patch the resource
}

func newStrimziSite(t *testing.T, k kind) *strimziSite {
	t.Helper()
	namespace, pods := server.Namespace(t), "my-connect"
	s := &strimziSite{t: t, name: "copy", path: filepath.Join(t.TempDir(), "migration.yaml"), strimziOperator: &strimziOperator{resource: object{k, namespace, "copy"}}}
	if k == kafkaMirrorMaker2s {
		pods, s.name = "copy-mirrormaker2", "old->new.MirrorSourceConnector"
	}
	var err error
	s.Env, err = workspacetest.Start(t.Context(), workspacetest.WithWorker(connecttest.WithAdvertisedAddress(fmt.Sprintf("%[1]s-0.%[1]s.%s.svc:8083", pods, namespace))))
	must(t, err)
	t.Cleanup(s.Close)
	worker, err := url.Parse(s.Connect)
	must(t, err)
	prefix := fmt.Sprintf("/api/v1/namespaces/%s/services/%s-api:8083/proxy", namespace, pods)
	proxy := httptest.NewServer(http.StripPrefix(prefix, httputil.NewSingleHostReverseProxy(worker)))
	t.Cleanup(proxy.Close)
	s.service, s.kubeconfig = proxy.URL+prefix, server.Account(t, namespace, s.resource.rule("get", "patch"))
	s.workers, err = connectrest.New(s.Connect)
	must(t, err)
	s.startOperator()
	return s
}

func (s *strimziSite) startOperator() {
	s.controller = s.resource.control(s.t, 300*time.Millisecond, s.reconcile)
}

// initialize runs init, for the resource unless change says otherwise.
func (s *strimziSite) initialize(change ...func(*workspace.Setup)) (*workspace.Discovery, error) {
	setup := workspace.Setup{
		Flink: s.Flink, Job: s.Job, Connect: []string{s.service}, Source: workspace.Cluster{Bootstrap: s.Source}, Target: workspace.Cluster{Bootstrap: s.Target},
		Attest: &workspace.Attestation{By: "li", AutoRestartOff: true}, FlushTimeout: 200 * time.Millisecond, ConnectorResource: s.resource.String(),
	}
	for _, do := range change {
		do(&setup)
	}
	found, err := workspace.Init(s.t.Context(), s.path, setup, workspace.Options{Kubernetes: kubeclient.FromFile(s.kubeconfig)})
	if err == nil {
		s.edit("\nsource:", "\nwindow: 100ms\nsource:")
	}
	return found, err
}

// strimziInitialized returns a site whose resource and migration file are ready, made as the manual says.
func strimziInitialized(t *testing.T, k kind) *strimziSite {
	t.Helper()
	s := newStrimziSite(t, k)
	if k == kafkaConnectors {
		found, err := s.initialize()
		must(t, err)
		must(t, server.Apply(t.Context(), found.Manifest))
		s.controller.round(t)
		return s
	}
	createObject(t, k, s.resource.namespace, s.resource.name, fmt.Sprintf(`spec:
  target: {alias: new, bootstrapServers: %q, config: {offset.storage.replication.factor: 1}}
  mirrors: [{source: {alias: old, bootstrapServers: %q}, topicsPattern: no-such-topic, sourceConnector: {state: stopped, tasksMax: 2}}]`, s.Target[0], s.Source[0]))
	s.awaitOperator()
	_, err := s.initialize()
	s.runCommandIn(err)
	_, err = s.initialize()
	must(t, err)
	return s
}

// awaitOperator waits until the operator has acted on the resource, and the connector is not changing its state.
func (s *strimziSite) awaitOperator() {
	s.t.Helper()
	for {
		var o struct {
			strimziObject
			Status struct{ ObservedGeneration int }
		}
		must(s.t, s.resource.read(s.t.Context(), &o))
		_, state := o.desired()
		status, _ := s.workers.Status(s.t.Context(), s.name)
		if o.Status.ObservedGeneration == o.Metadata.Generation && strings.EqualFold(string(status.Connector.State), state) && (state == "running" || len(status.Tasks) == 0) {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// runCommandIn runs the kubectl command in an error, as the administrator.
func (s *strimziSite) runCommandIn(refusal error) {
	s.t.Helper()
	command := regexp.MustCompile(`kubectl --context lab -n \S+ patch \S+ \S+ --type json -p '[^']+'`).FindString(fmt.Sprint(refusal))
	if command == "" {
		s.t.Fatalf("got %v, want an error with a kubectl command", refusal)
	}
	must(s.t, runPrinted(s.t, command))
	s.awaitOperator()
}

func (s *strimziSite) edit(old, replacement string) {
	s.t.Helper()
	text, err := os.ReadFile(s.path)
	if err != nil || !strings.Contains(string(text), old) {
		s.t.Fatalf("%v: want %q in\n%s", err, old, text)
	}
	must(s.t, os.WriteFile(s.path, []byte(strings.Replace(string(text), old, replacement, 1)), 0o600))
}

func (s *strimziSite) open(steps ...migration.Option) *workspace.Workspace {
	s.t.Helper()
	w, err := workspace.Open(s.path, workspace.Options{Kubernetes: kubeclient.FromFile(s.kubeconfig), Steps: steps})
	must(s.t, err)
	s.t.Cleanup(w.Close)
	return w
}

// cutover approves a new draft, and returns the outcome.
func (s *strimziSite) cutover(w *workspace.Workspace) (*workspace.CutoverResult, error) {
	s.t.Helper()
	draft, err := w.DryRun(s.t.Context())
	must(s.t, err)
	return w.Cutover(s.t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: draft.Digest, By: "ana"}})
}

func (s *strimziSite) rollBack(w *workspace.Workspace) (*workspace.RollbackResult, error) {
	return w.Rollback(s.t.Context(), workspace.RollbackOptions{
		NewSavepoint: filepath.Join(s.t.TempDir(), "savepoint"), FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "the cutover stopped it"),
	})
}

// holds requires that the resource and the connector have the state and the same config after several reconciliations.
func (s *strimziSite) holds(want string) connectrest.Config {
	s.t.Helper()
	for range 3 {
		s.controller.round(s.t)
	}
	var o strimziObject
	must(s.t, s.resource.read(s.t.Context(), &o))
	config, state := o.desired()
	status, err := s.workers.Status(s.t.Context(), s.name)
	must(s.t, err)
	info, err := s.workers.Connector(s.t.Context(), s.name)
	must(s.t, err)
	if state != want || o.paused() || !strings.EqualFold(string(status.Connector.State), want) || !maps.Equal(info.Config, config) || config[strimzi.ProbeKey] != "" {
		s.t.Fatalf("the resource is %+v, and the connector is %s with %v, want both %s with the same config", o, status.Connector.State, info.Config, want)
	}
	return config
}

// blockedBy requires an error with exactly these findings, each as its check and scope.
func (s *strimziSite) blockedBy(err error, want ...string) {
	s.t.Helper()
	var findings []offsetmap.Finding
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		findings = blocked.Findings
	} else if refused, ok := errors.AsType[*migration.RefusedError](err); ok {
		findings = refused.Findings
	}
	var got []string
	for _, f := range findings {
		got = append(got, strings.TrimSpace(f.Check+" "+f.Scope))
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("blocked by %q, want %q: %v", got, want, err)
	}
}

func (s *strimziSite) jobStillRuns(w *workspace.Workspace) {
	s.t.Helper()
	steps, err := w.Steps(s.t.Context())
	must(s.t, err)
	if job, err := steps.JobState(s.t.Context()); err != nil || !job.Running {
		s.t.Fatalf("the job is %+v (%v), want it running", job, err)
	}
}

func forBothStrimziKinds(t *testing.T, test func(*testing.T, *strimziSite)) {
	t.Parallel()
	for _, k := range []kind{kafkaConnectors, kafkaMirrorMaker2s} {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			test(t, strimziInitialized(t, k))
		})
	}
}

func TestStrimziCutoverWaveAndRollbackHold(t *testing.T) {
	forBothStrimziKinds(t, func(t *testing.T, s *strimziSite) {
		ctx, created, w := t.Context(), s.created.Load(), s.open()
		if _, err := w.Rehearse(ctx, workspace.RehearseOptions{}); migration.ExitStatus(err) != migration.ExitBlocked {
			t.Errorf("a rehearsal: %v, want a refusal", err)
		}
		done, err := s.cutover(w)
		must(t, err)
		if _, err := done.Evidence.Audit(); done.Stage != migration.StageProven || err != nil {
			t.Fatalf("the stage is %s, and the audit says %v, want a proven cutover", done.Stage, err)
		}
		for _, f := range done.Plan.Body.Findings {
			if f.Severity != offsetmap.Info && (strings.HasPrefix(f.Check, "connector/") || strings.HasPrefix(f.Check, "config/")) {
				t.Errorf("a healthy setup has the finding %v", f)
			}
		}
		s.holds("running")

		// A wave is prepared, and then aborted.
		var steps *migration.Migration
		for _, topics := range []string{"orders,later", "orders"} {
			s.edit("\nconnector:\n", "\nconnector:\n  config: {topics: '"+topics+"'}\n")
			steps, err = s.open().Steps(ctx)
			must(t, err)
			s.edit("  config: {topics: '"+topics+"'}\n", "")
			_, err = steps.Reconfigure(ctx, done.Plan, migration.ReconfigureOptions{})
			must(t, err)
			if got := s.holds("stopped")["topics"]; got != topics {
				t.Fatalf("the topics are %s, want %s", got, topics)
			}
		}
		_, err = steps.ResumeWave(ctx, done.Plan, migration.Approval{Digest: done.Plan.Digest, By: "ana"}, migration.ReconfigureOptions{})
		must(t, err)
		s.holds("running")

		back, err := s.rollBack(w)
		must(t, err)
		s.holds("stopped")
		must(t, s.JobManager.Restore(ctx, back.Savepoint.Location))
		must(t, s.CheckCopy(ctx))
		if s.created.Load() != created {
			t.Error("the operator has created the connector, which then ran without offsets")
		}
	})
}

func TestStrimziPatchesKeepTheFieldsThatV1Lacks(t *testing.T) {
	t.Parallel()
	const mirrors = `
  externalConfiguration: {env: [{name: A}]}
  clusters: [{alias: new, bootstrapServers: "b:1"}, {alias: old, bootstrapServers: "a:1"}, {alias: other, bootstrapServers: "c:1"}]
  mirrors:
  - {sourceCluster: other, targetCluster: new, heartbeatConnector: {tasksMax: 1}, sourceConnector: {}}
  - {%s, sourceConnector: {state: stopped}}`
	for name, spec := range map[string]string{
		"unconverted":    "connectCluster: new" + fmt.Sprintf(mirrors, "sourceCluster: old, targetCluster: new"),
		"half converted": `target: {alias: new, bootstrapServers: "b:1"}` + fmt.Sprintf(mirrors, `source: {alias: old, bootstrapServers: "a:1"}`),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			o := createObject(t, betaMirrorMaker2s, server.Namespace(t), "copy", "spec:\n  "+spec)
			stored := func() string {
				var r struct{ Spec json.RawMessage }
				must(t, o.read(ctx, &r))
				return string(r.Spec)
			}
			before := stored()
			api, err := kubeclient.FromFile(server.Account(t, o.namespace, o.rule("get", "patch")))("")
			must(t, err)
			ref := kube.Ref{Namespace: o.namespace, Kind: kube.KafkaMirrorMaker2, Name: o.name}
			r, err := strimzi.Read(ctx, api, ref, "old->new.MirrorSourceConnector")
			must(t, err)

			must(t, r.Apply(ctx, r.SetState(strimzi.Running)))
			if got, want := stored(), strings.Replace(before, "stopped", "running", 1); got != want {
				t.Errorf("after a patch, the spec is %s, want %s", got, want)
			}
			must(t, runPrinted(t, r.Command(r.SetState(strimzi.Stopped))))
			if got := stored(); got != before {
				t.Errorf("after the printed command, the spec is %s, want %s", got, before)
			}

			must(t, object{kafkaMirrorMaker2s, o.namespace, o.name}.patch(ctx, "metadata: {labels: {through: v1}}"))
			if strings.Contains(stored(), "externalConfiguration") {
				t.Error("a patch through v1 has kept externalConfiguration, so this test shows nothing")
			}
		})
	}
}

func TestStrimziKeepsTheConnectorAfterARollbackBeforeTheStart(t *testing.T) {
	t.Parallel()
	s := strimziInitialized(t, kafkaConnectors)
	ctx, w := t.Context(), s.open()
	done, err := w.Cutover(ctx, workspace.CutoverOptions{Until: migration.StageApplied})
	must(t, err)
	s.holds("stopped")

	s.edit("  resource: ", "  file: connector.json\n  # resource: ")
	config := s.holds("stopped")
	text, err := toJSON(map[string]string(config))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(filepath.Dir(s.path), "connector.json"), text, 0o600))
	withoutResource, err := s.open().Steps(ctx)
	must(t, err)
	_, err = withoutResource.Start(ctx, done.Plan, migration.Approval{Digest: done.Plan.Digest, By: "ana"})
	s.blockedBy(err, "connector/resource uid")

	// Another Kubernetes cluster has a resource with the same spec.
	var same struct{ Spec any }
	must(t, s.resource.read(ctx, &same))
	twin := createObject(t, kafkaConnectors, server.Namespace(t), s.name, map[string]any{"spec": same.Spec})
	s.edit("  file: connector.json\n  # resource: "+strconv.Quote(s.resource.String()), "  resource: "+twin.String())
	s.kubeconfig = server.Account(t, twin.namespace, twin.rule("get", "patch"))
	elsewhere, err := s.open().Steps(ctx)
	must(t, err)
	_, err = elsewhere.Start(ctx, done.Plan, migration.Approval{Digest: done.Plan.Digest, By: "ana"})
	s.blockedBy(err, "connector/resource uid")
	if _, err = elsewhere.Rollback(ctx, done.Plan, migration.RollbackOptions{}); err == nil || !strings.Contains(err.Error(), "rollback/operator uid:") {
		t.Fatalf("a rollback through another resource: %v, want a refusal", err)
	}

	back, err := w.Rollback(ctx, workspace.RollbackOptions{})
	must(t, err)
	if r := back.RolledBack; r.Started || r.Deleted || len(r.Restored) != workspacetest.Partitions {
		t.Errorf("the rollback is %+v, want restored offsets and no deletion", r)
	}
	if s.holds("stopped"); s.created.Load() != 0 {
		t.Error("the operator has created the connector, which then ran without offsets")
	}
}

func TestStrimziDeclarationGivesTheManifestAndThenUsesTheResource(t *testing.T) {
	t.Parallel()
	s := newStrimziSite(t, kafkaConnectors)
	ctx := t.Context()
	must(t, os.WriteFile(s.path, fmt.Appendf(nil, `{flink: {rest: %q, job: %q}, source: {bootstrap: [%q]}, target: {bootstrap: [%q]}, connect: {urls: [%q]},
connector: {resource: %s, config: {tasks.max: "2"}}, positions: {from: savepoint}, window: 100ms, state: {dir: %q},
attest: {by: li, isolation: {value: read_uncommitted}, autoRestartOff: {value: true}, maxDuplicates: {value: 0}}}`, s.Flink, s.Job, s.Source[0], s.Target[0], s.service, s.resource, t.TempDir()), 0o600))
	declared, err := workspace.ReadDeclaration(s.path, workspace.Options{Kubernetes: kubeclient.FromFile(s.kubeconfig)})
	must(t, err)
	_, found, err := declared.Complete(ctx, workspace.CompleteOptions{Refresh: true})
	if migration.ExitStatus(err) != migration.ExitBlocked || found.Manifest == "" {
		t.Fatalf("without the resource: %v, want a refusal with a manifest", err)
	}
	must(t, server.Apply(ctx, found.Manifest))
	s.path, _, err = declared.Complete(ctx, workspace.CompleteOptions{Refresh: true, Pin: true})
	must(t, err)
	_, err = s.cutover(s.open())
	must(t, err)
	if tasks := s.holds("running")["tasks.max"]; tasks != "2" {
		t.Errorf("tasks.max is %s, want the declared 2", tasks)
	}
}

func TestStrimziConnectorIsAdoptedAndStoppedThroughItsResource(t *testing.T) {
	forBothStrimziKinds(t, func(t *testing.T, s *strimziSite) {
		ctx := t.Context()
		s.edit("\nstate:\n", "\nstate:\n  topic: lost\n") // the adoption knows nothing of this cutover
		_, err := s.cutover(s.open())
		must(t, err)
		before := s.holds("running")
		update := func() {
			t.Helper()
			w := s.open()
			pending, err := w.DryRunUpdate(ctx)
			must(t, err)
			_, err = w.Update(ctx, migration.Approval{Digest: pending.Digest, By: "ana"})
			must(t, err)
		}

		s.path = filepath.Join(t.TempDir(), "migration.yaml")
		_, err = s.initialize(func(setup *workspace.Setup) {
			setup.Flink = ""
			setup.Job = ""
			setup.Attest = nil
		})
		must(t, err)
		update()
		if after := s.holds("running"); !maps.Equal(before, after) {
			t.Errorf("the adoption has changed the config from %v to %v", before, after)
		}
		must(t, s.Produce(ctx, 5))
		must(t, s.CheckCopy(ctx))
		if status, err := s.open().Status(ctx); err != nil || !status.InService || status.Err() != nil {
			t.Errorf("got %+v and %v, want a healthy connector in service", status, err)
		}
		s.edit("\nconnector:\n", "\nconnector:\n  state: stopped\n")
		update()
		s.holds("stopped")
	})
}

func TestStrimziBlocksAMigrationThatNamesNoResource(t *testing.T) {
	t.Parallel()
	s := newStrimziSite(t, kafkaConnectors)
	found, err := s.initialize(func(setup *workspace.Setup) { setup.ConnectorResource, setup.Connector = "", s.name })
	if err != nil || found.StrimziResource != s.resource.String() {
		t.Fatalf("init: %v, and it proposes %q, want %s", err, found.StrimziResource, s.resource)
	}
	_, err = s.open().DryRun(t.Context())
	s.blockedBy(err, "connector/other-controller KafkaConnect:my")

	// Through a port-forward, these workers show their address only once they have the connector.
	s.controller.stop()
	s.edit(s.service, s.Connect)
	w := s.open()
	_, err = s.cutover(w)
	s.blockedBy(err, "connector/other-controller KafkaConnect:my")
	s.jobStillRuns(w)
}

func TestStrimziProblemsAreFoundWhileTheJobRuns(t *testing.T) {
	t.Parallel()
	s := strimziInitialized(t, kafkaConnectors)
	ctx := t.Context()
	dryRun := func(want string) {
		t.Helper()
		_, err := s.open().DryRun(ctx)
		s.blockedBy(err, strings.TrimSpace("connector/resource "+want))
	}
	for _, c := range []struct{ scope, patch, undo string }{
		{"state", "spec: {state: null}", "spec: {state: stopped}"},
		{"cluster", "metadata: {labels: {strimzi.io/cluster: other}}", "metadata: {labels: {strimzi.io/cluster: my}}"},
	} {
		must(t, s.resource.patch(ctx, c.patch))
		dryRun(c.scope)
		must(t, s.resource.patch(ctx, c.undo))
	}
	must(t, s.resource.patch(ctx, "metadata: {labels: {argocd.argoproj.io/instance: kafka}}"))
	_, err := s.open().DryRun(ctx)
	s.blockedBy(err, "connector/gitops "+s.resource.String())
	s.edit("\nstate:", "\naccept: [{check: connector/gitops, scope: "+s.resource.String()+", reason: the sync is suspended}]\nstate:")
	allowed := s.kubeconfig
	s.kubeconfig = server.Account(t, server.Namespace(t), s.resource.rule("get"))
	dryRun("patch")
	s.kubeconfig = filepath.Join(t.TempDir(), "none")
	dryRun("")

	connect := createObject(t, kafkaConnects, s.resource.namespace, "my", "spec: {replicas: 1}")
	s.kubeconfig = server.Account(t, server.Namespace(t), s.resource.rule("get", "patch"), connect.rule("get"))
	dryRun("cluster") // it does not use connector resources
	s.kubeconfig = allowed

	// An operator that is down, or that has other workers, looks like one that works.
	s.controller.stop()
	w := s.open(migration.WithStartTimeout(200 * time.Millisecond))
	if _, err := s.cutover(w); err == nil || !strings.Contains(err.Error(), "check that the operator is running") {
		t.Errorf("without an operator: %v, want a refusal that says so", err)
	}
	s.jobStillRuns(w)
	ours := s.workers
	other, err := connecttest.NewWorker(ctx, s.Source)
	must(t, err)
	t.Cleanup(other.Close)
	s.workers, err = connectrest.New(other.URL)
	must(t, err)
	must(t, s.resource.patch(ctx, "spec: {config: {topics: no-such-topic}}")) // the other workers must not copy
	s.startOperator()
	s.awaitOperator()
	dryRun("config")
	must(t, s.resource.patch(ctx, "spec: {config: {topics: orders}}"))
	s.awaitOperator()
	if _, err := s.cutover(w); err == nil || !strings.Contains(err.Error(), "the job keeps running") {
		t.Errorf("with the operator of other workers: %v, want a refusal", err)
	}
	s.jobStillRuns(w)

	s.controller.stop()
	s.workers = ours
	s.startOperator()
	s.awaitOperator()
	_, err = s.cutover(s.open())
	must(t, err)
	s.holds("running")
}

func TestStrimziRollbackRefusesUntilTheConnectorStaysStopped(t *testing.T) {
	t.Parallel()
	s := strimziInitialized(t, kafkaConnectors)
	ctx, allowed := t.Context(), s.kubeconfig
	_, err := s.cutover(s.open())
	must(t, err)
	refused := func(scope string) error {
		t.Helper()
		_, err := s.rollBack(s.open())
		s.blockedBy(err, "rollback/operator "+scope)
		return err
	}

	s.kubeconfig = filepath.Join(t.TempDir(), "none")
	_ = refused(s.resource.String())
	s.kubeconfig = allowed
	must(t, s.resource.patch(ctx, "metadata: {labels: {kustomize.toolkit.fluxcd.io/name: kafka}}"))
	_ = refused("gitops")
	s.holds("running")

	s.edit("\nstate:", "\naccept: [{check: rollback/operator, scope: gitops, reason: Git says stopped}]\nstate:")
	s.kubeconfig = server.Account(t, server.Namespace(t), s.resource.rule("get"))
	s.runCommandIn(refused("state"))
	_, err = s.open().Rollback(ctx, workspace.RollbackOptions{})
	must(t, err)
	s.holds("stopped")

	// The state is set to running again, and the operator has not acted yet.
	s.controller.stop()
	must(t, s.resource.patch(ctx, "spec: {state: running}"))
	if err := refused("state"); strings.Count(err.Error(), "rewrite-savepoint:") != 1 {
		t.Errorf("the error does not name its operation once: %v", err)
	}
	must(t, s.resource.patch(ctx, "spec: {state: stopped}"))
	_ = refused("operator")
	s.startOperator()
	s.awaitOperator()
	_, err = s.rollBack(s.open())
	must(t, err)
}

func TestStrimziRollbackNeedsTheStateStoppedDespiteAWaivedConfig(t *testing.T) {
	t.Parallel()
	s := strimziInitialized(t, kafkaConnectors)
	_, err := s.cutover(s.open())
	must(t, err)
	s.controller.stop()
	must(t, s.resource.patch(t.Context(), "spec: {config: {refresh.topics.interval.seconds: '5'}}"))
	s.edit("\nstate:", "\naccept: [{check: rollback/operator, scope: config, reason: it is the right cluster}]\nstate:")
	_, err = s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	s.blockedBy(err, "rollback/operator state")
}

// lostResponses applies each patch, and loses its response.
type lostResponses struct{ kube.API }

func (l lostResponses) Patch(ctx context.Context, ref kube.Ref, p kube.Patch) ([]byte, error) {
	result, err := l.API.Patch(ctx, ref, p)
	if err == nil && !p.DryRun {
		err = io.ErrUnexpectedEOF
	}
	return result, err
}

func TestStrimziPendingStartIsNotReportedAsAHalt(t *testing.T) {
	t.Parallel()
	s := strimziInitialized(t, kafkaConnectors)
	halted, err := s.open().Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	must(t, err)
	s.controller.stop()
	w, err := workspace.Open(s.path, workspace.Options{
		Steps: []migration.Option{migration.WithStartTimeout(200 * time.Millisecond)},
		Kubernetes: func(context string) (kube.API, error) {
			api, err := kubeclient.FromFile(s.kubeconfig)(context)
			return lostResponses{api}, err
		},
	})
	must(t, err)
	defer w.Close()
	for _, approval := range []migration.Approval{{Digest: halted.Plan.Digest, By: "ana"}, {}} {
		done, err := w.Cutover(t.Context(), workspace.CutoverOptions{Approval: approval})
		if !errors.Is(err, migration.ErrOutcomeUnknown) || done.Resume != "" {
			t.Errorf("with the approval %v: got %v and the command %q, want ErrOutcomeUnknown and no restart of Flink", approval, err, done.Resume)
		}
	}
}
