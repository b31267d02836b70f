package dev.grapevine.jackson;

import dev.grapevine.Codec;
import java.lang.reflect.Type;
import java.util.Optional;

/** Chooses between the versions of Jackson, without loading a class of one that is not there. */
final class Mappers {
    private static final String JACKSON_2 = "com.fasterxml.jackson.databind.ObjectMapper";
    private static final String JACKSON_3 = "tools.jackson.databind.ObjectMapper";

    private Mappers() {}

    /** Returns a codec on Jackson 3, or on Jackson 2 if only that can do it. */
    static <T> Codec<T> defaultCodec(Type type) {
        boolean has2 = find(JACKSON_2).isPresent();
        if (find(JACKSON_3).isPresent())
            try {
                return Jackson3Mapper.shared().codec(type);
            } catch (MissingKotlinModuleException e) {
                if (!has2) throw e;
            } catch (LinkageError e) {
                // Both versions share jackson-annotations, and one that is pinned for 2 can be too old for 3.
                if (!has2)
                    throw new IllegalStateException(
                            "Jackson 3 lacks a class: add a newer jackson-annotations or, if your platform pins that,"
                                    + " its com.fasterxml.jackson.core:jackson-databind",
                            e);
            }
        if (has2) return Jackson2Mapper.shared().codec(type);
        throw new IllegalStateException("Jackson is missing: add tools.jackson.core:jackson-databind or"
                + " com.fasterxml.jackson.core:jackson-databind, and on the module path require it");
    }

    static Mapper copyOf(Object mapper) {
        if (isInstance(JACKSON_3, mapper)) return Jackson3Mapper.copyOf(mapper);
        if (isInstance(JACKSON_2, mapper)) return Jackson2Mapper.copyOf(mapper);
        throw new IllegalArgumentException("mapper must be an ObjectMapper of Jackson 2 or 3, not a "
                + mapper.getClass().getName());
    }

    private static boolean isInstance(String className, Object object) {
        return find(className).filter(type -> type.isInstance(object)).isPresent();
    }

    private static Optional<Class<?>> find(String className) {
        try {
            return Optional.of(Class.forName(className, false, Mappers.class.getClassLoader()));
        } catch (ClassNotFoundException | NoClassDefFoundError e) {
            return Optional.empty();
        }
    }
}
