package dev.grapevine.node;

import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.health.MachineHealth;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.logging.EventLogger;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.runtime.MachineObserver;
import dev.grapevine.stack.NodeEvent.ManagementRequested;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.state.StateEvent;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.topic.TopicEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes a machine's events to the store, the log, the library's own handlers and the listeners, and publishes the membership version
 * and live count for lock-free reads by other threads.
 */
final class EventRouter implements MachineObserver {
    private final NodeMachine machine;
    private final ListenerRegistry listeners;
    private final MachineHealth health;
    private final Consumer<? super Event> store;
    private final @Nullable EventLogger logger;
    private final List<Event> early = new ArrayList<>(); // buffered until the internal handler is set; guarded by this
    private @Nullable Consumer<? super Event> internalHandler; // guarded by this
    private volatile Runnable onJoinOrFailure = () -> {};
    private volatile Consumer<StateEvent.Changed> onStateChanged = change -> {};
    private volatile @Nullable FailingOperations operations;
    private volatile long version;
    private volatile int live;
    private volatile long generation;
    private boolean hasMembershipChanged; // since the last afterInput; used on the event loop only

    /** @param store receives all events but changes and messages synchronously on the event loop, even without listeners */
    EventRouter(
            NodeMachine machine,
            ListenerRegistry listeners,
            MachineHealth health,
            Consumer<? super Event> store,
            @Nullable EventLogger logger) {
        this.machine = machine;
        this.listeners = listeners;
        this.health = health;
        this.store = store;
        this.logger = logger;
        this.version = machine.membership().version();
        this.live = machine.membership().liveMembers();
        this.generation = machine.membership().self().generation();
    }

    /**
     * Sets the handler for events that must not queue behind application listeners: RPC requests, inspection requests
     * and ring events. It is called on the event loop and must not block.
     */
    synchronized void setInternalHandler(Consumer<? super Event> handler) {
        internalHandler = handler;
        early.forEach(handler);
        early.clear();
    }

    /** Sets a handler that is called on the event loop and must not block. */
    void onJoinOrFailure(Runnable handler) {
        onJoinOrFailure = handler;
    }

    /** Sets a handler that is called on the event loop and must not block. */
    void onStateChanged(Consumer<StateEvent.Changed> handler) {
        onStateChanged = handler;
    }

    void reportOutcomesTo(FailingOperations operations) {
        this.operations = operations;
    }

    @Override
    public void onOutcome(Command command, Object outcome, long startNanos) {
        if (command instanceof MemberCommand.Join) health.onJoin();
        FailingOperations watched = operations;
        if (watched != null) watched.onOutcome(command, outcome, startNanos);
    }

    private synchronized void routeInternally(Event event) {
        if (internalHandler == null) early.add(event);
        else internalHandler.accept(event);
    }

    @Override
    public boolean wants(Event event) {
        if (event instanceof StateEvent.Changed change) onStateChanged.accept(change);
        // There is one of these per write, or with many topics per message, and only listeners need them.
        if (event instanceof StateEvent.Changed || event instanceof TopicEvent.Delivered) listeners.publish(event);
        else route(event);
        return false; // each listener has its own queue
    }

    private void route(Event event) {
        // First, or a quick listener would read a member list that is older than its event.
        if (event instanceof MemberChanged) publishMembership();
        if (event instanceof MemberChanged change
                && (change.kind() == Kind.JOINED || change.kind() == Kind.RETURNED || change.kind() == Kind.FAILED))
            onJoinOrFailure.run();
        store.accept(event);
        health.onEvent(event);
        if (event instanceof MemberChanged change && operations instanceof FailingOperations watched)
            watched.onMemberChanged(change);
        if (logger != null) logger.onEvent(event);
        boolean isInternal =
                event instanceof RequestReceived || event instanceof ManagementRequested || event instanceof RingEvent;
        if (isInternal) routeInternally(event);
        else listeners.publish(event);
    }

    @Override
    public void beforeCompletion() {
        publishMembership(); // or a quick caller would read a member list without its own change
    }

    @Override
    public boolean afterInput() {
        long current = machine.membership().self().generation();
        if (current != generation) generation = current;
        health.afterInput();
        if (logger != null) {
            logger.onPaths(health.blockedPaths());
            logger.logIfAlone(machine.membership());
            logger.afterInput();
        }
        publishMembership();
        boolean changed = hasMembershipChanged;
        hasMembershipChanged = false;
        return changed;
    }

    private void publishMembership() {
        long now = machine.membership().version();
        int alive = machine.membership().liveMembers();
        if (now == version && alive == live) return;
        version = now;
        live = alive;
        hasMembershipChanged = true;
    }

    MachineHealth health() {
        return health;
    }

    /** Returns this node's generation as of the last input. */
    long generation() {
        return generation;
    }

    long version() {
        return version;
    }

    int live() {
        return live;
    }
}
