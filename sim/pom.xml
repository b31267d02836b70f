<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.3.0</version></parent>
  <artifactId>grapevine-sim</artifactId>
  <name>Grapevine simulator</name>
  <description>Virtual network, faults, invariants and the epidemic engine.</description>
  <properties><test.jit>${test.jit.optimizing}</test.jit></properties>
  <dependencies>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-core</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>com.typesafe</groupId><artifactId>config</artifactId></dependency>
  </dependencies>
</project>
