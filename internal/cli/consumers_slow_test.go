//go:build slow

package cli

import (
	"context"
	"fmt"
	"hash/crc32"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

// A usersJob copies the topic users, which has two partitions on the source. The group billing reads the copy.
type usersJob struct {
	*settest.Env
	t              *testing.T
	source, target *kgo.Client
	flink          *flinktest.Cluster
	keyless        bool // the source's records have no keys
}

const users = 100

func newUsersJob(t *testing.T, targetPartitions int32, cleanupPolicy string, worker ...connecttest.Option) *usersJob {
	t.Helper()
	j := &usersJob{Env: settest.Start(t, worker...), t: t}
	j.source = j.connect(j.Source)
	j.target = j.connect(j.Target)
	j.create(j.source, "users", 2, cleanupPolicy)
	j.create(j.target, "users", targetPartitions, cleanupPolicy)
	var committed kadm.Offsets
	committed.AddOffset("users", 0, 0, -1)
	j.must(kadm.NewClient(j.target).CommitAllOffsets(t.Context(), "billing", committed))
	return j
}

func (j *usersJob) must(err error) {
	j.t.Helper()
	if err != nil {
		j.t.Fatal(err)
	}
}

func (j *usersJob) connect(c *kfake.Cluster, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))...)
	j.must(err)
	j.t.Cleanup(client.Close)
	return client
}

func (j *usersJob) create(on *kgo.Client, topic string, partitions int32, cleanupPolicy string) {
	_, err := kadm.NewClient(on).CreateTopic(j.t.Context(), partitions, 1, map[string]*string{"cleanup.policy": &cleanupPolicy}, topic)
	j.must(err)
}

// write writes a value of each user to the source, or a tombstone.
func (j *usersJob) write(tombstones bool) {
	var records []*kgo.Record
	for n := range int32(users) {
		r := &kgo.Record{Topic: "users", Partition: n % 2}
		if !j.keyless {
			r.Key = fmt.Appendf(nil, "user-%d", n)
		}
		if !tombstones {
			r.Value = fmt.Appendf(nil, `{"id":%d}`, n)
		}
		records = append(records, r)
	}
	j.must(j.source.ProduceSync(j.t.Context(), records...).FirstErr())
}

// start runs the job until it has copied a value of each user. It is quiet from then on.
func (j *usersJob) start(change func(*kgo.Record) bool) {
	j.write(false)
	var err error
	j.flink, err = flinktest.NewCluster(j.t.Context(), flinktest.Config{
		Name: "users", Source: j.Source.ListenAddrs(), Target: j.Target.ListenAddrs(), Topics: []string{"users"},
		SavepointDir: "file://" + j.t.TempDir(), Change: change,
	})
	j.must(err)
	j.t.Cleanup(j.flink.Close)
	j.must(j.flink.CatchUp(j.t.Context()))
}

// run runs the program on a path in the set's directory, and requires an exit status.
func (j *usersJob) run(want int, path, command string) string {
	j.t.Helper()
	if strings.HasPrefix(command, "init ") {
		command += fmt.Sprintf(" --source-bootstrap %s --target-bootstrap %s --connect %s", j.Source.ListenAddrs()[0], j.Target.ListenAddrs()[0], j.Worker.URL)
	}
	out, errs, status := typeIn(j.t, "-f "+filepath.Join(j.Set.Dir, path)+" "+command)
	if status != want {
		j.t.Fatalf("%s: status %d, want %d:\n%s%s", command, status, want, out, errs)
	}
	return out + errs
}

// initAll writes the migration, fills in its attestations, and adds fields.
func (j *usersJob) initAll(fields string) (output string) {
	output = j.run(0, "", "init --all --flink "+j.flink.URL)
	const shared = "window: 20ms\nattest: {by: li, autoRestartOff: {value: true}, maxDuplicates: {value: 0}}\n"
	j.must(os.WriteFile(filepath.Join(j.Set.Dir, "shared.yaml"), []byte(shared), 0o600))
	j.Edit(filepath.Join(j.Set.Dir, "users", "migration.yaml"), "\nflink:\n", "\n"+fields+"\nflink:\n")
	return output
}

const waivesTheOrder = "accept: [{check: boundary/key-order, scope: users, reason: drained}]"

func hashesKeys(partitions uint32) func(*kgo.Record) bool {
	return func(r *kgo.Record) bool {
		r.Partition = int32(crc32.ChecksumIEEE(r.Key) % partitions)
		return true
	}
}

