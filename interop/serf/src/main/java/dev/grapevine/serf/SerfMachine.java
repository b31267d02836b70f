package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.serf.msgpack.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One Serf node as a {@link Machine}, with memberlist below and Serf above. It takes {@link SerfCommand}s and publishes
 * {@link SerfEvent}s. It announces itself with the first input.
 */
public final class SerfMachine implements Machine {
    private static final long REAP_NANOS = 15_000_000_000L;
    private static final long CHECK_NANOS = 30_000_000_000L;

    private final SerfContext context;
    private Map<String, String> tags;
    private boolean started;

    /**
     * A node that has not started.
     *
     * @param random seeded from a secure source wherever there are keys: it also makes nonces, and two nodes with one
     *     seed and one key would break the cipher
     * @throws IllegalArgumentException if the tags take more than 512 bytes or a key has a wrong length
     */
    public SerfMachine(SerfSettings given, RandomGenerator random) {
        SerfSettings settings = given.copy();
        if (Meta.encode(settings.tags, settings.protocol).size() > Meta.MAX_BYTES)
            throw new IllegalArgumentException(tooManyTags());
        tags = new LinkedHashMap<>(settings.tags);
        context = new SerfContext(settings, random);
    }

    private static String tooManyTags() {
        return "Encoded length of tags exceeds limit of " + Meta.MAX_BYTES + " bytes";
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        context.begin(nowNanos, effects);
        if (context.departure.isOver()) {
            if (input instanceof Input.CommandReceived(long id, SerfCommand command) && !inspect(id, command))
                context.refuse(id, "this node has left or was stopped");
            return;
        }
        if (!started) start();
        if (input instanceof Input.CommandReceived commanded) {
            if (!(commanded.command() instanceof SerfCommand command))
                throw new IllegalArgumentException(commanded.command() + " is no command of this machine");
            onCommand(commanded.id(), command);
        } else if (input instanceof Input.Resolved(String host, int port, var addresses))
            context.joiner.onResolved(host, port, addresses);
        else context.memberlist.handle(input);
        tick();
        context.memberlist.hurry();
        context.snapshot.watchClock();
    }

    @Override
    public long nextDeadlineNanos() {
        if (context.departure.isOver()) return Long.MAX_VALUE;
        if (!started) return 0;
        return context.memberlist.nextDeadlineNanos();
    }

    private void start() {
        started = true;
        SerfSettings settings = context.settings;
        context.memberlist.start(Meta.encode(tags, settings.protocol));
        context.timers.set(Timer.Only.REAP, context.now() + REAP_NANOS);
        context.timers.set(Timer.Only.RECONNECT, context.soon(settings.reconnectNanos) + settings.reconnectNanos / 2);
        context.timers.set(Timer.Only.LOOK_AT_QUEUES, context.now() + CHECK_NANOS);
        context.joiner.rejoin();
    }

    private void tick() {
        for (Timer due; (due = context.timers.pollDue(context.now())) != null; ) {
            switch (due) {
                case Timer.Only only -> tick(only);
                case Timer.Numbered(Timer.Kind kind, long number) -> {
                    switch (kind) {
                        case PROBE_TIMEOUT -> context.prober.timedOut(number);
                        case PROBE_END -> context.prober.ended(number);
                        case FORWARD_TIMEOUT -> context.prober.forwardTimedOut(number);
                        case STREAM_DEADLINE -> context.exchanger.deadline(number);
                        case BROADCAST_TIMEOUT -> context.departure.timedOut(number);
                    }
                }
                case Timer.SuspicionExpiry(String node) -> context.rules.suspicionExpired(node);
                case Timer.Stranger(Address address) -> context.strangers.due(address);
                case Timer.QueryEnd(QueryKey key) -> context.queries.ended(key);
                case Timer.Reminder(QueryKey key) -> context.queries.remind(key);
                case Timer.AnswerBy(QueryKey key) -> context.queries.answerTooLate(key);
                case Timer.Pruning(String node) -> context.members.pruneIfGone(node);
            }
        }
    }

