package dev.grapevine.node.rpc;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.grapevine.RejectedException;
import dev.grapevine.Response;
import dev.grapevine.RpcException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.ring.LocalRing;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.ring.OwnerTable;
import dev.grapevine.ring.RingMembers;
import dev.grapevine.ring.Slots;
import dev.grapevine.runtime.Driver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends a request to the owner of a key, and retries while ownership is moving. The sender need not open the ring. */
final class OwnerRequests {
    private static final long RETRY_NANOS = 50_000_000;

    /** A sender without a lease cannot know whom the voters have evicted, so it tries this many members in turn. */
    private static final int CANDIDATES = 3;

    /** The owners of a ring according to one version of the member list. */
    private record ListedOwners(long version, OwnerTable table) {}

    private final Driver driver;
    private final LocalRpc rpc;
    private final RingRegistry rings;
    private final FailingOperations operations;
    private final Supplier<MemberList.Snapshot> members;
    private final Map<String, ListedOwners> listed = new ConcurrentHashMap<>();

    OwnerRequests(
            Driver driver,
            LocalRpc rpc,
            RingRegistry rings,
            Supplier<MemberList.Snapshot> members,
            FailingOperations operations) {
        this.operations = operations;
        this.driver = driver;
        this.rpc = rpc;
        this.rings = rings;
        this.members = members;
    }

    /** @param isAbandoned whether the caller has given up; asked before each retry */
    CompletableFuture<Response<byte[]>> send(
            String ring, String key, byte[] payload, byte[] headers, long timeoutNanos, BooleanSupplier isAbandoned) {
        return new Attempts(ring, key, payload, headers, driver.nowNanos() + timeoutNanos, isAbandoned).next();
    }

    private OwnerTable listedOwners(String ring) {
        MemberList.Snapshot snapshot = members.get();
        ListedOwners cached = listed.getOrDefault(ring, new ListedOwners(Long.MIN_VALUE, OwnerTable.EMPTY));
        if (cached.version == snapshot.version()) return cached.table;
        OwnerTable table =
                RingMembers.of(RingMembers.idOf(ring), snapshot.members()).owners(cached.table);
        if (table.participants().isEmpty()) listed.remove(ring);
        else listed.put(ring, new ListedOwners(snapshot.version(), table));
        return table;
    }

    /** The attempts of one request, which run one after another. */
    private final class Attempts {
        private final String ring;
        private final String key;
        private final byte[] payload;
        private final byte[] headers;
        private final long deadlineNanos;
        private final BooleanSupplier isAbandoned;
        private final int depth = RequestDepth.onSend(); // retries run on other threads
        private final long startNanos = driver.nowNanos();
        private int rejections;
        private @Nullable RpcException uncertain; // the last error after which the request may have been handled

        Attempts(
                String ring,
                String key,
                byte[] payload,
                byte[] headers,
                long deadlineNanos,
                BooleanSupplier isAbandoned) {
            this.ring = ring;
            this.key = key;
            this.payload = payload;
            this.headers = headers;
            this.deadlineNanos = deadlineNanos;
            this.isAbandoned = isAbandoned;
        }

        CompletableFuture<Response<byte[]>> next() {
            if (isAbandoned.getAsBoolean()) return driver.failed(new CancellationException("the caller has given up"));
            try {
                return attempt();
            } catch (RejectedException e) { // reading the member list needs room in the command queue
                return retryOrFail(e, false);
            }
        }

        private CompletableFuture<Response<byte[]>> attempt() {
            if (driver.closed().isDone())
                return retryOrFail(new RejectedException(RejectionReason.CLOSED, "the node is closed"), false);
            LocalRing open = rings.find(ring);
            String owner = (open == null ? Optional.<String>empty() : open.owner(key))
                    .or(this::listedCandidate)
                    .orElse(null);
            if (owner == null) return retryOrFail(noOwner(), true);
            Duration remaining = Duration.ofNanos(Math.max(1, deadlineNanos - driver.nowNanos()));
            return rpc.request(owner, ring, key, payload, headers, remaining, bytes -> bytes)
                    .exceptionallyCompose(error -> onError(owner, error));
        }

        private Optional<String> unavailableReason() {
            return Optional.ofNullable(rings.find(ring)).flatMap(LocalRing::unavailableReason);
        }

        private RpcException noOwner() {
            return new RpcException(key, unavailableReason().orElse("no live member takes part in ring " + ring));
        }

        private Optional<String> listedCandidate() {
            OwnerTable table = listedOwners(ring);
            int slot = Slots.of(key, RingMembers.idOf(ring));
            if (rejections == 0 || table.participants().isEmpty()) return table.owner(slot);
            List<String> candidates = table.owners(slot, CANDIDATES);
            return Optional.of(candidates.get(rejections % candidates.size()));
        }

        private CompletableFuture<Response<byte[]>> onError(String member, Throwable wrapped) {
            Throwable error =
                    wrapped instanceof CompletionException && wrapped.getCause() != null ? wrapped.getCause() : wrapped;
            if (!(error instanceof RpcException failure)) return retryOrFail(error, false);
            return switch (failure.reason()) {
                case NOT_OWNER -> {
                    rejections++;
                    yield retryOrFail(unavailableReason().isPresent() ? noOwner() : failure, true);
                }
                // A new process of the member may not have opened the ring yet.
                case NO_HANDLER -> retryOrFail(failure, !takesPart(member));
                case BUSY -> retryOrFail(failure, false);
                case MEMBER_GONE, RESTARTED, REFUSED -> {
                    uncertain = failure;
                    yield retryOrFail(failure, true);
                }
                case FAILED, TIMED_OUT, ABORTED -> CompletableFuture.failedFuture(failure);
            };
        }

        private boolean takesPart(String member) {
            return listedOwners(ring).participants().stream()
                    .anyMatch(participant -> participant.name().equals(member));
        }

        private CompletableFuture<Response<byte[]>> retryOrFail(Throwable error, boolean isRetryable) {
            if (isRetryable
                    && deadlineNanos - driver.nowNanos() >= 2 * RETRY_NANOS
                    && !driver.closed().isDone())
                // Async, so that application code runs with its own context class loader.
                return driver.<Void>promise()
                        .completeOnTimeout(null, RETRY_NANOS, NANOSECONDS)
                        .thenComposeAsync(
                                ignored -> next(),
                                task -> driver.executor().execute(() -> RequestDepth.run(depth, task)));
            if (error instanceof RpcException last && last.reason() == RpcException.Reason.NOT_OWNER)
                operations.onNoOwner(ring, last, driver.nowNanos() - startNanos);
            // The last error alone would claim that the request was not handled.
            RpcException earlier = uncertain;
            if (earlier != null && !earlier.equals(error)) earlier.addSuppressed(error);
            return driver.failed(earlier == null ? error : earlier);
        }
    }
}
