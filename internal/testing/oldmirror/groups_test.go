//go:build e2e && oldmirror

package oldmirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// The checkpoint connector syncs only the first two groups.
const (
	syncedGroup   = "synced-billing"
	aheadGroup    = "synced-shipping" // has read on the target during a failover test
	unsyncedGroup = "audit"
)

// groupTopics get no new records, so a consumer can count after the program has.
var groupTopics = []topic{{idle, 2}, {idle, 3}, {idle, 4}, {transactional, 3}}

// commitGroups leaves each group a little before the end of the source's partitions.
func (m *Mirror) commitGroups(t *testing.T) {
	t.Helper()
	for _, group := range []string{syncedGroup, aheadGroup, unsyncedGroup} {
		must(t, m.source.commit(t.Context(), group, 40))
	}
}

func (s side) commit(ctx context.Context, group string, beforeEnd int64) error {
	ends, err := s.admin.ListEndOffsets(ctx, s.names(groupTopics)...)
	if err := errors.Join(err, ends.Error()); err != nil {
		return err
	}
	var offsets kadm.Offsets
	ends.Each(func(end kadm.ListedOffset) { offsets.AddOffset(end.Topic, end.Partition, end.Offset-beforeEnd, -1) })
	return s.admin.CommitAllOffsets(ctx, group, offsets)
}

// awaitSync waits until the checkpoint connector has given a group an offset for each partition.
func (m *Mirror) awaitSync(t *testing.T, group string) {
	t.Helper()
	harness.Eventually(t, func() error {
		offsets, err := m.target.admin.FetchOffsets(t.Context(), group)
		if got, want := len(offsets.Sorted()), len(partitionsOf(groupTopics)); err == nil && got < want {
			return fmt.Errorf("the group %s has %d offsets on the target, want %d", group, got, want)
		}
		return err
	})
}

// consume returns the values that a member of the group receives. It commits nothing.
func (s side) consume(t *testing.T, group string) map[string]bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ends, err := s.admin.ListEndOffsets(ctx, s.names(groupTopics)...)
	must(t, errors.Join(err, ends.Error()))
	consumer, err := kgo.NewClient(kgo.SeedBrokers(s.address), kgo.ConsumerGroup(group), kgo.ConsumeTopics(s.names(groupTopics)...),
		kgo.DisableAutoCommit(), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	must(t, err)
	defer consumer.Close()
	values := map[string]bool{}
	for unfinished := len(partitionsOf(groupTopics)); unfinished > 0; {
		fetches := consumer.PollFetches(ctx)
		must(t, fetches.Err())
		for _, r := range fetches.Records() {
			if !r.Attrs.IsControl() {
				values[string(r.Value)] = true
			}
			if r.Offset == ends[r.Topic][r.Partition].Offset-1 {
				unfinished--
			}
		}
	}
	return values
}

// failOver counts the records that a real consumer skips and reads again if the group moves to the target.
func (m *Mirror) failOver(t *testing.T, group string) (skipped, repeated int64) {
	t.Helper()
	unread, received := m.source.consume(t, group), m.target.consume(t, group)
	for value := range unread {
		if !received[value] {
			skipped++
		}
		delete(received, value)
	}
	return skipped, int64(len(received))
}

// fallBehind writes so many records to one partition that only the search of translate finds its groups' offsets.
func (m *Mirror) fallBehind(t *testing.T) {
	t.Helper()
	const n = 260_000
	m.mu.Lock()
	defer m.mu.Unlock()
	must(t, m.write(t.Context(), []topic{{idle, 3}}, n, func(topic, int) time.Time { return time.Now() }))
	m.awaitCopies(t)
}

func (m *Mirror) testGroups(t *testing.T) {
	m.fallBehind(t)
	m.awaitSync(t, syncedGroup)
	m.awaitSync(t, aheadGroup)
	must(t, m.target.commit(t.Context(), aheadGroup, 10))

	m.checkGroup(t, syncedGroup, 0)
	skipping := m.checkGroup(t, aheadGroup, statusFailed)
	unsynced := m.compare(t, "--groups", unsyncedGroup)
	t.Logf("\n%s", unsynced)
	if unsynced.status != statusNotProven || !strings.Contains(string(unsynced.stdout), unsyncedGroup) {
		t.Errorf("want status %d and the name of the group that has no offsets on the target", statusNotProven)
	}

	must(t, m.connect.Stop(t.Context(), checkpointConnector)) // as the hint says
	repair(t, skipping)
	m.checkGroup(t, aheadGroup, 0)
	repair(t, unsynced)
	m.checkGroup(t, unsyncedGroup, 0)
}

// repair runs the command of a hint, which makes a plan, and then the command that the plan ends with.
func repair(t *testing.T, r result) {
	t.Helper()
	dir := t.TempDir()
	for _, line := range []string{`hint: .*repair: `, `next: `} {
		printed := regexp.MustCompile(`(?m)^` + line + `(flinkmm2 .*)$`).FindStringSubmatch(r.all)
		if printed == nil {
			t.Fatalf("want a line that begins with %q, and ends with a command", line)
		}
		r = shell(t, dir, printed[1])
		t.Logf("\n%s", r)
		if r.status != 0 {
			t.Fatalf("status %d, want 0", r.status)
		}
	}
}

// checkGroup requires a status, and counts that agree with a real consumer's.
func (m *Mirror) checkGroup(t *testing.T, group string, status int) result {
	t.Helper()
	r := m.compare(t, "--groups", group)
	t.Logf("\n%s", r)
	if r.status != status {
		t.Errorf("%s: status %d, want %d", group, r.status, status)
	}
	var report struct {
		Groups []struct {
			Name              string
			Skipped, Repeated int64
		}
	}
	must(t, json.Unmarshal(m.compare(t, "--groups", group, "-o json").stdout, &report))
	if len(report.Groups) != 1 || report.Groups[0].Name != group {
		t.Fatalf("the report has the groups %+v, want only %s", report.Groups, group)
	}
	skipped, repeated := m.failOver(t, group)
	t.Logf("a consumer of %s skips %d records, and reads %d again", group, skipped, repeated)
	if got := report.Groups[0]; got.Skipped != skipped || got.Repeated != repeated {
		t.Errorf("%s: the report has %d skipped and %d repeated records, want %d and %d", group, got.Skipped, got.Repeated, skipped, repeated)
	}
	if skips := skipped > 0; skips != (status == statusFailed) {
		t.Errorf("%s: a consumer skips %d records, which does not fit status %d", group, skipped, status)
	}
	return r
}
