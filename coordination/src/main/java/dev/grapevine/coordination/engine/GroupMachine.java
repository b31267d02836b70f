package dev.grapevine.coordination.engine;

import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.protocol.OutageSeries;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.OwnerTable;
import java.util.BitSet;
import java.util.List;

/**
 * One member's part in the locks, jobs and rate limits of a group. It agrees on nothing itself: members, owners and leases come
 * from an exclusive ring. Each input lies between {@link #begin} and {@link #end}. Callbacks run during an input, and must not
 * block.
 */
public final class GroupMachine {
    /** The longest name of a lock or a rate limiter, in UTF-8. */
    public static final int MAX_NAME_BYTES = 1_024;

    /** The longest name of a job. With one of the {@link Keys} before it, it is a key of replicated state, which has 255 bytes. */
    public static final int MAX_JOB_NAME_BYTES = 253;

    /** For how long a lock waits for code that has been told to stop. */
    public static final long CANCELLATION_GRACE_NANOS = 10_000_000_000L;

    private static final long SECOND_NANOS = 1_000_000_000;
    private static final int HEAP_BYTES_PER_BUCKET = 120; // so that they take at most two fifths of it
    private static final int BUCKETS_PER_REFUSAL = 8; // that a member remembers

    /** The effects of the machine. */
    public interface Output {
        /** Starts an RPC. A call of {@link #onResponse} must follow. */
        void call(String member, Frame request);

        /** Asks the ring for a new epoch. */
        void endEpoch(long epoch);

        /** Tells the ring that the holders of its {@link GroupView#revokedSession} have stopped. */
        void releaseSession(long session);
    }

    private final Group group;
    private final Output output;
    private final Registers registers;
    private final LockClient locks;
    private final LockTable lockTable;
    private final TokenBuckets buckets;
    private final DirectCalls direct;
    private final Definitions definitions;
    private final BucketClient limits;
    private final BucketOwner bucketOwner;
    private final JobTable jobs;
    private final OutageSeries stalls = new OutageSeries(); // across epochs, each of which begins its waits anew
    private List<String> lastSilent = List.of();
    private long endEpochNanos;
    private long releasedSession;

    /** Creates the machine. The salt need only be hard to guess from outside. */
    public GroupMachine(String self, long heapBytes, Limits sizes, long salt, JobStore store, Output output) {
        this.output = output;
        group = new Group(self, sizes);
        registers = new Registers(group, key -> jobs().onRead(key));
        locks = new LockClient(group);
        lockTable = new LockTable(group, registers);
        buckets = new TokenBuckets(heapBytes / HEAP_BYTES_PER_BUCKET, salt);
        direct = new DirectCalls(group);
        definitions = new Definitions(group, direct);
        bucketOwner = new BucketOwner(group, buckets);
        limits = new BucketClient(
                group,
                direct,
                bucketOwner,
                new TokenBuckets(heapBytes / HEAP_BYTES_PER_BUCKET / BUCKETS_PER_REFUSAL, salt));
        jobs = new JobTable(group, locks, registers, store);
        group.after(0, this::onSecond);
    }

    public LockClient locks() {
        return locks;
    }

    public Registers registers() {
        return registers;
    }

    public BucketClient limits() {
        return limits;
    }

    public Definitions definitions() {
        return definitions;
    }

    /** Takes the owners that follow from the member list, which count while this node has no lease. */
    public void onLiveOwners(OwnerTable owners) {
        if (!group.hasLease()) direct.setOwners(owners);
    }

    /** Notes that the ring is not exclusive or that this node leaves it, so that no request waits for a lease. */
    public void expectNoLease() {
        group.expectsLease = false;
    }

    public JobTable jobs() {
        return jobs;
    }

    /** Brings the machine up to date with the ring and the clocks. */
    public void begin(GroupView view, long nowNanos, long epochMillis) {
        group.nowNanos = nowNanos;
        group.epochMillis = epochMillis;
        if (group.hasLease() || view.session() != 0) group.leasedNanos = nowNanos;
        if (!view.equals(group.view)) onView(view);
        for (Runnable due; (due = group.timers.pollDue(nowNanos)) != null; ) due.run();
    }

