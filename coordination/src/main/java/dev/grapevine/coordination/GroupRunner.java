package dev.grapevine.coordination;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.Ring;
import dev.grapevine.RpcMethod;
import dev.grapevine.coordination.engine.ArbiterJobStore;
import dev.grapevine.coordination.engine.Frame;
import dev.grapevine.coordination.engine.GroupMachine;
import dev.grapevine.coordination.engine.Register;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.OwnerTable;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.runtime.ArbiterRecords;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs a {@link GroupMachine} on the threads that have an input for it, one at a time, and performs its effects after each. The
 * node's event loop never waits for it. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // each outcome is handled
final class GroupRunner implements GroupMachine.Output {
    /** For operations without a timeout of their own: longer than a takeover through the arbiter. */
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration RPC_TIMEOUT = Duration.ofSeconds(5);
    private static final long MIN_TIMER_NANOS = 100_000;
    private static final Codec<Frame> FRAMES =
            Codec.of(Register::encode, bytes -> Frame.NONE.visitFields(Fields.reader(ByteBuffer.wrap(bytes))));

    private record Wait(Predicate<GroupMachine> condition, long sinceNanos, long timeoutNanos, Call<Boolean> call) {}

    final Grapevine node;
    final Driver driver;
    final String group;
    final Ring ring;
    private final RpcMethod<Frame, Frame> rpc;
    private final GroupMachine machine; // this and the rest are guarded by this
    private final List<Wait> waits = new ArrayList<>();
    private List<Runnable> effects = new ArrayList<>();
    private long timerNanos = Long.MAX_VALUE;
    private volatile Supplier<GroupView> view = () -> GroupView.NONE;

    private volatile OwnerTable liveOwners = OwnerTable.EMPTY;

    GroupRunner(Grapevine node, String group, Ring ring) {
        this.node = node;
        this.group = group;
        this.ring = ring;
        driver = ExtensionHost.of(node).driver();
        rpc = node.rpc().method(ring.name(), FRAMES, FRAMES);
        ArbiterRecords arbiter = ExtensionHost.of(node).arbiterRecords();
        machine = new GroupMachine(
                node.name(),
                ExtensionHost.of(node).heapBytes(),
                ExtensionHost.of(node).limits(),
                driver.nowNanos(),
                arbiter == null
                        ? new ReplicatedJobStore(node, ring.name(), this::later)
                        : new ArbiterJobStore(new JobRecordCalls(this, group, arbiter)),
                this);
    }

    void start() {
        rpc.onRequest(request -> run(machine -> {
            Frame response = machine.onRequest(request.sender(), request.value());
            effects.addFirst(() -> request.respond(response));
        }));
        if (ring.isExclusive())
            view = ExtensionHost.of(node)
                    .watch(ring.name(), () -> driver.executor().execute(this::tick));
        else run(GroupMachine::expectNoLease);
        driver.closed().thenRunAsync(this::tick, driver.executor());
        tick();
    }

    /** Returns whether this node's lease has lasted since that session began. Does not wait for the machine. */
    boolean hasSession(long session) {
        return view.get().session() == session;
    }

    /** Tells a machine without a lease whom its rate limiters can ask. It may wait for the event loop. */
    void updateLiveOwners() {
        if (!hasSession(0)) return;
        OwnerTable owners = ExtensionHost.of(node).liveOwners(ring.name(), liveOwners);
        liveOwners = owners;
        run(machine -> machine.onLiveOwners(owners));
    }

    /** @throws RejectedException if the group was opened only for rate limits */
    void requireExclusive(String what) {
        if (!ring.isExclusive())
            throw new RejectedException(
                    RejectionReason.UNSUPPORTED,
                    "group " + group + " cannot have " + what + ": open it with RingOptions.exclusive");
    }

    private void tick() {
        run(machine -> {});
    }

    void run(Consumer<GroupMachine> input) {
        apply(machine -> {
            input.accept(machine);
            return true;
        });
    }

    <T> T apply(Function<GroupMachine, T> input) {
        driver.checkCaller();
        T result;
        List<Runnable> due;
        synchronized (this) {
            boolean isClosed = driver.closed().isDone() || driver.violation() != null;
            long nowNanos = driver.machineNanos();
            try {
                machine.begin(isClosed ? GroupView.NONE : view.get(), nowNanos, driver.epochMillis());
                result = input.apply(machine);
                if (isClosed) machine.close();
                else wakeAt(machine.end(), nowNanos);
            } catch (AssertionError violation) {
                effects.clear(); // nothing that was decided in an impossible state may take effect
                driver.abort(violation);
                throw violation;
            }
            if (!waits.isEmpty()) waits.removeIf(wait -> tryEnd(wait, isClosed, nowNanos));
            due = effects;
            effects = new ArrayList<>();
        }
        for (Runnable effect : due) effect.run();
        return result;
    }

    /** Performs an effect of the present input after it. The effect must not block. */
    void later(Runnable effect) {
        effects.add(effect);
    }

    /** Like {@link #later}, on a thread of its own, as the application's code needs. */
    void spawn(Runnable task) {
        later(() -> driver.executor().execute(task));
    }

    private void wakeAt(long deadlineNanos, long nowNanos) {
        if (deadlineNanos >= timerNanos) return;
        timerNanos = deadlineNanos;
        later(() -> driver.delay(Math.max(MIN_TIMER_NANOS, deadlineNanos - nowNanos))
                .thenRunAsync(
                        () -> run(machine -> {
                            if (timerNanos == deadlineNanos) timerNanos = Long.MAX_VALUE;
                        }),
                        driver.executor()));
    }

    /** Completes with whether the condition came true in time. */
    CompletableFuture<Boolean> until(Predicate<GroupMachine> condition, Duration timeout) {
        long nanos = GroupArguments.positive("timeout", timeout);
        Call<Boolean> call = new Call<>(this, "wait for group", group);
        return call.start(machine -> waits.add(new Wait(condition, driver.machineNanos(), nanos, call)));
    }

    private boolean tryEnd(Wait wait, boolean isClosed, long nowNanos) {
        boolean holds = wait.condition.test(machine);
        long remainingNanos = wait.timeoutNanos - Math.max(0, nowNanos - wait.sinceNanos);
        if (holds || isClosed || remainingNanos <= 0) {
            wait.call.complete(holds);
            return true;
        }
        if (remainingNanos < timerNanos - nowNanos) wakeAt(nowNanos + remainingNanos, nowNanos);
        return false;
    }

    @Override
    public void call(String member, Frame request) {
        later(() -> rpc.request(member, request, RPC_TIMEOUT)
                .whenComplete((response, error) -> run(machine ->
                        machine.onResponse(member, request, error == null ? response.value() : Frame.NONE))));
    }

    @Override
    public void endEpoch(long epoch) {
        later(() -> driver.post(new RingCommand.EndEpoch(ring.name(), epoch)));
    }

    @Override
    public void releaseSession(long session) {
        later(() -> driver.post(new RingCommand.SessionReleased(ring.name(), session)));
    }
}
