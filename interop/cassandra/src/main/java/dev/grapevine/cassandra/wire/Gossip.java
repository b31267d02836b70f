package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.Wire;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The payloads of gossip messages ({@code gms/GossipDigestSyn.java} and its neighbors). */
public sealed interface Gossip {
    /** More nodes than any cluster has. A message with more of them is refused. */
    int MOST_ENDPOINTS = 20_000;
    /** Cassandra 6 has 31 numbers for values. */
    int MOST_VALUES = 100;
    /** An address, a generation and a version. */
    int DIGEST_BYTES = 15;
    /** An address, a generation, a heartbeat and the number of values. */
    int STATE_BYTES = 19;
    /** A number, an empty text and a version. */
    int VALUE_BYTES = 10;

    /**
     * Begins an exchange. Without digests it requests all that the receiver knows.
     *
     * @param partitioner the full name of a Java class
     */
    record Syn(String cluster, String partitioner, List<Digest> digests) implements Gossip {}

    /**
     * Answers a {@link Syn}.
     *
     * @param digests what the sender requests: all that is newer than these
     * @param states what is newer than the digests of the {@link Syn}
     */
    record Ack(List<Digest> digests, Map<Address, EndpointState> states) implements Gossip {}

    /** Answers an {@link Ack}. */
    record Ack2(Map<Address, EndpointState> states) implements Gossip {}

    /** Reads the payload of a {@link Verb#GOSSIP_DIGEST_SYN}. */
    static Syn syn(ByteBuffer from) {
        return new Syn(Fields.utf(from), Fields.utf(from), digests(from));
    }

    /** Reads the payload of a {@link Verb#GOSSIP_DIGEST_ACK}. */
    static Ack ack(ByteBuffer from) {
        return new Ack(digests(from), states(from));
    }

    /** Reads the payload of a {@link Verb#GOSSIP_DIGEST_ACK2}. */
    static Ack2 ack2(ByteBuffer from) {
        return new Ack2(states(from));
    }

    private static List<Digest> digests(ByteBuffer from) {
        int count = Fields.count(from, DIGEST_BYTES, MOST_ENDPOINTS);
        List<Digest> digests = new ArrayList<>(count);
        for (int i = 0; i < count; i++) digests.add(new Digest(Fields.address(from), Wire.i32(from), Wire.i32(from)));
        return digests;
    }

    private static Map<Address, EndpointState> states(ByteBuffer from) {
        int count = Fields.count(from, STATE_BYTES, MOST_ENDPOINTS);
        Map<Address, EndpointState> states = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) states.put(Fields.address(from), state(from));
        return states;
    }

    /** Reads one state; since version 13 it is the payload of a {@link Verb#GOSSIP_SHUTDOWN}. */
    static EndpointState state(ByteBuffer from) {
        int generation = Wire.i32(from);
        int heartbeat = Wire.i32(from);
        TreeMap<Integer, VersionedValue> values = new TreeMap<>();
        for (int i = Fields.count(from, VALUE_BYTES, MOST_VALUES); i > 0; i--)
            values.put(Wire.i32(from), new VersionedValue(Fields.utf(from), Wire.i32(from)));
        return new EndpointState(generation, heartbeat, values);
    }

    /** The number of the message that carries this payload. */
    default int verb() {
        return switch (this) {
            case Syn syn -> Verb.GOSSIP_DIGEST_SYN;
            case Ack ack -> Verb.GOSSIP_DIGEST_ACK;
            case Ack2 ack2 -> Verb.GOSSIP_DIGEST_ACK2;
        };
    }

    /** The bytes of this payload. */
    default byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream to = new DataOutputStream(bytes);
        try {
            switch (this) {
                case Syn(String cluster, String partitioner, List<Digest> digests) -> {
                    to.writeUTF(cluster);
                    to.writeUTF(partitioner);
                    write(to, digests);
                }
                case Ack(List<Digest> digests, Map<Address, EndpointState> states) -> {
                    write(to, digests);
                    write(to, states);
                }
                case Ack2(Map<Address, EndpointState> states) -> write(to, states);
            }
        } catch (IOException tooLong) { // a text of more than 65,535 bytes
            throw new UncheckedIOException(tooLong);
        }
        return bytes.toByteArray();
    }

    private static void write(DataOutputStream to, List<Digest> digests) throws IOException {
        to.writeInt(digests.size());
        for (Digest each : digests) {
            to.write(Fields.bytes(each.endpoint()));
            to.writeInt(each.generation());
            to.writeInt(each.maxVersion());
        }
    }

    private static void write(DataOutputStream to, Map<Address, EndpointState> states) throws IOException {
        to.writeInt(states.size());
        for (Map.Entry<Address, EndpointState> each : states.entrySet()) {
            EndpointState state = each.getValue();
            to.write(Fields.bytes(each.getKey()));
            to.writeInt(state.generation());
            to.writeInt(state.heartbeat());
            to.writeInt(state.values().size());
            for (Map.Entry<Integer, VersionedValue> value : state.values().entrySet()) {
                to.writeInt(value.getKey());
                to.writeUTF(value.getValue().value());
                to.writeInt(value.getValue().version());
            }
        }
    }
}
