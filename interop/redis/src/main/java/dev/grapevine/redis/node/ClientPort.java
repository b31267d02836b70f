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

/** The port for clients of Redis: each has a virtual thread, which passes its commands to the machine. */
final class ClientPort implements AutoCloseable {
    private static final int MOST_CLIENTS = 1_000;
    private static final int MOST_WORDS = 1 << 20; // as Redis
    private static final int MOST_KEPT = 64; // the first words have the command and its key
    private static final int MOST_KEPT_BYTES = 1 << 16; // of all words together
    private static final int MOST_LINE = 1 << 16;
    private static final long PAUSE_NANOS = 100_000_000;

    private final SocketDriver host;
    private final ServerSocket listener;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();

    /** @param listener bound; closed with this port */
    ClientPort(SocketDriver host, ServerSocket listener) {
        this.host = host;
        this.listener = listener;
        Thread.ofVirtual().name(host.name() + "-clients").start(this::accept);
    }

    static ServerSocket bind(Address address, @Nullable SSLContext tls) throws IOException {
        InetSocketAddress at = new InetSocketAddress(InetAddress.getByAddress(address.ip()), address.port());
        ServerSocket listener =
                tls == null ? new ServerSocket() : tls.getServerSocketFactory().createServerSocket();
        try {
            listener.bind(at);
            return listener;
        } catch (IOException taken) {
            listener.close();
            IOException named = new BindException("cannot bind TCP " + address + " for clients: " + taken.getMessage());
            named.initCause(taken);
            throw named;
        }
    }

    private void accept() {
        while (!listener.isClosed())
            try {
                Socket client = listener.accept();
                clients.add(client);
                if (clients.size() > MOST_CLIENTS || listener.isClosed()) drop(client);
                else Thread.ofVirtual().name(host.name() + "-client").start(() -> serve(client));
            } catch (IOException closedOrExhausted) {
                LockSupport.parkNanos(PAUSE_NANOS); // if no file descriptors are left
            }
    }

    private void serve(Socket client) {
        try (client) {
            client.setTcpNoDelay(true);
            InputStream in = new BufferedInputStream(client.getInputStream());
            boolean isThree = false;
            while (true) {
                List<String> words = read(in);
                if (words.isEmpty()) continue;
                String name = words.getFirst();
                // As Redis: a web page can make a browser on this computer send commands in the body of a request.
                if (name.equalsIgnoreCase("POST") || name.equalsIgnoreCase("Host:")) return;
                if (name.equalsIgnoreCase("HELLO") && words.size() > 1)
                    isThree = words.get(1).equals("3");
                String answer = (String)
                        host.command(new RedisCommand.Client(words, isThree)).join();
                client.getOutputStream().write(answer.getBytes(StandardCharsets.ISO_8859_1));
                if (name.equalsIgnoreCase("QUIT")) return;
            }
        } catch (IOException | CompletionException gone) {
            // The client or this node has gone.
        } finally {
            clients.remove(client);
        }
    }

    /** A command: an array of texts, or a line of words as a person types it. */
    private static List<String> read(InputStream in) throws IOException {
        String line = line(in);
        if (!line.startsWith("*"))
            return line.isBlank() ? List.of() : List.of(line.strip().split("\\s+", MOST_KEPT));
        int count = number(line, MOST_WORDS);
        List<String> words = new ArrayList<>();
        int room = MOST_KEPT_BYTES;
        for (int i = 0; i < count; i++) {
            int length = number(line(in), Integer.MAX_VALUE);
            if (i < MOST_KEPT && length <= room) {
                words.add(new String(in.readNBytes(length), StandardCharsets.ISO_8859_1));
                room -= length;
            } else in.skipNBytes(length);
            in.skipNBytes(2);
        }
        return words;
    }

    private static int number(String line, int most) throws IOException {
        try {
            int number = Integer.parseInt(line, 1, line.length(), 10);
            if (number >= 0 && number <= most) return number;
        } catch (NumberFormatException | IndexOutOfBoundsException none) {
            // as below
        }
        throw new IOException("no length: " + line);
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next; (next = in.read()) != '\n'; ) {
            if (next < 0) throw new EOFException();
            if (line.length() >= MOST_LINE) throw new IOException("a line without an end");
            if (next != '\r') line.append((char) next);
        }
        return line.toString();
    }

    private void drop(Socket client) {
        clients.remove(client);
        try {
            client.close();
        } catch (IOException gone) {
            // it is closed anyway
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException gone) {
            // it is closed anyway
        }
        for (Socket each : clients) drop(each);
    }
}
