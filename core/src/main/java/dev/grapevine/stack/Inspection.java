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

    /** Requests a report on the named member, or on all members if the name is empty. */
    record Request(String member) implements Inspection {
        @Override
        public Request visitFields(Fields f) {
            return new Request(f.string(member, 0, Member.MAX_NAME_BYTES));
        }
    }

    /** An encoded {@link InspectionReport}; empty if the node rejects the request. */
    record Response(byte[] report) implements Inspection {
        @Override
        public Response visitFields(Fields f) {
            return new Response(f.raw(report, report.length));
        }
    }
}
