package dev.grapevine.agent.keyring;

import dev.grapevine.Grapevine;
import dev.grapevine.Keyring;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys of this agent, the primary one first. Changes are stored in the data directory before they take effect. The
 * stored keys replace the configured ones at a start, unless the configuration has got another primary key since.
 */
public final class LocalKeyring {
    private static final Logger LOG = LoggerFactory.getLogger(LocalKeyring.class);
    private static final String HEADER = "# replaces the configured key ";

    private final @Nullable Path file;
    private final String header;
    private List<Key> keys; // guarded by this
    private @Nullable Keyring keyring; // guarded by this

    /**
     * Loads the stored keys, if there are any.
     *
     * @param configured empty for no encryption
     * @param directory the data directory; null to store nothing
     * @throws IllegalArgumentException if there are too many keys, or the stored ones are corrupt
     * @throws UncheckedIOException if they cannot be read
     */
    public LocalKeyring(List<Key> configured, @Nullable Path directory) {
        file = directory == null ? null : directory.resolve("keyring");
        keys = configured.stream().distinct().toList();
        header = HEADER + (keys.isEmpty() ? "" : keys.getFirst().fingerprint());
        if (!keys.isEmpty() && file != null && Files.exists(file)) load(file);
        checkSize(keys);
    }

    private void load(Path source) {
        try {
            List<String> lines = Files.readAllLines(source);
            if (lines.size() < 2 || !lines.getFirst().equals(header)) {
                LOG.info(
                        "ignoring the keys in {}: the configured primary key has changed to {}",
                        source,
                        keys.getFirst());
                return;
            }
            keys = lines.stream().skip(1).map(Key::parse).toList();
            LOG.info(
                    "using the keys in {} instead of the configured ones; the primary key is {}",
                    source,
                    keys.getFirst());
        } catch (IOException e) {
            throw new UncheckedIOException(new IOException("cannot read " + source + ": " + e, e));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    source + " is corrupt: delete it, and configure the cluster's current key", e);
        }
    }

    private static void checkSize(List<Key> keys) {
        if (keys.size() > EncryptionKeys.MAX_KEYS)
            throw new IllegalArgumentException(
                    "a keyring holds at most " + EncryptionKeys.MAX_KEYS + " keys: remove one");
    }

    /** Returns the keys, the primary one first; empty without encryption. */
    public synchronized List<Key> keys() {
        return keys;
    }

    /** Gives the other keys to a node that was built with the primary one. */
    public synchronized void attach(Grapevine node) {
        keyring = node.keyring();
        for (Key key : keys.stream().skip(1).toList())
            keyring.install(key.bytes()).exceptionally(failure -> {
                LOG.error("cannot install the key {}", key, failure);
                return null;
            });
    }

    synchronized Optional<Key> find(String fingerprint) {
        return keys.stream()
                .filter(key -> key.fingerprint().equals(fingerprint))
                .findFirst();
    }

    boolean isPersistent() {
        return file != null;
    }

    synchronized void install(Key key) throws IOException {
        if (keys.contains(key)) return;
        if (find(key.fingerprint()).isPresent())
            throw new IllegalArgumentException("another key has this fingerprint: generate a new one");
        List<Key> changed = new ArrayList<>(keys);
        changed.add(key);
        checkSize(changed);
        store(changed);
        Objects.requireNonNull(keyring).install(key.bytes()).join();
        LOG.info("installed the key {}", key);
    }

    synchronized void use(Key key) throws IOException {
        if (keys.getFirst().equals(key)) return;
        List<Key> changed = new ArrayList<>(keys);
        if (!changed.remove(key)) throw new IllegalArgumentException("the key is not installed");
        changed.addFirst(key);
        store(changed);
        Objects.requireNonNull(keyring).use(key.bytes()).join();
        LOG.info("the primary key is now {}", key);
    }

    synchronized void remove(Key key) throws IOException {
        if (keys.getFirst().equals(key)) throw new IllegalArgumentException("the key is the primary one");
        List<Key> changed = new ArrayList<>(keys);
        if (!changed.remove(key)) return;
        store(changed);
        Objects.requireNonNull(keyring).remove(key.bytes()).join();
        LOG.info("removed the key {}", key);
    }

    private void store(List<Key> changed) throws IOException {
        if (file != null) {
            List<String> lines = new ArrayList<>(List.of(header));
            for (Key key : changed) lines.add(key.base64());
            Path directory = file.toAbsolutePath().getParent();
            Path temporary = Files.createTempFile(directory, "keyring", ".new"); // readable by the owner only
            try {
                Files.write(temporary, lines, StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
                try (FileChannel entries = FileChannel.open(directory)) {
                    entries.force(true);
                }
            } finally {
                Files.deleteIfExists(temporary);
            }
        }
        keys = List.copyOf(changed);
    }
}
