package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/telemetry/prommetrics"
)

// compareFlags are the flags of compare.
type compareFlags struct {
	copyFlags
	runFlags
	how              compare.Options // the flags that need no parsing
	since, isolation string
	ignore           []string
	within           time.Duration
	export           string

	// flags defines the flags above, and given holds them as the user gave them.
	flags *pflag.FlagSet
	given givenFlags
}

func (a *app) compareCommand() *cobra.Command {
	var f compareFlags
	cmd := a.step("compare", "Compare topics with their copies record by record, whatever made the copy",
		`compare verifies that the target has every record of the source topics, unaltered and in
order, up to the source's current end offsets. It finds the start of the copy by content,
so the offsets may differ. A compacted source is compared by the latest value of each key.
The source's first records need no copy if the target can have deleted them; the last line
counts them.

It needs no migration file, and writes nothing to the clusters. It exits with status 0 only
if everything is proven, 7 if records are missing, altered or reordered, and 8 if it could
not decide. Duplicates are counted, but are not faults. If the copy differs throughout,
compare names the cause, and prints the command that accepts it unless it is damage.

A selected topic that is not copied is named, and the status is then 8; --exclude leaves it
out. Warnings do not change the status. They name aborted records that have become ordinary
ones, and partition counts and topic settings that would hurt after a failover.

With --groups, compare also counts the records that each consumer group would skip or read
again if it resumed on the target at its present offsets. A skip exits with status 7, and a
group without offsets on the target with 8. Repeats are not faults. If groups need other
offsets, compare prints the translate command that plans them.

With --metrics-addr, compare waits up to two minutes for a final scrape before it exits.

With --connect and --connector, the brokers, the topics, their target names and the
isolation level come from a MirrorSourceConnector's config. Other flags override them.
The connector's Kafka credentials are never used.`, "",
		func(ctx context.Context) error { return a.compare(ctx, &f) })
	cmd.Example = "  {program} compare --source kafka-a:9092 --target kafka-b:9092 --topic orders=orders_dr\n" +
		"  {program} compare --connect http://connect-1:8083 --connector mirror --since 24h"
	flags := cmd.Flags()
	f.flags = flags
	f.define(flags)
	flags.StringVar(&f.since, "since", "", "compare the records since a time, such as 2026-03-01T00:00:00Z, or of the last period, such as 4d (default all)")
	flags.StringSliceVar(&f.ignore, "ignore", nil, "what the copy does not keep: key, headers, timestamp, partition, or header:NAME for one header (repeatable)")
	flags.BoolVar(&f.how.EqualJSON, "equal-json", false, "compare JSON values regardless of white space, escapes, the order of members and the notation of numbers")
	flags.StringVar(&f.isolation, "isolation", "", "the replicator's isolation.level: read_uncommitted also requires aborted records (default the connector's, or read_committed)")
	flags.BoolVar(&f.how.OtherWriters, "other-writers", false, "other producers also write to the target topics")
	flags.BoolVar(&f.how.LatestValues, "latest-values", false, "accept a compacted target of a source that is not compacted: compare only the latest value of each key")
	flags.DurationVar(&f.how.Wait, "wait", 30*time.Second, "how long to wait for a lagging copy that makes no progress, and for an open transaction on the source")
	flags.DurationVar(&f.within, "within", 0, "the time limit of the comparison (default no limit)")
	flags.StringVar(&f.how.Checkpoint, "resume", "", "save progress in this file, and continue from it if it exists")
	flags.StringVar(&f.export, "export-missing", "", "write the missing records to this file as JSON lines; only you can read it")
	flags.StringVar(&f.how.Groups, "groups", "", "also check the consumer groups whose whole names match this regular expression; '.*' checks all")
	f.add(flags)
	flags.BoolVar(&f.follow.on, "follow", false, "keep comparing the topics that are selected at the start, until a round fails")
	flags.DurationVar(&f.follow.For, "for", 0, "with --follow, how long (default no limit)")
	flags.Int64Var(&f.follow.BytesPerSecond, "bytes-per-second", 0, "the read limit for both clusters together (default no limit)")
	return cmd
}

