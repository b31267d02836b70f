<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.3.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>grapevine-bench-peers</artifactId>
  <name>Grapevine beside other libraries</name>
  <description>The adapters of other cluster libraries for bench/run. Part of the build only with -Ppeers. Not published.</description>
  <properties>
    <!-- The only place that names the versions of other libraries. -->
    <jgroups.version>5.5.7.Final</jgroups.version>
    <hazelcast.version>5.7.0</hazelcast.version>
    <infinispan.version>16.0.5</infinispan.version>
    <redisson.version>4.8.0</redisson.version>
    <bucket4j.version>8.15.0</bucket4j.version>
    <netty.version>4.2.18.Final</netty.version>
    <aeron.version>1.44.1</aeron.version>
    <scalecube.version>2.7.10</scalecube.version>
    <pekko.version>1.7.0</pekko.version>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.source.skip>true</maven.source.skip>
  </properties>
  <dependencyManagement>
    <dependencies>
      <!-- Redisson and ScaleCube would each bring a part of another version. -->
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bench</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.jgroups</groupId><artifactId>jgroups</artifactId><version>${jgroups.version}</version></dependency>
    <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>${hazelcast.version}</version></dependency>
    <dependency><groupId>org.infinispan</groupId><artifactId>infinispan-core</artifactId><version>${infinispan.version}</version></dependency>
    <!-- Without these two, javac warns about each annotation of Infinispan's classes. -->
    <dependency><groupId>org.infinispan</groupId><artifactId>infinispan-component-annotations</artifactId><version>${infinispan.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>${error-prone.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.redisson</groupId><artifactId>redisson</artifactId><version>${redisson.version}</version></dependency>
    <dependency><groupId>com.bucket4j</groupId><artifactId>bucket4j_jdk17-hazelcast</artifactId><version>${bucket4j.version}</version></dependency>
    <dependency><groupId>io.aeron</groupId><artifactId>aeron-driver</artifactId><version>${aeron.version}</version></dependency>
    <dependency><groupId>io.scalecube</groupId><artifactId>scalecube-cluster</artifactId><version>${scalecube.version}</version></dependency>
    <dependency><groupId>io.scalecube</groupId><artifactId>scalecube-transport-netty</artifactId><version>${scalecube.version}</version></dependency>
    <dependency><groupId>org.apache.pekko</groupId><artifactId>pekko-cluster-typed_2.13</artifactId><version>${pekko.version}</version></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>classpath</id>
            <phase>compile</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration><includeScope>runtime</includeScope><outputFile>${project.build.directory}/classpath</outputFile></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
