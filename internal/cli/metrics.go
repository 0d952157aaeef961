package cli

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/telemetry/prommetrics"
)

// serveMetrics serves /metrics at the address of --metrics-addr until stop is called.
func (a *app) serveMetrics(ctx context.Context, address string, metrics prometheus.Gatherer) (stop func(), err error) {
	var listen net.ListenConfig
	l, err := listen.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("--metrics-addr: %w", err)
	}
	mux := http.NewServeMux()
	scrape := promhttp.HandlerFor(metrics, promhttp.HandlerOpts{})
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		// The chart's liveness probe uses this path, because it must also pass with an earlier image.
		if isProbe := a.pod != nil && r.URL.Query().Has("live"); !isProbe {
			scrape.ServeHTTP(w, r)
		} else if a.pod.IsStuck() {
			http.Error(w, "the watching process has stopped making rounds", http.StatusServiceUnavailable)
		}
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) }) // ends with Shutdown
	a.note("metrics: http://%s/metrics", l.Addr())
	return func() {
		answered, done := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer done()
		if server.Shutdown(answered) != nil { // a slow reader is cut off
			_ = server.Close()
		}
		serving.Wait()
	}, nil
}

// awaitScrape keeps the metrics up until Prometheus has read the final result.
func (a *app) awaitScrape(ctx context.Context, m *prommetrics.Comparison) {
	const limit = 2 * time.Minute
	a.note("waiting up to %s for a final scrape of the metrics", limit)
	m.AwaitScrape(ctx, limit)
}

// serveDelay takes one sample per window until ctx ends. Only an error in the first sample stops it.
func (a *app) serveDelay(ctx context.Context, flows *config.Flows, f delayFlags) error {
	d, err := f.sample(ctx, flows, delay.Sample{})
	if err != nil {
		return err
	}
	var last atomic.Pointer[prometheus.Gatherer]
	last.Store(new(prommetrics.Delay(d, time.Now())))
	stop, err := a.serveMetrics(ctx, f.address, prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) { return (*last.Load()).Gather() }))
	if err != nil {
		return err
	}
	defer stop()
	var reported []flow.Unread
	for {
		for _, u := range d.Unread {
			if !slices.Contains(reported, u) {
				a.note("warning: not read: %s: %s", u.Name, u.Reason)
			}
		}
		reported = d.Unread
		if ctxtime.Sleep(ctx, f.window) != nil {
			return nil // A signal is the normal end.
		}
		if d, err = f.sample(ctx, flows, d); err != nil {
			d.Unread = []flow.Unread{{Name: a.file, Reason: err.Error()}}
		}
		last.Store(new(prommetrics.Delay(d, time.Now())))
	}
}
