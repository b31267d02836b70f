package dev.grapevine.node.keys;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.management.Key;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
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
}