// headerPrefix precedes the name of a header in --ignore.
const headerPrefix = "header:"

// options converts the flags that say how to compare.
func (f *compareFlags) options() (compare.Options, error) {
	o := f.how
	if err := f.follow.check(f.flags.Changed, []string{"every", "for"}, []string{"within"}); err != nil {
		return o, err
	}
	if f.isolation != "" && !slices.Contains(flagWords["isolation"], f.isolation) {
		return o, hint.Usagef("--isolation %s: want read_committed or read_uncommitted", f.isolation)
	}
	shard, err := f.parseShard()
	if err != nil {
		return o, err
	}
	o.Shard, o.Shards = shard.Index, shard.Of
	o.BytesPerSecond = f.follow.BytesPerSecond
	for _, part := range f.ignore {
		if name, named := strings.CutPrefix(strings.TrimLeft(part, " "), headerPrefix); named && name != "" {
			o.IgnoredHeaders = append(o.IgnoredHeaders, name)
			continue
		}
		set, err := compare.ParseIgnore(part)
		if err != nil {
			return o, hint.Usagef("--ignore: %v; for one header, write %sNAME", err, headerPrefix)
		}
		o.Ignore |= set
	}
	if o.Since, err = parseSince(f.since, time.Now()); err != nil {
		return o, err
	}
	return o, f.checkExport()
}

// parseSince returns the zero time for an empty text.
func parseSince(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	since, err := usertime.Parse(text)
	if ago, notDuration := usertime.ParseDuration(text); notDuration == nil {
		since = now.Add(-ago)
		err = nil
	}
	switch {
	case err != nil:
		return since, hint.Usagef("--since %s: want a duration such as 90m or 7d, or %s", text, usertime.Wanted)
	case since.After(now) || since.Unix() < 0:
		return since, hint.Usagef("--since %s: want a time between 1970 and now", text)
	}
	return since, nil
}

// checkExport refuses an unusable path now, and not after hours of comparing.
func (f *compareFlags) checkExport() error {
	if f.export == "" {
		return nil
	}
	for _, other := range []string{f.how.Checkpoint, f.source.Properties, f.target.Properties} {
		if filepath.Clean(other) == filepath.Clean(f.export) {
			return hint.Usagef("--export-missing %s: another flag names the same file; choose a new one", f.export)
		}
	}
	if info, err := os.Lstat(f.export); err == nil && !info.Mode().IsRegular() {
		return hint.Usagef("--export-missing %s: want a regular file, which is replaced", f.export)
	}
	trial, err := os.CreateTemp(filepath.Dir(f.export), ".export-*")
	if err != nil {
		return hint.Usagef("--export-missing %s: no file can be created in its directory: %v", f.export, errors.Unwrap(err))
	}
	return errors.Join(trial.Close(), os.Remove(trial.Name()))
}

func (a *app) compare(ctx context.Context, f *compareFlags) error {
	f.given = flagsGiven(f.flags)
	o, err := f.options()
	if err != nil {
		return err
	}
	if err := a.selectCopy(ctx, &f.copyFlags, &o); err != nil {
		return invalidAsUsage(err)
	}
	if f.isolation != "" {
		o.ReadUncommitted = f.isolation == string(offsetmap.ReadUncommitted)
	}
	m := prommetrics.NewComparison(time.Now)
	if f.metricsAddr != "" {
		stop, err := a.serveMetrics(ctx, f.metricsAddr, m)
		if err != nil {
			return err
		}
		defer stop()
	}
	r, verdict := a.compared(ctx, f, o, m)
	if r == nil {
		return invalidAsUsage(f.explainLogin(verdict))
	}
	m.Report(r)
	if err := printAs(a, r, comparisonTable); err != nil {
		return errors.Join(verdict, err)
	}
	if o.Groups != "" && len(r.Groups) == 0 {
		a.note("note: this shard has checked no group, because the matching groups have offsets only in other shards")
	}
	if f.export != "" {
		verdict = errors.Join(verdict, a.exportMissing(ctx, f.export, r, o))
	}
	if f.metricsAddr != "" {
		a.awaitScrape(ctx, m)
	}
	if ctx.Err() != nil {
		return verdict
	}
	a.suggestTranslation(&f.copyFlags, r.Groups)
	return f.withHint(verdict, r, o)
}

