package kubernetes

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
)

func TestApply_FindsTheJobThroughTheResourceManager(t *testing.T) {
	r := newRelease(t)
	jobManager, err := url.Parse(r.AddJob("orders").URL)
	must(t, err)
	const id = "application_1700000000000_0001"
	app := fmt.Sprintf(`{"id": %q, "state": "RUNNING", "applicationType": "Apache Flink", "amRPCAddress": %q}`, id, jobManager.Host)
	routes := http.NewServeMux()
	routes.HandleFunc("GET /ws/v1/cluster/apps", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"apps": {"app": [%s]}}`, app) })
	routes.HandleFunc("GET /ws/v1/cluster/apps/"+id, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"app": %s}`, app) })
	routes.Handle("GET /proxy/"+id+"/", http.StripPrefix("/proxy/"+id, httputil.NewSingleHostReverseProxy(jobManager)))
	resourceManager := httptest.NewServer(routes)
	t.Cleanup(resourceManager.Close)

	r.set("orders", "flink: {rest: %q, job: orders}", resourceManager.URL+"/cluster")
	r.approveDraft("orders")
	r.CheckCopy("orders", r.Target, "orders")

	// Nothing names the application any more.
	r.loseStateTopic()
	r.rebuild()
	r.run("orders approve", 0, "the connector is in service")
	r.awaitStatus("orders", settled...)
}
