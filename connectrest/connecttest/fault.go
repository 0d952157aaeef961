package connecttest

import (
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// A Fault is a failure that stays active until it is removed. Only types in this
// package implement it.
type Fault interface{ fault() }

// Injected is a fault that was enabled with [Worker.Inject] or [Follower.Inject].
type Injected struct {
	fault Fault
	seen  atomic.Int64 // requests that matched, those that were let through too
	hits  atomic.Int64
	off   func()
}

// Hits returns how often the fault took effect. A test should check that it is not zero.
func (i *Injected) Hits() int { return int(i.hits.Load()) }

// Remove disables the fault. Requests and records that the fault was holding continue.
func (i *Injected) Remove() { i.off() }

// Inject enables a fault. If several faults match a request, the first one injected takes
// effect. Inject panics if f is nil or a pointer, or has a negative number or an invalid
// HTTP status.
//
// A cutover first tries its logins with two temporary connectors. A fault of a task or a record spares
// those. A fault of a request does not, so name your connector in [Requests.Path], or set [Requests.Skip].
func (w *Worker) Inject(f Fault) *Injected { return w.faults.add(f) }

// faultsOf returns the faults that apply to the tasks of a connector.
func (w *Worker) faultsOf(c config) *faultSet {
	const key = "replication.policy.separator"
	if separator, _ := c.get(key); mm2config.IsTrial(map[string]string{key: separator}) {
		return newFaultSet()
	}
	return w.faults
}

// Requests selects requests by method and path, and counts them.
// The zero value is every request.
type Requests struct {
	// Method is an HTTP method. If empty, every method matches.
	Method string

	// Path is a path without a query, in which * matches one segment, as in
	// /connectors/*/offsets. Segments are compared unescaped. If empty, every path matches.
	Path string

	// Skip is how many matching requests pass before the fault begins.
	Skip int

	// Times is how many requests the fault affects. Zero means all, until the fault is removed.
	Times int
}

func (q Requests) matches(r *request) bool {
	if q.Method != "" && q.Method != r.method {
		return false
	}
	if q.Path == "" {
		return true
	}
	var want []string
	if trimmed := strings.Trim(q.Path, "/"); trimmed != "" {
		want = strings.Split(trimmed, "/")
	}
	return slices.EqualFunc(want, r.segments, func(w, s string) bool { return w == "*" || w == s })
}

// requestFault is a fault of the REST API.
type requestFault interface {
	Fault
	requests() Requests
}

// faultSet holds the faults that are on.
type faultSet struct {
	mu  sync.Mutex
	all []*Injected
	// changed is closed and replaced when a fault is added or removed.
	changed chan struct{}
}

func newFaultSet() *faultSet { return &faultSet{changed: make(chan struct{})} }

func (s *faultSet) add(f Fault) *Injected {
	if err := checkFault(f); err != nil {
		panic("connecttest: inject a fault: " + err.Error())
	}
	i := &Injected{fault: f}
	i.off = func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.all = slices.DeleteFunc(s.all, func(o *Injected) bool { return o == i })
		s.notify()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, i)
	s.notify()
	return i
}

func (s *faultSet) notify() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// request returns the fault that applies to r, or nil, and updates the counters.
func (s *faultSet) request(r *request) requestFault {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, i := range s.all {
		f, ok := i.fault.(requestFault)
		if !ok {
			continue
		}
		q := f.requests()
		if !q.matches(r) || hasNoEffect(f, r) {
			continue
		}
		seen := int(i.seen.Add(1))
		if seen <= q.Skip || (q.Times > 0 && seen > q.Skip+q.Times) {
			continue
		}
		i.hits.Add(1)
		return f
	}
	return nil
}

// snapshot returns the faults that are on.
func (s *faultSet) snapshot() []*Injected {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.all)
}

// find returns the first fault of type F for which match is true.
func find[F Fault](s *faultSet, match func(F) bool) (F, *Injected) {
	for _, i := range s.snapshot() {
		if f, ok := i.fault.(F); ok && match(f) {
			return f, i
		}
	}
	var none F
	return none, nil
}

// checkFault returns an error for a fault that cannot take effect as configured.
func checkFault(f Fault) error {
	switch {
	case f == nil:
		return errors.New("the fault is nil")
	case reflect.TypeOf(f).Kind() == reflect.Pointer:
		return fmt.Errorf("%T: give the fault itself, not a pointer to it", f)
	}
	if r, ok := f.(requestFault); ok {
		if err := r.requests().check(); err != nil {
			return fmt.Errorf("%T: %w", f, err)
		}
	}
	if err := checkValues(f); err != nil {
		return fmt.Errorf("%T: %w", f, err)
	}
	return nil
}

func checkValues(f Fault) error {
	switch f := f.(type) {
	case Answer:
		if strings.ContainsAny(f.ContentType, "\r\n") {
			return fmt.Errorf("content type %q: it breaks the line", f.ContentType)
		}
		if f.Body != "" && (f.Status == http.StatusNoContent || f.Status == http.StatusNotModified) {
			return fmt.Errorf("status %d: a response with this status cannot have a body", f.Status)
		}
		return checkStatus(f.Status)
	case ProxyPage:
		return checkStatus(f.Status)
	case Delay:
		return notNegative("For", f.For)
	case RequestTimeout:
		return notNegative("WorkAfter", f.WorkAfter)
	case PartialWrite:
		return notNegative("Entries", f.Entries)
	case ShortOffsets:
		return notNegative("Keep", f.Keep)
	case SlowStop:
		return notNegative("For", f.For)
	case StragglingCommit:
		return notNegative("After", f.After)
	default:
		return nil
	}
}

