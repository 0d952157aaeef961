import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.client.deployment.application.ApplicationClusterEntryPoint;
import org.apache.flink.client.program.PackagedProgram;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.fs.FileSystem;
import org.apache.flink.core.plugin.PluginUtils;
import org.apache.flink.runtime.entrypoint.ClusterEntrypoint;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.runtime.resourcemanager.StandaloneResourceManagerFactory;
import org.apache.flink.runtime.rest.RestServerEndpoint;
import org.apache.flink.runtime.rpc.RpcService;
import org.apache.flink.runtime.taskexecutor.TaskExecutorResourceUtils;
import org.apache.flink.runtime.taskexecutor.TaskManagerRunner;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * A Flink cluster in one JVM that runs {@link Copies}. It prints {@code READY} and {@code REST URL} as {@link CopyJob}
 * prints its answers.
 *
 * <p>{@code session [KEY=VALUE...]} starts a session cluster with that Flink configuration. Each line of standard input
 * holds the tab-separated arguments of a job. The answer is {@code JOB ID} or {@code ERROR TEXT}.
 *
 * <p>{@code application [KEY=VALUE...] -- ARGUMENT...} runs one job in application mode, and exits when Flink shuts the
 * cluster down.
 */
public final class Cluster {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int SLOTS = 32;

    private Cluster() {}

    public static void main(String[] args) {
        int status = 1;
        try {
            if (args[0].equals("session")) {
                session(configuration(Arrays.copyOfRange(args, 1, args.length)));
                status = 0;
            } else {
                int split = List.of(args).indexOf("--");
                status = Application.run(configuration(Arrays.copyOfRange(args, 1, split)), Arrays.copyOfRange(args, split + 1, args.length));
            }
        } catch (Throwable t) {
            t.printStackTrace();
        }
        System.exit(status);
    }

    private static Configuration configuration(String[] settings) {
        Configuration conf = new Configuration();
        for (String key : List.of("rest.address", "rest.bind-address", "jobmanager.rpc.address", "jobmanager.bind-host", "taskmanager.host", "taskmanager.bind-host")) {
            conf.setString(key, LOOPBACK);
        }
        conf.setString("rest.bind-port", "0");
        conf.setString("jobmanager.rpc.port", "0");
        conf.setString("taskmanager.numberOfTaskSlots", Integer.toString(SLOTS));
        conf.setString("taskmanager.memory.managed.size", "32m");
        conf.setString("taskmanager.memory.network.min", "16m");
        conf.setString("taskmanager.memory.network.max", "16m");
        Protocol.arguments(settings).forEach(conf::setString);
        return conf;
    }

    private static void session(Configuration conf) throws Exception {
        FileSystem.initialize(conf, PluginUtils.createPluginManagerFromRootFolder(conf)); // a MiniCluster loads no plugins
        MiniCluster cluster = new MiniCluster(new MiniClusterConfiguration.Builder().setConfiguration(conf).setNumSlotsPerTaskManager(SLOTS).build());
        cluster.start();
        URI rest = cluster.getRestAddress().get();
        ready(rest.getPort());
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = in.readLine()) != null; ) {
            Configuration client = new Configuration();
            client.setString("execution.target", "remote");
            client.setString("rest.address", LOOPBACK);
            client.setString("rest.port", Integer.toString(rest.getPort()));
            try {
                Protocol.say("JOB " + new Copies(line.split("\t")).submit(client, StreamExecutionEnvironment::new));
            } catch (Exception e) {
                e.printStackTrace();
                Protocol.say("ERROR " + e.toString().replace('\n', ' '));
            }
        }
    }

    private static void ready(int port) {
        Protocol.say("READY");
        Protocol.say("REST http://" + LOOPBACK + ":" + port);
    }

    /** Extends the base class of Flink's standalone, YARN and Kubernetes application entry points, as each of them does. */
    private static final class Application extends ApplicationClusterEntryPoint {
        private Application(Configuration conf, PackagedProgram program) {
            super(conf, program, StandaloneResourceManagerFactory.getInstance());
        }

        static int run(Configuration conf, String[] job) throws Exception {
            PackagedProgram program = PackagedProgram.newBuilder().setEntryPointClassName("Copies").setArguments(job).build();
            Configuration worker = new Configuration(conf);
            configureExecution(conf, program);
            Application jobManager = new Application(conf, program);
            jobManager.startCluster();

            // Older releases have no accessors for the ports.
            RpcService rpc = (RpcService) field(ClusterEntrypoint.class, jobManager, "commonRpcService");
            Object component = field(ClusterEntrypoint.class, jobManager, "clusterComponent");
            RestServerEndpoint rest = (RestServerEndpoint) field(component.getClass(), component, "webMonitorEndpoint");
            worker.setString("jobmanager.rpc.port", Integer.toString(rpc.getPort()));
            TaskExecutorResourceUtils.adjustForLocalExecution(worker);
            new TaskManagerRunner(worker, PluginUtils.createPluginManagerFromRootFolder(worker), TaskManagerRunner::createTaskExecutorService).start();
            ready(rest.getServerAddress().getPort());
            return jobManager.getTerminationFuture().get().processExitCode();
        }

        private static Object field(Class<?> declaring, Object of, String name) throws ReflectiveOperationException {
            Field field = declaring.getDeclaredField(name);
            field.setAccessible(true);
            return field.get(of);
        }
    }
}
