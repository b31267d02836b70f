package dev.grapevine.cli.manage;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.ExportReport;
import dev.grapevine.management.ManagementRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Fetches an export page by page, for {@code grapevine state export} and {@code state set-aside export}. */
@Command(modelTransformer = Output.WithoutReport.class)
abstract class ExportingCommand extends ManagementCommand {
    /** @param current false if the replica may lack writes of others */
    record Exported(String node, boolean current, long keys) {}

    @Parameters(paramLabel = "COLLECTION", description = "Maps, sets and counters; by default all that users wrote.")
    private List<String> collections = new ArrayList<>();

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description = "Replace this file once the export is complete, instead of printing it.")
    private @Nullable Path file;

    abstract boolean isOfSetAside();

    @Override
    public final Integer call() throws IOException {
        if (file != null) return exportTo(file);
        if (output.isJson()) throw output.usageError("--json needs --output");
        Exported exported = fetch(System.out); // as bytes, since the format is UTF-8 in any locale
        if (System.out.checkError()) throw new IOException("cannot write to the standard output");
        if (!exported.current) output.printError("This member's replica is not current: see 'grapevine health'");
        return exported.current ? 0 : 1;
    }

    private int exportTo(Path given) throws IOException {
        output.checkFile("--output", given);
        if (Files.exists(given) && !Files.isRegularFile(given))
            throw output.usageError("--output: " + given + " is no regular file: use the standard output");
        Path target = Files.exists(given) ? given.toRealPath() : given.toAbsolutePath();
        Path partial = Files.createTempFile(Objects.requireNonNull(target.getParent()), ".export", null);
        try {
            Exported exported;
            try (FileChannel channel = FileChannel.open(partial, StandardOpenOption.WRITE)) {
                exported = fetch(Channels.newOutputStream(channel));
                channel.force(true); // or a power failure could leave an empty file in place of the old backup
            }
            // A member that lags, or has just started empty, must not replace a good backup.
            boolean writes = exported.current || !Files.exists(target);
            if (writes) Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
            Page page = new Page(
                    writes
                            ? "Exported " + Numbers.count(exported.keys, "key") + " of " + exported.node + " to "
                                    + given
                            : given + " was not replaced");
            return output.show(exported, addStaleness(page, exported.current), exported.current);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    private Exported fetch(OutputStream out) throws IOException {
        long keys = 0;
        boolean isCurrent = true;
        for (String from = ""; ; ) {
            ExportReport page = ask(new ManagementRequest.Export(collections, isOfSetAside(), from));
            out.write(page.text().getBytes(UTF_8));
            keys += page.keys();
            isCurrent &= page.current();
            from = page.next();
            if (from.isEmpty()) return new Exported(page.node(), isCurrent, keys);
        }
    }
}
