package dev.grapevine.transport.engine;

import static dev.grapevine.transport.engine.TransportSettings.MIN_PACKET_BYTES;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.engine.TransportMessage.PathAck;
import dev.grapevine.transport.engine.TransportMessage.PathProbe;
import dev.grapevine.wire.Hash;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds and remembers the route and packet size for each member in use ({@code docs/explanation/protocols/transport.md}).
 *
 * <p>A packet on a path that was not confirmed recently, or not for its size, carries a probe. Without an ack the
 * <em>check</em> tries smaller sizes, TCP and relays, and sends the packet again on what answers. A path that is worse
 * than it could be is <em>re-tested</em> with backoff. Both happen on use, so idle paths cost nothing, except for a few
 * whose faults are reported.
 */
final class Paths {
    private static final int CONFIRMATION_TIMEOUTS = 8; // how long an ack is evidence
    private static final int TCP_ROUND = 2;
    private static final int RELAY_ROUND = 3;
    private static final int LAST_ROUND = 5;
    private static final int RELAYS_PER_ROUND = 3;
    private static final int SEARCH_ROUNDS = 2;
    private static final int MAX_ESCALATED = 16; // an overloaded node must not answer loss with connections
    private static final int LARGE_PACKETS_BEFORE_SEARCH = 4;
    private static final int CONGESTED_ESCALATION_TIMEOUTS = 8;
    private static final int PEERS_BEFORE_ASSUMING_TCP = 2;
    private static final int MAX_RETEST_TIMEOUTS = 32;
    private static final int MTU_RETEST_TIMEOUTS = 64;
    private static final int MAX_LIVE_CHECK_TIMEOUTS = 4;
    private static final int MAX_FAILED_CHECK_TIMEOUTS = 128;
    private static final long SEARCH_INTERVAL_NANOS = 600_000_000_000L; // RFC 8899, PMTU_RAISE_TIMER
    private static final long SWEEP_INTERVAL_NANOS = 10_000_000_000L;
    private static final long IDLE_NANOS = 60_000_000_000L;
    private static final int WATCHED_PATHS = 16; // per member; a third of the pool's connections
    private static final long REPORT_LIFETIME_NANOS = 3 * SWEEP_INTERVAL_NANOS; // so health clears within a minute

    private record Timer(Path path, boolean isRetest) {}

    private final TransportContext context;
    private final PacketSender packetSender;
    private final Streams streams;
    private final BiConsumer<Address, byte[]> resend;
    private final PathReporter reporter;
    private final Route preferred;
    private final Map<Address, Path> paths = new LinkedHashMap<>();
    private final Map<Integer, Path> byToken = new HashMap<>(); // never iterated
    private final Timers<Timer> timers = new Timers<>();
    private long sweepNanos = Long.MAX_VALUE;
    private @Nullable Address lastRelay; // few members may bridge a gap, and one that did is likely to do so again
    private boolean hasUdpWorked;
    private int escalated;
    private long nextEscalationNanos; // applies only during congestion
    private int tcpOnlyPeers; // found since UDP last worked to anybody

    /** @param resend sends the messages of a packet again */
    Paths(TransportContext context, PacketSender packetSender, Streams streams, BiConsumer<Address, byte[]> resend) {
        this.context = context;
        this.packetSender = packetSender;
        this.streams = streams;
        this.resend = resend;
        preferred = context.usesUdp() ? Route.UDP : Route.TCP;
        reporter = new PathReporter(context);
    }

    // ---- sending

    Route route(Address to, boolean mayRelay) {
        Path path = tcpOnlyPeers >= PEERS_BEFORE_ASSUMING_TCP ? open(to) : paths.get(to);
        if (path == null) return preferred;
        return path.route.isRelay() && !mayRelay ? path.preferred : path.route;
    }

    /** Returns the largest UDP payload for this address. */
    int packetBytes(Address to) {
        Path path = paths.get(to);
        return path == null ? context.basePacketBytes() : path.packetBytes;
    }

