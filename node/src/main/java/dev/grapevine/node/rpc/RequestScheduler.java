package dev.grapevine.node.rpc;

import dev.grapevine.rpc.RequestReceived;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Decides when the requests to one RPC handler start, and which are shed. Those with the same key run one at a time, in the
 * order of their arrival. Others run in parallel up to a {@link ConcurrencyLimit}, beyond which their senders take turns.
 * Each {@link RequestDepth} has its own queues and limit. A request whose turn has come there still waits for those of other
 * depths with its key, unless they may be waiting for it.
 *
 * <p>A request's <i>slack</i> is its timeout less the usual service time. It is shed on arrival if it is expected to wait for
 * more than half of that, and at its turn if it has waited for two thirds. So the handler works only on requests whose
 * senders will still be there for the response. Thread-safe.
 */
final class RequestScheduler {
    /** One request. After it was started, it must be told {@link #onReturned} and then {@link #onEnded}. */
    final class Task {
        final RequestReceived request;
        private final Level level;
        private final long sequence = ++arrivals;
        private final long arrivalNanos = clock.getAsLong();
        private long startNanos;
        private int concurrency;
        private boolean isHandled; // it no longer waits for another depth
        private boolean hasSent;

        private Task(RequestReceived request, Level level) {
            this.request = request;
            this.level = level;
        }

        /** Notes that its handler sends a request, and so may wait for a deeper one with the same key. */
        void onSend() {
            if (request.key().isEmpty()) return;
            synchronized (RequestScheduler.this) {
                hasSent = true;
                handleWaiting(request.key());
            }
            runStarted();
        }

        private boolean delays(Task other) {
            return isHandled && !(hasSent && request.depth() < other.request.depth());
        }

        /** Notes that it no longer has a thread. */
        void onReturned() {
            synchronized (RequestScheduler.this) {
                level.threads--;
                level.startReady();
            }
            runStarted();
        }

        /** @param wasHandled false if the handler was not called, so that its time says nothing */
        void onEnded(boolean wasHandled) {
            synchronized (RequestScheduler.this) {
                if (wasHandled)
                    limit.record(serviceNanos(), timeoutNanos(), concurrency, concurrency == 1 && level.running == 1);
                if (byKey.get(request.key()) instanceof List<Task> sameKey) {
                    sameKey.remove(this);
                    handleWaiting(request.key());
                }
                level.end(this);
                if (level.running == 0) levels.remove(request.depth());
            }
            runStarted();
        }

        private long serviceNanos() {
            long now = clock.getAsLong();
            // One that is given up at its deadline would have taken longer than it has run.
            return Math.max(now - startNanos, now >= request.deadlineNanos() ? timeoutNanos() : 0);
        }

        private long timeoutNanos() {
            return request.deadlineNanos() - arrivalNanos;
        }

        private long slackNanos() {
            return timeoutNanos() - limit.serviceNanos();
        }
    }

    private static final Comparator<Task> BY_ARRIVAL = Comparator.comparingLong(task -> task.sequence);

    private final ConcurrencyLimit limit;
    private final LongSupplier clock;
    private final Consumer<Task> onStart;
    private final Consumer<RequestReceived> onShed;
    private final Map<Integer, Level> levels = new HashMap<>(); // by depth, while it has requests
    private final Map<String, List<Task>> byKey = new HashMap<>(); // whose turn has come, at most one for each depth
    private final Queue<Task> started = new ConcurrentLinkedQueue<>(); // not yet passed to onStart
    private long arrivals;

    /** {@code onStart} and {@code onShed} may be called on the event loop, so they must neither block nor call application code. */
    RequestScheduler(
            ConcurrencyLimit limit, LongSupplier clock, Consumer<Task> onStart, Consumer<RequestReceived> onShed) {
        this.limit = limit;
        this.clock = clock;
        this.onStart = onStart;
        this.onShed = onShed;
    }

    /** Starts, queues or sheds a request. */
    void add(RequestReceived request) {
        synchronized (this) {
            Level level = levels.computeIfAbsent(request.depth(), depth -> new Level());
            if (!level.admit(new Task(request, level))) onShed.accept(request);
        }
        runStarted();
    }

