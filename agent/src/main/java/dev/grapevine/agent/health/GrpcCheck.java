package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.DataFrame;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.http2.frames.ResetFrame;
import org.eclipse.jetty.util.Callback;

/**
 * One call of {@code grpc.health.v1.Health/Check} (gRPC's {@code doc/health-checking.md} and {@code
 * doc/PROTOCOL-HTTP2.md}). The request and the response have one field each, which needs no Protobuf library.
 */
final class GrpcCheck implements Stream.Listener {
    private static final int PREFIX_BYTES = 5; // of a message: a compression flag and the length
    private static final int MAX_RESPONSE_BYTES = 4096;
    private static final List<String> STATUSES = List.of("UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN");

    private final CompletableFuture<CheckResult> result;
    private final ByteBuffer body = ByteBuffer.allocate(MAX_RESPONSE_BYTES); // guarded by this
    private boolean hasSucceeded; // guarded by this

    private GrpcCheck(CompletableFuture<CheckResult> result) {
        this.result = result;
    }

    /** Asks about the whole server for {@code HOST:PORT}, and about one service for {@code HOST:PORT/SERVICE}. */
    static CheckResult run(CheckSpec spec) throws IOException, InterruptedException {
        String[] parts = String.valueOf(spec.grpc()).split("/", 2);
        Target target = Target.parse(parts[0]);
        boolean useTls = Boolean.TRUE.equals(spec.grpcUseTls());
        String authority =
                useTls ? Target.of(Tls.serverName(spec, target), target.port()).authority() : target.authority();
        MetaData.Request head = new MetaData.Request(
                "POST",
                HttpURI.from((useTls ? "https://" : "http://") + authority + "/grpc.health.v1.Health/Check"),
                HttpVersion.HTTP_2,
                HttpFields.build()
                        .put("content-type", "application/grpc")
                        .put("te", "trailers")
                        .put("user-agent", "Grapevine Health Check"));
        return Http2Connection.run(
                spec,
                target,
                useTls,
                null,
                (session, result) -> session.newStream(new HeadersFrame(head, null, false), new GrpcCheck(result))
                        .thenCompose(stream -> stream.data(
                                new DataFrame(stream.getId(), request(parts.length > 1 ? parts[1] : ""), true))));
    }

    /** Encodes a message whose field 1 is a string. */
    private static ByteBuffer request(String service) {
        byte[] name = service.getBytes(StandardCharsets.UTF_8);
        ByteBuffer message = ByteBuffer.allocate(PREFIX_BYTES + 6 + name.length).position(PREFIX_BYTES);
        message.put((byte) 0x0A);
        int length = name.length;
        for (; length > 0x7F; length >>>= 7) message.put((byte) (length | 0x80));
        message.put((byte) length).put(name);
        return message.putInt(1, message.position() - PREFIX_BYTES).flip();
    }

    @Override
    public synchronized void onHeaders(Stream stream, HeadersFrame frame) {
        HttpFields fields = frame.getMetaData().getHttpFields();
        String code = fields.get("grpc-status");
        if (frame.getMetaData() instanceof MetaData.Response response && response.getStatus() != 200)
            fail("HTTP " + response.getStatus() + " instead of a gRPC response");
        else if ("0".equals(code)) hasSucceeded = true;
        else if (code != null)
            fail("gRPC status " + code + " " + Objects.requireNonNullElse(fields.get("grpc-message"), ""));
        if (frame.getMetaData().isResponse() && frame.isEndStream()) finish();
        else if (frame.getMetaData().isResponse()) stream.demand();
    }

    @Override
    public synchronized void onDataAvailable(Stream stream) {
        for (Stream.Data data = stream.readData(); data != null; data = stream.readData()) {
            ByteBuffer bytes = data.frame().getByteBuffer();
            boolean isLast = data.frame().isEndStream();
            if (bytes.remaining() > body.remaining())
                fail("the gRPC response exceeds " + MAX_RESPONSE_BYTES + " bytes");
            else body.put(bytes);
            data.release();
            if (isLast) finish();
            if (result.isDone()) return;
        }
        stream.demand();
    }

    private void finish() {
        if (!hasSucceeded || body.position() < PREFIX_BYTES || body.get(0) != 0) {
            fail("not a response of grpc.health.v1");
            return;
        }
        // Field 1 is the status. Protobuf omits it if it is 0.
        int status = body.position() >= PREFIX_BYTES + 2 && body.get(PREFIX_BYTES) == 0x08
                ? body.get(PREFIX_BYTES + 1) & 0xFF
                : 0;
        result.complete(new CheckResult(
                status == 1 ? Health.PASSING : Health.CRITICAL,
                "gRPC " + (status < STATUSES.size() ? STATUSES.get(status) : "serving status " + status)));
    }

    @Override
    public void onReset(Stream stream, ResetFrame frame, Callback callback) {
        if (frame.getError() != 0) fail("the server reset the gRPC call with error " + frame.getError());
        callback.succeeded();
    }

    private void fail(String output) {
        result.complete(new CheckResult(Health.CRITICAL, output.strip()));
    }
}
