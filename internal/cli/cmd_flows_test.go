package cli

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
)

// flowsStory is a MirrorMaker 2 that no migration has made, and a flows.yaml for it.
type flowsStory struct {
	*testing.T
	dir        string
	east, west flowstage.Site
	worker     *connecttest.Worker
	file       string
}

func newFlowsStory(t *testing.T) *flowsStory {
	t.Parallel()
	s := &flowsStory{T: t, dir: t.TempDir(), east: flowstage.Embedded(t, "east", "orders"), west: flowstage.Embedded(t, "west")}
	var err error
	s.worker, err = connecttest.NewWorker(t.Context(), s.west.Addresses[:1], connecttest.WithOffsetFlushInterval(100*time.Millisecond))
	flowstage.Must(t, err)
	t.Cleanup(s.worker.Close)
	connect, err := connectrest.New(s.worker.URL)
	flowstage.Must(t, err)
	defer connect.CloseIdleConnections()
	c := flowstage.Connector(s.east, s.west)
	delete(c.Config, "producer.override.bootstrap.servers")
	_, err = connect.Create(t.Context(), connectrest.CreateRequest{Name: c.Name, Config: c.Config})
	flowstage.Must(t, err)
	s.east.Write(t, "orders", kgo.Record{Value: flowstage.Encode(t, int8(0), int32(1), "data"), Timestamp: time.Now().Add(-time.Hour)})
	s.west.Await(t, "orders", 1)
	s.file = fmt.Sprintf("clusters:\n  east: {bootstrap: [%q]}\n  west: {bootstrap: [%q]}\nworkers: [{urls: [%q]}]\n", s.east.Addresses[0], s.west.Addresses[0], s.worker.URL)
	return s
}

func (s *flowsStory) put(name, text string) string {
	path := filepath.Join(s.dir, name)
	flowstage.Must(s, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (s *flowsStory) args(command string) []string {
	return append(strings.Fields(command), "-f", s.put("flows.yaml", s.file))
}

func (s *flowsStory) want(command string, status int, texts ...string) {
	s.Helper()
	var out, errs bytes.Buffer
	got := run(s.Context(), s.args(command), &out, &errs)
	if strings.HasSuffix(command, "-o json") {
		flowstage.Must(s, schematest.Check(flowsSchema(s.T), out.Bytes()))
	}
	out.Write(errs.Bytes())
	s.Logf("$ runbook %s\n%s", command, &out)
	words := strings.Join(strings.Fields(out.String()), " ")
	if got != status || strings.Contains(words, "hunter2") || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(words, text) }) {
		s.Errorf("exit status %d, want %d with %q and no secret", got, status, texts)
	}
}

func (s *flowsStory) stall() {
	s.worker.Inject(connecttest.SilencePartition{Topic: "orders"})
	s.east.Write(s, "orders", flowstage.Records(time.Now().Add(-time.Minute), 3)...)
}

func TestFlowsDelayAndDiagnosis(t *testing.T) {
	s := newFlowsStory(t)
	s.want("delay --window 1ms --max 0s", 0, "orders idle 0.0s 0", "nothing to copy", "past data loss was not checked")
	s.want("diagnose --window 1ms", 0, "clear stalled", "past data loss was not checked")
	s.want("delay --topic order", 3, "no flow copies order", "diagnose --topic order")
	s.stall()
	s.want("delay --window 0s -o json", 0, `"kind": "Delay"`, `"state": "behind"`, `"next": 1`)
	s.want("delay --window 0s --max 30s", 3, "orders is not within 30s")
	s.want("delay --window 0s --max 1h", 0)
	s.want("delay --window 1ms", 3, "orders is stalled")
	s.want("diagnose --window 1ms", 3, "found stalled", "the connector is RUNNING")
	s.want("diagnose --window 1ms -o json", 3, `"kind": "Diagnosis"`)
	_, err := s.east.Admin.DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: "orders", At: 2}}.Offsets())
	flowstage.Must(t, err)
	harness.Eventually(t, func() error { // once the worker has stored its offset
		if run(t.Context(), s.args("delay --window 0s"), io.Discard, io.Discard) == 0 {
			return errors.New("an expired record passes")
		}
		return nil
	})
	s.want("delay --window 0s", 3, "orders may have lost records")
	_, err = s.east.Admin.DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: "orders", At: 4}}.Offsets())
	flowstage.Must(t, err)
	const accept = "--accept delay/expired=east/west/orders-0:1-3 --reason"
	for _, command := range []string{"delay --window 1ms ", "diagnose --window 1ms "} {
		s.want(command, 3, accept)
		s.want(command+accept+" checked --by li", 0, "waived by li: checked")
		s.want(command+accept+"= --by li", 2, "reason is empty")
	}
	s.file = strings.Replace(s.file, "  east:", "  #", 1)
	s.want("diagnose --window 1ms", 3, "unknown stalled", "add the cluster")
	s.want("delay -o json", 3, "east-to-west could not be read")
}

