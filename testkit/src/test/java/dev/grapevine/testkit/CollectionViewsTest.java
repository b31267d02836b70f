package dev.grapevine.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeState;
import dev.grapevine.ORSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the views of collections count, decode and keep. */
class CollectionViewsTest {
    private static final long HEAP_BYTES = 16 << 20;

    private record Text(String text) {}

    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(2, 1);

    private int decoded;
    private final Codec<Text> counting = Codec.of(value -> value.text().getBytes(UTF_8), bytes -> {
        decoded++;
        return new Text(new String(bytes, UTF_8));
    });
    private Grapevine node;
    private Grapevine other;

    @BeforeEach
    void join() {
        cluster.settings(index -> Grapevine.builder("n" + index).heapBytes(HEAP_BYTES));
        cluster.awaitJoined();
        node = cluster.node(0);
        other = cluster.node(1);
        node.state()
                .counter("first write, which is not accepted at once")
                .add(1)
                .join();
    }

    private void settle() {
        cluster.runFor(Duration.ofSeconds(2));
    }

    private LwwMap<Text> keeping() {
        return node.state().lwwMap("m", counting.immutable());
    }

    private static LwwMap<String> strings(Grapevine node) {
        return node.state().lwwMap("m", Codec.STRING);
    }

    @Test
    void sizesAndKeysFollowAllWritesAndDecodeNothing() {
        LwwMap<Text> map = node.state().lwwMap("m", counting);
        MultiValueMap<Text> siblings = node.state().multiValueMap("m", counting);
        NodeState<Text> own = node.state().nodeState(counting);
        ORSet<Text> set = node.state().set("m", counting);
        List<Set<String>> views = List.of(map.keys(), siblings.keys(), own.keys(node.name()));
        Text text = new Text("v");
        for (String key : List.of("stays", "expires", "removed", "stays")) {
            Duration timeToLive = Duration.ofSeconds(key.equals("expires") ? 1 : 100);
            map.put(key, text, timeToLive);
            siblings.put(key, text, timeToLive);
            own.put(key, text, timeToLive);
            set.add(new Text(key), timeToLive);
        }
        for (String key : List.of("removed", "never there")) {
            map.remove(key);
            siblings.remove(key);
            own.remove(key);
            set.remove(new Text(key));
        }
        decoded = 0;
        for (Set<String> expected : List.of(Set.of("stays", "expires"), Set.of("stays"))) {
            for (Set<String> keys : views) {
                assertThat(keys.size()).isEqualTo(expected.size());
                assertThat(List.copyOf(keys)).containsExactlyInAnyOrderElementsOf(expected);
                assertThat(List.of(keys.contains("stays"), keys.contains("removed")))
                        .containsExactly(true, false);
            }
            assertThat(set.asSet().size()).isEqualTo(expected.size());
            settle();
        }
        assertThat(decoded).isZero();
    }

    @Test
    void aKeyThatIsWrittenDuringAPassComesOnce() {
        strings(node).putAll(Map.of("a", "1", "b", "1")).join();
        strings(node).putAll(Map.of("a", "not applied yet", "c", "1"));
        List<String> visited = new ArrayList<>();
        for (String key : strings(node).keys()) {
            visited.add(key);
            strings(node).put(key, "2");
        }
        assertThat(visited).containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void aValueThatCannotBeDecodedCountsAndBreaksNoCopy() {
        strings(node).putAll(Map.of("bad", "seven", "good", "7")).join();
        Map<String, Long> view = node.state().lwwMap("m", Codec.LONG).asMap();
        assertThat(view.size()).isEqualTo(2);
        assertThat(view.containsKey("bad")).isTrue();
        assertThat(view.getOrDefault("bad", 0L)).isZero();
        assertThat(List.of(Map.copyOf(view), new HashMap<>(view), new TreeMap<>(view)))
                .containsOnly(Map.of("good", 7L));
        assertThat(view.values().stream().toList()).containsExactly(7L);
        assertThat(view.entrySet().parallelStream().toArray()).containsExactly(Map.entry("good", 7L));
        assertThat(view.values().toArray(Long[]::new)).containsExactly(7L);
        assertThat(view.equals(Map.of("good", 7L, "other", 8L))).isFalse();
    }

    @Test
    void anImmutableValueIsDecodedOnceForAllViewsUntilItChanges() {
        for (String value : List.of("first", "second", "large".repeat(1_000))) {
            strings(other).put("k", value);
            settle();
            decoded = 0;
            for (int i = 0; i < 3; i++) {
                assertThat(keeping().get("k")).contains(new Text(value));
                assertThat(keeping().asMap().values()).containsExactly(new Text(value));
                // Another type, and a codec that equals no other.
                int length = i;
                Codec<Integer> once = Codec.of(number -> new byte[0], bytes -> length);
                assertThat(node.state().lwwMap("m", once.immutable()).get("k")).contains(length);
            }
            assertThat(decoded).isEqualTo(1);
        }
        strings(node).put("k", "own");
        assertThat(keeping().get("k")).contains(new Text("own"));
        strings(node).remove("k").join();
        assertThat(keeping().get("k")).isEmpty();
    }

    @Test
    void aPassOverMoreThanFitsFindsSomeValuesKept() {
        int entries = 100;
        String value = "x".repeat((int) (HEAP_BYTES / 8 / 2 / 80)); // of which 80 fit
        for (int i = 0; i < entries; i++) strings(node).put("k" + i, value).join();
        for (int pass = 0; pass < 5; pass++) {
            decoded = 0;
            assertThat(List.copyOf(keeping().asMap().values())).hasSize(entries);
        }
        assertThat(decoded).isBetween(20, 60);
    }
}