    /** Returns whether a relay carries the messages to this address, and has not failed to. */
    boolean isRelayed(Address to) {
        Path path = paths.get(to);
        return path != null && path.route.isRelay() && path.failedChecks == 0;
    }

    boolean hasTcpFailed(Address to) {
        Path path = paths.get(to);
        return path != null && path.hasTcpFailed();
    }

    /** Returns the path to a member, which is created if necessary; null if the address is known to be no member's. */
    private @Nullable Path open(Address peer) {
        Path path = paths.get(peer);
        if (path != null) return path;
        Member member = context.host.memberAt(peer);
        if (member == null ? context.host.knowsAllMembers() : !member.address().equals(peer)) return null;
        if (peer.equals(context.self.address())) return null; // a failed member had it before this node
        Route route = tcpOnlyPeers >= PEERS_BEFORE_ASSUMING_TCP ? Route.TCP : preferred;
        int token = unusedToken();
        path = new Path(peer, token, preferred, route, context.basePacketBytes());
        path.usedNanos = context.nowNanos;
        paths.put(peer, path);
        byToken.put(token, path);
        sweepNanos = Math.min(sweepNanos, context.nowNanos + SWEEP_INTERVAL_NANOS);
        return path;
    }

    private int unusedToken() {
        int token;
        do token = context.newToken();
        while (byToken.containsKey(token));
        return token;
    }

    /** Notes a packet of best-effort messages. Returns the probe that it must carry, if any. */
    @Nullable
    PathProbe beforeSend(Address to, ByteBuffer messages, int packetBytes) {
        Path path = open(to);
        if (path == null) return null;
        path.usedNanos = context.nowNanos;
        int bytes = path.route.isUdp() ? Math.max(MIN_PACKET_BYTES, packetBytes) : MIN_PACKET_BYTES;
        PathCheck check = path.check;
        boolean needsProbe = check == null
                ? context.nowNanos >= path.nextCheckNanos && !(isConfirmed(path) && bytes <= path.confirmedBytes)
                : bytes > check.packetBytes;
        if (needsProbe) check = startCheck(path, bytes);
        if (check != null) check.retain(messages);
        return needsProbe ? new PathProbe(path.token, bytes, 0) : null;
    }

    void afterSend(Address to) {
        Path path = paths.get(to);
        if (path != null) retestIfDue(path);
    }

    private void retestIfDue(Path path) {
        path.sentNanos = context.nowNanos;
        if (isWorse(path) && context.nowNanos >= path.nextRetestNanos) retest(path);
        if (path.reported != null && path.reported.isMtuReduced() && context.nowNanos >= path.nextMtuRetestNanos) {
            // Searches need large messages, and the report must end without them too.
            path.nextMtuRetestNanos = context.nowNanos + context.jitteredNanos(MTU_RETEST_TIMEOUTS);
            packetSender.probeUdp(path.peer, path.token, context.settings.maxPacketBytes());
        }
    }

    /** Notes a packet that is more than half full. Several make it worthwhile to search for a larger size. */
    void onLargePacket(Address to) {
        Path path = paths.get(to);
        if (path != null && ++path.largePackets >= LARGE_PACKETS_BEFORE_SEARCH) onLargeMessage(to);
    }

    /** Notes a message that does not fit a packet, and searches for a larger size if that is due. */
    void onLargeMessage(Address to) {
        Path path = context.isLiveMember(to) ? open(to) : null;
        if (path == null || !path.route.isUdp()) return;
        path.usedNanos = context.nowNanos;
        if (path.packetBytes < context.settings.maxPacketBytes()
                && context.nowNanos >= Math.max(path.nextSearchNanos, path.nextCheckNanos)) search(path);
    }

    private void search(Path path) {
        int maxBytes = context.settings.maxPacketBytes();
        path.largePackets = 0;
        if (path.check != null && path.check.packetBytes >= maxBytes) return;
        startCheck(path, maxBytes);
        packetSender.probeUdp(path.peer, path.token, maxBytes);
    }