func TestFlowsRecreatedSourceBlocksUntilAccepted(t *testing.T) {
	s := newFlowsStory(t)
	s.worker.Inject(connecttest.SilencePartition{Topic: "orders"})
	s.east.Recreate(t, "orders")
	records := flowstage.Records(time.Now().Add(-time.Minute), 3)
	s.east.Write(t, "orders", records...)
	s.west.Write(t, "orders", records[1:]...)
	const accept = "--accept delay/skipped=east/west/orders-0:0-0 --reason"
	s.want("delay --window 1ms", 3, "orders may have lost records", accept)
	s.want("diagnose --window 1ms", 3, "found source-recreated", accept, "PATCH /connectors/east-to-west/offsets")
	s.want("diagnose --window 1ms -o json", 3, `"skipped": 1`)
	s.want("delay --window 1ms "+accept+" checked --by li", 0, "orders idle", "waived by li: checked")
}

func TestFlowsDelayAsMetrics(t *testing.T) {
	s := newFlowsStory(t)
	ctx, cancel := context.WithCancel(t.Context())
	log, err := os.Create(filepath.Join(s.dir, "log"))
	flowstage.Must(t, err)
	args, status := s.args("delay --window 100ms --metrics-addr 127.0.0.1:0"), make(chan int)
	go func() { status <- run(ctx, args, io.Discard, log) }()
	defer func() {
		if cancel(); <-status != 0 {
			t.Error("an interrupt is no failure")
		}
		log.Close()
	}()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	await := func(want string) (body []byte) {
		harness.Eventually(t, func() error {
			told, _ := os.ReadFile(log.Name())
			first, _, _ := strings.Cut(string(told), "\n")
			answer, err := client.Get(strings.TrimPrefix(first, "metrics: "))
			if err != nil {
				return err
			}
			defer answer.Body.Close()
			if body, _ = io.ReadAll(answer.Body); !bytes.Contains(body, []byte(want)) {
				return fmt.Errorf("want %s in\n%s", want, body)
			}
			return nil
		})
		return body
	}
	await(`flinkmm2_delay_seconds{flow="east-to-west",source="east",target="west",topic="orders"} 0`)
	s.stall()
	await(`state="stalled"`)
	s.worker.Inject(connecttest.Answer{Status: http.StatusForbidden})
	if body := await("flinkmm2_delay_unread 1"); bytes.Contains(body, []byte("orders")) {
		t.Errorf("old values are served:\n%s", body)
	}
}

func TestFlowsLoopOfAPlannedDriver(t *testing.T) {
	s := newFlowsStory(t)
	s.want("loops --live 1ms --producers-stopped", 0, "no findings")
	s.put("mm2.properties", "clusters=east,west\neast.bootstrap.servers=inside:9092\nwest.bootstrap.servers="+s.west.Addresses[0]+
		"\nwest->east.enabled=true\nssl.key.password=hunter2\n"+flowstage.Policy+"="+flowstage.Identity)
	s.file += `configs: [{file: mm2.properties, kafka: "3.9"}]`
	s.want("loops", 3, "inside:9092 matches no reachable cluster")
	s.file = strings.Replace(s.file, "east: {", `east: {addresses: ["inside:9092"], `, 1)
	s.want("loops", 3, "east/orders -> west/orders -> east/orders")
	s.want("loops -o json", 3, `"check": "loop/cycle"`)
	s.want("loops --without east-to-west", 0, "no findings")
	s.want("delay --window 0s --without east-to-west", 0, "flow west->east", "orders caught-up")
	s.file += "\ncopiers: [{name: job, from: east, to: west, topics: {orders: orders}}]"
	s.want("loops --without east-to-west", 3, "loop/cycle job, west->east")
}

