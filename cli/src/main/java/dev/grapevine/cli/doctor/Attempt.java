package dev.grapevine.cli.doctor;

import dev.grapevine.core.CloseReason;
import dev.grapevine.stack.Diagnosis;
import dev.grapevine.wire.MalformedPacketException.Reason;
import org.jspecify.annotations.Nullable;

/**
 * What came of one request over UDP or over TCP.
 *
 * @param response null if there was no valid one
 * @param isConnected whether the host, or a proxy, accepted the connection
 * @param hasBytes whether anything at all came back
 * @param rejection why that was not valid; null if it was
 * @param closeReason why the connection ended without a response; null if it did not
 * @param sentMillis this host's wall clock before the request was first sent
 * @param elapsedMillis from then until the attempt ended
 */
record Attempt(
        Diagnosis.@Nullable Response response,
        boolean isConnected,
        boolean hasBytes,
        @Nullable Reason rejection,
        @Nullable CloseReason closeReason,
        long sentMillis,
        long elapsedMillis) {
    /** Returns the member's identity; null if that was not the response. */
    Diagnosis.@Nullable Identity identity() {
        return response instanceof Diagnosis.Identity identity ? identity : null;
    }
}
