package flinkstate_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab/golden"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

type nextOffsets = map[offsetmap.TopicPartition]offsetmap.NextOffset

// moved is a source as a Rewrite leaves it.
func moved(src flinkstate.Source, r flinkstate.Rewrite) flinkstate.Source {
	src.Partitions = slices.Clone(src.Partitions)
	for i := range src.Partitions {
		p := &src.Partitions[i]
		if n, ok := r.Next[p.TopicPartition]; ok && p.Cluster == r.Cluster {
			p.Next, p.Unread = n, offsetmap.Marker(0)
		}
	}
	return src
}

// notRewritten are fixtures that are refused, and why.
var notRewritten = map[string]flinkstate.RewriteCode{
	"flink-1.10-legacy-savepoint":                  flinkstate.HandleNotMovable, // metadata version 2
	"flink-1.10-legacy-stop":                       flinkstate.HandleNotMovable,
	"flink-1.15-unaligned-inflight":                flinkstate.StateInFlight,
	"flink-1.20-unaligned-inflight":                flinkstate.StateInFlight,
	"flink-2.2-unaligned-inflight":                 flinkstate.StateInFlight,
	"flink-2.3-unaligned-file-merging":             flinkstate.StateInFlight,
	"flink-1.20-checkpoint-changelog":              flinkstate.HandleNotMovable, // keyed state
	"flink-1.20-checkpoint-file-merging":           flinkstate.HandleNotMovable,
	"flink-2.0-checkpoint-changelog":               flinkstate.HandleNotMovable,
	"flink-2.0-checkpoint-file-merging":            flinkstate.HandleNotMovable,
	"flink-2.2-checkpoint-file-merging":            flinkstate.HandleNotMovable,
	"flink-2.2-checkpoint-file-merging-rocksdb":    flinkstate.HandleNotMovable,
	"flink-2.2-checkpoint-rocksdb-incr":            flinkstate.HandleNotMovable,
	"flink-2.3-checkpoint-changelog-rocksdb":       flinkstate.HandleNotMovable,
	"flink-2.3-checkpoint-file-merging-compressed": flinkstate.HandleNotMovable,
}

// Each source of each fixture can be set to other offsets, in all formats that Flink writes, and
// nothing else changes. For uncompressed state, this holds for every byte. Rewriting to the old
// offsets restores the old bytes.
func TestRewrittenFixturesDifferOnlyInTheirOffsets(t *testing.T) {
	t.Parallel()
	rewritten := 0
	for _, e := range fixtures(t) {
		if slices.Contains(withoutAny, e.Name) {
			continue
		}
		t.Run(e.Name, func(t *testing.T) {
			t.Parallel()
			old, err := e.Open(flinkstate.WithSinkFiles())
			if err != nil {
				t.Fatal(err)
			}
			for i, src := range old.Sources {
				for _, cluster := range golden.Clusters(src) {
					r := golden.Beyond(src, cluster)
					p, err := flinkstate.PrepareRewrite(os.DirFS(e.Dir), e.Pointer, r, flinkstate.WithPathMap(e.PathMap))
					if code, refused := notRewritten[e.Name]; refused {
						expectRefused(t, err, code)
						continue
					}
					if err != nil {
						t.Fatal(err)
					}
					to := write(t, p)
					is, err := flinkstate.ReadDir(to, flinkstate.WithSinkFiles())
					if err != nil {
						t.Fatal(err)
					}
					want := slices.Clone(old.Sources)
					want[i] = moved(src, r)
					same(t, "sources", want, is.Sources)
					same(t, "sinks", old.Sinks, is.Sinks)
					same(t, "states", inventory(old), inventory(is))
					if !compressed(t, to) {
						differInOffsets(t, filepath.Join(e.Dir, e.Pointer), to, p.Changes())
						restoreOffsets(t, to, filepath.Join(e.Dir, e.Pointer), src, r)
					}
				}
			}
		})
		rewritten++
	}
	if rewritten < 110 {
		t.Errorf("only %d fixtures", rewritten)
	}
}

func same[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if d := cmp.Diff(want, got, offsets); d != "" {
		t.Errorf("%s: %s", what, d)
	}
}

// inventory lists the operators' state without sizes, because a file segment becomes a file and
// an encoded offset may take more bytes.
func inventory(s *flinkstate.Snapshot) []flinkstate.Operator {
	ops := slices.Clone(s.Operators)
	for i := range ops {
		ops[i].Bytes = flinkstate.Sizes{}
	}
	return ops
}

