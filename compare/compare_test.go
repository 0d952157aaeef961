package compare_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

func TestMain(m *testing.M) {
	harness.Setup(6)
	goleak.VerifyTestMain(m)
}

// cluster is a broker in memory with a topic named orders.
type cluster struct {
	t       *testing.T
	broker  *kfake.Cluster
	options []kgo.Opt
	client  *kgo.Client
	admin   *kadm.Client
}

// bubble runs a parallel test on a virtual clock, so that a slow machine cannot use up a comparison's wait.
func bubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, test)
}

// inBubble does the same for a subtest.
func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { bubble(t, test) })
}

// start starts a cluster in a bubble. Its topic has the settings, and deletes only what the test expires.
func start(t *testing.T, partitions int32, settings ...string) *cluster {
	t.Helper()
	return startBroker(t, new(kfake.VirtualNetwork)).create(partitions, settings...)
}

// startBroker starts a cluster without topics. If network is nil, it listens on the loopback interface.
func startBroker(t *testing.T, network *kfake.VirtualNetwork, more ...kfake.Opt) *cluster {
	t.Helper()
	c := &cluster{t: t}
	if network != nil {
		more, c.options = append(more, kfake.ListenFn(network.Listen)), []kgo.Opt{kgo.Dialer(network.DialContext)}
	}
	var err error
	c.broker, err = fakekafka.NewCluster(append(more, kfake.NumBrokers(1), kfake.ClusterID(rand.Text()))...)
	check(t, err)
	t.Cleanup(c.broker.Close)
	c.options = slices.Clip(append(c.options, kgo.SeedBrokers(c.broker.ListenAddrs()...)))
	c.client, err = kgo.NewClient(append(c.options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableClientMetrics(), kgo.MetadataMinAge(10*time.Millisecond))...)
	check(t, err)
	t.Cleanup(c.client.Close)
	c.admin = kadm.NewClient(c.client)
	return c
}

func (c *cluster) create(partitions int32, settings ...string) *cluster {
	c.t.Helper()
	configs := map[string]string{}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		configs[key] = value
	}
	check(c.t, c.broker.CreateTopic("orders", partitions, configs))
	return c
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c *cluster) write(parts ...[]kgo.Record) *cluster {
	c.t.Helper()
	var all []*kgo.Record
	for _, r := range slices.Concat(parts...) {
		r.Topic = "orders"
		all = append(all, &r)
	}
	check(c.t, c.client.ProduceSync(c.t.Context(), all...).FirstErr())
	return c
}

// expire deletes the records of partition 0 below an offset.
func (c *cluster) expire(below int64) {
	c.t.Helper()
	offsets := kadm.Offsets{}
	offsets.AddOffset("orders", 0, below, -1)
	deleted, err := c.admin.DeleteRecords(c.t.Context(), offsets)
	check(c.t, errors.Join(err, deleted.Error()))
}

// epoch is an hour before the clock of a bubble starts.
var epoch = time.Date(1999, 12, 31, 23, 0, 0, 0, time.UTC)

func at(n int) time.Time { return epoch.Add(time.Duration(n) * time.Millisecond) }

// orders returns the records from..to-1 of an endless log.
func orders(from, to int) (log []kgo.Record) {
	for n := from; n < to; n++ {
		log = append(log, kgo.Record{
			Key: fmt.Append(nil, "key ", n%7), Value: fmt.Append(nil, "order ", n), Timestamp: at(n),
			Headers: []kgo.RecordHeader{{Key: "id", Value: fmt.Append(nil, n)}},
		})
	}
	return log
}

func changed(log []kgo.Record, change func(i int, r *kgo.Record)) []kgo.Record {
	log = slices.Clone(log)
	for i := range log {
		change(i, &log[i])
	}
	return log
}

func options(source, target *cluster) compare.Options {
	return compare.Options{Source: source.options, Target: target.options, Topics: map[string]string{"orders": "orders"}, Wait: 500 * time.Millisecond}
}

func run(t *testing.T, o compare.Options, want compare.Outcome) *compare.Report {
	t.Helper()
	if want == compare.Proven {
		o.Wait = time.Minute // longer than any passing fault of a test
	}
	r, err := compare.Run(t.Context(), o)
	if r == nil {
		t.Fatal(err)
	}
	wantErr := map[compare.Outcome]error{compare.Failed: compare.ErrFailed, compare.NotProven: compare.ErrNotProven, compare.Empty: compare.ErrNotProven}[want]
	if r.Outcome != want || !errors.Is(err, wantErr) {
		t.Fatalf("%s with the error %v, want %s: %+v", r.Outcome, err, want, r.Partitions)
	}
	return r
}

