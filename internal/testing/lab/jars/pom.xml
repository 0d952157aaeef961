<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars of one Kafka release: broker, distributed Connect worker, MirrorMaker 2. fetch.sh picks the logging profile of the version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>flinkmm2.lab</groupId>
  <artifactId>kafka-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <!-- kafka.Kafka, kafka.tools.StorageTool -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${kafka.version}</version></dependency>
    <!-- org.apache.kafka.connect.cli.ConnectDistributed; brings connect-api, connect-json, connect-transforms, Jersey, Jetty -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-runtime</artifactId><version>${kafka.version}</version></dependency>
    <!-- MirrorSourceConnector; brings connect-mirror-client -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-mirror</artifactId><version>${kafka.version}</version></dependency>
  </dependencies>
  <profiles>
    <!-- Without a binding SLF4J drops every line, and the lab reads the broker's log to know that it is ready. -->
    <profile><id>kafka4</id><dependencies>
      <dependency><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j-impl</artifactId><version>2.25.4</version></dependency>
    </dependencies></profile>
    <profile><id>kafka3</id><dependencies>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-reload4j</artifactId><version>1.7.36</version></dependency>
    </dependencies></profile>
  </profiles>
  <build><plugins><plugin>
    <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
    <configuration><includeScope>runtime</includeScope><outputDirectory>${jars.dir}</outputDirectory></configuration>
  </plugin></plugins></build>
</project>
