package lab

import (
	"context"
	"embed"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

const yarnVersion, yarnFlinkVersion = "3.3.6", "1.20.3"

//go:embed jars/*.java
var javaSources embed.FS

// openedModules are the parts of Java 17 into which Hadoop and Flink reach.
func openedModules() []string {
	flags := []string{"-Djava.net.preferIPv4Stack=true", "--add-exports=java.base/sun.net.util=ALL-UNNAMED"}
	for name := range strings.FieldsSeq("java.io java.lang java.lang.reflect java.net java.nio java.text java.time java.util " +
		"java.util.concurrent java.util.concurrent.atomic java.util.concurrent.locks sun.nio.ch") {
		flags = append(flags, "--add-opens=java.base/"+name+"=ALL-UNNAMED")
	}
	return flags
}

// A FlinkDistribution is Flink's lib directory, with a job that copies the values of one topic.
type FlinkDistribution struct{ lib, job string }

// InstallFlink needs Python's pip. Maven has no flink-dist, so it comes from Apache's package for PyFlink.
func InstallFlink(t testing.TB) FlinkDistribution {
	t.Helper()
	cache, err := CacheDir()
	fatalIf(t, err)
	python := filepath.Join(cache, "pyflink-"+yarnFlinkVersion)
	if _, err := os.Stat(python); err != nil {
		fatalIf(t, os.MkdirAll(cache, 0o700))
		runTool(t, nil, "python3", "-m", "pip", "install", "--quiet", "--no-deps", "--upgrade", "--target", python+".new", "apache-flink-libraries=="+yarnFlinkVersion)
		fatalIf(t, os.Rename(python+".new", python))
	}
	dir, classes := t.TempDir(), t.TempDir()
	d := FlinkDistribution{lib: filepath.Join(dir, "lib"), job: filepath.Join(dir, "job.jar")}
	fatalIf(t, os.Mkdir(d.lib, 0o700))
	flink, maven := filepath.Join(python, "pyflink", "lib"), jarsFor(t, yarnVersion, yarnJars)
	for _, pattern := range []string{flink + "/flink-dist-*", flink + "/flink-connector-files-*", flink + "/log4j-*", maven + "/flink-connector-kafka-*", maven + "/kafka-clients-*"} {
		jars, _ := filepath.Glob(pattern)
		runTool(t, nil, "cp", append(jars, d.lib)...)
	}
	runTool(t, nil, "javac", "--release", "17", "-nowarn", "-proc:none", "-cp", d.lib+"/*", "-d", classes, writeSource(t, "ValueCopy.java"))
	runTool(t, nil, "jar", "--create", "--file", d.job, "--main-class", "ValueCopy", "-C", classes, ".")
	return d
}

// RunInProcess starts the job in a process of its own, which ends with the job. It returns the URL of Flink's REST API.
func (d FlinkDistribution) RunInProcess(t testing.TB, topic string, source, target *Broker) string {
	t.Helper()
	port := freePorts(t, 1)[0]
	url := fmt.Sprintf("http://127.0.0.1:%d", port)
	StartProgram(t, Program{
		Name:  "flink-" + topic,
		Args:  append(openedModules(), "-cp", d.lib+"/*:"+d.job, "ValueCopy", topic, source.Bootstrap, target.Bootstrap, strconv.Itoa(port)),
		Ready: func(string) bool { return answers(t.Context(), url+"/jobs/overview") },
	})
	return url
}

// YARN is a YARN cluster with one node, HDFS and ZooKeeper. Its proxy has a port of its own, as on Amazon EMR.
// Its Flink applications have high availability.
type YARN struct {
	// URL is the ResourceManager's.
	URL string
	// ConfDir is the value of HADOOP_CONF_DIR.
	ConfDir string

	flink       FlinkDistribution
	dir, hadoop string
}

// StartYARN starts the servers, which end with t. So do their applications.
func StartYARN(t testing.TB, flink FlinkDistribution) *YARN {
	t.Helper()
	y := &YARN{flink: flink, dir: t.TempDir(), hadoop: jarsFor(t, yarnVersion, yarnJars) + "/*"}
	y.ConfDir = filepath.Join(y.dir, "conf")
	zooKeeper := y.configure(t)
	t.Cleanup(y.killContainers)
	classPath := append(openedModules(), "-cp", y.ConfDir+":"+y.hadoop)
	StartProgram(t, Program{
		Name: "yarn", Args: slices.Concat(classPath, []string{writeSource(t, "Yarn.java"), filepath.Join(y.dir, "zookeeper"), strconv.Itoa(zooKeeper)}),
		Ready: func(log string) bool { return strings.Contains(log, "The ResourceManager runs.") },
	})
	// In one JVM with the ResourceManager, the NodeManager would take over its web pages.
	StartProgram(t, Program{
		Name: "nodemanager", Args: append(classPath, "org.apache.hadoop.yarn.server.nodemanager.NodeManager"), Env: []string{"JAVA_HOME=" + javaHome(t)},
		Ready: func(log string) bool { return strings.Contains(log, "Registered with ResourceManager") },
	})
	StartProgram(t, Program{
		Name: "proxy", Args: append(classPath, "org.apache.hadoop.yarn.server.webproxy.WebAppProxyServer"),
		Ready: func(log string) bool { return strings.Contains(log, "Started ServerConnector") },
	})
	return y
}

// configure writes the settings of Hadoop and of Flink's client, and returns ZooKeeper's port.
func (y *YARN) configure(t testing.TB) (zooKeeper int) {
	t.Helper()
	hdfs := Properties{"dfs.replication": "1", "dfs.namenode.safemode.extension": "0", "dfs.datanode.hostname": "localhost"}
	yarn := Properties{
		"yarn.application.classpath":                  y.ConfDir + "," + y.hadoop,
		"yarn.nodemanager.container-monitor.enabled":  "false",
		"yarn.nodemanager.disk-health-checker.enable": "false",
		"yarn.nodemanager.hostname":                   "localhost",
		"yarn.nodemanager.log-dirs":                   filepath.Join(y.dir, "logs"),
		"yarn.nodemanager.resource.cpu-vcores":        "32",
		"yarn.nodemanager.resource.memory-mb":         "16384",
		"yarn.resourcemanager.am.max-attempts":        "3",
		"yarn.resourcemanager.hostname":               "localhost",
		"yarn.resourcemanager.scheduler.class":        "org.apache.hadoop.yarn.server.resourcemanager.scheduler.fifo.FifoScheduler",
		"yarn.scheduler.minimum-allocation-mb":        "128",
	}
	ports := freePorts(t, 15)
	next := func() string {
		port := ports[0]
		ports = ports[1:]
		return "localhost:" + strconv.Itoa(port)
	}
	for key := range strings.FieldsSeq("namenode.http-address datanode.address datanode.ipc.address datanode.http.address") {
		hdfs["dfs."+key] = next()
	}
	for key := range strings.FieldsSeq("resourcemanager resourcemanager.admin resourcemanager.resource-tracker resourcemanager.scheduler " +
		"resourcemanager.webapp nodemanager nodemanager.localizer nodemanager.webapp web-proxy") {
		yarn["yarn."+key+".address"] = next()
	}
	core := Properties{"fs.defaultFS": "hdfs://" + next(), "hadoop.tmp.dir": y.dir}
	y.URL, zooKeeper = "http://"+yarn["yarn.resourcemanager.webapp.address"], ports[0]

	files := map[string]string{
		"conf/core-site.xml": core.xml(), "conf/hdfs-site.xml": hdfs.xml(), "conf/yarn-site.xml": yarn.xml(),
		"conf/log4j.properties": "log4j.rootLogger=INFO,console\nlog4j.appender.console=org.apache.log4j.ConsoleAppender\n" +
			"log4j.appender.console.layout=org.apache.log4j.SimpleLayout\n",
		"flink/flink-conf.yaml": strings.Join([]string{
			"env.java.opts.all: -XX:+UseSerialGC -XX:TieredStopAtLevel=1 " + strings.Join(openedModules(), " "),
			"classloader.check-leaked-classloader: false",
			"high-availability.storageDir: hdfs:///flink/recovery",
			"high-availability.type: zookeeper",
			"high-availability.zookeeper.client.session-timeout: 10 s",
			"high-availability.zookeeper.quorum: 127.0.0.1:" + strconv.Itoa(zooKeeper),
			"jobmanager.bind-host: 127.0.0.1",
			"jobmanager.memory.process.size: 768m",
			"pekko.ask.timeout: 1 min",
			"rest.bind-address: 127.0.0.1",
			"state.checkpoints.dir: hdfs:///flink/checkpoints",
			"state.savepoints.dir: hdfs:///flink/savepoints",
			"taskmanager.bind-host: 127.0.0.1",
			"taskmanager.memory.managed.size: 0m",
			"taskmanager.memory.process.size: 1g",
			"yarn.application-attempts: 3",
		}, "\n") + "\n",
	}
	for name, text := range files {
		path := filepath.Join(y.dir, name)
		fatalIf(t, os.MkdirAll(filepath.Dir(path), 0o700))
		fatalIf(t, os.WriteFile(path, []byte(text), 0o600))
	}
	return zooKeeper
}

// xml returns the properties as a file of Hadoop. They need no escaping.
func (p Properties) xml() string {
	var text strings.Builder
	for key, value := range p {
		fmt.Fprintf(&text, "  <property><name>%s</name><value>%s</value></property>\n", key, value)
	}
	return "<configuration>\n" + text.String() + "</configuration>\n"
}

// Submit starts the job as a new application, in application mode or in per-job mode. It returns when the JobManager runs.
func (y *YARN) Submit(t testing.TB, perJob bool, topic string, source, target *Broker) {
	t.Helper()
	java, err := FindJava17()
	fatalIf(t, err)
	action := []string{"run-application", "--target", "yarn-application"}
	if perJob {
		action = []string{"run", "--detached", "--target", "yarn-per-job"}
	}
	env := []string{"HADOOP_CONF_DIR=" + y.ConfDir, "FLINK_CONF_DIR=" + filepath.Join(y.dir, "flink"), "FLINK_LIB_DIR=" + y.flink.lib}
	client := []string{"-cp", y.flink.lib + "/*:" + y.ConfDir + ":" + y.hadoop, "org.apache.flink.client.cli.CliFrontend"}
	runTool(t, env, java, slices.Concat(jvmFlags(), openedModules(), client, action, []string{y.flink.job, topic, source.Bootstrap, target.Bootstrap})...)
}

// KillJobManager kills the first JobManager of an application. YARN then starts another one.
func (y *YARN) KillJobManager(t testing.TB, application string) {
	t.Helper()
	pids := y.containers(application + "/*_01_000001")
	if len(pids) != 1 {
		t.Fatalf("%s has the JobManagers %q, want one", application, pids)
	}
	runTool(t, nil, "pkill", "-KILL", "--parent", pids[0])
}

// containers returns the process ids of the shells that run the containers whose directories match a pattern.
func (y *YARN) containers(pattern string) (pids []string) {
	files, _ := filepath.Glob(filepath.Join(y.dir, "nm-local-dir", "nmPrivate", pattern, "*.pid"))
	for _, file := range files {
		text, _ := os.ReadFile(file) // the container may just have ended
		if pid := regexp.MustCompile(`^\d+`).Find(text); pid != nil {
			pids = append(pids, string(pid))
		}
	}
	return pids
}

// killContainers ends what the NodeManager has left. Each container is a session of its own.
func (y *YARN) killContainers() {
	for _, pid := range y.containers("*/*") {
		_ = exec.CommandContext(context.Background(), "pkill", "-KILL", "--session", pid).Run() // it fails if the container has ended
	}
}

func fatalIf(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func runTool(t testing.TB, env []string, name string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), fetchWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out[max(0, len(out)-4000):])
	}
}

func writeSource(t testing.TB, name string) string {
	t.Helper()
	text, err := javaSources.ReadFile("jars/" + name)
	fatalIf(t, err)
	path := filepath.Join(t.TempDir(), name)
	fatalIf(t, os.WriteFile(path, text, 0o600))
	return path
}

func javaHome(t testing.TB) string {
	t.Helper()
	java, err := FindJava17()
	fatalIf(t, err)
	java, err = filepath.EvalSymlinks(java)
	fatalIf(t, err)
	return filepath.Dir(filepath.Dir(java))
}

// freePorts reserves ports until t ends.
func freePorts(t testing.TB, n int) []int {
	t.Helper()
	held := &ports{reserve: harness.ReservePort}
	t.Cleanup(held.release)
	free, err := held.take(n)
	fatalIf(t, err)
	return free
}

func answers(ctx context.Context, url string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return false
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	return resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
}
