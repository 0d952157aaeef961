package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakeaws"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var updateGolden = flag.Bool("update", false, "write the outputs that the scripts compare with into them")

// theProgram is main as a program of its own. The scripts' command runbook runs
// it, and keeps its exit status.
const theProgram = "runbook-itself"

func TestMain(m *testing.M) {
	harness.Setup(8)
	if strings.HasSuffix(os.Args[0], ".test") { // not when a script runs this binary as a program
		fakeaws.Isolate()
	}
	program.Name = program.Earlier
	testscript.Main(m, map[string]func(){
		program.Default: func() { Main(Release{}) },
		"flink-stop":    flinkStop,
		theProgram: func() {
			os.Args[0] = program.Earlier
			Main(Release{})
		},
	})
}

// sampleScripts are the scripts of the default tier: the main commands, and the scripts that are quick.
// The tag slow adds the other scripts.
var sampleScripts = []string{
	"assess", "c-below-the-log-start", "compare", "config-generate", "cutover", "demo", "field-unknown", "from-the-driver", "init", "inspect",
	"lint", "lint-mirror", "locks", "mirror-files", "plan-edited", "program-name", "record-dropped", "rollback-to-group-before-start",
	"topics", "translate", "typing-errors", "update", "usage",
}

// TestScripts runs a sample of the scripts in testdata/script. Each has its own clusters.
//
//	stage [worker-on-source]     two clusters and a worker: $SOURCE, $TARGET, $CONNECT
//	topic TOPIC PARTITIONS       on both clusters
//	copied TOPIC-N ALL C [AS]    ALL records on the source, those before C on the target, in the topic AS
//	renamed TOPIC-N ALL TO P     ALL records on the source, and their copies in partition P of the target topic TO
//	delivered TOPIC-N C          the source's records before C on the target, as the job reads them
//	planted TOPIC-N AS N[=VALUE]...  copies of these records in the target topic AS, in this order, optionally with another value
//	compacted TOPIC              makes the target topic compacted, and cleans it
//	mirror NAME FILE             creates a running connector from a file of KEY=VALUE lines, outside the program
//	readonly ARGS...             runs the program, and fails if a broker gets a request that is not a read
//	produce TOPIC-N COUNT        produces that many records on the source
//	expire TOPIC-N OFFSET        retention deletes the source's records before OFFSET
//	recreate TOPIC PARTITIONS    the source's topic is recreated
//	connector NAME ACTION STATE  PUT /connectors/NAME/ACTION, outside the program
//	fault drop|repeat|silence|fail TOPIC-N OFFSET  what the worker does when it reaches that record
//	fault none                   removes the last such fault
//	config NAME KEY VALUE        sets a key of the connector's config, outside the program
//	commit GROUP TOPIC-N OFFSET  a consumer group's offset, on the source
//	moves GROUP TOPIC-N OFFSET   the same, between the program's next two reads of the group
//	forget GROUP                 the source's group is deleted
//	transacted TOPIC-N COUNT     produces that many records on the source, in a transaction that ends
//	opened TOPIC-N COUNT         produces that many records on the target, in a transaction that stays open
//	committed GROUP TOPIC OFFSET...  checks what the group has committed, from partition 0 on; - where nothing
//	join GROUP TOPIC             a consumer joins it, and stays
//	lost group GROUP             its next commit succeeds, but the response and the read-back never arrive
//	lost offsets                 the same with the next write of Connect's offsets
//	lost nothing                 ends both
//	bucket NAME DIR KEY          an S3 with a bucket that holds the files of DIR below KEY; its address and keys are in AWS_*
//	stored DIR TOPIC-N NUMBER    what the savepoint in DIR stores for the partition
//	replacebytes FILE OLD NEW    replaces a text in a binary file with another of the same length, both quoted as in Go
//	flink RECORDING SAVEPOINT    Flink's REST API as it was recorded, with SAVEPOINT as the job's last; its URL is in FLINK
//	job ...                      a Flink job that really copies: see jobCommand
//	flink forgets                Flink forgets all jobs
//	record TOPIC KEY VALUE       one record on the target, in partition 0
//	gateway NAME URL HEADER      mutual TLS before URL, and this Authorization: $NAME, NAME-ca.pem, NAME-client.pem
//	oldworkers                   another Connect cluster on the target: $OLD
//	withoutflink FILE POSITIONS  gives a migration file these positions, and the attestations of a predecessor
//	attest NAME VALUE            fills in an attestation of migration.yaml as init has left it
//	answers LINE...              standard input of the next run of the program; a last line that ends with ... is cut off there
//	clusterstate                 prints the topics of both clusters with their end offsets, and the connectors
//	signaled int|kill TEXT ARGS...  runs the program, and sends it the signal once it has printed the text
//	fill FILE...                 puts the values of $NAMES into a file
//	edit FILE OLD NEW            replaces a text that must be there; \n in NEW ends a line
//	crlf DIR                     gives its text files CRLF line ends and a byte order mark
//	setquoted NAME LITERAL       sets a variable to a Go string literal
//	setoffset NAME ALIAS TOPIC-N M  the connector's stored offset, outside the program; - clears it
//	[!] runbook ARGS...          runs the program; $DIGEST is the last plan's or draft's that it printed, $BACKUP the last backup's that it kept
//	runbook ? ARGS...            runs it where success depends on who is faster
//	interrupted METHOD PATH ARGS...  runs it, and sends SIGINT when the worker has executed that request
//	killed METHOD PATH ARGS...   the same with SIGKILL
//	status N                     checks the exit status
//	writes N                     checks the number of write requests since the last such check; ? for any
func TestScripts(t *testing.T) {
	t.Parallel()
	runScripts(t, sampleScripts)
}

