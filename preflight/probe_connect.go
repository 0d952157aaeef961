package preflight

import (
	"cmp"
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

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// OtherConnector is another connector on the same workers as the migration's connector.
type OtherConnector struct {
	Name   string
	Type   string // "source" or "sink"
	Config connectrest.Config
	Status connectrest.Status
	// Active lists the topics that it has written since they were last reset (KIP-558).
	// Absent: the workers do not track them, or it is a sink.
	Active offsetmap.Fact[[]string]
	// Writes is the id of the cluster that the connector writes to, and is absent for a sink.
	// Reads is the id of a MirrorSourceConnector's source cluster. It is absent for a connector
	// that is known to write to the target.
	Writes, Reads offsetmap.Fact[string]
}

// maxOtherConnectors limits the number of connectors whose active topics are requested, one by one.
const maxOtherConnectors = 500

var errTooManyConnectors = fmt.Errorf("there are more than %d connectors, so their active topics were not requested", maxOtherConnectors)

// workersSurvey reads the workers. It returns a function that reads them again after the
// survey's other waits, and the time when that is due. The time is zero if no second reading
// is needed.
func (p Probe) workersSurvey(ctx context.Context, f Facts, s *Surroundings) (due time.Time, again func()) {
	again = func() {}
	if err := f.Worker.Err(); err != nil {
		// No check uses the workers then, and every further call to an unreachable worker
		// would wait for its own timeout.
		s.Workers, s.Connectors = offsetmap.NotKnown[connectrest.ProbeReport](err), offsetmap.NotKnown[[]OtherConnector](err)
		s.ConnectGroup, s.InternalTopics = offsetmap.NotKnown[ConnectLooks](err), offsetmap.NotKnown[map[string]InternalTopic](err)
		return due, again
	}
	report, err := p.settledWorkers(ctx)
	s.Workers = fact(report, err)
	s.Connectors = p.otherConnectors(ctx, f, report, err)
	admin, err := p.workerAdmin(f)
	if err != nil {
		s.ConnectGroup, s.InternalTopics = offsetmap.NotKnown[ConnectLooks](err), offsetmap.NotKnown[map[string]InternalTopic](err)
		return due, again
	}
	s.InternalTopics = p.internalTopics(ctx, admin)
	samples, stableAt, later, err := p.readWorkerGroup(ctx, admin, addressesOf(report))
	s.ConnectGroup = fact(samples, err)
	if err == nil && p.Calm > 0 {
		due, again = stableAt, func() { s.ConnectGroup = fact(later()) }
	}
	return due, again
}

// A new connector or task is briefly UNASSIGNED. If it stays UNASSIGNED for this long, it is
// waiting for a rebalance or for a worker.
const (
	givenWithin = 5 * time.Second
	givenPause  = 500 * time.Millisecond
)

// settledWorkers probes the workers, and retries for a while if anything is UNASSIGNED.
func (p Probe) settledWorkers(ctx context.Context) (connectrest.ProbeReport, error) {
	for waited := time.Duration(0); ; waited += givenPause {
		report, err := p.Connect.Probe(ctx)
		if err == nil && len(report.Workers) > 1 {
			// Forwarding to the leader matters only if several workers are configured.
			report, err = p.Connect.ProbeForwarding(ctx)
		}
		if err != nil || len(unassigned(report)) == 0 || waited >= givenWithin {
			return report, err
		}
		if err := p.wait(ctx, givenPause); err != nil {
			return report, err
		}
	}
}

// otherConnectors returns the other connectors from one worker's list.
func (p Probe) otherConnectors(ctx context.Context, f Facts, report connectrest.ProbeReport, err error) offsetmap.Fact[[]OtherConnector] {
	i := slices.IndexFunc(report.Workers, func(w connectrest.WorkerView) bool { return w.Connectors != nil })
	if err != nil {
		return offsetmap.NotKnown[[]OtherConnector](err)
	}
	if i < 0 {
		return offsetmap.NotKnown[[]OtherConnector](errors.Join(errors.New("no worker lists its connectors"), report.Err()))
	}
	all := report.Workers[i].Connectors
	_, there := f.Connector.Get()
	if _, listed := all[p.Connector]; there && !listed && !f.assumed {
		return offsetmap.NotKnown[[]OtherConnector](fmt.Errorf("GET %s/connectors does not list connector %s, which the worker has", report.Workers[i].URL, p.Connector))
	}
	target, _ := f.Target.Get()
	others := []OtherConnector{}
	for name, one := range all.Sorted() {
		if name == p.Connector {
			continue
		}
		o := OtherConnector{
			Name: name, Type: one.Info.Type, Config: one.Info.Config, Status: one.Status,
			Active: offsetmap.Absent[[]string](), Writes: offsetmap.Absent[string](), Reads: offsetmap.Absent[string](),
		}
		if o.Type != "sink" {
			if len(others) < maxOtherConnectors {
				active, err := p.Connect.ActiveTopics(ctx, name)
				o.Active = connectorFact(active, err)
				if errors.Is(err, connectrest.ErrUnsupported) { // topic.tracking.enable=false
					o.Active = offsetmap.Absent[[]string]()
				}
			} else {
				o.Active = offsetmap.NotKnown[[]string](errTooManyConnectors)
			}
			o.Writes = p.producerClusterOf(ctx, f, o.Config)
			if id, known := o.Writes.Get(); o.mirrors() && (!known || id != target.ClusterID) {
				o.Reads = p.resolve(ctx, p.ResolveSource, o.Config)
			}
		}
		others = append(others, o)
	}
	return offsetmap.Known(others)
}

// producerClusterOf finds the cluster of a connector's producer: the worker's own, unless its
// config says otherwise.
func (p Probe) producerClusterOf(ctx context.Context, f Facts, config connectrest.Config) offsetmap.Fact[string] {
	if config[mm2config.KeyProducerBootstrap] != "" {
		return p.resolve(ctx, p.ResolveProducer, config)
	}
	w, ok := f.Worker.Get()
	if !ok {
		return offsetmap.NotKnown[string](f.Worker.Err())
	}
	return offsetmap.Known(w.KafkaClusterID)
}

func (o OtherConnector) mirrors() bool {
	return connectrest.IsMirrorSource(o.Config["connector.class"])
}

// idle reports whether the connector is STOPPED or PAUSED and has no running task.
func (o OtherConnector) idle() bool {
	held := func(s connectrest.State) bool {
		return s == connectrest.StateStopped || s == connectrest.StatePaused
	}
	return held(o.Status.Connector.State) && !slices.ContainsFunc(o.Status.Tasks, func(t connectrest.TaskStatus) bool { return !held(t.State) })
}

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

// ConnectMember describes a Connect worker as a member of its [ConnectGroup].
type ConnectMember struct {
	ID string
	// URL is the address that the worker advertises (rest.advertised.*).
	URL string
	// LeaderURL is the address at which the worker reaches the leader.
	LeaderURL string
	// Assigned are the connectors by name, and the tasks as NAME-N, sorted.
	Assigned []string
	// Delay is how long the leader waits for a departed worker to return before it rebalances
	// that worker's tasks (scheduled.rebalance.max.delay.ms).
	Delay time.Duration
}

// ConnectLooks holds one or two readings of the workers' group.
type ConnectLooks struct {
	First ConnectGroup
	// Later is the second reading, taken Over after the first. Both are zero if there was none.
	Later ConnectGroup
	Over  time.Duration
}

const (
	connectProtocol = "connect" // WorkerCoordinator.protocolType
	groupStable     = "Stable"
)

// errGroupUnseen means that the group cannot be read, and no migration setting can change that.
var errGroupUnseen = errors.New("the workers' group cannot be seen")

var errNoConnectGroup = fmt.Errorf("%w: no visible Connect group has a member at one of the worker's addresses; the worker is standalone, or DESCRIBE on the group is not allowed", errGroupUnseen)

// readWorkerGroup reads the worker's group. The returned function waits until Calm has passed and
// takes the second reading.
func (p Probe) readWorkerGroup(ctx context.Context, admin Admin, addresses map[string]bool) (samples ConnectLooks, due time.Time, again func() (ConnectLooks, error), err error) {
	first, err := findGroup(ctx, admin, addresses)
	// Every connector that is created or started causes a brief rebalance.
	for waited := time.Duration(0); err == nil && first.rebalancing() && p.Calm == 0 && waited < givenWithin; waited += givenPause {
		err = p.wait(ctx, givenPause)
		if err == nil {
			first, err = findGroup(ctx, admin, addresses)
		}
	}
	due = p.clock()().Add(p.Calm)
	return ConnectLooks{First: first}, due, func() (ConnectLooks, error) {
		if rest := due.Sub(p.clock()()); rest > 0 {
			if err := p.wait(ctx, rest); err != nil {
				return ConnectLooks{}, err
			}
		}
		described, err := describeConnect(ctx, admin, first.ID)
		return ConnectLooks{First: first, Later: described[first.ID], Over: p.Calm}, err
	}, err
}

// FindConnectGroup returns the Connect group that has a member at one of the addresses. Each
// address is a host and port, as in a worker_id.
func FindConnectGroup(ctx context.Context, admin Admin, addresses ...string) (ConnectGroup, error) {
	wanted := make(map[string]bool, len(addresses))
	for _, a := range addresses {
		wanted[a] = true
	}
	return findGroup(ctx, admin, wanted)
}

// MemberIDs maps each advertised address, in worker_id form, to its member id. A worker gets a
// new id whenever its process starts. A killed worker stays in the group until its session
// times out, so two members can share an address. Such an address is omitted.
func (g ConnectGroup) MemberIDs() map[string]string {
	out, twice := make(map[string]string, len(g.Members)), map[string]bool{}
	for _, m := range g.Members {
		at := hostPort(m.URL)
		_, there := out[at]
		twice[at] = twice[at] || there
		out[at] = m.ID
	}
	maps.DeleteFunc(out, func(at, _ string) bool { return at == "" || twice[at] })
	return out
}

// findGroup finds the group with a member at one of the addresses. A rebalancing group reports
// no addresses, so it may be the worker's group if no other group matches.
func findGroup(ctx context.Context, admin Admin, addresses map[string]bool) (ConnectGroup, error) {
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
	var moving []ConnectGroup
	for _, id := range slices.Sorted(maps.Keys(all)) {
		g := all[id]
		if slices.ContainsFunc(g.Members, func(m ConnectMember) bool { return addresses[hostPort(m.URL)] }) {
			return g, nil
		}
		if g.rebalancing() {
			moving = append(moving, g)
		}
	}
	switch {
	case denied != nil: // the denied group may be the worker's
		return ConnectGroup{}, denied
	case len(moving) > 0:
		return moving[0], nil
	}
	return ConnectGroup{}, errNoConnectGroup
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
	out := make(map[string]ConnectGroup, len(described))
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
	out.LeaderURL, out.Delay = assigned.LeaderURL, time.Duration(assigned.ScheduledDelay)*time.Millisecond
	for _, a := range assigned.Assignment {
		for _, task := range a.Tasks {
			if task < 0 { // ConnectProtocol.CONNECTOR_TASK: the connector itself
				out.Assigned = append(out.Assigned, a.Connector)
			} else {
				out.Assigned = append(out.Assigned, fmt.Sprintf("%s-%d", a.Connector, task))
			}
		}
	}
	slices.Sort(out.Assigned)
	return out, nil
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
func addressesOf(report connectrest.ProbeReport) map[string]bool {
	out := map[string]bool{}
	for _, a := range report.Advertised {
		out[a] = true
	}
	for _, w := range report.Workers {
		out[hostPort(w.URL)] = true
	}
	delete(out, "")
	return out
}

// movedBetween describes what changed between the readings, or returns "".
func (l ConnectLooks) movedBetween() string {
	a, b := l.First, l.Later
	ids := func(g ConnectGroup) []string {
		var out []string
		for _, m := range g.Members {
			out = append(out, m.ID)
		}
		return out
	}
	switch {
	case a.State != b.State:
		return fmt.Sprintf("it was %s and is %s", a.State, b.State)
	case !slices.Equal(ids(a), ids(b)):
		return fmt.Sprintf("its members were %q and are %q", ids(a), ids(b))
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

// workerAdmin returns the client for the cluster that hosts the workers' group.
func (p Probe) workerAdmin(f Facts) (Admin, error) {
	w, ok := f.Worker.Get()
	if !ok {
		return nil, f.Worker.Err()
	}
	for _, side := range []struct {
		is    offsetmap.Fact[Cluster]
		admin Admin
	}{{f.Target, p.Target}, {f.Source, p.Source}} {
		if c, known := side.is.Get(); known && c.ClusterID == w.KafkaClusterID {
			return side.admin, nil
		}
	}
	return nil, fmt.Errorf("%w: the worker belongs to cluster %q, which is neither the source nor the target", errGroupUnseen, w.KafkaClusterID)
}

// ConnectTopics names the internal topics of a Connect cluster: config.storage.topic,
// offset.storage.topic and status.storage.topic in the worker's properties (DistributedConfig).
type ConnectTopics struct {
	Config, Offset, Status string
}

// Check returns an error unless all three names are valid and distinct, or all are empty.
func (t ConnectTopics) Check() error {
	if t == (ConnectTopics{}) {
		return nil
	}
	seen := map[string]string{}
	var errs []error
	for _, one := range t.each() {
		switch before, twice := seen[one.name]; {
		case one.name == "":
			errs = append(errs, fmt.Errorf("the worker's %s is missing: name all three internal topics, or none", one.key))
		case twice:
			errs = append(errs, fmt.Errorf("the worker's %s and %s cannot both be %s", before, one.key, one.name))
		default:
			seen[one.name] = one.key
			if err := offsetmap.ValidateTopic(one.name); err != nil {
				errs = append(errs, fmt.Errorf("the worker's %s: %w", one.key, err))
			}
		}
	}
	return errors.Join(errs...)
}

type connectTopic struct{ key, name string }

func (t ConnectTopics) each() []connectTopic {
	return []connectTopic{{keyConfigTopic, t.Config}, {"offset.storage.topic", t.Offset}, {"status.storage.topic", t.Status}}
}

// keyConfigTopic names the config topic, whose records must be totally ordered.
const keyConfigTopic = "config.storage.topic"

// InternalTopic is the brokers' description of one of the [ConnectTopics].
type InternalTopic struct {
	Key string // the worker's setting that names it
	Topic
	Settings Settings // of the topic; nil where it does not exist
	Brokers  int      // of the cluster

	capsMinISR bool
}

// internalTopics reads the topics of the worker from the cluster that it belongs to.
func (p Probe) internalTopics(ctx context.Context, admin Admin) offsetmap.Fact[map[string]InternalTopic] {
	if p.ConnectTopics == (ConnectTopics{}) {
		return offsetmap.Absent[map[string]InternalTopic]()
	}
	fail := offsetmap.NotKnown[map[string]InternalTopic]
	if err := p.ConnectTopics.Check(); err != nil {
		return fail(err)
	}
	var names []string
	for _, one := range p.ConnectTopics.each() {
		names = append(names, one.name)
	}
	// The full topic list omits the topics that the client may not describe.
	cluster, err := readCluster(ctx, admin, names)
	if err != nil {
		return fail(err)
	}
	settings := topicSettings(ctx, admin, offsetmap.Known(cluster), names)
	all, ok := settings.Get()
	if !ok {
		return fail(settings.Err())
	}
	out, capped := map[string]InternalTopic{}, CapsMinISR(ctx, admin)
	for _, one := range p.ConnectTopics.each() {
		t := cluster.Topics[one.name]
		t.Name = one.name
		out[one.name] = InternalTopic{Key: one.key, Topic: t, Settings: all[one.name], Brokers: len(cluster.Brokers), capsMinISR: capped}
	}
	return offsetmap.Known(out)
}

// ConnectTopicsLook is the result of [ConnectTopics.Look].
type ConnectTopicsLook struct {
	Topics []InternalTopic // in the order config, offset, status
	// Findings are the findings of worker/internal-topics, sorted. Missing topics have none.
	Findings []offsetmap.Finding
}

// Missing returns the topics that do not exist.
func (l ConnectTopicsLook) Missing() []InternalTopic {
	return slices.DeleteFunc(slices.Clone(l.Topics), func(t InternalTopic) bool { return !t.Missing() })
}

// Look reads and checks the topics on a cluster. It needs no running worker. It fails if no
// topic is named or the cluster cannot be read.
func (t ConnectTopics) Look(ctx context.Context, admin Admin) (ConnectTopicsLook, error) {
	fact := Probe{ConnectTopics: t}.internalTopics(ctx, admin)
	all, known := fact.Get()
	if !known {
		return ConnectTopicsLook{}, cmp.Or(fact.Err(), errors.New("the workers' internal topics are not named"))
	}
	var l ConnectTopicsLook
	r := Reporter{check: internalTopicChecks()[0]}
	for _, one := range t.each() {
		topic := all[one.name]
		l.Topics = append(l.Topics, topic)
		if !topic.Missing() {
			topic.judge(&r)
		}
	}
	slices.SortFunc(r.findings, offsetmap.Finding.Compare)
	l.Findings = r.findings
	return l, nil
}

const (
	onlyCompact = "compact"
	// defaultStorageReplicas is the default of *.storage.replication.factor.
	defaultStorageReplicas = 3
)
