<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.3.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>grapevine-examples-spring</artifactId>
  <name>Grapevine example for Spring Boot</name>
  <description>A shop of two services that need no other server. Not published.</description>
  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.source.skip>true</maven.source.skip>
    <jackson.version>3.1.9</jackson.version> <!-- Spring Boot's -->
    <test.randomSeeds>3</test.randomSeeds> <!-- each starts several Spring contexts -->
  </properties>
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${spring-boot.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-spring-boot-starter</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-seeds</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${pgjdbc.version}</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-micrometer-tracing-opentelemetry</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-tracing-bridge-otel</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-cache</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-session</artifactId></dependency>
    <dependency><groupId>io.projectreactor</groupId><artifactId>reactor-core</artifactId></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId></dependency>
    <dependency><groupId>org.springframework.cloud</groupId><artifactId>spring-cloud-starter-loadbalancer</artifactId><version>${spring-cloud.version}</version></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-spring-boot-test</artifactId><scope>test</scope></dependency>
  </dependencies>
  <profiles>
    <profile>
      <!-- ShopCoordinationIT in system-tests starts the shop from this class path. -->
      <id>long</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <goals><goal>build-classpath</goal></goals>
                <configuration><includeScope>runtime</includeScope><outputFile>${project.build.directory}/classpath</outputFile></configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- An image of the application, made without Docker: docs/how-to/kubernetes.md -->
      <id>image</id>
      <properties>
        <jib.goal>buildTar</jib.goal>
        <jib.from.image>eclipse-temurin:25-jre</jib.from.image>
        <jib.to.image>shop</jib.to.image>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>com.google.cloud.tools</groupId><artifactId>jib-maven-plugin</artifactId><version>${jib.version}</version>
            <configuration>
              <container>
                <jvmFlags><jvmFlag>-XX:MaxRAMPercentage=70</jvmFlag></jvmFlags>
                <user>10001</user>
                <ports><port>8080</port><port>7946/tcp</port><port>7946/udp</port></ports>
              </container>
            </configuration>
            <executions>
              <execution><id>image</id><phase>package</phase><goals><goal>${jib.goal}</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
