//go:build e2e && service

package alljobs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// This file is the user of the connectors in service, who edits files, reads alerts and follows hints.

const (
	// speedUp divides every duration of the rules, and the interval of the rounds.
	speedUp = 30
	round   = time.Minute / speedUp
)

var (
	ruleDuration  = regexp.MustCompile(`(\[|:|for: |offset |interval: )(\d+)([smhd])\b`)
	ruleThreshold = regexp.MustCompile(`> (300|600|900|1800)\b`) // these are seconds
)

// scaledRules returns a directory with the released rules, whose durations are divided by speedUp.
func (s *stage) scaledRules() string {
	units := map[string]time.Duration{"s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour}
	dir := s.T.TempDir()
	for _, file := range []string{"recording.rules.yaml", "alerts.rules.yaml"} {
		released, err := os.ReadFile(filepath.Join(monitoring, file))
		must(s.T, err)
		text := ruleDuration.ReplaceAllStringFunc(string(released), func(match string) string {
			parts := ruleDuration.FindStringSubmatch(match)
			n, err := strconv.Atoi(parts[2])
			must(s.T, err)
			scaled := time.Duration(n) * units[parts[3]] / speedUp
			return fmt.Sprintf("%s%dms", parts[1], scaled.Milliseconds())
		})
		text = ruleThreshold.ReplaceAllStringFunc(text, func(match string) string {
			seconds, err := strconv.Atoi(strings.TrimPrefix(match, "> "))
			must(s.T, err)
			return fmt.Sprint("> ", seconds/speedUp)
		})
		must(s.T, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
	}
	return dir
}

// An operator handles one event in the life of the directory.
type operator struct {
	*stage
	site       *site
	prometheus prometheus
	began      time.Time
	// expected has the alerts that may fire, each as "ALERT MIGRATION".
	expected []string
}

// lagAlerts follow from any fault that stops the copy for long enough.
var lagAlerts = []string{"MirrorLagsInSeconds", "MirrorNothingCommitted", "MirrorStoredOffsetStands", "MirrorFallsBehind", "MirrorRecordsWaiting"}

// tolerate lets alerts of a migration fire.
func (o *operator) tolerate(name string, alerts ...string) {
	for _, alert := range alerts {
		o.expected = append(o.expected, alert+" "+name)
	}
}

// awaitAlert waits until an alert of a migration fires.
func (o *operator) awaitAlert(name, alert string) {
	o.T.Helper()
	o.tolerate(name, alert)
	began := time.Now()
	o.awaitSeries(fmt.Sprintf(`ALERTS{alertstate="firing", alertname=%q, migration=%q}`, alert, name))
	o.T.Logf("%s fires for %s after %.0f s", alert, name, time.Since(began).Seconds())
}

// awaitSeries waits until an expression selects a series. No rule takes as long as its limit.
func (o *operator) awaitSeries(expression string) {
	o.T.Helper()
	for deadline := time.Now().Add(45 * round); len(o.prometheus.query(expression)) == 0; time.Sleep(250 * time.Millisecond) {
		if time.Now().After(deadline) {
			o.Run(lab.AnyStatus, "-f", directory, "status")
			o.T.Fatalf("nothing matches %s; the alerts are %q", expression, o.prometheus.query(alerts))
		}
	}
}

// awaitStage waits until the watching process reports a stage, and has applied the files.
func (o *operator) awaitStage(name, stage string) {
	o.T.Helper()
	o.awaitRounds(2)
	o.awaitSeries(fmt.Sprintf(`flinkmm2_stage{migration=%q, stage=%q} and on (migration) flinkmm2_update_pending == 0`, name, stage))
}

func (o *operator) awaitRounds(n int) {
	o.T.Helper()
	for range n {
		o.awaitSeries(fmt.Sprintf("flinkmm2_round_timestamp_seconds > %d", time.Now().Unix()))
	}
}

// checkAlerts waits until every alert has ended, and requires that only the expected ones have fired.
func (o *operator) checkAlerts() {
	o.T.Helper()
	o.awaitRounds(1)
	o.awaitSeries("absent(" + alerts + ")")
	var all []string
	for _, labels := range o.prometheus.labels(firedSince(o.began)) {
		alert := labels["alertname"] + " " + labels["migration"]
		all = append(all, alert)
		if !slices.Contains(o.expected, alert) {
			o.T.Errorf("the false alert %s has fired", alert)
		}
	}
	o.T.Logf("alerts that have fired and ended: %q", all)
}

// firedSince returns the query for the alerts that have fired since a time.
func firedSince(began time.Time) string {
	return fmt.Sprintf(`max_over_time(ALERTS{alertname!="MirrorNoWorkers", alertstate="firing"}[%dms])`, time.Since(began).Milliseconds())
}

// A status is the part of the program's status that a user acts on.
type status struct {
	Stage, LastProof string
	Next             struct{ Command []string }
	exit             int
}

func pathOf(name string) string { return filepath.Join(directory, name) }

func fileOf(name string) string { return filepath.Join(directory, name, "migration.yaml") }

func (o *operator) status(name string) status {
	o.T.Helper()
	out := o.Run(lab.AnyStatus, "-f", fileOf(name), "status", "-o", "json")
	if strings.Contains(out.Stdout+out.Stderr, "curl") {
		o.T.Error("the status mentions curl")
	}
	s := decode[status](o.T, []byte(out.Stdout))
	s.exit = out.Status
	return s
}

// wantHint requires an exit status and a next command.
func (o *operator) wantHint(name string, exit int, command string) status {
	o.T.Helper()
	s := o.status(name)
	if got := strings.Join(s.Next.Command, " "); s.exit != exit || got != command {
		o.T.Errorf("%s has status %d and the hint %q, want %d and %q", name, s.exit, got, exit, command)
	}
	return s
}

// followHints runs the commands that status names, and approves their digests. Three steps must reach status 0.
func (o *operator) followHints(name string) {
	o.T.Helper()
	for step := 0; ; step++ {
		s := o.status(name)
		if s.exit == 0 {
			return
		}
		if step == 3 || len(s.Next.Command) == 0 {
			o.T.Fatalf("after %d steps, %s has status %d and the hint %q", step, name, s.exit, s.Next.Command)
		}
		args := append([]string{"-f", fileOf(name)}, s.Next.Command...)
		if i := slices.Index(args, "WHY"); i >= 0 {
			args[i] = "the consumers ignore duplicates"
		}
		out := o.Run(lab.AnyStatus, args...)
		if lab.ApprovalHint.MatchString(out.Stderr) {
			args = slices.DeleteFunc(args, func(arg string) bool { return arg == "--dry-run" })
			approved := o.Run(lab.AnyStatus, append(args, "--by", "li", "--approve", o.Digest(out))...)
			if strings.Contains(approved.Stderr, "after the lock holder has finished") { // the watching process is applying the files
				time.Sleep(time.Second)
				step--
			}
		}
	}
}

var waiverLine = regexp.MustCompile(`- \{check: .*\}`)

// addWaivers fills in the waivers that a refusal has printed, and adds them to a migration that has none.
func (o *operator) addWaivers(name string, refusal lab.Output) {
	o.T.Helper()
	lines := waiverLine.FindAllString(refusal.Stderr, -1)
	if lines == nil {
		o.T.Fatal("the refusal prints no waiver")
	}
	waivers := strings.NewReplacer(`by: ""`, "by: li", `reason: ""`, "reason: it is intended").Replace(strings.Join(lines, "\n  "))
	o.Write(fileOf(name), o.Read(fileOf(name))+"\naccept:\n  "+waivers+"\n")
}

var stateField = regexp.MustCompile(`\nconnector:.*(\n  state: \w+)?`)

// setState sets connector.state in a migration's file.
func (o *operator) setState(name, state string) {
	o.Write(fileOf(name), stateField.ReplaceAllString(o.Read(fileOf(name)), "\nconnector:\n  state: "+state))
}

func (o *operator) move(from, to string) {
	o.T.Helper()
	must(o.T, os.Rename(filepath.Join(o.Dir, from), filepath.Join(o.Dir, to)))
}

// wantText requires that the program has printed a text.
func (o *operator) wantText(out lab.Output, text string) {
	o.T.Helper()
	if !strings.Contains(strings.Join(strings.Fields(out.Stdout+out.Stderr), " "), text) {
		o.T.Errorf("the output lacks %q", text)
	}
}
