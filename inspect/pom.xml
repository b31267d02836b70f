<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.3.0</version></parent>
  <artifactId>grapevine-inspect</artifactId>
  <name>Grapevine inspectors</name>
  <description>Clients that read a running cluster of Grapevine, Serf, Consul, Redis, Cassandra or Bitcoin, and judge its health.</description>
  <properties><maven.deploy.skip>true</maven.deploy.skip><maven.javadoc.skip>true</maven.javadoc.skip></properties>
  <dependencies>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-core</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-agent</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-redis</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-cassandra</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bitcoin</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
