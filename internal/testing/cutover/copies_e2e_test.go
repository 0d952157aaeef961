//go:build e2e

package cutover

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
	"github.com/flinkmm2/flinkmm2/migration"
)

// realCopies checks the verdicts on copies that are easy to misjudge.
func realCopies(t *testing.T, stage Stage) {
	program := harness.Program(t)
	for name, test := range map[string]func(*pair){
		"cleaned target":        compactedTarget,
		"hidden offsets":        openSourceTransaction,
		"expired equal records": expiredEqualRecords,
		"rewound copier":        rewoundCopier,
		"late start":            lateStart,
		"trimmed target":        trimmedTarget,
		"MirrorMaker 1":         mirrorMaker1,
		"pipe":                  pipedCopy,
		"encoded headers":       base64Headers,
		"hot keys":              hotKeys,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(&pair{newTestEnv(t, stage), t, program})
		})
	}
}

// pair is two clusters, and the program that compares them.
type pair struct {
	*testEnv
	t       *testing.T
	program string
}

// The exit statuses of compare.
const (
	proven    = 0
	failed    = 7
	notProven = 8
)

// shortWait is for a comparison that must give up.
const shortWait = "--wait=10s"

// printed is what one run of the program printed, and its exit status.
type printed struct {
	t      *testing.T
	text   string
	status int
}

func (p *pair) run(args ...string) printed {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, p.program, args...)
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		must(p.t, err)
	}
	p.t.Logf("$ flinkmm2 %s\n%s", strings.Join(args, " "), out)
	return printed{p.t, string(out), cmd.ProcessState.ExitCode()}
}

func (p *pair) compare(topic string, flags ...string) printed {
	p.t.Helper()
	return p.run(append([]string{"compare", "--source", p.Source, "--target", p.Target, "--topic", topic}, flags...)...)
}

func (o printed) exits(statuses ...int) printed {
	o.t.Helper()
	if !slices.Contains(statuses, o.status) {
		o.t.Errorf("exit status %d, want one of %v", o.status, statuses)
	}
	return o
}

func (o printed) says(patterns ...string) printed {
	o.t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(o.text) {
			o.t.Errorf("the output does not match %q", pattern)
		}
	}
	return o
}

func (o printed) omits(pattern string) printed {
	o.t.Helper()
	if found := regexp.MustCompile(pattern).FindString(o.text); found != "" {
		o.t.Errorf("the output has %q, want no such advice", found)
	}
	return o
}

// followAdvice runs the command that the program has printed.
func (p *pair) followAdvice(o printed) printed {
	p.t.Helper()
	command := regexp.MustCompile("flinkmm2 (compare --[^`\n]*)").FindStringSubmatch(o.text)
	if command == nil {
		p.t.Fatal("the output has no command, want one that accepts the difference")
	}
	return p.run(strings.Fields(strings.ReplaceAll(command[1], "'", ""))...)
}

// newTopic creates a topic with one partition on both clusters.
func (p *pair) newTopic(name string, source, target map[string]*string) topicPartition {
	p.t.Helper()
	p.createPair(p.t, p.topic(name), 1, source, target)
	return topicPartition{Topic: p.topic(name)}
}

func (p *pair) send(to *kgo.Client, tp topicPartition, logs ...[]simcopy.Record) {
	p.t.Helper()
	must(p.t, to.ProduceSync(p.t.Context(), simulated(tp, slices.Concat(logs...))...).FirstErr())
}

func (p *pair) trim(admin *kadm.Client, tp topicPartition, below int64) {
	p.t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(tp.Topic, tp.Partition, below, -1)
	deleted, err := admin.DeleteRecords(p.t.Context(), offsets)
	must(p.t, err, deleted.Error())
}

// awaitCopied waits until the end offsets of the target topic add up to n.
func (p *pair) awaitCopied(topic string, n int64) {
	p.t.Helper()
	must(p.t, p.until(p.t.Context(), func() (bool, error) {
		ends, err := p.ends(p.t.Context(), topic)
		var sum int64
		for _, end := range ends {
			sum += end
		}
		return sum >= n, err
	}))
}

