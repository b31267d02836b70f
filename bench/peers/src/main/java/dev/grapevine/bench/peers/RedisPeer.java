package dev.grapevine.bench.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;

/**
 * One local Redis with {@code appendfsync always}, without replicas. Each caller has a blocking connection and speaks the
 * protocol itself, so that no client library slows Redis down. The first member starts the server.
 */
public final class RedisPeer implements Peer {
    private static final byte[] OK = "+OK\r\n".getBytes(US_ASCII);

    private final Queue<Socket> idle = new ConcurrentLinkedQueue<>();
    private final int port;

    public RedisPeer(Library variant, Placement placement) throws IOException {
        port = placement.firstPort();
        if (placement.index() == 0) startServer(placement, "--appendonly", "yes", "--appendfsync", "always");
    }

    /** Starts {@code redis-server} from the path, and waits until it is ready. */
    static void startServer(Placement placement, String... options) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("redis-server", "--bind", Placement.HOST, "--port", "" + placement.port(), "--save", ""));
        command.addAll(List.of(options));
        Process server = new ProcessBuilder(command)
                .directory(placement.directory().toFile())
                .start();
        if (server.inputReader().lines().noneMatch(line -> line.contains("Ready to accept connections")))
            throw new IOException("redis-server has ended");
    }

    @Override
    public BiConsumer<String, byte[]> durablePut() {
        return (key, value) -> {
            try {
                set(key, value);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
    }

    private void set(String key, byte[] value) throws IOException {
        Socket socket = idle.poll();
        if (socket == null) {
            socket = new Socket(Placement.HOST, port);
            socket.setTcpNoDelay(true);
        }
        ByteArrayOutputStream command = new ByteArrayOutputStream(256);
        command.writeBytes(("*3\r\n$3\r\nSET\r\n$" + key.length() + "\r\n" + key + "\r\n$" + value.length + "\r\n")
                .getBytes(US_ASCII));
        command.writeBytes(value);
        command.writeBytes("\r\n".getBytes(US_ASCII));
        command.writeTo(socket.getOutputStream());
        if (!Arrays.equals(socket.getInputStream().readNBytes(OK.length), OK))
            throw new IOException("Redis has refused a write");
        idle.add(socket);
    }
}
