package dev.grapevine.testkit.history;

/**
 * The part of an application that runs in every process of a history. One object serves all processes of one history.
 *
 * <pre>{@code
 * record Sold(long ticket) {}
 *
 * Workload tickets = instance -> {
 *     PNCounter sold = instance.node().state().counter("sold");
 *     instance.record(new Sold(sold.value()));
 *     sold.add(1);
 * };
 * }</pre>
 *
 * A history repeats exactly if its workloads take randomness and time only from the {@link Instance}. An exception from
 * any method violates the invariant {@code no-exception}.
 */
@FunctionalInterface
public interface Workload {
    /** Registers listeners and handlers on a process that is starting. It must not block. */
    default void start(Instance instance) {}

    /**
     * Makes one random operation, and may block. It is called four times a second on one process that is awake, ready or
     * not, and less often when no fault has begun or ended for 5 s.
     */
    void step(Instance instance);

    /** Records what a process shows. It is called twice a second on each one that is awake, and later less often. */
    default void sample(Instance instance) {}

    /**
     * Returns whether a process still lacks something that it must get eventually. The next faults then wait for as long as
     * that may take, since they would hide that it never comes.
     */
    default boolean isRecovering(Instance instance) {
        return false;
    }

    /** Makes calls just before a process is killed or closed, when they are most likely to be lost. It must not block. */
    default void beforeEnd(Instance instance) {}

    /** Records the final state of a survivor, when all faults and steps have ended and the cluster has settled. */
    default void finish(Instance instance) {}
}
