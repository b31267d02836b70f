package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What every {@link Arbiter} must do. */
final class ArbiterContract {
    private static final int WRITERS = 4;
    private static final int KEYS = 100;
    private static final Duration RECOVERY = Duration.ofSeconds(30);

    private ArbiterContract() {}

    static void assertAnyKeyHasItsOwnRecord(Arbiter arbiter) throws Exception {
        String longest = "\"\\' ".repeat(500);
        List<String> keys = new ArrayList<>(List.of("a/b", "a/B", "a-b", "a/b ", "/", "../?%\0\n", "店/注文"));
        for (int length : List.of(300, 301, 3_000)) keys.add("x".repeat(length));
        for (String key : keys) {
            assertThat(arbiter.read(key)).as(key).isEmpty();
            assertThat(arbiter.compareAndSet(key, "missing", "no")).isFalse();
            assertThat(arbiter.compareAndSet(key, null, "first")).isTrue();
            assertThat(arbiter.compareAndSet(key, null, "nor")).isFalse();
            assertThat(arbiter.compareAndSet(key, "first", longest)).isTrue();
            assertThat(arbiter.compareAndSet(key, "first", "neither")).isFalse();
            assertThat(arbiter.read(key)).contains(longest);
        }
    }

    /** The first race is for the creation of the record. */
    static void assertEachRaceHasOneWinner(Supplier<Arbiter> clients) throws Exception {
        List<Arbiter> writers = Stream.generate(clients).limit(WRITERS).toList();
        CyclicBarrier start = new CyclicBarrier(WRITERS);
        String current = null;
        try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
            for (int round = 0; round < 15; round++) {
                String expected = current;
                Map<String, Future<Boolean>> attempts = new LinkedHashMap<>();
                for (Arbiter writer : writers) {
                    String value = round + " by " + attempts.size();
                    attempts.put(value, threads.submit(() -> {
                        start.await();
                        return writer.compareAndSet("race", expected, value);
                    }));
                }
                List<String> winners = new ArrayList<>();
                for (var attempt : attempts.entrySet()) if (attempt.getValue().get()) winners.add(attempt.getKey());
                current = writers.getFirst().read("race").orElseThrow();
                assertThat(winners).containsExactly(current);
            }
        }
    }

    /** Starts and ends nodes that have the arbiter, and a seed provider. */
    interface Platform {
        Grapevine.Builder schedule(int index) throws Exception;

        default void delete(int index) throws Exception {}
    }

    /** Two of three nodes are killed, and later a stranger replaces the last. */
    static void assertARingOutlivesItsMembers(Platform platform) throws Exception {
        List<Grapevine> nodes = new ArrayList<>();
        try {
            List<Ring> rings = new ArrayList<>();
            for (int i = 0; i < 3; i++) rings.add(open(platform, nodes));
            List<Long> first = awaitTokens(rings, Duration.ofMinutes(1));

            nodes.get(0).kill();
            nodes.get(1).kill();
            List<Long> second = awaitTokens(rings.subList(2, 3), RECOVERY);

            platform.delete(0);
            platform.delete(1);
            await().atMost(RECOVERY)
                    .untilAsserted(() ->
                            assertThat(nodes.get(2).members()).noneMatch(member -> member.status() == Status.FAILED));

            nodes.get(2).kill();
            platform.delete(2);
            List<Long> third = awaitTokens(List.of(open(platform, nodes)), Duration.ofMinutes(1));

            for (int key = 0; key < KEYS; key++)
                assertThat(second.get(key))
                        .isGreaterThanOrEqualTo(first.get(key))
                        .isLessThan(third.get(key));
        } finally {
            nodes.forEach(Grapevine::kill);
        }
    }

    private static Ring open(Platform platform, List<Grapevine> nodes) throws Exception {
        nodes.add(platform.schedule(nodes.size())
                .tags(Map.of("host", "m" + nodes.size()))
                .start());
        return nodes.getLast().ring("jobs", RingOptions.exclusive());
    }

    /** Waits until the rings share all keys among them, and returns the fencing token of each. */
    private static List<Long> awaitTokens(List<Ring> rings, Duration timeout) {
        List<String> keys =
                IntStream.range(0, KEYS).mapToObj(key -> "job-" + key).toList();
        List<Long> tokens = new ArrayList<>();
        await().atMost(timeout).untilAsserted(() -> {
            for (Ring ring : rings)
                assertThat(keys).as("%s", ring.unavailableReason()).anyMatch(ring::owns);
            tokens.clear();
            for (String key : keys)
                for (Ring ring : rings) ring.fencingToken(key).ifPresent(tokens::add);
            assertThat(tokens).hasSize(KEYS);
        });
        return tokens;
    }
}
