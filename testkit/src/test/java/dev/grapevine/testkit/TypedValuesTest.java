package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.testing.MapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import dev.grapevine.Codec;
import dev.grapevine.DecodingException;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcException;
import dev.grapevine.TypedMap;
import dev.grapevine.TypedMultiValueMap;
import dev.grapevine.TypedNodeState;
import dev.grapevine.TypedSet;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import junit.framework.TestResult;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TypedValuesTest {
    private static final Codec<List<String>> LIST = Codec.of(
            list -> String.join(",", list).getBytes(StandardCharsets.UTF_8),
            bytes -> new ArrayList<>(List.of(new String(bytes, StandardCharsets.UTF_8).split(","))));

    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(2, 1);

    private final List<DecodingException> failures = new ArrayList<>();
    private final List<Object> received = new ArrayList<>();
    private Grapevine writer;
    private Grapevine reader;

    @BeforeEach
    void join() {
        cluster.awaitJoined();
        writer = cluster.node(0);
        reader = cluster.node(1);
        reader.onDecodingFailure(failures::add);
    }

    private void assertReported(String collection, String key, Object... expectedByListener) {
        cluster.runFor(Duration.ofSeconds(2));
        assertThat(failures)
                .extracting(failure -> List.of(failure.collection(), failure.key(), failure.origin()))
                .containsExactly(List.of(collection, key, writer.name()));
        assertThat(received).containsExactly(expectedByListener);
        assertThat(reader.metrics()).containsEntry("decoding_failures", 1L);
    }

    @Test
    void typedValuesExpire() {
        Duration ttl = Duration.ofSeconds(5);
        TypedMultiValueMap<Long> siblings = writer.state().multiValueMap("m", Codec.LONG);
        siblings.put("with a context", 7L, siblings.get("with a context"), ttl);
        siblings.put("k", 7L, ttl);
        writer.state().lwwMap("m", Codec.LONG).put("k", 7L, ttl);
        writer.state().nodeState("load/", Codec.LONG).put("k", 7L, ttl);
        cluster.runFor(Duration.ofSeconds(2));
        assertThat(reader.state().status().size()).isEqualTo(4);
        reader.state().lwwMap("m", Codec.LONG).listen("", received::add);
        reader.state().nodeState("load/", Codec.LONG).listen(received::add);
        cluster.runFor(ttl);
        assertThat(reader.state().status().size()).isZero();
        assertThat(received)
                .containsExactlyInAnyOrder(
                        new TypedMap.Change<>("k", null, true),
                        new TypedNodeState.Change<>(writer.name(), "k", null, true));
    }

    @Test
    void theWriterReadsADecodedCopy() {
        TypedMap<List<String>> map = writer.state().lwwMap("m", LIST);
        List<String> value = new ArrayList<>(List.of("a,b"));
        map.put("k", value).join();
        value.clear();
        map.get("k").orElseThrow().clear();
        assertThat(map.get("k")).contains(List.of("a", "b"));
    }

    @Test
    void anUndecodableEntryBreaksNeitherTheListenerNorOtherKeys() {
        TypedMap<Long> map = reader.state().lwwMap("m", Codec.LONG);
        map.listen("", received::add);
        writer.state().lwwMap("m").put("bad", "seven");
        writer.state().lwwMap("m", Codec.LONG).put("good", 7L);
        assertReported("m", "bad", new TypedMap.Change<>("good", 7L, false));
        assertThatThrownBy(() -> map.get("bad"))
                .isInstanceOf(DecodingException.class)
                .hasMessageContainingAll("\"bad\"", writer.name());
        assertThat(map.asMap()).isEqualTo(Map.of("good", 7L));
        assertThat(map.asMap().get("x".repeat(1_000))).isNull();
        assertThat(map.keys()).containsExactly("bad", "good");
    }

    @Test
    void anUndecodableSiblingIsNotLostInAMerge() {
        TypedMultiValueMap<Long> map = reader.state().multiValueMap("m", Codec.LONG);
        map.put("k", 1L);
        writer.state().multiValueMap("m").put("k", "two");
        cluster.runFor(Duration.ofSeconds(2));
        assertThatThrownBy(() -> map.get("k")).isInstanceOf(DecodingException.class);
        assertReported("m", "k");

        map.put("k", 3L).join();
        map.put("k", 4L, map.get("k")).join();
        assertThat(map.asMap()).isEqualTo(Map.of("k", List.of(4L)));
    }

    @Test
    void nodeStateIsTypedByPrefix() {
        TypedNodeState<Long> load = reader.state().nodeState("load/", Codec.LONG);
        load.listen(received::add);
        writer.state().nodeState().put("role", "web");
        writer.state().nodeState().put("load/bad", "high");
        writer.state().nodeState("load/", Codec.LONG).putAll(Map.of("cpu", 7L));
        assertReported(writer.name(), "load/bad", new TypedNodeState.Change<>(writer.name(), "cpu", 7L, false));
        assertThat(load.asMap(writer.name())).isEqualTo(Map.of("cpu", 7L));
    }

    @Test
    void aSetHoldsTextAndBinaryElements() {
        TypedSet<Long> numbers = reader.state().set("s", Codec.LONG);
        numbers.listen(received::add);
        writer.state().set("s").add("bad");
        writer.state().set("s").add("7");
        assertReported("s", "bad", new TypedSet.Change<>(7L, true));
        assertThat(numbers.elements()).containsExactly(7L);

        TypedSet<byte[]> binary = writer.state().set("b", Codec.BYTES);
        byte[] longest = new byte[190];
        Arrays.fill(longest, (byte) 0xFF);
        byte[][] elements = {{}, {1, 'A', 'Q'}, {1}, {'a'}, longest};
        for (byte[] element : elements) binary.add(element).join();
        assertThat(binary.elements()).containsExactlyInAnyOrder(elements);
        binary.remove(longest).join();
        assertThat(binary.contains(longest)).isFalse();
    }

    @Test
    void anUndecodableMessageIsSkipped() {
        reader.topic("t", Codec.LONG).subscribe(message -> received.add(message.value()));
        writer.topic("t").publish("bad");
        writer.topic("t", Codec.LONG).publish(7L);
        assertReported("t", "1", 7L);
    }

    @Test
    void anUndecodableRequestOrResponseFailsOnlyItsCall() {
        reader.rpc().method("twice", Codec.LONG, Codec.STRING).onRequest(number -> number + "+" + number);
        assertThatThrownBy(() ->
                        writer.rpc().request(reader.name(), "twice", "bad").join())
                .hasCauseInstanceOf(RpcException.class)
                .hasMessageContaining("cannot decode");
        assertThatThrownBy(() -> writer.rpc()
                        .method("twice", Codec.LONG, Codec.LONG)
                        .request(reader.name(), 1L)
                        .join())
                .hasCauseInstanceOf(DecodingException.class)
                .hasMessageContaining(reader.name());
        assertThat(writer.rpc()
                        .method("twice", Codec.LONG, Codec.STRING)
                        .request(reader.name(), 1L)
                        .join())
                .isEqualTo("1+1");
        assertReported("twice", "");
    }

    @Test
    void aCodecThatThrowsFailsTheCallAndWritesNothing() {
        TypedMap<String> map = writer.state().lwwMap("m", Codec.STRING);
        assertThatThrownBy(() -> map.putAll(new TreeMap<>(Map.of("a", "fine", "b", "\uD800"))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("codec of map \"m\"", "key \"b\"");
        Codec<Long> writeOnly = Codec.of(value -> new byte[0], bytes -> Long.valueOf(bytes[0]));
        assertThatThrownBy(() -> writer.state().lwwMap("m", writeOnly).put("c", 1L))
                .hasMessageContaining("its own encoding");
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(map.keys()).isEmpty();
    }

    @Test
    void theResultOfPutAllStandsForAllItsWrites() {
        Map<String, Long> values = new HashMap<>();
        writer.state()
                .lwwMap("m", Codec.LONG)
                .putAll(values)
                .join()
                .replicatedToAll()
                .join();
        for (long i = 0; i < 5_000; i++) values.put("k" + i, i);
        writer.state()
                .lwwMap("m", Codec.LONG)
                .putAll(values)
                .join()
                .replicatedToAll()
                .join();
        assertThat(reader.state().lwwMap("m", Codec.LONG).asMap()).isEqualTo(values);
    }

    @Test
    void theMapViewPassesGuavasSuite() {
        TestStringMapGenerator generator = new TestStringMapGenerator() {
            private int maps;

            @Override
            protected Map<String, String> create(Map.Entry<String, String>[] entries) {
                TypedMap<String> map = writer.state().lwwMap("m" + maps++, Codec.STRING);
                for (Map.Entry<String, String> entry : entries)
                    map.put(entry.getKey(), entry.getValue()).join();
                return map.asMap();
            }
        };
        TestResult result = new TestResult();
        MapTestSuiteBuilder.using(generator)
                .named("asMap")
                .withFeatures(CollectionSize.ANY, MapFeature.ALLOWS_ANY_NULL_QUERIES)
                .createTestSuite()
                .run(result);
        assertThat(Collections.list(result.errors())).isEmpty();
        assertThat(Collections.list(result.failures())).isEmpty();
        assertThat(result.runCount()).isGreaterThan(500);
    }
}
