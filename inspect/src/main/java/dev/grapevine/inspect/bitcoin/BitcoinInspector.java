package dev.grapevine.inspect.bitcoin;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.bitcoin.BitcoinEvent;
import dev.grapevine.bitcoin.BitcoinPeer;
import dev.grapevine.bitcoin.Hash;
import dev.grapevine.bitcoin.Network;
import dev.grapevine.bitcoin.NetworkReport;
import dev.grapevine.bitcoin.node.BitcoinNode;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.SnapshotSource;
import dev.grapevine.inspect.bitcoin.BitcoinNodes.Node;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Observes a Bitcoin network without relaying. It asks nodes for addresses and for their tips, and compares when they
 * announce the same items.
 */
public final class BitcoinInspector implements SnapshotSource, AutoCloseable {
    // The kinds of events in a snapshot.
    public static final String BLOCK = "block";
    public static final String TRANSACTION = "transaction";
    public static final String MISBEHAVED = "misbehaved";

    private static final Duration DIAL_INTERVAL = Duration.ofMillis(200); // between new connections
    private static final Duration DISCOVERY_TIME = Duration.ofSeconds(1); // for addresses, and for a block to spread
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(6); // just above that of a connection attempt
    private static final Duration HEADERS_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration VISIT_VALIDITY = Duration.ofMinutes(10); // how long a crawled node counts as alive
    private static final int MAX_VIOLATIONS = 20;

    private final List<Address> named;
    private final Network network;
    private final Discovery discovery;
    private final BitcoinNode observer;
    private final BitcoinNodes nodes; // guarded by this
    private final ArrayDeque<ClusterEvent> violations = new ArrayDeque<>(); // guarded by this
    private final BitcoinAnnouncements announcements = new BitcoinAnnouncements();
    private final Thread dialer;
    private boolean hasSnapshot;

    /**
     * Starts observing.
     *
     * @param txid a transaction to look for
     */
    public BitcoinInspector(List<Address> named, Network network, Discovery discovery, @Nullable Hash txid)
            throws IOException {
        this.named = named;
        this.network = network;
        this.discovery = discovery;
        this.observer = BitcoinNode.start(
                network,
                Address.loopback(0),
                settings -> txid == null ? settings.listenOnly() : settings.lookFor(txid));
        synchronized (this) { // holds the first events back until there are nodes to apply them to
            observer.onEvent(this::onEvent);
            this.nodes = new BitcoinNodes(named, discovery, observer::command);
        }
        this.dialer = Thread.ofVirtual().start(this::dial);
    }

    private void dial() {
        try {
            for (; ; Thread.sleep(DIAL_INTERVAL))
                synchronized (this) {
                    nodes.dialNext(System.nanoTime());
                }
        } catch (InterruptedException e) {
            // closed
        }
    }

    private synchronized void onEvent(BitcoinEvent event) {
        switch (event) {
            case BitcoinEvent.PeerConnected(BitcoinPeer peer) -> nodes.onConnected(peer);
            case BitcoinEvent.Unreachable(Address address, String reason) -> nodes.onFailed(address, reason);
            case BitcoinEvent.PeerDisconnected(BitcoinPeer peer, String reason) ->
                nodes.onFailed(peer.address(), peer.protocol() == 0 ? explainFailedHandshake(reason) : reason);
            case BitcoinEvent.AddressesLearned(Address from, var addresses) -> nodes.onAddresses(from, addresses);
            case BitcoinEvent.Misbehaved(Address peer, String evidence, int points, int total) -> {
                if (violations.size() == MAX_VIOLATIONS) violations.remove();
                violations.add(new ClusterEvent(ClusterEvent.now(), MISBEHAVED, peer.toString(), evidence, List.of()));
            }
            default -> {} // covered by the reports
        }
    }

    /** A node gives no reason for closing a connection, so this can only list the usual ones. */
    private String explainFailedHandshake(String reason) {
        if (reason.contains("timed out"))
            return "it accepts connections but sends nothing; it may be frozen, or no Bitcoin node";
        if (reason.contains("another network")) return reason + "; check --network";
        return reason + " before the handshake; it may not be on --network "
                + network.name().toLowerCase(Locale.ROOT) + ", have no free slot, or have banned this host";
    }

    @Override
    public InspectionSnapshot snapshot() throws IOException, InterruptedException {
        if (!hasSnapshot) awaitFirstResponses();
        NetworkReport report = observer.report().join();
        synchronized (this) {
            if (!hasSnapshot && report.peers().isEmpty())
                throw new IOException(nodes.members().stream()
                        .map(node -> describeFailure(node, report))
                        .collect(Collectors.joining("; ")));
            hasSnapshot = true;
            return toSnapshot(report);
        }
    }