func TestCopies(t *testing.T) {
	t.Parallel()
	type log = []kgo.Record
	join := slices.Concat[log]
	rewritten := func(l log) log { return changed(l, func(_ int, r *kgo.Record) { r.Value = []byte("rewritten") }) }
	restamped := func(l log) log { return changed(l, func(i int, r *kgo.Record) { r.Timestamp = at(50_000 + i) }) }
	pings := changed(orders(0, 20), func(_ int, r *kgo.Record) { r.Key, r.Value, r.Headers = nil, []byte("ping"), nil })
	for _, tt := range []struct {
		name                       string
		source, target             log
		sourceStart, targetStart   int64
		since                      int
		ignore                     compare.Ignore
		outcome                    compare.Outcome
		copied, pending, duplicate int64
		faults                     []compare.Fault
		reason                     string
	}{
		{name: "other records precede the copy", source: orders(0, 100), target: orders(-3000, 100), outcome: compare.Proven, copied: 100},
		{name: "the source has expired further", source: orders(0, 100), sourceStart: 40, target: orders(0, 100), targetStart: 10, outcome: compare.Proven, copied: 60},
		{name: "both have expired alike", source: orders(0, 100), sourceStart: 40, target: orders(0, 100), targetStart: 40, outcome: compare.Proven, copied: 60},
		{name: "the target has expired further", source: orders(0, 200), target: orders(0, 200), targetStart: 150, outcome: compare.NotProven, copied: 50, reason: "the target begins at source offset 150"},
		{name: "since the target begins", source: orders(0, 200), target: orders(0, 200), targetStart: 150, since: 151, outcome: compare.Proven, copied: 49},
		{name: "a fault before since", source: orders(0, 100), target: join(orders(0, 5), orders(6, 100)), since: 50, outcome: compare.Proven, copied: 50},
		{name: "the copy lags", source: orders(0, 100), target: orders(0, 60), outcome: compare.NotProven, copied: 60, pending: 40, reason: "not on the target yet"},
		{name: "the copy has not reached since", source: orders(0, 100), target: orders(0, 30), since: 50, outcome: compare.NotProven, pending: 50},
		{
			name: "the copy began late", source: orders(0, 100), target: orders(1, 100), outcome: compare.Failed, copied: 99,
			faults: []compare.Fault{{Kind: "missing", Source: 0, Target: -1}}, reason: "the target begins at source offset 1",
		},
		{
			name: "one fault of each kind", source: orders(0, 100), outcome: compare.Failed, copied: 98, duplicate: 1,
			target: join(orders(-5, 10), orders(11, 31), orders(30, 50), rewritten(orders(50, 51)), orders(51, 70), orders(71, 72), orders(70, 71), orders(72, 100)),
			faults: []compare.Fault{
				{Kind: "missing", Source: 10, Target: -1},
				{Kind: "altered", Source: 50, Target: 55, Differs: []string{"value"}},
				{Kind: "reordered", Source: 70, Target: 76},
				{Kind: "duplicate", Source: 30, Target: 35},
			},
		},
		{
			name: "the first record is altered", source: orders(0, 100), target: join(orders(-5, 0), rewritten(orders(0, 1)), orders(1, 100)),
			outcome: compare.Failed, copied: 99, faults: []compare.Fault{{Kind: "altered", Source: 0, Target: 5, Differs: []string{"value"}}},
		},
		{
			name: "the first two records are swapped", source: orders(0, 100), target: restamped(join(orders(-1, 0), orders(1, 2), orders(0, 1), orders(2, 100))),
			ignore: compare.IgnoreTimestamp, outcome: compare.Failed, copied: 100, faults: []compare.Fault{{Kind: "reordered", Source: 0, Target: 2}, {Kind: "extra", Source: -1, Target: 0}},
		},
		{name: "new timestamps", source: orders(0, 100), target: restamped(orders(0, 100)), outcome: compare.Failed, reason: "altered"},
		{name: "new timestamps, ignored", source: orders(0, 100), target: restamped(orders(-3000, 100)), since: 20, ignore: compare.IgnoreTimestamp, outcome: compare.Proven, copied: 80},
		{name: "an old copy equals a lost record", source: pings, target: pings[:15], since: 15, ignore: compare.IgnoreTimestamp, outcome: compare.NotProven, copied: 5, reason: "equal records"},
		{name: "an expired record equals a lost one", source: pings, sourceStart: 15, target: pings[:15], ignore: compare.IgnoreTimestamp, outcome: compare.NotProven, copied: 5, reason: "equal records"},
		{
			name: "keys and headers are dropped", source: orders(0, 100), ignore: compare.IgnoreKey | compare.IgnoreHeaders, outcome: compare.Proven, copied: 100,
			target: changed(orders(0, 100), func(_ int, r *kgo.Record) { r.Key, r.Headers = nil, nil }),
		},
		{name: "an empty source proves nothing", target: orders(0, 5), outcome: compare.Empty},
	} {
		inBubble(t, tt.name, func(t *testing.T) {
			source, target := start(t, 1).write(tt.source), start(t, 1).write(tt.target)
			source.expire(tt.sourceStart)
			target.expire(tt.targetStart)
			o := options(source, target)
			if o.Ignore = tt.ignore; tt.since > 0 {
				o.Since = at(tt.since)
			}
			p := run(t, o, tt.outcome).Partitions[0]
			if p.Copied != tt.copied || p.Pending != tt.pending || p.Duplicates != tt.duplicate || !strings.Contains(p.Reason, tt.reason) {
				t.Errorf("%+v (%s), want %d copied, %d pending, %d duplicates and the reason %q", p.Counts, p.Reason, tt.copied, tt.pending, tt.duplicate, tt.reason)
			}
			if diff := cmp.Diff(tt.faults, p.Faults); tt.faults != nil && diff != "" {
				t.Errorf("faults (-want +got):\n%s", diff)
			}
		})
	}
}

