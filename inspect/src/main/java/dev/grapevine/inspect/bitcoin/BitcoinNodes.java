package dev.grapevine.inspect.bitcoin;

import dev.grapevine.bitcoin.BitcoinCommand;
import dev.grapevine.bitcoin.BitcoinPeer;
import dev.grapevine.bitcoin.PeerAddress;
import dev.grapevine.core.Address;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The Bitcoin nodes that the inspector knows of, and which of them it connects to. Named and private nodes are the
 * operator's own: it never gives up on them. Public ones come and go, so it replaces one that fails. Not thread-safe.
 */
final class BitcoinNodes {
    private static final int MAX_SAMPLE = 8;
    private static final int MAX_VISITS = 16; // concurrent, when crawling
    private static final int MAX_OWN = 64; // discovered private nodes beyond this are sampled like public ones
    private static final int MAX_NODES = 100_000;
    private static final Duration VISIT_TIMEOUT = Duration.ofSeconds(5);

    /** A node whose address is known. */
    static final class Node {
        private final Address address;
        private final boolean isOwn;
        private @Nullable BitcoinPeer handshake;
        private Instant lastSeen = Instant.EPOCH;
        private String failure = "";
        private long dialedNanos;

        private Node(Address address, boolean isOwn) {
            this.address = address;
            this.isOwn = isOwn;
        }

        Address address() {
            return address;
        }

        /** Returns what it said about itself; null if it has never responded. */
        @Nullable
        BitcoinPeer handshake() {
            return handshake;
        }

        /** Returns the time of the last handshake. */
        Instant lastSeen() {
            return lastSeen;
        }

        /** Returns why the last connection failed; empty if it did not. */
        String failure() {
            return failure;
        }
    }

    private final List<Address> named;
    private final Discovery discovery;
    private final Consumer<BitcoinCommand> commands;
    private final BitcoinAddressFilter filter = new BitcoinAddressFilter();
    private final Map<Address, Node> nodes = new LinkedHashMap<>();
    private final Set<Node> own = new LinkedHashSet<>();
    private final Set<Node> sample = new LinkedHashSet<>(); // connected, or being dialed
    private final ArrayDeque<Node> candidates = new ArrayDeque<>();
    private final Set<Node> lost = new LinkedHashSet<>(); // replaced after they had responded

    BitcoinNodes(List<Address> named, Discovery discovery, Consumer<BitcoinCommand> commands) {
        this.named = named;
        this.discovery = discovery;
        this.commands = commands;
        for (Address address : named) add(address, true);
    }

    private void add(Address address, boolean isOwn) {
        Node node = new Node(address, isOwn);
        nodes.put(address, node);
        if (isOwn) {
            own.add(node);
            commands.accept(new BitcoinCommand.Connect(address));
        } else {
            candidates.add(node);
        }
    }

    void onAddresses(Address from, List<PeerAddress> addresses) {
        if (discovery == Discovery.NONE) return;
        for (PeerAddress advertised : addresses) {
            Address ip = advertised.ip();
            if (ip != null && nodes.containsKey(ip)) continue;
            ip = filter.admit(advertised, from);
            if (ip == null) continue;
            if (nodes.size() < MAX_NODES) add(ip, !BitcoinAddressFilter.isPublic(ip) && own.size() < MAX_OWN);
            else filter.skip(ip.toString(), "beyond the first " + MAX_NODES);
        }
        // A single address is the node's own, which it sends before the response.
        Node sender = nodes.get(from);
        if (discovery == Discovery.CRAWL && addresses.size() > 1 && sender != null) release(sender);
    }

    void onConnected(BitcoinPeer peer) {
        Node node = nodes.get(peer.address());
        if (node == null) return;
        node.handshake = peer;
        node.lastSeen = Instant.now();
        node.failure = "";
    }

