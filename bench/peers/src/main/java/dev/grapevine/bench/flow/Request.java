package dev.grapevine.bench.flow;

/** What the benchmark asks of a member's process. The arguments and the response are numbers. */
enum Request {
    /** Waits until the member sees this many members. */
    AWAIT_MEMBERS,
    LEAVE,
    /** See {@link Peer#suspicions}. */
    SUSPICIONS,
    /** See {@link Usage#ofThisProcess}. */
    USAGE,
    /** Returns the live heap in bytes. */
    HEAP,
    SUBSCRIBE,
    /** See {@link TopicWorkload#flood}. */
    FLOOD,
    /** See {@link TopicWorkload#pace}. */
    PACE,
    /** See {@link TopicWorkload#received}. */
    RECEIVED,
    /** See {@link TopicWorkload#takeLatencies}. */
    TAKE_LATENCIES,
    OPEN_MAP,
    /** See {@link StateWorkload#write}. */
    WRITE,
    /** See {@link StateWorkload#read}. */
    READ,
    /** See {@link Peer#entries}. */
    ENTRIES
}
