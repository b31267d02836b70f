package dev.grapevine.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.wire.Vectors;
import dev.grapevine.core.Address;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares tokens and replicas with the output of Cassandra's own classes. */
class TokenRingTest {
    @Test
    void keysHaveTheTokensOfCassandra() {
        assertTokens(Partitioner.MURMUR3, "Murmur3 token of");
        assertTokens(Partitioner.RANDOM, "RandomPartitioner token of");
    }

    private static void assertTokens(Partitioner partitioner, String heading) {
        for (List<String> row : Vectors.rows(heading)) {
            byte[] key = HexFormat.of().parseHex(row.get(0).replace("-", ""));
            assertThat(partitioner.token(key)).as(row.get(0)).isEqualTo(new BigInteger(row.get(1)));
        }
    }

    static Endpoint endpoint(String address, String dataCenter, String rack, int generation, long... tokens) {
        ByteBuffer bytes = ByteBuffer.allocate(12 * tokens.length + 4);
        for (long token : tokens) bytes.putInt(8).putLong(token);
        Map<ApplicationState, String> values = Map.of(
                ApplicationState.DC,
                dataCenter,
                ApplicationState.RACK,
                rack,
                ApplicationState.STATUS_WITH_PORT,
                "NORMAL," + tokens[0],
                ApplicationState.TOKENS,
                new String(bytes.array(), StandardCharsets.ISO_8859_1));
        TreeMap<Integer, VersionedValue> state = new TreeMap<>();
        values.forEach((key, value) -> state.put(key.ordinal(), new VersionedValue(value, 1)));
        Address parsed = Address.parse(address, 7000);
        return new Endpoint(
                parsed, new EndpointState(generation, 1, state), Liveness.UP, new Evidence(parsed, 0, ""), 0);
    }

    private static String lastOctets(List<Address> replicas) {
        return replicas.stream().map(replica -> "" + (replica.low() & 255)).collect(Collectors.joining(","));
    }

    @Test
    void replicasAreThoseOfCassandra() {
        List<Endpoint> nodes = new ArrayList<>();
        Map<String, Integer> factors = Map.of();
        int compared = 0;
        for (String line : Vectors.text("ring.txt").lines().toList()) {
            String[] words = line.strip().split(" ", 5);
            switch (words[0]) {
                case "ring" -> {
                    nodes.clear();
                    factors = Stream.of(line.replaceFirst(".*\\{", "")
                                    .replace("}", "")
                                    .split(", "))
                            .collect(Collectors.toMap(
                                    pair -> pair.split("=")[0], pair -> Integer.parseInt(pair.split("=")[1])));
                }
                case "node" ->
                    nodes.add(endpoint(
                            words[1],
                            words[2],
                            words[3],
                            1,
                            Stream.of(words[4].replaceAll("[\\[\\]]", "").split(", "))
                                    .mapToLong(Long::parseLong)
                                    .toArray()));
                case "key" -> {
                    TokenRing ring = new TokenRing(nodes);
                    BigInteger token = new BigInteger(words[1]);
                    assertThat("nts=" + lastOctets(ring.replicas(token, factors)))
                            .isEqualTo(words[2]);
                    assertThat("simple2=" + lastOctets(ring.replicas(token, 2))).isEqualTo(words[3]);
                    compared++;
                }
                default -> {}
            }
        }
        assertThat(compared).isGreaterThan(70);
    }

    @Test
    void aTokenClaimedTwiceBelongsToTheNodeThatWasStartedLast() {
        TokenRing ring = new TokenRing(
                List.of(endpoint("10.0.0.1", "dc", "r", 5, 100), endpoint("10.0.0.2", "dc", "r", 6, 100, 200)));
        assertThat(lastOctets(ring.replicas(BigInteger.valueOf(50), 1))).isEqualTo("2");
        assertThat(ring.tokenCollisions()).containsOnlyKeys(BigInteger.valueOf(100));
    }
}
