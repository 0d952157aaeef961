package capacity

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// jsonLoad has the records of make bench-copy.
func jsonLoad(partitions int, rate float64) *Load {
	return &Load{Partitions: partitions, Rate: rate, Codec: "lz4", RecordBytes: map[string]float64{noCodec: 485, "lz4": 117}}
}

func transactional(l *Load) *Load {
	l.IsTransactional = true
	return l
}

func configOf(settings map[string]Setting) map[string]string {
	config := map[string]string{}
	for key, setting := range settings {
		config[key] = setting.Value
	}
	return config
}

func TestTune_ChoosesTheTasksByTheLoad(t *testing.T) {
	atNight := jsonLoad(12, 0)
	atNight.DailyRate = 20_000
	for name, c := range map[string]struct {
		load    *Load
		choices Choices
		want    string
	}{
		"a quiet job":                {jsonLoad(12, 10), Choices{Parallelism: 4}, "4"},
		"a busy job":                 {jsonLoad(48, 5000), Choices{Parallelism: 4}, "12"},
		"a busy job at night":        {atNight, Choices{Parallelism: 4}, "12"},
		"few partitions":             {jsonLoad(6, 50_000), Choices{Parallelism: 4}, "6"},
		"a rate that needs more":     {jsonLoad(48, 150_000), Choices{Parallelism: 1}, "16"},
		"a number that is given":     {jsonLoad(48, 150_000), Choices{Tasks: 2}, "2"},
		"a quiet copy without a job": {jsonLoad(24, 10), Choices{}, "3"},
	} {
		if got := c.load.Tune(c.choices)[mm2config.KeyTasks].Value; got != c.want {
			t.Errorf("%s: got %s tasks, want %s", name, got, c.want)
		}
	}
}

func TestTune_ChoosesLargeTransactionsOnlyForTasksThatNeedThem(t *testing.T) {
	const small, large = "8100", "40000"
	hot := transactional(jsonLoad(12, 5000))
	hot.BusiestShare = 0.99
	for name, c := range map[string]struct {
		load *Load
		want string
	}{
		"plain workers":                {jsonLoad(12, 20_000), ""},
		"a quiet job":                  {transactional(jsonLoad(4, 10)), small},
		"three tasks for each subtask": {transactional(jsonLoad(12, 20_000)), small},
		"one task for each subtask":    {transactional(jsonLoad(4, 5000)), large},
		"a hot partition":              {hot, large},
		"a rate that needs them":       {transactional(jsonLoad(12, 100_000)), large},
	} {
		if got := c.load.Tune(Choices{Parallelism: 4})[keyPoll].Value; got != c.want {
			t.Errorf("%s: got polls of %q records, want %q", name, got, c.want)
		}
	}
}

func TestTune_FitsEveryLimitAndNeedsNoMoreTuning(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := jsonLoad(rapid.IntRange(1, 5000).Draw(t, "partitions"), rapid.SampledFrom([]float64{0, 100, 5000, 200_000}).Draw(t, "rate"))
		l.IsTransactional = rapid.Bool().Draw(t, "transactional")
		l.StarvesPartitions = rapid.Bool().Draw(t, "old source")
		limit := rapid.SampledFrom([]int{8000, 100_000, defaultLimit, 10 << 20, 100 << 20}).Draw(t, "limit")
		largest := rapid.IntRange(1, 5<<20).Draw(t, "largest")
		l.SourceBatch = map[string]int{"a": limit}
		l.TargetBatch = l.SourceBatch
		l.Largest = map[string]map[string]int{"a": {noCodec: largest, "lz4": largest, "gzip": largest, "zstd": largest}}
		config := configOf(l.Tune(Choices{
			Parallelism: rapid.IntRange(0, 32).Draw(t, "parallelism"), Codec: rapid.SampledFrom([]string{noCodec, "lz4"}).Draw(t, "codec"),
		}))
		c := l.connector(config)
		if c.batch > limit || c.buffer < c.request || c.request < max(largest, limit-12) || c.inFlight != 1 {
			t.Fatalf("got %+v, want batches within the limit, room for the largest record, and one request in flight", c)
		}
		if batches := c.buffer / c.batch; !l.isBusy() && batches < min(2*c.partitionsPerTask, mm2config.DefaultBufferMemory/defaultBatch) {
			t.Fatalf("got %+v, want no quiet partition to wait longer for a batch than with Kafka's defaults", c)
		}
		if again := l.Fit(config); !maps.Equal(again, config) {
			t.Fatalf("tuning %v again gives %v", config, again)
		}
	})
}

