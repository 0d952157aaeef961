package migration

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// WithConnectorResource names the KafkaConnector or KafkaMirrorMaker2 through which Strimzi owns the
// connector. The steps then start, stop and reconfigure the connector by patching that resource, and
// never delete it. They still read and write its offsets through Connect's REST API.
//
// The resource holds the connector's config, so [Config.ConnectorConfig] is optional. If it is given,
// it needs only the keys that the connector must have, such as the topics for [Migration.Reconfigure].
// [WithStartTimeout] limits each wait for the operator. Its default becomes 150 seconds, because Strimzi
// repeats a change that has failed only after two minutes.
// By default, a sign of Strimzi blocks the plan and the rollback.
func WithConnectorResource(api kube.API, ref kube.Ref) Option {
	return func(m *Migration) {
		m.resource = &connectorResource{api, ref}
		if m.startWait == defaultStartWait {
			m.startWait = 150 * time.Second
		}
	}
}

// connectorResource is where the connector's resource is.
type connectorResource struct {
	api kube.API
	ref kube.Ref
}

func (m *Migration) readResource(ctx context.Context) (*strimzi.Resource, error) {
	r, err := strimzi.Read(ctx, m.resource.api, m.resource.ref, m.connector)
	if errors.Is(err, kube.ErrNotFound) {
		return nil, fmt.Errorf("%w; if it is new, apply its manifest first", err)
	}
	return r, err
}

// withResource adds the connector's resource to the facts, if it has one.
func (m *Migration) withResource(ctx context.Context, f preflight.Facts) preflight.Facts {
	if m.resource == nil {
		return f
	}
	r, err := m.readResource(ctx)
	if err != nil {
		f.Resource = new(offsetmap.NotKnown[preflight.ConnectorResource](err))
		return f
	}
	f.Resource = new(offsetmap.Known(r.Facts(ctx, valueOf(f.Connector).Config)))
	return f
}

// intendedConfig returns the config that the connector must have. It is nil if none is known.
func (m *Migration) intendedConfig(ctx context.Context) (connectrest.Config, error) {
	if m.resource == nil {
		return m.connectorConfig, nil
	}
	// The worker also shows the settings that the operator generates.
	if info, err := m.connectorInfo(ctx); err == nil {
		return m.intendedFor(info.Config), nil
	}
	r, err := m.readResource(ctx)
	if err != nil {
		return nil, preflight.Blocked(preflight.Facts{Resource: new(offsetmap.NotKnown[preflight.ConnectorResource](err))}.ResourceFindings())
	}
	return m.intendedFor(r.Config), nil
}

// intendedFor returns the config that a connector with the given one must have.
func (m *Migration) intendedFor(has connectrest.Config) connectrest.Config {
	if m.resource == nil {
		return m.connectorConfig
	}
	config := connectrest.Config{}
	maps.Copy(config, has)
	maps.Copy(config, m.connectorConfig)
	return config
}

// resourceFindings returns what the resource has against a goal that needs a stopped connector.
func (o *observer) resourceFindings(ctx context.Context, f preflight.Facts) []offsetmap.Finding {
	if undoes(o.goal) || valueOf(f.Status).Connector.State != connectrest.StateStopped {
		return nil
	}
	planned := preflight.PlannedResource(o.plan)
	switch {
	case o.m.resource == nil && planned == "":
		return nil
	case o.m.resource == nil:
		return []offsetmap.Finding{blocking(checkid.ConnectorResource, "uid",
			"the plan was made for a connector that Strimzi owns, but the migration no longer names its resource")}
	}
	f = o.m.withResource(ctx, f)
	// The resource of a started wave may have been recreated since.
	if r, ok := f.Resource.Get(); ok && planned != "" && r.UID != planned && o.goal != engine.Continue && o.goal != engine.Widen {
		return []offsetmap.Finding{blocking(checkid.ConnectorResource, "uid", "%s %s", r.Name, otherUID)}
	}
	var ignored []string
	switch o.goal {
	case engine.Start, engine.Continue: // an earlier call may have patched the state
		ignored = []string{preflight.ResourceState, preflight.ResourceOperator}
	case engine.Restore: // it does not change the resource
		ignored = []string{preflight.CheckConnectorGitOps, preflight.ResourcePaused}
	}
	return withoutFindings(f.ResourceFindings(), ignored...)
}

const otherUID = "is not the resource that the plan was made with: it is in another Kubernetes cluster, or was recreated"

// withoutFindings removes the findings that have one of the names as their check or scope.
func withoutFindings(found []offsetmap.Finding, names ...string) []offsetmap.Finding {
	return slices.DeleteFunc(found, func(f offsetmap.Finding) bool {
		return slices.Contains(names, f.Check) || slices.Contains(names, f.Scope)
	})
}

