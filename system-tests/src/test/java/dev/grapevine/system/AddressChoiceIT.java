package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a node makes of the interfaces, routes and name servers of its host, each time in new Linux namespaces. */
class AddressChoiceIT {
    private static final String NETWORK = """
            set -e
            ip link set lo up
            ip link add eth0 type veth peer name eth1
            ip link set eth0 up
            ip link set eth1 up
            until ip link show eth0 | grep -q 'state UP'; do sleep 0.05; done
            add() { case $2 in *:*) ip addr add $2 dev $1 nodad;; *) ip addr add $2 dev $1;; esac; }
            """;

    @BeforeAll
    static void requireNamespaces() throws Exception {
        Prerequisites.requireProgram("unshare", "util-linux");
        int exitCode = new ProcessBuilder("unshare", "-num", "sh", "-c", NETWORK)
                .start()
                .waitFor();
        Prerequisites.require(exitCode == 0, "network namespaces are not available");
    }

    private static ProcessBuilder java(String setUp, Class<?> main, String... args) {
        List<String> command = new ArrayList<>(List.of(
                "unshare",
                "-num",
                "sh",
                "-c",
                NETWORK + setUp + "\nexec \"$@\"",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@../.mvn/c1.options",
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                main.getName()));
        command.addAll(List.of(args));
        return new ProcessBuilder(command);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            IPv6 only | add eth0 2001:db8::5/64 | 0.0.0.0 - - | [2001:db8::5]:7946
            an interface, not its link-local addresses | add eth0 fd00::5/64; add eth0 fe80::5/64; add eth0 169.254.0.5/16; add eth1 10.0.0.5/8 | 0.0.0.0 eth0 - | [fd00::5]:7946
            the route to the seed | add eth0 10.0.0.5/8; ip route add default via 10.0.0.1; add eth1 198.18.0.5/24 | [::] - 198.18.0.1 | 198.18.0.5:7946
            dual stack | add eth0 10.0.0.5/8; add eth0 fd00::5/64 | 0.0.0.0 - [fd00::1] | [fd00::5]:7946, 10.0.0.5:7946
            a JVM without IPv6 | add eth0 10.0.0.5/8; add eth0 fd00::5/64; export JAVA_TOOL_OPTIONS=-Djava.net.preferIPv4Stack=true | [::] - [fd00::1] | 10.0.0.5:7946
            no network yet | true | [::] - seed.invalid | 127.0.0.1:7946
            """)
    void advertises(String description, String setUp, String args, String expected) throws Exception {
        assertThat(ChildProcess.run(0, java(setUp, AddressChoiceMain.class, args.split(" "))))
                .contains("advertises [" + expected + "]")
                .doesNotContain("ERROR");
    }

    @Test
    void anAgentStartsWithoutWaitingForTheNameServer(@TempDir Path folder) throws IOException {
        Path resolver = Files.writeString(
                folder.resolve("resolv.conf"), "nameserver 10.0.0.53\noptions timeout:30 attempts:2\n");
        String silentDns = """
                add eth0 10.0.0.5/8
                ip neigh add 10.0.0.53 lladdr 02:00:00:00:00:53 dev eth0
                mount --bind %s /etc/resolv.conf
                echo unknown-pod > /proc/sys/kernel/hostname
                """.formatted(resolver);
        long startNanos = System.nanoTime();
        try (ChildProcess agent = new ChildProcess(java(silentDns, Main.class, "agent"))) {
            agent.awaitOutput("unknown-pod is listening");
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
                    .as("less than one lookup")
                    .isLessThan(Duration.ofSeconds(30));
        }
    }
}
