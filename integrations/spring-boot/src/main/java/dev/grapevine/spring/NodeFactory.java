package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider;
import dev.grapevine.runtime.ExtensionHost;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;

/** Starts a node from the properties, and names the property when a setting is rejected. */
final class NodeFactory {

    private static final Pattern WORD = Pattern.compile("\\p{Alpha}+");

    private final GrapevineProperties properties;
    private final ApplicationContext context;
    private final Environment environment;
    private final NodeIdentity identity;

    NodeFactory(GrapevineProperties properties, ApplicationContext context) {
        this.properties = properties;
        this.context = context;
        this.environment = context.getEnvironment();
        this.identity = new NodeIdentity(properties, environment);
    }

    Grapevine start(TestIsolation test) {
        JdkTimer.startDetached();
        boolean isIsolated = TestIsolation.applies(properties, environment);
        Grapevine.Builder builder = newBuilder();
        if (!isIsolated) {
            setAddresses(builder);
            setEncryption(builder);
            setDirectories(builder);
        } else if (properties.dataDirectory() != null) builder.dataDirectory(test.directory());
        setMembership(builder);
        setTransport(builder);
        setStorage(builder);
        setResources(builder);
        context.getBeanProvider(GrapevineCustomizer.class).orderedStream().forEach(each -> each.customize(builder));
        try {
            return withQuotas(builder.start(node -> {
                if (isIsolated) ExtensionHost.of(node).expectNoPeers();
            }));
        } catch (IllegalArgumentException e) {
            String mentioned = propertiesIn(String.valueOf(e.getMessage()));
            throw mentioned.isEmpty() ? e : new InvalidPropertyException(mentioned, e);
        }
    }

    private Grapevine.Builder newBuilder() {
        try {
            return Grapevine.builder(identity.name());
        } catch (IllegalArgumentException e) {
            throw new InvalidPropertyException("grapevine.name", e);
        }
    }

    private void setAddresses(Grapevine.Builder builder) {

        set("bind", properties.bind(), builder::bind);
        set("advertise", properties.advertise(), builder::advertise);
        set("seeds", properties.seeds().toArray(String[]::new), builder::seeds);
        List<SeedProvider> providers = new ArrayList<>(new SeedProviderFactory(context).create());
        context.getBeanProvider(SeedProvider.class).orderedStream().forEach(providers::add);
        providers.forEach(builder::seedProvider);
        new ArbiterFactory(context)
                .create(providers.size() + properties.seeds().size())
                .ifPresent(builder::arbiter);
    }

    private void setMembership(Grapevine.Builder builder) {
        String application = environment.getProperty("spring.application.name", "default");
        set("cluster", Objects.requireNonNullElse(properties.cluster(), application), builder::cluster);
        set("tags", identity.tags(), builder::tags);
        set("profile", properties.profile(), builder::profile);
        set("probe-interval", properties.probeInterval(), builder::probeInterval);
        set("suspicion-timeout", properties.suspicionTimeout(), builder::suspicionTimeout);
        set("phi-accrual", properties.phiAccrual(), builder::phiAccrual);
        set("reap-failed-after", properties.reapFailedAfter(), builder::reapFailedAfter);
        set("cold-start-timeout", properties.coldStartTimeout(), builder::coldStartTimeout);
        set("gossip-mode", properties.gossipMode(), builder::gossipMode);
        set("fanout", properties.fanout(), builder::fanout);
        set("gossip-interval", properties.gossipInterval(), builder::gossipInterval);
        if (properties.partialView()) builder.partialView();
    }

    private void setTransport(Grapevine.Builder builder) {
        set("transport", properties.transport(), builder::transport);
        set("max-packet-bytes", properties.maxPacketBytes(), builder::maxPacketBytes);

        if (properties.disableInspection()) builder.disableInspection();
        if (properties.allowManagementWrites()) builder.allowManagementWrites();
    }

    private void setEncryption(Grapevine.Builder builder) {
        set("encryption-key", properties.encryptionKey(), builder::encryptionKey);
        set("tls", BundleTlsProvider.options(context), builder::tls);
        set("encryption-mode", properties.encryptionMode(), builder::encryptionMode);
        if (properties.allowPlaintext()) builder.allowPlaintext();
    }

    private void setStorage(Grapevine.Builder builder) {
        set("fsync-interval", properties.fsyncInterval(), builder::fsyncInterval);
        set("drain-timeout", properties.drainTimeout(), builder::drainTimeout);
    }

    private void setDirectories(Grapevine.Builder builder) {
        set("data-directory", properties.dataDirectory(), builder::dataDirectory);
        Path recording = properties.record();
        set("record", recording, builder::record);
        set("record-max-bytes", properties.recordMaxBytes(), size -> {
            if (recording == null) throw new IllegalArgumentException("needs grapevine.record");
            builder.record(recording, size.toBytes());
        });
    }

    private void setResources(Grapevine.Builder builder) {
        set("heap-bytes", properties.heapBytes(), size -> builder.heapBytes(size.toBytes()));
        set("topic-buffer-bytes", properties.topicBufferBytes(), size -> builder.topicBufferBytes(size.toBytes()));
        set(
                "state-bytes-per-second",
                properties.stateBytesPerSecond(),
                size -> builder.stateBytesPerSecond(size.toBytes()));
        set("executor", properties.executor(), bean -> builder.executor(context.getBean(bean, Executor.class)));
    }

    private Grapevine withQuotas(Grapevine node) {
        try {
            properties
                    .quotas()
                    .forEach((name, quota) -> set(
                            "quotas." + name,
                            quota,
                            size -> node.state().setQuota(name, size.toBytes()).join()));
            return node;
        } catch (RuntimeException e) {
            node.close();
            throw e;
        }
    }

    private static <T> void set(String property, @Nullable T value, Consumer<T> setter) {
        try {
            if (value != null) setter.accept(value);
        } catch (IllegalArgumentException | BeansException e) {
            throw new InvalidPropertyException("grapevine." + property, e);
        }
    }

    /** Some settings are checked only together, at the start. Those errors use the builder's names. */
    private static String propertiesIn(String message) {
        Set<String> words =
                WORD.matcher(message).results().map(word -> word.group()).collect(Collectors.toSet());
        return Arrays.stream(GrapevineProperties.class.getRecordComponents())
                .map(RecordComponent::getName)
                .filter(setting -> words.contains(setting) || words.contains(setting.replaceFirst("s$", "")))
                .map(setting ->
                        "grapevine." + setting.replaceAll("\\p{Upper}", "-$0").toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(", "));
    }
}
