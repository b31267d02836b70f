package dev.grapevine.inspect.redis;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.Distribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/**
 * Runs {@code inspect redis --join} among real servers, half of them replicas, and checks that the cluster is not
 * affected: no suspicion, no broken link, no log line for operators, and no entry left behind. Prints the observer's
 * CPU time and memory. Needs Linux.
 *
 * <pre>
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=RedisSoakIT \
 *     -Dfailsafe.failIfNoSpecifiedTests=false -Dredis.seconds=3600 -Dredis.servers=6
 * </pre>
 */
@Tag("long")
class RedisSoakIT {
    private static final Duration DURATION = Duration.ofSeconds(Integer.getInteger("redis.seconds", 3_600));
    private static final int MASTERS = Integer.getInteger("redis.servers", 6) / 2;
    private static final String NODE_TIMEOUT_MILLIS = System.getProperty("redis.nodeTimeout", "15000");
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

    /** Notices and warnings, and debug lines about failures or broken links. */
    private static final Pattern NOTEWORTHY = Pattern.compile(" [*#] |fail|FAIL|not reachable|I/O error");

    @Test
    void theServersDoNotNoticeAnObserver(@TempDir Path folder) throws Exception {
        try (RedisServers fixture = new RedisServers(
                "redis-server", "--cluster-node-timeout", NODE_TIMEOUT_MILLIS, "--loglevel", "debug")) {
            List<Jedis> servers = new ArrayList<>(fixture.cluster(MASTERS));
            for (Jedis master : List.copyOf(servers)) servers.add(fixture.replicate(master));
            awaitHealthy(servers, servers.size());
            String seed = RedisServers.addressOf(servers.getFirst()).toString();
            Path errors = folder.resolve("errors");
            Process observer = Distribution.process(
                            "inspect", "redis", seed, "--join", "--yes", "--bind", "127.0.0.1:0", "--json")
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(errors.toFile())
                    .start();
            try {
                awaitHealthy(servers, servers.size() + 1);
                Map<Jedis, Long> startupLines = new HashMap<>();
                for (Jedis server : servers)
                    startupLines.put(server, fixture.log(server).lines().count());

                soak(servers, observer);

                for (Jedis server : servers)
                    assertThat(fixture.log(server)
                                    .lines()
                                    .skip(startupLines.get(server))
                                    .filter(NOTEWORTHY.asPredicate()))
                            .as("log of %s", RedisServers.addressOf(server))
                            .isEmpty();
                assertClusterCheckPasses(seed);
                observer.destroy();
                observer.waitFor();
                assertThat(errors).isEmptyFile();
                assertHealthy(servers, servers.size());
            } finally {
                observer.destroyForcibly();
            }
        }
    }

    private static void soak(List<Jedis> servers, Process observer) throws Exception {
        Duration cpuBefore = observer.info().totalCpuDuration().orElseThrow();
        long checks = Math.max(1, DURATION.dividedBy(CHECK_INTERVAL));
        for (int i = 0; i < checks; i++) {
            Thread.sleep(CHECK_INTERVAL);
            assertHealthy(servers, servers.size() + 1);
        }
        Duration cpu = observer.info().totalCpuDuration().orElseThrow().minus(cpuBefore);
        System.out.printf(
                "%d servers for %d s: the observer used %.2f %% of a core and %d MiB%n",
                servers.size(),
                CHECK_INTERVAL.toSeconds() * checks,
                100.0 * cpu.toMillis() / (CHECK_INTERVAL.toMillis() * checks),
                residentMib(observer));
    }

    /** Waits until the cluster has been healthy for five seconds, so that the handshakes are over. */
    private static void awaitHealthy(List<Jedis> servers, int nodes) {
        within(Duration.ofMinutes(2)).during(Duration.ofSeconds(5)).untilAsserted(() -> assertHealthy(servers, nodes));
    }

    private static void assertHealthy(List<Jedis> servers, int nodes) {
        for (Jedis server : servers) {
            assertThat(server.clusterInfo()).contains("cluster_state:ok");
            assertThat(server.clusterNodes())
                    .hasLineCount(nodes)
                    .doesNotContain("fail", "handshake", "noaddr", "disconnected");
        }
    }

    private static void assertClusterCheckPasses(String seed) throws Exception {
        Process check = new ProcessBuilder("redis-cli", "--cluster", "check", seed)
                .redirectErrorStream(true)
                .start();
        String output = String.join("\n", check.inputReader().lines().toList());
        assertThat(check.waitFor()).as(output).isZero();
        assertThat(output).doesNotContain("WARNING", "ERR");
    }

    private static long residentMib(Process process) throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc", String.valueOf(process.pid()), "status")))
            if (line.startsWith("VmRSS:")) return Long.parseLong(line.replaceAll("\\D", "")) / 1024;
        throw new IOException("no VmRSS for process " + process.pid());
    }
}
