package preflight

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

// crowded is a worker with so many connectors, none of which is given to anybody.
type crowded struct {
	Connect
	connectors int
}

func (c crowded) Probe(context.Context) (connectrest.ProbeReport, error) {
	all := map[string]connectrest.ListedConnector{}
	for i := range c.connectors {
		all[strconv.Itoa(i)] = connectrest.ListedConnector{Status: connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateUnassigned}}}
	}
	return connectrest.ProbeReport{Workers: []connectrest.WorkerView{{Connectors: all}}}, nil
}

func (crowded) ActiveTopics(context.Context, string) ([]string, error) { return nil, nil }

func TestASurveyOfWorkersKeepsItsBounds(t *testing.T) {
	var waited time.Duration
	p := Probe{Connect: crowded{connectors: mostOthers + 1}, Sleep: func(_ context.Context, d time.Duration) error {
		waited += d
		return nil
	}}
	report, err := p.settledWorkers(t.Context())
	if waited != givenWithin {
		t.Errorf("waited %s", waited)
	}
	others := must(p.otherConnectors(t.Context(), Facts{}, report, err))
	if last, beyond := others[mostOthers-1].Active.Err(), others[mostOthers].Active.Err(); last != nil || !errors.Is(beyond, errTooManyConnectors) {
		t.Errorf("the last that is asked: %v; the next: %v", last, beyond)
	}
}
