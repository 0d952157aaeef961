package migration

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// storyCommands are the commands of a story. The steps are:
//
//	create                      the connector, STOPPED
//	plan NAME [KEY=VALUE...]    from the current state; see storyPlan
//	apply|verify|start NAME
//	rollback NAME [accept=CHECK:SCOPE...]
//	commit-boundary|rewrite-savepoint|hand-back|old-savepoint NAME
//	backup NAME                 of the current offsets, as Apply takes one
//	restore NAME [rewind=SCOPE|skip=SCOPE...]
//	widen NAME HEX              to the config whose digest repeats HEX; with the plans of given=NAME...
//	continue NAME               likewise, and with accept=CHECK:SCOPE...
//
// A step may be followed by where the program is killed, or by what happens during the step:
//
//	start A, killed before resume
//	start A, killed anywhere
//	start A, before resume: stored orders-0 450; target orders-0 71
//
// The points are before and after each call (write, resume, stop, delete, commit) and each
// journal entry (journal ACT PHASE), "in write", and during an operation that waits.
// The other commands change the simulated state:
//
//	connector STATE [TASKS] | gone | unknown | by hand
//	stored PARTITION OFFSET|none, stored unknown, stored foreign
//	copies PARTITION OFFSET [uncommitted]
//	source PARTITION start|end OFFSET, recreated, gone, added, unknown; source unknown|known
//	target PARTITION END|unknown
//	cluster source|target|producer ID|unknown
//	worker VERSION PLUGIN|unknown, config DIGEST|unknown, given other
//	active TOPIC|unknown|untracked
//	group PARTITION OFFSET, group unknown
//	flink running|unknown|silent, transaction PARTITION
//	records unreadable
//	proof NAME PHASE [SHARD]
//	clock DURATION
//	journal lost|torn|unreadable|readable|NAME
func storyCommands() map[string]func(*story, []string) {
	return map[string]func(*story, []string){
		"create": (*story).create, "plan": (*story).plan,
		"apply": (*story).apply, "verify": (*story).verify, "start": (*story).start, "rollback": (*story).rollback,
		"commit-boundary": (*story).commitBoundary, "rewrite-savepoint": (*story).rewriteSavepoint, "hand-back": (*story).manualFailback, "old-savepoint": (*story).oldSavepoint, "launch": (*story).launch,
		"backup": (*story).backup, "restore": (*story).restoreBackup,
		"widen": (*story).widen, "continue": (*story).resumeWave,
		"connector": storyConnectorIs, "stored": storyStored, "copies": storyCopies, "source": storySourceIs, "target": storyTarget,
		"cluster": storyCluster, "worker": storyWorkerIs, "config": storyConfigIs, "given": storyGivenConfig, "active": storyActive,
		"group": storyGroup, "flink": storyFlink, "transaction": storyTransaction,
		"records": func(s *story, _ []string) { s.unreadableRecords = true },
		"proof": func(s *story, args []string) {
			e := journal.Entry{Act: journal.OpWatch, Plan: s.named(args).Digest, Phase: journal.Phase(args[1])}
			if len(args) > 2 {
				e.Shard = args[2]
			}
			s.append(e)
		},
		"clock": storyClock, "journal": storyJournalIs,
	}
}

func (s *story) append(e journal.Entry) {
	if err := s.migration().journal(s.t.Context(), e); err != nil {
		s.t.Fatal(err)
	}
}

func (s *story) create([]string) {
	err := s.migration().perform(s.t.Context(), journal.Entry{Act: journal.OpCreate}, func(context.Context) error {
		return storyWorker{s: s}.call("create", "POST connector", func(w *engine.Observed) {
			w.Connector, w.Config = offsetmap.Known(engine.Connector{State: "STOPPED"}), offsetmap.Known(storyConfig)
			if !known(w.Stored) {
				w.Stored = offsetmap.Known(engine.Stored{Offsets: history.Offsets{}})
			}
		})
	})
	s.outcome(err, "")
}

func (s *story) named(args []string) *offsetmap.Plan {
	p := s.plans[args[0]]
	if p == nil {
		panic("there is no plan " + args[0])
	}
	return p
}

