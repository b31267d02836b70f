package dev.grapevine.inspect.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import dev.grapevine.membership.Profile;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.ExternalInstance;
import dev.grapevine.runtime.TlsCredentials;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class NodeClientIT {
    @Test
    void aCapturedWriteCannotBeReplayed() throws IOException, InterruptedException {
        byte[] key = new byte[32];
        try (Grapevine node = Grapevine.builder("encrypted")
                .profile(Profile.LOCAL)
                .allowManagementWrites()
                .encryptionKey(key)
                .start()) {
            LwwMap<String> map = node.state().lwwMap("map", Codec.STRING);
            map.put("k", "first").join();
            var delete = new ManagementRequest.Delete(
                    new ManagementRequest.Selection("map", "", "", List.of("k")), ManagementRequest.Mode.FORCE);
            ByteArrayOutputStream captured = new ByteArrayOutputStream();
            try (ServerSocket tap = new ServerSocket(0)) {
                Thread relay = Thread.ofPlatform().start(() -> relay(tap, node, captured));
                client(tap.getLocalPort(), List.of(key)).ask(delete);
                relay.join();
            }
            assertThat(map.keys()).isEmpty();
            map.put("k", "second").join();

            try (Socket socket = new Socket(node.address().host(), node.port())) {
                captured.writeTo(socket.getOutputStream());
                socket.getInputStream().readAllBytes();
            }

            assertThat(map.get("k")).contains("second");
        }
    }

    @Test
    void aRequestBeyondTheQueueLimitIsToldThatTheNodeIsBusy() {
        CompletableFuture<List<ExternalInstance>> slowCatalog = new CompletableFuture<>();
        try (Grapevine node = Grapevine.start("busy");
                ExecutorService tools = Executors.newCachedThreadPool()) {
            ExtensionHost.of(node).reportExternalServices(slowCatalog::join);
            var request = new ManagementRequest.Services("", new Paging("", 10));
            CompletableFuture<?>[] responses = new CompletableFuture<?>[65];
            try {
                for (int i = 0; i < responses.length; i++)
                    responses[i] = CompletableFuture.supplyAsync(
                            () -> client(node.port(), List.of()).ask(request), tools);

                assertThatThrownBy(CompletableFuture.anyOf(responses)::join).hasMessageContaining("the node is busy");
            } finally {
                slowCatalog.complete(List.of());
            }
        }
    }

    /** The hello of release 0.2.0: a length, the format version 2 on a stream, a cluster tag and a nonce. */
    private static byte[] oldHello() {
        return ByteBuffer.allocate(19).putInt(15).put((byte) 0x23).array();
    }

    @Test
    void aNodeOfTheEarlierFormatIsNamedAsSuch() throws IOException, InterruptedException {
        try (ServerSocket old = new ServerSocket(0)) {
            Thread node = Thread.ofPlatform().start(() -> {
                try (Socket socket = old.accept()) {
                    socket.getOutputStream().write(oldHello());
                    socket.getInputStream().readAllBytes();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });

            assertThatThrownBy(() -> client(old.getLocalPort(), List.of()).ask(new ManagementRequest.Health(false)))
                    .hasMessageContaining("another version");
            node.join();
        }
    }

    @Test
    void aToolOfTheEarlierFormatIsToldTheNodesVersion() throws IOException {
        try (Grapevine node = Grapevine.start("a");
                Socket socket = new Socket(node.address().host(), node.port())) {
            socket.getOutputStream().write(oldHello());

            assertThat(socket.getInputStream().readAllBytes()[4] >> 4).isEqualTo(3);
            assertThat(node.metrics()).containsEntry("bad_packets_unknown_version", 1L);
        }
    }

    private static NodeClient client(int port, List<byte[]> keys) {
        return new NodeClient("127.0.0.1:" + port, "default", new Credentials() {
            @Override
            public List<byte[]> keys() {
                return keys;
            }

            @Override
            public @Nullable TlsCredentials tls() {
                return null;
            }
        });
    }

    /** Passes one connection on to the node, and keeps what the client sends. */
    private static void relay(ServerSocket tap, Grapevine node, ByteArrayOutputStream captured) {
        try (Socket client = tap.accept();
                Socket server = new Socket(node.address().host(), node.port())) {
            Thread.ofPlatform().start(() -> {
                try {
                    server.getInputStream().transferTo(client.getOutputStream());
                } catch (IOException e) {
                    // The client has its response, and both sockets are closed.
                }
            });
            for (int next; (next = client.getInputStream().read()) >= 0; ) {
                captured.write(next);
                server.getOutputStream().write(next);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
