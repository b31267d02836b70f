package dev.grapevine.inspect.node;

import dev.grapevine.core.CloseReason;
import dev.grapevine.management.ManagementException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import org.jspecify.annotations.Nullable;

/**
 * What came of one request over UDP or over TCP.
 *
 * @param report null if there was no valid response, or the member has refused the request
 * @param refusal null unless it has
 * @param isConnected whether the host, or a proxy, accepted the connection
 * @param hasBytes whether anything at all came back
 * @param rejection why that was not valid; null if it was
 * @param closeReason why the connection ended without a response; null if it did not
 * @param sentMillis this host's wall clock before the request was first sent
 * @param elapsedMillis from then until the attempt ended
 */
public record Attempt<R extends Record>(
        @Nullable R report,
        @Nullable ManagementException refusal,
        boolean isConnected,
        boolean hasBytes,
        @Nullable Reason rejection,
        @Nullable CloseReason closeReason,
        long sentMillis,
        long elapsedMillis) {
    /** Returns whether a member of the cluster has responded, if only to refuse the request. */
    public boolean hasResponse() {
        return report != null || refusal != null;
    }
}
