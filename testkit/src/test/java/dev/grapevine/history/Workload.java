package dev.grapevine.history;

/** The part of the simulated application that uses one feature. */
interface Workload {
    /** Registers listeners and handlers on a process that is starting. */
    void open(Instance instance);

    /** Makes one random call. */
    void step(Instance instance);

    /** Makes calls just before the process is killed or closed, when they are most likely to be lost. */
    default void beforeEnd(Instance instance) {}

    /** Makes a call on an old member while a new one catches up. */
    default void duringJoin(Instance instance) {}

    /** Records the final state. */
    default void finish(Instance instance) {}
}
