package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Request;
import dev.grapevine.Response;
import dev.grapevine.Ring;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What runs in parallel, and what is shed when a handler gets more than it can serve. */
class RpcOverloadTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);
    private final Map<String, Integer> outcomes = new TreeMap<>();
    private Duration databaseFreeAt = Duration.ZERO;

    @BeforeEach
    void openRing() {
        cluster.awaitJoined();
        cluster.node(2).ring("m");
        cluster.runFor(Duration.ofSeconds(5));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private RpcMethod<String, String> method(int node) {
        return cluster.node(node).rpc().method("m", Codec.STRING, Codec.STRING);
    }

    private void respondAfter(long millis, Request<String, String> request) {
        cluster.after(Duration.ofMillis(millis), () -> request.respond(""));
    }

    /** Queues for a database that does one thing at a time. Returns the milliseconds until it is done. */
    private long useDatabase(long millis) {
        databaseFreeAt = Collections.max(List.of(databaseFreeAt, cluster.now())).plusMillis(millis);
        return databaseFreeAt.minus(cluster.now()).toMillis();
    }

    /** Sends requests at a steady rate, and counts those that end meanwhile. */
    private void offer(int perSecond, int seconds, IntFunction<CompletableFuture<?>> request) {
        outcomes.clear();
        for (int i = 0; i < perSecond * seconds; i++) {
            int index = i;
            cluster.after(
                    Duration.ofSeconds(i).dividedBy(perSecond),
                    () -> request.apply(index)
                            .whenComplete((response, error) -> outcomes.merge(describe(error), 1, Integer::sum)));
        }
        cluster.runFor(Duration.ofSeconds(seconds));
    }

    private static String describe(@Nullable Throwable error) {
        if (error == null) return "OK";
        return error.getCause() instanceof RpcException failure
                ? failure.reason().name()
                : error.toString();
    }

    private CompletableFuture<Response<String>> plain(int sender) {
        return method(sender).request("node-2", "", TIMEOUT);
    }

    /** Every case has a capacity of 20 requests a second. */
    @ParameterizedTest
    @CsvSource({
        "fixed limit, 0",
        "fixed limit, 1000",
        "parallel, 1",
        "mixed costs, 1",
        "database, 0",
        "database, 30",
        "blocking database, 1000",
        "mixed database, 0"
    })
    @Tag("slow")
    void goodputHoldsAtTenTimesCapacityAndNothingIsShedAfterwards(String handler, int keys) {
        int[] calls = {0};
        LongSupplier mixedMillis = () -> ++calls[0] % 10 == 0 ? 410 : 10;
        switch (handler) {
            case "fixed limit" -> method(2).onRequest(4, request -> respondAfter(200, request));
            case "parallel" -> method(2).onRequest(request -> respondAfter(50, request));
            case "mixed costs" -> method(2).onRequest(request -> respondAfter(mixedMillis.getAsLong(), request));
            case "database" -> method(2).onRequest(request -> respondAfter(useDatabase(50), request));
            case "mixed database" ->
                method(2).onRequest(request -> respondAfter(useDatabase(mixedMillis.getAsLong()), request));
            default ->
                method(2).onRequest(request -> {
                    cluster.runFor(Duration.ofMillis(useDatabase(50)));
                    request.respond("");
                });
        }
        IntFunction<CompletableFuture<?>> request =
                i -> keys == 0 ? plain(i % 2) : method(i % 2).requestOwner("k" + i % keys, "", TIMEOUT);

        offer(200, 8, request);
        offer(200, 10, request);
        assertThat(outcomes.get("OK")).as("%s", outcomes).isGreaterThan(180);
        assertThat(outcomes.get("BUSY")).as("%s", outcomes).isGreaterThan(1_500);

        offer(10, 4, request);
        offer(10, 4, request);
        assertThat(outcomes).containsOnlyKeys("OK");
    }

    @ParameterizedTest
    @CsvSource({"20, 200", "1000, 200", "1600, 30"})
    @Tag("slow")
    void aSlowHandlerThatScalesIsNotThrottled(int millis, int perSecond) {
        method(2).onRequest(request -> respondAfter(millis, request));
        offer(perSecond, 8, i -> plain(0));
        offer(perSecond, 4, i -> method(0).requestOwner("k" + i, "", TIMEOUT));
        assertThat(outcomes).containsOnlyKeys("OK");
    }

    @Test
    void aHandlerRecoversFromATimeWithoutResponses() {
        boolean[] isDown = {true};
        method(2).onRequest(request -> {
            if (!isDown[0]) respondAfter(100, request);
        });
        offer(100, 15, i -> plain(0));
        isDown[0] = false;
        offer(100, 5, i -> plain(0));
        offer(100, 2, i -> plain(0));
        assertThat(outcomes).containsOnlyKeys("OK");
    }

    @Test
    void mostRequestsAreShedOnArrival() {
        method(2).onRequest(1, request -> respondAfter(50, request));
        offer(200, 4, i -> plain(0));
        List<CompletableFuture<Response<String>>> burst =
                Stream.generate(() -> plain(0)).limit(100).toList();
        cluster.runFor(Duration.ofMillis(20));
        assertThat(burst)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .hasSizeGreaterThan(80);
    }

    @Test
    void aSenderThatBlocksAllThreadsHoldsUpNoOther() {
        List<String> started = new ArrayList<>();
        method(2).onRequest(request -> {
            started.add(request.sender());
            if (request.sender().equals("node-0")) cluster.runFor(Duration.ofMinutes(1));
            request.respond("");
        });
        offer(100, 1, i -> plain(0));
        assertThat(started).hasSize(64);
        assertThat(plain(1).join().member()).isEqualTo("node-2");
    }

    @Test
    void aKeyIsHeldUntilTheResponseTheFailureOrTheDeadline() {
        List<Request<String, String>> started = new ArrayList<>();
        method(2).onRequest(started::add);
        var first = method(0).requestOwner("a", "1");
        var second = method(0).requestOwner("a", "2");
        method(0).requestOwner("a", "3", TIMEOUT);
        method(0).requestOwner("a", "4");
        method(0).requestOwner("b", "other");
        cluster.runFor(Duration.ofMillis(100));
        assertThat(started).extracting(Request::value).containsExactly("1", "other");

        started.getFirst().respond("late");
        assertThat(first.join().value()).isEqualTo("late");
        started.getLast().fail(new IllegalStateException("out of stock"));
        assertThatThrownBy(second::join).hasMessageContaining("out of stock");
        assertThat(started.getLast().value()).isEqualTo("3");
        cluster.runFor(TIMEOUT);
        assertThat(started).extracting(Request::value).containsExactly("1", "other", "2", "3", "4");
    }

    @Test
    void theNextOwnerWaitsForALateResponse() {
        Ring next = cluster.node(1).ring("m");
        cluster.runFor(Duration.ofSeconds(5));
        Ring first = cluster.node(2).ring("m");
        String key = IntStream.range(0, 100)
                .mapToObj(i -> "k" + i)
                .filter(first::owns)
                .findFirst()
                .orElseThrow();
        method(2).onRequest(request -> respondAfter(2_000, request));
        var response = method(0).requestOwner(key, "");
        cluster.after(Duration.ofMillis(100), cluster.node(2)::leave);
        cluster.runFor(Duration.ofMillis(1_900));
        assertThat(next.owns(key)).isFalse();
        assertThat(response.join().member()).isEqualTo("node-2");
        cluster.eventually("the key moves", TIMEOUT, () -> next.owns(key));
    }

    @Test
    void nothingIsShedAfterOneRequestHasHungForMinutes() {
        int[] calls = {0};
        method(2).onRequest(1, request -> {
            cluster.runFor(Duration.ofMillis(++calls[0] == 20 ? 200_000 : 1));
            request.respond("");
        });
        offer(1, 222, i -> plain(0));

        offer(5, 4, i -> CompletableFuture.allOf(plain(0), plain(0)));

        assertThat(outcomes).containsOnlyKeys("OK");
    }

    @Test
    void onlyABusyChannelUsesTcp() {
        method(2).onRequest(request -> request.respond(""));
        LongSupplier tcpBytes = () -> cluster.node(0).metrics().getOrDefault("tcp_bytes_out", 0L);
        long before = tcpBytes.getAsLong();
        offer(200, 1, i -> plain(0));
        assertThat(tcpBytes.getAsLong()).isEqualTo(before);
        offer(500, 1, i -> plain(0));
        assertThat(tcpBytes.getAsLong()).isGreaterThan(before + 10_000);
        assertThat(outcomes).containsOnlyKeys("OK");
    }

    @Test
    void aChannelThatWasBusyStaysOnTcpUntilItPauses() {
        method(2).onRequest(request -> request.respond(""));
        LongSupplier tcpBytes = () -> cluster.node(0).metrics().getOrDefault("tcp_bytes_out", 0L);
        for (int i = 0; i < 100; i++) plain(0).join();
        cluster.runFor(Duration.ofSeconds(1));
        for (int i = 0; i < 5; i++) {
            long before = tcpBytes.getAsLong();
            plain(0).join();
            assertThat(tcpBytes.getAsLong()).isGreaterThan(before);
            cluster.runFor(Duration.ofSeconds(1));
        }
        cluster.runFor(Duration.ofSeconds(2));
        long before = tcpBytes.getAsLong();
        plain(0).join();
        assertThat(tcpBytes.getAsLong()).isEqualTo(before);
    }
}
