package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Extension;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Message.Entry;
import dev.grapevine.redis.bus.Message.Gossip;
import dev.grapevine.redis.bus.Message.Greeting;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What nodes tell each other about third ones. */
final class Gossips {
    private static final int LEAST_ENTRIES = 3;
    private static final int SHARE = 10; // one node in ten is named in each message
    private static final int GOSSIPED =
            Flags.MASTER | Flags.REPLICA | Flags.PFAIL | Flags.FAIL | Flags.MIGRATE_TO | Flags.NOFAILOVER;
    /** A pong may be this far in the future, since clocks differ. */
    private static final long AHEAD_MILLIS = 500;

    private final Context context;

    Gossips(Context context) {
        this.context = context;
    }

    /** Sends a ping, or one of its kin. */
    void greet(Link link, Greeting greeting) {
        ClusterNode node = link.node;
        List<Extension> extensions = new ArrayList<>();
        // Redis 7.0 warns in its log about each extension that it does not know.
        if (node != null && node.announcesShard) extensions.add(Extension.shard(context.cluster.self.shard));
        if (greeting == Greeting.PING && node != null && node.pingSent == 0) node.pingSent = context.now();
        context.links.send(link, new Gossip(greeting, entries(node), extensions, 0), 0);
    }

    /**
     * An observer names nobody. Otherwise it could bring back a node that operators made all others forget, or make two
     * clusters one that both know it.
     */
    private List<Entry> entries(@Nullable ClusterNode receiver) {
        List<Entry> entries = new ArrayList<>();
        if (context.settings.isObserver()) return entries;
        List<ClusterNode> healthy = new ArrayList<>();
        for (ClusterNode each : context.cluster.nodes()) {
            if (each == context.cluster.self || each == receiver || each.bus == null) continue;
            if (each.is(Flags.HANDSHAKE | Flags.NOADDR)) continue;
            if (each.is(Flags.PFAIL)) entries.add(entry(each, each.bus));
            else if (each.outbound != null || !each.slots.isEmpty()) healthy.add(each);
        }
        int wanted = Math.min(
                healthy.size(), Math.max(LEAST_ENTRIES, context.cluster.nodes().size() / SHARE));
        for (int i = 0; i < wanted; i++) {
            int drawn = context.random.nextInt(i, healthy.size());
            ClusterNode node = healthy.set(drawn, healthy.get(i));
            if (node.bus != null) entries.add(i, entry(node, node.bus));
        }
        return entries;
    }

    private Entry entry(ClusterNode node, Address bus) {
        return new Entry(
                node.id,
                context.wall(node.pingSent) / 1000,
                context.wall(node.pongReceived) / 1000,
                bus.host(),
                node.port,
                bus.port(),
                node.flags & GOSSIPED,
                node.plainPort);
    }

    /** Reads what a member says about others. */
    void read(ClusterNode sender, Gossip gossip) {
        for (Entry each : gossip.entries()) {
            ClusterNode node = context.cluster.find(each.node());
            if (node == null) learn(sender, each);
            else compare(sender, node, each);
        }
        for (Extension each : gossip.extensions()) if (each.type() == Extension.FORGOTTEN) forgotten(sender, each);
        extensions(sender, gossip.extensions());
    }

    private void learn(ClusterNode sender, Entry entry) {
        Address bus = Address.parse(entry.ip(), entry.busPort());
        if ((entry.flags() & (Flags.NOADDR | Flags.HANDSHAKE)) != 0 || bus == null || entry.busPort() == 0) return;
        if (context.cluster.isBanned(entry.node(), context.now()) || context.cluster.isFull()) return;
        int flags = entry.flags() & (Flags.MASTER | Flags.REPLICA | Flags.FAIL | Flags.MIGRATE_TO | Flags.NOFAILOVER);
        ClusterNode node = new ClusterNode(entry.node(), flags, context.now());
        context.cluster.place(node, bus);
        node.port = entry.port();
        node.plainPort = entry.plainPort();
        node.mentionedAt = context.now();
        if (node.is(Flags.FAIL)) node.failedAt = context.now();
        context.cluster.add(node);
        context.journal.note(
                Kind.JOINED, node, node.name() + " belongs to the cluster", List.of(sender.name() + " names it"));
    }

    private void compare(ClusterNode sender, ClusterNode node, Entry entry) {
        if (node != sender) node.mentionedAt = context.now();
        context.detector.onOpinion(sender, node, entry);
        if (node == context.cluster.self || (entry.flags() & (Flags.PFAIL | Flags.FAIL)) != 0) return;
        long pong = context.moment(entry.pongReceived());
        // What others have heard of a node counts, so that not everybody has to ask it all the time.
        if (node.pingSent == 0
                && node.doubts.isEmpty()
                && pong > node.pongReceived
                && pong <= context.now() + AHEAD_MILLIS) node.pongReceived = pong;
        Address bus = Address.parse(entry.ip(), entry.busPort());
        if (node.is(Flags.PFAIL | Flags.FAIL)
                && (entry.flags() & Flags.NOADDR) == 0
                && bus != null
                && entry.busPort() != 0)
            moved(node, bus, entry.port(), entry.plainPort(), sender.name() + " names the new address");
    }

    /** A node may be at another address than before. */
    void moved(ClusterNode node, Address bus, int port, int plainPort, String evidence) {
        if (bus.equals(node.bus) && port == node.port && !node.is(Flags.NOADDR)) return;
        String before = node.name();
        context.cluster.place(node, bus);
        node.port = port;
        node.plainPort = plainPort;
        node.clear(Flags.NOADDR);
        context.cluster.isChanged = true;
        if (node.outbound != null) context.links.close(node.outbound);
        if (!before.equals(node.name()))
            context.journal.note(Kind.MOVED, node, before + " is now at " + node.name(), List.of(evidence));
    }

    private void forgotten(ClusterNode sender, Extension extension) {
        ClusterNode self = context.cluster.self;
        ClusterNode node = context.cluster.find(extension.id());
        if (node == null || node == self || node == self.master) return;
        forget(node, extension.forgottenSeconds(), "an operator has removed it: " + sender.name() + " says so");
    }

    void forget(ClusterNode node, long seconds, String why) {
        context.links.part(node);
        context.claims.release(node);
        context.cluster.remove(node);
        if (seconds > 0) context.cluster.ban(node.id, seconds, context.now());
        if (!node.is(Flags.HANDSHAKE))
            context.journal.note(Kind.FORGOTTEN, node, node.name() + " is no longer in the table", List.of(why));
    }

    private void extensions(ClusterNode sender, List<Extension> extensions) {
        sender.hostname = "";
        for (Extension each : extensions)
            switch (each.type()) {
                case Extension.HOSTNAME -> sender.hostname = each.text().matches("[\\w.-]*") ? each.text() : "";
                case Extension.SHARD -> {
                    sender.announcesShard = true;
                    if (each.id().equals(sender.shard) || !each.id().matches(RedisSettings.ID)) continue;
                    sender.shard = each.id();
                    if (sender == context.cluster.self.master) context.cluster.self.shard = each.id();
                    context.cluster.isChanged = true;
                }
                default -> {} // not for us; from type 4 on Redis and Valkey mean different things
            }
    }
}
