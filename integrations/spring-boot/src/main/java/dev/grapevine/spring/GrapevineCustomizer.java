package dev.grapevine.spring;

import dev.grapevine.Grapevine;

/** Sets node settings in code. Every bean of this type is called before the node starts. */
@FunctionalInterface
public interface GrapevineCustomizer {
    /** @param builder already configured from the properties */
    void customize(Grapevine.Builder builder);
}
