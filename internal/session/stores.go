package session

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Stores holds one store for each state topic that the sessions name. The zero value is ready to use.
type Stores struct {
	mu   sync.Mutex
	open map[storeKey]*statetopic.Store
}

type storeKey struct {
	target clusterKey
	topic  string
}

// Of returns the store of a session.
func (all *Stores) Of(s *Session) (*statetopic.Store, error) {
	return all.On(s.TargetCluster, s.State.Topic)
}

// On returns the store of a topic on a target.
func (all *Stores) On(target config.Cluster, topic string) (*statetopic.Store, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	key := storeKey{keyOf(target), topic}
	if store := all.open[key]; store != nil {
		return store, nil
	}
	store, err := statetopic.Open(topic, target.Options()...)
	if err != nil {
		return nil, err
	}
	if all.open == nil {
		all.open = map[storeKey]*statetopic.Store{}
	}
	all.open[key] = store
	return store, nil
}

// All returns the open stores.
func (all *Stores) All() []*statetopic.Store {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.Collect(maps.Values(all.open))
}

// Close closes all stores.
func (all *Stores) Close() {
	for _, store := range all.open {
		store.Close()
	}
	all.open = nil
}

// WithoutFiles returns the sorted names of the connectors in service that none of the sessions names or waives.
// It looks at the servers of the sessions, and at those of the earlier ones.
func (r *Round) WithoutFiles(ctx context.Context, sessions, earlier []*Session) []string {
	known := map[string]bool{}
	for _, s := range sessions {
		known[s.Connector.Name] = true
		for _, name := range ManagedElsewhere(s.Accept) {
			known[name] = true
		}
	}
	var names []string
	seen := map[*site]bool{}
	for _, s := range slices.Concat(sessions, earlier) {
		at, err := r.askSite(ctx, s)
		if err != nil || seen[at] || len(at.down) > 0 { // the session's own status reports it
			continue
		}
		seen[at] = true
		names = append(names, service.InService(at.store, at.workers.list, at.workers.version, func(name string) bool { return known[name] })...)
	}
	return collect.SortedUnique(names)
}

// ManagedElsewhere returns the connectors that may be in service without files, because a waiver names them.
func ManagedElsewhere(waivers []offsetmap.Acceptance) (connectors []string) {
	for _, waiver := range waivers {
		if waiver.Check == checkid.ConnectorNoFiles {
			connectors = append(connectors, waiver.Scope)
		}
	}
	return connectors
}
