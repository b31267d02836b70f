package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The {@link Driver} for a machine on real sockets, run by an {@link Loop}. Thread-safe. */
public final class Host implements Driver {
    private final Loop loop;
    private final Runner runner;
    private final HostSettings settings;
    private final Counters counters;
    private final Address address;
    private final Signal signal;
    private final Yielding yielding = new Yielding(System::nanoTime, Thread::yield);
    private final AtomicInteger waitingCommands = new AtomicInteger();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final AtomicReference<@Nullable SharedLoops> lender = new AtomicReference<>();

    Host(Loop loop, Runner runner, HostSettings settings, Counters counters, Address address, Signal signal) {
        this.loop = loop;
        this.runner = runner;
        this.settings = settings;
        this.counters = counters;
        this.address = address;
        this.signal = signal;
    }

    @Override
    public Address address() {
        return address;
    }

    /** Returns the name from the settings. */
    public String name() {
        return settings.name;
    }

    /** Returns the {@link System#nanoTime} of the machine's time zero. */
    @Override
    public long startNanos() {
        return runner.startNanos();
    }

    @Override
    public long nowNanos() {
        return loop.nowNanos();
    }

    @Override
    public boolean isOverdue(long nanos) {
        return runner.dueNanos() < loop.nowNanos() - nanos;
    }

    @Override
    public Instant instant(long machineNanos) {
        return Instant.now().minusNanos(loop.nowNanos() - startNanos() - machineNanos);
    }

    @Override
    public <T> T read(Supplier<T> question) {
        if (closed.isDone() || loop.isLoopThread()) return question.get();
        CompletableFuture<T> answer = new CompletableFuture<>();
        boolean taken = submit(() -> {
            try {
                answer.complete(question.get()); // safe on the event loop: this future has no dependents
            } catch (Throwable fault) {
                answer.completeExceptionally(fault);
            }
        });
        if (!taken && isOpen()) throw turnedAway();
        if (!taken) {
            closed.join();
            return question.get(); // the machine no longer changes
        }
        try {
            return answer.join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof RuntimeException cause) throw cause;
            throw failed;
        }
    }

    @Override
    public boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        return signal.await(condition, timeout);
    }

    @Override
    public <T> CompletableFuture<T> adopt(CompletableFuture<T> outside) {
        return outside;
    }

    @Override
    public long count(Counter counter) {
        return counters.get(counter);
    }

    @Override
    public CompletableFuture<Object> command(Command command) {
        return command(command, Function.identity());
    }

    @Override
    public <T> CompletableFuture<T> command(Command command, Function<Object, T> conversion) {
        Answer<T> answer = new Answer<>(conversion, yielding::until);
        if (!submit(() -> runner.command(command, answer))) answer.completeExceptionally(turnedAway());
        return answer;
    }

    private RejectedExecutionException turnedAway() {
        return new RejectedExecutionException(settings.name
                + (isOpen()
                        ? ": " + settings.maxWaitingCommands + " commands wait already; let some be done first"
                        : " is closed"));
    }

    @Override
    public boolean post(Command command) {
        return submit(() -> runner.command(command, null));
    }

    private boolean isOpen() {
        return !closed.isDone() && loop.isOpen();
    }

    private boolean submit(Runnable task) {
        if (!isOpen()) return false;
        if (waitingCommands.incrementAndGet() > settings.maxWaitingCommands) {
            waitingCommands.decrementAndGet();
            counters.addFromAnyThread(Counter.COMMANDS_TURNED_AWAY, 1);
            return false;
        }
        return loop.run(() -> {
            waitingCommands.decrementAndGet();
            task.run();
        });
    }

    @Override
    public void disk(@Nullable IOException failed) {
        if (failed != null) counters.addFromAnyThread(Counter.DISK_FAILURES, 1);
        loop.submit(() -> runner.publish(RuntimeEvent.disk(failed)));
    }

    @Override
    public void open() {
        runner.mailbox().open();
    }

    @Override
    public <T> CompletableFuture<T> promise() {
        return new CompletableFuture<>();
    }

    @Override
    public Executor work() {
        return task -> Thread.ofVirtual().name(name() + "-work").start(() -> run(task));
    }

    @Override
    public Executor briefWork() {
        return task -> loop.brief(() -> run(task));
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (Throwable fault) {
            RuntimeLog.LOG.error("{}: a handler threw", name(), fault);
        }
    }

    @Override
    public CompletableFuture<Void> closed() {
        return closed; // not a copy, since each copy would leak until the driver closes
    }

    /**
     * Stops the machine without notifying peers and closes its sockets. Blocks until the ports are released, unless
     * called on the event loop. Events published earlier are still delivered.
     */
    @Override
    public void close() {
        loop.remove(this);
        if (!loop.isLoopThread()) closed.join();
        SharedLoops loops = lender.getAndSet(null);
        if (loops != null) loops.release(loop);
    }

    /** Makes {@link #close} release the event loop to its pool. */
    void releaseLoopTo(SharedLoops loops) {
        lender.set(loops);
    }

    Runner runner() {
        return runner;
    }

    void onClosed() {
        signal.end();
        closed.complete(null);
    }
}
