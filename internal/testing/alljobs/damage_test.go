//go:build e2e && service

package alljobs

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// TestDamagedCopies requires the right verdict and a working repair where the evidence of a fault can disappear. Each
// scenario has its own connector, and also runs alone. The scenarios share one unclean election in each cluster,
// and continue in parallel after it.
func TestDamagedCopies(t *testing.T) {
	broker := lab.Properties{
		"default.replication.factor": "3", "offsets.topic.replication.factor": "3", "auto.leader.rebalance.enable": "false", "log.cleaner.backoff.ms": "500",
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
	}
	worker := lab.Properties{
		"scheduled.rebalance.max.delay.ms": "0", "offset.flush.timeout.ms": "2000",
		"config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
		"config.storage.replication.factor": "3", "offset.storage.replication.factor": "3", "status.storage.replication.factor": "3",
	}
	s := newSite(t, lab.Options{
		Worker: worker, OffsetFlushInterval: round,
		Users: map[string]string{"mm2": password, "flinkmm2": password}, Source: broker, Target: broker, ExtraNodes: 2,
	})
	t.Cleanup(s.holdServers) // a deferred call would come before the parallel scenarios
	elections := map[*lab.Broker]*election{s.Source: {}, s.Target: {}}
	for _, tt := range []struct {
		name string
		run  func(*scenario)
	}{
		{"lost state", (*scenario).loseState}, // it concerns every connector, so it comes first
		{"hidden topic", (*scenario).hideTopic},
		{"cleaner before the approval", (*scenario).cleanBeforeApproval},
		{"purged tombstones are written again", (*scenario).rewriteTombstones},
		{"purged tombstones are waived", (*scenario).waiveTombstones},
		{"truncated compacted source", (*scenario).truncateTable},
		{"connector that rewinds itself", (*scenario).rewindItself},
	} {
		t.Run(tt.name, func(t *testing.T) {
			own := *s.stage
			own.T = t
			tt.run(&scenario{&operator{stage: &own, site: s}, t.Parallel, elections})
		})
	}
	o := &operator{stage: s.stage, site: s}
	elections[s.Source].hold(o, s.Source, s.source)
	elections[s.Target].hold(o, s.Target, s.target)
}

// A scenario is an operator with a connector of its own.
type scenario struct {
	*operator
	// afterElections returns when the elections have been held.
	afterElections func()
	elections      map[*lab.Broker]*election
}

// An election truncates several topics of one cluster.
type election struct {
	topics []string
	writes []func(*operator)
}

func (e *election) hold(o *operator, broker *lab.Broker, cluster *kadm.Client) {
	if len(e.topics) == 0 {
		return
	}
	o.electUncleanly(broker, cluster, e.topics, func() {
		for i, topic := range e.topics {
			e.writes[i](o)
			o.Run(0, "-f", fileOf(topic), "watch", "--within", "2m")
		}
	})
}

// truncate returns when a cluster has lost what write has added to a topic, after it was copied and verified.
func (o *scenario) truncate(broker *lab.Broker, topic string, write func(*operator)) {
	e := o.elections[broker]
	e.topics = append(e.topics, topic)
	e.writes = append(e.writes, write)
	o.afterElections()
}

// gap is how many records a connector skips.
const gap = 50

func (o *scenario) loseState() {
	const name = "orders"
	o.startPlainCopy(name)
	o.skipGap(name)
	_, err := o.site.target.DeleteTopic(o.T.Context(), o.stateTopic())
	must(o.T, err)
	o.deleteState(name)
	o.wantUnproven(name)

	watcher := o.watchAt(o.site.metrics, directory, round, "--apply")
	await(o.T, "the gap to be found again", func() bool {
		o.load.write(partitions, name) // a comparison of only the new records would succeed
		return o.wantUnproven(name).exit == 7 || o.T.Failed()
	})
	watcher.stop()
	o.wantWatch(name, 7)
	o.followHints(name)
	o.wantProven(name)
	o.wantLacking(name, 0)
}

