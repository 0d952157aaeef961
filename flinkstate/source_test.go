package flinkstate_test

import (
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func read(t *testing.T, j job) *flinkstate.Snapshot {
	t.Helper()
	snap, err := flinkstate.Read(j.fsys(nil), "sp")
	if err != nil {
		t.Fatal(err)
	}
	return snap
}

func position(topic string, partition int32) offsetmap.Position {
	return offsetmap.Position{Topic: topic, Partition: partition}
}

// A split that has read nothing holds a marker, which never becomes a number
// (apache/flink#14239).
func TestMarkersAreNamedAndGiveNoOffset(t *testing.T) {
	for start, want := range map[int64]offsetmap.Marker{
		-1: offsetmap.Latest, -2: offsetmap.Earliest, -3: offsetmap.Committed,
		math.MinInt64: offsetmap.Unset, -7: offsetmap.Unknown, -915623761775: offsetmap.Unknown,
	} {
		j := oneSource(t, assigned("orders", 0, 1), reader(split("orders", 0, start, noStop), split("orders", 1, 9, noStop)))
		got := read(t, j).Sources[0].Partitions
		marked, known := position("orders", 0), position("orders", 1)
		marked.Unread, known.Next = want, next(t, 9)
		if d := gocmp.Diff([]offsetmap.Position{marked, known}, got, offsets); d != "" {
			t.Errorf("starting offset %d (-want +got):\n%s", start, d)
		}
	}
}

func TestBoundaryOffsetsAreRead(t *testing.T) {
	j := oneSource(t, assigned("orders", 0, 1), reader(split("orders", 0, 0, 0), split("orders", 1, math.MaxInt64, math.MaxInt64)))
	a, b := position("orders", 0), position("orders", 1)
	a.Next, a.Stop = next(t, 0), next(t, 0)
	b.Next, b.Stop = next(t, math.MaxInt64), next(t, math.MaxInt64)
	snap := read(t, j)
	if d := gocmp.Diff([]offsetmap.Position{a, b}, snap.Sources[0].Partitions, offsets); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if c := codes(snap.Warnings); !slices.Equal(c, []flinkstate.WarningCode{flinkstate.SplitsBounded}) {
		t.Errorf("warnings %v", c)
	}
}

// A partition that no reader holds is reported with the enumerator's offset as its start, never
// as its next offset.
func TestPartitionsThatOnlyTheEnumeratorHas(t *testing.T) {
	entry := func(partition int, start, stop int64, status int) []byte {
		return put(sized("orders", partition, start, stop), status)
	}
	perSubtask := func(subtask int, splits ...[]byte) []byte {
		o := new(out).put(subtask, len(splits))
		for _, s := range splits {
			o.put(s)
		}
		return o.Bytes()
	}
	held := position("orders", 0)
	held.Next = next(t, 50)
	gone, waiting := position("orders", 1), position("orders", 2)
	gone.State, waiting.State = offsetmap.FinishedOrUnassigned, offsetmap.Unassigned
	with := func(p offsetmap.Position, start, stop int64, unread offsetmap.Marker) offsetmap.Position {
		p.Unread = unread
		if start >= 0 {
			p.Start = next(t, start)
		}
		if stop >= 0 {
			p.Stop = next(t, stop)
		}
		return p
	}
	for _, tt := range []struct {
		name        string
		coordinator []byte
		want        []offsetmap.Position
		discovery   flinkstate.Discovery
	}{
		{
			"version 0, with the tracker's bytes behind it",
			append(put(0, 0, sized(2, 0,
				perSubtask(0, sized("orders", 0, int64(1), int64(noStop))),
				perSubtask(1, sized("orders", 1, int64(7), int64(9))),
			)), 0xff, 0xff),
			[]offsetmap.Position{held, with(gone, 7, 9, 0)},
			flinkstate.DiscoveryUnknown,
		},
		{
			"version 1", enumerator(1, 2, "orders", 0, "orders", 1),
			[]offsetmap.Position{held, gone},
			flinkstate.DiscoveryUnknown,
		},
		{
			"version 2", enumerator(2, 3, "orders", 2, 1, "orders", 1, 0, "orders", 0, 0, int8(1)),
			[]offsetmap.Position{held, gone, waiting},
			flinkstate.DiscoveryFinished,
		},
		{
			"version 3", enumerator(3, 3, 0, entry(2, 4, noStop, 1), entry(1, -2, 20, 0), entry(0, 3, noStop, 0), int8(0)),
			[]offsetmap.Position{held, with(gone, -1, 20, 0), with(waiting, 4, -1, 0)},
			flinkstate.DiscoveryUnfinished,
		},
		{
			"version 3, unassigned with a marker", enumerator(3, 2, 0, entry(2, -2, noStop, 1), entry(0, 3, noStop, 0), int8(1)),
			[]offsetmap.Position{held, with(waiting, -1, -1, offsetmap.Earliest)},
			flinkstate.DiscoveryFinished,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			src := read(t, oneSource(t, tt.coordinator, reader(split("orders", 0, 50, noStop)))).Sources[0]
			if d := gocmp.Diff(tt.want, src.Partitions, offsets); d != "" {
				t.Errorf("(-want +got):\n%s", d)
			}
			if src.Discovery != tt.discovery {
				t.Errorf("discovery %s, want %s", src.Discovery, tt.discovery)
			}
		})
	}
}

