package dev.grapevine;

import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Tags;
import dev.grapevine.recorder.RecorderSettings;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The settings collected by {@link Grapevine.Builder}, with their defaults. Null means unset, or the default of the profile. */
final class NodeConfig {
    final String name;
    final List<String> seeds = new ArrayList<>();
    final List<SeedProvider> seedProviders = new ArrayList<>();

    @Nullable
    Arbiter arbiter;

    String cluster = "default";
    Profile profile = Profile.LAN;

    @Nullable
    Duration probeInterval;

    @Nullable
    Duration suspicionTimeout;

    double phiThreshold;

    @Nullable
    Duration reapFailedAfter;

    Duration coldStartTimeout = Duration.ofNanos(MemberCommand.ExpectSeeds.DEFAULT_TIMEOUT_NANOS);
    boolean partialView;
    boolean inspectable = true;
    boolean allowManagementWrites;
    Address bind = Address.loopback(0);

    @Nullable
    String advertised;

    TransportSettings transport = TransportSettings.DEFAULT;
    Tags tags = Tags.NONE;

    @Nullable
    EncryptionKeys keys;

    @Nullable
    TlsOptions tls;

    boolean allowPlaintext;

    @Nullable
    Path dataDirectory;

    Duration fsyncInterval = Duration.ofSeconds(1);
    Duration drainTimeout = Duration.ofSeconds(20);
    GossipMode gossipMode = GossipMode.PUSH_PULL;
    int fanout = 1;

    @Nullable
    Duration gossipInterval;

    @Nullable
    Executor executor;

    ProtocolSettings protocols = ProtocolSettings.DEFAULT;
    long heapBytes; // 0 for the environment's
    long topicBufferBytes; // 0 to follow the heap

    @Nullable
    RecorderSettings recording;

    NodeConfig(String name) {
        this.name = name;
    }

    static byte[] parseKey(String text) {
        return EncryptionKeys.parse(text)
                .orElseThrow(
                        () -> new IllegalArgumentException("encryptionKey must be 32 bytes in Base64; generate one with"
                                + " \"grapevine keygen\" or \"openssl rand -base64 32\""));
    }

    /** Returns the protocols' settings, with memory limits for this heap size unless they were set. */
    ProtocolSettings protocolsFor(long environmentHeapBytes) {
        ProtocolSettings sized = protocols.forHeap(heapBytes > 0 ? heapBytes : environmentHeapBytes);
        return topicBufferBytes > 0 ? sized.withTopicBufferBytes(topicBufferBytes) : sized;
    }

    /** Parses keys that are separated by commas, the primary one first. */
    static EncryptionKeys parseKeys(String text) {
        return EncryptionKeys.ofAll(
                Arrays.stream(text.split(",", -1)).map(NodeConfig::parseKey).toList());
    }
}