func (o *scenario) hideTopic() {
	const name, other = "audit", "audit-logins"
	for _, topic := range []string{name, other} {
		o.createOnBoth(topic)
		o.reassign(o.site.source, topic, 1) // only that broker accepts logins
		o.load.write(backlog, topic)
	}
	const jaas = `org.apache.kafka.common.security.plain.PlainLoginModule required username=%q password=%q;`
	o.Write("source.properties", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="+fmt.Sprintf(jaas, "flinkmm2", password))
	o.Write("secrets", "login="+fmt.Sprintf(jaas, "mm2", password))
	o.Run(0, "-f", fileOf(name), "init", "--start", "earliest", "--name", name, "--topic-pattern", "audit.*",
		"--source-bootstrap", o.Source.Login, "--source-properties", filepath.Join(o.Dir, "source.properties"),
		"--source-security", "sasl.jaas.config=${file:"+filepath.Join(o.Dir, "secrets")+":login}",
		"--target-bootstrap", o.Target.Bootstrap, "--connect", o.Worker.RESTURL)
	o.start(name)
	o.afterElections()
	o.skipGap(name)

	login := plain.Auth{User: "flinkmm2", Pass: password}.AsMechanism()
	own, err := kadm.NewOptClient(kgo.SeedBrokers(o.Source.Login), kgo.SASL(login))
	must(o.T, err)
	defer own.Close()
	awaitVisible := func(visible bool) {
		await(o.T, "the change of the ACLs", func() bool {
			topics, err := own.ListTopics(o.T.Context())
			return err == nil && topics.Has(name) == visible
		})
	}
	denial := kadm.NewACLs().Topics(name).Deny("User:flinkmm2").DenyHosts("*").Operations(kadm.OpAll)
	o.site.permit(o.T, denial)
	awaitVisible(false)
	if o.Run(lab.AnyStatus, "-f", fileOf(name), "watch", "--within", "10s").Status == 0 {
		o.T.Error("watch exits with status 0, want a failure while a topic with a gap is hidden")
	}
	hidden := o.want(7, name, "status")
	o.wantText(hidden, name+"-0")
	o.wantText(hidden, "cannot be seen")
	if draft := o.draftRepair(name); draft.Status == 0 || lab.ApprovalHint.MatchString(draft.Stderr) {
		o.T.Error("the repair is not refused while the topic is hidden")
	}

	_, err = o.site.source.DeleteACLs(o.T.Context(), denial)
	must(o.T, err)
	awaitVisible(true)
	o.want(7, name, "status")
	o.approve(name, "update", "--repair")
	o.wantProven(name)
	o.wantLacking(name, 0)
	o.wantLacking(other, 0)
}

func (o *scenario) cleanBeforeApproval() {
	const name = "prices"
	o.startTableCopy(name, "a=1 b=1 c=1")
	o.afterElections()
	o.stopByHand(name)
	o.put(name, "a=2 b=2 c=2 a=3")
	o.resumeBehindEnd(name, 0)
	for i := range 70 { // enough copies after the gap to show that it is no lag
		o.put(name, fmt.Sprintf("later-%d=%d", i, i))
	}
	o.wantWatch(name, 7)
	o.wantDifferentKeys(name, "a b c")

	digest := o.Digest(o.draftRepair(name))
	o.cleanSource(name, func(r *kgo.Record) bool { return string(r.Key) == "a" && string(r.Value) == "2" })
	o.want(0, name, "update", "--repair", "--by", "li", "--approve", digest)
	o.wantProven(name)
	o.wantDifferentKeys(name, "")
}

// deletedKeys are the keys whose tombstones the target loses.
const deletedKeys = "a b c d e f g"

// loseTombstones truncates a target, and lets the source purge the lost tombstones. It returns the refusal of the repair.
func (o *scenario) loseTombstones(name string) lab.Output {
	o.startTableCopy(name, "x=1 y=1 a=1 b=1 c=1 d=1 e=1 f=1 g=1")
	o.truncate(o.Target, name, func(o *operator) { o.put(name, deletedKeys+" y=2") })
	o.wantDifferentKeys(name, deletedKeys+" y")
	o.wantWatch(name, 7)
	o.cleanSource(name, func(r *kgo.Record) bool { return slices.Contains(strings.Fields(deletedKeys), string(r.Key)) })
	o.wantUnproven(name)
	refusal := o.want(3, name, "update", "--dry-run", "--repair")
	o.wantText(refusal, "connector/records-lost")
	o.wantText(refusal, "7 keys")
	return refusal
}

func (o *scenario) rewriteTombstones() {
	const name = "users"
	o.loseTombstones(name)
	o.put(name, deletedKeys)
	o.wantWatch(name, 7) // y still has its earlier value
	o.followHints(name)
	o.wantProven(name)
	o.wantDifferentKeys(name, "")
}

func (o *scenario) waiveTombstones() {
	const name = "devices"
	o.addWaivers(name, o.loseTombstones(name))
	o.approve(name, "update", "--repair")
	o.wantWatch(name, 0)
	o.want(0, name, "status")
	o.wantDifferentKeys(name, deletedKeys)
}

func (o *scenario) truncateTable() {
	const name = "stock"
	o.startTableCopy(name, "a=1 b=1")
	o.truncate(o.Source, name, func(o *operator) { o.put(name, "a=2 b") })
	o.put(name, "c=1")
	await(o.T, "the connector to rewind itself", func() bool { return o.table(o.Target, name)["c"] == "1" })
	o.wantDifferentKeys(name, "a b")
	o.wantWatch(name, 7)
	o.followHints(name)
	o.wantProven(name)
	o.wantDifferentKeys(name, "")
}

var namesTruncation = regexp.MustCompile(`truncated|new\s+leader`)

func (o *scenario) rewindItself() {
	const name = "sensors"
	o.startPlainCopy(name)
	o.truncate(o.Source, name, func(o *operator) { o.load.write(truncated, name) })
	if got := len(o.records(o.Source, name)); got != backlog {
		o.T.Fatalf("the source has %d records after the election, want %d", got, backlog)
	}
	o.load.write(3*truncated, name)
	await(o.T, "the connector to rewind itself", func() bool { return o.lacking(name) == 0 })
	o.wantProven(name)
	if out := o.want(0, name, "status"); !namesTruncation.MatchString(out.Stdout + out.Stderr) {
		o.T.Error("the status does not mention the truncation")
	}
	if draft := o.draftRepair(name); draft.Status != 0 || lab.ApprovalHint.MatchString(draft.Stderr) {
		o.T.Error("the repair has something to do, although no record is missing")
	}
	o.wantLacking(name, 0)
}

func (o *operator) createOnBoth(topic string) {
	createTopics(o.T, o.Source, topic)
	createTopics(o.T, o.Target, topic)
}

// startPlainCopy starts and verifies the copy of a new topic with a backlog.
func (o *operator) startPlainCopy(name string) {
	o.createOnBoth(name)
	o.load.write(backlog, name)
	o.initFromEarliest(name)
	o.start(name)
}

// startTableCopy starts and verifies the copy of a new compacted topic; see put.
func (o *operator) startTableCopy(name, words string) {
	o.createOnBoth(name)
	o.setTopicConfig(o.site.source, name, "cleanup.policy", "compact")
	o.setTopicConfig(o.site.target, name, "cleanup.policy", "compact")
	o.put(name, words)
	o.initFromEarliest(name)
	o.start(name)
}

func (o *operator) initFromEarliest(name string) {
	o.Run(0, append([]string{"-f", fileOf(name), "init", "--start", "earliest", "--name", name, "--topics", name}, o.clusterFlags()...)...)
}

// start creates the connector of a new copy, and verifies its first records.
func (o *operator) start(name string) {
	o.Edit(fileOf(name), "  urls:", "  flushTimeout: 2s\n  urls:")
	o.approve(name, "update")
	o.Run(0, "-f", fileOf(name), "watch", "--within", "2m")
}

// skipGap makes the connector of a topic's name skip records of partition 0, and lets watch find that.
func (o *operator) skipGap(name string) {
	o.stopByHand(name)
	o.load.write(gap*partitions, name)
	o.resumeBehindEnd(name, 0)
	o.load.write(backlog, name)
	await(o.T, "the records after the gap", func() bool { return o.lacking(name) <= gap })
	o.wantLacking(name, gap)
	o.Run(7, "-f", fileOf(name), "watch", "--within", "1m")
}

// cleanSource runs the source's cleaner until it has removed some records. The topic then has its default settings again.
func (o *operator) cleanSource(topic string, removes func(*kgo.Record) bool) {
	var defaults []kadm.AlterConfig
	for key, value := range map[string]string{"segment.ms": "100", "delete.retention.ms": "100", "min.cleanable.dirty.ratio": "0"} {
		o.setTopicConfig(o.site.source, topic, key, value)
		defaults = append(defaults, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: key})
	}
	writes := 0
	await(o.T, "the cleaner", func() bool {
		writes++
		o.put(topic, "filler="+strconv.Itoa(writes)) // only a write closes a segment
		return !slices.ContainsFunc(o.records(o.Source, topic), removes)
	})
	altered, err := o.site.source.AlterTopicConfigs(o.T.Context(), defaults, topic)
	must(o.T, err)
	must(o.T, altered[0].Err)
	await(o.T, "the last copy", func() bool { return o.table(o.Target, topic)["filler"] == strconv.Itoa(writes) })
}

