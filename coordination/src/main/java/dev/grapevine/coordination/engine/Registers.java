package dev.grapevine.coordination.engine;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.Invariant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Replicates {@link Register}s by writing to all members of the epoch, and reading from all. A majority would not do: with an
 * arbiter, any one member can carry the group on. A member that fails delays both until the ring has dropped it.
 *
 * <p>Both also wait for an epoch whose members include a majority of the voters. So a read meets every earlier write, even if
 * all members have changed in between. A new voter gets all registers from the other voters.
 */
public final class Registers {
    // A key's first owners get a copy if they are new, so that it outlasts a rollout.
    private static final int PREFERENCE_LIST_SIZE = 3;

    /** A member that leaves the group and returns may have missed writes, and so is another owner. */
    private record Owner(String name, long since) {}

    private static final class Stored {
        final Register register;
        final long untilNanos;
        List<Owner> served = List.of(); // need no copy from this node
        List<Owner> serving = List.of(); // will not once this epoch's hand-over is acked

        Stored(Register register, long untilNanos) {
            this.register = register;
            this.untilNanos = untilNanos;
        }
    }

    /** A read or a write under way. It starts again in each epoch. */
    private final class Round implements Runnable {
        final long id = group.nextId();
        final List<Register> written;
        final List<String> read;
        final Consumer<Survey> onDone;
        final Consumer<Failure> onFailure;
        RegisterReads.Answers answers;

        Round(List<Register> written, List<String> read, Consumer<Survey> onDone, Consumer<Failure> onFailure) {
            this.written = written;
            this.read = read;
            this.onDone = onDone;
            this.onFailure = onFailure;
            answers = send();
        }

        RegisterReads.Answers send() {
            return reads.start(written, read, survey -> {
                end();
                onDone.accept(survey);
            });
        }

        /** Called at the timeout. */
        @Override
        public void run() {
            fail(Failure.unanswered(group.view.hasMajority() ? answers.missing() : group.awaitedVoters()));
        }

        void fail(Failure failure) {
            end();
            onFailure.accept(failure);
        }

        void end() {
            Round ended = rounds.remove(id);
            Invariant.check(ended != null, "a read or a write ends once");
            answers.cancel();
            group.timers.cancel(this);
        }
    }

    private final Group group;
    private final Map<String, Stored> stored = new LinkedHashMap<>();
    private final Map<Long, Round> rounds = new LinkedHashMap<>();

    private final RegisterReads reads;
    private final ToLongFunction<String> onRead;
    private List<Owner> fellowVoters = List.of(); // empty unless this node votes
    private int reservations; // among the stored registers; the others belong to jobs

    /** @param onRead gets the keys that any member reads, and returns this member's {@link JobFitness} or 0 */
    Registers(Group group, ToLongFunction<String> onRead) {
        this.group = group;
        this.onRead = onRead;
        reads = new RegisterReads(group);
    }

    /** Returns this node's version. */
    Register get(String key) {
        Stored found = stored.get(key);
        return found == null || found.untilNanos <= group.nowNanos
                ? Register.absent(key)
                : found.register.withTimeToLive(found.untilNanos - group.nowNanos);
    }

    Set<String> keys() {
        return stored.keySet();
    }

    /** Keeps a lock from being granted again for this time, or for what remains of a longer reservation. */
    public void reserve(Acquisition lock, long nanos, long timeoutNanos, Runnable onDone, Consumer<Failure> onFailure) {
        Failure notHeld = Failure.rejected(RejectionReason.CONFLICT, "the lock is not held any more");
        Register before = get(lock.lock);
        if (lock.state != Acquisition.State.HELD) onFailure.accept(notHeld);
        else if (group.limits.isReached(Limit.RESERVATIONS, reservations + rounds.size())
                || group.channels.keySet().stream().anyMatch(group::hasBacklog))
            onFailure.accept(Failure.rejected(
                    RejectionReason.OVERLOADED,
                    "the group has " + group.limits.get(Limit.RESERVATIONS)
                            + " reservations, or a member does not respond"));
        else {
            // The hold's last reservation ends here first, and this one must still win where it has not.
            Register last = lock.reservation.isNewerThan(before) ? lock.reservation : before;
            lock.reservation = last.next(lock, group.self, new byte[0], Math.max(nanos, before.timeToLiveNanos()));
            // On the way that a release takes, which would otherwise overtake a write along the tree.
            group.send(group.owner(lock.slot), new GroupMessage.Copy(lock.reservation));
            write(
                    lock.reservation,
                    timeoutNanos,
                    () -> {
                        if (lock.session == group.view.session()) onDone.run();
                        else onFailure.accept(notHeld);
                    },
                    onFailure);
        }
    }

