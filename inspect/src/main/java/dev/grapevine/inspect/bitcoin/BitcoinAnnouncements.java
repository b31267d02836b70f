package dev.grapevine.inspect.bitcoin;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.bitcoin.BitcoinPeer;
import dev.grapevine.bitcoin.Hash;
import dev.grapevine.bitcoin.NetworkReport;
import dev.grapevine.bitcoin.Propagation;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Describes how transactions and blocks were announced. Not thread-safe. */
final class BitcoinAnnouncements {
    private static final long MILLISECOND = 1_000_000;
    private static final int MIN_ANNOUNCEMENTS = 10; // before a node is called unusual

    // The node recomputes an item's time from its clock, and a changed time would look like a new event.
    private final Map<Hash, Long> firstMillis = new HashMap<>();

    List<ClusterEvent> events(NetworkReport report) {
        List<Propagation> recent = new ArrayList<>(report.blocks().reversed());
        recent.addAll(report.transactions().reversed());
        firstMillis.keySet().retainAll(recent.stream().map(Propagation::id).toList());
        return recent.stream().map(this::toEvent).toList();
    }

    ClusterEvent toEvent(Propagation item) {
        int count = item.announcements().size();
        return new ClusterEvent(
                Instant.ofEpochMilli(firstMillis.computeIfAbsent(item.id(), key -> item.firstMillis()))
                        .toString(),
                item.isBlock() ? BitcoinInspector.BLOCK : BitcoinInspector.TRANSACTION,
                item.id().toString(),
                (item.isBlock() ? "" : item.isWitnessId() ? "wtxid " : "txid ") + "announced by " + count
                        + (count == 1 ? " node" : " nodes") + ", first "
                        + item.announcements().getFirst().peer(),
                item.announcements().stream()
                        .map(announcement -> announcement.peer() + " announced it by " + form(announcement.form())
                                + " after " + announcement.afterNanos() / MILLISECOND + " ms")
                        .toList());
    }

    private static String form(Propagation.Form form) {
        return switch (form) {
            case INV -> "its hash";
            case HEADERS -> "its header";
            case COMPACT_BLOCK -> "a compact block";
            case UNSOLICITED, REQUESTED -> "sending it";
        };
    }

    /** Returns sentences on the propagation delays, on unusual nodes and on the transaction that is looked for. */
    static List<String> notes(NetworkReport report) {
        List<String> notes = new ArrayList<>();
        NetworkReport.Lookup lookup = report.lookup();
        if (lookup != null) notes.addAll(describe(lookup));
        if (report.peers().size() < 2) return notes;
        if (!report.blocks().isEmpty()) notes.add(describe("blocks", report.blockDelays()));
        if (!report.transactions().isEmpty()) notes.add(describe("transactions", report.transactionDelays()));
        long spreadingNanos = NetworkReport.SPREADING_TIME.toNanos();
        long most =
                report.peers().stream().mapToLong(BitcoinPeer::announced).max().orElse(0);
        for (BitcoinPeer peer : report.peers()) {
            if (peer.openNanos() < spreadingNanos) continue;
            if (most >= MIN_ANNOUNCEMENTS && peer.announced() == 0)
                notes.add(peer.address() + " has announced nothing.");
            if (peer.announced() >= MIN_ANNOUNCEMENTS && peer.first() * 2 > peer.announced())
                notes.add(peer.address() + " is first with most of what it announces.");
        }
        return notes;
    }

    private static String describe(String what, NetworkReport.@Nullable Delays delays) {
        if (delays == null)
            return "The propagation of " + what + " is not known until one that two nodes announced is "
                    + NetworkReport.SPREADING_TIME.toSeconds() + " s old.";
        return "Half of all announcements of " + what + " came within " + delays.medianNanos() / MILLISECOND
                + " ms of the first, nine in ten within " + delays.p90Nanos() / MILLISECOND + " ms (" + delays.items()
                + " measured).";
    }

    private static List<String> describe(NetworkReport.Lookup lookup) {
        List<String> lines = new ArrayList<>();
        Hash wtxid = lookup.wtxid();
        lines.add("Looking for txid " + lookup.txid()
                + (wtxid == null || wtxid.equals(lookup.txid()) ? "" : " (wtxid " + wtxid + ")") + ":");
        if (!lookup.servedBy().isEmpty()) lines.add("  served by " + BitcoinHealth.names(lookup.servedBy()));
        if (!lookup.notFoundBy().isEmpty())
            lines.add("  not served by " + BitcoinHealth.names(lookup.notFoundBy())
                    + ": it is unknown there, confirmed, or withheld until the node's next announcements");
        Propagation propagation = lookup.propagation();
        lines.add(
                propagation == null
                        ? "  not announced since the inspector connected"
                        : propagation.announcements().stream()
                                .map(announcement -> announcement.peer() + " after "
                                        + announcement.afterNanos() / MILLISECOND + " ms")
                                .collect(Collectors.joining(", ", "  announced by ", "")));
        return lines;
    }
}
