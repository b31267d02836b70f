package dev.grapevine.serf.rpc;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.Records;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the frames of an RPC connection: a header and, for most commands, a body, in the newer form of
 * MessagePack.
 */
public final class RpcFrames {
    /** The one error after which no body follows, whatever the command. */
    public static final String AUTH_REQUIRED = "Authentication required";

    /** The header of a request; {@code seq} is repeated in all its answers. */
    public record Request(String command, long seq) {}

    /** The header of an answer or record; {@code error} is empty on success. */
    public record Response(String error, long seq) {}

    /** All fields that the records of an event stream have. */
    private record AnyEvent(
            String event,
            String name,
            long id,
            long lTime,
            @Nullable Bytes payload,
            boolean coalesce,
            List<RpcMember> members) {}

    private RpcFrames() {}

    /** Writes header and body of a request. */
    public static void write(RpcRequest request, long seq, MsgPackWriter out) {
        RpcCommand command = RpcCommand.of(request);
        Records.write(new Request(command.wireName(), seq), out);
        if (command.asksWithBody()) Records.write(request, out);
    }

    /** Writes the header of an answer or record, and its body if it has one. */
    public static void write(String error, long seq, @Nullable RpcBody body, MsgPackWriter out) {
        Records.write(new Response(error, seq), out);
        if (body != null) Records.write(body instanceof RpcBody.Stats stats ? stats.sections() : body, out);
    }

    /** Reads a record of an event stream. */
    public static RpcBody event(MsgPackReader in) {
        AnyEvent any = Records.read(AnyEvent.class, in);
        return switch (any.event) {
            case "user" -> new RpcBody.UserEvent(any.lTime, any.name, any.payload, any.coalesce);
            case "query" -> new RpcBody.QueryEvent(any.id, any.lTime, any.name, any.payload);
            default -> new RpcBody.MemberEvent(any.event, any.members);
        };
    }

    static RpcBody.Stats stats(MsgPackReader in) {
        Map<String, Map<String, String>> sections = new LinkedHashMap<>();
        for (int left = in.map(); left > 0; left--) {
            Map<String, String> section = new LinkedHashMap<>();
            sections.put(in.text(), section);
            for (int pairs = in.map(); pairs > 0; pairs--) section.put(in.text(), in.text());
        }
        return new RpcBody.Stats(sections);
    }
}