    private boolean isConfirmed(Path path) {
        return context.nowNanos - path.confirmedNanos <= CONFIRMATION_TIMEOUTS * context.timeoutNanos;
    }

    /** Returns whether the peer has acked a probe recently. */
    boolean isConfirmed(Address peer) {
        Path path = paths.get(peer);
        return path != null && isConfirmed(path);
    }

    private boolean isWorse(Path path) {
        return !path.route.equals(path.preferred) || path.hasTcpFailed();
    }

    // ---- checks

    /** Checks a path now, because something suggests that it is broken. */
    void verify(Address peer) {
        Path path = open(peer);
        if (path == null || path.check != null) return;
        startCheck(path, MIN_PACKET_BYTES);
        probe(path, path.route);
    }

    private PathCheck startCheck(Path path, int packetBytes) {
        PathCheck check = path.check;
        if (check == null) {
            path.check = check = new PathCheck(packetBytes);
            timers.set(new Timer(path, false), context.nowNanos + context.timeoutNanos);
        }
        check.packetBytes = Math.max(check.packetBytes, packetBytes);
        return check;
    }

    private void probe(Path path, Route route) {
        packetSender.send(path.peer, route, new PathProbe(path.token, MIN_PACKET_BYTES, 0));
    }

    private void nextRound(Path path, PathCheck check) {
        long answerDueNanos = packetSender.handshakeEndNanos(path.peer) + context.timeoutNanos;
        if (answerDueNanos > context.nowNanos && !path.hasTcpFailed()) {
            timers.set(new Timer(path, false), answerDueNanos);
            return;
        }
        check.round++;
        if (check.searches >= SEARCH_ROUNDS && check.isSearchAcked) {
            endSearch(path, check);
        } else if (check.round > LAST_ROUND) {
            endCheck(path, check, false);
            if (check.ackedBytes == 0) onUnreachable(path);
        } else {
            timers.set(new Timer(path, false), context.nowNanos + context.timeoutNanos);
            if (path.route.isUdp() && check.packetBytes > MIN_PACKET_BYTES)
                packetSender.probeUdp(path.peer, path.token, check.packetBytes);
            if (check.ackedBytes == 0) probeRoutes(path, check);
            else if (check.round >= TCP_ROUND) probeSmallerSizes(path, check);
        }
    }

    private void probeRoutes(Path path, PathCheck check) {
        probe(path, path.route);
        if (!path.route.equals(path.preferred)) probe(path, path.preferred);
        if (check.round >= TCP_ROUND && !check.isEscalated && escalated < MAX_ESCALATED && mayEscalate()) {
            check.isEscalated = true;
            escalated++;
        }
        if (!check.isEscalated) return;
        if (!path.route.isTcp() && !path.preferred.isTcp() && check.round % TCP_ROUND == 0) probe(path, Route.TCP);
        if (check.round < RELAY_ROUND && !path.route.isRelay() || !context.mayAnswer(path.peer)) return;
        int asked = 0;
        Address proven = lastRelay;
        if (proven != null && !proven.equals(path.peer) && context.isLiveMember(proven)) probe(path, Route.via(proven));
        for (Address relay : context.host.sampleRelays(RELAYS_PER_ROUND + 1))
            if (!relay.equals(path.peer) && asked++ < RELAYS_PER_ROUND) probe(path, Route.via(relay));
    }

    /** In an overload every path is silent at times, and trying TCP and relays for each would keep it going. */
    private boolean mayEscalate() {
        if (!context.host.isCongested()) return true;
        if (context.nowNanos < nextEscalationNanos) return false;
        nextEscalationNanos = context.nowNanos + context.jitteredNanos(CONGESTED_ESCALATION_TIMEOUTS);
        return true;
    }

