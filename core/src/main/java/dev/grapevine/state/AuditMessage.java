package dev.grapevine.state;

import dev.grapevine.state.AuditResult.Difference;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.List;

/** The messages with which replicas compare their contents; see {@link Auditor}. */
public sealed interface AuditMessage extends Encodable {
    /** Maximum number of ranges in a slice. */
    int MAX_RANGES = 16;

    /** Maximum number of keys in a vote. */
    int MAX_KEYS = 1_024;

    /** Maximum number of differences that a member reports. */
    int MAX_DIFFERENCES = 100;

    /** A range with one hash of all its values, or with a hash for each key. */
    record Hashed(VersionRange range, int[] hashes) {
        private static final Hashed PROTOTYPE = new Hashed(VersionRange.PROTOTYPE, new int[0]);

        private Hashed visitFields(Fields f) {
            return new Hashed(range.visitFields(f), f.ints(hashes, f.count(hashes.length, Integer.MAX_VALUE, 4)));
        }
    }

    /**
     * Ranges that the sender has completed, with one hash each.
     *
     * @param id 0 if the sender needs a reply only if they differ
     */
    record Slice(int id, List<Hashed> ranges) implements AuditMessage {}

    /**
     * The ranges of a {@link Slice} that differ, with a hash for each key. One ends early where the sender has not
     * completed it, or has too much in it.
     */
    record Mismatch(int id, List<Hashed> ranges, CompletedUpdates completed) implements AuditMessage {}

    /** Asks for the receiver's entries of these keys, provided that it has completed these updates. */
    record Poll(int id, List<StateKey> keys, CompletedUpdates completed) implements AuditMessage {}

    /** A member's entries for the first keys of a {@link Poll}, and the updates that it had completed then. */
    record Ballot(int id, String member, List<KeyedEntry> entries, CompletedUpdates completed)
            implements AuditMessage {}

    /** Tells a member that it is not with the majority on these keys, so that it holds a vote of its own. */
    record Outvoted(List<StateKey> keys) implements AuditMessage {}

    /** Asks a member to audit all that it holds. Repeated until it has finished. */
    record Verify(int id) implements AuditMessage {}

    /** What a member has found so far. */
    record Findings(int id, boolean isFinished, List<Difference> differences) implements AuditMessage {}

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final List<AuditMessage> ALL = List.of(
                new Slice(0, List.of()),
                new Mismatch(0, List.of(), CompletedUpdates.NONE),
                new Poll(0, List.of(), CompletedUpdates.NONE),
                new Ballot(0, "", List.of(), CompletedUpdates.NONE),
                new Outvoted(List.of()),
                new Verify(0),
                new Findings(0, false, List.of()));
    }

    @Override
    default AuditMessage visitFields(Fields f) {
        return switch (f.typeTag(this, Examples.ALL)) {
            case Slice(int id, List<Hashed> ranges) -> new Slice(f.i32(id), ranges(ranges, f));
            case Mismatch(int id, List<Hashed> ranges, CompletedUpdates completed) ->
                new Mismatch(f.i32(id), ranges(ranges, f), completed.visitFields(f));
            case Poll(int id, List<StateKey> keys, CompletedUpdates completed) ->
                new Poll(f.i32(id), keys(keys, f), completed.visitFields(f));
            case Ballot(int id, String member, List<KeyedEntry> entries, CompletedUpdates completed) ->
                new Ballot(f.i32(id), name(member, f), entries(entries, f), completed.visitFields(f));
            case Outvoted(List<StateKey> keys) -> new Outvoted(keys(keys, f));
            case Verify(int id) -> new Verify(f.i32(id));
            case Findings(int id, boolean isFinished, List<Difference> differences) ->
                new Findings(f.i32(id), f.flag(isFinished), differences(differences, f));
        };
    }

    private static List<Hashed> ranges(List<Hashed> ranges, Fields f) {
        return f.list(ranges, MAX_RANGES, 11, Hashed.PROTOTYPE, Hashed::visitFields);
    }

    private static List<StateKey> keys(List<StateKey> keys, Fields f) {
        return f.list(keys, MAX_KEYS, 3, StateKey.PROTOTYPE, StateKey::visitFields);
    }

    private static String name(String member, Fields f) {
        return f.string(member, 1, Origin.MAX_NODE_BYTES);
    }

    private static List<KeyedEntry> entries(List<KeyedEntry> entries, Fields f) {
        return f.list(entries, MAX_KEYS, 5, new KeyedEntry(StateKey.PROTOTYPE, Entry.ABSENT), (item, fields) -> {
            StateKey key = item.key().visitFields(f);
            return new KeyedEntry(key, item.entry().visitFields(f, key));
        });
    }

    private static List<Difference> differences(List<Difference> differences, Fields f) {
        return f.list(
                differences,
                MAX_DIFFERENCES,
                5,
                new Difference(StateKey.PROTOTYPE, List.of(), false),
                (difference, fields) -> new Difference(
                        difference.key().visitFields(f),
                        f.list(difference.members(), AuditVote.MAX_VOTERS, 2, "", AuditMessage::name),
                        f.flag(difference.isRepairable())));
    }
}
