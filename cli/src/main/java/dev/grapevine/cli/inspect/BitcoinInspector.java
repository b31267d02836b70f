package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.bitcoin.BitcoinCommand;
import dev.grapevine.bitcoin.BitcoinEvent;
import dev.grapevine.bitcoin.BitcoinPeer;
import dev.grapevine.bitcoin.BitcoinSettings;
import dev.grapevine.bitcoin.Propagation;
import dev.grapevine.bitcoin.node.BitcoinNode;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.bitcoin.wire.PeerAddress;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Observes a Bitcoin network without relaying, requesting only addresses. It either stays connected to a few nodes and
 * compares when they announce the same items, or crawls the network and visits each node once.
 */
final class BitcoinInspector implements InspectOptions.SnapshotSource, AutoCloseable {
    private static final int MAX_PEERS = 8;
    private static final int MAX_VISITS = 16; // concurrent, when crawling
    private static final Duration DIAL_INTERVAL = Duration.ofMillis(200); // between new connections
    private static final long TIMEOUT_NANOS = 5_000_000_000L; // for the first snapshot, and for a node's addresses
    private static final long DISCOVERY_NANOS = 1_000_000_000L;
    private static final int MAX_EVENTS = 20;
    private static final int MAX_NODES = 100_000;

    /** A node whose address we have learned. */
    private static final class Node {
        String status = "unknown";
        String reason = "";
        long openedNanos;
        Map<String, String> tags = new LinkedHashMap<>();

        @Nullable
        Double rttMillis;

        void describe(BitcoinPeer peer) {
            tags = tags(peer);
            if (peer.latencyNanos() >= 0) rttMillis = peer.latencyNanos() / 1e6;
        }
    }

    private final Address seed;
    private final boolean crawl;
    private final BitcoinNode listener;
    private final Map<Address, Node> nodes = new TreeMap<>(); // guarded by itself
    private final ArrayDeque<Address> unvisited = new ArrayDeque<>(); // guarded by nodes
    private final ArrayDeque<ClusterEvent> misbehavior = new ArrayDeque<>(); // guarded by nodes
    // The first timestamp of each item. The node recomputes them from its clock, and a changed time would look like a
    // new event. Guarded by nodes.
    private final Map<Hash, Long> firstMillis = new HashMap<>();
    private final Thread dialer;
    private final long startNanos = System.nanoTime();
    private int nonIpAddresses; // non-IP addresses; guarded by nodes

    /** Starts observing; {@code crawl} visits all nodes instead of staying connected to a few. */
    BitcoinInspector(Address seed, Network network, boolean crawl) throws IOException {
        this.seed = seed;
        this.crawl = crawl;
        this.listener = BitcoinNode.start(network, Address.loopback(0), BitcoinSettings::listenOnly);
        listener.onEvent(this::onEvent);
        learn(seed);
        this.dialer = Thread.ofVirtual().start(this::dial);
    }

    private void learn(Address address) {
        synchronized (nodes) {
            if (nodes.size() >= MAX_NODES || nodes.containsKey(address)) return;
            nodes.put(address, new Node());
            unvisited.add(address);
        }
    }

    private Node node(Address address) {
        return nodes.computeIfAbsent(address, key -> new Node());
    }

    /** Opens connections at a limited rate and ends visits that time out. */
    private void dial() {
        try {
            for (; ; Thread.sleep(DIAL_INTERVAL)) {
                Address next = null;
                List<Address> timedOut = new ArrayList<>();
                synchronized (nodes) {
                    int open = 0;
                    for (Map.Entry<Address, Node> entry : nodes.entrySet()) {
                        if (entry.getValue().openedNanos == 0) continue;
                        open++;
                        if (crawl && System.nanoTime() - entry.getValue().openedNanos > TIMEOUT_NANOS)
                            timedOut.add(entry.getKey());
                    }
                    if (open < (crawl ? MAX_VISITS : MAX_PEERS)) next = unvisited.poll();
                    if (next != null) node(next).openedNanos = System.nanoTime();
                }
                for (Address address : timedOut) disconnect(address);
                if (next != null) listener.connect(next);
            }
        } catch (InterruptedException e) {
            // closed
        }
    }