    private void onView(GroupView view) {
        GroupView before = group.view;
        group.retained.onView(before, view, group.barrier);
        if (group.hasLease() && view.session() != before.session()) {
            group.view = before.withoutSession();
            locks.onSessionEnded();
        }
        group.view = view;
        if (group.hasLease()) direct.setOwners(view.owners());
        if (view.epoch() != before.epoch() || !view.members().equals(before.members())) {
            bucketOwner.beforeEpoch(before);
            group.onEpoch();
            lockTable.onEpoch();
            registers.onEpoch();
            locks.onEpoch();
            bucketOwner.onEpoch();
            limits.onEpoch();
            group.startHandOver();
            bucketOwner.resendDecisions(); // the hand-over does not wait for these
        } else if (view.session() != before.session()) {
            locks.onSessionStarted();
            limits.onSessionStarted();
        }
        if (view.session() != before.session()) jobs.check();
    }

    private void onSecond() {
        group.after(SECOND_NANOS, this::onSecond);
        buckets.sweep(group.nowNanos);
        limits.sweep();
        registers.sweep();
        lockTable.onSecond();
        jobs.onSecond();
        List<String> silent = group.silentMembers(SECOND_NANOS);
        stalls.update(!silent.isEmpty(), group.nowNanos);
        if (!silent.isEmpty()) lastSilent = silent;
    }

    /** Handles a peer's RPC, and returns the response. */
    public Frame onRequest(String from, Frame request) {
        if (request.epoch() == DirectCalls.EPOCH)
            return new Frame(
                    DirectCalls.EPOCH,
                    0,
                    0,
                    request.messages().stream().map(this::answerDirectly).toList());
        if (request.epoch() != group.view.epoch() || !group.isMember(from)) return Frame.NONE;
        Channel channel = group.channel(from);
        deliver(channel, request);
        return channel.frame(group.nowNanos);
    }

    private GroupMessage answerDirectly(GroupMessage request) {
        return switch (request) {
            case GroupMessage.TakeDirectly take ->
                new GroupMessage.Taken(take.id(), bucketOwner.takeDirectly(take.charge(), take.debtNanos()));
            case GroupMessage.Definition definition -> definitions.answer(definition);
            default -> new GroupMessage.Synced();
        };
    }

    private void onDirectResponse(String from, List<GroupMessage> answers) {
        direct.onCallEnded(from, !answers.isEmpty());
        if (answers.isEmpty()) limits.onCallFailed(from);
        for (GroupMessage answer : answers)
            if (answer instanceof GroupMessage.Taken taken) limits.onResult(taken.id(), taken.result(), true);
            else if (answer instanceof GroupMessage.Definition definition) definitions.onAnswer(definition);
    }

    /** Handles the end of an RPC; the response is {@link Frame#NONE} if it failed. */
    public void onResponse(String from, Frame request, Frame response) {
        if (request.epoch() == DirectCalls.EPOCH) {
            onDirectResponse(from, response.messages());
            return;
        }
        Channel channel = group.channels.get(from);
        if (channel == null || request.epoch() != group.view.epoch()) return;
        channel.onCallEnded(
                response.epoch() == request.epoch() && response.received() > request.first(), group.nowNanos);
        if (response.epoch() == request.epoch()) deliver(channel, response);
    }

    private void deliver(Channel channel, Frame frame) {
        Invariant.check(
                frame.epoch() == group.view.epoch(),
                "a message is delivered in the epoch in which it was sent, or never");
        // A peer that keeps asking and never acks would fill the memory with responses.
        if (channel.unacked.size() > 4 * Group.MAX_REQUESTS)
            frame = new Frame(frame.epoch(), frame.first(), frame.received(), List.of());
        for (GroupMessage message : channel.onFrame(frame)) onMessage(channel.peer, message);
        deliverOwn();
    }

    private void deliverOwn() {
        for (GroupMessage message; (message = group.loopback.poll()) != null; ) onMessage(group.self, message);
    }

