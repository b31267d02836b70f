<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.3.0</version></parent>
  <artifactId>grapevine-system-tests</artifactId>
  <name>Grapevine system tests</name>
  <description>Tests against real peers, clients and browsers, soak tests, and comparisons with papers. Not published.</description>
  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
    <it.processes>4</it.processes> <!-- these tests mostly wait for other programs -->
    <test.options>-Dfork.number=${surefire.forkNumber}</test.options> <!-- see Ports -->
  </properties>
  <dependencies>
    <!-- The coverage report covers the modules that are listed here. -->
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-core</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-sim</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-testkit</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-micrometer</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-opentelemetry</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-seeds</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-tls</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf-agent</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-redis</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-cassandra</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bitcoin</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-agent</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-inspect</artifactId></dependency>
    <dependency>
      <groupId>dev.grapevine</groupId><artifactId>grapevine-cli</artifactId>
      <exclusions><exclusion><groupId>org.slf4j</groupId><artifactId>slf4j-jdk14</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-examples</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${pgjdbc.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><version>${hikaricp.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.opentelemetry</groupId><artifactId>opentelemetry-sdk-testing</artifactId><version>${opentelemetry.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-tracing-bridge-otel</artifactId><version>${micrometer-tracing.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.knowm.xchart</groupId><artifactId>xchart</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><scope>test</scope></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-cassandra</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- Tests tagged "alone" check promises about time, so they do not share the machine with the others. -->
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <id>default</id>
            <configuration><excludedGroups>alone,${test.excludedGroups}</excludedGroups></configuration>
          </execution>
          <execution>
            <id>alone</id>
            <goals><goal>integration-test</goal></goals>
            <configuration><skip>${it.alone.skip}</skip><groups>alone</groups><forkCount>1</forkCount></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Writes target/site/jacoco-aggregate/index.html -->
        <groupId>org.jacoco</groupId><artifactId>jacoco-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>report</id>
            <phase>post-integration-test</phase>
            <goals><goal>report-aggregate</goal></goals>
            <configuration><title>Grapevine</title></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
