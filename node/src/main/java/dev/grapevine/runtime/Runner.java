package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.DeadlineHeap;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs one machine on an event loop: feeds it inputs, performs its effects and schedules its ticks. Used only on the
 * event loop.
 */
final class Runner implements Ready {
    private static final long SECOND_NANOS = 1_000_000_000;
    private static final long FAULT_PAUSE_NANOS = 100_000_000;

    private final Loop loop;
    private final Machine machine;
    private final HostSettings settings;
    private final Counters counters;
    private final Mailbox mailbox;
    private final Tap tap;
    private final Signal signal;
    private final Streams streams;
    private final DatagramPort port;
    private final DatagramChannel channel;
    private final DeadlineHeap.Alarm<Ready> alarm = new DeadlineHeap.Alarm<>(this);
    private final Map<Long, Answer<?>> answers = new HashMap<>();
    private final long startNanos;
    private long wallNanos; // when the wall clock was last reported
    private long wallMillis; // the value reported then
    private long reportedNanos; // pauses are reported up to this time
    private long lostNanos; // the event loop's total pause time already reported
    private long faultUntilNanos = Long.MIN_VALUE; // backoff after an exception: no tick before this time
    private volatile long dueNanos = Long.MAX_VALUE;
    private long commands;
    private @Nullable Answer<?> unshared; // nobody can depend on this answer yet
    private boolean open = true;

    Runner(
            Loop loop,
            Machine machine,
            Sockets sockets,
            HostSettings settings,
            Counters counters,
            Mailbox mailbox,
            Tap tap,
            Signal signal) {
        this.loop = loop;
        this.machine = machine;
        this.settings = settings;
        this.counters = counters;
        this.mailbox = mailbox;
        this.tap = tap;
        this.signal = signal;
        this.channel = sockets.datagrams();
        this.port = new DatagramPort(this, channel, settings.filter);
        this.streams = new Streams(this, sockets.listener());
        this.startNanos = loop.nowNanos();
        this.reportedNanos = startNanos;
    }

    Loop loop() {
        return loop;
    }

    HostSettings settings() {
        return settings;
    }

    Counters counters() {
        return counters;
    }

    Mailbox mailbox() {
        return mailbox;
    }

    long startNanos() {
        return startNanos;
    }

    /** Returns the machine's next deadline. Thread-safe. */
    long dueNanos() {
        return dueNanos;
    }

    void start() throws IOException {
        lostNanos = loop.lostNanos();
        loop.register(channel, SelectionKey.OP_READ, port);
        streams.start();
        schedule();
    }

    @Override
    public void ready(int operations) {
        throw new IllegalStateException("a machine has no channel");
    }

    @Override
    public void due(long nowNanos) {
        reportLost(nowNanos);
        long late = nowNanos - Math.max(alarm.atNanos(), reportedNanos);
        if (late > loop.pauseNanos()) paused(late, nowNanos);
        give(new Input.Tick());
    }

    /** Reports a pause of {@code nanos} that ended at {@code nowNanos}. */
    private void paused(long nanos, long nowNanos) {
        reportedNanos = nowNanos;
        counters.add(Counter.PAUSES, 1);
        counters.add(Counter.PAUSED_NANOS, nanos);
        if (wallMillis == 0) readWallClock(nowNanos); // on a busy host, even the first tick can be late
        handle(new Input.Paused(nanos), nowNanos);
    }

    private void reportLost(long nowNanos) {
        long lost = loop.lostNanos() - lostNanos;
        if (lost == 0) return;
        lostNanos += lost;
        paused(lost, nowNanos);
    }

    void give(Input input) {
        if (!open) return;
        long now = loop.nowNanos();
        reportLost(now);
        readWallClock(now);
        handle(input, now);
        schedule();
    }

    /** Reports the wall clock to the machine every second, and after a jump. */
    private void readWallClock(long now) {
        long epochMillis = loop.epochMillis();
        long jumpedMillis = epochMillis - wallMillis - (now - wallNanos) / 1_000_000;
        if (now - wallNanos >= SECOND_NANOS || Math.abs(jumpedMillis) >= 1_000) {
            wallNanos = now;
            wallMillis = epochMillis;
            handle(new Input.WallClock(epochMillis), now);
        }
    }

    /** Defers an input until the current effects are performed. */
    void later(Input input) {
        loop.later(() -> give(input));
    }

