package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// flinkJobChecks cover what Flink's REST API reports about the job. They run again immediately
// before a start.
var flinkJobChecks = judges{
	checkid.FlinkRESTNotAsked: func(c *Case, r *Reporter) {
		if c.Facts.Flink.IsAbsent() {
			r.Warn("", "not proven: no Flink server is configured, so only an attestation says that the job has ended and was not restarted")
		}
	},
	checkid.FlinkJobUnknown:            jobUnknown,
	checkid.FlinkJobRunning:            jobRunning,
	checkid.FlinkNamesakeRunning:       sameNameRunning,
	checkid.FlinkNamesakeRan:           sameNameRan,
	checkid.FlinkEndContradicted:       endContradicted,
	checkid.FlinkSavepointNotLast:      savepointNotLast,
	checkid.FlinkVerticesBeyondCopying: verticesBeyondCopying,
	checkid.FlinkJobEvidence:           jobEvidence,
	checkid.FlinkOperator:              judgeOperator,
}.observing(sawFlink)

// Flink provides evidence about the Flink job. [*flinkrest.Client] implements it. An
// adapter for another source of information must leave unknown every fact that it cannot
// provide.
type Flink interface {
	// Evidence returns the current facts about the job. An error means that the argument
	// does not identify a job. Any other failure is recorded in the facts.
	Evidence(ctx context.Context, job flinkrest.Job) (flinkrest.Evidence, error)
}

func (p Probe) observeFlink(ctx context.Context, f *Facts) {
	setAbsent(&f.Flink)
	if p.Flink != nil {
		f.FlinkJob = p.FlinkJob
		f.Flink = fact(p.Flink.Evidence(ctx, p.FlinkJob))
	}
}

// job returns the zero JobSummary unless Flink reports the job.
func (f Facts) job() flinkrest.JobSummary {
	return valueOf(valueOf(f.Flink).Job)
}

// ended returns the job if it is known to have ended. Otherwise job-unknown or
// job-running reports it.
func (c *Case) ended() (flinkrest.Evidence, flinkrest.JobSummary, bool) {
	e := c.flink()
	job, known := e.Job.Get()
	return e, job, known && job.State.Ended()
}

// isArchive reports whether the evidence is not known to come from a JobManager. A history
// server keeps one run for each job id, and a restored job can keep its id (application mode
// with high availability), so the archived run need not be the last one.
func isArchive(e flinkrest.Evidence) bool {
	server, known := e.Server.Get()
	return known && server.Kind != flinkrest.JobManager
}

// archivedRunIsEarlier reports whether the snapshot was written under the job's id after the
// archived run had ended. The archive then says nothing about the run that wrote the snapshot.
func (c *Case) archivedRunIsEarlier() bool {
	q := c.Question
	e, job, ok := c.ended()
	if !ok || !isArchive(e) || q.Origin != offsetmap.FromSavepoint {
		return false
	}
	// Flink names a savepoint's directory after the first six digits of the job id, and keeps
	// checkpoints in a directory named after the whole id.
	location := "/" + q.Location
	if !strings.Contains(location, fmt.Sprintf("/savepoint-%.6s-", job.ID)) && !strings.Contains(location, fmt.Sprintf("/%s/chk-", job.ID)) {
		return false
	}
	newest := last(e)
	cp, known := newest.Get()
	isOlder := known && cp.ID < q.CheckpointID
	return newest.IsAbsent() || isOlder
}

func jobUnknown(c *Case, r *Reporter) {
	configured := c.Facts.FlinkJob
	scope := jobScope(configured)
	e, asked := c.Facts.Flink.Get()
	job, known := e.Job.Get()
	planned := c.plannedJob
	switch {
	case c.Facts.Flink.IsAbsent():
		if planned.job != "" { // else rest-not-asked
			r.unmadef(string(planned.job), "the plan relies on what Flink reported about this job, but no Flink server is configured now")
		}
	case !asked:
		r.Unmade(scope, c.Facts.Flink.Err())
	case known && !planned.hasID(job.ID):
		r.Block(scope, "the plan was made for job %s, but the job now queried from Flink at %s is %s", planned.job, e.From, describeJob(job))
	case known:
	case e.Job.Err() != nil:
		r.unmadef(scope, "querying Flink at %s: %w", e.From, e.Job.Err())
	case planned.job == "":
		r.unmadef(scope, "the Flink server at %s does not know the job, which does not prove that the job has ended", e.From)
	case !planned.hasID(configured.ID) || !planned.hasName(configured.Name):
		r.unmadef(scope, "the Flink server at %s does not know job %s, and the plan was made for a different job id or name: %s",
			e.From, configured, planned.findingText)
	case e.Running().Err() != nil:
		r.unmadef(scope, "the Flink server at %s no longer knows the job, and it is unknown whether a job with the same name is running: %w",
			e.From, e.Running().Err())
	}
}

