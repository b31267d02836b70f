package dev.grapevine.sim;

import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The simulator's driver: starts and stops machines, feeds them inputs one at a time, and performs their effects. */
final class MachineDriver {
    /** A command that a machine has received but not yet completed. */
    private record PendingCommand(Host host, CommandResult reply) {}

    /** Wall clocks start in November 2023, so that generations look realistic. */
    static final long EPOCH_MILLIS = 1_700_000_000_000L;

    private static final long MS = 1_000_000L;
    private static final long SECOND = 1_000 * MS;
    /** Shorter pauses are not reported to the machine, as in the socket driver. */
    private static final long PAUSE_THRESHOLD_NANOS = 100 * MS;
    /** Linux's default socket buffer. Each datagram takes its bytes plus an overhead. */
    private static final long RECEIVE_BUFFER_BYTES = 212_992;

    private static final int PACKET_OVERHEAD_BYTES = 512;
    /** Number of ticks at one instant after which a machine counts as livelocked. */
    private static final int MAX_SPINS = 10_000;

    private static final Input.Tick TICK = new Input.Tick();

    private final Simulation simulation;
    private final Effects effects = new Effects();
    private final Map<Long, PendingCommand> pendingCommands = new LinkedHashMap<>();
    private boolean handling;

    MachineDriver(Simulation simulation) {
        this.simulation = simulation;
    }

    // Lifecycle.

    void bootIfNew(Host host) {
        if (host.state == Host.State.WAITING) boot(host);
    }

    void boot(Host host) {
        if (host.isUp()) throw new IllegalStateException(host + " is already running");
        long now = simulation.nowNanos();
        host.epoch++;
        host.clock.restart(now);
        host.state = Host.State.RUNNING;
        host.tickAtNanos = Long.MAX_VALUE;
        host.wallClockDueNanos = 0;
        host.nextAcceptedStream = -1;
        simulation.hostEvent(host, host.boots == 0 ? "starts" : "restarts");
        BootContext start = new BootContext(
                host.index, host.address, host.boots, wallMillis(host), host.machineRandom.split(), host.disk);
        host.boots++;
        host.machine = host.factory.start(start);
        host.zone = null;
        // The first tick starts a machine; commands come later.
        if (host.machine.nextDeadlineNanos() <= 0) deliver(host, TICK, null);
        scheduleTick(host);
    }

    void stop(Host host, Host.State state) {
        if (!host.isUp() && host.state != Host.State.CRASHED) throw new IllegalStateException(host + " is not running");
        simulation.hostEvent(host, state == Host.State.OFF ? "powers off" : "crashes");
        host.epoch++;
        host.state = state;
        host.machine = null;
        host.tickAtNanos = Long.MAX_VALUE;
        host.busyUntilNanos = 0;
        host.suspended = false;
        host.workScheduled = false;
        host.tickQueued = false;
        for (Host.QueuedInput queued; (queued = host.backlog.poll()) != null; ) release(queued.packet());
        host.backlogBytes = 0;
        releaseTimers(host);
        for (Packet blocked; (blocked = host.blockedInbound.poll()) != null; ) release(blocked);
        for (Packet blocked; (blocked = host.blockedOutbound.poll()) != null; ) release(blocked);
        simulation.tcp().abandon(host, state == Host.State.CRASHED);
        List<CommandResult> aborted = new ArrayList<>();
        pendingCommands.values().removeIf(pending -> pending.host() == host && aborted.add(pending.reply()));
        for (CommandResult reply : aborted)
            reply.reject(RejectionReason.CLOSED, "the machine on " + host + " has stopped");
    }

    void pause(Host host) {
        if (host.state != Host.State.RUNNING) return;
        simulation.hostEvent(host, "pauses");
        host.state = Host.State.PAUSED;
        host.pausedAtNanos = simulation.nowNanos();
        host.pausedAtLocalNanos = host.clock.localNanos(host.pausedAtNanos);
    }

