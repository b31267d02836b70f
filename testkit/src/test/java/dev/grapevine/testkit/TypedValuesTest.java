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
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeState;
import dev.grapevine.ORSet;
import dev.grapevine.Query;
import dev.grapevine.Response;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.Topic;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import junit.framework.TestResult;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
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

    private void assertReported(String collection, @Nullable String key, Object... expectedByListener) {
        cluster.runFor(Duration.ofSeconds(2));
        assertThat(failures)
                .extracting(failure -> List.of(failure.collection(), failure.key(), failure.origin()))
                .containsExactly(List.of(collection, Optional.ofNullable(key), Optional.of(writer.name())));
        assertThat(received).containsExactly(expectedByListener);
        assertThat(reader.metrics()).containsEntry("decoding_failures", 1L);
    }

    @Test
    void typedValuesExpire() {
        Duration ttl = Duration.ofSeconds(5);
        MultiValueMap<Long> siblings = writer.state().multiValueMap("m", Codec.LONG);
        siblings.put("with a context", 7L, siblings.get("with a context"), ttl);
        siblings.put("k", 7L, ttl);
        writer.state().lwwMap("m", Codec.LONG).put("k", 7L, ttl);
        writer.state().nodeState("load/", Codec.LONG).put("k", 7L, ttl);
        cluster.runFor(Duration.ofSeconds(2));
        assertThat(reader.state().status().size()).isEqualTo(4);
        reader.state().lwwMap("m", Codec.LONG).onChange(received::add);
        reader.state().nodeState("load/", Codec.LONG).onChange(received::add);
        cluster.runFor(ttl);
        assertThat(reader.state().status().size()).isZero();
        assertThat(received)
                .containsExactlyInAnyOrder(
                        new LwwMap.Change<>("k", null, true), new NodeState.Change<>(writer.name(), "k", null, true));
    }

    @Test
    void theWriterReadsADecodedCopy() {
        LwwMap<List<String>> map = writer.state().lwwMap("m", LIST);
        List<String> value = new ArrayList<>(List.of("a,b"));
        map.put("k", value).join();
        value.clear();
        map.get("k").orElseThrow().clear();
        assertThat(map.get("k")).contains(List.of("a", "b"));
    }

    @Test
    void anUndecodableEntryBreaksNeitherTheListenerNorOtherKeys() {
        LwwMap<Long> map = reader.state().lwwMap("m", Codec.LONG);
        map.onChange(received::add);
        writer.state().lwwMap("m", Codec.STRING).put("bad", "seven");
        writer.state().lwwMap("m", Codec.LONG).put("good", 7L);
        assertReported("m", "bad", new LwwMap.Change<>("good", 7L, false));
        assertThatThrownBy(() -> map.get("bad"))
                .isInstanceOf(DecodingException.class)
                .hasMessageContainingAll("\"bad\"", writer.name());
        assertThat(Map.copyOf(map.asMap())).isEqualTo(Map.of("good", 7L));
        assertThat(map.asMap().get("x".repeat(1_000))).isNull();
        assertThat(map.keys()).containsExactlyInAnyOrder("bad", "good");
    }

    @Test
    void anUndecodableSiblingIsNotLostInAMerge() {
        MultiValueMap<Long> map = reader.state().multiValueMap("m", Codec.LONG);
        map.put("k", 1L);
        writer.state().multiValueMap("m", Codec.STRING).put("k", "two");
        cluster.runFor(Duration.ofSeconds(2));
        assertThatThrownBy(() -> map.get("k")).isInstanceOf(DecodingException.class);
        assertReported("m", "k");

        map.put("k", 3L).join();
        map.put("k", 4L, map.get("k")).join();
        assertThat(map.asMap()).isEqualTo(Map.of("k", List.of(4L)));
    }

    @Test
    void nodeStateIsTypedByPrefix() {
        NodeState<Long> load = reader.state().nodeState("load/", Codec.LONG);
        load.onChange(received::add);
        writer.state().nodeState(Codec.STRING).put("role", "web");
        writer.state().nodeState(Codec.STRING).put("load/bad", "high");
        writer.state().nodeState("load/", Codec.LONG).putAll(Map.of("cpu", 7L));
        assertReported(writer.name(), "load/bad", new NodeState.Change<>(writer.name(), "cpu", 7L, false));
        assertThat(Map.copyOf(load.asMap(writer.name()))).isEqualTo(Map.of("cpu", 7L));
    }

    @Test
    void aSetHoldsTextAndBinaryElements() {
        ORSet<Long> numbers = reader.state().set("s", Codec.LONG);
        numbers.onChange(received::add);
        writer.state().set("s", Codec.STRING).add("bad");
        writer.state().set("s", Codec.STRING).add("7");
        assertReported("s", "bad", new ORSet.Change<>(7L, true));
        assertThat(List.copyOf(numbers.elements())).containsExactly(7L);

        ORSet<byte[]> binary = writer.state().set("b", Codec.BYTES);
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
        reader.topic("t", Codec.LONG).onMessage(message -> received.add(message.value()));
        writer.topic("t", Codec.STRING).publish("bad");
        writer.topic("t", Codec.LONG).publish(7L);
        assertReported("t", "1", 7L);
    }

    @Test
    void anUndecodableRequestOrResponseFailsOnlyItsCall() {
        reader.rpc()
                .method("twice", Codec.LONG, Codec.STRING)
                .onRequest(request -> request.respond(request.value() + "+" + request.value()));
        assertThatThrownBy(() -> writer.rpc()
                        .method("twice", Codec.STRING, Codec.STRING)
                        .request(reader.name(), "bad")
                        .join())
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
                .isEqualTo(new Response<>(reader.name(), "1+1"));
        assertReported("twice", null);
    }

    @Test
    void aHandlerThatDoesNotRespondFailsTheCall() {
        reader.rpc().method("m", Codec.LONG, Codec.STRING).onRequest(request -> received.add(request.key()));
        assertThatThrownBy(writer.rpc().method("m", Codec.LONG, Codec.STRING).request(reader.name(), 1L)::join)
                .hasMessageContaining("did not respond in time");
        assertThat(received).containsExactly(Optional.empty());
    }

    @Test
    void aQuerySkipsWhatItCannotDecode() {
        writer.query("q", Codec.LONG, Codec.STRING).onRequest(request -> request.respond("bad"));
        Query<Long, Long> query = reader.query("q", Codec.LONG, Codec.LONG);
        query.onRequest(request -> request.respond(request.value() + 1));
        Query.Result<Long> result = query.send(1L).join();
        assertThat(result.responses()).containsExactly(new Response<>(reader.name(), 2L));
        assertThat(result.missing()).containsExactly(writer.name());
        assertReported("q", null);

        assertThat(writer.query("q", Codec.STRING, Codec.STRING)
                        .send("bad")
                        .join()
                        .responses())
                .isEmpty();
        assertThat(failures).hasSize(2);
        assertThatThrownBy(() -> query.timeout(Duration.ZERO)).hasMessageContaining("must be positive");
    }

    @Test
    void textIsStrictUtf8() {
        reader.topic("t", Codec.STRING).onMessage(message -> received.add(message.value()));
        writer.topic("t", Codec.BYTES).publish(new byte[] {'a', (byte) 0xC3});
        writer.topic("t", Codec.STRING).publish("\uFFFD\uD83C\uDF47");
        assertReported("t", "1", "\uFFFD\uD83C\uDF47");
        assertThatThrownBy(() -> writer.state().set("s", Codec.STRING).add("\uD83C"))
                .hasMessageContaining("cannot encode");
    }

    @Test
    void theNodeSharesNoArrayWithTheApplication() {
        byte[] bytes = {1};
        LwwMap<byte[]> map = writer.state().lwwMap("m", Codec.BYTES);
        Topic<byte[]> topic = writer.topic("t", Codec.BYTES);
        topic.onMessage(message -> {
            message.value()[0] = 3;
            received.add(message.asByteBuffer().get());
        });
        RpcMethod<byte[], byte[]> method = writer.rpc().method("m", Codec.BYTES, Codec.BYTES);
        method.onRequest(request -> request.respond(request.value()));
        Query<byte[], byte[]> query = writer.query("q", Codec.BYTES, Codec.BYTES);
        query.onRequest(request -> request.respond(request.value()));
        map.put("k", bytes);
        topic.publish(bytes);
        var response = method.request(writer.name(), bytes);
        var result = query.send(bytes);
        bytes[0] = 2;
        assertThat(response.join().value()).containsExactly(1);
        assertThat(result.join().responses().getFirst().value()).containsExactly(1);
        map.get("k").orElseThrow()[0] = 3;
        assertThat(map.get("k").orElseThrow()).containsExactly(1);
        assertThat(received).containsExactly((byte) 1);
    }

    @Test
    void everyCodecSeesTheSameElementsOfASet() {
        ORSet<String> texts = writer.state().set("s", Codec.STRING);
        ORSet<byte[]> binary = writer.state().set("s", Codec.BYTES);
        List<String> elements = List.of("", "\1YQ", "a", "\u00e4");
        for (String element : elements) texts.add(element).join();
        assertThat(texts.elements()).containsExactlyInAnyOrderElementsOf(elements);
        for (String element : elements)
            binary.remove(element.getBytes(StandardCharsets.UTF_8)).join();
        assertThat(texts.elements()).isEmpty();
    }

    @Test
    void keysAndListenersSelectByPrefix() {
        NodeState<Long> load = writer.state().nodeState("load/", Codec.LONG);
        MultiValueMap<Long> siblings = writer.state().multiValueMap("m", Codec.LONG);
        load.onChange("cpu/", change -> received.add(change.key()));
        load.onKeyChange(writer.name(), "disk", change -> received.add(change.value()));
        Map<String, Long> values = Map.of("cpu/0", 1L, "disk", 2L);
        load.putAll(values);
        siblings.putAll(values);
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(received).containsExactlyInAnyOrder("cpu/0", 2L);
        assertThat(load.keys(writer.name())).containsExactlyInAnyOrder("cpu/0", "disk");
        assertThat(load.keys(writer.name(), "cpu/")).containsExactly("cpu/0");
        assertThat(siblings.keys("cpu/")).containsExactly("cpu/0");
    }

    @Test
    void aCodecThatThrowsFailsTheCallAndWritesNothing() {
        LwwMap<String> map = writer.state().lwwMap("m", Codec.STRING);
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
    @Tag("slow")
    void theMapViewPassesGuavasSuite() {
        TestStringMapGenerator generator = new TestStringMapGenerator() {
            private int maps;

            @Override
            protected Map<String, String> create(Map.Entry<String, String>[] entries) {
                LwwMap<String> map = writer.state().lwwMap("m" + maps++, Codec.STRING);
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
