package dev.grapevine.spring;

import dev.grapevine.settings.Setting;
import dev.grapevine.settings.SettingTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.unit.DataSize;

/** Reads the rows of the {@link SettingTable} from the properties {@code grapevine.*}. */
final class NodeProperties {
    private final Binder binder;

    NodeProperties(Environment environment) {
        binder = Binder.get(environment);
    }

    static String nameOf(Setting<?> setting) {
        return "grapevine." + setting.name();
    }

    /** Returns what Spring converts the property to. */
    static Bindable<?> typeOf(Setting<?> setting) {
        return switch (setting.type()) {
            case FLAG -> Bindable.of(Boolean.class);
            case CHOICE -> Bindable.of(setting.choices().getFirst().getDeclaringClass());
            case INTEGER -> Bindable.of(Long.class);
            case SIZE -> Bindable.of(DataSize.class);
            case NUMBER -> Bindable.of(Double.class);
            case DURATION -> Bindable.of(Duration.class);
            case TEXT -> Bindable.of(String.class);
            case PATH -> Bindable.of(Path.class);
            case LIST -> Bindable.listOf(String.class);
            case MAP -> Bindable.mapOf(String.class, String.class);
        };
    }

    /** Returns the value, if the property is set. */
    @SuppressWarnings("unchecked") // see typeOf
    <T> Optional<T> find(Setting<T> setting) {
        BindResult<?> result = binder.bind(nameOf(setting), typeOf(setting));
        if (!result.isBound()) return Optional.empty();
        Object value = result.get();
        return Optional.of((T) (value instanceof DataSize size ? (Object) size.toBytes() : value));
    }
}
