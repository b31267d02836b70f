package dev.grapevine.serf.agent;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.serf.Re2;
import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.WireCoordinate;
import dev.grapevine.serf.memberlist.Versions;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcCommand;
import dev.grapevine.serf.rpc.RpcFrames;
import dev.grapevine.serf.rpc.RpcMember;
import dev.grapevine.serf.rpc.RpcRequest;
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

/** Serves one client of the RPC port. It handles the client's requests one after another, as the real agent does. */
final class RpcSession {
    private static final int MAX_REQUEST_BYTES = 256 << 10;
    private static final int MAX_STRANGER_BYTES = 4 << 10;
    private static final int STRANGER_MILLIS = 10_000;

    private final Socket socket;
    private final String peer;
    private final RpcServer server;
    private final SerfAgent agent;
    private final RpcStreams streams;
    private final MsgPackWriter writer = new MsgPackWriter(Encoding.MODERN);
    private final ReentrantLock sending = new ReentrantLock(); // no monitor: that would pin its carrier on older JDKs
    private volatile boolean shaken;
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
        sending.lock();
        try {
            RpcFrames.write(error, seq, body, writer.clear());
            socket.getOutputStream().write(writer.toBytes().array());
        } finally {
            sending.unlock();
        }
    }

    /** Serves the client until it disconnects or breaks the protocol. */
    void run() {
        try {
            // Strangers must not use up the connections, nor the memory.
            server.timer.schedule(
                    () -> {
                        if (!isTrusted()) close();
                    },
                    STRANGER_MILLIS,
                    TimeUnit.MILLISECONDS);
            RpcInput in = new RpcInput(socket.getInputStream(), MAX_STRANGER_BYTES);
            do {
                if (isTrusted()) in.allow(MAX_REQUEST_BYTES);
            } while (serve(in.next(reader -> RecordCodec.read(RpcFrames.Request.class, reader)), in));
        } catch (EOFException gone) {
            // the client disconnected
        } catch (IOException | MalformedMessageException failed) {
            if (!socket.isClosed())
                agent.log().error("agent.ipc: failed to decode request header: " + failed.getMessage());
        } catch (RuntimeException failed) {
            agent.log().error("agent.ipc: Failed to evaluate request: " + failed);
        } finally {
            streams.close();
            close();
        }
    }

    private boolean isTrusted() {
        return shaken && authenticated;
    }

    /** Handles one request; false if the connection must end. */
    private boolean serve(RpcFrames.Request header, RpcInput in) throws IOException {
        long seq = header.seq();
        RpcCommand command = RpcCommand.fromWireName(header.command());
        if (command == null || !shaken && command != RpcCommand.HANDSHAKE) {
            String why = !shaken ? "Handshake required" : "command '" + header.command() + "' not recognized";
            send(!shaken ? why : authenticated ? "Unsupported command" : RpcFrames.AUTH_REQUIRED, seq, null);
            agent.log().error("agent.ipc: Failed to evaluate request: " + why);
            return false;
        }
        RpcRequest request = in.next(command::readRequest);
        agent.count("agent.ipc.command");
        if (!authenticated && command != RpcCommand.HANDSHAKE && command != RpcCommand.AUTH) {
            agent.log().warn("agent.ipc: Client sending commands before auth");
            send(RpcFrames.AUTH_REQUIRED, seq, null);
            return true;
        }
        Answer answer = new Answer(command);
        // No record of a stream may come before the answer to its request.
        boolean streams = command == RpcCommand.STREAM || command == RpcCommand.MONITOR || command == RpcCommand.QUERY;
        if (streams) sending.lock();
        try {
            carryOut(request, seq, answer);
        } catch (UserError failed) {
            answer.error = failed.why();
            if (command == RpcCommand.LEAVE) agent.log().error("agent.ipc: leave failed: " + answer.error);
        }
        try {
            send(answer.error, seq, answer.body);
        } finally {
            if (streams) sending.unlock();
            if (command == RpcCommand.LEAVE) agent.close();
        }
        return command != RpcCommand.LEAVE;
    }

    /** What the client gets. Clients of some commands wait for a body even after an error. */
    private static final class Answer {
        String error = "";

        @Nullable
        RpcBody body;

        Answer(RpcCommand command) {
            body = switch (command) {
                case JOIN -> new RpcBody.Joined(0);
                case MEMBERS_FILTERED -> new RpcBody.Members(List.of());
                case INSTALL_KEY, USE_KEY, REMOVE_KEY -> new RpcBody.Keys(Map.of(), null, 0, 0, 0);
                case LIST_KEYS -> new RpcBody.Keys(Map.of(), Map.of(), 0, 0, 0);
                default -> null;
            };
        }
    }

    private void carryOut(RpcRequest request, long seq, Answer answer) throws UserError {
        switch (request) {
            case RpcRequest.Handshake(long version) -> handshake(version);
            case RpcRequest.Auth(String key) -> authenticate(key);
            case RpcRequest.Event(String name, Bytes payload, boolean coalesce) ->
                agent.userEvent(name, payload, coalesce);
            case RpcRequest.ForceLeave(String node, boolean prune) -> agent.forceLeave(node, prune);
            case RpcRequest.Join(List<String> targets, boolean replay) ->
                answer.body = new RpcBody.Joined(agent.join(orEmpty(targets), replay));
            case RpcRequest.Members() -> answer.body = new RpcBody.Members(rpcMembers(agent.members()));
            case RpcRequest.MembersFiltered filter -> answer.body = new RpcBody.Members(rpcMembers(filtered(filter)));
            case RpcRequest.Tags(Map<String, String> set, List<String> delete) ->
                agent.updateTags(orEmpty(set), orEmpty(delete));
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
                keys("key installation", key, SerfCommand.InstallKey::new, answer);
            case RpcRequest.UseKey(String key) -> keys("primary key change", key, SerfCommand.UseKey::new, answer);
            case RpcRequest.RemoveKey(String key) -> keys("key removal", key, SerfCommand.RemoveKey::new, answer);
            case RpcRequest.ListKeys() -> keys("key listing", "", key -> new SerfCommand.ListKeys(), answer);
            case RpcRequest.Stats() -> answer.body = new RpcBody.Stats(agent.stats());
            case RpcRequest.GetCoordinate(String node) -> answer.body = coordinate(node);
        }
    }

    private void handshake(long version) throws UserError {
        if (version != 1) throw new UserError("Unsupported IPC version");
        if (shaken) throw new UserError("Handshake already performed");
        shaken = true;
    }

    private void authenticate(String key) throws UserError {
        // In constant time, so that a client cannot guess the key letter by letter.
        boolean right = MessageDigest.isEqual(
                key.getBytes(StandardCharsets.UTF_8), server.authKey.getBytes(StandardCharsets.UTF_8));
        authenticated = right || server.authKey.isEmpty();
        if (!right) throw new UserError("Invalid authentication token");
    }

    private List<SerfMember> filtered(RpcRequest.MembersFiltered filter) throws UserError {
        try {
            Map<String, Re2> tags = new LinkedHashMap<>();
            orEmpty(filter.tags()).forEach((tag, expression) -> tags.put(tag, anchored(expression)));
            Re2 status = anchored(filter.status());
            Re2 name = anchored(filter.name());
            return agent.members().stream()
                    .filter(member -> (filter.status().isEmpty()
                                    || status.find(member.status().wireName()))
                            && (filter.name().isEmpty() || name.find(member.name()))
                            && tags.entrySet().stream()
                                    .allMatch(tag ->
                                            tag.getValue().find(member.tags().getOrDefault(tag.getKey(), ""))))
                    .toList();
        } catch (IllegalArgumentException wrong) {
            // The real agent drops the connection. An error is more helpful.
            throw new UserError("Failed to compile regex: " + wrong.getMessage());
        }
    }

    // As in the real agent, so that alternatives bind the same way: ^a|b$.
    private static Re2 anchored(String expression) {
        return new Re2("^" + expression + "$");
    }

    /** Sends a key command to all members. If some of them refuse, the answer has an error and their messages. */
    private void keys(String doing, String key, Function<Bytes, SerfCommand> command, Answer answer) throws UserError {
        agent.log().info("agent: Initiating " + doing);
        Bytes decoded;
        try {
            decoded = GoBase64.decode(key);
        } catch (IllegalArgumentException wrong) {
            throw new UserError(String.valueOf(wrong.getMessage()));
        }
        SerfCommand.KeyResult result = agent.keys(command.apply(decoded));
        Map<String, Long> counts = null;
        if (((RpcBody.Keys) Objects.requireNonNull(answer.body)).keys() != null) { // a listing
            counts = new LinkedHashMap<>();
            for (Map.Entry<String, Integer> each : result.keys().entrySet())
                counts.put(each.getKey(), (long) each.getValue());
        }
        answer.error = Objects.requireNonNullElse(result.error(), "");
        answer.body = new RpcBody.Keys(result.messages(), counts, result.numNodes(), result.numErr(), result.numResp());
    }

    private RpcBody coordinate(String name) {
        Coordinate place = agent.node()
                .command(new SerfCommand.GetCoordinate(name), SerfCommand.CoordinateResult.class)
                .join()
                .coordinate();
        return place == null
                ? RecordCodec.empty(RpcBody.Coordinate.class)
                : new RpcBody.Coordinate(WireCoordinate.of(place), true);
    }

    /** Members as the RPC shows them. */
    static List<RpcMember> rpcMembers(List<SerfMember> members) {
        return members.stream().map(RpcSession::rpcMember).toList();
    }

    private static RpcMember rpcMember(SerfMember member) {
        Versions v = member.versions();
        return new RpcMember(
                member.name(),
                member.address().ip(),
                member.address().port(),
                member.tags(),
                member.status().wireName(),
                v.protocolMin(),
                v.protocolMax(),
                v.protocolCur(),
                v.delegateMin(),
                v.delegateMax(),
                v.delegateCur());
    }

    private static <V> Map<String, V> orEmpty(@Nullable Map<String, V> map) {
        return map == null ? Map.of() : map;
    }

    private static <V> List<V> orEmpty(@Nullable List<V> list) {
        return list == null ? List.of() : list;
    }

    void close() {
        try {
            socket.close();
        } catch (IOException failed) {
            agent.log().debug("agent.ipc: closing " + peer + ": " + failed.getMessage());
        }
    }
}
