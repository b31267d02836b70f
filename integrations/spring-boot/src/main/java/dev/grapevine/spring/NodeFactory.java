package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.settings.InvalidSettingException;
import dev.grapevine.settings.Setting;
import dev.grapevine.settings.SettingTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;

/** Starts a node from the properties, and names the property when a setting is rejected. */
final class NodeFactory {
    /** The settings that lead to the cluster and the files of production, and so do not apply in tests. */
    private static final Set<Setting<?>> PRODUCTION_ONLY = Set.of(
            SettingTable.BIND,
            SettingTable.ADVERTISE,
            SettingTable.SEEDS,
            SettingTable.ENCRYPTION_KEY,
            SettingTable.ENCRYPTION_MODE,
            SettingTable.ALLOW_PLAINTEXT,
            SettingTable.TLS_ALLOW,
            SettingTable.TLS_DENY,
            SettingTable.TLS_DENY_FILE,
            SettingTable.TLS_MEMBER_NAME,
            SettingTable.TLS_CA_OVERLAP,
            SettingTable.DATA_DIRECTORY,
            SettingTable.RECORD,
            SettingTable.RECORD_MAX_BYTES);

    private final GrapevineProperties properties;
    private final ApplicationContext context;
    private final Environment environment;
    private final NodeProperties settings;
    private final PropertyGroup group;

    NodeFactory(GrapevineProperties properties, ApplicationContext context) {
        this.properties = properties;
        this.context = context;
        this.environment = context.getEnvironment();
        this.settings = new NodeProperties(environment);
        this.group = new PropertyGroup("grapevine", context);
    }

    Grapevine start(TestIsolation test) {
        JdkTimer.startDetached();
        NodeIdentity identity = new NodeIdentity(properties, settings, environment);
        boolean isIsolated = TestIsolation.applies(properties, environment);
        SimulatedHost host = context.getBeanProvider(SimulatedHost.class).getIfAvailable();
        boolean isProduction = !isIsolated && host == null;
        try {
            Grapevine.Builder builder = group.naming(
                            "name", () -> Grapevine.builder(host == null ? identity.name() : host.nodeName()))
                    .cluster(environment.getProperty("spring.application.name", "default"));
            for (Setting<?> setting : SettingTable.ALL)
                if (isProduction || !PRODUCTION_ONLY.contains(setting))
                    settings.find(setting).ifPresent(value -> setting.applyTo(builder, value));
            builder.tags(identity.tags());
            if (host != null) setStandIns(builder, host);
            else if (isProduction) setBeans(builder);
            else if (settings.find(SettingTable.DATA_DIRECTORY).isPresent()) builder.dataDirectory(test.directory());
            if (host == null)
                group.set(
                        "executor",
                        properties.executor(),
                        bean -> builder.executor(context.getBean(bean, Executor.class)));
            context.getBeanProvider(GrapevineCustomizer.class).orderedStream().forEach(each -> each.customize(builder));
            Consumer<Grapevine> setup = node -> {
                ExtensionHost.of(node).setAwaitingHandlers(true); // until NodeLifecycle sees that all beans exist
                if (isIsolated && host == null) ExtensionHost.of(node).expectNoPeers();
            };
            if (host == null) return withQuotas(builder.start(setup));
            Grapevine simulated = host.start(builder);
            setup.accept(simulated); // no simulated time has passed
            return withQuotas(simulated);
        } catch (InvalidSettingException e) {
            throw new InvalidPropertyException(e);
        }
    }

    private void setBeans(Grapevine.Builder builder) {
        group.set("tls", BundleTlsProvider.options(context), builder::tls);
        List<SeedProvider> providers = new ArrayList<>(new SeedProviderFactory(context).create());
        context.getBeanProvider(SeedProvider.class).orderedStream().forEach(providers::add);
        providers.forEach(builder::seedProvider);
        new ArbiterFactory(context)
                .create(providers.size()
                        + settings.find(SettingTable.SEEDS).orElse(List.of()).size())
                .ifPresent(builder::arbiter);
        new BackingStoreFactory(context).applyTo(builder);
    }

    private void setStandIns(Grapevine.Builder builder, SimulatedHost host) {
        if (settings.find(SettingTable.DATA_DIRECTORY).isPresent())
            builder.dataDirectory(Path.of(host.nodeName())); // on a simulated disk
        if (new ArbiterFactory(context).isConfigured()) builder.arbiter(host.arbiter());
        new BackingStoreFactory(context).applyTo(builder);
    }

    private Grapevine withQuotas(Grapevine node) {
        try {
            properties
                    .quotas()
                    .forEach((name, quota) -> group.set(
                            "quotas." + name,
                            quota,
                            size -> node.state().setQuota(name, size.toBytes()).join()));
            return node;
        } catch (RuntimeException e) {
            node.close();
            throw e;
        }
    }
}
