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

/** Provides other threads with a cheap view of a machine: whether it has changed, and how many members are alive. */
final class Watch implements Tap {
    private final NodeMachine machine;
    private final Listeners listeners;
    private final @Nullable Consumer<? super Event> keeper;
    private final @Nullable Journal journal;
    private final List<Event> early = new ArrayList<>(); // for the library, before it is ready; guarded by this
    private @Nullable Consumer<? super Event> library; // guarded by this
    private volatile long version;
    private volatile int live;

    /** @param keeper receives every event at once on the loop, even without listeners */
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
     * Sets the handler for what must not wait behind the application's listeners: calls of other members, questions of
     * tools, and what rings need. It is called on the loop and must not block.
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
