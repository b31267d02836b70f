package dev.grapevine.runtime;

import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.internal.DeadlineHeap;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A single-threaded NIO event loop that runs any number of machines. Application code never runs on it: other threads
 * submit tasks, and results and events are handed to other threads.
 *
 * <p>Each pass selects, handles ready sockets and submitted tasks, and fires timers last, so that a machine sees an ack
 * that is already in a socket buffer before the timeout that it cancels. The loop also detects its own pauses (GC, CPU
 * starvation) and reports them to the machines.
 *
 * <p>The machines and sockets belong to the thread that has the <i>turn</i>, and "on the event loop" means on that thread. The
 * loop's own thread gives up the turn only while it sleeps. Another may then {@linkplain #runOrSubmit run a task} in its place.
 */
public final class EventLoop implements AutoCloseable {
    /** The default minimum length of a pause that is reported to machines. */
    public static final Duration DEFAULT_PAUSE = Duration.ofMillis(100);

    private static final long READ_BUDGET_NANOS = 20_000_000; // per pass, so that timers are not starved
    private static final long TICK_BUDGET_NANOS = 10_000_000; // per pass, so that sockets are not starved
    private static final long POLL_NANOS = 100_000; // how long a busy loop polls before it sleeps
    private static final long BUSY_NANOS = 500_000; // it is busy if its last wait was shorter, including the wakeup
    private static final int MAX_PASSES_WITHOUT_TICKS = 8; // while sockets have unread data

    final long pauseNanos;
    final ByteBuffer received = ByteBuffer.allocate(DriverSettings.MAX_READ_BYTES);
    final ByteBuffer outgoing = ByteBuffer.allocateDirect(DriverSettings.MAX_READ_BYTES);
    final Effects effects = new Effects();
    final NetAddresses addresses = new NetAddresses();
    final DeadlineHeap<LoopHandler> deadlines = new DeadlineHeap<>();

    private final String name;
    private final Selector selector;
    private final Thread thread;
    private final Set<SocketDriver> drivers = new LinkedHashSet<>();
    private final ArrayDeque<Runnable> deferred = new ArrayDeque<>();
    private final ArrayDeque<Connection> unwritten = new ArrayDeque<>();
    private final ArrayDeque<SelectionKey> ready = new ArrayDeque<>();
    private final List<Runnable> closing = new ArrayList<>();
    private final ConcurrentLinkedQueue<Runnable> inbox = new ConcurrentLinkedQueue<>();
    private final ConcurrentHashMap<Class<?>, Object> shared = new ConcurrentHashMap<>();
    private final ReentrantLock turn = new ReentrantLock();
    private final Consumer<SelectionKey> onReady = this::onReady;
    private final AtomicBoolean asleep = new AtomicBoolean();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final DnsResolver resolver;
    private volatile boolean open = true;
    private boolean socketsHaveMore;
    private int passesWithoutTicks;
    private long wakeNanos;
    private long enteredNanos;
    private long passStartNanos;
    private boolean woken;
    private boolean isBusy;

    private long wokenNanos;
    private long totalPauseNanos;

    /** The attachment of a selection key: its handler, and whether it is in the ready queue. */
    private static final class Attachment {
        final LoopHandler target;
        boolean queued;

        Attachment(LoopHandler target) {
            this.target = target;
        }
    }

    private EventLoop(String name, Duration pause) throws IOException {
        this.name = name;
        this.pauseNanos = pause.toNanos();
        this.selector = Selector.open();
        this.thread = SharedThreads.of(Thread.ofPlatform().name(name)).newThread(this::run);
        this.resolver = new DnsResolver(name);
    }

    /** Starts an event loop that reports pauses longer than {@link #DEFAULT_PAUSE}. */
    public static EventLoop start(String name) throws IOException {
        return start(name, DEFAULT_PAUSE);
    }

