package dev.grapevine.management;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.MalformedPacketException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes what a tool reads: an input is either rejected or survives a round trip. */
@Tag("slow")
class ManagementCodecFuzzTest {
    private static final ManagementRequest.Overview REQUEST = new ManagementRequest.Overview("");

    static Stream<Arguments> seeds() {
        var member = new OverviewReport.MemberInfo("b", "failed", "127.0.0.1:2", Map.of("k", "v"), List.of("why"), 1);
        var report = new OverviewReport("a", "127.0.0.1:1", "taken", 2, List.of(member), Map.of("x", 1L));
        return Stream.of(Arguments.of(ManagementCodec.encodeResponse(report)));
    }

    @MethodSource("seeds")
    @FuzzTest
    void decodeRejectsOrRoundTrips(byte[] input) {
        Record report;
        try {
            report = ManagementCodec.decodeResponse(REQUEST, input);
        } catch (MalformedPacketException | ManagementException expected) {
            return;
        }
        if (!ManagementCodec.decodeResponse(REQUEST, ManagementCodec.encodeResponse(report))
                .equals(report)) throw new AssertionError("changed in a round trip: " + report);
    }
}
