package dev.grapevine.stack;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;

/**
 * The messages between an inspection client and a node. The client is not a member but connects like one, so it needs
 * the cluster's key.
 */
public sealed interface Inspection extends Encodable {
    /** The wire type of both request and response. */
    int TYPE = 21;

    /** Maximum size of a management request. */
    int MAX_REQUEST_BYTES = 256 << 10;

    /**
     * Requests an {@link InspectionReport} on the named member, or on all members if the name is empty.
     *
     * @param management if not empty, an encoded management request to answer instead
     */
    record Request(String member, byte[] management) implements Inspection {
        public Request(String member) {
            this(member, new byte[0]);
        }

        @Override
        public Request visitFields(Fields f) {
            return new Request(
                    f.string(member, 0, Member.MAX_NAME_BYTES),
                    f.hasMore(management.length > 0) ? f.bytes(management, MAX_REQUEST_BYTES) : management);
        }
    }

    /** An encoded {@link InspectionReport} or management response; empty if the node rejects the request. */
    record Response(byte[] report) implements Inspection {
        @Override
        public Response visitFields(Fields f) {
            return new Response(f.raw(report, report.length));
        }
    }
}
