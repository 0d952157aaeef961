package probe

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// UnfinishedStates lists the states of an unfinished transaction. Since Kafka 4.0, a coordinator
// can briefly report PrepareEpochFence.
var UnfinishedStates = []string{"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"}

var (
	// ErrNoTransactions is the reason why an old cluster says nothing about the owner or the state of a transaction.
	ErrNoTransactions = errors.New("brokers before Kafka 3.0 do not describe transactions")
	errNoProducers    = errors.New("brokers before Kafka 2.8 do not list producers")
)

// Producers lists the producers of the partitions (DescribeProducers, KIP-664). The set must not be empty.
func Producers(ctx context.Context, admin Admin, partitions kadm.TopicsSet) ([]kadm.DescribedProducer, error) {
	if kafkaread.SupportOf(ctx, admin).LacksProducers {
		return nil, errNoProducers
	}
	described, err := admin.DescribeProducers(ctx, partitions)
	described.EachPartition(func(p kadm.DescribedProducersPartition) { err = errors.Join(err, p.Err) })
	return described.SortedProducers(), err
}

// Transactions describes transactional ids. It leaves out an id that no coordinator knows.
func Transactions(ctx context.Context, admin Admin, ids []string) (kadm.DescribedTransactions, error) {
	if len(ids) == 0 { // kadm would describe all transactions
		return kadm.DescribedTransactions{}, nil
	}
	described, err := admin.DescribeTransactions(ctx, ids...)
	for id, d := range described {
		if d.Err == nil {
			continue
		}
		delete(described, id)
		if !errors.Is(d.Err, kerr.TransactionalIDNotFound) {
			err = errors.Join(err, fmt.Errorf("transactional id %s: %w", escape.Name(id), d.Err))
		}
	}
	return described, err
}

// TransactionsOf describes the transactional ids of the producers, which must be sorted.
func TransactionsOf(ctx context.Context, admin Admin, producers []int64) (kadm.DescribedTransactions, error) {
	if kafkaread.SupportOf(ctx, admin).LacksTransactions {
		return nil, ErrNoTransactions
	}
	listed, err := admin.ListTransactions(ctx, producers, nil)
	if err != nil { // even if only one coordinator failed: its producers would appear to have no owner
		return nil, fmt.Errorf("transactions of the producers: %w", err)
	}
	var ids []string
	for _, l := range listed.Sorted() {
		if _, asked := slices.BinarySearch(producers, l.ProducerID); asked { // brokers may ignore the filter
			ids = append(ids, l.TxnID)
		}
	}
	return Transactions(ctx, admin, ids)
}

// OpenOfSinks lists the unfinished transactions whose ids own matches, sorted by id. It leaves out
// the prepared ones, which must be sorted. If own is nil, it sends no request.
func OpenOfSinks(ctx context.Context, admin Admin, own func(id string) bool, prepared []string) ([]kadm.ListedTransaction, error) {
	if own == nil {
		return nil, nil
	}
	listed, err := admin.ListTransactions(ctx, nil, UnfinishedStates)
	var open []kadm.ListedTransaction
	for _, l := range listed.Sorted() {
		_, known := slices.BinarySearch(prepared, l.TxnID)
		if !known && own(l.TxnID) && slices.Contains(UnfinishedStates, l.State) { // brokers may ignore the filter
			open = append(open, l)
		}
	}
	return open, err
}
