package dev.grapevine.redis.node;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisCommand;
import dev.grapevine.runtime.SocketDriver;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The Redis client port. Each client gets a virtual thread that forwards its commands to the machine. */
final class ClientPort implements AutoCloseable {
    private static final int MAX_CLIENTS = 1_000;
    private static final int MAX_ARGUMENTS = 1 << 20; // as in Redis
    private static final int MAX_KEPT_ARGUMENTS = 64; // the first arguments hold the command and its key
    private static final int MAX_KEPT_BYTES = 1 << 16; // for all arguments together
    private static final int MAX_LINE_BYTES = 1 << 16;
    private static final long ACCEPT_BACKOFF_NANOS = 100_000_000;

    private final SocketDriver host;
    private final ServerSocket listener;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();

    /** Starts accepting on {@code listener}, which must be bound and is closed with this object. */
    ClientPort(SocketDriver host, ServerSocket listener) {
        this.host = host;
        this.listener = listener;
        Thread.ofVirtual().name(host.name() + "-clients").start(this::accept);
    }

    static ServerSocket bind(Address address, @Nullable SSLContext tls) throws IOException {
        InetSocketAddress socketAddress = new InetSocketAddress(InetAddress.getByAddress(address.ip()), address.port());
        ServerSocket listener =
                tls == null ? new ServerSocket() : tls.getServerSocketFactory().createServerSocket();
        try {
            listener.bind(socketAddress);
            return listener;
        } catch (IOException e) {
            listener.close();
            IOException detailed = new BindException("cannot bind TCP " + address + " for clients: " + e.getMessage());
            detailed.initCause(e);
            throw detailed;
        }
    }

    private void accept() {
        while (!listener.isClosed())
            try {
                Socket client = listener.accept();
                clients.add(client);
                if (clients.size() > MAX_CLIENTS || listener.isClosed()) drop(client);
                else Thread.ofVirtual().name(host.name() + "-client").start(() -> serve(client));
            } catch (IOException e) {
                LockSupport.parkNanos(ACCEPT_BACKOFF_NANOS); // back off if out of file descriptors
            }
    }

    private void serve(Socket client) {
        try (client) {
            client.setTcpNoDelay(true);
            InputStream in = new BufferedInputStream(client.getInputStream());
            boolean resp3 = false;
            while (true) {
                List<String> arguments = read(in);
                if (arguments.isEmpty()) continue;
                String name = arguments.getFirst();
                // As in Redis, guard against cross-protocol scripting from a browser.
                if (name.equalsIgnoreCase("POST") || name.equalsIgnoreCase("Host:")) return;
                if (name.equalsIgnoreCase("HELLO") && arguments.size() > 1)
                    resp3 = arguments.get(1).equals("3");
                String reply = (String)
                        host.command(new RedisCommand.Client(arguments, resp3)).join();
                client.getOutputStream().write(reply.getBytes(StandardCharsets.ISO_8859_1));
                if (name.equalsIgnoreCase("QUIT")) return;
            }
        } catch (IOException | CompletionException e) {
            // The client disconnected or the node is closed.
        } finally {
            clients.remove(client);
        }
    }

    /** Reads a command: a RESP array of bulk strings, or an inline command. */
    private static List<String> read(InputStream in) throws IOException {
        String line = line(in);
        if (!line.startsWith("*"))
            return line.isBlank() ? List.of() : List.of(line.strip().split("\\s+", MAX_KEPT_ARGUMENTS));
        int count = number(line, MAX_ARGUMENTS);
        List<String> arguments = new ArrayList<>();
        int remaining = MAX_KEPT_BYTES;
        for (int i = 0; i < count; i++) {
            int length = number(line(in), Integer.MAX_VALUE);
            if (i < MAX_KEPT_ARGUMENTS && length <= remaining) {
                arguments.add(new String(in.readNBytes(length), StandardCharsets.ISO_8859_1));
                remaining -= length;
            } else in.skipNBytes(length);
            in.skipNBytes(2);
        }
        return arguments;
    }

    private static int number(String line, int max) throws IOException {
        try {
            int number = Integer.parseInt(line, 1, line.length(), 10);
            if (number >= 0 && number <= max) return number;
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            // reported below
        }
        throw new IOException("invalid length: " + line);
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next; (next = in.read()) != '\n'; ) {
            if (next < 0) throw new EOFException();
            if (line.length() >= MAX_LINE_BYTES) throw new IOException("line too long");
            if (next != '\r') line.append((char) next);
        }
        return line.toString();
    }

    private void drop(Socket client) {
        clients.remove(client);
        try {
            client.close();
        } catch (IOException e) {
            // nothing to do if closing fails
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            // nothing to do if closing fails
        }
        for (Socket client : clients) drop(client);
    }
}