    void resume(Host host) {
        if (host.state != Host.State.PAUSED) return;
        simulation.hostEvent(host, "resumes");
        host.state = Host.State.RUNNING;
        long now = simulation.nowNanos();
        if (host.suspended) {
            host.clock.resume(now, now - host.pausedAtNanos, host.pausedAtLocalNanos);
            host.wallClockDueNanos = 0;
        }
        host.suspended = false;
        releaseTimers(host);
        long dueNanos =
                Math.max(host.pausedAtNanos, host.clock.simNanos(machineOf(host).nextDeadlineNanos()));
        long pausedNanos = host.clock.localNanos(now) - host.clock.localNanos(Math.min(now, dueNanos));
        if (pausedNanos > PAUSE_THRESHOLD_NANOS) run(host, new Input.Paused(pausedNanos), null);
        if (host.processingNanos > 0) {
            scheduleWork(host);
        } else {
            while (host.state == Host.State.RUNNING && !host.backlog.isEmpty()) runNextQueued(host);
        }
        scheduleTick(host);
    }

    // Timers of the process around the machine.

    void setTimer(Host host, long delayNanos, Runnable action) {
        long localNanos = host.suspended ? host.pausedAtLocalNanos : host.clock.localNanos(simulation.nowNanos());
        scheduleTimer(
                host,
                new Host.Timer(host.epoch, localNanos + Math.min(delayNanos, Long.MAX_VALUE - localNanos), action));
    }

    private void scheduleTimer(Host host, Host.Timer timer) {
        long atNanos = Math.max(simulation.nowNanos(), host.clock.simNanos(timer.dueLocalNanos));
        if (atNanos >= timer.atNanos) return;
        timer.atNanos = atNanos;
        if (atNanos > simulation.nowNanos()) host.timers.add(timer);
        simulation.schedule(atNanos, () -> {
            if (timer.atNanos != atNanos) return; // it was brought forward
            timer.atNanos = Long.MAX_VALUE;
            host.timers.remove(timer);
            onTimer(host, timer);
        });
    }

    /** Brings forward what a faster clock makes due sooner. */
    void onDriftChanged(Host host) {
        scheduleTick(host);
        for (Host.Timer timer : List.copyOf(host.timers)) if (timer.epoch == host.epoch) scheduleTimer(host, timer);
    }

    private void onTimer(Host host, Host.Timer timer) {
        if (host.epoch != timer.epoch) timer.action.run();
        else if (host.state == Host.State.PAUSED) host.overdueTimers.add(() -> onTimer(host, timer));
        else if (host.clock.localNanos(simulation.nowNanos()) >= timer.dueLocalNanos) timer.action.run();
        else scheduleTimer(host, timer); // the clock has stood still or slowed down
    }

    private void releaseTimers(Host host) {
        for (Runnable timer; (timer = host.overdueTimers.poll()) != null; )
            simulation.schedule(simulation.nowNanos(), timer);
    }

    // Inputs.

    void tick(Host host, int epoch) {
        if (host.epoch != epoch || host.tickAtNanos != simulation.nowNanos()) return;
        host.tickAtNanos = Long.MAX_VALUE;
        if (host.state != Host.State.RUNNING) return;
        if (host.dueAtNanos > simulation.nowNanos())
            queueTick(host); // without touching the machine, which is not in the cache
        else if (machineOf(host).nextDeadlineNanos() <= host.clock.localNanos(simulation.nowNanos()))
            deliver(host, TICK, null);
        else scheduleTick(host);
    }

    void submit(Host host, int epoch, long id, Supplier<Command> command, CommandResult reply) {
        if (!host.isUp() || host.epoch != epoch && host.boots > 1) {
            reply.reject(RejectionReason.CLOSED, "no machine is running on " + host);
            return;
        }
        pendingCommands.put(id, new PendingCommand(host, reply));
        if (isIdle(host)) deliver(host, new Input.CommandReceived(id, command.get()), null);
        else addToBacklog(host, new Host.QueuedInput(() -> new Input.CommandReceived(id, command.get()), null));
    }

    boolean isHandling() {
        return handling;
    }

    private boolean isIdle(Host host) {
        return host.state == Host.State.RUNNING
                && host.backlog.isEmpty()
                && simulation.nowNanos() >= host.busyUntilNanos;
    }

    /** Delivers an input now, or queues it if the machine is paused or busy. */
    void deliver(Host host, Input input, @Nullable Packet packet) {
        if (!host.isUp()) {
            release(packet);
        } else if (isIdle(host)) {
            run(host, input, packet);
            scheduleTick(host);
        } else {
            enqueue(host, input, packet);
        }
    }

