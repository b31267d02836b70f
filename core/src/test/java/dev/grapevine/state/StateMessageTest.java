package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.TestRuns;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.reconcile.ReconcileMessage;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

public class StateMessageTest {
    private static final Origin A = Origin.writer(1);
    private static final Origin B = Origin.writer(2);
    private static final Origin NODE_STATE = new Origin("a", 7, false);

    public static List<StateMessage> messages() {
        Sibling small = new Sibling(A, 3, 0, Value.of(new byte[] {1, 2}));
        Sibling timestamped = new Sibling(B, 5, 1L << 40, Value.of(new byte[0]));
        Sibling large = new Sibling(A, 4, 0, Value.of(new byte[5000]));
        Entry siblings = new Entry(VersionVector.of(A, 3).with(B, 5), List.of(small, timestamped));
        Entry single = new Entry(VersionVector.of(A, 4), List.of(large));
        Entry removed = new Entry(VersionVector.of(A, 6), List.of(new Sibling(A, 6, 1L << 40, Value.DELETED)));
        Entry tombstone = new Entry(VersionVector.of(NODE_STATE, 2), List.of());
        StateKey shared = StateKey.shared("mx", "k");
        StateKey nodeStateKey = StateKey.nodeState("a", "role");
        List<KeyedEntry> entries = List.of(
                new KeyedEntry(StateKey.shared("lx", "k"), removed),
                new KeyedEntry(shared, siblings),
                new KeyedEntry(shared, Entry.ofSingleWrite(new Sibling(A, 7, 0, small.value(), 1L << 41, false))),
                new KeyedEntry(
                        nodeStateKey,
                        Entry.ofSingleWrite(new Sibling(NODE_STATE, 1, 0, Value.DELETED, 1L << 41, false))),
                new KeyedEntry(nodeStateKey, tombstone),
                new KeyedEntry(shared, Entry.ABSENT));
        var ranges = List.of(new AuditMessage.Hashed(new VersionRange(-5, 2, 300), new int[] {7, -8}));
        var completed = new CompletedUpdates(VersionVector.of(A, 3), List.of(2L));

        return List.of(
                new StateMessage.Summary(
                        new int[] {-1}, List.of(new OriginVersion(1, 2, 0), new OriginVersion(-3, 400, 9))),
                new StateMessage.Summary(new int[] {1, -2, 3, 4}, List.of()),
                new StateMessage.Offer(List.of(new OriginVersion(5, 6, 0)), true),
                new StateMessage.Pull(
                        300, 1 << 20, -7, List.of(new OriginVersion(5, 6, 0)), List.of(new VersionRange(5, 8, 9))),
                new StateMessage.Delta(List.of(), true, 300, 0),
                new StateMessage.Digests(4, List.of(0, 3), List.of(new OriginVersion(5, 6, 0))),
                new StateMessage.Digests(0, List.of(), List.of(new OriginVersion(5, 0, 0))),
                new StateMessage.Request(List.of(new OriginVersion(5, 0, 0))),
                new StateMessage.Delta(
                        List.of(
                                new Segment(
                                        A,
                                        2,
                                        4,
                                        9,
                                        300,
                                        List.of(
                                                new Segment.Item(3, shared, siblings),
                                                new Segment.Item(4, shared, single),
                                                new Segment.Item(
                                                        5,
                                                        shared,
                                                        Entry.ofSingleWrite(
                                                                new Sibling(A, 5, 1L << 40, small.value()))),
                                                new Segment.Item(6, shared, null))),
                                new Segment(
                                        NODE_STATE, 0, 2, 0, 1, List.of(new Segment.Item(2, nodeStateKey, tombstone)))),
                        true),
                new StateMessage.Watch(3, 4, List.of(new OriginVersion(1, 2, 0)), 7, new byte[] {5}, true, true),
                new StateMessage.Comparison(new ReconcileMessage.Want(3, 4, 5)),
                new StateMessage.Fetch(
                        7,
                        -7,
                        StateMessage.Fetch.Scope.ALL_OTHERS,
                        new long[] {1, (1L << 48) - 2},
                        List.of(nodeStateKey, shared)),
                new StateMessage.Entries(200, entries, true),
                new StateMessage.PullEntries(200, 1 << 20),
                new StateMessage.Audit(new AuditMessage.Slice(0, ranges)),
                new StateMessage.Audit(new AuditMessage.Mismatch(-3, ranges, completed)),
                new StateMessage.Audit(new AuditMessage.Poll(4, List.of(nodeStateKey, shared), completed)),
                new StateMessage.Audit(new AuditMessage.Ballot(4, "n1", entries, completed)),
                new StateMessage.Audit(new AuditMessage.Outvoted(List.of(shared))),
                new StateMessage.Audit(new AuditMessage.Verify(5)),
                new StateMessage.Audit(new AuditMessage.Findings(
                        5, true, List.of(new AuditResult.Difference(shared, List.of("n1", "n2"), true)))),
                new StateMessage.Finished(
                        7, 300, new long[] {5}, VersionVector.of(A, 3), VersionVector.of(NODE_STATE, 1), new long[0]),
                new StateMessage.TimeReply(1L << 40, true),
                new StateMessage.Stamped(new Stamp(0, -7, 5, true), new StateMessage.TimeRequest()),
                new StateMessage.Stamped(new Stamp(3, 3, 3, false), new StateMessage.TimeRequest()),
                new StateMessage.Handshake(
                        new Lineage(new Horizon(1L << 56, 1L << 57, 9), List.of(1L << 58), 4, true, true, true), true),
                new StateMessage.Stable(4, List.of(new OriginVersion(1, 2, 0))));
    }

