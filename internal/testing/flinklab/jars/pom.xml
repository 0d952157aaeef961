<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars of one Flink release with its Kafka connector, as a job in a MiniCluster needs them, and a Java compiler,
     so that a Java runtime is enough to build the job. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>flinkmm2.flinklab</groupId>
  <artifactId>flink-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <!-- fetch.sh overrides these for Flink 1.13, whose artifacts have other names -->
  <properties>
    <scala.suffix></scala.suffix>
    <table.planner>flink-table-planner-loader</table.planner>
    <table.runtime>flink-table-runtime</table.runtime>
  </properties>
  <dependencies>
    <!-- StreamExecutionEnvironment; brings flink-core, flink-runtime -->
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-streaming-java${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
    <!-- the local executor, which runs a job in a MiniCluster -->
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-clients${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
    <!-- DeliveryGuarantee and the source reader base; the connector does not bring it -->
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-connector-base</artifactId><version>${flink.version}</version></dependency>
    <!-- KafkaSource, KafkaSink; brings the kafka-clients that it was built with -->
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-connector-kafka${scala.suffix}</artifactId><version>${connector.version}</version></dependency>
    <!-- Without a binding SLF4J drops every line -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
    <!-- Eclipse's compiler -->
    <dependency><groupId>org.eclipse.jdt</groupId><artifactId>ecj</artifactId><version>3.46.100</version><scope>provided</scope></dependency>
  </dependencies>
  <profiles>
    <!-- what Places.java and Copies.java need -->
    <profile>
      <id>table</id>
      <dependencies>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-table-api-java-bridge${scala.suffix}</artifactId><version>${flink.version}</version></dependency>
        <dependency><groupId>org.apache.flink</groupId><artifactId>${table.planner}</artifactId><version>${flink.version}</version></dependency>
        <dependency><groupId>org.apache.flink</groupId><artifactId>${table.runtime}</artifactId><version>${flink.version}</version></dependency>
        <dependency><groupId>org.apache.flink</groupId><artifactId>flink-json</artifactId><version>${flink.version}</version></dependency>
      </dependencies>
    </profile>
  </profiles>
  <build><plugins><plugin>
    <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
    <executions>
      <execution><id>jars</id><configuration><includeScope>runtime</includeScope><outputDirectory>${to.dir}/jars</outputDirectory></configuration></execution>
      <execution><id>compiler</id><configuration><includeArtifactIds>ecj</includeArtifactIds><outputDirectory>${to.dir}/compiler</outputDirectory></configuration></execution>
    </executions>
  </plugin></plugins></build>
</project>