// jobScope returns the job id, or else the name. A name with special characters is quoted.
func jobScope(job flinkrest.Job) string {
	if quoted := strconv.Quote(job.Name); job.ID == "" && len(quoted) != len(job.Name)+2 {
		return quoted
	}
	return cmp.Or(string(job.ID), job.Name)
}

func jobRunning(c *Case, r *Reporter) {
	if ownerRunsJob(c, r) {
		return
	}
	e := c.flink()
	if job, known := e.Job.Get(); known && !job.State.Ended() {
		r.Block(string(job.ID), "Flink at %s: job %s has not ended; its state is %s", e.From, describeJob(job), job.State)
	}
}

func sameNameRunning(c *Case, r *Reporter) {
	e := c.flink()
	others, known := e.Namesakes.Get()
	for _, other := range others {
		if !other.State.Ended() {
			r.Block(string(other.ID), "Flink at %s: another job with the same name, %s, is %s; it was submitted at %s",
				e.From, describeJob(other), other.State, offsetmap.At(other.Start))
		}
	}
	job, ok := e.Job.Get()
	if !ok {
		return // job-unknown
	}
	server, told := e.Server.Get()
	scope := string(job.ID)
	switch {
	case !known:
		r.unmadef(scope, "listing other jobs with the same name: %w", e.Namesakes.Err())
	case !told:
		r.unmadef(scope, "detecting whether the server is a JobManager or a history server: %w", e.Server.Err())
	case server.Kind != flinkrest.JobManager:
		r.Warn(scope, "not proven: %v; only an attestation says that no job with the same name is running", e.Running().Err())
	}
}

func sameNameRan(c *Case, r *Reporter) {
	e := c.flink()
	others := collect.Without(valueOf(e.Namesakes), func(other flinkrest.JobSummary) bool { return !other.State.Ended() })
	since := c.plannedJob.at
	if job, known := e.Job.Get(); known {
		end, told := job.End.Get()
		switch {
		case !job.State.Ended(), len(others) == 0:
			return // job-running reports a job that has not ended
		case !told:
			r.unmadef(string(job.ID), "Flink at %s does not report when %s ended, and it lists other jobs with the same name",
				e.From, describeJob(job))
			return
		}
		since = end
	}
	if since.IsZero() {
		return // job-unknown
	}
	for _, other := range others {
		// A job that was submitted earlier but ended later has also continued past C.
		end, told := other.End.Get()
		switch {
		case !told:
			r.Block(string(other.ID), "Flink at %s: another job with the same name, %s, was submitted at %s, is %s, and may have run after %s",
				e.From, describeJob(other), offsetmap.At(other.Start), other.State, offsetmap.At(since))
		case end.After(since):
			r.Block(string(other.ID), "Flink at %s: another job with the same name, %s, was submitted at %s and ended as %s at %s, which is after %s",
				e.From, describeJob(other), offsetmap.At(other.Start), other.State, offsetmap.At(end), offsetmap.At(since))
		}
	}
}

func endContradicted(c *Case, r *Reporter) {
	e, job, ok := c.ended()
	attested := c.Question.Attestations.FlinkStopped
	if !ok || attested == nil || c.archivedRunIsEarlier() {
		return
	}
	scope := string(job.ID)
	block := func(what string) {
		r.Block(scope, "flinkStopped is attested as %s by %s (%s), but Flink at %s reports job %s as %s",
			attested.Value, attested.By, attested.Reason, e.From, describeJob(job), what)
	}
	switch want := endState[attested.Value]; {
	case want == "": // attest/flink-stopped
	case job.State != want:
		block(string(job.State))
	case want == flinkrest.Finished:
		stopped := e.StoppedWithSavepoint()
		switch {
		case stopped.Err() != nil:
			r.unmadef(scope, "whether %s was stopped with a savepoint: %w", describeJob(job), stopped.Err())
		case stopped.IsAbsent():
			block("FINISHED without a stop-with-savepoint: " + lastText(e))
		}
	}
}

var endState = map[offsetmap.FlinkEnd]flinkrest.State{
	offsetmap.StoppedWithSavepoint: flinkrest.Finished, offsetmap.Canceled: flinkrest.Canceled, offsetmap.Failed: flinkrest.Failed,
}

// last returns the newest checkpoint or savepoint of the job, absent when it has
// completed none.
func last(e flinkrest.Evidence) offsetmap.Fact[flinkrest.CompletedCheckpoint] {
	all, ok := e.Checkpoints.Get()
	if !ok {
		return offsetmap.NotKnown[flinkrest.CompletedCheckpoint](e.Checkpoints.Err())
	}
	if err := cmp.Or(all.Completed.Err(), all.Savepoint.Err()); err != nil {
		return offsetmap.NotKnown[flinkrest.CompletedCheckpoint](err)
	}
	savepointIsNewer := all.Completed.IsAbsent() || valueOf(all.Savepoint).ID > valueOf(all.Completed).ID
	if isKnown(all.Savepoint) && savepointIsNewer {
		return all.Savepoint
	}
	return all.Completed
}

