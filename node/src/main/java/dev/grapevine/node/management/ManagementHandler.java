package dev.grapevine.node.management;

import dev.grapevine.core.Address;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.node.tasks.KeyedExecutor;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeEvent.ManagementRequested;
import dev.grapevine.stack.NodeSettings;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of tools, and those that members send on their behalf, off the event loop. Requests of one kind run one at a time.
 * So a scan of the state delays no health check, and two members that ask each other cannot deadlock.
 */
public final class ManagementHandler {

    private static final int MAX_QUEUED = 64;

    private final Driver driver;
    private final KeyedExecutor executor;
    private final boolean allowed;
    private final LocalManagement management;
    private final boolean acceptsPlaintext;
    private final AtomicInteger queuedOfTools = new AtomicInteger();
    private final AtomicInteger queuedOfPeers = new AtomicInteger();

    public ManagementHandler(Driver driver, LocalManagement management, NodeSettings settings, boolean allowed) {

        this.driver = driver;
        this.executor = new KeyedExecutor(driver.executor());
        this.management = management;
        this.acceptsPlaintext = settings.transport().acceptsPlaintext(settings.keys() != null);
        this.allowed = allowed;
    }

    /** Called on the event loop. */
    public void onRequest(ManagementRequested event) {
        byte[] request = event.request().body();
        Consumer<byte[]> reply = response -> driver.post(
                new NodeCommand.RespondToTool(event.stream(), event.request().id(), response));
        enqueue(queuedOfTools, "tool " + ManagementCodec.kindOf(request), reply, () -> {
            byte[] response = !allowed
                    ? ManagementCodec.encodeDisabled()
                    : respond(() -> {
                        ManagementRequest<?> decoded = ManagementCodec.decodeRequest(ManagementRequest.class, request);
                        return management
                                .as(callerOf(event.from(), event.identity(), driver.address(), acceptsPlaintext))
                                .ask(decoded);
                    });
            reply.accept(response);
        });
    }

    /** Called on the event loop. */
    public void onPeerRequest(RequestReceived request) {
        if (request.payload().length > ManagementCodec.MAX_REQUEST_BYTES) return;
        Consumer<byte[]> reply = response -> driver.post(new RpcCommand.Respond(request, RpcStatus.OK, response));
        enqueue(queuedOfPeers, "peer " + ManagementCodec.kindOf(request.payload()), reply, () -> {
            if (driver.machineNanos() >= request.deadlineNanos()) return;
            byte[] response = respond(() -> {
                if (!allowed) throw ManagementException.refused("has disabled inspection");
                return management.servePeer(
                        ManagementCodec.decodeRequest(PeerRequest.class, request.payload()),
                        request.sender() + certificate(request.identity()));
            });
            reply.accept(response);
        });
    }

    /** Rejects a request beyond the queue limit, since silence would look like a fault of the network. */
    private void enqueue(AtomicInteger queued, String kind, Consumer<byte[]> reply, Runnable task) {
        if (queued.get() >= MAX_QUEUED) {
            reply.accept(ManagementCodec.encodeRejection(ManagementException.refused(
                    "the node is busy with " + MAX_QUEUED + " other requests: try again later")));
            return;
        }
        queued.incrementAndGet();
        executor.execute(kind, () -> {
            try {
                task.run();
            } finally {
                queued.decrementAndGet();
            }
        });
    }

    private static byte[] respond(Supplier<Record> response) {
        try {
            return ManagementCodec.encodeResponse(response.get());
        } catch (RuntimeException e) {
            return ManagementCodec.encodeRejection(LocalManagement.rejectionFor(e));
        }
    }

    static LocalManagement.Caller callerOf(
            Address from, @Nullable PeerIdentity identity, Address own, boolean acceptsPlaintext) {
        boolean isOwnHost = from.isLoopback() || from.withPort(own.port()).equals(own);
        return new LocalManagement.Caller(
                from + certificate(identity), !acceptsPlaintext || identity != null || isOwnHost);
    }

    private static String certificate(@Nullable PeerIdentity identity) {
        return identity == null ? "" : " (certificate " + identity.subject() + " " + identity.alternativeNames() + ")";
    }
}
