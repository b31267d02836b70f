package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.LinkKind;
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
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Reads a Cassandra cluster's gossip without taking part in it. Once a second it sends one node the digests of all
 * others, never its own, and the node answers with what is newer. So no node lists the observer, asks it or waits for
 * it. It answers nothing and passes nothing on: a node might ask for one that the cluster has removed.
 *
 * <p>Before its first question it sends a node an echo. The answer proves that the node reaches the observer, and shows
 * the node's clock. Gossip is stamped with that clock, because Cassandra takes the stamp of the last message for the
 * progress of its own work, and stops to look for dead nodes if that is late.
 */
public final class ObserverMachine implements Machine {
    private static final long SECOND = 1_000_000_000L;
    private static final long ANSWER_NANOS = 5 * SECOND;
    private static final long GOSSIP_EXPIRY_MILLIS = 300_000;
    private static final long REQUEST_EXPIRY_MILLIS = 10_000;
    /** Nodes drop an echo that is ten seconds old by its own clock, and ours may be late. Over 15 minutes they warn. */
    private static final long KNOCK_AHEAD_MILLIS = 300_000;

    private static final int AT_ONCE = 8; // nodes that are asked in one round at the start
    private static final int MOST_DIGESTS = 2_000; // fit into a frame, also with IPv6
    private static final int LARGE_BYTES = 60_000; // nodes warn in their logs of answers above 64 KiB
    private static final long FULL_NANOS = 5 * SECOND;
    private static final long FULL_LARGE_NANOS = 300 * SECOND;
    private static final long FORGET_NANOS = 60 * SECOND;
    private static final long PAUSE_NANOS = 5 * SECOND;
    private static final long LEAVE_NANOS = 2 * SECOND;

    private final ObserverSettings settings;
    private final RandomGenerator random;
    private final Links links;
    private final EndpointTable table;
    private final @Nullable Presence presence; // null for a silent observer
    private final Peers peers;
    private Effects effects = new Effects();
    private long nowNanos;
    private long wallMillis; // the wall clock at wallNanos
    private long wallNanos;
    private long roundNanos;
    private long fullNanos;
    private int fullBytes;
    private long lastAnswerNanos;
    private long doubtUntilNanos;
    private long ids;
    private @Nullable Leaving leaving;

    /** The command to leave; its deadline is {@link Long#MAX_VALUE} once it is answered. */
    private record Leaving(long id, long deadlineNanos) {}

    public ObserverMachine(ObserverSettings settings, RandomGenerator random) {
        this.settings = settings;
        this.random = random;
        this.links = new Links(settings.address(), new Mail());
        this.presence = settings.visible() ? new Presence(settings.address()) : null;
        this.table = new EndpointTable(settings.phiThreshold(), true, this::publish);
        this.peers = new Peers(settings.contacts(), table, random);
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
        links.begin(now, out);
        links.handle(input);
        // A node that prefers TLS would go on to try it, and write an error into its log each time.
        if (links.pollTls())
            for (Peer each : peers.all())
                if (each.question != null && each.question.isKnock()) each.failed(Trouble.ENCRYPTED, now);
        if (input instanceof Input.CommandReceived(long id, Command command)) {
            if (command instanceof CassandraCommand.Look) out.add(new Effect.Complete(id, picture()));
            else if (command instanceof CassandraCommand.Leave) leaving = new Leaving(id, now + LEAVE_NANOS);
            else throw new IllegalArgumentException(command + " is no command of this machine");
        }
        // As Cassandra: who was held up for so long trusts no silence for a while.
        if (input instanceof Input.Paused(long lostNanos) && lostNanos > PAUSE_NANOS)
            doubtUntilNanos = now + PAUSE_NANOS;
        if (leaving != null) leave(leaving);
        else if (now >= roundNanos) round();
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(links.nextDeadlineNanos(), leaving == null ? roundNanos : leaving.deadlineNanos);
    }

    private void publish(CassandraEvent event) {
        effects.add(new Effect.Publish(event));
        Peer peer = peers.get(event.endpoint());
        if (event instanceof CassandraEvent.Up && peer != null) peer.mayAnswerAgain();
    }

    private long epochMillis() {
        return wallMillis + (nowNanos - wallNanos) / 1_000_000;
    }

    private void leave(Leaving command) {
        boolean waits = peers.all().stream().anyMatch(each -> each.question != null);
        if (waits && nowNanos < command.deadlineNanos || command.deadlineNanos == Long.MAX_VALUE) return;
        effects.add(new Effect.Complete(command.id, true));
        leaving = new Leaving(command.id, Long.MAX_VALUE);
    }

    private void round() {
        roundNanos = nowNanos + SECOND;
        for (Peer each : peers.all()) {
            Peer.Question question = each.question;
            if (question != null && nowNanos >= question.deadlineNanos() && !links.isOpening(each.dialed))
                each.failed(silence(each, question), nowNanos);
        }
        judge();
        if (presence != null) presence.beat(table);
        Peer next = peers.next(nowNanos);
        if (next != null) ask(next);
        survey();
    }

