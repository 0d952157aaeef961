package settest

import (
	"net/http"
	"strings"
)

// CreateConnector creates a STOPPED connector that belongs to no migration.
func (e *Env) CreateConnector(name string) {
	e.t.Helper()
	body := `{"name": "` + name + `", "initial_state": "STOPPED", "config": {
		"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "source.cluster.alias": "other", "topics": "unused",
		"source.cluster.bootstrap.servers": "` + e.Source.ListenAddrs()[0] + `", "target.cluster.bootstrap.servers": "` + e.Target.ListenAddrs()[0] + `"}}`
	request, err := http.NewRequestWithContext(e.t.Context(), http.MethodPost, e.Worker.URL+"/connectors", strings.NewReader(body))
	e.must(err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	e.must(err)
	e.must(response.Body.Close())
	if response.StatusCode != http.StatusCreated {
		e.t.Fatalf("create connector %s: %s", name, response.Status)
	}
}
