package dev.grapevine.coordination.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.coordination.engine.ArbiterJobStore.Result;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.protocol.MemberTree;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.OwnerTable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GroupMachineTest {
    private static final long SECOND = 1_000_000_000;
    private static final GroupView VIEW = view(1);

    private static GroupView view(long epoch) {
        return view(epoch, "b");
    }

    private static GroupView view(long epoch, String peer) {
        return view(epoch, peer, 2);
    }

    private static GroupView view(long epoch, String peer, long process) {
        return new GroupView(
                epoch,
                List.of("a", peer),
                new MemberTree(List.of(new Peer("a", 1, 0, 1), new Peer(peer, process, 0, 1)), 0, Limits.DEFAULT),
                new OwnerTable(List.of(new OwnerTable.Participant("a", 1, ""))),
                List.of("a", peer),
                List.of(),
                1,
                0,
                false,
                false);
    }

    private record Peer(String name, long id, int zone, long since) implements MemberTree.Peer {}

    /** A node that has not synced, and whose calls are never answered. */
    private static class Surroundings implements JobStore, GroupMachine.Output {
        @Override
        public boolean isReady() {
            return false;
        }

        @Override
        public boolean isReplicated() {
            return true;
        }

        @Override
        public Register get(String key) {
            return Register.absent(key);
        }

        @Override
        public Set<String> keys(String prefix) {
            return Set.of();
        }

        @Override
        public void read(String key, Runnable onDone, Consumer<Failure> onFailure) {}

        @Override
        public void write(Register previous, Register next, Runnable onDone, Consumer<Failure> onFailure) {}

        @Override
        public void call(String member, Frame request) {}

        @Override
        public void endEpoch(long epoch) {}

        @Override
        public void releaseSession(long session) {}
    }

    private static GroupMachine machine() {
        GroupMachine machine =
                new GroupMachine("a", 1 << 20, Limits.DEFAULT, 0, new Surroundings(), new Surroundings());
        machine.begin(VIEW, 0, 0);
        return machine;
    }

    @Test
    @Tag("slow")
    void aDamagedFrameIsRejectedOrHandled() {
        Register record = new Register(
                "r/j",
                1,
                1,
                "b",
                Register.encode(new JobRecord("daily", 1, 2, 0, List.of(), List.of(), "", 0)),
                SECOND);
        byte[] valid = Register.encode(new Frame(
                1,
                0,
                0,
                List.of(
                        new GroupMessage.Synced(),
                        new GroupMessage.Held(1, "l", 5),
                        new GroupMessage.Acquire(2, "l", Acquisition.Mode.WAIT),
                        new GroupMessage.Release(1, "l"),
                        new GroupMessage.Buckets(new long[] {7, SECOND, 5}),
                        new GroupMessage.Take(3, new Charge(7, SECOND, 10, 1)),
                        new GroupMessage.Copy(record),
                        new GroupMessage.Read(4, List.of(record), List.of("r/j"), 5),
                        new GroupMessage.ReadDone(1, BitSet.valueOf(new long[] {2}), Clocks.of(5), 9),
                        new GroupMessage.HandedOver(BitSet.valueOf(new long[] {5})),
                        new GroupMessage.Wanted(1),
                        new GroupMessage.TakeDirectly(5, SECOND, new Charge(7, SECOND, 10, 1)),
                        new GroupMessage.Definition("j/j", "b", "daily"),
                        new GroupMessage.Granted(1, 1))));
        SplittableRandom random = new SplittableRandom(1);
        int rejected = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] damaged = valid.clone();
            for (int changes = 0; changes < 2; changes++)
                damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            Frame frame;
            try {
                frame = decode(damaged);
            } catch (MalformedPacketException e) {
                rejected++;
                continue;
            }
            GroupMachine machine = machine();
            decode(Register.encode(machine.onRequest("b", frame)));
            decode(Register.encode(machine.onRequest("b", new Frame(DirectCalls.EPOCH, 0, 0, frame.messages()))));
            machine.jobs().records();
            machine.end();
        }
        assertThat(rejected).isBetween(1, 19_000);
    }

    private static Frame decode(byte[] bytes) {
        return Frame.NONE.visitFields(Fields.reader(ByteBuffer.wrap(bytes)));
    }

    @Test
    void anOwnerWaitsForEveryMemberAndNamesTheSilentOne() {
        GroupMachine machine = machine();
        List<ChargeResult> results = new ArrayList<>();
        machine.limits()
                .take(new Charge(7, SECOND, 10, 1), false, 60 * SECOND, (result, isFallback) -> results.add(result));
        machine.end();
        for (int second = 1; second <= 22; second++) machine.begin(VIEW, second * SECOND, 0);
        machine.onRequest("b", new Frame(2, 0, 1, List.of(new GroupMessage.Synced())));
        machine.onRequest("stranger", new Frame(1, 0, 0, List.of(new GroupMessage.Synced())));
        assertThat(machine.silentMembers()).containsExactly("b");
        assertThat(results).isEmpty();
        machine.onRequest("b", new Frame(1, 0, 1, List.of(new GroupMessage.Synced())));
        assertThat(results).containsExactly(new ChargeResult(9, 0));
        for (int second = 23; second <= 28; second++) machine.begin(VIEW, second * SECOND, 0);
        assertThat(machine.silentMembers()).isEmpty();
    }

    /** Lets "b" end the barrier of an epoch and ask for a token, and returns the decisions. It acks none. */
    private static List<GroupMessage> ask(GroupMachine owner, GroupView view, long id) {
        owner.begin(view, 0, 0);
        owner.end();
        GroupMessage take = new GroupMessage.Take(id, new Charge(7, SECOND, 3, 1));
        GroupMessage handedOver = new GroupMessage.HandedOver(view.tree().all());
        Frame response = owner.onRequest(
                "b", new Frame(view.epoch(), 0, 0, List.of(new GroupMessage.Synced(), handedOver, take)));
        return response.messages().stream()
                .filter(GroupMessage.Taken.class::isInstance)
                .toList();
    }

    @Test
    void aRequestThatIsRepeatedInEachEpochTakesOneToken() {
        GroupMachine owner = machine();
        GroupMessage first = new GroupMessage.Taken(1, new ChargeResult(2, 0));
        for (long epoch = 1; epoch <= 5; epoch++)
            assertThat(ask(owner, view(epoch), 1)).containsExactly(first);
        assertThat(ask(owner, view(6), 2)).containsExactly(first, new GroupMessage.Taken(2, new ChargeResult(1, 0)));
    }

    /** Three members, whose calls are answered in the order in which they were made. */
    private static final class Trio {
        private record Call(String from, String to, Frame request) {}

        private static final List<String> NAMES = List.of("a", "b", "c");
        final Map<String, GroupMachine> machines = new TreeMap<>();
        final ArrayDeque<Call> calls = new ArrayDeque<>();
        private GroupView view = GroupView.NONE;

        Trio() {
            this(Surroundings::new);
        }

        Trio(Supplier<JobStore> stores) {
            for (String name : NAMES) {
                Surroundings surroundings = new Surroundings() {
                    @Override
                    public void call(String member, Frame request) {
                        calls.add(new Call(name, member, request));
                    }
                };
                machines.put(name, new GroupMachine(name, 1 << 20, Limits.DEFAULT, 0, stores.get(), surroundings));
            }
        }

        /** The calls of the epoch before are lost. */
        void enter(long epoch, String owner) {
            calls.clear();
            List<Peer> peers = NAMES.stream()
                    .map(name -> new Peer(name, name.hashCode(), 0, 1))
                    .toList();
            OwnerTable owners = new OwnerTable(List.of(new OwnerTable.Participant(owner, 1, "")));
            MemberTree tree = new MemberTree(peers, 0, Limits.DEFAULT);
            view = new GroupView(epoch, NAMES, tree, owners, NAMES, List.of(), 1, 0, false, false);
            advanceTo(0);
        }

        void advanceTo(long nowNanos) {
            for (GroupMachine machine : machines.values()) {
                machine.begin(view, nowNanos, nowNanos / 1_000_000);
                machine.end();
            }
        }

        List<ChargeResult> take(String client) {
            List<ChargeResult> results = new ArrayList<>();
            GroupMachine machine = machines.get(client);
            machine.limits()
                    .take(new Charge(7, 60 * SECOND, 3, 1), false, SECOND, (result, isFallback) -> results.add(result));
            machine.end();
            return results;
        }

        /** Returns the grant, once there is one. */
        List<Acquisition> acquire(String client) {
            List<Acquisition> granted = new ArrayList<>();
            GroupMachine machine = machines.get(client);
            machine.locks().acquire("door", Acquisition.Mode.WAIT, Long.MAX_VALUE, new Acquisition.Listener() {
                @Override
                public void onGranted(Acquisition acquisition) {
                    granted.add(acquisition);
                }

                @Override
                public void onFailure(Failure failure) {}
            });
            machine.end();
            deliver(1_000);
            return granted;
        }

        void deliver(int messages) {
            for (Call call; messages-- > 0 && (call = calls.poll()) != null; ) {
                Frame response = machines.get(call.to).onRequest(call.from, call.request);
                if (messages-- > 0) machines.get(call.from).onResponse(call.to, call.request, response);
                machines.values().forEach(GroupMachine::end);
            }
        }
    }

    @Test
    void aRequestTakesOneTokenWheneverItsKeyMovesAndWhereverTo() {
        for (String client : Trio.NAMES)
            for (String nextOwner : Trio.NAMES)
                for (int first = 0; first < 12; first++)
                    for (int second = 0; second < 24; second++) {
                        Trio trio = new Trio();
                        trio.enter(1, "a");
                        List<ChargeResult> interrupted = trio.take(client);
                        trio.deliver(first);
                        trio.enter(2, nextOwner);
                        trio.deliver(second);
                        trio.enter(3, "b");
                        trio.deliver(1_000);
                        List<ChargeResult> next = trio.take(client);
                        trio.deliver(1_000);

                        assertThat(List.of(interrupted, next))
                                .as("%s asks; %d messages, on to %s, %d messages", client, first, nextOwner, second)
                                .containsExactly(List.of(new ChargeResult(2, 0)), List.of(new ChargeResult(1, 0)));
                    }
    }

    @Test
    void aRequestWhoseAnswerIsLostHasTakenItsToken() {
        Trio trio = new Trio();
        trio.enter(1, "a");
        trio.take("a");
        trio.deliver(1_000);
        List<ChargeResult> lost = trio.take("b");
        trio.deliver(1);
        trio.advanceTo(SECOND);

        assertThat(lost).containsExactly(ChargeResult.UNDECIDED);
        assertThat(trio.take("a")).containsExactly(new ChargeResult(0, 0));
    }

    /** Each member counts from when a reservation arrived, so it ends first on the holder, which renews it just then. */
    @Test
    void aReservationThatIsRenewedAsItEndsHoldsOnTheOwnerToo() {
        Trio trio = new Trio();
        trio.enter(1, "a");
        GroupMachine holder = trio.machines.get("b");
        Acquisition hold = trio.acquire("b").getFirst();
        List<String> confirmed = new ArrayList<>();
        holder.registers().reserve(hold, 60 * SECOND, SECOND, () -> confirmed.add("first"), failure -> {});
        holder.end();
        trio.advanceTo(SECOND / 100);
        trio.deliver(1_000);
        trio.advanceTo(60 * SECOND);
        holder.registers().reserve(hold, 60 * SECOND, SECOND, () -> confirmed.add("second"), failure -> {});
        holder.end();
        trio.deliver(1_000);

        trio.advanceTo(70 * SECOND);
        holder.locks().release(hold);
        holder.end();

        assertThat(confirmed).containsExactly("first", "second");
        assertThat(trio.acquire("c")).isEmpty();
    }

    /** The members keep the record of a job for 30 days, also if the job no longer exists. */
    @Test
    void theRecordsOfJobsDoNotCountAsReservations() {
        assertThat(reserveBeside(Keys.JOB_RECORD, 0)).containsExactly("confirmed");
    }

    @Test
    void reservationsCountAgainstTheirLimitUntilTheyEnd() {
        assertThat(reserveBeside(Keys.LOCK, 0)).containsExactly("rejected");
        assertThat(reserveBeside(Keys.LOCK, 2)).containsExactly("confirmed");
    }

    /** Reserves a lock some seconds after the holder got as many registers of one second as it may have reservations. */
    private static List<String> reserveBeside(String prefix, int seconds) {
        Trio trio = new Trio();
        trio.enter(1, "a");
        GroupMachine holder = trio.machines.get("b");
        Acquisition hold = trio.acquire("b").getFirst();
        for (int i = 0; i < Limits.DEFAULT.get(Limit.RESERVATIONS); i++)
            holder.registers().merge(new Register(prefix + i, 1, 1, "a", new byte[0], SECOND));
        trio.advanceTo(seconds * SECOND);
        List<String> ends = new ArrayList<>();
        holder.registers().reserve(hold, SECOND, SECOND, () -> ends.add("confirmed"), failure -> ends.add("rejected"));
        holder.end();
        trio.deliver(1_000);
        return ends;
    }

    /** An arbiter that answers when it is told to. */
    private static final class Arbiter implements ArbiterJobStore.Calls {
        final ArrayDeque<Runnable> calls = new ArrayDeque<>();
        private final Map<String, String> records = new TreeMap<>();

        @Override
        public void read(String key, Consumer<Result> onResult) {
            calls.add(() -> onResult.accept(new Result.Value(records.get(key))));
        }

        @Override
        public void compareAndSet(String key, @Nullable String expected, String value, Consumer<Result> onResult) {
            calls.add(() -> {
                boolean matches = Objects.equals(records.get(key), expected);
                if (matches) records.put(key, value);
                onResult.accept(matches ? new Result.Value(value) : new Result.Refused());
            });
        }
    }

    /** Notes the scheduled times of the runs, and ends each as a success. */
    private record Runs(List<Long> started, ArrayDeque<Runnable> later, List<JobMachine> jobs)
            implements JobMachine.Listener {
        @Override
        public void onStart(JobRecord.Attempt attempt, Acquisition lock, byte[] triggerHeaders) {
            started.add(attempt.of().scheduled());
            later.add(() -> jobs.forEach(job -> job.onTaskEnded(attempt.token(), JobRecord.Outcome.SUCCEEDED, "")));
        }

        @Override
        public void onCancel() {}

        @Override
        public void onAbandoned() {}

        @Override
        public void onOutcome(JobRecord.Attempt attempt, long durationNanos) {}
    }

    /** A service that names jobs after what they work on leaves records behind, which the members keep for 30 days. */
    @Test
    void anOccurrenceStartsOnceHoweverManyJobsHaveLeftTheirRecords() {
        Arbiter arbiter = new Arbiter();
        Trio trio = new Trio(() -> new ArbiterJobStore(arbiter));
        trio.enter(1, "a");
        Runs runs = new Runs(new ArrayList<>(), arbiter.calls, new ArrayList<>());
        JobPolicy policy = new JobPolicy(
                "every 5s",
                time -> (Math.floorDiv(time, 5_000) + 1) * 5_000,
                JobPolicy.Misfire.RUN_ONCE,
                60_000,
                0,
                0,
                Long.MAX_VALUE);
        for (GroupMachine machine : trio.machines.values()) {
            for (int i = 0; i < 70_000; i++)
                machine.registers().merge(new Register("r/" + i, 1, 1, "a", new byte[0], JobRecord.RETENTION_NANOS));
            runs.jobs.add(machine.jobs().add("j", policy, runs));
        }

        for (int second = 1; second <= 6; second++) {
            trio.advanceTo(second * SECOND);
            while (!arbiter.calls.isEmpty() || !trio.calls.isEmpty()) {
                if (arbiter.calls.poll() instanceof Runnable call) call.run();
                trio.machines.values().forEach(GroupMachine::end);
                trio.deliver(1_000);
            }
        }

        assertThat(runs.started).containsExactly(5_000L);
    }

    @Test
    void aRestartedMemberGetsNoDecisionOfItsEarlierProcess() {
        GroupMachine owner = machine();
        ask(owner, view(1), 1);
        assertThat(ask(owner, view(2, "b", 3), 1)).containsExactly(new GroupMessage.Taken(1, new ChargeResult(1, 0)));
    }

    @Test
    void newEpochsDoNotHideAMemberThatStaysSilent() {
        GroupMachine machine = machine();
        machine.limits().take(new Charge(7, SECOND, 10, 1), false, 60 * SECOND, (result, isFallback) -> {});
        machine.end();
        for (int second = 1; second < 24; second++) {
            machine.begin(view(1 + second / 6), second * SECOND, 0);
            machine.end();
        }
        assertThat(machine.silentMembers()).containsExactly("b");
    }

    @Test
    void nobodyWaitsForAHolderThatIsNoLongerAMember() {
        GroupMachine machine = machine();
        GroupMessage acquire = new GroupMessage.Acquire(1, "l/door", Acquisition.Mode.WAIT);
        machine.onRequest("b", new Frame(1, 0, 0, List.of(acquire, new GroupMessage.Synced())));
        GroupView withoutHolder = view(2, "c");
        machine.begin(withoutHolder, 0, 0);
        machine.onRequest("c", new Frame(2, 0, 0, List.of(acquire)));

        // The barrier takes so long that the holder is due to hear of the waiter.
        machine.begin(withoutHolder, 2 * SECOND, 0);
        Frame grant = machine.onRequest("c", new Frame(2, 1, 0, List.of(new GroupMessage.Synced())));
        machine.onRequest("c", new Frame(2, 2, grant.messages().size(), List.of()));
        for (int second = 3; second < 30; second++) {
            machine.begin(withoutHolder, second * SECOND, 0);
            machine.end();
        }

        assertThat(grant.messages()).last().isInstanceOf(GroupMessage.Granted.class);
        assertThat(machine.silentMembers()).isEmpty();
    }

    @Test
    void theLocksOfJobsLeaveTheApplicationItsShare() {
        Limits two = new Limits(Map.of(Limit.LOCKS_PER_MEMBER, 2));
        GroupMachine machine = new GroupMachine("a", 1 << 20, two, 0, new Surroundings(), new Surroundings());
        machine.begin(VIEW, 0, 0);
        List<String> rejected = new ArrayList<>();
        for (String lock : List.of("j/1", "j/2", "l/1", "l/2", "l/3"))
            machine.locks().request(lock, Acquisition.Mode.WAIT, SECOND, new Acquisition.Listener() {
                @Override
                public void onGranted(Acquisition acquisition) {}

                @Override
                public void onFailure(Failure failure) {
                    rejected.add(lock);
                }
            });
        assertThat(rejected).containsExactly("l/3");
    }

    @Test
    void fullBucketsAreGoneAfterEightSweeps() {
        TokenBuckets buckets = new TokenBuckets(10_000, 0);
        new SplittableRandom(1).longs(10_000).forEach(key -> buckets.take(new Charge(key, SECOND, 10, 1), 0));
        assertThat(buckets.size()).isEqualTo(10_000);
        for (int i = 0; i < 8; i++) buckets.sweep(SECOND);
        assertThat(buckets.size()).isZero();
    }
}
