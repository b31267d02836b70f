package dev.grapevine.node;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider;
import dev.grapevine.TlsOptions;
import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Tags;
import dev.grapevine.node.keys.KeyringFile;
import dev.grapevine.recorder.RecorderSettings;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.tracing.Tracing;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The settings collected by {@link Grapevine.Builder}, with their defaults. Null means unset, or the default of the profile. */
final class NodeConfig {
    private static final String HOW_TO_GET_A_KEY =
            "generate one with \"grapevine keygen\" or \"openssl rand -base64 32\"";

    /** What Spring and Kubernetes leave in place of a variable that is not set. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$[{(]([\\w.-]+)[})]");

    final String name;
    final List<String> seeds = new ArrayList<>();
    final List<SeedProvider> seedProviders = new ArrayList<>();

    @Nullable
    Arbiter arbiter;

    @Nullable
    Tracing tracing;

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
        Matcher placeholder = PLACEHOLDER.matcher(text.strip());
        if (placeholder.matches())
            throw new IllegalArgumentException("encryptionKey is not set: the variable " + placeholder.group(1)
                    + " has no value; " + HOW_TO_GET_A_KEY);

        return EncryptionKeys.parse(text)
                .orElseThrow(() ->
                        new IllegalArgumentException("encryptionKey must be 32 bytes in Base64; " + HOW_TO_GET_A_KEY));
    }

    /** Returns the protocols' settings, with memory limits for this heap size unless they were set. */
    ProtocolSettings protocolsFor(long environmentHeapBytes) {
        ProtocolSettings sized = protocols.forHeap(heapBytesIn(environmentHeapBytes));
        return topicBufferBytes > 0 ? sized.withTopicBufferBytes(topicBufferBytes) : sized;
    }

    /** Parses keys that are separated by commas, the primary one first. */
    static EncryptionKeys parseKeys(@Nullable String text) {
        if (text == null || text.isBlank())
            throw new IllegalArgumentException("encryptionKey is not set; " + HOW_TO_GET_A_KEY);
        return EncryptionKeys.ofAll(
                Arrays.stream(text.split(",", -1)).map(NodeConfig::parseKey).toList());
    }

    @Nullable
    KeyringFile keyringFile() {
        return KeyringFile.of(dataDirectory, keys);
    }

    long heapBytesIn(long environmentHeapBytes) {
        return heapBytes > 0 ? heapBytes : environmentHeapBytes;
    }
}
