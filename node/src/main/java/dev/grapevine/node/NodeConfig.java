package dev.grapevine.node;

import static dev.grapevine.settings.SettingTable.BIND;
import static dev.grapevine.settings.SettingTable.DATA_DIRECTORY;
import static dev.grapevine.settings.SettingTable.ENCRYPTION_KEY;
import static dev.grapevine.settings.SettingTable.ENCRYPTION_MODE;
import static dev.grapevine.settings.SettingTable.FANOUT;
import static dev.grapevine.settings.SettingTable.GOSSIP_INTERVAL;
import static dev.grapevine.settings.SettingTable.GOSSIP_MODE;
import static dev.grapevine.settings.SettingTable.HEAP_BYTES;
import static dev.grapevine.settings.SettingTable.MAX_PACKET_BYTES;
import static dev.grapevine.settings.SettingTable.MAX_SEPARATION;
import static dev.grapevine.settings.SettingTable.PARTIAL_VIEW;
import static dev.grapevine.settings.SettingTable.PHI_ACCRUAL;
import static dev.grapevine.settings.SettingTable.PROBE_INTERVAL;
import static dev.grapevine.settings.SettingTable.PROFILE;
import static dev.grapevine.settings.SettingTable.REAP_FAILED_AFTER;
import static dev.grapevine.settings.SettingTable.RECORD;
import static dev.grapevine.settings.SettingTable.RECORD_MAX_BYTES;
import static dev.grapevine.settings.SettingTable.SEEDS;
import static dev.grapevine.settings.SettingTable.STATE_BYTES_PER_SECOND;
import static dev.grapevine.settings.SettingTable.SUSPICION_TIMEOUT;
import static dev.grapevine.settings.SettingTable.TLS_ALLOW;
import static dev.grapevine.settings.SettingTable.TLS_CA_OVERLAP;
import static dev.grapevine.settings.SettingTable.TLS_DENY;
import static dev.grapevine.settings.SettingTable.TLS_DENY_FILE;
import static dev.grapevine.settings.SettingTable.TLS_MEMBER_NAME;
import static dev.grapevine.settings.SettingTable.TOPIC_BUFFER_BYTES;
import static dev.grapevine.settings.SettingTable.TRANSPORT;

import dev.grapevine.Arbiter;
import dev.grapevine.BackingStore;
import dev.grapevine.SeedProvider;
import dev.grapevine.TlsOptions;
import dev.grapevine.core.Address;
import dev.grapevine.node.keys.KeyringFile;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.recorder.RecorderSettings;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.settings.InvalidSettingException;
import dev.grapevine.settings.SeedParser;
import dev.grapevine.settings.Setting;
import dev.grapevine.settings.SettingTable;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.tracing.Tracing;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.engine.Admission;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** What {@link NodeBuilder} has collected: values for the {@link SettingTable}, and the objects that only code can supply. */
final class NodeConfig {
    final String name;
    final List<SeedProvider> seedProviders = new ArrayList<>();
    private final Map<Setting<?>, Object> values = new IdentityHashMap<>();

    @Nullable
    Arbiter arbiter;

    @Nullable
    BackingStore backingStore;

    List<String> storedMaps = List.of();

    @Nullable
    Tracing tracing;

    @Nullable
    TlsOptions tls;

    @Nullable
    Executor executor;

    NodeConfig(String name) {
        this.name = name;
    }

    <T> void set(Setting<T> setting, T value) {
        values.put(setting, setting.check(value));
    }

    /** Returns the value, or else the default if there is one. */
    @SuppressWarnings("unchecked") // see set
    <T> Optional<T> find(Setting<T> setting) {
        return Optional.ofNullable((T) values.get(setting)).or(() -> Optional.ofNullable(setting.defaultValue()));
    }

    /** Returns the value of a setting that has a default. */
    <T> T get(Setting<T> setting) {
        return find(setting).orElseThrow();
    }

    Address bind() {
        return SettingTable.parseBind(get(BIND));
    }

    List<String> seeds() {
        return get(SEEDS).stream()
                .flatMap(text -> SeedParser.parse(text).stream())
                .toList();
    }

    @Nullable
    EncryptionKeys keys() {
        return find(ENCRYPTION_KEY).map(SettingTable::parseKeys).orElse(null);
    }

