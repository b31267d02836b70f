package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rules of replicated state that whole-cluster tests reach seldom or late. */
@Tag("mutation")
class ReplicaRulesTest {
    private static final Origin WRITER = new Origin("a", 1, true);

    @Test
    void aRangeAheadOfAGapCountsLaterOnlyIfItIsSelfContained() {
        OriginLog log = new OriginLog(WRITER);
        log.advance(2, 4, 0);
        log.advance(4, 6, 9);
        assertThat(log.complete).isZero();
        log.advance(0, 2, 0);
        assertThat(log.complete).isEqualTo(4);
    }

    @Test
    void aKeyBeyondLatin1KeepsItsName() {
        assertThat(PackedEntry.name(PackedEntry.packName("ключ"))).isEqualTo("ключ");
    }

    @Test
    void aTableThatGrowsFindsEveryRowWithFewComparisons() {
        int[] comparisons = {0};
        RowTable<Integer, Integer> table = new RowTable<>() {
            @Override
            boolean hasKey(Integer row, Integer key) {
                comparisons[0]++;
                return row.equals(key);
            }

            @Override
            int hashOfKeyIn(Integer row) {
                return row * 0x9E37_79B9;
            }
        };
        for (int key = 0; key < 100; key++) table.add(table.hashOfKeyIn(key), key);
        for (int key = 0; key < 100; key++)
            assertThat(table.get(table.hashOfKeyIn(key), key)).isEqualTo(key);
        assertThat(comparisons[0]).isEqualTo(100);
    }

    @Test
    void aValueStaysExpiredOnDiskButPeersAreNotTold() {
        Sibling expiring = new Sibling(WRITER, 1, 0, Value.of(new byte[1]), 1_000, false);
        assertThat(reread(expiring, true).isLive()).isTrue();
        assertThat(reread(expiring.asExpired(), true).isLive()).isFalse();
        assertThat(reread(expiring.asExpired(), false).isLive()).isTrue();
    }

    private static Sibling reread(Sibling sibling, boolean isStored) {
        StateKey key = StateKey.shared("m", "k");
        VersionVector vector = VersionVector.of(sibling.origin(), sibling.version());
        Fields out = Fields.growingWriter();
        sibling.visitFields(out, key, vector, isStored);
        return Sibling.PROTOTYPE.visitFields(Fields.reader(ByteBuffer.wrap(out.toByteArray())), key, vector, isStored);
    }

    @Test
    void digestsWithABucketCountThatIsNoPowerOfTwoAreMalformed() {
        byte[] bytes = StateMessage.Encoded.of(new StateMessage.Digests(4, List.of(), List.of()))
                .bytes();
        assertThat(bytes[1]).as("the bucket count").isEqualTo((byte) 4);
        bytes[1] = 3;
        assertThatThrownBy(() -> StateMessage.decode(ByteBuffer.wrap(bytes)))
                .isInstanceOf(MalformedPacketException.class);
    }

    @Test
    void aVersionVectorThatNamesAnOriginTwiceIsMalformed() {
        Fields out = Fields.growingWriter();
        for (int i = 0; i < 2; i++) VersionVector.of(WRITER, 1).visitFields(out, 1);
        assertThatThrownBy(() -> VersionVector.EMPTY.visitFields(Fields.reader(ByteBuffer.wrap(out.toByteArray())), 2))
                .isInstanceOf(MalformedPacketException.class);
    }
}
