import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** Runs all servers of a YARN cluster but the NodeManager, until its input ends. The arguments are ZooKeeper's directory and port. */
public class Yarn {
  public static void main(String[] args) throws Exception {
    // Several servers then share the metrics of one JVM.
    DefaultMetricsSystem.setMiniClusterMode(true);
    startZooKeeper(Path.of(args[0]), Integer.parseInt(args[1]));
    startHdfs();
    try (ResourceManager manager = new ResourceManager()) {
      manager.init(new YarnConfiguration());
      manager.start();
      System.out.println("The ResourceManager runs.");
      System.in.readAllBytes();
    }
    System.exit(0);
  }

  private static void startZooKeeper(Path dir, int port) throws Exception {
    Files.createDirectories(dir);
    NIOServerCnxnFactory connections = new NIOServerCnxnFactory();
    connections.configure(new InetSocketAddress("127.0.0.1", port), 0);
    connections.startup(new ZooKeeperServer(dir.toFile(), dir.toFile(), 1000));
  }

  private static void startHdfs() throws Exception {
    String[] noArgs = {};
    NameNode.format(new HdfsConfiguration());
    NameNode.createNameNode(noArgs, new HdfsConfiguration());
    DataNode.createDataNode(noArgs, new HdfsConfiguration());
  }
}
