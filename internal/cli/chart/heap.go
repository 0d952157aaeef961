package chart

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// workers describes the release's own workers. It is zero if there are none, or if the values set their heap in another way.
type workers struct {
	Replicas int    `json:"replicas"`
	Memory   string `json:"memory"` // the limit of each
}

// heapPercent is the heap's share of the memory limit, as docker/mm2 sets it.
const heapPercent = 60

// HeapWarning says which value to raise if the workers have less heap than they need. Otherwise it returns "".
func (p *Pod) HeapWarning(need capacity.Need) string {
	p.mu.Lock()
	w := p.values.Workers
	p.mu.Unlock()
	limit, err := resource.ParseQuantity(w.Memory)
	if err != nil {
		return ""
	}
	has := int(limit.Value()>>20) * heapPercent / 100
	needs, when := need.PerWorker(1), "when all connectors catch up"
	if w.Replicas > 1 {
		needs = need.PerWorker(w.Replicas - 1)
		when += " while one worker is down"
	}
	if has >= needs {
		return ""
	}
	const step = 256
	memory := (needs*100/heapPercent/step + 1) * step
	return fmt.Sprintf("a worker has %d MiB of heap, but needs %d MiB %s: raise workers.resources.limits.memory and workers.resources.requests.memory to %dMi",
		has, needs, when, memory)
}

// IsDrafting reports whether the dry run of a cutover is running. Its advice on the heap must not be printed,
// because it lacks the drafts of the release's other Jobs.
func (p *Pod) IsDrafting() bool { return p.drafting }

// runAndAdviseHeap runs the command. After a draft, it gives the heap for every migration that has a file on the volume.
func (p *Pod) runAndAdviseHeap(ctx context.Context) error {
	if p.words[0] != "cutover" || p.objects == nil {
		return p.runCommand(ctx)
	}
	p.drafting = true
	err := p.runCommand(ctx)
	p.drafting = false
	if err != nil {
		return err
	}
	var sessions []*session.Session
	for _, name := range collect.SortedUnique(append(collect.SortedKeys(p.values.Migrations), p.names...)) {
		if p.hasStarted(name) { // the workers have its present config
			continue
		}
		if w, err := workspace.Open(p.pathOf(name), p.quiet()); err == nil { // otherwise it has no draft yet
			sessions = append(sessions, session.Of((*session.Handle)(w)))
		}
	}
	session.Options{Logger: p.Options.Logger}.AdviseHeap(ctx, sessions...)
	return nil
}