    @Nullable
    KeyringFile keyringFile(@Nullable NodeStore store) {
        EncryptionKeys keys = keys();
        return keys == null || store == null || store.isSimulated() ? null : new KeyringFile(get(DATA_DIRECTORY), keys);
    }

    /** Returns the options of TLS, with the rules that were set as text; null without TLS. */
    @Nullable
    TlsOptions tlsWithRules() {
        if (tls == null) return null;
        TlsOptions options = tls.allow(get(TLS_ALLOW).toArray(String[]::new))
                .deny(get(TLS_DENY).toArray(String[]::new));
        options = find(TLS_DENY_FILE).map(options::denyFile).orElse(options);
        options = find(TLS_CA_OVERLAP).map(options::caOverlap).orElse(options);
        return find(TLS_MEMBER_NAME).map(options::memberName).orElse(options);
    }

    TransportSettings transport(@Nullable Admission admission) {
        return new TransportSettings(get(TRANSPORT), get(MAX_PACKET_BYTES).intValue(), get(ENCRYPTION_MODE), admission);
    }

    MembershipSettings membership() {
        MembershipSettings settings = MembershipSettings.of(get(PROFILE)).reapFailedAfter(get(REAP_FAILED_AFTER));
        settings = find(PROBE_INTERVAL).map(settings::probeInterval).orElse(settings);
        settings = find(SUSPICION_TIMEOUT).map(settings::suspicionTimeout).orElse(settings);
        settings = find(PHI_ACCRUAL).map(settings::phiAccrual).orElse(settings);
        return get(PARTIAL_VIEW) ? settings.withPartialView() : settings;
    }

    RumorSettings rumors() {
        long periodNanos =
                find(GOSSIP_INTERVAL).map(Duration::toNanos).orElse(membership().gossipIntervalNanos());
        return new RumorSettings(periodNanos, get(FANOUT).intValue(), get(GOSSIP_MODE), false);
    }

    /** Returns the protocols' settings, with memory limits for this heap size unless they were set. */
    ProtocolSettings protocolsFor(long environmentHeapBytes) {
        ProtocolSettings settings = ProtocolSettings.DEFAULT
                .forHeap(find(HEAP_BYTES).orElse(environmentHeapBytes))
                .withMaxSeparationNanos(get(MAX_SEPARATION).toNanos());
        settings = find(TOPIC_BUFFER_BYTES).map(settings::withTopicBufferBytes).orElse(settings);
        return find(STATE_BYTES_PER_SECOND)
                .map(settings::withStateBytesPerSecond)
                .orElse(settings);
    }

    Optional<RecorderSettings> recording() {
        return find(RECORD)
                .map(RecorderSettings::in)
                .map(settings ->
                        find(RECORD_MAX_BYTES).map(settings::withMaxBytes).orElse(settings));
    }

    /** @throws InvalidSettingException if settings do not go together */
    void checkCombinations() {
        if (get(PARTIAL_VIEW) && find(DATA_DIRECTORY).isPresent())
            throw new InvalidSettingException(PARTIAL_VIEW, " cannot be combined with ", DATA_DIRECTORY);
        if (get(PARTIAL_VIEW) && backingStore != null)
            throw new InvalidSettingException(PARTIAL_VIEW, " cannot be combined with a backing store");
        if (find(RECORD_MAX_BYTES).isPresent() && find(RECORD).isEmpty())
            throw new InvalidSettingException(RECORD_MAX_BYTES, " needs ", RECORD, ", which is not set");
        if (tls != null) return;
        if (get(ENCRYPTION_MODE) != EncryptionMode.REQUIRE && keys() == null)
            throw new InvalidSettingException(ENCRYPTION_MODE, " needs TLS or ", ENCRYPTION_KEY, ", which is not set");
        for (Setting<?> rule : List.of(TLS_ALLOW, TLS_DENY, TLS_DENY_FILE, TLS_MEMBER_NAME, TLS_CA_OVERLAP))
            if (!find(rule).equals(Optional.ofNullable(rule.defaultValue())))
                throw new InvalidSettingException(rule, " needs a certificate for TLS, which is not set");
    }
}