    /** Waits for the known nodes, for those that they advertise, and for their tips. */
    private void awaitFirstResponses() throws InterruptedException {
        long startNanos = System.nanoTime();
        long lastBusyNanos = startNanos;
        for (; ; Thread.sleep(20)) {
            boolean isDialing = isDialing(); // first: a node that connects after the report would be in neither
            NetworkReport report = observer.report().join();
            int tips =
                    report.tips().stream().mapToInt(tip -> tip.peers().size()).sum();
            NetworkReport.Lookup lookup = report.lookup();
            boolean isBusy = tips < report.peers().size()
                    || lookup != null
                            && lookup.servedBy().size() < report.peers().size()
                    || isDialing;
            long nowNanos = System.nanoTime();
            if (isBusy) lastBusyNanos = nowNanos;
            boolean mayChange = !report.peers().isEmpty()
                    && (discovery != Discovery.NONE || report.tips().size() > 1);
            if (!isBusy && (!mayChange || nowNanos - lastBusyNanos > DISCOVERY_TIME.toNanos())) return;
            if (nowNanos - startNanos > (report.isDownloadingHeaders() ? HEADERS_TIMEOUT : RESPONSE_TIMEOUT).toNanos())
                return;
        }
    }

    private synchronized boolean isDialing() {
        return nodes.isDialing();
    }

    private InspectionSnapshot toSnapshot(NetworkReport report) {
        Instant now = Instant.now();
        List<Address> required = nodes.required();
        BitcoinHealth health = new BitcoinHealth(network, report, required, now);
        List<MemberInfo> members = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        for (Node node : nodes.members()) {
            MemberInfo member = toMember(node, report, required.contains(node.address()), now);
            members.add(member);
            if (!member.status().equals("alive") && !member.tags().containsKey("lastSeen"))
                warnings.add(describeFailure(node, report) + ".");
        }
        warnings.addAll(0, health.warnings());
        List<String> notes = new ArrayList<>(UserAgents.summary(members));
        ClusterHealth overall = health.health();
        if (overall.status() == ClusterHealth.Status.HEALTHY) { // they are about stragglers, which do not count
            notes.addAll(warnings);
            warnings.clear();
        }
        notes.addAll(nodes.notes());
        notes.addAll(BitcoinAnnouncements.notes(report));
        List<ClusterEvent> events = new ArrayList<>(violations);
        events.addAll(announcements.events(report));
        events.sort(Comparator.comparing(event -> Instant.parse(event.time())));
        String source = report.peers().isEmpty()
                ? named.getFirst().toString()
                : report.peers().getFirst().address().toString();
        return new InspectionSnapshot("Bitcoin", source, overall, members, List.of(), warnings, events, notes);
    }

    private String describeFailure(Node node, NetworkReport report) {
        String reason = node.failure().isEmpty()
                ? "no handshake so far; if this lasts, it is frozen or no Bitcoin node"
                : node.failure();
        if (report.silent().contains(node.address())) reason = "a ping is overdue";
        return node.address()
                + (nodes.isUnconfirmed(node) ? " is advertised but has never responded: " : " does not respond: ")
                + reason;
    }

    private MemberInfo toMember(Node node, NetworkReport report, boolean isRequired, Instant now) {
        Address address = node.address();
        BitcoinPeer live = report.peers().stream()
                .filter(peer -> peer.address().equals(address))
                .findAny()
                .orElse(null);
        Map<String, String> tags = tags(live == null ? node.handshake() : live, report);
        String status = node.failure().isEmpty() ? "unknown" : "failed";
        if (live != null) {
            status = report.silent().contains(address) ? "suspect" : "alive";
        } else if (discovery == Discovery.CRAWL && !isRequired && node.handshake() != null) {
            tags.put("lastSeen", node.lastSeen().toString());
            status = node.lastSeen().plus(VISIT_VALIDITY).isAfter(now) ? "alive" : "unknown";
        }
        Double rttMillis = live == null || live.latencyNanos() < 0 ? null : live.latencyNanos() / 1e6;
        return new MemberInfo(address.toString(), address.toString(), status, tags, rttMillis);
    }

    private static Map<String, String> tags(@Nullable BitcoinPeer peer, NetworkReport report) {
        Map<String, String> tags = new LinkedHashMap<>();
        if (peer == null) return tags;
        tags.put("agent", peer.agent());
        tags.put("protocol", String.valueOf(peer.protocol()));
        tags.put("services", String.valueOf(peer.services()));
        tags.put("startHeight", String.valueOf(peer.height()));
        for (NetworkReport.Tip tip : report.tips())
            if (tip.peers().contains(peer.address())) {
                tags.put("height", String.valueOf(tip.height()));
                tags.put("tip", tip.hash().toString());
            }
        if (peer.announced() > 0) {
            tags.put("announced", String.valueOf(peer.announced()));
            tags.put("first", String.valueOf(peer.first()));
            tags.put("lagMillis", String.valueOf(peer.lagNanos() / 1_000_000));
        }
        return tags;
    }

    @Override
    public void close() {
        dialer.interrupt();
        observer.close();
    }
}
