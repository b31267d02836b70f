<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.grapevine</groupId>
  <artifactId>grapevine-parent</artifactId>
  <version>0.3.0</version>
  <packaging>pom</packaging>
  <name>Grapevine</name>
  <description>Gossip for the JVM.</description>
  <licenses><license><name>Apache-2.0</name><url>https://www.apache.org/licenses/LICENSE-2.0.txt</url></license></licenses>

  <modules>
    <module>core</module>
    <module>node</module>
    <module>sim</module>
    <module>coordination</module>
    <module>testkit</module>
    <module>integrations/caffeine</module>
    <module>integrations/grpc</module>
    <module>integrations/jackson</module>
    <module>integrations/micrometer</module>
    <module>integrations/opentelemetry</module>
    <module>integrations/seeds</module>
    <module>integrations/tls</module>
    <module>integrations/spring-boot</module>
    <module>integrations/spring-boot-test</module>
    <module>integrations/bom</module>
    <module>interop/serf</module>
    <module>interop/serf-agent</module>
    <module>interop/redis</module>
    <module>interop/cassandra</module>
    <module>interop/bitcoin</module>
    <module>agent</module>
    <module>inspect</module>
    <module>cli</module>
    <module>examples</module>
    <module>examples/spring</module>
    <module>examples/dynamo</module>
    <module>bench</module>
    <module>bench/scale</module>
    <module>docs-tests</module>
    <module>system-tests</module>
  </modules>

  <properties>
    <maven.compiler.release>21</maven.compiler.release>
    <!-- A fixed timestamp makes the jars reproducible. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- Test JVMs: how many run at once, and their JIT compiler. -->
    <test.processes>1</test.processes>
    <it.processes>1</it.processes>
    <test.jit>"@${maven.multiModuleProjectDirectory}/.mvn/c1.options"</test.jit>
    <test.jit.optimizing>"@${maven.multiModuleProjectDirectory}/.mvn/${test.simulations.jit}.options"</test.jit.optimizing>
    <test.simulations.jit>c1</test.simulations.jit> <!-- c2 pays off only with the slow tests -->
    <test.options/>
    <skipTests>false</skipTests>
    <skipITs>${skipTests}</skipITs> <!-- Failsafe does not read skipTests -->
    <skipUnitTests>${skipTests}</skipUnitTests>
    <test-jar.phase>package</test-jar.phase>
    <!-- By default: the *Test that are not tagged "slow", and the *IT that are tagged "smoke". See the profiles for the others. -->
    <test.groups/>
    <it.groups>smoke</it.groups>
    <it.alone.skip>true</it.alone.skip> <!-- see system-tests -->
    <test.excludedGroups>slow,long,nightly</test.excludedGroups>
    <test.randomSeeds>100</test.randomSeeds> <!-- for each simulated test, in the profile "nightly" -->
    <checks.skip>false</checks.skip>
    <jazzer.hooks>false</jazzer.hooks> <!-- only fuzzing needs them, and they slow down every later test in the JVM -->
    <jacoco.skip>true</jacoco.skip> <!-- see the profile "coverage" -->
    <jacoco.agent/> <!-- set by JaCoCo -->
    <test.argLine>-XX:+UseSerialGC ${test.jit} ${test.options} @{jacoco.agent}</test.argLine>
    <jspecify.version>1.0.1</jspecify.version>
    <slf4j.version>2.0.20</slf4j.version>
    <junit.version>6.1.3</junit.version>
    <micrometer.version>1.18.1</micrometer.version>
    <micrometer-tracing.version>1.8.1</micrometer-tracing.version>
    <opentelemetry.version>1.69.1</opentelemetry.version>
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring-cloud.version>5.1.1</spring-cloud.version> <!-- of Spring Cloud Commons -->
    <shedlock.version>7.10.1</shedlock.version>
    <spring-integration.version>7.2.1</spring-integration.version> <!-- Spring Boot's -->
    <assertj.version>3.27.7</assertj.version>
    <commonmark.version>0.33.0</commonmark.version>
    <picocli.version>4.7.7</picocli.version>
    <pgjdbc.version>42.7.15</pgjdbc.version>
    <hikaricp.version>7.1.0</hikaricp.version>
    <h2.version>2.6.260</h2.version>
    <lmdbjava.version>0.9.3</lmdbjava.version>
    <jackson.version>3.3.1</jackson.version>
    <jackson2.version>2.23.1</jackson2.version>
    <!-- grapevine-jackson is also tested with the Jackson of Quarkus 3.33, and with the oldest that it supports. -->
    <jackson-quarkus.version>2.21.2</jackson-quarkus.version>
    <jackson-quarkus-annotations.version>2.21</jackson-quarkus-annotations.version>
    <jackson-oldest.version>2.16.2</jackson-oldest.version>
    <kotlin.version>2.5.0</kotlin.version>
    <caffeine.version>3.3.1</caffeine.version>
    <cron-utils.version>9.2.1</cron-utils.version>
    <guava.version>33.8.0-jre</guava.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <re2j.version>1.9</re2j.version>
    <lz4.version>1.16.0</lz4.version>
    <config.version>1.4.10</config.version>
    <fastcsv.version>4.4.0</fastcsv.version>
    <spark.version>4.3.0</spark.version>
    <uplot.version>1.6.30</uplot.version>
    <xchart.version>4.0.3</xchart.version>
    <preact.version>10.28.0</preact.version>
    <cytoscape.version>3.33.1</cytoscape.version>
    <progressbar.version>0.10.2</progressbar.version>
    <archunit.version>1.5.1</archunit.version>
    <dnsjava.version>3.7.1</dnsjava.version>
    <jedis.version>8.0.2</jedis.version>
    <lettuce.version>7.9.0.RELEASE</lettuce.version>
    <jib.version>3.5.2</jib.version>
    <jmh.version>1.37</jmh.version>
    <error-prone.version>2.54.0</error-prone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <palantir-java-format.version>2.101.0</palantir-java-format.version>
    <!-- Programs from conda-forge that tests run against: scripts/conda-program -->
    <actionlint.version>1.7.12</actionlint.version>
    <bubblewrap.version>0.11.1</bubblewrap.version>
    <consul.version>1.7.3</consul.version>
    <coredns.version>1.8.4</coredns.version>
    <etcd.version>3.4.16</etcd.version>
    <gradle.version>9.3.1</gradle.version>
    <kubernetes-helm.version>4.2.0</kubernetes-helm.version>
    <kubernetes-server.version>1.34.3</kubernetes-server.version>
    <kustomize.version>5.8.1</kustomize.version>
    <lychee.version>0.23.0</lychee.version>
    <mdbook.version>0.5.2</mdbook.version>
    <mdbook-mermaid.version>0.17.0</mdbook-mermaid.version>
    <postgresql.version>18.6</postgresql.version>
    <nomad.version>1.11.3</nomad.version>
    <openjdk-21.version>21.0.10</openjdk-21.version>
    <openjdk-25.version>25.0.2</openjdk-25.version>
    <traefik.version>3.7.1</traefik.version>
    <valkey-server.version>9.1.0</valkey-server.version>
    <javalin.version>7.3.0</javalin.version>
    <jetty.version>12.1.15</jetty.version> <!-- Javalin's -->
    <grpc.version>1.86.0</grpc.version>
    <awaitility.version>4.4.1</awaitility.version>
    <playwright.version>1.64.0</playwright.version>
    <surefire.version>3.6.1</surefire.version>
    <jacoco.version>0.8.16</jacoco.version>
    <jazzer.version>0.30.0</jazzer.version>
    <pitest.version>1.30.2</pitest.version>
    <lincheck.version>3.7</lincheck.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-sim</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-agent</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-inspect</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-redis</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-cassandra</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-bitcoin</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.grapevine</groupId><artifactId>grapevine-serf-agent</artifactId><version>${project.version}</version></dependency>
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
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-jdk14</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>${jackson.version}</version></dependency>
      <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId><version>${caffeine.version}</version></dependency>
      <dependency><groupId>com.cronutils</groupId><artifactId>cron-utils</artifactId><version>${cron-utils.version}</version></dependency>
      <dependency><groupId>com.google.guava</groupId><artifactId>guava-testlib</artifactId><version>${guava.version}</version></dependency>
      <dependency><groupId>com.typesafe</groupId><artifactId>config</artifactId><version>${config.version}</version></dependency>
      <dependency><groupId>de.siegmar</groupId><artifactId>fastcsv</artifactId><version>${fastcsv.version}</version></dependency>
      <dependency><groupId>org.apache.spark</groupId><artifactId>spark-core_2.13</artifactId><version>${spark.version}</version></dependency>
      <dependency><groupId>org.knowm.xchart</groupId><artifactId>xchart</artifactId><version>${xchart.version}</version></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>${uplot.version}</version></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>preact</artifactId><version>${preact.version}</version></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>cytoscape</artifactId><version>${cytoscape.version}</version></dependency>
      <dependency><groupId>me.tongfei</groupId><artifactId>progressbar</artifactId><version>${progressbar.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>${re2j.version}</version></dependency>
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>${lz4.version}</version></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><version>${lettuce.version}</version></dependency>
      <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><version>${jedis.version}</version></dependency>
      <dependency><groupId>dnsjava</groupId><artifactId>dnsjava</artifactId><version>${dnsjava.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>io.javalin</groupId><artifactId>javalin</artifactId><version>${javalin.version}</version></dependency>
      <dependency><groupId>org.eclipse.jetty.http2</groupId><artifactId>jetty-http2-client</artifactId><version>${jetty.version}</version></dependency>
      <dependency><groupId>org.eclipse.jetty</groupId><artifactId>jetty-alpn-java-client</artifactId><version>${jetty.version}</version></dependency>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-api</artifactId><version>${grpc.version}</version></dependency>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty-shaded</artifactId><version>${grpc.version}</version></dependency>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-services</artifactId><version>${grpc.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><version>${playwright.version}</version></dependency>
      <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><version>${jazzer.version}</version></dependency>
      <dependency><groupId>org.pitest</groupId><artifactId>pitest-entry</artifactId><version>${pitest.version}</version></dependency>
      <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><version>${lincheck.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <!-- The latest Surefire, Enforcer, Exec and License plugins need Maven 3.9, which Debian 12 lacks. -->
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId><version>3.15.0</version></plugin> <!-- 3.16.0 warns about modules that have only tests -->
        <plugin>
          <!-- *Test: deterministic, needs only a JDK. A failure is a bug, so there are no reruns. -->
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId><version>${surefire.version}</version>
          <configuration>
            <skipTests>${skipUnitTests}</skipTests>
            <forkCount>${test.processes}</forkCount>
            <argLine>${test.argLine}</argLine>
            <groups>${test.groups}</groups>
            <excludedGroups>${test.excludedGroups}</excludedGroups>
            <useModulePath>false</useModulePath>
            <systemPropertyVariables><jazzer.hooks>${jazzer.hooks}</jazzer.hooks></systemPropertyVariables>
          </configuration>
        </plugin>
        <plugin>
          <!-- *IT: uses sockets, real time or other programs. No reruns either. -->
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-failsafe-plugin</artifactId><version>${surefire.version}</version>
          <configuration>
            <tempDir>failsafe</tempDir> <!-- it is deleted at the end, when Surefire may still be running -->
            <forkCount>${it.processes}</forkCount>
            <argLine>${test.argLine}</argLine>
            <groups>${it.groups}</groups>
            <excludedGroups>${test.excludedGroups}</excludedGroups>
            <useModulePath>false</useModulePath>
          </configuration>
        </plugin>
        <plugin><groupId>org.jacoco</groupId><artifactId>jacoco-maven-plugin</artifactId><version>${jacoco.version}</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.6.4</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>license-maven-plugin</artifactId><version>2.7.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId><version>3.6.3</version></plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>java</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>[21,)</version><message>Grapevine is built with a JDK 21 or newer: set JAVA_HOME, or use scripts/maven.</message></requireJavaVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <parameters>true</parameters>
          <compilerArgs>
            <arg>-Xlint:all,-missing-explicit-ctor,-processing,-requires-automatic,-requires-transitive-automatic</arg>
            <arg>-Werror</arg>
          </compilerArgs>
        </configuration>
        <executions>
          <execution><id>default-testCompile</id><configuration><useModulePath>false</useModulePath></configuration></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-failsafe-plugin</artifactId>
        <executions><execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <!-- Records the coverage of all tests; system-tests merges it into one report. -->
        <groupId>org.jacoco</groupId><artifactId>jacoco-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>agent</id>
            <phase>process-test-classes</phase>
            <goals><goal>prepare-agent</goal></goals>
            <configuration><propertyName>jacoco.agent</propertyName><includes><include>dev.grapevine.*</include></includes></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version>
        <configuration>
          <java>
            <palantirJavaFormat><version>${palantir-java-format.version}</version><formatJavadoc>false</formatJavadoc></palantirJavaFormat>
            <trimTrailingWhitespace/>
            <endWithNewline/>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- What ./verify leaves out unless it is asked for all: the other tests, the format, Error Prone, NullAway and the API check. -->
      <id>all</id>
      <properties><it.groups/><it.alone.skip>false</it.alone.skip><test.excludedGroups>long,nightly</test.excludedGroups><test.simulations.jit>c2</test.simulations.jit></properties>
      <modules><module>checks</module></modules>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>analysis</id>
                <phase>test-compile</phase>
                <goals><goal>build-classpath</goal></goals>
                <configuration><skip>${checks.skip}</skip><outputFile>${project.build.directory}/analysis.classpath</outputFile></configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId>
            <executions><execution><id>format</id><phase>verify</phase><goals><goal>check</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- A test that is asked for by its name runs even if it is slow ... -->
      <id>named-test</id>
      <activation><property><name>test</name></property></activation>
      <properties><test.excludedGroups>long,nightly</test.excludedGroups><test.simulations.jit>c2</test.simulations.jit></properties>
    </profile>
    <profile>
      <!-- ... or no smoke test. -->
      <id>named-it</id>
      <activation><property><name>it.test</name></property></activation>
      <properties><it.groups/><it.alone.skip>false</it.alone.skip></properties>
    </profile>
    <profile>
      <!-- Takes the classes as they are, so that the full ./verify can run the unit and the integration tests side by side. -->
      <id>compiled</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId>
            <configuration><skip>true</skip></configuration>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
            <configuration><skipMain>true</skipMain><skip>true</skip></configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The adapters of other cluster libraries, for bench/run. -->
      <id>peers</id>
      <modules><module>bench/peers</module></modules>
    </profile>
    <profile>
      <!-- Only the tests tagged "long": docs/reference/testing.md -->
      <id>long</id>
      <properties><test.groups>long</test.groups><it.groups>long</it.groups><it.alone.skip>false</it.alone.skip><test.excludedGroups/><test.simulations.jit>c2</test.simulations.jit></properties>
    </profile>
    <profile>
      <!-- With JAZZER_FUZZ=1, a @FuzzTest searches for new inputs instead of replaying its corpus: docs/reference/testing.md -->
      <id>fuzz</id>
      <activation><property><name>env.JAZZER_FUZZ</name></property></activation>
      <properties><jazzer.hooks>true</jazzer.hooks></properties>
    </profile>
    <profile>
      <!-- ./verify turns this on if asked for coverage. It is off otherwise because instrumentation slows the simulations down. -->
      <id>coverage</id>
      <properties><jacoco.skip>false</jacoco.skip></properties>
    </profile>
    <profile>
      <!-- Large seed counts, and new random seeds in each run. A failing test names its seed. -->
      <id>nightly</id>
      <properties><test.excludedGroups>long</test.excludedGroups><test.simulations.jit>c2</test.simulations.jit></properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables><grapevine.nightly>true</grapevine.nightly><grapevine.randomSeeds>${test.randomSeeds}</grapevine.randomSeeds></systemPropertyVariables>
              <!-- A parameterized test has its seed only in its display name, which the XML report would leave out. -->
              <statelessTestsetReporter implementation="org.apache.maven.plugin.surefire.extensions.junit5.JUnit5Xml30StatelessReporter">
                <usePhrasedTestCaseMethodName>true</usePhrasedTestCaseMethodName>
              </statelessTestsetReporter>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Adds the licence, and the jars of sources and Javadoc: scripts/maven -Prelease package -->
      <id>release</id>
      <properties><test-jar.phase>none</test-jar.phase></properties> <!-- test harnesses are not published -->
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution>
                <id>licence</id><phase>prepare-package</phase><goals><goal>copy-resources</goal></goals>
                <configuration>
                  <outputDirectory>${project.build.outputDirectory}/META-INF</outputDirectory>
                  <resources><resource><directory>${maven.multiModuleProjectDirectory}</directory><includes><include>LICENSE</include></includes></resource></resources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-source-plugin</artifactId><version>3.4.0</version>
            <executions><execution><id>sources</id><goals><goal>jar-no-fork</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-javadoc-plugin</artifactId><version>3.12.0</version>
            <configuration>
              <doclint>all,-missing</doclint>
              <failOnWarnings>true</failOnWarnings>
              <quiet>true</quiet>
              <!-- Each run is too short for the optimizing JIT compiler to pay off. -->
              <additionalJOptions><option>-J-XX:TieredStopAtLevel=1</option><option>-J-XX:+UseSerialGC</option></additionalJOptions>
            </configuration>
            <executions><execution><id>javadoc</id><goals><goal>jar</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Adds an SBOM and signatures: scripts/release -->
      <id>publish</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId><artifactId>cyclonedx-maven-plugin</artifactId><version>2.9.3</version>
            <configuration>
              <outputFormat>json</outputFormat>
              <includeProvidedScope>false</includeProvidedScope>
              <skipNotDeployed>false</skipNotDeployed> <!-- the CLI's is that of the archive -->
            </configuration>
            <executions><execution><id>sbom</id><phase>package</phase><goals><goal>makeBom</goal></goals></execution></executions>
          </plugin>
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
