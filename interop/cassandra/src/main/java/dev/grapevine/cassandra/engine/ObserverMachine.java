package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.Evidence;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.ObserverSettings;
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
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Reads a Cassandra cluster's gossip without joining it. Once a second it sends one node a SYN with the digests of all
 * nodes but itself, and the ACK carries whatever is newer. No node lists the observer or waits for it. It never
 * forwards state, which could resurrect a node that the cluster has removed.
 *
 * <p>The first message to each node is an echo request. The response proves that the node can connect back, and reveals
 * its clock. Gossip is timestamped with that clock, because Cassandra uses the timestamp of the last message to measure
 * its own backlog, and suspends failure detection if it is old.
 */
public final class ObserverMachine implements Machine {
    private static final long SECOND = 1_000_000_000L;
    private static final long RESPONSE_TIMEOUT_NANOS = 5 * SECOND;
    private static final long GOSSIP_EXPIRY_MILLIS = 300_000;
    private static final long REQUEST_EXPIRY_MILLIS = 10_000;
    /**
     * Echo requests are postdated in case our clock is behind: nodes drop them after 10 s, and warn beyond 15 minutes.
     */
    private static final long ECHO_POSTDATE_MILLIS = 300_000;

    private static final int MAX_NEW_PEERS_PER_ROUND = 8; // first contacts per round
    private static final int MAX_DIGESTS = 2_000; // fit in one frame, even with IPv6
    private static final int LARGE_BYTES = 60_000; // nodes log a warning for responses above 64 KiB
    private static final long FULL_SYNC_NANOS = 5 * SECOND;
    private static final long LARGE_FULL_SYNC_NANOS = 300 * SECOND;
    private static final long REMOVAL_DELAY_NANOS = 60 * SECOND;
    private static final long PAUSE_NANOS = 5 * SECOND;
    private static final long LEAVE_NANOS = 2 * SECOND;

    private final ObserverSettings settings;
    private final RandomGenerator random;
    private final Connections connections;
    private final EndpointTable table;
    private final @Nullable LocalEndpointState localState; // null for a passive observer
    private final PeerSelector peers;
    private Effects effects = new Effects();
    private long nowNanos;
    private long wallMillis; // the wall clock at wallNanos
    private long wallNanos;
    private long roundNanos;
    private long nextFullSyncNanos;
    private int fullBytes;
    private long lastResponseNanos;
    private long noConvictionsUntilNanos;
    private long ids;
    private @Nullable Leaving leaving;

    /** A pending leave command; the deadline becomes {@link Long#MAX_VALUE} once it has completed. */
    private record Leaving(long id, long deadlineNanos) {}

    public ObserverMachine(ObserverSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.connections = new Connections(settings.address(), new MessageHandler());
        this.localState = settings.visible() ? new LocalEndpointState(settings.address()) : null;
        this.table = new EndpointTable(settings.phiThreshold(), true, this::publish);
        this.peers = new PeerSelector(settings.contacts(), table, random);
    }

    @Override
    public void handle(Input input, long now, Effects out) {
        nowNanos = now;
        effects = out;
        if (input instanceof Input.WallClock(long epochMillis)) {
            wallMillis = epochMillis;
            wallNanos = now;
        }
        table.begin(now, epochMillis());
        connections.begin(now, out);
        connections.handle(input);
        // A node that prefers TLS would keep trying it and log an error each time.
        if (connections.pollTls())
            for (Peer peer : peers.all())
                if (peer.request != null && peer.request.isEcho()) peer.onFailure(ConnectFailure.TLS_REQUIRED, now);
        if (input instanceof Input.CommandReceived(long id, Command command)) {
            if (command instanceof CassandraCommand.GetSnapshot) out.add(new Effect.Complete(id, snapshot()));
            else if (command instanceof CassandraCommand.Leave) leaving = new Leaving(id, now + LEAVE_NANOS);
            else throw new IllegalArgumentException("unsupported command: " + command);
        }
        // As in Cassandra, suspend failure detection for a while after a long local pause.
        if (input instanceof Input.Paused(long lostNanos) && lostNanos > PAUSE_NANOS)
            noConvictionsUntilNanos = now + PAUSE_NANOS;
        if (leaving != null) leave(leaving);
        else if (now >= roundNanos) round();
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(connections.nextDeadlineNanos(), leaving == null ? roundNanos : leaving.deadlineNanos);
    }

