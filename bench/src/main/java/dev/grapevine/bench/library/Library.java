package dev.grapevine.bench.library;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A library under test, or a way to use one. */
public enum Library {
    GRAPEVINE("Grapevine"),
    /** Grapevine with an encryption key. */
    ENCRYPTED("Grapevine, encrypted"),
    TLS("Grapevine, TLS"),
    /** Grapevine with a publisher that waits for each {@code publish}. */
    AWAITED("Grapevine, awaited"),
    /** JGroups over TCP. */
    JGROUPS("JGroups", "JGroupsPeer"),
    JGROUPS_TLS("JGroups, TLS", "JGroupsPeer"),
    HAZELCAST("Hazelcast", "HazelcastPeer"),
    INFINISPAN("Infinispan", "InfinispanPeer"),
    TCP("plain TCP", "TcpPeer"),
    AERON("Aeron", "AeronPeer"),
    TLS_TCP("Grapevine, TLS, TCP only"),
    PERSISTENT("Grapevine, with a data directory"),
    JGROUPS_UDP("JGroups, UDP", "JGroupsPeer"),
    REDISSON("Redisson", "RedissonPeer"),
    /** A server that fsyncs each write. */
    REDIS("Redis", "RedisPeer"),
    SCALECUBE("ScaleCube", "ScalecubePeer"),
    PEKKO("Pekko", "PekkoPeer"),
    /** A program in Go, which the suite {@code membership} starts. */
    MEMBERLIST("memberlist", null),
    /** The real server, which the suite {@code agent} starts. */
    CONSUL("Consul", null);

    private final String label;
    private final @Nullable String adapter; // by name, so that the ordinary build needs none of the other libraries

    Library(String label) {
        this.label = label;
        adapter = GrapevinePeer.class.getName();
    }

    Library(String label, @Nullable String peer) {
        this.label = label;
        adapter = peer == null ? null : "dev.grapevine.bench.peers." + peer;
    }

    public String label() {
        return label;
    }

    /** Returns the name of the library itself, without the way in which it is used. */
    public String product() {
        return label.replaceFirst(",.*", "");
    }

    public boolean isGrapevine() {
        return GrapevinePeer.class.getName().equals(adapter);
    }

    public List<String> jvmOptions() {
        JvmOptions options = adapter().getAnnotation(JvmOptions.class);
        return options == null ? List.of() : List.of(options.value());
    }

    /** Starts a member in this process. */
    public Peer start(Placement placement) throws ReflectiveOperationException {
        return adapter().getConstructor(Library.class, Placement.class).newInstance(this, placement);
    }

    private Class<? extends Peer> adapter() {
        try {
            return Class.forName(Objects.requireNonNull(adapter, label), false, Peer.class.getClassLoader())
                    .asSubclass(Peer.class);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(label + " needs bench/peers on the class path: use bench/run", e);
        }
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
