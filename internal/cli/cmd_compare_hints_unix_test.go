//go:build unix

package cli

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// brokerWith returns the address of a broker with 60 records in two partitions of a topic. The
// function change edits each record, and returns false to leave it out.
func brokerWith(t *testing.T, topic string, change func(n int, r *kgo.Record) bool) string {
	t.Helper()
	broker, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(2, topic))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var records []*kgo.Record
	for n := range 60 {
		r := &kgo.Record{
			Topic: topic, Partition: int32(n % 2), Key: fmt.Append(nil, n), Value: fmt.Appendf(nil, `{"id": %d}`, n),
			Timestamp: time.UnixMilli(1_700_000_000_000 + int64(n)), Headers: []kgo.RecordHeader{{Key: "trace", Value: fmt.Append(nil, "t", n)}},
		}
		if change == nil || change(n, r) {
			records = append(records, r)
		}
	}
	if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return broker.ListenAddrs()[0]
}

func TestTheCommandOfACauseProvesTheCopy(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, topic string
		change      func(n int, r *kgo.Record) bool
		cause, hint string // the hint ends with these words
	}{
		{"a kcat pipe", "orders", func(n int, r *kgo.Record) bool {
			r.Key, r.Headers, r.Timestamp, r.Partition = nil, nil, time.Now(), int32(n/30)
			return true
		}, "another partitioner", "--topic orders --ignore key,headers,timestamp,partition --wait 1s"},
		{"a prefix, JSON and a header whose name needs quotes", "source.orders", func(_ int, r *kgo.Record) bool {
			r.Value, r.Headers = bytes.ReplaceAll(r.Value, []byte(" "), nil), append(r.Headers, kgo.RecordHeader{Key: `it's, "$x"`})
			return true
		}, "the copy is in the topic", `--target-prefix source. --equal-json --ignore '"header:it'\''s, ""$x"""' --wait 1s`},
		{"a late start", "orders", func(n int, _ *kgo.Record) bool { return n > 20 }, "the earlier records are not on the target", "--since 2023-11-14T22:13:20.021Z --wait 1s"},
		{"base64 headers", "orders", func(_ int, r *kgo.Record) bool {
			r.Headers[0].Value = base64.StdEncoding.AppendEncode(nil, r.Headers[0].Value)
			return true
		}, "set the connector's header.converter", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			stdout, stderr, status := typeIn(t, fmt.Sprintf("compare --source %s --target %s --topic orders --wait=1s --resume %s",
				brokerWith(t, "orders", nil), brokerWith(t, tt.topic, tt.change), filepath.Join(t.TempDir(), "progress.json")))
			_, hint, hinted := strings.Cut(strings.TrimSpace(stderr), "\nhint: ")
			if status < 7 || !strings.Contains(stdout, tt.cause) || hinted != (tt.hint != "") || !strings.HasSuffix(hint, tt.hint) {
				t.Fatalf("status %d, want the cause %q and the hint %q:\n%s%s", status, tt.cause, tt.hint, stdout, stderr)
			}
			if !hinted {
				return
			}
			if !strings.Contains(hint, "drop --resume") || strings.Contains(hint, "--since") != strings.Contains(hint, "leaves out 21 of 60 source offsets") {
				t.Errorf("the hint does not say what it leaves out: %s", hint)
			}
			_, command, _ := strings.Cut(hint, "run: "+program.Name+" ")
			words, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+command).Output()
			if err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			args := append(strings.Split(strings.TrimSpace(string(words)), "\n"), "--wait=1m") // a loaded machine must not end it early
			if status := run(t.Context(), args, &out, &out); status != 0 {
				t.Errorf("%s exits with status %d:\n%s", command, status, &out)
			}
			if slices.Contains(args, "--equal-json") && (!strings.Contains(out.String(), "without the header") || !strings.Contains(out.String(), "JSON")) {
				t.Errorf("the verdict does not name what was ignored: %s", &out)
			}
		})
	}
}

func TestTheCommandOfACauseHasNoPasswordAndKeepsAConnectorsTopics(t *testing.T) {
	t.Parallel()
	f := compareFlags{flags: pflag.NewFlagSet("compare", pflag.ContinueOnError)}
	f.flags.StringSliceVar(&f.connect.URLs, "connect", nil, "")
	f.flags.StringSlice("topic", nil, "")
	f.flags.StringVar(&f.connector, "connector", "", "")
	if err := f.flags.Parse([]string{"--connect", "https://me:hunter2@connect:8083", "--connector", "my mirror"}); err != nil {
		t.Fatal(err)
	}
	f.given = flagsGiven(f.flags)
	r := &compare.Report{Partitions: []compare.Partition{{Topic: "b", Copied: 1}}}
	got := f.acceptingHint(r, compare.Options{Topics: map[string]string{"a": "a", "b": "b"}}, compare.Options{Topics: map[string]string{"a": "x.a", "b": "b"}})
	want := "export the password as CONNECT_PASSWORD, and run: " + program.Name + " compare --connect 'https://me:${env:CONNECT_PASSWORD}@connect:8083' --connector 'my mirror' --topic 'a=x.a,b'"
	if !strings.HasSuffix(got, want) {
		t.Errorf("the hint is %q, want it to end with %q", got, want)
	}
}

