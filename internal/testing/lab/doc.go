// Package lab is the integration environment of the tests, called a stage. A stage has a source
// broker, a target broker and a distributed Kafka Connect worker with MirrorMaker 2. Each is a JVM
// on 127.0.0.1 that runs Apache Kafka's published artifacts. Only tests import this package.
//
// A test that owns its stage calls [Start]. A package with several such tests starts one stage for all of them:
//
//	var stage lab.Shared
//
//	func TestMain(m *testing.M) { os.Exit(stage.Main(m).Run()) }
//
//	func TestCutover(t *testing.T) {
//		l := stage.Get(t)
//		orders := l.TopicName(t, "orders") // no other test of the package gets this name
//		...
//	}
//
// Both first call [Require]: where Java, Maven or the network is missing the test fails and says so.
// In the root module, such tests have the build tag e2e. Maven resolves the jars of a release once into a cache
// (jars/fetch.sh), so later runs need neither Maven nor the network.
//
// [StartSite] also builds the program, and runs it as a user would.
//
// [Lab.StartWorker] adds a worker to a stage. [Lab.StartNode] adds a broker; partitions stored
// only on that broker disappear with it. [StartKDC] provides a Kerberos realm for the listeners.
// [Options.SourceVersion] starts a broker of an old release, with ZooKeeper.
//
// When Start or Get returns, the brokers and the worker are ready. When a test fails, the last lines of every log are
// part of its output. At the end of the test, or of the package for [Shared], all processes are killed; on Linux also
// when the test binary dies of a panic, a timeout or a signal.
//
// The lab does not create topics, produce records or speak to Connect for its callers: they use the clients under test.
package lab
