package dev.grapevine.state.reconcile;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lengths from the network are checked before allocation. */
@Tag("mutation")
class CodedSymbolsTest {
    @Test
    void aCountBeyondTheInputAllocatesNothing() {
        Fields empty = Fields.reader(ByteBuffer.allocate(0));
        assertThatThrownBy(() -> new CodedSymbols(0, 0).visitFields(empty, 0, Integer.MAX_VALUE, 0))
                .isInstanceOf(MalformedPacketException.class);
    }
}
