// Package probe sends the requests that a survey needs to brokers, and decodes their responses:
// settings, log sizes, the age of records, transactions, and the assignments of Connect workers.
// It judges nothing. preflight.Probe decides what to read and when, and stores the results in the
// released types.
package probe

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// Admin is the part of preflight.Admin that this package uses.
type Admin interface {
	kafkaread.Admin
	DescribeAllLogDirs(context.Context, kadm.TopicsSet) (kadm.DescribedAllLogDirs, error)
	DescribeTopicConfigs(context.Context, ...string) (kadm.ResourceConfigs, error)
	DescribeBrokerConfigs(context.Context, ...int32) (kadm.ResourceConfigs, error)
	DescribeProducers(context.Context, kadm.TopicsSet) (kadm.DescribedProducersTopics, error)
	DescribeTransactions(context.Context, ...string) (kadm.DescribedTransactions, error)
	ListTransactions(context.Context, []int64, []string) (kadm.ListedTransactions, error)
}