    private void handleWaiting(String key) {
        List<Task> sameKey = byKey.getOrDefault(key, List.of());
        if (sameKey.isEmpty()) byKey.remove(key);
        for (Task task : sameKey)
            if (!task.isHandled && (sameKey.size() == 1 || sameKey.stream().noneMatch(other -> other.delays(task))))
                handle(task);
    }

    private void handle(Task task) {
        task.isHandled = true;
        task.startNanos = clock.getAsLong();
        started.add(task);
    }

    // Outside the lock, which the thread that this wakes needs next.
    private void runStarted() {
        for (Task task; (task = started.poll()) != null; ) onStart.accept(task);
    }

    /** The requests of one depth. */
    private final class Level {
        // For each key that has a ready or running request, those behind it.
        private final Map<String, Queue<Task>> behindKey = new HashMap<>();
        // The requests that wait only for the limit, by sender, in the order of the senders' turns.
        private final LinkedHashMap<String, Queue<Task>> ready = new LinkedHashMap<>();
        private final Map<String, Integer> runningBySender = new HashMap<>();
        private int running;
        private int threads;

        boolean admit(Task task) {
            String key = task.request.key();
            Queue<Task> sameKey = behindKey.get(key);
            if (sameKey != null) return canWait(task, sameKey, limit.serviceNanos()) && sameKey.add(task);

            String sender = task.request.sender();
            Queue<Task> sameSender = ready.get(sender);
            if (sameSender != null && !canWait(task, sameSender, limit.serviceNanos() / running * ready.size()))
                return false;
            if (!key.isEmpty()) behindKey.put(key, new ArrayDeque<>(0));
            boolean isSenderIdle = sameSender == null && !runningBySender.containsKey(sender);
            if (limit.allows(running, threads) || isSenderIdle && limit.allowsFromReserve(running, threads))
                start(task);
            else makeReady(task);
            return true;
        }

        /** @param turnNanos the expected time between two starts from this queue */
        private boolean canWait(Task task, Queue<Task> ahead, long turnNanos) {
            if (ahead.isEmpty()) return true;
            long allowedNanos = task.slackNanos() / 2;
            long standingNanos = task.arrivalNanos - ahead.element().arrivalNanos;
            // As in CoDel, only a standing queue counts: after a GC pause the service time is far off for a moment.
            if (standingNanos < allowedNanos / 4) return true;
            return Math.max(standingNanos, (ahead.size() + 1) * turnNanos) <= allowedNanos;
        }

        private void makeReady(Task task) {
            ready.computeIfAbsent(task.request.sender(), sender -> new PriorityQueue<>(BY_ARRIVAL))
                    .add(task);
        }

        void startReady() {
            while (!ready.isEmpty() && limit.allows(running, threads)) {
                Queue<Task> queue = ready.firstEntry().getValue();
                Task task = queue.remove();
                if (queue.isEmpty()) ready.pollFirstEntry();
                if (clock.getAsLong() - task.arrivalNanos > task.slackNanos() * 2 / 3) {
                    onShed.accept(task.request);
                    releaseKey(task);
                } else {
                    if (!queue.isEmpty()) ready.putLast(task.request.sender(), queue);
                    start(task);
                }
            }
        }

        private void start(Task task) {
            task.concurrency = ++running;
            threads++;
            runningBySender.merge(task.request.sender(), 1, Integer::sum);
            String key = task.request.key();
            if (key.isEmpty()) handle(task);
            else {
                byKey.computeIfAbsent(key, absent -> new ArrayList<>(1)).add(task);
                handleWaiting(key);
            }
        }

        void end(Task task) {
            running--;
            runningBySender.computeIfPresent(task.request.sender(), (sender, count) -> count == 1 ? null : count - 1);
            releaseKey(task);
            startReady();
        }

        private void releaseKey(Task task) {
            Queue<Task> sameKey = behindKey.get(task.request.key());
            if (sameKey == null) return;
            if (sameKey.isEmpty()) behindKey.remove(task.request.key());
            else makeReady(sameKey.remove());
        }
    }
}
