<?xml version="1.0" encoding="UTF-8"?>
<!-- Hadoop's minicluster: NameNodes and DataNodes in one JVM. fetch.sh gives its version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>flinkmm2.lab</groupId>
  <artifactId>hdfs-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-minicluster</artifactId><version>${kafka.version}</version></dependency>
    <!-- The minicluster uses these without bringing them. -->
    <dependency><groupId>org.mockito</groupId><artifactId>mockito-core</artifactId><version>4.11.0</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-reload4j</artifactId><version>1.7.36</version></dependency>
  </dependencies>
  <build><plugins><plugin>
    <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
    <configuration><includeScope>runtime</includeScope><outputDirectory>${jars.dir}</outputDirectory></configuration>
  </plugin></plugins></build>
</project>
