// Package fakekafka starts the brokers in memory that tests run on.
package fakekafka

import (
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// NewCluster is like [kfake.NewCluster], but its brokers request no client metrics (KIP-714),
// which is the default of real brokers. kfake requests all metrics. Each client then allocates a
// compressor of several megabytes, which is slow under the race detector.
func NewCluster(opts ...kfake.Opt) (*kfake.Cluster, error) {
	c, err := kfake.NewCluster(opts...)
	if err != nil {
		return nil, err
	}
	c.ControlKey(int16(kmsg.GetTelemetrySubscriptions), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		return &kmsg.GetTelemetrySubscriptionsResponse{Version: req.GetVersion(), PushIntervalMillis: math.MaxInt32}, nil, true
	})
	return c, nil
}

// Offering returns the option for brokers that offer only the requests of Kafka 2.4, the oldest that
// is supported. If isOld is false, they offer all that kfake has.
func Offering(isOld bool) kfake.Opt {
	if isOld {
		return kfake.MaxVersions(kversion.V2_4_0())
	}
	return kfake.MaxVersions(nil)
}

// WithoutAuthorizer makes a cluster answer a request for its ACLs as brokers without an authorizer
// do. kfake returns an empty list.
func WithoutAuthorizer(c *kfake.Cluster) {
	c.ControlKey(int16(kmsg.DescribeACLs), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		return &kmsg.DescribeACLsResponse{Version: req.GetVersion(), ErrorCode: kerr.SecurityDisabled.Code}, nil, true
	})
}
