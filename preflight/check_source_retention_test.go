package preflight_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestRetentionBySizeIsCountedDown(t *testing.T) {
	t.Parallel()
	// 10 records, 5 of them unread, were written in the last hour. The rate is 10 offsets per
	// hour, whatever their size. A limit of N offsets therefore leaves N/10 hours, minus half an
	// hour for the unread records.
	for name, c := range map[string]struct {
		offsets int64
		old     bool
		want    string
		says    []string
		left    time.Duration
	}{
		"nothing is kept":              {0, false, "block source/retention payments-0:size,block source/rollback-until payments-0", []string{"retention.bytes is 0, and the 5 offsets", "they may be deleted at any moment"}, 0},
		"all that is unread goes":      {4, false, "block source/retention payments-0:size,block source/rollback-until payments-0", []string{"the 5 offsets from the cutover offset 5 onward take about ", "they may be deleted at any moment"}, 0},
		"all but what is unread goes":  {5, false, "block source/retention payments-0:size,block source/rollback-until payments-0", []string{"they may be deleted at any moment"}, 0},
		"within the hour":              {12, false, "block source/retention payments-0:size,block source/rollback-until payments-0", []string{"offsets per hour, the first of them will be deleted within 4"}, 42 * time.Minute},
		"within the day":               {105, false, "warn source/retention payments", []string{"at an estimated 10 offsets per hour, the first of them will be deleted within 10h", ": payments-0"}, 10 * time.Hour},
		"later":                        {1005, false, "", nil, 100 * time.Hour},
		"never, as nothing is written": {12, true, "", []string{"; nothing was written in the last 1h0m0s"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			written := time.Now()
			if c.old {
				written = written.Add(-2 * time.Hour)
			}
			l.write(l.from, "payments", 0, 10, written)
			l.question.Positions[2] = at("payments", 0, 5)
			for _, topic := range []string{"orders", "payments"} {
				l.alter(l.probe.Source, topic, "retention.ms", "-1")
				l.alter(l.probe.Target, topic, "retention.ms", "-1")
			}
			mean := l.sizeOf("payments", 0) / 10
			l.alter(l.probe.Source, "payments", "retention.bytes", strconv.FormatInt(mean*c.offsets, 10))
			r := l.judge()
			l.want(r, strings.FieldsFunc(c.want, func(r rune) bool { return r == ',' })...)
			for _, part := range c.says {
				if c.want == "" && !strings.Contains(fmt.Sprint(r.Results), part) {
					t.Errorf("it is not said: %q", part)
				} else if c.want != "" {
					l.wantDetail(found(r, "source/retention")[0], part)
				}
			}
			if c.left == 0 && c.want == "" {
				if !r.LatestStart.IsAbsent() {
					t.Errorf("a latest start of a log that does not grow: %v", r.LatestStart)
				}
				return
			}
			d, left := deadline(t, r.LatestStart)
			if left < c.left-2*time.Minute || left > c.left+2*time.Minute || d.Scope != "payments-0" || !d.Estimated {
				t.Errorf("%s left by %+v, want %s", left, d, c.left)
			}
		})
	}
}

// The record size can be estimated only from the records that are on disk.
func TestRetentionBySizeIsNotCountedDownWithoutARecordOnTheDisk(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		local int64
		fails error
		want  string
	}{
		"one of ten is on the disk": {local: 9},
		"none is":                   {local: 10, want: "deletes the records from the cutover offset onward: all records of the partition are in remote storage, and brokers do not report their size"},
		"nobody knows":              {fails: kerr.UnsupportedVersion, want: "deletes the records from the cutover offset onward: remote.storage.enable is true, but the leader's local log start offset is unknown: "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.probe.Source = tieredAdmin{Client: l.probe.Source.(*kadm.Client), settings: map[string]string{"remote.storage.enable": "true"}, local: c.local, noLocal: c.fails}
			l.alter(kadm.NewClient(l.from), "orders", "retention.bytes", "1000000000")
			r := l.judge()
			sized := slices.DeleteFunc(found(r, "source/retention"), func(f offsetmap.Finding) bool { return f.Scope != "orders:size" })
			if c.want == "" {
				if len(sized) > 0 || !strings.Contains(fmt.Sprint(r.Results), "orders-0: retention.bytes is 1000000000, and the 5 offsets from the cutover offset 5 onward take about "+strconv.FormatInt(5*l.sizeOf("orders", 0), 10)+" bytes") {
					t.Errorf("found %v, by %v", sized, r.Results)
				}
				return
			}
			if len(sized) != 1 || !sized[0].Unmade || !strings.Contains(sized[0].Detail, c.want) {
				t.Errorf("found %v, want that %s", r.Findings, c.want)
			}
			if d, _ := deadline(t, r.LatestStart); !strings.Contains(d.Unknown, "orders-0: retention.bytes is 1000000000: ") {
				t.Errorf("the deadline is %+v", d)
			}
		})
	}
}

// sizeOf returns the size that the broker reports for a source log.
func (l *lab) sizeOf(topic string, partition int32) int64 {
	l.t.Helper()
	of := kadm.TopicsSet{}
	of.Add(topic, partition)
	all, err := l.probe.Source.DescribeAllLogDirs(l.t.Context(), of)
	l.must(err)
	var size int64
	all.Each(func(d kadm.DescribedLogDir) {
		d.Topics.Each(func(p kadm.DescribedLogDirPartition) { size += p.Size })
	})
	return size
}