func spread(log []kgo.Record, partitions int) []kgo.Record {
	return changed(log, func(i int, r *kgo.Record) { r.Partition = int32(i % partitions) })
}

func TestARepartitionedCopy(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 3).write(spread(orders(0, 90), 3))
		o := options(source, start(t, 2).write(spread(orders(0, 90), 2)))
		if r := run(t, o, compare.Failed); !strings.Contains(r.Partitions[2].Reason, "has no partition orders-2") {
			t.Errorf("the partition that the target lacks: %+v", r.Partitions[2])
		}
		o.Ignore = compare.IgnorePartition
		if r := run(t, o, compare.Proven); r.Copied != 90 {
			t.Errorf("%+v, want 90 copied", r.Counts)
		}
		o.Target = start(t, 2).write(spread(slices.Delete(orders(0, 90), 31, 32), 2)).options
		if diff := cmp.Diff([]compare.Fault{{Kind: "missing", Source: 10, Target: -1}}, run(t, o, compare.Failed).Partitions[1].Faults); diff != "" {
			t.Errorf("faults (-want +got):\n%s", diff)
		}
	})
}

func TestShardsCoverEachPartitionOnce(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := spread(orders(0, 70), 7)
		o := options(start(t, 7).write(log), start(t, 7).write(log))
		var seen []int32
		for o.Shards = 3; o.Shard < o.Shards; o.Shard++ {
			for _, p := range run(t, o, compare.Proven).Partitions {
				seen = append(seen, p.Partition)
			}
		}
		if slices.Sort(seen); !slices.Equal(seen, []int32{0, 1, 2, 3, 4, 5, 6}) {
			t.Errorf("the shards have the partitions %v", seen)
		}
		empty := 0
		for o.Shard, o.Shards = 0, 8; o.Shard < o.Shards; o.Shard++ {
			r, err := compare.Run(t.Context(), o)
			check(t, err)
			if r.Outcome == compare.Empty {
				empty++
			}
		}
		if empty != 1 {
			t.Errorf("%d of 8 shards are empty, want 1", empty)
		}
	})
}

func TestShardsAllPassOnlyIfOneIsProven(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		since      time.Duration // from now
		otherCopy  bool          // partition 1 has copied records
		wantPassed int
		wantError  string
	}{
		"the target has deleted every copy":      {wantPassed: 2, wantError: "the target is empty"},
		"every record is older than Since":       {since: time.Hour, otherCopy: true, wantError: "no record to compare"},
		"the target has the copies of one shard": {otherCopy: true, wantPassed: 3},
	} {
		inBubble(t, name, func(t *testing.T) {
			log := aged()[:50]
			if tt.otherCopy {
				log = append(log, changed(orders(0, 10), func(_ int, r *kgo.Record) { r.Partition = 1 })...)
			}
			target := start(t, 3, oneDay).write(log)
			target.expire(50)
			o := options(start(t, 3, oneWeek).write(log), target)
			if tt.since > 0 {
				o.Since = time.Now().Add(tt.since)
			}
			_, whole := compare.Run(t.Context(), o)
			if (whole == nil) != (tt.wantError == "") {
				t.Fatalf("without shards, the error is %v, want %q", whole, tt.wantError)
			}
			passed := 0
			for o.Shards = 3; o.Shard < o.Shards; o.Shard++ {
				_, err := compare.Run(t.Context(), o)
				if err == nil {
					passed++
				} else if !errors.Is(err, compare.ErrNotProven) || !strings.Contains(err.Error(), tt.wantError) {
					t.Errorf("shard %d has the error %v, want %q", o.Shard, err, tt.wantError)
				}
			}
			if passed != tt.wantPassed {
				t.Errorf("%d of 3 shards have passed, want %d", passed, tt.wantPassed)
			}
		})
	}
}

