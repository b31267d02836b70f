package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.StateMessage.Delta;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Whatever the members remove between them, the sibling that all of them spare must remain. */
class SetCompactorTest {
    private static final StateKey KEY = StateKey.shared(Namespaces.set("s"), "e");
    private static final List<Origin> ENDED = IntStream.range(0, 8)
            .mapToObj(index -> new Origin("gone" + index, 1000, true))
            .sorted(Comparator.naturalOrder())
            .toList();

    private final DrivenReplica node = new DrivenReplica(1 << 20);

    private void add() {
        node.command(new StateCommand.Write(KEY, new byte[0], null, false));
    }

    private static Segment addBy(Origin writer, Entry replaced) {
        Entry entry = replaced.afterWrite(
                replaced.context(), new Sibling(writer, 1, 0, SetCompactor.valueAfter(replaced, writer)));
        return new Segment(writer, 0, 1, 0, 0, List.of(new Segment.Item(1, KEY, entry)));
    }

    /** Another member has not seen that add yet, and removes the others in favor of what it has replaced. */
    @Test
    void anAddThatHasReplacedTheLastSiblingIsSparedInItsPlace() {
        add();
        Origin replacer = ENDED.getFirst();
        Entry last = Entry.ofSingleWrite(new Sibling(ENDED.getLast(), 1, 0, Value.of(new byte[0])));
        node.receive(1, new Delta(List.of(addBy(replacer, last)), false));
        for (Origin other : ENDED.subList(1, 5)) node.receive(1, new Delta(List.of(addBy(other, Entry.ABSENT)), false));

        assertThat(node.replica.store().entryOf(KEY).siblings())
                .extracting(Sibling::origin)
                .containsExactlyInAnyOrder(replacer, node.replica.sharedOrigin());
    }

    @Test
    void anElementWithOneWriterTakesNoBytesForThat() {
        add();
        add();
        assertThat(node.replica.store().entryOf(KEY).valueBytes()).isZero();
    }
}
