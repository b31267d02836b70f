package dev.grapevine;

import dev.grapevine.core.PeerIdentity;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** An RPC request that this node has received, and its one response. Thread-safe. */
final class IncomingCall {
    private static final int MAX_ERROR_CHARS = 10_000;

    private final RequestReceived received;
    private final Driver driver;
    private final AtomicBoolean responded = new AtomicBoolean();

    IncomingCall(RequestReceived received, Driver driver) {
        this.received = received;
        this.driver = driver;
    }

    String sender() {
        return received.sender();
    }

    /** Returns the ring key; null if the request was addressed to this member by name. */
    @Nullable
    String key() {
        return received.key().isEmpty() ? null : received.key();
    }

    @Nullable
    PeerIdentity identity() {
        return received.identity();
    }

    byte[] copyOfPayload() {
        return received.payload().clone();
    }

    /** See {@link Request#respond}. */
    CompletableFuture<Void> respond(byte[] bytes) {
        RpcProtocol.checkPayload("response", bytes);
        if (!responded.compareAndSet(false, true)) return reject(RejectionReason.CONFLICT, "already responded");
        boolean isLate = driver.machineNanos() >= received.deadlineNanos();
        if (!driver.post(new RpcCommand.Respond(received, RpcStatus.OK, bytes.clone())))
            return driver.closed().isDone()
                    ? reject(RejectionReason.CLOSED, "the node is closed")
                    : reject(RejectionReason.OVERLOADED, "command queue is full");
        if (isLate) return reject(RejectionReason.EXPIRED, "its deadline has passed");
        CompletableFuture<Void> accepted = driver.promise();
        accepted.complete(null);
        return accepted;
    }

    private CompletableFuture<Void> reject(RejectionReason reason, String why) {
        return driver.failed(
                new RejectedException(reason, "cannot respond to the request from " + sender() + ": " + why));
    }

    boolean hasResponded() {
        return responded.get();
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