func TestFlowsSchemasBehindTLSAndAPassword(t *testing.T) {
	s := newFlowsStory(t)
	s.want("schemas", 2, "clusters.east.registry: missing")
	for name, schema := range map[string]string{"east": `"long"`, "west": `"string"`} {
		registry := srfake.NewRegistry()
		registry.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: schema})
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, password, _ := r.BasicAuth(); password != "hunter2" {
				http.Error(w, password, http.StatusUnauthorized)
				return
			}
			registry.Handler().ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		s.put("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
		s.file = strings.Replace(s.file, name+": {", fmt.Sprintf("%s: {registry: {url: %q, user: me, passwordFile: password, caFile: ca.pem}, ", name, server.URL), 1)
	}
	s.put("password", "hunter2\n")
	s.want("schemas", 3, "orders different 1 1 1", "value of orders-0:0, id 1")
	s.want("schemas -o json", 3, `"verdict": "different"`)
	s.want("schemas --only key", 0, "orders not-framed")
	s.put("password", "hunter22")
	s.want("schemas", 3, "orders unknown", "status 401")

	_, err := s.east.Admin.DeleteTopic(t.Context(), "orders")
	flowstage.Must(t, err)
	s.east.Create(t, "heartbeats")
	s.want("schemas", 3, "the connector copies no visible topic")
	s.want("delay --window 0s", 3, "the connector copies no visible topic")
}

func TestFlowsWrongInput(t *testing.T) {
	s := newFlowsStory(t)
	for _, command := range []string{"delay --max -1s", "delay --metrics-addr :0 --window 0s", "loops --producers-stopped", "loops --without nobody", "diagnose --window 0s", "schemas --records 0", "schemas --only header"} {
		s.want(command, 2, "runbook: --")
	}
	for file, text := range map[string]string{
		"{}":                                    "clusters: missing",
		"cluster: {}":                           "cluster: ",
		s.file + "configs: [{file: gone.json}]": "configs[0].kafka",
		s.file + "copiers: [{name: x, from: east, to: mars}]":                `"mars" is not`,
		strings.Replace(s.file, s.west.Addresses[0], s.east.Addresses[0], 1): "the same cluster id",
	} {
		s.file = file
		s.want("loops", 2, text)
	}
}

func TestFlowsOfOneNameAreNotLeftOutTogether(t *testing.T) {
	s := newFlowsStory(t)
	s.file = strings.Replace(s.file, "workers: [", fmt.Sprintf("workers: [{urls: [%q]}, ", s.worker.URL), 1)
	s.want("loops --without east-to-west", 2, "2 connectors have that name")
}

func flowsSchema(t *testing.T) []byte {
	raw, err := os.ReadFile("../../migration/schema/flows.json")
	flowstage.Must(t, err)
	return raw
}

func TestFlowsDocumentsHaveTheMembersOfTheirSchema(t *testing.T) {
	s := schematest.New(t, flowsSchema(t))
	for kind, document := range map[string]any{"Delay": delayDocument{}, "Loops": loopsDocument{}, "Schemas": schemasDocument{}, "Diagnosis": diagnosisDocument{}} {
		s.SameMembers(t, kind, reflect.TypeOf(document), s.Def(kind))
	}
	if got := fmt.Sprint(s.Def("state")["enum"]); got != fmt.Sprint(delay.States()) {
		t.Errorf("the schema has the states %s", got)
	}
}

func TestFlowsFileOfTheDocsAndOfAMigration(t *testing.T) {
	page, err := os.ReadFile("../../docs/diagnostics.md")
	flowstage.Must(t, err)
	_, block, _ := strings.Cut(string(page), "```yaml\n")
	block, _, _ = strings.Cut(block, "```")
	s := flowsStory{T: t, dir: t.TempDir()}
	for _, path := range []string{s.put("flows.yaml", block), "../config/migration.sample.yaml"} {
		if f, err := config.ReadFlows(path); err != nil || len(f.Clusters) != 2 || len(f.Workers) != 1 {
			t.Errorf("%s: %+v, %v", path, f, err)
		}
	}
}
