<?xml version="1.0" encoding="UTF-8"?>
<!-- No parent on purpose: importing this BOM pins Grapevine's versions only. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.grapevine</groupId>
  <artifactId>grapevine-bom</artifactId>
  <version>0.3.0</version>
  <packaging>pom</packaging>
  <name>Grapevine BOM</name>
  <description>The versions of Grapevine's modules that belong together.</description>
  <licenses><license><name>Apache-2.0</name><url>https://www.apache.org/licenses/LICENSE-2.0.txt</url></license></licenses>
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-sim</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-redis</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-cassandra</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bitcoin</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-caffeine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-coordination</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-grpc</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-jackson</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-micrometer</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-opentelemetry</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-seeds</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-tls</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-spring-boot-starter</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-spring-boot-test</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>
  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
      </plugins>
    </pluginManagement>
  </build>
  <profiles>
    <profile>
      <!-- As in the parent of the other modules. -->
      <id>publish</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-gpg-plugin</artifactId><version>3.2.8</version>
            <executions><execution><id>sign</id><phase>verify</phase><goals><goal>sign</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Makes "deploy" upload to Maven Central: CONTRIBUTING.md -->
      <id>central</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.sonatype.central</groupId><artifactId>central-publishing-maven-plugin</artifactId><version>0.12.0</version>
            <extensions>true</extensions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
