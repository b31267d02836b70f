package dev.grapevine.stack;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.MalformedPacketException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes what an inspection client reads: an input is either rejected or survives a round trip. */
class InspectionReportFuzzTest {
    static Stream<Arguments> seeds() {
        var member = new InspectionReport.MemberInfo("b", "failed", "127.0.0.1:2", Map.of("k", "v"), List.of("why"));
        var report = new InspectionReport("a", "127.0.0.1:1", "taken", 2, List.of(member), Map.of("x", 1L));
        return Stream.of(Arguments.of(report.encode()));
    }

    @MethodSource("seeds")
    @FuzzTest
    void decodeRejectsOrRoundTrips(byte[] input) {
        InspectionReport report;
        try {
            report = InspectionReport.decode(input);
        } catch (MalformedPacketException expected) {
            return;
        }
        if (!InspectionReport.decode(report.encode()).equals(report))
            throw new AssertionError("changed in a round trip: " + report);
    }
}