// createOwned is Create for a connector that has a resource. It creates the connector only while
// the resource's reconciliation is paused.
func (m *Migration) createOwned(ctx context.Context, config connectrest.Config) (existed bool, _ error) {
	_, err := m.connectorInfo(ctx)
	if err != nil && !errors.Is(err, connectrest.ErrNotFound) {
		return false, err
	}
	existed = err == nil
	if err := m.checkOwned(ctx, config, existed); err != nil {
		return existed, err
	}
	return existed, m.perform(ctx, journal.Entry{Act: journal.OpCreate, Request: m.resourceRequest()}, func(ctx context.Context) error {
		if !existed {
			if err := m.createStopped(ctx, config); err != nil {
				return err
			}
			if err := m.awaitStopped(ctx); err != nil {
				return err
			}
			if err := m.checkOwned(ctx, config, true); err != nil { // only now is a worker certain to show its address
				return err
			}
		}
		return m.probeOperator(ctx)
	})
}

// checkOwned checks the resource, and the connector if it exists, before Create changes either.
func (m *Migration) checkOwned(ctx context.Context, config connectrest.Config, exists bool) error {
	f := preflight.Facts{Name: m.connector, Connector: offsetmap.Absent[connectrest.ConnectorInfo]()}
	r, err := m.readResource(ctx)
	if err != nil {
		return err
	}
	f.Resource = new(offsetmap.Known(r.Facts(ctx, config)))
	ignored := []string{preflight.ResourcePaused, preflight.CheckConnectorGitOps} // the plan decides on GitOps, because it has the waivers
	if exists {
		if err := m.confirmStopped(ctx, config, true); err != nil {
			return err
		}
		status, err := m.connectorStatus(ctx)
		if err != nil {
			return err
		}
		f.Connector, f.Status = offsetmap.Known(connectrest.ConnectorInfo{Config: config}), offsetmap.Known(status)
		ignored = append(ignored, preflight.ResourceOperator) // the probe waits for it
	}
	return preflight.Blocked(withoutFindings(f.ResourceFindings(), ignored...))
}

// probeOperator ends a pause of the reconciliation, and shows that a change of the resource reaches
// these workers. Reading cannot show that: the status outlives the operator, and another Kubernetes
// cluster can have a resource with the same name and config.
func (m *Migration) probeOperator(ctx context.Context) error {
	r, err := m.readResource(ctx)
	if err != nil {
		return err
	}
	token := rand.Text()
	err = r.Apply(ctx, append(r.SetConfig(connectrest.Config{strimzi.ProbeKey: token}), r.Unpause()...))
	if err == nil {
		err = m.awaitProbe(ctx, token)
	}
	cleanup := context.WithoutCancel(ctx)
	r, removeErr := m.readResource(cleanup)
	if removeErr == nil {
		removeErr = r.Apply(cleanup, r.RemoveProbe())
	}
	if err := errors.Join(err, removeErr); err != nil {
		return err
	}
	return m.awaitProbe(ctx, "")
}

func (m *Migration) awaitProbe(ctx context.Context, token string) error {
	return m.awaitOperator(ctx, strimzi.Stopped, func() error {
		info, err := m.connectorInfo(ctx)
		if err == nil && info.Config[strimzi.ProbeKey] != token {
			return errors.New("the change has not reached these workers, so the resource may be in another Kubernetes cluster")
		}
		return err
	})
}

// awaitOperator waits until the operator has acted on the resource, which must have the state, and
// until arrived returns nil, if it is given.
func (m *Migration) awaitOperator(ctx context.Context, state string, arrived func() error) error {
	return m.poll(ctx, 100*time.Millisecond, m.startWait, func() (bool, error) {
		r, err := m.readResource(ctx)
		switch {
		case err != nil:
		case r.State != state:
			return true, fmt.Errorf("%w: something else has changed the state of %s from %s to %s", ErrDrift, r.Ref, state, r.State)
		case !r.Reconciled():
			err = errors.New("the operator has not acted on it: check that the operator is running")
		case arrived != nil:
			err = arrived()
		}
		if err == nil {
			return true, nil
		}
		if r != nil && r.Failure() != "" {
			err = fmt.Errorf("%w; the resource's status says: %s", err, escape.Line(r.Failure()))
		}
		return false, fmt.Errorf("the change of %s was not applied within %s: %w", m.resource.ref, m.startWait, err)
	})
}

// changeResource patches the resource, unless it does not describe the workers' connector. The error
// wraps [ErrOutcomeUnknown] if the resource may have changed.
func (m *Migration) changeResource(ctx context.Context, change func(r *strimzi.Resource, has connectrest.Config) strimzi.Change) error {
	r, err := m.readResource(ctx)
	if err != nil {
		return err
	}
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return err
	}
	if keys := r.Differences(info.Config); len(keys) > 0 {
		return fmt.Errorf("%w: %s was not changed, because %s", ErrDrift, r.Ref, configDiffers(keys))
	}
	if err = r.Apply(ctx, change(r, info.Config)); err != nil && !errors.Is(err, kube.ErrRefused) {
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return err
}

func configDiffers(keys []string) string {
	return "its config differs from the connector's in " + english.List(escape.Names(keys), 5)
}

func (m *Migration) setResourceState(ctx context.Context, state string) error {
	return m.changeResource(ctx, func(r *strimzi.Resource, _ connectrest.Config) strimzi.Change { return r.SetState(state) })
}

