package flinkrest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A JobID is 32 lower-case hex digits, as Flink prints it. The zero value means no job.
type JobID string

// ParseJobID parses a job id. Like Flink, it accepts upper-case digits. It returns
// [ErrJobID] for an invalid id.
func ParseJobID(s string) (JobID, error) {
	id := strings.ToLower(s)
	if len(id) != 32 || strings.Trim(id, "0123456789abcdef") != "" {
		return "", fmt.Errorf("%w: %q: want 32 hex digits", ErrJobID, s)
	}
	return JobID(id), nil
}

// State is the state of a job (org.apache.flink.api.common.JobStatus). A newer
// Flink may have others, which are neither [State.Ended] nor [State.Alive].
type State string

// The states of a job.
const (
	Initializing State = "INITIALIZING"
	Created      State = "CREATED"
	Running      State = "RUNNING"
	Failing      State = "FAILING"
	Failed       State = "FAILED"
	Cancelling   State = "CANCELLING"
	Canceled     State = "CANCELED"
	Finished     State = "FINISHED"
	Restarting   State = "RESTARTING"
	Suspended    State = "SUSPENDED"
	Reconciling  State = "RECONCILING"
)

// Ended reports whether the state is FINISHED, CANCELED or FAILED
// (JobStatus.isGloballyTerminalState), so that the job will not restart by itself. A
// SUSPENDED job has not ended, because another JobManager may take it over.
func (s State) Ended() bool { return s == Finished || s == Canceled || s == Failed }

// Alive reports whether the job is starting, running or shutting down.
func (s State) Alive() bool {
	return slices.Contains([]State{Initializing, Created, Running, Failing, Cancelling, Restarting, Reconciling}, s)
}

// JobSummary is one line of the list of jobs.
type JobSummary struct {
	ID    JobID
	Name  string
	State State
	// Start is when the job was submitted to this cluster. All job times use the
	// JobManager's clock.
	Start time.Time
	// End is absent if the job has not ended.
	End offsetmap.Fact[time.Time]
}

// JobDetails is what the server says about one job.
type JobDetails struct {
	JobSummary
	// Vertices are the chains of operators, in the order of the response.
	Vertices []Vertex
	// Restarted is when the job last began to restart after a failure. It is zero if the job has not restarted.
	Restarted time.Time
	// now is when the server produced the response.
	now time.Time
}

// Vertex is one chain of operators that run as one task.
type Vertex struct {
	ID string
	// Name joins the names of the operators with "->".
	Name        string
	Parallelism int
	// Inputs holds the ids of the vertices that feed this one, separated by spaces. It is empty for a
	// source, and if the server does not show the job's plan.
	Inputs string
	// OnlySelects means that the vertex has SQL Calc operators, and that the job's plan shows
	// neither a condition nor an expression in them.
	OnlySelects bool
	// Where says whether the vertex's SQL Calc operators have a WHERE clause.
	Where Where
	// ReadRecords and WriteRecords count the records exchanged with other vertices, not
	// those read from Kafka. Before Flink 2, both are zero for a source that is chained
	// to its sink. They are unknown until all subtasks have reported, and are reset
	// when the job restarts.
	ReadRecords, WriteRecords offsetmap.Fact[int64]
}

const overviewPath = "/jobs/overview"

