package dev.grapevine;

import dev.grapevine.rpc.CallCommand;
import dev.grapevine.rpc.Called;
import dev.grapevine.rpc.Calls;
import dev.grapevine.rpc.Outcome;
import dev.grapevine.runtime.Driver;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

/** An incoming RPC request, passed to the handler registered with {@link Rpc#onRequest}. */
public final class Call {
    private static final int MOST_WORDS = 10_000;

    private final Called called;
    private final Driver driver;
    private final AtomicBoolean answered = new AtomicBoolean();

    Call(Called called, Driver driver) {
        this.called = called;
        this.driver = driver;
    }

    /** Returns the name of the member that sent the request. */
    public String caller() {
        return called.caller();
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
        Calls.check("an answer", Objects.requireNonNull(bytes, "the answer is null"));
        if (!answered.compareAndSet(false, true))
            throw new IllegalStateException("the call of " + caller() + " was answered");
        end(Outcome.ANSWERED, bytes.clone());
    }

    /** Sends a UTF-8 string as the response; see {@link #answer(byte[])}. */
    public void answer(String text) {
        answer(Objects.requireNonNull(text, "the answer is null").getBytes(StandardCharsets.UTF_8));
    }

    void done() {
        if (answered.compareAndSet(false, true)) end(Outcome.ANSWERED, new byte[0]);
    }

    void notOwner() {
        answered.set(true);
        end(Outcome.NOT_OWNER, called.key().getBytes(StandardCharsets.UTF_8));
    }

    void busy() {
        answered.set(true);
        end(Outcome.BUSY, new byte[0]);
    }

    void failed(Throwable fault) {
        if (!answered.compareAndSet(false, true)) return;
        String words = fault.toString();
        end(
                Outcome.FAILED,
                words.substring(0, Math.min(words.length(), MOST_WORDS)).getBytes(StandardCharsets.UTF_8));
    }

    // Fire and forget: the machine drops a response that is too late.
    private void end(Outcome outcome, byte[] payload) {
        driver.post(new CallCommand.Reply(called, outcome, payload));
    }
}