    private void disconnect(Address address) {
        synchronized (nodes) {
            node(address).openedNanos = 0;
        }
        listener.command(new BitcoinCommand.Disconnect(address));
    }

    private void onEvent(BitcoinEvent event) {
        synchronized (nodes) {
            switch (event) {
                case BitcoinEvent.PeerConnected(BitcoinPeer peer) -> {
                    Node node = nodes.get(peer.address());
                    if (node == null) return;
                    node.status = "alive";
                    node.describe(peer);
                }
                case BitcoinEvent.Unreachable(Address address, String reason) -> fail(address, reason);
                case BitcoinEvent.PeerDisconnected(BitcoinPeer peer, String reason) -> {
                    Node node = nodes.get(peer.address());
                    if (node != null && node.openedNanos != 0) fail(peer.address(), reason);
                }
                case BitcoinEvent.AddressesLearned(Address from, List<PeerAddress> addresses) -> {
                    for (PeerAddress advertised : addresses) {
                        Address ip = advertised.ip();
                        if (ip == null) nonIpAddresses++;
                        else if (ip.port() != 0 && isPublic(ip) == isPublic(seed)) learn(ip);
                    }
                    if (crawl && addresses.size() > 1) disconnect(from);
                }
                case BitcoinEvent.Misbehaved(Address peer, String evidence, int points, int total) -> {
                    if (misbehavior.size() == MAX_EVENTS) misbehavior.remove();
                    misbehavior.add(new ClusterEvent(
                            ClusterEvent.now(),
                            "misbehaved",
                            peer.toString(),
                            "protocol violation",
                            List.of(evidence)));
                }
                default -> {} // covered by the status reports
            }
        }
    }

    private void fail(Address address, String reason) {
        Node node = nodes.get(address);
        if (node == null) return;
        node.status = "failed";
        node.reason = reason;
        if (address.equals(seed) && !crawl) return; // the node reconnects on its own
        disconnect(address);
    }