// checkStatus takes 0 for the default.
func checkStatus(status int) error {
	if status != 0 && (status < 200 || status > 599) {
		return fmt.Errorf("status %d: want one from 200 to 599", status)
	}
	return nil
}

func notNegative[N int | time.Duration](field string, n N) error {
	if n < 0 {
		return fmt.Errorf("%s %v: it is negative", field, n)
	}
	return nil
}

// check refuses a selection that no request can match.
func (q Requests) check() error {
	if q.Method != strings.ToUpper(q.Method) {
		return fmt.Errorf("method %q: methods are of capital letters", q.Method)
	}
	if err := notNegative("Skip", q.Skip); err != nil {
		return err
	}
	return notNegative("Times", q.Times)
}

// Record names one record of the source cluster.
type Record struct {
	Topic     string
	Partition int32
	Offset    int64
}

// WrongSeek makes a task start a partition at the wrong offset: M + 1 + By, where M is the
// stored source offset. With By -1 the last record is duplicated, and with By 1 a record is
// skipped. The fault takes effect when tasks start.
type WrongSeek struct{ By int64 }

// IgnoreAlias makes starting tasks use a partition's offset under any
// source.cluster.alias, the largest if there are several. A real task reads only
// its own alias.
type IgnoreAlias struct{}

// DropRecord skips one record. Its offset counts as copied.
type DropRecord struct{ Record }

// RepeatRecord writes one record twice.
type RepeatRecord struct{ Record }

// AlterRecord changes one record before it is written.
type AlterRecord struct {
	Record

	// Change alters the record that is about to be written to the target.
	// By default its value gets one more byte.
	Change func(*kgo.Record)
}

// SwapRecords writes one record after the next one of its partition.
type SwapRecords struct{ Record }

// SilencePartition stops copying one partition while its task stays RUNNING.
// Copying resumes at the same offset when the fault is removed.
type SilencePartition struct {
	Topic     string
	Partition int32
}

// FailTask makes a task fail, with a trace, before it writes the record.
type FailTask struct{ Record }

// HideTask leaves a task out of the connector's status, as a worker does with a task that has
// never started. The task still copies, unless its partitions are silenced.
type HideTask struct{ ID int }

// SlowStop delays the last commit of stopping tasks, so the connector is STOPPED
// while its tasks are still RUNNING. A task that exceeds the worker's graceful
// timeout is abandoned: it disappears from the status, and commits when it finishes.
type SlowStop struct {
	Connector string // empty: every connector
	For       time.Duration
}

// StragglingCommit makes stopping tasks disappear from the status at once and commit
// later. The late commit overwrites any offsets written in between.
type StragglingCommit struct {
	Connector string // empty: every connector
	After     time.Duration
}

func (WrongSeek) fault()        {}
func (IgnoreAlias) fault()      {}
func (DropRecord) fault()       {}
func (RepeatRecord) fault()     {}
func (AlterRecord) fault()      {}
func (SwapRecords) fault()      {}
func (SilencePartition) fault() {}
func (FailTask) fault()         {}
func (HideTask) fault()         {}
func (SlowStop) fault()         {}
func (StragglingCommit) fault() {}

// recordFault returns the fault that applies to a source record, or nil, and counts the hit.
func (s *faultSet) recordFault(r Record) Fault {
	for _, i := range s.snapshot() {
		var at Record
		switch f := i.fault.(type) {
		case DropRecord:
			at = f.Record
		case RepeatRecord:
			at = f.Record
		case AlterRecord:
			at = f.Record
		case SwapRecords:
			at = f.Record
		case FailTask:
			at = f.Record
		default:
			continue
		}
		if at == r {
			i.hits.Add(1)
			return i.fault
		}
	}
	return nil
}

// silenced reports whether a partition is silenced.
func (s *faultSet) silenced(tp topicPartition) bool {
	_, i := find(s, func(f SilencePartition) bool { return topicPartition{f.Topic, f.Partition} == tp })
	if i == nil {
		return false
	}
	i.hits.Add(1)
	return true
}

// hidden reports whether a task is left out of the status.
func (s *faultSet) hidden(task int) bool {
	_, i := find(s, func(f HideTask) bool { return f.ID == task })
	if i == nil {
		return false
	}
	i.hits.Add(1)
	return true
}

// seekBy is what tasks add to M + 1.
func (s *faultSet) seekBy() int64 {
	f, i := find(s, func(WrongSeek) bool { return true })
	if i == nil {
		return 0
	}
	i.hits.Add(1)
	return f.By
}

func (s *faultSet) ignoresAlias() bool {
	_, i := find(s, func(IgnoreAlias) bool { return true })
	if i == nil {
		return false
	}
	i.hits.Add(1)
	return true
}

func (s *faultSet) slowStop(connector string) time.Duration {
	f, i := find(s, func(f SlowStop) bool { return f.Connector == "" || f.Connector == connector })
	if i == nil {
		return 0
	}
	i.hits.Add(1)
	return f.For
}

func (s *faultSet) stragglingCommit(connector string) time.Duration {
	f, i := find(s, func(f StragglingCommit) bool { return f.Connector == "" || f.Connector == connector })
	if i == nil {
		return 0
	}
	i.hits.Add(1)
	return f.After
}
