package dev.grapevine.management;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;

/**
 * The one message between a tool and a member. The tool is no member but connects like one, so it needs the cluster's key or a
 * certificate. A request is answered on the way that it came: on a TCP connection of its own, or, if it is
 * {@linkplain ManagementRequest.Diagnostic diagnostic}, also by UDP.
 *
 * @param id chosen by the tool, and echoed in the response
 * @param body see {@link ManagementCodec}
 */
public record ManagementMessage(int id, boolean isResponse, byte[] body) implements Encodable {
    /** The wire type. */
    public static final int TYPE = 21;

    /** @throws dev.grapevine.wire.MalformedPacketException if the bytes are no such message */
    public static ManagementMessage decode(ByteBuffer from) {
        return new ManagementMessage(0, false, new byte[0]).visitFields(Fields.reader(from));
    }

    @Override
    public ManagementMessage visitFields(Fields f) {
        int visitedId = f.i32(id);
        boolean responds = f.flag(isResponse);
        return new ManagementMessage(
                visitedId,
                responds,
                f.bytes(body, responds ? ManagementCodec.MAX_BYTES : ManagementCodec.MAX_REQUEST_BYTES));
    }
}