    /** Returns whether an address is public. A public peer must not be able to direct us into a private network. */
    static boolean isPublic(Address address) {
        // The JDK does not treat these as local: fc00::/7 (RFC 4193) and 100.64.0.0/10 (RFC 6598).
        if (address.v6() ? address.high() >>> 57 == 0xFC >> 1 : address.low() >>> 22 == 0x6440 >> 6) return false;
        try {
            InetAddress ip = InetAddress.getByAddress(address.ip());
            return !ip.isLoopbackAddress()
                    && !ip.isSiteLocalAddress()
                    && !ip.isLinkLocalAddress()
                    && !ip.isAnyLocalAddress()
                    && !ip.isMulticastAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private static Map<String, String> tags(BitcoinPeer peer) {
        Map<String, String> tags = new LinkedHashMap<>();
        tags.put("agent", peer.agent());
        tags.put("protocol", String.valueOf(peer.protocol()));
        tags.put("services", String.valueOf(peer.services()));
        tags.put("height", String.valueOf(peer.height()));
        if (peer.announced() > 0) {
            tags.put("announced", String.valueOf(peer.announced()));
            tags.put("first", String.valueOf(peer.first()));
            tags.put("lagMillis", String.valueOf(peer.lagNanos() / 1_000_000));
        }
        return tags;
    }

    @Override
    public InspectionSnapshot snapshot() throws IOException, InterruptedException {
        // The first snapshot waits for the seed to respond, and briefly for the nodes that it advertises.
        for (long waited = 0; waited < TIMEOUT_NANOS; waited = System.nanoTime() - startNanos) {
            synchronized (nodes) {
                boolean isKnown = nodes.values().stream().noneMatch(entry -> entry.status.equals("unknown"));
                if (isKnown && (nodes.size() > 1 || waited > DISCOVERY_NANOS)) break;
            }
            Thread.sleep(50);
        }
        List<BitcoinPeer> peers = listener.status().join().peers();
        List<Propagation> recent = listener.newest(MAX_EVENTS).join();
        synchronized (nodes) {
            Node seedNode = node(seed);
            if (!seedNode.status.equals("alive"))
                throw new IOException(
                        seed + " does not respond" + (seedNode.reason.isEmpty() ? "" : ": " + seedNode.reason));
            for (BitcoinPeer entry : peers) {
                Node node = nodes.get(entry.address());
                if (node != null) node.describe(entry);
            }
            List<MemberInfo> members = nodes.entrySet().stream()
                    .map(entry -> new MemberInfo(
                            entry.getKey().toString(),
                            entry.getKey().toString(),
                            entry.getValue().status,
                            entry.getValue().tags,
                            entry.getValue().rttMillis))
                    .toList();
            List<ClusterEvent> events = new ArrayList<>(misbehavior);
            firstMillis.keySet().retainAll(recent.stream().map(Propagation::id).toList());
            for (Propagation item : recent) events.add(toEvent(item, peers.size()));
            events.sort(Comparator.comparing(ClusterEvent::time));
            return new InspectionSnapshot(
                    "Bitcoin", seed.toString(), ClusterHealth.unknown("TODO"), members, List.of(), warnings(peers, recent), events);
        }
    }

    ClusterEvent toEvent(Propagation propagation, int peerCount) {
        Propagation.Observation origin = propagation.announcements().getFirst();
        List<String> evidence = new ArrayList<>();
        for (Propagation.Observation announcement : propagation.announcements())
            evidence.add(announcement.peer() + " announced it by " + form(announcement.form()) + " after "
                    + announcement.afterNanos() / 1_000_000 + " ms");
        return new ClusterEvent(
                Instant.ofEpochMilli(firstMillis.computeIfAbsent(propagation.id(), key -> propagation.firstMillis()))
                        .toString(),
                propagation.isBlock() ? "block" : "transaction",
                propagation.id().toString(),
                origin.peer() + " had it first; " + propagation.announcements().size() + " of " + peerCount
                        + " nodes have announced it",
                evidence);
    }

    private static String form(Propagation.Form form) {
        return switch (form) {
            case INV -> "its hash";
            case HEADERS -> "its header";
            case COMPACT_BLOCK -> "a compact block";
            case UNSOLICITED, REQUESTED -> "sending it";
        };
    }

    /** Summarizes the propagation delays and points out unusual nodes. */
    private List<String> warnings(List<BitcoinPeer> peers, List<Propagation> recent) {
        List<String> warnings = new ArrayList<>();
        if (crawl && !unvisited.isEmpty()) warnings.add(unvisited.size() + " nodes are still to be visited.");
        if (nonIpAddresses > 0)
            warnings.add(nonIpAddresses + " advertised addresses are on Tor, I2P or other networks.");
        if (crawl || peers.size() < 2) return warnings;
        for (boolean blocks : new boolean[] {false, true}) {
            List<Long> delays = new ArrayList<>();
            for (Propagation item : recent)
                if (item.isBlock() == blocks)
                    for (Propagation.Observation announcement : item.announcements())
                        delays.add(announcement.afterNanos() / 1_000_000);
            if (delays.size() < 2) continue;
            delays.sort(null);
            warnings.add("Half of all announcements of " + (blocks ? "blocks" : "transactions") + " came within "
                    + delays.get(delays.size() / 2) + " ms of the first, nine in ten within "
                    + delays.get(delays.size() * 9 / 10) + " ms.");
        }
        long maxAnnounced =
                peers.stream().mapToLong(BitcoinPeer::announced).max().orElse(0);
        for (BitcoinPeer peer : peers) {
            if (maxAnnounced >= 10 && peer.announced() == 0) warnings.add(peer.address() + " announces nothing.");
            if (peer.announced() >= 10 && peer.first() * 2 > peer.announced())
                warnings.add(peer.address() + " is first with most of what it announces.");
        }
        return warnings;
    }

    @Override
    public void close() {
        dialer.interrupt();
        listener.close();
    }
}
