package dev.grapevine.node.state;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeState;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import dev.grapevine.RejectedException;
import dev.grapevine.ReplicatedState;
import dev.grapevine.ReplicationStatus;
import dev.grapevine.StateBackup;
import dev.grapevine.Verification;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.codec.DecodingFailures;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.state.AuditResult;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Opens the views of the {@link Replica}.
 *
 * @param flushes null without a data directory
 * @param flushStoredMaps takes a timeout in nanoseconds; null without a backing store
 */
public record LocalReplicatedState(
        Replica replica,
        @Nullable Flushes flushes,
        @Nullable LongFunction<CompletableFuture<Void>> flushStoredMaps,
        StateBackup backup,
        DecodingFailures failures)
        implements ReplicatedState {
    @Override
    public <V> NodeState<V> nodeState(String prefix, Codec<V> codec) {
        return nodeState(prefix, codec, false);
    }

    /** Returns a view that includes the reserved keys. */
    public <V> LocalNodeState<V> unrestrictedNodeState(String prefix, Codec<V> codec) {
        return nodeState(prefix, codec, true);
    }

    private <V> LocalNodeState<V> nodeState(String prefix, Codec<V> codec, boolean showsHidden) {
        return new LocalNodeState<>(
                replica, prefix, new CheckedCodec<>(codec, "node state", replica.owner(), failures), showsHidden);
    }

    @Override
    public <V> LwwMap<V> lwwMap(String name, Codec<V> codec) {
        return new LocalLwwMap<>(replica, name, new CheckedCodec<>(codec, "map", name, failures));
    }

    @Override
    public <V> MultiValueMap<V> multiValueMap(String name, Codec<V> codec) {
        return new LocalMultiValueMap<>(replica, name, new CheckedCodec<>(codec, "map", name, failures));
    }

    @Override
    public PNCounter counter(String name) {
        return new LocalPNCounter(replica, name);
    }

    @Override
    public <E> ORSet<E> set(String name, Codec<E> codec) {
        return new LocalORSet<>(replica, name, new CheckedCodec<>(codec, "set", name, failures));
    }

    @Override
    public CompletableFuture<Void> setQuota(String collection, long bytes) {
        return replica.driver().perform(new StateCommand.SetQuota(collection, bytes));
    }

    @Override
    public CompletableFuture<Verification> verify(Duration timeout) {
        var command = new StateCommand.Verify(Waits.toNanos(timeout));
        return replica.afterAcceptedWrites(() -> replica.driver().command(command))
                .thenApply(result -> verificationOf((AuditResult) result));
    }

    private static Verification verificationOf(AuditResult result) {
        return new Verification(
                result.verified(),
                result.unverified(),
                result.differences().stream()
                        .map(found -> new Verification.Difference(
                                Namespaces.collectionOf(found.key()),
                                found.key().name(),
                                found.members(),
                                found.isRepairable()))
                        .toList());
    }

    @Override
    public ReplicationStatus status() {
        return new LocalReplicationStatus(replica);
    }

    @Override
    public CompletableFuture<Void> flush(Duration timeout) {
        long timeoutNanos = Waits.toNanos(timeout);
        if (flushStoredMaps == null) return flushLog(timeout);
        CompletableFuture<Void> saved = flushStoredMaps.apply(timeoutNanos);
        return flushes == null ? saved : flushLog(timeout).thenCompose(done -> saved);
    }

    private CompletableFuture<Void> flushLog(Duration timeout) {
        long timeoutNanos = Waits.toNanos(timeout);
        if (flushes == null)
            return replica.driver()
                    .failed(new RejectedException(
                            RejectionReason.UNSUPPORTED, "cannot flush: " + replica.owner() + " has no dataDirectory"));
        return flushes.start(timeout, timeoutNanos);
    }
}
