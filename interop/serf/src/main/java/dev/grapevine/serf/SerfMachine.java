package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.TagCodec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One Serf node, including its memberlist layer, as a {@link Machine}. It accepts {@link SerfCommand}s and publishes
 * {@link SerfEvent}s. It starts on the first input.
 */
public final class SerfMachine implements Machine {
    private static final long REAP_NANOS = 15_000_000_000L;
    private static final long QUEUE_CHECK_NANOS = 30_000_000_000L;
    private static final String HAS_LEFT = "this node has left or was stopped";

    private final SerfContext context;
    private Map<String, String> tags;
    private boolean started;

    /**
     * Creates a node that has not started yet.
     *
     * @param random must be securely seeded if encryption is on: it generates the nonces, and two nodes with the same
     *     seed and key would break AES-GCM
     * @throws IllegalArgumentException if the tags exceed 512 bytes or a key has an invalid length
     */
    public SerfMachine(SerfSettings initialSettings, RandomGenerator random) {
        SerfSettings settings = initialSettings.copy();
        if (TagCodec.encode(settings.tags, settings.protocol).size() > TagCodec.MAX_BYTES)
            throw new IllegalArgumentException(tagsTooLargeMessage());
        tags = new LinkedHashMap<>(settings.tags);
        context = new SerfContext(settings, random);
    }

    /**
     * Checks the size of tags. Any thread may call this.
     *
     * @throws IllegalArgumentException if they exceed 512 bytes when encoded
     */
    public void checkTags(Map<String, String> newTags) {
        if (TagCodec.encode(newTags, context.settings.protocol).size() > TagCodec.MAX_BYTES)
            throw new IllegalArgumentException(tagsTooLargeMessage());
    }

    private static String tagsTooLargeMessage() {
        return "Encoded length of tags exceeds limit of " + TagCodec.MAX_BYTES + " bytes";
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        context.begin(nowNanos, effects);
        if (context.leaveCoordinator.hasLeft()) {
            if (input instanceof Input.CommandReceived(long id, SerfCommand command) && !handleReadOnly(id, command))
                context.reject(id, RejectionReason.CLOSED, HAS_LEFT);
            return;
        }
        if (!started) start();
        if (input instanceof Input.CommandReceived commanded) {
            if (!(commanded.command() instanceof SerfCommand command))
                throw new IllegalArgumentException("unsupported command: " + commanded.command());
            context.openCommands.add(commanded.id());
            onCommand(commanded.id(), command);
        } else if (input instanceof Input.Resolved(String host, int port, var addresses))
            context.joiner.onResolved(host, port, addresses);
        else context.memberlist.handle(input);
        tick();
        context.memberlist.expediteGossip();
        context.snapshotter.scheduleClockWrite();
        // No timer or response is handled after the leave, so nothing else would end these commands.
        if (context.leaveCoordinator.hasLeft())
            for (long id : List.copyOf(context.openCommands)) context.reject(id, RejectionReason.CLOSED, HAS_LEFT);
    }

    @Override
    public long nextDeadlineNanos() {
        if (context.leaveCoordinator.hasLeft()) return Long.MAX_VALUE;
        if (!started) return 0;
        return context.memberlist.nextDeadlineNanos();
    }

    private void start() {
        started = true;
        SerfSettings settings = context.settings;
        context.memberlist.start(TagCodec.encode(tags, settings.protocol));
        context.timers.set(Timer.Singleton.REAP, context.now() + REAP_NANOS);
        context.timers.set(
                Timer.Singleton.RECONNECT, context.jittered(settings.reconnectNanos) + settings.reconnectNanos / 2);
        context.timers.set(Timer.Singleton.CHECK_QUEUES, context.now() + QUEUE_CHECK_NANOS);
        context.joiner.rejoin();
    }

    private void tick() {
        for (Timer due; (due = context.timers.pollDue(context.now())) != null; ) {
            switch (due) {
                case Timer.Singleton singleton -> tick(singleton);
                case Timer.ProbeTimeout(long seqNo) -> context.prober.onDirectTimeout(seqNo);
                case Timer.ProbeEnd(long seqNo) -> context.prober.onProbeDeadline(seqNo);
                case Timer.ForwardTimeout(long seqNo) -> context.prober.onForwardTimeout(seqNo);
                case Timer.StreamDeadline(long stream) -> context.streams.onTimeout(stream);
                case Timer.BroadcastTimeout(long operation) -> context.leaveCoordinator.timedOut(operation);
                case Timer.SuspicionExpiry(String node) -> context.rules.suspicionExpired(node);
                case Timer.UnknownSender(Address address) -> context.unknownSenders.onTimer(address);
                case Timer.QueryEnd(QueryKey key) -> context.queries.onTimeout(key);
                case Timer.QueryResend(QueryKey key) -> context.queries.resend(key);
                case Timer.ResponseDeadline(QueryKey key) -> context.queries.onResponseDeadline(key);
                case Timer.Prune(String node) -> context.members.pruneIfGone(node);
            }
        }
    }