func lastText(e flinkrest.Evidence) string {
	switch f := last(e); {
	case isKnown(f):
		return "its latest snapshot is " + checkpointText(valueOf(f))
	case f.IsAbsent():
		return "the job has completed no checkpoint and no savepoint"
	default:
		return "its checkpoints are not known: " + f.Err().Error()
	}
}

func checkpointText(cp flinkrest.CompletedCheckpoint) string {
	what := "checkpoint"
	if cp.IsSavepoint {
		what = "savepoint"
	}
	path := cmp.Or(valueOf(cp.Path), "path unknown")
	if cp.ID != flinkrest.UnknownCheckpoint {
		what = fmt.Sprintf("%s %d", what, cp.ID)
	}
	return what + ", " + offsetmap.RedactSetting("location", path)
}

func savepointNotLast(c *Case, r *Reporter) {
	q := c.Question
	e, job, ok := c.ended()
	if !ok || q.Origin != offsetmap.FromSavepoint {
		return
	}
	f := last(e)
	cp, known := f.Get()
	given := fmt.Sprintf("the positions come from checkpoint %d, %s", q.CheckpointID, offsetmap.RedactSetting("location", q.Location))
	name := describeJob(job)
	switch {
	case c.archivedRunIsEarlier():
		r.Warn(string(job.ID), "not proven: %s, but the history server at %s has only an earlier run of job %s (%s); how the later run ended is only attested",
			given, e.From, name, lastText(e))
		return
	case f.IsAbsent():
		r.Block(string(job.ID), "%s, but job %s has no checkpoint or savepoint according to Flink at %s", given, name, e.From)
		return
	case !known:
		r.unmadef(string(job.ID), "the last checkpoint of %s: %w", name, f.Err())
		return
	}
	if cp.ID == flinkrest.UnknownCheckpoint { // the paths decide
		cp.ID = q.CheckpointID
	}
	scope := fmt.Sprintf("checkpoint-%d", cp.ID)
	path, addressed := cp.Path.Get()
	switch {
	case cp.ID > q.CheckpointID:
		r.Block(scope, "%s, but job %s continued after that: %s", given, name, lastText(e))
	case cp.ID < q.CheckpointID:
		r.Block(scope, "%s, but Flink at %s does not list that checkpoint for job %s: %s", given, e.From, name, lastText(e))
	case !addressed:
		r.unmadef(scope, "%s, but Flink does not report the path of its latest snapshot", given)
	case flinkrest.MatchLocation(path, q.Location) == flinkrest.MatchNone:
		r.Block(scope, "%s, but the snapshot of job %s with this number has a different path: %s", given, name, lastText(e))
	case isArchive(e):
		r.Warn(scope, "not proven: %s, which is the last of the archived run of job %s; a restored job can keep its id, and the history server at %s would not show that later run",
			given, name, e.From)
	}
}

func verticesBeyondCopying(c *Case, r *Reporter) {
	e := c.flink()
	job, known := e.Job.Get()
	if !known {
		return // job-unknown
	}
	vertices, ok := e.Vertices.Get()
	if !ok {
		err := cmp.Or(e.Vertices.Err(), errors.New("the server does not report them"))
		r.unmadef(string(job.ID), "the vertices of %s: %w", describeJob(job), err)
		return
	}
	for _, v := range vertices {
		beyond := v.BeyondCopying()
		if beyond == nil {
			continue
		}
		var names []string
		for _, name := range beyond {
			names = append(names, strconv.Quote(name))
		}
		text := fmt.Sprintf("%s %s may filter or change records (vertex %q)",
			english.Agree(len(names), "operator", "operators"), english.Join(names), v.Name)
		if calc := v.ExplainCalc(beyond...); calc != "" {
			text += "; " + calc
		}
		r.Block(v.ID, "%s", text)
	}
}

func jobEvidence(c *Case, r *Reporter) {
	e := valueOf(c.observed().Facts.Flink)
	job, known := e.Job.Get()
	if !known {
		return
	}
	text := fmt.Sprintf("Flink at %s %s%s", e.From, jobFindingPrefix(job.ID, job.Name), job.State)
	if end, ok := job.End.Get(); ok {
		text += fmt.Sprintf(" at %s", offsetmap.At(end))
	}
	if _, stopped := e.StoppedWithSavepoint().Get(); stopped {
		text += ", stopped with savepoint"
	}
	text += "; " + lastText(e)
	if isArchive(e) {
		text += "; this is an archived run, and a later run can have the same id"
	}
	if running, ok := e.Running().Get(); ok && len(running) == 0 {
		text += "; no job with the same name is running there"
	}
	r.Info(string(job.ID), "%s", text)
}

func describeJob(job flinkrest.JobSummary) string { return fmt.Sprintf("%s (%q)", job.ID, job.Name) }