    private void probeSmallerSizes(Path path, PathCheck check) {
        if (check.searches++ == 0) {
            check.searchToken = unusedToken();
            byToken.put(check.searchToken, path);
        }
        for (int bytes : PathCheck.sizesBetween(check.ackedBytes, check.packetBytes))
            packetSender.probeUdp(path.peer, path.token, bytes);
        packetSender.probeUdp(path.peer, check.searchToken, MIN_PACKET_BYTES);
    }

    private void endSearch(Path path, PathCheck check) {
        boolean shrinks = check.ackedBytes < path.packetBytes;
        path.packetBytes = check.ackedBytes;
        long backoff = context.jitteredNanos(Backoff.delay(1, 2L * path.failedSearches++, 1 << 16));
        path.nextSearchNanos = context.nowNanos + Math.min(backoff, SEARCH_INTERVAL_NANOS);
        endCheck(path, check, shrinks);
        if (path.failedSearches < PathReporter.FAILED_SEARCHES) search(path); // it may have been loss
        reporter.update(path);
    }

    private void endCheck(Path path, PathCheck check, boolean resends) {
        path.check = null;
        timers.cancel(new Timer(path, false));
        if (check.isEscalated) escalated--;
        if (check.searches > 0) byToken.remove(check.searchToken);
        if (resends) for (byte[] messages : check.retained()) resend.accept(path.peer, messages);
    }

    private void onUnreachable(Path path) {
        int maxTimeouts = context.isLiveMember(path.peer) ? MAX_LIVE_CHECK_TIMEOUTS : MAX_FAILED_CHECK_TIMEOUTS;
        path.nextCheckNanos =
                context.nowNanos + context.jitteredNanos(Backoff.delay(1, path.failedChecks++, maxTimeouts));
        timers.cancel(new Timer(path, true));
    }

    // ---- evidence

    /** Handles an ack. Returns false if it is for no path. */
    boolean onAck(PathAck ack, Route via) {
        Path path = byToken.get(ack.token());
        if (path == null) return false;
        if (ack.token() != path.token && path.check != null) path.check.isSearchAcked = true;
        if (ack.packetBytes() == PathAck.NO_UDP && !path.preferred.isTcp()) {
            path.preferred = Route.TCP;
            path.preferredFailures = 0;
        }
        onRoundTrip(path, via.anyStream(), ack.packetBytes());
        return true;
    }

    /** Notes that a seed has answered over TCP. If UDP has never worked, that of the other members may not either. */
    void onJoinedOverTcp() {
        if (!hasUdpWorked && preferred.isUdp()) tcpOnlyPeers = PEERS_BEFORE_ASSUMING_TCP;
    }

    private void onUdpWorks() {
        hasUdpWorked = true;
        tcpOnlyPeers = 0;
    }

    /** Notes that a member has answered over UDP. */
    void onUdpRoundTrip(Address peer) {
        onUdpWorks();
        Path path = paths.get(peer);
        if (path != null && !path.route.isUdp()) onRoundTrip(path, Route.UDP, MIN_PACKET_BYTES);
    }

    private void onRoundTrip(Path path, Route via, int packetBytes) {
        PathCheck check = path.check;
        boolean changes = !via.equals(path.route);
        boolean needsOther = check != null && check.isEscalated && check.ackedBytes == 0;
        if (changes && !via.isBetterThan(path.route) && !needsOther) return;
        if (via.isUdp()) path.preferred = preferred;
        if (via.isUdp()) onUdpWorks();
        else if (path.route.isUdp() && via.isTcp() && path.preferred.isUdp()) tcpOnlyPeers++;
        if (via.isRelay()) lastRelay = via.relay();
        if (changes) switchTo(path, via);
        path.confirmedNanos = context.nowNanos;
        path.confirmedBytes = MIN_PACKET_BYTES;
        path.failedChecks = 0;
        path.nextCheckNanos = Path.NEVER;
        if (via.isUdp())
            onUdpPassed(path, Math.clamp(packetBytes, MIN_PACKET_BYTES, context.settings.maxPacketBytes()));
        if (check != null && (!via.isUdp() || check.ackedBytes >= check.packetBytes))
            endCheck(path, check, changes && check.round > 0);
        if (!reporter.isSettled(path) && isWorse(path) && !timers.isSet(new Timer(path, true)))
            timers.set(new Timer(path, true), Math.max(context.nowNanos, path.nextRetestNanos));
        reporter.update(path);
    }

