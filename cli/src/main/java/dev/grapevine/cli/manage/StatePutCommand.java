package dev.grapevine.cli.manage;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine state put}. */
@Command(
        name = "put",
        description = "Write a value of a map, add an element to a set, or set a counter, on all nodes.",
        footer = {"  grapevine state put config mode blue", "  grapevine state put admins alice --type set --ttl 1h"})
final class StatePutCommand extends UploadingCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "A map, set or counter.")
    private String collection = "";

    @Parameters(
            index = "1..2",
            arity = "0..2",
            paramLabel = "TEXT",
            description = "The key and the value for a map; the element for a set; the number for a counter.")
    private List<String> texts = new ArrayList<>();

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description = "Read the value from this file, or - for the standard input.")
    private @Nullable Path file;

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description =
                    "lww-map, multi-value-map, set or counter. By default that of the collection, and lww-map for a new one.")
    private String type = "";

    @Option(names = "--ttl", paramLabel = "DURATION", description = "Let the value expire after this time.")
    private @Nullable Duration timeToLive;

    @Override
    InputStream input() throws IOException {
        return file == null ? new ByteArrayInputStream(texts.getLast().getBytes(UTF_8)) : open(file);
    }

    @Override
    ManagementRequest.Write request(Mode mode) throws IOException {
        int keys = texts.size() - (file == null ? 1 : 0);
        if (keys < 0 || keys > 1) throw output.usageError("give either a value or --file");
        if (timeToLive != null && timeToLive.toMillis() < 1) throw output.usageError("--ttl must be at least 1ms");
        return new ManagementRequest.Put(
                collection,
                type,
                texts.subList(0, keys),
                upload(),
                timeToLive == null ? 0 : timeToLive.toMillis(),
                mode);
    }
}
