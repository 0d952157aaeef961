//go:build slow

package connectrest_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime"
	"runtime/metrics"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// overloaded makes a worker's time grow faster than the body size, as when its heap fills up:
// 1,000 partitions take 0.4 s, and 100,000 take more than an hour. A request times out after
// 90 s, and none of it is stored.
func overloaded(c *clock) func(_ int, apply func(), w http.ResponseWriter, r *http.Request) bool {
	return func(_ int, apply func(), w http.ResponseWriter, r *http.Request) bool {
		kilobytes := float64(r.ContentLength) / 1024
		takes := time.Duration(kilobytes * kilobytes * float64(time.Second) / 25_000)
		if takes > 90*time.Second {
			c.pass(90 * time.Second)
			refuse(500, timedOut)(w, r)
			return true
		}
		c.pass(takes)
		apply()
		status(200, `{"message":"ok"}`)(w, r)
		return true
	}
}

// longRead makes a read of very many partitions take a worker's time too.
func longRead(c *clock) func(http.ResponseWriter, *http.Request) bool {
	return func(http.ResponseWriter, *http.Request) bool {
		c.pass(5 * time.Second)
		return false
	}
}

// pass advances the clock without a sleep.
func (c *clock) pass(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

// fieldList is 2,000 topics of 50 partitions.
func fieldList() []connectrest.Offset {
	list := make([]connectrest.Offset, 0, 100_000)
	for t := range 2000 {
		for p := range 50 {
			list = append(list, connectrest.Offset{
				Partition: fmt.Appendf(nil, `{"cluster":"source","topic":"region.orders-%04d","partition":%d}`, t, p),
				Offset:    fmt.Appendf(nil, `{"offset":%d}`, 1_000_000+t*50+p),
			})
		}
	}
	return list
}

func TestVeryManyPartitionsAreWrittenInParts(t *testing.T) {
	list := fieldList()
	patiently := connectrest.WithRetry(connectrest.RetryPolicy{ReadBack: time.Minute}) // of its first read, which a busy machine slows, by the real clock
	t.Run("one request is given up", func(t *testing.T) {
		if harness.RerunWithoutRace(t) {
			return
		}
		s, c := newStoringWorker(t), newClock()
		s.patch, s.get = overloaded(c), longRead(c)
		err := dial(t, s.URL, c, patiently).AlterOffsets(t.Context(), "mm2", list)
		if !errors.Is(err, connectrest.ErrTimedOut) || !errors.Is(err, connectrest.ErrOutcomeUnknown) {
			t.Errorf("got %v", err)
		}
	})
	t.Run("parts of the default size take two minutes of the worker's time", func(t *testing.T) {
		if harness.RerunWithoutRace(t) {
			return
		}
		s, c := newStoringWorker(t), newClock()
		s.patch = overloaded(c)
		start, reports := c.Now(), 0
		err := dial(t, s.URL, c).AlterOffsetsInParts(t.Context(), "mm2", list, connectrest.WithPartsProgress(func(connectrest.PartsProgress) { reports++ }))
		if err == nil {
			err = s.is(list)
		}
		if took := c.Now().Sub(start); err != nil || took > 2*time.Minute || reports != 100 {
			t.Errorf("%v, after %v and %d reports", err, took, reports)
		}
	})
	t.Run("part 7 of 20 fails", func(t *testing.T) {
		if harness.RerunWithoutRace(t) {
			return
		}
		s, c := newStoringWorker(t), newClock()
		healthy, down := overloaded(c), true
		s.get = longRead(c)
		s.patch = func(n int, apply func(), w http.ResponseWriter, r *http.Request) bool {
			if n >= 7 && down {
				c.pass(90 * time.Second)
				refuse(500, timedOut)(w, r)
				return true
			}
			return healthy(n, apply, w, r)
		}
		client := dial(t, s.URL, c, patiently)
		err := client.AlterOffsetsInParts(t.Context(), "mm2", list, connectrest.WithPartSize(5000, 1<<20))
		e, ok := errors.AsType[*connectrest.PartsError](err)
		if !ok || !errors.Is(err, connectrest.ErrTimedOut) || e.Failed != 7 || states(e) != [3]int{6, 1, 13} {
			t.Fatalf("got %v", err)
		}
		for _, says := range []string{
			`part 7 of 20 (5000 partitions, region.orders-0600-0 to region.orders-0699-49)`,
			"written: parts 1 to 6 (30000 partitions)", "unknown: part 7 (5000 partitions)", "not written: parts 8 to 20 (65000 partitions)",
		} {
			if !strings.Contains(err.Error(), says) {
				t.Errorf("it does not say %q: %v", says, err)
			}
		}
		if err := s.is(list[:30_000]); err != nil {
			t.Errorf("what is said to be written, and no more, is stored: %v", err)
		}
		down, s.log = false, nil
		if err := client.ContinueOffsets(t.Context(), e); err != nil {
			t.Fatal(err)
		}
		if err := s.is(list); err != nil {
			t.Error(err)
		}
		patches := 0
		for _, r := range s.log {
			if strings.HasPrefix(r, "PATCH") {
				patches++
			}
		}
		if patches != 14 || s.log[0] != "GET" {
			t.Errorf("%d parts were sent to go on, want 14; first %s, want GET", patches, s.log[0])
		}
	})
}

const memoryEnv = "CONNECTREST_MEMORY_OF"

// Altering and reading 100,000 partitions never uses three times the body size, including
// the list itself and uncollected garbage. Each operation is measured in its own process,
// so that nothing else uses the heap.
func TestMemoryStaysBelowThreeTimesTheBody(t *testing.T) {
	const n = 100_000
	if what := os.Getenv(memoryEnv); what != "" {
		fmt.Printf("peak=%d\n", heapPeak(t, what, n))
		return
	}
	exe := harness.BinaryWithoutRace(t)
	body := manyOffsets(n)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if r.Method == http.MethodGet {
			_, _ = io.WriteString(w, body)
			return
		}
		_, _ = io.WriteString(w, `{"message":"ok"}`)
	}))
	defer srv.Close()
	for _, what := range []string{"read", "alter", "alter in parts", "alter in parts and read back"} {
		t.Run(what, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), exe, "-test.run=^TestMemoryStaysBelowThreeTimesTheBody$", "-test.count=1")
			cmd.Env = append(os.Environ(), memoryEnv+"="+what+" "+srv.URL, "GOGC=100", "GOMEMLIMIT=off")
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			_, text, _ := strings.Cut(string(out), "peak=")
			text, _, _ = strings.Cut(text, "\n")
			peak, err := strconv.Atoi(text)
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			times := float64(peak) / float64(len(body))
			t.Logf("%s: %.2f times the body of %d bytes", what, times, len(body))
			if times >= 3 || times < 0.5 {
				t.Errorf("the heap had up to %.2f times the body, want less than 3 (and no less than the list itself)", times)
			}
		})
	}
}