    /** Publishes an event that does not come from the machine. */
    void publish(Event event) {
        if (tap.wants(event)) mailbox.put(event);
    }

    void command(Command command, @Nullable Answer<?> answer) {
        if (!open) {
            complete(answer, new RejectedExecutionException(settings.name + " is closed"));
            return;
        }
        long id = ++commands;
        if (answer != null) answers.put(id, answer);
        unshared = loop.isCaller() ? answer : null;
        give(new Input.CommandReceived(id, command));
        unshared = null;
    }

    @SuppressWarnings("ReferenceEquality") // is it this very future?
    private void complete(@Nullable Answer<?> answer, Object result) {
        if (answer == null) return;
        if (answer == unshared) answer.arrived(result, Runnable::run);
        else loop.answer(() -> answer.arrived(result, loop::complete));
    }

    private void handle(Input input, long now) {
        Effects effects = loop.effects();
        counters.add(Counter.INPUTS, 1);
        try {
            machine.handle(input, now - startNanos, effects);
            List<Effect> list = effects.list();
            for (int i = 0; i < list.size() && open; i++) {
                try {
                    perform(list.get(i));
                } catch (Throwable fault) {
                    onFault(input, fault); // the other effects must still be performed
                }
            }
        } catch (Throwable fault) {
            onFault(input, fault);
        } finally {
            effects.clear();
        }
        if (tap.afterInput()) signal.change();
    }

    private void onFault(Input input, Throwable fault) {
        if (fault instanceof IllegalArgumentException
                && input instanceof Input.CommandReceived(long id, Command command)) {
            Answer<?> answer = answers.remove(id);
            if (answer != null) {
                complete(answer, fault);
                return;
            }
        }
        counters.add(Counter.FAULTS, 1);
        RuntimeLog.LOG.error("{}: a bug: the machine threw on {}", settings.name, input, fault);
        mailbox.put(new RuntimeEvent.MachineFault(fault));
        if (input instanceof Input.CommandReceived(long id, Command command)) complete(answers.remove(id), fault);
        // Back off: the deadline may still be due, and the event loop would spin.
        faultUntilNanos = loop.nowNanos() + FAULT_PAUSE_NANOS;
        reportedNanos = Math.max(reportedNanos, faultUntilNanos);
    }

    private void schedule() {
        if (!open) return;
        long next = machine.nextDeadlineNanos();
        long at = next >= Long.MAX_VALUE - startNanos ? Long.MAX_VALUE : startNanos + next;
        if (dueNanos != at) dueNanos = at;
        loop.deadlines().set(alarm, at == Long.MAX_VALUE ? at : Math.max(at, faultUntilNanos));
    }

    private void perform(Effect effect) {
        switch (effect) {
            case Effect.SendDatagram(Address to, ByteBuffer packet) -> port.send(to, packet);
            case Effect.OpenStream(long stream, Address to, long timeoutNanos) ->
                streams.open(stream, to, timeoutNanos);
            // A missing connection has just failed; the machine gets that as its next input.
            case Effect.WriteStream(long stream, ByteBuffer bytes) -> {
                Link link = streams.find(stream);
                if (link != null) link.write(bytes);
            }
            case Effect.EndStream(long stream) -> {
                Link link = streams.find(stream);
                if (link != null) link.end();
            }
            case Effect.CloseStream(long stream) -> {
                Link link = streams.find(stream);
                if (link != null) link.close();
            }
            case Effect.Publish(Event event) -> {
                if (tap.wants(event)) mailbox.put(event);
            }
            case Effect.Complete(long id, Object result) -> complete(answers.remove(id), result);
            case Effect.Reject(long id, String reason) -> complete(answers.remove(id), new RejectedException(reason));
            case Effect.Resolve(String host, int port) -> loop.resolve(this, host, port);
        }
    }

    /** Closes the sockets without notifying peers, and fails all pending commands. */
    void close() {
        if (!open) return;
        open = false;
        loop.deadlines().remove(alarm);
        try {
            port.close();
        } catch (IOException failed) {
            RuntimeLog.LOG.warn("{}: closing the datagram socket", settings.name, failed);
        }
        try {
            streams.close();
        } catch (IOException failed) {
            RuntimeLog.LOG.warn("{}: closing the listener", settings.name, failed);
        }
        for (Answer<?> answer : answers.values())
            complete(answer, new RejectedExecutionException(settings.name + " closed"));
        answers.clear();
    }
}
