package dev.grapevine.examples.dynamo;

import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The local persistence engine (section 5). A change is on disk when its method returns; otherwise the method throws an
 * {@link java.io.UncheckedIOException}.
 */
interface Storage {
    Optional<byte[]> get(String key);

    void put(String key, byte[] bytes);

    void delete(String key);

    void forEach(BiConsumer<String, byte[]> action);
}