// awaitCleaned waits until the cleaner has left at most n records below the end offset.
func (p *pair) awaitCleaned(bootstrap string, tp topicPartition, end int64, n int) {
	p.t.Helper()
	must(p.t, p.until(p.t.Context(), func() (bool, error) {
		got, err := p.read(p.t.Context(), bootstrap, map[topicPartition]int64{tp: 0}, func(got map[topicPartition][]*kgo.Record) bool {
			return len(got[tp]) > 0 && got[tp][len(got[tp])-1].Offset == end-1
		})
		return len(got[tp]) <= n, err
	}))
}

// closesSegment is how much later a record must be to close a segment of [compactedTopics].
const closesSegment = int64(2 * time.Hour / time.Millisecond)

// events returns n different records with so many keys, a millisecond apart.
func events(n, keys int) []simcopy.Record {
	log := make([]simcopy.Record, n)
	for i := range log {
		log[i] = simcopy.Record{Key: fmt.Sprint("key-", i%keys), Value: fmt.Sprint("event-", i), Time: int64(i)}
	}
	return log
}

// readings returns n records of one device that has five states, with 50 records in each second.
func readings(n int) []simcopy.Record {
	r, log := rand.New(rand.NewPCG(1, 1)), make([]simcopy.Record, n)
	for i := range log {
		log[i] = simcopy.Record{Key: "device", Value: fmt.Sprint("state-", r.IntN(5)), Time: int64(i / 50 * 1000)}
	}
	return log
}

func without(log []simcopy.Record, from, to int) []simcopy.Record {
	return slices.Concat(log[:from], log[to:])
}

// The source keeps 1,001 events, and the target's cleaner leaves 51.
func compactedTarget(p *pair) {
	tp, log := p.newTopic("t", forever(), compactedTopics()), events(1000, 50)
	for _, c := range []*kgo.Client{p.source, p.target} {
		p.send(c, tp, log)
		p.send(c, tp, []simcopy.Record{{Key: "last", Value: "last", Time: closesSegment}})
	}
	p.awaitCleaned(p.Target, tp, 1001, 51)
	p.compare(tp.Topic, shortWait).exits(notProven).says("the target is compacted and the source is not", "--latest-values")
	p.compare(tp.Topic, "--latest-values").exits(proven).says("51 copied", "latest value")
}

// An open transaction hides all but the first record.
func openSourceTransaction(p *pair) {
	ctx, tp, log := p.t.Context(), p.newTopic("t", nil, nil), events(1000, 7)
	hanging, err := kgo.NewClient(append(clientOptions(p.Source), kgo.TransactionalID(tp.Topic), kgo.TransactionTimeout(10*time.Minute))...)
	must(p.t, err)
	defer hanging.Close()
	p.send(p.source, tp, log[:1])
	must(p.t, hanging.BeginTransaction())
	p.send(hanging, tp, log[1:2])
	p.send(p.source, tp, log[2:])
	p.send(p.target, tp, log[:1])
	p.compare(tp.Topic, shortWait).exits(notProven).says("open transaction", `\b999\b`)

	p.send(p.target, tp, log[1:])
	must(p.t, hanging.EndTransaction(ctx, kgo.TryCommit))
	p.compare(tp.Topic).exits(proven).says("1000 copied")
}

// The target still has the copies of expired records, which equal later ones.
func expiredEqualRecords(p *pair) {
	var letters []simcopy.Record
	for _, letter := range "ABACB" {
		letters = append(letters, simcopy.Record{Key: "k", Value: string(letter)})
	}
	for name, c := range map[string]struct {
		log     []simcopy.Record
		expired int
	}{
		"letters":  {letters, 2},
		"readings": {readings(3000), 1234},
		"replay":   {slices.Concat(events(600, 7), events(1000, 7)[400:]), 550},
	} {
		tp := p.newTopic(name, nil, nil)
		p.send(p.source, tp, c.log)
		p.send(p.target, tp, c.log)
		p.trim(p.admin.source, tp, int64(c.expired))
		p.compare(tp.Topic).exits(proven).says(fmt.Sprint(" ", len(c.log)-c.expired, " copied"))
	}
}

// The copier skipped records, and was then rewound to before the gap.
func rewoundCopier(p *pair) {
	log := events(8000, 7)
	for name, passes := range map[string][][]simcopy.Record{
		"after-1000": {log[7000:], log},
		"after-1100": {log[6900:], log},
		"after-6000": {log[2000:], log},
		"gap":        {log[:3000], log[3100:6000], log[2900:]},
	} {
		tp := p.newTopic(name, nil, nil)
		p.send(p.source, tp, log)
		p.send(p.target, tp, passes...)
		p.compare(tp.Topic).exits(proven).says("8000 copied")
	}
}

