package dev.grapevine.coordination.engine;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Invariant;
import dev.grapevine.ring.GroupView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The holders and waiters of the locks that this node owns. Only the holders in {@link RetainedSlots} outlast an epoch.
 *
 * <p>A fencing token is the epoch, shifted left, plus a count of this owner's grants. So it exceeds those of all earlier epochs
 * without any agreement, and the owner asks for a new epoch before the count reaches the next.
 */
final class LockTable {
    private static final int EPOCH_SHIFT =
            11; // epochs follow the wall clock's microseconds, so tokens fit until the year 2112

    private record Ticket(String member, long id) {}

    /** @param isConfirmed false if it is known only from an earlier epoch, whose last grants and releases may be lost */
    private record Hold(Ticket ticket, long token, boolean isConfirmed) {}

    private final class Lock implements Runnable {
        final String name;
        final List<Hold> holds = new ArrayList<>(1); // more than one only beside holders that know of their loss
        final ArrayDeque<Ticket> waiters = new ArrayDeque<>(1);

        Lock(String name) {
            this.name = name;
        }

        boolean removeHolds(Predicate<Hold> filter) {
            int before = holds.size();
            holds.removeIf(filter);
            tickets -= before - holds.size();
            return holds.size() < before;
        }

        /** Called when a reservation ends. */
        @Override
        public void run() {
            advance(this);
        }
    }

    private final Group group;
    private final Registers registers;
    private final int maxGrants;
    private final Map<String, Lock> locks = new LinkedHashMap<>();
    private final Map<Ticket, GroupMessage.Acquire> deferred =
            new LinkedHashMap<>(); // until the sync, or the next epoch
    private final Set<Ticket> standbys = new LinkedHashSet<>(); // among the waiters
    private final Set<Lock> wanted = new LinkedHashSet<>(); // whose holders have not been told yet
    private int tickets; // in all locks
    private int grants;

    LockTable(Group group, Registers registers) {
        this.group = group;
        this.registers = registers;
        maxGrants = group.limits.get(Limit.LOCK_TOKENS_PER_EPOCH);
        Invariant.check(
                maxGrants <= GroupView.EPOCH_STEP << EPOCH_SHIFT, "the tokens of an epoch lie below those of the next");
    }

    void onEpoch() {
        assert tickets == countTickets() : "each holder and waiter is counted once";
        locks.values().forEach(group.timers::cancel);
        locks.values().removeIf(lock -> lock.holds.isEmpty() || !group.hasRetained(Group.slotOf(lock.name)));
        deferred.clear();
        standbys.clear();
        wanted.clear();
        tickets = 0;
        grants = 0;
        for (Lock lock : locks.values()) {
            lock.waiters.clear();
            lock.holds.replaceAll(hold -> new Hold(hold.ticket, hold.token, false));
            tickets += lock.holds.size();
        }
    }

    private int countTickets() {
        return locks.values().stream()
                .mapToInt(lock -> lock.holds.size() + lock.waiters.size())
                .sum();
    }

    static long epochOf(long token) {
        return token >>> EPOCH_SHIFT;
    }

    boolean needsNewEpoch() {
        return Limit.LOCK_TOKENS_PER_EPOCH.crossedIf(grants >= maxGrants * 3 / 4);
    }

    /** Members that follow the protocol never ask for more than half of this. The rest is for unconfirmed holds. */
    private boolean isFull() {
        return tickets + deferred.size()
                >= 2L * Group.MAX_REQUESTS * group.view.members().size();
    }

    void onHeld(String from, GroupMessage.Held held) {
        if (isFull()) return;
        Ticket ticket = new Ticket(from, held.id());
        Lock lock = locks.computeIfAbsent(held.lock(), Lock::new);
        lock.removeHolds(hold -> hold.ticket.equals(ticket));
        CoverageProbe.HOLD_REPORTED.hit();
        lock.holds.add(new Hold(ticket, held.token(), true));
        tickets++;
        if (firstEager(lock) != null) wanted.add(lock);
    }

    /** Returns the first waiter that is no standby. */
    private @Nullable Ticket firstEager(Lock lock) {
        for (Ticket waiter : lock.waiters) if (!standbys.contains(waiter)) return waiter;
        return null;
    }

    /** Most holds end before this, so contention costs no messages. */
    void onSecond() {
        for (Lock lock : wanted)
            if (lock.name.startsWith(Keys.LOCK))
                for (Hold hold : lock.holds) group.send(hold.ticket.member, new GroupMessage.Wanted(hold.ticket.id));
        wanted.clear();
    }

