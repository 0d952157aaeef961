// Package flinklab runs a real Flink job for tests. The job runs in its own JVM, and copies topics
// unchanged between the brokers of package lab. It can be stopped in each way that Flink supports.
// Only tests import this package.
//
//	func TestCutover(t *testing.T) {
//		flinklab.Require(t)
//		l := stage.Get(t) // a lab.Shared
//		job := flinklab.Start(t, flinklab.Options{
//			Source: l.Source.Bootstrap, Target: l.Target.Bootstrap, Topics: []string{"orders"},
//			Group: "copy", Guarantee: offsetmap.SinkExactlyOnce,
//		})
//		...
//		savepoint := job.StopWithSavepoint(t, t.TempDir())
//
// The job is jars/CopyJob.java, a KafkaSource and a KafkaSink in Flink's MiniCluster.
// jars/fetch.sh uses Maven to fetch a release's jars and a compiler, and compiles the job once
// into the cache of package lab. Later runs need only a Java runtime, and neither Maven nor the
// network.
//
// [StartSession] and [StartApplication] run the jobs that teams usually write (see [Kind]) in a
// cluster that a test controls through Flink's REST API. These jobs are in jars/Copies.java, and
// run on Flink 1.13 and later (see [ClusterVersions]).
//
//	session := flinklab.StartSession(t, flinklab.Flink2)
//	id := session.Submit(t, flinklab.Copy{
//		Kind: flinklab.SQLJSON, Source: l.Source.Bootstrap, Target: l.Target.Bootstrap, From: "pay", To: "pay_dr",
//	})
//
// If a requirement is missing, the test fails and names it. Such tests have the build tag e2e.
package flinklab