func invalidAsUsage(err error) error {
	if errors.Is(err, compare.ErrInvalid) {
		return hint.Usage(err)
	}
	return err
}

// compared runs one comparison, or follows, within the time limit.
func (a *app) compared(ctx context.Context, f *compareFlags, o compare.Options, m *prommetrics.Comparison) (r *compare.Report, err error) {
	limit := cmp.Or(f.within, f.follow.For)
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	collectGarbageAt(collectStreamAt)
	bar := a.progress()
	defer bar.End()
	o.Progress = func(p compare.Progress) {
		m.Running(p)
		bar.Estimate(fmt.Sprintf("%d copied, %d missing, %d of %s decided", p.Copied, p.Missing, p.Decided, english.Count(p.Partitions, "partition")), p.Done, p.Total)
	}
	if f.follow.on {
		r, err = compare.Follow(ctx, o, f.follow.Every, func(r *compare.Report) error {
			m.Report(r)
			bar.End()
			a.note("%s %s", time.Now().UTC().Format(time.RFC3339), verdictLine(r, r.Limits()))
			if err := r.Err(); err != nil {
				a.note("  reason: %s", strings.TrimPrefix(err.Error(), compare.ErrNotProven.Error()+": "))
			}
			return nil
		})
	} else {
		r, err = compare.Run(ctx, o)
	}
	switch {
	case err == nil || ctx.Err() == nil || !errors.Is(err, ctx.Err()):
		return r, err
	case errors.Is(err, context.DeadlineExceeded) && r == nil:
		return nil, fmt.Errorf("%w: the time limit of %s passed before the comparison began: %w", compare.ErrNotProven, limit, err)
	case errors.Is(err, context.DeadlineExceeded):
		return r, fmt.Errorf("%w of %s has passed: %w", errTimeLimit, limit, cmp.Or(r.Err(), err))
	case r == nil:
		return nil, err
	}
	return r, cmp.Or(r.Err(), errors.New("the result covers only the rounds that were completed"))
}

// exportMissing also writes an empty file, so that an earlier export is not mistaken for this one.
func (a *app) exportMissing(ctx context.Context, path string, r *compare.Report, o compare.Options) error {
	if ctx.Err() != nil {
		a.note("warning: %s was not written", path)
		return nil //nolint:nilerr // the verdict already reports the interrupt
	}
	var written int64
	if err := localfs.Replace(path, func(w io.Writer) (err error) {
		written, err = r.WriteMissing(ctx, w, o.Source)
		return err
	}); err != nil {
		return fmt.Errorf("--export-missing: %w", err)
	}
	a.note("written: %s, %s", path, english.Count(written, "record"))
	lacking := r.Missing - written
	for _, p := range r.Partitions {
		if p.Method == compare.LatestValue { // the latest record of an altered key is exported too
			lacking += p.Altered
		}
	}
	if lacking > 0 {
		a.note("warning: the export lacks %s: the source no longer has them, or a partition has too many gaps to list", english.Count(lacking, "record"))
	}
	return nil
}