func runScripts(t *testing.T, names []string) {
	t.Helper()
	var files []string
	for _, name := range names {
		files = append(files, filepath.Join("testdata", "script", name+".txtar"))
	}
	fixtures, err := filepath.Abs("../../flinkstate/testdata/savepoints")
	if err != nil {
		t.Fatal(err)
	}
	own, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Files:               files,
		UpdateScripts:       *updateGolden,
		RequireUniqueNames:  true,
		RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Vars = append(e.Vars, fakeaws.Env()...)
			e.Setenv("GOGC", "400") // most runs then end before the first garbage collection
			e.Setenv("FIXTURES", fixtures)
			e.Setenv("TESTDATA", own)
			e.Values[key] = &story{t: e.T().(testing.TB)}
			return usualMigration(e, own)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"job": jobCommand, "answers": answersCommand, "attest": attestCommand, "clusterstate": clusterStateCommand, "signaled": signaledCommand,

			"stage": startStage, "topic": topicCommand, "copied": copiedCommand, "renamed": renamedCommand, "delivered": deliveredCommand, "produce": produceCommand, "expire": expireCommand,
			"recreate": recreateCommand, "connector": connectorCommand, "config": configCommand, "setoffset": setOffsetCommand, "commit": commitCommand, "locked": lockedCommand, "moves": movesCommand, "transacted": transactedCommand, "committed": committedCommand, "join": joinCommand, "lost": lostCommand, "opened": openedCommand, "fault": faultCommand, "bucket": bucketCommand, "flink": flinkCommand, "fill": fillCommand, "edit": editCommand, "stored": storedCommand, "replacebytes": replaceBytesCommand,
			"crlf": crlfCommand, "setquoted": setQuotedCommand, "gateway": gatewayCommand, "record": recordCommand, "forget": forgetCommand, "oldworkers": oldWorkersCommand, "withoutflink": withoutFlinkCommand,
			"planted": plantedCommand, "compacted": compactedCommand, "mirror": mirrorCommand, "readonly": readOnlyCommand,
			"runbook": runbookCommand, "scraped": scrapedCommand, "status": statusCommand, "writes": writesCommand, "interrupted": interruptedCommand, "killed": killedCommand,
		},
	})
}

// usualMigration writes the default migration file into the directory of a script that has none.
func usualMigration(e *testscript.Env, from string) error {
	to := filepath.Join(e.WorkDir, "migration.yaml")
	if _, err := os.Stat(to); err == nil {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(from, "migration.yaml"))
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o600)
}

type storyKey struct{}

var key storyKey

// story is the state of a running script.
type story struct {
	t       testing.TB
	stage   *stage // nil before it is started
	status  int    // of the last run of the program
	flink   *flinkServer
	job     *flinktest.Cluster
	program string    // the executable to run, if it is not theProgram
	answers string    // for the next run
	shown   io.Writer // gets what the program prints, as it comes; may be nil

	afterSignal func() // is called once the next signal has been sent; may be nil
}