func TestALaggingCopyIsAwaited(t *testing.T) {
	bubble(t, func(t *testing.T) {
		target := start(t, 1).write(orders(0, 40))
		o := options(start(t, 1).write(orders(0, 100)), target)
		rest := orders(40, 100)
		o.Wait, o.Progress = time.Minute, func(p compare.Progress) {
			if p.Total != 100 || p.Done != p.Copied {
				t.Errorf("progress %+v", p)
			}
			if p.Copied == 40 {
				target.write(rest)
				rest = nil
			}
		}
		run(t, o, compare.Proven)
	})
}

func TestACheckpointOutlastsRetention(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 3000)), start(t, 1).write(orders(-10, 3000))
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.Proven)
		source.write(orders(3000, 3100)).expire(2990)
		target.write(orders(2995, 3100)).expire(3005)
		if r := run(t, o, compare.Proven); r.Copied != 3100 || r.Duplicates != 5 {
			t.Errorf("%+v, want 3100 copied and 5 duplicates", r.Counts)
		}

		source.write(orders(3100, 3200))
		target.write(orders(3100, 3150), orders(3151, 3200))
		for range 2 { // the fault is not forgotten
			if n, err := run(t, o, compare.Failed).WriteMissing(t.Context(), new(bytes.Buffer), o.Source); n != 1 || err != nil {
				t.Errorf("%d records were exported, with the error %v", n, err)
			}
		}
	})
}

func TestAGapNextToDeletedCopiesMayBeAnyOfThem(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10))
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.Proven)
		source.write(orders(10, 35))
		target.write(orders(15, 35)).expire(25)
		r := run(t, o, compare.Failed)
		if reason := r.Partitions[0].Reason; r.Missing != 5 || !strings.Contains(reason, "as early as source offset 10") {
			t.Errorf("%d are missing, with the reason %q; want 5, and where the loss may begin", r.Missing, reason)
		}
		if n, err := r.WriteMissing(t.Context(), new(bytes.Buffer), o.Source); n != 20 || err != nil {
			t.Errorf("%d records were exported, with the error %v; want all 20 that may be missing", n, err)
		}
	})
}

func TestRecordsThatExpireBetweenRunsAreNotProven(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10))
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.Proven)
		source.write(orders(10, 30)).expire(20)
		target.write(orders(20, 30))
		run(t, o, compare.NotProven)
		run(t, o, compare.NotProven)
	})
}

func TestWhatIsRefused(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target, other := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10)), start(t, 1)
		saved := options(source, target)
		saved.Checkpoint, saved.Since = filepath.Join(t.TempDir(), "progress.json"), at(5)
		run(t, saved, compare.Proven)
		notes := filepath.Join(t.TempDir(), "notes.txt")
		check(t, os.WriteFile(notes, []byte("notes"), 0o600))
		for want, change := range map[string]func(*compare.Options){
			"no topic is given":         func(o *compare.Options) { o.Topics = nil },
			"have the same target":      func(o *compare.Options) { o.Topics = map[string]string{"a": "c", "b": "c"} },
			"there is no shard 2 of 2":  func(o *compare.Options) { o.Shard, o.Shards = 2, 2 },
			"the source has no topic":   func(o *compare.Options) { o.Topics = map[string]string{"order": "orders"} },
			"of the same cluster":       func(o *compare.Options) { o.Target = o.Source },
			"was recreated, or is not":  func(o *compare.Options) { o.Target = other.options },
			"covers only the records":   func(o *compare.Options) { o.Since = time.Time{} },
			"with other ignored parts":  func(o *compare.Options) { o.Ignore = compare.IgnoreKey },
			"is not a checkpoint":       func(o *compare.Options) { o.Checkpoint = notes },
			"no such file or directory": func(o *compare.Options) { o.Checkpoint = filepath.Join(t.TempDir(), "a", "b") },
		} {
			o := saved
			change(&o)
			if r, err := compare.Run(t.Context(), o); r != nil || err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("the report %+v and the error %v, want only an error with %q", r, err, want)
			}
		}
	})
}

