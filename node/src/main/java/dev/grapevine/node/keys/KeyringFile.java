package dev.grapevine.node.keys;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.management.Key;
import dev.grapevine.store.PrivateFile;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/** The keys that an operator has rotated to, in the data directory. They replace the configured ones at a start, unless the configuration has got another primary key since. */
public final class KeyringFile {

    private final Path file;
    private final EncryptionKeys configured;
    private final String header;

    public KeyringFile(Path directory, EncryptionKeys configured) {
        this.file = directory.toAbsolutePath().resolve("keyring");
        this.configured = configured;
        this.header =
                "# replaces the configured key " + Key.of(configured.encoded().getFirst());
    }

    /** Returns the keys to start with. */
    public EncryptionKeys load() {
        if (!Files.exists(file)) return configured;
        try {
            List<String> lines = Files.readAllLines(file);
            if (lines.stream().allMatch(line -> line.startsWith("#"))
                    || !lines.getFirst().equals(header)) {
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

    public void store(EncryptionKeys keys) throws IOException {
        PrivateFile.write(
                file,
                keys.encoded().stream()
                        .map(key -> Key.of(key).base64())
                        .collect(Collectors.joining("\n", header + "\n", "\n")));
        try (FileChannel directory = FileChannel.open(Objects.requireNonNull(file.getParent()))) {
            directory.force(true);
        }
    }
}
