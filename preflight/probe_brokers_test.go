package preflight_test

import (
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// result returns how the check ended.
func result(t *testing.T, r preflight.Report, id string) preflight.Result {
	t.Helper()
	for _, one := range r.Results {
		if one.Check == id {
			return one
		}
	}
	t.Fatalf("%s was not made", id)
	return preflight.Result{}
}

// aged writes one record of the given age to payments-0, with C before the record.
func aged(t *testing.T, age time.Duration) *lab {
	t.Helper()
	l := newLab(t, setup{})
	l.write(l.from, "payments", 0, 1, time.Now().Add(-age))
	return l
}

func TestTheSourcesRetentionIsCountedDown(t *testing.T) {
	t.Parallel()
	const hour, day = time.Hour, 24 * time.Hour
	for name, c := range map[string]struct {
		age       time.Duration
		retention time.Duration
		want      string // findings other than those about the target
		says      string
	}{
		"over its age":              {8 * day, 7 * day, "block source/retention payments-0", "may be deleted at any moment"},
		"over its age in minutes":   {7*day - 10*time.Minute, 7 * day, "block source/retention payments-0", "within 1h0m0s"},
		"within the day":            {7*day - 5*hour, 7 * day, "warn source/retention payments", "within 1 d the first records from the cutover offset onward reach the age of retention.ms = 7 d: payments-0"},
		"late within the day":       {7*day - 20*hour, 7 * day, "warn source/retention payments", "within 1 d the first records from the cutover offset onward reach the age of retention.ms = 7 d: payments-0"},
		"later than a plan lives":   {7*day - 25*hour, 7 * day, "", "payments: the records from the cutover offset onward are retained for at least 1 d more"},
		"later than all that it is": {time.Minute, 30 * day, "", "payments: the records from the cutover offset onward are retained for at least 7 d more"},
		"shorter than the margins":  {time.Minute, 2 * hour, "warn source/retention payments", "within 1 d the first records from the cutover offset onward reach the age of retention.ms = 2h0m0s"},
		"no end":                    {900 * day, -time.Millisecond, "", `payments: cleanup.policy is "delete", retention.ms -1`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := aged(t, c.age)
			l.alter(l.probe.Source, "payments", "retention.ms", strconv.FormatInt(c.retention.Milliseconds(), 10))
			l.alter(l.probe.Target, "payments", "retention.ms", "-1")
			r := l.judge()
			var want []string
			text := strings.Join(result(t, r, "source/retention").Saw, "\n")
			if c.want != "" {
				if want = append(want, c.want); strings.HasPrefix(c.want, "block") { // the rollback window blocks too
					want = append(want, "block source/rollback-until payments-0")
				}
				text = found(r, "source/retention")[0].Detail
			}
			l.want(r, want...)
			if !strings.Contains(text, c.says) {
				t.Errorf("%q does not say %q", text, c.says)
			}
		})
	}
}

// A partition that was read to its end has nothing to lose, however old its records are.
func TestWhatWasReadHasNoCountdown(t *testing.T) {
	t.Parallel()
	l := aged(t, 30*24*time.Hour)
	l.question.Positions[2] = at("payments", 0, 1)
	l.want(l.judge())
}

func TestACompactedSourceHasNoCountdown(t *testing.T) {
	t.Parallel()
	l := aged(t, 30*24*time.Hour)
	for _, admin := range []preflight.Admin{l.probe.Source, l.probe.Target} {
		l.alter(admin, "payments", "cleanup.policy", "compact")
	}
	l.want(l.judge(), "warn source/compacted payments", "block source/compacted payments-0")
}

func TestCopiesThatTheTargetWouldDeleteAtOnceBlock(t *testing.T) {
	t.Parallel()
	l := aged(t, 3*24*time.Hour)
	l.alter(l.probe.Target, "payments", "retention.ms", "86400000")
	r := l.judge()
	l.want(r, "block target/retention payments-0", "warn target/retention payments")
	l.wantDetail(r.Findings[0], "from the cutover offset 0 to 1", "1 d", "their copies would be deleted immediately")

	l.alter(l.probe.Target, "payments", "message.timestamp.type", "LogAppendTime") // copies get new timestamps there
	l.want(l.judge(), "warn target/retention payments", "warn target/timestamp-type payments")
}

