package dev.grapevine.compatibility;

import dev.grapevine.internal.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The fixtures of each release. They are written once, by {@link #main}, and never changed. */
public final class Releases {
    public static final String CLUSTER = "fixture";
    static final Path REFUSED = Path.of("src", "test", "resources", "refused", "0.1.0");
    private static final Path ROOT = Path.of("src", "test", "resources", "releases");

    private Releases() {}

    static List<Path> all() throws IOException {
        try (Stream<Path> releases = Files.list(ROOT)) {
            return releases.sorted().toList();
        }
    }

    /** Returns the encryption key of the samples. */
    public static byte[] key() {
        return RecordedPacket.KEY.clone();
    }

    /** Copies the data directory that a node of the latest release has left in a crash. {@link DataDirectoryIT} has its contents. */
    public static void copyLatestData(Path to) throws IOException {
        copy(all().getLast().resolve("data"), to);
    }

    /** Returns the files below a directory in hex, by their relative paths. */
    static Map<String, String> contents(Path directory) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList())
                contents.put(
                        directory.relativize(file).toString(), HexFormat.of().formatHex(Files.readAllBytes(file)));
        }
        return contents;
    }

    static void copy(Path from, Path to) throws IOException {
        for (String name : contents(from).keySet()) {
            Files.createDirectories(to.resolve(name).getParent());
            Files.copy(from.resolve(name), to.resolve(name));
        }
    }

    /** Records the fixtures of this version. Run from the module's directory, by {@code scripts/record-samples}. */
    public static void main(String[] args) throws Exception {
        Path directory = Files.createDirectories(ROOT).resolve(Version.current());
        Files.createDirectory(directory);
        List<String> packets = PacketRecorder.record();
        Files.write(directory.resolve("packets.txt"), packets);
        Files.write(directory.resolve("messages.txt"), MessageSampler.record(packets));
        Files.write(directory.resolve("vectors.txt"), VectorsTest.compute());
        Files.write(directory.resolve("agent-json.txt"), AgentJsonTest.record());
        DataDirectoryIT.record(directory.resolve("data"));
        AgentDirectoryIT.record(directory.resolve("agent"));
    }
}
