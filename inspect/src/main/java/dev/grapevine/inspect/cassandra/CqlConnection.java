package dev.grapevine.inspect.cassandra;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs statements on one Cassandra node, in version 4 of the native protocol. A driver would hide what the inspector
 * looks for: it retries, avoids bad nodes, and does not start in a cluster that is too broken.
 */
final class CqlConnection {
    static final int TIMEOUT_SECONDS = 5; // Cassandra's read_request_timeout
    static final String SILENCE = "no response within " + TIMEOUT_SECONDS + " s";
    private static final int MAX_IN_FLIGHT = 16;
    private static final int MAX_FRAME_BYTES = 16 << 20; // native_transport_max_frame_size
    private static final int VERSION = 4;
    private static final int RESPONSE = 0x80;
    private static final int HAS_WARNINGS = 0x08;
    private static final int SKIP_METADATA = 0x02;
    private static final int NO_METADATA = 0x04;
    private static final int ROWS = 2;

    private static final int ERROR = 0x00;
    private static final int STARTUP = 0x01;
    private static final int AUTHENTICATE = 0x03;
    private static final int QUERY = 0x07;
    private static final int RESULT = 0x08;
    private static final int AUTH_CHALLENGE = 0x0E;
    private static final int AUTH_RESPONSE = 0x0F;

    private static final int BAD_CREDENTIALS = 0x0100;
    private static final int FIRST_VALIDATION_ERROR = 0x2000;

    enum Consistency {
        ONE(1),
        QUORUM(4),
        ALL(5),
        LOCAL_QUORUM(6);

        private final int code;

        Consistency(int code) {
            this.code = code;
        }
    }

    /** A statement without result, or a {@code SELECT JSON}. */
    record Query(String text, Consistency consistency) {}

    enum Outcome {
        SERVED,
        /** This user may not make this request, which says nothing about the cluster. */
        REJECTED,
        FAILED
    }

    /** @param rows one JSON object each */
    record Response(Outcome outcome, String error, List<String> rows) {}

    private record Frame(int stream, int opcode, Response response) {}

    private final DataInputStream in;
    private final DataOutputStream out;
    private int nextStream;

    /** The streams are those of a socket whose timeout is {@link #TIMEOUT_SECONDS}. */
    CqlConnection(InputStream in, OutputStream out) {
        this.in = new DataInputStream(new BufferedInputStream(in));
        this.out = new DataOutputStream(new BufferedOutputStream(out));
    }

    /** Does the handshake, and returns whether the node requires a login. */
    boolean start() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream options = new DataOutputStream(bytes);
        options.writeShort(2);
        for (String text : List.of("CQL_VERSION", "3.0.0", "DRIVER_NAME", "grapevine inspect")) options.writeUTF(text);
        send(STARTUP, bytes.toByteArray());
        Frame frame = receive();
        if (frame.opcode == ERROR) throw new IOException(frame.response.error);
        return frame.opcode == AUTHENTICATE;
    }

    /** Logs in with SASL PLAIN (RFC 4616). */
    Response logIn(String user, String password) throws IOException {
        send(AUTH_RESPONSE, withLength("\0" + user + "\0" + password, 0).array());
        Frame frame = receive();
        return frame.opcode == AUTH_CHALLENGE
                ? new Response(Outcome.REJECTED, "a password is not enough", List.of())
                : frame.response;
    }

    /** Returns a response for each query. After one has timed out, those not yet sent share its fate. */
    List<Response> execute(List<Query> queries) throws IOException {
        List<Response> responses =
                new ArrayList<>(Collections.nCopies(queries.size(), new Response(Outcome.FAILED, SILENCE, List.of())));
        Map<Integer, Integer> indexByStream = new HashMap<>();
        for (int next = 0; next < queries.size() || !indexByStream.isEmpty(); ) {
            for (; next < queries.size() && indexByStream.size() < MAX_IN_FLIGHT; next++)
                indexByStream.put(send(QUERY, encode(queries.get(next))), next);
            if (!awaitFrame()) break;
            Frame frame = receive();
            Integer index = indexByStream.remove(frame.stream); // null if it has timed out before
            if (index != null) responses.set(index, frame.response);
        }
        return responses;
    }

    private static byte[] encode(Query query) {
        return withLength(query.text, 3)
                .putShort((short) query.consistency.code)
                .put((byte) SKIP_METADATA)
                .array();
    }

    private static ByteBuffer withLength(String text, int spareBytes) {
        byte[] bytes = text.getBytes(UTF_8);
        return ByteBuffer.allocate(Integer.BYTES + bytes.length + spareBytes)
                .putInt(bytes.length)
                .put(bytes);
    }

    private int send(int opcode, byte[] body) throws IOException {
        int stream = nextStream++ & Short.MAX_VALUE;
        out.writeByte(VERSION);
        out.writeByte(0);
        out.writeShort(stream);
        out.writeByte(opcode);
        out.writeInt(body.length);
        out.write(body);
        out.flush();
        return stream;
    }

    /** Consumes nothing, so that the connection remains usable after a timeout. */
    private boolean awaitFrame() throws IOException {
        try {
            in.mark(1);
            in.readByte();
            in.reset();
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        }
    }

    private Frame receive() throws IOException {
        if (in.readUnsignedByte() != (RESPONSE | VERSION)) throw new ProtocolException("the response is not CQL");
        int flags = in.readUnsignedByte();
        int stream = in.readShort();
        int opcode = in.readUnsignedByte();
        int length = in.readInt();
        if (length < 0 || length > MAX_FRAME_BYTES) throw new ProtocolException("a response exceeds 16 MiB");
        DataInputStream body = new DataInputStream(new ByteArrayInputStream(in.readNBytes(length)));
        if ((flags & HAS_WARNINGS) != 0)
            for (int i = body.readUnsignedShort(); i > 0; i--) body.skipNBytes(body.readUnsignedShort());
        return new Frame(
                stream,
                opcode,
                opcode == ERROR
                        ? error(body)
                        : new Response(
                                Outcome.SERVED,
                                "",
                                opcode == RESULT && body.readInt() == ROWS ? rows(body) : List.of()));
    }

    private static Response error(DataInputStream body) throws IOException {
        int code = body.readInt();
        String message = text(body, body.readUnsignedShort());
        // A node that stops answers every request like this until it has closed its connections.
        if (message.equals("Server is shutting down")) throw new EOFException(message);
        // Cassandra uses the same codes when the replicas of system_auth are unavailable.
        boolean isRejected = (code == BAD_CREDENTIALS || code >= FIRST_VALIDATION_ERROR)
                && !message.contains("Unable to perform auth");
        return new Response(
                isRejected ? Outcome.REJECTED : Outcome.FAILED, message.replaceAll("\\p{Cntrl}|\\.$", ""), List.of());
    }

    private static List<String> rows(DataInputStream body) throws IOException {
        if ((body.readInt() & NO_METADATA) == 0 || body.readInt() != 1)
            throw new ProtocolException("the result is not one column");
        List<String> rows = new ArrayList<>();
        for (int i = body.readInt(); i > 0; i--) rows.add(text(body, body.readInt()));
        return rows;
    }

    private static String text(DataInputStream body, int length) throws IOException {
        if (length < 0 || length > body.available()) throw new ProtocolException("a string exceeds its frame");
        return new String(body.readNBytes(length), UTF_8);
    }
}
