package dev.grapevine;

import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

/** An incoming RPC request, passed to the handler registered with {@link Rpc#onRequest}. */
public final class Request {
    private static final int MAX_ERROR_CHARS = 10_000;

    private final RequestReceived received;
    private final Driver driver;
    private final AtomicBoolean responded = new AtomicBoolean();

    Request(RequestReceived received, Driver driver) {
        this.received = received;
        this.driver = driver;
    }

    /** Returns the name of the member that sent the request. */
    public String sender() {
        return received.sender();
    }

    /**
     * Returns the key passed to {@link Rpc#requestOwner}; empty if the request was addressed to this member by name.
     */
    public String key() {
        return received.key();
    }

    /** Returns a copy of the payload. */
    public byte[] bytes() {
        return received.payload().clone();
    }

    /** Returns the payload decoded as UTF-8. */
    public String asString() {
        return new String(received.payload(), StandardCharsets.UTF_8);
    }

    /**
     * Sends the response.
     *
     * @param bytes up to 16 MiB
     * @throws IllegalArgumentException if the response is larger
     * @throws IllegalStateException if a response was already sent
     */
    public void respond(byte[] bytes) {
        RpcProtocol.checkPayload("response", Objects.requireNonNull(bytes, "response must not be null"));
        if (!responded.compareAndSet(false, true))
            throw new IllegalStateException("already responded to the request from " + sender());
        send(RpcStatus.OK, bytes.clone());
    }

    /** Sends a UTF-8 string as the response; see {@link #respond(byte[])}. */
    public void respond(String text) {
        respond(Objects.requireNonNull(text, "response must not be null").getBytes(StandardCharsets.UTF_8));
    }

    void respondEmptyIfPending() {
        if (responded.compareAndSet(false, true)) send(RpcStatus.OK, new byte[0]);
    }

    void rejectNotOwner() {
        responded.set(true);
        send(RpcStatus.NOT_OWNER, received.key().getBytes(StandardCharsets.UTF_8));
    }

    void rejectBusy() {
        responded.set(true);
        send(RpcStatus.BUSY, new byte[0]);
    }

    void fail(Throwable error) {
        if (!responded.compareAndSet(false, true)) return;
        String message = error.toString();
        send(
                RpcStatus.FAILED,
                message.substring(0, Math.min(message.length(), MAX_ERROR_CHARS))
                        .getBytes(StandardCharsets.UTF_8));
    }

    // Fire and forget: the machine drops a response that is too late.
    private void send(RpcStatus status, byte[] payload) {
        driver.post(new RpcCommand.Respond(received, status, payload));
    }
}