func storyOf(ts *testscript.TestScript) *story { return ts.Value(key).(*story) }

// within is the timeout of every request that a script makes to its stage.
func within() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), 30*time.Second)
}

func stageOf(ts *testscript.TestScript) *stage {
	s := storyOf(ts).stage
	if s == nil {
		ts.Fatalf("the script has not started a stage")
	}
	return s
}

func usage(ts *testscript.TestScript, neg, ok bool, text string) {
	if neg || !ok {
		ts.Fatalf("usage: %s", text)
	}
}

func startStage(ts *testscript.TestScript, neg bool, args []string) {
	wrong := len(args) == 1 && args[0] == "worker-on-source"
	usage(ts, neg, len(args) == 0 || wrong, "stage [worker-on-source]")
	ctx, cancel := within()
	defer cancel()
	s, err := newStage(ctx, wrong)
	ts.Check(err)
	ts.Defer(s.close)
	ts.Setenv("SOURCE", s.source.ListenAddrs()[0])
	ts.Setenv("TARGET", s.target.ListenAddrs()[0])
	ts.Setenv("CONNECT", s.proxy.URL)
	storyOf(ts).stage = s
}

func number(ts *testscript.TestScript, text string) int {
	n, err := strconv.Atoi(text)
	ts.Check(err)
	return n
}

func partition(ts *testscript.TestScript, text string) (topic string, p int32) {
	at := strings.LastIndex(text, "-")
	if at < 0 {
		ts.Fatalf("%q is not TOPIC-PARTITION", text)
	}
	return text[:at], int32(number(ts, text[at+1:]))
}

func topicCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "topic TOPIC PARTITIONS")
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).createTopic(ctx, args[0], int32(number(ts, args[1]))))
}

func copiedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3 || len(args) == 4, "copied TOPIC-PARTITION ALL C [TARGET-TOPIC]")
	topic, p := partition(ts, args[0])
	into := topic
	if len(args) == 4 {
		into = args[3]
	}
	ctx, cancel := within()
	defer cancel()
	s := stageOf(ts)
	ts.Check(errors.Join(
		s.source.produce(ctx, topic, p, 0, number(ts, args[1])),
		s.target.produceInto(ctx, into, topic, p, 0, number(ts, args[2])),
	))
}

func renamedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 4, "renamed TOPIC-PARTITION ALL TO PARTITION")
	topic, p := partition(ts, args[0])
	ctx, cancel := within()
	defer cancel()
	s, copies := stageOf(ts), numberedRecords(args[2], topic, p, 0, number(ts, args[1]))
	for _, r := range copies {
		r.Partition = int32(number(ts, args[3]))
	}
	ts.Check(errors.Join(s.source.produce(ctx, topic, p, 0, len(copies)), s.target.client.ProduceSync(ctx, copies...).FirstErr()))
}

func deliveredCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "delivered TOPIC-PARTITION C")
	topic, p := partition(ts, args[0])
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).deliver(ctx, topic, p, int64(number(ts, args[1]))))
}

func produceCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "produce TOPIC-PARTITION COUNT")
	topic, p := partition(ts, args[0])
	ctx, cancel := within()
	defer cancel()
	s := stageOf(ts)
	end, err := s.source.end(ctx, topic, p)
	ts.Check(err)
	ts.Check(s.source.produce(ctx, topic, p, end, end+number(ts, args[1])))
}

func expireCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "expire TOPIC-PARTITION OFFSET")
	topic, p := partition(ts, args[0])
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).expire(ctx, topic, p, int64(number(ts, args[1]))))
}

func recreateCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "recreate TOPIC PARTITIONS")
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).recreateTopic(ctx, args[0], int32(number(ts, args[1]))))
}

func connectorCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "connector NAME ACTS STATE")
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).set(ctx, args[0], args[1], connectrest.State(args[2])))
}

func configCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "config NAME KEY VALUE")
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).configure(ctx, args[0], args[1], args[2]))
}

func setOffsetCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 4, "setoffset NAME ALIAS TOPIC-PARTITION M|-")
	tp, err := offsetmap.ParseTopicPartition(args[2])
	ts.Check(err)
	var m offsetmap.SourceOffset
	if args[3] != "-" {
		m, err = offsetmap.Source(int64(number(ts, args[3])))
		ts.Check(err)
	}
	entries, err := connectrest.MirrorSourceWrites(args[1], map[offsetmap.TopicPartition]offsetmap.Write{tp: m.Restore()})
	ts.Check(err)
	client, err := connectrest.New(stageOf(ts).workerURL)
	ts.Check(err)
	ctx, cancel := within()
	defer cancel()
	ts.Check(client.AlterOffsets(ctx, args[0], entries))
}

