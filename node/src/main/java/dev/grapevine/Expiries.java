package dev.grapevine;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.Driver;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Expires the services of failed members. The member list does not record when a member failed, so a node that did not
 * witness the failure asks its peers for the age of the failure. Using an age avoids depending on synchronized clocks.
 */
final class Expiries {
    private static final String HANDLER =
            "grapevine/failed-for"; // request: a member name; response: milliseconds, or empty
    private static final long LOOK_NANOS = 60_000_000_000L; // maximum interval between checks of a member
    private static final long RETRY_NANOS = 10_000_000_000L; // while the member or the age of its failure is unknown
    private static final int ASKED = 3; // several, since a peer may be new itself or run an older release

    private static final class Failure {
        long sinceNanos;
        boolean isDated; // whether this node saw the failure or learned its age from a peer
        long askNanos; // earliest time of the next request
        int questions;

        Failure(long nowNanos, boolean isDated) {
            this.sinceNanos = nowNanos;
            this.askNanos = nowNanos;
            this.isDated = isDated;
        }
    }

    private record Look(long atNanos, CompletableFuture<Void> timer) {}

    private final Grapevine node;
    private final Driver driver;
    private final Services services;
    private final Map<String, Failure> failures = new HashMap<>(); // by member; guarded by this
    private final Map<String, Look> looks = new HashMap<>(); // at most one per member; guarded by this

    Expiries(Grapevine node, Driver driver, Services services) {
        this.node = node;
        this.driver = driver;
        this.services = services;
    }

    /** Registers the RPC handler that reports the age of a member's failure. */
    void answerOthers() {
        node.onCall(HANDLER, call -> call.answer(failedMillis(call.text())));
    }

    private synchronized String failedMillis(String member) {
        Failure failure = failures.get(member);
        return failure == null ? "" : String.valueOf((driver.nowNanos() - failure.sinceNanos) / 1_000_000);
    }

    /** Tracks a membership change. Returns whether the member failed or recovered. */
    synchronized boolean note(MemberChanged change) {
        String name = change.member().name();
        if (change.kind() != Kind.FAILED) return failures.remove(name) != null;
        failures.put(name, new Failure(driver.nowNanos(), true));
        return true;
    }

    /** Drops the records of members that are no longer failed. Needed after events were lost. */
    synchronized void keepOnly(List<Member> members) {
        Map<String, Failure> before = new HashMap<>(failures);
        failures.clear();
        for (Member each : members) {
            Failure failure = before.get(each.name());
            if (failure != null && each.status() == Status.FAILED) failures.put(each.name(), failure);
        }
    }

    /**
     * Returns whether a service has expired, and schedules another check if it may expire later. A node without live
     * peers expires nothing, since it may be the one that is partitioned.
     *
     * @param member the owner; null if its node state arrived before its membership record
     */
    synchronized boolean isOver(Duration expiry, String owner, @Nullable Member member) {
        if (member == null) plan(owner, RETRY_NANOS); // a member first learned of as failed causes no event
        if (member == null || member.status() != Status.FAILED) return false;
        long now = driver.nowNanos();
        Failure failure = failures.computeIfAbsent(owner, none -> new Failure(now, false));
        long left = TimeUnit.NANOSECONDS.convert(expiry) - (now - failure.sinceNanos);
        if (left <= 0 && node.liveMembers() > 1) return true;
        if (!failure.isDated && now >= failure.askNanos) ask(owner, failure);
        long most = failure.isDated ? LOOK_NANOS : failure.askNanos - now;
        plan(owner, left > 0 ? Math.min(left, most) : most);
        return false;
    }

    /** Ensures that the member's services are re-evaluated within {@code nanos}. */
    private void plan(String owner, long nanos) {
        Look planned = looks.get(owner);
        long atNanos = driver.nowNanos() + nanos;
        if (node.isClosed() || planned != null && planned.atNanos() <= atNanos) return;
        if (planned != null) planned.timer().cancel(false);
        Look look = new Look(atNanos, driver.promise());
        looks.put(owner, look);
        look.timer()
                .completeOnTimeout(null, nanos, TimeUnit.NANOSECONDS)
                .thenRunAsync(() -> due(owner, look), driver.work());
    }

    private void due(String owner, Look look) {
        synchronized (this) {
            looks.remove(owner, look);
        }
        services.refreshAll(owner);
    }

    /** Asks peers for the age of the failure, oldest peers first; each retry asks the next ones. */
    private void ask(String owner, Failure failure) {
        List<Member> others = node.members().stream()
                .filter(each -> each.isLive() && !each.name().equals(node.name()))
                .sorted(Comparator.comparingLong(Member::generation))
                .toList();
        failure.askNanos = driver.nowNanos() + (failure.questions < others.size() ? RETRY_NANOS : LOOK_NANOS);
        for (int i = 0; i < Math.min(ASKED, others.size()); i++)
            node.ask(others.get(failure.questions++ % others.size()).name(), HANDLER, owner)
                    .thenAcceptAsync(answer -> told(owner, failure, answer.text()), driver.work());
    }

    private void told(String owner, Failure failure, String millis) {
        if (!millis.matches("[0-9]{1,12}")) return; // about thirty years at most
        synchronized (this) {
            failure.sinceNanos = Math.min(failure.sinceNanos, driver.nowNanos() - Long.parseLong(millis) * 1_000_000);
            failure.isDated = true;
        }
        services.refreshAll(owner);
    }
}
