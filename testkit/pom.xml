<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.3.0</version></parent>
  <artifactId>grapevine-testkit</artifactId>
  <name>Grapevine testkit</name>
  <description>Runs your code on a simulated cluster, in virtual time: a JUnit extension, and a checker that searches for bugs.</description>
  <properties><test.processes>2</test.processes><test.jit>${test.jit.optimizing}</test.jit></properties> <!-- or a core is idle -->
  <dependencies>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-core</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-sim</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-coordination</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <!-- Yours: any JUnit from 5.9 on. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava-testlib</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.pitest</groupId><artifactId>pitest-entry</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
