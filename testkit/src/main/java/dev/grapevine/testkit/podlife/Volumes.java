package dev.grapevine.testkit.podlife;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The persistent volumes of one run, in a temporary folder. */
final class Volumes implements AutoCloseable {
    private @Nullable Path root;

    Path of(Pod pod) {
        try {
            if (root == null) root = Files.createTempDirectory("pod-life");
            return root.resolve(pod.name);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        if (root == null) return;
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList().reversed()) Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
