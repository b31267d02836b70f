package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Extension;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Message.Entry;
import dev.grapevine.redis.bus.Message.Gossip;
import dev.grapevine.redis.bus.Message.GossipType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds and processes the gossip section of PING, PONG and MEET messages. */
record GossipSection(RedisContext context) {
    private static final int MIN_ENTRIES = 3;
    private static final int NODES_PER_ENTRY = 10; // each message covers a tenth of the nodes
    private static final int GOSSIPED_FLAGS =
            Flags.MASTER | Flags.REPLICA | Flags.PFAIL | Flags.FAIL | Flags.MIGRATE_TO | Flags.NOFAILOVER;
    /** Tolerated clock skew for a gossiped pong time. */
    private static final long MAX_SKEW_MILLIS = 500;

    /** Sends a PING, PONG or MEET. */
    void send(Link link, GossipType type) {
        ClusterNode node = link.node;
        List<Extension> extensions = new ArrayList<>();
        // Redis 7.0 logs every unknown extension, and Valkey every shard id from a replica of no master.
        if (node != null && node.announcesShard && !context.settings.isObserver())
            extensions.add(Extension.shard(context.cluster.self.shard));
        if (type == GossipType.PING && node != null && node.pingSent == 0) node.pingSent = context.now();
        context.links.send(link, new Gossip(type, entries(node), extensions, 0), 0);
    }

    /**
     * Selects the gossip entries. An observer sends none: it could otherwise resurrect a node that was forgotten
     * everywhere else, or merge two clusters that both know it.
     */
    private List<Entry> entries(@Nullable ClusterNode receiver) {
        List<Entry> entries = new ArrayList<>();
        if (context.settings.isObserver()) return entries;
        List<ClusterNode> healthy = new ArrayList<>();
        for (ClusterNode candidate : context.cluster.nodes()) {
            if (candidate == context.cluster.self || candidate == receiver || candidate.bus == null) continue;
            if (candidate.is(Flags.HANDSHAKE | Flags.NOADDR)) continue;
            if (candidate.is(Flags.PFAIL)) entries.add(entry(candidate, candidate.bus));
            else if (candidate.outbound != null || !candidate.slots.isEmpty()) healthy.add(candidate);
        }
        int wanted = Math.min(
                healthy.size(), Math.max(MIN_ENTRIES, context.cluster.nodes().size() / NODES_PER_ENTRY));
        for (int i = 0; i < wanted; i++) {
            int index = context.random.nextInt(i, healthy.size());
            ClusterNode node = healthy.set(index, healthy.get(i));
            if (node.bus != null) entries.add(i, entry(node, node.bus));
        }
        return entries;
    }

    private Entry entry(ClusterNode node, Address bus) {
        return new Entry(
                node.id,
                context.toEpochMillis(node.pingSent) / 1000,
                context.toEpochMillis(node.pongReceived) / 1000,
                bus.host(),
                node.port,
                bus.port(),
                node.flags & GOSSIPED_FLAGS,
                node.plainPort);
    }

    /** Processes a member's gossip entries and extensions. */
    void process(ClusterNode sender, Gossip gossip) {
        for (Entry entry : gossip.entries()) {
            ClusterNode node = context.cluster.find(entry.node());
            if (node == null) addNode(sender, entry);
            else updateNode(sender, node, entry);
        }
        for (Extension extension : gossip.extensions())
            if (extension.type() == Extension.FORGOTTEN) onForgottenNode(sender, extension);
        applyExtensions(sender, gossip.extensions());
    }

