package chart

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// objects gives access to the two ConfigMaps of a release: one with what the values ask for, and one with the status.
type objects struct {
	api            kube.API
	values, status kube.Ref
}

func openObjects(open kube.Opener, namespace, release string) (*objects, error) {
	api, err := open("")
	if err != nil {
		return nil, err
	}
	ref := func(suffix string) kube.Ref {
		return kube.Ref{Namespace: namespace, Kind: "configmap", Name: release + suffix}
	}
	return &objects{api: api, values: ref("-migrations"), status: ref("-status")}, nil
}

// A configMap is a ConfigMap, or a merge patch of one, in which nil removes a key.
type configMap struct {
	Data map[string]*string `json:"data"`
}

// requestTimeout limits one request to the API server.
const requestTimeout = 10 * time.Second

func (o *objects) read(ctx context.Context, ref kube.Ref) (map[string]*string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	found, err := kube.Read[configMap](ctx, o.api, ref)
	return found.Data, err
}

// setStatus sets or removes keys of the status, and leaves the others as they are.
func (o *objects) setStatus(ctx context.Context, keys map[string]*string) error {
	body, err := json.Marshal(configMap{keys})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err = o.api.Patch(ctx, o.status, kube.Patch{Body: body})
	return err
}

// errWithdrawn is the cause of a context that has ended because the values no longer ask for the Job.
var errWithdrawn = errors.New("the values no longer ask for this Job")

// withdrawnEvery is how often a Job checks that the values still ask for it.
const withdrawnEvery = 2 * time.Second

// values is the key "jobs" of the ConfigMap with the declarations.
type values struct {
	Wanted     []string         `json:"wanted"` // the names of the Jobs
	Migrations map[string]entry `json:"migrations"`
	Workers    workers          `json:"workers"`
	// Apply is nil with an earlier chart.
	Apply *bool `json:"apply"`
}

// An entry has the values of a migration that are neither in its declaration nor in a Job's spec.
type entry struct {
	Attempt  int    `json:"attempt"`
	Rollback bool   `json:"rollback"`
	Within   string `json:"within"`
	Approved bool   `json:"approved"` // in this entry, or in another of the same Flink job
}

// parseValues reads the data of that ConfigMap. It reports whether the data has the key.
func parseValues(data map[string]*string) (v values, ok bool) {
	ok = data["jobs"] != nil && json.Unmarshal([]byte(*data["jobs"]), &v) == nil
	return v, ok
}

func (p *Pod) entry(name string) entry {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.values.Migrations[name]
}

// hasCurrentChart reports whether the chart takes the values generate.config and restart.
func (p *Pod) hasCurrentChart() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.values.Apply != nil
}

func (p *Pod) setValues(v values) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.values = v
}

// readValues returns what the values say now, and whether they no longer ask for the pod's Job. Helm deletes such a Job,
// but Argo CD does so only if it may prune. If the API server does not answer, the Job counts as wanted. That is safe,
// because its command cannot take its Lease either.
func (p *Pod) readValues(ctx context.Context) (v values, isWithdrawn bool) {
	job := os.Getenv(journal.EnvJob)
	if p.objects == nil || job == "" {
		return v, false
	}
	data, err := p.objects.read(ctx, p.objects.values)
	v, ok := parseValues(data)
	if err != nil || !ok {
		return v, errors.Is(err, kube.ErrNotFound)
	}
	return v, !slices.Contains(v.Wanted, job)
}

func (p *Pod) isWithdrawn(ctx context.Context) bool {
	_, isWithdrawn := p.readValues(ctx)
	return isWithdrawn
}

// untilWithdrawn returns a context that ends when the values no longer ask for the pod's Job, as if the Job was deleted. Call stop afterwards.
func (p *Pod) untilWithdrawn(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	v, isWithdrawn := p.readValues(ctx)
	p.setValues(v)
	if isWithdrawn {
		cancel(errWithdrawn)
	}
	var poller sync.WaitGroup
	poller.Go(func() {
		for ctxtime.Sleep(ctx, withdrawnEvery) == nil {
			if p.isWithdrawn(ctx) {
				cancel(errWithdrawn)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		poller.Wait()
	}
}
