package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A SavepointFailback is a request to write the rollback offsets into a new savepoint with
// [Migration.RewriteSavepoint].
type SavepointFailback struct {
	// From is the local directory of the savepoint that the plan was made from. By default,
	// it is the location that the plan records.
	From string
	// To is the local directory for the new savepoint. It must not exist.
	To string
	// FS, if set, holds From in place of the local disk. Package stores opens a bucket or HDFS as one.
	FS fs.FS
	// Write, if set, stores the new savepoint at To, which may then be a URI. It must verify what it
	// has written, and must continue after an earlier call with the same savepoint.
	Write func(context.Context, *flinkstate.PreparedRewrite) error
	// Read has the options for reading From, such as [flinkstate.WithPathMap].
	Read []flinkstate.Option
	// Cluster selects the plan's cluster if a DynamicKafkaSource reads from several; see
	// [flinkstate.Snapshot.InCluster]. The plan does not record it.
	Cluster string
	// WithoutCommittables omits the sink's prepared transactions. A restored job commits
	// them again, and fails on every attempt once the brokers have expired their IDs
	// (transactional.id.expiration.ms, by default 7 days after the last use). The rewrite is
	// refused if a coordinator reports one of the transactions as open or aborted.
	WithoutCommittables bool
	// FlinkStopped attests how the Flink job ended and that it is not running now. The
	// plan's attestation is too old to be used.
	FlinkStopped *offsetmap.Attestation[offsetmap.FlinkEnd]
	// Acceptances are waivers, as in [RollbackOptions].
	Acceptances []offsetmap.Acceptance
}

// Check returns an error if To is empty. It returns an [*offsetmap.BlockedError] if
// FlinkStopped is missing or incomplete. Check does no I/O, so a program can call it before
// it changes anything. RewriteSavepoint also calls it.
func (r SavepointFailback) Check() error {
	if r.To == "" {
		return errors.New("no directory was given for the new savepoint")
	}
	return preflight.Blocked(checkFlinkEnded(r.FlinkStopped))
}

// CheckSavepoint returns an error if From is not the plan's savepoint, lacks a file, or has a form that
// cannot be rewritten. It needs no rollback offsets, so a program can call it while the connector runs.
func (r SavepointFailback) CheckSavepoint(plan *offsetmap.Plan) error {
	_, _, err := prepareSavepoint(plan, nil, r, nil)
	return err
}

// RewrittenSavepoint is the result of [Migration.RewriteSavepoint].
type RewrittenSavepoint struct {
	Digest string `json:"digest"`
	// Location is the absolute path or the URI of the new savepoint's directory. Savepoint is the
	// digest of its _metadata file ("sha256:" and hex), by which plans identify a savepoint.
	Location     string                                    `json:"location"`
	Savepoint    string                                    `json:"savepoint"`
	FlinkStopped offsetmap.Attestation[offsetmap.FlinkEnd] `json:"flinkStopped"`
	// Written is false if an earlier call had written the savepoint and it is unchanged.
	Written bool                     `json:"written"`
	Splits  []flinkstate.SplitChange `json:"splits"` // sorted
	// Committables lists the omitted transactions.
	Committables []flinkstate.Transaction `json:"committables"`
	Findings     []offsetmap.Finding      `json:"findings"` // warnings and waived findings, sorted
	// SourceID is the ID of the cluster that the offsets belong to. A savepoint names no
	// cluster, so a job that is restored against another cluster would use the offsets there.
	SourceID string `json:"sourceId"`
	// ResumePending means that the connector must be deleted before Flink starts; see
	// [RolledBack.ResumePending].
	ResumePending bool `json:"resumePending"`
}

