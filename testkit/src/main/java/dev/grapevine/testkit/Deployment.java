package dev.grapevine.testkit;

import dev.grapevine.Grapevine;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * One instance of your application object per node, created when the node starts and again after each restart.
 *
 * @param <A> the application type
 */
public final class Deployment<A> {
    private final Function<? super Grapevine, ? extends A> factory;
    private final Map<Grapevine, A> running = new IdentityHashMap<>(); // never iterated

    Deployment(Function<? super Grapevine, ? extends A> factory) {
        this.factory = factory;
    }

    /**
     * Returns the instance on a node.
     *
     * @throws IllegalStateException if the node is closed or has crashed
     */
    public A on(Grapevine node) {
        A found = node.isClosed() ? null : running.get(node);
        if (found == null) throw new IllegalStateException("nothing runs on " + node.name());
        return found;
    }

    /** Drops the instance of a process that has ended, which would otherwise keep all its state in memory. */
    void forget(Grapevine node) {
        running.remove(node);
    }

    void start(Grapevine node) {
        running.put(node, factory.apply(node));
    }
}
