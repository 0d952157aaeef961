package preflight

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// ConnectGroup is the group by which the workers of a Connect cluster share their work,
// as its brokers describe it (WorkerCoordinator, KIP-415). The REST API shows nothing
// of it.
type ConnectGroup struct {
	ID    string
	State string // Stable between two rebalances
	// Members are sorted by id. Their details are not available during a rebalance.
	Members []ConnectMember
}

func (g ConnectGroup) rebalancing() bool {
	return g.State == "PreparingRebalance" || g.State == "CompletingRebalance"
}

func (g ConnectGroup) memberIDs() (ids []string) {
	for _, m := range g.Members {
		ids = append(ids, m.ID)
	}
	return ids
}

// work returns the connectors and tasks of all members, sorted.
func (g ConnectGroup) work() (all []string) {
	for _, m := range g.Members {
		all = append(all, m.Assigned...)
	}
	slices.Sort(all)
	return all
}

// ConnectMember describes a Connect worker as a member of its [ConnectGroup].
type ConnectMember struct {
	ID string
	// URL is the address that the worker advertises (rest.advertised.*).
	URL string
	// LeaderURL is the address at which the worker reaches the leader.
	LeaderURL string
	// Assigned are the connectors by name, and the tasks as NAME-N, sorted. Assigned and Delay
	// are read only by a [Probe] that has client options for the workers' cluster.
	Assigned []string
	// Delay is how long the leader waits for a departed worker to return before it rebalances
	// that worker's tasks (scheduled.rebalance.max.delay.ms).
	Delay time.Duration

	idle   bool // the worker had no connector and no task when it joined, and the last rebalance gave it none
	behind bool // it joined before it had read the config topic as far as another member
}

// ConnectLooks holds one or two readings of the workers' group.
type ConnectLooks struct {
	First ConnectGroup
	// Later is the second reading, taken Over after the first. Both are zero if there was none.
	// If the group changed in between and changed back, Later is a reading that shows the change.
	Later ConnectGroup
	Over  time.Duration
}

const (
	connectProtocol = "connect" // WorkerCoordinator.protocolType
	groupStable     = "Stable"
)

// errGroupUnseen means that the group cannot be read, and no migration setting can change that.
var errGroupUnseen = errors.New("the workers' group cannot be seen")

var (
	errNoConnectGroup = fmt.Errorf("%w: the brokers list no Connect group", errGroupUnseen)
	errOtherGroups    = fmt.Errorf("%w: no Connect group that the brokers list could be matched to the workers' addresses", errGroupUnseen)
	errOtherCluster   = errors.New("neither the source nor the target")
)

// readWorkerGroup reads the workers' group. If over is positive and there is no error, the returned
// function must be called. It waits until over has passed, and takes the second reading.
func (p Probe) readWorkerGroup(
	ctx context.Context, home workersHome, report connectrest.ProbeReport, over time.Duration,
) (samples ConnectLooks, due time.Time, again func() (ConnectLooks, error), err error) {
	addresses, fresh := addressesOf(report), len(report.Advertised) == 0
	first, err := findGroup(ctx, home.admin, addresses, fresh)
	// Every connector that is created or started causes a brief rebalance.
	for waited := time.Duration(0); first.rebalancing() && p.Calm == 0 && waited < givenWithin; waited += givenPause {
		if err = p.wait(ctx, givenPause); err != nil {
			break
		}
		first, err = findGroup(ctx, home.admin, addresses, fresh)
	}
	brief := first
	if err == nil {
		first, err = home.withAssignments(ctx, first)
	}
	if err != nil || over <= 0 {
		return ConnectLooks{First: first}, due, nil, err
	}
	due = p.now().Add(over)
	changed := home.watchGroup(ctx, brief)
	return ConnectLooks{First: first}, due, func() (looks ConnectLooks, err error) {
		err = p.waitUntil(ctx, due)
		between, moved := changed()
		if err != nil {
			return looks, err
		}
		described, err := describeConnect(ctx, home.admin, first.ID)
		if err != nil {
			return looks, err
		}
		looks = ConnectLooks{First: first, Over: over}
		looks.Later, err = home.withAssignments(ctx, described[first.ID])
		if moved && looks.movedBetween() == "" {
			looks.Later = between
		}
		return looks, err
	}, nil
}