// Values repeat, the target sets its own timestamps, and the copy begins in the middle.
func lateStart(p *pair) {
	log, stamped := readings(2000), map[string]*string{"message.timestamp.type": new("LogAppendTime")}
	since := "--since=" + firstStamp.Add(time.Duration(log[1000].Time)*time.Millisecond).Format(time.RFC3339)
	whole, lossy := p.newTopic("whole", nil, stamped), p.newTopic("lossy", nil, stamped)
	p.send(p.source, whole, log)
	p.send(p.target, whole, log[1000:])
	p.compare(whole.Topic, since).exits(proven).says("1000 copied")

	p.send(p.source, lossy, log)
	p.send(p.target, lossy, without(log[1000:], 14, 17))
	p.compare(lossy.Topic, since, shortWait).exits(failed).says(`\b3 missing`)
}

// Five records are lost far from where the target begins.
func trimmedTarget(p *pair) {
	log, both := events(2000, 2000), map[string]*string{"cleanup.policy": new("compact,delete")}
	plain, compacted := p.newTopic("plain", nil, nil), p.newTopic("compacted", both, both)
	for _, tp := range []topicPartition{plain, compacted} {
		p.send(p.source, tp, log)
		p.send(p.target, tp, without(log, 1500, 1505))
		p.trim(p.admin.target, tp, 100)
	}
	p.compare(plain.Topic, shortWait).exits(failed).says(`\b5 missing`)
	p.compare(plain.Topic, shortWait, "--ignore=partition").exits(failed).says(`\b5 missing`)
	p.compare(compacted.Topic, shortWait).exits(failed).says(`\b5 missing`)
}

// spread creates a topic with three partitions, and deals 3,000 records out to the source's.
func (p *pair) spread(name string, change func(*kgo.Record)) (topic string, records []*kgo.Record) {
	p.t.Helper()
	topic = p.topic(name)
	p.createPair(p.t, topic, 3, nil, nil)
	records = simulated(topicPartition{Topic: topic}, events(3000, 300))
	for i, r := range records {
		r.Partition = int32(i % 3)
		change(r)
	}
	must(p.t, p.source.ProduceSync(p.t.Context(), records...).FirstErr())
	return topic, records
}

// MirrorMaker 1 loses nothing, but its producer chooses the partitions anew.
func mirrorMaker1(p *pair) {
	keyed, _ := p.spread("keyed", func(*kgo.Record) {})
	keyless, _ := p.spread("keyless", func(r *kgo.Record) { r.Key = nil })
	consumer, producer := filepath.Join(p.dir, "consumer.properties"), filepath.Join(p.dir, "producer.properties")
	must(p.t,
		os.WriteFile(consumer, fmt.Appendf(nil, "bootstrap.servers=%s\ngroup.id=%s\nauto.offset.reset=earliest\n", p.Source, p.prefix), 0o600),
		// With the default size, each keyless partition is one batch, and one run in 27 makes an exact copy.
		os.WriteFile(producer, fmt.Appendf(nil, "bootstrap.servers=%s\nbatch.size=1024\n", p.Target), 0o600))
	lab.StartProgram(p.t, lab.Program{
		Name: "mirror-maker-1",
		Args: []string{
			"-cp", filepath.Join(lab.Jars(p.t, lab.Newest3), "*"), "kafka.tools.MirrorMaker",
			"--consumer.config", consumer, "--producer.config", producer, "--include", keyed + "," + keyless,
		},
		Ready: func(string) bool { return true },
	})
	for _, topic := range []string{keyed, keyless} {
		p.awaitCopied(topic, 3000)
		o := p.compare(topic, shortWait).exits(failed, notProven).says("--ignore[ =]partition").omits("--since")
		p.followAdvice(o).exits(proven).says("3000 copied")
	}
}

// A pipe from one kcat to another keeps only the values.
func pipedCopy(p *pair) {
	topic, records := p.spread("t", func(r *kgo.Record) { r.Key = nil })
	copies := make([]*kgo.Record, len(records))
	for i, r := range records {
		copies[i] = &kgo.Record{Topic: topic, Partition: int32(i / 400 % 3), Value: r.Value}
	}
	must(p.t, p.target.ProduceSync(p.t.Context(), copies...).FirstErr())
	o := p.compare(topic, shortWait).exits(failed, notProven).says("--ignore[ =].*partition").omits("--since")
	p.followAdvice(o).exits(proven).says("3000 copied")
}

