package dev.grapevine.node.services;

import dev.grapevine.Codec;
import dev.grapevine.RejectedException;
import dev.grapevine.Rpc;
import dev.grapevine.RpcMethod;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.runtime.Driver;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Expires the services of failed members. The member list does not record when a member failed, so a node that did not
 * witness the failure asks its peers for the age of the failure. Using an age avoids depending on synchronized clocks.
 */
final class ServiceReaper {
    private static final String HANDLER =
            "grapevine/failed-for"; // request: a member name; response: milliseconds, or empty
    private static final long CHECK_NANOS = 60_000_000_000L; // maximum interval between checks of a member
    private static final long RETRY_NANOS = 10_000_000_000L; // while the member or the age of its failure is unknown
    private static final int PEERS_PER_REQUEST = 3; // several, since a peer may be new itself or run an older release

    private static final class Failure {
        long sinceNanos;
        boolean isAgeKnown; // whether this node saw the failure or learned its age from a peer
        long nextRequestNanos; // earliest time of the next request
        int requests;

        Failure(long nowNanos, boolean isAgeKnown) {
            this.sinceNanos = nowNanos;
            this.nextRequestNanos = nowNanos;
            this.isAgeKnown = isAgeKnown;
        }
    }

    private record ScheduledCheck(long atNanos, CompletableFuture<Void> timer) {}

    private final MemberList memberList;
    private final BooleanSupplier isClosed;
    private final Driver driver;
    private final RpcMethod<String, String> failureAge;
    private final Consumer<String> refresh; // reads the services of a member again
    private final Map<String, Failure> failures = new HashMap<>(); // by member; guarded by this
    private final Map<String, ScheduledCheck> checks = new HashMap<>(); // at most one per member; guarded by this

    ServiceReaper(MemberList memberList, BooleanSupplier isClosed, Driver driver, Rpc rpc, Consumer<String> refresh) {
        this.memberList = memberList;
        this.isClosed = isClosed;
        this.driver = driver;
        this.refresh = refresh;
        this.failureAge = rpc.method(HANDLER, Codec.STRING, Codec.STRING);
    }

    /** Registers the RPC handler that reports the age of a member's failure. */
    void registerHandler() {
        if (memberList.isPartial()) return;
        try {
            failureAge.onRequest(request -> request.respond(failedMillis(request.value())));
        } catch (RejectedException e) {
            // The registry of a closed node can still be read.
            if (e.reason() != RejectionReason.CLOSED) throw e;
        }
    }

    private synchronized String failedMillis(String member) {
        Failure failure = failures.get(member);
        return failure == null ? "" : String.valueOf((driver.nowNanos() - failure.sinceNanos) / 1_000_000);
    }

    /** Tracks a membership change. Returns whether the member failed or recovered. */
    synchronized boolean onMemberChanged(MemberChanged change) {
        String name = change.member().name();
        if (change.kind() != Kind.FAILED) return failures.remove(name) != null;
        failures.put(name, new Failure(driver.nowNanos(), true));
        return true;
    }

    /**
     * Returns whether a service has expired, and schedules another check if it may expire later. A node without live
     * peers expires nothing, since it may be the one that is partitioned.
     *
     * @param member the owner; null if its node state arrived before its membership record
     */
    synchronized boolean isExpired(Duration expiry, String owner, @Nullable Member member) {
        if (member == null) scheduleCheck(owner, RETRY_NANOS); // a member first learned of as failed causes no event
        if (member == null || member.status() != Status.FAILED) return false;
        long now = driver.nowNanos();
        Failure failure = failures.computeIfAbsent(owner, key -> new Failure(now, false));
        long remaining = TimeUnit.NANOSECONDS.convert(expiry) - (now - failure.sinceNanos);
        if (remaining <= 0 && memberList.live() > 1) return true;
        if (!failure.isAgeKnown && now >= failure.nextRequestNanos) requestAge(owner, failure);
        long maxDelay = failure.isAgeKnown ? CHECK_NANOS : failure.nextRequestNanos - now;
        scheduleCheck(owner, remaining > 0 ? Math.min(remaining, maxDelay) : maxDelay);
        return false;
    }

    /** Ensures that the member's services are re-evaluated within {@code nanos}. */
    private void scheduleCheck(String owner, long nanos) {
        ScheduledCheck scheduled = checks.get(owner);
        long atNanos = driver.nowNanos() + nanos;
        if (isClosed.getAsBoolean() || scheduled != null && scheduled.atNanos() <= atNanos) return;
        if (scheduled != null) scheduled.timer().cancel(false);
        ScheduledCheck check = new ScheduledCheck(atNanos, driver.delay(nanos));
        checks.put(owner, check);
        check.timer().thenRunAsync(() -> runCheck(owner, check), driver.executor());
    }

    private void runCheck(String owner, ScheduledCheck check) {
        synchronized (this) {
            checks.remove(owner, check);
        }
        refresh.accept(owner);
    }

    /** Asks peers for the age of the failure, oldest peers first; each retry asks the next ones. */
    private void requestAge(String owner, Failure failure) {
        List<Member> others = memberList.all().stream()
                .filter(member -> member.isLive() && !member.name().equals(memberList.self()))
                .sorted(Comparator.comparingLong(Member::generation))
                .toList();
        failure.nextRequestNanos = driver.nowNanos() + (failure.requests < others.size() ? RETRY_NANOS : CHECK_NANOS);
        for (int i = 0; i < Math.min(PEERS_PER_REQUEST, others.size()); i++)
            failureAge
                    .request(others.get(failure.requests++ % others.size()).name(), owner)
                    .thenAcceptAsync(response -> onAgeReceived(owner, failure, response.value()), driver.executor());
    }

    private void onAgeReceived(String owner, Failure failure, String millis) {
        if (!millis.matches("[0-9]{1,12}")) return; // about thirty years at most
        synchronized (this) {
            failure.sinceNanos = Math.min(failure.sinceNanos, driver.nowNanos() - Long.parseLong(millis) * 1_000_000);
            failure.isAgeKnown = true;
        }
        refresh.accept(owner);
    }
}
