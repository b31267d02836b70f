package dev.grapevine.node;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.Grapevine.Builder;
import dev.grapevine.SeedProvider;
import dev.grapevine.TlsOptions;
import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.Profile;
import dev.grapevine.node.seeds.SeedParser;
import dev.grapevine.recorder.RecorderSettings;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.stack.Arguments;
import dev.grapevine.tracing.Tracing;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.wire.EncryptionKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Checks the settings of a node and collects them. */
public final class NodeBuilder implements Builder {
    private static final int DEFAULT_PORT = 7946;

    private final NodeConfig config;

    /** See {@link Grapevine#builder}. */
    public NodeBuilder(String name) {
        config = new NodeConfig(Arguments.memberName(name));
    }

    @Override
    public Builder cluster(String cluster) {
        if (cluster.isBlank()) throw new IllegalArgumentException("cluster must not be blank");
        config.cluster = cluster;
        return this;
    }

    @Override
    public Builder profile(Profile profile) {
        config.profile = Objects.requireNonNull(profile, "profile must not be null");
        return this;
    }

    @Override
    public Builder probeInterval(Duration interval) {
        config.probeInterval = period("probeInterval", interval);
        return this;
    }

    @Override
    public Builder suspicionTimeout(Duration duration) {
        config.suspicionTimeout = period("suspicionTimeout", duration);
        return this;
    }

    @Override
    public Builder phiAccrual(double threshold) {
        if (!(threshold > 0)) throw new IllegalArgumentException("phiAccrual threshold must be positive: " + threshold);
        config.phiThreshold = threshold;
        return this;
    }

    /** Checks a duration that the node multiplies and adds to its clock, which overflows after 292 years. */
    private static Duration period(String setting, Duration duration) {
        if (duration.compareTo(ChronoUnit.DECADES.getDuration()) > 0)
            throw new IllegalArgumentException(setting + " must be at most ten years: " + duration);
        return positive(setting, duration);
    }

    private static Duration positive(String setting, Duration duration) {
        if (!duration.isPositive()) throw new IllegalArgumentException(setting + " must be positive: " + duration);
        return duration;
    }

    @Override
    public Builder reapFailedAfter(Duration duration) {
        config.reapFailedAfter = period("reapFailedAfter", duration);
        return this;
    }

    @Override
    public Builder partialView() {
        config.partialView = true;
        return this;
    }

    @Override
    public Builder bind(String address) {
        config.bind = NodeLauncher.parseBindAddress(address, DEFAULT_PORT);
        return this;
    }

    @Override
    public Builder advertise(String address) {
        String error = Address.parse(address, 0) == null ? SeedParser.validate(address) : null;
        if (error != null)
            throw new IllegalArgumentException("invalid advertise address \"" + address + "\": " + error);
        config.advertised = address;
        return this;
    }

    @Override
    public Builder transport(TransportMode mode) {
        config.transport = config.transport.withMode(Objects.requireNonNull(mode, "transport must not be null"));
        return this;
    }

    @Override
    public Builder maxPacketBytes(int bytes) {
        config.transport = config.transport.withMaxPacketBytes(bytes);
        return this;
    }

    @Override
    public Builder seeds(String... seeds) {
        for (String seed : seeds)
            config.seeds.addAll(SeedParser.parse(Objects.requireNonNull(seed, "seeds must not contain null")));
        return this;
    }

    @Override
    public Builder seedProvider(SeedProvider provider) {
        Objects.requireNonNull(provider, "seedProvider must not be null");
        positive("the pollInterval of a seedProvider", provider.pollInterval());
        config.seedProviders.add(provider);
        return this;
    }

    @Override
    public Builder arbiter(Arbiter arbiter) {
        config.arbiter = Objects.requireNonNull(arbiter, "arbiter must not be null");
        return this;
    }

    @Override
    public Builder tracing(Tracing tracing) {
        config.tracing = Objects.requireNonNull(tracing, "tracing must not be null");
        return this;
    }

    @Override
    public Builder coldStartTimeout(Duration timeout) {
        config.coldStartTimeout = positive("coldStartTimeout", timeout);
        return this;
    }

    @Override
    public Builder tags(Map<String, String> tags) {
        config.tags = Arguments.tags(tags);
        return this;
    }

    @Override
    public Builder encryptionKey(byte[] key) {
        config.keys = EncryptionKeys.of(key);
        return this;
    }

    @Override
    public Builder encryptionKey(String text) {
        config.keys = NodeConfig.parseKeys(text);
        return this;
    }

    @Override
    public Builder tls(TlsOptions options) {
        config.tls = Objects.requireNonNull(options, "tls must not be null");
        return this;
    }

    @Override
    public Builder encryptionMode(EncryptionMode mode) {
        config.transport =
                config.transport.withEncryption(Objects.requireNonNull(mode, "encryptionMode must not be null"));
        return this;
    }

    @Override
    public Builder allowPlaintext() {
        config.allowPlaintext = true;
        return this;
    }

    @Override
    public Builder dataDirectory(Path directory) {
        config.dataDirectory = Objects.requireNonNull(directory, "dataDirectory must not be null");
        return this;
    }

    @Override
    public Builder fsyncInterval(Duration interval) {
        if (interval.isNegative())
            throw new IllegalArgumentException("fsyncInterval must not be negative: " + interval);
        config.fsyncInterval = interval.isZero() ? interval : period("fsyncInterval", interval);
        return this;
    }

    @Override
    public Builder drainTimeout(Duration timeout) {
        config.drainTimeout = positive("drainTimeout", timeout);
        return this;
    }

    @Override
    public Builder gossipMode(GossipMode mode) {
        config.gossipMode = Objects.requireNonNull(mode, "gossipMode must not be null");
        return this;
    }

    @Override
    public Builder fanout(int fanout) {
        RumorSettings.checkFanout(fanout);
        config.fanout = fanout;
        return this;
    }

    @Override
    public Builder gossipInterval(Duration interval) {
        config.gossipInterval = period("gossipInterval", interval);
        return this;
    }

    @Override
    public Builder executor(Executor executor) {
        config.executor = Objects.requireNonNull(executor, "executor must not be null");
        return this;
    }

    @Override
    public Builder heapBytes(long bytes) {
        if (bytes <= 0) throw new IllegalArgumentException("heapBytes must be positive: " + bytes);
        config.heapBytes = bytes;
        return this;
    }

    @Override
    public Builder topicBufferBytes(long bytes) {
        config.topicBufferBytes = config.protocols.withTopicBufferBytes(bytes).topicBufferBytes(); // validates it
        return this;
    }

    @Override
    public Builder stateBytesPerSecond(long bytes) {
        config.protocols = config.protocols.withStateBytesPerSecond(bytes);
        return this;
    }

    @Override
    public Builder disableInspection() {
        config.inspectable = false;
        return this;
    }

    @Override
    public Builder allowManagementWrites() {
        config.allowManagementWrites = true;
        return this;
    }

    @Override
    public Builder record(Path directory) {
        config.recording = RecorderSettings.in(directory);
        return this;
    }

    @Override
    public Builder record(Path directory, long maxBytes) {
        config.recording = RecorderSettings.in(directory).withMaxBytes(maxBytes);
        return this;
    }

    @Override
    public Grapevine start() {
        return new NodeLauncher(config).start(null);
    }

    @Override
    public Grapevine start(Consumer<? super Grapevine> setup) {
        return new NodeLauncher(config).start(Objects.requireNonNull(setup, "setup must not be null"));
    }
}
