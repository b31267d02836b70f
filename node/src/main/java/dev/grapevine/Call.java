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
public final class Call {
    private static final int MOST_WORDS = 10_000;

    private final RequestReceived called;
    private final Driver driver;
    private final AtomicBoolean answered = new AtomicBoolean();

    Call(RequestReceived called, Driver driver) {
        this.called = called;
        this.driver = driver;
    }

    /** Returns the name of the member that sent the request. */
    public String caller() {
        return called.sender();
    }

    /**
     * Returns the key passed to {@link Rpc#requestOwner}; empty if the request was addressed to this member by name.
     */
    public String key() {
        return called.key();
    }

    /** Returns a copy of the payload. */
    public byte[] bytes() {
        return called.payload().clone();
    }

    /** Returns the payload decoded as UTF-8. */
    public String text() {
        return new String(called.payload(), StandardCharsets.UTF_8);
    }

    /**
     * Sends the response.
     *
     * @param bytes up to 16 MiB
     * @throws IllegalArgumentException if the response is larger
     * @throws IllegalStateException if a response was already sent
     */
    public void answer(byte[] bytes) {
        RpcProtocol.checkPayload("an answer", Objects.requireNonNull(bytes, "the answer is null"));
        if (!answered.compareAndSet(false, true))
            throw new IllegalStateException("the call of " + caller() + " was answered");
        end(RpcStatus.OK, bytes.clone());
    }

    /** Sends a UTF-8 string as the response; see {@link #answer(byte[])}. */
    public void answer(String text) {
        answer(Objects.requireNonNull(text, "the answer is null").getBytes(StandardCharsets.UTF_8));
    }

    void done() {
        if (answered.compareAndSet(false, true)) end(RpcStatus.OK, new byte[0]);
    }

    void notOwner() {
        answered.set(true);
        end(RpcStatus.NOT_OWNER, called.key().getBytes(StandardCharsets.UTF_8));
    }

    void busy() {
        answered.set(true);
        end(RpcStatus.BUSY, new byte[0]);
    }

    void failed(Throwable fault) {
        if (!answered.compareAndSet(false, true)) return;
        String words = fault.toString();
        end(
                RpcStatus.FAILED,
                words.substring(0, Math.min(words.length(), MOST_WORDS)).getBytes(StandardCharsets.UTF_8));
    }

    // Fire and forget: the machine drops a response that is too late.
    private void end(RpcStatus outcome, byte[] payload) {
        driver.post(new RpcCommand.Respond(called, outcome, payload));
    }
}
