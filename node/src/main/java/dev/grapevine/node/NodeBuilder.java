package dev.grapevine.node;

import dev.grapevine.Arbiter;
import dev.grapevine.BackingStore;
import dev.grapevine.Grapevine;
import dev.grapevine.Grapevine.Builder;
import dev.grapevine.SeedProvider;
import dev.grapevine.TlsOptions;
import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.Profile;
import dev.grapevine.settings.Setting;
import dev.grapevine.settings.SettingTable;
import dev.grapevine.stack.Arguments;
import dev.grapevine.state.Namespaces;
import dev.grapevine.tracing.Tracing;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.wire.EncryptionKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Gives each row of the {@link SettingTable} its method. */
public final class NodeBuilder implements Builder, Setting.Target {
    private final NodeConfig config;

    /** See {@link Grapevine#builder}. */
    public NodeBuilder(String name) {
        config = new NodeConfig(Arguments.memberName(name));
    }

    @Override
    public <T> Builder set(Setting<T> setting, T value) {
        config.set(setting, value);
        return this;
    }

    @Override
    public Builder cluster(String cluster) {
        return set(SettingTable.CLUSTER, cluster);
    }

    @Override
    public Builder profile(Profile profile) {
        return set(SettingTable.PROFILE, profile);
    }

    @Override
    public Builder probeInterval(Duration interval) {
        return set(SettingTable.PROBE_INTERVAL, interval);
    }

    @Override
    public Builder suspicionTimeout(Duration duration) {
        return set(SettingTable.SUSPICION_TIMEOUT, duration);
    }

    @Override
    public Builder phiAccrual(double threshold) {
        return set(SettingTable.PHI_ACCRUAL, threshold);
    }

    @Override
    public Builder reapFailedAfter(Duration duration) {
        return set(SettingTable.REAP_FAILED_AFTER, duration);
    }

    @Override
    public Builder partialView() {
        return set(SettingTable.PARTIAL_VIEW, true);
    }

    @Override
    public Builder bind(String address) {
        return set(SettingTable.BIND, address);
    }

    @Override
    public Builder advertise(String address) {
        return set(SettingTable.ADVERTISE, address);
    }

    @Override
    public Builder transport(TransportMode mode) {
        return set(SettingTable.TRANSPORT, mode);
    }

    @Override
    public Builder maxPacketBytes(int bytes) {
        return set(SettingTable.MAX_PACKET_BYTES, (long) bytes);
    }

    @Override
    public Builder seeds(String... seeds) {
        for (String seed : seeds) Objects.requireNonNull(seed, "seeds must not contain null");
        return set(
                SettingTable.SEEDS,
                Stream.concat(config.get(SettingTable.SEEDS).stream(), Stream.of(seeds))
                        .toList());
    }

    @Override
    public Builder seedProvider(SeedProvider provider) {
        Objects.requireNonNull(provider, "seedProvider must not be null");
        if (!provider.pollInterval().isPositive())
            throw new IllegalArgumentException(
                    "the pollInterval of a seedProvider must be positive: " + provider.pollInterval());
        config.seedProviders.add(provider);
        return this;
    }

    @Override
    public Builder backingStore(BackingStore store, String... maps) {
        Objects.requireNonNull(store, "store must not be null");
        if (maps.length == 0) throw new IllegalArgumentException("a backingStore needs the name of at least one map");
        for (String map : maps) Namespaces.lwwMap(map); // validates it
        config.backingStore = store;
        config.storedMaps = List.of(maps);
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
        return set(SettingTable.COLD_START_TIMEOUT, timeout);
    }

    @Override
    public Builder tags(Map<String, String> tags) {
        return set(SettingTable.TAGS, new LinkedHashMap<>(tags));
    }

    @Override
    public Builder encryptionKey(byte[] key) {
        EncryptionKeys.checkLength(key);
        return set(SettingTable.ENCRYPTION_KEY, Base64.getEncoder().encodeToString(key));
    }

    @Override
    public Builder encryptionKey(String text) {
        return set(
                SettingTable.ENCRYPTION_KEY,
                Objects.requireNonNullElse(text, "")); // as from a variable that is not set
    }

    @Override
    public Builder tls(TlsOptions options) {
        config.tls = Objects.requireNonNull(options, "tls must not be null");
        return this;
    }

    @Override
    public Builder encryptionMode(EncryptionMode mode) {
        return set(SettingTable.ENCRYPTION_MODE, mode);
    }

    @Override
    public Builder allowPlaintext() {
        return set(SettingTable.ALLOW_PLAINTEXT, true);
    }

    @Override
    public Builder dataDirectory(Path directory) {
        return set(SettingTable.DATA_DIRECTORY, directory);
    }

    @Override
    public Builder fsyncInterval(Duration interval) {
        return set(SettingTable.FSYNC_INTERVAL, interval);
    }

    @Override
    public Builder drainTimeout(Duration timeout) {
        return set(SettingTable.DRAIN_TIMEOUT, timeout);
    }

    @Override
    public Builder gossipMode(GossipMode mode) {
        return set(SettingTable.GOSSIP_MODE, mode);
    }

    @Override
    public Builder fanout(int fanout) {
        return set(SettingTable.FANOUT, (long) fanout);
    }

    @Override
    public Builder gossipInterval(Duration interval) {
        return set(SettingTable.GOSSIP_INTERVAL, interval);
    }

    @Override
    public Builder executor(Executor executor) {
        config.executor = Objects.requireNonNull(executor, "executor must not be null");
        return this;
    }

    @Override
    public Builder heapBytes(long bytes) {
        return set(SettingTable.HEAP_BYTES, bytes);
    }

    @Override
    public Builder topicBufferBytes(long bytes) {
        return set(SettingTable.TOPIC_BUFFER_BYTES, bytes);
    }

    @Override
    public Builder stateBytesPerSecond(long bytes) {
        return set(SettingTable.STATE_BYTES_PER_SECOND, bytes);
    }

    @Override
    public Builder maxSeparation(Duration time) {
        return set(SettingTable.MAX_SEPARATION, time);
    }

    @Override
    public Builder discardSetAside() {
        return set(SettingTable.DISCARD_SET_ASIDE, true);
    }

    @Override
    public Builder disableInspection() {
        return set(SettingTable.DISABLE_INSPECTION, true);
    }

    @Override
    public Builder allowManagementWrites() {
        return set(SettingTable.ALLOW_MANAGEMENT_WRITES, true);
    }

    @Override
    public Builder record(Path directory) {
        return set(SettingTable.RECORD, directory);
    }

    @Override
    public Builder record(Path directory, long maxBytes) {
        set(SettingTable.RECORD_MAX_BYTES, maxBytes);
        return set(SettingTable.RECORD, directory);
    }

    @Override
    public Grapevine start() {
        return start(node -> {});
    }

    @Override
    public Grapevine start(Consumer<? super Grapevine> setup) {
        return new NodeLauncher(config).start(Objects.requireNonNull(setup, "setup must not be null"));
    }
}
