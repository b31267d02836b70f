package dev.grapevine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockIT {
    @TempDir
    Path directory;

    @Test
    void aCopyOfALockedDirectoryIsNotLocked() throws IOException {
        Path used = directory.resolve("used");
        Path copy = Files.createDirectories(directory.resolve("copy"));
        try (ChildProcess other = ChildProcess.start(LogWriter.class, used, 0)) {
            other.line();
            Files.copy(used.resolve("lock"), copy.resolve("lock"));
            assertThatThrownBy(() -> DirectoryLock.acquire(used)).hasMessageContaining("in use by another node");
            try (DirectoryLock lock = DirectoryLock.acquire(copy)) {
                assertThat(lock.verify()).isTrue();
            }
        }
    }

    @Test
    void otherUsersCannotReadWhatIsStored() throws IOException {
        DirectoryDisk disk = new DirectoryDisk(directory);
        try {
            assertThat(Files.getPosixFilePermissions(directory.resolve("entries")))
                    .allMatch(permission -> permission.name().startsWith("OWNER"));
        } finally {
            disk.close();
        }
    }

    @Test
    void aLockHeldByAnotherClassLoaderIsRespected() throws IOException {
        try (FileChannel theirs =
                FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            theirs.lock(DirectoryLock.LOCKED_AT, 1, false);
            assertThatThrownBy(() -> DirectoryLock.acquire(directory))
                    .hasMessageContaining("in use by another node of this process");
        }
        DirectoryLock.acquire(directory).close();
    }
}