// strangerLeavesWithin limits the wait for a member that cannot read the group's config topic to its end,
// because it belongs to another Connect cluster. On Kafka 4.3.1, it left and joined again every 12 seconds.
const strangerLeavesWithin = 30 * time.Second

// watchLonger watches a group for further windows if the readings are not conclusive:
//
//   - Any change of a connector causes a rebalance, so shared workers have many. Unless Calm forbids even
//     those, a rebalance among the same workers counts only if their work is the same, and another follows.
//   - A member that joined with an old config offset has either caught up since, or will soon leave.
func (p Probe) watchLonger(ctx context.Context, home workersHome, report connectrest.ProbeReport, looks ConnectLooks) (ConnectLooks, error) {
	first, watched, forgiven := looks.First, looks.Over, p.Calm > 0
	for slices.Equal(first.memberIDs(), looks.Later.memberIDs()) {
		workChanged := looks.Later.State == groupStable && looks.Later.work() != nil && !slices.Equal(looks.First.work(), looks.Later.work())
		if p.Calm == 0 && workChanged {
			looks.First = looks.Later
		}
		rebalanced := looks.First.State != groupStable || looks.movedBetween() != ""
		behind := slices.ContainsFunc(looks.Later.Members, func(m ConnectMember) bool { return m.behind })
		// A window below a second asks for no wait, as after the stop of the job.
		settled := !behind || watched >= strangerLeavesWithin || p.window() < time.Second
		if rebalanced {
			settled = forgiven
		}
		if settled {
			return looks, nil
		}
		forgiven = forgiven || rebalanced
		_, _, again, err := p.readWorkerGroup(ctx, home, report, p.window())
		if err == nil {
			looks, err = again()
		}
		if err != nil {
			return looks, err
		}
		watched += looks.Over
	}
	return ConnectLooks{First: first, Later: looks.Later, Over: watched}, nil
}

// watchGroup reads a group repeatedly, because brokers do not report its generation, and a group
// that rebalances without end is stable much of the time. The returned function ends the readings,
// and returns the first one that differs from was.
func (h workersHome) watchGroup(ctx context.Context, was ConnectGroup) func() (ConnectGroup, bool) {
	const every = 100 * time.Millisecond
	watching, cancel := context.WithCancel(ctx)
	changed := make(chan ConnectGroup, 1)
	go func() {
		defer close(changed)
		for ctxtime.Sleep(watching, every) == nil {
			described, err := describeConnect(ctx, h.admin, was.ID) // the last reading reports a lasting failure
			if now := described[was.ID]; err == nil && (ConnectLooks{First: was, Later: now}).movedBetween() != "" {
				changed <- now
				return
			}
		}
	}()
	return func() (ConnectGroup, bool) {
		cancel()
		g, ok := <-changed
		return g, ok
	}
}

// FindConnectGroup returns the Connect group that has a member at one of the addresses. Each
// address is a host and port, as in a worker_id. A group shows no addresses while it rebalances,
// so such a group is returned if no other matches. If the client is not authorized to describe some
// group, the rebalancing group is returned together with that error, and a later call may succeed.
func FindConnectGroup(ctx context.Context, admin Admin, addresses ...string) (ConnectGroup, error) {
	return findGroup(ctx, admin, addresses, false)
}

// MemberIDs maps each advertised address, in worker_id form, to its member id. A worker gets a
// new id whenever its process starts. A killed worker stays in the group until its session
// times out, so two members can share an address. Such an address is omitted.
func (g ConnectGroup) MemberIDs() map[string]string {
	out, members := map[string]string{}, map[string]int{}
	for _, m := range g.Members {
		at := hostPort(m.URL)
		members[at]++
		out[at] = m.ID
	}
	maps.DeleteFunc(out, func(at, _ string) bool { return at == "" || members[at] > 1 })
	return out
}

