package preflight

import (
	"errors"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

const keyIDExpiration = "transactional.id.expiration.ms"

// latestRollback returns the deadline for restoring the Flink job at its positions.
func (c *Case) latestRollback() offsetmap.Fact[Deadline] {
	var d deadlines
	c.addRecords(&d, c.Facts.Topics)
	c.addGroup(&d)
	c.addTransactionalIDs(&d)
	return d.fact()
}

// jobEnd is when the old job ended. For a running job, it is the earliest time at which it can end.
func (c *Case) jobEnd() (time.Time, error) {
	if c.Question.Running {
		return c.Facts.At, nil
	}
	end, ended := c.Facts.job().End.Get()
	switch {
	case ended:
		return end, nil
	case !isKnown(c.Facts.Flink):
		return end, errors.New("the job's end time is needed, but Flink's REST API is not configured or did not answer")
	case !isKnown(c.flink().Job):
		return end, errors.New("the job's end time is needed, but Flink does not know the job")
	}
	return end, errors.New("the job's end time is needed, but Flink does not report it")
}

// keptAfterEnd returns the end of the job, and the setting that says for how long the brokers then keep something.
func (c *Case) keptAfterEnd(brokers offsetmap.Fact[map[int32]Settings], key string) (end time.Time, kept int64, err error) {
	end, err = c.jobEnd()
	if !isKnown(brokers) {
		return end, 0, errors.Join(brokers.Err(), err)
	}
	kept, errKept := SmallestSetting(valueOf(brokers), key)
	return end, kept, errors.Join(err, errKept)
}

// addGroup is for positions that come from a group. A savepoint does not expire.
func (c *Case) addGroup(d *deadlines) {
	s := c.Facts.Surroundings
	if s == nil || c.Question.Origin != offsetmap.FromGroup {
		return
	}
	end, minutes, err := c.keptAfterEnd(s.SourceBrokers, KeyOffsetsRetention)
	if err != nil {
		d.unknown("how long group %s keeps its offsets: %v", c.Facts.GroupID, err)
		return
	}
	d.add(OffsetsKeptUntil(end, minutes), "", fmt.Sprintf("the offsets of group %s may expire: offsets.retention.minutes is %d, and the job ended at %s",
		c.Facts.GroupID, minutes, offsetmap.At(end)), false)
}

// addTransactionalIDs adds the expiry of an exactly-once sink's transactional ids. A restored
// sink commits its prepared transactions again (KafkaCommitter), so the ids must still exist.
func (c *Case) addTransactionalIDs(d *deadlines) {
	s, g := c.Facts.Surroundings, c.Question.Attestations.SinkGuarantee
	switch {
	case s == nil, c.Question.Origin == offsetmap.FromPredecessor:
		return
	case g == nil || !g.Value.Valid():
		d.unknown("sinkGuarantee is not attested, so it is unknown whether the sink needs its transactional ids")
		return
	case g.Value != offsetmap.SinkExactlyOnce:
		return
	}
	end, ms, err := c.keptAfterEnd(s.TargetBrokers, keyIDExpiration)
	if err != nil {
		d.unknown("how long the target keeps the sink's transactional ids: %v", err)
		return
	}
	moment, ends := probe.After(end, ms)
	at := time.UnixMilli(moment)
	if !ends || at.Year() > 9999 { // effectively never, and RFC 3339 cannot represent it
		return
	}
	d.add(at, "", fmt.Sprintf("the sink's transactional ids may expire on the target: transactional.id.expiration.ms is %s, and the job ended at %s",
		formatMillis(ms), offsetmap.At(end)), false)
}