func (s *story) apply(args []string) {
	_, err := s.migration().Apply(s.t.Context(), s.named(args))
	s.outcome(err, "")
}

func (s *story) verify(args []string) {
	_, err := s.migration().Verify(s.t.Context(), s.named(args))
	s.outcome(err, "")
}

func (s *story) start(args []string) {
	p := s.named(args)
	out, err := s.migration().Start(s.t.Context(), p, Approval{Digest: p.Digest, By: "ann"})
	s.outcome(err, "")
	if err == nil {
		s.findings(out.Doubts)
	}
}

func (s *story) rollback(args []string) {
	out, err := s.migration().Rollback(s.t.Context(), s.named(args), RollbackOptions{Acceptances: s.waveArgs(args[1:]).Acceptances})
	switch {
	case err != nil:
		s.outcome(err, "")
	case out.Started:
		s.rollbackOffsets = out.Boundary
		at := history.Ends{}
		for _, p := range out.Boundary.Partitions {
			at[p.TopicPartition] = p.Next
		}
		s.outcome(nil, ", Flink resumes at C' "+sortedOffsets(at))
	case out.Deleted:
		s.outcome(nil, ", as before; the connector is deleted")
	default:
		s.outcome(nil, ", as before")
	}
}

// commitBoundary runs the decision and the journaling of CommitBoundary. Stories do not
// simulate the group itself.
func (s *story) commitBoundary(args []string) {
	s.failback(engine.CommitToGroup, s.named(args), journal.Entry{Form: journal.FormGroup, Group: "copy"})
}

func (s *story) rewriteSavepoint(args []string) {
	s.failback(engine.RewriteSavepoint, s.named(args), journal.Entry{Form: journal.FormSavepoint, Rewritten: "sha256:" + strings.Repeat("ee", 32)})
}

// manualFailback is the same for starting offsets, and oldSavepoint for the savepoint
// that the plan was made from.
func (s *story) manualFailback(args []string) {
	s.failback(engine.ManualFailback, s.named(args), journal.Entry{Form: journal.FormInitializer})
}

func (s *story) oldSavepoint(args []string) {
	s.failback(engine.OldSavepoint, s.named(args), journal.Entry{Form: journal.FormOldSavepoint})
}

func (s *story) failback(goal engine.Goal, p *offsetmap.Plan, e journal.Entry) {
	m := s.migration()
	result, err := m.reachRollbackGoal(s.t.Context(), goal, p, nil)
	if err == nil {
		e.Act, e.Plan, e.Savepoint = journal.OpFailback, p.Digest, history.SavepointID(p.Body.Savepoint)
		err = m.performAfter(s.t.Context(), result.entries, e, func(context.Context) error {
			return storyWorker{s: s}.call("hand-back", "Flink is given "+string(e.Form), func(*engine.Observed) {})
		})
	}
	s.outcome(err, "")
}

// launch is not an engine goal.
func (s *story) launch(args []string) {
	_, err := s.migration().reachRollbackGoal(s.t.Context(), "launch", s.named(args), nil)
	s.outcome(err, "")
}

func storyConnectorIs(s *story, args []string) {
	switch args[0] {
	case "gone":
		s.state.Connector, s.state.Config = offsetmap.Absent[engine.Connector](), offsetmap.Absent[string]()
	case "unknown":
		s.state.Connector = offsetmap.NotKnown[engine.Connector](errStory)
	default:
		c := engine.Connector{State: args[0]}
		if len(args) > 1 {
			c.Tasks = int(storyNumber(args[1]))
		}
		s.state.Connector = offsetmap.Known(c)
		if !known(s.state.Config) {
			s.state.Config = offsetmap.Known(storyConfig)
		}
		if !known(s.state.Stored) {
			s.state.Stored = offsetmap.Known(engine.Stored{Offsets: history.Offsets{}})
		}
	}
}

