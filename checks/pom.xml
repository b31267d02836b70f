<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.3.0</version></parent>
  <artifactId>grapevine-checks</artifactId>
  <packaging>pom</packaging>
  <name>Grapevine checks</name>
  <description>Runs Error Prone, NullAway and the API check on all other modules, in the profile "all". Not published.</description>
  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
    <analysis.skip>${checks.skip}</analysis.skip>
    <analysis.sources>all</analysis.sources> <!-- or main -->
    <api.mode>check</api.mode> <!-- or record -->
  </properties>
  <dependencies>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${error-prone.version}</version></dependency>
    <dependency><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></dependency>
    <!-- The modules that nothing else depends on, so that this one is built last. -->
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-system-tests</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-docs-tests</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bench</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bench-scale</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-examples</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-examples-spring</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-examples-dynamo</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <configuration>
          <executable>${java.home}/bin/java</executable>
          <workingDirectory>${maven.multiModuleProjectDirectory}</workingDirectory>
        </configuration>
        <executions>
          <execution>
            <!-- Not part of the compilation, since Maven would load Error Prone anew for each source directory. -->
            <id>analysis</id><phase>test</phase><goals><goal>exec</goal></goals>
            <configuration>
              <skip>${analysis.skip}</skip>
              <arguments>
                <argument>@.mvn/jvm.config</argument><argument>@.mvn/c2.options</argument><argument>-cp</argument><classpath/>
                <argument>checks/Analyze.java</argument><argument>${analysis.sources}</argument>
              </arguments>
            </configuration>
          </execution>
          <execution>
            <id>api</id><phase>test</phase><goals><goal>exec</goal></goals>
            <configuration>
              <skip>${checks.skip}</skip>
              <arguments><argument>@.mvn/c1.options</argument><argument>checks/PublicApi.java</argument><argument>${api.mode}</argument></arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
