package statetopic

import (
	"crypto/rand"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
)

// largeRecord returns a new record that exceeds Kafka's default limit, even after its compression.
func largeRecord() Record {
	var text strings.Builder
	for text.Len() < 8*pieceBytes {
		text.WriteString(rand.Text())
	}
	return Record{Key: "a/orders", Connector: "a", Config: map[string]string{"topics": text.String()}}
}

// piecesOfLargeRecord is their number.
const piecesOfLargeRecord = 9

func wantRecord(t *testing.T, s *Store, want Record, pieces int) {
	t.Helper()
	check(t, s.Read(t.Context()))
	if isEqual := reflect.DeepEqual(s.AllRecords(), []Record{want}); !isEqual || len(s.pieces) != pieces {
		t.Errorf("the record is as it was saved: %t; the topic has %d pieces, want %d", isEqual, len(s.pieces), pieces)
	}
}

func TestALargeValueReplacesThePiecesOfTheLast(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		watcher := open()
		for range 2 {
			r := largeRecord()
			check(t, open().SaveRecord(t.Context(), r))
			cluster.Compact()
			wantRecord(t, watcher, r, piecesOfLargeRecord)
			wantRecord(t, open(), r, piecesOfLargeRecord)
		}
		small := Record{Key: "a/orders", Connector: "a"}
		check(t, watcher.SaveRecord(t.Context(), small))
		wantRecord(t, open(), small, 0)
	})
}

func TestAWriteThatEndsHalfwayLeavesTheEarlierValue(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *kfake.Cluster, open func() *Store) {
		s, r := open(), largeRecord()
		check(t, s.SaveRecord(t.Context(), r))
		check(t, s.writeBatches(t.Context(), inPieces([]keyValue{{recordPrefix + r.Key, make([]byte, 3*pieceBytes)}})[:2]))
		check(t, s.SaveDiscovered(t.Context(), "first", Discovered{}))
		wantRecord(t, s, r, piecesOfLargeRecord+2)
		s.Close()
		time.Sleep(abandonedAfter + time.Minute)
		check(t, open().SaveDiscovered(t.Context(), "second", Discovered{}))
		wantRecord(t, open(), r, piecesOfLargeRecord)
	})
}

func TestAValueThatHasLostAPieceIsRestored(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		watcher, fresh, r := open(), open(), largeRecord()
		check(t, watcher.SaveRecord(t.Context(), r))
		check(t, cluster.DeleteRecords(Default, 0, 1))
		if check(t, fresh.Read(t.Context())); len(fresh.Connectors()) > 0 {
			t.Error("a record without its first piece was read")
		}
		check(t, watcher.Read(t.Context()))
		_, err := watcher.Restore(t.Context())
		check(t, err)
		wantRecord(t, fresh, r, piecesOfLargeRecord)
	})
}
