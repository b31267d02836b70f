package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Message;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A node of a Redis or Valkey cluster, as its bus sees it. It has no data. It takes {@link RedisCommand}s and publishes
 * {@link RedisEvent}s.
 */
public final class RedisMachine implements Machine {
    private static final long TICK_NANOS = 100_000_000;
    private static final long MILLI = 1_000_000;
    static final int BUS_OFFSET = 10_000;
    private static final long FORGET_SECONDS = 60;

    private final Context context;
    private final Receiver receiver;
    private final Clients clients;
    private final Migration migration;
    private boolean started;
    private long tickAtNanos;
    private int ticks;

    /**
     * A node that has not started.
     *
     * @param nodesConf what the last {@link RedisEvent.Changed} of the same node had; empty for a new node
     * @throws IllegalArgumentException if that text belongs to another node or makes no sense
     */
    public RedisMachine(RedisSettings settings, String nodesConf, RandomGenerator random) {
        context = new Context(settings, random);
        receiver = new Receiver(context);
        clients = new Clients(context, this);
        migration = new Migration(context);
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
        else if (!started && input instanceof Input.Paused) return; // a slow start; the clock is not known yet
        else if (!started) start();
        switch (input) {
            case Input.StreamAccepted(long stream, Address from) -> context.links.onAccepted(stream, from);
            case Input.StreamConnected(long stream) -> context.links.onConnected(stream);
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> receiver.onBytes(stream, bytes);
            case Input.StreamEnded(long stream) -> {
                Link link = context.links.find(stream);
                if (link != null) context.links.close(link);
            }
            case Input.StreamClosed(long stream, CloseReason reason) -> context.links.onClosed(stream);
            case Input.CommandReceived(long id, RedisCommand command) -> onCommand(id, command);
            case Input.CommandReceived(long id, var other) ->
                throw new IllegalArgumentException(other + " is no command of this machine");
            case Input.Paused(long lostNanos) -> context.detector.onPause(lostNanos / MILLI);
            case Input.Tick tick -> {}
            case Input.WallClock clock -> {}
            case Input.Datagram unwanted -> {}
            case Input.StreamDrained drained -> {}
            case Input.Resolved unasked -> {}
        }
        if (started && nowNanos >= tickAtNanos) tick(nowNanos);
    }

    @Override
    public long nextDeadlineNanos() {
        return tickAtNanos;
    }

    Context context() {
        return context;
    }

    private void start() {
        started = true;
        for (ClusterNode each : context.cluster.others()) each.dataReceived = each.mentionedAt = context.now();
    }

    private void tick(long nowNanos) {
        tickAtNanos = nowNanos + TICK_NANOS;
        context.detector.tick();
        context.handover.tick();
        context.elections.tick();
        if (context.cluster.isChanged) context.claims.check();
        if (++ticks % 10 == 0) {
            context.claims.tick();
            migration.tick();
            if (context.cluster.isChanged) context.store();
        }
    }

    private void onCommand(long id, RedisCommand command) {
        Cluster cluster = context.cluster;
        Object answer = RedisCommand.Done.DONE;
        String refusal = null;
        switch (command) {
            case RedisCommand.Meet(Address bus) -> meet(bus, Math.max(0, bus.port() - BUS_OFFSET));
            case RedisCommand.Client(List<String> words, boolean isThree) -> answer = clients.answer(words, isThree);
            case RedisCommand.Forget(String node) -> refusal = forget(node);
            case RedisCommand.Members() -> answer = members();
            case RedisCommand.OwnerOf(int slot) ->
                answer = Optional.ofNullable(context.claims.ownerOf(slot)).map(this::member);
            case RedisCommand.Remarks() -> answer = remarks();
            case RedisCommand.Why(String name) -> {
                ClusterNode node = cluster.named(name);
                if (node == null) refusal = "the cluster has no node " + name;
                else answer = context.journal.past(node);
            }
            case RedisCommand.Counts() -> answer = Map.copyOf(context.counts);
            case RedisCommand.Publish(ByteBuffer channel, ByteBuffer message) -> publish(channel, message);
            case RedisCommand.AddSlots(int first, int last) -> refusal = addSlots(first, last);
            case RedisCommand.Replicate(String master) -> refusal = replicate(master);
            case RedisCommand.SetOffset(long offset) -> cluster.self.offset = offset;
            case RedisCommand.TakeOver() -> {
                if (cluster.self.master == null) refusal = "this node is no replica";
                else context.handover.begin(cluster.self.master);
            }
        }
        context.add(refusal == null ? new Effect.Complete(id, answer) : new Effect.Reject(id, refusal));
    }

    void publish(ByteBuffer channel, ByteBuffer message) {
        context.links.broadcast(new Message.Publish(false, channel, message), 0);
    }

    void meet(Address bus, int port) {
        receiver.meet(bus, port, true);
    }

    /** Returns why not; null if it is done. */
    @Nullable
    String forget(String id) {
        ClusterNode node = context.cluster.find(id);
        if (node == null) return "Unknown node " + id;
        if (node == context.cluster.self) return "I tried hard but I can't forget myself...";
        if (node == context.cluster.self.master) return "Can't forget my master!";
        context.gossips.forget(node, FORGET_SECONDS, "an operator has removed it here");
        return null;
    }

    private @Nullable String addSlots(int first, int last) {
        if (context.settings.isObserver()) return "an observer owns no slots";
        BitSet slots = new BitSet();
        Slots.add(first + "-" + last, slots);
        for (int slot = first; slot <= last; slot++)
            if (context.claims.ownerOf(slot) != null) return "Slot " + slot + " is already busy";
        context.claims.take(slots);
        context.elections.announce();
        return null;
    }

    private @Nullable String replicate(String id) {
        ClusterNode master = context.cluster.find(id);
        ClusterNode self = context.cluster.self;
        if (context.settings.isObserver()) return "an observer replicates nobody";
        if (master == null || master == self || !master.isMaster()) return id + " is no other master";
        if (!self.slots.isEmpty()) return "this node owns slots";
        context.elections.follow(master);
        return null;
    }

    private List<RedisMember> members() {
        return context.cluster.nodes().stream()
                .filter(each -> !each.is(Flags.HANDSHAKE))
                .map(this::member)
                .toList();
    }

    private RedisMember member(ClusterNode node) {
        Map<String, String> doubts = new LinkedHashMap<>();
        node.doubts.forEach((id, doubt) -> {
            ClusterNode by = context.cluster.find(id);
            if (by != null && doubt.flags() != 0) doubts.put(by.name(), RedisMember.status(doubt.flags()));
        });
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
                node.isLinked() || node == context.cluster.self,
                doubts);
    }

    private List<String> remarks() {
        List<String> remarks = context.claims.remarks();
        remarks.addAll(context.detector.remarks());
        return remarks;
    }
}
