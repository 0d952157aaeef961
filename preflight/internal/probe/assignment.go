package probe

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
)

// Assignment returns the work and the delay of the rebalance in an assignment of ConnectProtocol or IncrementalCooperativeConnectProtocol.
func Assignment(raw []byte) (assigned []string, delay time.Duration, err error) {
	b := kbin.Reader{Src: raw}
	work := func() (names []string) {
		for range b.ArrayLen() {
			connector := b.String()
			for range b.ArrayLen() {
				if task := b.Int32(); task < 0 { // ConnectProtocol.CONNECTOR_TASK: the connector itself
					names = append(names, connector)
				} else {
					names = append(names, fmt.Sprintf("%s-%d", connector, task))
				}
			}
		}
		slices.Sort(names)
		return names
	}
	version := b.Int16()
	_, _, _, _ = b.Int16(), b.String(), b.String(), b.Int64() // the error, the leader, its URL and the config offset
	assigned = work()
	if version >= 1 {
		work() // what is revoked
		delay = time.Duration(b.Int32()) * time.Millisecond
	}
	return assigned, delay, b.Complete()
}