    private void tick(Timer.Singleton due) {
        switch (due) {
            case PROBE, GOSSIP, PUSH_PULL -> context.memberlist.tick(due);
            case REAP -> {
                context.timers.set(due, context.now() + REAP_NANOS);
                context.joiner.onReaped(context.members.reap());
            }
            case RECONNECT -> {
                context.timers.set(due, context.now() + context.settings.reconnectNanos);
                context.joiner.reconnectTick();
            }
            case CHECK_QUEUES -> {
                context.timers.set(due, context.now() + QUEUE_CHECK_NANOS);
                context.delegate.checkQueues();
            }
            case SNAPSHOT_CLOCK -> context.snapshotter.writeClock();
            case FLUSH_MEMBERS -> context.coalescer.flushMembers();
            case FLUSH_USER_EVENTS -> context.coalescer.flushUserEvents();
            case LEAVE_STEP -> context.leaveCoordinator.step();
            case ISOLATION -> context.joiner.isolationTick();
            case NAME_RETRY -> context.conflicts.retry();
        }
    }

    private void onCommand(long id, SerfCommand command) {
        if (handleReadOnly(id, command)) return;
        switch (command) {
            case SerfCommand.Join join -> {
                if (context.leaveCoordinator.isLeaving())
                    context.reject(id, RejectionReason.CLOSED, "Serf can't Join after Leave or Shutdown");
                else context.joiner.join(id, join);
            }
            case SerfCommand.Leave() -> {
                context.joiner.stop();
                context.leaveCoordinator.leave(id);
            }
            case SerfCommand.ForceLeave(String node, boolean prune) ->
                context.leaveCoordinator.forceLeave(id, node, prune);
            case SerfCommand.SetTags(Map<String, String> newTags) -> {
                // The alive message would supersede our dead message.
                if (context.rules.isLeaving()) context.reject(id, RejectionReason.CLOSED, "this node is leaving");
                else setTags(id, new LinkedHashMap<>(newTags));
            }
            case SerfCommand.SendUserEvent event -> context.events.send(id, event);
            case SerfCommand.Query query -> sendQuery(id, query);
            case SerfCommand.Respond(QueryKey key, Bytes payload) -> {
                CommandRejectedException error = context.queries.respond(key, payload);
                if (error == null) context.complete(id, SerfCommand.Done.DONE);
                else context.reject(id, error.reason(), error.getMessage());
            }
            case SerfCommand.InstallKey(Bytes key) -> context.keyManager.broadcastQuery(id, KeyManager.INSTALL, key);
            case SerfCommand.UseKey(Bytes key) -> context.keyManager.broadcastQuery(id, KeyManager.USE, key);
            case SerfCommand.RemoveKey(Bytes key) -> context.keyManager.broadcastQuery(id, KeyManager.REMOVE, key);
            case SerfCommand.ListKeys() -> context.keyManager.broadcastQuery(id, KeyManager.LIST, Bytes.EMPTY);
            case SerfCommand.KeyringStored(long change, String error) -> {
                context.keyManager.onStored(change, error);
                context.complete(id, SerfCommand.Done.DONE);
            }
            default -> throw new IllegalStateException("unhandled command: " + command);
        }
    }

    /** Handles a read-only command, which also works after the node has left. Returns false for other commands. */
    private boolean handleReadOnly(long id, SerfCommand command) {
        switch (command) {
            case SerfCommand.Members members -> context.complete(id, context.members.snapshots());
            case SerfCommand.Stats stats -> context.complete(id, stats());
            case SerfCommand.GetCoordinate(String node) ->
                context.complete(id, new SerfCommand.CoordinateResult(context.delegate.coordinate(node)));
            default -> {
                return false;
            }
        }
        return true;
    }

    private void sendQuery(long id, SerfCommand.Query query) {
        QueryHandler.Listener listener = new QueryHandler.Listener() {
            @Override
            public void onAck(QueryKey key, String from) {
                context.publish(new SerfEvent.QueryAcked(key, from));
            }

            @Override
            public void onResponse(QueryKey key, String from, @Nullable Bytes payload) {
                context.publish(new SerfEvent.QueryResponseReceived(key, from, payload));
            }

            @Override
            public void onDone(QueryKey key) {
                context.publish(new SerfEvent.QueryDone(key));
            }
        };
        CommandRejectedException error = context.queries.send(query, listener, key -> {
            long deadline = context.timers.deadlineNanos(new Timer.QueryEnd(key));
            context.complete(id, new SerfCommand.QueryStarted(key, deadline));
        });
        if (error != null) context.reject(id, error.reason(), error.getMessage());
    }

    private void setTags(long id, Map<String, String> newTags) {
        Bytes meta = TagCodec.encode(newTags, context.settings.protocol);
        if (meta.size() > TagCodec.MAX_BYTES) {
            context.reject(id, RejectionReason.LIMIT_EXCEEDED, tagsTooLargeMessage());
            return;
        }
        tags = newTags;
        Runnable done = () -> context.complete(id, SerfCommand.Done.DONE);
        long operation = context.leaveCoordinator.trackBroadcast(done, done);
        context.rules.announce(meta, () -> context.leaveCoordinator.finished(operation));
        if (!context.members.hasOthersAlive()) context.leaveCoordinator.finished(operation);
    }

    private SerfStats stats() {
        return new SerfStats(
                context.members.size(),
                context.members.count(MemberStatus.FAILED),
                context.members.count(MemberStatus.LEFT),
                context.prober.healthScore(),
                context.memberClock.time(),
                context.eventClock.time(),
                context.queryClock.time(),
                context.intentQueue.size(),
                context.eventQueue.size(),
                context.queryQueue.size(),
                !context.keyring.isEmpty(),
                context.settings.coordinates ? context.delegate.coordinateResets() : -1,
                Map.copyOf(tags),
                context.memberlist.metrics());
    }
}