    void write(Register register, long timeoutNanos, Runnable onDone, Consumer<Failure> onFailure) {
        merge(register);
        start(new Round(List.of(register), List.of(), survey -> onDone.run(), onFailure), timeoutNanos);
    }

    void read(List<String> keys, long timeoutNanos, Consumer<Survey> onDone, Consumer<Failure> onFailure) {
        start(new Round(List.of(), keys, onDone, onFailure), timeoutNanos);
    }

    private void start(Round round, long timeoutNanos) {
        rounds.put(round.id, round);
        group.after(timeoutNanos, round);
    }

    /** Has no limit, since a write is confirmed, and the next holder relies on it. */
    void merge(Register register) {
        if (!register.isNewerThan(get(register.key()))) return;
        Stored before = stored.put(register.key(), new Stored(register, group.nowNanos + register.timeToLiveNanos()));
        if (before == null && isReservation(register.key())) reservations++;
    }

    private static boolean isReservation(String key) {
        return !key.startsWith(Keys.JOB_RECORD) && !key.startsWith(Keys.CONTROL);
    }

    void onRead(String from, GroupMessage.Read read) {
        read.written().forEach(this::onWritten);
        reads.forward(read, read.keys().stream().mapToLong(onRead).max().orElse(0), answer -> {
            for (String key : read.keys()) sendCopy(from, key);
            group.send(from, answer);
        });
    }

    /** A write reaches all recipients or is never acked. What this node owes those owners of the version before, it still owes. */
    private void onWritten(Register register) {
        Stored before = stored.get(register.key());
        merge(register);
        Stored after = stored.get(register.key());
        if (after == null) return;
        after.served = before == null ? recipients(register.key()) : before.served;
        after.serving = before == null ? after.served : before.serving;
    }

    /**
     * Returns the members that this node owes a copy: the first owners of the key, and the voters if it is one. Other members
     * make up for missing owners, since the last owner may leave before a newcomer owns anything.
     */
    private List<Owner> recipients(String key) {
        Stream<Owner> first = Stream.concat(
                        group.view.owners().owners(Group.slotOf(key), PREFERENCE_LIST_SIZE).stream(),
                        group.view.members().stream())
                .distinct()
                .limit(PREFERENCE_LIST_SIZE)
                .map(this::owner);
        return Stream.concat(first, fellowVoters.stream()).distinct().toList();
    }

    private Owner owner(String name) {
        return new Owner(name, group.since(name));
    }

    private void sendCopy(String to, String key) {
        Register register = get(key);
        if (register.timeToLiveNanos() > 0) group.send(to, new GroupMessage.Copy(register));
    }

    void onReadDone(String from, GroupMessage.ReadDone done) {
        reads.onAnswer(from, done);
    }

    void onEpoch() {
        reads.onEpoch();
        if (group.view.members().isEmpty()) return;
        List<String> voters = group.view.voters();
        fellowVoters =
                voters.contains(group.self) ? voters.stream().map(this::owner).toList() : List.of();
        stored.forEach((key, copy) -> {
            copy.serving = recipients(key);
            for (Owner owner : copy.serving) if (!copy.served.contains(owner)) sendCopy(owner.name, key);
        });
        if (!rounds.isEmpty()) CoverageProbe.ROUND_RESTARTED.hit();
        for (Round round : rounds.values()) round.answers = round.send();
    }

    void onHandedOver() {
        for (Stored copy : stored.values()) copy.served = copy.serving;
    }

    void sweep() {
        stored.values().removeIf(register -> register.untilNanos <= group.nowNanos);
        reservations =
                (int) stored.keySet().stream().filter(Registers::isReservation).count();
    }

    void close() {
        for (Round round : List.copyOf(rounds.values())) round.fail(Failure.CLOSED);
    }
}
