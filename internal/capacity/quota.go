package capacity

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Quota is what each broker of a cluster lets the connector read or write.
type Quota struct {
	// BytesPerSecond is zero if the brokers show no quota.
	BytesPerSecond float64
	// IsHidden means that the brokers cannot, or will not, show their quotas.
	IsHidden bool
}

// Quotas are those of the connector's consumer and of its producer.
type Quotas struct{ Source, Target Quota }

// MayThrottle reports whether a broker may slow the connector down.
func (q Quotas) MayThrottle() bool { return q != Quotas{} }

// ReadQuotas reads the quotas of the connector's principals. Without a principal, only the default quotas are found.
func ReadQuotas(ctx context.Context, source, target kafkaread.Admin, sourcePrincipal, targetPrincipal string) Quotas {
	return Quotas{readQuota(ctx, source, sourcePrincipal, "consumer_byte_rate"), readQuota(ctx, target, targetPrincipal, "producer_byte_rate")}
}

// readQuota returns the quota that takes precedence. It leaves out those of named client ids and of addresses.
func readQuota(ctx context.Context, admin kafkaread.Admin, principal, key string) Quota {
	client, canAsk := admin.(interface {
		DescribeClientQuotas(context.Context, bool, []kadm.DescribeClientQuotaComponent) (kadm.DescribedClientQuotas, error)
	})
	if !canAsk {
		return Quota{}
	}
	if kafkaread.SupportOf(ctx, admin).LacksQuotas {
		return Quota{IsHidden: true}
	}
	all, err := client.DescribeClientQuotas(ctx, false, nil)
	if err != nil {
		return Quota{IsHidden: true}
	}
	_, user, _ := strings.Cut(principal, ":")
	const anyClient, anyUser = "client-id", "user"
	for _, wanted := range [][]string{{anyClient, "user=" + user}, {"user=" + user}, {anyClient, anyUser}, {anyUser}, {anyClient}} {
		for _, quota := range all {
			i := slices.IndexFunc(quota.Values, func(v kadm.ClientQuotaValue) bool { return v.Key == key })
			if i >= 0 && slices.Equal(partsOf(quota.Entity), wanted) {
				return Quota{BytesPerSecond: quota.Values[i].Value}
			}
		}
	}
	return Quota{}
}

// partsOf returns the sorted parts of an entity, as TYPE=NAME. A default has only its type.
func partsOf(entity kadm.ClientQuotaEntity) (parts []string) {
	for _, part := range entity {
		if part.Name == nil {
			parts = append(parts, part.Type)
		} else {
			parts = append(parts, part.Type+"="+*part.Name)
		}
	}
	slices.Sort(parts)
	return parts
}

// ReviewQuotas warns of each quota that allows less than twice the rate.
func (l *Load) ReviewQuotas(config map[string]string, q Quotas) (found []offsetmap.Finding) {
	review := func(side, key string, quota Quota, brokers int, codec string) {
		rate := quota.BytesPerSecond * float64(max(min(brokers, l.Partitions), 1)) / l.bytes(codec)
		if quota.BytesPerSecond > 0 && rate < 2*l.highRate() {
			found = append(found, finding(offsetmap.Warn, side+"-quota",
				"the %s's quota for the connector's user allows about %d records a second. The source receives about %d, and catching up needs twice that; "+
					"raise that user's %s, which is %.0f", side, About(rate), About(l.highRate()), key, quota.BytesPerSecond))
		}
	}
	review("source", "consumer_byte_rate", q.Source, l.SourceBrokers, l.Codec)
	review("target", "producer_byte_rate", q.Target, l.TargetBrokers, l.connector(config).codec)
	return found
}
