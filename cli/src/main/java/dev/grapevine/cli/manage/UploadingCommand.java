package dev.grapevine.cli.manage;

import dev.grapevine.management.ManagementRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Base64;

/** A write whose input may be larger than a request, and so is sent ahead in parts. */
abstract class UploadingCommand extends WriteCommand {
    private final long id = new SecureRandom().nextLong();
    private boolean isUploaded;

    abstract InputStream input() throws IOException;

    /** Opens a file, or the standard input for {@code -}. */
    final InputStream open(Path file) throws IOException {
        if (file.toString().equals("-")) return System.in;
        if (Files.isDirectory(file) || !Files.isReadable(file)) throw output.usageError(file + " cannot be read");
        return Files.newInputStream(file);
    }

    /** Sends the input unless that is done, and returns the id under which the member holds it. */
    final long upload() throws IOException {
        if (isUploaded) return id;
        try (InputStream in = input()) {
            long offset = 0;
            byte[] chunk;
            do {
                chunk = in.readNBytes(ManagementRequest.Upload.MAX_BYTES);
                offset = ask(new ManagementRequest.Upload(
                                id, offset, Base64.getEncoder().encodeToString(chunk)))
                        .bytes();
            } while (chunk.length == ManagementRequest.Upload.MAX_BYTES);
        }
        isUploaded = true;
        return id;
    }
}
