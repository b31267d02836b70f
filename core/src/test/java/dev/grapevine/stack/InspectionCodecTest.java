package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.wire.MalformedPacketException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class InspectionCodecTest {
    /**
     * A golden encoding from commit 1648ff32. It contains that commit's class names, which are part of the wire format.
     */
    private static final byte[] GOLDEN_BYTES = HexFormat.of().parseHex("""
            0b196465762e677261706576696e652e6e6f64652e5265706f727406046e6f64650501610761646472657373050b3132372e\
            302e302e313a310770726f626c656d050574616b656e056b6e6f776e0304076d656d6265727307010b1f6465762e67726170\
            6576696e652e6e6f64652e5265706f7274244b6e6f776e05046e616d650501620673746174757305066661696c6564076164\
            6472657373050b3132372e302e302e313a320474616773080105016b050176037768790701050377687908636f756e746572\
            730802050178030105017903d804""");

    private static InspectionReport report(String nameConflict) {
        var member = new InspectionReport.MemberInfo("b", "failed", "127.0.0.1:2", Map.of("k", "v"), List.of("why"));
        return new InspectionReport(
                "a", "127.0.0.1:1", nameConflict, 2, List.of(member), new TreeMap<>(Map.of("x", -1L, "y", 300L)));
    }

    @Test
    void theWireFormatIsStable() {
        assertThat(report("taken").encode()).isEqualTo(GOLDEN_BYTES);
        assertThat(InspectionReport.decode(GOLDEN_BYTES)).isEqualTo(report("taken"));
    }

    @Test
    void theNameConflictIsOptional() {
        assertThat(InspectionReport.decode(report(null).encode())).isEqualTo(report(null));
    }

    @Test
    void everyTruncationIsRejected() {
        for (int length = 0; length < GOLDEN_BYTES.length; length++) {
            byte[] truncated = Arrays.copyOf(GOLDEN_BYTES, length);
            assertThatThrownBy(() -> InspectionReport.decode(truncated)).isInstanceOf(MalformedPacketException.class);
        }
    }
}
