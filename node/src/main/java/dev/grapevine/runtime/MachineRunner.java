package dev.grapevine.runtime;

import dev.grapevine.RejectedException;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.DeadlineHeap;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one machine on an event loop: feeds it inputs, performs its effects and schedules its ticks. Used only on the
 * event loop.
 */
final class MachineRunner implements LoopHandler {
    private static final long SECOND_NANOS = 1_000_000_000;
    private static final long ERROR_BACKOFF_NANOS = 100_000_000;

    record Submission(Supplier<Command> command, Consumer<Object> onDone) {}

    /** See {@link Driver#submitFirst}. Any thread may add to it. */
    final Queue<Submission> first = new ConcurrentLinkedQueue<>();

    final EventLoop loop;
    final DriverSettings settings;
    final CounterArray counters = new CounterArray();
    final ChangeNotifier signal = new ChangeNotifier();
    final long startNanos;
    /** Once it is set, from any thread, the machine gets no more inputs. */
    final AtomicReference<@Nullable AssertionError> violation = new AtomicReference<>();

    Consumer<AssertionError> onViolation = error -> {};

    private final Machine machine;
    private final EventDispatcher dispatcher;
    private final MachineObserver observer;
    private final TcpSockets tcp;
    private final List<Input> heldBack = new ArrayList<>(); // while suspended
    private final DeadlineHeap.Alarm<LoopHandler> alarm = new DeadlineHeap.Alarm<>(this);
    private final Map<Long, Consumer<Object>> pendingCommands = new HashMap<>();
    private long wallNanos; // when the wall clock was last reported
    private long wallMillis; // the value reported then
    private long reportedNanos; // pauses are reported up to this time
    private long reportedPauseNanos; // the event loop's total pause time already reported
    private long backoffUntilNanos = Long.MIN_VALUE; // backoff after an exception: no tick before this time
    private long tickNanos = Long.MAX_VALUE; // when the next tick is due
    private long lastCommandId;
    private boolean open = true;
    private @Nullable UdpSocket udp;
    private volatile boolean isSuspended;

    MachineRunner(
            EventLoop loop,
            Machine machine,
            Sockets sockets,
            DriverSettings settings,
            Consumer<? super Event> listener,
            MachineObserver observer) {
        this.loop = loop;
        this.machine = machine;
        this.settings = settings;
        Executor executor = settings.listeners == null ? WorkerPool.SHARED : settings.listeners;
        this.dispatcher = new EventDispatcher(settings, listener, executor, counters);
        this.observer = observer;
        this.udp = udpOf(sockets);
        this.tcp = new TcpSockets(this, sockets.listener());
        this.startNanos = System.nanoTime();
        this.reportedNanos = startNanos;
    }

    private @Nullable UdpSocket udpOf(Sockets sockets) {
        DatagramChannel datagrams = sockets.datagrams();
        return datagrams == null ? null : new UdpSocket(this, datagrams, settings.filter);
    }

    void start() throws IOException {
        reportedPauseNanos = loop.totalPauseNanos();
        if (udp != null) udp.start();
        tcp.start();
        schedule();
    }

    boolean isSuspended() {
        return isSuspended;
    }

    void suspend() {
        isSuspended = true;
        loop.deadlines.remove(alarm);
        tcp.resetAll();
        closeSockets();
    }

    void resume(Sockets sockets) throws IOException {
        if (!open) {
            sockets.close();
            return;
        }
        udp = udpOf(sockets);
        if (udp != null) udp.start();
        tcp.restart(sockets.listener());
        isSuspended = false;
        heldBack.forEach(this::deliver); // the first input also reports the pause
        heldBack.clear();
        schedule();
    }

    @Override
    public void onDeadline(long nowNanos) {
        deliver(new Input.Tick());
    }

    /** Reports a pause of {@code nanos} that ended at {@code nowNanos}. */
    private void reportPause(long nanos, long nowNanos) {
        reportedNanos = nowNanos;
        counters.add(Counter.PAUSES, 1);
        counters.add(Counter.PAUSED_NANOS, nanos);
        if (wallMillis == 0) readWallClock(nowNanos); // on a busy host, even the first tick can be late
        handle(new Input.Paused(nanos), nowNanos);
    }

    /**
     * Reports the event loop's pauses, and the time by which this machine's tick is overdue. Any input may be the first
     * after such a delay: on a saturated loop, packets get their turn long before ticks.
     */
    private void reportPauses(long nowNanos) {
        long pause = loop.totalPauseNanos() - reportedPauseNanos;
        reportedPauseNanos += pause;
        if (pause > 0) reportPause(pause, nowNanos);
        long dueNanos = Math.max(tickNanos, reportedNanos);
        if (dueNanos < nowNanos - loop.pauseNanos) reportPause(nowNanos - dueNanos, nowNanos);
    }

    void runFirst() {
        for (int count = first.size(); count > 0; count--) {
            Submission next = first.poll();
            if (next != null) command(next.command.get(), next.onDone);
        }
    }

    void deliver(Input input) {
        if (!open) return;
        if (isSuspended && !(input instanceof Input.CommandReceived)) {
            heldBack.add(input);
            return;
        }
        if (!(input instanceof Input.CommandReceived) && !first.isEmpty()) runFirst();
        long now = System.nanoTime();
        reportPauses(now);
        readWallClock(now);
        handle(input, now);
        schedule();
    }

