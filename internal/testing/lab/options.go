package lab

import "time"

// DefaultVersion is the newest Kafka release whose broker, Connect runtime and MirrorMaker 2 are all published.
const DefaultVersion = "4.3.1"

// Newest3 is the newest release of the line before, which many clusters run.
const Newest3 = "3.9.2"

// The cluster ids are fixed so that a log line or an error names a cluster that a reader recognizes:
// source-cluster-1 and target-cluster-1, in the base64url of a Kafka Uuid.
const (
	SourceClusterID = "c291cmNlLWNsdXN0ZXItMQ"
	TargetClusterID = "dGFyZ2V0LWNsdXN0ZXItMQ"
)

// Properties are settings of a broker or a worker. They win over what the lab sets by itself.
type Properties map[string]string

// Options say what [Start] starts. The zero value is a stage of [DefaultVersion] with the lab's own settings.
type Options struct {
	// Version is the Kafka release of brokers and worker, e.g. 3.9.2. By default, [DefaultVersion].
	Version string
	// SourceVersion and TargetVersion give a broker a release before KRaft, such as 2.4.1. It then has ZooKeeper, and a random cluster id.
	SourceVersion, TargetVersion string
	// Java17 runs Kafka 4 on Java 17, as the image in docker/mm2 does. Older releases always run on it.
	Java17 bool
	// Users maps user names to passwords. If it is not empty, the brokers enforce ACLs and have a
	// listener for these users, [Broker.Login]. A client without a login is a super user.
	Users map[string]string
	// Tiered gives the brokers remote storage (KIP-405). Each uses Kafka's own test plugin,
	// LocalTieredStorage, with its own directory, and checks several times a second for segments to
	// move. Only topics with remote.storage.enable use it. Brokers of [Lab.StartNode] have no remote
	// storage.
	Tiered bool
	// Source and Target are extra settings of the brokers.
	Source, Target Properties
	// TargetID is the target's cluster id, for a test with two stages. By default, [TargetClusterID].
	TargetID string
	// ExtraNodes is how many more brokers each cluster has ([Broker.Nodes]). They get the cluster's extra settings.
	ExtraNodes int
	// BrokersOnly starts no worker, so that [Lab.Worker] is nil. It is not for a [Shared] stage.
	BrokersOnly bool
	// Worker are extra settings of the worker.
	Worker Properties
	// OffsetFlushInterval is how often the worker commits source offsets. By default, 10 s (Kafka's own default is 60 s).
	OffsetFlushInterval time.Duration
	// Listeners are further listeners of all brokers, by name ([Broker.Listeners]).
	Listeners []Listener
	// Front puts a proxy in front of each broker. It receives the broker's name (source or target) and
	// the address of an extra listener that the workers do not use. It returns the proxy's address,
	// which becomes [Broker.Front]. The listener advertises that address, so its clients keep using
	// the proxy. By default there is no such listener.
	Front func(name, address string) (advertised string, err error)
}

// Listener is an additional listener of the brokers.
type Listener struct {
	// Name is in capital letters, such as MUTUAL.
	Name string
	// Protocol is a security.protocol, such as SASL_SSL.
	Protocol string
	// Host is the IP address of the listener. By default, 127.0.0.1.
	Host string
	// Advertised is the IP address that clients connect to. By default, Host.
	Advertised string
	// Properties are those of the listener, without their prefix: ssl.client.auth.
	Properties Properties
}

// WorkerOptions say what [Lab.StartWorker] starts. The zero value is a second worker of the lab's own Connect cluster.
type WorkerOptions struct {
	// Version is the Kafka release of the worker; the brokers stay as they are. By default, that of the lab.
	Version string
	// Bootstrap is the cluster that keeps the worker's topics and receives what its connectors produce: a worker on the
	// source's bootstrap shows what happens to a worker on the wrong cluster. By default, the target.
	Bootstrap string
	// Group is Connect's group.id and the prefix of its three topics. Workers of one group on one cluster share their
	// connectors. By default, that of the lab's first worker.
	Group string
	// Properties are extra settings of the worker.
	Properties Properties
	// HTTPS are the ssl.* settings of a second listener of the REST API ([Worker.HTTPSURL]). By default, there is none.
	HTTPS Properties
	// WithoutMirrorMaker leaves its jars out, as some distributions do.
	WithoutMirrorMaker bool
	// OffsetFlushInterval is as in [Options].
	OffsetFlushInterval time.Duration
}