// submatches returns the first group of each match.
func submatches(pattern, text string) (all []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

func listedChanges(output string) []string {
	return submatches(`  - (.*)`, regexp.MustCompile(`Changes that consumers will see.*\n(  - .*\n)*`).FindString(output))
}

func TestEveryOutputListsTheSameChanges(t *testing.T) {
	t.Parallel()
	// The savepoint of this job has no transaction, like that of a quiet exactly-once job.
	inTransactions := func(j *usersJob) {
		sink := j.connect(j.Target, kgo.TransactionalID("sink"))
		j.must(sink.BeginTransaction())
		j.start(func(r *kgo.Record) bool {
			sink.Produce(j.t.Context(), &kgo.Record{Topic: r.Topic, Partition: r.Partition, Key: r.Key, Value: r.Value, Timestamp: r.Timestamp}, nil)
			return false
		})
		j.must(sink.Flush(j.t.Context()))
		j.must(sink.EndTransaction(j.t.Context(), kgo.TryCommit))
	}
	const groups = `.* Consumer groups: billing\.$`
	for name, c := range map[string]struct {
		partitions int32
		worker     []connecttest.Option
		start      func(*usersJob)
		fields     string
		want       []string
	}{
		"an exact copy into more partitions": {partitions: 4, start: func(j *usersJob) { j.start(nil) }},
		"exactly-once ends": {partitions: 2, start: inTransactions, want: []string{
			`^Warning: The job's exactly-once guarantee ends, because .* duplicates.*#copy-exactly-once` + groups,
		}},
		"exactly-once stays": {partitions: 2, start: inTransactions, worker: []connecttest.Option{connecttest.WithExactlyOnce()}, want: []string{
			`^Records will still arrive exactly once`,
		}},
		"keys are hashed": {partitions: 6, start: func(j *usersJob) { j.start(hashesKeys(6)) }, fields: waivesTheOrder, want: []string{
			`^Warning: Keys will move` + groups, `^Warning: Partitions 2 to 5 will get no more copies.*watermark.*idleness` + groups,
		}},
		"values are spread and get null members": {partitions: 8, start: func(j *usersJob) {
			j.keyless = true
			j.start(func(r *kgo.Record) bool {
				r.Partition = int32(crc32.ChecksumIEEE(r.Value) % 8)
				r.Value = append([]byte(`{"x":null,`), r.Value[1:]...)
				return true
			})
		}, want: []string{`^Warning: Partitions 2 to 7 will get no more copies.*watermark.*idleness` + groups, `null can be absent`, `^Each record`}},
		"keys are created": {partitions: 2, start: func(j *usersJob) {
			j.keyless = true
			j.start(func(r *kgo.Record) bool {
				r.Key = r.Value
				return true
			})
		}, want: []string{`^Warning: Records will have no key, because the job creates` + groups}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := newUsersJob(t, c.partitions, "delete", c.worker...)
			c.start(j)
			want := listedChanges(j.run(0, "../single/migration.yaml", "init --job users --flink "+j.flink.URL))
			if len(want) != len(c.want) {
				t.Fatalf("init lists %q, want %d changes", want, len(c.want))
			}
			wantInOutput(t, strings.Join(want, "\n"), c.want...)
			wantSame := func(where string, got []string) {
				if !slices.Equal(got, want) {
					t.Errorf("%s lists %q, want those of init: %q", where, got, want)
				}
			}
			wantSame("init --all", listedChanges(j.initAll(c.fields)))
			draft := j.run(0, "users", "cutover --dry-run")
			wantSame("the draft", listedChanges(draft))
			if strings.HasPrefix(name, "exactly-once") {
				wantInOutput(t, draft, `^observed +sinkGuarantee: exactly-once`)
			}
			draft = j.run(0, "", "cutover --dry-run")
			wantSame("the directory's draft", submatches(`all +consumers +(.*)`, draft))
			if out := j.run(0, "", "cutover --within 1s --by li --approve "+submatches(`draft (sha256:\w+)`, draft)[0]); strings.Contains(out, "new since the draft") {
				t.Errorf("want no new finding after the stop:\n%s", out)
			}
			report, err := os.ReadFile(filepath.Join(j.Set.Dir, "users", "state", "report.html"))
			j.must(err)
			section := regexp.MustCompile(`(?s)<section id="consumers".*?</section>`).Find(report)
			wantSame("the report", submatches(`<li>(.*)</li>`, html.UnescapeString(string(section))))
		})
	}
}

func TestKeysThatMoveInACompactedTargetNeedANewTopic(t *testing.T) {
	t.Parallel()
	j := newUsersJob(t, 5, "compact")
	j.start(hashesKeys(5))
	wantInOutput(t, j.initAll(waivesTheOrder), `^block +consumers/compacted-keys +users`)
	refusal := j.run(3, "users", "cutover --dry-run")
	if !strings.Contains(refusal, "#replace-a-compacted-topic-whose-keys-move") || strings.Contains(refusal, "accept:") || !j.flink.Running() {
		t.Fatalf("want a running job, and the procedure instead of a waiver:\n%s", refusal)
	}

	j.create(j.target, "users_v2", 2, "compact")
	j.run(0, "users-v2/migration.yaml", "init --start earliest --name users-v2 --topics users --rename users=users_v2")
	update := j.run(0, "users-v2", "update --dry-run")
	j.run(0, "users-v2", "update --by li --approve "+submatches(`(sha256:\w+)`, update)[0])
	j.flink.Cancel()
	j.write(true)

	// Compaction keeps the last record of each key in each partition.
	kept := map[string]bool{}
	reader := j.connect(j.Target, kgo.ConsumeTopics("users_v2"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for read := 0; read < 2*users; {
		fetches := reader.PollFetches(ctx)
		j.must(fetches.Err())
		for r := range fetches.RecordsAll() {
			read++
			kept[fmt.Sprintf("%s in partition %d", r.Key, r.Partition)] = r.Value != nil
		}
	}
	for key, hasValue := range kept {
		if hasValue {
			t.Errorf("the deleted key %s keeps its value", key)
		}
	}
}
