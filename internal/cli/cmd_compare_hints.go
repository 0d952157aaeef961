package cli

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// withHint adds the next step that the report shows, if it shows one, to a verdict.
func (f *compareFlags) withHint(verdict error, r *compare.Report, o compare.Options) error {
	accepting, acceptable := r.Accepting(o)
	onlyReordered := r.Reordered > 0 && !acceptable
	switch {
	case !errors.Is(verdict, compare.ErrFailed) && !errors.Is(verdict, compare.ErrNotProven):
	case r.Outcome == compare.NotProven && slices.ContainsFunc(r.Findings, isStall): // the verdict has the hint
	case olderCopiesExplain(r) && !onlyReordered:
		return hint.Next(verdict, "if another copier wrote the older copies, its records may be in other partitions and count as missing. "+
			"After a cutover, use watch, which compares from the cutover offsets. "+
			"Otherwise give --since a time after that copier stopped; earlier records are then not compared. "+
			"To check those for loss, compare once more without --since, and with --ignore partition,timestamp,key,headers")
	case acceptable:
		return hint.Next(verdict, "%s", f.acceptingHint(r, o, accepting))
	case r.Outcome == compare.Empty && r.NotFound > 0:
		return hint.Next(verdict, "run the same command when the source has new records")
	case r.Outcome == compare.Empty && o.Since.IsZero():
		return hint.Next(verdict, "check --source and the topics")
	case r.Outcome == compare.Empty:
		return hint.Next(verdict, "check --source and the topics, or give an earlier --since")
	case r.Reordered > 0:
		return hint.Next(verdict, "appended records do not restore the order: rewind the copier to an offset before the first fault, "+
			"unless that is done, and run the same command when it has caught up")
	case r.Missing > 0 && f.export == "":
		return hint.Next(verdict, "--export-missing FILE saves the missing records")
	case r.Outcome == compare.Failed:
	case errors.Is(verdict, errTimeLimit):
		return hint.Next(verdict, "run the same command with a longer time limit")
	case r.Lags():
		return hint.Next(verdict, "if the copy lags, run the same command with a longer --wait")
	case r.Unprovable > 0 && hint.Of(verdict).Next.IsZero():
		const rewind = "find out whether somebody has deleted records on the target. If so, rewind the copier to copy them again"
		if slices.ContainsFunc(r.Causes, func(c compare.Cause) bool { return c.NoSince != "" }) {
			return hint.Next(verdict, rewind)
		}
		return hint.Next(verdict, rewind+", or give --since a later time if they need no copy")
	}
	return verdict
}

// olderCopiesExplain reports whether older copies differ, and every failed topic has only causes
// that an earlier copier can explain. No option of [compare.Report.Accepting] proves such a copy.
func olderCopiesExplain(r *compare.Report) bool {
	older, explained := false, map[string]bool{}
	for _, c := range r.Causes {
		switch c.Kind {
		case compare.CauseOlderCopies:
			older = true
		case compare.CauseOtherPartitioner, compare.CauseNewTimestamps, compare.CauseDroppedKeys, compare.CauseDroppedHeaders:
		default:
			return false
		}
		explained[c.Topic] = true
	}
	return older && !slices.ContainsFunc(r.Partitions, func(p compare.Partition) bool { return p.Outcome == compare.Failed && !explained[p.Topic] })
}

// errTimeLimit reports that --within or --for has ended a comparison.
var errTimeLimit = errors.New("the time limit")

// givenFlags holds the values of the flags that the user gave, by name.
type givenFlags map[string][]string

// flagsGiven must be called before a reference to a password is resolved.
func flagsGiven(flags *pflag.FlagSet) givenFlags {
	given := givenFlags{}
	flags.VisitAll(func(f *pflag.Flag) { // Visit omits the flags that another set has parsed
		if !f.Changed {
			return
		}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			given[f.Name] = slices.Clone(list.GetSlice())
		} else {
			given[f.Name] = []string{f.Value.String()}
		}
	})
	return given
}

// acceptingHint returns the user's command, changed from the options o to the options next.
func (f *compareFlags) acceptingHint(r *compare.Report, o, next compare.Options) string {
	flags := maps.Clone(f.given)
	flags["ignore"] = strings.FieldsFunc(next.Ignore.String(), func(r rune) bool { return r == ',' })
	for _, name := range next.IgnoredHeaders {
		flags["ignore"] = append(flags["ignore"], headerPrefix+name)
	}
	if next.EqualJSON {
		flags["equal-json"] = []string{"true"}
	}
	if next.LatestValues {
		flags["latest-values"] = []string{"true"}
	}
	if next.ReadUncommitted != o.ReadUncommitted {
		flags["isolation"] = []string{string(offsetmap.ReadCommitted)}
		if next.ReadUncommitted {
			flags["isolation"] = []string{string(offsetmap.ReadUncommitted)}
		}
	}
	steps := []string{"if the copy is meant to differ like this"}
	if !slices.ContainsFunc(r.Causes, func(c compare.Cause) bool { return c.Kind != compare.CauseOtherTopic }) {
		steps[0] = "to compare with that copy"
	}
	if !next.Since.Equal(o.Since) {
		flags["since"] = []string{next.Since.UTC().Format(time.RFC3339Nano)}
		steps[0] = leftOutBySince(r) + "; if they need no proof"
	}
	if !maps.Equal(next.Topics, o.Topics) {
		f.nameTargets(flags, r, o.Topics, next.Topics)
	}
	if o.Checkpoint != "" {
		delete(flags, "resume")
		steps = append(steps, "drop --resume (its file fits only the earlier flags)")
	}
	var variables []string
	if flags["connect"], variables = config.WithoutPasswords(config.PasswordVariable, flags["connect"]...); len(variables) > 0 {
		steps = append(steps, "export the password as "+strings.Join(variables, " and "))
	}
	last := ", run: "
	if len(steps) > 1 {
		last = ", and run: "
	}
	return strings.Join(steps, ", ") + last + program.Name + " compare " + flags.commandLine(f.flags)
}