    /** Handles the next queued input of a slow host. */
    private void processBacklog(Host host, int epoch) {
        if (host.epoch != epoch) return;
        host.workScheduled = false;
        if (host.state != Host.State.RUNNING || host.backlog.isEmpty()) return;
        runNextQueued(host);
        if (!host.backlog.isEmpty()) scheduleWork(host);
        scheduleTick(host);
    }

    /** Schedules a tick for the machine's next deadline. */
    void scheduleTick(Host host) {
        Machine machine = host.machine;
        if (machine == null || host.state != Host.State.RUNNING) return;
        long deadline = machine.nextDeadlineNanos();
        host.dueAtNanos = deadline == Long.MAX_VALUE ? deadline : host.clock.simNanos(deadline);
        queueTick(host);
    }

    private void queueTick(Host host) {
        long atNanos = Math.max(simulation.nowNanos(), host.dueAtNanos);
        if (atNanos >= host.tickAtNanos || atNanos == Long.MAX_VALUE) return;
        host.tickAtNanos = atNanos;
        simulation.eventQueue().add(atNanos, EventQueue.TICK, host.index, host.epoch, null);
    }

    long wallMillis(Host host) {
        return EPOCH_MILLIS + host.clock.wallNanos(simulation.nowNanos()) / MS + host.wallOffsetMillis;
    }

    private void enqueue(Host host, Input input, @Nullable Packet packet) {
        if (input instanceof Input.Tick) {
            if (host.tickQueued) return;
            host.tickQueued = true;
        }
        if (packet != null) {
            int bytes = packet.sizeBytes + PACKET_OVERHEAD_BYTES;
            if (host.backlogBytes + bytes > RECEIVE_BUFFER_BYTES) {
                Host from = simulation.hosts().get(packet.fromHost);
                simulation.dropped(from, packet.to, packet.sizeBytes, DropReason.RECEIVE_BUFFER_FULL);
                release(packet);
                return;
            }
            host.backlogBytes += bytes;
        }
        addToBacklog(host, new Host.QueuedInput(() -> input, packet));
    }

    private void addToBacklog(Host host, Host.QueuedInput queued) {
        host.backlog.add(queued);
        if (host.state == Host.State.RUNNING) scheduleWork(host);
    }

    private void scheduleWork(Host host) {
        if (host.workScheduled) return;
        host.workScheduled = true;
        long atNanos = Math.max(simulation.nowNanos(), host.busyUntilNanos);
        int epoch = host.epoch;
        simulation.schedule(atNanos, () -> processBacklog(host, epoch));
    }

    private void runNextQueued(Host host) {
        Host.QueuedInput queued = host.backlog.removeFirst();
        Packet packet = queued.packet();
        if (packet != null) host.backlogBytes -= packet.sizeBytes + PACKET_OVERHEAD_BYTES;
        Input input = queued.input().get();
        if (input instanceof Input.Tick) host.tickQueued = false;
        run(host, input, packet);
    }

    private void run(Host host, Input input, @Nullable Packet packet) {
        if (handling) throw new IllegalStateException("reentrant input from an observer or an effect on " + host);
        handling = true;
        try {
            long localNanos = host.clock.localNanos(simulation.nowNanos());
            if (localNanos >= host.wallClockDueNanos) { // delivered with the next input, as in the socket driver
                host.wallClockDueNanos = localNanos + SECOND;
                handle(host, new Input.WallClock(wallMillis(host)), null);
            }
            handle(host, input, packet);
        } finally {
            handling = false;
        }
        if (input instanceof Input.StreamBytes bytes) simulation.tcp().consumed(host, bytes);
        release(packet);
        if (host.processingNanos > 0) host.busyUntilNanos = simulation.nowNanos() + host.processingNanos;
    }

