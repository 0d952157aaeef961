<?xml version="1.0" encoding="UTF-8"?>
<!-- The agent that serves a JVM's metrics to Prometheus. fetch.sh gives its version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>flinkmm2.lab</groupId>
  <artifactId>agent-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>io.prometheus.jmx</groupId><artifactId>jmx_prometheus_javaagent</artifactId><version>${kafka.version}</version></dependency>
  </dependencies>
  <build><plugins><plugin>
    <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
    <configuration><includeScope>runtime</includeScope><outputDirectory>${jars.dir}</outputDirectory></configuration>
  </plugin></plugins></build>
</project>
