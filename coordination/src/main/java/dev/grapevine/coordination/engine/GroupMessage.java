package dev.grapevine.coordination.engine;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.BitSet;
import java.util.List;

/** What the members of a group say to each other. An {@code id} names a request among those of its sender. */
sealed interface GroupMessage extends Encodable {
    int MAX_KEY_BYTES = GroupMachine.MAX_NAME_BYTES + 2;

    int MAX_MEMBERS = Character.MAX_VALUE;

    @Override
    GroupMessage visitFields(Fields f);

    static String key(String key, Fields f) {
        return f.string(key, 1, MAX_KEY_BYTES);
    }

    /** Stands for a message of a later release, which has a sequence number like any other. */
    record Unknown() implements GroupMessage {
        @Override
        public Unknown visitFields(Fields f) {
            return this;
        }
    }

    /** Asks for {@link Synced}. */
    record Sync() implements GroupMessage {
        @Override
        public Sync visitFields(Fields f) {
            return this;
        }
    }

    /** Follows all that the sender had for the receiver's keys when the epoch began. */
    record Synced() implements GroupMessage {
        @Override
        public Synced visitFields(Fields f) {
            return this;
        }
    }

    /** All owners have what these members had for them when the epoch began. They are positions in the tree. */
    record HandedOver(BitSet members) implements GroupMessage {
        @Override
        public HandedOver visitFields(Fields f) {
            return new HandedOver(f.runs(members, MAX_MEMBERS));
        }
    }

    /** Asks a lock's owner for it. */
    record Acquire(long id, String lock, Acquisition.Mode mode) implements GroupMessage {
        @Override
        public Acquire visitFields(Fields f) {
            return new Acquire(f.varint(id), key(lock, f), f.enumValue(mode, Acquisition.MODES));
        }
    }

    /** Reports a grant of an earlier epoch. */
    record Held(long id, String lock, long token) implements GroupMessage {
        @Override
        public Held visitFields(Fields f) {
            return new Held(f.varint(id), key(lock, f), f.varint(token));
        }
    }

    /** Ends a hold or a wait. */
    record Release(long id, String lock) implements GroupMessage {
        @Override
        public Release visitFields(Fields f) {
            return new Release(f.varint(id), key(lock, f));
        }
    }

    /** Grants a lock, with a fencing token. */
    record Granted(long id, long token) implements GroupMessage {
        @Override
        public Granted visitFields(Fields f) {
            return new Granted(f.varint(id), f.varint(token));
        }
    }

    /** Names the holder of a lock; empty if it is free, which only an inspection is told. */
    record Busy(long id, String holder, long token) implements GroupMessage {
        @Override
        public Busy visitFields(Fields f) {
            return new Busy(f.varint(id), f.string(holder, 0, Member.MAX_NAME_BYTES), f.varint(token));
        }
    }

    /** Confirms a {@link Release}. */
    record Released(long id) implements GroupMessage {
        @Override
        public Released visitFields(Fields f) {
            return new Released(f.varint(id));
        }
    }

    /** Tells a holder that others have asked for its lock. */
    record Wanted(long id) implements GroupMessage {
        @Override
        public Wanted visitFields(Fields f) {
            return new Wanted(f.varint(id));
        }
    }

    /** Asks a token bucket's owner for tokens. */
    record Take(long id, Charge charge) implements GroupMessage {
        @Override
        public Take visitFields(Fields f) {
            return new Take(f.varint(id), charge.visitFields(f));
        }
    }

    /** Asks for tokens without a lease or the owner, and tells what the sender knows to be missing from the bucket. */
    record TakeDirectly(long id, long debtNanos, Charge charge) implements GroupMessage {
        @Override
        public TakeDirectly visitFields(Fields f) {
            return new TakeDirectly(
                    f.varint(id), f.varint(debtNanos, 0, Charge.MAX_REFILL_NANOS), charge.visitFields(f));
        }
    }

    /** How a member defines a job or a rate limiter. It is the request of {@link Definitions}, and the response. */
    record Definition(String key, String member, String text) implements GroupMessage {
        @Override
        public Definition visitFields(Fields f) {
            return new Definition(
                    GroupMessage.key(key, f),
                    f.string(member, 1, Member.MAX_NAME_BYTES),
                    f.string(text, 1, 4 * JobRecord.MAX_TEXT));
        }
    }

    /** Responds to {@link Take} and {@link TakeDirectly}. */
    record Taken(long id, ChargeResult result) implements GroupMessage {
        @Override
        public Taken visitFields(Fields f) {
            return new Taken(f.varint(id), result.visitFields(f));
        }
    }

    /** Hands token buckets to their new owner: the key, the nanoseconds until it is full, and those per token, of each. */
    @SuppressWarnings("ArrayRecordComponent") // there may be a million buckets
    record Buckets(long[] words) implements GroupMessage {
        static final int WORDS = 3;
        static final int MAX_WORDS = 32 * WORDS;

        @Override
        public Buckets visitFields(Fields f) {
            long[] visited = f.longs(words, MAX_WORDS);
            f.check(visited.length % WORDS == 0);
            for (int i = 0; i < visited.length; i++)
                f.check(i % WORDS == 0 || visited[i] > 0 && visited[i] <= Charge.MAX_REFILL_NANOS);
            return new Buckets(visited);
        }
    }

    /** The sender's version of a register. */
    record Copy(Register register) implements GroupMessage {
        @Override
        public Copy visitFields(Fields f) {
            return new Copy(register.visitFields(f));
        }
    }

    /**
     * Writes registers, asks for a {@link Copy} of those with these keys, and then for {@link ReadDone}.
     *
     * @param subtreeMillis how long the receiver waits for its subtree; 0 if it answers only for itself
     */
    record Read(long id, List<Register> written, List<String> keys, int subtreeMillis) implements GroupMessage {
        /** Half a default lease, so that a way around a broken link is found before a dead member is dropped. */
        static final int MAX_SUBTREE_MILLIS = 2_000;

        @Override
        public Read visitFields(Fields f) {
            return new Read(
                    f.varint(id),
                    f.list(written, 1, 8, Register.absent("")),
                    f.list(keys, 2, 2, "", GroupMessage::key),
                    f.varint(subtreeMillis, 0, MAX_SUBTREE_MILLIS));
        }
    }

    /** Ends the response to a {@link Read}, for the members at these positions in the tree. The rest is their {@link Survey}. */
    record ReadDone(long id, BitSet members, Clocks clocks, long fitness) implements GroupMessage {
        @Override
        public ReadDone visitFields(Fields f) {
            ReadDone visited = new ReadDone(
                    f.varint(id),
                    f.runs(members, MAX_MEMBERS),
                    clocks.visitFields(f),
                    f.hasMore(fitness != 0) ? f.varint(fitness) : 0);
            f.check(visited.clocks.size() == visited.members.cardinality());
            return visited;
        }
    }
}
