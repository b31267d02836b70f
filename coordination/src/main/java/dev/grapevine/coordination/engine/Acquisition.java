package dev.grapevine.coordination.engine;

import java.util.List;

/** One attempt to get a lock, and then the hold of it. A lock belongs to this object, not to a thread or a member. */
public final class Acquisition {
    /** What to do about a lock that is held. An inspection does not take a free one either. A standby lets all other waiters go first. */
    public enum Mode {
        WAIT,
        TRY,
        INSPECT,
        STANDBY;

        boolean waits() {
            return this == WAIT || this == STANDBY;
        }
    }

    /** Gets one of the first three calls, unless the acquisition is released before. */
    public interface Listener {
        void onGranted(Acquisition acquisition);

        /** Not called in a mode that waits. */
        default void onBusy(String holder, long token) {}

        void onFailure(Failure failure);

        /** Called if this node's lease ends after the grant. Until the release, the lock is still withheld from others where that is possible. */
        default void onLost() {}

        /** Called if an operator ends the hold. It counts as held until the release. */
        default void onRevoked() {}

        /** Called, a second later at most, if another acquisition than a standby has found this hold in its way. */
        default void onWanted() {}
    }

    enum State {
        WAITING,
        HELD,
        LOST,
        RELEASED
    }

    static final List<Mode> MODES = List.of(Mode.values());

    final String lock;
    final int slot;
    final Mode mode;
    final Listener listener;
    State state = State.WAITING;
    long id;
    long token;
    long session;
    long grantedNanos;
    long expectedNanos = LockClient.EXPECTED_HOLD_NANOS; // a hold that is longer and wanted is stuck
    String holder = ""; // the one that it waits for
    Runnable onTimeout = () -> {};
    Register reservation; // the last that this hold has written

    Acquisition(String lock, Mode mode, Listener listener) {
        this.lock = lock;
        this.mode = mode;
        this.listener = listener;
        slot = Group.slotOf(lock);
        reservation = Register.absent(lock);
    }

    /** Keeps the hold from ever counting as stuck. */
    public void expectNoEnd() {
        expectedNanos = Long.MAX_VALUE;
    }

    /** Returns the fencing token of the grant. */
    public long token() {
        return token;
    }

    /** Returns the {@linkplain dev.grapevine.ring.GroupView#session session} in which the lock was granted, and which it ends with. */
    public long session() {
        return session;
    }
}