func TestReview_NamesTheSettingsThatEndItsFinding(t *testing.T) {
	released := map[string]string{mm2config.KeyTasks: "4", mm2config.KeyProducerCodec: "lz4", mm2config.KeyRequestSize: "16777216"}
	far := jsonLoad(12, 50_000)
	far.Distance = distant
	for name, c := range map[string]struct {
		load   *Load
		config map[string]string
		want   offsetmap.Severity
	}{
		"a released config":                 {jsonLoad(12, 50_000), released, offsetmap.Warn},
		"the same for a quiet job":          {jsonLoad(12, 100), released, offsetmap.Info},
		"Kafka's defaults":                  {jsonLoad(12, 12_000), map[string]string{mm2config.KeyTasks: "4"}, offsetmap.Warn},
		"a load that has grown":             {jsonLoad(12, 50_000), jsonLoad(12, 10).Fit(nil), offsetmap.Warn},
		"workers that became transactional": {transactional(jsonLoad(12, 20_000)), jsonLoad(12, 20_000).Fit(released), offsetmap.Warn},
		"a quiet copy on such workers":      {transactional(jsonLoad(12, 10)), jsonLoad(12, 10).Fit(nil), offsetmap.Info},
		"added topics":                      {jsonLoad(60, 2000), jsonLoad(1, 2000).Fit(nil), offsetmap.Info},
		"no compression, over a far link":   {far, configOf(far.Tune(Choices{Codec: noCodec})), offsetmap.Warn},
	} {
		found := c.load.Review(c.config)
		if len(found) != 1 || found[0].Severity != c.want {
			t.Errorf("%s: got %v, want one finding with the severity %s", name, found, c.want)
			continue
		}
		fixed := maps.Clone(c.config)
		_, members, _ := strings.Cut(found[0].Detail, "config: ")
		members, _, _ = strings.Cut(members, ";")
		if err := json.Unmarshal([]byte("{"+members+"}"), &fixed); err != nil || c.load.Review(fixed) != nil {
			t.Errorf("%s: after %s, got %v and %v, want no finding", name, members, c.load.Review(fixed), err)
		}
	}
}

func TestReview_AcceptsAGeneratedConfigBetweenNearbyClusters(t *testing.T) {
	l := jsonLoad(3, 50_000)
	if found := l.Review(configOf(l.Tune(Choices{Codec: noCodec}))); found != nil {
		t.Errorf("got %v, want no finding", found)
	}
}

func TestFit_KeepsWhatAConfigHasChosen(t *testing.T) {
	l := jsonLoad(12, 50_000)
	l.AllowsIdempotence = true
	for name, c := range map[string]struct {
		config    map[string]string
		key, want string
	}{
		"nothing":               {nil, keyAcks, "all"},
		"its own acks":          {map[string]string{keyAcks: "1"}, mm2config.KeyIdempotence, ""},
		"a request size":        {map[string]string{mm2config.KeyRequestSize: "16777216"}, mm2config.KeyBufferMemory, "16777216"},
		"a list of topics":      {map[string]string{"topics": `a\.b,c`, mm2config.KeyTasks: "4"}, mm2config.KeyBatchSize, "500000"},
		"a pattern":             {map[string]string{"topics": "a.*", mm2config.KeyTasks: "4"}, mm2config.KeyBatchSize, "131072"},
		"no producer overrides": {map[string]string{keyFetch: "1000000"}, mm2config.KeyBatchSize, ""},
	} {
		if got := l.Fit(c.config)[c.key]; got != c.want {
			t.Errorf("%s: %s is %q, want %q", name, c.key, got, c.want)
		}
	}
}

func TestHeap_CoversWhatRealTasksHold(t *testing.T) {
	l := jsonLoad(12, 50_000)
	for measuredMiB, config := range map[int64]map[string]string{
		4 * 350: {mm2config.KeyTasks: "4", mm2config.KeyProducerCodec: "lz4"},
		4 * 135: {mm2config.KeyTasks: "4"},
		150:     configOf(l.Tune(Choices{Parallelism: 4})),
	} {
		if got := l.Heap(config) >> 20; got < measuredMiB || got > 2*measuredMiB {
			t.Errorf("%v: got %d MiB, want between %d and twice that", config, got, measuredMiB)
		}
	}
}

func TestDuplicates_CoverAMinuteWithoutACommit(t *testing.T) {
	for rate, want := range map[float64]int64{0: 10_000, 100: 10_000, 1000: 70_000, 50_000: 4_000_000} {
		if got := jsonLoad(12, rate).Duplicates(); got != want {
			t.Errorf("at %.0f records a second, got %d, want %d", rate, got, want)
		}
	}
}

func TestObserve_ReadsTheRecordsAndTheBrokersLimits(t *testing.T) {
	for authorizer, allowsIdempotence := range map[string]bool{kafkaAuthorizers[2]: true, "org.example.OwnAuthorizer": false} {
		cluster, err := fakekafka.NewCluster(kfake.NumBrokers(2), kfake.BrokerConfigs(map[string]string{"authorizer.class.name": authorizer}))
		if err != nil {
			t.Fatal(err)
		}
		defer cluster.Close()
		if err := cluster.CreateTopic("a", 4, map[string]string{"max.message.bytes": "2000000"}); err != nil {
			t.Fatal(err)
		}
		options := []kgo.Opt{kgo.SeedBrokers(cluster.ListenAddrs()...)}
		client, err := kgo.NewClient(options[0], kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		var records []*kgo.Record
		for i := range 3600 { // one a second
			records = append(records, &kgo.Record{Topic: "a", Value: fmt.Appendf(nil, "%192d", i), Timestamp: time.Now().Add(time.Duration(i-3600) * time.Second)})
		}
		if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
		l, err := Observe(t.Context(), options, options, nil, []string{"a"})
		got := fmt.Sprintln(err, l.Partitions, About(l.Rate), l.BusiestShare, About(l.bytes(noCodec)), l.Codec, l.SourceBatch, l.TargetBrokers, l.AllowsIdempotence)
		if want := fmt.Sprintln("<nil> 4 1 1 200 zstd map[a:2000000] 2", allowsIdempotence); got != want {
			t.Errorf("got %swant %s", got, want)
		}
	}
}
