package dev.grapevine.coordination.engine;

import dev.grapevine.coordination.engine.Acquisition.State;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.Invariant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The locks that this node holds or waits for. Its ring lease is the session of them all, as in Chubby (Burrows, OSDI 2006), so
 * a lock needs no renewals. In each epoch it tells the owners anew, so they need no replicas.
 */
public final class LockClient {
    /** For how long the application may hold a lock that others want, unless it names another time. */
    static final long EXPECTED_HOLD_NANOS = 60_000_000_000L;

    /** For how long the caller of a release waits for it. */
    public static final long RELEASE_TIMEOUT_NANOS = 1_000_000_000;

    private final Group group;
    private final int maxLocks;
    private final Map<Long, Acquisition> acquisitions = new LinkedHashMap<>();
    private final Map<Long, Runnable> releases = new LinkedHashMap<>(); // what to do once the owner has confirmed
    private final Set<Acquisition> wanted = new LinkedHashSet<>();
    private int applicationLocks; // among the acquisitions; the others belong to jobs
    private boolean isClosed;

    LockClient(Group group) {
        this.group = group;
        maxLocks = group.limits.get(Limit.LOCKS_PER_MEMBER);
    }

    /** Asks for one of the application's locks. */
    public Acquisition acquire(String name, Acquisition.Mode mode, long timeoutNanos, Acquisition.Listener listener) {
        return request(Keys.LOCK + name, mode, timeoutNanos, listener);
    }

    Acquisition request(String lock, Acquisition.Mode mode, long timeoutNanos, Acquisition.Listener listener) {
        Acquisition acquisition = new Acquisition(lock, mode, listener);
        // The application's locks and those of jobs each leave room for the other.
        int limit = lock.startsWith(Keys.LOCK) ? maxLocks : Group.MAX_REQUESTS;
        int count = lock.startsWith(Keys.LOCK) ? applicationLocks : acquisitions.size();
        if (isClosed) fail(acquisition, Failure.CLOSED);
        else if (Limit.LOCKS_PER_MEMBER.crossedIf(count >= limit) || group.hasBacklog(owner(acquisition)))
            fail(
                    acquisition,
                    Failure.rejected(
                            RejectionReason.OVERLOADED,
                            "this node holds or waits for " + limit + " locks, or the lock's owner does not respond"));
        else {
            acquisition.onTimeout = () -> fail(acquisition, describeTimeout(acquisition));
            group.after(timeoutNanos, acquisition.onTimeout);
            register(acquisition);
            announce(acquisition);
        }
        return acquisition;
    }

    private String owner(Acquisition acquisition) {
        return group.owner(acquisition.slot);
    }

    private void register(Acquisition acquisition) {
        acquisition.id = group.nextId();
        Acquisition sameId = acquisitions.put(acquisition.id, acquisition);
        if (acquisition.lock.startsWith(Keys.LOCK)) applicationLocks++;
        Invariant.check(sameId == null, "each request for a lock has its own id");
    }

    private void announce(Acquisition acquisition) {
        Invariant.check(acquisition.state != State.RELEASED, "a released lock is not reported as held");
        if (acquisition.state != State.WAITING)
            group.send(owner(acquisition), new GroupMessage.Held(acquisition.id, acquisition.lock, acquisition.token));
        else if (group.hasLease())
            group.send(
                    owner(acquisition), new GroupMessage.Acquire(acquisition.id, acquisition.lock, acquisition.mode));
    }

    private Failure describeTimeout(Acquisition acquisition) {
        if (!acquisition.holder.isEmpty()) return new Failure(null, "it was held by " + acquisition.holder, List.of());
        String owner = owner(acquisition);
        return Failure.unanswered(
                owner.isEmpty() || owner.equals(group.self) ? group.silentMembers(0) : List.of(owner));
    }

    private void fail(Acquisition acquisition, Failure failure) {
        Invariant.check(acquisition.state == State.WAITING, "only a wait for a lock fails");
        release(acquisition);
        acquisition.listener.onFailure(failure);
    }

    /** Sets when a hold is lost, in place of an earlier time. Returns whether the lock is held. */
    public boolean expireAfter(Acquisition acquisition, long nanos, Runnable onExpired) {
        if (acquisition.state != State.HELD) return false;
        group.timers.cancel(acquisition.onTimeout);
        acquisition.onTimeout = () -> {
            Invariant.check(acquisition.state == State.HELD || acquisition.state == State.LOST, "only a hold expires");
            acquisition.state = State.LOST;
            onExpired.run();
        };
        group.after(nanos, acquisition.onTimeout);
        acquisition.expectNoEnd();
        return true;
    }

    /** Sets when a hold that others want counts as stuck, from now on. */
    public void warnAfter(Acquisition acquisition, long nanos) {
        long heldNanos = group.nowNanos - acquisition.grantedNanos;
        acquisition.expectedNanos = heldNanos + Math.min(nanos, Long.MAX_VALUE - heldNanos);
    }

    /** Makes the owner call {@link Acquisition.Listener#onWanted} again if others are waiting. */
    public void askIfWanted(Acquisition acquisition) {
        if (acquisition.state == State.HELD) announce(acquisition);
    }

    void onWanted(long id) {
        Acquisition acquisition = acquisitions.get(id);
        if (acquisition == null || acquisition.state != State.HELD) return;
        wanted.add(acquisition);
        acquisition.listener.onWanted();
    }

