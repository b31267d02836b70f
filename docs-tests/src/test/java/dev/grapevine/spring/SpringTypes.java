package dev.grapevine.spring;

import dev.grapevine.settings.Setting;

/** Gives the documentation the types that the starter binds. */
public final class SpringTypes {
    private SpringTypes() {}

    public static String of(Setting<?> setting) {
        return NodeProperties.typeOf(setting).getType().toString().replace(" ", "");
    }
}
