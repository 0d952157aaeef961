package flinktest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

type object = map[string]any

// An operation is a savepoint or a stop that was requested through the REST API.
type operation struct {
	stop              bool
	location, failure string
}

func (op *operation) completed() bool { return op.location != "" || op.failure != "" }

type cached struct {
	body  any
	until time.Time
}

// refusal is an answer with an error status.
type refusal struct {
	status int
	text   string
}

func (c *Cluster) handler() http.Handler {
	mux := http.NewServeMux()
	// The job is nil unless the path names one.
	route := func(pattern string, answer func(*job, *http.Request) any) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			c.mu.Lock()
			defer c.mu.Unlock()
			// Before Flink 1.15, a cluster that is shutting down serves only the result of the stop.
			if c.exited || c.exitsWithJob() && c.release < 15 && c.latest().state != running && r.PathValue("trigger") == "" {
				panic(http.ErrAbortHandler)
			}
			var body any
			id := r.PathValue("job")
			switch i := slices.IndexFunc(c.jobs, func(j *job) bool { return j.id == id }); {
			case i >= 0:
				body = answer(c.jobs[i], r)
			case id == "":
				body = answer(nil, r)
			default:
				body = refusal{http.StatusNotFound, "org.apache.flink.runtime.rest.NotFoundException: Job " + id + " not found"}
			}
			w.Header().Set("Content-Type", "application/json; charset=UTF-8")
			if refused, ok := body.(refusal); ok {
				w.WriteHeader(refused.status)
				body = object{"errors": []string{refused.text}}
			} else if r.Method != http.MethodGet {
				w.WriteHeader(http.StatusAccepted)
			}
			_ = json.NewEncoder(w).Encode(body) //nolint:errchkjson // the client may have gone
		})
	}
	fixed := func(pattern string, body any) { route(pattern, func(*job, *http.Request) any { return body }) }

	fixed("/", refusal{http.StatusNotFound, "Not found"})
	fixed("GET /config", object{
		"flink-version": c.cfg.Version, "refresh-interval": c.cfg.Refresh.Milliseconds(),
		"features": c.release.features(c.cfg.Application),
	})
	settings := []object{}
	if c.cfg.SavepointDir != "" {
		settings = append(settings, object{"key": "state.savepoints.dir", "value": c.cfg.SavepointDir})
	}
	if c.cfg.Application {
		settings = append(settings, object{"key": "execution.target", "value": "embedded"})
	}
	for key, value := range c.cfg.Settings {
		settings = append(settings, object{"key": key, "value": value})
	}
	fixed("GET /jobmanager/config", settings)
	fixed("GET /taskmanagers", object{"taskmanagers": []object{{"id": "127.0.0.1:6122-000000"}}})
	fixed("GET /jobs/{job}/config", object{"execution-config": object{"restart-strategy": "Cluster level default restart strategy"}})
	fixed("GET /jobs/{job}/checkpoints/config", object{"mode": "exactly_once", "interval": 60000})
	vertices, plan := c.graph()
	fixed("GET /jobs/{job}/plan", object{"plan": plan})
	route("GET /jobs/overview", func(*job, *http.Request) any {
		jobs := []object{}
		for _, j := range c.jobs {
			jobs = append(jobs, j.summary())
		}
		return object{"jobs": jobs}
	})
	route("GET /jobs/{job}", c.caching(func(j *job) any {
		details := j.summary()
		details["now"] = time.Now().UnixMilli()
		details["vertices"] = vertices
		details["plan"] = plan
		return details
	}))
	route("GET /jobs/{job}/checkpoints", c.caching(func(j *job) any {
		history := []object{}
		if j.stopping != nil {
			history = append(history, object{"id": j.taken + 1, "status": "IN_PROGRESS", "is_savepoint": true, "checkpoint_type": "SYNC_SAVEPOINT"})
		}
		counts := object{"in_progress": len(history)}
		if j.last != nil {
			history = append(history, j.last)
		}
		return object{"counts": counts, "latest": object{"savepoint": j.last, "restored": j.restored}, "history": history}
	}))
	route("GET /jobs/{job}/vertices/{vertex}/subtasks/metrics", c.metrics)
	route("POST /jobs/{job}/savepoints", c.trigger)
	route("PATCH /jobs/{job}", c.cancel)
	route("POST /jobs/{job}/stop", c.trigger)
	route("GET /jobs/{job}/savepoints/{trigger}", c.result)
	return mux
}

func (c *Cluster) caching(answer func(*job) any) func(*job, *http.Request) any {
	return func(j *job, r *http.Request) any {
		if now := time.Now(); now.After(c.cache[r.URL.Path].until) {
			c.cache[r.URL.Path] = cached{answer(j), now.Add(c.cfg.Refresh)}
		}
		return c.cache[r.URL.Path].body
	}
}

