<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.2.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>grapevine-spring-boot-test</artifactId>
  <name>Grapevine tests for Spring Boot</name>
  <description>Runs several copies of a Spring Boot application in a simulated cluster.</description>
  <properties>
    <jackson.version>3.1.9</jackson.version> <!-- Spring Boot's -->
  </properties>
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${spring-boot.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-spring-boot-starter</artifactId></dependency>
    <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-testkit</artifactId></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId></dependency>
  </dependencies>
</project>
