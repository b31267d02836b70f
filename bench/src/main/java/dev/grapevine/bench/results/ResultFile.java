package dev.grapevine.bench.results;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** The JSON file with the results of a suite. */
public record ResultFile(Path directory, String suite) {
    /** Where the results are that the docs show, relative to the root of the repository. */
    public static final Path PUBLISHED = Path.of("results/performance");

    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();

    public Path path() {
        return directory.resolve(suite + ".json");
    }

    public <T extends Record> T read(Class<T> type) {
        return JSON.readValue(path(), type);
    }

    public void write(Record results) throws IOException {
        Path temporary = directory.resolve(suite + ".tmp"); // so that an interrupt loses nothing
        Files.writeString(temporary, JSON.writeValueAsString(results) + "\n");
        Files.move(temporary, path(), StandardCopyOption.ATOMIC_MOVE);
    }
}
