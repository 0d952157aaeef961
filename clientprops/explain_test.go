package clientprops_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/clientprops"
)

func TestAClosedConnectionIsBlamedOnTheProtocolOnlyIfItNeverWorked(t *testing.T) {
	t.Parallel()
	for _, hasWorked := range []bool{false, true} {
		cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(cluster.Close)
		client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.RequestRetries(0))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		if hasWorked { // An answer from a seed does not count, because that can be a proxy.
			if _, err := client.Broker(0).Request(t.Context(), kmsg.NewPtrMetadataRequest()); err != nil {
				t.Fatal(err)
			}
		}

		cluster.Control(func(kmsg.Request) (kmsg.Response, error, bool) {
			cluster.KeepControl()
			return nil, io.EOF, true
		})
		_ = client.Ping(t.Context()) // which ends the connection that has worked
		err = client.Ping(t.Context())
		if _, closed := errors.AsType[*kgo.ErrFirstReadEOF](err); !closed {
			t.Fatalf("the error is %v, want a new connection that was closed", err)
		}
		if hint := (clientprops.Props{}).Explain(err); strings.Contains(hint, "security.protocol") == hasWorked {
			t.Errorf("%v is explained with %q", err, hint)
		}
	}
}
