package connectrest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
)

// WorkerView holds one worker's responses to [Client.Probe].
type WorkerView struct {
	// URL is the worker's base URL.
	URL  string
	Info WorkerInfo
	// Health is nil if the worker has no health endpoint (before Kafka 3.9) or did not
	// respond at all. Its status is "unknown" if only the health request failed.
	Health *Health
	// Connectors is the worker's list of connectors, or nil if it could not be read.
	Connectors ConnectorList
	// Err is the reason why one of the fields above could not be read.
	Err error
	// ForwardErr is the reason why a leader-only request failed. It is nil if the
	// request succeeded or was not sent.
	ForwardErr error
}

// ProbeKind is the type of a [ProbeFinding].
type ProbeKind string

// The problems that [Client.Probe] detects.
const (
	// ProbeNoAnswer means that a worker did not respond to a read.
	ProbeNoAnswer ProbeKind = "no answer"
	// ProbeUnhealthy means that a worker reports that it is unhealthy or starting.
	ProbeUnhealthy ProbeKind = "unhealthy"
	// ProbeOtherCluster means that the workers use different Kafka clusters, so they
	// are not one Connect cluster.
	ProbeOtherCluster ProbeKind = "other Kafka cluster"
	// ProbeOtherVersion means that the workers have different versions, as during a
	// rolling upgrade. They may support different features.
	ProbeOtherVersion ProbeKind = "other version"
	// ProbeOtherView means that the workers disagreed about the connectors in every
	// poll. One worker is lagging, or belongs to another Connect cluster (group.id).
	ProbeOtherView ProbeKind = "other view"
	// ProbeLoopback means that a worker advertises a loopback address.
	ProbeLoopback ProbeKind = "advertised loopback"
	// ProbeSharedAddress means that several workers respond, but all connectors and
	// tasks report the same worker address. The address may belong to a load balancer,
	// or be a pod name that all workers share. It is also possible that one worker has
	// all the work.
	ProbeSharedAddress ProbeKind = "shared advertised address"
	// ProbeForwarding means that a worker cannot forward requests to the leader, so
	// writes through that worker fail.
	ProbeForwarding ProbeKind = "forwarding"
)

// A ProbeFinding is one problem that [Client.Probe] found.
type ProbeFinding struct {
	Kind ProbeKind
	// Workers are the base URLs of the affected workers, sorted.
	Workers []string
	// Detail describes what was observed.
	Detail string
	// Hint says how to fix the problem.
	Hint string
}

// String returns the finding's kind, workers, detail and hint.
func (f ProbeFinding) String() string {
	s := fmt.Sprintf("%s: %s: %s", f.Kind, strings.Join(f.Workers, ", "), f.Detail)
	if !strings.Contains(s, f.Hint) {
		s += "; " + f.Hint
	}
	return s
}

// A ProbeReport compares the workers' responses to the same requests.
type ProbeReport struct {
	// Workers are in the order of the base URLs.
	Workers []WorkerView
	// Advertised lists the workers' advertised addresses (rest.advertised.host.name and
	// port), sorted. They are taken from worker_id in the status of connectors and
	// tasks.
	Advertised []string
	// Findings are sorted by kind. None means that the workers agree.
	Findings []ProbeFinding
}

// ErrProbe is returned by [ProbeReport.Err] when the report has findings.
var ErrProbe = errors.New("the Kafka Connect workers disagree")

// Err returns nil if there are no findings. Otherwise the error wraps [ErrProbe], lists
// all findings and wraps the errors of the failed requests.
func (r ProbeReport) Err() error {
	var errs []error
	for _, f := range r.Findings {
		errs = append(errs, fmt.Errorf("%w: %s", ErrProbe, f))
	}
	for _, w := range r.Workers {
		errs = append(errs, w.Err, w.ForwardErr)
	}
	return errors.Join(errs...)
}

// Probe sends the same reads to all workers concurrently and compares their version,
// Kafka cluster, health and connectors. Workers can briefly disagree about connectors,
// so Probe polls until they agree, for at most [RetryPolicy.ReadBack]. Failed reads are
// not retried.
//
// Problems are returned as findings. Probe returns an error only if ctx ends.
func (c *Client) Probe(ctx context.Context) (ProbeReport, error) {
	return c.probe(ctx, func(context.Context, *Client) error { return nil })
}

// ProbeForwarding is like [Client.Probe], and also checks that each worker can forward
// to the leader. Through each worker it tries to reset the offsets of a nonexistent
// connector, whose name has 128 random bits. A "not found" response proves that the
// request reached the leader. Nothing is changed.
//
// Workers before Kafka 3.6 do not support the request. For them,
// [WorkerView.ForwardErr] is set and there is no finding.
func (c *Client) ProbeForwarding(ctx context.Context) (ProbeReport, error) {
	return c.probe(ctx, forwards)
}

