package dev.grapevine.serf.agent;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Reads the agent's JSON files and describes file errors for the user. */
final class JsonFiles {
    private static final JsonMapper MAPPER = JsonMapper.builder().build();

    private JsonFiles() {}

    /** Parses a file into maps, lists, strings, numbers and booleans. */
    static @Nullable Object read(Path file) throws IOException, UserError {
        return read(file, true);
    }

    /** Like {@link #read(Path)}, but ignores anything after the first value, as Serf does for configuration files. */
    static @Nullable Object readFirstValue(Path file) throws IOException, UserError {
        return read(file, false);
    }

    private static @Nullable Object read(Path file, boolean failOnTrailingTokens) throws IOException, UserError {
        var feature = DeserializationFeature.FAIL_ON_TRAILING_TOKENS;
        var reader = MAPPER.readerFor(Object.class);
        try {
            return (failOnTrailingTokens ? reader.with(feature) : reader.without(feature))
                    .readValue(Files.readAllBytes(file));
        } catch (JacksonException e) {
            var location = e.getLocation();
            String line = location == null || location.getLineNr() < 1 ? "" : " at line " + location.getLineNr();
            throw new UserError("invalid JSON" + line + ": " + e.getOriginalMessage());
        }
    }

    /** Returns the path and the reason. For the two most common errors, the JDK's message is only the path. */
    static String describe(IOException e, Path path) {
        String reason = switch (e) {
            case NoSuchFileException missing -> "no such file or directory";
            case AccessDeniedException denied -> "permission denied";
            case FileSystemException other -> other.getReason();
            default -> e.getMessage();
        };
        return path + ": " + reason;
    }
}