// In the fixtures, a partition that reached its stopping offset reports that offset.
func TestFixtureStoppingOffsetsOfTheEnumerator(t *testing.T) {
	for name, stop := range map[string]func(offsetmap.TopicPartition) int64{
		"flink-2.2-stopping-offsets": func(tp offsetmap.TopicPartition) int64 { return 20 + int64(tp.Partition) },
		"flink-2.2-finished-source":  func(offsetmap.TopicPartition) int64 { return 5 },
	} {
		snap, err := fixture(t, name).read()
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for _, src := range snap.Sources {
			for _, p := range src.Partitions {
				if !p.State.IsNone() {
					n++
					if p.Stop != next(t, stop(p.TopicPartition)) {
						t.Errorf("%s: %s stops at %s", name, p.TopicPartition, p.Stop)
					}
				}
			}
		}
		if n == 0 {
			t.Errorf("%s: no partition is known to the enumerator alone", name)
		}
	}
}

// Two sources are two entries, each with its own number for a shared partition.
func TestSourcesThatShareAPartitionAreNotMerged(t *testing.T) {
	j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
	k := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 9, noStop)))
	k.operators[0].id = otherID
	j.operators = append(k.operators, j.operators...)
	snap := read(t, j)
	got := map[string]string{}
	for _, s := range snap.Sources {
		if len(s.Partitions) == 1 {
			got[s.OperatorID] = s.Partitions[0].Next.String()
		}
	}
	if d := gocmp.Diff(map[string]string{testSource: "5", otherID: "9"}, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if _, err := snap.Source(""); !errors.Is(err, flinkstate.ErrSelector) {
		t.Errorf("got %v, want an ErrSelector", err)
	}
}

func TestOtherSourcesArePassedOver(t *testing.T) {
	j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
	number := put(1, sized("17", int64(3), int64(99))) // NumberSequenceSource
	k := oneSource(t, enumerator(1, 0), reader(number, number))
	k.operators[0].id = otherID
	j.operators = append(j.operators, k.operators...)
	snap := read(t, j)
	if len(snap.Sources) != 1 || len(snap.Warnings) != 0 {
		t.Errorf("sources %v, warnings %v", snap.Sources, snap.Warnings)
	}
	i := slices.IndexFunc(snap.Operators, func(o flinkstate.Operator) bool { return o.ID == otherID })
	if i < 0 || !strings.Contains(snap.Operators[i].Skipped, "splits of another type of source") || !slices.Equal(snap.Operators[i].States, []flinkstate.State{{Name: readerState, Kind: flinkstate.ListState, Elements: 2}}) {
		t.Errorf("operators: %+v", snap.Operators)
	}

	_, err := flinkstate.Read(k.fsys(nil), "sp")
	var none *flinkstate.NoPositionError
	if !errors.Is(err, flinkstate.ErrNoPosition) || !errors.As(err, &none) {
		t.Fatalf("alone: got %v, want an ErrNoPosition", err)
	}
	for _, want := range []string{otherID, readerState, "splits of another type of source", "KafkaSource"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error does not say %q: %v", want, err)
		}
	}
}

// Splits need not be the last state of their stream.
func TestSplitsBeforeAnotherState(t *testing.T) {
	stream, at := plainStream(split("orders", 0, 5, noStop), split("orders", 1, 6, noStop))
	end := int64(len(stream))
	stream = append(stream, "elements of another state"...)
	j := oneSource(t, nil, handle(inline(stream), listState{readerState, 0, at}, listState{"other", 0, []int64{end, end + 8}}))
	if got := listed(read(t, j).Sources[0].Partitions); !slices.Equal(got, []string{"orders-0@5", "orders-1@6"}) {
		t.Errorf("got %v", got)
	}
}