func forwards(ctx context.Context, one *Client) error {
	name := "flinkmm2-probe-" + rand.Text()
	var last error
	err := one.poll(ctx, one.retry.ReadBack, func(ctx context.Context) (bool, error) {
		last = one.do(ctx, request{method: http.MethodDelete, needs: featureAlter, harmless: true}.on(name, "offsets"))
		if errors.Is(last, ErrRebalance) || errors.Is(last, ErrStaleConfig) || errors.Is(last, ErrNotReady) {
			return false, last
		}
		return true, nil
	})
	switch {
	case err != nil:
		return err
	case errors.Is(last, ErrNotFound):
		return nil
	default:
		return cmp.Or(last, errors.New("the worker accepted a change to a connector that does not exist"))
	}
}

func (c *Client) probe(ctx context.Context, forward func(context.Context, *Client) error) (ProbeReport, error) {
	views := make([]WorkerView, len(c.workers.list))
	each := func(do func(one *Client, v *WorkerView)) {
		parallel.Each(len(views), len(views), func(i int) { do(c.pinTo(c.workers.list[i]).withoutRetries(), &views[i]) })
	}
	each(func(one *Client, v *WorkerView) { *v = one.view(ctx) })
	var differ string
	// The only possible errors are the timeout and the end of ctx.
	_ = c.poll(ctx, c.retry.ReadBack, func(ctx context.Context) (bool, error) {
		each(func(one *Client, v *WorkerView) {
			if v.Info.Version.text == "" || v.Err != nil && !transient(v.Err) {
				return // the worker has failed, and waiting does not help
			}
			v.Connectors, v.Err = one.ListConnectors(ctx)
		})
		differ = difference(views)
		return differ == "" && !slices.ContainsFunc(views, func(v WorkerView) bool {
			return v.Info.Version.text != "" && transient(v.Err)
		}), nil
	})
	each(func(one *Client, v *WorkerView) {
		if v.Err == nil {
			v.ForwardErr = forward(ctx, one)
		}
	})
	if err := ctx.Err(); err != nil {
		return ProbeReport{}, fmt.Errorf("probe of Kafka Connect at %s: %w", c, err)
	}
	return judgeViews(views, differ), nil
}

// view reads the facts about a worker that rarely change.
func (c *Client) view(ctx context.Context) WorkerView {
	v := WorkerView{URL: c.String()}
	v.Info, v.Err = c.Info(ctx)
	if v.Err != nil {
		return v
	}
	switch h, err := c.Health(ctx); {
	case err == nil:
		v.Health = &h
	case !errors.Is(err, ErrUnsupported):
		v.Health = &Health{Status: "unknown", Message: err.Error()}
	}
	return v
}

// difference describes the first connector on which two workers disagree. It returns ""
// if they all agree.
func difference(views []WorkerView) string {
	views = collect.Without(views, func(v WorkerView) bool { return v.Connectors == nil })
	for i := 1; i < len(views); i++ {
		first, v := views[0], views[i]
		for name, one := range first.Connectors.Sorted() {
			other, ok := v.Connectors[name]
			switch {
			case !ok:
				return fmt.Sprintf("connector %q is known at %s and not at %s", name, first.URL, v.URL)
			case !sameStatus(one.Status, other.Status):
				return fmt.Sprintf("connector %q is %s at %s and %s at %s", name, describeStatus(one.Status), first.URL, describeStatus(other.Status), v.URL)
			case !maps.Equal(one.Info.Config, other.Info.Config):
				return fmt.Sprintf("connector %q has a different configuration at %s than at %s", name, first.URL, v.URL)
			}
		}
		for name := range v.Connectors.Sorted() {
			if _, ok := first.Connectors[name]; !ok {
				return fmt.Sprintf("connector %q is known at %s and not at %s", name, v.URL, first.URL)
			}
		}
	}
	return ""
}

func describeStatus(s Status) string {
	return fmt.Sprintf("%s on %s with %s", s.Connector.State, s.Connector.WorkerID, describeTasks(s.Tasks, nil))
}

func sameStatus(a, b Status) bool {
	byID := func(s Status) []TaskStatus {
		return slices.SortedFunc(slices.Values(s.Tasks), func(x, y TaskStatus) int { return cmp.Compare(x.ID, y.ID) })
	}
	return a.Connector.State == b.Connector.State && a.Connector.WorkerID == b.Connector.WorkerID &&
		slices.EqualFunc(byID(a), byID(b), func(x, y TaskStatus) bool {
			return x.ID == y.ID && x.State == y.State && x.WorkerID == y.WorkerID
		})
}