func (j *job) summary() object {
	end := int64(-1)
	if j.state != running {
		end = j.end.UnixMilli()
	}
	return object{"jid": j.id, "name": j.name, "state": j.state, "start-time": j.start.UnixMilli(), "end-time": end}
}

func (c *Cluster) metrics(j *job, r *http.Request) any {
	values := c.metricsOf(j, r.PathValue("vertex"))
	names := slices.Sorted(maps.Keys(values))
	if get := r.URL.Query().Get("get"); get != "" {
		names = strings.Split(get, ",")
	}
	answer := []object{}
	for _, name := range names {
		value, known := values[name]
		if !known {
			return []object{}
		}
		answer = append(answer, object{"id": name, "max": value, "sum": value})
	}
	return answer
}

func (c *Cluster) cancel(j *job, _ *http.Request) any {
	switch j.state {
	case running:
		c.stops = append(c.stops, randomHex(16))
		j.finish(canceled)
		c.exited = c.exitsWithJob()
	case finished, failed:
		return refusal{http.StatusConflict, "Job cancellation failed because the job has already reached another terminal state (" + j.state + ")."}
	}
	return object{}
}

// trigger begins a savepoint or a stop.
func (c *Cluster) trigger(j *job, r *http.Request) any {
	var req struct {
		SavepointDir string `json:"target-directory"`
		StopDir      string `json:"targetDirectory"`
		ID           string `json:"triggerId"`
		Drain        bool   `json:"drain"`
		Cancel       bool   `json:"cancel-job"`
		Format       string `json:"formatType"`
	}
	body := json.NewDecoder(r.Body)
	if c.release < 19 {
		body.DisallowUnknownFields()
	}
	err := body.Decode(&req)
	op, id, dir := &operation{stop: strings.HasSuffix(r.URL.Path, "/stop")}, cmp.Or(req.ID, randomHex(16)), req.SavepointDir
	if op.stop {
		dir = req.StopDir
	}
	accepted := object{"request-id": id}
	switch dir = cmp.Or(dir, c.cfg.SavepointDir); {
	case err != nil || c.release < 15 && req.ID+req.Format != "" || len(id) != 32 || strings.Trim(id, "0123456789abcdef") != "":
		return refusal{http.StatusBadRequest, "Request did not match expected format."}
	case dir == "":
		return refusal{http.StatusBadRequest, "Config key [execution.checkpointing.savepoint-dir] is not set. Property [targetDirectory] must be provided."}
	case c.operations[id] != nil:
		return accepted
	}
	c.operations[id] = op
	if op.stop && !slices.Contains(c.stops, id) {
		c.stops = append(c.stops, id)
	}
	if j.stopping != nil {
		op.failure = "org.apache.flink.runtime.checkpoint.CheckpointException: Checkpoint Coordinator is suspending."
		if op.stop {
			j.stopping.failure, j.stopping = op.failure, nil
		}
		return accepted
	}
	held := c.held
	if op.stop {
		j.stopping = op
	}
	c.tasks.Go(func() {
		if op.stop {
			select {
			case <-held:
			case <-c.closed:
				return
			}
		}
		c.complete(j, op, dir)
	})
	return accepted
}

func (c *Cluster) complete(j *job, op *operation, dir string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if op.completed() { // another stop has made it fail
		return
	}
	if op.stop {
		j.stopping = nil
	}
	if op.stop && c.failStop {
		c.failStop, op.failure = false, "java.io.IOException: No space left on device"
		return
	}
	var err error
	if op.stop {
		op.location, err = c.stop(j, dir)
	} else {
		op.location, err = j.savepoint(dir, false, running)
	}
	if err != nil {
		op.failure = err.Error()
	}
}

func (c *Cluster) result(j *job, r *http.Request) any {
	op, completed := c.operations[r.PathValue("trigger")], object{"id": "COMPLETED"}
	switch {
	case op == nil:
		return refusal{http.StatusNotFound, fmt.Sprintf("There is no savepoint operation with triggerId=%s for job %s.", r.PathValue("trigger"), j.id)}
	case !op.completed():
		return object{"status": object{"id": "IN_PROGRESS"}, "operation": nil}
	}
	c.exited = c.exitsWithJob() && op.stop && j.state != running
	if op.failure != "" {
		trace := "java.util.concurrent.CompletionException: The savepoint could not be completed.\n\tat java.base/java.lang.Thread.run(Thread.java:840)\nCaused by: " + op.failure + "\n\t... 3 more\n"
		return object{"status": completed, "operation": object{"failure-cause": object{"class": "java.util.concurrent.CompletionException", "stack-trace": trace}}}
	}
	return object{"status": completed, "operation": object{"location": op.location}}
}
