package dev.grapevine.testkit;

import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A cooperative scheduler that runs one thread at a time, which makes runs deterministic. A thread that blocks passes
 * control to a pool thread, which steps the simulation until some thread's wait ends. Callbacks run on that pool
 * thread, so a callback that does not block needs no context switch. Only waits for a condition cost time at each step;
 * a callback that sleeps or waits for a future costs none.
 */
final class VirtualTime {
    /** The timeout for the waits of the test that specify none. A callback may wait for ever. */
    private static final Duration DEFAULT_TIMEOUT = Duration.ofHours(1);

    /** How long the running thread may be blocked in real time. Nothing but a real disk has a reason to block it at all. */
    private static final Duration STUCK_TIMEOUT = Duration.ofSeconds(30);

    private static final ExecutorService THREADS = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            1,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            Thread.ofPlatform().name("virtual-time-", 0).daemon(true).factory());

    /** A process whose callbacks run here. */
    interface Process {
        /** Returns whether the process has crashed, after which none of its code runs. */
        boolean hasCrashed();

        /** Returns whether its waiting callbacks are unwound only at the end of the run, instead of at a crash. */
        default boolean freezesAtCrash() {
            return false;
        }

        /** Returns whether the process is paused, during which none of its code runs. */
        boolean isPaused();

        /** Runs an action after a delay on the clock of the process, but not during a pause. */
        void setTimer(Duration delay, Runnable action);
    }

    /** Owns the actions that the test schedules. */
    private record TestActions(Simulation simulation) implements Process {
        @Override
        public boolean hasCrashed() {
            return false;
        }

        @Override
        public boolean isPaused() {
            return false;
        }

        @Override
        public void setTimer(Duration delay, Runnable action) {
            simulation.at(deadlineNanos(simulation, delay), action);
        }
    }

    /** Unwinds the callbacks of a crashed process. */
    private static final class ProcessCrashed extends Error {
        private static final long serialVersionUID = 1;

        ProcessCrashed() {
            super("the process has crashed", null, false, false);
        }
    }

    /** Ends a wait whose method cannot throw {@link InterruptedException}. The thread stays interrupted. */
    static final class Interrupted extends IllegalStateException {
        private static final long serialVersionUID = 1;

        Interrupted(String message) {
            super(message);
        }
    }

    private static final class Wait {
        final long sequence;
        final BooleanSupplier condition;
        final boolean isPolled; // otherwise whatever can end it wakes it
        final @Nullable Process process;
        final Thread thread = Thread.currentThread();
        final Semaphore turn = new Semaphore(0);
        long untilNanos = Long.MAX_VALUE; // only for the test, since a process has a clock of its own
        boolean hasTimedOut;
        boolean isAwake;
        boolean isEvaluating;
        boolean isAbandoned;
        boolean holds;
        volatile boolean interrupted;

        /** Thrown to the waiter: the condition's exception, or {@link ProcessCrashed}. */
        @Nullable
        Throwable failure;

        Wait(long sequence, BooleanSupplier condition, boolean isPolled, @Nullable Process process) {
            this.sequence = sequence;
            this.condition = condition;
            this.isPolled = isPolled || process == null; // the test's wait also ends if a callback fails
            this.process = process;
        }
    }

    private final Simulation simulation;
    private final Process testActions;
    private final Set<Wait> waits = new LinkedHashSet<>();
    private final List<Wait> awake = new ArrayList<>(); // those to look at after the next step, oldest first
    private volatile Thread running = Thread.currentThread();
    private @Nullable Process currentProcess; // the process whose callback runs; null for the test
    private @Nullable Throwable failure; // thrown by a callback or machine; rethrown in the test
    private long nextSequence;
    private boolean closed;
    private final Thread testThread = Thread.currentThread();
    private volatile long callbacks; // written only by the running thread
    private volatile boolean isStuck;

    VirtualTime(Simulation simulation) {
        this.simulation = simulation;
        this.testActions = new TestActions(simulation);
    }

    /** Rejects calls from threads outside the simulation. */
    void check() {
        Thread caller = Thread.currentThread();
        if (caller != running)
            throw new IllegalStateException(
                    "the thread " + caller.getName() + " does not belong to the simulation, in which only the test and"
                            + " the callbacks of nodes run; for work of your own use a"
                            + " future's ...Async methods or cluster.after");
    }

    /** Advances virtual time. */
    void advance(Duration time) {
        block(newWait(() -> false, false), time);
    }

    /**
     * Advances virtual time until a condition holds. It is checked after every simulation step.
     *
     * @return false on timeout
     */
    boolean await(BooleanSupplier condition, Duration limit) {
        Wait wait = newWait(condition, true);
        return condition.getAsBoolean() || block(wait, limit);
    }

    /**
     * Advances virtual time until a future is done.
     *
     * @param limit null for none
     * @return false on timeout
     */
    @SuppressWarnings("FutureReturnValueIgnored") // waking does not throw
    boolean await(CompletableFuture<?> future, @Nullable Duration limit) {
        Wait wait = newWait(future::isDone, false);
        if (future.isDone()) return true;
        if (!wait.isPolled) future.whenComplete((result, error) -> wake(wait));
        return block(wait, limit);
    }

    /** Advances virtual time until a future is done. For the test itself, it throws after an hour. */
    void await(CompletableFuture<?> future) {
        if (!await(future, currentProcess == null ? DEFAULT_TIMEOUT : null))
            throw new IllegalStateException("timed out after an hour of virtual time");
    }

    private Wait newWait(BooleanSupplier condition, boolean isPolled) {
        check();
        return new Wait(nextSequence++, condition, isPolled, currentProcess);
    }

    private static long deadlineNanos(Simulation simulation, Duration delay) {
        long nowNanos = simulation.nowNanos();
        return nowNanos + Math.min(TimeUnit.NANOSECONDS.convert(delay), Long.MAX_VALUE - nowNanos);
    }

    private void setTimeout(Wait wait, Duration limit) {
        if (wait.process == null) {
            wait.untilNanos = deadlineNanos(simulation, limit);
            simulation.at(wait.untilNanos, () -> {}); // makes a step end exactly at the deadline
        } else {
            wait.process.setTimer(limit, () -> {
                wait.hasTimedOut = true;
                wake(wait);
            });
        }
    }

    private void wake(Wait wait) {
        if (wait.isAwake || !waits.contains(wait)) return;
        wait.isAwake = true;
        int index = awake.size();
        while (index > 0 && awake.get(index - 1).sequence > wait.sequence) index--;
        awake.add(index, wait);
    }

    private boolean block(Wait wait, @Nullable Duration limit) {
        if (isStuck) throw new IllegalStateException("the simulation is stuck");
        if (wait.process != null && (closed || (wait.process.hasCrashed() && !wait.process.freezesAtCrash())))
            throw new ProcessCrashed();
        if (limit != null) setTimeout(wait, limit);
        wait.interrupted = Thread.interrupted(); // before another thread steps, which would race with this one
        waits.add(wait);
        wake(wait);
        THREADS.execute(this::run);
        try {
            awaitTurn(wait);
        } catch (InterruptedException e) {
            wait.interrupted = true;
            wait.turn.acquireUninterruptibly();
        }
        running = Thread.currentThread();
        currentProcess = wait.process;
        if (wait.failure != null) throw VirtualTime.<RuntimeException>sneakyThrow(wait.failure);
        Throwable error = failure;
        if (error != null && currentProcess == null) {
            failure = null;
            throw VirtualTime.<RuntimeException>sneakyThrow(
                    error.fillInStackTrace()); // so that the stack trace points to the test
        }
        if (wait.interrupted) {
            Thread.currentThread().interrupt();
            throw new Interrupted("interrupted at " + Duration.ofNanos(simulation.nowNanos()) + " of virtual time");
        }
        return wait.holds;
    }

    /** The test's thread meanwhile looks out for a callback that waits in real time for code that cannot run before it. */
    private void awaitTurn(Wait wait) throws InterruptedException {
        if (!wait.thread.equals(testThread)) {
            wait.turn.acquire();
            return;
        }
        long seen = callbacks;
        for (long seconds = 0; !wait.turn.tryAcquire(1, TimeUnit.SECONDS); seen = callbacks) {
            Thread thread = running;
            Thread.State state = thread.getState();
            boolean isBlocked = callbacks == seen && (state == Thread.State.BLOCKED || state == Thread.State.WAITING);
            seconds = isBlocked ? seconds + 1 : 0;
            if (seconds < STUCK_TIMEOUT.toSeconds()) continue;
            isStuck = true;
            Throwable where = new Throwable("the blocked thread");
            where.setStackTrace(thread.getStackTrace());
            throw new AssertionError(
                    "the simulation is stuck: for " + seconds
                            + " s of real time a callback has been blocked on a lock or a"
                            + " future that is not a node's. Do not wait for the cluster while you hold a monitor, and use"
                            + " node.newFuture() or cluster.await",
                    where);
        }
    }

    boolean isStuck() {
        return isStuck;
    }

    /** Makes the rest of the running callback code of this process. */
    void continueAs(Process process) {
        check();
        currentProcess = process;
    }

    /** Runs a callback of a process, or of the test, after a delay. The callback may wait. */
    void after(Duration delay, @Nullable Process process, String description, Runnable callback) {
        Process owner = process == null ? testActions : process;
        owner.setTimer(delay, () -> call(owner, description, callback));
    }

    /** Like {@link #after}, for completing a future of a process. If others wait for that, it outlasts a crash. */
    void completeAfter(Duration delay, Process process, Runnable completion) {
        boolean isOwn = process.equals(currentProcess);
        process.setTimer(
                delay,
                () -> call(
                        isOwn || !process.hasCrashed() ? process : testActions,
                        "a dependent stage of a future",
                        completion));
    }

    /**
     * Returns an executor that runs tasks sequentially, at the current virtual time, on behalf of the current process. For the
     * test, it runs them on behalf of the future's owner, since the test also runs a node's code, such as its constructors.
     */
    Executor executor(Process owner) {
        Process process = currentProcess == null || currentProcess instanceof TestActions ? owner : currentProcess;
        return task -> after(Duration.ZERO, process, "an asynchronous task", task);
    }

    /** Ends a thread's wait at this point of the run. It would notice a real interrupt at any. */
    void interrupt(Thread thread) {
        for (Wait wait : waits) {
            if (wait.thread != thread) continue;
            wait.interrupted = true;
            wake(wait);
        }
    }

    /** Unwinds the waiting callbacks of a process. */
    void onCrash(Process process) {
        for (Wait wait : waits) if (process.equals(wait.process)) abandon(wait);
    }

    private void abandon(Wait wait) {
        wait.isAbandoned = true;
        wake(wait);
    }

    /** Unwinds all callbacks that are still waiting. */
    void close() {
        closed = true;
        waits.forEach(this::abandon);
        if (!waits.isEmpty()) advance(Duration.ZERO); // earlier waits end first
    }

    /** Runs a callback now. An exception from the callback fails the test. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread runs at a time
    private void call(Process process, String description, Runnable callback) {
        if (process.hasCrashed()) return;
        callbacks++;
        Process before = currentProcess;
        currentProcess = process;
        try {
            callback.run();
        } catch (ProcessCrashed crashed) {
            // its process crashed, so there is nothing to report
        } catch (Throwable error) {
            if (!Objects.requireNonNullElse(currentProcess, process).hasCrashed() && failure == null)
                failure = new AssertionError(description + " threw " + error, error);
        } finally {
            currentProcess = before;
            Thread.interrupted(); // it was meant for this callback, not for the next one on the thread
        }
    }

    // Steps the simulation until some thread's wait ends, and passes control to that thread.
    private void run() {
        running = Thread.currentThread();
        running.setContextClassLoader(testThread.getContextClassLoader()); // the thread may come from another test
        currentProcess = null;
        while (true) {
            Wait finished = firstFinished();
            if (finished != null) {
                waits.remove(finished);
                awake.remove(finished);
                finished.turn.release();
                return;
            }
            try {
                simulation.step();
            } catch (Throwable error) {
                failure = error;
            }
        }
    }

    private @Nullable Wait firstFinished() {
        for (int i = 0; i < awake.size(); ) { // by index, since a condition may itself wait and add an element
            Wait wait = awake.get(i);
            Process process = wait.process;
            if (wait.isEvaluating) {
                i++;
            } else if (process != null && process.hasCrashed() && !wait.isAbandoned) {
                putToSleep(wait);
            } else if (process != null && process.isPaused() && !wait.isAbandoned) {
                putToSleep(wait);
                process.setTimer(Duration.ZERO, () -> wake(wait));
            } else if (isFinished(wait)) {
                return wait;
            } else if (wait.isPolled) {
                i++;
            } else {
                putToSleep(wait);
            }
        }
        return null;
    }

    private void putToSleep(Wait wait) {
        wait.isAwake = false;
        awake.remove(wait);
    }

    private boolean isFinished(Wait wait) {
        if (wait.isAbandoned) wait.failure = new ProcessCrashed();
        if (wait.isAbandoned || wait.interrupted || wait.process == null && failure != null) return true;
        wait.isEvaluating = true;
        try {
            wait.holds = wait.condition.getAsBoolean();
        } catch (Throwable error) {
            wait.failure = error;
        } finally {
            wait.isEvaluating = false;
        }
        return wait.holds || wait.failure != null || wait.hasTimedOut || simulation.nowNanos() >= wait.untilNanos;
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // to throw a checked exception as it is
    private static <T extends Throwable> T sneakyThrow(Throwable failure) throws T {
        throw (T) failure;
    }
}
