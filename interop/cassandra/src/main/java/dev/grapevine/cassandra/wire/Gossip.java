package dev.grapevine.cassandra.wire;

import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.VersionedValue;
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

/** The payloads of gossip messages ({@code gms/GossipDigestSyn.java} and related classes). */
public sealed interface Gossip {
    /** Far above any real cluster size; messages with more endpoints are rejected. */
    int MAX_ENDPOINTS = 20_000;
    /** Cassandra 6 has 31 application states. */
    int MAX_VALUES = 100;
    /** Minimum size of a digest: address, generation and version. */
    int DIGEST_BYTES = 15;
    /** Minimum size of a state: address, generation, heartbeat and value count. */
    int STATE_BYTES = 19;
    /** Minimum size of a value: ordinal, empty string and version. */
    int VALUE_BYTES = 10;

    /**
     * Starts an exchange. Without digests (a shadow round) it requests the receiver's full state.
     *
     * @param partitioner a fully qualified class name
     */
    record Syn(String cluster, String partitioner, List<Digest> digests) implements Gossip {}

    /**
     * The response to a {@link Syn}.
     *
     * @param digests requests everything newer than these
     * @param states the state that is newer than the digests of the {@link Syn}
     */
    record Ack(List<Digest> digests, Map<Address, EndpointState> states) implements Gossip {}

    /** The response to an {@link Ack}. */
    record Ack2(Map<Address, EndpointState> states) implements Gossip {}

    /** Reads the payload of a {@link Verb#GOSSIP_DIGEST_SYN}. */
    static Syn syn(ByteBuffer in) {
        return new Syn(Fields.utf(in), Fields.utf(in), digests(in));
    }

    /** Reads the payload of a {@link Verb#GOSSIP_DIGEST_ACK}. */
    static Ack ack(ByteBuffer in) {
        return new Ack(digests(in), states(in));
    }

    /** Reads the payload of a {@link Verb#GOSSIP_DIGEST_ACK2}. */
    static Ack2 ack2(ByteBuffer in) {
        return new Ack2(states(in));
    }

    private static List<Digest> digests(ByteBuffer in) {
        int count = Fields.count(in, DIGEST_BYTES, MAX_ENDPOINTS);
        List<Digest> digests = new ArrayList<>(count);
        for (int i = 0; i < count; i++) digests.add(new Digest(Fields.address(in), Wire.i32(in), Wire.i32(in)));
        return digests;
    }

    private static Map<Address, EndpointState> states(ByteBuffer in) {
        int count = Fields.count(in, STATE_BYTES, MAX_ENDPOINTS);
        Map<Address, EndpointState> states = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) states.put(Fields.address(in), state(in));
        return states;
    }

    /** Reads one state; since version 13 it is the payload of a {@link Verb#GOSSIP_SHUTDOWN}. */
    static EndpointState state(ByteBuffer in) {
        int generation = Wire.i32(in);
        int heartbeat = Wire.i32(in);
        TreeMap<Integer, VersionedValue> values = new TreeMap<>();
        for (int i = Fields.count(in, VALUE_BYTES, MAX_VALUES); i > 0; i--)
            values.put(Wire.i32(in), new VersionedValue(Fields.utf(in), Wire.i32(in)));
        return new EndpointState(generation, heartbeat, values);
    }

    /** Returns the verb of the message that carries this payload. */
    default int verb() {
        return switch (this) {
            case Syn syn -> Verb.GOSSIP_DIGEST_SYN;
            case Ack ack -> Verb.GOSSIP_DIGEST_ACK;
            case Ack2 ack2 -> Verb.GOSSIP_DIGEST_ACK2;
        };
    }

    default byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        try {
            switch (this) {
                case Syn(String cluster, String partitioner, List<Digest> digests) -> {
                    out.writeUTF(cluster);
                    out.writeUTF(partitioner);
                    write(out, digests);
                }
                case Ack(List<Digest> digests, Map<Address, EndpointState> states) -> {
                    write(out, digests);
                    write(out, states);
                }
                case Ack2(Map<Address, EndpointState> states) -> write(out, states);
            }
        } catch (IOException e) { // a string longer than 65,535 bytes
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static void write(DataOutputStream out, List<Digest> digests) throws IOException {
        out.writeInt(digests.size());
        for (Digest digest : digests) {
            out.write(Fields.bytes(digest.endpoint()));
            out.writeInt(digest.generation());
            out.writeInt(digest.maxVersion());
        }
    }

    private static void write(DataOutputStream out, Map<Address, EndpointState> states) throws IOException {
        out.writeInt(states.size());
        for (Map.Entry<Address, EndpointState> entry : states.entrySet()) {
            EndpointState state = entry.getValue();
            out.write(Fields.bytes(entry.getKey()));
            out.writeInt(state.generation());
            out.writeInt(state.heartbeat());
            out.writeInt(state.values().size());
            for (Map.Entry<Integer, VersionedValue> value : state.values().entrySet()) {
                out.writeInt(value.getKey());
                out.writeUTF(value.getValue().value());
                out.writeInt(value.getValue().version());
            }
        }
    }
}