    /**
     * Starts an event loop on a new daemon thread.
     *
     * @param name of the thread
     * @param pause the minimum scheduling delay that is reported to machines as a pause, {@code > 0}
     * @throws IOException if no selector can be opened
     */
    public static EventLoop start(String name, Duration pause) throws IOException {
        if (pause.isNegative() || pause.isZero()) throw new IllegalArgumentException("pause must be positive");
        EventLoop loop = new EventLoop(name, pause);
        SharedThreads.onLoopStarted();
        try {
            loop.thread.start();
        } catch (OutOfMemoryError e) { // the process's limit of threads
            SharedThreads.onLoopEnded();
            throw e;
        }
        return loop;
    }

    /** Runs a machine without a {@link MachineObserver}; see {@link #start(Machine, Sockets, DriverSettings, Consumer, MachineObserver)}. */
    public SocketDriver start(
            Machine machine, Sockets sockets, DriverSettings settings, Consumer<? super Event> listener) {
        return start(machine, sockets, settings, listener, MachineObserver.NONE);
    }

    /**
     * Starts a machine on {@code sockets}, which the returned driver then owns. The machine's time zero is now.
     *
     * @param listener receives every event, in order, one at a time and never on the event loop; may block and may call
     *     the driver
     * @param observer observes the machine on the event loop
     * @throws RuntimeException the settings' rejection, if the event loop is closed
     */
    public SocketDriver start(
            Machine machine,
            Sockets sockets,
            DriverSettings settings,
            Consumer<? super Event> listener,
            MachineObserver observer) {
        MachineRunner runner = new MachineRunner(this, machine, sockets, settings, listener, observer);
        SocketDriver driver = new SocketDriver(runner, sockets.address());
        if (!submit(() -> add(driver))) throw settings.closed();
        return driver;
    }

    /**
     * Returns the instance of {@code type} shared by all machines on this event loop.
     *
     * @param factory creates it on first use; use the instance only on the event loop
     */
    public <T> T shared(Class<T> type, Supplier<? extends T> factory) {
        return type.cast(shared.computeIfAbsent(type, key -> factory.get()));
    }

    private void add(SocketDriver driver) {
        drivers.add(driver);
        if (!open) {
            drop(driver);
            return;
        }
        try {
            driver.runner.start();
        } catch (IOException e) {
            RuntimeLog.LOG.error("{}: failed to start {}", name, driver.name(), e);
            drop(driver);
        }
    }

    /** Stops all machines and terminates the thread. The last event loop of a process takes the {@link SharedThreads} with it. */
    @Override
    public void close() {
        open = false;
        selector.wakeup();
        if (isLoopThread()) return;
        ended.join();
        SharedThreads.awaitEnd();
    }

    boolean isOpen() {
        return open;
    }

    /** Returns whether the loop waits for work, and no thread has the turn. */
    boolean isAsleep() {
        return asleep.get() && !turn.isLocked();
    }

    /** Returns whether the calling thread has the turn. */
    boolean isLoopThread() {
        return turn.isHeldByCurrentThread();
    }

    /** Queues a task for the event loop. Returns false if it is closed. Thread-safe. */
    boolean submit(Runnable task) {
        if (!open) return false;
        inbox.add(task);
        // The loop may have terminated since the first check, and would never run the task.
        if (!open && inbox.remove(task)) return false;
        wake();
        return true;
    }

    /**
     * Like {@link #submit}, but if the loop is asleep, the calling thread runs the task and writes what that sends. This takes less
     * time than waking a thread. A loop that is awake is left to do it, since it can batch the writes.
     *
     * <p>An interrupt does no harm, because it closes only channels that block. A virtual thread never takes the turn, because
     * it could lose its carrier meanwhile, and get none for as long as the application's virtual threads compute.
     */
    boolean runOrSubmit(Runnable task) {
        if (!isAsleep() || Thread.currentThread().isVirtual() || !StackProbe.hasRoom() || !turn.tryLock())
            return submit(task);
        boolean maySleepOn = false;
        try {
            // Earlier tasks come first. And if a deadline has passed, the loop must find out whether it was paused.
            if (!open || !inbox.isEmpty() || System.nanoTime() >= wakeNanos) return submit(task);
            task.run();
            writeBatches();
            maySleepOn = !hasWork() && deadlines.nextDeadlineNanos() >= wakeNanos;
            return true;
        } finally {
            turn.unlock();
            if (!maySleepOn) wake();
        }
    }

