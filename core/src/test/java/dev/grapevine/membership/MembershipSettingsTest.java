package dev.grapevine.membership;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.grapevine.swim.MembershipSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The ranges of the settings that count something. */
@Tag("mutation")
class MembershipSettingsTest {
    private static MembershipSettings lanWith(String name, int value) {
        MembershipSettings lan = MembershipSettings.of(Profile.LAN);
        Map<String, Integer> changed = Map.of(name, value);
        return new MembershipSettings(
                lan.probeIntervalNanos(),
                lan.minProbeTimeoutNanos(),
                lan.maxProbeTimeoutNanos(),
                changed.getOrDefault("indirectProbes", lan.indirectProbes()),
                lan.gossipIntervalNanos(),
                changed.getOrDefault("gossipFanout", lan.gossipFanout()),
                lan.suspicionTimeoutNanos(),
                changed.getOrDefault("suspicionMaxMultiplier", lan.suspicionMaxMultiplier()),
                changed.getOrDefault("confirmations", lan.confirmations()),
                changed.getOrDefault("maxLocalHealth", lan.maxLocalHealth()),
                lan.selfPreservationThreshold(),
                lan.selfPreservationWindowNanos(),
                lan.seedRetryNanos(),
                lan.tombstoneTimeoutNanos(),
                lan.reapFailedAfterNanos(),
                lan.phiThreshold(),
                lan.partialView());
    }

    @ParameterizedTest(name = "{0} in {1}..{2}")
    @CsvSource({
        "indirectProbes, 0, 16",
        "gossipFanout, 1, 32",
        "suspicionMaxMultiplier, 1, 64",
        "confirmations, 0, 16",
        "maxLocalHealth, 0, 64"
    })
    void aRangeIncludesItsEndsAndNothingBeyond(String name, int min, int max) {
        for (int valid : List.of(min, max)) assertThatNoException().isThrownBy(() -> lanWith(name, valid));
        for (int invalid : List.of(min - 1, max + 1))
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> lanWith(name, invalid))
                    .withMessageContainingAll(name, min + ".." + max);
    }
}
