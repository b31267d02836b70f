package dev.grapevine.coordination.engine;

import dev.grapevine.core.Limit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Gets decisions for this node's requests for tokens, from the first of these that answers in time:
 *
 * <ol>
 *   <li>the bucket's owner in this epoch, if this node has a lease. That is exact, and all that a limiter which fails closed asks;
 *   <li>the first member of the key's preference list that responds, by a {@linkplain DirectCalls direct call}. It is told of the last
 *       refusal, and it inherits the key if the owner stays away. So a fault adds one bucket, and at most doubles what passes;
 *   <li>this node, with its share of the limit.
 * </ol>
 */
public final class BucketClient {
    /** A node that gets no answer from so many members is probably the one that is cut off. */
    private static final int MAX_CANDIDATES = 5;

    /** Gets the result of a request. */
    public interface Callback {
        /** @param isFallback whether it is not that of the owner */
        void onResult(ChargeResult result, boolean isFallback);
    }

    private final class Pending implements Runnable {
        final long id = group.nextId();
        final Charge charge;
        final boolean failsOpen;
        final long timeoutNanos;
        final long startNanos = group.nowNanos;
        final Callback callback;
        String asked = ""; // the owner that it went to
        boolean isSent; // in this epoch
        boolean hasFallenBack;
        String candidate = ""; // the last that was called directly

        Pending(Charge charge, boolean failsOpen, long timeoutNanos, Callback callback) {
            this.charge = charge;
            this.failsOpen = failsOpen;
            this.timeoutNanos = timeoutNanos;
            this.callback = callback;
        }

        /** A former owner may have charged it already, so the next one is asked only when that has declined or is gone. */
        void send() {
            if (isSent || hasFallenBack || !group.hasLease()) return;
            isSent = true;
            if (!group.isMember(asked)) asked = owner(charge);
            group.send(asked, new GroupMessage.Take(id, charge));
        }

        /** @param silenceNanos for how long a member must have been silent to be passed over */
        void fallBack(long silenceNanos) {
            hasFallenBack = true;
            String next = firstResponsive(Charge.slotOf(charge.key()), silenceNanos);
            long debtNanos = refusals.debtNanos(charge, group.nowNanos);
            if (next.isEmpty()) end(takeShare(charge), true);
            else if (next.equals(group.self)) end(bucketOwner.takeDirectly(charge, debtNanos), true);
            else if (!next.equals(candidate)) calls.send(next, new GroupMessage.TakeDirectly(id, debtNanos, charge));
            candidate = next;
        }

        /**
         * Called at the timeout and, unless the limiter fails closed, after a half and three quarters of it. An owner that responds
         * gets all but the last quarter, because a hand-over of buckets takes several round trips.
         */
        @Override
        public void run() {
            long remainingNanos = timeoutNanos - (group.nowNanos - startNanos);
            long quarterNanos = Math.ceilDiv(timeoutNanos, 4);
            if (remainingNanos <= 0) giveUp();
            else {
                group.after(Math.min(remainingNanos, quarterNanos), this);
                if (hasFallenBack || remainingNanos <= quarterNanos || isAway(asked, timeoutNanos / 2))
                    fallBack(timeoutNanos / 4);
                // In a partition, the next one may be away too. By the next call it is known who is not.
                calls.owners()
                        .owners(Charge.slotOf(charge.key()), MAX_CANDIDATES)
                        .forEach(calls::probe);
            }
        }

        void giveUp() {
            end(failsOpen ? takeShare(charge) : ChargeResult.UNDECIDED, true);
        }

        void end(ChargeResult result, boolean isFallback) {
            pending.remove(id);
            group.timers.cancel(this);
            callback.onResult(result, isFallback);
        }
    }

    private final Group group;
    private final DirectCalls calls;
    private final BucketOwner bucketOwner;
    private final TokenBuckets refusals; // copies of the buckets that have refused this node
    private final Map<Long, Pending> pending = new LinkedHashMap<>();

    BucketClient(Group group, DirectCalls calls, BucketOwner bucketOwner, TokenBuckets refusals) {
        this.group = group;
        this.calls = calls;
        this.bucketOwner = bucketOwner;
        this.refusals = refusals;
    }

    private String owner(Charge charge) {
        return group.owner(Charge.slotOf(charge.key()));
    }

    /** Asks for tokens. It does not wait for a member whose outage is older than the wait would be. */
    public void take(Charge charge, boolean failsOpen, long timeoutNanos, Callback callback) {
        String owner = owner(charge);
        long patienceNanos = failsOpen ? timeoutNanos / 2 : timeoutNanos;
        boolean isOwnerAway = isAway(owner, patienceNanos);
        Pending request = new Pending(charge, failsOpen, timeoutNanos, callback);
        if (isOwnerAway && !failsOpen || group.limits.isReached(Limit.PENDING_CHARGES, pending.size())) {
            request.giveUp();
            return;
        }
        pending.put(request.id, request);
        group.after(patienceNanos, request);
        if (isOwnerAway) request.fallBack(patienceNanos);
        else request.send();
    }

    private boolean isAway(String owner, long patienceNanos) {
        return group.stalledNanos(owner) >= patienceNanos || group.hasBacklog(owner);
    }

    /** Returns an empty name if there is none. */
    private String firstResponsive(int slot, long silenceNanos) {
        String first = calls.owners().owner(slot).orElse(group.self);
        if (!isSilent(first, silenceNanos)) return first;
        return calls.owners().owners(slot, MAX_CANDIDATES).stream()
                .filter(member -> !isSilent(member, silenceNanos))
                .findFirst()
                .orElse("");
    }

    private boolean isSilent(String member, long nanos) {
        return !member.equals(group.self)
                && (group.hasLease() && group.stalledNanos(member) >= nanos || calls.isSilent(member, nanos));
    }

    /** Charges the request once for each member, but never more than the bucket holds, so a new client passes. */
    private ChargeResult takeShare(Charge charge) {
        int members = Math.max(1, calls.owners().participants().size());
        long tokens = charge.tokens() > charge.capacity() / members ? charge.capacity() : charge.tokens() * members;
        return bucketOwner.takeDirectly(
                new Charge(charge.key(), charge.nanosPerToken(), charge.capacity(), tokens),
                refusals.debtNanos(charge, group.nowNanos));
    }

    void onResult(long id, ChargeResult result, boolean isDirect) {
        Pending request = pending.get(id);
        if (request == null) return;
        if (!isDirect && result.equals(ChargeResult.UNDECIDED) && !request.asked.equals(owner(request.charge))) {
            request.asked = "";
            request.isSent = false;
            request.send();
            return;
        }
        if (request.failsOpen && result.equals(ChargeResult.UNDECIDED)) {
            request.fallBack(request.timeoutNanos / 2);
            return;
        }
        if (request.failsOpen && result.waitNanos() > 0)
            refusals.onRefused(request.charge, result.waitNanos(), group.nowNanos);
        request.end(result, isDirect);
    }

    void onCallFailed(String member) {
        for (Pending request : List.copyOf(pending.values()))
            if (request.candidate.equals(member)) request.fallBack(request.timeoutNanos / 2);
    }

    void onSessionStarted() {
        pending.values().forEach(Pending::send);
    }

    void onEpoch() {
        for (Pending request : pending.values()) {
            request.isSent = false;
            request.send();
        }
    }

    void sweep() {
        refusals.sweep(group.nowNanos);
    }

    void close() {
        List.copyOf(pending.values()).forEach(Pending::giveUp);
    }
}
