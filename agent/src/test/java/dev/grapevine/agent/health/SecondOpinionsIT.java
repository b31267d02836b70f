package dev.grapevine.agent.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.health.SecondOpinions.Round;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SecondOpinionsIT {
    private static final int WORKERS = 100;

    @Test
    void targetsThatHangForOthersDoNotDelayAnOwnCheck() throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        try (Grapevine node = Grapevine.builder("a").start();
                CheckRunner runner = new CheckRunner();
                DatagramSocket slow = new DatagramSocket(0, loopback);
                ServerSocket healthy = new ServerSocket(0, 1, loopback)) {
            SecondOpinions opinions = new SecondOpinions(node, runner);
            String hanging = definition("UDP", slow.getLocalPort());
            List<CompletableFuture<Round>> rounds = new ArrayList<>();
            List<DatagramPacket> probes = new ArrayList<>();
            for (int i = 0; i < WORKERS; i++) {
                rounds.add(opinions.ask(
                        List.of("a"), hanging, Duration.ofSeconds(30), new CheckResult(Health.CRITICAL, "")));
                probes.add(new DatagramPacket(new byte[64], 64));
                slow.receive(probes.getLast());
            }

            CompletableFuture<CheckResult> own = new CompletableFuture<>();
            runner.probe(SecondOpinions.parse(definition("TCP", healthy.getLocalPort())), own::complete);

            assertThat(own).succeedsWithin(Duration.ofSeconds(10));
            for (DatagramPacket probe : probes) slow.send(probe);
            assertThat(rounds).allMatch(round -> round.join().result().health() == Health.PASSING);
        }
    }

    private static String definition(String type, int port) {
        return "{\"" + type + "\": \"127.0.0.1:" + port + "\", \"Interval\": \"1m\", \"Timeout\": \"30s\"}";
    }
}