    private void onMessage(String from, GroupMessage message) {
        switch (message) {
            case GroupMessage.Take take -> bucketOwner.onTake(from, take);
            case GroupMessage.Taken taken -> limits.onResult(taken.id(), taken.result(), false);
            case GroupMessage.Acquire acquire -> lockTable.onAcquire(from, acquire);
            case GroupMessage.Granted granted -> locks.onGranted(granted);
            case GroupMessage.Release release -> lockTable.onRelease(from, release);
            case GroupMessage.Released released -> locks.onReleased(released.id());
            case GroupMessage.Busy busy -> locks.onBusy(busy);
            case GroupMessage.Wanted wanted -> locks.onWanted(wanted.id());
            case GroupMessage.Held held -> lockTable.onHeld(from, held);
            case GroupMessage.Buckets handedOver -> bucketOwner.onBuckets(handedOver);
            case GroupMessage.Copy copy -> registers.merge(copy.register());
            case GroupMessage.Read read -> registers.onRead(from, read);
            case GroupMessage.ReadDone done -> registers.onReadDone(from, done);
            case GroupMessage.Unknown unknown -> {}
            case GroupMessage.TakeDirectly onlyOutsideOfEpochs -> {}
            case GroupMessage.Definition onlyOutsideOfEpochs -> {}
            case GroupMessage.Sync sync -> group.send(from, new GroupMessage.Synced());
            case GroupMessage.Synced synced -> {
                if (group.barrier.onSynced(from)) onBarrier();
            }
            case GroupMessage.HandedOver(BitSet members) -> {
                if (group.barrier.onHandedOver(members)) onBarrier();
            }
        }
    }

    private void onBarrier() {
        Invariant.check(
                group.barrier.isComplete(), "an owner decides about new keys only when all members have handed over");
        lockTable.onSynced();
        bucketOwner.onSynced();
    }

    /** Sends what the input has caused, and returns when the machine needs the next one at the latest. */
    public long end() {
        if (group.endsHandOver()) {
            registers.onHandedOver();
            group.send(group.self, new GroupMessage.HandedOver(group.ownPosition()));
        }
        group.barrier.advance();
        deliverOwn();
        if (lockTable.needsNewEpoch() && group.nowNanos >= endEpochNanos) {
            endEpochNanos = group.nowNanos + SECOND_NANOS / 4;
            output.endEpoch(group.view.epoch());
        }
        if (group.view.revokedSession() > releasedSession && !locks.hasHolds()) {
            releasedSession = group.view.revokedSession();
            output.releaseSession(releasedSession);
        }
        direct.flush(output::call);
        long nextNanos = Math.min(group.timers.nextDeadlineNanos(), group.barrier.nextDeadlineNanos());
        for (Channel channel : group.channels.values()) {
            if (channel.dueNanos() <= group.nowNanos) output.call(channel.peer, channel.request(group.nowNanos));
            nextNanos = Math.min(nextNanos, channel.dueNanos());
        }
        return nextNanos;
    }

    /** Fails whatever is under way. Replaces {@link #end} once the node has stopped. */
    public void close() {
        locks.close();
        onView(GroupView.NONE);
        limits.close();
        registers.close();
        jobs.retries.close();
    }

    public boolean isReady() {
        return group.isReady;
    }

    /** Sets whether this member takes work that another can do. */
    public void setReady(boolean isReady) {
        group.isReady = isReady;
    }

    public boolean hasLease() {
        return group.hasLease();
    }

    /**
     * Returns whether this node owns no keys, and the others have all that it has sent. It keeps its buckets while there is
     * no owner, and so waits for a successor that is still joining.
     */
    public boolean hasHandedOff() {
        List<OwnerTable.Participant> owners = group.view.owners().participants();
        return !(owners.isEmpty() && group.view.hasSuccessor())
                && owners.stream().noneMatch(owner -> owner.name().equals(group.self))
                && group.channels.values().stream().allMatch(channel -> channel.unacked.isEmpty());
    }

    /** Returns the members that this node has last waited for, if such waits have gone on for longer than a failover takes. */
    public List<String> silentMembers() {
        return stalls.isLong() ? lastSilent : List.of();
    }
}
