package capacity

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

func adminOf(t *testing.T, isOld bool) *kadm.Client {
	t.Helper()
	cluster, err := fakekafka.NewCluster(kfake.NumBrokers(1), fakekafka.Offering(isOld))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(admin.Close)
	return admin
}

func TestReadQuotas_PrefersTheUsersOwnToTheDefault(t *testing.T) {
	t.Parallel()
	source, target := adminOf(t, true), adminOf(t, false)
	limit := func(user *string, bytes float64) kadm.AlterClientQuotaEntry {
		return kadm.AlterClientQuotaEntry{
			Entity: kadm.ClientQuotaEntity{{Type: "user", Name: user}}, Ops: []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: bytes}},
		}
	}
	if _, err := target.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{limit(nil, 50_000), limit(new("mm2"), 9000)}); err != nil {
		t.Fatal(err)
	}
	for principal, bytes := range map[string]float64{"User:mm2": 9000, "User:other": 50_000, "": 50_000} {
		want := Quotas{Source: Quota{IsHidden: true}, Target: Quota{BytesPerSecond: bytes}}
		if got := ReadQuotas(t.Context(), source, target, principal, principal); got != want {
			t.Errorf("the quotas of %q are %+v, want %+v", principal, got, want)
		}
	}
}

func TestReviewQuotas_WarnsBelowTwiceTheRate(t *testing.T) {
	t.Parallel()
	l := Load{Partitions: 2, Rate: 60, RecordBytes: map[string]float64{noCodec: 200}}
	found := l.ReviewQuotas(nil, Quotas{Source: Quota{BytesPerSecond: 24_000}, Target: Quota{BytesPerSecond: 9000}})
	if len(found) != 1 || !strings.Contains(found[0].Detail, "about 45 records") || !strings.Contains(found[0].Detail, "producer_byte_rate") {
		t.Errorf("the findings are %v, want one about the target's quota", found)
	}
}

func TestTune_FitsOldSourcesAndEventHubs(t *testing.T) {
	t.Parallel()
	l := Load{Partitions: 6, Codec: "lz4", StarvesPartitions: true, TargetRequest: eventHubsRequest}
	settings := l.Tune(Choices{Tasks: 2})
	if fetch, request := settings[keyFetch].Value, settings[mm2config.KeyRequestSize].Value; fetch != "3145728" || request != "1000000" {
		t.Errorf("fetch.max.bytes is %s and max.request.size is %s, want 3 MiB and 1 MB", fetch, request)
	}
}
