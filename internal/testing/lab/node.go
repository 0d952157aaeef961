package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
)

// Node is one more broker of a cluster of the lab.
type Node struct {
	*Process
	// ID is its node id.
	ID int32
}

// StartNode adds a broker to a cluster of the lab, until the test ends. The cluster's first node
// is the only controller, and remembers the new node's assignments. A partition stored only on the
// new node has no leader once the node is gone. Any topic created while the node runs may be
// placed on it, including internal topics.
func (l *Lab) StartNode(t testing.TB, cluster *Broker, extra Properties) *Node {
	t.Helper()
	n, err := l.startNode(t.Context(), cluster, extra)
	t.Cleanup(func() {
		showLogIfFailed(t, n.Process, 0)
		n.shut()
		l.forget(n.Process)
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// startCluster starts a cluster's first node, and then its other nodes side by side.
func (l *Lab) startCluster(ctx context.Context, name, clusterID string, o Options, extra Properties) (*Broker, error) {
	b, err := l.startBroker(ctx, name, clusterID, o, extra)
	if err != nil {
		return b, err
	}
	b.Nodes = make([]*Node, o.ExtraNodes)
	errs := make([]error, o.ExtraNodes)
	var wg sync.WaitGroup
	for i := range b.Nodes {
		wg.Go(func() { b.Nodes[i], errs[i] = l.startNode(ctx, b, extra) })
	}
	wg.Wait()
	return b, errors.Join(errs...)
}

func (l *Lab) startNode(ctx context.Context, cluster *Broker, extra Properties) (*Node, error) {
	l.mu.Lock()
	cluster.numNodes++
	id := 1 + cluster.numNodes
	l.mu.Unlock()
	name := fmt.Sprintf("%s-node-%d", cluster.name, id)
	n := &Node{Process: l.newProcess(name), ID: int32(id)}
	config := filepath.Join(l.dir, name+".properties")
	var address string
	n.configure = func() error {
		p, err := n.ports.take(1 + len(cluster.listeners))
		if err != nil {
			return err
		}
		address = net.JoinHostPort("127.0.0.1", strconv.Itoa(p[0]))
		data := filepath.Join(l.dir, name+"-data")
		properties := nodeProperties(id, p[0], cluster.controllerPort, data, extra)
		for i, listener := range cluster.listeners {
			properties.listen(listener, p[1+i])
		}
		return os.WriteFile(config, properties.render(), 0o600)
	}
	n.probe = func(ctx context.Context) bool { return n.serves(ctx, address) }
	if err := n.configure(); err != nil {
		return n, fmt.Errorf("%s: %w", name, err)
	}
	if err := l.format(ctx, cluster.ClusterID, config); err != nil {
		return n, fmt.Errorf("%s: %w", name, err)
	}
	return n, l.java(l.first, "kafka.Kafka", config).start(ctx, n.Process)
}
