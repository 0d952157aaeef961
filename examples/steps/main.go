// Steps replaces a Flink job with MirrorMaker 2 in twelve steps, which steps.go has in their order. It is built on
// offsetmap, connectrest, flinkstate and preflight, and on compare for the proof.
//
// Without flags, it runs on servers in memory. This command runs it on real ones:
//
//	steps -flink http://jobmanager:8081 -job JOB-ID -savepoints /mnt/savepoints \
//	  -source kafka-a:9092 -target kafka-b:9092 -connect http://connect:8083 -by li
//
// The example is meant to be read. It keeps no journal, so it cannot continue after a crash, and it has no rollback,
// waivers, TLS or remote savepoints. The topics must have the same names on both clusters. Package workspace has
// none of these limits.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func main() {
	s := settings{window: 5 * time.Second, patience: 5 * time.Minute}
	flag.StringVar(&s.flink, "flink", "", "the URL of Flink's REST API")
	flag.StringVar(&s.job, "job", "", "the id of the running job")
	flag.StringVar(&s.savepoints, "savepoints", "", "a directory for savepoints that Flink can write and this program can read (default Flink's own)")
	flag.StringVar(&s.source, "source", "", "a broker of the source cluster, HOST:PORT")
	flag.StringVar(&s.target, "target", "", "a broker of the target cluster, HOST:PORT")
	flag.StringVar(&s.connect, "connect", "", "the URL of a Connect worker")
	flag.StringVar(&s.connector, "connector", "flink-to-mm2", "the name of the new connector")
	flag.StringVar(&s.by, "by", "", "your name, for the attestations")
	flag.StringVar(&s.isolation, "isolation", "read_uncommitted", "the job's isolation.level")
	flag.Int64Var(&s.maxDuplicates, "max-duplicates", 10_000, "how many duplicates the consumers tolerate")
	flag.TextVar(&s.ignore, "ignore", compare.Ignore(0), "what the job's copies do not keep: key, headers, timestamp, partition")
	flag.StringVar(&s.dir, "dir", ".", "the directory for the offsets, the plan and the proof")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "Without flags, steps runs on servers in memory. With flags, it stops a real job and replaces it.")
		fmt.Fprintln(os.Stderr, "It then needs -flink, -job, -source, -target, -connect and -by.")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NFlag() > 0 && slices.Contains([]string{s.flink, s.job, s.source, s.target, s.connect, s.by}, "") {
		flag.Usage()
		os.Exit(2)
	}

	var err error
	if flag.NFlag() == 0 {
		err = runInMemory(context.Background(), s)
	} else {
		err = run(context.Background(), s, os.Stdout, askTerminal)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "steps:", err)
		os.Exit(1)
	}
}

var terminal = bufio.NewScanner(os.Stdin)

// askTerminal asks until the person types the answer. It fails at the end of the input.
func askTerminal(question, answer string) error {
	for {
		fmt.Printf("    %s Type %s to continue, or Ctrl-D to give up: ", question, answer)
		if !terminal.Scan() {
			return errors.New("the step was not confirmed")
		}
		if strings.TrimSpace(terminal.Text()) == answer {
			return nil
		}
	}
}

// runInMemory plays the operator, who agrees to everything.
func runInMemory(ctx context.Context, s settings) error {
	env, err := workspacetest.Start(ctx)
	if err != nil {
		return err
	}
	defer env.Close()
	dir, err := os.MkdirTemp("", "steps-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	agree := func(question, answer string) error {
		fmt.Printf("    %s %s\n", question, answer)
		return nil
	}
	if err := run(ctx, s.inMemory(env, dir), os.Stdout, agree); err != nil {
		return err
	}
	if err := env.CheckCopy(ctx); err != nil {
		return err
	}
	fmt.Println("A plain consumer has found every record on the target exactly once.")
	return nil
}

// inMemory points the settings at the servers of env, which need no long observation.
func (s settings) inMemory(env *workspacetest.Env, dir string) settings {
	s.flink, s.job, s.connect = env.Flink, env.JobManager.JobID(), env.Connect
	s.source, s.target = env.Source[0], env.Target[0]
	s.by, s.dir, s.window = "li", dir, 100*time.Millisecond
	s.patience = time.Minute
	return s
}
