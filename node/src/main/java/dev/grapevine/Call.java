package dev.grapevine;

import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

/** A call from another member, passed to the handler with its name; see {@link Grapevine#onCall}. */
public final class Call {
    private static final int MOST_WORDS = 10_000; // characters of a failure

    private final RequestReceived called;
    private final Driver driver;
    private final AtomicBoolean answered = new AtomicBoolean();

    Call(RequestReceived called, Driver driver) {
        this.called = called;
        this.driver = driver;
    }

    /** The name of the calling member. */
    public String caller() {
        return called.sender();
    }

    /** The key for {@link Grapevine#askOwner}; empty if the caller named this member. */
    public String key() {
        return called.key();
    }

    /** The payload of the call. */
    public byte[] bytes() {
        return called.payload().clone();
    }

    /** The payload as UTF-8. */
    public String text() {
        return new String(called.payload(), StandardCharsets.UTF_8);
    }

    /**
     * Answers with up to 16 MiB. Call this at most once.
     *
     * @throws IllegalArgumentException if the answer is larger
     * @throws IllegalStateException if the call was answered
     */
    public void answer(byte[] bytes) {
        RpcProtocol.checkPayload("an answer", Objects.requireNonNull(bytes, "the answer is null"));
        if (!answered.compareAndSet(false, true))
            throw new IllegalStateException("the call of " + caller() + " was answered");
        end(RpcStatus.OK, bytes.clone());
    }

    /** Answers with a text. */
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

    // The machine refuses a late answer, which nobody needs.
    private void end(RpcStatus outcome, byte[] payload) {
        driver.post(new RpcCommand.Respond(called, outcome, payload));
    }
}
