package dev.grapevine;

import dev.grapevine.core.Event;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.runtime.Tap;
import dev.grapevine.stack.NodeEvent.InspectionRequested;
import dev.grapevine.stack.NodeMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes a machine's events to the store, the log and the library's own handlers, and publishes the membership version
 * and live count for lock-free reads by other threads.
 */
final class Watch implements Tap {
    private final NodeMachine machine;
    private final Listeners listeners;
    private final @Nullable Consumer<? super Event> keeper;
    private final @Nullable Journal journal;
    private final List<Event> early = new ArrayList<>(); // buffered until the internal handler is set; guarded by this
    private @Nullable Consumer<? super Event> library; // guarded by this
    private volatile long version;
    private volatile int live;

    /** @param keeper receives every event synchronously on the event loop, even without listeners */
    Watch(
            NodeMachine machine,
            Listeners listeners,
            @Nullable Consumer<? super Event> keeper,
            @Nullable Journal journal) {
        this.machine = machine;
        this.listeners = listeners;
        this.keeper = keeper;
        this.journal = journal;
        this.version = machine.membership().version();
        this.live = machine.membership().liveMembers();
    }

    /**
     * Sets the handler for events that must not queue behind application listeners: RPC requests, inspection requests
     * and ring events. It is called on the event loop and must not block.
     */
    synchronized void onOwnEvent(Consumer<? super Event> handler) {
        library = handler;
        early.forEach(handler);
        early.clear();
    }

    private synchronized void toLibrary(Event event) {
        if (library == null) early.add(event);
        else library.accept(event);
    }

    @Override
    public boolean wants(Event event) {
        if (keeper != null) keeper.accept(event);
        if (journal != null) journal.happened(event);
        boolean isRequest = event instanceof RequestReceived || event instanceof InspectionRequested;
        if (isRequest || Rings.concerns(event)) toLibrary(event);
        return !isRequest && !listeners.isEmpty();
    }

    @Override
    public boolean afterInput() {
        long now = machine.membership().version();
        int alive = machine.membership().liveMembers();
        if (journal != null) journal.passed();
        if (now == version && alive == live) return false;
        version = now;
        live = alive;
        return true;
    }

    long version() {
        return version;
    }

    int live() {
        return live;
    }
}
