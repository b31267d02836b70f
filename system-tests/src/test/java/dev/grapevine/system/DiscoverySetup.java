package dev.grapevine.system;

import static org.awaitility.Awaitility.await;

import dev.grapevine.system.SpringProcess.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;

/** Three instances of a service and a load-balanced client, which find each other through one kind of registry. */
final class DiscoverySetup implements AutoCloseable {
    /** How long the client must have spared the dead instance. It sends 40 requests in each second. */
    private static final long QUIET_MILLIS = 8_000;

    /** @param isLowerBound whether the client was still sending requests when the observation ended */
    record Failover(long millis, boolean isLowerBound) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, isLowerBound ? "more than %.0f s" : "%.1f s", millis / 1e3);
        }
    }

    record Losses(List<Request> lost, int sent) {
        @Override
        public String toString() {
            return lost.size() + " of " + sent;
        }
    }

    private final SpringBuild build;
    private final List<String> properties;
    private final List<SpringProcess> started = new CopyOnWriteArrayList<>();
    private final List<SpringProcess> instances = new ArrayList<>();
    private SpringProcess client;
    private int killedPort = -1;

    DiscoverySetup(SpringBuild build, List<String> properties) {
        this.build = build;
        this.properties = properties;
    }

    private SpringProcess start(String mainClass) throws IOException {
        List<String> all = new ArrayList<>(properties);
        all.add("spring.cloud.loadbalancer.retry.enabled=false");
        started.add(build.start(mainClass, all));
        return started.getLast();
    }

    void startAll() throws IOException {
        instances.addAll(List.of(start("Orders"), start("Orders"), start("Orders")));
        instances.forEach(SpringProcess::awaitReady);
        client = start("Client").awaitReady();
        client.awaitRequestsTo(instances);
    }

    /** Returns, sorted, the microseconds from each eviction until the last instance had removed the entry. */
    List<Long> evict(int count) throws IOException, InterruptedException {
        List<Long> micros = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String product = "product" + i;
            for (SpringProcess instance : instances) instance.send("GET", "/prices/" + product);
            long start = Long.parseLong(instances.get(i % instances.size()).send("POST", "/prices/" + product));
            long last = 0;
            for (SpringProcess instance : instances) {
                Matcher eviction = instance.process().awaitOutput("^evicted " + product + " at (\\d+)");
                last = Math.max(last, Long.parseLong(eviction.group(1)));
            }
            micros.add(last - start);
        }
        return micros.stream().sorted().toList();
    }

    /** Kills an instance, and returns the time until the client's last request to it. */
    Failover kill(Duration limit) {
        SpringProcess victim = instances.removeLast();
        killedPort = victim.port();
        long killed = System.currentTimeMillis();
        victim.close();
        await().forever()
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> isQuiet(killed) || System.currentTimeMillis() - killed > limit.toMillis());
        return new Failover(lastRequestToVictim(killed) - killed, !isQuiet(killed));
    }

    private boolean isQuiet(long killed) {
        return !client.requestsSince(lastRequestToVictim(killed) + QUIET_MILLIS).isEmpty();
    }

    private long lastRequestToVictim(long killed) {
        return client.requestsSince(killed).stream()
                .filter(request -> request.port() == killedPort)
                .mapToLong(Request::epochMillis)
                .max()
                .orElse(killed);
    }

    /**
     * Replaces the killed instance, and then all three as Kubernetes does: an old one gets SIGTERM when its successor is
     * ready. Requests to the killed instance do not count.
     */
    Losses restart() throws IOException, InterruptedException {
        instances.add(start("Orders").awaitReady());
        long start = System.currentTimeMillis();
        for (int i = 0; i < instances.size(); i++)
            instances.set(i, start("Orders").awaitReady()).stopGracefully();
        long end = System.currentTimeMillis() + 5_000;
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> !client.requestsSince(end + 1_000).isEmpty());
        List<Request> requests = client.requestsSince(start).stream()
                .filter(request -> request.epochMillis() < end && request.port() != killedPort)
                .toList();
        return new Losses(requests.stream().filter(Request::isLost).toList(), requests.size());
    }

    @Override
    public void close() {
        started.forEach(SpringProcess::close);
    }
}
