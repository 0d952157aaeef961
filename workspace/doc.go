// Package workspace replaces a Flink job that copies Kafka topics with MirrorMaker 2, and proves
// that no record was lost. It does what the flinkmm2 program does, on the same files, so either one
// can continue a migration that the other began.
//
// A workspace is a migration file and the state directory that the file names. [Init] writes the
// file for a running job, and [Open] reads it:
//
//	_, err := workspace.Init(ctx, "migration.yaml", setup, workspace.Options{})
//	w, err := workspace.Open("migration.yaml", workspace.Options{})
//	defer w.Close()
//	draft, err := w.DryRun(ctx)
//	err = report.WriteDraft(os.Stdout, draft) // a person reviews it, and approves its digest
//	approval := migration.Approval{Digest: draft.Digest, By: "ana"}
//	done, err := w.Cutover(ctx, workspace.CutoverOptions{Approval: approval})
//
// If that call returns no error, MirrorMaker 2 is copying, the proof has passed, and the report and
// the evidence are in the state directory. [Workspace.Rollback] returns the topics to Flink.
//
// # Several jobs
//
// A [Set] is a directory with one workspace for each job. [Set.Init] finds the jobs, [Set.DryRun] returns
// one digest for all their drafts, and [Set.Cutover] replaces them one after another:
//
//	set := workspace.Set{Dir: "migrations"}
//	jobs, err := set.Init(ctx, setup, "http://flink-1:8081", "http://flink-2:8081")
//	drafts, digest, err := set.DryRun(ctx)
//	approval := migration.Approval{Digest: digest, By: "ana"}
//	results, err := set.Cutover(ctx, workspace.CutoverOptions{Approval: approval})
//
// # After the cutover
//
// To change a setting, edit connector.json next to the migration file, and open the workspace again.
// That file is a flat JSON object of strings, such as {"tasks.max": "3"}.
// [Workspace.DryRunUpdate] then returns the difference with a digest, and [Workspace.Update] applies it
// on an approval of that digest. A Set has the same two methods, and reads the files again in each call.
// A change of settings compares no records. Call [Workspace.Watch] for that.
//
// [Workspace.Status], [Workspace.Watch] and the updates need only the files, Kafka and Connect. What they
// must remember is in a compacted topic on the target. [Set.Watch] with [WatchOptions.Apply] keeps all
// connectors of a directory as their files describe them.
//
// # Without a person at the terminal
//
// If a deployment tool owns the settings, call [ReadDeclaration] and [Declaration.Complete] instead of
// Init. A [Release] then runs the connectors from those declarations and Kafka.
//
// If a scheduler may run your program again, call [Request.Claim] before a cutover, an update or a
// rollback. If separate processes work on one directory, give each a Set with its migrations in
// [Set.Only], and call [Set.Await] first.
//
// # Monitoring
//
// To alert on a long pause, read [migration.Status.NotCopyingSince]. To export the metrics of
// [Set.Watch], set [WatchOptions.Rounds] to the method Rounds of a prommetrics.Set.
//
// If your program has wrapped http.DefaultTransport, the requests to Connect and Flink bypass the
// wrapper, because it could retry a write whose outcome is unknown. To trace those requests, use
// package [migration] with your own clients.
//
// # After a crash
//
// The state directory holds everything that is needed to continue. Call Open, and call Cutover
// again with the same approval. Do not call DryRun again, because the job may have stopped.
//
// # Errors
//
// The errors are those of package [migration], and [migration.ExitStatus] gives the program's exit
// status for each. Findings that block are in an [*offsetmap.BlockedError]. Fix their cause, or
// pass them to [Workspace.Waive], and then make a new draft.
//
// Package workspacetest runs all the servers of a migration in memory, so that you can test your tool.
package workspace

// For maintainers:
//
//   - A new operation belongs in this package, with a test on workspacetest.
//   - Init runs the draft's checks too, and writes the waivers that they ask for (foresee.go).
//   - A rehearsal is a cutover of a twin that copies into scratch topics (twin.go).
//   - A Set calls each phase of the cutover for all its members, so their slow checks overlap, and only one job is
//     paused at a time (set_cutover.go). The migrations of one job share one stop (siblings.go).
//   - The rounds of a watch only read the status, with one request to each server for all migrations. Comparisons
//     and updates run in the background, so that they do not delay the metrics (turns.go, upkeep.go).
//   - A Job of the chart completes its values to a migration file (declaration.go). It records each request on the
//     volume, so that a recreated Job repeats nothing (request.go), and waits for its turn (set_queue.go).
//     The watching process completes the files in each round, and needs no volume (release.go).
