package migration_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// Package workspace has the other tests of Update.

// approveUpdate approves whatever differs.
func (w *fixture) approveUpdate(steps *migration.Migration) (*migration.Update, error) {
	w.Helper()
	draft, err := steps.Update(w.Context(), w.plan, nil)
	w.must(err)
	return steps.Update(w.Context(), w.plan, &migration.Approval{Digest: draft.Digest, By: "li"})
}

// kafkaConnector is the resource of connector mm2, and an operator that applies each patch at once.
type kafkaConnector struct {
	kube.API
	workers *connectrest.Client
	tasks   int
	config  map[string]string
}

func (k *kafkaConnector) Context() string { return "" }

func (k *kafkaConnector) Get(context.Context, kube.Ref) ([]byte, error) {
	config, err := json.Marshal(k.config)
	return fmt.Appendf(nil, `{"metadata": {"uid": "1", "labels": {"strimzi.io/cluster": "my"}},
		"spec": {"class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "state": "running", "tasksMax": %d, "config": %s}}`, k.tasks, config), err
}

func (k *kafkaConnector) Patch(ctx context.Context, _ kube.Ref, patch kube.Patch) ([]byte, error) {
	var operations []struct {
		Op, Path string
		Value    any
	}
	if err := json.Unmarshal(patch.Body, &operations); err != nil || patch.DryRun {
		return nil, err
	}
	for _, o := range operations {
		switch key, inConfig := strings.CutPrefix(o.Path, "/spec/config/"); {
		case o.Op == "test" && strings.HasPrefix(o.Path, "/metadata/"):
		case o.Op == "add" && o.Path == "/spec/tasksMax":
			k.tasks = int(o.Value.(float64))
		case o.Op == "add" && inConfig:
			k.config[key] = o.Value.(string)
		case o.Op == "remove" && k.config[key] != "":
			delete(k.config, key)
		default:
			return nil, fmt.Errorf("%w: %+v", kube.ErrRefused, o)
		}
	}
	return nil, k.reconcile(ctx)
}

func (k *kafkaConnector) reconcile(ctx context.Context) error {
	config := connectrest.Config{"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "tasks.max": strconv.Itoa(k.tasks)}
	maps.Copy(config, k.config)
	_, err := k.workers.ReplaceConfig(ctx, "mm2", config)
	return err
}

func TestUpdate_GoesThroughStrimzisResource(t *testing.T) {
	t.Parallel()
	const codec = "producer.override.compression.type"
	w := preparedOn(t, newestWorker, nil, connecttest.WithAdvertisedAddress("my-connect-0.my-connect.kafka.svc:8083"))
	_, err := w.steps.Create(t.Context())
	w.must(err)
	request := w.requestFrom("20", "32")
	request.Acceptances = append(request.Acceptances, accept("connector/other-controller", "KafkaConnect:my"))
	w.plan, err = w.steps.MakePlan(t.Context(), request)
	w.must(err)
	w.applyAndStart("li")
	resource := &kafkaConnector{workers: w.connect, tasks: 2, config: w.config()}
	delete(resource.config, "tasks.max")
	delete(resource.config, "connector.class")
	with := func(settings connectrest.Config, limit time.Duration) *migration.Migration {
		cfg := w.migrationConfig()
		cfg.ConnectorConfig = settings
		steps, err := migration.New(cfg, migration.WithStartTimeout(limit),
			migration.WithConnectorResource(resource, kube.Ref{Namespace: "kafka", Kind: kube.KafkaConnector, Name: "mm2"}))
		w.must(err)
		return steps
	}
	if u, err := w.approveUpdate(with(connectrest.Config{"tasks.max": "3"}, time.Hour)); err != nil || resource.tasks != 3 {
		t.Fatalf("got %+v and %v, want three tasks in the resource", u, err)
	}

	before := maps.Clone(resource.config)
	silence := w.worker.Inject(connecttest.SilencePartition{Topic: "orders"})
	w.source.produce(t, 0, 1)
	if _, err := w.approveUpdate(with(connectrest.Config{codec: "gzip"}, time.Second)); !errors.Is(err, migration.ErrNoProgress) || !maps.Equal(resource.config, before) {
		t.Fatalf("got %v and the resource %v, want ErrNoProgress and the old resource", err, resource.config)
	}
	silence.Remove()

	resource.config[codec] = "lz4" // as a GitOps tool would
	w.must(resource.reconcile(t.Context()))
	if u, err := w.approveUpdate(with(nil, time.Hour)); err != nil || !slices.Equal(u.Drift, []string{codec}) || resource.config[codec] != "lz4" {
		t.Errorf("got %+v and %v, want the resource's own change approved", u, err)
	}
}

func TestUpdate_ApprovesAVariablesDefaultWithoutStoringIt(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.copied("orders", 50)
	w.changes = map[string]string{"producer.override.client.id": "${ID-hunter2}"}
	steps := w.migrationWith(w.source.admin, w.journal)
	_, err := w.approveUpdate(steps)
	w.must(err)
	if status, err := steps.Status(t.Context(), w.plan); err != nil || len(status.DriftedKeys) > 0 {
		t.Errorf("got %+v and %v, want no drift after the update", status, err)
	}
	entries, err := w.journal.Read(t.Context())
	w.must(err)
	if text := fmt.Sprint(entries); strings.Contains(text, "hunter2") || !strings.Contains(text, "${ID-<secret>}") {
		t.Errorf("got the journal %s, want the default redacted", text)
	}
}

// releasedJournal lacks the config of a start, as the journals of earlier releases do.
type releasedJournal struct{ journal.Journal }

func (j releasedJournal) Read(ctx context.Context) ([]journal.Entry, error) {
	entries, err := j.Journal.Read(ctx)
	for i, e := range entries {
		if e.Act == journal.OpStart {
			entries[i].Config = nil
		}
	}
	return entries, err
}

func TestUpdate_WorksOnAJournalOfAnEarlierReleaseAndBeforeAWave(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.copied("orders", 50)
	with := func(changes map[string]string) *migration.Migration {
		w.changes = changes
		return w.migrationWith(w.source.admin, releasedJournal{w.journal})
	}
	byHand := w.config()
	byHand["tasks.max"] = "5"
	_, err := w.connect.ReplaceConfig(t.Context(), "mm2", byHand)
	w.must(err)
	if status, err := with(nil).Status(t.Context(), w.plan); err != nil || !slices.Equal(status.DriftedKeys, []string{"tasks.max"}) {
		t.Fatalf("got %+v and %v, want the drift in tasks.max", status, err)
	}
	_, err = with(map[string]string{"tasks.max": "3"}).Update(t.Context(), w.plan, nil)
	if migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "connector/config") {
		t.Errorf("got %v, want connector/config, because the approved config is not known", err)
	}
	for _, changes := range []map[string]string{nil, {"tasks.max": "3"}} {
		w.options = []migration.Option{migration.WithStartTimeout(time.Hour)} // the clock is simulated
		_, err = w.approveUpdate(with(changes))
		w.must(err)
	}

	// An aborted wave returns to the updated config, whatever has been edited since.
	for _, topics := range []string{"orders,pay", "orders"} {
		_, err = with(map[string]string{"tasks.max": "3", "topics": topics}).Reconfigure(t.Context(), w.plan, migration.ReconfigureOptions{})
		w.must(err)
	}
	_, err = with(map[string]string{"tasks.max": "4"}).ResumeWave(t.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "li"}, migration.ReconfigureOptions{})
	w.must(err)
}