// The write rate during the survey is used if it is higher than the rate in the last hour.
func TestALogGrowsAsFastAsItDoesNow(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for name, c := range map[string]struct {
		written int
		passes  time.Duration
		want    string
	}{
		"as in the last hour":       {0, time.Minute, "at an estimated 10 offsets per hour"},
		"faster":                    {20, time.Minute, "at an estimated 1200 offsets per hour"},
		"a clock that stands still": {20, 0, "at an estimated 10 offsets per hour"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.write(l.from, "payments", 0, 10, now)
			l.question.Positions[2] = at("payments", 0, 5)
			l.alter(l.probe.Source, "payments", "retention.bytes", "1000000000")
			clock := now
			l.probe.Now, l.probe.Window = func() time.Time { return clock }, time.Minute
			l.probe.Sleep = func(context.Context, time.Duration) error {
				l.write(l.from, "payments", 0, c.written, now)
				clock = clock.Add(c.passes)
				return nil
			}
			if r := l.whole(); !strings.Contains(fmt.Sprint(r.Results), c.want) {
				t.Errorf("it is not said that it grows %s: %v", c.want, r.Results)
			}
		})
	}
}

func TestThePartitionThatRetentionBytesDeletesFirstIsNamed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ first, second int64 }{
		"the first":  {8, 4},
		"the second": {4, 8},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.question.Positions[0], l.question.Positions[1] = at("orders", 0, 10-c.first), at("orders", 1, 10-c.second)
			// 10 offsets per hour, and at most 95 offsets left.
			l.alter(l.probe.Source, "orders", "retention.bytes", strconv.FormatInt(10*l.sizeOf("orders", 0), 10))
			l.wantDetail(found(l.whole(), "source/retention")[0], "the 8 offsets from the cutover offset 2 onward take about", ": orders-0, orders-1")
		})
	}
}

// Only a log with a size limit needs to be measured.
func TestOnlyLogsThatSizeBoundsAreMeasured(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		settings []string
		asked    bool
	}{
		"deleted by size":     {[]string{"retention.bytes", "0"}, true},
		"deleted by age":      {[]string{"retention.bytes", "-1"}, false},
		"compacted, not less": {[]string{"cleanup.policy", "compact", "retention.bytes", "1000"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.alter(l.probe.Source, "orders", c.settings...)
			var asked atomic.Bool
			l.source.ControlKey(int16(kmsg.DescribeLogDirs), func(kmsg.Request) (kmsg.Response, error, bool) {
				l.source.KeepControl()
				asked.Store(true)
				return nil, nil, false
			})
			l.observe()
			if asked.Load() != c.asked {
				t.Errorf("asked %t", asked.Load())
			}
		})
	}
}

func compactionBreakages() map[string]breakage {
	return map[string]breakage{"source/compacted": altered(sourceOf, "orders", "cleanup.policy", "compact", "delete")}
}

func TestATombstoneThatMayBeGoneBeforeItIsCopiedBlocks(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		age    time.Duration
		policy string
		read   int64
		want   []string
	}{
		"younger than it is kept":   {23 * time.Hour, "compact", 0, []string{"warn source/compacted payments"}},
		"older":                     {25 * time.Hour, "compact", 0, []string{"warn source/compacted payments", "block source/compacted payments-0"}},
		"older, and deleted by age": {25 * time.Hour, "compact,delete", 0, []string{"warn source/compacted payments", "block source/compacted payments-0"}},
		"older, and read":           {25 * time.Hour, "compact", 1, []string{"warn source/compacted payments"}},
		"not compacted":             {25 * time.Hour, "delete", 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := aged(t, c.age)
			for _, admin := range []preflight.Admin{l.probe.Source, l.probe.Target} {
				l.alter(admin, "payments", "cleanup.policy", c.policy)
			}
			l.alter(l.probe.Source, "payments", "delete.retention.ms", "86400000")
			l.question.Positions[2] = at("payments", 0, c.read)
			r := l.judge()
			l.want(r, c.want...)
			if len(c.want) == 2 {
				l.wantDetail(r.Findings[0], "from offset 0 to 1 are older than delete.retention.ms = 1 d", "a tombstone in that range may already be removed")
			}
		})
	}
}

// The target topics of the intended config are checked even if the connector does not exist
// yet.
func TestTheTargetIsCheckedBeforeThereIsAConnector(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.must(l.client.Delete(t.Context(), connector))
	l.remove(l.target, "orders")
	l.create(l.target, "orders", 1)
	advertise(l.target, kversion.V3_6_0())
	l.alter(l.probe.Target, "payments", "min.insync.replicas", "2")
	if r := l.judge(); len(found(r, "target/partition-count")) > 0 {
		t.Errorf("nobody has said what the connector is to be: %v", r.Findings)
	}
	l.probe.Config = with(l.config, "name", connector)
	l.question.Config = l.probe.Config
	r := l.judge()
	for _, want := range []string{"connector/absent", "target/partition-count", "target/min-insync-replicas"} {
		if len(found(r, want)) != 1 {
			t.Errorf("no %s: %v", want, r.Findings)
		}
	}
}
