<?xml version="1.0" encoding="UTF-8"?>
<!-- The classes behind Kafka's scripts, such as kafka-consumer-groups.sh. All else that this one needs is the broker's. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>flinkmm2.lab</groupId>
  <artifactId>tools-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>${kafka.version}</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>
  <build><plugins><plugin>
    <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
    <configuration><includeScope>runtime</includeScope><outputDirectory>${jars.dir}</outputDirectory></configuration>
  </plugin></plugins></build>
</project>
