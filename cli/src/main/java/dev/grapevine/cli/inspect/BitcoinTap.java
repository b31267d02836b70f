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
 * Listens to nodes of a Bitcoin network. It relays and requests nothing but addresses. Either it stays with a few nodes and
 * compares when they announce the same news, or it visits every node that others name, once.
 */
final class BitcoinTap implements InspectOptions.SnapshotSource, AutoCloseable {
    private static final int LINKS = 8;
    private static final int VISITS = 16; // at the same time
    private static final Duration PAUSE = Duration.ofMillis(200); // between two new links
    private static final long PATIENCE_NANOS = 5_000_000_000L; // of the first look, and for a node's addresses
    private static final long NAMING_NANOS = 1_000_000_000L;
    private static final int MOST_EVENTS = 20;
    private static final int MOST_NODES = 100_000;

    /** A node that was named to us. */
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

    private final Address first;
    private final boolean map;
    private final BitcoinNode listener;
    private final Map<Address, Node> nodes = new TreeMap<>(); // guarded by itself
    private final ArrayDeque<Address> unvisited = new ArrayDeque<>(); // guarded by nodes
    private final ArrayDeque<ClusterEvent> troubles = new ArrayDeque<>(); // guarded by nodes
    // The node computes times anew from its clock. An event keeps its first one, or it would seem new; guarded by
    // nodes.
    private final Map<Hash, Long> firstMillis = new HashMap<>();
    private final Thread dialler;
    private final long startNanos = System.nanoTime();
    private int elsewhere; // addresses outside of IP; guarded by nodes

    /** @param map whether to visit all nodes instead of staying with a few */
    BitcoinTap(Address first, Network network, boolean map) throws IOException {
        this.first = first;
        this.map = map;
        this.listener = BitcoinNode.start(network, Address.loopback(0), BitcoinSettings::listenOnly);
        listener.onEvent(this::onEvent);
        learn(first);
        this.dialler = Thread.ofVirtual().start(this::dial);
    }

    private void learn(Address address) {
        synchronized (nodes) {
            if (nodes.size() >= MOST_NODES || nodes.containsKey(address)) return;
            nodes.put(address, new Node());
            unvisited.add(address);
        }
    }

    private Node node(Address address) {
        return nodes.computeIfAbsent(address, none -> new Node());
    }

    /** Opens links at a polite rate, and ends visits that take too long. */
    private void dial() {
        try {
            for (; ; Thread.sleep(PAUSE)) {
                Address next = null;
                List<Address> late = new ArrayList<>();
                synchronized (nodes) {
                    int open = 0;
                    for (Map.Entry<Address, Node> each : nodes.entrySet()) {
                        if (each.getValue().openedNanos == 0) continue;
                        open++;
                        if (map && System.nanoTime() - each.getValue().openedNanos > PATIENCE_NANOS)
                            late.add(each.getKey());
                    }
                    if (open < (map ? VISITS : LINKS)) next = unvisited.poll();
                    if (next != null) node(next).openedNanos = System.nanoTime();
                }
                for (Address each : late) leave(each);
                if (next != null) listener.connect(next);
            }
        } catch (InterruptedException end) {
            // closed
        }
    }

