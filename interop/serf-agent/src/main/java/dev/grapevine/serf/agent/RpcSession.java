package dev.grapevine.serf.agent;

import static java.util.Objects.requireNonNullElse;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcCommand;
import dev.grapevine.serf.rpc.RpcFrames;
import dev.grapevine.serf.rpc.RpcMember;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.Versions;
import dev.grapevine.serf.wire.Re2;
import dev.grapevine.serf.wire.WireCoordinate;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves one RPC client. Requests are handled sequentially, as in Serf. */
final class RpcSession {
    private static final int MAX_REQUEST_BYTES = 256 << 10;
    private static final int MAX_UNAUTHENTICATED_BYTES = 4 << 10;
    private static final int AUTH_TIMEOUT_MILLIS = 10_000;

    private final Socket socket;
    private final String peer;
    private final RpcServer server;
    private final SerfAgent agent;
    private final RpcStreams streams;
    private final MsgPackWriter writer = new MsgPackWriter(Encoding.MODERN);
    private final ReentrantLock sendLock =
            new ReentrantLock(); // synchronized would pin a virtual thread's carrier on older JDKs
    private volatile boolean handshakeDone;
    private volatile boolean authenticated;

    RpcSession(Socket socket, RpcServer server) throws IOException {
        this.socket = socket;
        this.peer = socket.getInetAddress().getHostAddress() + ":" + socket.getPort();
        this.server = server;
        this.agent = server.agent;
        this.authenticated = server.authKey.isEmpty();
        socket.setTcpNoDelay(true);
        this.streams = new RpcStreams(agent, this, server.timer);
    }

    String peer() {
        return peer;
    }

    /** Sends a header and, if there is one, a body. Blocks while the client does not read. */
    void send(String error, long seq, @Nullable RpcBody body) throws IOException {
        sendLock.lock();
        try {
            RpcFrames.write(error, seq, body, writer.clear());
            socket.getOutputStream().write(writer.toBytes().array());
        } finally {
            sendLock.unlock();
        }
    }

    /** Serves the client until it disconnects or breaks the protocol. */
    void run() {
        try {
            // Limit the time and memory that an unauthenticated client can hold.
            server.timer.schedule(
                    () -> {
                        if (!isTrusted()) close();
                    },
                    AUTH_TIMEOUT_MILLIS,
                    TimeUnit.MILLISECONDS);
            RpcInput in = new RpcInput(socket.getInputStream(), MAX_UNAUTHENTICATED_BYTES);
            do {
                if (isTrusted()) in.setMaxBytes(MAX_REQUEST_BYTES);
            } while (serve(in.next(reader -> RecordCodec.read(RpcFrames.Request.class, reader)), in));
        } catch (EOFException e) {
            // the client disconnected
        } catch (IOException | MalformedMessageException e) {
            if (!socket.isClosed()) agent.log().error("agent.ipc: failed to decode request header: " + e.getMessage());
        } catch (RuntimeException e) {
            agent.log().error("agent.ipc: Failed to evaluate request: " + e);
        } finally {
            streams.close();
            close();
        }
    }

    private boolean isTrusted() {
        return handshakeDone && authenticated;
    }

