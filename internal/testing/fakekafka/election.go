package fakekafka

import (
	"context"
	"reflect"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ElectUncleanly gives a partition a new leader epoch, in which the log lacks the batches that end after an offset. The first
// batch always stays. It returns the new end offset. The client must connect to the cluster, and no transaction may be open.
//
// kfake cannot truncate a log, so this changes its unexported fields, and panics if another version of kfake has other ones.
func ElectUncleanly(ctx context.Context, c *kfake.Cluster, client kmsg.Requestor, topic string, partition int32, offset int64) (end int64, _ error) {
	ends := make(chan int64, 1)
	// The cluster changes nothing while a control function runs.
	c.ControlKey(int16(kmsg.DescribeLogDirs), func(req kmsg.Request) (kmsg.Response, error, bool) {
		topics := field(field(reflect.ValueOf(c).Elem(), "data"), "tps")
		ends <- truncate(topics.MapIndex(reflect.ValueOf(topic)).MapIndex(reflect.ValueOf(partition)).Elem(), offset)
		return req.ResponseKind(), nil, true
	})
	if _, err := client.Request(ctx, kmsg.NewPtrDescribeLogDirsRequest()); err != nil {
		return 0, err
	}
	return <-ends, nil
}

func truncate(log reflect.Value, offset int64) (end int64) {
	field(log, "epoch").SetInt(field(log, "epoch").Int() + 1)
	end = field(log, "highWatermark").Int()
	segments := field(log, "segments")
	if segments.Len() == 0 {
		return end
	}
	segment := segments.Index(segments.Len() - 1)
	batches := field(segment, "index")
	for end > offset && batches.Len() > 1 {
		end = field(batches.Index(batches.Len()-1), "firstOffset").Int()
		batches.SetLen(batches.Len() - 1)
		last := batches.Index(batches.Len() - 1)
		field(segment, "maxBatch").Set(last)
		field(segment, "maxTimestamp").Set(field(last, "maxTimestamp"))
	}
	field(log, "highWatermark").SetInt(end)
	field(log, "lastStableOffset").SetInt(end)
	return end
}

// field returns a field of a struct that can be set, even if it is not exported.
func field(v reflect.Value, name string) reflect.Value {
	f := v.FieldByName(name)
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}
