package dev.grapevine.serf.rpc;

import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.Records;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The RPC commands by name, with the types of their requests and answers. */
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
    private final @Nullable Class<? extends RpcBody> answer;

    RpcCommand(Class<? extends RpcRequest> request, @Nullable Class<? extends RpcBody> answer) {
        this.request = request;
        this.answer = answer;
    }

    /** The command with this name, or null. */
    public static @Nullable RpcCommand named(String wireName) {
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

    /** Whether a body follows the request's header. */
    public boolean asksWithBody() {
        return request.getRecordComponents().length > 0;
    }

    /**
     * Whether a body follows the answer's header. Clients then wait for the body even after an error, except
     * {@link RpcFrames#AUTH_REQUIRED}.
     */
    public boolean answersWithBody() {
        return answer != null;
    }

    /** Reads what follows the header of a request. */
    public RpcRequest request(MsgPackReader in) {
        return asksWithBody() ? Records.read(request, in) : Records.empty(request);
    }

    /** Reads what follows the header of an answer that has a body. */
    public RpcBody answer(MsgPackReader in) {
        if (answer == null) throw new IllegalStateException(this + " is answered without a body");
        return answer == RpcBody.Stats.class ? RpcFrames.stats(in) : Records.read(answer, in);
    }
}
