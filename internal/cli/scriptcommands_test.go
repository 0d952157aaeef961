package cli

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/rogpeppe/go-internal/testscript"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// storedCommand sets what a savepoint stores for a partition in its metadata: the
// starting offset of a KafkaSource's split, or the last offset of a
// FlinkKafkaConsumer.
func storedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "stored FOLDER TOPIC-PARTITION NUMBER")
	topic, p := partition(ts, args[1])
	number, err := strconv.ParseInt(args[2], 10, 64)
	ts.Check(err)
	file := ts.MkAbs(args[0] + "/_metadata")
	b, err := os.ReadFile(file)
	ts.Check(err)
	at := afterSplit(b, topic, p)
	if at < 0 {
		at = afterKryo(b, topic, p)
	}
	if at < 0 {
		ts.Fatalf("%s stores nothing for %s", file, args[1])
	}
	binary.BigEndian.PutUint64(b[at:], uint64(number))
	ts.Check(os.WriteFile(file, b, 0o600))
}

// afterSplit finds a split: topic, partition, starting offset, and the stopping
// offset that says there is none, which an enumerator's entry does not have.
func afterSplit(b []byte, topic string, p int32) int {
	key := binary.BigEndian.AppendUint16(nil, uint16(len(topic)))
	key = binary.BigEndian.AppendUint32(append(key, topic...), uint32(p))
	noStop := []byte{0x80, 0, 0, 0, 0, 0, 0, 0}
	for at := 0; ; {
		i := bytes.Index(b[at:], key)
		if i < 0 {
			return -1
		}
		if at += i + len(key); len(b) >= at+16 && bytes.Equal(b[at+8:at+16], noStop) {
			return at
		}
	}
}

// afterKryo finds a partition as Kryo writes it: the number, and a name whose last
// byte has bit 7 set.
func afterKryo(b []byte, topic string, p int32) int {
	key := append([]byte{byte(2 * p), 1}, topic...)
	key[len(key)-1] |= 0x80
	i := bytes.Index(b, key)
	if i < 0 || len(b) < i+len(key)+8 {
		return -1
	}
	return i + len(key)
}

// replaceBytesCommand replaces every occurrence of a text in a binary file with another of the same
// length. Both are quoted as in Go.
func replaceBytesCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "replacebytes FILE OLD NEW")
	spelled := func(s string) []byte {
		text, err := strconv.Unquote(`"` + s + `"`)
		ts.Check(err)
		return []byte(text)
	}
	before, after := spelled(args[1]), spelled(args[2])
	b, err := os.ReadFile(ts.MkAbs(args[0]))
	ts.Check(err)
	if len(before) != len(after) || !bytes.Contains(b, before) {
		ts.Fatalf("%s: cannot put %q in the place of %q", args[0], after, before)
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), bytes.ReplaceAll(b, before, after), 0o600))
}

func answersCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) > 0, "answers LINE...")
	storyOf(ts).answers = strings.TrimSuffix(strings.Join(args, "\n")+"\n", "...\n")
}

func attestCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "attest NAME VALUE")
	open := regexp.MustCompile(`(# )?` + args[0] + `: \{value: [^,]*, by: "", reason: ""\}`).FindString(ts.ReadFile("migration.yaml"))
	if open == "" {
		ts.Fatalf("%s is not left open", args[0])
	}
	editCommand(ts, false, []string{"migration.yaml", open, fmt.Sprintf("%s: {value: %s, by: li, reason: looked it up}", args[0], args[1])})
}

// clusterStateCommand leaves out the topics in which brokers and workers keep their own state.
func clusterStateCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 0, "clusterstate")
	ctx, cancel := within()
	defer cancel()
	var lines []string
	for name, c := range map[string]*side{"source": stageOf(ts).source, "target": stageOf(ts).target} {
		all, err := kafkaread.Topics(ctx, c.admin)
		ts.Check(err)
		for _, t := range all.Topics {
			if t.Internal || strings.HasPrefix(t.Name, "secured-") {
				continue
			}
			ranges, err := kafkaread.Ranges(ctx, c.admin, t.Name)
			ts.Check(err)
			configs, err := c.admin.DescribeTopicConfigs(ctx, t.Name)
			ts.Check(err)
			for _, setting := range configs[0].Configs {
				if setting.Key == "retention.ms" {
					lines = append(lines, fmt.Sprintf("%s %s retention.ms %s", name, t.Name, setting.MaybeValue()))
				}
			}
			for tp, r := range ranges {
				lines = append(lines, fmt.Sprintf("%s %s %s..%s id %s", name, tp, r.Start, r.End, t.ID))
			}
		}
	}
	workers, err := connectrest.New(ts.Getenv("CONNECT"))
	ts.Check(err)
	defer workers.CloseIdleConnections()
	names, err := workers.Connectors(ctx)
	ts.Check(err)
	for _, name := range names {
		status, err := workers.Status(ctx, name)
		ts.Check(err)
		offsets, err := workers.Offsets(ctx, name)
		ts.Check(err)
		lines = append(lines, fmt.Sprintf("connector %s %s with %d offsets", name, status.Connector.State, len(offsets)))
	}
	slices.Sort(lines)
	fmt.Fprintln(ts.Stdout(), strings.Join(lines, "\n"))
}

