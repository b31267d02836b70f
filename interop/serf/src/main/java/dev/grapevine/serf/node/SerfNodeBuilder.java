package dev.grapevine.serf.node;

import dev.grapevine.core.Address;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.AddressSelector;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfSettings;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.msgpack.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Collects the settings of a {@link SerfNode}. Every setting has a default. Not thread-safe. */
public final class SerfNodeBuilder {
    public static final int DEFAULT_PORT = 7946;

    private static final Path KERNEL = Path.of("/dev/urandom");

    private @Nullable String name;
    private Address bind = Address.ipv4(0, DEFAULT_PORT);
    private @Nullable Address advertise;
    private List<String> seeds = List.of();
    private List<Bytes> keys = List.of();
    private Map<String, String> tags = Map.of();
    private @Nullable KeyringFile keyring;
    private @Nullable Path snapshot;
    private boolean rejoinAfterLeave;
    private Consumer<String> complaints = complaint -> {};
    private UnaryOperator<SerfSettings> more = settings -> settings;
    private final List<Consumer<? super SerfEvent>> listeners = new ArrayList<>();

    SerfNodeBuilder() {}

    /** The node's name, unique in its cluster; by default this computer's. */
    public SerfNodeBuilder name(String name) {
        this.name = name;
        return this;
    }

    /**
     * The address to listen on, with UDP and TCP; by default all IPv4 addresses and port 7946. Port 0 picks a free one.
     */
    public SerfNodeBuilder bind(Address bind) {
        this.bind = bind;
        return this;
    }

    /** The address that other nodes use, if it is not the one we listen on; port 0 means the port we listen on. */
    public SerfNodeBuilder advertise(Address advertise) {
        this.advertise = advertise;
        return this;
    }

    /** Members to join when the node starts. Starting fails unless one of them answers. */
    public SerfNodeBuilder seeds(List<String> seeds) {
        this.seeds = List.copyOf(seeds);
        return this;
    }

    /** The tags that other members see; at most 512 bytes encoded. */
    public SerfNodeBuilder tags(Map<String, String> tags) {
        this.tags = tags;
        return this;
    }

    /** Turns encryption on, with keys of 16, 24 or 32 bytes. The first one encrypts. */
    public SerfNodeBuilder keys(List<Bytes> keys) {
        this.keys = List.copyOf(keys);
        return this;
    }

    /** Turns encryption on, with the keys of a file. The file is rewritten when they change. */
    public SerfNodeBuilder keyring(Path file) {
        this.keyring = new KeyringFile(file);
        return this;
    }

    /**
     * Keeps the living members and the newest event times in a file. After a restart the node finds its cluster again,
     * and receives no event twice.
     *
     * @param rejoinAfterLeave whether to return also after {@link SerfNode#leave}
     */
    public SerfNodeBuilder snapshot(Path file, boolean rejoinAfterLeave) {
        this.snapshot = file;
        this.rejoinAfterLeave = rejoinAfterLeave;
        return this;
    }

    /** Receives a message when part of a file cannot be read or written. */
    public SerfNodeBuilder complaints(Consumer<String> complaints) {
        this.complaints = complaints;
        return this;
    }

    /** Adds a listener that receives all events from the start; see {@link SerfNode#onEvent}. */
    public SerfNodeBuilder listener(Consumer<? super SerfEvent> listener) {
        listeners.add(listener);
        return this;
    }

    /** Changes any other setting of the protocol. */
    public SerfNodeBuilder settings(UnaryOperator<SerfSettings> more) {
        this.more = more;
        return this;
    }

    /**
     * This computer's name.
     *
     * @throws IllegalStateException if it has no name
     */
    public static String hostName() {
        try {
            // Java knows the name only if a name server does, which is often not so in a container.
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException notLinux) {
            try {
                return InetAddress.getLocalHost().getHostName();
            } catch (UnknownHostException unknown) {
                throw new IllegalStateException("this computer has no name: give the node one", unknown);
            }
        }
    }

    /**
     * Starts the node and joins the seeds.
     *
     * @throws IOException if a file cannot be used, a port is taken, no address can be found to advertise, or no seed
     *     answers
     * @throws IllegalArgumentException if a setting breaks its limits
     */
    public SerfNode start() throws IOException {
        List<Bytes> ring = keyring == null ? keys : keyring.read();
        if (keyring != null && !keys.isEmpty())
            throw new IllegalArgumentException("Encryption key not allowed while using a keyring");
        SnapshotFile file = snapshot == null ? null : SnapshotFile.open(snapshot, rejoinAfterLeave, complaints);
        Sockets sockets = null;
        SerfNode node;
        try {
            sockets = Sockets.bind(bind);
            SerfSettings settings = SerfSettings.of(
                            name == null ? hostName() : name, NodeAddress.of(advertised(sockets.address())))
                    .bindPort(sockets.address().port())
                    .tags(tags)
                    .keys(ring)
                    .keyringStored(keyring != null);
            if (file != null) settings.snapshot(file.snapshot());
            EventLoop loop = EventLoop.start("serf-" + settings.name());
            try {
                node = new SerfNode(
                        more.apply(settings), loop, sockets, random(!ring.isEmpty()), file, keyring, listeners);
            } catch (RuntimeException e) {
                loop.close();
                throw e;
            }
        } catch (IOException | RuntimeException e) {
            if (sockets != null) sockets.close();
            if (file != null) file.close();
            throw e;
        }
        if (seeds.isEmpty()) return node;
        try {
            node.join(seeds, true).join();
            return node;
        } catch (CompletionException failed) {
            node.close();
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            throw new IOException(cause.getMessage(), cause);
        }
    }

    /**
     * A secure generator if there are keys, because it also makes nonces. Otherwise a faster one with a secret seed.
     * That one needs no security providers, which are a tenth of what an agent loads at its start.
     */
    private static RandomGenerator random(boolean keys) {
        if (keys) return new SecureRandom();
        try (InputStream in = Files.newInputStream(KERNEL)) {
            byte[] seed = in.readNBytes(Long.BYTES);
            if (seed.length == Long.BYTES)
                return new SplittableRandom(ByteBuffer.wrap(seed).getLong());
        } catch (IOException none) {
            // not every system has this file
        }
        return new SplittableRandom(new SecureRandom().nextLong());
    }

    private Address advertised(Address bound) throws IOException {
        if (advertise != null) return advertise.port() == 0 ? advertise.withPort(bound.port()) : advertise;
        if (!bound.isWildcard()) return bound;
        Address own = AddressSelector.choose(bound.port());
        if (own == null)
            throw new SocketException(
                    "Failed to get final advertise address: No private IP address found, and explicit IP not provided");
        return own;
    }
}