func storyStored(s *story, args []string) {
	switch {
	case args[0] == "unknown":
		s.state.Stored = offsetmap.NotKnown[engine.Stored](errStory)
	case args[0] == "foreign":
		stored, _ := s.state.Stored.Get()
		stored.Foreign = []string{`{"cluster":"other","topic":"orders","partition":0}`}
		s.state.Stored = offsetmap.Known(stored)
	case args[1] == "none":
		storeAt(&s.state, storyTP(args[0]), offsetmap.SourceOffset{})
	default:
		storeAt(&s.state, storyTP(args[0]), storySource(args[1]))
	}
}

// storyCopies has MirrorMaker 2 copy up to a source offset, and commit it or not.
func storyCopies(s *story, args []string) {
	tp, to := storyTP(args[0]), storyNumber(args[1])
	stored, _ := s.state.Stored.Get()
	from := int64(0)
	if m, ok := stored.Offsets[tp]; ok {
		v, _ := m.Value()
		from = v + 1
	}
	if earlier, ran := s.copied[tp]; ran { // and not all of it was committed
		from = earlier.to
	}
	measure(&s.state, tp, func(m *offsetmap.Measured) {
		end, _ := m.TargetEnd.Value()
		m.TargetEnd = storyNext(strconv.FormatInt(end+to+1-from, 10))
	})
	activate(&s.state, tp.Topic)
	begun, ran := s.copied[tp]
	if !ran {
		begun.from = from
	}
	begun.to = to + 1
	s.copied[tp] = begun
	if len(args) < 3 {
		storeAt(&s.state, tp, storySource(args[1]))
	}
}

func storySourceIs(s *story, args []string) {
	if args[0] == "unknown" {
		s.state.Measured = offsetmap.NotKnown[measuredByPartition](errStory)
		return
	}
	if args[0] == "known" {
		s.state.Measured = newStoryState().Measured
		return
	}
	tp := storyTP(args[0])
	switch args[1] {
	case "start":
		measure(&s.state, tp, func(m *offsetmap.Measured) { m.Range.Start = storyNext(args[2]) })
	case "end":
		measure(&s.state, tp, func(m *offsetmap.Measured) { m.Range.End, m.Range.Stable = storyNext(args[2]), storyNext(args[2]) })
	case "recreated":
		measure(&s.state, tp, func(m *offsetmap.Measured) { m.TopicID = offsetmap.TopicID{9} })
	case "added":
		measure(&s.state, tp, func(*offsetmap.Measured) {})
	case "unknown":
		measure(&s.state, tp, func(m *offsetmap.Measured) { m.Range.Start = offsetmap.NextOffset{} })
	case "gone":
		all, _ := s.state.Measured.Get()
		left := measuredByPartition{}
		for other, m := range all {
			if other != tp {
				left[other] = m
			}
		}
		s.state.Measured = offsetmap.Known(left)
	default:
		panic("source what?")
	}
}

func storyTarget(s *story, args []string) {
	measure(&s.state, storyTP(args[0]), func(m *offsetmap.Measured) {
		m.TargetEnd = offsetmap.NextOffset{}
		if args[1] != "unknown" {
			m.TargetEnd = storyNext(args[1])
		}
	})
}

func storyCluster(s *story, args []string) {
	to := map[string]*offsetmap.Fact[string]{"source": &s.state.SourceID, "target": &s.state.TargetID, "producer": &s.state.ProducerID}[args[0]]
	*to = storyFact(args[1])
}

func storyConfigIs(s *story, args []string) { s.state.Config = storyFact(args[0]) }

func storyFact(text string) offsetmap.Fact[string] {
	if text == "unknown" {
		return offsetmap.NotKnown[string](errStory)
	}
	return offsetmap.Known(text)
}

func storyWorkerIs(s *story, args []string) {
	s.state.Worker = offsetmap.NotKnown[engine.Versions](errStory)
	if args[0] != "unknown" {
		s.state.Worker = offsetmap.Known(engine.Versions{Worker: args[0], Plugin: args[1]})
	}
}