// RewriteSavepoint writes a savepoint from which Flink resumes where MirrorMaker 2 stopped.
// It copies the plan's savepoint and replaces the offsets with the rollback offsets b. It
// adds the partitions of b that the old savepoint lacks, which the job would otherwise read
// from the beginning. Call it after [Migration.Rollback], with [RolledBack.Boundary].
//
// RewriteSavepoint writes the directory atomically and reads it back. It can be run again.
// It does not start Flink or resume the connector. The restored job must read from the
// cluster [RewrittenSavepoint.SourceID].
//
// RewriteSavepoint requires that:
//
//   - the journal has a finished rollback of this plan, b matches what that rollback would
//     compute now, and the source still has the record at every rollback offset;
//   - the connector is STOPPED with no tasks, and its offsets and the target end offsets
//     are stable for longer than the flush timeout;
//   - [SavepointFailback.FlinkStopped] attests how Flink ended and, with [WithFlink], Flink
//     does not report the job as running;
//   - the job's own group has not changed since planning;
//   - every file of the savepoint matches the plan;
//   - b has every partition of the savepoint, unless rollback/partition-kept is waived;
//   - the journal has no failback of this plan in another mode (rollback/another-form).
//
// Unmet conditions are listed in an [*offsetmap.BlockedError]. The error wraps [ErrDrift] if
// the clusters or the connector changed since the rollback, and [flinkstate.ErrRewrite] if
// the savepoint cannot be rewritten.
func (m *Migration) RewriteSavepoint(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, r SavepointFailback) (*RewrittenSavepoint, error) {
	f := &failback{m: m, plan: plan, goal: engine.RewriteSavepoint, offsets: b, flinkStopped: r.FlinkStopped, waivers: r.Acceptances}
	return lockedStep(ctx, m, "rewrite-savepoint", plan, func(ctx context.Context) (*RewrittenSavepoint, error) {
		out, err := f.toSavepoint(ctx, r)
		return out, inOperation(f.goal, err)
	})
}

func (f *failback) toSavepoint(ctx context.Context, r SavepointFailback) (*RewrittenSavepoint, error) {
	if err := errors.Join(r.Check(), checkRollbackOffsets(f.plan, f.offsets)); err != nil {
		return nil, err
	}
	config, err := f.m.intendedConfig(ctx)
	if err != nil {
		return nil, err
	}
	p, kept, err := prepareSavepoint(f.plan, f.offsets, r, config)
	if err != nil {
		return nil, err
	}
	f.to = history.Destination{Form: journal.FormSavepoint, Savepoint: "sha256:" + p.SHA256(), Content: "sha256:" + p.Digest()}
	if r.WithoutCommittables {
		kept = append(kept, f.m.commitFindings(ctx, p.Snapshot().Sinks, targetTopics(f.plan))()...)
	}
	if err := f.check(ctx, kept); err != nil {
		return nil, err
	}
	dir := absoluteDirectory(r.To)
	if !f.last.earlier.Sent || p.Check(ctx, dir) != nil {
		err = f.perform(ctx, journal.Entry{Location: dir, Detail: "into " + dir + "; "}, "no savepoint was completed", func(ctx context.Context) (err error) {
			if r.Write != nil {
				err = r.Write(ctx, p)
			} else {
				_, err = p.WriteDir(ctx, dir)
			}
			f.reached = err == nil
			return err
		})
	}
	if f.reached {
		err = prefixed(dir, err)
	}
	if err != nil {
		return nil, err
	}
	return &RewrittenSavepoint{
		Digest: f.plan.Digest, Location: dir, Savepoint: f.to.Savepoint, FlinkStopped: *r.FlinkStopped, Written: f.reached,
		Splits: p.Changes(), Committables: collect.NonNil(p.Committables()), Findings: f.findings,
		SourceID: f.offsets.SourceID, ResumePending: f.resumePending(),
	}, f.checkStillStopped(ctx, "the savepoint with the rollback offsets is written", "write")
}

