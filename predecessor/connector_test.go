package predecessor_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// answers holds worker responses, including those for short-lived states.
type answers struct {
	info   connectrest.ConnectorInfo
	status connectrest.Status
	stored []connectrest.Offset
}

func (a answers) Connector(context.Context, string) (connectrest.ConnectorInfo, error) {
	return a.info, nil
}

func (a answers) Status(context.Context, string) (connectrest.Status, error) { return a.status, nil }

func (a answers) Offsets(context.Context, string) ([]connectrest.Offset, error) { return a.stored, nil }

func (a answers) AwaitStableOffsets(context.Context, string, time.Duration, time.Duration) ([]connectrest.Offset, error) {
	return a.stored, nil
}

// stopped takes pairs of a partition and its offset.
func stopped(class string, pairs ...string) answers {
	var a answers
	a.info.Config = connectrest.Config{"connector.class": class, "source.cluster.alias": "A"}
	a.status.Connector.State = connectrest.StateStopped
	for i := 0; i < len(pairs); i += 2 {
		a.stored = append(a.stored, connectrest.Offset{Partition: []byte(pairs[i]), Offset: []byte(pairs[i+1])})
	}
	return a
}

func mirrored(alias string, partition int) string {
	return fmt.Sprintf(`{"cluster":%q,"partition":%d,"topic":"t"}`, alias, partition)
}

func TestAConnectorResumesAfterItsStoredOffsets(t *testing.T) {
	for want, workers := range map[string]answers{
		"t-0=1 t-1=8":        stopped("MirrorSource", mirrored("A", 1), `{"offset":7}`, mirrored("A", 0), `{"offset":0}`, mirrored("B", 0), `{"offset":99}`),
		"":                   stopped("MirrorSourceConnector", mirrored("A", 0), `{"offset":"7"}`),
		"!no offset follows": stopped("MirrorSource", mirrored("A", 0), `{"offset":9223372036854775807}`),
		"!connector.class":   stopped("org.apache.kafka.connect.mirror.MirrorCheckpointConnector"),
	} {
		r, err := predecessor.Connector(workers, "old", "http://li:hunter2@connect")(t.Context())
		expect(t, r.Positions, err, want)
	}
}

func TestAConnectorRunsUnlessStoppedWithoutATask(t *testing.T) {
	for name, change := range map[string]func(*answers){
		"stopped":           func(*answers) {},
		"paused":            func(a *answers) { a.status.Connector.State = connectrest.StatePaused },
		"failed":            func(a *answers) { a.status.Connector.State = connectrest.StateFailed },
		"a task is left":    func(a *answers) { a.status.Tasks = make([]connectrest.TaskStatus, 1) },
		"a task is to come": func(a *answers) { a.info.Tasks = make([]connectrest.TaskID, 1) },
	} {
		workers := stopped("MirrorSource")
		change(&workers)
		r, err := predecessor.Connector(workers, "old", "")(t.Context())
		if runs, known := r.Running.Get(); err != nil || !known || runs == (name == "stopped") {
			t.Errorf("%s: runs %t, known %t, %v", name, runs, known, err)
		}
	}
}

func TestReplicatorsOffsetsHaveOneForm(t *testing.T) {
	const class, t2, one = "io.confluent.connect.replicator.ReplicatorSourceConnector", `{"topic":"t","partition":2}`, `{"offset":1}`
	for want, workers := range map[string]answers{
		"t-2=2":              stopped(class, t2, one, `{"topic":"t","partition":3}`, "null"),
		"!cluster":           stopped(class, mirrored("A", 0), one),
		"!partition":         stopped(class, `{"topic":"t"}`, one),
		"!epoch":             stopped(class, t2, `{"offset":1,"epoch":2}`),
		"!-1":                stopped(class, t2, `{"offset":-1}`),
		"!no offset follows": stopped(class, t2, `{"offset":null}`),
		"!twice":             stopped(class, t2, one, t2, one),
		"!connector.class":   stopped("MirrorSource", t2, one),
	} {
		r, err := predecessor.Replicator(workers, "old", "")(t.Context())
		expect(t, r.Positions, err, want)
	}
}
