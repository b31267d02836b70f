package dev.grapevine.settings;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A value that is wrong, or settings that conflict. It knows which, so that each front end can use its own names for them. */
public final class InvalidSettingException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final transient List<Object> parts;

    /** @param parts of the message: text, and the settings that it names */
    public InvalidSettingException(Object... parts) {
        super(join(List.of(parts), Setting::methodName));
        this.parts = List.of(parts);
    }

    /** Returns the message with other names than those of the builder's methods. */
    public String describe(Function<Setting<?>, String> names) {
        return join(parts, names);
    }

    private static String join(List<Object> parts, Function<Setting<?>, String> names) {
        return parts.stream()
                .map(part -> part instanceof Setting<?> setting ? names.apply(setting) : part.toString())
                .collect(Collectors.joining());
    }
}
