package workspace_test

import (
	"context"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// A countingDialer counts the connections that it has opened, and those that are still open.
type countingDialer struct{ opened, open atomic.Int64 }

type countedConn struct {
	net.Conn
	closed func()
}

func (c countedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

func (d *countingDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	d.opened.Add(1)
	d.open.Add(1)
	return countedConn{conn, sync.OnceFunc(func() { d.open.Add(-1) })}, nil
}

// startJobWithTransport replaces http.DefaultTransport, so its test does not run in parallel.
func startJobWithTransport(t *testing.T, transport http.RoundTripper) *fixture {
	t.Helper()
	before := http.DefaultTransport
	http.DefaultTransport = transport
	t.Cleanup(func() { http.DefaultTransport = before })
	env, err := workspacetest.Start(t.Context())
	f := &fixture{env, t, filepath.Join(t.TempDir(), "migration.yaml")}
	f.must(err)
	t.Cleanup(env.Close)
	return f
}

func TestCutoverWorksWithAWrappedDefaultTransport(t *testing.T) {
	f := startJobWithTransport(t, struct{ http.RoundTripper }{http.DefaultTransport})
	f.initialize(f.setup())
	f.cutover(f.open(), workspace.CutoverOptions{})
}

func TestCloseLeavesNoHTTPConnection(t *testing.T) {
	var d countingDialer
	f := startJobWithTransport(t, &http.Transport{DialContext: d.dial})
	f.initialize(f.setup())
	w := f.open()
	f.cutover(w, workspace.CutoverOptions{})
	w.Close()
	if d.opened.Load() == 0 {
		t.Fatal("the workspace has not used the transport")
	}
	harness.Await(t, "all connections to close", func() bool { return d.open.Load() <= 0 })
}

func TestKafkaOptionsReachTheClientsOfTheirCluster(t *testing.T) {
	f := startJob(t)
	dialer := func(d *countingDialer, other []string) []kgo.Opt {
		return []kgo.Opt{kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			if slices.Contains(other, address) {
				t.Errorf("the options of one cluster were used for %s, a broker of the other", address)
			}
			return d.dial(ctx, network, address)
		})}
	}
	var source, target countingDialer
	o := workspace.Options{SourceKafka: dialer(&source, f.Target), TargetKafka: dialer(&target, f.Source)}
	requireDialed := func(step string) {
		t.Helper()
		if s, d := source.opened.Swap(0), target.opened.Swap(0); s == 0 || d == 0 {
			t.Errorf("%s opened %d connections to the source and %d to the target with the options, want both", step, s, d)
		}
	}
	_, err := workspace.Init(t.Context(), filepath.Join(t.TempDir(), "migration.yaml"), f.setup(), o)
	f.must(err)
	requireDialed("Init")
	f.initialize(f.setup())
	w, err := workspace.Open(f.path, o)
	f.must(err)
	defer w.Close()
	f.cutover(w, workspace.CutoverOptions{})
	requireDialed("Cutover")
}
