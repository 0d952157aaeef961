package verify

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
)

// This file finds a second copier among the other producers of a shared target topic.

// sampledRecords is how many of the newest records of a partition are searched for second copies.
const sampledRecords = 200

// IsCopiedTwice reports whether the last comparisons have shown a second copier of a topic.
func IsCopiedTwice(t *service.Topic) bool {
	return slices.ContainsFunc(t.Partitions(), func(partition int32) bool { return t.Partition(partition).Doubled >= doubledPasses })
}

// secondCopies estimates how many of a partition's newly copied records have arrived twice. It returns 0 for a few,
// because another producer's record can equal a copy by chance.
func (p *pass) secondCopies(ctx context.Context, t *service.Topic, partition int32, before, after statetopic.PartitionProgress, copied int64) int64 {
	duplicates := func(at statetopic.PartitionProgress) int64 {
		return at.Repeated + at.LaterRepeated - at.Excused - at.LaterExcused
	}
	if exact := duplicates(after) - duplicates(before); 4*exact >= copied {
		return exact
	}
	if copied > 0 && p.valuesArriveTwice(ctx, t, partition, before.Ledger.Settled()) {
		return copied
	}
	return 0
}

// valuesArriveTwice reports whether most new records of a partition, from an offset on, have their value on the target twice.
// The comparison takes the copies of a job for another producer's records if that job changes timestamps or partitions, or drops keys.
func (p *pass) valuesArriveTwice(ctx context.Context, t *service.Topic, partition int32, from int64) bool {
	if p.newest.topic != t.Name { // a pass takes one topic after another
		p.newest = topicSample{topic: t.Name}
		p.newest.target = readNewest(ctx, p.Target.Client, kgo.ReadCommitted(), t.Target)
		p.newest.source = readNewest(ctx, p.Source.Client, kafkaread.Level(service.IsolationOf(p.Effective())), t.Name)
	}
	var copied, twice int
	for value, originals := range p.newest.source {
		original := originals[0]
		if len(originals) > 1 || original.partition != partition || original.offset < from {
			continue
		}
		copies := collect.Without(p.newest.target[value], func(r sampledRecord) bool { return !r.mayCopy(original) })
		copied += min(len(copies), 1)
		if len(copies) > 1 {
			twice++
		}
	}
	return 2*twice > copied
}

// A topicSample has the newest records of a topic and of its target.
type topicSample struct {
	topic          string
	source, target recordsByValue
}

// recordsByValue holds records by the hash of their value.
type recordsByValue map[[sha256.Size]byte][]sampledRecord

type sampledRecord struct {
	partition    int32
	offset, time int64
	key          string
}

// mayCopy reports whether a record may be the copy of an original with the same value.
func (r sampledRecord) mayCopy(original sampledRecord) bool {
	keyFits := r.key == "" || r.key == original.key
	return keyFits && r.time >= original.time
}

// readNewest reads the newest records of each partition, except those without a value.
func readNewest(ctx context.Context, client *kgo.Client, isolation kgo.IsolationLevel, topic string) recordsByValue {
	all := recordsByValue{}
	var mu sync.Mutex
	logs := peek.Open(ctx, client, isolation, topic)[topic].Logs
	peek.Each(len(logs), func(i int) {
		records, _ := logs[i].Newest(ctx, sampledRecords) // the comparison reports a log that cannot be read
		mu.Lock()
		defer mu.Unlock()
		for _, r := range records {
			if value := sha256.Sum256(r.Value); len(r.Value) > 0 {
				all[value] = append(all[value], sampledRecord{logs[i].Partition, r.Offset, r.Timestamp.UnixMilli(), string(r.Key)})
			}
		}
	})
	return all
}
