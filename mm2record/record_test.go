package mm2record_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/mm2record"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// fields holds the fields of all three record types, named as in Kafka's classes.
type fields struct {
	Kind, Group, Metadata, SourceClusterAlias, TargetClusterAlias string
	offsetmap.TopicPartition
	UpstreamOffset, DownstreamOffset offsetmap.NextOffset
	Timestamp                        int64
}

// sample is a record from real connectors, with the values that Kafka's own classes decode from
// it.
type sample struct {
	Key, Value []byte
	Want       fields
}

func samples(t testing.TB) (all []sample) {
	names, _ := filepath.Glob("testdata/*.json")
	for _, name := range names {
		var file struct{ Records []sample }
		raw, err := os.ReadFile(name)
		if err := errors.Join(err, json.Unmarshal(raw, &file)); err != nil {
			t.Fatal(err)
		}
		all = append(all, file.Records...)
	}
	if len(all) < 20 {
		t.Fatalf("only %d samples", len(all))
	}
	return all
}

func decode(kind string, key, value []byte) (fields, error) {
	switch kind {
	case "offset-sync":
		s, err := mm2record.DecodeOffsetSync(key, value)
		return fields{Kind: kind, TopicPartition: s.Partition, UpstreamOffset: s.Upstream, DownstreamOffset: s.Downstream}, err
	case "checkpoint":
		c, err := mm2record.DecodeCheckpoint(key, value)
		return fields{Kind: kind, Group: c.Group, Metadata: c.Metadata, TopicPartition: c.Partition, UpstreamOffset: c.Upstream, DownstreamOffset: c.Downstream}, err
	}
	h, err := mm2record.DecodeHeartbeat(key, value)
	return fields{Kind: kind, SourceClusterAlias: h.SourceAlias, TargetClusterAlias: h.TargetAlias, Timestamp: h.Time.UnixMilli()}, err
}

func (f fields) encode() (key, value []byte) {
	be := binary.BigEndian
	text := func(s string) []byte { return append(be.AppendUint16(nil, uint16(len(s))), s...) }
	up, _ := f.UpstreamOffset.Value()
	down, _ := f.DownstreamOffset.Value()
	key, value = be.AppendUint32(text(f.Topic), uint32(f.Partition)), be.AppendUint64(be.AppendUint64(nil, uint64(up)), uint64(down))
	switch f.Kind {
	case "offset-sync":
		return key, value
	case "checkpoint":
		return slices.Concat(text(f.Group), key), slices.Concat([]byte{0, 0}, value, text(f.Metadata))
	}
	return slices.Concat(text(f.SourceClusterAlias), text(f.TargetClusterAlias)), be.AppendUint64([]byte{0, 0}, uint64(f.Timestamp))
}

func TestRealRecordsReadAsKafkaReadsThem(t *testing.T) {
	for _, s := range samples(t) {
		if got, err := decode(s.Want.Kind, s.Key, s.Value); err != nil || got != s.Want {
			t.Errorf("got %#v, %v; want %#v", got, err, s.Want)
		}
	}
}

func TestEveryOtherLengthIsRefused(t *testing.T) {
	for _, s := range samples(t) {
		refused := func(key, value []byte, want error) {
			if _, err := decode(s.Want.Kind, key, value); !errors.Is(err, want) {
				t.Errorf("%s %x %x: %v, want %v", s.Want.Kind, key, value, err, want)
			}
		}
		for n := range s.Key {
			refused(s.Key[:n], s.Value, mm2record.ErrMalformed)
		}
		for n := range s.Value {
			refused(s.Key, s.Value[:n], mm2record.ErrMalformed)
		}
		refused(append(s.Key, 0), s.Value, mm2record.ErrMalformed)
		refused(s.Key, append(s.Value, 0), mm2record.ErrMalformed)
		refused(s.Key, nil, mm2record.ErrTombstone)
	}
}

func TestHostileRecords(t *testing.T) {
	const zero = "0000000000000000"
	for _, c := range []struct{ kind, key, value, want string }{
		{"offset-sync", "ffff00000000", zero + zero, "length of the topic is negative"},
		{"offset-sync", "7fff61", zero + zero, "needs 32767 bytes"},
		{"offset-sync", "00011b00000000", zero + zero, "name is not valid"},
		{"offset-sync", "000161ffffffff", zero + zero, "partition is negative"},
		{"offset-sync", "00016100000000", zero + "ffffffffffffffff", "downstream offset is negative"},
		{"checkpoint", "0001ff00016100000000", "0000" + zero + zero + "0000", "group is not UTF-8"},
		{"checkpoint", "ff", "0001", "unknown version 1"},
		{"heartbeat", "00000000", "0002" + zero, "unknown version 2"},
		{"heartbeat", "00000000", "00007fffffffffffffff", "year 9999"},
	} {
		key, _ := hex.DecodeString(c.key)
		value, _ := hex.DecodeString(c.value)
		if _, err := decode(c.kind, key, value); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %v", c, err)
		}
	}
}

func TestTheLastCheckpointCountsAlsoWhenItIsLower(t *testing.T) {
	all := mm2record.Checkpoints{}
	f := fields{Kind: "checkpoint", Group: "g", Topic: "t"}
	for _, n := range []int64{5, 9, 2} {
		f.UpstreamOffset, _ = offsetmap.Next(n + 100)
		f.DownstreamOffset, _ = offsetmap.Next(n)
		if err := all.Add(f.encode()); err != nil || all["g"][f.TopicPartition].Downstream != f.DownstreamOffset {
			t.Fatalf("after %d: %v, %v", n, all, err)
		}
	}
	key, _ := f.encode()
	if err := all.Add(key, []byte{0, 1}); !errors.Is(err, mm2record.ErrVersion) || len(all["g"]) != 1 {
		t.Errorf("after another version: %v, %v", all, err)
	}
	if err := all.Add(key, nil); err != nil || len(all["g"]) != 0 {
		t.Errorf("after a tombstone: %v, %v", all, err)
	}
}

// Every accepted record has exactly one encoding, so no byte was ignored.
func FuzzDecode(f *testing.F) {
	for _, s := range samples(f) {
		f.Add(s.Key, s.Value)
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		for _, kind := range []string{"offset-sync", "checkpoint", "heartbeat"} {
			got, err := decode(kind, key, value)
			if k, v := got.encode(); err == nil && (!bytes.Equal(k, key) || !bytes.Equal(v, value)) {
				t.Errorf("%x %x was read as %#v", key, value, got)
			}
		}
	})
}
