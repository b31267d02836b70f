package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.VersionedValue;
import dev.grapevine.cassandra.wire.ConnectionType;
import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.Initiate;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.cassandra.wire.Verb;
import dev.grapevine.core.Address;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The state that a visible observer publishes: its highest messaging version and the lowest release in the cluster,
 * without which nodes would assume that an upgrade is in progress. It never has a status or tokens, which would make it
 * a ring member.
 */
final class LocalEndpointState {
    private static final ByteBuffer LARGE = ByteBuffer.wrap(new byte[] {(byte) ConnectionType.LARGE.ordinal()});

    private final Address self;
    private int version;
    private EndpointState state = new EndpointState(0, 0, new TreeMap<>());

    LocalEndpointState(Address self) {
        this.self = self;
    }

    /** Returns whether a generation has been chosen, which requires knowing the one from any earlier run. */
    boolean isAnnounced() {
        return state.generation() != 0;
    }

    Digest digest() {
        return new Digest(self, state.generation(), state.maxVersion());
    }

    EndpointState state() {
        return state;
    }

    /** Advances the heartbeat and publishes the lowest release of the nodes that are up. Called once a second. */
    void heartbeat(EndpointTable table) {
        if (!isAnnounced()) return;
        TreeMap<Integer, VersionedValue> values = new TreeMap<>(state.values());
        publish(values, ApplicationState.NET_VERSION, String.valueOf(Initiate.MAX_VERSION));
        String lowest = "";
        for (EndpointEntry entry : table.all()) {
            String release = entry.state.value(ApplicationState.RELEASE_VERSION);
            if (entry.liveness == Liveness.UP && (lowest.isEmpty() || isLower(release, lowest))) lowest = release;
        }
        if (!lowest.isEmpty()) publish(values, ApplicationState.RELEASE_VERSION, lowest);
        state = new EndpointState(state.generation(), ++version, values);
    }

    private void publish(Map<Integer, VersionedValue> values, ApplicationState key, String value) {
        VersionedValue old = values.get(key.ordinal());
        if (old == null || !old.value().equals(value)) values.put(key.ordinal(), new VersionedValue(value, ++version));
    }

    private static boolean isLower(String release, String other) {
        String[] parts = release.split("\\D+");
        String[] otherParts = other.split("\\D+");
        for (int i = 0; i < Math.min(parts.length, otherParts.length); i++)
            if (!parts[i].equals(otherParts[i])) {
                if (parts[i].length() != otherParts[i].length()) return parts[i].length() < otherParts[i].length();
                return parts[i].compareTo(otherParts[i]) < 0;
            }
        return false;
    }

    /**
     * Chooses a generation above any that the cluster remembers, since nodes ignore an older one.
     *
     * @param remembered the generation that a node has for us; 0 for none
     */
    void announce(int remembered, long epochMillis) {
        if (isAnnounced() && state.generation() >= remembered) return;
        int generation = Math.max((int) (epochMillis / 1_000), remembered + 1);
        version = 0;
        state = new EndpointState(generation, 0, new TreeMap<>());
    }

    /** A response from a visible observer. */
    record Reply(ConnectionType kind, int verb, byte[] payload) {}

    /** Responds to the requests that every gossip member receives; otherwise nodes would wait or mark it down. */
    @Nullable
    Reply reply(Address from, Message message, EndpointTable table) {
        switch (message.verb()) {
            case Verb.GOSSIP_DIGEST_SYN -> {
                Gossip.Ack ack = compare(Gossip.syn(message.payload()).digests(), table);
                return new Reply(ConnectionType.URGENT, ack.verb(), ack.encode());
            }
            case Verb.GOSSIP_DIGEST_ACK2 -> {
                Map<Address, EndpointState> states =
                        Gossip.ack2(message.payload()).states();
                states.remove(self);
                table.apply(states, from);
                return null;
            }
            case Verb.GOSSIP_SHUTDOWN -> {
                // Before version 13 the payload is empty, and the state arrives through other nodes.
                if (message.payload().hasRemaining()) table.apply(Map.of(from, Gossip.state(message.payload())), from);
                return null;
            }
            case Verb.ECHO_REQ -> {
                return new Reply(ConnectionType.URGENT, Verb.ECHO_RSP, new byte[0]);
            }
            case Verb.PING_REQ -> {
                boolean isLarge = message.payload().equals(LARGE);
                return new Reply(isLarge ? ConnectionType.LARGE : ConnectionType.SMALL, Verb.PING_RSP, new byte[0]);
            }
            case Verb.SCHEMA_VERSION_REQ -> {
                EndpointEntry entry = table.get(from);
                byte[] schema = entry == null ? new byte[0] : bytes(entry.state.value(ApplicationState.SCHEMA));
                // An observer has no schema, so it echoes the sender's version.
                return schema.length == 0 ? null : new Reply(ConnectionType.SMALL, Verb.SCHEMA_VERSION_RSP, schema);
            }
            default -> {
                return null; // other verbs need no response from a node without data
            }
        }
    }

    private static byte[] bytes(String uuid) {
        try {
            UUID parsed = UUID.fromString(uuid);
            return ByteBuffer.allocate(16)
                    .putLong(parsed.getMostSignificantBits())
                    .putLong(parsed.getLeastSignificantBits())
                    .array();
        } catch (IllegalArgumentException e) {
            return new byte[0];
        }
    }

    /** Requests what we lack, and includes our own state if the SYN lists us. Never sends the state of other nodes. */
    private Gossip.Ack compare(List<Digest> digests, EndpointTable table) {
        List<Digest> requested = new ArrayList<>();
        Map<Address, EndpointState> states = new TreeMap<>();
        for (Digest digest : digests) {
            if (digest.endpoint().equals(self)) {
                states.put(self, state);
                continue;
            }
            EndpointEntry entry = table.get(digest.endpoint());
            if (entry == null || digest.generation() > entry.state.generation())
                requested.add(new Digest(digest.endpoint(), digest.generation(), 0));
            else if (digest.generation() == entry.state.generation() && digest.maxVersion() > entry.state.maxVersion())
                requested.add(new Digest(digest.endpoint(), digest.generation(), entry.state.maxVersion()));
        }
        return new Gossip.Ack(requested, states);
    }
}