func TestTheCommandOfACauseReplacesAWrongPrefix(t *testing.T) {
	t.Parallel()
	f := compareFlags{flags: pflag.NewFlagSet("compare", pflag.ContinueOnError), given: givenFlags{"target-prefix": {"a"}}}
	f.flags.String("target-prefix", "", "")
	f.pattern = ".*"
	got := f.acceptingHint(&compare.Report{}, compare.Options{Topics: map[string]string{"x": "ax", "idle": "aidle"}}, compare.Options{Topics: map[string]string{"x": "a.x", "idle": "aidle"}})
	if want := "to compare with that copy, run: " + program.Name + " compare --target-prefix a."; got != want {
		t.Errorf("the hint is %q, want %q", got, want)
	}
}

func TestTheOutputSaysWhatSinceHides(t *testing.T) {
	t.Parallel()
	command := fmt.Sprintf("compare --source %s --target %s --topic orders --wait=1s", brokerWith(t, "orders", nil),
		brokerWith(t, "orders", func(n int, _ *kgo.Record) bool { return n%2 == 1 && n > 20 }))
	for flags, want := range map[string]string{
		"":                                  "note: --since is not suggested, because it would hide orders-0 offset 0\n",
		" --since 2023-11-14T22:13:20.059Z": "since 2023-11-14T22:13:20.059Z, 2 partitions (1 empty), ",
	} {
		if stdout, stderr, _ := typeIn(t, command+flags); !strings.Contains(stdout, want) {
			t.Errorf("want %q:\n%s%s", want, stdout, stderr)
		}
	}
}

func TestTheOlderCopiesOfAnotherCopierGetAHintInsteadOfAnExport(t *testing.T) {
	t.Parallel()
	target := brokerWith(t, "orders", func(n int, r *kgo.Record) bool {
		if n < 30 {
			r.Partition, r.Timestamp = 0, r.Timestamp.Add(time.Second)
		}
		return true
	})
	stdout, stderr, _ := typeIn(t, fmt.Sprintf("compare --source %s --target %s --topic orders --wait=1s", brokerWith(t, "orders", nil), target))
	if !strings.Contains(stdout, "only the older copies") || !strings.Contains(stderr, "give --since a time after that copier stopped") {
		t.Errorf("want the older copies as the cause, and a hint about --since:\n%s%s", stdout, stderr)
	}
}

func TestOlderCopiesInOtherPartitionsGetTheSameHint(t *testing.T) {
	t.Parallel()
	r := &compare.Report{
		Causes:     []compare.Cause{{Kind: compare.CauseOlderCopies, Topic: "orders"}, {Kind: compare.CauseOtherPartitioner, Topic: "stock"}, {Kind: compare.CauseNewTimestamps, Topic: "stock"}, {Kind: compare.CauseDroppedHeaders, Topic: "stock"}},
		Partitions: []compare.Partition{{Topic: "orders", Outcome: compare.Failed}, {Topic: "stock", Outcome: compare.Failed}},
	}
	if hint := new(app).nextAfter("compare", new(compareFlags).withHint(compare.ErrFailed, r, compare.Options{})); !strings.Contains(hint, "give --since") || !strings.Contains(hint, "--ignore partition,timestamp,key,headers") {
		t.Errorf("the hint is %q, want --since for the newer copies, and a check of the older ones for loss", hint)
	}
}

func TestOlderCopiesDoNotExplainTheFaultOfAnotherTopic(t *testing.T) {
	t.Parallel()
	if olderCopiesExplain(&compare.Report{
		Causes:     []compare.Cause{{Kind: compare.CauseOlderCopies, Topic: "orders"}},
		Partitions: []compare.Partition{{Topic: "orders", Outcome: compare.Failed}, {Topic: "payments", Outcome: compare.Failed}},
	}) {
		t.Error("want no hint about --since, which could hide the fault of payments")
	}
}

func TestAnOpenTransactionGetsAHint(t *testing.T) {
	t.Parallel()
	if hint := new(app).compareHint(errors.Join(compare.ErrNotProven, compare.ErrOpenTransaction)); !strings.Contains(hint, "longer --wait") {
		t.Errorf("the hint is %q, want a longer --wait", hint)
	}
}

func TestAHintOffersSinceOnlyIfItCanHelp(t *testing.T) {
	t.Parallel()
	for noSince, want := range map[string]bool{"": true, "it would leave no record to compare": false} {
		r := &compare.Report{
			Outcome: compare.NotProven, Unprovable: 1,
			Partitions: []compare.Partition{{Outcome: compare.NotProven, Unprovable: 1}},
		}
		if noSince != "" {
			r.Causes = []compare.Cause{{Kind: compare.CauseShorterRetention, NoSince: noSince}}
		}
		hint := new(app).compareHint(new(compareFlags).withHint(r.Err(), r, compare.Options{}))
		if !strings.Contains(hint, "rewind the copier") || strings.Contains(hint, "--since") != want {
			t.Errorf("the hint is %q, want a rewind, and --since: %t", hint, want)
		}
	}
}

func TestAFailedReadGetsNoHintAboutLag(t *testing.T) {
	t.Parallel()
	r := &compare.Report{Outcome: compare.NotProven, Partitions: []compare.Partition{{Outcome: compare.NotProven, Reason: "connection refused"}}}
	err := new(compareFlags).withHint(r.Err(), r, compare.Options{})
	if hint := new(app).compareHint(err); hint != "" || !errors.Is(err, compare.ErrNotProven) {
		t.Errorf("the error %v has the hint %q, want none", err, hint)
	}
}