// leftOutBySince says how much of the source the suggested time leaves out.
func leftOutBySince(r *compare.Report) string {
	var leftOut, all int64
	for _, c := range r.Causes {
		leftOut += c.LeftOut
	}
	for _, p := range r.Partitions {
		all += p.To - p.From
	}
	return fmt.Sprintf("--since leaves out %d of %d source offsets, whether they were copied or not", leftOut, all)
}

// nameTargets changes the flags that name the target topics. It prefers one prefix to a list.
func (f *compareFlags) nameTargets(flags givenFlags, r *compare.Report, before, after map[string]string) {
	named, _ := f.namedTopics() // they have been validated
	inPlace := map[string]bool{}
	for _, p := range r.Partitions {
		inPlace[p.Topic] = inPlace[p.Topic] || p.Copied+p.Altered+p.Extra > 0
	}
	var prefixes []string
	for source, target := range after {
		if target != before[source] {
			named[source] = target
		} else if !inPlace[source] {
			continue // no record speaks for the earlier name
		}
		prefix, found := strings.CutSuffix(target, source)
		if !found {
			prefix = "/" + source
		}
		prefixes = append(prefixes, prefix)
	}
	prefixes = collect.SortedUnique(prefixes)
	if f.connector == "" && len(prefixes) == 1 && !strings.HasPrefix(prefixes[0], "/") && !strings.Contains(strings.Join(f.topics, ""), "=") {
		flags["target-prefix"] = slices.DeleteFunc(prefixes, func(p string) bool { return p == "" })
		return
	}
	if f.pattern == "" { // with a connector, --topic replaces its selection
		for source := range after {
			if _, listed := named[source]; !listed {
				named[source] = ""
			}
		}
	}
	flags["topic"] = nil
	for source, target := range collect.InOrder(named) {
		flags["topic"] = append(flags["topic"], strings.TrimSuffix(source+"="+target, "="))
	}
}

// commandLine writes the flags for a shell: first the clusters and the topics, then the others by name.
func (g givenFlags) commandLine(defined *pflag.FlagSet) string {
	first := []string{"connect", "connector", "source", "source-properties", "target", "target-properties", "topic", "topic-pattern", "target-prefix"}
	others := slices.DeleteFunc(collect.SortedKeys(g), func(name string) bool { return slices.Contains(first, name) })
	var words []string
	for _, name := range append(first, others...) {
		values, flag := g[name], defined.Lookup(name)
		switch {
		case len(values) == 0:
		case flag.NoOptDefVal == "":
			if flag.Value.Type() == "stringSlice" {
				values = []string{commaSeparated(values)}
			}
			for _, value := range values {
				words = append(words, "--"+name, escape.Argument(value))
			}
		case values[0] == flag.NoOptDefVal:
			words = append(words, "--"+name)
		default:
			words = append(words, "--"+name+"="+escape.Argument(values[0]))
		}
	}
	return strings.Join(words, " ")
}

// commaSeparated writes a list as a line of CSV, which is how a flag reads it.
func commaSeparated(values []string) string {
	var line strings.Builder
	_ = csv.NewWriter(&line).WriteAll([][]string{values}) // a Builder does not fail
	return strings.TrimSuffix(line.String(), "\n")
}

// compareHint returns the next step after an error. It does not repeat the command as it was typed,
// which may hold a password.
func (a *app) compareHint(err error) string {
	_, unreached := errors.AsType[*compare.ClusterError](err)
	switch advised := a.reader().Advice(err).Next; {
	case errors.Is(err, errInterrupted):
		return "run the same command again; with --resume FILE, a run continues where the last one stopped"
	case errors.Is(err, compare.ErrFailed):
		return ""
	case unauthorized(err):
		return "grant the Read, Describe and DescribeConfigs ACLs on the topics of both clusters, then run the same command again"
	case advised != "":
		return advised
	case errors.Is(err, compare.ErrNotProven) && errors.Is(err, context.DeadlineExceeded):
		return "check that both clusters answer, then run the same command again"
	case errors.Is(err, compare.ErrNotProven):
		return "" // the report gives the reason for each partition
	case errors.Is(err, connectrest.ErrUnreachable):
		return "check --connect and the network, then run the same command again"
	case unreached:
		return "check the brokers' addresses (--source, --target), and their TLS and SASL settings (--source-properties, --target-properties)"
	case errors.Is(err, fs.ErrPermission), errors.Is(err, fs.ErrNotExist):
		return "check that the file's directory exists and is writable, then run the same command again"
	}
	return "fix the cause, then run the same command again"
}
