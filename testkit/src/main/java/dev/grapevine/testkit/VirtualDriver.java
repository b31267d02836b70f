package dev.grapevine.testkit;

import dev.grapevine.RejectedException;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.Counter;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.MachineObserver;
import dev.grapevine.runtime.RuntimeEvent;
import dev.grapevine.runtime.TracedFuture;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.Traffic;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the machine of one process in a simulation. */
final class VirtualDriver implements Driver, VirtualTime.Process {
    private static final Duration NEVER = Duration.ofDays(36_500); // short enough not to overflow

    private final Simulation simulation;
    private final VirtualTime time;
    private final Host host;
    private final String name;
    private final Machine machine;
    private final MachineObserver observer;
    private final boolean simulatesDisk;
    private final long startNanos;
    private final Queue<Event> external = new ConcurrentLinkedQueue<>();
    private final Collection<CompletableFuture<Object>> pending = new LinkedHashSet<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private TracedFuture.Contexts contexts = TracedFuture.Contexts.NONE;
    private boolean crashed;
    private boolean freezesAtCrash;
    private boolean stopped; // set before pending futures fail, since their dependent stages may send commands

    VirtualDriver(
            Simulation simulation,
            VirtualTime time,
            Host host,
            String name,
            Machine machine,
            MachineObserver observer,
            boolean simulatesDisk) {
        this.simulatesDisk = simulatesDisk;
        this.simulation = simulation;
        this.time = time;
        this.host = host;
        this.name = name;
        this.machine = machine;
        this.observer = observer;
        this.startNanos = simulation.nowNanos();
    }

    Machine machine() {
        return machine;
    }

    @Override
    public Address address() {
        return host.address();
    }

    @Override
    public long startNanos() {
        return startNanos;
    }

    @Override
    public long nowNanos() {
        return simulation.nowNanos();
    }

    @Override
    public long machineNanos() {
        return simulation.machineNanos(host);
    }

    @Override
    public long epochMillis() {
        return simulation.epochMillis(host);
    }

    @Override
    public Instant instant(long machineNanos) {
        long ageNanos = simulation.nowNanos() - startNanos - machineNanos;
        return Instant.ofEpochMilli(simulation.epochMillis(host)).minusNanos(ageNanos);
    }

    /** Counts packets only, including those of earlier processes on the host. */
    @Override
    public long count(Counter counter) {
        Traffic traffic = host.traffic();
        return switch (counter) {
            case UDP_PACKETS_OUT -> traffic.datagramsSent();
            case UDP_PACKETS_IN -> traffic.datagramsReceived();
            case UDP_BYTES_OUT ->
                traffic.bytesSent()
                        - traffic.streamBytesSent()
                        - traffic.datagramsSent() * Traffic.DATAGRAM_HEADER_BYTES;
            case TCP_CONNECTIONS_OPENED -> traffic.streamsOpened();
            case TCP_BYTES_OUT -> traffic.streamBytesSent();
            default -> 0;
        };
    }

    @Override
    public CompletableFuture<Object> command(Command command) {
        return commandLazily(() -> command);
    }

    @Override
    public CompletableFuture<Object> commandLazily(Supplier<Command> command) {

        time.check();
        CompletableFuture<Object> future = promise();
        if (stopped) {
            future.completeExceptionally(closedError());
            return future;
        }
        pending.add(future);

        // Deferred, since dependent stages may send commands while the machine is still handling this one.
        run(
                command,
                reply -> time.after(
                        Duration.ZERO, this, "a dependent stage of a future", () -> complete(future, reply)));
        return future;
    }

    private void complete(CompletableFuture<Object> future, CommandResult reply) {
        pending.remove(future);
        if (outcome(reply) instanceof Throwable error) future.completeExceptionally(error);
        else future.complete(reply.result());
    }

    @Override
    public <T> CompletableFuture<T> acknowledge(T result) {
        CompletableFuture<Object> future = promise();
        pending.add(future);
        time.after(Duration.ZERO, this, "a dependent stage of a future", () -> {
            pending.remove(future);
            future.complete(true);
        });
        return future.thenApply(done -> result);
    }

    private RejectedException closedError() {
        return new RejectedException(RejectionReason.CLOSED, name + " is closed");
    }

    private static Object outcome(CommandResult reply) {
        RejectionReason rejection = reply.rejectionReason();
        if (rejection == null) return reply.result();
        IllegalArgumentException invalid = reply.invalidArgument();
        return invalid == null ? new RejectedException(rejection, String.valueOf(reply.rejectionMessage())) : invalid;
    }