    private void publish(CassandraEvent event) {
        effects.add(new Effect.Publish(event));
        Peer peer = peers.get(event.endpoint());
        if (event instanceof CassandraEvent.Up && peer != null) peer.resetBackoff();
    }

    private long epochMillis() {
        return wallMillis + (nowNanos - wallNanos) / 1_000_000;
    }

    private void leave(Leaving command) {
        boolean pending = peers.all().stream().anyMatch(peer -> peer.request != null);
        if (pending && nowNanos < command.deadlineNanos || command.deadlineNanos == Long.MAX_VALUE) return;
        effects.add(new Effect.Complete(command.id, true));
        leaving = new Leaving(command.id, Long.MAX_VALUE);
    }

    private void round() {
        roundNanos = nowNanos + SECOND;
        for (Peer peer : peers.all()) {
            Peer.Request request = peer.request;
            // It is sent only after the handshake, which has a timeout of its own.
            if (request != null && connections.isOpening(peer.dialed))
                peer.request = request.withDeadline(roundNanos + RESPONSE_TIMEOUT_NANOS);
            else if (request != null && nowNanos >= request.deadlineNanos()) onTimeout(peer, request);
            peer.view.expire(nowNanos);
        }
        detectFailures();
        if (localState != null) localState.heartbeat(table);
        if (isIsolated()) {
            for (int i = 0; i < PeerSelector.MAX_INITIAL_CONTACTS; i++) if (!poll(peers.nextOfAll(nowNanos))) break;
            return;
        }
        poll(peers.next(nowNanos));
        poll(peers.nextDown(nowNanos));
        contactNewPeers();
    }

    private boolean poll(@Nullable Peer peer) {
        if (peer != null) sendRequest(peer);
        return peer != null;
    }

    /** Returns whether no node responds, in which case the observer itself may be partitioned. */
    private boolean isIsolated() {
        return table.all().isEmpty() || nowNanos - lastResponseNanos > RESPONSE_TIMEOUT_NANOS;
    }

    private @Nullable ConnectFailure failureOf(EndpointEntry entry) {
        Peer peer = peers.get(entry.address);
        return peer == null ? null : peer.failure;
    }

    /** Contacts nodes for the first time, several in parallel. */
    private void contactNewPeers() {
        for (int i = 0; i < MAX_NEW_PEERS_PER_ROUND && peers.isDiscovering(); i++)
            if (!poll(peers.nextNew(nowNanos))) return;
    }

    private void onTimeout(Peer peer, Peer.Request request) {
        ConnectFailure cause;
        if (request.isEcho()) cause = peer.ackReceived ? ConnectFailure.TIMED_OUT : ConnectFailure.NO_ECHO;
        else if (peer.ackReceived && peer.failure == null) cause = ConnectFailure.TIMED_OUT;
        else cause = table.get(peer.identity) == null ? ConnectFailure.CLUSTER_MISMATCH : ConnectFailure.NOT_GOSSIPING;
        // After a long outage, TCP would take minutes to retransmit on the old connection.
        if (request.isEcho() && peer.ackReceived && !peer.reconnected) {
            peer.reconnected = true;
            connections.disconnect(peer.dialed);
        }
        peer.onFailure(cause, nowNanos);
    }

    private void detectFailures() {
        if (nowNanos < noConvictionsUntilNanos) return;
        for (EndpointEntry entry : table.all()) {
            ConnectFailure failure = failureOf(entry);
            if (isIsolated() && failure != ConnectFailure.REFUSED) continue;
            table.interpret(
                    entry,
                    settings.address(),
                    failure != null && (Peer.isUnnoticed(failure) || failure == ConnectFailure.HANDSHAKE_TIMED_OUT));
        }
    }

