package chart

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/flinkmm2/flinkmm2/internal/capacity"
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
