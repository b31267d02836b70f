package dev.grapevine.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Writes files that hold secrets: mode 0600, replaced atomically. */
public final class PrivateFile {
    private PrivateFile() {}

    /** Replaces a file's content atomically. */
    public static void write(Path path, String text) throws IOException {
        Path temp = path.resolveSibling(path.getFileName() + ".new");
        Files.deleteIfExists(temp);
        Set<StandardOpenOption> options = Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        try (FileChannel out = FileChannel.open(temp, options, permissions(path, "rw-------"))) {
            ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
            while (bytes.hasRemaining()) out.write(bytes);
            out.force(true);
        }
        Files.move(temp, path, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Makes the renames in a directory durable. Like Lucene and Kafka it skips Windows, which cannot open one. */
    public static void fsyncDirectory(Path directory) throws IOException {
        if (!isPosix(directory)) return;
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    private static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    /** Returns the attributes that create a file with these permissions, where the file system of {@code near} has any. */
    public static FileAttribute<?>[] permissions(Path near, String permissions) {
        if (!isPosix(near)) return new FileAttribute<?>[0];
        return new FileAttribute<?>[] {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        };
    }
}
