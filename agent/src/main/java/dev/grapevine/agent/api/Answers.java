package dev.grapevine.agent.api;

import dev.grapevine.agent.catalog.BlockingQueryIndex;
import dev.grapevine.agent.http.Response;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** The latest answer to each query, so that a change is rendered once however many clients wait for it. Thread-safe. */
final class Answers {
    private static final int MAX_QUERIES = 20_000; // twice the connections; beyond, an index may move without a change
    private static final long MAX_BYTES = Runtime.getRuntime().maxMemory() / 32; // beyond, a response is rendered again
    // Some answers change without notice: an order by round-trip time, or a key that came and went while the listener
    // was far behind.
    private static final Duration MAX_AGE = Duration.ofMinutes(1);

    /** Renders an answer. */
    interface Query {
        Rendered run() throws InterruptedException;
    }

    /**
     * The result of a query.
     *
     * @param context a digest of what is not in the response and must move the index all the same
     * @param index the index to use if that increases it; 0 for that of the resource
     */
    record Rendered(Response response, long context, long index) {
        Rendered(Response response) {
            this(response, 0, 0);
        }
    }

    /**
     * A result with its index.
     *
     * @param index moves only if the response or its context does
     * @param version the resource's index before the query ran
     * @param nanos the {@link System#nanoTime} before that
     */
    record Answer(Response response, long index, long version, long nanos) {}

    private static final class Entry {
        final ReentrantLock lock = new ReentrantLock(); // held while the query runs; guards writes of the rest
        long digest;
        volatile long index;
    }

    private final BlockingQueryIndex indexes;
    private final Duration maxAge;
    private final LinkedHashMap<Long, Entry> entries =
            new LinkedHashMap<>(16, 0.75f, true); // LRU; guarded by this, like the rest
    private final LinkedHashMap<Entry, Answer> cached = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;
    private long evictedIndex;

    Answers(BlockingQueryIndex indexes) {
        this(indexes, MAX_AGE);
    }

    Answers(BlockingQueryIndex indexes, Duration maxAge) {
        this.indexes = indexes;
        this.maxAge = maxAge;
    }

    /** Returns for how long an answer may be used if nothing tells of a change. */
    long maxAgeNanos() {
        return maxAge.toNanos();
    }

    /**
     * Returns the last answer if it is not older than {@code sinceNanos} nor than the resource's last change before this call.
     * Otherwise runs the query.
     *
     * @param id identifies the query with its parameters
     */
    Answer get(String resource, long id, long sinceNanos, Query query) throws InterruptedException {
        long calledNanos = System.nanoTime();
        Entry entry = entry(id);
        entry.lock.lockInterruptibly();
        try {
            long nanos = System.nanoTime();
            long version = indexes.index(resource);
            Answer last = cached(entry);
            if (last != null && last.nanos - (last.version == version ? sinceNanos : calledNanos) > 0) return last;
            Rendered rendered = query.run();
            long digest = Digest.of(rendered.response.body()) + rendered.response.status() + rendered.context;
            if (entry.index == 0 || digest != entry.digest)
                entry.index = rendered.index > entry.index ? rendered.index : indexes.indexAfter(resource, entry.index);
            entry.digest = digest;
            Answer answer = new Answer(rendered.response, entry.index, version, nanos);
            cache(entry, answer);
            return answer;
        } finally {
            entry.lock.unlock();
        }
    }

    /** Returns the highest index that a client may have from a query whose last answer is forgotten; 0 if none is. */
    synchronized long evictedIndex() {
        return evictedIndex;
    }

    private synchronized Entry entry(long id) {
        Entry entry = entries.computeIfAbsent(id, absent -> new Entry());
        if (entries.size() > MAX_QUERIES) {
            Entry evicted = entries.pollFirstEntry().getValue();
            evictedIndex = Math.max(evictedIndex, evicted.index);
            bytes -= size(cached.remove(evicted));
        }
        return entry;
    }

    private synchronized @Nullable Answer cached(Entry entry) {
        return cached.get(entry);
    }

    private synchronized void cache(Entry entry, Answer answer) {
        bytes += size(answer) - size(cached.put(entry, answer));
        while (bytes > MAX_BYTES && cached.size() > 1)
            bytes -= size(cached.pollFirstEntry().getValue());
    }

    private static int size(@Nullable Answer answer) {
        return answer == null ? 0 : answer.response.body().length;
    }
}