    /** Returns the application's locks that others have asked for, and that are held for longer than expected. */
    public List<String> stuck() {
        return wanted.stream()
                .filter(hold -> group.nowNanos - hold.grantedNanos > hold.expectedNanos)
                .map(hold -> Keys.nameOf(hold.lock))
                .toList();
    }

    /** Ends the hold of one of the application's locks for an operator. Returns whether this node has that hold. */
    public boolean revoke(String name, long token) {
        Optional<Acquisition> hold = acquisitions.values().stream()
                .filter(each -> each.token == token && each.state != State.WAITING)
                .filter(each -> each.lock.equals(Keys.LOCK + name))
                .findFirst();
        hold.ifPresent(found -> found.listener.onRevoked());
        return hold.isPresent();
    }

    /** Ends a hold or a wait. Returns whether it had not ended before. */
    public boolean release(Acquisition acquisition) {
        if (!forget(acquisition)) return false;
        group.send(owner(acquisition), new GroupMessage.Release(acquisition.id, acquisition.lock));
        return true;
    }

    /** Like {@link #release(Acquisition)}, and calls back when the owner knows, or after a second. */
    public void release(Acquisition acquisition, Runnable onDone) {
        if (!release(acquisition) || !group.hasLease()) {
            onDone.run();
            return;
        }
        Runnable once = () -> {
            releases.remove(acquisition.id);
            onDone.run();
        };
        releases.put(acquisition.id, once);
        group.after(RELEASE_TIMEOUT_NANOS, once);
    }

    private boolean forget(Acquisition acquisition) {
        acquisition.state = State.RELEASED;
        group.timers.cancel(acquisition.onTimeout);
        wanted.remove(acquisition);
        return remove(acquisition);
    }

    private boolean remove(Acquisition acquisition) {
        if (acquisitions.remove(acquisition.id) == null) return false;
        if (acquisition.lock.startsWith(Keys.LOCK)) applicationLocks--;
        return true;
    }

    void onGranted(GroupMessage.Granted grant) {
        Acquisition acquisition = acquisitions.get(grant.id());
        if (acquisition == null || acquisition.state != State.WAITING) return;
        group.timers.cancel(acquisition.onTimeout);
        acquisition.state = State.HELD;
        acquisition.token = grant.token();
        acquisition.grantedNanos = group.nowNanos;
        acquisition.session = group.view.session();
        acquisition.listener.onGranted(acquisition);
    }

    void onBusy(GroupMessage.Busy busy) {
        Acquisition acquisition = acquisitions.get(busy.id());
        if (acquisition == null || acquisition.state != State.WAITING) return;
        acquisition.holder = busy.holder();
        if (acquisition.mode.waits()) return;
        forget(acquisition);
        acquisition.listener.onBusy(busy.holder(), busy.token());
    }

    void onReleased(long id) {
        Runnable onDone = releases.get(id);
        if (onDone != null && group.timers.cancel(onDone)) onDone.run();
    }

    /** Holds are lost. Waits pause, and go on under a new id, so that no earlier grant counts for them. */
    void onSessionEnded() {
        Invariant.check(!group.hasLease(), "holders hear of their loss before the next session begins");
        for (Acquisition acquisition : List.copyOf(acquisitions.values())) {
            if (acquisition.state == State.WAITING) {
                group.send(owner(acquisition), new GroupMessage.Release(acquisition.id, acquisition.lock));
                CoverageProbe.LOCK_WAIT_RENEWED.hit();
                remove(acquisition);
                register(acquisition);
            } else lose(acquisition);
        }
    }

    private static void lose(Acquisition acquisition) {
        if (acquisition.state != State.HELD) return;
        acquisition.state = State.LOST;
        CoverageProbe.LOCK_LOST.hit();
        acquisition.listener.onLost();
    }

    void onSessionStarted() {
        for (Acquisition acquisition : acquisitions.values())
            if (acquisition.state == State.WAITING) announce(acquisition);
    }

    void onEpoch() {
        acquisitions.values().forEach(this::announce);
        List.copyOf(releases.keySet()).forEach(this::onReleased);
    }

    /** Fails all waits, now and later. */
    public void close() {
        isClosed = true;
        for (Acquisition acquisition : List.copyOf(acquisitions.values()))
            if (acquisition.state == State.WAITING) fail(acquisition, Failure.CLOSED);
    }

    /** Tells all holders that their locks are lost. */
    public void revokeAll() {
        List.copyOf(acquisitions.values()).forEach(LockClient::lose);
    }

    /** Returns whether this node has a lock that it has not released, also one that is lost. */
    boolean hasHolds() {
        return acquisitions.values().stream().anyMatch(acquisition -> acquisition.state != State.WAITING);
    }

    /** Returns whether this node neither holds nor waits for a lock. */
    public boolean isIdle() {
        return acquisitions.isEmpty();
    }

    /** This node's use of a lock; the token is 0 if it only waits. */
    public record Use(long token, long heldNanos, int waiters) {
        private Use plus(Use other) {
            return new Use(Math.max(token, other.token), Math.max(heldNanos, other.heldNanos), waiters + other.waiters);
        }
    }

    /** Returns the application's locks that this node holds or waits for, by name. */
    public SortedMap<String, Use> uses() {
        SortedMap<String, Use> uses = new TreeMap<>();
        for (Acquisition each : acquisitions.values())
            if (each.lock.startsWith(Keys.LOCK))
                uses.merge(
                        Keys.nameOf(each.lock),
                        each.state == State.WAITING
                                ? new Use(0, 0, 1)
                                : new Use(each.token, group.nowNanos - each.grantedNanos, 0),
                        Use::plus);
        return uses;
    }
}