    private void sendRequest(Peer peer) {
        if (!peer.echoReceived) {
            long id = ++ids;
            peer.request = new Peer.Request(id, true, false, Map.of(), nowNanos + RESPONSE_TIMEOUT_NANOS);
            send(peer, id, REQUEST_EXPIRY_MILLIS, Verb.ECHO_REQ, new byte[0]);
            return;
        }
        boolean isSmall = fullBytes <= LARGE_BYTES;
        boolean isFull = nowNanos >= nextFullSyncNanos || isSmall && !peer.ackReceived;
        Map<Address, Digest> digests = isFull ? Map.of() : digests();
        if (isFull) nextFullSyncNanos = nowNanos + FULL_SYNC_NANOS;
        peer.request = new Peer.Request(++ids, false, isFull, digests, nowNanos + RESPONSE_TIMEOUT_NANOS);
        List<Digest> offered = new ArrayList<>(digests.values());
        if (localState != null && localState.isAnnounced() && !isFull) offered.add(localState.digest());
        send(peer, new Gossip.Syn(settings.cluster(), settings.partitioner(), offered));
    }

    private void send(Peer peer, Gossip gossip) {
        send(peer, ++ids, GOSSIP_EXPIRY_MILLIS, gossip.verb(), gossip.encode());
    }

    private void send(Peer peer, long id, long expiryMillis, int verb, byte[] payload) {
        long created = epochMillis() + (verb == Verb.ECHO_REQ ? ECHO_POSTDATE_MILLIS : peer.clockSkewMillis);
        connections.send(peer.dialed, ConnectionType.URGENT, Message.of(id, created, expiryMillis, verb, payload));
    }

    /** Returns the digests of all nodes with a generation, or a random subset if there are too many. */
    private Map<Address, Digest> digests() {
        List<EndpointEntry> candidates = new ArrayList<>(table.all());
        candidates.removeIf(entry -> entry.state.generation() == 0);
        if (candidates.size() > MAX_DIGESTS) Collections.shuffle(candidates, random);
        Map<Address, Digest> digests = new LinkedHashMap<>();
        for (EndpointEntry entry : candidates.subList(0, Math.min(MAX_DIGESTS, candidates.size())))
            digests.put(entry.address, new Digest(entry.address, entry.state.generation(), entry.state.maxVersion()));
        return digests;
    }

    private ClusterSnapshot snapshot() {
        List<Endpoint> endpoints = new ArrayList<>();
        boolean complete = lastResponseNanos > 0 && !peers.isDiscovering();
        boolean isDiscovering = peers.contactedCount() < PeerSelector.MAX_INITIAL_CONTACTS;
        for (EndpointEntry entry : table.all()) {
            boolean isGone = entry.liveness == Liveness.DOWN && failureOf(entry) == ConnectFailure.REFUSED;
            boolean isOutdated = isIsolated() && entry.mayBeUp() && !isGone;
            endpoints.add(
                    isOutdated
                            ? new Endpoint(
                                    entry.address,
                                    entry.state,
                                    Liveness.UNKNOWN,
                                    new Evidence(settings.address(), epochMillis(), "no node responds"),
                                    entry.detector.phi(nowNanos))
                            : entry.endpoint(nowNanos));
            if (entry.liveness == Liveness.UNKNOWN) complete = false;
        }
        List<ClusterSnapshot.View> views = new ArrayList<>();
        for (Peer entry : peers.all()) {
            EndpointEntry endpointEntry = table.get(entry.identity);
            if (endpointEntry != null && endpointEntry.state.hasLeft()) continue;
            if (!entry.isContacted()) complete &= !isDiscovering;
            else if (endpointEntry == null || !endpointEntry.state.isShutDown())
                views.add(entry.view.of(entry, nowNanos));
        }
        views.sort(Comparator.comparing(ClusterSnapshot.View::node));
        return new ClusterSnapshot(List.copyOf(endpoints), List.copyOf(views), complete, connections.rejected());
    }

    /** Handles incoming messages. */
    private final class MessageHandler implements Connections.Listener {
        @Override
        public boolean accepts(Address from) {
            return localState != null || peers.expects(from);
        }

        @Override
        public void onFailure(Address to, ConnectFailure failure) {
            for (Peer peer : peers.all())
                if (peer.dialed.equals(to) && peer.request != null) peer.onFailure(failure, nowNanos);
        }

        @Override
        public void onMessage(Address from, Message message) {
            try {
                switch (message.verb()) {
                    case Verb.ECHO_RSP -> onEcho(from, message);
                    case Verb.GOSSIP_DIGEST_ACK -> onAck(from, message);
                    default -> {
                        if (localState != null) respond(localState, from, message);
                        else connections.countRejected();
                    }
                }
            } catch (MalformedPacketException e) {
                connections.countRejected();
            }
        }
    }

