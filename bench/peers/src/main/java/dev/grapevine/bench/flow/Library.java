package dev.grapevine.bench.flow;

import dev.grapevine.bench.peers.BenchTls;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** A library under test, or a way to use one. */
enum Library {
    GRAPEVINE("Grapevine"),
    /** Grapevine with an encryption key. */
    ENCRYPTED("Grapevine, encrypted"),
    TLS("Grapevine, TLS"),
    /** Grapevine with a publisher that waits for each {@code publish}. */
    AWAITED("Grapevine, awaited"),
    JGROUPS("JGroups"),
    JGROUPS_TLS("JGroups, TLS"),
    HAZELCAST("Hazelcast"),
    INFINISPAN("Infinispan"),
    TCP("plain TCP"),
    AERON("Aeron");

    private final String label;

    Library(String label) {
        this.label = label;
    }

    String label() {
        return label;
    }

    boolean isGrapevine() {
        return this == GRAPEVINE || this == ENCRYPTED || this == TLS || this == AWAITED;
    }

    /** Returns the JVM options that the library's manual asks for. */
    List<String> jvmOptions() {
        if (this != HAZELCAST && this != AERON) return List.of();
        return List.of(
                "--add-modules=java.se",
                "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
                "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
                "--add-opens=java.management/sun.management=ALL-UNNAMED",
                "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED");
    }

    /** Starts member {@code index} of {@code count} in this process. */
    Peer start(int index, int count, Path work) throws Exception {
        return switch (this) {
            case GRAPEVINE, ENCRYPTED, TLS, AWAITED -> new GrapevinePeer(this, index, work);
            case JGROUPS -> new JGroupsPeer(index, count, null);
            case JGROUPS_TLS -> new JGroupsPeer(index, count, BenchTls.context(work));
            case HAZELCAST -> new HazelcastPeer(index);
            case INFINISPAN -> new InfinispanPeer(index, count);
            case TCP -> new TcpPeer(index, count);
            case AERON -> new AeronPeer(index, work);
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
