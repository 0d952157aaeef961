package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds cutover for a directory of migrations.

// setDocument is the JSON output of cutover for a directory.
type setDocument[T any] struct {
	Digest     string              `json:"digest,omitempty"`
	Migrations []resultDocument[T] `json:"migrations"`
}

func (a *app) dryRunSet(ctx context.Context) error {
	a.note("note: checking every job; a dry run does not stop any job")
	results, digest, failure := a.set().DryRun(ctx)
	if results == nil || ctx.Err() != nil {
		return failure
	}
	err := a.printValue(setDocument[*migration.Draft]{digest, documentsOf(a, results)}, func(w io.Writer) {
		drafts := map[string]*migration.Draft{}
		tables.Line(w, "MIGRATION", "STATE", "JOB", "TOPICS")
		for _, r := range results {
			if r.Value == nil {
				state := "cut over"
				if r.Err != nil {
					state = "blocked"
				}
				tables.Line(w, escape.Name(r.Name), state, "-", "-")
				continue
			}
			drafts[escape.Name(r.Name)] = r.Value
			_, job := tables.JobOf(r.Value.Body)
			tables.Line(w, escape.Name(r.Name), "ready", named(job), topicList(session.TargetsOf(&offsetmap.Plan{Body: r.Value.Body})))
		}
		explainEach(a, w, results)
		if digest != "" {
			tables.Drafts(w, drafts, digest)
		}
	})
	switch {
	case err != nil:
		return err
	case failure != nil:
		return failure
	case digest == "":
		a.note("note: every migration is cut over")
		a.next("status")
	default:
		a.next("cutover", "--approve", digest)
	}
	return nil
}

func (a *app) cutoverSet(ctx context.Context, o workspace.CutoverOptions) error {
	a.note("note: checking the approved jobs again, and creating their connectors")
	progress := a.progress()
	var showing sync.Mutex // the migrations of one job are compared at the same time
	o.Progress = func(p migration.WatchProgress) {
		showing.Lock()
		defer showing.Unlock()
		if p.Decided == p.Partitions {
			progress.End()
		} else {
			progress.Show(p)
		}
	}
	results, failure := a.set().Cutover(ctx, o)
	progress.End()
	if results == nil {
		return failure
	}
	explainEach(a, a.errs, results)
	documents := make([]workspace.Result[cutoverDocument], len(results))
	for i, r := range results {
		documents[i] = workspace.Result[cutoverDocument]{Name: r.Name, Path: r.Path, Value: documentOfCutover(r.Value), Err: r.Err}
	}
	err := a.printValue(setDocument[cutoverDocument]{Migrations: documentsOf(a, documents)}, func(w io.Writer) {
		fmt.Fprintln(w)
		for _, r := range results {
			switch name := escape.Name(r.Name); {
			case r.Value != nil && r.Value.Pace != nil && r.Value.Pace.FallsBehind:
				tables.Line(w, name, verdictOf(r.Value)+" "+r.Value.Pace.String())
			case r.Err != nil:
				tables.Line(w, name, "FAILED. See the error above, and check that its job or its connector is copying.")
			case r.Value == nil:
				tables.Line(w, name, "Not replaced. Its job was not stopped.")
			case r.Value.Plan == nil:
				tables.Line(w, name, "It was cut over earlier.")
			default:
				tables.Line(w, name, verdictOf(r.Value))
				printCaveats(w, r.Value)
			}
		}
		printRemarks(w, results)
	})
	if failure != nil {
		return failure
	}
	a.note("note: the replaced jobs must stay stopped; to be able to roll back, keep %s and the final savepoints", a.file)
	a.next("status")
	return err
}

// printRemarks prints what the last screen of each single cutover would add. A sentence that several have is printed once.
func printRemarks(w io.Writer, results []workspace.Result[*workspace.CutoverResult]) {
	var sentences []string
	names := map[string][]string{}
	for _, r := range results {
		done := r.Value
		if done == nil || done.Plan == nil || r.Err != nil {
			continue
		}
		own := slices.Concat(notCovered(done), proofRemarks(done), trialSavepoints(done))
		if p := done.Proof; p != nil && p.Repeated > 0 {
			own = append(own, fmt.Sprintf("The proof has counted %s.", english.Count(p.Repeated, "duplicate")))
		}
		if done.Pace != nil && !isIdle(done.Proof) {
			own = append(own, done.Pace.String())
		}
		for _, sentence := range own {
			if names[sentence] == nil {
				sentences = append(sentences, sentence)
			}
			names[sentence] = append(names[sentence], escape.Name(r.Name))
		}
	}
	if len(sentences) > 0 {
		fmt.Fprintln(w)
	}
	for _, sentence := range sentences {
		tables.Line(w, english.List(names[sentence], 3)+": "+sentence)
	}
}