    private void onEcho(Address from, Message message) {
        for (Peer peer : peers.all()) {
            Peer.Request request = peer.request;
            if (request == null || !request.isEcho() || request.id() != message.id()) continue;
            peers.identify(peer, from);
            readClock(peer, message);
            peer.echoReceived = true;
            sendRequest(peer);
            return;
        }
        connections.countRejected();
    }

    private void readClock(Peer peer, Message message) {
        int skew = message.createdMillis() - (int) epochMillis(); // compares the low 32 bits
        peer.clockSkewMillis = skew;
    }

    private void onAck(Address from, Message message) {
        Peer peer = peers.get(from);
        Peer.Request request = peer == null ? null : peer.request;
        if (peer == null || request == null || request.isEcho()) {
            connections.countRejected();
            return;
        }
        int size = message.payload().remaining();
        Gossip.Ack ack = Gossip.ack(message.payload());
        readClock(peer, message);
        if (request.isFull() && ack.states().isEmpty()) { // how a starting node responds during its shadow round
            peer.onFailure(ConnectFailure.NOT_GOSSIPING, nowNanos);
            return;
        }
        boolean isBaseline = !peer.ackReceived && peers.contactedCount() < PeerSelector.MAX_INITIAL_CONTACTS;
        peer.onAck();
        lastResponseNanos = nowNanos;
        EndpointState local = ack.states().remove(settings.address());
        for (int rejected = table.apply(ack.states(), from, isBaseline); rejected > 0; rejected--)
            connections.countRejected();
        if (isBaseline) for (Peer other : peers.all()) other.view.reconsider(nowNanos);
        table.onResponse(from);
        if (localState != null) {
            int remembered = local == null ? 0 : local.generation();
            if (request.isFull() || remembered > 0) localState.announce(remembered, epochMillis());
            if (ack.digests().stream().anyMatch(digest -> digest.endpoint().equals(settings.address())))
                send(peer, new Gossip.Ack2(Map.of(settings.address(), localState.state())));
        }
        if (request.isFull()) {
            fullBytes = size;
            nextFullSyncNanos = nowNanos + (size <= LARGE_BYTES ? FULL_SYNC_NANOS : LARGE_FULL_SYNC_NANOS);
            onFullState(peer, ack.states());
        } else peer.view.onAck(request.digests(), ack, nowNanos);
        contactNewPeers();
    }

    private void respond(LocalEndpointState self, Address from, Message message) {
        LocalEndpointState.Reply reply = self.reply(from, message, table);
        if (reply == null) return;
        Peer peer = peers.get(from); // unknown senders get a response but are not tracked
        long created = epochMillis() + (peer == null ? 0 : peer.clockSkewMillis);
        connections.send(
                peer == null ? from : peer.dialed,
                reply.kind(),
                Message.of(message.id(), created, message.expiresMillis(), reply.verb(), reply.payload()));
    }

    private void onFullState(Peer peer, Map<Address, EndpointState> states) {
        peer.view.onFullState(states, nowNanos);
        for (EndpointEntry entry : List.copyOf(table.all()))
            if (states.containsKey(entry.address)) entry.missingAt = null;
            else onMissing(entry, peer.identity);
    }

    /** Removes an endpoint once two nodes, at least a minute apart, no longer list it. */
    private void onMissing(EndpointEntry endpointEntry, Address node) {
        if (endpointEntry.missingAt == null) {
            endpointEntry.missingAt = node;
            endpointEntry.missingNanos = nowNanos;
            return;
        }
        boolean isOther = !node.equals(endpointEntry.missingAt)
                || peers.all().stream()
                                .filter(other -> other.ackReceived && other.failure == null)
                                .count()
                        == 1;
        if (!isOther || nowNanos - endpointEntry.missingNanos < REMOVAL_DELAY_NANOS) return;
        String reason = endpointEntry.missingAt + " and " + node + " no longer list it";
        table.remove(endpointEntry, new Evidence(node, epochMillis(), reason));
        peers.remove(endpointEntry.address);
    }
}
