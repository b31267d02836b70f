package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.Partitioner;
import dev.grapevine.cassandra.VersionedValue;
import dev.grapevine.cassandra.wire.ConnectionType;
import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.cassandra.wire.Verb;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.wire.MalformedPacketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A simulated node that gossips like Cassandra ({@code gms/Gossiper.java}): Scuttlebutt (van Renesse et al., "Efficient
 * reconciliation and flow control for anti-entropy protocols", 2008) with heartbeats and a phi accrual failure
 * detector. It must never join a real cluster, which would treat it as part of the ring.
 */
public final class MemberMachine implements Machine {
    private static final long SECOND = 1_000_000_000L;
    private static final long GOSSIP_EXPIRY_MILLIS = 300_000;
    private static final long REQUEST_EXPIRY_MILLIS = 10_000;
    private static final long PAUSE_NANOS = 5 * SECOND;

    private final MemberSettings settings;
    private final RandomGenerator random;
    private final Connections connections;
    private final EndpointTable table;
    private final List<Address> seeds;
    private EndpointState self = new EndpointState(0, 0, new TreeMap<>());
    private Effects effects = new Effects();
    private long nowNanos;
    private long wallMillis;
    private long wallNanos;
    private long roundNanos;
    private long noConvictionsUntilNanos;
    private long ids;
    private int version;

    public MemberMachine(MemberSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.connections = new Connections(settings.address(), new MessageHandler());
        this.table = new EndpointTable(settings.phiThreshold(), false, event -> effects.add(new Effect.Publish(event)));
        this.seeds = new ArrayList<>(settings.seeds());
        seeds.remove(settings.address());
    }

    @Override
    public void handle(Input input, long now, Effects out) {
        nowNanos = now;
        effects = out;
        if (input instanceof Input.WallClock(long epochMillis)) {
            wallMillis = epochMillis;
            wallNanos = now;
        }
        if (self.generation() == 0) start();
        table.begin(now, epochMillis());
        connections.begin(now, out);
        connections.handle(input);
        if (input instanceof Input.CommandReceived(long id, Command command)) {
            if (!(command instanceof CassandraCommand.GetSnapshot))
                throw new IllegalArgumentException("unsupported command: " + command);
            List<Endpoint> all =
                    table.all().stream().map(entry -> entry.endpoint(now)).toList();
            out.add(new Effect.Complete(id, new ClusterSnapshot(all, List.of(), true, connections.rejected())));
        }
        if (input instanceof Input.Paused(long lostNanos) && lostNanos > PAUSE_NANOS)
            noConvictionsUntilNanos = now + PAUSE_NANOS;
        if (now >= roundNanos) round();
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(connections.nextDeadlineNanos(), roundNanos);
    }

    private long epochMillis() {
        return wallMillis + (nowNanos - wallNanos) / 1_000_000;
    }

    private void start() {
        TreeMap<Integer, VersionedValue> values = new TreeMap<>();
        new TreeMap<>(settings.values())
                .forEach((key, value) -> values.put(key.ordinal(), new VersionedValue(value, ++version)));
        self = new EndpointState((int) Math.max(1, epochMillis() / 1_000), version, values);
    }

    private void round() {
        roundNanos = nowNanos + SECOND;
        self = new EndpointState(self.generation(), ++version, self.values());
        List<Address> live = new ArrayList<>();
        List<Address> unreachable = new ArrayList<>();
        for (EndpointEntry entry : table.all())
            if (entry.liveness == Liveness.UP) live.add(entry.address);
            else if (!entry.state.isDead()) unreachable.add(entry.address);
        boolean reachedSeed = false;
        if (!live.isEmpty()) {
            Address chosen = live.get(random.nextInt(live.size()));
            reachedSeed = seeds.contains(chosen);
            sendSyn(chosen);
        }
        if (random.nextDouble() * (live.size() + 1) < unreachable.size())
            sendSyn(unreachable.get(random.nextInt(unreachable.size())));
        int known = live.size() + unreachable.size();
        if (!seeds.isEmpty()
                && (!reachedSeed || live.size() < seeds.size())
                && (live.isEmpty() || random.nextDouble() * known < seeds.size()))
            sendSyn(seeds.get(random.nextInt(seeds.size())));
        if (nowNanos >= noConvictionsUntilNanos)
            for (EndpointEntry entry : table.all()) table.interpret(entry, settings.address(), false);
    }

    private void sendSyn(Address to) {
        List<Digest> digests = new ArrayList<>();
        digests.add(new Digest(settings.address(), self.generation(), self.maxVersion()));
        for (EndpointEntry entry : table.all())
            digests.add(new Digest(entry.address, entry.state.generation(), entry.state.maxVersion()));
        Collections.shuffle(digests, random);
        send(to, new Gossip.Syn(settings.cluster(), Partitioner.MURMUR3.className(), digests));
    }

    private void send(Address to, Gossip gossip) {
        send(to, ++ids, GOSSIP_EXPIRY_MILLIS, gossip.verb(), gossip.encode());
    }

    private void send(Address to, long id, long expiryMillis, int verb, byte[] payload) {
        connections.send(to, ConnectionType.URGENT, Message.of(id, epochMillis(), expiryMillis, verb, payload));
    }

    /** Handles incoming messages. */
    private final class MessageHandler implements Connections.Listener {
        @Override
        public boolean accepts(Address from) {
            return true;
        }

        @Override
        public void onFailure(Address to, ConnectFailure failure) {
            // Only the failure detector marks members down.
        }

        @Override
        public void onMessage(Address from, Message message) {
            try {
                switch (message.verb()) {
                    case Verb.GOSSIP_DIGEST_SYN -> {
                        Gossip.Syn syn = Gossip.syn(message.payload());
                        if (syn.cluster().equals(settings.cluster())) send(from, examine(syn.digests()));
                        else connections.countRejected();
                    }
                    case Verb.GOSSIP_DIGEST_ACK -> {
                        Gossip.Ack ack = Gossip.ack(message.payload());
                        apply(ack.states(), from);
                        send(from, new Gossip.Ack2(newerThan(ack.digests())));
                    }
                    case Verb.GOSSIP_DIGEST_ACK2 ->
                        apply(Gossip.ack2(message.payload()).states(), from);
                    case Verb.ECHO_REQ -> send(from, message.id(), message.expiresMillis(), Verb.ECHO_RSP, new byte[0]);
                    case Verb.ECHO_RSP -> table.onResponse(from);
                    default -> {
                        // not gossip
                    }
                }
            } catch (MalformedPacketException e) {
                connections.countRejected();
            }
        }
    }

    private void apply(Map<Address, EndpointState> states, Address from) {
        states.remove(settings.address());
        for (int rejected = table.apply(states, from); rejected > 0; rejected--) connections.countRejected();
        for (Address address : states.keySet()) {
            EndpointEntry known = table.get(address);
            if (known != null && known.liveness != Liveness.UP && known.mayBeUp())
                send(address, ++ids, REQUEST_EXPIRY_MILLIS, Verb.ECHO_REQ, new byte[0]);
        }
    }

    private EndpointState state(Address of) {
        if (of.equals(settings.address())) return self;
        EndpointEntry known = table.get(of);
        return known == null ? new EndpointState(0, 0, new TreeMap<>()) : known.state;
    }

    /** Requests what the peer has newer and sends what is newer here. A SYN without digests gets the full state. */
    private Gossip.Ack examine(List<Digest> digests) {
        List<Digest> requested = new ArrayList<>();
        List<Digest> older = new ArrayList<>();
        if (digests.isEmpty()) {
            older.add(new Digest(settings.address(), 0, 0));
            for (EndpointEntry entry : table.all()) older.add(new Digest(entry.address, 0, 0));
        }
        for (Digest entry : digests) {
            EndpointState local = state(entry.endpoint());
            int maxVersion = local.maxVersion();
            boolean isSelf = entry.endpoint().equals(settings.address());
            if (isSelf || entry.generation() < local.generation()) older.add(new Digest(entry.endpoint(), 0, 0));
            else if (entry.generation() > local.generation())
                requested.add(new Digest(entry.endpoint(), entry.generation(), 0));
            else if (entry.maxVersion() > maxVersion)
                requested.add(new Digest(entry.endpoint(), entry.generation(), maxVersion));
            else if (entry.maxVersion() < maxVersion) older.add(entry);
        }
        return new Gossip.Ack(requested, newerThan(older));
    }

    private Map<Address, EndpointState> newerThan(List<Digest> digests) {
        Map<Address, EndpointState> newer = new LinkedHashMap<>();
        for (Digest digest : digests) {
            EndpointState local = state(digest.endpoint());
            if (local.generation() != 0) newer.put(digest.endpoint(), local.newerThan(digest.maxVersion()));
        }
        return newer;
    }
}
