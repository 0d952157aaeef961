package kafkaread

import (
	"context"
	"runtime"
	"sync"
	"weak"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Support says how a cluster differs from the newest Kafka in the requests that we send. A cluster lacks
// what any of its brokers lacks. The zero value stands for a cluster that could not be asked.
type Support struct {
	// LacksQuotas means that there is no DescribeClientQuotas, as before Kafka 2.6.
	LacksQuotas bool
	// LacksProducers means that there is no DescribeProducers, as before Kafka 2.8.
	LacksProducers bool
	// LacksTransactions means that there is neither ListTransactions nor DescribeTransactions, as before Kafka 3.0.
	LacksTransactions bool
	// LacksLargestTimestamp means that ListOffsets cannot find the largest timestamp, as before Kafka 3.0.
	// Such a broker answers that question with its oldest record, and not with an error.
	LacksLargestTimestamp bool
	// CapsMinISR means that min.insync.replicas is capped at the number of replicas, as since Kafka 3.7.
	CapsMinISR bool
	// IsKnown means that every broker has answered.
	IsKnown bool
}

// IsBeforeKafka3 reports whether a broker is known to be older than Kafka 3.0.
func (s Support) IsBeforeKafka3() bool { return s.LacksTransactions }

// supports holds the complete answers, by a weak pointer to the client that has asked.
var supports sync.Map

// SupportOf returns what the brokers of a client support. It asks only once for each [*kadm.Client], and needs no ACL.
func SupportOf(ctx context.Context, admin Admin) Support {
	client, isKadm := admin.(*kadm.Client)
	if !isKadm {
		return askSupport(ctx, admin)
	}
	key := weak.Make(client)
	if known, found := supports.Load(key); found {
		s, _ := known.(Support)
		return s
	}
	s := askSupport(ctx, admin)
	if s.IsKnown {
		supports.Store(key, s)
		runtime.AddCleanup(client, func(key weak.Pointer[kadm.Client]) { supports.Delete(key) }, key)
	}
	return s
}

func askSupport(ctx context.Context, admin Admin) Support {
	client, canAsk := admin.(interface {
		ApiVersions(context.Context) (kadm.BrokersApiVersions, error)
	})
	if !canAsk {
		return Support{}
	}
	brokers, err := client.ApiVersions(ctx)
	isKnown := err == nil && len(brokers) > 0
	for _, b := range brokers {
		isKnown = isKnown && b.Err == nil
	}
	lacks := func(request kmsg.Key, version int16) bool {
		for _, b := range brokers {
			newest, has := b.KeyMaxVersion(request.Int16())
			if isMissing := !has || newest < version; isMissing && b.Err == nil {
				return true
			}
		}
		return false
	}
	return Support{
		LacksQuotas:           lacks(kmsg.DescribeClientQuotas, 0),
		LacksProducers:        lacks(kmsg.DescribeProducers, 0),
		LacksTransactions:     lacks(kmsg.DescribeTransactions, 0),
		LacksLargestTimestamp: lacks(kmsg.ListOffsets, 7),
		CapsMinISR:            isKnown && !lacks(kmsg.Produce, 10),
		IsKnown:               isKnown,
	}
}