// findGroup implements [FindConnectGroup]. Fresh workers, which have no connector, do not show
// their addresses. Their group is the only one that has nothing assigned.
func findGroup(ctx context.Context, admin Admin, addresses []string, fresh bool) (ConnectGroup, error) {
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		return ConnectGroup{}, err
	}
	var ids []string
	for _, l := range listed.Sorted() {
		if l.ProtocolType == connectProtocol {
			ids = append(ids, l.Group)
		}
	}
	if ids == nil { // without ids, kadm would describe all groups
		return ConnectGroup{}, errNoConnectGroup
	}
	all, denied, err := describeAllowed(ctx, admin, ids)
	if err != nil {
		return ConnectGroup{}, err
	}
	var moving, idle []ConnectGroup
	for _, g := range collect.InOrder(all) {
		if slices.ContainsFunc(g.Members, func(m ConnectMember) bool { return slices.Contains(addresses, hostPort(m.URL)) }) {
			return g, nil
		}
		if g.rebalancing() {
			moving = append(moving, g)
		} else if len(g.Members) > 0 && !slices.ContainsFunc(g.Members, func(m ConnectMember) bool { return !m.idle }) {
			idle = append(idle, g)
		}
	}
	switch {
	case len(moving) > 0:
		return moving[0], denied
	case denied != nil: // the denied group may be the worker's
		return ConnectGroup{}, denied
	case fresh && len(idle) == 1:
		return idle[0], nil
	}
	return ConnectGroup{}, errOtherGroups
}

// describeAllowed describes the groups that this client is authorized to describe. The cluster
// may have other teams' Connect groups. The denied error is set if any group was skipped.
func describeAllowed(ctx context.Context, admin Admin, ids []string) (all map[string]ConnectGroup, denied, err error) {
	all, err = describeConnect(ctx, admin, ids...)
	if !errors.Is(err, kerr.GroupAuthorizationFailed) {
		return all, nil, err
	}
	all = map[string]ConnectGroup{}
	for _, id := range ids {
		one, err := describeConnect(ctx, admin, id)
		switch {
		case errors.Is(err, kerr.GroupAuthorizationFailed):
			denied = fmt.Errorf("%w (Connect group %s, which may be the workers' group)", err, id)
		case err != nil:
			return nil, nil, err
		default:
			maps.Copy(all, one)
		}
	}
	return all, denied, nil
}

func describeConnect(ctx context.Context, admin Admin, ids ...string) (map[string]ConnectGroup, error) {
	described, err := admin.DescribeGroups(ctx, ids...)
	if err != nil {
		return nil, err
	}
	out := map[string]ConnectGroup{}
	for _, d := range described {
		if d.Err != nil {
			return nil, fmt.Errorf("group %s: %w", d.Group, d.Err)
		}
		g := ConnectGroup{ID: d.Group, State: d.State}
		for _, m := range d.Members {
			one, err := connectMember(m)
			if err != nil && d.State == groupStable {
				return nil, fmt.Errorf("group %s: member %s: %w", d.Group, m.MemberID, err)
			}
			g.Members = append(g.Members, one)
		}
		slices.SortFunc(g.Members, func(a, b ConnectMember) int { return strings.Compare(a.ID, b.ID) })
		out[d.Group] = g
	}
	return out, nil
}

func connectMember(m kadm.DescribedGroupMember) (ConnectMember, error) {
	out := ConnectMember{ID: m.MemberID}
	joined, ok := m.Join.AsConnect()
	if !ok {
		return out, errors.New("the member's metadata is not in Kafka Connect's format")
	}
	out.URL = joined.URL
	assigned, ok := m.Assigned.AsConnect()
	if !ok {
		return out, errors.New("the member's assignment is not in Kafka Connect's format")
	}
	out.LeaderURL = assigned.LeaderURL
	// An incremental rebalance assigns only what is new.
	held, _, _ := probe.Assignment(joined.CurrentAssignment) // a worker without work sends no bytes
	out.idle = len(assigned.Assignment) == 0 && len(held) == 0
	out.behind = joined.ConfigOffset < assigned.ConfigOffset
	return out, nil
}

