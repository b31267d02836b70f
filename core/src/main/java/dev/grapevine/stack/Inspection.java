package dev.grapevine.stack;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;

/**
 * The messages between a tool and a node. The tool is no member, but opens a connection as members do. Only a tool with
 * the cluster's key gets an answer.
 */
public sealed interface Inspection extends Encodable {
    /** The type of question and answer on the wire. */
    int TYPE = 21;

    /** Asks about the member with this name, or about all members if the name is empty. */
    record Request(String member) implements Inspection {
        @Override
        public Request visitFields(Fields f) {
            return new Request(f.string(member, 0, Member.MAX_NAME_BYTES));
        }
    }

    /** An encoded {@link InspectionReport}; empty if the node refuses. */
    record Response(byte[] report) implements Inspection {
        @Override
        public Response visitFields(Fields f) {
            return new Response(f.raw(report, report.length));
        }
    }
}
