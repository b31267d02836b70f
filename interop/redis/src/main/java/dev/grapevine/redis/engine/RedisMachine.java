package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.redis.RedisMember;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Message;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * A Redis or Valkey cluster node without data, as a {@link Machine} that implements the cluster bus. It accepts {@link
 * RedisCommand}s and publishes {@link RedisEvent}s.
 */
public final class RedisMachine implements Machine {
    private static final long TICK_NANOS = 100_000_000;
    private static final long MILLI = 1_000_000;
    private static final int BUS_OFFSET = 10_000;
    private static final long FORGET_SECONDS = 60;

    private final RedisContext context;
    private final MessageHandler messages;
    private final ReplicaMigration migration;
    private boolean started;
    private long tickAtNanos;
    private int ticks;

    /**
     * Creates a node that has not started yet.
     *
     * @param nodesConf the node's last {@link ConfigChanged}; empty for a new node
     * @throws IllegalArgumentException if {@code nodesConf} is invalid or belongs to another node
     */
    public RedisMachine(RedisSettings settings, String nodesConf, RandomGenerator random) {
        context = new RedisContext(settings, random);
        messages = new MessageHandler(context);
        migration = new ReplicaMigration(context);
        ClusterNode self = context.cluster.self;
        Address announced = Address.parse(settings.ip(), settings.busPort());
        self.bus = announced == null ? Address.ipv4(0, settings.busPort()) : announced;
        self.port = settings.port();
        self.shard = settings.shard();
        if (!nodesConf.isBlank()) NodesConf.read(nodesConf, context);
        if (settings.isObserver() && (!self.isMaster() || !self.slots.isEmpty()))
            throw new IllegalArgumentException(settings.id() + " has slots or a master, so it cannot be an observer");
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        context.begin(nowNanos, effects);
        if (input instanceof Input.WallClock(long epochMillis)) context.setWallClock(epochMillis);
        else if (!started && input instanceof Input.Paused) return; // slow startup; the wall clock is not known yet
        else if (!started) start();
        switch (input) {
            case Input.StreamAccepted(long stream, Address from) -> context.links.onAccepted(stream, from);
            case Input.StreamConnected(long stream) -> context.links.onConnected(stream);
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> messages.onBytes(stream, bytes);
            case Input.StreamEnded(long stream) -> {
                Link link = context.links.find(stream);
                if (link != null) context.links.close(link);
            }
            case Input.StreamClosed(long stream, CloseReason reason) -> context.links.onClosed(stream);
            case Input.CommandReceived(long id, RedisCommand command) -> onCommand(id, command);
            case Input.CommandReceived(long id, var other) ->
                throw new IllegalArgumentException("unsupported command: " + other);
            case Input.Paused(long lostNanos) -> context.detector.onPause(lostNanos / MILLI);
            case Input.Tick tick -> {}
            case Input.WallClock clock -> {}
            case Input.Datagram datagram -> {}
            case Input.StreamSecured secured -> {}
            case Input.StreamDrained drained -> {}
            case Input.Resolved resolved -> {}
        }
        if (started && nowNanos >= tickAtNanos) tick(nowNanos);
    }

    @Override
    public long nextDeadlineNanos() {
        return tickAtNanos;
    }

    RedisContext context() {
        return context;
    }

    private void start() {
        started = true;
        for (ClusterNode node : context.cluster.others()) node.dataReceived = node.mentionedAt = context.now();
    }

    private void tick(long nowNanos) {
        tickAtNanos = nowNanos + TICK_NANOS;
        context.detector.tick();
        context.manualFailover.tick();
        context.election.tick();
        if (context.cluster.dirty) context.slots.updateClusterState();
        if (++ticks % 10 == 0) {
            context.slots.tick();
            migration.tick();
            if (context.cluster.dirty) context.saveConfig();
        }
    }

    private void onCommand(long id, RedisCommand command) {
        try {
            context.add(new Effect.Complete(id, execute(command)));
        } catch (CommandRejectedException e) {
            context.add(e.toEffect(id));
        }
    }