    /** Reports the wall clock to the machine every second, and after a jump. */
    private void readWallClock(long now) {
        long epochMillis = System.currentTimeMillis();
        long jumpedMillis = epochMillis - wallMillis - (now - wallNanos) / 1_000_000;
        if (now - wallNanos >= SECOND_NANOS || Math.abs(jumpedMillis) >= 1_000) {
            wallNanos = now;
            wallMillis = epochMillis;
            handle(new Input.WallClock(epochMillis), now);
        }
    }

    /** Defers an input until the current effects are performed. */
    void deliverLater(Input input) {
        loop.defer(() -> deliver(input));
    }

    /** Publishes an event of the machine or of its driver. */
    void publish(Event event) {
        if (observer.wants(event)) dispatcher.put(event);
    }

    /** @param onDone gets the result or an exception, on the event loop */
    void command(Command command, @Nullable Consumer<Object> onDone) {
        if (!open) {
            complete(onDone, settings.closed());
            return;
        }
        long id = ++lastCommandId;
        long atNanos = System.nanoTime() - startNanos;
        if (onDone != null)
            pendingCommands.put(id, outcome -> {
                observer.onOutcome(command, outcome, atNanos);
                onDone.accept(outcome);
            });

        deliver(new Input.CommandReceived(id, command));
    }

    private static void complete(@Nullable Consumer<Object> onDone, Object outcome) {
        if (onDone != null) onDone.accept(outcome);
    }

    private void handle(Input input, long now) {
        if (violation.get() != null) return; // the commands fail when the driver closes
        Effects effects = loop.effects;
        counters.add(Counter.INPUTS, 1);
        try {
            RuntimeException failure = null;
            try {
                machine.handle(input, now - startNanos, effects);
            } catch (AssertionError e) {
                onViolation.accept(e); // nothing that was decided in an impossible state may take effect
                return;
            } catch (RuntimeException e) {
                failure = e; // the machine goes on, and counts on what it has sent, closed and stored so far
            }
            List<Effect> list = effects.list();
            for (int i = 0; i < list.size() && open; i++) {
                try {
                    perform(list.get(i));
                } catch (Throwable e) {
                    onError(input, e); // the other effects must still be performed
                }
            }
            if (failure != null) onError(input, failure);
        } catch (Throwable e) {
            onError(input, e);
        } finally {
            effects.clear();
        }
        if (observer.afterInput()) signal.change();
    }

    private void onError(Input input, Throwable e) {
        if (e instanceof IllegalArgumentException && input instanceof Input.CommandReceived(long id, Command command)) {
            Consumer<Object> onDone = pendingCommands.remove(id);
            if (onDone != null) {
                complete(onDone, e);
                return;
            }
        }
        counters.add(Counter.INTERNAL_ERRORS, 1);
        RuntimeLog.LOG.error("{}: internal error while handling {}", settings.name, input, e);
        publish(new RuntimeEvent.MachineError(e));
        if (input instanceof Input.CommandReceived(long id, Command command)) complete(pendingCommands.remove(id), e);
        // Back off: the deadline may still be due, and the event loop would spin.
        backoffUntilNanos = System.nanoTime() + ERROR_BACKOFF_NANOS;
        reportedNanos = Math.max(reportedNanos, backoffUntilNanos);
    }

    private void schedule() {
        if (!open || isSuspended) return;
        if (violation.get() != null) {
            loop.deadlines.remove(alarm);
            return;
        }
        long next = machine.nextDeadlineNanos();
        long at = next >= Long.MAX_VALUE - startNanos ? Long.MAX_VALUE : startNanos + next;
        tickNanos = Math.max(at, backoffUntilNanos);
        loop.deadlines.set(alarm, tickNanos);
    }

    private void perform(Effect effect) {
        switch (effect) {
            case Effect.SendDatagram(Address to, ByteBuffer packet) -> {
                if (udp != null) udp.send(to, packet);
                else counters.add(Counter.DROPPED_SEND_FAILED, 1);
            }
            case Effect.OpenStream(long stream, Address to, long timeoutNanos) -> tcp.open(stream, to, timeoutNanos);
            // A missing connection has just failed; the machine gets that as its next input.
            case Effect.WriteStream(long stream, ByteBuffer bytes) -> {
                Connection connection = tcp.find(stream);
                if (connection != null) connection.write(bytes);
            }
            case Effect.EndStream(long stream) -> {
                Connection connection = tcp.find(stream);
                if (connection != null) connection.end();
            }
            case Effect.CloseStream(long stream) -> {
                Connection connection = tcp.find(stream);
                if (connection != null) connection.close();
            }
            case Effect.Publish(Event event) -> publish(event);
            case Effect.Complete(long id, Object result) -> {
                observer.beforeCompletion();
                complete(pendingCommands.remove(id), result);
            }
            case Effect.Reject(long id, RejectionReason reason, String message) ->
                complete(pendingCommands.remove(id), new RejectedException(reason, message));
            case Effect.Resolve(String host, int port) -> loop.resolve(this, host, port);
        }
    }

    /** Closes the sockets without notifying peers, and fails all pending commands. */
    void close() {
        if (!open) return;
        open = false;
        loop.deadlines.remove(alarm);
        closeSockets();
        for (Consumer<Object> onDone : pendingCommands.values()) complete(onDone, settings.closed());
        pendingCommands.clear();
    }

    private void closeSockets() {
        try {
            if (udp != null) udp.close();
        } catch (IOException e) {
            RuntimeLog.LOG.warn("{}: failed to close the UDP socket", settings.name, e);
        }
        try {
            tcp.close();
        } catch (IOException e) {
            RuntimeLog.LOG.warn("{}: failed to close the TCP listener", settings.name, e);
        }
    }
}