func storyGivenConfig(s *story, _ []string) {
	s.state.OtherConfig = []offsetmap.Finding{{
		Check: "connector/other-config", Severity: offsetmap.Block, Scope: "tasks.max", Acceptable: offsetmap.Never,
		Detail: "the connector has tasks.max = 4, the config that is given 2",
	}}
}

func storyActive(s *story, args []string) {
	switch args[0] {
	case "unknown":
		s.state.Active = offsetmap.NotKnown[[]string](errStory)
	case "untracked":
		s.state.Active = offsetmap.Absent[[]string]()
	default:
		activate(&s.state, args[0])
	}
}

func storyGroup(s *story, args []string) {
	if args[0] == "unknown" {
		s.state.Group = offsetmap.NotKnown[history.Ends](errStory)
		return
	}
	committed, _ := s.state.Group.Get()
	more := history.Ends{storyTP(args[0]): storyNext(args[1])}
	for tp, c := range committed {
		if _, newer := more[tp]; !newer {
			more[tp] = c
		}
	}
	s.state.Group = offsetmap.Known(more)
}

func storyFlink(s *story, args []string) {
	f := offsetmap.Finding{Check: "flink/job-running", Severity: offsetmap.Block, Scope: "copy", Detail: "Flink says that job copy is RUNNING", Acceptable: offsetmap.Never}
	switch args[0] {
	case "silent":
		s.state.Flink = nil
		return
	case "unknown":
		f.Detail, f.Unmade = "Flink does not answer", true
	}
	s.state.Flink = []offsetmap.Finding{f}
}

func storyTransaction(s *story, args []string) {
	s.state.Open = append(slices.Clone(s.state.Open), offsetmap.Finding{
		Check: "target/open-transaction", Severity: offsetmap.Block, Scope: args[0] + ":4711", Detail: "a transaction is open", Acceptable: offsetmap.Exact,
	})
}

func storyClock(s *story, args []string) {
	d, err := time.ParseDuration(args[0])
	if err != nil {
		panic(err.Error())
	}
	s.state.Now = s.state.Now.Add(d)
}

func storyJournalIs(s *story, args []string) {
	file := s.journalFile()
	switch args[0] {
	case "lost":
		if err := os.Remove(file); err != nil {
			panic(err.Error())
		}
	case "torn": // only half of the last line was written
		raw, err := os.ReadFile(file)
		if err != nil {
			panic(err.Error())
		}
		lines := strings.SplitAfter(strings.TrimSuffix(string(raw), "\n"), "\n")
		last := lines[len(lines)-1]
		if err := os.Truncate(file, int64(len(raw)-1-len(last)/2)); err != nil {
			panic(err.Error())
		}
	case "unreadable", "readable":
		s.unreadable = args[0] == "unreadable"
	default:
		s.journal = args[0]
	}
}

func known[T any](f offsetmap.Fact[T]) bool {
	_, ok := f.Get()
	return ok
}

