package dev.grapevine.jackson;

import dev.grapevine.Codec;
import java.lang.reflect.Type;

/** An {@code ObjectMapper} of either version of Jackson that tolerates other properties and loads no class by name. */
interface Mapper {
    String CLASS_NAMES_ARE_NOT_LOADED = "class names in values are not loaded; use JsonTypeInfo.Id.NAME";

    /**
     * Returns a codec for values of a type, which the caller knows to be {@code T}.
     *
     * @throws MissingKotlinModuleException if the type is or contains a Kotlin class that this cannot decode
     */
    <T> Codec<T> codec(Type type);
}
