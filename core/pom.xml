<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>dev.grapevine</groupId><artifactId>grapevine-parent</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>grapevine-core</artifactId>
  <name>Grapevine core</name>
  <description>Gossip protocols and the native wire format, without I/O.</description>
  <properties><test.processes>2</test.processes><test.tier>4</test.tier></properties>
  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <!-- Lines for stack traces, but no tables of local variables and parameters: an eighth of the jar. -->
          <execution><id>default-compile</id><configuration><debuglevel>lines,source</debuglevel><parameters>false</parameters></configuration></execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
