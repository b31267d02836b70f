package dev.grapevine.node.keys;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.management.Key;
import dev.grapevine.store.PrivateFile;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The keys that an operator has rotated to, in the data directory. They replace the configured ones at a start if those
 * are older: if their primary key was configured at the time of a rotation, or a rotation has begun to retire it.
 */
public final class KeyringFile {
    private static final String HEADER_PREFIX = "# replaces the configured key ";

    private final Path file;
    private final EncryptionKeys configured;
    private final String header;

    public KeyringFile(Path directory, EncryptionKeys configured) {
        this.file = directory.toAbsolutePath().resolve("keyring");
        this.configured = configured;
        this.header = headerOf(configured);
    }

    private static String headerOf(EncryptionKeys replaced) {
        return HEADER_PREFIX + Key.of(replaced.encoded().getFirst());
    }

    /** Returns the keys to start with. */
    public EncryptionKeys load() {
        if (!Files.exists(file)) return configured;
        try {
            List<String> lines = Files.readAllLines(file);
            if (lines.stream().allMatch(line -> line.startsWith("#")) || !lines.contains(header)) {
                LOG.info("ignoring the keys in {}: the configured primary key has changed", file);
                return configured;
            }
            List<Key> keys = lines.stream()
                    .filter(line -> !line.startsWith("#"))
                    .map(Key::new)
                    .toList();
            LOG.info(
                    "using the keys in {} instead of the configured ones; the primary key is {}",
                    file,
                    keys.getFirst());
            return EncryptionKeys.ofAll(keys.stream().map(Key::bytes).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(new IOException("cannot read " + file + ": " + e, e));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    file + " is corrupt: delete it, and configure the cluster's current key", e);
        }
    }

    /** Stores a change. The configuration may have got the primary key of {@code before} since this process started. */
    public void store(EncryptionKeys before, EncryptionKeys after) throws IOException {
        Set<String> lines = new LinkedHashSet<>(List.of(header));
        if (Files.exists(file))
            for (String line : Files.readAllLines(file)) if (line.startsWith(HEADER_PREFIX)) lines.add(line);
        boolean isInstall = after.encoded().size() > before.encoded().size();
        if (isInstall || !headerOf(before).equals(headerOf(after))) lines.add(headerOf(before));
        for (byte[] key : after.encoded()) lines.add(Key.of(key).base64());
        PrivateFile.write(file, String.join("\n", lines) + "\n");
        PrivateFile.fsyncDirectory(Objects.requireNonNull(file.getParent()));
    }
}