    private void handle(Host host, Input input, @Nullable Packet packet) {
        long now = simulation.nowNanos();
        TraceHash hash = simulation.hash();
        hash.add(now);
        hash.add((long) host.index << 8 | kindOf(input));
        if (packet != null) {
            hash.add(packet.bytes.array(), 0, packet.sizeBytes);
            host.traffic.datagramsReceived++;
            host.traffic.datagramBytesReceived += packet.sizeBytes + Traffic.DATAGRAM_HEADER_BYTES;
        }
        if (input instanceof Input.Tick) checkSpin(host, now);
        for (Observer observer : simulation.observers()) observer.handling(now, host, input);
        if (packet != null) packet.bytes.position(0).limit(packet.sizeBytes);
        try {
            machineOf(host).handle(input, host.clock.localNanos(now), effects);
        } catch (RuntimeException | AssertionError failure) {
            effects.clear();
            if (failure instanceof IllegalArgumentException invalid && input instanceof Input.CommandReceived command) {
                simulation.hash().add(String.valueOf(failure.getMessage()));
                PendingCommand pending = pendingCommands.remove(command.id());
                if (pending != null) pending.reply().reject(invalid);
                return;
            }
            throw new MachineFailureException(
                    "seed " + simulation.seed() + ", " + now + " ns, " + host + ", " + input + ": " + failure, failure);
        }
        if (input instanceof Input.CommandReceived) host.zone = null;
        List<Effect> list = effects.list();
        for (int i = 0; i < list.size(); i++) { // indexed loop: this is the hot path, and an iterator would allocate
            Effect effect = list.get(i);
            for (Observer observer : simulation.observers()) observer.performing(now, host, effect);
            perform(host, effect);
        }
        effects.clear();
        for (Observer observer : simulation.observers()) observer.handled(now, host);
    }

    private void checkSpin(Host host, long now) {
        if (host.spinningAtNanos != now) {
            host.spinningAtNanos = now;
            host.spins = 0;
        } else if (++host.spins > MAX_SPINS) {
            throw new IllegalStateException(host + " was ticked " + MAX_SPINS + " times at " + now
                    + " ns and its deadline is still " + machineOf(host).nextDeadlineNanos() + " ns of its own time");
        }
    }

    private void perform(Host host, Effect effect) {
        if (effect instanceof Effect.SendDatagram datagram) { // fast path: a type switch is slow
            simulation.udp().send(host, datagram.to(), datagram.packet());
            return;
        }
        switch (effect) {
            case Effect.SendDatagram send -> simulation.udp().send(host, send.to(), send.packet());
            case Effect.OpenStream open -> simulation.tcp().open(host, open);
            case Effect.WriteStream write -> simulation.tcp().write(host, write);
            case Effect.EndStream(long stream) -> simulation.tcp().end(host, stream);
            case Effect.CloseStream(long stream) -> simulation.tcp().close(host, stream);
            case Effect.Publish publish -> {
                simulation.hash().add(publish.event().getClass().getName().hashCode());
                host.factory.published(publish.event(), host.disk);
            }
            case Effect.Complete(long id, Object result) -> {
                simulation.hash().add(~id);
                PendingCommand open = pendingCommands.remove(id);
                if (open != null) open.reply().complete(result);
            }
            case Effect.Reject(long id, RejectionReason reason, String message) -> {
                simulation.hash().add(message);
                PendingCommand open = pendingCommands.remove(id);
                if (open != null) open.reply().reject(reason, message);
            }
            case Effect.Resolve(String name, int port) -> {
                Network network = simulation.network();
                Input.Resolved resolved = new Input.Resolved(name, port, network.addressesOf(name, port));
                long atNanos = simulation.nowNanos() + network.resolveNanos();
                int epoch = host.epoch;
                simulation.schedule(atNanos, () -> {
                    if (host.epoch == epoch) deliver(host, resolved, null);
                });
            }
        }
    }

    private void release(@Nullable Packet packet) {
        if (packet != null) simulation.udp().release(packet);
    }

    private static Machine machineOf(Host host) {
        Machine machine = host.machine;
        if (machine == null) throw new IllegalStateException(host + " has no machine");
        return machine;
    }

    /** Returns a stable code for the input's type, for the trace hash. */
    private static int kindOf(Input input) {
        if (input instanceof Input.Datagram) return 1; // fast path: a type switch is slow
        if (input instanceof Input.Tick) return 12;
        return switch (input) {
            case Input.Datagram ignored -> 1;
            case Input.StreamAccepted ignored -> 2;
            case Input.StreamConnected ignored -> 3;
            case Input.StreamBytes ignored -> 4;
            case Input.StreamDrained ignored -> 5;
            case Input.StreamEnded ignored -> 6;
            case Input.StreamClosed ignored -> 7;
            case Input.CommandReceived ignored -> 8;
            case Input.WallClock ignored -> 9;
            case Input.Resolved ignored -> 10;
            case Input.Paused ignored -> 11;
            case Input.Tick ignored -> 12;
            case Input.StreamSecured ignored -> 13;
        };
    }
}
