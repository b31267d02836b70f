package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.membership.Member;
import dev.grapevine.transport.PathChanged;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Publishes degraded paths. Traffic moves to another route at the first timeout, but a path is reported only when
 * several re-tests agree, so that loss, a restart or a short partition does not look like a firewall.
 */
final class PathReporter {
    private static final int PREFERRED_FAILURES = 3;
    private static final int TCP_FAILURES = 2; // each has had its retransmissions
    static final int FAILED_SEARCHES = 2;

    private final TransportContext context;
    private final Map<Address, PathStatus> degraded = new LinkedHashMap<>();

    PathReporter(TransportContext context) {
        this.context = context;
    }

    List<PathStatus> degraded() {
        return List.copyOf(degraded.values());
    }

    /** Returns whether everything that seems wrong with the path has been tested often enough to report it. */
    boolean isSettled(Path path) {
        return (path.route.equals(path.preferred) || path.preferredFailures >= PREFERRED_FAILURES)
                && (!path.hasTcpFailed() || path.tcpFailures >= TCP_FAILURES)
                && (path.failedSearches == 0 || path.failedSearches >= FAILED_SEARCHES);
    }

    void update(Path path) {
        boolean avoidsPreferred = path.preferredFailures >= PREFERRED_FAILURES;
        boolean isTcpBlocked = path.tcpFailures >= TCP_FAILURES;
        boolean isMtuReduced = path.failedSearches >= FAILED_SEARCHES && path.route.isUdp();
        if (!avoidsPreferred && !isTcpBlocked && !isMtuReduced && path.reported == null) return;
        Member member = context.host.memberAt(path.peer);
        if (member == null || !member.isLive()) {
            withdraw(path);
            return;
        }
        Address relay = avoidsPreferred ? path.route.relay() : null;
        publish(
                path,
                new PathStatus(
                        member.name(),
                        path.peer,
                        reachability(avoidsPreferred && path.preferred.isUdp(), path.route.isUdp()),
                        reachability(isTcpBlocked, path.route.isTcp()),
                        path.packetBytes,
                        isMtuReduced,
                        relay == null ? null : nameAt(relay)));
    }

    private static Reachability reachability(boolean isBlocked, boolean isInUse) {
        return isBlocked ? Reachability.BLOCKED : isInUse ? Reachability.WORKS : Reachability.UNKNOWN;
    }

    private String nameAt(Address address) {
        Member member = context.host.memberAt(address);
        return member == null ? address.toString() : member.name();
    }

    /** Ends a report whose evidence is old. It takes one new failure to report the path again. */
    void expire(Path path) {
        path.preferredFailures = Math.min(path.preferredFailures, PREFERRED_FAILURES - 1);
        path.tcpFailures = Math.min(path.tcpFailures, TCP_FAILURES - 1);
        path.failedSearches = Math.min(path.failedSearches, FAILED_SEARCHES - 1);
        path.retests = 0;
        withdraw(path);
    }

    /** Ends the report on a path about which nothing is known any more. */
    void withdraw(Path path) {
        PathStatus before = path.reported;
        if (before == null) return;
        Reachability unknown = Reachability.UNKNOWN;
        publish(path, new PathStatus(before.member(), path.peer, unknown, unknown, path.packetBytes, false, null));
    }

    private void publish(Path path, PathStatus status) {
        if (status.equals(path.reported) || path.reported == null && !status.isDegraded()) return;
        path.reported = status.isDegraded() ? status : null;
        if (status.isDegraded()) degraded.put(path.peer, status);
        else degraded.remove(path.peer);
        context.effects.add(new Effect.Publish(new PathChanged(status)));
    }
}
