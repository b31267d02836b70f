<?xml version="1.0" encoding="UTF-8"?>
<!-- The contents of the archive, and of its unpacked form in target/grapevine. -->
<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0">
  <fileSets>
    <fileSet><directory>src/dist/bin</directory><outputDirectory>bin</outputDirectory><fileMode>0755</fileMode></fileSet>
    <fileSet><directory>src/dist</directory><outputDirectory>.</outputDirectory><excludes><exclude>bin/**</exclude></excludes><fileMode>0644</fileMode></fileSet>
    <fileSet>
      <directory>${project.basedir}/..</directory><outputDirectory>.</outputDirectory><fileMode>0644</fileMode>
      <includes><include>LICENSE</include><include>README.md</include><include>CHANGELOG.md</include><include>SECURITY.md</include><include>CONTRIBUTING.md</include><include>examples/*/README.md</include><include>deploy/**</include><include>docs/**/*.md</include><include>docs/**/*.png</include><include>results/**</include></includes>
    </fileSet>
  </fileSets>
  <files>
    <file><source>target/grapevine.bash</source><outputDirectory>completion</outputDirectory><fileMode>0644</fileMode></file>
    <file><source>target/generated-sources/license/THIRD-PARTY.txt</source><outputDirectory>licenses</outputDirectory><fileMode>0644</fileMode></file>
  </files>
  <dependencySets>
    <dependencySet><outputDirectory>lib</outputDirectory><scope>runtime</scope><fileMode>0644</fileMode></dependencySet>
    <!-- The licence and notice files that the libraries carry in their jars. -->
    <dependencySet>
      <outputDirectory>licenses/${artifact.artifactId}</outputDirectory><scope>runtime</scope><fileMode>0644</fileMode>
      <excludes><exclude>dev.grapevine:*</exclude></excludes>
      <unpack>true</unpack>
      <unpackOptions>
        <includes><include>**/*LICENSE*</include><include>**/*NOTICE*</include></includes>
        <excludes><exclude>**/*.class</exclude></excludes>
      </unpackOptions>
    </dependencySet>
  </dependencySets>
</component>