// withAssignments adds the assignments to a stable group. kadm reads Connect's task numbers as 16-bit
// integers, and so misreads everything after the first. It drops the bytes, so they are requested again.
func (h workersHome) withAssignments(ctx context.Context, g ConnectGroup) (ConnectGroup, error) {
	if len(h.options) == 0 || g.State != groupStable {
		return g, nil
	}
	client, err := kgo.NewClient(h.options...)
	if err != nil {
		return g, err
	}
	defer client.Close()
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = []string{g.ID}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return g, fmt.Errorf("group %s: %w", g.ID, err)
	}
	g.Members = slices.Clone(g.Members)
	for _, described := range resp.Groups {
		if err := kerr.ErrorForCode(described.ErrorCode); err != nil {
			return g, fmt.Errorf("group %s: %w", g.ID, err)
		}
		g.State = described.State
		for _, m := range described.Members {
			i := slices.IndexFunc(g.Members, func(known ConnectMember) bool { return known.ID == m.MemberID })
			if i < 0 || g.State != groupStable {
				continue
			}
			member := &g.Members[i]
			if member.Assigned, member.Delay, err = probe.Assignment(m.MemberAssignment); err != nil {
				return g, fmt.Errorf("group %s: member %s: the assignment is not in Kafka Connect's format: %w", g.ID, m.MemberID, err)
			}
		}
	}
	return g, nil
}

// hostPort returns the worker_id for an advertised URL (ConnectRestServer.workerId).
func hostPort(advertised string) string {
	u, err := url.Parse(advertised)
	if err != nil {
		return ""
	}
	return u.Host
}

// addressesOf returns the worker_ids in a list of connectors, and the addresses at which the
// client itself reaches workers.
func addressesOf(report connectrest.ProbeReport) []string {
	all := slices.Clone(report.Advertised)
	for _, w := range report.Workers {
		all = append(all, hostPort(w.URL))
	}
	return slices.DeleteFunc(all, func(a string) bool { return a == "" })
}

// movedBetween describes what changed between the readings, or returns "".
func (l ConnectLooks) movedBetween() string {
	a, b := l.First, l.Later
	switch {
	case a.State != b.State:
		return fmt.Sprintf("it was %s and is %s", a.State, b.State)
	case !slices.Equal(a.memberIDs(), b.memberIDs()):
		return fmt.Sprintf("its members were %q and are %q", a.memberIDs(), b.memberIDs())
	}
	for i, m := range a.Members {
		n := b.Members[i]
		switch {
		case m.LeaderURL != n.LeaderURL:
			return fmt.Sprintf("its leader was %s and is %s", m.LeaderURL, n.LeaderURL)
		case !slices.Equal(m.Assigned, n.Assigned):
			return fmt.Sprintf("the worker at %s had the assignment %q and now has %q", m.URL, m.Assigned, n.Assigned)
		}
	}
	return ""
}

// workersHome gives access to the cluster that hosts the workers' group and internal topics.
type workersHome struct {
	admin   Admin
	options []kgo.Opt
}

func (p Probe) workersHome(f Facts) (workersHome, error) {
	w, ok := f.Worker.Get()
	if !ok {
		return workersHome{}, f.Worker.Err()
	}
	if c, known := f.Target.Get(); known && c.ClusterID == w.KafkaClusterID {
		return workersHome{p.Target, p.TargetOptions}, nil
	}
	if c, known := f.Source.Get(); known && c.ClusterID == w.KafkaClusterID {
		return workersHome{p.Source, p.SourceOptions}, nil
	}
	return workersHome{}, fmt.Errorf("%w: the worker belongs to cluster %q, which is %w", errGroupUnseen, w.KafkaClusterID, errOtherCluster)
}
