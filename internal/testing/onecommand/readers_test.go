//go:build e2e

package onecommand

import (
	"errors"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/flinkmm2/flinkmm2/internal/consumers/readers"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// TestDrainWithACLs reads the groups on the oldest and the newest brokers.
func TestDrainWithACLs(t *testing.T) {
	l := lab.Start(t, lab.Options{SourceVersion: "2.4.1", BrokersOnly: true, Users: map[string]string{"li": "secret"}})
	for name, broker := range map[string]*lab.Broker{"2.4": l.Source, "newest": l.Target} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			createTopic(t, broker, "orders", 2)
			load{topic: "orders", partitions: 1, backlog: 5, transactional: true}.start(t, broker)()
			member := client(t, broker, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("member"), kgo.DisableAutoCommit(), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
			defer member.Close()
			must(t, member.PollFetches(ctx).Err())
			for group, next := range map[string]int64{"behind": 3, "before-the-marker": 5} {
				var offsets kadm.Offsets
				offsets.AddOffset("orders", 0, next, -1)
				must(t, kadm.NewClient(member).CommitAllOffsets(ctx, group, offsets))
			}

			li, err := kgo.NewClient(kgo.SeedBrokers(broker.Login), kgo.SASL(plain.Auth{User: "li", Pass: "secret"}.AsMechanism()))
			must(t, err)
			defer li.Close()
			d := readers.Drain{Admin: kadm.NewClient(li), Client: li, Topics: []string{"orders"}}
			want := func(visibility error, lags string) {
				t.Helper()
				must(t, d.SetEnds(ctx, nil))
				got, err := d.Pending(ctx)
				must(t, err)
				if err := readers.CheckVisible(ctx, d.Admin); !errors.Is(err, visibility) || fmt.Sprint(got) != lags {
					t.Errorf("got the lags %v and the error %v, want %s and %v", got, err, lags, visibility)
				}
			}
			allow := func(operation string, resource ...string) {
				createACLs(t, broker, append([]string{"--allow-principal", "User:li", "--operation", operation}, resource...))
			}
			allow("Read", "--topic", "orders")
			want(readers.ErrHidden, "[]")
			allow("Describe", "--cluster")
			allow("Describe", "--group", "behind")
			want(readers.ErrHidden, "[{behind orders 2}]")
			allow("Describe", "--group", "*")
			want(nil, "[{behind orders 2} {member orders 5}]")
		})
	}
}