    void onFailed(Address address, String reason) {
        Node node = nodes.get(address);
        if (node == null || !node.isOwn && !sample.contains(node)) return; // we closed it
        node.failure = reason;
        if (node.isOwn) return;
        boolean staysConnected = discovery == Discovery.SAMPLE && node.handshake != null;
        if (staysConnected && candidates.isEmpty()) return; // there is no replacement, so it is dialed again
        release(node);
        if (staysConnected) lost.add(node);
    }

    private void release(Node node) {
        if (sample.remove(node)) commands.accept(new BitcoinCommand.Disconnect(node.address));
    }

    /** Opens at most one connection, and ends the visits that have timed out. */
    void dialNext(long nowNanos) {
        if (discovery == Discovery.CRAWL)
            for (Node node : List.copyOf(sample))
                if (nowNanos - node.dialedNanos > VISIT_TIMEOUT.toNanos()) {
                    if (node.handshake == null) node.failure = "timed out";
                    release(node);
                }
        if (sample.size() >= (discovery == Discovery.CRAWL ? MAX_VISITS : MAX_SAMPLE)) return;
        Node next = candidates.poll();
        if (next == null && !lost.isEmpty()) next = lost.iterator().next();
        if (next == null) return;
        lost.remove(next);
        next.dialedNanos = nowNanos;
        sample.add(next);
        commands.accept(new BitcoinCommand.Connect(next.address));
    }

    /** Returns whether a connection attempt is pending or due. */
    boolean isDialing() {
        boolean hasRoom = discovery == Discovery.CRAWL || sample.size() < MAX_SAMPLE;
        return hasRoom && !candidates.isEmpty()
                || own.stream().anyMatch(BitcoinNodes::isUntried)
                || sample.stream().anyMatch(BitcoinNodes::isUntried);
    }

    private static boolean isUntried(Node node) {
        return node.handshake == null && node.failure.isEmpty();
    }

    /** Returns the nodes to list: the operator's own first, then those that have responded and were not replaced. */
    List<Node> members() {
        List<Node> members = new ArrayList<>(own);
        Collection<Node> others = discovery == Discovery.CRAWL ? nodes.values() : sample;
        for (Node node : others) if (!node.isOwn && node.handshake != null) members.add(node);
        return members;
    }

    /**
     * Returns the nodes of which each has to work: the operator's own, and all of a network too small to sample. An
     * address that was merely advertised may never have been a node, such as bcoin's built-in seed, so these count
     * only if they are at least half.
     */
    List<Address> required() {
        boolean isSmall = discovery == Discovery.SAMPLE && nodes.size() - own.size() <= MAX_SAMPLE;
        List<Node> members = members();
        boolean mostlyUnconfirmed = members.stream().filter(this::isUnconfirmed).count() * 2 >= members.size();
        return members.stream()
                .filter(node -> isUnconfirmed(node) ? mostlyUnconfirmed : node.isOwn || isSmall)
                .map(Node::address)
                .toList();
    }

    /** Returns whether a node was only advertised, and has never responded. */
    boolean isUnconfirmed(Node node) {
        return node.handshake == null && !named.contains(node.address);
    }

    /** Returns sentences on the advertised addresses that are not among the members. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        long unreachable = nodes.values().stream()
                .filter(node -> !node.isOwn && node.handshake == null && !node.failure.isEmpty())
                .count();
        if (nodes.size() > own.size())
            notes.add("Other advertised addresses: " + (nodes.size() - own.size()) + ", of which " + unreachable
                    + " did not respond, " + lost.size() + " disconnected and " + candidates.size()
                    + (discovery == Discovery.CRAWL || candidates.isEmpty()
                            ? " are still to be visited."
                            : " were not tried; --map visits all."));
        notes.addAll(filter.notes());
        if (discovery != Discovery.NONE && nodes.size() == 1)
            notes.add("No other node is known. Nodes seldom advertise private addresses: name them as arguments.");
        return notes;
    }
}