// heapPeak returns the most bytes that objects had on the heap, garbage included.
func heapPeak(t *testing.T, what string, n int) (peak uint64) {
	at := strings.LastIndexByte(what, ' ')
	what, url := what[:at], what[at+1:]
	client, err := connectrest.New(url)
	if err != nil {
		t.Fatal(err)
	}
	defer client.CloseIdleConnections()
	done, stopped := make(chan struct{}), make(chan struct{})
	runtime.GC()
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	go func() {
		defer close(stopped)
		for {
			metrics.Read(sample)
			peak = max(peak, sample[0].Value.Uint64())
			select {
			case <-done:
				return
			case <-time.After(100 * time.Microsecond):
			}
		}
	}()
	if what == "read" {
		got, readErr := client.Offsets(t.Context(), "mm2")
		if readErr == nil && len(got) != n {
			readErr = fmt.Errorf("%d offsets were read", len(got))
		}
		err = readErr
	} else {
		list := mirrorList(n)
		switch what {
		case "alter":
			err = client.AlterOffsets(t.Context(), "mm2", list)
		case "alter in parts":
			err = client.AlterOffsetsInParts(t.Context(), "mm2", list, connectrest.WithoutPartsReadBack())
		default:
			err = client.AlterOffsetsInParts(t.Context(), "mm2", list)
		}
	}
	close(done)
	<-stopped
	if err != nil {
		t.Fatal(err)
	}
	return peak
}

// mirrorList returns the entries that manyOffsets serves. Each text has its own memory.
func mirrorList(n int) []connectrest.Offset {
	list := make([]connectrest.Offset, n)
	for i := range list {
		list[i] = connectrest.Offset{
			Partition: fmt.Appendf(nil, `{"cluster":"source","partition":%d,"topic":"orders"}`, i),
			Offset:    fmt.Appendf(nil, `{"offset":%d}`, 9007199254740993+int64(i)),
		}
	}
	return list
}