    /** Ends the loop's sleep. A selector also needs this to notice that a key has changed. Thread-safe. */
    void wake() {
        if (asleep.compareAndSet(true, false)) selector.wakeup();
    }

    void remove(SocketDriver driver) {
        submit(() -> drop(driver)); // a terminating loop stops all machines itself
    }

    private void drop(SocketDriver driver) {
        if (!drivers.remove(driver)) return;
        driver.runner.close();
        afterSocketsClose(driver::onClosed);
    }

    /** A closed socket's port is free only after the selector has dropped its cancelled key. */
    void afterSocketsClose(Runnable task) {
        closing.add(task);
    }

    /** Writes the batch of a connection before the end of this pass. */
    void writeLater(Connection connection) {
        unwritten.add(connection);
    }

    void defer(Runnable task) {
        deferred.add(task);
    }

    void resolve(MachineRunner runner, String driver, int port) {
        resolver.resolve(
                runner.settings.name,
                driver,
                port,
                found -> submit(() -> runner.deliver(new Input.Resolved(driver, port, found))));
    }

    SelectionKey register(SelectableChannel channel, int operations, LoopHandler target) throws IOException {
        SelectionKey key = channel.register(selector, operations, new Attachment(target));
        wake();
        return key;
    }

    /** Notes that a socket still has unread data after its batch. */
    void noteUnreadData() {
        socketsHaveMore = true;
    }

    /** Returns the total pause time since the start. */
    long totalPauseNanos() {
        return totalPauseNanos;
    }

    private void run() {
        turn.lock();
        passStartNanos = System.nanoTime();
        try {
            while (open) pass();
        } catch (IOException | RuntimeException | Error e) {
            RuntimeLog.LOG.error("{}: event loop crashed, stopping its {} nodes", name, drivers.size(), e);
        }
        open = false;
        try {
            shutDown();
        } finally {
            SharedThreads.onLoopEnded();
            ended.complete(null);
        }
    }

    private void pass() throws IOException {
        select();
        read();
        runDeferred();

        runTasks(System.nanoTime() + READ_BUDGET_NANOS);
        // After a long pass, read the sockets again first: they may hold acks that cancel timeouts which are now due.
        boolean isLate = System.nanoTime() - wokenNanos > pauseNanos;
        if (!(socketsHaveMore || isLate) || ++passesWithoutTicks >= MAX_PASSES_WITHOUT_TICKS) {
            passesWithoutTicks = 0;
            tick();
        }
        writeBatches();
    }

    private void writeBatches() {
        for (Connection connection; (connection = unwritten.poll()) != null; ) connection.writeBatch();
        runDeferred(); // what the writes have to report, which would otherwise take another select
    }

    private void runDeferred() {
        for (int i = deferred.size(); i > 0; i--) deferred.remove().run();
    }

    private void select() throws IOException {
        woken = false;
        socketsHaveMore = false;
        wakeNanos = deadlines.nextDeadlineNanos();
        enteredNanos = System.nanoTime();
        if (isBusy) poll();
        if (!woken) sleep();
        isBusy = wokenNanos - enteredNanos < BUSY_NANOS;
        if (isBusy) AdaptiveYield.allowUntil(wokenNanos + BUSY_NANOS);
        detectPauses();
        reportClosed();
    }

    /** Looks for work for a moment without sleeping, which saves this thread's wakeup and a system call of the other's. */
    private void poll() throws IOException {
        while (!woken && waitMillis() != 0 && System.nanoTime() - enteredNanos < POLL_NANOS && AdaptiveYield.once())
            if (inbox.isEmpty()) selector.selectNow(onReady);
    }