// resumeConnector asks the connector's owner to resume it.
func (m *Migration) resumeConnector(ctx context.Context) error {
	if m.resource == nil {
		return m.connect.Resume(ctx, m.connector)
	}
	return m.setResourceState(ctx, strimzi.Running)
}

// awaitResumed waits until the operator, if there is one, has resumed the connector.
func (m *Migration) awaitResumed(ctx context.Context) error {
	if m.resource == nil {
		return nil
	}
	err := m.awaitOperator(ctx, strimzi.Running, nil)
	if err != nil && !errors.Is(err, ErrDrift) {
		return fmt.Errorf("%w: %w; the connector starts when the operator acts, so keep the old job stopped, or roll back", ErrOutcomeUnknown, err)
	}
	return err
}

// stopConnector stops the connector. With a resource, it also sends the request itself, so that the
// copying ends even if the operator is down. The step that follows refuses a resource that does not
// keep the connector stopped.
func (m *Migration) stopConnector(ctx context.Context) error {
	if m.resource == nil {
		return m.connect.Stop(ctx, m.connector)
	}
	unconfirmed := m.setResourceState(ctx, strimzi.Stopped)
	if err := m.connect.Stop(ctx, m.connector); err != nil {
		return err
	}
	// A reconciliation that began before the patch may still resume the connector.
	r, err := m.readResource(ctx)
	if paused := err == nil && r.Paused(); !paused && unconfirmed == nil {
		unconfirmed = m.awaitOperator(ctx, strimzi.Stopped, nil)
	}
	if unconfirmed != nil {
		m.log.WarnContext(ctx, "the connector was stopped, but Strimzi has not confirmed that", "error", unconfirmed)
	}
	return nil
}

// replaceConfig gives the stopped connector another config.
func (m *Migration) replaceConfig(ctx context.Context, config connectrest.Config) error {
	if m.resource == nil {
		_, err := m.connect.ReplaceConfig(ctx, m.connector, config)
		return err
	}
	err := m.changeResource(ctx, func(r *strimzi.Resource, has connectrest.Config) strimzi.Change {
		return append(r.SetConfig(nil), r.ChangeConfig(has, config)...) // the first part requires the state stopped
	})
	if err != nil {
		return err
	}
	if err := m.awaitOperator(ctx, strimzi.Stopped, nil); err != nil {
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return nil
}

// changeRequest describes a change of the connector's state or config, for the journal.
func (m *Migration) changeRequest(below string) *journal.Request {
	if m.resource == nil {
		return m.request(http.MethodPut, below)
	}
	return m.resourceRequest()
}

func (m *Migration) resourceRequest() *journal.Request {
	return &journal.Request{Method: http.MethodPatch, Path: m.resource.ref.String()}
}

// operatorFindings says why an operator might resume the connector after a rollback. Until the
// connector is stopped, the resource need not say stopped, if it can be patched.
func (m *Migration) operatorFindings(ctx context.Context, plan *offsetmap.Plan, f preflight.Facts, stopped bool) (found []offsetmap.Finding) {
	block := func(scope string, waiver offsetmap.Acceptable, format string, args ...any) {
		f := blocking(checkid.RollbackOperator, scope, format, args...)
		f.Acceptable = waiver
		found = append(found, f)
	}
	if m.resource == nil {
		for _, c := range f.Strimzi(plan) {
			block(c.Scope(), offsetmap.Exact, "Strimzi runs the workers, and its operator would resume the connector while the old job runs: "+
				"name the connector's resource, %s", c.Resource(m.connector))
		}
		return found
	}
	name, fact := m.resource.ref.String(), m.withResource(ctx, f).Resource
	r, ok := fact.Get()
	switch {
	case !ok:
		block(name, offsetmap.Exact, "it is not known whether the operator would resume the connector: %v", fact.Err())
		found[0].Unmade = true
		return found
	case r.State != strimzi.Stopped && stopped:
		block(preflight.ResourceState, offsetmap.Never, "%s has the state %s, which the operator restores; set it to stopped: %s", name, r.State, r.StopCommand)
	case r.State != strimzi.Stopped && r.PatchErr != nil:
		block(preflight.ResourceState, offsetmap.Never, "%v; set the state to stopped with another account: %s", r.PatchErr, r.StopCommand)
	case stopped && !r.Reconciled && !r.Paused:
		block(preflight.ResourceOperator, offsetmap.Exact, "the operator has not acted on the state stopped of %s, and may still act on an earlier state: "+
			"check that the operator is running", name)
	}
	if len(r.OtherConfig) > 0 {
		block("config", offsetmap.Exact, "%s may be in another Kubernetes cluster than the workers, because %s", name, configDiffers(r.OtherConfig))
	}
	if planned := preflight.PlannedResource(plan); planned != "" && r.UID != planned {
		block("uid:"+r.UID, offsetmap.Exact, "%s %s", name, otherUID)
	}
	if r.GitOps != "" {
		block("gitops", offsetmap.Exact, "%s manages %s, and would restore the state that its source has: commit state: stopped there, and then waive this finding", r.GitOps, name)
	}
	return found
}