// Jobs returns the running and ended jobs that the server knows, newest first. A
// history server returns its archived jobs.
func (c *Client) Jobs(ctx context.Context) ([]JobSummary, error) {
	var out struct {
		Jobs []jobJSON `json:"jobs"`
	}
	var jobs []JobSummary
	err := c.get(ctx, overviewPath, &out, func() error {
		if out.Jobs == nil {
			return errors.New(`it has no "jobs"`)
		}
		jobs = make([]JobSummary, 0, len(out.Jobs))
		seen := map[JobID]int{}
		for i, j := range out.Jobs {
			s, err := j.summary()
			if err != nil {
				return fmt.Errorf("job %d: %w", i, err)
			}
			// Flink up to 1.13.5 and 1.14.2 lists a job twice while it ends (FLINK-20195). It has not ended until both agree.
			if first, twice := seen[s.ID]; !twice {
				seen[s.ID] = len(jobs)
				jobs = append(jobs, s)
			} else if !s.State.Ended() {
				jobs[first] = s
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(jobs, func(a, b JobSummary) int {
		return cmp.Or(b.Start.Compare(a.Start), cmp.Compare(a.ID, b.ID))
	})
	return jobs, nil
}

// Job returns the details of one job. The result may come from the server's cache: see
// the package comment. It returns [ErrJobNotFound] if the server does not know the job.
func (c *Client) Job(ctx context.Context, id JobID) (*JobDetails, error) {
	var out struct {
		jobJSON
		Now      int64        `json:"now"`
		Vertices []vertexJSON `json:"vertices"`
		Plan     planJSON     `json:"plan"`

		Timestamps map[State]int64 `json:"timestamps"`
	}
	d := new(JobDetails)
	err := c.getJob(ctx, id, "", &out, func() (err error) {
		if d.JobSummary, err = out.summary(); err != nil {
			return err
		}
		if d.ID != id {
			return fmt.Errorf("the response is for job %s", d.ID)
		}
		if out.Vertices == nil {
			return errors.New(`it has no "vertices"`)
		}
		d.now = timeOf(out.Now)
		d.Restarted = timeOf(out.Timestamps[Restarting])
		d.Vertices = make([]Vertex, 0, len(out.Vertices))
		for i, v := range out.Vertices {
			// Users copy this id to waive a finding, so it must be printable on one
			// line.
			if v.ID == "" || strings.ContainsFunc(v.ID, func(r rune) bool { return r <= ' ' || r > '~' }) {
				return fmt.Errorf("vertex %d has the invalid id %q", i, v.ID)
			}
			d.Vertices = append(d.Vertices, v.vertex(out.Plan))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return d, nil
}

// getJob reads a resource under the path of one job.
func (c *Client) getJob(ctx context.Context, id JobID, below string, out any, valid func() error) error {
	if _, err := ParseJobID(string(id)); err != nil {
		return err
	}
	return c.get(ctx, "/jobs/"+string(id)+below, out, valid)
}

type jobJSON struct {
	ID    string `json:"jid"`
	Name  string `json:"name"`
	State string `json:"state"`
	Start int64  `json:"start-time"`
	End   int64  `json:"end-time"`
}

func (j jobJSON) summary() (JobSummary, error) {
	id, err := ParseJobID(j.ID)
	if err != nil {
		return JobSummary{}, fmt.Errorf(`"jid": %w`, err)
	}
	switch {
	case j.State == "":
		return JobSummary{}, fmt.Errorf("job %s has no state", id)
	case strings.Trim(j.State, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_") != "": // allow unknown states of newer Flink versions
		return JobSummary{}, fmt.Errorf("job %s has the invalid state %q", id, j.State)
	}
	s := JobSummary{ID: id, Name: j.Name, State: State(j.State), Start: timeOf(j.Start)}
	// -1 while there is none (AccessExecutionGraph.getStatusTimestamp gives 0 for
	// a state that was not reached).
	s.End = offsetmap.Absent[time.Time]()
	if j.End > 0 {
		s.End = offsetmap.Known(timeOf(j.End))
	}
	return s, nil
}

type vertexJSON struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Parallelism int    `json:"parallelism"`
	Metrics     struct {
		Read     *int64 `json:"read-records"`
		ReadAll  bool   `json:"read-records-complete"`
		Write    *int64 `json:"write-records"`
		WriteAll bool   `json:"write-records-complete"`
	} `json:"metrics"`
}

// vertex completes the vertex with its inputs and the descriptions of its operators in the job's plan.
func (v vertexJSON) vertex(plan planJSON) Vertex {
	operators := plan.operators(v.ID)
	count := func(n *int64, complete bool) offsetmap.Fact[int64] {
		switch {
		case n == nil:
			return offsetmap.NotKnown[int64](errors.New("the server does not report this count"))
		case !complete:
			return offsetmap.NotKnown[int64](fmt.Errorf("a subtask has not reported its count (the other subtasks total %d)", *n))
		default:
			return offsetmap.Known(*n)
		}
	}
	return Vertex{
		ID: v.ID, Name: v.Name, Parallelism: v.Parallelism, Inputs: plan.inputs(v.ID),
		OnlySelects: onlySelects(operators), Where: where(operators),
		ReadRecords: count(v.Metrics.Read, v.Metrics.ReadAll), WriteRecords: count(v.Metrics.Write, v.Metrics.WriteAll),
	}
}

// timeOf converts one of Flink's timestamps.
func timeOf(milliseconds int64) time.Time { return time.UnixMilli(milliseconds).UTC() }