    private void onUdpPassed(Path path, int packetBytes) {
        PathCheck check = path.check;
        if (check != null) check.ackedBytes = Math.max(check.ackedBytes, packetBytes);
        path.confirmedBytes = check == null ? packetBytes : check.ackedBytes;
        path.packetBytes = Math.max(path.packetBytes, packetBytes);
        if (packetBytes == context.settings.maxPacketBytes()) path.failedSearches = 0;
    }

    private void switchTo(Path path, Route route) {
        if (route.equals(path.preferred)) path.preferredFailures = 0;
        else if (path.route.isBetterThan(route)) restartRetests(path);
        if (route.relay() != null) CoverageProbe.PATH_RELAYED.hit();
        if (route.relay() == null && route.isTcp() && path.preferred.isUdp()) CoverageProbe.PATH_OVER_TCP.hit();
        path.route = route;
        path.confirmedNanos = Path.NEVER;
    }

    /** Handles a peer's probe. If that has come a worse way, the better one has failed, probably in both directions. */
    void onProbe(Address peer, Route via) {
        Path path = preferred.isBetterThan(via) ? open(peer) : paths.get(peer);
        if (path == null) return;
        path.nextCheckNanos = Path.NEVER;
        if (path.route.isBetterThan(via) && !isConfirmed(path) && path.check == null) switchTo(path, via.anyStream());
    }

    void onTcpResult(Address peer, boolean works) {
        Path path = works ? paths.get(peer) : open(peer);
        if (path == null) return;
        if (works) path.tcpFailures = 0;
        else if (!path.hasTcpFailed()) restartRetests(path);
        path.tcpFailedNanos = works ? Path.NEVER : context.nowNanos;
        reporter.update(path);
    }

    /**
     * Returns whether to give up a stalled connection: if the peer answers another way, so that it is not merely paused,
     * or if small messages depend on it.
     */
    boolean givesUpConnection(Address peer, long stalledSinceNanos) {
        Path path = open(peer);
        if (path == null || path.route.isTcp() || !context.isLiveMember(peer)) return true;
        if (path.confirmedNanos > stalledSinceNanos + 2 * context.timeoutNanos)
            return context.nowNanos - path.confirmedNanos >= context.timeoutNanos;
        if (context.nowNanos >= path.nextCheckNanos) verify(peer);
        return false;
    }

    // ---- re-tests

    private void restartRetests(Path path) {
        path.retests = 0;
        path.nextRetestNanos = context.nowNanos + context.jitteredNanos(1);
    }

    private void retest(Path path) {
        timers.cancel(new Timer(path, true));
        // A failure counts only if the peer answered meanwhile. Otherwise it may have been down or partitioned.
        if (path.retests > 0 && path.confirmedNanos >= path.retestedNanos) {
            if (!path.route.equals(path.preferred)) path.preferredFailures++;
            if (path.tcpFailedNanos >= path.retestedNanos) path.tcpFailures++;
            reporter.update(path);
        }
        path.retestedNanos = context.nowNanos;
        path.nextRetestNanos =
                context.nowNanos + context.jitteredNanos(Backoff.delay(1, ++path.retests, MAX_RETEST_TIMEOUTS));
        if (!path.route.equals(path.preferred)) probe(path, path.preferred);
        if (!context.isLiveMember(path.peer)) return;
        if (path.hasTcpFailed() && !path.isProbingTcp) probeTcp(path);
        else if (path.route.isRelay() && !path.hasTcpFailed() && path.preferred.isUdp()) probe(path, Route.TCP);
        if (context.nowNanos >= path.nextCheckNanos) verify(path.peer);
    }