// prepareSavepoint computes the new savepoint. It returns a finding for each partition that
// keeps its old offset. If b is nil, all partitions do.
func prepareSavepoint(plan *offsetmap.Plan, b *FailbackOffsets, r SavepointFailback, config connectrest.Config) (*flinkstate.PreparedRewrite, []offsetmap.Finding, error) {
	if plan.Body.Savepoint == nil {
		return nil, nil, blockedBy(blocking(checkid.RollbackSavepointChanged, "",
			"the plan was made from a consumer group, so there is no savepoint to rewrite: return the rollback offsets to Flink in another form"))
	}
	from := cmp.Or(r.From, plan.Body.Savepoint.Location)
	// Read the savepoint first, to find which partitions must be added.
	snap, err := flinkstate.Read(r.FS, from, r.Read...)
	if err != nil {
		return nil, nil, err
	}
	sources, kept, err := plannedSources(engine.RewriteSavepoint, plan, snap, r.Cluster)
	if err != nil {
		return nil, nil, err
	}
	rewrite := flinkstate.Rewrite{Cluster: r.Cluster, WithoutCommittables: r.WithoutCommittables, Next: history.Ends{}}
	if len(sources) == 1 {
		rewrite.Source = sources[0].OperatorID
	}
	for _, p := range b.flinkOffsets() {
		rewrite.Next[p.TopicPartition] = p.Next
	}
	missing, uncopied := maps.Clone(rewrite.Next), notReplaced(plan)
	for _, waiver := range r.Acceptances {
		_, hasOffsets := rewrite.Next[partitionOf(waiver.Scope, 0)]
		if waiver.Check != checkid.RollbackTopicDeleted || hasOffsets {
			continue
		}
		uncopied[waiver.Scope] = true
		if slices.Contains(topicsOf(plan), waiver.Scope) { // the rollback has seen that it is deleted
			rewrite.Deleted = append(rewrite.Deleted, waiver.Scope)
		}
	}
	for _, p := range sources.Positions() {
		_, named := rewrite.Next[p.TopicPartition]
		if !named {
			rewrite.Kept = append(rewrite.Kept, p.TopicPartition)
		}
		if !named && !uncopied[p.Topic] {
			kept = append(kept, waivable(checkid.RollbackPartitionKept, p.String(), "the partition is in the savepoint but not in the rollback offsets: "+
				"the restored job reads it from the savepoint's offset, and duplicates any records that were copied since"))
		}
		if p.State != offsetmap.FinishedOrUnassigned {
			delete(missing, p.TopicPartition)
		}
	}
	rewrite.Added = collect.KeysInOrder(missing)
	rewrite.Readers = readersByPattern(sources, rewrite.Added, config["topics"])
	p, err := flinkstate.PrepareRewrite(r.FS, from, rewrite, r.Read...)
	if err != nil {
		return nil, nil, err
	}
	return p, kept, sameSavepoint(engine.RewriteSavepoint, plan, p.Snapshot().Files)
}

// notReplaced returns the topics of the job that the plan has left out with a waiver. The connector
// has not copied them, so their offsets in the savepoint are still right.
func notReplaced(plan *offsetmap.Plan) map[string]bool {
	topics := map[string]bool{}
	for _, f := range findingsOf(plan.Body, preflight.CheckNotReplaced) {
		if f.Accepted != nil {
			topics[f.Scope] = true
		}
	}
	return topics
}

// readersByPattern finds the source that would read each added topic: the only one whose topics
// all match the same entry of the connector's topics.
func readersByPattern(sources flinkstate.Selection, added []offsetmap.TopicPartition, topics string) map[string]string {
	readers, known := map[string]string{}, sources.Topics()
	for _, entry := range mm2config.SplitList(topics) {
		pattern, err := mm2config.CompileJavaList(entry)
		if err != nil {
			continue // the rewrite refuses a topic without a reader
		}
		matching := collect.Without(sources, func(s flinkstate.Source) bool {
			return len(s.Partitions) == 0 || slices.ContainsFunc(s.Partitions, func(p offsetmap.Position) bool { return !pattern.Matches(p.Topic) })
		})
		for _, tp := range added {
			if len(matching) == 1 && pattern.Matches(tp.Topic) && !slices.Contains(known, tp.Topic) {
				readers[tp.Topic] = matching[0].OperatorID
			}
		}
	}
	return readers
}

