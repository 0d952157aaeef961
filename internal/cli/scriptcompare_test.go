package cli

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func plantedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) > 2, "planted TOPIC-PARTITION TARGET-TOPIC N[=VALUE]...")
	topic, p := partition(ts, args[0])
	var copies []*kgo.Record
	for _, arg := range args[2:] {
		text, value, changed := strings.Cut(arg, "=")
		n := number(ts, text)
		r := numberedRecords(args[1], topic, p, n, n+1)[0]
		if changed {
			r.Value = []byte(value)
		}
		copies = append(copies, r)
	}
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).target.client.ProduceSync(ctx, copies...).FirstErr())
}

// compactedCommand makes a target topic compacted, and runs the target's cleaner.
func compactedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1, "compacted TARGET-TOPIC")
	ctx, cancel := within()
	defer cancel()
	target := stageOf(ts).target
	_, err := kadm.NewClient(target.client).AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact")}}, args[0])
	ts.Check(err)
	target.Compact()
}

func mirrorCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "mirror NAME FILE")
	settings := map[string]string{}
	for text := range strings.Lines(ts.ReadFile(args[1])) {
		key, value, _ := strings.Cut(strings.TrimSpace(text), "=")
		settings[key] = value
	}
	body, err := json.Marshal(settings)
	ts.Check(err)
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).put(ctx, args[0], "config", body))
}

// readOnlyCommand must run while no connector copies, because it sees the requests of every client.
func readOnlyCommand(ts *testscript.TestScript, neg bool, args []string) {
	var mu sync.Mutex
	var seen []kmsg.Key
	for _, c := range []*side{stageOf(ts).source, stageOf(ts).target} {
		c.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
			key := kmsg.Key(req.Key())
			if m, ok := req.(*kmsg.MetadataRequest); ok && m.AllowAutoTopicCreation {
				key = kmsg.CreateTopics
			}
			mu.Lock()
			defer mu.Unlock()
			seen = append(seen, key)
			return nil, nil, false
		})
	}
	runbookCommand(ts, neg, args)
	mu.Lock()
	defer mu.Unlock()
	if !slices.Contains(seen, kmsg.Fetch) {
		ts.Fatalf("no fetch was seen, only %v", seen)
	}
	reads := []kmsg.Key{kmsg.ApiVersions, kmsg.Metadata, kmsg.ListOffsets, kmsg.Fetch, kmsg.DescribeConfigs, kmsg.OffsetForLeaderEpoch, kmsg.GetTelemetrySubscriptions}
	for _, key := range seen {
		if !slices.Contains(reads, key) {
			ts.Fatalf("a broker got a %s request", key.Name())
		}
	}
}
