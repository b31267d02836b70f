package dev.grapevine.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.core.Address;
import dev.grapevine.management.ManagementRequest.Delete;
import dev.grapevine.management.ManagementRequest.Mode;
import dev.grapevine.management.ManagementRequest.Rings;
import dev.grapevine.management.ManagementRequest.Selection;
import dev.grapevine.management.ManagementRequest.State;
import dev.grapevine.management.RingsReport.RingInfo;
import dev.grapevine.membership.Status;
import dev.grapevine.wire.MalformedPacketException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ManagementCodecTest {
    private static final Delete DELETE = new Delete(new Selection("a", "", "", List.of("k")), Mode.FORCE);
    private static final String NAME = "0644656c657465";
    private static final String COMPONENTS = "070161000001016b05464f524345";

    private static Object decode(byte[] request) {
        return ManagementCodec.decodeRequest(ManagementRequest.class, request);
    }

    @Test
    void theWireFormatIsStableAndAppendedComponentsAreSkipped() {
        assertThat(HexFormat.of().formatHex(ManagementCodec.encodeRequest(DELETE)))
                .isEqualTo(NAME + "0e" + COMPONENTS);
        assertThat(decode(HexFormat.of().parseHex(NAME + "0f" + COMPONENTS + "01")))
                .isEqualTo(DELETE);
    }

    @Test
    void anOlderMemberIsNamedAsSuch() {
        record Later() {}

        assertThatThrownBy(() -> decode(ManagementCodec.encodeRequest(new Later())))
                .hasMessageContaining("too old");
    }

    @Test
    @Tag("slow")
    void everyTruncationAndChangedByteIsDecodedOrRejected() {
        RingInfo ring = new RingInfo("r", "", 3, 2, false, 0.5, List.of(), List.of("p"), Map.of("a", Long.MAX_VALUE));
        RingsReport report = new RingsReport("a", List.of(ring), Map.of());
        Function<byte[], Object> response = bytes -> ManagementCodec.decodeResponse(new Rings("", ""), bytes);
        assertThat(response.apply(ManagementCodec.encodeResponse(report))).isEqualTo(report);
        corrupt(ManagementCodec.encodeResponse(report), response);
        var peer = new PeersReport.Peer("b", Address.loopback(1), Status.FAILED, true, "c");
        corrupt(
                ManagementCodec.encodeResponse(new PeersReport(List.of(peer), 2)),
                bytes -> ManagementCodec.decodeResponse(new ManagementRequest.ListPeers(0), bytes));
        for (Object request :
                List.of(DELETE, new State("", Paging.FIRST), new ManagementRequest.CheckPeers(1, List.of("a"))))
            corrupt(ManagementCodec.encodeRequest(request), ManagementCodecTest::decode);
    }

    private static void corrupt(byte[] valid, Function<byte[], Object> decoder) {
        for (int i = 0; i < valid.length; i++) {
            byte[] truncated = Arrays.copyOf(valid, i);
            assertThatThrownBy(() -> decoder.apply(truncated)).isInstanceOf(MalformedPacketException.class);
            for (int value = 0; value < 256; value++) {
                byte[] changed = valid.clone();
                changed[i] = (byte) value;
                Throwable thrown = catchThrowable(() -> decoder.apply(changed));
                if (thrown != null)
                    assertThat(thrown).isInstanceOfAny(MalformedPacketException.class, ManagementException.class);
            }
        }
    }
}
