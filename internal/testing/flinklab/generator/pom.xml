<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars of one Flink release with its Kafka connector, as the generator's jobs need them, and a Java compiler. Up to
     1.14 the names of some artifacts end in a Scala version; fetch.sh says which. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>flinkmm2.flinklab</groupId>
  <artifactId>savepoint-generator</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <!-- StreamExecutionEnvironment; brings flink-core -->
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-streaming-java${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
    <!-- the local executor, which runs a job in a MiniCluster -->
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-clients${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
    <!-- KafkaSource, KafkaSink, FlinkKafkaConsumer; brings the kafka-clients that it was built with -->
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-connector-kafka${scala.suffix}</artifactId><version>${connector.version}</version></dependency>
    <!-- Without a binding SLF4J drops every line -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
    <!-- Eclipse's compiler, so that a Java runtime is enough -->
    <dependency><groupId>org.eclipse.jdt</groupId><artifactId>ecj</artifactId><version>3.46.100</version><scope>provided</scope></dependency>
  </dependencies>
  <build><plugins><plugin>
    <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
    <executions>
      <execution><id>jars</id><configuration><includeScope>runtime</includeScope><outputFile>${to.dir}/jars.txt</outputFile></configuration></execution>
      <execution><id>compiler</id><configuration><includeArtifactIds>ecj</includeArtifactIds><outputFile>${to.dir}/compiler.txt</outputFile></configuration></execution>
    </executions>
  </plugin></plugins></build>
  <profiles>
    <!-- what fixtures are made with; the oldest Flinks have none of it -->
    <profile>
      <id>fixtures</id>
      <dependencies>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-runtime${runtime.suffix}</artifactId><version>${flink.version}</version></dependency>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-statebackend-rocksdb${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
        <!-- DeliveryGuarantee and the source reader base; the connector does not bring it -->
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-connector-base</artifactId><version>${flink.version}</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <id>changelog</id>
      <dependencies>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-statebackend-changelog${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-dstl-dfs${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <id>table</id>
      <dependencies>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-table-api-java-bridge${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-table-planner-loader</artifactId><version>${flink.version}</version></dependency>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-table-runtime</artifactId><version>${flink.version}</version></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
