import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.nio.file.Files;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.crypto.key.KeyProvider;
import org.apache.hadoop.crypto.key.KeyProviderFactory;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.MiniDFSNNTopology;
import org.apache.hadoop.security.UserGroupInformation;

/**
 * Hdfs DIR FILES: runs one cluster of two NameNodes at a time, with FILES as /flink. It reads commands, with tabs between words:
 * "simple" and "kerberos PRINCIPAL KEYTAB KEY=VALUE..." start a cluster whose second NameNode is active, and "failover" makes the first one active.
 */
public class Hdfs {
  public static void main(String[] args) throws Exception {
    org.apache.log4j.BasicConfigurator.configure();
    org.apache.log4j.Logger.getRootLogger().setLevel(org.apache.log4j.Level.WARN);
    System.out.println("Hdfs waits");
    MiniDFSCluster cluster = null;
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
    try {
      for (String line; (line = in.readLine()) != null; ) {
        String[] words = line.split("\t");
        if (words[0].equals("failover")) {
          cluster.transitionToStandby(1);
          cluster.transitionToActive(0);
        } else {
          if (cluster != null) cluster.shutdown();
          cluster = start(Files.createTempDirectory(new File(args[0]).toPath(), "data").toFile(), new File(args[1]), words);
        }
        System.out.printf("%s is done: %d %d.%n", words[0], cluster.getNameNodePort(0), cluster.getNameNodePort(1));
      }
    } catch (Throwable e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  static MiniDFSCluster start(File dir, File files, String[] words) throws Exception {
    Configuration conf = new Configuration();
    conf.set("dfs.namenode.fs-limits.min-block-size", "0");
    conf.set("dfs.blocksize", "1024"); // so that _metadata has several blocks
    conf.set("dfs.replication", "1");
    conf.set("dfs.namenode.ec.system.default.policy", "XOR-2-1-1024k");
    conf.set("hadoop.security.key.provider.path", "jceks://file" + new File(dir, "keys.jks"));
    if (words[0].equals("kerberos")) {
      conf.set("hadoop.security.authentication", "kerberos");
      conf.set("hadoop.security.auth_to_local", "DEFAULT");
      for (String node : new String[] {"namenode", "datanode"}) {
        conf.set("dfs." + node + ".kerberos.principal", words[1]);
        conf.set("dfs." + node + ".keytab.file", words[2]);
      }
      conf.set("dfs.web.authentication.kerberos.principal", words[1]);
      conf.set("dfs.block.access.token.enable", "true");
      for (int i = 3; i < words.length; i++) conf.set(words[i].split("=")[0], words[i].split("=")[1]);
      conf.set("ignore.secure.ports.for.testing", "true"); // or the web servers need TLS
      UserGroupInformation.setConfiguration(conf);
      UserGroupInformation.loginUserFromKeytab(words[1], words[2]);
    }
    boolean simple = words[0].equals("simple");
    if (simple) {
      KeyProvider keys = KeyProviderFactory.getProviders(conf).get(0);
      keys.createKey("key", KeyProvider.options(conf));
      keys.flush();
    }
    MiniDFSCluster cluster = new MiniDFSCluster.Builder(conf, dir).nnTopology(MiniDFSNNTopology.simpleHATopology()).numDataNodes(simple ? 2 : 1).build();
    cluster.transitionToActive(1);
    DistributedFileSystem fs = cluster.getFileSystem(1);
    FileUtil.copy(files, fs, new Path("/flink"), false, conf);
    fs.mkdirs(new Path("/tmp"));
    fs.setPermission(new Path("/tmp"), new FsPermission("777"));
    if (simple) {
      for (String name : new String[] {"/encrypted", "/striped", "/private"}) fs.mkdirs(new Path(name));
      fs.createEncryptionZone(new Path("/encrypted"), "key");
      fs.setErasureCodingPolicy(new Path("/striped"), "XOR-2-1-1024k");
      fs.mkdirs(new Path("/striped/replicated"));
      fs.setErasureCodingPolicy(new Path("/striped/replicated"), "replication");
      for (String name : new String[] {"/encrypted", "/striped", "/private"}) {
        try (var out = fs.create(new Path(name, "_metadata"), true, 4096, (short) 1, 1 << 20)) {
          out.write(new byte[100]);
        }
      }
      fs.setPermission(new Path("/private/_metadata"), new FsPermission("600"));
    }
    return cluster;
  }
}