    @ParameterizedTest
    @MethodSource("messages")
    void aDecodedMessageReencodesToTheSameBytes(StateMessage message) {
        byte[] bytes = StateMessage.Encoded.of(message).bytes();
        StateMessage decoded = StateMessage.decode(ByteBuffer.wrap(bytes));
        assertThat(decoded.getClass()).isEqualTo(message.getClass());
        assertThat(StateMessage.Encoded.of(decoded).bytes()).isEqualTo(bytes);
    }

    @ParameterizedTest
    @MethodSource("messages")
    @Tag("slow")
    void changedBytesAreRejectedOrFormAValidMessage(StateMessage message) {
        RandomGenerator random =
                RandomGeneratorFactory.of("L64X128MixRandom").create(Long.getLong("grapevine.seed", 7));
        byte[] good = StateMessage.Encoded.of(message).bytes();
        int rejected = 0;
        for (int i = 0; i < TestRuns.size(4_000, 20_000); i++) {
            byte[] bad = good.clone();
            for (int flips = 1 + random.nextInt(4); flips > 0; flips--)
                bad[random.nextInt(bad.length)] = (byte) (random.nextInt(4) == 0 ? 0xFF : random.nextInt(256));
            int length = random.nextInt(3) == 0 ? random.nextInt(bad.length + 1) : bad.length;
            try {
                StateMessage decoded = StateMessage.decode(ByteBuffer.wrap(bad, 0, length));
                assertThat(StateMessage.Encoded.of(decoded).bytes().length).isLessThanOrEqualTo(4 * length + 64);
            } catch (MalformedPacketException e) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
    }

    @ParameterizedTest
    @MethodSource("messages")
    void everyProperPrefixIsMalformed(StateMessage message) {
        byte[] good = StateMessage.Encoded.of(message).bytes();
        for (int length = 0; length < good.length; length++) {
            ByteBuffer prefix = ByteBuffer.wrap(good, 0, length);
            try {
                StateMessage.decode(prefix);
            } catch (MalformedPacketException e) {
                continue;
            }
            throw new AssertionError("the first " + length + " bytes of " + message + " decoded as a message");
        }
    }
}
