package dev.grapevine.runtime;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The future of a driver. If its result must be released, as a lock must, it follows the stages that depend on it, and refuses a
 * result that none of them would pass on: in {@code acquire().thenAccept(work).orTimeout(...)} the timeout ends only the last stage.
 */
public abstract class AbandonableFuture<T> extends TracedFuture<T> {
    private final @Nullable AbandonableFuture<?> resource; // the first of the chain; null for any other result
    private final List<AbandonableFuture<?>> stages;

    /** @param isResource see {@link Driver#resourcePromise} */
    @SuppressWarnings("this-escape") // only to a field of its own
    protected AbandonableFuture(Contexts contexts, boolean isResource) {
        super(contexts);
        resource = isResource ? this : null;
        stages = isResource ? new CopyOnWriteArrayList<>() : List.of();
    }

    /** Creates a stage that depends on another. */
    @SuppressWarnings("this-escape") // the parent only asks whether it is done
    protected AbandonableFuture(AbandonableFuture<?> parent) {
        super(parent.contexts);
        boolean isFollowed = parent.awaitsResource();
        resource = isFollowed ? parent.resource : null;
        stages = isFollowed ? new CopyOnWriteArrayList<>() : List.of();
        if (isFollowed) parent.stages.add(this);
    }

    /** Returns whether this is the future of a resource that has not arrived, or depends on one. */
    protected final boolean awaitsResource() {
        return resource != null && !resource.isDone();
    }

    /** Ends a caller's wait. Returns false if this is the future of a resource that has arrived, which the caller must get. */
    @SuppressWarnings("ReferenceEquality")
    protected final boolean abandon() {
        return resource == null || resource.cancel(false) || resource != this;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean complete(T value) {
        if (resource == this && isAbandoned()) cancel(false);
        return super.complete(value);
    }

    /** Other dependents are blocked threads, and combinations such as {@link #allOf}. */
    private boolean isAbandoned() {
        if (stages.isEmpty() || getNumberOfDependents() > stages.size()) return false;
        for (AbandonableFuture<?> stage : stages) if (!stage.isDone() && !stage.isAbandoned()) return false;
        return true;
    }
}