    private void tick(Timer.Only due) {
        switch (due) {
            case PROBE, GOSSIP, PUSH_PULL -> context.memberlist.tick(due);
            case REAP -> {
                context.timers.set(due, context.now() + REAP_NANOS);
                context.joiner.onForgotten(context.members.reap());
            }
            case RECONNECT -> {
                context.timers.set(due, context.now() + context.settings.reconnectNanos);
                context.joiner.reconnectTick();
            }
            case LOOK_AT_QUEUES -> {
                context.timers.set(due, context.now() + CHECK_NANOS);
                context.delegate.checkQueues();
            }
            case SNAPSHOT_CLOCK -> context.snapshot.clock();
            case FLUSH_MEMBERS -> context.coalescer.flush(false);
            case FLUSH_USER_EVENTS -> context.coalescer.flush(true);
            case LEAVE_STEP -> context.departure.step();
            case ISOLATION -> context.joiner.isolationTick();
            case NAME_RETRY -> context.conflicts.retry();
        }
    }

    private void onCommand(long id, SerfCommand command) {
        if (inspect(id, command)) return;
        switch (command) {
            case SerfCommand.Join join -> {
                if (context.departure.isLeaving()) context.refuse(id, "Serf can't Join after Leave or Shutdown");
                else context.joiner.join(id, join);
            }
            case SerfCommand.Leave() -> {
                context.joiner.stop();
                context.departure.leave(id);
            }
            case SerfCommand.ForceLeave(String node, boolean prune) -> context.departure.forceLeave(id, node, prune);
            case SerfCommand.SetTags(Map<String, String> all) -> changeTags(id, new LinkedHashMap<>(all));
            case SerfCommand.SendUserEvent event -> context.events.send(id, event);
            case SerfCommand.Query query -> ask(id, query);
            case SerfCommand.Respond(QueryKey key, Bytes payload) -> {
                String error = context.queries.respond(key, payload);
                if (error == null) context.answer(id, SerfCommand.Done.DONE);
                else context.refuse(id, "failed to respond to key query: " + error);
            }
            case SerfCommand.InstallKey(Bytes key) -> context.keyQueries.ask(id, KeyQueries.INSTALL, key);
            case SerfCommand.UseKey(Bytes key) -> context.keyQueries.ask(id, KeyQueries.USE, key);
            case SerfCommand.RemoveKey(Bytes key) -> context.keyQueries.ask(id, KeyQueries.REMOVE, key);
            case SerfCommand.ListKeys() -> context.keyQueries.ask(id, KeyQueries.LIST, Bytes.EMPTY);
            case SerfCommand.KeyringStored(long change, String error) -> {
                context.keyQueries.stored(change, error);
                context.answer(id, SerfCommand.Done.DONE);
            }
            default -> throw new IllegalStateException("no way to do " + command);
        }
    }

    /**
     * Answers a command that only reads this node's state, even after the node has ended. Returns false for other
     * commands.
     */
    private boolean inspect(long id, SerfCommand command) {
        switch (command) {
            case SerfCommand.Members all -> context.answer(id, context.members.snapshots());
            case SerfCommand.Stats figures -> context.answer(id, stats());
            case SerfCommand.GetCoordinate(String node) ->
                context.answer(id, new SerfCommand.Located(context.delegate.coordinate(node)));
            default -> {
                return false;
            }
        }
        return true;
    }

    private void ask(long id, SerfCommand.Query query) {
        Queries.Listener listener = new Queries.Listener() {
            @Override
            public void onAck(QueryKey key, String from) {
                context.publish(new SerfEvent.QueryAcked(key, from));
            }

            @Override
            public void onResponse(QueryKey key, String from, @Nullable Bytes payload) {
                context.publish(new SerfEvent.QueryAnswered(key, from, payload));
            }

            @Override
            public void onDone(QueryKey key) {
                context.publish(new SerfEvent.QueryDone(key));
            }
        };
        String error = context.queries.ask(query, listener, key -> {
            long deadline = context.timers.deadlineNanos(new Timer.QueryEnd(key));
            context.answer(id, new SerfCommand.QueryStarted(key, deadline));
        });
        if (error != null) context.refuse(id, error);
    }

    private void changeTags(long id, Map<String, String> changed) {
        Bytes meta = Meta.encode(changed, context.settings.protocol);
        if (meta.size() > Meta.MAX_BYTES) {
            context.refuse(id, tooManyTags());
            return;
        }
        tags = changed;
        long operation = context.departure.await(() -> context.answer(id, SerfCommand.Done.DONE), null);
        context.rules.announce(meta, () -> context.departure.finished(operation));
        if (!context.members.hasOthersAlive()) context.departure.finished(operation);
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
                context.memberlist.counters());
    }
}
