package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.LinkKind;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.cassandra.wire.Verb;
import dev.grapevine.cassandra.wire.VersionedValue;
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
 * A member of a cluster of its own kind that gossips as Cassandra does ({@code gms/Gossiper.java}): Scuttlebutt (van
 * Renesse et al., "Efficient reconciliation and flow control for anti-entropy protocols", 2008) with heartbeats, and
 * phi accrual for the silent ones.
 *
 * <p>It is for clusters of Java nodes and for the simulator. It must never join Cassandra's own nodes, since they would
 * take it for a part of their ring.
 */
public final class MemberMachine implements Machine {
    private static final long SECOND = 1_000_000_000L;
    private static final long GOSSIP_EXPIRY_MILLIS = 300_000;
    private static final long REQUEST_EXPIRY_MILLIS = 10_000;
    private static final long PAUSE_NANOS = 5 * SECOND;

    private final MemberSettings settings;
    private final RandomGenerator random;
    private final Links links;
    private final EndpointTable table;
    private final List<Address> seeds;
    private EndpointState self = new EndpointState(0, 0, new TreeMap<>());
    private Effects effects = new Effects();
    private long nowNanos;
    private long wallMillis;
    private long wallNanos;
    private long roundNanos;
    private long doubtUntilNanos;
    private long ids;
    private int version;

    public MemberMachine(MemberSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.links = new Links(settings.address(), new Mail());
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
        links.begin(now, out);
        links.handle(input);
        if (input instanceof Input.CommandReceived(long id, Command command)) {
            if (!(command instanceof CassandraCommand.Look))
                throw new IllegalArgumentException(command + " is no command of this machine");
            List<Endpoint> all =
                    table.all().stream().map(each -> each.endpoint(now)).toList();
            out.add(new Effect.Complete(id, new Picture(all, List.of(), true, links.refused())));
        }
        if (input instanceof Input.Paused(long lostNanos) && lostNanos > PAUSE_NANOS)
            doubtUntilNanos = now + PAUSE_NANOS;
        if (now >= roundNanos) round();
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(links.nextDeadlineNanos(), roundNanos);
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
        for (Known each : table.all())
            if (each.liveness == Liveness.UP) live.add(each.address);
            else if (!Endpoint.isDead(each.state)) unreachable.add(each.address);
        boolean reachedSeed = false;
        if (!live.isEmpty()) {
            Address chosen = live.get(random.nextInt(live.size()));
            reachedSeed = seeds.contains(chosen);
            offer(chosen);
        }
        if (random.nextDouble() * (live.size() + 1) < unreachable.size())
            offer(unreachable.get(random.nextInt(unreachable.size())));
        int known = live.size() + unreachable.size();
        if (!seeds.isEmpty()
                && (!reachedSeed || live.size() < seeds.size())
                && (live.isEmpty() || random.nextDouble() * known < seeds.size()))
            offer(seeds.get(random.nextInt(seeds.size())));
        if (nowNanos >= doubtUntilNanos) for (Known each : table.all()) table.judge(each, settings.address(), false);
    }

    private void offer(Address to) {
        List<Digest> digests = new ArrayList<>();
        digests.add(new Digest(settings.address(), self.generation(), self.maxVersion()));
        for (Known each : table.all())
            digests.add(new Digest(each.address, each.state.generation(), each.state.maxVersion()));
        Collections.shuffle(digests, random);
        send(to, new Gossip.Syn(settings.cluster(), Partitioner.MURMUR3.className(), digests));
    }

    private void send(Address to, Gossip gossip) {
        send(to, ++ids, GOSSIP_EXPIRY_MILLIS, gossip.verb(), gossip.encode());
    }

    private void send(Address to, long id, long expiryMillis, int verb, byte[] payload) {
        links.send(to, LinkKind.URGENT, Message.of(id, epochMillis(), expiryMillis, verb, payload));
    }

    /** Takes what arrives. */
    private final class Mail implements Links.Owner {
        @Override
        public boolean accepts(Address from) {
            return true;
        }

        @Override
        public void onFailure(Address to, Trouble trouble) {
            // Silence decides whether a member is down.
        }

        @Override
        public void onMessage(Address from, Message message) {
            try {
                switch (message.verb()) {
                    case Verb.GOSSIP_DIGEST_SYN -> {
                        Gossip.Syn syn = Gossip.syn(message.payload());
                        if (syn.cluster().equals(settings.cluster())) send(from, answer(syn.digests()));
                        else links.refuse();
                    }
                    case Verb.GOSSIP_DIGEST_ACK -> {
                        Gossip.Ack ack = Gossip.ack(message.payload());
                        apply(ack.states(), from);
                        send(from, new Gossip.Ack2(newerThan(ack.digests())));
                    }
                    case Verb.GOSSIP_DIGEST_ACK2 ->
                        apply(Gossip.ack2(message.payload()).states(), from);
                    case Verb.ECHO_REQ -> send(from, message.id(), message.expiresMillis(), Verb.ECHO_RSP, new byte[0]);
                    case Verb.ECHO_RSP -> table.answered(from);
                    default -> {
                        // a ring's business
                    }
                }
            } catch (MalformedPacketException malformed) {
                links.refuse();
            }
        }
    }

    private void apply(Map<Address, EndpointState> states, Address from) {
        states.remove(settings.address());
        for (int refused = table.apply(states, from); refused > 0; refused--) links.refuse();
        for (Address each : states.keySet()) {
            Known known = table.get(each);
            if (known != null && known.liveness != Liveness.UP && known.mayBeUp())
                send(each, ++ids, REQUEST_EXPIRY_MILLIS, Verb.ECHO_REQ, new byte[0]);
        }
    }

    private EndpointState state(Address of) {
        if (of.equals(settings.address())) return self;
        Known known = table.get(of);
        return known == null ? new EndpointState(0, 0, new TreeMap<>()) : known.state;
    }

    /** Requests what is newer there, and sends what is newer here. Without digests, all that is known here. */
    private Gossip.Ack answer(List<Digest> digests) {
        List<Digest> wanted = new ArrayList<>();
        List<Digest> older = new ArrayList<>();
        if (digests.isEmpty()) {
            older.add(new Digest(settings.address(), 0, 0));
            for (Known each : table.all()) older.add(new Digest(each.address, 0, 0));
        }
        for (Digest each : digests) {
            EndpointState ours = state(each.endpoint());
            int maxVersion = ours.maxVersion();
            boolean isSelf = each.endpoint().equals(settings.address());
            if (isSelf || each.generation() < ours.generation()) older.add(new Digest(each.endpoint(), 0, 0));
            else if (each.generation() > ours.generation())
                wanted.add(new Digest(each.endpoint(), each.generation(), 0));
            else if (each.maxVersion() > maxVersion)
                wanted.add(new Digest(each.endpoint(), each.generation(), maxVersion));
            else if (each.maxVersion() < maxVersion) older.add(each);
        }
        return new Gossip.Ack(wanted, newerThan(older));
    }

    private Map<Address, EndpointState> newerThan(List<Digest> digests) {
        Map<Address, EndpointState> newer = new LinkedHashMap<>();
        for (Digest each : digests) {
            EndpointState ours = state(each.endpoint());
            if (ours.generation() != 0) newer.put(each.endpoint(), ours.newerThan(each.maxVersion()));
        }
        return newer;
    }
}
