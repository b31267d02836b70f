package dev.grapevine.runtime;

import dev.grapevine.core.DeadlineHeap;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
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
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs any number of machines with one selector on one platform thread.
 *
 * <p>Each pass has these steps. The loop sleeps until a socket is ready, a deadline has passed or another thread has a
 * task. If this took much longer than expected, it informs the machines. Then it reads from the sockets, runs the tasks
 * after each socket, and at last ticks the machines that are due. In this order, a machine sees an answer that waited in a socket
 * before the timeout that the answer prevents.
 *
 * <p>Changes of threads take longer than most commands and answers. So while the loop sleeps, a thread that commands or
 * reads a machine runs it itself ({@link #run}). And between two passes, the loop's thread runs brief tasks of the
 * application ({@link #brief}). While work follows work closely, the loop does not sleep ({@link Polling}).
 */
public final class Loop implements AutoCloseable {
    /** The default length of a pause that machines are informed of. */
    public static final Duration DEFAULT_PAUSE = Duration.ofMillis(100);

    private static final long READ_BUDGET_NANOS = 20_000_000; // then timers get their turn
    private static final long TICK_BUDGET_NANOS = 10_000_000; // then the sockets get their turn
    private static final int MOST_PASSES_WITHOUT_TICKS = 8; // while packets wait

    private final String name;
    private final long pauseNanos;
    private final Selector selector;
    private volatile Thread thread;
    private final ByteBuffer received = ByteBuffer.allocate(Effects.BUFFER_BYTES);
    private final Effects effects = new Effects();
    private final NetAddresses addresses = new NetAddresses();
    private final DeadlineHeap<Ready> deadlines = new DeadlineHeap<>();
    private final Set<Host> hosts = new LinkedHashSet<>(); // guarded by turn
    private final ArrayDeque<Runnable> later = new ArrayDeque<>(); // guarded by turn
    private final ArrayDeque<SelectionKey> ready = new ArrayDeque<>(); // used only on the loop
    private final List<Host> closing = new ArrayList<>(); // guarded by turn
    private final ConcurrentLinkedQueue<Runnable> inbox = new ConcurrentLinkedQueue<>();
    private final ConcurrentHashMap<Class<?>, Object> shared = new ConcurrentHashMap<>();
    private final AtomicBoolean asleep = new AtomicBoolean();
    private final ReentrantLock turn = new ReentrantLock(); // held while machines run
    private final BriefTasks brief;
    private final Polling polling = new Polling(nowNanos());
    private final ArrayDeque<Runnable> answers = new ArrayDeque<>(); // used only on the loop
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final ExecutorService virtual = Executors.newVirtualThreadPerTaskExecutor();
    private final HostNames names;
    private volatile boolean open = true;
    private boolean more;
    private boolean reading;
    private int passesWithoutTicks;
    private long wakeNanos;
    private long enteredNanos;
    private long passStartNanos;
    private boolean woken;
    private long wokenNanos;
    private long lostNanos;
    private boolean selectorChanged;

    /** The attachment of a key: its handler, and whether the key is in the queue. */
    private static final class Attached {
        final Ready target;
        boolean queued;

        Attached(Ready target) {
            this.target = target;
        }
    }

    private Loop(String name, Duration pause) throws IOException {
        this.name = name;
        this.pauseNanos = pause.toNanos();
        this.selector = Selector.open();
        this.thread = Thread.ofPlatform().name(name).daemon(true).unstarted(this::run);
        this.names = new HostNames(name);
        this.brief = new BriefTasks(name, this::run);
    }

    /** Starts a loop that informs its machines of pauses longer than {@link #DEFAULT_PAUSE}. */
    public static Loop start(String name) throws IOException {
        return start(name, DEFAULT_PAUSE);
    }

    /**
     * Starts a loop on a new daemon thread.
     *
     * @param name of the thread
     * @param pause machines are informed if they ran later than requested by more than this; {@code > 0}
     * @throws IOException if the operating system provides no selector
     */
    public static Loop start(String name, Duration pause) throws IOException {
        if (pause.isNegative() || pause.isZero()) throw new IllegalArgumentException("pause must be positive");
        Loop loop = new Loop(name, pause);
        loop.thread.start();
        return loop;
    }

    /** Runs a machine without a {@link Tap}; see {@link #host(Machine, Sockets, HostSettings, Consumer, Tap)}. */
    public Host host(Machine machine, Sockets sockets, HostSettings settings, Consumer<? super Event> listener) {
        return host(machine, sockets, settings, listener, Tap.NONE);
    }

    /**
     * Runs a machine on {@code sockets}, which belong to the host from now on. The machine's time starts now.
     *
     * @param listener receives every event, in order, one at a time and never on the loop; may block and may call the
     *     host
     * @param tap observes the machine on the loop
     * @throws RejectedExecutionException if the loop is closed
     */
    public Host host(
            Machine machine, Sockets sockets, HostSettings settings, Consumer<? super Event> listener, Tap tap) {
        Counters counters = new Counters();
        Executor executor = settings.listeners == null ? virtual : settings.listeners;
        Mailbox mailbox = new Mailbox(this, settings, listener, executor, counters);
        Signal signal = new Signal();
        Runner runner = new Runner(this, machine, sockets, settings, counters, mailbox, tap, signal);
        Host host = new Host(this, runner, settings, counters, sockets.address(), signal);
        if (!submit(() -> add(host))) throw new RejectedExecutionException(name + " is closed");
        return host;
    }

    /**
     * An object that everything on this loop shares, for example a pool.
     *
     * @param maker creates it for the first caller. Use the object only on the loop
     */
    public <T> T shared(Class<T> type, Supplier<? extends T> maker) {
        return type.cast(shared.computeIfAbsent(type, none -> maker.get()));
    }

    private void add(Host host) {
        hosts.add(host);
        if (!open) {
            drop(host);
            return;
        }
        try {
            host.runner().start();
        } catch (IOException failed) {
            RuntimeLog.LOG.error("{}: cannot run {}", name, host.name(), failed);
            drop(host);
        }
    }

    /** Closes all hosts and ends the thread. */
    @Override
    public void close() {
        open = false;
        selector.wakeup();
        if (!isLoopThread()) ended.join();
    }

    boolean isOpen() {
        return open;
    }

    /** Whether this thread runs the machines at this moment. */
    boolean isLoopThread() {
        return turn.isHeldByCurrentThread();
    }

    /** Whether this thread is not the loop's own. */
    boolean isCaller() {
        return Thread.currentThread() != thread;
    }

    /** Runs a task at once on this thread if the loop sleeps, otherwise soon on the loop; see {@link #submit}. */
    boolean run(Runnable task) {
        if (!isCaller() && !isLoopThread()) return submit(task) && runTasks();
        if (!asleep.get() || isLoopThread() || !turn.tryLock()) return submit(task);
        try {
            // Earlier tasks and an overdue wakeup go first.
            if (!open || !inbox.isEmpty() || nowNanos() >= wakeNanos) return submit(task);
            task.run();
            for (int i = later.size(); i > 0; i--) later.remove().run();
            boolean isEarlier = selectorChanged || !later.isEmpty() || deadlines.nextDeadlineNanos() < wakeNanos;
            if (isEarlier) wake();
        } finally {
            turn.unlock();
        }
        return true;
    }

    /** Called by a brief task of the application, which would wait for its own thread otherwise. */
    private boolean runTasks() {
        turn.lock();
        try {
            if (!isCaller()) runTasks(Long.MAX_VALUE);
        } finally {
            turn.unlock();
        }
        return true;
    }

    /** Runs a task on the loop soon. Returns false if the loop is closed. Callable from any thread. */
    boolean submit(Runnable task) {
        if (!open) return false;
        inbox.add(task);
        // The loop may have ended since the first check and will not read its inbox again.
        if (!open && inbox.remove(task)) return false;
        wake();
        return true;
    }

    private void wake() {
        if (asleep.compareAndSet(true, false)) selector.wakeup();
    }

    void remove(Host host) {
        submit(() -> drop(host)); // a loop that ends drops all hosts itself
    }

    private void drop(Host host) {
        if (!hosts.remove(host)) return;
        host.runner().close();
        closing.add(host); // the port is free only after the selector has dropped the cancelled keys
    }

    void later(Runnable task) {
        later.add(task);
    }

    /** Completes a future on another thread, where dependent code may block. */
    void complete(Runnable completion) {
        virtual.execute(completion);
    }

    /**
     * Gives an answer to the application. While the loop reads, answers wait for the end of that step, since each thread
     * that wakes might take the loop's processor. Threads that only yield do not.
     */
    void answer(Runnable arrival) {
        if (reading && !Yielding.isAnybodyYielding()) answers.add(arrival);
        else arrival.run();
    }

    void resolve(Runner runner, String host, int port) {
        names.lookUp(
                runner.settings().name,
                host,
                port,
                found -> submit(() -> runner.give(new Input.Resolved(host, port, found))));
    }

    /** Runs a task of the application soon, on the loop's own thread if possible; see {@link BriefTasks}. */
    void brief(Runnable task) {
        if (brief.add(task)) wake();
        else virtual.execute(task);
    }

    SelectionKey register(SelectableChannel channel, int operations, Ready target) throws IOException {
        selectorChanged = true;
        return channel.register(selector, operations, new Attached(target));
    }

    /** Changes what a socket waits for. */
    void await(SelectionKey key, int operations) {
        if (key.interestOps() == operations) return;
        selectorChanged = true;
        key.interestOps(operations);
    }

    /** A socket has more than one batch waiting. */
    void moreIsWaiting() {
        more = true;
    }

    DeadlineHeap<Ready> deadlines() {
        return deadlines;
    }

    Effects effects() {
        return effects;
    }

    ByteBuffer received() {
        return received;
    }

    NetAddresses addresses() {
        return addresses;
    }

    long pauseNanos() {
        return pauseNanos;
    }

    /** Total lost time since the start. */
    long lostNanos() {
        return lostNanos;
    }

    long nowNanos() {
        return System.nanoTime();
    }

    long epochMillis() {
        return System.currentTimeMillis();
    }

    private void run() {
        turn.lock();
        if (isCaller()) brief.handOver(virtual); // a brief task has blocked the thread; those behind it may block too
        thread = Thread.currentThread();
        passStartNanos = nowNanos();
        try {
            while (open) {
                pass();
                if (!runBrief()) return;
            }
        } catch (IOException | RuntimeException | Error broken) {
            RuntimeLog.LOG.error("{}: the loop broke; its {} nodes stop", name, hosts.size(), broken);
        }
        open = false;
        try {
            shutDown();
        } finally {
            turn.unlock();
            ended.complete(null);
        }
    }

    /** Returns false if another thread has continued the loop meanwhile. */
    private boolean runBrief() {
        if (brief.isEmpty()) return true;
        wakeNanos = deadlines.nextDeadlineNanos();
        turn.unlock();
        if (!brief.run()) return false;
        turn.lock();
        return true;
    }

    private void pass() throws IOException {
        sleep();
        reading = true;
        try {
            read();
        } finally {
            reading = false;
            for (Runnable arrival; (arrival = answers.poll()) != null; ) arrival.run();
        }
        for (int i = later.size(); i > 0; i--) later.remove().run();
        runTasks(nowNanos() + READ_BUDGET_NANOS);
        // After a long pass the sockets hold new answers, which have to come before the timeouts that they prevent.
        boolean isLate = nowNanos() - wokenNanos > pauseNanos;
        if ((more || isLate) && ++passesWithoutTicks < MOST_PASSES_WITHOUT_TICKS) return;
        passesWithoutTicks = 0;
        tick();
    }

    private void sleep() throws IOException {
        woken = false;
        more = false;
        wakeNanos = deadlines.nextDeadlineNanos();
        enteredNanos = nowNanos();
        long waitMillis = waitMillis();
        boolean polls = waitMillis != 0 && polling.staysAwake(enteredNanos);
        if (polls) {
            waitMillis = 0;
        } else if (waitMillis != 0) {
            asleep.set(true);
            if (!inbox.isEmpty() || !brief.isEmpty()) waitMillis = 0;
        }
        selectorChanged = false;
        Thread.interrupted(); // the application may know this thread, and the selector would not sleep
        turn.unlock();
        try {
            if (polls || Yielding.isAnybodyYielding()) yieldProcessor();
            if (waitMillis == 0) selector.selectNow(this::onReady);
            else if (waitMillis < 0) selector.select(this::onReady);
            else selector.select(this::onReady, waitMillis);
            if (!woken) onWoken();
        } finally {
            turn.lock();
        }
        if (!ready.isEmpty() || !inbox.isEmpty()) polling.found();
        countLost();
        reportClosed();
    }

    @SuppressWarnings("ThreadPriorityCheck") // only speed depends on it
    private void yieldProcessor() {
        Thread.yield();
        polling.yielded(enteredNanos, nowNanos());
    }

    private void reportClosed() {
        for (Host host : closing) complete(host::onClosed);
        closing.clear();
    }

    /** How long to sleep; zero to only check the sockets, negative to sleep until something happens. */
    private long waitMillis() {
        if (!ready.isEmpty() || !later.isEmpty() || !closing.isEmpty() || !inbox.isEmpty() || !brief.isEmpty())
            return 0;
        if (wakeNanos == Long.MAX_VALUE) return -1;
        long nanos = wakeNanos - enteredNanos;
        return nanos <= 0 ? 0 : (nanos + 999_999) / 1_000_000; // rounded up, or the loop would spin before a deadline
    }

    private void onWoken() {
        woken = true;
        wokenNanos = nowNanos();
        asleep.set(false); // no wakeups are needed from here on
    }

    // Only queue the key. Reading a batch from each of a thousand sockets would delay timers too long.
    private void onReady(SelectionKey key) {
        if (!woken) onWoken();
        Attached attached = (Attached) key.attachment();
        if (attached.queued) return;
        attached.queued = true;
        ready.add(key);
    }

    /** Handles ready sockets in their order for a limited time. The others are next in the following pass. */
    private void read() {
        long until = nowNanos() + READ_BUDGET_NANOS;
        for (SelectionKey key; (key = ready.poll()) != null; ) {
            Attached attached = (Attached) key.attachment();
            attached.queued = false;
            if (key.isValid()) attached.target.ready(key.readyOps());
            runTasks(until); // a caller must not wait for all the other sockets
            if (nowNanos() >= until) break;
        }
        if (!ready.isEmpty()) more = true;
    }

    /** Runs the tasks of other threads for a limited time. The others are next in the following pass. */
    private void runTasks(long untilNanos) {
        for (Runnable task; !inbox.isEmpty() && nowNanos() < untilNanos && (task = inbox.poll()) != null; ) task.run();
    }

    /**
     * Adds up lost time: the duration of the last pass if it was long, and the delay of a wakeup after its deadline.
     * Requested sleep does not count. Each machine is informed when it next runs, since waking a thousand at once would
     * lose even more time.
     */
    private void countLost() {
        long lost = 0;
        if (enteredNanos - passStartNanos > pauseNanos) lost += enteredNanos - passStartNanos;
        if (wakeNanos != Long.MAX_VALUE) {
            long late = wokenNanos - Math.max(wakeNanos, enteredNanos);
            if (late > pauseNanos) lost += late;
        }
        passStartNanos = wokenNanos;
        lostNanos += lost;
    }

    private void tick() {
        long now = nowNanos();
        long until = now + TICK_BUDGET_NANOS;
        for (Ready due; now < until && (due = deadlines.peekDue(now)) != null; now = nowNanos()) due.due(now);
    }

    private void shutDown() {
        for (Host host : List.copyOf(hosts)) drop(host);
        try {
            if (selector.isOpen()) selector.selectNow();
            selector.close();
        } catch (IOException | ClosedSelectorException failed) {
            RuntimeLog.LOG.warn("{}: closing the selector", name, failed);
        }
        // Later tasks must still get an answer: each sees that its host is closed.
        for (Runnable task; (task = inbox.poll()) != null; ) task.run();
        for (Host host : closing) host.onClosed(); // here, so that hosts are closed when close() returns
        brief.close();
        brief.handOver(virtual);
        names.close();
        virtual.shutdown();
    }
}
