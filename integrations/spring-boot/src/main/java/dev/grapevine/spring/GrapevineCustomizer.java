package dev.grapevine.spring;

import dev.grapevine.Grapevine;

/** Changes settings of the application's node that have no property. Any bean of this type is called before the start. */
@FunctionalInterface
public interface GrapevineCustomizer {
    /** @param builder has the settings of the {@link GrapevineProperties} */
    void customize(Grapevine.Builder builder);
}