    private void probeTcp(Path path) {
        path.isProbingTcp = true;
        TcpProbe.start(context, streams, path.peer, works -> {
            path.isProbingTcp = false;
            if (!paths.containsKey(path.peer)) return;
            onTcpResult(path.peer, works);
            if (works && path.route.isRelay()) probe(path, Route.TCP);
        });
    }

    // ---- members and time

    /** Handles a member that has appeared at this address, failed, or returned. */
    void onMemberChanged(Address peer) {
        Path path = paths.get(peer);
        if (path == null) return;
        path.resetFailures();
        path.preferred = preferred; // a new process may have UDP
        timers.cancel(new Timer(path, true));
        if (path.route.isRelay()) switchTo(path, preferred);
        reporter.update(path);
    }

    /** Makes the report on a path name the member that has its address, or ends it if that one is not live. */
    void updateReport(Address peer) {
        Path path = paths.get(peer);
        if (path != null) reporter.update(path);
    }

    void remove(Address peer) {
        Path path = paths.remove(peer);
        if (path == null) return;
        byToken.remove(path.token);
        if (path.check != null) endCheck(path, path.check, false);
        timers.cancel(new Timer(path, true));
        reporter.withdraw(path);
    }

    List<PathStatus> degraded() {
        return reporter.degraded();
    }

    long nextDeadlineNanos() {
        return Math.min(sweepNanos, timers.nextDeadlineNanos());
    }

    void tick() {
        for (Timer due; (due = timers.pollDue(context.nowNanos)) != null; ) {
            Path path = due.path;
            if (!due.isRetest && path.check != null) nextRound(path, path.check);
            else if (due.isRetest && isWorse(path)) retest(path);
        }
        if (context.nowNanos >= sweepNanos) sweep();
    }

    /** Gossip opens a path to each random peer, and most of those have learned nothing that is worth keeping. */
    private long retentionNanos(Path path) {
        if (path.failedSearches > 0) return SEARCH_INTERVAL_NANOS;
        boolean hasLearned = path.packetBytes > context.basePacketBytes() || path.failedChecks > 0;
        return hasLearned ? IDLE_NANOS : SWEEP_INTERVAL_NANOS;
    }

    /** A report needs fresh evidence. Where the traffic brings none, it gets a test of its own, or else it expires. */
    private void renewReports() {
        for (PathStatus report : reporter.degraded()) {
            Path path = Objects.requireNonNull(paths.get(report.address()));
            long idleNanos = context.nowNanos - path.sentNanos;
            if (idleNanos < SWEEP_INTERVAL_NANOS) continue;
            if (isWatched(path)) retestIfDue(path);
            else if (idleNanos >= REPORT_LIFETIME_NANOS) reporter.expire(path);
        }
    }

    /**
     * Picks a fixed number of each member's paths, and the same ones at both ends. A firewall degrades all paths to a
     * member, and tests from all others would overload it.
     */
    private boolean isWatched(Path path) {
        long pair = Hash.mix((long) context.self.address().hashCode() + path.peer.hashCode()) >>> 32;
        return pair * context.members >>> 32 < WATCHED_PATHS;
    }

    /** Forgets unused paths, unless finding them again would take time. */
    private void sweep() {
        for (Path path : List.copyOf(paths.values())) {
            long idleNanos = context.nowNanos - path.usedNanos;
            if (idleNanos < SWEEP_INTERVAL_NANOS) continue;
            boolean isUnused = idleNanos >= retentionNanos(path) && path.check == null;
            if (isUnused && path.route.equals(preferred) && !path.hasTcpFailed()
                    || context.host.memberAt(path.peer) == null) remove(path.peer);
        }
        renewReports();
        sweepNanos = paths.isEmpty() ? Long.MAX_VALUE : context.nowNanos + SWEEP_INTERVAL_NANOS;
    }
}