// want runs a command on a migration. Unlike run, it lets the test continue after another exit status.
func (o *operator) want(status int, name string, command ...string) lab.Output {
	o.T.Helper()
	out := o.Run(lab.AnyStatus, append([]string{"-f", fileOf(name)}, command...)...)
	if out.Status != status {
		o.T.Errorf("%s exits with status %d, want %d", strings.Join(command, " "), out.Status, status)
	}
	return out
}

func (o *operator) wantWatch(name string, status int) {
	o.T.Helper()
	o.want(status, name, "watch", "--within", "1m")
}

func (o *operator) draftRepair(name string) lab.Output {
	o.T.Helper()
	return o.Run(lab.AnyStatus, "-f", fileOf(name), "update", "--dry-run", "--repair")
}

// wantProven requires that watch succeeds, and that the status then agrees.
func (o *operator) wantProven(name string) {
	o.T.Helper()
	o.wantWatch(name, 0)
	if s := o.status(name); s.exit != 0 || s.Stage != "proven" {
		o.T.Errorf("%s has status %d and the stage %q, want 0 and proven", name, s.exit, s.Stage)
	}
}

func (o *operator) wantUnproven(name string) status {
	o.T.Helper()
	s := o.status(name)
	if s.Stage == "proven" {
		o.T.Errorf("%s is proven, although its copy is damaged", name)
	}
	return s
}