    private Object execute(RedisCommand command) {
        Cluster cluster = context.cluster;
        Object result = RedisCommand.Done.DONE;
        switch (command) {
            case RedisCommand.Meet(Address bus) -> messages.meet(bus, Math.max(0, bus.port() - BUS_OFFSET), true);
            case RedisCommand.Forget(String node) -> forget(node);
            case RedisCommand.Members() -> result = members();
            case RedisCommand.OwnerOf(int slot) ->
                result = Optional.ofNullable(context.slots.ownerOf(slot)).map(this::member);
            case RedisCommand.Warnings() -> result = warnings();
            case RedisCommand.Why(String name) -> {
                ClusterNode node = cluster.findByIdOrName(name);
                if (node == null)
                    throw new CommandRejectedException(
                            RejectionReason.UNKNOWN_MEMBER, "the cluster has no node " + name);
                result = context.events.history(node);
            }
            case RedisCommand.Metrics() -> result = Map.copyOf(context.metrics);
            case RedisCommand.Publish(ByteBuffer channel, ByteBuffer message) ->
                context.links.broadcast(new Message.Publish(false, channel, message), 0);
            case RedisCommand.AddSlots(int first, int last) -> addSlots(first, last);
            case RedisCommand.Replicate(String master) -> replicate(master);
            case RedisCommand.SetOffset(long offset) -> cluster.self.offset = offset;
            case RedisCommand.Failover() -> {
                if (cluster.self.master == null)
                    throw new CommandRejectedException(RejectionReason.CONFLICT, "this node is not a replica");
                context.manualFailover.begin(cluster.self.master);
            }
        }
        return result;
    }

    /** Forgets a node. */
    private void forget(String id) {
        ClusterNode node = context.cluster.find(id);
        if (node == null) throw new CommandRejectedException(RejectionReason.UNKNOWN_MEMBER, "Unknown node " + id);
        if (node == context.cluster.self)
            throw new CommandRejectedException(RejectionReason.CONFLICT, "I tried hard but I can't forget myself...");
        if (node == context.cluster.self.master)
            throw new CommandRejectedException(RejectionReason.CONFLICT, "Can't forget my master!");
        context.gossip.forget(node, FORGET_SECONDS, "removed by CLUSTER FORGET on this node");
    }

    private void addSlots(int first, int last) {
        if (context.settings.isObserver())
            throw new CommandRejectedException(RejectionReason.UNSUPPORTED, "an observer cannot own slots");
        BitSet slots = new BitSet();
        Slots.add(first + "-" + last, slots);
        for (int slot = first; slot <= last; slot++)
            if (context.slots.ownerOf(slot) != null)
                throw new CommandRejectedException(RejectionReason.CONFLICT, "Slot " + slot + " is already busy");
        context.slots.assignToSelf(slots);
        context.election.broadcastConfig();
    }

    private void replicate(String id) {
        ClusterNode master = context.cluster.find(id);
        ClusterNode self = context.cluster.self;
        if (context.settings.isObserver())
            throw new CommandRejectedException(RejectionReason.UNSUPPORTED, "an observer cannot be a replica");
        if (master == null || master == self || !master.isMaster())
            throw new CommandRejectedException(RejectionReason.CONFLICT, id + " is not another master");
        if (!self.slots.isEmpty()) throw new CommandRejectedException(RejectionReason.CONFLICT, "this node owns slots");
        context.election.replicate(master);
    }

    private List<RedisMember> members() {
        return context.cluster.nodes().stream()
                .filter(node -> !node.is(Flags.HANDSHAKE))
                .map(this::member)
                .toList();
    }

    private RedisMember member(ClusterNode node) {
        Map<String, String> reports = new LinkedHashMap<>();
        var suspicions = context.cluster.suspicionsOf(node);
        suspicions.forEach((reporter, report) -> reports.put(reporter.name(), Flags.status(report.flags())));
        return new RedisMember(
                node.id,
                node.name(),
                node.bus == null ? 0 : node.bus.port(),
                node.hostname,
                node.flags,
                node.master == null ? "" : node.master.name(),
                node.configEpoch,
                Slots.text(node.slots),
                node.offset,
                node.isConnected() || node == context.cluster.self,
                reports);
    }

    private List<String> warnings() {
        List<String> warnings = context.slots.warnings();
        warnings.addAll(context.detector.warnings());
        return warnings;
    }
}