func faultCommand(ts *testscript.TestScript, neg bool, args []string) {
	if slices.Equal(args, []string{"none"}) {
		stageOf(ts).lastFault.Remove()
		return
	}
	usage(ts, neg, len(args) == 3, "fault drop|fail TOPIC-PARTITION OFFSET")
	topic, p := partition(ts, args[1])
	ts.Check(stageOf(ts).inject(args[0], connecttest.Record{Topic: topic, Partition: p, Offset: int64(number(ts, args[2]))}))
}

func commitCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "commit GROUP TOPIC-PARTITION OFFSET")
	topic, p := partition(ts, args[1])
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).source.commit(ctx, args[0], topic, p, int64(number(ts, args[2]))))
}

func forgetCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1, "forget GROUP")
	ctx, cancel := within()
	defer cancel()
	_, err := stageOf(ts).source.admin.DeleteGroup(ctx, args[0])
	ts.Check(err)
}

// openedCommand leaves a transaction open, and its producer id in PRODUCER.
func openedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "opened TRANSACTIONAL-ID TOPIC-PARTITION COUNT")
	topic, p := partition(ts, args[1])
	ctx, cancel := within()
	defer cancel()
	client, err := stageOf(ts).target.open(ctx, args[0], topic, p, number(ts, args[2]))
	ts.Check(err)
	ts.Defer(client.Close)
	id, _, err := client.ProducerID(ctx)
	ts.Check(err)
	ts.Setenv("PRODUCER", strconv.FormatInt(id, 10))
}

func fillCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) > 0, "fill FILE...")
	for _, name := range args {
		text := os.Expand(ts.ReadFile(name), ts.Getenv)
		ts.Check(os.WriteFile(ts.MkAbs(name), []byte(text), 0o600))
	}
}

func editCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "edit FILE OLD NEW")
	before := ts.ReadFile(args[0])
	if !strings.Contains(before, args[1]) {
		ts.Fatalf("%s does not contain %q:\n%s", args[0], args[1], before)
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(strings.Replace(before, args[1], strings.ReplaceAll(args[2], `\n`, "\n"), 1)), 0o600))
}

// crlfCommand gives the text files of a directory CRLF line ends and a byte order mark.
func crlfCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1, "crlf DIRECTORY")
	entries, err := os.ReadDir(ts.MkAbs(args[0]))
	ts.Check(err)
	for _, e := range entries {
		if path := ts.MkAbs(args[0] + "/" + e.Name()); !e.IsDir() && !strings.HasSuffix(path, ".tar") {
			text := strings.NewReplacer("\uFEFF", "", "\r\n", "\r\n", "\n", "\r\n").Replace(ts.ReadFile(path))
			ts.Check(os.WriteFile(path, []byte("\uFEFF"+text), 0o600))
		}
	}
}

// setQuotedCommand sets a variable to the value of a Go string literal.
func setQuotedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "setquoted NAME LITERAL")
	value, err := strconv.Unquote(args[1])
	ts.Check(err)
	ts.Setenv(args[0], value)
}

