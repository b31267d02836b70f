package dev.grapevine.transport.engine;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** One attempt to confirm a path, in rounds of one ack timeout. It keeps what was sent meanwhile, to send it again. */
final class PathCheck {
    private static final int MAX_RETAINED_BYTES = 32 << 10; // the protocols repair the rest

    /** The UDP payloads of common paths: Ethernet, PPPoE, VXLAN, WireGuard, IPsec, and the minimums (RFC 8899, 5.3.2). */
    private static final int[] COMMON_PACKET_BYTES = {
        996, 1_200, 1_232, 1_252, 1_322, 1_352, 1_372, 1_392, 1_422, 1_452, 1_472, 8_922
    };

    private final List<byte[]> retained = new ArrayList<>();
    private int retainedBytes;

    /** The packet size to confirm. */
    int packetBytes;

    /** The largest UDP probe that was acked; 0 for none. */
    int ackedBytes;

    int round;

    /** Rounds in which smaller sizes were tried. */
    int searches;

    /** The token of the probe that follows those of each such round. Until its ack, they may be queued rather than lost. */
    int searchToken;

    boolean isSearchAcked;

    /** Whether it tries other routes too. */
    boolean isEscalated;

    PathCheck(int packetBytes) {
        this.packetBytes = packetBytes;
    }

    /** Returns the common sizes strictly between two others. */
    static int[] sizesBetween(int passing, int failing) {
        return Arrays.stream(COMMON_PACKET_BYTES)
                .filter(bytes -> bytes > passing && bytes < failing)
                .toArray();
    }

    void retain(ByteBuffer messages) {
        if (retainedBytes + messages.remaining() > MAX_RETAINED_BYTES) return;
        retainedBytes += messages.remaining();
        retained.add(Encoded.copyOf(messages).bytes());
    }

    List<byte[]> retained() {
        return retained;
    }
}
