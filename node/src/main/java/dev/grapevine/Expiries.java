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
 * Decides when the services of failed members expire. The table of members does not say since when one has failed. So a
 * node that was not there asks others how long ago that was, which needs no common clock.
 */
final class Expiries {
    private static final String HANDLER = "grapevine/failed-for"; // takes a name; answers milliseconds, or nothing
    private static final long LOOK_NANOS = 60_000_000_000L; // longest time between two looks at a member
    private static final long RETRY_NANOS = 10_000_000_000L; // while this node lacks a member, or the age of a failure
    private static final int ASKED = 3; // members at a time: some may be new themselves, or of an earlier release

    private static final class Failure {
        long sinceNanos;
        boolean isDated; // whether this node has seen it happen, or another one has told when
        long askNanos; // when it may ask again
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
    private final Map<String, Look> looks = new HashMap<>(); // one for each member at most; guarded by this

    Expiries(Grapevine node, Driver driver, Services services) {
        this.node = node;
        this.driver = driver;
        this.services = services;
    }

    /** From now on this node tells others since when a member has failed. */
    void answerOthers() {
        node.onCall(HANDLER, call -> call.answer(failedMillis(call.text())));
    }

    private synchronized String failedMillis(String member) {
        Failure failure = failures.get(member);
        return failure == null ? "" : String.valueOf((driver.nowNanos() - failure.sinceNanos) / 1_000_000);
    }

    /** Returns whether a failure has begun or ended. */
    synchronized boolean note(MemberChanged change) {
        String name = change.member().name();
        if (change.kind() != Kind.FAILED) return failures.remove(name) != null;
        failures.put(name, new Failure(driver.nowNanos(), true));
        return true;
    }

    /** Drops the failures that have ended, for a node that has missed events. */
    synchronized void keepOnly(List<Member> members) {
        Map<String, Failure> before = new HashMap<>(failures);
        failures.clear();
        for (Member each : members) {
            Failure failure = before.get(each.name());
            if (failure != null && each.status() == Status.FAILED) failures.put(each.name(), failure);
        }
    }

    /**
     * Plans another look if the service may expire later. Nothing expires at a lone node, which may be cut off itself.
     *
     * @param member the owner; null if its facts have come before it
     */
    synchronized boolean isOver(Duration expiry, String owner, @Nullable Member member) {
        if (member == null) plan(owner, RETRY_NANOS); // no event tells of a member that is first heard of as failed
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

    /** Makes sure that the services of a member are read again within this time. */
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

    /** Asks those first that have run for longest, and the next ones if they do not know. */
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
        if (!millis.matches("[0-9]{1,12}")) return; // some thirty years at most
        synchronized (this) {
            failure.sinceNanos = Math.min(failure.sinceNanos, driver.nowNanos() - Long.parseLong(millis) * 1_000_000);
            failure.isDated = true;
        }
        services.refreshAll(owner);
    }
}
