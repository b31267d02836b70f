package dev.grapevine.node.keys;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.management.Key;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyringFileIT {
    /** Like Windows, a ZIP file system has no POSIX permissions and cannot open a directory. */
    @Test
    void keysAreStoredWhereADirectoryCannotBeFsynced(@TempDir Path temp) throws IOException {
        EncryptionKeys configured = EncryptionKeys.of(new byte[32]);
        EncryptionKeys rotated = configured.install(new Key("01".repeat(32)).bytes());
        try (FileSystem zip = FileSystems.newFileSystem(temp.resolve("disk.zip"), Map.of("create", true))) {
            KeyringFile file = new KeyringFile(Files.createDirectory(zip.getPath("data")), configured);
            file.store(configured, rotated);
            assertThat(file.load().fingerprints()).isEqualTo(rotated.fingerprints());
        }
    }

    /**
     * After one rotation the operator has put its key into the configuration, and the process has run on. It restarts in the next
     * rotation, between the first two steps, and must accept the key with which the others are about to send.
     */
    @Test
    void anInstalledKeySurvivesARestartWithTheKeyOfTheLastRotation(@TempDir Path directory) throws IOException {
        byte[] first = new byte[32];
        byte[] second = new Key("02".repeat(32)).bytes();
        EncryptionKeys started = EncryptionKeys.of(first);
        List<EncryptionKeys> steps = List.of(
                started,
                started.install(second),
                started.install(second).use(second),
                EncryptionKeys.of(second),
                EncryptionKeys.of(second).install(new Key("03".repeat(32)).bytes()));
        KeyringFile file = new KeyringFile(directory, started);
        for (int i = 1; i < steps.size(); i++) file.store(steps.get(i - 1), steps.get(i));

        EncryptionKeys loaded = new KeyringFile(directory, EncryptionKeys.of(second)).load();

        assertThat(loaded.fingerprints()).isEqualTo(steps.getLast().fingerprints());
    }
}
