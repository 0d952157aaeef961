package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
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
	// Reads is the id of a MirrorSourceConnector's source cluster. It may be absent for a connector
	// that is known to write to the target.
	Writes, Reads offsetmap.Fact[string]
}

// maxOtherConnectors limits the number of connectors whose active topics are requested, one by one.
const maxOtherConnectors = 500

var errTooManyConnectors = fmt.Errorf("there are more than %d connectors, so their active topics were not requested", maxOtherConnectors)

// workersSurvey reads the workers. It returns a function that reads them again after the
// survey's other waits, and the time when that is due. The time is zero if no second reading
// is needed. The function must be called.
func (p Probe) workersSurvey(ctx context.Context, f Facts, s *Surroundings) (due time.Time, again func()) {
	again = func() {}
	// No check uses the workers if none has answered, and every further call would wait for its own timeout.
	var report connectrest.ProbeReport
	err := f.Worker.Err()
	if err == nil {
		s.ExactlyOnce = fact(ExactlyOnceWorkers(ctx, p.Connect))
		report, err = p.settledWorkers(ctx)
	} else {
		setUnknown(&s.ExactlyOnce, err)
	}
	s.Workers = fact(report, err)
	s.Connectors = fact(p.otherConnectors(ctx, f, s.Workers))
	home, err := p.workersHome(f)
	if err != nil {
		setUnknown(&s.ConnectGroup, err)
		setUnknown(&s.InternalTopics, err)
		return due, again
	}
	s.InternalTopics = p.internalTopics(ctx, home.admin)
	over := p.Calm
	if p.window() > 0 { // the survey waits for the rest of the window anyway
		over = max(over, f.measuredAt.Add(p.window()).Sub(p.now()).Truncate(100*time.Millisecond), time.Millisecond)
	}
	samples, stableAt, later, err := p.readWorkerGroup(ctx, home, report, over)
	s.ConnectGroup = fact(samples, err)
	if err == nil && over > 0 {
		due, again = stableAt, func() {
			samples, err := later()
			if err == nil {
				samples, err = p.watchLonger(ctx, home, report, samples)
			}
			s.ConnectGroup = fact(samples, err)
		}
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
func (p Probe) otherConnectors(ctx context.Context, f Facts, workers offsetmap.Fact[connectrest.ProbeReport]) ([]OtherConnector, error) {
	report := valueOf(workers)
	i := slices.IndexFunc(report.Workers, func(w connectrest.WorkerView) bool { return w.Connectors != nil })
	if i < 0 {
		return nil, cmp.Or(workers.Err(), errors.Join(errors.New("no worker lists its connectors"), report.Err()))
	}
	all := report.Workers[i].Connectors
	if _, listed := all[p.Connector]; isKnown(f.Connector) && !listed && !f.assumed {
		return nil, fmt.Errorf("GET %s/connectors does not list connector %s, which the worker has", report.Workers[i].URL, p.Connector)
	}
	others := []OtherConnector{}
	for name, one := range all.Sorted() {
		if name == p.Connector || mm2config.IsTrial(one.Info.Config) {
			continue
		}
		o := OtherConnector{Name: name, Type: one.Info.Type, Config: one.Info.Config, Status: one.Status}
		setAbsent(&o.Active)
		setAbsent(&o.Writes)
		setAbsent(&o.Reads)
		if o.Type != "sink" {
			if len(others) < maxOtherConnectors {
				o.Active = p.activeTopics(ctx, name)
			} else {
				setUnknown(&o.Active, errTooManyConnectors)
			}
			o.Writes = p.producerCluster(ctx, f.Worker, o.Config)
			id, known := o.Writes.Get()
			writesToTarget := known && id == valueOf(f.Target).ClusterID
			mayCopyBack := o.mirrors() && !writesToTarget
			// The pause, in which the job has stopped at its positions, must not wait for the brokers of another region.
			inPause := !p.Running && len(p.Positions) > 0
			mayBeOtherRegion := !inPause && f.hasOtherSourceBrokers(o) && f.selectsSameTopic(o)
			if mayCopyBack || mayBeOtherRegion {
				o.Reads = resolve(ctx, p.ResolveSource, o.Config)
			}
		}
		others = append(others, o)
	}
	return others, nil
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
	return []connectTopic{{keyConfigTopic, t.Config}, {keyOffsetsTopic, t.Offset}, {"status.storage.topic", t.Status}}
}

// keyConfigTopic names the config topic, whose records must be totally ordered.
const keyConfigTopic = "config.storage.topic"

// keyOffsetsTopic names the topic with the connectors' offsets.
const keyOffsetsTopic = "offset.storage.topic"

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
	return fact(p.ConnectTopics.read(ctx, admin))
}

func (t ConnectTopics) read(ctx context.Context, admin Admin) (map[string]InternalTopic, error) {
	if err := t.Check(); err != nil {
		return nil, err
	}
	names := []string{t.Config, t.Offset, t.Status}
	// The full topic list omits the topics that the client may not describe.
	cluster, err := readCluster(ctx, admin, names)
	if err != nil {
		return nil, err
	}
	settings, err := probe.TopicSettings[Settings](ctx, admin, cluster.existing(names))
	if err != nil {
		return nil, err
	}
	out, capped := map[string]InternalTopic{}, CapsMinISR(ctx, admin)
	for _, one := range t.each() {
		topic := cluster.Topics[one.name]
		topic.Name = one.name
		out[one.name] = InternalTopic{Key: one.key, Topic: topic, Settings: settings[one.name], Brokers: len(cluster.Brokers), capsMinISR: capped}
	}
	return out, nil
}

// ConnectTopicsLook is the result of [ConnectTopics.Look].
type ConnectTopicsLook struct {
	Topics []InternalTopic // in the order config, offset, status
	// Findings are the findings of worker/internal-topics, sorted. Missing topics have none.
	Findings []offsetmap.Finding
}

// Missing returns the topics that do not exist.
func (l ConnectTopicsLook) Missing() []InternalTopic {
	return collect.Without(l.Topics, func(t InternalTopic) bool { return !t.Missing() })
}

// Look reads and checks the topics on a cluster. It needs no running worker. It fails if no
// topic is named or the cluster cannot be read.
func (t ConnectTopics) Look(ctx context.Context, admin Admin) (ConnectTopicsLook, error) {
	if t == (ConnectTopics{}) {
		return ConnectTopicsLook{}, errors.New("the workers' internal topics are not named")
	}
	all, err := t.read(ctx, admin)
	if err != nil {
		return ConnectTopicsLook{}, err
	}
	var l ConnectTopicsLook
	r := reporterOf(checkid.WorkerInternalTopics)
	for _, one := range t.each() {
		topic := all[one.name]
		l.Topics = append(l.Topics, topic)
		if !topic.Missing() {
			topic.judge(r)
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

// ConnectorLook is the connector's state and config, read a second time to detect
// changes. The field Over is the time since the first reading.
type ConnectorLook struct {
	Over      time.Duration
	Connector offsetmap.Fact[connectrest.ConnectorInfo]
	Status    offsetmap.Fact[connectrest.Status]
}

// rereadConnector reads the connector a second time, after the survey's waits. It
// returns an absent fact if the survey does not wait.
func (p Probe) rereadConnector(ctx context.Context, f Facts) offsetmap.Fact[ConnectorLook] {
	waits := p.Calm > 0 || p.window() > 0
	if !waits || f.assumed || f.Connector.Err() != nil || f.Status.Err() != nil { // connector/unknown, connector/state
		return offsetmap.Absent[ConnectorLook]()
	}
	reading := ConnectorLook{Connector: connectorFact(p.Connect.Connector(ctx, p.Connector))}
	setAbsent(&reading.Status)
	if isKnown(reading.Connector) {
		reading.Status = connectorFact(p.Connect.Status(ctx, p.Connector))
	}
	reading.Over = p.now().Sub(f.At)
	return offsetmap.Known(reading)
}