const (
	hintProbeAnswer  = "check the address, and check that the worker is running"
	hintProbeHealth  = "wait for the worker to become healthy, or read its log"
	hintProbeCluster = "check bootstrap.servers of these workers and the list of URLs"
	hintProbeVersion = "wait until the upgrade has finished, or use the URL of only one worker"
	hintProbeView    = "check group.id and the internal topics of these workers, and check that each worker can read the config topic and the status topic"
)

// judgeViews turns the views into a report. differ is the last result of difference.
func judgeViews(views []WorkerView, differ string) ProbeReport {
	r := ProbeReport{Workers: views, Advertised: advertised(views)}
	add := func(kind ProbeKind, urls []string, detail, hint string) {
		r.Findings = append(r.Findings, ProbeFinding{kind, slices.Sorted(slices.Values(urls)), detail, hint})
	}
	clusters, versions := map[string][]string{}, map[string][]string{}
	var answering, all []string
	tasks := 0
	for _, v := range views {
		all = append(all, v.URL)
		if v.Err != nil {
			add(ProbeNoAnswer, []string{v.URL}, v.Err.Error(), hintProbeAnswer)
		} else {
			answering = append(answering, v.URL)
		}
		if v.Info.Version.text != "" {
			clusters[v.Info.KafkaClusterID] = append(clusters[v.Info.KafkaClusterID], v.URL)
			versions[v.Info.Version.String()] = append(versions[v.Info.Version.String()], v.URL)
		}
		if v.Health != nil && v.Health.Status != HealthHealthy {
			add(ProbeUnhealthy, []string{v.URL}, fmt.Sprintf("%s: %s", v.Health.Status, v.Health.Message), hintProbeHealth)
		}
		tasks = max(tasks, countTasks(v.Connectors))
		if v.ForwardErr != nil && !errors.Is(v.ForwardErr, ErrUnsupported) {
			add(ProbeForwarding, []string{v.URL}, v.ForwardErr.Error(), hintAdvertised)
		}
	}
	if len(clusters) > 1 {
		add(ProbeOtherCluster, all, groups(clusters), hintProbeCluster)
	}
	if len(versions) > 1 {
		add(ProbeOtherVersion, all, groups(versions), hintProbeVersion)
	}
	if differ != "" {
		add(ProbeOtherView, all, differ, hintProbeView)
	}
	if len(views) > 1 {
		for _, a := range r.Advertised {
			if IsLoopback(a) && !allLoopback(all) {
				add(ProbeLoopback, all, "a worker advertises "+a+", which other hosts cannot reach", hintAdvertised)
			}
		}
		if len(answering) > 1 && len(r.Advertised) == 1 && tasks > len(answering) {
			add(ProbeSharedAddress, answering, fmt.Sprintf("%d workers respond, but all %d connectors and tasks are reported to run on %s", len(answering), tasks, r.Advertised[0]),
				"give each worker its own rest.advertised.host.name that the other workers can reach, not the name of a load balancer or a service; "+
					"if one worker really has all the work, wait for the rebalance (scheduled.rebalance.max.delay.ms)")
		}
	}
	slices.SortStableFunc(r.Findings, func(a, b ProbeFinding) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), slices.Compare(a.Workers, b.Workers))
	})
	return r
}

func groups(by map[string][]string) string {
	var parts []string
	for value, urls := range collect.InOrder(by) {
		parts = append(parts, fmt.Sprintf("%q at %s", value, strings.Join(urls, ", ")))
	}
	return strings.Join(parts, "; ")
}

// advertised returns the worker_ids of connectors and tasks, sorted. An unassigned
// connector has none.
func advertised(views []WorkerView) []string {
	seen := map[string]bool{}
	for _, v := range views {
		for _, one := range v.Connectors {
			seen[one.Status.Connector.WorkerID] = true
			for _, t := range one.Status.Tasks {
				seen[t.WorkerID] = true
			}
		}
	}
	delete(seen, "")
	return collect.SortedKeys(seen)
}

func countTasks(l ConnectorList) int {
	n := len(l)
	for _, one := range l {
		n += len(one.Status.Tasks)
	}
	return n
}

// IsLoopback reports whether hostPort is a loopback address. It accepts HOST or
// HOST:PORT, such as the worker_id of a status.
func IsLoopback(hostPort string) bool {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		host = hostPort
	}
	if strings.HasSuffix("."+strings.ToLower(host), ".localhost") {
		return true
	}
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil && ip.IsLoopback()
}

// allLoopback reports whether all worker URLs are local. A loopback advertised address
// is correct in that case.
func allLoopback(urls []string) bool {
	for _, u := range urls {
		_, rest, _ := strings.Cut(u, "://")
		hostPort, _, _ := strings.Cut(rest, "/")
		if !IsLoopback(hostPort) {
			return false
		}
	}
	return true
}