    private void leave(Address address) {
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
                    for (PeerAddress each : addresses) {
                        Address ip = each.ip();
                        if (ip == null) elsewhere++;
                        else if (ip.port() != 0 && isPublic(ip) == isPublic(first)) learn(ip);
                    }
                    if (map && addresses.size() > 1) leave(from);
                }
                case BitcoinEvent.Misbehaved(Address peer, String evidence, int points, int total) -> {
                    if (troubles.size() == MOST_EVENTS) troubles.remove();
                    troubles.add(new ClusterEvent(
                            ClusterEvent.now(), "misbehaved", peer.toString(), "it broke a rule", List.of(evidence)));
                }
                default -> {} // the reports have it
            }
        }
    }

    private void fail(Address address, String reason) {
        Node node = nodes.get(address);
        if (node == null) return;
        node.status = "failed";
        node.reason = reason;
        if (address.equals(first) && !map) return; // the listener tries again
        leave(address);
    }

    /** Nobody shall make us dial into a private network by naming its addresses. */
    static boolean isPublic(Address address) {
        // Java does not count these as local: fc00::/7 (RFC 4193) and 100.64.0.0/10 (RFC 6598).
        if (address.v6() ? address.high() >>> 57 == 0xFC >> 1 : address.low() >>> 22 == 0x6440 >> 6) return false;
        try {
            InetAddress ip = InetAddress.getByAddress(address.ip());
            return !ip.isLoopbackAddress()
                    && !ip.isSiteLocalAddress()
                    && !ip.isLinkLocalAddress()
                    && !ip.isAnyLocalAddress()
                    && !ip.isMulticastAddress();
        } catch (UnknownHostException impossible) {
            throw new IllegalArgumentException(impossible);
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
            tags.put("behindMillis", String.valueOf(peer.lagNanos() / 1_000_000));
        }
        return tags;
    }

    @Override
    public InspectionSnapshot snapshot() throws IOException, InterruptedException {
        // The first look waits until the first node has answered, and a little for others that it may name.
        for (long waited = 0; waited < PATIENCE_NANOS; waited = System.nanoTime() - startNanos) {
            synchronized (nodes) {
                boolean isKnown = nodes.values().stream().noneMatch(each -> each.status.equals("unknown"));
                if (isKnown && (nodes.size() > 1 || waited > NAMING_NANOS)) break;
            }
            Thread.sleep(50);
        }
        List<BitcoinPeer> peers = listener.status().join().peers();
        List<Propagation> spreads = listener.newest(MOST_EVENTS).join();
        synchronized (nodes) {
            Node asked = node(first);
            if (!asked.status.equals("alive"))
                throw new IOException(first + " does not answer" + (asked.reason.isEmpty() ? "" : ": " + asked.reason));
            for (BitcoinPeer each : peers) {
                Node node = nodes.get(each.address());
                if (node != null) node.describe(each);
            }
            List<MemberInfo> members = nodes.entrySet().stream()
                    .map(each -> new MemberInfo(
                            each.getKey().toString(),
                            each.getKey().toString(),
                            each.getValue().status,
                            each.getValue().tags,
                            each.getValue().rttMillis))
                    .toList();
            List<ClusterEvent> events = new ArrayList<>(troubles);
            firstMillis.keySet().retainAll(spreads.stream().map(Propagation::id).toList());
            for (Propagation each : spreads) events.add(happened(each, peers.size()));
            events.sort(Comparator.comparing(ClusterEvent::time));
            return new InspectionSnapshot(
                    "Bitcoin", first.toString(), members, List.of(), remarks(peers, spreads), events);
        }
    }

    ClusterEvent happened(Propagation spread, int links) {
        Propagation.Observation origin = spread.announcements().getFirst();
        List<String> evidence = new ArrayList<>();
        for (Propagation.Observation each : spread.announcements())
            evidence.add(each.peer() + " announced it by " + form(each.form()) + " after "
                    + each.afterNanos() / 1_000_000 + " ms");
        return new ClusterEvent(
                Instant.ofEpochMilli(firstMillis.computeIfAbsent(spread.id(), none -> spread.firstMillis()))
                        .toString(),
                spread.isBlock() ? "block" : "transaction",
                spread.id().toString(),
                origin.peer() + " had it first; " + spread.announcements().size() + " of " + links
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

    /** How news spreads over the links, and which nodes stand out. */
    private List<String> remarks(List<BitcoinPeer> peers, List<Propagation> spreads) {
        List<String> remarks = new ArrayList<>();
        if (map && !unvisited.isEmpty()) remarks.add(unvisited.size() + " nodes are still to be visited.");
        if (elsewhere > 0) remarks.add(elsewhere + " addresses were named on Tor, I2P and other networks.");
        if (map || peers.size() < 2) return remarks;
        for (boolean blocks : new boolean[] {false, true}) {
            List<Long> delays = new ArrayList<>();
            for (Propagation each : spreads)
                if (each.isBlock() == blocks)
                    for (Propagation.Observation heard : each.announcements())
                        delays.add(heard.afterNanos() / 1_000_000);
            if (delays.size() < 2) continue;
            delays.sort(null);
            remarks.add("Half of all announcements of " + (blocks ? "blocks" : "transactions") + " came within "
                    + delays.get(delays.size() / 2) + " ms of the first, nine in ten within "
                    + delays.get(delays.size() * 9 / 10) + " ms.");
        }
        long most = peers.stream().mapToLong(BitcoinPeer::announced).max().orElse(0);
        for (BitcoinPeer each : peers) {
            if (most >= 10 && each.announced() == 0) remarks.add(each.address() + " announces nothing.");
            if (each.announced() >= 10 && each.first() * 2 > each.announced())
                remarks.add(each.address() + " is first with most of what it announces.");
        }
        return remarks;
    }

    @Override
    public void close() {
        dialler.interrupt();
        listener.close();
    }
}
