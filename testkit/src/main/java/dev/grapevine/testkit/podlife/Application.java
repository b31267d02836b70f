package dev.grapevine.testkit.podlife;

import dev.grapevine.Grapevine;
import java.util.List;
import java.util.random.RandomGenerator;

/** Code that runs in the pods of a {@link PodLife}. Its methods are called in virtual time, and should not block. */
@FunctionalInterface
public interface Application {
    /** Starts in a new process, before its node joins. */
    void start(Grapevine node);

    /** Handles a request. Every few seconds one ready pod gets one, also during faults. */
    default void work(Grapevine node, RandomGenerator random) {}

    /**
     * Checks the running pods after an event, twice a second while no requests arrive.
     *
     * @throws AssertionError until all is well. That fails the run if it lasts for 30 s
     */
    default void verify(List<Grapevine> nodes) {}
}