// comparisonTable lists what needs attention, and ends with the verdict. -o wide lists every partition.
func comparisonTable(w io.Writer, r *compare.Report) {
	wide := tables.IsWide(w)
	isStalled := slices.ContainsFunc(r.Findings, isStall)
	printFindings(w, collect.Without(r.Findings, func(f compare.Finding) bool { return !isStall(f) }))
	if wide {
		tables.Line(w, "PARTITION", "TARGET TOPIC", "FROM", "TO", "TARGET FROM",
			"RECORDS", "COPIED", "MISSING", "ALTERED", "REORDERED", "DUPLICATES", "PENDING", "UNPROVABLE", "EXTRA", "NOT FOUND", "OUTCOME")
		for _, p := range r.Partitions {
			tables.Line(w, partitionName(p), p.TargetTopic, p.From, p.To, offsetCell(p.TargetFrom),
				p.Records, p.Copied, p.Missing, p.Altered, p.Reordered, p.Duplicates, p.Pending, p.Unprovable, p.Extra, p.NotFound, p.Outcome)
		}
		fmt.Fprintln(w)
	}
	var faults, lesser [][]any
	var unproven []compare.Partition
	for _, p := range r.Partitions {
		explains := func(f compare.Finding) bool {
			return f.Topic == p.Topic && (f.Kind == compare.FindingNotCopied || isStall(f) && p.Outcome != compare.Failed)
		}
		isComplete := p.Outcome == compare.Proven || p.Outcome == compare.Empty
		if settled := isComplete || slices.ContainsFunc(r.Findings, explains); settled && !wide {
			continue
		}
		for _, f := range p.Faults {
			row := []any{partitionName(p), f.Kind, offsetCell(f.Source), offsetCell(f.Target), tables.Dash(strings.Join(f.Differs, ","))}
			if f.Kind == "duplicate" || f.Kind == "unprovable" || f.Kind == "extra" {
				lesser = append(lesser, row)
			} else {
				faults = append(faults, row)
			}
		}
		if p.Reason != "" && p.Outcome != compare.Proven {
			unproven = append(unproven, p)
		}
	}
	screenOfRows(w, []any{"PARTITION", "RECORD", "SOURCE OFFSET", "TARGET OFFSET", "DIFFERS"}, append(faults, lesser...))
	screenOfRows(w, []any{"PARTITION", "OUTCOME", "REASON"}, outcomeRows(unproven, wide))
	for _, text := range r.Explanation() {
		tables.Line(w, "cause: "+text)
	}
	for _, c := range r.Causes {
		if c.NoSince != "" {
			tables.Line(w, "note: --since is not suggested, because "+c.NoSince)
		}
	}
	findings, limits := collect.Without(r.Findings, isStall), r.Limits()
	if isStalled && !wide { // warnings and limits qualify a proof, and there is none
		findings = slices.DeleteFunc(findings, func(f compare.Finding) bool { return !f.Blocks })
		limits = nil
	}
	printFindings(w, findings)
	printGroups(w, r.Groups)
	limits = printLongLimits(w, limits)
	tables.Line(w, verdictLine(r, limits))
}

// printLongLimits prints a line for each limit if they do not fit into the verdict's line. It returns the clauses for that line.
func printLongLimits(w io.Writer, limits []string) []string {
	if fitInLine(limits) {
		return limits
	}
	tables.Lines(w, "limit: ", limits)
	return []string{"see the limits above"}
}

func isStall(f compare.Finding) bool { return f.Kind == compare.FindingNothingCopied }

// outcomeRows lists the failed partitions first. Unless the table is wide, partitions with the same reason share a row.
func outcomeRows(partitions []compare.Partition, wide bool) (rows [][]any) {
	slices.SortStableFunc(partitions, func(a, b compare.Partition) int { return cmp.Compare(a.Outcome, b.Outcome) })
	sharing := map[string][]string{}
	for _, p := range partitions {
		sharing[p.Reason] = append(sharing[p.Reason], partitionName(p))
	}
	for _, p := range partitions {
		if name := partitionName(p); wide {
			rows = append(rows, []any{name, p.Outcome, p.Reason})
		} else if names := sharing[p.Reason]; names[0] == name {
			rows = append(rows, []any{english.List(names, 3), p.Outcome, p.Reason})
		}
	}
	return rows
}

