package dev.grapevine.serf.rpc;

import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.msgpack.Unsigned;
import dev.grapevine.serf.types.Bytes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads and writes RPC frames: a header and, for most commands, a body, in current MessagePack. */
public final class RpcFrames {
    /** The only error that is never followed by a body. */
    public static final String AUTH_REQUIRED = "Authentication required";

    /** A request header; every response repeats {@code seq}. */
    public record Request(String command, long seq) {}

    /** The header of a response or stream record; {@code error} is empty on success. */
    public record Response(String error, long seq) {}

    /** The union of the fields of all event stream records. */
    private record AnyEvent(
            String event,
            String name,
            @Unsigned(32) long id,
            long lTime,
            @Nullable Bytes payload,
            boolean coalesce,
            List<RpcMember> members) {}

    private RpcFrames() {}

    /** Writes the header and body of a request. */
    public static void write(RpcRequest request, long seq, MsgPackWriter out) {
        RpcCommand command = RpcCommand.of(request);
        RecordCodec.write(new Request(command.wireName(), seq), out);
        if (command.hasRequestBody()) RecordCodec.write(request, out);
    }

    /** Writes the header of a response or stream record, and its body if there is one. */
    public static void write(String error, long seq, @Nullable RpcBody body, MsgPackWriter out) {
        RecordCodec.write(new Response(error, seq), out);
        if (body != null) RecordCodec.write(body instanceof RpcBody.Stats stats ? stats.sections() : body, out);
    }

    /** Reads a record of an event stream. */
    public static RpcBody event(MsgPackReader in) {
        AnyEvent any = RecordCodec.read(AnyEvent.class, in);
        return switch (any.event) {
            case "user" -> new RpcBody.UserEvent(any.lTime, any.name, any.payload, any.coalesce);
            case "query" -> new RpcBody.QueryEvent(any.id, any.lTime, any.name, any.payload);
            default -> new RpcBody.MemberEvent(any.event, any.members);
        };
    }

    static RpcBody.Stats stats(MsgPackReader in) {
        Map<String, Map<String, String>> sections = new LinkedHashMap<>();
        for (int remaining = in.map(); remaining > 0; remaining--) {
            Map<String, String> section = new LinkedHashMap<>();
            sections.put(in.string(), section);
            for (int pairs = in.map(); pairs > 0; pairs--) section.put(in.string(), in.string());
        }
        return new RpcBody.Stats(sections);
    }
}