// The rest of this file uses plain producers and consumers, and none of the product's code.

// put writes a record for each word to partition 0 of a source topic. "a=1" has a value, and "a" is a tombstone.
func (o *operator) put(topic, words string) {
	var records []*kgo.Record
	for word := range strings.FieldsSeq(words) {
		key, value, hasValue := strings.Cut(word, "=")
		r := &kgo.Record{Topic: topic, Key: []byte(key)}
		if hasValue {
			r.Value = []byte(value)
		}
		records = append(records, r)
	}
	must(o.T, o.load.producer.ProduceSync(o.T.Context(), records...).FirstErr())
}

// records reads a topic up to its end offsets. The last offset of each partition must have a record.
func (o *operator) records(broker *lab.Broker, topic string) (all []*kgo.Record) {
	ctx, cancel := context.WithTimeout(o.T.Context(), patience)
	defer cancel()
	c := client(o.T, broker, kgo.ConsumeTopics(topic))
	defer c.Close()
	ends, err := kadm.NewClient(c).ListEndOffsets(ctx, topic)
	must(o.T, err)
	must(o.T, ends.Error())
	unread := ends[topic]
	maps.DeleteFunc(unread, func(_ int32, end kadm.ListedOffset) bool { return end.Offset == 0 })
	for len(unread) > 0 {
		for r := range c.PollFetches(ctx).RecordsAll() {
			all = append(all, r)
			if r.Offset+1 >= unread[r.Partition].Offset {
				delete(unread, r.Partition)
			}
		}
		must(o.T, ctx.Err())
	}
	return all
}

// lacking counts the values of a source topic that the target does not have. Each order has another value.
func (o *operator) lacking(topic string) int {
	values := map[string]bool{}
	for _, r := range o.records(o.Source, topic) {
		values[string(r.Value)] = true
	}
	for _, r := range o.records(o.Target, topic) {
		delete(values, string(r.Value))
	}
	return len(values)
}

func (o *operator) wantLacking(topic string, want int) {
	o.T.Helper()
	got := o.lacking(topic)
	o.T.Logf("independent count of %s: the target lacks %d records", topic, got)
	if got != want {
		o.T.Errorf("the target of %s lacks %d records, want %d", topic, got, want)
	}
}

// table returns the latest value of each key that is not deleted.
func (o *operator) table(broker *lab.Broker, topic string) map[string]string {
	values := map[string]string{}
	for _, r := range o.records(broker, topic) {
		if r.Value == nil {
			delete(values, string(r.Key))
		} else {
			values[string(r.Key)] = string(r.Value)
		}
	}
	return values
}

// wantDifferentKeys requires that the tables of the two clusters differ in exactly these keys, which are sorted.
func (o *operator) wantDifferentKeys(topic, want string) {
	o.T.Helper()
	source, target := o.table(o.Source, topic), o.table(o.Target, topic)
	keys := maps.Clone(source)
	maps.Copy(keys, target)
	maps.DeleteFunc(keys, func(key, _ string) bool { return source[key] == target[key] })
	got := strings.Join(slices.Sorted(maps.Keys(keys)), " ")
	o.T.Logf("independent count of %s: %d keys on the source, %d on the target, and the keys %q differ", topic, len(source), len(target), got)
	if got != want {
		o.T.Errorf("the tables of %s differ in the keys %q, want %q", topic, got, want)
	}
}
