<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.grapevine.peers</groupId>
  <artifactId>bitcoinj-peer</artifactId>
  <version>1</version>
  <dependencies>
    <dependency><groupId>org.bitcoinj</groupId><artifactId>bitcoinj-core</artifactId><version>0.17.1</version></dependency>
  </dependencies>
  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.9.0</version></plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