func TestFollowContinuesUntilAFault(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10))
		var copied []int64
		r, err := compare.Follow(t.Context(), options(source, target), 500*time.Millisecond, func(r *compare.Report) error {
			switch copied = append(copied, r.Copied); len(copied) {
			case 1:
				for _, c := range []*cluster{source, target} {
					_, err := c.admin.CreatePartitions(t.Context(), 1, "orders")
					check(t, err)
					c.client.PurgeTopicsFromClient("orders")
					c.write(spread(orders(10, 20), 2))
				}
			case 2:
				source.write(orders(20, 30))
				target.write(orders(21, 30))
			}
			return nil
		})
		if !errors.Is(err, compare.ErrFailed) || r.Missing != 1 || !slices.Equal(copied, []int64{10, 20, 29}) {
			t.Errorf("the rounds copied %v and ended with %v", copied, err)
		}
	})
}

func TestFollowOutlastsAnOutage(t *testing.T) {
	bubble(t, func(t *testing.T) {
		target := start(t, 1).write(orders(0, 10))
		var outcomes []compare.Outcome
		enough := errors.New("enough")
		_, err := compare.Follow(t.Context(), options(start(t, 1).write(orders(0, 10)), target), 100*time.Millisecond, func(r *compare.Report) error {
			switch outcomes = append(outcomes, r.Outcome); len(outcomes) {
			case 1:
				target.broker.ControlKey(int16(kmsg.DescribeConfigs), func(req kmsg.Request) (kmsg.Response, error, bool) {
					return req.ResponseKind(), nil, true // once, without the topic
				})
			case 3:
				return enough
			}
			return nil
		})
		if want := []compare.Outcome{compare.Proven, compare.NotProven, compare.Proven}; !errors.Is(err, enough) || !slices.Equal(outcomes, want) {
			t.Errorf("the rounds were %v and ended with %v, want %v", outcomes, err, want)
		}
	})
}

func TestAnInterruptedRunIsNotProven(t *testing.T) {
	bubble(t, func(t *testing.T) {
		o := options(start(t, 1).write(orders(0, 100)), start(t, 1).write(orders(0, 40)))
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		o.Wait, o.Progress = time.Minute, func(compare.Progress) { cancel() }
		if r, err := compare.Run(ctx, o); r == nil || !errors.Is(err, compare.ErrNotProven) || !errors.Is(err, context.Canceled) {
			t.Errorf("the report %+v and the error %v", r, err)
		}
	})
}

func TestMissingRecordsAreExported(t *testing.T) {
	bubble(t, func(t *testing.T) {
		o := options(start(t, 1).write(orders(0, 100)), start(t, 1).write(orders(0, 10), orders(40, 60), orders(61, 100)))
		var file bytes.Buffer
		n, err := run(t, o, compare.Failed).WriteMissing(t.Context(), &file, o.Source)
		check(t, err)
		var got []kgo.Record
		for line := range bytes.Lines(file.Bytes()) {
			var r kgo.Record
			check(t, json.Unmarshal(line, &r))
			if got = append(got, r); !r.Timestamp.Equal(at(int(r.Offset))) {
				t.Errorf("the offset does not match the timestamp: %s", line)
			}
		}
		same := func(a, b kgo.Record) bool {
			return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value) && cmp.Equal(a.Headers, b.Headers)
		}
		if n != 31 || !slices.EqualFunc(got, slices.Concat(orders(10, 40), orders(60, 61)), same) {
			t.Errorf("%d records were exported:\n%s", n, &file)
		}
	})
}

func TestARecordAfterTheYear9999IsExported(t *testing.T) {
	bubble(t, func(t *testing.T) {
		late := orders(1, 2)
		late[0].Timestamp = time.UnixMilli(1_800_000_000_000_000) // microseconds, given as milliseconds
		o := options(start(t, 1).write(orders(0, 1), late, orders(2, 3)), start(t, 1).write(orders(0, 1), orders(2, 3)))
		var file bytes.Buffer
		n, err := run(t, o, compare.Failed).WriteMissing(t.Context(), &file, o.Source)
		if err != nil || n != 1 || !bytes.Contains(file.Bytes(), []byte(`"timestamp":"+59009-`)) {
			t.Errorf("%d records were exported, with the error %v:\n%s", n, err, &file)
		}
	})
}