    /** Handles one request; returns false if the connection must be closed. */
    private boolean serve(RpcFrames.Request header, RpcInput in) throws IOException {
        long seq = header.seq();
        RpcCommand command = RpcCommand.fromWireName(header.command());
        if (command == null || !handshakeDone && command != RpcCommand.HANDSHAKE) {
            String reason = !handshakeDone ? "Handshake required" : "command '" + header.command() + "' not recognized";
            send(!handshakeDone ? reason : authenticated ? "Unsupported command" : RpcFrames.AUTH_REQUIRED, seq, null);
            agent.log().error("agent.ipc: Failed to evaluate request: " + reason);
            return false;
        }
        RpcRequest request = in.next(command::readRequest);
        agent.count("agent.ipc.command");
        if (!authenticated && command != RpcCommand.HANDSHAKE && command != RpcCommand.AUTH) {
            agent.log().warn("agent.ipc: Client sending commands before auth");
            send(RpcFrames.AUTH_REQUIRED, seq, null);
            return true;
        }
        Response response = new Response(command);
        // Hold the lock so that no stream record is sent before the response.
        boolean streams = command == RpcCommand.STREAM || command == RpcCommand.MONITOR || command == RpcCommand.QUERY;
        if (streams) sendLock.lock();
        try {
            execute(request, seq, response);
        } catch (UserError e) {
            response.error = e.reason();
            if (command == RpcCommand.LEAVE) agent.log().error("agent.ipc: leave failed: " + response.error);
        }
        try {
            send(response.error, seq, response.body);
        } finally {
            if (streams) sendLock.unlock();
            if (command == RpcCommand.LEAVE) agent.close();
        }
        return command != RpcCommand.LEAVE;
    }

    /** The response being built. Clients of some commands expect a body even after an error. */
    private static final class Response {
        String error = "";

        @Nullable
        RpcBody body;

        Response(RpcCommand command) {
            body = switch (command) {
                case JOIN -> new RpcBody.Joined(0);
                case MEMBERS_FILTERED -> new RpcBody.Members(List.of());
                case INSTALL_KEY, USE_KEY, REMOVE_KEY -> new RpcBody.Keys(Map.of(), null, 0, 0, 0);
                case LIST_KEYS -> new RpcBody.Keys(Map.of(), Map.of(), 0, 0, 0);
                default -> null;
            };
        }
    }

    private void execute(RpcRequest request, long seq, Response response) throws UserError {
        switch (request) {
            case RpcRequest.Handshake(long version) -> handshake(version);
            case RpcRequest.Auth(String key) -> authenticate(key);
            case RpcRequest.Event(String name, Bytes payload, boolean coalesce) ->
                agent.userEvent(name, payload, coalesce);
            case RpcRequest.ForceLeave(String node, boolean prune) -> agent.forceLeave(node, prune);
            case RpcRequest.Join(List<String> targets, boolean replay) ->
                response.body = new RpcBody.Joined(agent.join(requireNonNullElse(targets, List.of()), replay));
            case RpcRequest.Members() ->
                response.body = new RpcBody.Members(rpcMembers(agent.node().members()));
            case RpcRequest.MembersFiltered filter -> response.body = new RpcBody.Members(rpcMembers(filtered(filter)));
            case RpcRequest.Tags(Map<String, String> set, List<String> delete) ->
                agent.updateTags(requireNonNullElse(set, Map.of()), requireNonNullElse(delete, List.of()));
            case RpcRequest.Stream(String type) -> streams.stream(type, seq);
            case RpcRequest.Monitor(String level) -> streams.monitor(level, seq);
            case RpcRequest.Stop(long stream) -> streams.stop(stream);
            case RpcRequest.Query query -> streams.query(query, seq);
            case RpcRequest.Respond(long id, Bytes payload) -> streams.respond(id, payload);
            case RpcRequest.Leave() -> {
                agent.log().info("agent.ipc: Graceful leave triggered");
                agent.leave();
            }
            case RpcRequest.InstallKey(String key) ->
                keys("key installation", key, SerfCommand.InstallKey::new, response);
            case RpcRequest.UseKey(String key) -> keys("primary key change", key, SerfCommand.UseKey::new, response);
            case RpcRequest.RemoveKey(String key) -> keys("key removal", key, SerfCommand.RemoveKey::new, response);
            case RpcRequest.ListKeys() -> keys("key listing", "", key -> new SerfCommand.ListKeys(), response);
            case RpcRequest.Stats() -> response.body = new RpcBody.Stats(agent.stats());
            case RpcRequest.GetCoordinate(String node) -> response.body = coordinate(node);
        }
    }

