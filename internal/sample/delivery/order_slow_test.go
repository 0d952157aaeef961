//go:build slow

package delivery_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestDefaultBoundsSufficeFor5000Partitions(t *testing.T) {
	t.Parallel()
	const partitions, c, end = 5000, 15, 25
	env := newTestEnv(t, partitions)
	var source, target []*kgo.Record
	var positions []offsetmap.Position
	for p := range int32(partitions) {
		log := records(p, 0, end)
		source, target, positions = append(source, log...), append(target, log[:c]...), append(positions, at(t, p, c))
	}
	env.source.write(source...)
	env.target.write(target...)
	outcomes := map[string]int{}
	for _, d := range env.check(positions...) {
		outcomes[fmt.Sprint(d.Outcome, d.Beyond, d.Reason)]++
	}
	if outcomes[fmt.Sprint(preflight.Delivered, 0, "")] != partitions {
		t.Errorf("outcomes %v", outcomes)
	}
}
