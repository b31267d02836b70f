package dev.grapevine.cli.doctor;

import dev.grapevine.cli.doctor.DoctorResult.PeerPath;
import dev.grapevine.management.PeersReport;
import dev.grapevine.membership.Status;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Judges the paths from a member to its peers. */
final class PeerFindings {
    private final List<Finding> problems = new ArrayList<>();
    private final List<PeerPath> paths = new ArrayList<>();
    private final int known;
    private int unchecked;

    /** @param results by name; those of {@code chosen} that were checked */
    PeerFindings(int known, List<PeersReport.Peer> chosen, Map<String, PathStatus> results) {
        this.known = known;
        for (PeersReport.Peer peer : chosen) {
            PathStatus path = results.get(peer.name());
            if (path == null) unchecked++;
            else add(peer, path);
        }
    }

    /** Returns up to {@code limit} peers, by name: first the suspect or degraded ones, then a random sample. */
    static List<PeersReport.Peer> choose(List<PeersReport.Peer> peers, int limit) {
        List<PeersReport.Peer> shuffled = new ArrayList<>(peers);
        Collections.shuffle(shuffled);
        return shuffled.stream()
                .sorted(Comparator.comparing(peer -> peer.status() == Status.ALIVE && !peer.isDegraded()))
                .limit(limit)
                .sorted(Comparator.comparing(PeersReport.Peer::name))
                .toList();
    }

    private void add(PeersReport.Peer peer, PathStatus path) {
        paths.add(new PeerPath(
                peer.name(),
                peer.address().toString(),
                word(peer.status()),
                word(path.udp()),
                word(path.tcp()),
                path.maxPacketBytes(),
                path.isMtuReduced(),
                peer.relay().isEmpty() ? null : peer.relay()));
        for (Finding finding : judge(peer, path)) problems.add(finding.about(peer.name()));
    }

    private static List<Finding> judge(PeersReport.Peer peer, PathStatus path) {
        boolean answers = path.udp() == Reachability.WORKS || path.tcp() == Reachability.WORKS;
        if (peer.status() == Status.FAILED)
            return List.of(Finding.failed(
                    "peer",
                    "member-failed",
                    "declared failed" + (answers ? ", although " + peer.address() + " answers" : ""),
                    "See 'grapevine why " + peer.name()
                            + "'; if it is gone for good, remove it with 'grapevine force-leave " + peer.name() + "'"));
        if (!answers && path.tcp() == Reachability.BLOCKED) {
            String relayed = peer.relay().isEmpty() ? "" : "; " + peer.relay() + " relays the traffic";
            return List.of(PathFindings.unreachable(
                    "peer", "no direct answer from " + peer.address() + relayed, peer.address()));
        }
        List<Finding> findings = new ArrayList<>();
        if (path.udp() == Reachability.BLOCKED) findings.add(PathFindings.udpBlocked("peer", peer.address()));
        if (path.tcp() == Reachability.BLOCKED) findings.add(PathFindings.tcpBlocked("peer", peer.address()));
        if (path.isMtuReduced()) findings.add(PathFindings.mtu("peer", path));
        return findings;
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    /** Returns a summary, followed by each problem of a peer. */
    List<Finding> findings() {
        List<Finding> all = new ArrayList<>(List.of(summary()));
        all.addAll(problems);
        return all;
    }

    private Finding summary() {
        if (known == 0) return Finding.ok("peers", "the member knows no other");
        long affected = problems.stream().map(Finding::peer).distinct().count();
        String scope = "checked " + paths.size() + " of " + known
                + (unchecked > 0
                        ? " before the member stopped responding"
                        : paths.size() < known ? " (see --peers)" : "");
        if (unchecked > 0) return noResponse(scope);
        if (affected > 0)
            return Finding.degraded("peers", "peers-degraded", scope + "; " + affected + " with problems", "See below");
        return paths.isEmpty() ? Finding.unknown("peers", scope) : Finding.ok("peers", scope);
    }

    /** This check is the last, so it reports a member that has stopped responding during any of them. */
    static Finding noResponse(String detail) {
        return Finding.failed("peers", "no-response", detail, "Check whether it still runs");
    }

    List<PeerPath> paths() {
        return paths;
    }

    int known() {
        return known;
    }
}