// longestClauses is how many columns the limits may add to the line of a verdict.
const longestClauses = 140

func fitInLine(limits []string) bool { return len(limitClauses(limits)) <= longestClauses }

// printFindings prints one line for all findings with the same text. Those that block come first.
func printFindings(w io.Writer, findings []compare.Finding) {
	topics := map[string][]string{}
	for _, f := range findings {
		text := "warning: " + f.Text
		if f.Blocks {
			text = "problem: " + f.Text
		}
		topics[text] = append(topics[text], f.Topic)
	}
	shown, more := tables.First(w, collect.SortedKeys(topics), screenRows)
	for _, text := range shown {
		tables.Line(w, text+" ("+english.List(topics[text], tables.Limit(w, 5))+")")
	}
	printMore(w, more)
}

// printMore counts the rows that a table leaves out, if it leaves any out.
func printMore(w io.Writer, more int) {
	if more > 0 {
		fmt.Fprintf(w, "and %d more: -o wide lists them\n", more)
	}
}

// screenOfRows prints a table of at most one screen, or nothing if it has no rows.
func screenOfRows(w io.Writer, header []any, rows [][]any) {
	if len(rows) == 0 {
		return
	}
	tables.Line(w, header...)
	shown, more := tables.First(w, rows, screenRows)
	for _, row := range shown {
		tables.Line(w, row...)
	}
	printMore(w, more)
	fmt.Fprintln(w)
}

func partitionName(p compare.Partition) string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

func offsetCell(offset int64) any {
	if offset < 0 {
		return "-"
	}
	return offset
}

// verdictLine gives the outcome, what it covers, every count that is not zero, and every limit.
func verdictLine(r *compare.Report, limits []string) string {
	var parts []string
	if r.Shards > 1 {
		parts = append(parts, fmt.Sprintf("shard %d/%d", r.Shard, r.Shards))
	}
	partitions := english.Count(len(r.Partitions), "partition")
	if !r.Since.IsZero() {
		parts = append(parts, "since "+r.Since.UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano))
		empty := 0
		for _, p := range r.Partitions {
			if p.Outcome == compare.Empty {
				empty++
			}
		}
		if empty > 0 {
			partitions += fmt.Sprintf(" (%d empty)", empty)
		}
	}
	parts = append(parts, partitions, english.Count(r.Records, "record"), fmt.Sprint(r.Copied, " copied"))
	count := func(n int64, what string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, what))
		}
	}
	count(r.Missing, "missing")
	count(r.Altered, "altered")
	count(r.Reordered, "reordered")
	count(r.Duplicates, english.Agree(r.Duplicates, "duplicate", "duplicates"))
	count(r.Pending, "pending")
	count(r.Unprovable, "unprovable")
	count(r.Extra, "extra on the target")
	count(r.NotFound, english.Agree(r.NotFound, "earlier record", "earlier records")+" not found on the target")
	count(r.Unread, english.Agree(r.Unread, "offset not read", "offsets not read"))
	groups := map[compare.Outcome]int64{}
	for _, g := range r.Groups {
		groups[g.Outcome]++
	}
	count(groups[compare.Failed], english.Agree(groups[compare.Failed], "group", "groups")+" that would skip records")
	count(groups[compare.NotProven], english.Agree(groups[compare.NotProven], "group", "groups")+" not proven")
	return fmt.Sprintf("%s: %s%s", r.Outcome, english.Join(parts), limitClauses(limits))
}

// limitClauses continues a verdict line with its limits.
func limitClauses(limits []string) string {
	return escape.Line(strings.Join(append([]string{""}, limits...), "; "))
}