// plan makes a plan from the simulated state, as MakePlan does, and records it in the
// journal. By default, C is 400, 0 and 1000, so some, all and no records are left to copy.
//
//	PARTITION=C
//	savepoint=HEX           the first byte of its hash
//	group=PARTITION=OFFSET  what the old job's group has committed
//	accept=CHECK:SCOPE
//	earlier=PARTITION=M     an earlier wave's partition
//	topic=TOPIC             the plan's only topic; by default, orders
//	after=NAME              the plan of an earlier wave
//	unnoted                 the plan is made with another journal
func (s *story) plan(args []string) {
	at := history.Ends{storyPartition(0): storyNext("400"), storyPartition(1): storyNext("0"), storyPartition(2): storyNext("1000")}
	savepoint, noted := "ab", true
	var group *offsetmap.Group
	committed := history.Ends{}
	acceptances := []offsetmap.Acceptance{}
	earlier := []offsetmap.EarlierPlan{}
	topic := "orders"
	stored, _ := s.state.Stored.Get()
	for _, arg := range args[1:] {
		key, value, _ := strings.Cut(arg, "=")
		where, what, _ := strings.Cut(value, "=")
		switch key {
		case "savepoint":
			savepoint = value
		case "group":
			group = &offsetmap.Group{ID: "copy"}
			committed[storyTP(where)] = storyNext(what)
			s.state.Group = offsetmap.Known(committed)
		case "accept":
			check, scope, _ := strings.Cut(value, ":")
			acceptances = append(acceptances, offsetmap.Acceptance{Check: check, Scope: scope, By: "ann", Reason: "audit writes too"})
		case "earlier":
			earlier = append(earlier, offsetmap.EarlierPlan{
				Digest:     "sha256:" + strings.Repeat("ea", 32),
				Partitions: []offsetmap.EarlierPartition{{TopicPartition: storyTP(where), Offset: storySource(what)}},
			})
		case "topic":
			topic = value
		case "after":
			now, _ := s.state.Measured.Get()
			earlier = append(earlier, s.named([]string{value}).AsEarlier(stored.Offsets).InLogs(stored.Offsets, now))
		case "unnoted":
			noted = false
		default:
			at[storyTP(key)] = storyNext(value)
		}
	}
	rows := s.rows(topic, at, committed)
	config, ok := s.state.Config.Get()
	if !ok {
		config = storyConfig
	}
	active, _ := s.state.Active.Get()
	sealed, err := offsetmap.Seal(offsetmap.Body{
		Tool:      offsetmap.Tool{Name: "story", Version: "1"},
		CreatedAt: offsetmap.At(s.state.Now), ExpiresAt: offsetmap.At(s.state.Now.Add(time.Hour)),
		Source: offsetmap.Cluster{ID: "source-id"}, Target: offsetmap.Cluster{ID: "target-id"},
		Connector: offsetmap.Connector{Name: storyConnector, SourceAlias: storyAlias, Config: config, ActiveTopics: append([]string{}, active...)},
		Worker:    offsetmap.Worker{Version: "4.3.1", PluginVersion: "4.3.1", ClusterID: "target-id", ProducerClusterID: "target-id"},
		Savepoint: &offsetmap.Savepoint{
			Location: "sp", MetadataVersion: 4, OperatorID: "30198ea1e33432d6307d761dd131f28a",
			Files: []offsetmap.File{{Name: "_metadata", SHA256: strings.Repeat(savepoint, 32)}},
		},
		Group: group, Isolation: offsetmap.ReadUncommitted, Attestations: storyAttested(), Acceptances: acceptances, Earlier: earlier, Rows: rows,
	})
	if err != nil {
		s.t.Fatal(err)
	}
	s.plans[args[0]] = sealed
	if noted {
		s.append(planEntry(sealed))
	}
}

func (s *story) rows(topic string, at, committed history.Ends) []offsetmap.Row {
	in := offsetmap.Input{Origin: offsetmap.FromSavepoint, Isolation: offsetmap.ReadUncommitted}
	measured, _ := s.state.Measured.Get()
	stored, _ := s.state.Stored.Get()
	for tp, m := range measured {
		if tp.Topic != topic {
			continue
		}
		m.Backup, m.Group = stored.Offsets[tp], committed[tp]
		in.Measured = append(in.Measured, m)
		in.Positions = append(in.Positions, offsetmap.Position{TopicPartition: tp, Next: at[tp]})
	}
	rows, findings := offsetmap.Resolve(in)
	if err := offsetmap.Blocked(findings); err != nil {
		s.t.Fatal(err)
	}
	return rows
}

func storyAttested() offsetmap.Attestations {
	const by, reason = "ann", "so"
	return offsetmap.Attestations{
		CopyOnly:       offsetmap.Attest(true, by, reason),
		FlinkStopped:   offsetmap.Attest(offsetmap.StoppedWithSavepoint, by, reason),
		AutoRestartOff: offsetmap.Attest(true, by, reason),
		SinkGuarantee:  offsetmap.Attest(offsetmap.SinkAtLeastOnce, by, reason),
		Isolation:      offsetmap.Attest(offsetmap.ReadUncommitted, by, reason),
		RollbackWindow: offsetmap.Attest("1h", by, reason),
		MaxDuplicates:  offsetmap.Attest(int64(0), by, reason),
		Confirm: offsetmap.Confirmations{
			FlinkVersions:     offsetmap.Attest("Flink 1.20", by, reason),
			SinkEvidence:      offsetmap.Attest("the output of flink stop", by, reason),
			ClustersAndTopics: offsetmap.Attest("source to target", by, reason),
			TargetNames:       offsetmap.Attest(offsetmap.SameNames, by, reason),
			Image:             offsetmap.Attest("the worker in this process", by, reason),
			Kubernetes:        offsetmap.Attest("none", by, reason),
			Limits:            offsetmap.Attest("a pause of 10m", by, reason),
		},
	}
}

