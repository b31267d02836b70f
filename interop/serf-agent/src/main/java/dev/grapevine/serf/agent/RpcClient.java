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
 * A connection to an agent's RPC port, for use by one thread; other threads may only call {@link #send} and {@link
 * #close}. Connecting times out after ten seconds. Responses have no timeout, since a leave or a key operation can take
 * long.
 */
final class RpcClient implements AutoCloseable {
    private static final int CONNECT_MILLIS = 10_000;

    /**
     * A response or a stream record.
     *
     * @param body null if there is none
     */
    record Reply(long seq, String error, @Nullable RpcBody body) {}

    private final Socket socket;
    private final RpcInput in;
    private final Map<Long, RpcCommand> requests = new LinkedHashMap<>();
    private final Set<Long> streams = new LinkedHashSet<>(); // accepted requests whose further frames are records
    private final MsgPackWriter out = new MsgPackWriter(Encoding.MODERN);
    private long lastSeq;

    private RpcClient(Socket socket) throws IOException {
        this.socket = socket;
        this.in = new RpcInput(socket.getInputStream(), 256 << 20);
    }

    /** Connects, performs the handshake and, if there is a key, authenticates. */
    static RpcClient connect(String address, String authKey) throws UserError {
        InetSocketAddress resolved = HostPort.parse(address, "dial tcp: ");
        Socket socket = new Socket();
        try {
            socket.connect(resolved, CONNECT_MILLIS);
            socket.setTcpNoDelay(true);
            RpcClient client = new RpcClient(socket);
            client.call(new RpcRequest.Handshake(1));
            if (!authKey.isEmpty()) client.call(new RpcRequest.Auth(authKey));
            return client;
        } catch (IOException e) {
            closeQuietly(socket);
            throw new UserError("dial tcp " + HostPort.format(resolved) + ": " + reason(e));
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

    /** Sends a request and waits for the response; throws if it carries an error. */
    private Reply exchangeOrThrow(RpcRequest request) throws UserError {
        Reply reply = exchange(request);
        if (!reply.error().isEmpty()) throw new UserError(reply.error());
        return reply;
    }

    /** Sends a request and returns the response body, if any. */
    @Nullable
    RpcBody call(RpcRequest request) throws UserError {
        return exchangeOrThrow(request).body();
    }

    /** Sends a request whose response has a body. */
    <B extends RpcBody> B call(RpcRequest request, Class<B> body) throws UserError {
        return body.cast(Objects.requireNonNull(call(request)));
    }

    /** Opens a stream, waits until the agent accepts it, and returns the sequence number of its records. */
    long open(RpcRequest request) throws UserError {
        return exchangeOrThrow(request).seq();
    }

    /** Sends a request and returns the response, even if it is an error. */
    Reply exchange(RpcRequest request) throws UserError {
        long seq = send(request);
        while (true) {
            Reply reply = next();
            if (reply.seq() == seq) return reply;
        }
    }

    /** Passes the records of the query with this sequence number to {@code consumer} until the query is done. */
    void records(long seq, Consumer<RpcBody.QueryRecord> consumer) throws UserError {
        while (true) {
            Reply reply = next();
            if (reply.seq() != seq || !(reply.body() instanceof RpcBody.QueryRecord record)) continue;
            if (record.isLast()) return;
            consumer.accept(record);
        }
    }

    /** Sends a request and returns its sequence number. */
    long send(RpcRequest request) throws UserError {
        synchronized (out) {
            long seq = ++lastSeq;
            requests.put(seq, RpcCommand.of(request));
            RpcFrames.write(request, seq, out.clear());
            try {
                socket.getOutputStream().write(out.toBytes().array());
            } catch (IOException e) {
                throw new UserError("client closed");
            }
            return seq;
        }
    }

    /** Waits for the next response or record. */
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
            RpcCommand command = requests.get(header.seq());
            if (command == null) throw new MalformedMessageException("response to an unknown request", 0);
            RpcBody body = null;
            if (streams.contains(header.seq())) {
                body = switch (command) {
                    case MONITOR -> RecordCodec.read(RpcBody.Log.class, reader);
                    case QUERY -> RecordCodec.read(RpcBody.QueryRecord.class, reader);
                    default -> RpcFrames.event(reader);
                };
            } else if (command.hasResponseBody()) {
                if (!header.error().equals(RpcFrames.AUTH_REQUIRED)) body = command.readResponse(reader);
            } else if (header.error().isEmpty())
                streams.add(header.seq()); // further frames with this number are records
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
            // nothing to do if closing fails
        }
    }
}
