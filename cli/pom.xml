<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>grapevine-cli</artifactId>
  <name>Grapevine CLI</name>
  <description>The grapevine command, its archive and its image.</description>
  <properties><test.options>@${project.basedir}/spark.options</test.options></properties>
  <dependencies>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-core</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-sim</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-agent</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf-agent</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-redis</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-cassandra</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bitcoin</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>me.tongfei</groupId><artifactId>progressbar</artifactId></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId></dependency>
    <dependency><groupId>com.typesafe</groupId><artifactId>config</artifactId></dependency>
    <dependency><groupId>de.siegmar</groupId><artifactId>fastcsv</artifactId></dependency>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>runtime</scope></dependency>
    <!-- Only sweeps on Spark need it, and they run with the jars of the user's Spark installation. -->
    <dependency>
      <groupId>org.apache.spark</groupId><artifactId>spark-core_2.13</artifactId><scope>provided</scope>
      <exclusions><exclusion><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j2-impl</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>
</project>
