package dev.grapevine.serf.rpc;

import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.RecordCodec;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The RPC commands with their request and response types. */
public enum RpcCommand {
    HANDSHAKE(RpcRequest.Handshake.class, null),
    AUTH(RpcRequest.Auth.class, null),
    EVENT(RpcRequest.Event.class, null),
    FORCE_LEAVE(RpcRequest.ForceLeave.class, null),
    JOIN(RpcRequest.Join.class, RpcBody.Joined.class),
    MEMBERS(RpcRequest.Members.class, RpcBody.Members.class),
    MEMBERS_FILTERED(RpcRequest.MembersFiltered.class, RpcBody.Members.class),
    TAGS(RpcRequest.Tags.class, null),
    STREAM(RpcRequest.Stream.class, null),
    MONITOR(RpcRequest.Monitor.class, null),
    STOP(RpcRequest.Stop.class, null),
    LEAVE(RpcRequest.Leave.class, null),
    QUERY(RpcRequest.Query.class, null),
    RESPOND(RpcRequest.Respond.class, null),
    INSTALL_KEY(RpcRequest.InstallKey.class, RpcBody.Keys.class),
    USE_KEY(RpcRequest.UseKey.class, RpcBody.Keys.class),
    REMOVE_KEY(RpcRequest.RemoveKey.class, RpcBody.Keys.class),
    LIST_KEYS(RpcRequest.ListKeys.class, RpcBody.Keys.class),
    STATS(RpcRequest.Stats.class, RpcBody.Stats.class),
    GET_COORDINATE(RpcRequest.GetCoordinate.class, RpcBody.Coordinate.class);

    private final Class<? extends RpcRequest> request;
    private final @Nullable Class<? extends RpcBody> response;

    RpcCommand(Class<? extends RpcRequest> request, @Nullable Class<? extends RpcBody> response) {
        this.request = request;
        this.response = response;
    }

    /** Returns the command with this name, or null. */
    public static @Nullable RpcCommand fromWireName(String wireName) {
        for (RpcCommand command : values()) if (command.wireName().equals(wireName)) return command;
        return null;
    }

    public static RpcCommand of(RpcRequest request) {
        for (RpcCommand command : values()) if (command.request == request.getClass()) return command;
        throw new IllegalArgumentException("no command for " + request);
    }

    public String wireName() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns whether a body follows the request header. */
    public boolean hasRequestBody() {
        return request.getRecordComponents().length > 0;
    }

    /**
     * Returns whether a body follows the response header. Clients expect it even after an error, except for {@link
     * RpcFrames#AUTH_REQUIRED}.
     */
    public boolean hasResponseBody() {
        return response != null;
    }

    /** Reads the body of a request. */
    public RpcRequest readRequest(MsgPackReader in) {
        return hasRequestBody() ? RecordCodec.read(request, in) : RecordCodec.empty(request);
    }

    /** Reads the body of a response. */
    public RpcBody readResponse(MsgPackReader in) {
        if (response == null) throw new IllegalStateException(this + " has no response body");
        return response == RpcBody.Stats.class ? RpcFrames.stats(in) : RecordCodec.read(response, in);
    }
}
