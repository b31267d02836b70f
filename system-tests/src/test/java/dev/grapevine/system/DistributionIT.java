package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import dev.grapevine.agent.Agent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Uses the archive as an operator would: unpacked in a read-only directory, with only Java and a few POSIX tools on the
 * PATH. {@code -Dgrapevine.jre=DIR} selects another Java runtime.
 */
@Timeout(300)
class DistributionIT {
    @TempDir
    static Path directory;

    private static Path home;
    private static Path tools;
    private static Map<Path, FileTime> filesAfterUnpacking;

    @BeforeAll
    static void unpack() throws Exception {
        String name = "grapevine-"
                + ChildProcess.run(0, Distribution.process("--version")).split(" ", 3)[1];
        Path archive = Distribution.home().resolveSibling(name + ".tar.gz");
        Path parent = Files.createDirectory(directory.resolve("with a space"));
        ChildProcess.run(0, new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", parent.toString()));
        home = parent.resolve(name);
        ChildProcess.run(0, new ProcessBuilder("chmod", "-R", "a-w", home.toString()));
        filesAfterUnpacking = modificationTimes();

        tools = Files.createDirectory(directory.resolve("tools"));
        for (String tool : List.of("dirname", "readlink", "env", "grep")) {
            String path = ChildProcess.run(0, new ProcessBuilder("sh", "-c", "command -v " + tool))
                    .strip();
            Files.createSymbolicLink(tools.resolve(tool), Path.of(path));
        }
        Files.createSymbolicLink(
                tools.resolve("java"),
                Path.of(System.getProperty("grapevine.jre", System.getProperty("java.home")), "bin/java"));
        Files.createSymbolicLink(tools.resolve("grapevine"), tools.relativize(home.resolve("bin/grapevine")));
    }

    /** File permissions do not restrict root, so also compare the files. */
    @AfterAll
    static void nothingWasWrittenToTheInstallation() throws Exception {
        ChildProcess.run(0, new ProcessBuilder("chmod", "-R", "u+w", home.toString()));
        assertThat(modificationTimes()).isEqualTo(filesAfterUnpacking);
    }

    private static Map<Path, FileTime> modificationTimes() throws IOException {
        Map<Path, FileTime> times = new TreeMap<>();
        try (Stream<Path> files = Files.walk(home)) {
            for (Path file : files.toList()) times.put(file, Files.getLastModifiedTime(file));
        }
        return times;
    }

    /** Starts the program through a relative symbolic link, without a home directory or a locale. */
    private static ProcessBuilder grapevine(String... args) {
        ProcessBuilder builder = new ProcessBuilder(tools.resolve("grapevine").toString()).directory(home.toFile());
        builder.command().addAll(List.of(args));
        builder.environment().clear();
        builder.environment().put("PATH", tools.toString());
        return builder;
    }

    @Test
    void theArchiveContainsWhatAnOperatorNeeds() {
        for (String file : List.of(
                "LICENSE",
                "licenses/THIRD-PARTY.txt",
                "conf/grapevine.conf",
                "systemd/grapevine.service",
                "deploy/helm/grapevine/templates/_helpers.tpl",
                "deploy/grafana/grapevine.json",
                "deploy/prometheus/alerts.yaml",
                "docs/how-to/install.md")) assertThat(home.resolve(file)).isNotEmptyFile();
        assertThat(home.resolve("completion/grapevine.bash")).content().contains("--print-config", "inspect");
    }

    @Test
    void everyLibraryComesWithItsLicence() throws IOException {
        Path licenses = home.resolve("licenses");
        String notices = "";
        for (String name : List.of("MIT.txt", "BSD-2-Clause.txt", "BSD-3-Clause.txt", "EPL-2.0.txt"))
            notices += Files.readString(licenses.resolve(name));
        List<String> needOwnText = Files.readAllLines(licenses.resolve("THIRD-PARTY.txt")).stream()
                .filter(line -> line.strip().startsWith("("))
                .filter(line -> !line.contains("Apache") && !line.contains("(Public Domain)"))
                .map(line -> line.replaceAll(".*\\([\\w.]+:([\\w.-]+):.*", "$1"))
                .filter(artifact -> !Files.isDirectory(licenses.resolve(artifact)))
                .toList();
        assertThat(notices).contains(needOwnText);
    }

    @Test
    void theSampleConfigurationIsValid() throws Exception {
        assertThat(ChildProcess.run(0, grapevine("agent", "--config=conf/grapevine.conf", "--print-config")))
                .contains("[ssh]");
    }

    @Test
    void threeAgentsFindAServiceByDns() throws Exception {
        try (AgentProcess a = new AgentProcess(grapevine(), "a");
                AgentProcess b = new AgentProcess(grapevine(), "b", a.gossipAddress);
                AgentProcess c = new AgentProcess(grapevine(), "c", a.gossipAddress)) {
            b.register("{\"Name\": \"web\", \"Port\": 8080}");
            for (AgentProcess agent : List.of(a, b, c))
                await().atMost(Duration.ofMinutes(1))
                        .untilAsserted(() -> assertThat(agent.lookUp("web")).containsExactly(8080));
        }
    }

    @Test
    void everyCommandPrintsItsHelp() throws Exception {
        String help = ChildProcess.run(0, grapevine("--help"));
        List<String> commands = Pattern.compile("^  ([a-z]+)  ", Pattern.MULTILINE)
                .matcher(help.substring(help.indexOf("Commands:")))
                .results()
                .map(match -> match.group(1))
                .toList();
        assertThat(commands).contains("agent", "serf", "sim", "replay");
        for (String command : commands)
            assertThat(ChildProcess.run(0, grapevine(command, "--help"))).contains("Usage: grapevine " + command);
    }

    @Test
    void aDebuggerCanAttach() throws Exception {
        ProcessBuilder launcher = grapevine();
        launcher.environment()
                .put("GRAPEVINE_OPTS", "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:0");
        try (AgentProcess agent = new AgentProcess(launcher, "a")) {
            AttachingConnector connector = Bootstrap.virtualMachineManager().attachingConnectors().stream()
                    .filter(candidate -> candidate.name().equals("com.sun.jdi.SocketAttach"))
                    .findFirst()
                    .orElseThrow();
            var arguments = connector.defaultArguments();
            arguments.get("hostname").setValue("127.0.0.1");
            arguments
                    .get("port")
                    .setValue(agent.process
                            .awaitOutput("dt_socket at address: (\\d+)")
                            .group(1));
            VirtualMachine vm = connector.attach(arguments);
            assertThat(vm.classesByName(Agent.class.getName()).getFirst().allLineLocations())
                    .isNotEmpty();
            vm.dispose();
        }
    }

    @Test
    void outputIsUtf8WithoutALocale() throws Exception {
        // printf produces the argument, since this JVM may itself be unable to encode it.
        ProcessBuilder shell =
                grapevine().command("/bin/sh", "-c", "grapevine demo --nodes \"$(printf '\\303\\266')\"");
        assertThat(ChildProcess.run(2, shell)).contains("'ö'");
    }

    @Test
    void aMissingOrOldJavaIsReported(@TempDir Path javaHome) throws Exception {
        ProcessBuilder launcher = grapevine("--version");
        launcher.environment().put("JAVA_HOME", javaHome.toString());
        assertThat(ChildProcess.run(1, launcher)).contains("Java 21 or newer is required", "cannot be run");

        Path java = Files.createDirectory(javaHome.resolve("bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\necho 'openjdk full version \"17.0.15+6\"' >&2\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        assertThat(ChildProcess.run(1, launcher)).contains("Java 21 or newer is required", "is 17.0.15+6");
    }
}