    private void addNode(ClusterNode sender, Entry entry) {
        Address bus = Address.parse(entry.ip(), entry.busPort());
        if ((entry.flags() & (Flags.NOADDR | Flags.HANDSHAKE)) != 0 || bus == null || entry.busPort() == 0) return;
        if (context.cluster.isBlacklisted(entry.node(), context.now()) || context.cluster.isFull()) return;
        int flags = entry.flags() & (Flags.MASTER | Flags.REPLICA | Flags.FAIL | Flags.MIGRATE_TO | Flags.NOFAILOVER);
        ClusterNode node = new ClusterNode(entry.node(), flags, context.now());
        context.cluster.setAddress(node, bus);
        node.port = entry.port();
        node.plainPort = entry.plainPort();
        node.mentionedAt = context.now();
        if (node.is(Flags.FAIL)) node.failedAt = context.now();
        context.cluster.add(node);
        context.events.record(
                Kind.JOINED,
                node,
                node.name() + " belongs to the cluster",
                List.of(sender.name() + " lists it in gossip"));
    }

    private void updateNode(ClusterNode sender, ClusterNode node, Entry entry) {
        if (node != sender) node.mentionedAt = context.now();
        if (node == context.cluster.self) context.duplicates.onGossipAboutSelf(sender, entry);
        context.detector.onGossipEntry(sender, node, entry);
        if (node == context.cluster.self || (entry.flags() & (Flags.PFAIL | Flags.FAIL)) != 0) return;
        long pong = context.fromEpochSeconds(entry.pongReceived());
        // Adopt pong times from gossip, so that not every node has to ping every other.
        if (node.pingSent == 0
                && node.failureReports.isEmpty()
                && pong > node.pongReceived
                && pong <= context.now() + MAX_SKEW_MILLIS) node.pongReceived = pong;
        Address bus = Address.parse(entry.ip(), entry.busPort());
        if (node.is(Flags.PFAIL | Flags.FAIL)
                && (entry.flags() & Flags.NOADDR) == 0
                && bus != null
                && entry.busPort() != 0)
            updateAddress(node, bus, entry.port(), entry.plainPort(), sender.name() + " reports the new address");
    }

    /** Updates a node's address if it has changed. */
    void updateAddress(ClusterNode node, Address bus, int port, int plainPort, String evidence) {
        if (bus.equals(node.bus) && port == node.port && !node.is(Flags.NOADDR)) return;
        String before = node.name();
        boolean isDuplicate = !bus.equals(node.bus) && context.duplicates.onNewAddress(node, bus);
        context.cluster.setAddress(node, bus);
        node.port = port;
        node.plainPort = plainPort;
        node.clear(Flags.NOADDR);
        context.cluster.dirty = true;
        if (node.outbound != null) context.links.close(node.outbound);
        if (!isDuplicate && !before.equals(node.name()))
            context.events.record(Kind.ADDRESS_CHANGED, node, before + " is now at " + node.name(), List.of(evidence));
    }

    private void onForgottenNode(ClusterNode sender, Extension extension) {
        ClusterNode self = context.cluster.self;
        ClusterNode node = context.cluster.find(extension.id());
        if (node == null || node == self || node == self.master) return;
        forget(node, extension.forgottenSeconds(), "removed by an operator, as reported by " + sender.name());
    }

    void forget(ClusterNode node, long seconds, String reason) {
        context.links.disconnect(node);
        context.slots.release(node);
        context.cluster.remove(node);
        if (seconds > 0) context.cluster.addToBlacklist(node.id, seconds, context.now());
        if (!node.is(Flags.HANDSHAKE))
            context.events.record(Kind.FORGOTTEN, node, node.name() + " is no longer in the table", List.of(reason));
    }

    private void applyExtensions(ClusterNode sender, List<Extension> extensions) {
        sender.hostname = "";
        for (Extension extension : extensions)
            switch (extension.type()) {
                case Extension.HOSTNAME ->
                    sender.hostname = extension.text().matches("[\\w.-]*") ? extension.text() : "";
                case Extension.SHARD -> {
                    sender.announcesShard = true;
                    if (extension.id().equals(sender.shard) || !extension.id().matches(RedisSettings.ID)) continue;
                    sender.shard = extension.id();
                    if (sender == context.cluster.self.master) context.cluster.self.shard = extension.id();
                    context.cluster.dirty = true;
                }
                default -> {} // unused; Redis and Valkey disagree from type 4 on
            }
    }
}