// The worker's default header converter writes the values of headers as base64.
func base64Headers(p *pair) {
	ctx, tp := p.t.Context(), p.newTopic("t", nil, nil)
	must(p.t, produce(ctx, p.source, tp, 0, 100))
	config := p.config([]string{tp.Topic})
	delete(config, "header.converter")
	defer p.stop(ctx)
	_, err := p.connect.Create(ctx, connectrest.CreateRequest{Name: p.connector, Config: config})
	must(p.t, err)
	p.awaitCopied(tp.Topic, 100)
	p.compare(tp.Topic, shortWait).exits(failed).says("base64", `header\.converter`).omits("--ignore[ =]header")
}

// The cleaners remove records of a few hot keys between the proofs of a cutover, on the target
// alone or on both sides.
func hotKeys(p *pair) {
	const keys, perRound = 53, 10 * 53
	one := p.newTopic("target-cleans", map[string]*string{"cleanup.policy": new("compact")}, compactedTopics())
	both := p.newTopic("both-clean", compactedTopics(), compactedTopics())
	m, plan := p.startFromZero(p.t, []string{one.Topic, both.Topic}, 1, 0)
	for round, log := range slices.Collect(slices.Chunk(events(3*perRound, keys), perRound)) {
		for i := range log {
			log[i].Time += int64(round) * closesSegment
		}
		end := int64(round+1) * perRound
		for _, tp := range []topicPartition{one, both} {
			p.send(p.source, tp, log)
			p.awaitCopied(tp.Topic, end)
		}
		p.awaitCleaned(p.Target, one, end, keys+perRound)
		p.awaitCleaned(p.Target, both, end, keys+perRound)
		p.awaitCleaned(p.Source, both, end, keys+perRound)
		if _, err := m.Watch(p.t.Context(), plan, migration.WatchOptions{Within: p.Patience}); err != nil {
			p.t.Errorf("round %d: the latest values agree, and Watch returned: %v", round, err)
		}
	}
}

// After the start, the old job runs again, and copies the records once more without their keys.
// The shared worker stores its offsets often, which the acceptance list waits for.
func TestASecondWriterOnARealWorker(t *testing.T) {
	const n = 5000
	p := &pair{testEnv: newTestEnv(t, stageOf(t, lab.DefaultVersion)), t: t}
	ctx, tp, log := t.Context(), p.newTopic("t", forever(), forever()), events(n+1, 7)
	m, plan := p.startFromZero(t, []string{tp.Topic}, 1, 0)
	p.send(p.source, tp, log[:n])
	p.awaitCopied(tp.Topic, n)
	again := simulated(tp, log[:n])
	for _, r := range again {
		r.Key = nil
	}
	must(t, p.target.ProduceSync(ctx, again...).FirstErr())
	p.send(p.source, tp, log[n:])
	p.awaitCopied(tp.Topic, 2*n+1)

	rounds, enough := 0, errors.New("enough")
	last, err := m.Follow(ctx, plan, migration.FollowOptions{Every: time.Second, For: 2 * time.Minute, Round: func(proof *migration.Proof, _ error) error {
		if proof.Copied <= n {
			return nil // the round has ended before the last record
		}
		if want := "another producer wrote 5000 target records"; !slices.Contains(proof.Limits(), want) {
			t.Errorf("a round has the limits %q, want %q", proof.Limits(), want)
		}
		if rounds++; rounds == 3 {
			return enough
		}
		return nil
	}})
	if !errors.Is(err, enough) {
		t.Fatalf("Follow ended after %d complete rounds with %v, want three rounds", rounds, err)
	}
	list, err := m.AcceptanceList(ctx, plan, migration.AcceptanceRequest{Proof: last, Between: time.Second})
	if list == nil {
		t.Fatal(err)
	}
	c := list.Points[slices.IndexFunc(list.Points, func(c migration.Criterion) bool { return c.ID == migration.AcceptOneWriter })]
	if c.State != migration.NotProven || !strings.Contains(strings.Join(c.Open, "\n"), "5000 records") {
		t.Errorf("the criterion is %+v, want it open because of 5000 records", c)
	}
}