// programOf returns the command that runs the program in a script's directory.
func programOf(ctx context.Context, ts *testscript.TestScript, args []string) *exec.Cmd {
	path, err := lookPath(ts, cmp.Or(storyOf(ts).program, theProgram))
	ts.Check(err)
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = append(bucketEnv(ts), "PATH="+ts.Getenv("PATH"), "HOME="+cmd.Dir, "GORACE=atexit_sleep_ms=0") // it waits a second at each exit otherwise
	cmd.Env = append(cmd.Env, fakeaws.Env()...)
	for _, name := range []string{indexVariable, "JOB_UID", config.PasswordVariable, "GOCOVERDIR"} {
		if value := ts.Getenv(name); value != "" {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	return cmd
}

// runbookCommand runs the program as a separate process, in the script's directory. It replaces
// the parts of the output that differ between runs.
func runbookCommand(ts *testscript.TestScript, neg bool, args []string) {
	either := len(args) > 0 && args[0] == "?"
	if either {
		args = args[1:]
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	cmd := programOf(ctx, ts, args)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	s := storyOf(ts)
	cmd.Stdin, s.answers = strings.NewReader(s.answers), ""
	if s.shown != nil {
		cmd.Stdout = io.MultiWriter(&out, s.shown)
		cmd.Stderr = cmd.Stdout // one pipe keeps the order of the lines
	}
	before := stateFiles(cmd.Dir)
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		ts.Fatalf("runbook %s: %v", strings.Join(args, " "), err)
	}
	status := cmd.ProcessState.ExitCode()
	storyOf(ts).status = status
	if m := planDigest.FindStringSubmatch(out.String()); m != nil {
		ts.Setenv("DIGEST", m[1])
	}
	if m := backupKept.FindStringSubmatch(errs.String()); m != nil {
		b, err := migration.ReadOffsetsBackup(m[1])
		ts.Check(err)
		ts.Setenv("BACKUP", b.Digest)
	}
	fmt.Fprint(ts.Stdout(), settled(ts, out.String()))
	fmt.Fprint(ts.Stderr(), settled(ts, errs.String()))
	ts.Logf("[exit status %d]", status)
	ts.Check(followSchemas(cmd.Dir, before))
	switch {
	case either:
	case neg && status == 0:
		ts.Fatalf("runbook %s: unexpected success", strings.Join(args, " "))
	case !neg && status != 0:
		ts.Fatalf("runbook %s: exit status %d", strings.Join(args, " "), status)
	}
}

func lookPath(ts *testscript.TestScript, name string) (string, error) {
	for _, dir := range filepath.SplitList(ts.Getenv("PATH")) {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("no %s in PATH", name)
}

var (
	planDigest = regexp.MustCompile(`(?m)^(?:plan|draft|digest) +(sha256:[0-9a-f]{64})$`)
	backupKept = regexp.MustCompile(`saved in (/.*offsets-[0-9a-f]{12}\.json)`)
	varying    = []struct {
		form *regexp.Regexp
		with string
	}{
		{regexp.MustCompile(`sha256:[0-9a-f]{64}`), "sha256:<digest>"},
		{regexp.MustCompile(`(plan|offsets)-[0-9a-f]{12}\.json`), "${1}-<digest>.json"},
		// Scripts do not test how many checks an area has.
		{regexp.MustCompile(`(?m)^([a-z]+ +\d+ +\d+ +\d+ +)\d+ +(\d+) +(\d+)$`), "${1}n $2 $3"},
		{regexp.MustCompile(`20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z`), "<time>"},
		{regexp.MustCompile(`waiting [0-9.]+m?s for a second sample of both`), "waiting <rest> for a second sample of both"},
		{regexp.MustCompile(`(?m)^(lag +)\d.*$`), "${1}<lag>"},
		{regexp.MustCompile(`127\.0\.0\.1:\d+`), "<address>"},
		{regexp.MustCompile(`runbook [0-9a-f]{40}|runbook devel|runbook v[^ \n]+`), "runbook <version>"},
	}
)

// settled normalizes an output, so that it is the same in every run.
func settled(ts *testscript.TestScript, text string) string {
	for _, v := range varying {
		text = v.form.ReplaceAllString(text, v.with)
	}
	// How often a step waits depends on timing.
	text = strings.Join(slices.CompactFunc(strings.SplitAfter(text, "\n"), func(a, b string) bool { return a == b && strings.Contains(a, "; waiting ") }), "")
	for _, name := range []string{"FIXTURES", "TESTDATA", "WORK"} {
		text = strings.ReplaceAll(text, ts.Getenv(name), "$"+name)
	}
	if by := program.User(); by != "" {
		text = strings.ReplaceAll(text, "started by "+by, "started by <user>")
	}
	return text
}

func statusCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1, "status N")
	if got, want := storyOf(ts).status, number(ts, args[0]); got != want {
		ts.Fatalf("the exit status was %d, want %d", got, want)
	}
}

func writesCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 1, "writes N|?")
	got := stageOf(ts).written()
	if args[0] == "?" { // how often a stop is sent depends on timing
		return
	}
	if len(got) != number(ts, args[0]) {
		ts.Fatalf("%d requests that write, want %s: %s", len(got), args[0], strings.Join(got, ", "))
	}
}
