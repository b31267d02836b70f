package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.ApplicationState;
import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.Initiate;
import dev.grapevine.cassandra.wire.LinkKind;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.cassandra.wire.Verb;
import dev.grapevine.cassandra.wire.VersionedValue;
import dev.grapevine.core.Address;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a visible observer publishes of itself: the highest messaging version it speaks and the lowest release in the
 * cluster, without which nodes would believe that an upgrade is under way. Never a status or tokens: these would make it
 * a node of the ring.
 */
final class Presence {
    private static final ByteBuffer LARGE = ByteBuffer.wrap(new byte[] {(byte) LinkKind.LARGE.ordinal()});

    private final Address self;
    private int generation;
    private int version;
    private EndpointState state = new EndpointState(0, 0, new TreeMap<>());

    Presence(Address self) {
        this.self = self;
    }

    /** Whether it was announced. Before that, the cluster's memory of an earlier run must be known. */
    boolean isAnnounced() {
        return generation != 0;
    }

    Digest digest() {
        return new Digest(self, generation, state.maxVersion());
    }

    EndpointState state() {
        return state;
    }

    /** A second has passed: the next heartbeat, and the lowest release of the nodes that are up. */
    void beat(EndpointTable table) {
        if (!isAnnounced()) return;
        TreeMap<Integer, VersionedValue> values = new TreeMap<>(state.values());
        publish(values, ApplicationState.NET_VERSION, String.valueOf(Initiate.MAX_VERSION));
        String lowest = "";
        for (Known each : table.all()) {
            String release = each.state.value(ApplicationState.RELEASE_VERSION);
            if (each.liveness == Liveness.UP && (lowest.isEmpty() || isLower(release, lowest))) lowest = release;
        }
        if (!lowest.isEmpty()) publish(values, ApplicationState.RELEASE_VERSION, lowest);
        state = new EndpointState(generation, ++version, values);
    }

    private void publish(Map<Integer, VersionedValue> values, ApplicationState key, String value) {
        VersionedValue old = values.get(key.ordinal());
        if (old == null || !old.value().equals(value)) values.put(key.ordinal(), new VersionedValue(value, ++version));
    }

    private static boolean isLower(String release, String other) {
        String[] mine = release.split("\\D+");
        String[] theirs = other.split("\\D+");
        for (int i = 0; i < Math.min(mine.length, theirs.length); i++)
            if (!mine[i].equals(theirs[i])) {
                if (mine[i].length() != theirs[i].length()) return mine[i].length() < theirs[i].length();
                return mine[i].compareTo(theirs[i]) < 0;
            }
        return false;
    }

    /**
     * Nodes ignore whoever comes back with an old generation, so ours must be above all that they remember.
     *
     * @param remembered the generation that a node has for us; 0 for none
     */
    void announce(int remembered, long epochMillis) {
        if (isAnnounced() && generation >= remembered) return;
        generation = Math.max((int) (epochMillis / 1_000), remembered + 1);
        version = 0;
        state = new EndpointState(generation, 0, new TreeMap<>());
    }

    /** What a visible observer answers. */
    record Reply(LinkKind kind, int verb, byte[] payload) {}

    /** Answers what nodes ask of every gossip member. Without answers they would wait, or take it for dead. */
    @Nullable
    Reply reply(Address from, Message message, EndpointTable table) {
        switch (message.verb()) {
            case Verb.GOSSIP_DIGEST_SYN -> {
                Gossip.Ack ack = compare(Gossip.syn(message.payload()).digests(), table);
                return new Reply(LinkKind.URGENT, ack.verb(), ack.encode());
            }
            case Verb.GOSSIP_DIGEST_ACK2 -> {
                Map<Address, EndpointState> states =
                        Gossip.ack2(message.payload()).states();
                states.remove(self);
                table.apply(states, from);
                return null;
            }
            case Verb.GOSSIP_SHUTDOWN -> {
                // Before version 13 it is empty, and the other nodes tell of it.
                if (message.payload().hasRemaining()) table.apply(Map.of(from, Gossip.state(message.payload())), from);
                return null;
            }
            case Verb.ECHO_REQ -> {
                return new Reply(LinkKind.URGENT, Verb.ECHO_RSP, new byte[0]);
            }
            case Verb.PING_REQ -> {
                boolean isLarge = message.payload().equals(LARGE);
                return new Reply(isLarge ? LinkKind.LARGE : LinkKind.SMALL, Verb.PING_RSP, new byte[0]);
            }
            case Verb.SCHEMA_VERSION_REQ -> {
                Known known = table.get(from);
                byte[] schema = known == null ? new byte[0] : bytes(known.state.value(ApplicationState.SCHEMA));
                // An observer has no schema and agrees with everybody.
                return schema.length == 0 ? null : new Reply(LinkKind.SMALL, Verb.SCHEMA_VERSION_RSP, schema);
            }
            default -> {
                return null; // the others await no answer from a node without data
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
        } catch (IllegalArgumentException none) {
            return new byte[0];
        }
    }

    /** Requests what we lack, and sends our own state if the node names us, but never the state of others. */
    private Gossip.Ack compare(List<Digest> digests, EndpointTable table) {
        List<Digest> wanted = new ArrayList<>();
        Map<Address, EndpointState> states = new TreeMap<>();
        for (Digest each : digests) {
            if (each.endpoint().equals(self)) {
                states.put(self, state);
                continue;
            }
            Known known = table.get(each.endpoint());
            if (known == null || each.generation() > known.state.generation())
                wanted.add(new Digest(each.endpoint(), each.generation(), 0));
            else if (each.generation() == known.state.generation() && each.maxVersion() > known.state.maxVersion())
                wanted.add(new Digest(each.endpoint(), each.generation(), known.state.maxVersion()));
        }
        return new Gossip.Ack(wanted, states);
    }
}
