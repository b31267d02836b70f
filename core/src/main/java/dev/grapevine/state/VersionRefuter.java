package dev.grapevine.state;

import dev.grapevine.internal.Backoff;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Refutes claims of versions that this node never wrote, because of which all nodes would ignore its next writes. */
final class VersionRefuter {
    private static final long MAX_REFUTED_VERSION = 1L << 56; // leaves ample room below MAX_VERSION
    // A choice between the rewrites that a forger can cause and the time for which it hides writes.
    private static final long MAX_BACKOFF_NANOS = 60_000_000_000L;

    private final ReplicaContext context;
    private final Runnable newGeneration;
    private long refutedNanos = Long.MIN_VALUE / 2;
    private int repeats;
    private @Nullable Origin givenUp;

    VersionRefuter(ReplicaContext context, Runnable newGeneration) {
        this.context = context;
        this.newGeneration = newGeneration;
    }

    /** Returns whether a forgery is why the process leaves the generation of this shared origin. */
    boolean hasGivenUp(Origin shared) {
        return Objects.equals(shared, givenUp);
    }

    /** Returns whether the version is forged. If so, renumbers this node's values above it, with backoff. */
    boolean refuteIfForged(long origin, long version) {
        if (!context.isLocalOrigin(origin)) return false;
        Origin localOrigin = origin == context.nodeStateOrigin.hash() ? context.nodeStateOrigin : context.sharedOrigin;
        OriginLog log = context.store.logs.get(localOrigin);
        if (version <= (log == null ? 0 : log.maxVersion)) return false;
        long elapsedNanos = context.nowNanos - refutedNanos;
        long intervalNanos = context.settings.intervalNanos();
        long backoffNanos = Backoff.delay(intervalNanos, repeats, MAX_BACKOFF_NANOS);
        if (repeats > 0 && elapsedNanos < backoffNanos) return true;
        repeats = elapsedNanos < 8 * backoffNanos ? repeats + 1 : 0;
        refutedNanos = context.nowNanos;
        if (version > MAX_REFUTED_VERSION) {
            givenUp = context.sharedOrigin;
            newGeneration.run(); // too few versions are left above it
        } else {
            context.store.renumber(localOrigin, version);
            context.onLocalWrite(localOrigin);
        }
        return true;
    }
}