func write(t *testing.T, p *flinkstate.PreparedRewrite) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "rewritten")
	w, err := p.WriteDir(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	if w.Location != to || !slices.Equal(w.Changes, p.Changes()) || len(w.Files) == 0 {
		t.Errorf("written: %+v", w)
	}
	return to
}

func expectRefused(t *testing.T, err error, code flinkstate.RewriteCode) {
	t.Helper()
	refused, ok := errors.AsType[*flinkstate.RewriteError](err)
	if !ok || !errors.Is(err, flinkstate.ErrRewrite) || !slices.ContainsFunc(refused.Problems, func(p flinkstate.RewriteProblem) bool { return p.Code == code }) {
		t.Errorf("got %v, want %s", err, code)
	}
}

// differInOffsets compares the files of two savepoints byte by byte. Only the bytes of an old
// offset that follows its partition's name may differ.
func differInOffsets(t *testing.T, from, to string, changes []flinkstate.SplitChange) {
	t.Helper()
	for name, is := range contents(t, to) {
		was, err := os.ReadFile(filepath.Join(from, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue // it was named by absolute URI
		}
		if err != nil || len(was) != len(is) {
			if name == "_metadata" {
				continue // a handle became relative
			}
			t.Errorf("%s: %d bytes were %d, %v", name, len(is), len(was), err)
			continue
		}
		may := make([]bool, len(was))
		for _, c := range changes {
			for _, at := range fields(was, c) {
				for i := range 8 {
					may[at+i] = true
				}
			}
		}
		for i := range was {
			if was[i] != is[i] && !may[i] {
				t.Errorf("%s differs at byte %d, which is in no offset", name, i)
				break
			}
		}
	}
}

func compressed(t *testing.T, dir string) bool {
	for _, b := range contents(t, dir) {
		if bytes.Contains(b, []byte(streamID)) {
			return true
		}
	}
	return false
}

// fields are the byte positions at which a partition's old offset follows its name.
func fields(b []byte, c flinkstate.SplitChange) (at []int) {
	legacy := []byte(c.Topic)
	if 1 < len(legacy) && len(legacy) < 64 {
		legacy[len(legacy)-1] |= 0x80
	}
	var patterns [][]byte
	if v, ok := c.From.Value(); ok {
		patterns = append(patterns, binary.BigEndian.AppendUint64(legacy, uint64(v-1)), binary.BigEndian.AppendUint64(put(c.Topic, int(c.Partition)), uint64(v)))
	} else {
		for marker := range int64(3) {
			patterns = append(patterns, put(c.Topic, int(c.Partition), -1-marker), binary.BigEndian.AppendUint64(bytes.Clone(legacy), uint64(-915623761775+marker)))
		}
	}
	for _, p := range patterns {
		for from := 0; ; {
			i := bytes.Index(b[from:], p)
			if i < 0 {
				break
			}
			from += i + 1
			at = append(at, from-1+len(p)-8)
		}
	}
	return at
}

func contents(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		name, _ := filepath.Rel(dir, path)
		files[name], err = os.ReadFile(path)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// restoreOffsets restores the old offsets in a rewritten savepoint, and the files must then equal the old
// ones. A rewrite cannot lower an offset, so back first sets the offsets to 0.
func restoreOffsets(t *testing.T, rewritten, old string, src flinkstate.Source, r flinkstate.Rewrite) {
	t.Helper()
	was := nextOffsets{}
	for _, p := range src.Partitions {
		if _, named := r.Next[p.TopicPartition]; named && p.Cluster == r.Cluster {
			if p.Next.IsNone() {
				return // a marker cannot be written
			}
			was[p.TopicPartition] = p.Next
		}
	}
	files := contents(t, rewritten)
	if _, err := flinkstate.PrepareRewriteDir(rewritten, flinkstate.Rewrite{Source: r.Source, Cluster: r.Cluster, Next: was, Kept: r.Kept}); len(was) > 0 {
		expectRefused(t, err, flinkstate.PositionRewound)
	}
	down := zeroed(t, files, src, r)
	p, err := flinkstate.PrepareRewriteDir(down, flinkstate.Rewrite{Source: r.Source, Cluster: r.Cluster, Next: was, Kept: r.Kept})
	if err != nil {
		t.Fatal(err)
	}
	for name, is := range contents(t, write(t, p)) {
		if was, err := os.ReadFile(filepath.Join(old, name)); err == nil && len(was) == len(is) && !bytes.Equal(was, is) {
			t.Errorf("%s is not what it was before, after the way back", name)
		}
	}
}

// zeroed writes the files with offset 0 in the place of what r has written.
func zeroed(t *testing.T, files map[string][]byte, src flinkstate.Source, r flinkstate.Rewrite) string {
	t.Helper()
	dir := t.TempDir()
	for name, b := range files {
		b = bytes.Clone(b)
		for _, p := range src.Partitions {
			n, named := r.Next[p.TopicPartition]
			if !named || p.Cluster != r.Cluster {
				continue
			}
			zero := uint64(0)
			if src.Kind == flinkstate.FlinkKafkaConsumer {
				zero--
			}
			for _, at := range fields(b, flinkstate.SplitChange{TopicPartition: p.TopicPartition, From: n}) {
				binary.BigEndian.PutUint64(b[at:], zero)
			}
		}
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, b, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// Every change that a Rewrite requests is listed.
func TestChangesOfARewrite(t *testing.T) {
	j := oneSource(t, assigned("orders", 0, 1, 2, 3),
		reader(split("orders", 0, 5, noStop), split("orders", 1, -2, noStop)),
		reader(split("orders", 2, 7, 900), split("orders", 3, 8, noStop)))
	r := flinkstate.Rewrite{
		Next: nextOffsets{{Topic: "orders", Partition: 0}: next(t, 50), {Topic: "orders", Partition: 1}: next(t, 0), {Topic: "orders", Partition: 2}: next(t, 7)},
		Kept: []offsetmap.TopicPartition{{Topic: "orders", Partition: 3}},
	}
	p, err := flinkstate.PrepareRewrite(j.fsys(nil), "sp", r)
	if err != nil {
		t.Fatal(err)
	}
	same(t, "changes", []flinkstate.SplitChange{
		{Topic: "orders", Partition: 0, How: flinkstate.SplitMoved, From: next(t, 5), To: next(t, 50)},
		{Topic: "orders", Partition: 1, How: flinkstate.SplitFromMarker, Marker: offsetmap.Earliest, To: next(t, 0)},
		{Topic: "orders", Partition: 2, How: flinkstate.SplitUnchanged, From: next(t, 7), To: next(t, 7), Stop: next(t, 900), Subtask: 1},
		{Topic: "orders", Partition: 3, How: flinkstate.SplitKept, From: next(t, 8), To: next(t, 8), Subtask: 1},
	}, p.Changes())
	if got := p.Snapshot().Sources[0].Partitions[0].Next; got != next(t, 5) {
		t.Errorf("the old savepoint stands at %v", got)
	}
	snap, err := flinkstate.ReadDir(write(t, p))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := listed(snap.Sources[0].Partitions), listed(moved(p.Snapshot().Sources[0], r).Partitions); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// merging is the operator state handle of Flink 1.20 and later around a part of a file.
func merging(stream []byte, states ...listState) []byte {
	o := new(out).put(int8(17), len(states))
	for _, s := range states {
		o.put(s.name, s.mode, len(s.offsets), s.offsets)
	}
	return o.put("file:/owned", "file:/shared", int8(0), stream).Bytes()
}

// A rewrite that would lose or duplicate records, or is uncertain, is refused. Every problem is
// listed.
func TestRewritesThatAreRefused(t *testing.T) {
	held := reader(split("orders", 0, 5, noStop))
	plain := oneSource(t, assigned("orders", 0), held)
	second := func(other []byte) job {
		j := oneSource(t, assigned("orders", 0), held)
		op := jobOp{id: otherID, parallelism: 1, subtasks: []jobSubtask{{managed: other}}}
		j.operators = append(j.operators, op)
		return j
	}
	inFlight := oneSource(t, assigned("orders", 0), held)
	inFlight.operators[0].subtasks[0].channels = [][]byte{put(make([]byte, 12), 0, int64(9), inline(make([]byte, 9)))}
	keyed := oneSource(t, assigned("orders", 0), held)
	keyed.operators[0].subtasks[0].keyed = put(int8(3), 0, 1, int64(0), absolute("file:/x/k", 3))
	stream, at := plainStream(split("orders", 0, 5, noStop))
	old := oneSource(t, nil, handle(absolute("file:/x/a", len(stream)), listState{readerState, 0, at}))
	old.version, old.properties = 2, nil
	dynamic := oneSource(t, nil, reader(dynamicSplit("a", "orders", 0, 5)))
	several := oneSource(t, nil, reader(dynamicSplit("a", "orders", 0, 5), dynamicSplit("b", "orders", 0, 5)))
	added := []offsetmap.TopicPartition{orders(1)}
	waiting := func(stored int) job { // orders-1 is at offset 50, and no reader holds it
		two := put(2, 0, sized("orders", 0, int64(-2), int64(noStop)), 0, sized("orders", 1, int64(50), int64(noStop)), stored)
		return oneSource(t, enumerator(3, two, int8(1)), held)
	}
	for name, tt := range map[string]struct {
		job  job
		r    flinkstate.Rewrite
		code flinkstate.RewriteCode
		says string
	}{
		"a partition is forgotten":              {plain, flinkstate.Rewrite{}, flinkstate.PartitionNotNamed, "orders-0: the source has this partition (at 5"},
		"a partition that is nowhere":           {plain, flinkstate.Rewrite{Next: ordersAt(t, 9, 9)}, flinkstate.PartitionNotInState, "orders-1: the state has no split for this partition"},
		"behind the state":                      {plain, flinkstate.Rewrite{Next: ordersAt(t, 4)}, flinkstate.PositionRewound, "the state is at offset 5, which is after the rollback offset 4"},
		"behind the enumerator":                 {waiting(1), flinkstate.Rewrite{Next: ordersAt(t, 9, 49)}, flinkstate.PositionRewound, "orders-1: the state is at offset 50, which is after the rollback offset 49"},
		"behind what had finished":              {waiting(0), flinkstate.Rewrite{Next: ordersAt(t, 9, 49), Added: added}, flinkstate.PositionRewound, "orders-1: the state is at offset 50, which is after the rollback offset 49"},
		"kept, and nowhere":                     {plain, flinkstate.Rewrite{Next: ordersAt(t, 9), Kept: added}, flinkstate.PartitionNotInState, "orders-1: the partition is in Rewrite.Kept, but the state has no split for it"},
		"named and kept":                        {plain, flinkstate.Rewrite{Next: ordersAt(t, 9), Kept: []offsetmap.TopicPartition{orders(0)}}, flinkstate.RewriteContradicts, "in both Rewrite.Next and Rewrite.Kept"},
		"without an offset":                     {plain, flinkstate.Rewrite{Next: nextOffsets{orders(0): {}}}, flinkstate.RewriteContradicts, "no offset"},
		"added without an offset":               {plain, flinkstate.Rewrite{Next: ordersAt(t, 9), Added: added}, flinkstate.RewriteContradicts, "Next has no offset"},
		"no topic":                              {plain, flinkstate.Rewrite{Next: nextOffsets{{Topic: "a b"}: next(t, 1)}}, flinkstate.RewriteContradicts, "not a legal topic name"},
		"the job ends there":                    {oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, 9))), flinkstate.Rewrite{Next: ordersAt(t, 9)}, flinkstate.SplitStops, "stopping offset 9"},
		"discovery had not finished":            {oneSource(t, enumerator(2, 1, "orders", 0, 0, int8(0)), held), flinkstate.Rewrite{Next: ordersAt(t, 9)}, flinkstate.DiscoveryNotOver, "would treat each partition missing from the state as new"},
		"records in flight":                     {inFlight, flinkstate.Rewrite{Next: ordersAt(t, 9)}, flinkstate.StateInFlight, "9 bytes of in-flight records"},
		"another source stays":                  {second(held), flinkstate.Rewrite{Source: testSource, Next: ordersAt(t, 9)}, flinkstate.PartitionShared, "source " + otherID},
		"a KafkaSource stays":                   {second(reader(dynamicSplit("a", "orders", 0, 5))), flinkstate.Rewrite{Source: otherID, Cluster: "a", Next: ordersAt(t, 9)}, flinkstate.PartitionShared, "source " + testSource},
		"a DynamicKafkaSource stays":            {second(reader(dynamicSplit("a", "orders", 0, 5))), flinkstate.Rewrite{Source: testSource, Next: ordersAt(t, 9)}, flinkstate.PartitionShared, "source " + otherID},
		"keyed state elsewhere":                 {keyed, flinkstate.Rewrite{Next: ordersAt(t, 9)}, flinkstate.HandleNotMovable, "managed keyed state"},
		"metadata without relative names":       {old, flinkstate.Rewrite{Next: ordersAt(t, 9)}, flinkstate.HandleNotMovable, "metadata version 2"},
		"in several clusters":                   {several, flinkstate.Rewrite{Next: ordersAt(t, 9)}, flinkstate.RewriteContradicts, "set Rewrite.Cluster to one of them"},
		"added to a DynamicKafkaSource":         {dynamic, flinkstate.Rewrite{Next: ordersAt(t, 9, 9), Added: added}, flinkstate.FormNotWritten, "DynamicKafkaSource"},
		"added without an enumerator":           {oneSource(t, nil, held), flinkstate.Rewrite{Next: ordersAt(t, 9, 9), Added: added}, flinkstate.FormNotWritten, "no enumerator state"},
		"added to an enumerator of version 0":   {oneSource(t, enumerator(0, 1, 0, 0, 1, sized("orders", 0, int64(5), int64(noStop))), held), flinkstate.Rewrite{Next: ordersAt(t, 9, 9), Added: added}, flinkstate.FormNotWritten, "version 0"},
		"added where no reader has a partition": {oneSource(t, assigned("orders", 0), reader()), flinkstate.Rewrite{Next: ordersAt(t, 9), Added: []offsetmap.TopicPartition{orders(0)}}, flinkstate.FormNotWritten, "no reader holds a split"},
		"a file beside the savepoint's metadata": {
			oneSource(t, assigned("orders", 0), held, handle(relative("./_metadata", 9), listState{"other", 0, nil})),
			flinkstate.Rewrite{Next: ordersAt(t, 9)},
			flinkstate.FormNotWritten, "not in the savepoint's directory",
		},
	} {
		fsys := tt.job.fsys(map[string][]byte{"sp/a": stream, "sp/k": {1, 2, 3}})
		_, err := flinkstate.PrepareRewrite(fsys, "sp", tt.r, flinkstate.WithPathMap(map[string]string{"file:/x": "sp"}))
		if expectRefused(t, err, tt.code); err == nil || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s: got %v, want %q", name, err, tt.says)
		}
	}
}

// As with reading, missing state files are listed.
func TestRewriteListsEveryMissingFile(t *testing.T) {
	stream, at := plainStream(split("orders", 0, 5, noStop))
	j := oneSource(t, assigned("orders", 0), handle(relative("a", len(stream)), listState{readerState, 0, at}))
	j.operators[0].subtasks[0].keyed = put(int8(3), 0, 1, int64(0), relative("k", 3))
	_, err := flinkstate.PrepareRewrite(j.fsys(map[string][]byte{"sp/a": stream}), "sp", flinkstate.Rewrite{Next: ordersAt(t, 9)})
	if m, ok := errors.AsType[*flinkstate.MissingFilesError](err); !ok || len(m.Files) != 1 || m.Files[0].Name != "k" || m.Files[0].OperatorID != testSource {
		t.Errorf("got %v, want the file k", err)
	}
}

// Another source's partition in a different cluster is a different partition.
func TestPartitionsOfOtherClustersAreNotShared(t *testing.T) {
	j := oneSource(t, nil, reader(dynamicSplit("a", "orders", 0, 5)))
	j.operators = append(j.operators, jobOp{id: otherID, parallelism: 1, subtasks: []jobSubtask{{managed: reader(dynamicSplit("b", "orders", 0, 5))}}})
	if _, err := flinkstate.PrepareRewrite(j.fsys(nil), "sp", flinkstate.Rewrite{Source: testSource, Cluster: "a", Next: ordersAt(t, 9)}); err != nil {
		t.Error(err)
	}
}

// The error text stays short even if very many partitions have a problem.
func TestTheTextOfManyProblemsIsShort(t *testing.T) {
	var elements [][]byte
	var named []int
	for i := range 1000 {
		elements, named = append(elements, split("orders", i, 5, noStop)), append(named, i)
	}
	_, err := flinkstate.PrepareRewrite(oneSource(t, assigned("orders", named...), reader(elements...)).fsys(nil), "sp", flinkstate.Rewrite{})
	refused, ok := errors.AsType[*flinkstate.RewriteError](err)
	if !ok || len(refused.Problems) != 1000 || len(err.Error()) > 2000 || !strings.HasSuffix(err.Error(), "; and 990 more") {
		t.Errorf("got %d bytes: %.100s", len(err.Error()), err)
	}
}

// Segments of files that subtasks share become files in the new directory, which is
// self-contained.
func TestPartsOfFilesBecomeFilesOfTheNewSavepoint(t *testing.T) {
	a, atA := plainStream(split("orders", 0, 5, noStop))
	b, atB := plainStream(split("orders", 1, 6, noStop))
	other, atOther := plainStream([]byte("element"))
	j := oneSource(t, assigned("orders", 0, 1),
		merging(segment("file:/x/merged", 0, len(a)), listState{readerState, 0, atA}),
		merging(segment("file:/x/merged", len(a), len(b)), listState{readerState, 0, atB}),
		put(int8(17), 0, "file:/owned", "file:/shared", int8(1), int8(16)))
	j.operators = append(j.operators, jobOp{id: otherID, parallelism: 1, subtasks: []jobSubtask{
		{managed: handle(absolute("file:/x/deep/merged", len(other)), listState{"other", 0, atOther})},
	}})
	files := map[string][]byte{"sp/merged": append(append([]byte{}, a...), b...), "sp/deep/merged": other}
	p, err := flinkstate.PrepareRewrite(j.fsys(files), "sp", flinkstate.Rewrite{Next: ordersAt(t, 50, 60)}, flinkstate.WithPathMap(map[string]string{"file:/x": "sp"}))
	if err != nil {
		t.Fatal(err)
	}
	to := write(t, p)
	snap, err := flinkstate.ReadDir(to)
	if err != nil {
		t.Fatal(err)
	}
	if got := listed(snap.Sources[0].Partitions); got[0] != "orders-0@50" || got[1] != "orders-1@60" {
		t.Errorf("positions: %v", got)
	}
	is := contents(t, to)
	if len(is) != 4 || len(is["merged"]) != len(a) || len(is["1-merged"]) != len(b) || string(is["2-merged"]) != string(other) {
		t.Errorf("files: %d", len(is))
	}
}

// State that Flink 1.18.0 and 1.18.1 compressed without element offsets is rewritten with them.
func TestUnflushedStateIsWrittenFlushed(t *testing.T) {
	stream, at := unflushedStream(map[string][][]byte{readerState: {split("orders", 0, 5, noStop), split("orders", 1, 6, noStop)}}, readerState)
	j := oneSource(t, assigned("orders", 0, 1), handle(inline(stream), at...))
	p, err := flinkstate.PrepareRewrite(j.fsys(nil), "sp", flinkstate.Rewrite{Next: ordersAt(t, 50, 60, 70), Added: []offsetmap.TopicPartition{orders(2)}})
	if err != nil {
		t.Fatal(err)
	}
	snap, err := flinkstate.ReadDir(write(t, p))
	if err != nil {
		t.Fatal(err)
	}
	if got := listed(snap.Sources[0].Partitions); strings.Join(got, " ") != "orders-0@50 orders-1@60 orders-2@70" {
		t.Errorf("positions: %v", got)
	}
}

// In Flink 1.18.0 and 1.18.1, nothing shows where another state's elements begin in the stream.
// Those elements would be lost, even if the rewrite only adds a split.
func TestUnflushedStateThatSharesAStreamIsNotExtended(t *testing.T) {
	stream, at := unflushedStream(map[string][][]byte{readerState: {split("orders", 0, 5, noStop)}, "other": {{1, 2, 3}}}, readerState, "other")
	j := oneSource(t, assigned("orders", 0), handle(inline(stream), at...))
	_, err := flinkstate.PrepareRewrite(j.fsys(nil), "sp", flinkstate.Rewrite{Next: ordersAt(t, 5, 70), Added: []offsetmap.TopicPartition{orders(1)}})
	if expectRefused(t, err, flinkstate.FormNotWritten); err == nil || !strings.Contains(err.Error(), "FLINK-34063") {
		t.Errorf("got %v", err)
	}
}

// A caller that removes transactions first checks that they are committed, and can check only
// those that could be read.
func TestCommittablesThatWereNotReadAreNotLeftOut(t *testing.T) {
	good := sinkElement(1, uint32(0xb91f252c), 1, 1, sized(int16(7), int64(7), "tx-0"))
	j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
	j.operators = append(j.operators, jobOp{id: otherID, parallelism: 2, subtasks: []jobSubtask{
		{index: 0, managed: inState(committerState, good)},
		{index: 1, managed: inState(committerState, sinkElement(9))},
	}})
	_, err := flinkstate.PrepareRewrite(j.fsys(nil), "sp", flinkstate.Rewrite{Next: ordersAt(t, 9), WithoutCommittables: true})
	if expectRefused(t, err, flinkstate.FormNotWritten); err == nil || !strings.Contains(err.Error(), "part of the committer state could not be read") {
		t.Errorf("got %v", err)
	}
}

// Changing a file for one of its handles would also change it for the others, in any order of
// the handles.
func TestAFileOfSeveralHandlesIsNotChangedForOne(t *testing.T) {
	stream, at := plainStream(split("orders", 0, 5, noStop))
	for name, h := range map[string][]byte{"in the folder": relative("a", len(stream)), "elsewhere": absolute("file:/x/a", len(stream))} {
		for _, splitsFirst := range []bool{true, false} {
			states := [][]listState{{{readerState, 0, at}}, {{"other", 0, at}}}
			if !splitsFirst {
				states[0], states[1] = states[1], states[0]
			}
			j := oneSource(t, assigned("orders", 0), handle(h, states[0]...), handle(h, states[1]...))
			_, err := flinkstate.PrepareRewrite(j.fsys(map[string][]byte{"sp/a": stream}), "sp", flinkstate.Rewrite{Next: ordersAt(t, 9)}, flinkstate.WithPathMap(map[string]string{"file:/x": "sp"}))
			if expectRefused(t, err, flinkstate.FormNotWritten); err == nil || !strings.Contains(err.Error(), "referenced by several handles") {
				t.Errorf("%s, splits first %t: %v", name, splitsFirst, err)
			}
		}
	}
}

// A file from another location gets a name that is unused in the directory, even if its URI does
// not end in a name.
func TestFilesFromElsewhereGetNamesOfTheirOwn(t *testing.T) {
	a, atA := plainStream(split("orders", 0, 5, noStop))
	other, atOther := plainStream([]byte("element"))
	j := oneSource(t, assigned("orders", 0),
		handle(absolute("file:/x/deep/a", len(a)), listState{readerState, 0, atA}),
		handle(relative("a", len(other)), listState{"other", 0, atOther}),
		handle(absolute("file:/x/deep/b/.", len(other)), listState{"other", 0, atOther}))
	files := map[string][]byte{"sp/deep/a": a, "sp/a": other, "sp/deep/b": other}
	p, err := flinkstate.PrepareRewrite(j.fsys(files), "sp", flinkstate.Rewrite{Next: ordersAt(t, 50)}, flinkstate.WithPathMap(map[string]string{"file:/x": "sp"}))
	if err != nil {
		t.Fatal(err)
	}
	is := contents(t, write(t, p))
	if len(is) != 4 || string(is["a"]) != string(other) || string(is["state"]) != string(other) || len(is["1-a"]) != len(a) {
		t.Errorf("files: %d", len(is))
	}
}

func TestARewriteWithoutASelectorChangesAllSources(t *testing.T) {
	t.Parallel()
	const dir = "testdata/savepoints/flink-1.18-three-sources/savepoint"
	old, err := flinkstate.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	r := flinkstate.Rewrite{Next: nextOffsets{}}
	for _, src := range old.Sources {
		maps.Copy(r.Next, golden.Beyond(src, "").Next)
	}
	later := offsetmap.TopicPartition{Topic: "later"}
	r.Next[later], r.Added = next(t, 7), []offsetmap.TopicPartition{later}
	_, err = flinkstate.PrepareRewriteDir(dir, r)
	expectRefused(t, err, flinkstate.PartitionNotInState)

	r.Readers = map[string]string{later.Topic: old.Sources[1].OperatorID}
	p, err := flinkstate.PrepareRewriteDir(dir, r)
	if err != nil {
		t.Fatal(err)
	}
	is, err := flinkstate.ReadDir(write(t, p))
	if err != nil {
		t.Fatal(err)
	}
	for i, src := range old.Sources {
		want := moved(src, r)
		if i == 1 {
			want.Partitions = append(want.Partitions, offsetmap.Position{TopicPartition: later, Next: next(t, 7)})
		}
		same(t, "source "+src.OperatorID, want, is.Sources[i])
	}
}
