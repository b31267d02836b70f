package dev.grapevine.serf.agent;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;

/** Turns errors of the operating system into Go's texts, which operators grep for. */
final class GoErrors {
    private GoErrors() {}

    /** {@code open /etc/x: no such file or directory}. */
    static String text(IOException failed, String doing, Path path) {
        // A directory can be opened for reading; only the read fails.
        if (!(failed instanceof FileSystemException known))
            return Files.isDirectory(path) ? "read " + path + ": is a directory" : String.valueOf(failed.getMessage());
        String why = known.getReason();
        if (failed instanceof NoSuchFileException) why = "no such file or directory";
        else if (failed instanceof AccessDeniedException) why = "permission denied";
        return doing + " " + path + ": " + String.valueOf(why).toLowerCase(Locale.ROOT);
    }
}