// sameSavepoint checks that the files are those that the plan was made from.
func sameSavepoint(goal engine.Goal, plan *offsetmap.Plan, files []flinkstate.File) error {
	have := map[string]string{}
	for _, f := range files {
		have[f.Name] = f.SHA256
	}
	var out []offsetmap.Finding
	for _, f := range plan.Body.Savepoint.Files {
		if sum, found := have[f.Name]; !found {
			out = append(out, blocking(checkid.RollbackSavepointChanged, f.Name, "the plan was made from file %s, which is not part of this savepoint", f.Name))
		} else if sum != f.SHA256 {
			out = append(out, blocking(checkid.RollbackSavepointChanged, f.Name, "file %s had SHA-256 %s when the plan was made, and now has %s", f.Name, f.SHA256, sum))
		}
	}
	return drifted(goal, out)
}

// absoluteDirectory converts a local path or file: URI to an absolute path, because the journal's
// readers and Flink have other working directories. It returns any other URI unchanged.
func absoluteDirectory(dir string) string {
	if localfs.IsURI(dir) {
		if path, ok := localfs.FromURI(dir); ok {
			return path
		}
	}
	if abs, err := filepath.Abs(dir); err == nil && localfs.Scheme(dir) == "" {
		return abs
	}
	return dir
}

// plannedSources returns the plan's sources from the savepoint, and checks its files and
// offsets against the plan. For a DynamicKafkaSource with several clusters, it returns the
// partitions of one cluster, and a finding for each other cluster.
func plannedSources(goal engine.Goal, plan *offsetmap.Plan, snap *flinkstate.Snapshot, cluster string) (flinkstate.Selection, []offsetmap.Finding, error) {
	if err := sameSavepoint(goal, plan, snap.Files); err != nil {
		return nil, nil, err
	}
	of := snap
	if cluster != "" {
		var err error
		if of, err = snap.InCluster(cluster); err != nil {
			return nil, nil, err
		}
	}
	var sources flinkstate.Selection
	others := map[string]int{}
	for _, id := range plan.Body.Savepoint.Operators() {
		source, err := of.Source(id)
		if err != nil {
			return nil, nil, err
		}
		sources = append(sources, source)
		whole, _ := snap.Source(id) // it has every source of its clusters
		for _, p := range whole.Partitions {
			if cluster != "" && p.Cluster != "" && p.Cluster != cluster {
				others[p.Cluster]++
			}
		}
	}
	if err := samePositions(goal, plan, sources.Positions()); err != nil {
		return nil, nil, err
	}
	var kept []offsetmap.Finding
	for other, partitions := range collect.InOrder(others) {
		kept = append(kept, waivable(checkid.RollbackPartitionKept, other, "the savepoint also has %s of cluster %q: the restored job reads them "+
			"from the savepoint's offsets, and duplicates any records that were copied since", english.Count(partitions, "partition"), other))
	}
	return sources, kept, nil
}

// samePositions compares the source's offsets with the plan's. Matching files are not
// enough, because a plan does not record which of the source's clusters it was made from.
func samePositions(goal engine.Goal, plan *offsetmap.Plan, positions []offsetmap.Position) error {
	at, clusters := map[offsetmap.TopicPartition]offsetmap.Found{}, map[string]bool{}
	for _, p := range positions {
		at[p.TopicPartition] = offsetmap.Found{Next: p.Next, Unread: p.Unread, Stop: p.Stop, State: p.State, Start: p.Start}
		clusters[p.Cluster] = true
	}
	delete(clusters, "") // only a DynamicKafkaSource names clusters
	if len(clusters) > 1 {
		return fmt.Errorf("the savepoint's source has partitions of clusters %q: name the cluster that the plan was made from", collect.SortedKeys(clusters))
	}
	var out []offsetmap.Finding
	for _, row := range plan.Body.Rows {
		if row.Found != nil && at[row.TopicPartition] != *row.Found {
			out = append(out, blocking(checkid.RollbackSavepointChanged, row.String(),
				"the savepoint's offset differs from the plan's: the selected cluster is not the one that the plan was made from"))
		}
	}
	return drifted(goal, out)
}