    private void sleep() throws IOException {
        long waitMillis = waitMillis();
        if (waitMillis != 0) {
            asleep.set(true); // before the inbox is checked again, so that a concurrent submit wakes the selector
            waitMillis = waitMillis();
        }
        try {
            if (waitMillis == 0) selector.selectNow(onReady);
            else {
                turn.unlock();
                selector.select(onReady, Math.max(0, waitMillis));
            }
        } finally {
            if (!woken) onWoken();
        }
    }

    private void reportClosed() {
        for (Runnable task : closing) WorkerPool.SHARED.execute(task);
        closing.clear();
    }

    /** Returns the select timeout: zero for a non-blocking select, negative for none. */
    private long waitMillis() {
        if (!open) return 0; // polling may have consumed the wakeup of close()
        if (hasWork()) return 0;
        if (wakeNanos == Long.MAX_VALUE) return -1;
        long nanos = wakeNanos - enteredNanos;
        return nanos <= 0 ? 0 : (nanos + 999_999) / 1_000_000; // rounded up, or the loop would spin before a deadline
    }

    private boolean hasWork() {
        return !ready.isEmpty()
                || !deferred.isEmpty()
                || !unwritten.isEmpty()
                || !closing.isEmpty()
                || !inbox.isEmpty();
    }

    private void onWoken() {
        asleep.set(false); // no wakeups are needed from here on, and no other thread takes the turn
        if (!isLoopThread()) turn.lock();
        woken = true;
        wokenNanos = System.nanoTime();
    }

    // Only queues the key: reading from a thousand sockets here would delay timers too long.
    private void onReady(SelectionKey key) {
        if (!woken) onWoken();
        Attachment attachment = (Attachment) key.attachment();
        if (attachment.queued) return;
        attachment.queued = true;
        ready.add(key);
    }

    /** Handles ready sockets in FIFO order until the time budget is used up. */
    private void read() {
        long until = System.nanoTime() + READ_BUDGET_NANOS;
        for (SelectionKey key; (key = ready.poll()) != null; ) {
            Attachment attachment = (Attachment) key.attachment();
            attachment.queued = false;
            if (key.isValid()) attachment.target.onReady(key.readyOps());
            runTasks(until); // so that a command does not wait for all other sockets
            if (System.nanoTime() >= until) break;
        }
        if (!ready.isEmpty()) socketsHaveMore = true;
    }

    /** Runs the tasks that were submitted so far, until the deadline. A thread that keeps submitting must not starve the sockets. */
    private void runTasks(long untilNanos) {
        if (inbox.isEmpty()) return;
        int count = inbox.size();
        for (Runnable task; count-- > 0 && System.nanoTime() < untilNanos && (task = inbox.poll()) != null; )
            task.run();
    }

    /**
     * Accumulates pause time: an overly long pass, and a wakeup after its deadline. Each machine is told when it next
     * runs, since waking a thousand at once would cause another pause.
     */
    private void detectPauses() {
        long paused = 0;
        if (enteredNanos - passStartNanos > pauseNanos) paused += enteredNanos - passStartNanos;
        if (wakeNanos != Long.MAX_VALUE) {
            long late = wokenNanos - Math.max(wakeNanos, enteredNanos);
            if (late > pauseNanos) paused += late;
        }
        passStartNanos = wokenNanos;
        totalPauseNanos += paused;
    }

    private void tick() {
        long now = System.nanoTime();
        long until = now + TICK_BUDGET_NANOS;
        for (LoopHandler due; now < until && (due = deadlines.peekDue(now)) != null; now = System.nanoTime())
            due.onDeadline(now);
    }

    private void shutDown() {
        for (SocketDriver driver : List.copyOf(drivers)) drop(driver);
        try {
            if (selector.isOpen()) selector.selectNow();
            selector.close();
        } catch (IOException | ClosedSelectorException e) {
            RuntimeLog.LOG.warn("{}: failed to close the selector", name, e);
        }
        // Run the remaining tasks, so that their futures fail instead of hanging.
        for (Runnable task; (task = inbox.poll()) != null; ) task.run();
        for (Runnable task : closing) task.run(); // synchronously, so that all drivers are closed when close() returns

        resolver.close();
    }
}