// backup stores, under a name, the backup that Apply would take now.
func (s *story) backup(args []string) {
	entries, err := storyWorker{s: s}.offsets()
	if err != nil {
		panic(err.Error())
	}
	s.backups[args[0]], err = sealBackup(BackupBody{
		CreatedAt: offsetmap.At(s.state.Now), Plan: "sha256:" + strings.Repeat("00", 32),
		SourceID: "source-id", TargetID: "target-id", ProducerID: "target-id", Connector: storyConnector, SourceAlias: storyAlias,
		Topics: []BackupTopic{{"orders", storyMeasured(0).TopicID}}, Offsets: entries,
	})
	if err != nil {
		panic(err.Error())
	}
}

func (s *story) restoreBackup(args []string) {
	b := s.backups[args[0]]
	if b == nil {
		panic("there is no backup " + args[0])
	}
	o := RestoreOptions{Approval: Approval{Digest: b.Digest, By: "ann"}}
	for _, arg := range args[1:] {
		check, scope, _ := strings.Cut(arg, "=")
		o.Acceptances = append(o.Acceptances, offsetmap.Acceptance{Check: "restore/" + check, Scope: scope, By: "ann", Reason: "so it is meant"})
	}
	done, err := s.migration().Restore(s.t.Context(), b, o)
	how := ""
	if err == nil {
		how = fmt.Sprintf(", as in the backup; %d changed", len(done.Changed))
	}
	s.outcome(err, how)
}

// waveArgs parses the arguments of a wave step other than its plan.
func (s *story) waveArgs(args []string) (o ReconfigureOptions) {
	for _, arg := range args {
		key, value, _ := strings.Cut(arg, "=")
		switch key {
		case "given":
			o.GivenUp = append(o.GivenUp, s.named([]string{value}))
		case "accept":
			check, scope, _ := strings.Cut(value, ":")
			o.Acceptances = append(o.Acceptances, offsetmap.Acceptance{Check: check, Scope: scope, By: "ann", Reason: "it is meant"})
		default:
			panic("what is " + arg + "?")
		}
	}
	return o
}

// widen is Reconfigure without the config check, which stories do not simulate.
func (s *story) widen(args []string) {
	m, p, o := s.migration(), s.named(args), s.waveArgs(args[2:])
	s.wanted = "sha256:" + strings.Repeat(args[1], 32)
	err := m.checkAborted(s.t.Context(), p, o.GivenUp)
	var done *ReconfigureResult
	if err == nil {
		done, err = m.widenTo(s.t.Context(), p, wave{config: m.connectorConfig, wantedConfig: s.wanted, aborted: o.abortedWaves(), acceptances: o.Acceptances}, nil)
	}
	how := ""
	if err == nil {
		how = fmt.Sprintf("; standing still: %s", strings.Join(done.Halted, ", "))
	}
	s.outcome(err, how)
}

func (s *story) resumeWave(args []string) {
	p := s.named(args)
	_, err := s.migration().ResumeWave(s.t.Context(), p, Approval{Digest: p.Digest, By: "ann"}, s.waveArgs(args[1:]))
	s.outcome(err, "")
}

func (w storyWorker) ReplaceConfig(context.Context, string, connectrest.Config) (connectrest.ConnectorInfo, error) {
	return connectrest.ConnectorInfo{}, w.call("config", "PUT config", func(world *engine.Observed) {
		world.Config = offsetmap.Known(w.s.wanted)
	})
}
