package life

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
)

// This file holds one function for each guarantee.

func (l *life) isInService() bool { return !l.rollingBack && !l.returned }

// missing returns the records of the topics that were written before a time, and that the target lacks.
func (l *life) missing(topics []string, before time.Time) (all []*record) {
	for _, p := range l.allPartitions(topics...) {
		c, err := l.oracle.compare(l.ctx, p, before)
		l.must(err)
		all = append(all, c.missing...)
	}
	return slices.DeleteFunc(all, func(r *record) bool {
		mayPrecedeCopy := l.beforeFirstCopy[r] && !l.knowsStart(r.topic)
		return mayPrecedeCopy || r.seenAt.Before(l.verifiedSince[r.topic])
	})
}

var sinceNote = regexp.MustCompile(`only the records of (.*) since (\S+) are verified`)

// noteVerifiedSince notes which records a status leaves out, and holds that it does so only after an adoption.
func (l *life) noteVerifiedSince(s *migration.Status) {
	l.verifiedSince = map[string]time.Time{}
	for _, match := range sinceNote.FindAllStringSubmatch(strings.Join(s.Why, "\n"), -1) {
		if !l.isAdopted {
			l.t.Fatalf("the files describe no adoption, but %s", match[0])
		}
		since, err := time.Parse(time.RFC3339, match[2])
		l.must(err)
		for _, topic := range allTopics {
			if strings.Contains(match[1], topic) {
				l.verifiedSince[topic] = since.Add(time.Second) // the note has whole seconds
			}
		}
	}
}

var uncomparedNote = regexp.MustCompile(`(\d+) (?:offsets? before (?:it was|they were)|source offsets? (?:was|were) not) compared`)

// checkVerdict holds that a status calls nothing proven that is missing. Records that retention removed
// before any comparison could see them are beyond a verdict, but then the status must count them.
func (l *life) checkVerdict(s *migration.Status) {
	l.noteVerifiedSince(s)
	l.checkHiddenIsReported(s)
	if !saysProven(s) || !l.isInService() {
		return
	}
	var topics []string
	for topic := range s.Topics {
		topics = append(topics, topic)
	}
	counted := 0
	for _, match := range uncomparedNote.FindAllStringSubmatch(strings.Join(s.Why, "\n"), -1) {
		n, _ := strconv.Atoi(match[1]) // the pattern matches only digits
		counted += n
	}
	missing := l.missing(topics, s.LastProofAt)
	if len(missing) > counted || slices.ContainsFunc(missing, func(r *record) bool { return !r.expired }) {
		l.t.Fatalf("the status says proven at %.1fs, but the target lacks %v", s.LastProofAt.Sub(l.began).Seconds(), missing)
	}
	l.checkReportedLossStays(topics)
	l.checkTablesAgree()
	for _, r := range missing {
		l.uncompared[r] = true
	}
}

func saysProven(s *migration.Status) bool {
	return s.Stage == migration.StageProven || s.LastProof == "proven"
}

// noteReportedLosses notes the records that the target lacks in the partitions in which a comparison has
// failed. A loss that no record shows is only in the comparison's error.
func (l *life) noteReportedLosses(proof *migration.Proof, err error, began time.Time) {
	if migration.ExitStatus(err) != migration.ExitProof || l.mayLackState || !l.isInService() {
		return
	}
	lines := strings.Split(err.Error(), "\n")
	for _, compared := range proof.Partitions {
		p := partition{compared.Topic, compared.Partition}
		namesFailure := func(line string) bool { return strings.Contains(line, p.String()) && strings.Contains(line, "failed") }
		hasFailed := compared.Outcome == "failed" || compared.Outcome == "progress-without-records"
		isReported := hasFailed || slices.ContainsFunc(lines, namesFailure)
		// A truncated or recreated log fails a comparison even if no record is missing.
		if !isReported || l.unrepaired[p.topic] {
			continue
		}
		l.reported[p] = slices.DeleteFunc(l.missing([]string{p.topic}, began), func(r *record) bool {
			isOnlyWaiting := !hasFailed && !r.expired
			return r.partition != p || l.uncompared[r] || isOnlyWaiting
		})
	}
}

// checkReportedLossStays holds that topics are not proven while a reported loss is neither repaired nor accepted. The
// oracle cannot tell which of the missing records a comparison has meant, so a copy or a waiver of any of them counts.
func (l *life) checkReportedLossStays(topics []string) {
	for p, lost := range l.reported {
		if len(lost) == 0 || l.mayLackState || !slices.Contains(topics, p.topic) {
			continue
		}
		missing := l.missing([]string{p.topic}, time.Now())
		if !slices.ContainsFunc(lost, func(r *record) bool { return !slices.Contains(missing, r) }) {
			l.t.Fatalf("the status says proven, but the reported loss of %v is neither repaired nor accepted", lost)
		}
		delete(l.reported, p)
	}
}

