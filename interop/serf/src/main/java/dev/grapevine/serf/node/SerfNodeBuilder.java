package dev.grapevine.serf.node;

import dev.grapevine.core.Address;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.HostName;
import dev.grapevine.runtime.LocalAddress;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfSettings;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Builds a {@link SerfNode}. Every setting has a default. Not thread-safe. */
public final class SerfNodeBuilder {
    public static final int DEFAULT_PORT = 7946;

    private @Nullable String name;
    private Address bind = Address.ipv4(0, DEFAULT_PORT);
    private @Nullable Address advertise;
    private List<String> seeds = List.of();
    private List<Bytes> keys = List.of();
    private Map<String, String> tags = Map.of();
    private @Nullable KeyringFile keyring;
    private @Nullable Path snapshot;
    private boolean rejoinAfterLeave;
    private Consumer<String> onWarning = warning -> {};
    private UnaryOperator<SerfSettings> customizer = settings -> settings;
    private final List<Consumer<? super SerfEvent>> listeners = new ArrayList<>();

    SerfNodeBuilder() {}

    /** Sets the node name, which must be unique in the cluster. Defaults to the host name. */
    public SerfNodeBuilder name(String name) {
        this.name = name;
        return this;
    }

    /** Sets the UDP and TCP bind address. Defaults to all IPv4 addresses and port 7946; port 0 picks a free port. */
    public SerfNodeBuilder bind(Address bind) {
        this.bind = bind;
        return this;
    }

    /** Sets the address advertised to other nodes if it differs from the bind address; port 0 means the bind port. */
    public SerfNodeBuilder advertise(Address advertise) {
        this.advertise = advertise;
        return this;
    }

    /** Sets the members to join at startup. Startup fails unless one of them responds. */
    public SerfNodeBuilder seeds(List<String> seeds) {
        this.seeds = List.copyOf(seeds);
        return this;
    }

    /** Sets the node's tags; at most 512 bytes when encoded. */
    public SerfNodeBuilder tags(Map<String, String> tags) {
        this.tags = tags;
        return this;
    }

    /** Enables encryption with keys of 16, 24 or 32 bytes. The first is the primary key. */
    public SerfNodeBuilder keys(List<Bytes> keys) {
        this.keys = List.copyOf(keys);
        return this;
    }

    /** Enables encryption with the keys in a file, which is rewritten when they change. */
    public SerfNodeBuilder keyring(Path file) {
        this.keyring = new KeyringFile(file);
        return this;
    }

    /**
     * Persists the alive members and the Lamport clocks in a file, so that a restarted node rejoins its cluster and
     * does not receive events twice.
     *
     * @param rejoinAfterLeave whether to rejoin even after {@link SerfNode#leave}
     */
    public SerfNodeBuilder snapshot(Path file, boolean rejoinAfterLeave) {
        this.snapshot = file;
        this.rejoinAfterLeave = rejoinAfterLeave;
        return this;
    }

    /** Sets the handler for non-fatal errors in reading or writing the snapshot file. */
    public SerfNodeBuilder onWarning(Consumer<String> onWarning) {
        this.onWarning = onWarning;
        return this;
    }

    /** Adds a listener that receives all events from startup on; see {@link SerfNode#onEvent}. */
    public SerfNodeBuilder onEvent(Consumer<? super SerfEvent> listener) {
        listeners.add(listener);
        return this;
    }

    /** Customizes the remaining protocol settings. */
    public SerfNodeBuilder settings(UnaryOperator<SerfSettings> customizer) {
        this.customizer = customizer;
        return this;
    }

    /**
     * Returns the host name.
     *
     * @throws IllegalStateException if it cannot be determined
     */
    public static String hostName() {
        return HostName.find()
                .orElseThrow(() ->
                        new IllegalStateException("cannot determine the host name; set the node name explicitly"));
    }

    /**
     * Starts the node and joins the seeds.
     *
     * @throws IOException if a file is unusable, a port is in use, there is no address to advertise, or no seed
     *     responds
     * @throws IllegalArgumentException if a setting is out of range
     */
    public SerfNode start() throws IOException {
        List<Bytes> effectiveKeys = keyring == null ? keys : keyring.read();
        if (keyring != null && !keys.isEmpty())
            throw new IllegalArgumentException("Encryption key not allowed while using a keyring");
        SnapshotFile file = snapshot == null ? null : SnapshotFile.open(snapshot, rejoinAfterLeave, onWarning);
        Sockets sockets = null;
        SerfNode node;
        try {
            sockets = Sockets.bind(bind);
            SerfSettings settings = SerfSettings.of(
                            name == null ? hostName() : name, NodeAddress.of(advertised(sockets.address())))
                    .bindPort(sockets.address().port())
                    .tags(tags)
                    .keys(effectiveKeys)
                    .keyringStored(keyring != null);
            if (file != null) settings.snapshot(file.snapshot());
            EventLoop loop = EventLoop.start("serf-" + settings.name());
            try {
                node = new SerfNode(
                        customizer.apply(settings), loop, sockets, new SecureRandom(), file, keyring, listeners);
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
        } catch (CompletionException e) {
            node.close();
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(cause.getMessage(), cause);
        }
    }

    private Address advertised(Address bound) throws IOException {
        if (advertise != null) return advertise.port() == 0 ? advertise.withPort(bound.port()) : advertise;
        if (!bound.isWildcard()) return bound;
        Address selected = LocalAddress.chooseLikeMemberlist(bound.port());
        if (selected == null)
            throw new SocketException(
                    "Failed to get final advertise address: No private IP address found, and explicit IP not provided");
        return selected;
    }
}
