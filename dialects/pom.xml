<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>grapevine-dialects</artifactId>
  <name>Grapevine dialects on sockets</name>
  <description>Makes a Java program a member or an observer of clusters that speak another protocol.</description>
  <properties><test.processes>2</test.processes></properties>
  <dependencies>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-core</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-redis</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-cassandra</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bitcoin</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <!-- The tests call real peers by HTTP, which the module itself has no use for. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
        <executions><execution><id>default-testCompile</id><configuration><useModulePath>false</useModulePath></configuration></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId>
        <configuration><useModulePath>false</useModulePath></configuration>
      </plugin>
    </plugins>
  </build>
</project>