    private void handshake(long version) throws UserError {
        if (version != 1) throw new UserError("Unsupported IPC version");
        if (handshakeDone) throw new UserError("Handshake already performed");
        handshakeDone = true;
    }

    private void authenticate(String key) throws UserError {
        // Constant-time comparison, against timing attacks.
        boolean valid = MessageDigest.isEqual(
                key.getBytes(StandardCharsets.UTF_8), server.authKey.getBytes(StandardCharsets.UTF_8));
        authenticated = valid || server.authKey.isEmpty();
        if (!valid) throw new UserError("Invalid authentication token");
    }

    private List<SerfMember> filtered(RpcRequest.MembersFiltered filter) throws UserError {
        try {
            Map<String, Re2> tags = new LinkedHashMap<>();
            requireNonNullElse(filter.tags(), Map.<String, String>of())
                    .forEach((tag, expression) -> tags.put(tag, anchored(expression)));
            Re2 status = anchored(filter.status());
            Re2 name = anchored(filter.name());
            return agent.node().members().stream()
                    .filter(member -> (filter.status().isEmpty()
                                    || status.find(member.status().wireName()))
                            && (filter.name().isEmpty() || name.find(member.name()))
                            && tags.entrySet().stream()
                                    .allMatch(tag ->
                                            tag.getValue().find(member.tags().getOrDefault(tag.getKey(), ""))))
                    .toList();
        } catch (IllegalArgumentException e) {
            // Serf drops the connection instead.
            throw new UserError("Failed to compile regex: " + e.getMessage());
        }
    }

    // Anchors without grouping, as Serf does, so that alternatives bind the same way: ^a|b$.
    private static Re2 anchored(String expression) {
        return new Re2("^" + expression + "$");
    }

    /** Runs a key command on all members. If some fail, the response carries an error and their messages. */
    private void keys(String operation, String key, Function<Bytes, SerfCommand> command, Response response)
            throws UserError {
        agent.log().info("agent: Initiating " + operation);
        Bytes decoded = SerfAgent.decodeKey(key, "");
        SerfCommand.KeyResult result =
                SerfAgent.await(agent.node().command(command.apply(decoded), SerfCommand.KeyResult.class));
        Map<String, Long> counts = null;
        if (((RpcBody.Keys) Objects.requireNonNull(response.body)).keys() != null) { // list-keys
            counts = new LinkedHashMap<>();
            for (Map.Entry<String, Integer> entry : result.keys().entrySet())
                counts.put(entry.getKey(), (long) entry.getValue());
        }
        response.error = requireNonNullElse(result.error(), "");
        response.body =
                new RpcBody.Keys(result.messages(), counts, result.numNodes(), result.numErr(), result.numResp());
    }

    private RpcBody coordinate(String name) {
        Coordinate coordinate = agent.node()
                .command(new SerfCommand.GetCoordinate(name), SerfCommand.CoordinateResult.class)
                .join()
                .coordinate();
        return coordinate == null
                ? RecordCodec.empty(RpcBody.Coordinate.class)
                : new RpcBody.Coordinate(WireCoordinate.of(coordinate), true);
    }

    static List<RpcMember> rpcMembers(List<SerfMember> members) {
        return members.stream().map(RpcSession::rpcMember).toList();
    }

    private static RpcMember rpcMember(SerfMember member) {
        Versions versions = member.versions();
        return new RpcMember(
                member.name(),
                member.address().ip(),
                member.address().port(),
                member.tags(),
                member.status().wireName(),
                versions.protocolMin(),
                versions.protocolMax(),
                versions.protocolCur(),
                versions.delegateMin(),
                versions.delegateMax(),
                versions.delegateCur());
    }

    void close() {
        try {
            socket.close();
        } catch (IOException e) {
            agent.log().debug("agent.ipc: closing " + peer + ": " + e.getMessage());
        }
    }
}