// checkProof holds that a comparison reports each loss of a record that the source still has. checkVerdict judges the others.
func (l *life) checkProof(p *migration.Proof, began time.Time) {
	if p.Outcome != "proven" && p.Outcome != "nothing-to-copy" || !l.isInService() {
		return
	}
	l.checkTablesAgree()
	if l.mayLackState && l.isAdopted {
		l.status() // it says since when
	}
	if missing := l.lacking(began); len(missing) > 0 {
		l.t.Fatalf("the comparison says proven, but the target lacks %v", missing)
	}
}

// checkRecreatedIsReported holds that the status names each recreated topic of the connector, without any comparison.
func (l *life) checkRecreatedIsReported(s *migration.Status) {
	if len(l.unreported) == 0 || !l.isInService() {
		return
	}
	why := strings.Join(s.Why, "\n")
	for _, topic := range l.sourceTopics(l.live().topics) {
		isNamed := strings.Contains(why, topic+" was recreated") || strings.Contains(why, topic+" was deleted")
		if l.unreported[topic] && (!isNamed || s.Err() == nil) {
			l.t.Fatalf("the status does not report that topic %s was recreated", topic)
		}
	}
}

var advisesRollback = regexp.MustCompile(`roll back|flinkmm2 rollback`)

// checkHint holds that no hint contains curl, and that none advises a rollback after the window.
func (l *life) checkHint(message string, a advice) {
	text := message + "\nflinkmm2 " + strings.Join(a.command, " ") + "\n" + a.text
	if strings.Contains(text, "curl") {
		l.t.Fatalf("a hint contains curl: %s", text)
	}
	if l.isInService() && time.Now().After(l.windowEnd) && advisesRollback.MatchString(text) {
		l.t.Fatalf("a hint advises a rollback after the window: %s", text)
	}
}

// isHealthy reports whether the connector should copy, does so as the only writer, and has made a correct copy.
func (l *life) isHealthy() bool {
	live := l.live()
	if !l.isInService() || l.files().state != running || !live.allTasksRun || l.jobRuns() {
		return false
	}
	if l.table != nil && l.table.isDamaged {
		return false
	}
	for _, p := range l.allPartitions(slices.Concat(live.topics, l.files().topics)...) {
		c, err := l.oracle.compare(l.ctx, p, time.Now())
		l.must(err)
		isNew := !l.everCopied[p.topic]
		if l.unrepaired[p.topic] || !isNew && len(c.missing) > 0 || c.outOfOrder {
			return false
		}
	}
	return true
}

// guarded runs what a hint advises in the process p. It holds that the hint neither stops a healthy copy nor makes two writers.
func (l *life) guarded(p *process, step func() error) error {
	wasHealthy := l.isHealthy()
	hadTwoWriters := l.jobRuns() && l.live().isRunning
	err := step()
	stops := slices.ContainsFunc(p.changes, func(change string) bool {
		return strings.HasSuffix(change, "/stop") || strings.HasSuffix(change, "/pause") || strings.HasPrefix(change, "DELETE ")
	})
	if wasHealthy && stops {
		l.t.Fatalf("a hint has stopped a healthy copy with %q", p.changes)
	}
	if !hadTwoWriters && l.jobRuns() && len(p.changes) > 0 {
		time.Sleep(100 * time.Millisecond) // the worker applies the last request
		if l.live().isRunning {
			l.t.Fatalf("a hint has made two writers with %q", p.changes)
		}
	}
	return err
}

// checkSettled holds that the servers match the files once no hint is left, and that the copy is then complete.
func (l *life) checkSettled() {
	live, files := l.live(), l.files()
	if l.jobRuns() && live.isRunning {
		l.t.Fatal("the status is 0, but the target has two writers")
	}
	if !l.isInService() {
		return
	}
	state := stopped
	if live.config == nil {
		state = absent
	} else if live.allTasksRun {
		state = running
	}
	if state != files.state {
		l.t.Fatalf("no hint is left, but the connector is %s, and the files say %s", state, files.state)
	}
	if state != running {
		return
	}
	if !slices.Equal(live.topics, files.topics) || live.config["tasks.max"] != files.tasks || live.config[codecKey] != files.codec {
		l.t.Fatalf("no hint is left, but the connector has the config %v, and the files say %v", live.config, files)
	}
	missing := slices.DeleteFunc(l.missing(live.topics, time.Now()), func(r *record) bool { return r.expired })
	if len(missing) > 0 {
		l.t.Fatalf("no hint is left, but the target lacks %v", missing)
	}
	l.noteApproved()
	for _, topic := range l.sourceTopics(live.topics) {
		delete(l.unrepaired, topic)
	}
}
