package dev.grapevine.stack;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;

/** The messages of {@link InitialSync}. */
sealed interface SyncMessage extends Encodable {
    /** Maximum number of in-sync members that a response names. */
    int MAX_IN_SYNC = 8;

    /**
     * Asks for a {@link Response}, with reliable delivery if {@code isReliable}.
     *
     * @param round how many members the sender has seen end or fail during its sync; omitted if 0
     */
    record Request(boolean isReliable, long round) implements SyncMessage {}

    /**
     * What the sender has.
     *
     * @param isInSync whether the sender has completed its own initial sync
     * @param inSync the members that it knows to be in sync, even unreachable ones; only itself if it is one
     * @param knowsPossiblyInSyncMember whether it waits for a newcomer that may have completed its sync meanwhile
     * @param round that of the request; omitted if 0
     */
    record Response(
            boolean isInSync,
            List<Identity> inSync,
            boolean knowsPossiblyInSyncMember,
            List<ProtocolRange> ranges,
            long round)
            implements SyncMessage {}

    /** One process of a member. */
    record Identity(String name, long generation) {
        private static final Identity PROTOTYPE = new Identity("-", 0);

        private Identity visitFields(Fields f) {
            return new Identity(
                    f.string(name, 1, Member.MAX_NAME_BYTES), f.varint(generation, 0, Member.MAX_GENERATION));
        }
    }

    /** A sequence range of the protocol with wire id {@code number}. */
    record ProtocolRange(int number, SequenceRange range) {
        private static final ProtocolRange PROTOTYPE = new ProtocolRange(0, new SequenceRange(0, 0, 0));

        private ProtocolRange visitFields(Fields f) {
            return new ProtocolRange(f.u8(number), range.visitFields(f));
        }
    }

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final List<SyncMessage> ALL =
                List.of(new Request(false, 0), new Response(false, List.of(), false, List.of(), 0));

        private Examples() {}
    }

    @Override
    default SyncMessage visitFields(Fields f) {
        return switch (f.typeTag(this, Examples.ALL)) {
            case Request(boolean isReliable, long round) -> new Request(f.flag(isReliable), visitRound(round, f));
            case Response(boolean isInSync, var inSync, boolean knowsPossibly, var ranges, long round) ->
                new Response(
                        f.flag(isInSync),
                        f.list(inSync, MAX_IN_SYNC, 3, Identity.PROTOTYPE, Identity::visitFields),
                        f.flag(knowsPossibly),
                        f.list(ranges, Integer.MAX_VALUE, 11, ProtocolRange.PROTOTYPE, ProtocolRange::visitFields),
                        visitRound(round, f));
        };
    }

    private static long visitRound(long round, Fields f) {
        return f.hasMore(round != 0) ? f.varint(round) : 0;
    }

    static SyncMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }
}
