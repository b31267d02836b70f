package dev.grapevine.spring;

import dev.grapevine.settings.Setting;
import dev.grapevine.settings.SettingTable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.core.env.Environment;

/** Finds misspelled properties, which Spring ignores. They do not stop the start, since they may be those of the next release. */
final class UnknownPropertyCheck {
    private static final Logger LOG = LoggerFactory.getLogger(UnknownPropertyCheck.class);
    private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("grapevine");
    static final List<Class<?>> TYPES = List.of(
            ArbiterProperties.class,
            BackingStoreProperties.class,
            CoordinationProperties.class,
            GrapevineCacheProperties.class,
            GrapevineProperties.class,
            GrapevineSessionProperties.class,
            RegistrationProperties.class,
            SeedProviderProperties.class,
            TlsProperties.class);

    private UnknownPropertyCheck() {}

    static void warn(Environment environment) {
        List<String> unknown = find(environment);
        if (!unknown.isEmpty())
            LOG.warn("unknown properties have no effect; check the spelling of {}", String.join(", ", unknown));
    }

    /** Like Spring's own check, it leaves out variables and system properties, which also serve other purposes. */
    static List<String> find(Environment environment) {
        Set<ConfigurationPropertyName> known = known(environment);
        List<String> unknown = new ArrayList<>();
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment))
            if (source instanceof IterableConfigurationPropertySource names
                    && new UnboundElementsSourceFilter().apply(source))
                for (ConfigurationPropertyName name : names.filter(ROOT::isAncestorOf))
                    if (!known.contains(name.isLastElementIndexed() ? name.getParent() : name))
                        unknown.add(name.toString());
        return unknown;
    }

    private static Set<ConfigurationPropertyName> known(Environment environment) {
        Set<ConfigurationPropertyName> known =
                new HashSet<>(Set.of(ROOT.append("tracing"), ROOT.append("discovery.enabled")));
        BindHandler collector = new IgnoreErrorsBindHandler() {
            @Override
            public <T> Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
                known.add(name);
                return target;
            }
        };
        for (Class<?> type : TYPES)
            Binder.get(environment)
                    .bind(type.getAnnotation(ConfigurationProperties.class).value(), Bindable.of(type), collector);
        for (Setting<?> setting : SettingTable.ALL)
            Binder.get(environment).bind(NodeProperties.nameOf(setting), NodeProperties.typeOf(setting), collector);
        return known;
    }
}
