package session

import (
	"context"
	"errors"
	"slices"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds the Flink clusters behind the addresses that a user gives.

type serverKind int

const (
	otherServer     serverKind = iota // a JobManager, or something that the next request reports
	silentServer                      // it does not say what it is
	resourceManager                   // it has listed its applications
	oneApplication                    // the address names an application
)

// A server is what was found at an address.
type server struct {
	kind         serverKind
	address      string
	applications []string
}

// JobManagers replaces the addresses of YARN's ResourceManagers with a tracking URL for each Flink application, which has all
// hosts of its cluster. It returns the other addresses themselves, and the next request reports whatever is wrong with them.
func (o Options) JobManagers(ctx context.Context, access config.Access, addresses ...string) (urls []string) {
	var servers []server
	for _, address := range addresses {
		hosts := yarn.Each(access.FlinkURL(address))
		found := make([]server, len(hosts))
		parallel.Each(len(hosts), len(hosts), func(i int) { found[i] = identify(ctx, access, hosts[i]) })
		servers = append(servers, o.joinSilent(joinClusters(found))...)
	}
	for _, s := range o.joinSilent(joinClusters(servers)) {
		if s.kind == otherServer || s.kind == silentServer {
			urls = append(urls, s.address)
		}
		for _, id := range s.applications {
			urls = append(urls, yarn.TrackingURL(s.address, id))
		}
	}
	return urls
}

// identify finds out what is at an address with one host.
func identify(ctx context.Context, access config.Access, address string) server {
	base, application := yarn.SplitAddress(address)
	if yarn.IsTrackingURL(address) {
		base, application = yarn.SplitTrackingURL(address)
	}
	if application != "" {
		return server{oneApplication, base, []string{application}}
	}
	client, err := access.FlinkClient(base, flinkrest.WithRetry(flinkrest.RetryPolicy{Budget: -1}), flinkrest.WithAttemptTimeout(FirstAnswer))
	if err != nil {
		return server{otherServer, address, nil}
	}
	defer client.CloseIdleConnections()
	_, err = client.Jobs(ctx)
	if errors.Is(err, flinkrest.ErrUnexpected) {
		var ids []string
		ids, err = client.YARNApplications(ctx)
		if err == nil {
			return server{resourceManager, base, ids}
		}
	}
	if errors.Is(err, flinkrest.ErrUnreachable) || errors.Is(err, flinkrest.ErrNoAnswer) {
		return server{silentServer, address, nil}
	}
	return server{otherServer, address, nil}
}

// joinClusters joins the servers that share an application. An application's id has the millisecond at which its cluster started.
func joinClusters(servers []server) (joined []server) {
	for _, s := range servers {
		isShared := func(id string) bool { return slices.Contains(s.applications, id) }
		i := slices.IndexFunc(joined, func(earlier server) bool { return slices.ContainsFunc(earlier.applications, isShared) })
		if i < 0 {
			joined = append(joined, s)
			continue
		}
		joined[i].applications = collect.SortedUnique(slices.Concat(joined[i].applications, s.applications))
		if both, ok := yarn.Join(joined[i].address, s.address); ok {
			joined[i].address = both
		}
	}
	return joined
}

// joinSilent takes the silent servers for further ResourceManagers, if only one YARN cluster has answered.
// A wrong host misleads no later request, which goes to the host that knows the application.
func (o Options) joinSilent(servers []server) []server {
	joined := collect.Without(servers, func(s server) bool { return s.kind == silentServer })
	if len(joined) != 1 || joined[0].kind != resourceManager {
		return servers
	}
	for _, s := range servers {
		if s.kind != silentServer {
			continue
		}
		base, _ := yarn.SplitAddress(s.address)
		both, ok := yarn.Join(joined[0].address, base)
		if !ok {
			joined = append(joined, s)
			continue
		}
		joined[0].address = both
		o.Warnf("%s does not answer, and is taken as another ResourceManager of the same YARN cluster; "+
			"if it belongs to another cluster, run the command again when it answers", offsetmap.RedactSetting("location", base))
	}
	return joined
}
