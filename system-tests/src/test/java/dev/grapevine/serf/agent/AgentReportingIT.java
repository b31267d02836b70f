package dev.grapevine.serf.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.serf.SerfEvent;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the output to statsd, statsite and syslog over real sockets and pipes. */
@Timeout(60)
class AgentReportingIT {
    private final AgentLog log =
            new AgentLog(Clock.systemUTC(), Ui.agent(new PrintWriter(Writer.nullWriter())), LogLevel.INFO);

    @Test
    void statsdGetsLinesInDatagrams() throws Exception {
        try (DatagramSocket statsd = new DatagramSocket(0, InetAddress.getLoopbackAddress());
                StatsSink sink = StatsSink.statsd("127.0.0.1:" + statsd.getLocalPort(), log);
                AgentMetrics metrics = new AgentMetrics(List.of(sink))) {
            metrics.onEvent(new SerfEvent.UserEventReceived(1, "a:b c", null, false));
            metrics.count("agent.ipc.accept");
            StringBuilder received = new StringBuilder();
            while (received.toString().lines().count() < 3) received.append(receiveMetrics(statsd));
            assertThat(received.toString().lines())
                    .containsExactly(
                            "serf-agent.serf.events:1.000000|c",
                            "serf-agent.serf.events.a_b_c:1.000000|c",
                            "serf-agent.agent.ipc.accept:1.000000|c");
        }
    }

    @Test
    void metricsAreSplitIntoPacketsBelowTheMtu() throws Exception {
        try (DatagramSocket statsd = new DatagramSocket(0, InetAddress.getLoopbackAddress());
                StatsSink sink = StatsSink.statsd("127.0.0.1:" + statsd.getLocalPort(), log)) {
            for (int i = 0; i < 200; i++) sink.add("figure" + i, i, StatsSink.Type.GAUGE);
            int lines = 0;
            while (lines < 200) {
                String packet = receiveMetrics(statsd);
                assertThat(packet).hasSizeLessThanOrEqualTo(1_400);
                lines += (int) packet.lines().count();
            }
            assertThat(lines).isEqualTo(200);
        }
    }

    @Test
    void reconnectsToStatsite() throws Exception {
        try (ServerSocket statsite = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
                StatsSink sink = StatsSink.statsite("127.0.0.1:" + statsite.getLocalPort(), log)) {
            sink.add("first", 1.5, StatsSink.Type.SAMPLE);
            try (Socket connection = statsite.accept()) {
                assertThat(line(connection)).isEqualTo("first:1.500000|ms");
            }
            statsite.setSoTimeout(100);
            // The first write to a closed connection is lost; the next one opens a new connection.
            SerfProcess.await("a second connection", Duration.ofSeconds(30), () -> {
                sink.add("second", 2, StatsSink.Type.COUNTER);
                try (Socket connection = statsite.accept()) {
                    return line(connection).equals("second:2.000000|c");
                } catch (IOException e) {
                    return false;
                }
            });
        }
    }

    private static String line(Socket connection) throws IOException {
        return new BufferedReader(new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8))
                .readLine();
    }

    @Test
    void syslogLinesCarryFacilityAndSeverity(@TempDir Path folder) throws Exception {
        Path out = folder.resolve("out");
        try (Syslog syslog = Syslog.open(Syslog.code("local3"), List.of("/bin/sh", "-c", "cat > " + out))) {
            syslog.log(LogLevel.INFO, "agent: Serf agent starting");
            syslog.log(LogLevel.ERR, "agent: two\nlines");
            SerfProcess.await(
                    "the lines", Duration.ofSeconds(30), () -> read(out).endsWith("lines\n"));
        }
        assertThat(read(out)).isEqualTo("<157>agent: Serf agent starting\n<155>agent: two lines\n");
    }

    @Test
    void syslogResumesAfterLoggerHasExited(@TempDir Path folder) throws Exception {
        Path out = folder.resolve("out");
        try (Syslog syslog = Syslog.open(Syslog.code("local3"), List.of("/bin/sh", "-c", "head -n 1 >> " + out))) {
            syslog.log(LogLevel.INFO, "agent: before");
            SerfProcess.await("a later line", Duration.ofSeconds(30), () -> {
                syslog.log(LogLevel.INFO, "agent: after");
                return read(out).contains("after");
            });
        }
    }

    /** Skips the gossip of other tests, whose nodes may still probe a dead member that had this port. */
    private static String receiveMetrics(DatagramSocket statsd) throws IOException {
        while (true) {
            DatagramPacket packet = new DatagramPacket(new byte[4_000], 4_000);
            statsd.receive(packet);
            String text = new String(packet.getData(), 0, packet.getLength(), StandardCharsets.UTF_8);
            if (text.matches("(?s).*\\|[cg]\n")) return text;
        }
    }

    private static String read(Path path) {
        try {
            return Files.readString(path);
        } catch (IOException e) {
            return "";
        }
    }

    @Test
    void facilitiesAreKnownByTheirNames() {
        assertThat(List.of(Syslog.code("KERN"), Syslog.code("daemon"), Syslog.code("LOCAL0"), Syslog.code("LOCAL7")))
                .containsExactly(0, 3, 16, 23);
        assertThatThrownBy(() -> Syslog.open("LOCAL8")).hasMessage("invalid syslog facility: LOCAL8");
    }
}
