package dev.grapevine.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The files of this repository. It does not ask Git, so the tests also run in a source archive. */
final class Repository {
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Set<String> SKIPPED = Set.of(".git", ".idea", ".cifuzz-corpus", "target", "node_modules");

    /** All files but the build's output, relative to the root. */
    static final List<Path> FILES = filesIn(ROOT).map(ROOT::relativize).toList();

    private Repository() {}

    static String read(Path file) {
        try {
            return Files.readString(ROOT.resolve(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Stream<Path> filesIn(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> !SKIPPED.contains(entry.getFileName().toString())).sorted().toList().stream()
                    .flatMap(entry -> Files.isDirectory(entry) ? filesIn(entry) : Stream.of(entry));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
