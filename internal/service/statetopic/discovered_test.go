package statetopic

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kfake"
)

func wantDiscovered(t *testing.T, s *Store, want Discovered) {
	t.Helper()
	check(t, s.Read(t.Context()))
	got, _, err := s.Discovered("orders")
	check(t, err)
	if listed := s.AllDiscovered()["orders"]; !cmp.Equal(got, want) || !cmp.Equal(listed, want) {
		t.Errorf("got %+v, and %+v in the list, want %+v", got, listed, want)
	}
}

func TestSaveDiscovered_PrefersADiscoveryToAnAdoptionInEitherOrder(t *testing.T) {
	discovery := Discovered{Job: "copy-orders"}
	adoption := Discovered{Adopted: true}
	for _, writes := range [][2]Discovered{{discovery, adoption}, {adoption, discovery}} {
		withCluster(t, func(t *testing.T, _ *kfake.Cluster, open func() *Store) {
			check(t, open().SaveDiscovered(t.Context(), "orders", writes[0]))
			wantDiscovered(t, open(), writes[0])
			check(t, open().SaveDiscovered(t.Context(), "orders", writes[1]))
			wantDiscovered(t, open(), discovery)
			check(t, open().DeleteDiscovered(t.Context(), "orders"))
			wantDiscovered(t, open(), Discovered{})
		})
	}
}

func TestSaveDiscovered_ChangesTheAdoptionOfAnEarlierRelease(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *kfake.Cluster, open func() *Store) {
		s := open()
		check(t, s.write(t.Context(), "discovered/orders", []byte(`{"adopted":true}`)))
		wantDiscovered(t, open(), Discovered{Adopted: true})
		changed := Discovered{Adopted: true, Connector: Copy{Name: "orders"}}
		check(t, s.SaveDiscovered(t.Context(), "orders", changed))
		wantDiscovered(t, open(), changed)
	})
}