func signaledCommand(ts *testscript.TestScript, neg bool, args []string) {
	signals := map[string]os.Signal{"int": os.Interrupt, "kill": os.Kill}
	usage(ts, neg, len(args) > 2 && signals[args[0]] != nil, "signaled int|kill TEXT ARGS...")
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	cmd := programOf(ctx, ts, args[2:])
	_, err := cmd.StdinPipe() // open and silent, as a person who has walked away
	ts.Check(err)
	said, err := cmd.StderrPipe()
	ts.Check(err)
	ts.Check(cmd.Start())
	sent := false
	for lines := bufio.NewScanner(said); lines.Scan(); {
		fmt.Fprintln(ts.Stderr(), settled(ts, lines.Text()))
		if !sent && strings.Contains(lines.Text(), args[1]) {
			sent = true
			ts.Check(cmd.Process.Signal(signals[args[0]]))
		}
	}
	if err := cmd.Wait(); err == nil || !sent || ctx.Err() != nil {
		ts.Fatalf("the signal did not end it: sent %t, %v, %v", sent, err, ctx.Err())
	}
	storyOf(ts).status = cmd.ProcessState.ExitCode()
}

// heldRequest is a request that the worker executes, but whose response never arrives.
type heldRequest struct {
	method, suffix string
	done           chan struct{}
}

// answerHeld reports whether r was the request to hold.
func (s *stage) answerHeld(forward http.Handler, r *http.Request) bool {
	h := s.held.Load()
	if h == nil || r.Method != h.method || !strings.HasSuffix(r.URL.Path, h.suffix) || !s.held.CompareAndSwap(h, nil) {
		return false
	}
	forward.ServeHTTP(discard{http.Header{}}, r)
	close(h.done)
	<-r.Context().Done()
	return true
}

// cue calls heard when text is written to it.
type cue struct {
	text  string
	heard func()
}

func (c cue) Write(p []byte) (int, error) {
	if strings.Contains(string(p), c.text) {
		c.heard()
	}
	return len(p), nil
}

// interruptedCommand sends SIGINT to the program while it waits for an answer, or
// once it has said something.
func interruptedCommand(ts *testscript.TestScript, neg bool, args []string) {
	signalOnCue(ts, neg, args, os.Interrupt)
}

// killedCommand is like interruptedCommand, with SIGKILL.
func killedCommand(ts *testscript.TestScript, neg bool, args []string) {
	signalOnCue(ts, neg, args, os.Kill)
}

func signalOnCue(ts *testscript.TestScript, neg bool, args []string, signal os.Signal) {
	usage(ts, neg, len(args) > 2, "interrupted METHOD END-OF-PATH ARGS..., or interrupted stderr TEXT ARGS...")
	h := &heldRequest{args[0], args[1], make(chan struct{})}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cmd := programOf(ctx, ts, args[2:])
	cmd.Stdout, cmd.Stderr = ts.Stdout(), ts.Stderr()
	if args[0] == "stderr" {
		cmd.Stderr = io.MultiWriter(cmd.Stderr, cue{args[1], sync.OnceFunc(func() { close(h.done) })})
	} else {
		stageOf(ts).held.Store(h)
	}
	ts.Check(cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		ts.Fatalf("the program ended before its cue: %v", err)
	case <-h.done:
	}
	ts.Check(cmd.Process.Signal(signal))
	if after := storyOf(ts).afterSignal; after != nil {
		storyOf(ts).afterSignal = nil
		after()
	}
	<-ended
	storyOf(ts).status = cmd.ProcessState.ExitCode()
}

func bucketCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "bucket NAME DIR KEY")
	backend := s3mem.New()
	ts.Check(backend.CreateBucket(args[0]))
	dir := os.DirFS(args[1])
	ts.Check(fs.WalkDir(dir, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := fs.ReadFile(dir, name)
		if err == nil {
			// S3 sets it by itself; this server takes it from the upload.
			modified := map[string]string{"Last-Modified": time.Now().UTC().Format(http.TimeFormat)}
			_, err = backend.PutObject(args[0], path.Join(args[2], name), modified, bytes.NewReader(content), int64(len(content)), nil)
		}
		return err
	}))
	server := httptest.NewServer(gofakes3.New(backend).Server())
	ts.Defer(server.Close)
	for i, value := range [...]string{server.URL, "eu-central-1", "access", "sesame"} {
		ts.Setenv(bucketVars[i], value)
	}
}

