package dev.grapevine.serf.agent;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcCommand;
import dev.grapevine.serf.rpc.RpcFrames;
import dev.grapevine.serf.rpc.RpcRequest;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A connection to an agent's RPC port, for one thread. Other threads may only call {@link #send} and {@link #close}.
 * Answers have no time limit, since an agent may take long to leave or to ask all members; connecting has ten seconds.
 */
final class RpcClient implements AutoCloseable {
    private static final int CONNECT_MILLIS = 10_000;

    /**
     * An answer or a record.
     *
     * @param body null if none follows
     */
    record Reply(long seq, String error, @Nullable RpcBody body) {}

    private final Socket socket;
    private final RpcInput in;
    private final Map<Long, RpcCommand> asked = new LinkedHashMap<>();
    private final Set<Long> streams = new LinkedHashSet<>(); // requests that were accepted: records follow
    private final MsgPackWriter out = new MsgPackWriter(Encoding.MODERN);
    private long lastSeq;

    private RpcClient(Socket socket) throws IOException {
        this.socket = socket;
        this.in = new RpcInput(socket.getInputStream(), 256 << 20);
    }

    /** Connects, performs the handshake and, if there is a key, authenticates. */
    static RpcClient connect(String address, String authKey) throws UserError {
        InetSocketAddress at = HostPort.parse(address, "dial tcp: ");
        Socket socket = new Socket();
        try {
            socket.connect(at, CONNECT_MILLIS);
            socket.setTcpNoDelay(true);
            RpcClient client = new RpcClient(socket);
            client.ask(new RpcRequest.Handshake(1));
            if (!authKey.isEmpty()) client.ask(new RpcRequest.Auth(authKey));
            return client;
        } catch (IOException e) {
            closeQuietly(socket);
            throw new UserError("dial tcp " + HostPort.text(at) + ": " + reason(e));
        } catch (UserError e) {
            closeQuietly(socket);
            throw e;
        }
    }

    private static String reason(IOException e) {
        if (e instanceof SocketTimeoutException) return "i/o timeout";
        if (e instanceof ConnectException && String.valueOf(e.getMessage()).contains("refused"))
            return "connect: connection refused";
        return "connect: " + e.getMessage();
    }

    /** Sends a request and waits for the answer. Fails with the agent's error text, if there is one. */
    private Reply succeed(RpcRequest request) throws UserError {
        Reply reply = exchange(request);
        if (!reply.error().isEmpty()) throw new UserError(reply.error());
        return reply;
    }

    /** Sends a request that is answered without a body, or whose answer does not matter. */
    @Nullable
    RpcBody ask(RpcRequest request) throws UserError {
        return succeed(request).body();
    }

    /** Sends a request that is answered with a body. */
    <B extends RpcBody> B ask(RpcRequest request, Class<B> body) throws UserError {
        return body.cast(Objects.requireNonNull(ask(request)));
    }

    /** Requests a stream and waits until the agent accepts it. Returns the number that its records carry. */
    long open(RpcRequest request) throws UserError {
        return succeed(request).seq();
    }

    /** Sends a request and waits for the answer, even if that is an error. */
    Reply exchange(RpcRequest request) throws UserError {
        long seq = send(request);
        while (true) {
            Reply reply = next();
            if (reply.seq() == seq) return reply;
        }
    }

    /** Passes on the records of the query that {@link #open} numbered, until the query is done. */
    void records(long seq, Consumer<RpcBody.QueryRecord> each) throws UserError {
        while (true) {
            Reply reply = next();
            if (reply.seq() != seq || !(reply.body() instanceof RpcBody.QueryRecord record)) continue;
            if (record.isLast()) return;
            each.accept(record);
        }
    }

    /** Sends a request and returns its number. */
    long send(RpcRequest request) throws UserError {
        synchronized (out) {
            long seq = ++lastSeq;
            asked.put(seq, RpcCommand.of(request));
            RpcFrames.write(request, seq, out.clear());
            try {
                socket.getOutputStream().write(out.toBytes().array());
            } catch (IOException e) {
                throw new UserError("client closed");
            }
            return seq;
        }
    }

    /** Waits for the next answer or record. */
    Reply next() throws UserError {
        try {
            return in.next(this::read);
        } catch (IOException | MalformedMessageException e) {
            throw new UserError("client closed");
        }
    }

    private Reply read(MsgPackReader reader) {
        RpcFrames.Response header = RecordCodec.read(RpcFrames.Response.class, reader);
        synchronized (out) {
            RpcCommand command = asked.get(header.seq());
            if (command == null) throw new MalformedMessageException("an answer to nothing", 0);
            RpcBody body = null;
            if (streams.contains(header.seq())) {
                body = switch (command) {
                    case MONITOR -> RecordCodec.read(RpcBody.Log.class, reader);
                    case QUERY -> RecordCodec.read(RpcBody.QueryRecord.class, reader);
                    default -> RpcFrames.event(reader);
                };
            } else if (command.hasResponseBody()) {
                if (!header.error().equals(RpcFrames.AUTH_REQUIRED)) body = command.readResponse(reader);
            } else if (header.error().isEmpty()) streams.add(header.seq()); // whatever follows are records
            return new Reply(header.seq(), header.error(), body);
        }
    }

    @Override
    public void close() {
        closeQuietly(socket);
    }

    private static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // The connection is no longer needed.
        }
    }
}
