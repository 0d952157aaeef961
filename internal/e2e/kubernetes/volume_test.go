package kubernetes

import (
	"slices"
	"testing"

	core "k8s.io/api/core/v1"
)

// The scheduler does not keep the pods of a ReadWriteOnce volume together. One that lands on
// another node waits until the others have ended, and follow runs for days.
func TestPodsThatShareTheVolumeRunOnOneNode(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		users := slices.DeleteFunc(pods(everything(t, overlay)), func(p pod) bool {
			return !slices.ContainsFunc(p.Spec.Volumes, func(v core.Volume) bool { return v.PersistentVolumeClaim != nil })
		})
		if want := len(steps) + len(manual) + 1; len(users) != want {
			t.Fatalf("%s: %d pods have the volume, want %d", overlay, len(users), want)
		}
		for _, p := range users {
			if p.Spec.Affinity == nil || p.Spec.Affinity.PodAffinity == nil {
				t.Fatalf("%s: %s may run on any node", overlay, p.owner.name)
			}
			term := p.Spec.Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0]
			for _, other := range users { // itself too, or the first would find no node
				if term.TopologyKey != core.LabelHostname || !selects(t, term.LabelSelector, other.Labels) {
					t.Errorf("%s: %s is not kept on the node of %s", overlay, p.owner.name, other.owner.name)
				}
			}
		}
	}
}

func TestThePodForFilesOnlyReadsTheVolume(t *testing.T) {
	t.Parallel()
	for _, overlay := range overlays {
		spec := named[*core.Pod](t, build(t, "overlays/"+overlay+"/files"), "flink-mm2-files").Spec
		c := spec.Containers[0]
		if len(spec.Volumes) != 1 || len(c.Env)+len(c.EnvFrom) > 0 || !c.VolumeMounts[0].ReadOnly {
			t.Errorf("%s: it has %v, %v and %v", overlay, c.VolumeMounts, c.Env, c.EnvFrom)
		}
	}
}
