package dev.grapevine.coordination.engine;

import dev.grapevine.core.Limit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Sends this node's requests for tokens to the owners. It needs a lease, or each side of a partition would have its own buckets. */
public final class BucketClient {
    private final class Pending implements Runnable {
        final GroupMessage.Take take;
        final Consumer<ChargeResult> onDone;
        boolean isSent; // in this epoch

        Pending(GroupMessage.Take take, Consumer<ChargeResult> onDone) {
            this.take = take;
            this.onDone = onDone;
        }

        void send() {
            if (isSent || !group.hasLease()) return;
            isSent = true;
            group.send(owner(take.charge()), take);
        }

        /** Called at the timeout. */
        @Override
        public void run() {
            onResult(take.id(), ChargeResult.UNDECIDED);
        }
    }

    private final Group group;
    private final Map<Long, Pending> pending = new LinkedHashMap<>();

    BucketClient(Group group) {
        this.group = group;
    }

    private String owner(Charge charge) {
        return group.owner(Charge.slotOf(charge.key()));
    }

    /** Asks for tokens. In an outage that is older than the timeout, it does not wait. */
    public void take(Charge charge, long timeoutNanos, Consumer<ChargeResult> onDone) {
        String owner = owner(charge);
        if (group.stalledNanos(owner) >= timeoutNanos
                || group.limits.isReached(Limit.PENDING_CHARGES, pending.size())
                || group.hasBacklog(owner)) {
            onDone.accept(ChargeResult.UNDECIDED);
            return;
        }
        Pending request = new Pending(new GroupMessage.Take(group.nextId(), charge), onDone);
        pending.put(request.take.id(), request);
        group.after(timeoutNanos, request);
        request.send();
    }

    void onResult(long id, ChargeResult result) {
        Pending request = pending.remove(id);
        if (request == null) return;
        group.timers.cancel(request);
        request.onDone.accept(result);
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

    void close() {
        List.copyOf(pending.values()).forEach(Pending::run);
    }
}