// The names that flinkmm2 prints. The names for a position come from offsetmap.
func TestSourceJSON(t *testing.T) {
	sources := read(t, oneSource(t, assigned("orders", 0), reader(split("orders", 0, 1000, 2000)))).Sources
	got, err := json.Marshal(sources)
	if err != nil {
		t.Fatal(err)
	}
	partitions, err := json.Marshal(sources[0].Partitions)
	if err != nil {
		t.Fatal(err)
	}
	want := `[{"operatorId":"30198ea1e33432d6307d761dd131f28a","kind":"KafkaSource","parallelism":1,"discovery":"finished","partitions":` + string(partitions) + `}]`
	if string(got) != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// The same bytes always give the same snapshot, whatever order Java's maps had.
func TestSnapshotDoesNotDependOnTheOrderInTheFile(t *testing.T) {
	a := oneSource(t, assigned("orders", 0, 1), reader(split("orders", 0, 5, noStop)), reader(split("orders", 1, 6, noStop)))
	k := oneSource(t, assigned("b", 0, 1), reader(split("b", 1, 5, noStop), split("a", 0, 7, noStop)))
	k.operators[0].id = otherID
	a.operators = append(a.operators, k.operators...)
	b := a
	b.operators = slices.Clone(a.operators)
	slices.Reverse(b.operators)
	b.operators[1].subtasks = slices.Clone(b.operators[1].subtasks)
	slices.Reverse(b.operators[1].subtasks)
	if d := gocmp.Diff(read(t, a), read(t, b), offsets, cmpopts.IgnoreFields(flinkstate.Snapshot{}, "Files")); d != "" {
		t.Errorf("(-one order +other):\n%s", d)
	}
}

// beamElement begins like the pair of a source and its mark that a Beam reader stores: with a
// Java object of the source's class.
func beamElement(class string) []byte {
	return put([]byte("\xac\xed\x00\x05sr"), class, []byte("\x37\x76\xae\x5c\xdc\xad\x81\x8a\x02\x00\x02I\x00\x02id"), []byte("and the mark"))
}

const (
	beamKafka    = "org.apache.beam.sdk.io.kafka.KafkaUnboundedSource"
	beamCounting = "org.apache.beam.sdk.io.CountingSource$UnboundedCountingSource"
)

// beamJob has the operators of the savepoints that the tests of
// gimral/flink-state-offset-translator read, all of Apache Beam's runner: readers
// under the default name of an operator's list, one element at most for each
// subtask, and the lists of Beam's other operators.
func beamJob(inFiles bool, readers map[string]string, others ...string) (j job, files map[string][]byte) {
	j.version, files = 3, map[string][]byte{}
	state := func(name string, elements ...[]byte) (stream []byte, s listState) {
		o := new(out).put(5, int16(1), name, 0, 0, 0, int16(0))
		s = listState{name: name}
		for _, e := range elements {
			s.offsets = append(s.offsets, int64(o.Len()))
			o.put(e)
		}
		return o.Bytes(), s
	}
	for id, class := range readers {
		op := jobOp{id: id, parallelism: 3}
		for i, element := range [][]byte{beamElement(class), nil, nil} {
			stream, s := state("_default_")
			if element != nil {
				stream, s = state("_default_", element)
			}
			h := inline(stream)
			if inFiles {
				name := id + string(rune('a'+i))
				files["sp/"+name], h = stream, relative(name, len(stream))
			}
			op.subtasks = append(op.subtasks, jobSubtask{index: i, managed: handle(h, s)})
		}
		j.operators = append(j.operators, op)
	}
	for _, id := range others {
		op := jobOp{id: id, parallelism: 3}
		for i := range 3 {
			stream, a := state("bundle-buffer-tag")
			op.subtasks = append(op.subtasks, jobSubtask{index: i, managed: handle(inline(stream), a, listState{name: "pushed-back-elements"})})
		}
		j.operators = append(j.operators, op)
	}
	return j, files
}

// A job may use a reader that is not part of Flink. The result is then an error that lists the
// operators and the supported sources, not an empty success.
func TestNoStateOfFlinksKafkaSources(t *testing.T) {
	const one, two = "8665110692d8a050c3a53505b9e8ec0c", "d6b47d886b4463f24674a27d19cca3ca"
	for name, readers := range map[string]map[string]string{
		"single":            {one: beamKafka},
		"multiple":          {one: beamKafka, two: beamKafka},
		"no Kafka operator": {"e0d2899f39083a833982e1c6247ce21b": beamCounting},
	} {
		t.Run(name, func(t *testing.T) {
			others := []string{"08ddd4cbfeda9d1aadbd9a0f54fe379e", "e83dcd0c3089590ead1cf13a441933ad"}
			j, _ := beamJob(false, readers, others...)
			j.operators = append(j.operators, jobOp{id: "122a2cca264311fb611628f33ad1aaf2", parallelism: 3})
			err := readErr(t, j)
			var none *flinkstate.NoPositionError
			if !errors.Is(err, flinkstate.ErrNoPosition) || !errors.As(err, &none) {
				t.Fatalf("got %v, want an ErrNoPosition", err)
			}
			if len(none.Operators) != len(j.operators) || len(none.Snapshot.Sources) != 0 {
				t.Errorf("%d operators and %d sources, want %d and none", len(none.Operators), len(none.Snapshot.Sources), len(j.operators))
			}
			want := append(others, "122a2cca264311fb611628f33ad1aaf2", "bundle-buffer-tag, pushed-back-elements",
				"supported: KafkaSource, DynamicKafkaSource and FlinkKafkaConsumer of flink-connector-kafka")
			for id, class := range readers {
				want = append(want, id+" [_default_] is an Apache Beam reader ("+class+"), whose positions are not supported")
			}
			for _, w := range want {
				if !strings.Contains(err.Error(), w) {
					t.Errorf("the error does not say %q: %v", w, err)
				}
			}
			for _, o := range none.Operators {
				class, reads := readers[o.ID]
				if !reads {
					continue
				}
				holds := "positions of " + class + ", an Apache Beam reader"
				if len(o.States) != 1 || o.States[0].Holds != holds || !slices.Equal(o.BeyondCopying, []string{holds + ": 1"}) {
					t.Errorf("the inventory has %+v, want state that holds %q", o, holds)
				}
			}
		})
	}
	// From metadata version 5 on, uid and name are stored.
	j := job{version: 6, properties: properties(t), operators: []jobOp{{id: otherID, uid: "a uid", name: "Source: x", parallelism: 1}}}
	if err := readErr(t, j); !strings.Contains(err.Error(), otherID+` uid "a uid" name "Source: x"`) {
		t.Errorf("the error does not name the operator: %v", err)
	}
}

// State in a separate file is read only on request. If the file is unreadable, the positions are
// still returned.
func TestBeamsReaderInAFileOfItsOwn(t *testing.T) {
	const id = "8665110692d8a050c3a53505b9e8ec0c"
	j, files := beamJob(true, map[string]string{id: beamKafka})
	skipped := func(files map[string][]byte, opts ...flinkstate.Option) string {
		t.Helper()
		_, err := flinkstate.Read(j.fsys(files), "sp", opts...)
		var none *flinkstate.NoPositionError
		if !errors.As(err, &none) {
			t.Fatalf("got %v, want an ErrNoPosition", err)
		}
		return none.Operators[0].Skipped
	}
	if got := skipped(files, flinkstate.WithSinkFiles()); !strings.Contains(got, beamKafka) {
		t.Errorf("with its file: %s", got)
	}
	for name, got := range map[string]string{
		"not asked for": skipped(files),
		"gone":          skipped(nil, flinkstate.WithSinkFiles()),
		"cut":           skipped(map[string][]byte{"sp/" + id + "a": {0, 0}}, flinkstate.WithSinkFiles()),
	} {
		if got != "has no source splits" {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// Bytes that only begin like a Java object give no class name.
func TestOtherListsOfTheDefaultNameAreNotBeams(t *testing.T) {
	for name, element := range map[string][]byte{
		"another class":   beamElement("com.example.Offsets"),
		"no class":        []byte("\xac\xed\x00\x05sr\x00\x40org.apache.beam."),
		"no class name":   beamElement("org.apache.beam.\x1b[2J"),
		"a string":        []byte("\xac\xed\x00\x05t\x00\x10org.apache.beam."),
		"nothing of Java": []byte("org.apache.beam.sdk"),
		"very little":     {0xac},
	} {
		stream := put(5, int16(1), "_default_", 0, 0, 0, int16(0))
		at := int64(len(stream))
		stream = append(stream, element...)
		j := job{version: 3, operators: []jobOp{{id: otherID, parallelism: 1, subtasks: []jobSubtask{{managed: handle(inline(stream), listState{"_default_", 0, []int64{at}})}}}}}
		var none *flinkstate.NoPositionError
		if err := readErr(t, j); !errors.As(err, &none) || none.Operators[0].Skipped != "has no source splits" || none.Operators[0].States[0].Holds != "" {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// If two sources share a topic, the user selects one by uid or by hash. A partition in both
// sources is never merged.
func TestTwoSourcesThatShareATopic(t *testing.T) {
	source := func(id, uid, name string, c int64) jobOp {
		return jobOp{id: id, uid: uid, name: name, parallelism: 1, coordinator: assigned("orders", 0, 1), subtasks: []jobSubtask{{
			managed: reader(split("orders", 0, c, noStop), split("orders", 1, c+1, noStop)),
		}}}
	}
	for name, j := range map[string]job{
		// The ids are the hashes of the uids source-0 and source-1.
		"without uids in the file": {version: 4, properties: properties(t), operators: []jobOp{source(testSource, "", "", 20), source(otherID, "", "", 70)}},
		"with uids in the file":    {version: 6, properties: properties(t), operators: []jobOp{source(testSource, "source-0", "Source: orders", 20), source(otherID, "source-1", "Source: orders", 70)}},
	} {
		t.Run(name, func(t *testing.T) {
			snap := read(t, j)
			if len(snap.Sources) != 2 {
				t.Fatalf("%d sources, want 2", len(snap.Sources))
			}
			if !slices.Contains(codes(snap.Warnings), flinkstate.PartitionsShared) || !flinkstate.PartitionsShared.Unfit() {
				t.Errorf("warnings %v do not make the positions unfit", snap.Warnings)
			}
			_, err := snap.Source("")
			for _, want := range []string{testSource, otherID, "2 sources", "by operator id, uid or name"} {
				if !errors.Is(err, flinkstate.ErrSelector) || !strings.Contains(err.Error(), want) {
					t.Errorf("none named: got %v, want an ErrSelector that says %q", err, want)
				}
			}
			for selector, c := range map[string]int64{"source-0": 20, testSource: 20, testSource[:6]: 20, "source-1": 70, otherID: 70, otherID[:6]: 70} {
				src, err := snap.Source(selector)
				if err != nil {
					t.Errorf("%s: %v", selector, err)
					continue
				}
				if len(src.Partitions) != 2 || src.Partitions[0].Next != next(t, c) || src.Partitions[1].Next != next(t, c+1) {
					t.Errorf("%s: %v, want C = %d and %d", selector, listed(src.Partitions), c, c+1)
				}
			}
			if src, err := snap.Source("Source: orders"); j.version >= 5 && err == nil {
				t.Errorf("a name that both have chose %s", src.OperatorID)
			}
		})
	}
}

// Splits of other sources may start with a valid topic name, at a version that Kafka splits do
// not use. They must not be mistaken for splits of a newer connector, or the positions of the
// job's Kafka source would be refused.
func TestSplitsThatStartWithANameArePassedOver(t *testing.T) {
	javaObject := sized([]byte("\xac\xed\x00\x05sr\x00)org.apache.paimon.table.source.DataSplit"), make([]byte, 40))
	for name, foreign := range map[string][]byte{
		// FileSourceSplitSerializer 1: id, path as Path.serializeToDataOutputView
		// writes it, offset, length, times and sizes, hosts, position.
		"FileSource": put(
			"0000000001", int8(1), []byte("\x05file"), int8(0), int8(0), -1, []byte("\x0e/data/part-01"), int8(0), int8(0),
			int64(0), int64(4096), int64(1700000000000), int64(4096), 1, "host-1", int8(0),
		),
		// RocketMQSourceSplitSerializer 1: topic, broker, queue, offsets.
		"RocketMQ": put("orders", "broker-a", 3, int64(17), int64(-1)),
		// Paimon's FileStoreSourceSplitSerializer 1: id, an object of Java, records.
		"Paimon": put("7d3f1a80-1", javaObject, int64(0)),
	} {
		t.Run(name, func(t *testing.T) {
			j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
			k := oneSource(t, enumerator(1, []byte{0xef, 0xbe, 0xad, 0xde}, make([]byte, 16)), reader(put(1, sized(foreign))))
			k.operators[0].id = otherID
			j.operators = append(j.operators, k.operators...)
			snap, err := flinkstate.Read(j.fsys(nil), "sp")
			if err != nil {
				t.Fatal(err)
			}
			if got := listed(snap.Sources[0].Partitions); len(snap.Sources) != 1 || !slices.Equal(got, []string{"orders-0@5"}) {
				t.Errorf("%d sources, %v", len(snap.Sources), got)
			}
			i := slices.IndexFunc(snap.Operators, func(o flinkstate.Operator) bool { return o.ID == otherID })
			if !strings.Contains(snap.Operators[i].Skipped, "splits of another type of source") || len(snap.Operators[i].BeyondCopying) == 0 {
				t.Errorf("the other source is not named: %+v", snap.Operators[i])
			}
		})
	}
}

func TestSeaTunnelsKafkaSourceIsNamed(t *testing.T) {
	object := []byte("\xac\xed\x00\x05sr\x00Gorg.apache.seatunnel.connectors.seatunnel.kafka.source.KafkaSourceSplit")
	_, err := flinkstate.Read(oneSource(t, enumerator(1, 0), reader(put(0, sized(object)))).fsys(nil), "sp")
	none, is := errors.AsType[*flinkstate.NoPositionError](err)
	if !is || !strings.Contains(err.Error(), "SeaTunnel") || !strings.Contains(err.Error(), "consumer group") {
		t.Fatalf("got %v, want a refusal that names SeaTunnel and the consumer group", err)
	}
	if got := none.Operators[0].BeyondCopying; len(none.Warnings) != 1 || !slices.Equal(got, []string{"splits of SeaTunnel's Kafka source: 1"}) {
		t.Errorf("the state is described as %q with the warnings %+v, want SeaTunnel's splits and one warning", got, none.Warnings)
	}
}

// A HybridSource that has switched to Kafka must not be treated as a non-Kafka source. In a job
// that also has a KafkaSource, its partitions would be silently left out of a plan.
func TestHybridSourceOverKafkaIsNamed(t *testing.T) {
	inner := func(topic string) []byte { return put(topic, 0, int64(7), int64(noStop)) }
	wrap := func(version, wrapped int, inner []byte, end ...any) []byte {
		return put(version, sized(append([]any{0, "orders-0", wrapped, len(inner), inner}, end...)...))
	}
	for name, tc := range map[string]struct {
		element []byte
		named   bool
	}{
		"version 0":              {wrap(0, 0, inner("orders")), true},
		"version 1":              {wrap(1, 0, inner("orders"), int8(1)), true},
		"version 1, cut":         {wrap(1, 0, inner("orders")), false},
		"version 0, and more":    {wrap(0, 0, inner("orders"), int8(1)), false},
		"version 2":              {wrap(2, 0, inner("orders")), false},
		"a file's split":         {wrap(0, 1, inner("orders")), false},
		"no legal topic":         {wrap(0, 0, inner("orders/eu")), false},
		"half a split of Kafka":  {wrap(0, 0, inner("orders")[:9]), false},
		"a longer one of Kafka":  {wrap(0, 0, append(inner("orders"), 0)), false},
		"length beyond the last": {put(0, sized(0, "orders-0", 0, 99)), false},
	} {
		t.Run(name, func(t *testing.T) {
			j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
			k := oneSource(t, enumerator(1, 0), reader(tc.element))
			k.operators[0].id = otherID
			j.operators = append(j.operators, k.operators...)
			snap := read(t, j)
			i := slices.IndexFunc(snap.Operators, func(o flinkstate.Operator) bool { return o.ID == otherID })
			o := snap.Operators[i]
			warned := slices.ContainsFunc(snap.Warnings, func(w flinkstate.Warning) bool {
				return w.Code == flinkstate.SourceUnidentified && w.OperatorID == otherID && strings.Contains(w.Text, "HybridSource")
			})
			if warned != tc.named || strings.Contains(o.Skipped, "HybridSource") != tc.named || len(o.BeyondCopying) != 1 || strings.Contains(o.BeyondCopying[0], "HybridSource") != tc.named {
				t.Errorf("operator %+v, warnings %+v", o, snap.Warnings)
			}
		})
	}
	_, err := fixture(t, "flink-1.19-hybrid-source").read()
	if !errors.Is(err, flinkstate.ErrNoPosition) || !strings.Contains(err.Error(), "HybridSource that has switched to Kafka") {
		t.Errorf("a real one: %v", err)
	}
}