    /** Asks nodes for the first time, several at once. */
    private void survey() {
        for (int i = 0; i < AT_ONCE && peers.isSurveying(); i++) {
            Peer peer = peers.nextNew(nowNanos);
            if (peer == null) return;
            ask(peer);
        }
    }

    private static Trouble silence(Peer peer, Peer.Question question) {
        if (question.isKnock()) return Trouble.MUTE;
        return peer.hasAnsweredGossip ? Trouble.SILENT : Trouble.OTHER_CLUSTER;
    }

    private void judge() {
        // While nobody answers, the silence may be our own.
        boolean isCutOff = nowNanos - lastAnswerNanos > ANSWER_NANOS;
        if (nowNanos < doubtUntilNanos) return;
        for (Known each : table.all()) {
            Peer peer = peers.get(each.address);
            Trouble trouble = peer == null ? null : peer.trouble;
            if (isCutOff && trouble != Trouble.REFUSED) continue;
            table.judge(each, settings.address(), trouble == Trouble.REFUSED || trouble == Trouble.UNREACHABLE);
        }
    }

    private void ask(Peer peer) {
        if (!peer.hasAnsweredKnock) {
            long id = ++ids;
            peer.question = new Peer.Question(id, true, false, Map.of(), nowNanos + ANSWER_NANOS);
            send(peer, id, REQUEST_EXPIRY_MILLIS, Verb.ECHO_REQ, new byte[0]);
            return;
        }
        boolean isSmall = fullBytes <= LARGE_BYTES;
        boolean isFull = nowNanos >= fullNanos || isSmall && !peer.hasAnsweredGossip;
        Map<Address, Digest> digests = isFull ? Map.of() : digests();
        if (isFull) fullNanos = nowNanos + FULL_NANOS;
        peer.question = new Peer.Question(++ids, false, isFull, digests, nowNanos + ANSWER_NANOS);
        List<Digest> offered = new ArrayList<>(digests.values());
        if (presence != null && presence.isAnnounced() && !isFull) offered.add(presence.digest());
        send(peer, new Gossip.Syn(settings.cluster(), settings.partitioner(), offered));
    }

    private void send(Peer peer, Gossip gossip) {
        send(peer, ++ids, GOSSIP_EXPIRY_MILLIS, gossip.verb(), gossip.encode());
    }

    private void send(Peer peer, long id, long expiryMillis, int verb, byte[] payload) {
        long created = epochMillis() + (verb == Verb.ECHO_REQ ? KNOCK_AHEAD_MILLIS : peer.clockMillis);
        links.send(peer.dialed, LinkKind.URGENT, Message.of(id, created, expiryMillis, verb, payload));
    }

    /** What we know of the nodes that somebody has heard of. Of too many, a part by chance. */
    private Map<Address, Digest> digests() {
        List<Known> some = new ArrayList<>(table.all());
        some.removeIf(each -> each.state.generation() == 0);
        if (some.size() > MOST_DIGESTS) Collections.shuffle(some, random);
        Map<Address, Digest> digests = new LinkedHashMap<>();
        for (Known each : some.subList(0, Math.min(MOST_DIGESTS, some.size())))
            digests.put(each.address, new Digest(each.address, each.state.generation(), each.state.maxVersion()));
        return digests;
    }

    private Picture picture() {
        List<Endpoint> endpoints = new ArrayList<>();
        boolean settled = lastAnswerNanos > 0;
        boolean isSurveying = peers.countSettled() < Peers.MOST_AT_START;
        for (Known each : table.all()) {
            endpoints.add(each.endpoint(nowNanos));
            if (each.liveness == Liveness.UNKNOWN) settled = false;
        }
        List<Picture.View> views = new ArrayList<>();
        for (Peer each : peers.all()) {
            Known known = table.get(each.identity);
            if (known != null && !known.mayBeUp()) continue;
            if (each.isSettled()) views.add(each.view(table, nowNanos));
            else if (isSurveying) settled = false;
        }
        return new Picture(List.copyOf(endpoints), List.copyOf(views), settled, links.refused());
    }

    /** Takes what arrives. */
    private final class Mail implements Links.Owner {
        @Override
        public boolean accepts(Address from) {
            return presence != null || peers.expects(from);
        }

        @Override
        public void onFailure(Address to, Trouble trouble) {
            for (Peer each : peers.all())
                if (each.dialed.equals(to) && each.question != null) each.failed(trouble, nowNanos);
        }

        @Override
        public void onMessage(Address from, Message message) {
            try {
                switch (message.verb()) {
                    case Verb.ECHO_RSP -> onEcho(from, message);
                    case Verb.GOSSIP_DIGEST_ACK -> onAck(from, message);
                    default -> {
                        if (presence != null) respond(presence, from, message);
                        else links.refuse();
                    }
                }
            } catch (MalformedPacketException malformed) {
                links.refuse();
            }
        }
    }