func TestTimestampLimitsOfTheTarget(t *testing.T) {
	t.Parallel()
	const before, after, difference = "message.timestamp.before.max.ms", "message.timestamp.after.max.ms", "message.timestamp.difference.max.ms"
	const day, none = "86400000", "9223372036854775807"
	for name, c := range map[string]struct {
		told map[string]string
		age  time.Duration
		c    int64 // of 1 record
		want string
		says string
	}{
		"none is told":                       {nil, 900 * 24 * time.Hour, 0, "", "from any time before to any time after"},
		"none is set":                        {map[string]string{before: none, after: none}, -time.Hour, 0, "", "from any time before to any time after"},
		"too old":                            {map[string]string{before: day, after: none}, 25 * time.Hour, 0, "block", "from the cutover offset 0 to 1 are older than message.timestamp.before.max.ms = 1 d"},
		"old enough":                         {map[string]string{before: day, after: none}, 23 * time.Hour, 0, "", "from 1 d before"},
		"too far ahead":                      {map[string]string{before: none, after: "3600000"}, -2 * time.Hour, 0, "block", "the source's record 0 has the timestamp"},
		"ahead and taken":                    {map[string]string{before: none, after: "3600000"}, -30 * time.Minute, 0, "", "to 1h0m0s after"},
		"too far ahead, before C":            {map[string]string{before: none, after: "3600000"}, -2 * time.Hour, 1, "block", "before the cutover offset 1"},
		"the old key":                        {map[string]string{difference: day}, 25 * time.Hour, 0, "block", "1 d"},
		"the old key ahead":                  {map[string]string{difference: day}, -25 * time.Hour, 0, "block", "1 d"},
		"both keys, the new one set":         {map[string]string{difference: "1000", before: day, after: day}, time.Hour, 0, "", "from 1 d before to 1 d after"},
		"both keys, the new one not set":     {map[string]string{difference: day, before: none, after: none}, 25 * time.Hour, 0, "block", "1 d"},
		"what is told is no number: unmade!": {map[string]string{before: "soon"}, time.Hour, 0, "block", `could not be checked: message.timestamp.before.max.ms is "soon"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			for _, admin := range []preflight.Admin{l.probe.Source, l.probe.Target} {
				l.alter(admin, "payments", "retention.ms", "-1")
			}
			l.write(l.from, "payments", 0, 1, time.Now().Add(-c.age))
			if c.c == 1 { // something to copy
				l.write(l.from, "payments", 0, 1, time.Now())
				l.question.Positions[2] = at("payments", 0, 1)
			}
			l.probe.Target = tieredAdmin{Client: l.probe.Target.(*kadm.Client), settings: c.told}
			r := l.judge()
			text := strings.Join(result(t, r, "target/timestamp-limits").Saw, "\n")
			if c.want != "" {
				got := found(r, "target/timestamp-limits")
				if len(got) == 0 || got[len(got)-1].Severity != offsetmap.Block || r.Err() == nil {
					t.Fatalf("got %v", r.Findings)
				}
				text = got[len(got)-1].Detail
			} else {
				l.want(r)
			}
			if !strings.Contains(text, c.says) {
				t.Errorf("%q does not say %q", text, c.says)
			}
		})
	}
}

func TestTheProducerMustTakeWhatTheSourceTook(t *testing.T) {
	t.Parallel()
	const key = "producer.override.max.request.size"
	l := newLab(t, setup{})
	for _, admin := range []preflight.Admin{l.probe.Source, l.probe.Target} {
		l.alter(admin, "orders", "max.message.bytes", "5242880")
	}
	r := l.judge()
	l.want(r, "warn target/max-message-bytes "+key)
	l.wantDetail(r.Findings[0], "is not set", "5242880", "1048576")
	l.set(key, "2097152")
	l.want(l.judge(), "block target/max-message-bytes "+key)
	l.set(key, "5242880")
	l.want(l.judge())
	l.set(key, "5242868") // 12 bytes of a batch are the broker's overhead
	l.want(l.judge())
	l.set(key, "5242867")
	l.want(l.judge(), "block target/max-message-bytes "+key)
	defer l.show(with(l.config, key, "5 MiB"))()
	if f := found(l.whole(), "target/max-message-bytes"); len(f) != 1 || !f[0].Unmade {
		t.Errorf("got %v", f)
	}
}

func TestATargetThatDeletesWhatTheSourceCompactsWarns(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.alter(l.probe.Source, "orders", "cleanup.policy", "compact")
	l.want(l.judge(), "warn source/compacted orders", "warn target/cleanup-policy orders")
	l.alter(l.probe.Target, "orders", "cleanup.policy", "compact,delete")
	l.want(l.judge(), "warn source/compacted orders", "warn target/cleanup-policy orders")
	l.alter(l.probe.Target, "orders", "retention.ms", "-1")
	l.want(l.judge(), "warn source/compacted orders")
	l.alter(l.probe.Source, "orders", "cleanup.policy", "compact,delete", "retention.ms", "-1")
	l.want(l.judge(), "warn source/compacted orders")
}

func TestAPartitionWithoutALeaderIsNamedWithItsBrokers(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	deny(l.target, kmsg.Metadata, "orders", 1, kerr.LeaderNotAvailable)
	r := l.judge()
	got := found(r, "target/partition-leaderless")
	if len(got) != 1 || got[0].Scope != "orders-1" || got[0].Acceptable != offsetmap.Never {
		t.Fatalf("got %v", r.Findings)
	}
	if saw := result(t, r, "target/partition-leaderless").Saw; !slices.Contains(saw, "orders: 2 partitions, 1 without a leader") {
		t.Errorf("saw %q", saw)
	}
}

// Settings that the brokers do not report never pass. Each check of settings blocks unless it
// is waived by name.
func TestChecksOfUnreadableSettingsCannotRun(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	failSettings(l.source, kerr.UnknownServerError, "")
	ofBoth := []string{"target/max-message-bytes", "target/cleanup-policy", "target/compression", "target/retention", "target/timestamp-type", "target/timestamp-limits", "target/min-insync-replicas"}
	couldNotRun := func(r preflight.Report) (ids []string) {
		for _, f := range r.Findings {
			if f.Unmade && f.Severity == offsetmap.Block {
				ids = append(ids, f.Check)
			}
		}
		slices.Sort(ids)
		return ids
	}
	want := append([]string{"source/compacted", "source/retention", "source/tiered"}, ofBoth...)
	slices.Sort(want)
	r := l.judge()
	if got := couldNotRun(r); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, f := range r.Findings {
		l.question.Acceptances = append(l.question.Acceptances, offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "ann", Reason: "asked the owners"})
	}
	if r := l.judge(); r.Err() != nil || len(r.Rows) != 3 {
		t.Errorf("accepted by name: %v", r.Err())
	}
}

func TestAMigrationThatCannotBeProvenForLackOfAnACLCannotBeWaived(t *testing.T) {
	t.Parallel()
	for _, side := range []string{"source", "target"} {
		l := newLab(t, setup{})
		failSettings(map[string]*kfake.Cluster{"source": l.source, "target": l.target}[side], kerr.TopicAuthorizationFailed, "orders")
		l.wantDeniedConfigs(side, "orders")
	}
}

// wantDeniedConfigs fails unless one finding blocks, gives the ACL, and survives a waiver.
func (l *lab) wantDeniedConfigs(side, topic string) {
	l.t.Helper()
	facts, question := l.observe(), l.question
	blocking := slices.DeleteFunc(preflight.Judge(facts, question).Findings, func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Block })
	if len(blocking) != 1 || blocking[0].Check != side+"/unknown" || blocking[0].Scope != topic {
		l.t.Fatalf("got %v, want %s/unknown for %s", blocking, side, topic)
	}
	l.wantDetail(blocking[0], "--add --allow-principal <PRINCIPAL> --operation DescribeConfigs --topic "+topic)
	question.Acceptances = []offsetmap.Acceptance{{Check: blocking[0].Check, Scope: topic, By: "ann", Reason: "asked the owners"}}
	if after := found(preflight.Judge(facts, question), side+"/unknown"); len(after) != 1 || after[0].Severity != offsetmap.Block {
		l.t.Errorf("the waiver leaves %v", after)
	}
}

func TestMinISRAboveTheReplicaCountBlocksOnlyBeforeKafka37(t *testing.T) {
	t.Parallel()
	for release, want := range map[*kversion.Versions][]string{
		kversion.V3_6_0(): {"block target/min-insync-replicas orders"},
		kversion.V3_7_0(): nil,
	} {
		l := newLab(t, setup{})
		advertise(l.target, release)
		l.alter(l.probe.Target, "orders", "min.insync.replicas", "2")
		l.want(l.judge(), want...)
	}
}

func TestTheCountdownCannotRunWithoutRecordAges(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	byTime := func(r kmsg.Request) bool {
		return r.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp > 0
	}
	l.source.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}, Topic: "orders", Partitions: []int32{0}, When: byTime, Err: kerr.KafkaStorageError, Count: -1})
	r := l.judge()
	l.want(r, "block source/retention orders-0", "block target/retention orders-0", "warn source/rollback-until")
	for _, f := range r.Findings[:2] {
		if !f.Unmade || !strings.Contains(f.Detail, "KAFKA_STORAGE_ERROR") {
			t.Errorf("%s, unmade %t", f, f.Unmade)
		}
	}
}

func TestTheSurveyOfAnUnknownClusterIsSkipped(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	dropConnections(l.target, kmsg.Metadata)
	r := l.judge()
	l.want(r, "block target/unknown")
	for _, id := range []string{"target/retention", "target/partition-leaderless", "target/other-writers", "source/still-written"} {
		if got := result(t, r, id); got.State != preflight.NotAsked {
			t.Errorf("%s: %s", id, got.State)
		}
	}
}

func TestEndOffsetsAreSampledTwice(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.Window = 0
	once := l.judge()
	l.want(once, "warn target/other-writers")
	l.wantDetail(found(once, "target/other-writers")[0], "not proven", "were sampled only once")
	for _, id := range []string{"source/still-written", "source/partitions-moved"} {
		if got := result(t, once, id); got.State != preflight.NotAsked {
			t.Errorf("one look shows movement: %+v", got)
		}
	}
	var end func()
	l.watch(time.Minute, func() {
		l.write(l.from, "orders", 0, 60, time.Now())
		l.write(l.from, "orders", 1, 60, time.Now())
		end = l.openOn(l.target, "audit", "payments", 0, 2) // kfake lists a producer while its transaction is open
	})
	r := l.judge()
	l.want(r, "info source/still-written orders", "block target/other-writers payments")
	l.wantDetail(found(r, "source/still-written")[0], "advanced by 120 in 1m0s, 2.0 per second: orders-0, orders-1")
	l.wantDetail(found(r, "target/other-writers")[0], "advanced by 2 in 1m0s", "payments-0", "list the producer ids ", "(epoch 0)")
	if saw := result(t, r, "target/other-writers").Saw; len(saw) != 1 || !strings.Contains(saw[0], "1m0s apart: 1 partition changed") {
		t.Errorf("saw %q", saw)
	}
	if r.Err() == nil {
		t.Error("another writer on the target does not block")
	}
	end()
	l.watch(time.Minute)
	r = l.judge()
	l.want(r)
	if got := result(t, r, "target/other-writers"); got.State != preflight.Passed {
		t.Errorf("%+v", got)
	}
}

func TestAWriterWithoutIdempotenceShowsOnlyInTheEndOffset(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	plain := l.connect(l.target, kgo.DisableIdempotentWrite())
	l.watch(time.Minute, func() { l.write(plain, "orders", 0, 1, time.Now()) })
	l.wantDetail(l.one("target/other-writers"), "no producer is listed")
}

// The wait for the group is long enough for all other samples too.
func TestOneWaitServesTheGroupAndTheEndOffsets(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.commit("orders", 0, 5)
	l.sampleTwice(time.Minute, func() { l.write(l.to, "orders", 0, 1, time.Now()) })
	l.probe.Calm, l.probe.Window = 0, 0 // only the group's window remains
	l.probe.Sleep = func(_ context.Context, d time.Duration) error {
		t.Errorf("the survey waits for another %s", d)
		return nil
	}
	r := l.judge()
	if f := found(r, "target/other-writers"); len(f) != 1 {
		t.Errorf("got %v", r.Findings)
	}
}

func TestAFailedSecondReadingDoesNotCountAsStable(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.watch(time.Minute, func() { deny(l.target, kmsg.ListOffsets, "orders", 0, kerr.KafkaStorageError) })
	r := l.judge()
	l.want(r, "block source/partitions-moved", "block source/still-written", "block target/other-writers")
	for _, f := range r.Findings {
		if !f.Unmade || !strings.Contains(f.Detail, "the second sample") {
			t.Errorf("%s, unmade %t", f, f.Unmade)
		}
	}
	stopped := errors.New("stopped")
	l = newLab(t, setup{})
	l.watch(time.Minute)
	l.probe.Sleep = func(context.Context, time.Duration) error { return stopped }
	if err := l.observe().Surroundings.Movement.Err(); !errors.Is(err, stopped) {
		t.Errorf("got %v", err)
	}
}

func TestPartitionsThatAreAddedMeanwhileAreNamed(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	brokerSurveyBreakages()["source/partitions-moved"](l)
	f := l.one("source/partitions-moved")
	l.wantDetail(f, "2 partitions were added within 1m0s: orders-2, orders-3")
	if f.Scope != "orders" || f.Severity != offsetmap.Block {
		t.Error(f)
	}
}

// Options that point to another cluster would give the ages of that cluster's records.
func TestAgesAreThoseOfTheSourceThatEverythingElseIsOf(t *testing.T) {
	t.Parallel()
	for says, options := range map[string]func(*lab) []kgo.Opt{
		"no client options for the source were given": func(*lab) []kgo.Opt { return nil },
		"connect to cluster target-1, but the source is source-1": func(l *lab) []kgo.Opt {
			return append(quick(), kgo.SeedBrokers(l.target.ListenAddrs()...))
		},
	} {
		l := newLab(t, setup{})
		l.probe.SourceOptions = options(l)
		f := found(l.whole(), "source/retention")
		if len(f) == 0 || !f[0].Unmade || !strings.Contains(f[0].Detail, says) {
			t.Errorf("got %v, want %q", f, says)
		}
	}
}

// alter sets a topic's settings, as pairs of key and value.
func (l *lab) alter(admin preflight.Admin, topic string, pairs ...string) {
	l.t.Helper()
	var changes []kadm.AlterConfig
	for i := 0; i < len(pairs); i += 2 {
		changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: pairs[i], Value: &pairs[i+1]})
	}
	done, err := admin.(*kadm.Client).AlterTopicConfigs(l.t.Context(), changes, topic)
	l.must(err)
	for _, one := range done {
		l.must(one.Err)
	}
}

// altered returns a breakage that changes a topic's setting. The fix restores the setting.
func altered(of func(*lab) preflight.Admin, topic, key, broken, sound string) breakage {
	return func(l *lab) func() {
		l.alter(of(l), topic, key, broken)
		return func() { l.alter(of(l), topic, key, sound) }
	}
}

// advertise makes the brokers answer ApiVersions as a release of Kafka does.
func advertise(c *kfake.Cluster, release *kversion.Versions) {
	c.ControlKey(int16(kmsg.ApiVersions), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		resp := req.ResponseKind().(*kmsg.ApiVersionsResponse)
		release.EachMaxKeyVersion(func(key, version int16) {
			resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: version})
		})
		return resp, nil, true
	})
}

func sourceOf(l *lab) preflight.Admin { return l.probe.Source }
func targetOf(l *lab) preflight.Admin { return l.probe.Target }

// watch makes the probe take two samples, over a window that takes no real time. The actions
// run during the window.
func (l *lab) watch(window time.Duration, between ...func()) {
	clock := &fastClock{}
	began := time.Now() // the samples are one window apart, however slow the machine is
	l.probe.Now, l.probe.Window = func() time.Time { return began.Add(clock.ahead) }, window
	l.probe.Sleep = func(ctx context.Context, d time.Duration) error {
		for _, action := range between {
			action()
		}
		return clock.Sleep(ctx, d)
	}
}

func (l *lab) write(to *kgo.Client, topic string, partition int32, n int, at time.Time) {
	l.t.Helper()
	for range n {
		l.must(to.ProduceSync(l.t.Context(), &kgo.Record{Topic: topic, Partition: partition, Value: []byte("v"), Timestamp: at}).FirstErr())
	}
}

// tieredAdmin is an admin client for brokers that report more topic settings than kfake does, and
// that have moved records to remote storage.
type tieredAdmin struct {
	*kadm.Client
	settings map[string]string
	local    int64 // where the logs on the leaders' disks begin, above 0
	noLocal  error // why no broker reports the local log start
}

func (a tieredAdmin) DescribeTopicConfigs(ctx context.Context, topics ...string) (kadm.ResourceConfigs, error) {
	described, err := a.Client.DescribeTopicConfigs(ctx, topics...)
	for i := range described {
		for key, value := range a.settings {
			described[i].Configs = append(described[i].Configs, kadm.Config{Key: key, Value: &value})
		}
	}
	return described, err
}

func (a tieredAdmin) ListLocalLogStartOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	listed, err := a.Client.ListLocalLogStartOffsets(ctx, topics...)
	if a.noLocal != nil {
		return nil, a.noLocal
	}
	if a.local > 0 {
		for _, partitions := range listed {
			for p, o := range partitions {
				o.Offset = a.local
				partitions[p] = o
			}
		}
	}
	return listed, err
}

func brokerSurveyBreakages() map[string]breakage {
	leaderless := func(of func(*lab) *kfake.Cluster) breakage {
		return func(l *lab) func() { return deny(of(l), kmsg.Metadata, "orders", 1, kerr.LeaderNotAvailable) }
	}
	written := func(of func(*lab) *kgo.Client) breakage {
		return func(l *lab) func() {
			l.watch(time.Minute, func() { l.write(of(l), "orders", 0, 3, time.Now()) })
			return func() { l.watch(time.Minute) }
		}
	}
	return map[string]breakage{
		"source/partition-leaderless": leaderless(func(l *lab) *kfake.Cluster { return l.source }),
		"target/partition-leaderless": leaderless(func(l *lab) *kfake.Cluster { return l.target }),
		"target/min-insync-replicas": func(l *lab) func() {
			advertise(l.target, kversion.V3_6_0())
			return altered(targetOf, "orders", "min.insync.replicas", "2", "1")(l)
		},
		"source/retention": altered(sourceOf, "orders", "retention.ms", "1800000", "-1"),
		"source/tiered": func(l *lab) func() {
			right := l.probe.Source
			l.probe.Source = tieredAdmin{Client: right.(*kadm.Client), settings: map[string]string{"remote.storage.enable": "true"}, local: 8}
			return func() { l.probe.Source = right }
		},
		"target/retention":         altered(targetOf, "orders", "retention.ms", "86400000", "604800000"),
		"target/timestamp-type":    altered(targetOf, "orders", "message.timestamp.type", "LogAppendTime", "CreateTime"),
		"target/max-message-bytes": altered(targetOf, "orders", "max.message.bytes", "1000", "1048588"),
		"target/cleanup-policy":    altered(targetOf, "orders", "cleanup.policy", "compact", "delete"),
		"target/compression":       altered(targetOf, "orders", "compression.type", "lz4", "producer"),
		"target/timestamp-limits": func(l *lab) func() {
			l.write(l.from, "orders", 0, 1, time.Now().Add(2*time.Hour))
			right := l.probe.Target
			l.probe.Target = tieredAdmin{Client: right.(*kadm.Client), settings: map[string]string{"message.timestamp.after.max.ms": "3600000"}}
			return func() { l.probe.Target = right }
		},
		"source/partitions-moved": func(l *lab) func() {
			l.watch(time.Minute, func() {
				added, err := l.probe.Source.(*kadm.Client).CreatePartitions(l.t.Context(), 2, "orders")
				l.must(err)
				l.must(added.Error())
			})
			return func() { l.watch(time.Minute) }
		},
		"source/still-written": written(func(l *lab) *kgo.Client { return l.from }),
		"target/other-writers": written(func(l *lab) *kgo.Client { return l.to }),
	}
}

func TestSettingsOfAllBrokersAreReadOrNone(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{brokers: 2})
	all, err := preflight.ReadBrokerSettings(t.Context(), l.probe.Source)
	if err != nil || len(all) != 2 {
		t.Errorf("of 2 brokers: %v, %v", all, err)
	}
	fix := dropConnections(l.source, kmsg.Metadata)
	all, err = preflight.ReadBrokerSettings(t.Context(), l.probe.Source)
	if all != nil || err == nil || !strings.Contains(err.Error(), "the brokers could not be listed") {
		t.Errorf("of a cluster that does not answer: %v, %v", all, err)
	}
	fix()
}

func TestTheSmallestSettingIsOfAllBrokers(t *testing.T) {
	t.Parallel()
	const key = preflight.KeyOffsetsRetention
	for name, c := range map[string]struct {
		of   []string
		want int64
		says string
	}{
		"the first":    {of: []string{"3", "5"}, want: 3},
		"the last":     {of: []string{"5", "3"}, want: 3},
		"nothing":      {of: []string{"0", "3"}, want: 0},
		"a negative":   {[]string{"3", "-1"}, -1, "broker 1 has offsets.retention.minutes = -1, which is negative"},
		"not a number": {[]string{"3", "x"}, 0, "broker 1: "},
		"no broker":    {nil, math.MaxInt64, "no broker was asked"},
	} {
		brokers := map[int32]preflight.Settings{}
		for i, value := range c.of {
			brokers[int32(i)] = preflight.Settings{key: value}
		}
		got, err := preflight.SmallestSetting(brokers, key)
		if got != c.want || (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %d, %v", name, got, err)
		}
	}
}

// An unset secret is known to have its default value.
func TestOnlyASecretThatIsSetIsUntold(t *testing.T) {
	t.Parallel()
	for source, want := range map[kmsg.ConfigSource]string{
		kmsg.ConfigSourceDefaultConfig:      "block",
		kmsg.ConfigSourceStaticBrokerConfig: "warn",
	} {
		l := newLab(t, setup{})
		admin := l.probe.Source.(*kadm.Client)
		l.grant(admin, allows("User:mm2", kadm.OpAll, "payments"))
		_, err := admin.DeleteACLs(t.Context(), allows(anonymous, kadm.OpAll, "*"))
		l.must(err)
		l.probe.Principals.Source = "User:mm2"
		l.probe.Source = settingOf{admin, kadm.Config{Key: "allow.everyone.if.no.acl.found", Sensitive: true, Source: source}}
		if f := found(l.whole(), "source/rights"); len(f) != 1 || string(f[0].Severity) != want {
			t.Errorf("%v: %v, want to %s", source, f, want)
		}
	}
}
