import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.connect.mirror.MirrorMakerConfig;
import org.apache.kafka.connect.mirror.SourceAndTarget;

/**
 * Says what the driver of MirrorMaker 2 makes of properties. It reads lines "file TAB key TAB value", and writes
 * "file TAB flow TAB connector TAB key TAB value" for each connector of each flow that the driver would run.
 */
public class Flows {
    public static void main(String[] args) throws Exception {
        Map<String, Map<String, String>> files = new HashMap<>();
        new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split("\t", 3))
            .forEach(f -> files.computeIfAbsent(f[0], name -> new HashMap<>()).put(f[1], f[2]));
        for (String file : files.keySet()) {
            files.get(file).put("plugin.discovery", "service_load"); // a scan of all jars takes seconds
            MirrorMakerConfig config = new MirrorMakerConfig(files.get(file));
            for (SourceAndTarget flow : config.clusterPairs()) {
                for (String kind : new String[] {"Source", "Checkpoint", "Heartbeat"}) {
                    Class<?> connector = Class.forName("org.apache.kafka.connect.mirror.Mirror" + kind + "Connector");
                    config.connectorBaseConfig(flow, connector).forEach((key, value) ->
                        System.out.println(String.join("\t", file, flow.toString(), kind, key, value)));
                }
            }
        }
    }
}
