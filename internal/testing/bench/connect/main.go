// Benchconnect compares the time that the Kafka Connect client and curl take to alter offsets.
// Both send the same bodies in the same parts. The results are printed as Markdown.
//
//	go run ./internal/testing/bench/connect [-sizes 100,1000,10000,100000] [-part 1000] [-rounds 9]
//
// The server is a separate process that reads each body and gives a fixed response, so only the
// clients differ. curl is one process that sends prepared files over one connection, without
// waiting for "100 Continue". The client is one process that builds the same list of offsets, and
// then validates, splits, encodes and sends it. The two alternate in each round.
//
// Both are timed from process start to exit. The comparison uses that time, minus the time that
// the client spends building its list. The report also shows the internal times: curl's own timing
// of its requests, and the client's one call.
//
// The server reports what it received. The run fails if the two sent different bytes in a round.
// Nothing is read back, because curl does not read back either.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"strings"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "benchconnect:", err)
		os.Exit(1)
	}
}

// children lists the functions that run as child processes.
var children = map[string]func(ctx context.Context, args []string, out io.Writer) error{
	"serve": serve,
	"send":  send,
}

func run(ctx context.Context, args []string, out, progress io.Writer) error {
	if len(args) > 0 {
		if child, ok := children[args[0]]; ok {
			return child(ctx, args[1:], out)
		}
	}
	flags := flag.NewFlagSet("benchconnect", flag.ContinueOnError)
	sizes := flags.String("sizes", "100,1000,10000,100000", "numbers of partitions")
	part := flags.Int("part", 1000, "partitions in a part")
	rounds := flags.Int("rounds", 9, "how often each is run")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *rounds < 1 || *part < 1 || flags.NArg() > 0 {
		return fmt.Errorf("at least one round, one partition in a part, and no arguments but flags are wanted; got -rounds %d, -part %d and %q", *rounds, *part, flags.Args())
	}
	var all []result
	b, err := prepare(ctx, *part)
	if err != nil {
		return err
	}
	for s := range strings.SplitSeq(*sizes, ",") {
		n, err := strconv.Atoi(s)
		if err != nil || n < 1 {
			return errors.Join(fmt.Errorf("-sizes: %q is no number of partitions", s), b.clean())
		}
		r, err := b.measure(ctx, n, *rounds, progress)
		if err != nil {
			return errors.Join(fmt.Errorf("%d partitions: %w", n, err), b.clean())
		}
		all = append(all, r)
	}
	b.report(ctx, out, all, *rounds)
	return b.clean()
}