    void onAcquire(String from, GroupMessage.Acquire request) {
        Ticket ticket = new Ticket(from, request.id());
        if (isFull()) return;
        if (!(group.barrier.ensureComplete() || needsNoBarrier(request)) || grants == maxGrants) {
            deferred.put(ticket, request);
            return;
        }
        Lock lock = locks.computeIfAbsent(request.lock(), Lock::new);
        if (lock.removeHolds(hold -> hold.ticket.equals(ticket)) && !lock.waiters.isEmpty())
            advance(lock); // its grant was lost
        GroupMessage.Busy status = status(lock, request.id());
        boolean takesIt = status.holder().isEmpty() && request.mode() != Acquisition.Mode.INSPECT;
        if (!takesIt) group.send(from, status);
        if (request.mode() == Acquisition.Mode.STANDBY) standbys.add(ticket);
        else if (request.mode() != Acquisition.Mode.INSPECT && !lock.holds.isEmpty()) wanted.add(lock);
        if (takesIt || request.mode().waits()) {
            lock.waiters.add(ticket);
            tickets++;
        }
        advance(lock);
    }

    /** A waiter can queue behind a hold that may have ended, but the others need to know. A standby must see all waiters. */
    private boolean needsNoBarrier(GroupMessage.Acquire request) {
        Lock lock = locks.get(request.lock());
        return group.hasRetained(Group.slotOf(request.lock()))
                && request.mode() != Acquisition.Mode.STANDBY
                && (lock == null
                        || request.mode() == Acquisition.Mode.WAIT
                        || lock.holds.stream().allMatch(Hold::isConfirmed));
    }

    private GroupMessage.Busy status(Lock lock, long id) {
        if (!lock.holds.isEmpty()) {
            Hold hold = Collections.max(lock.holds, Comparator.comparingLong(Hold::token));
            return new GroupMessage.Busy(id, hold.ticket.member, hold.token);
        }
        Register reservation = registers.get(lock.name);
        return new GroupMessage.Busy(id, reservation.writer(), reservation.token());
    }

    void onSynced() {
        Invariant.check(
                group.barrier.isComplete(), "an unconfirmed hold ends only when all members have reported theirs");
        for (Lock lock : List.copyOf(locks.values())) if (lock.removeHolds(hold -> !hold.isConfirmed)) advance(lock);
        Map<Ticket, GroupMessage.Acquire> requests = new LinkedHashMap<>(deferred);
        deferred.clear();
        for (boolean isStandby : new boolean[] {false, true})
            requests.forEach((ticket, request) -> {
                if (isStandby == (request.mode() == Acquisition.Mode.STANDBY)) onAcquire(ticket.member, request);
            });
        Invariant.check(
                deferred.isEmpty() || grants == maxGrants,
                "after the barrier, a request waits only for the next epoch");
        assert locks.values().stream().flatMap(lock -> lock.holds.stream()).allMatch(Hold::isConfirmed)
                : "after the barrier, every hold is confirmed";
    }

    void onRelease(String from, GroupMessage.Release release) {
        Ticket ticket = new Ticket(from, release.id());
        group.send(from, new GroupMessage.Released(release.id()));
        Lock lock = locks.get(release.lock());
        standbys.remove(ticket);
        if (deferred.remove(ticket) != null || lock == null) return;
        if (!lock.removeHolds(hold -> hold.ticket.equals(ticket)) && lock.waiters.remove(ticket)) tickets--;
        advance(lock);
    }

    private void advance(Lock lock) {
        Invariant.check(tickets >= lock.holds.size() + lock.waiters.size(), "each holder and waiter is counted");
        if (!lock.holds.isEmpty()) return;
        wanted.remove(lock);
        if (lock.waiters.isEmpty()) {
            locks.remove(lock.name);
            group.timers.cancel(lock);
            return;
        }
        long reservedNanos = registers.get(lock.name).timeToLiveNanos();
        if (reservedNanos > 0) CoverageProbe.LOCK_RESERVED.hit();
        if (reservedNanos > 0) group.after(reservedNanos, lock);
        else if (grants < maxGrants) {
            Ticket next = Objects.requireNonNullElse(firstEager(lock), lock.waiters.getFirst());
            lock.waiters.remove(next);
            standbys.remove(next);
            if (firstEager(lock) != null) wanted.add(lock);
            Hold hold = new Hold(next, (group.view.epoch() << EPOCH_SHIFT) + grants++, true);
            lock.holds.add(hold);
            Invariant.check(lock.holds.size() == 1, "a lock is granted only while nobody holds it");
            Invariant.check(grants <= maxGrants, "the tokens of an epoch lie below those of the next");
            if (!group.barrier.isComplete()) CoverageProbe.LOCK_GRANTED_BEFORE_BARRIER.hit();
            group.send(hold.ticket.member, new GroupMessage.Granted(hold.ticket.id, hold.token));
        }
    }
}