var bucketVars = [...]string{"AWS_ENDPOINT_URL", "AWS_REGION", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"}

// bucketEnv is what the program is told of the bucket of a script, if it has one.
func bucketEnv(ts *testscript.TestScript) []string {
	var env []string
	for _, name := range bucketVars {
		if value := ts.Getenv(name); value != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// lockedCommand takes a lock as another user, and keeps it until the script ends. That is how the
// lock of a killed process looks.
func lockedCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2 && (args[0] == "file" || args[0] == "kafka"), "locked file PATH, or locked kafka CONNECTOR")
	ctx, cancel := within()
	defer cancel()
	var locker lock.Locker
	if args[0] == "file" {
		locker = lock.NewFile(ts.MkAbs(args[1]))
	} else {
		l, err := lock.NewKafka(args[1], config.Cluster{Bootstrap: stageOf(ts).target.ListenAddrs()}.Options()...)
		ts.Check(err)
		locker = l
	}
	held, err := locker.Acquire(ctx, lock.Owner{Connector: "mm2", By: "mo", Host: "node-7", Since: offsetmap.Time{}})
	ts.Check(err)
	ts.Defer(func() { _ = held.Release() })
}

var metricsAt = regexp.MustCompile(`^metrics: (http://\S+)$`)

// scrapedCommand runs the program and scrapes its metrics continuously. It prints the last scrape,
// and discards the program's output. If the arguments begin with pairs of "until TEXT", the last scrape
// is the first that has all those texts, and the program is then interrupted.
func scrapedCommand(ts *testscript.TestScript, neg bool, args []string) {
	var awaited []string
	for len(args) > 1 && args[0] == "until" {
		awaited = append(awaited, args[1])
		args = args[2:]
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cmd := programOf(ctx, ts, args)
	said, err := cmd.StderrPipe()
	ts.Check(err)
	ts.Check(cmd.Start())
	lines, last := bufio.NewScanner(said), ""
	for lines.Scan() {
		at := metricsAt.FindStringSubmatch(lines.Text())
		if at == nil {
			ts.Logf("%s", lines.Text())
			continue
		}
		for {
			text, err := scrape(ctx, at[1])
			if err != nil {
				break
			}
			last = text
			isLacking := func(want string) bool { return !strings.Contains(text, want) }
			if len(awaited) > 0 && !slices.ContainsFunc(awaited, isLacking) {
				ts.Check(cmd.Process.Signal(os.Interrupt))
				break
			}
			time.Sleep(20 * time.Millisecond)
		}
	}
	if err := cmd.Wait(); (err != nil) != neg {
		ts.Fatalf("%v: %v", args, err)
	}
	fmt.Fprint(ts.Stdout(), last)
}

func scrape(ctx context.Context, url string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = errors.New(resp.Status)
	}
	return string(text), err
}

// gatewayCommand starts a gateway that echoes the credentials that it refuses, as careless
// gateways do.
func gatewayCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "gateway NAME URL HEADER")
	t, name, header := storyOf(ts).t, args[0], args[2]
	to, err := url.Parse(args[1])
	ts.Check(err)
	forward := httputil.NewSingleHostReverseProxy(to)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != header {
			http.Error(w, "refused: "+got, http.StatusUnauthorized)
			return
		}
		r.SetBasicAuth("li", password) // which the stage's Flink asks for
		forward.ServeHTTP(w, r)
	}))
	authority := lab.NewAuthority(t, name)
	own, client := authority.Issue(t, name, "127.0.0.1"), authority.Issue(t, "li")
	server.TLS = &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{own.Leaf.Raw}, PrivateKey: own.Private}},
		ClientAuth:   tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool(),
		MaxVersion: tls.VersionTLS12, // in 1.3 the refusal of a client races with its request
	}
	server.TLS.ClientCAs.AppendCertsFromPEM([]byte(authority.PEM))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	ts.Defer(server.Close)
	ts.Setenv(name, server.URL)
	ts.Check(os.WriteFile(ts.MkAbs(name+"-ca.pem"), []byte(authority.PEM), 0o600))
	ts.Check(os.WriteFile(ts.MkAbs(name+"-client.pem"), []byte(client.Cert+client.Key), 0o600))
}

func oldWorkersCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 0, "oldworkers")
	ctx, cancel := within()
	defer cancel()
	worker, err := connecttest.NewWorker(ctx, stageOf(ts).target.ListenAddrs())
	ts.Check(err)
	ts.Defer(worker.Close)
	ts.Setenv("OLD", worker.URL)
	ts.Setenv("OLDHOST", strings.TrimPrefix(worker.URL, "http://"))
}

func recordCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 3, "record TOPIC KEY VALUE")
	ctx, cancel := within()
	defer cancel()
	ts.Check(stageOf(ts).target.client.ProduceSync(ctx, &kgo.Record{Topic: args[0], Key: []byte(args[1]), Value: []byte(args[2])}).FirstErr())
}

func withoutFlinkCommand(ts *testscript.TestScript, neg bool, args []string) {
	usage(ts, neg, len(args) == 2, "withoutflink FILE POSITIONS")
	text := ts.ReadFile(args[0])
	for old, now := range map[string]string{
		`(?m)^positions:.*\n(  .*\n)*`:                           "positions: " + args[1] + "\n",
		`(?m)^ +(sinkGuarantee|flinkVersions|sinkEvidence):.*\n`: "",
		`flinkStopped:.*`:                                        "predecessorStopped: {value: true, by: li, reason: scaled to zero}",
	} {
		text = regexp.MustCompile(old).ReplaceAllLiteralString(text, now)
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(text), 0o600))
}
