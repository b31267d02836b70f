package dev.grapevine.serf.rpc;

import dev.grapevine.serf.msgpack.Signed;
import dev.grapevine.serf.msgpack.Unsigned;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.WireCoordinate;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The body that follows a response header: the response to a request, or a stream record. */
public sealed interface RpcBody {
    /** The response to {@link RpcRequest.Join}: the number of addresses reached. */
    record Joined(@Signed long num) implements RpcBody {}

    /** The response to {@link RpcRequest.Members} and {@link RpcRequest.MembersFiltered}. */
    record Members(List<RpcMember> members) implements RpcBody {}

    /**
     * The response to the four key requests.
     *
     * @param messages messages by member, mostly errors
     * @param keys the number of members that have each key (base64); null except when listing
     */
    record Keys(
            @Nullable Map<String, String> messages,
            @Nullable Map<String, Long> keys,
            @Signed long numNodes,
            @Signed long numErr,
            @Signed long numResp)
            implements RpcBody {}

    /** The response to {@link RpcRequest.Stats}. */
    record Stats(Map<String, Map<String, String>> sections) implements RpcBody {}

    /** The response to {@link RpcRequest.GetCoordinate}; {@code ok} is false if the coordinate is unknown. */
    record Coordinate(WireCoordinate coord, boolean ok) implements RpcBody {}

    /** A monitor record: one log line without its newline. */
    record Log(String log) implements RpcBody {}

    /** A stream record for a member event such as {@code member-join}. */
    record MemberEvent(String event, List<RpcMember> members) implements RpcBody {}

    /** A stream record for a user event. */
    record UserEvent(
            String event, long lTime, String name, @Nullable Bytes payload, boolean coalesce) implements RpcBody {
        public UserEvent(long lTime, String name, @Nullable Bytes payload, boolean coalesce) {
            this("user", lTime, name, payload, coalesce);
        }
    }

    /** A stream record for a query; {@link RpcRequest.Respond} refers to it by {@code id}. */
    record QueryEvent(
            String event,
            @Unsigned(32) long id,
            long lTime,
            String name,
            @Nullable Bytes payload) implements RpcBody {
        public QueryEvent(long id, long lTime, String name, @Nullable Bytes payload) {
            this("query", id, lTime, name, payload);
        }
    }

    /** A record about a query that the client sent. */
    record QueryRecord(String type, String from, @Nullable Bytes payload) implements RpcBody {
        /** {@code type} of an acknowledgement. */
        public static final String ACK = "ack";

        /** {@code type} of a response. */
        public static final String RESPONSE = "response";

        /** {@code type} of the last record. */
        public static final String DONE = "done";

        /**
         * Returns whether this is the last record. Between a query's end and its timer, Serf sends an unbounded number
         * of records without a sender; its own client also treats these as the end.
         */
        public boolean isLast() {
            return type.equals(DONE) || from.isEmpty();
        }
    }
}
