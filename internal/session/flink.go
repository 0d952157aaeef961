package session

import (
	"context"
	"fmt"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/flinkoperator"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// OperatorOf returns the job of flink.resource, or nil without that field. If flink.rest is empty, it
// sets that field to the operator's Service.
func (o Options) OperatorOf(ctx context.Context, m *config.Migration) *flinkoperator.Job {
	if m.Flink.Resource == "" {
		return nil
	}
	api, _ := o.KubernetesOf(m, "flink.resource")      // the next read reports a failure
	ref, _ := flinkoperator.ParseRef(m.Flink.Resource) // the file has been validated
	job := &flinkoperator.Job{API: api, Ref: ref}
	if m.Flink.REST == "" {
		m.Flink.REST, _ = job.URL(ctx) // the next read reports a failure
	}
	return job
}

// openFlink never fails. The credentials for Flink may be gone with the job, and that must not block a
// rollback. A step that needs them gets the error when it asks.
func (s *Session) openFlink() preflight.Flink {
	client, err := s.FlinkClient(s.Flink.Access, s.Flink.REST)
	if err != nil {
		s.Warnf("Flink cannot be queried: flink: %v", err)
		return noFlink{fmt.Errorf("flink: %w", err)}
	}
	s.onClose(client.CloseIdleConnections)
	return client
}

type noFlink struct{ why error }

func (f noFlink) Evidence(context.Context, flinkrest.Job) (flinkrest.Evidence, error) {
	return flinkrest.Evidence{}, f.why
}

// noKubernetes fails to read a resource, and so is never asked to patch one.
type noKubernetes struct {
	kube.API
	why error
}

func (k noKubernetes) Get(context.Context, kube.Ref) ([]byte, error) { return nil, k.why }
func (k noKubernetes) Context() string                               { return "" }
