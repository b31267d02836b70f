package dev.grapevine.topic;

/**
 * A set of topics as a Bloom filter of 64 bits with two hash functions. Unlike a {@link TopicFilter} it is small enough for
 * every batch. With three topics it takes about 1 % of the others for one of them, and with ten 7 %.
 */
final class TopicSummary {
    static final long EMPTY = 0;
    static final long ALL = -1;

    private TopicSummary() {}

    /** Returns a summary with the topics of these runs added. */
    static long with(long summary, Runs runs) {
        for (Runs.Cursor run = runs.cursor(); summary != ALL && run.next(); ) summary |= of(run.bucket());
        return summary;
    }

    /** Returns the summary of the topics in one {@linkplain TopicFilter#bucket(String) bucket}. */
    static long of(int bucket) {
        return 1L << bucket % Long.SIZE | 1L << bucket / Long.SIZE % Long.SIZE;
    }

    static boolean mayContain(long summary, int bucket) {
        return (of(bucket) & ~summary) == 0;
    }

    static boolean mayContainAny(long summary, TopicFilter topics) {
        for (int bucket = 0; bucket < TopicFilter.BUCKETS; bucket++)
            if (topics.contains(bucket) && mayContain(summary, bucket)) return true;
        return false;
    }
}
