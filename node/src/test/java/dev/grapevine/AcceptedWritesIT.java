package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.runtime.ExtensionHost;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Writes that are acknowledged on the caller's thread, before the event loop has taken them. */
@Timeout(60)
class AcceptedWritesIT {
    private final List<Grapevine> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(Grapevine::kill);
    }

    /** Starts a node, with the first write behind it. */
    private Grapevine start(Grapevine.Builder builder) {
        if (!nodes.isEmpty()) builder.seeds("127.0.0.1:" + nodes.getFirst().port());
        Grapevine node = builder.bind("127.0.0.1:0").start();
        nodes.add(node);
        for (Grapevine each : nodes) each.awaitMembers(nodes.size());
        node.state().counter("c").add(0).join();
        return node;
    }

    private static LwwMap<String> map(Grapevine node) {
        return node.state().lwwMap("m", Codec.STRING);
    }

    private static <T> T whileLoopIsBlocked(Grapevine node, Supplier<T> action) throws ReflectiveOperationException {
        return ExtensionHost.of(node)
                .driver()
                .read(() -> CompletableFuture.supplyAsync(action, task -> new Thread(task).start())
                        .orTimeout(20, TimeUnit.SECONDS)
                        .join());
    }

    @Test
    void theyCompleteAndAreReadWithoutTheEventLoopAndThenReplicate() throws Exception {
        Grapevine a = start(Grapevine.builder("a"));
        Grapevine b = start(Grapevine.builder("b"));
        map(a).put("gone", "v").join().replicatedToAll().join();
        Consumer<Grapevine> check = node -> {
            assertThat(map(node).asMap()).isEqualTo(Map.of("k", "4999"));
            assertThat(node.state().counter("c").value()).isEqualTo(5_000 + (3L << 40));
            assertThat(node.state().set("s", Codec.STRING).elements()).containsExactly("x");
        };

        whileLoopIsBlocked(a, () -> {
                    int size = a.state().status().size();
                    for (int i = 0; i < 5_000; i++) {
                        map(a).put("k", "" + i).join();
                        a.state().counter("c").add(1).join();
                    }
                    for (int i = 0; i < 3; i++)
                        a.state().counter("c").add(1L << 40).join();
                    a.state().set("s", Codec.STRING).add("x").join();
                    WriteResult last = map(a).remove("gone").join();
                    check.accept(a);
                    assertThat(a.state().status().size()).isEqualTo(size + 1);
                    return last.replicatedToAll();
                })
                .join();

        nodes.forEach(check);
        assertThat(b.state().status().sentBytes() + a.state().status().sentBytes())
                .as("they were coalesced")
                .isLessThan(10_000);
    }

    @Test
    void beyondTheCreditTheyWaitAndKeepTheirOrder() throws Exception {
        Grapevine a = start(Grapevine.builder("a"));
        whileLoopIsBlocked(a, () -> {
                    assertThat(map(a).put("k", "first")).isDone();
                    assertThat(map(a).put("k", "x".repeat(4 << 20))).isNotDone();
                    return map(a).put("k", "last");
                })
                .join();
        assertThat(map(a).get("k")).contains("last");
    }

    @Test
    void aCounterIsExactWhileItsBatchesAreApplied() {
        PNCounter counter = start(Grapevine.builder("a")).state().counter("c");
        for (int i = 1; i <= 20_000; i++) {
            counter.add(1).join();
            assertThat(counter.value()).isEqualTo(i);
        }
    }

    @Test
    void aSizeIsExactWhileItsBatchesAreApplied() {
        LwwMap<String> map = map(start(Grapevine.builder("a")));
        for (int i = 1; i <= 10_000; i++) {
            map.put("k" + i, "v").join();
            map.put("k" + (i / 2 + 1), "again").join();
            if (i > 1) map.remove("passing" + (i - 1)).join();
            map.put("passing" + i, "v").join();
            assertThat(map.asMap().size()).isEqualTo(i + 1);
        }
    }

    @Test
    void aMultiValueReadHasTheContextOfAnAcceptedWrite() {
        MultiValueMap<String> map = start(Grapevine.builder("a")).state().multiValueMap("m", Codec.STRING);
        for (int i = 0; i < 200; i++) {
            map.put("k", "blind").join();
            map.put("k", "merged", map.get("k")).join();
            assertThat(map.get("k").values()).containsExactly("merged");
        }
    }

    @Test
    void aFlushIncludesThem(@TempDir Path directory) throws Exception {
        Grapevine a = start(Grapevine.builder("a").dataDirectory(directory));
        a.state().flush().join();
        whileLoopIsBlocked(a, () -> {
                    map(a).put("k", "accepted").join();
                    CompletableFuture<Void> flushed = a.state().flush();
                    assertThatThrownBy(() -> flushed.get(100, TimeUnit.MILLISECONDS))
                            .isInstanceOf(TimeoutException.class);
                    return flushed;
                })
                .join();
        assertThat(directory.resolve("entries/log"))
                .content(StandardCharsets.ISO_8859_1)
                .contains("accepted");
    }

    @Test
    void allThatALeavingNodeAcceptsSurvive() {
        Grapevine a = start(Grapevine.builder("a"));
        Grapevine b = start(Grapevine.builder("b"));
        PNCounter counter = b.state().counter("c");
        long accepted = 0;
        CompletableFuture<Void> closed = CompletableFuture.runAsync(b::close, task -> new Thread(task).start());
        while (counter.add(1).handle((write, error) -> error == null).join()) accepted++;
        closed.join();
        assertThat(a.state().counter("c").value()).isEqualTo(accepted);
    }
}