    @Override
    public void submit(Supplier<Command> command, Consumer<Object> onDone) {
        time.check();
        if (stopped) {
            onDone.accept(closedError());
            return;
        }
        CompletableFuture<Object> future = new CompletableFuture<>();
        future.whenComplete((result, error) -> onDone.accept(error == null ? result : error));
        pending.add(future);
        run(command, reply -> complete(future, reply));
    }

    private void run(Supplier<Command> command, Consumer<CommandResult> onDone) {
        long atNanos = machineNanos();
        List<Command> built = new ArrayList<>(1); // stays empty if the host is down
        CommandResult reply = simulation.commandLazily(host, () -> {
            built.add(command.get());
            return built.getFirst();
        });
        reply.whenDone(() -> {
            built.forEach(done -> observer.onOutcome(done, outcome(reply), atNanos));
            onDone.accept(reply);
        });
    }

    @Override
    public <T> T read(Supplier<T> reader) {
        time.check();
        return reader.get();
    }

    @Override
    public void deliverCommands() {
        simulation.deliverCommands(host);
    }

    @Override
    public void checkCaller() {
        time.check();
    }

    @Override
    public boolean await(BooleanSupplier condition, Duration timeout) {
        boolean[] held = new boolean[1];
        time.await(() -> (held[0] = condition.getAsBoolean()) || closed.isDone(), timeout);
        return held[0];
    }

    @Override
    public <T> T join(CompletableFuture<T> future) {
        time.await(future);
        return future.join();
    }

    /** With real files, this freezes virtual time until the future completes, so that the run does not depend on them. */
    @Override
    public <T> CompletableFuture<T> adopt(CompletableFuture<T> external) {
        time.check();
        CompletableFuture<T> wrapped = promise();
        CompletableFuture<?> passed = external.handle((result, error) -> {
            Runnable completion = () -> {
                if (error == null) wrapped.complete(result);
                else wrapped.completeExceptionally(error);
            };
            // The log completes it in the middle of its work, where no dependent stage may wait.
            if (simulatesDisk) time.completeAfter(Duration.ZERO, this, completion);
            else completion.run();
            return true;
        });
        if (!simulatesDisk) passed.join();
        return wrapped;
    }

    /** With real files, a thread outside virtual time calls this. The event follows the machine's next input. */
    @Override
    public void reportDiskError(@Nullable IOException error) {
        external.add(RuntimeEvent.disk(error));
    }

    @Override
    public Executor listenerExecutor() {
        return task -> time.after(Duration.ZERO, this, "a listener of " + name, task);
    }

    @Override
    public void propagate(TracedFuture.Contexts source) {
        contexts = source;
    }

    @Override
    public <T> CompletableFuture<T> promise() {
        return new VirtualFuture<>(time, this, contexts, false);
    }

    @Override
    public <T> CompletableFuture<T> resourcePromise() {
        return new VirtualFuture<>(time, this, contexts, true);
    }

    @Override
    public Executor executor() {
        return task -> time.after(Duration.ZERO, this, "a handler of " + name, task);
    }

    @Override
    public void interrupt(Thread thread) {
        time.interrupt(thread);
    }

    @Override
    public CompletableFuture<Void> closed() {
        return closed;
    }

    /** Stops the process like {@code kill -9}. Events published earlier are still delivered. */
    @Override
    @SuppressWarnings("ReferenceEquality") // the host may run a later process
    public void close() {
        if (stopped) return;
        stopped = true;
        if (host.machine() == machine) simulation.crash(host);
        for (CompletableFuture<Object> future : List.copyOf(pending)) future.completeExceptionally(closedError());
        pending.clear();
        closed.complete(null);
    }

    /** Marks the process as crashed: its callbacks neither start nor resume. */
    void markCrashed() {
        crashed = true;
        if (!freezesAtCrash) time.onCrash(this);
    }

    void freezeAtCrash() {
        freezesAtCrash = true;
    }

    @Override
    public boolean freezesAtCrash() {
        return freezesAtCrash;
    }

    @Override
    public boolean isPaused() {
        return !stopped && host.state() == Host.State.PAUSED;
    }

    @Override
    public void setTimer(Duration delay, Runnable action) {
        if (!stopped) simulation.after(host, delay, action);
        else simulation.after(delay.compareTo(NEVER) < 0 ? delay : NEVER, action); // the host may run a later process
    }

    @Override
    public boolean hasCrashed() {
        return crashed;
    }

    // Called while the machine is handling an input.

    void published(Event event) {
        observer.wants(event);
    }

    void handled() {
        for (Event event; (event = external.poll()) != null; ) published(event);
        observer.afterInput();
    }
}
