package dev.grapevine.compatibility;

import dev.grapevine.internal.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The fixtures of each release. They are written once, by {@link #main}, and never changed. */
public final class Releases {
    static final String CLUSTER = "fixture";
    private static final Path ROOT = Path.of("src", "test", "resources", "releases");

    private Releases() {}

    static List<Path> all() throws IOException {
        try (Stream<Path> releases = Files.list(ROOT)) {
            return releases.sorted().toList();
        }
    }

    /** Records the fixtures of this version. Run from the module's directory, by {@code scripts/release}. */
    public static void main(String[] args) throws IOException {
        Path directory = Files.createDirectories(ROOT).resolve(Version.current());
        Files.createDirectory(directory);
        Files.write(directory.resolve("packets.txt"), PacketRecorder.record());
        DataDirectoryIT.record(directory.resolve("data"));
    }
}