    private void onEcho(Address from, Message message) {
        for (Peer peer : peers.all()) {
            Peer.Question question = peer.question;
            if (question == null || !question.isKnock() || question.id() != message.id()) continue;
            peers.identify(peer, from);
            heard(peer, message);
            peer.hasAnsweredKnock = true;
            table.answered(from);
            ask(peer);
            return;
        }
        links.refuse();
    }

    private void heard(Peer peer, Message message) {
        peer.answered();
        int ahead = message.createdMillis() - (int) epochMillis(); // the lowest 32 bits of both
        peer.clockMillis = ahead;
        lastAnswerNanos = nowNanos;
    }

    private void onAck(Address from, Message message) {
        Peer peer = peers.get(from);
        Peer.Question question = peer == null ? null : peer.question;
        if (peer == null || question == null || question.isKnock()) {
            links.refuse();
            return;
        }
        int size = message.payload().remaining();
        Gossip.Ack ack = Gossip.ack(message.payload());
        heard(peer, message);
        peer.hasAnsweredGossip = true;
        EndpointState ours = ack.states().remove(settings.address());
        apply(ack.states(), from);
        table.answered(from);
        if (presence != null) {
            int remembered = ours == null ? 0 : ours.generation();
            if (question.isFull() || remembered > 0) presence.announce(remembered, epochMillis());
            if (ack.digests().stream().anyMatch(each -> each.endpoint().equals(settings.address())))
                send(peer, new Gossip.Ack2(Map.of(settings.address(), presence.state())));
        }
        if (question.isFull()) {
            fullBytes = size;
            fullNanos = nowNanos + (size <= LARGE_BYTES ? FULL_NANOS : FULL_LARGE_NANOS);
            onFull(peer, ack.states());
        } else compare(peer, question.digests(), ack);
        survey();
    }

    private void apply(Map<Address, EndpointState> states, Address from) {
        for (int refused = table.apply(states, from); refused > 0; refused--) links.refuse();
    }

    private void respond(Presence self, Address from, Message message) {
        Presence.Reply reply = self.reply(from, message, table);
        if (reply == null) return;
        Peer peer = peers.get(from); // a stranger is answered, and not remembered
        long created = epochMillis() + (peer == null ? 0 : peer.clockMillis);
        links.send(
                peer == null ? from : peer.dialed,
                reply.kind(),
                Message.of(message.id(), created, message.expiresMillis(), reply.verb(), reply.payload()));
    }

    /** The answer to a question with digests: the node requests what it lacks, and sends what is newer. */
    private void compare(Peer peer, Map<Address, Digest> asked, Gossip.Ack ack) {
        for (Address each : asked.keySet()) {
            peer.behind.remove(each);
            peer.missing.remove(each);
            if (!ack.states().containsKey(each)) peer.statuses.remove(each);
        }
        for (Digest wanted : ack.digests()) {
            Digest ours = asked.get(wanted.endpoint());
            if (ours == null) continue;
            if (wanted.maxVersion() == 0) peer.missing.add(wanted.endpoint());
            else peer.behind.put(wanted.endpoint(), ours.maxVersion() - wanted.maxVersion());
        }
    }

    /** All that a node knows. */
    private void onFull(Peer peer, Map<Address, EndpointState> states) {
        peer.behind.clear();
        peer.missing.clear();
        peer.statuses.clear();
        for (Known each : List.copyOf(table.all())) {
            EndpointState theirs = states.get(each.address);
            if (theirs == null) {
                peer.missing.add(each.address);
                onMissing(each, peer.identity);
                continue;
            }
            each.missingAt = null;
            if (theirs.generation() < each.state.generation()) peer.missing.add(each.address);
            else if (theirs.maxVersion() < each.state.maxVersion())
                peer.behind.put(each.address, each.state.maxVersion() - theirs.maxVersion());
            if (!theirs.status().equals(each.state.status()))
                peer.statuses.put(each.address, theirs.status().isEmpty() ? "none" : Endpoint.status(theirs));
        }
    }

    /** Two nodes, a minute apart, no longer know an endpoint: the cluster has forgotten it. */
    private void onMissing(Known known, Address node) {
        if (known.missingAt == null) {
            known.missingAt = node;
            known.missingNanos = nowNanos;
            return;
        }
        boolean isOther = !node.equals(known.missingAt)
                || peers.all().stream()
                                .filter(each -> each.hasAnsweredGossip && each.trouble == null)
                                .count()
                        == 1;
        if (!isOther || nowNanos - known.missingNanos < FORGET_NANOS) return;
        String fact = known.missingAt + " and " + node + " no longer know it";
        table.forget(known, new Evidence(node, epochMillis(), fact));
        peers.remove(known.address);
    }
}
