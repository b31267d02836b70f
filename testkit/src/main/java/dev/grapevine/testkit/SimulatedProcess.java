package dev.grapevine.testkit;

import dev.grapevine.Grapevine;
import dev.grapevine.sim.Host;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One process of an application that starts its node itself, as a framework does; see {@link SimulatedCluster#launch}. When it
 * ends, its threads stay where they are until the run is over. So no {@code finally} block runs, as after a real crash.
 */
public final class SimulatedProcess {
    private final int index;
    private final VirtualTime time;
    private final VirtualHost host;
    private final Function<Grapevine.Builder, Grapevine> starter;
    private final CompletableFuture<Grapevine> node = new CompletableFuture<>();
    private final List<Consumer<VirtualDriver>> beforeNode = new ArrayList<>();
    private final List<Runnable> exitActions = new ArrayList<>();
    private @Nullable VirtualDriver driver;
    private boolean hasExited;

    SimulatedProcess(int index, VirtualTime time, VirtualHost host, Function<Grapevine.Builder, Grapevine> starter) {
        this.index = index;
        this.time = time;
        this.host = host;
        this.starter = starter;
    }

    /** Runs the main method, and returns as soon as that has started the node and waits for something. */
    Grapevine run(Consumer<SimulatedProcess> main) {
        time.after(Duration.ZERO, null, "the start of node " + index, () -> {
            main.accept(this);
            if (!node.isDone()) throw new IllegalStateException("the application has not started its node");
        });
        time.await(node);
        return node.join();
    }

    /** Returns the index of its node in the cluster. */
    public int index() {
        return index;
    }

    /** Returns its host, which {@link SimulatedCluster#host} knows only once a node has run there. */
    public Host host() {
        return host.host();
    }

    /**
     * Starts the node, with the cluster's seeds. From here on, the calling code pauses and crashes with it.
     *
     * @throws IllegalStateException if this process has started one before
     */
    public Grapevine startNode(Grapevine.Builder builder) {
        if (driver != null) throw new IllegalStateException("a simulated process has only one node");
        Grapevine started = starter.apply(builder);
        VirtualDriver own = Objects.requireNonNull(host.driver());
        driver = own;
        own.freezeAtCrash();
        time.continueAs(own);
        beforeNode.forEach(action -> action.accept(own));
        beforeNode.clear();
        node.complete(started);
        return started;
    }

    /**
     * Schedules an action as code of this process: it does not run during a pause, and never after the end. It may wait, and an
     * exception fails the test. The delay passes on the host's clock, and begins no earlier than the node.
     */
    public void after(Duration delay, Runnable action) {
        time.check();
        if (driver != null) time.after(delay, driver, "a task on node " + index, action);
        else beforeNode.add(started -> after(delay, action));
    }

    /** Runs an action at the moment when this process ends, however it does. The action must not wait. */
    public void onExit(Runnable action) {
        if (hasExited) action.run();
        else exitActions.add(action);
    }

    /** Returns whether this process has crashed or exited. */
    public boolean hasExited() {
        return hasExited;
    }

    /** Ends this process, like {@code Runtime.halt}, but returns. Unless its node was closed before, the others see a crash. */
    public void exit() {
        if (hasExited) return;
        hasExited = true;
        if (driver != null) driver.markCrashed();
        exitActions.forEach(Runnable::run);
        if (node.isDone()) node.join().kill();
    }
}
